use crate::facts::BootStart;
use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::service::Service;

/// The service starts after a reboot of its host, or it does not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartsAtBoot {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
    /// False for the opposite.
    pub starts: bool,
}

#[async_trait(?Send)]
impl Condition for StartsAtBoot {
    fn describe(&self) -> String {
        let verb = if self.starts { "starts" } else { "does not start" };
        format!("{} {verb} after a reboot", self.service.describe())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let Some(unit) = self.service.manager.kind().find_boot_unit() else { return "false".to_owned() };
        function_call("starts_at_boot", &[unit, if self.starts { "yes" } else { "no" }])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, None);
        Ok(match service.read_boot(Deadline::after(driver.limits.host)).await? {
            BootStart::Automatic => met_or(self.starts, || "it is enabled".into()),
            BootStart::Manual(manual) => met_or(!self.starts, || manual.why),
            // The operator has given it to something else since the plan, which leaves nothing to set or to put back.
            BootStart::Hidden => CheckResult::Yes,
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.paths.contains_key(&self.service.locate_boot_mark()) == self.starts
    }
}
