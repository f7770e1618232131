use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::{add_advice, check_idle};
use crate::service::{RunStatus, Service, ServiceVerb};

/// Starts a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartService {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
    /// Whether it stays held from the next boot of its host on, until a later step releases it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_reboot: bool,
}

impl StartService {
    pub fn new(host: &str, service: &ServiceSpec) -> StartService {
        StartService { host: host.to_owned(), service: service.clone(), until_reboot: false }
    }
}

#[async_trait(?Send)]
impl Operation for StartService {
    fn commands(&self) -> Vec<Vec<String>> {
        let until_reboot = self.service.manager.kind().list_commands_until_reboot();
        until_reboot
            .filter(|_| self.until_reboot)
            .unwrap_or_else(|| self.service.commands(ServiceVerb::Start))
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(vec![self.service.shell_call("start_service", ServiceVerb::Start)?])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    fn starts_server(&self) -> bool {
        true
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let processes = self.service.trace.to_matcher();
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, Some(&processes));
        let deadline = Deadline::after(driver.limits.service);
        if self.until_reboot {
            return service.start_until_reboot(consent, deadline).await.map_err(add_advice);
        }
        service.allow_start(consent, deadline).await.map_err(add_advice)?;
        // A start command is the user's own: given twice, it may start a second server on the directory.
        if service.managed_status(deadline).await.map_err(add_advice)? == RunStatus::Running {
            return Ok(());
        }
        service.start(consent, deadline).await.map_err(add_advice)
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        check_idle(driver, &self.host, &self.service).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.running.insert(self.service.trace.path.clone());
        match self.until_reboot {
            true => model.held.insert(self.service.trace.path.clone()),
            false => model.held.remove(&self.service.trace.path),
        };
        Ok(())
    }
}
