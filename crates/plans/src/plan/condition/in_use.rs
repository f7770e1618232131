use crate::host::HostError;
use crate::plan::prelude::*;

/// A server has the database open: it runs on this data, whatever its service is called.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InUse {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path of the database there.
    pub path: PathBuf,
}

#[async_trait(?Send)]
impl Condition for InUse {
    fn describe(&self) -> String {
        format!("a server uses {}", self.path.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.path)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("in_use", &[&path_text(&self.path)])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        match host.is_locked(&self.path, Deadline::after(driver.limits.host)).await {
            Ok(locked) => Ok(met_or(locked, || format!("no server uses {}", self.path.display()))),
            Err(HostError::NotFound(_)) => {
                Ok(CheckResult::No(format!("{} does not exist", self.path.display())))
            }
            Err(error) => Err(ErrorChain::from(error)),
        }
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.running.iter().any(|dir| self.path.starts_with(dir) && model.cluster_at(dir).is_some())
    }
}
