use crate::plan::prelude::*;

/// The process that had this pid and began at this tick of the host's clock is gone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProcessGone {
    /// One of the plan's hosts.
    pub host: String,
    /// Process id.
    pub pid: u32,
    /// Field 22 of `/proc/PID/stat`: clock ticks after boot.
    pub started_ticks: u64,
}

#[async_trait(?Send)]
impl Condition for ProcessGone {
    fn describe(&self) -> String {
        format!("process {} has ended", self.pid)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("process_gone", &[&self.pid.to_string(), &self.started_ticks.to_string()])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let all = host.list_processes(&[], Deadline::after(driver.limits.host)).await?;
        let runs = all.iter().any(|p| p.id.pid == self.pid && p.id.start_ticks == self.started_ticks);
        Ok(met_or(!runs, || "it still runs".into()))
    }

    /// The only process that a plan knows is n1's old one.
    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.running_cluster("http://n1:2379") != Some(crate::plan::model::OLD_CLUSTER)
    }
}
