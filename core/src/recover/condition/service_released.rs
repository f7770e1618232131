use crate::host::service::Service;
use crate::recover::plan::{ServiceManager, ServiceSpec};
use crate::recover::prelude::*;

/// The service is enabled, or its manifest in place, as it was when the plan was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceReleased {
    /// One of the plan's hosts.
    pub host: String,
    /// Which.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Condition for ServiceReleased {
    fn describe(&self) -> String {
        format!("the start of {} is enabled as before", self.service.describe())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        match &self.service.manager {
            ServiceManager::Systemd(unit) => function_call("released", &["systemd", unit]),
            ServiceManager::StaticPod(manifest) => function_call("released", &["pod", &path_text(manifest)]),
            ServiceManager::Commands { .. } => ":".to_owned(),
        }
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, String> {
        let declared = self.service.to_declared();
        let service = Service::new(driver.find_host(&self.host)?, &declared, None);
        let now = service.read_state(Deadline::after(driver.limits.host)).await.map_err(error_text)?;
        let as_before = now.is_held() == self.service.standing.is_held();
        Ok(met_or(as_before, || "its start is disabled".into()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.held.contains(&self.service.trace.path)
    }
}
