use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::read_status;
use crate::service::RunStatus;

/// The service runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceRunning {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Condition for ServiceRunning {
    fn describe(&self) -> String {
        format!("{} runs", self.service.describe())
    }

    fn explain_delay(&self) -> Option<&'static str> {
        self.service.manager.kind().explain_start_delay()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        self.service.shell_check("running")
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(match read_status(driver, &self.host, &self.service, true).await? {
            RunStatus::Running => CheckResult::Yes,
            not_yet @ (RunStatus::Starting | RunStatus::Stopped) => CheckResult::No(not_yet.to_string()),
            RunStatus::Unknown(why) => CheckResult::Unknown(why),
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.running.contains(&self.service.trace.path)
    }
}
