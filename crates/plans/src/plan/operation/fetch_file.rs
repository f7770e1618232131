use super::partial_path::new_part_path;
use crate::plan::prelude::*;
use std::os::unix::fs::OpenOptionsExt;

/// Copies one file of a stopped server to this machine, and compares the hashes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FetchFile {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub from: PathBuf,
    /// Absolute path on this machine that must be free.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for FetchFile {
    fn commands(&self) -> Vec<Vec<String>> {
        let from = format!("{}:{}", self.host, path_text(&self.from));
        vec![to_argv(["scp", "-p", &from, &path_text(&self.to)])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let (here, host) = (driver.local_host()?, driver.find_host(&self.host)?);
        let (part, work) = (new_part_path(&self.to)?, Deadline::after(TRANSFER_TIMEOUT));
        let file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(&part)?;
        host.fetch_file(&self.from, &file, work).await?;
        file.sync_all()?;
        let (own, theirs) = tokio::try_join!(here.sha256(&part, work), host.sha256(&self.from, work))?;
        if own != theirs {
            bail!("the copy of {} has another hash than the file", self.from.display());
        }
        here.rename(consent, &part, &self.to, work).await.map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&self.from, &self.to)
    }
}
