use crate::host::service::Service;
use crate::recover::plan::{ServiceManager, ServiceSpec};
use crate::recover::prelude::*;
use crate::recover::service::{ServiceCommand, add_advice, remove_hold_commands};

/// Lets a service start again as it could when the plan was made, and does not start it: a static pod whose manifest
/// is back is started by the kubelet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReleaseService {
    /// One of the plan's hosts.
    pub host: String,
    /// Which.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Operation for ReleaseService {
    fn commands(&self) -> Vec<Vec<String>> {
        match &self.service.manager {
            ServiceManager::Systemd(unit) => remove_hold_commands(unit),
            ServiceManager::StaticPod(_) => self.service.start_commands(),
            ServiceManager::Commands { .. } => Vec::new(),
        }
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(match &self.service.manager {
            ServiceManager::Commands { .. } => vec![":".to_owned()],
            ServiceManager::Systemd(_) | ServiceManager::StaticPod(_) => {
                vec![self.service.shell_call("release_service", ServiceCommand::Start)]
            }
        })
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let declared = self.service.to_declared();
        let service = Service::new(driver.find_host(&self.host)?, &declared, None);
        let deadline = Deadline::after(driver.limits.service);
        service.enable(consent, &self.service.standing, deadline).await.map_err(add_advice)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), String> {
        model.held.remove(&self.service.trace.path);
        Ok(())
    }
}
