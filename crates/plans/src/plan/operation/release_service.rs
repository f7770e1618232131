use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::add_advice;
use crate::service::{Service, ServiceVerb};

/// Lets a service start again as it could when the plan was made, and does not start it: a static pod whose manifest
/// is back is started by the kubelet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReleaseService {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Operation for ReleaseService {
    fn commands(&self) -> Vec<Vec<String>> {
        self.service.commands(ServiceVerb::Release)
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(vec![
            self.service
                .shell_call("release_service", ServiceVerb::Release)
                .unwrap_or_else(|| ":".to_owned()),
        ])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, None);
        let deadline = Deadline::after(driver.limits.service);
        service.enable(consent, &self.service.standing, deadline).await.map_err(add_advice)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.held.remove(&self.service.trace.path);
        Ok(())
    }
}
