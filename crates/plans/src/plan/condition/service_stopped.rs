use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::read_status;
use crate::service::RunStatus;

/// The service does not run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceStopped {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Condition for ServiceStopped {
    fn describe(&self) -> String {
        format!("{} is stopped", self.service.describe())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        self.service.shell_check("stopped")
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(match read_status(driver, &self.host, &self.service, false).await? {
            RunStatus::Stopped => CheckResult::Yes,
            RunStatus::Running => CheckResult::No("it runs".into()),
            RunStatus::Starting => CheckResult::No(RunStatus::Starting.to_string()),
            RunStatus::Unknown(why) => CheckResult::Unknown(why),
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.running.contains(&self.service.trace.path)
    }
}
