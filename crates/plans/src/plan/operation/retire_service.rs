use crate::facts::BootSetting;
use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::add_advice;
use crate::service::{Service, ServiceVerb};

/// Disables the unit of a removed member, which an earlier step has stopped. Its hold ends, unless something else would start it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RetireService {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
}

#[async_trait(?Send)]
impl Operation for RetireService {
    fn commands(&self) -> Vec<Vec<String>> {
        let disable = self.service.manager.kind().name_boot_command(&BootSetting::Disabled);
        disable.into_iter().chain(self.service.commands(ServiceVerb::Release)).collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, None);
        service.retire(consent, Deadline::after(driver.limits.service)).await.map_err(add_advice)
    }
}
