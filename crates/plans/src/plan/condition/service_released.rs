use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::service::{Service, ServiceVerb};

/// The service is enabled, or its manifest in place, as it was when the plan was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceReleased {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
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
        match self.service.manager.kind().script_arguments(ServiceVerb::Release) {
            Some([kind, service, _]) => function_call("released", &[&kind, &service]),
            None => ":".to_owned(),
        }
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, None);
        let now = service.read_state(Deadline::after(driver.limits.host)).await?;
        let as_before = now.is_held() == self.service.standing.is_held();
        Ok(met_or(as_before, || "its start is disabled".into()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.held.contains(&self.service.trace.path)
    }
}
