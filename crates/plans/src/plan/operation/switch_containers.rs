use crate::plan::prelude::*;
use futures_util::future::join_all;

/// Asks the platform to stop or to start several held pods or containers at once. Later steps wait for each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SwitchContainers {
    /// The plan's hosts that are these containers.
    pub hosts: Vec<String>,
    /// True starts them.
    pub runs: bool,
    /// File on this machine that is written when it is done.
    pub record: Option<PathBuf>,
}

#[async_trait(?Send)]
impl Operation for SwitchContainers {
    fn resources(&self) -> Vec<Resource<'_>> {
        let record = self.record.iter().map(|record| Resource::Path(LOCAL_HOST, record));
        self.hosts.iter().map(|host| Resource::Servers(host)).chain(record).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let runtime =
            &driver.target.containers.as_ref().context("the cluster has no containers")?.volumes.runtime;
        let deadline = Deadline::after(driver.limits.service);
        let orders = self.hosts.iter().map(|name| match self.runs {
            true => runtime.start(consent, name, deadline),
            false => runtime.stop(consent, name, deadline),
        });
        join_all(orders).await.into_iter().collect::<Result<(), ErrorChain>>()?;
        let Some(record) = &self.record else { return Ok(()) };
        driver
            .write_record(record, &serde_json::json!({ "hosts": self.hosts, "runs": self.runs }), consent)
            .await
    }
}
