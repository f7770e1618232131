use crate::plan::prelude::*;

/// Makes a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeDir {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// Permission bits.
    pub mode: u32,
}

#[async_trait(?Send)]
impl Operation for MakeDir {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![to_argv(["mkdir", "-m", &format_mode(self.mode), &path_text(&self.path)])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(vec![function_call("make_dir", &[&path_text(&self.path), &format_mode(self.mode)])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.path)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        host.make_dir(consent, &self.path, self.mode, deadline).await.map_err(ErrorChain::from)
    }
}
