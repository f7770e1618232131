use crate::plan::prelude::*;

/// Renames, and never replaces.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Rename {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path.
    pub from: PathBuf,
    /// Absolute path that must be free.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for Rename {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![to_argv(["mv", "-nT", &path_text(&self.from), &path_text(&self.to)])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(vec![function_call("rename", &[&path_text(&self.from), &path_text(&self.to)])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.from), Resource::Path(&self.host, &self.to)]
    }

    fn is_atomic(&self) -> bool {
        true
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        host.rename(consent, &self.from, &self.to, deadline).await.map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.rename_path(&self.from, &self.to)
    }
}
