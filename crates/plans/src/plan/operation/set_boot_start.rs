use crate::facts::BootSetting;
use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::add_advice;
use crate::service::Service;

/// Sets whether a service starts after a reboot of its host. It is neither started nor stopped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetBootStart {
    /// One of the plan's hosts.
    pub host: String,
    /// The service. For a static pod, the setting is that of the kubelet.
    pub service: ServiceSpec,
    /// The new setting.
    pub setting: BootSetting,
}

#[async_trait(?Send)]
impl Operation for SetBootStart {
    fn commands(&self) -> Vec<Vec<String>> {
        Vec::from_iter(self.service.manager.kind().name_boot_command(&self.setting))
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let function = if self.setting == BootSetting::Enabled { "enable_unit" } else { "disable_unit" };
        Some(vec![function_call(function, &[self.service.manager.kind().find_boot_unit()?])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, None);
        service
            .set_boot(consent, &self.setting, Deadline::after(driver.limits.service))
            .await
            .map_err(add_advice)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        let mark = self.service.locate_boot_mark();
        match self.setting == BootSetting::Enabled {
            true => model.paths.insert(mark, String::new()),
            false => model.paths.remove(&mark),
        };
        Ok(())
    }
}

#[cfg(test)]
impl ServiceSpec {
    /// In the model, the link that enables it.
    pub(crate) fn locate_boot_mark(&self) -> PathBuf {
        PathBuf::from(format!("/wants{}", self.trace.path.display()))
    }
}
