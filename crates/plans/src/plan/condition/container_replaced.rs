use crate::plan::ContainerRef;
use crate::plan::prelude::*;

/// The API server or the engine shows another instance of this pod or container.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContainerReplaced {
    /// The old one.
    pub container: ContainerRef,
}

#[async_trait(?Send)]
impl Condition for ContainerReplaced {
    fn describe(&self) -> String {
        format!("{} has been restarted", self.container.name)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let now = self.container.read_instance(driver).await?;
        Ok(met_or(self.container.is_replaced_by(&now), || "no new one has followed it".into()))
    }
}
