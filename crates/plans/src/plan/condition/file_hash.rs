use crate::host::HostError;
use crate::plan::prelude::*;

/// The file has this SHA-256, as 64 lower-case hex digits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FileHash {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// 64 lower-case hex digits.
    pub sha256: String,
}

#[async_trait(?Send)]
impl Condition for FileHash {
    fn describe(&self) -> String {
        format!("{} has the SHA-256 {}", self.path.display(), self.sha256)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.path)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("has_hash", &[&path_text(&self.path), &self.sha256])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        match host.sha256(&self.path, Deadline::after(TRANSFER_TIMEOUT)).await {
            Ok(found) => Ok(met_or(found == self.sha256, || format!("it is {found}"))),
            Err(HostError::NotFound(_)) => Ok(CheckResult::No("the file does not exist".into())),
            Err(error) => Err(ErrorChain::from(error)),
        }
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.paths.contains_key(&self.path)
    }
}
