use crate::plan::prelude::*;

/// No process holds a lock on the file, or there is no such file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Unlocked {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
}

#[async_trait(?Send)]
impl Condition for Unlocked {
    fn describe(&self) -> String {
        format!("no process has {} locked", self.path.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.path)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("unlocked", &[&path_text(&self.path)])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let deadline = Deadline::after(driver.limits.host);
        let exists = host.stat(&self.path, deadline).await?.is_some();
        let locked = exists && host.is_locked(&self.path, deadline).await?;
        Ok(met_or(!locked, || "a process has locked it: a server is using it".into()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.running.iter().any(|dir| self.path.starts_with(dir))
    }
}
