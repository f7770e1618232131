use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use crate::plan::service::{add_advice, check_idle};
use crate::plan::shell::quote_word;
use crate::service::{HoldResult, Service, ServiceVerb};

/// Stops a service and keeps it from coming back by itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StopService {
    /// One of the plan's hosts.
    pub host: String,
    /// The service.
    pub service: ServiceSpec,
    /// File for how well it is held, on this machine; written once it is stopped.
    pub record: Option<PathBuf>,
}

#[async_trait(?Send)]
impl Operation for StopService {
    fn commands(&self) -> Vec<Vec<String>> {
        self.service.commands(ServiceVerb::Stop)
    }

    fn shell(&self, host: &str) -> Option<Vec<String>> {
        let stop = self.service.shell_call("stop_service", ServiceVerb::Stop)?;
        let mut lines = vec![stop, self.service.shell_check("until_stopped")];
        if let Some(record) = &self.record {
            let found = serde_json::json!({ "host": host, "stopped": true, "by": "script" }).to_string();
            let dir = path_text(record.parent().unwrap_or(record));
            lines.push(format!("mkdir -p -- {}", quote_word(&dir)));
            lines.push(function_call("write_file", &[&path_text(record), "600", &found]));
        }
        Some(lines)
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let record = self.record.iter().map(|record| Resource::Path(LOCAL_HOST, record));
        record.chain([Resource::Servers(&self.host)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let limit = Deadline::after(driver.limits.service);
        let processes = self.service.trace.to_matcher();
        let service = Service::new(driver.find_host(&self.host)?, &self.service.manager, Some(&processes));
        let held = service.disable(consent, limit).await.map_err(add_advice)?;
        let Some(record) = &self.record else { return Ok(()) };
        let how = match held {
            HoldResult::Firmly => "no service on its host starts it".to_owned(),
            HoldResult::Loosely(why) => why,
        };
        let found = serde_json::json!({ "host": self.host, "stopped": true, "held": how });
        driver.write_record(record, &found, consent).await
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        check_idle(driver, &self.host, &self.service).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.running.remove(&self.service.trace.path);
        model.held.insert(self.service.trace.path.clone());
        self.record.iter().try_for_each(|record| model.create_path(record, ""))
    }
}
