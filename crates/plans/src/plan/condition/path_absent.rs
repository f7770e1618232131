use crate::plan::prelude::*;

/// Certainly nothing is at the path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PathAbsent {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
}

#[async_trait(?Send)]
impl Condition for PathAbsent {
    fn describe(&self) -> String {
        format!("{} does not exist", self.path.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.path)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("path_absent", &[&path_text(&self.path)])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let found = host.stat(&self.path, Deadline::after(QUERY_TIMEOUT)).await?;
        Ok(met_or(found.is_none(), || format!("{} exists", self.path.display())))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.paths.contains_key(&self.path)
    }
}
