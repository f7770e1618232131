use crate::plan::prelude::*;
use crate::private;
use crate::snapshot::OpenedBackup;

/// Takes a backup out of a gzip, zstd, zip or tar file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExtractBackup {
    /// The packed file, on this machine.
    pub from: PathBuf,
    /// Absolute path on this machine that must be free. The directory above it is made.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for ExtractBackup {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let ExtractBackup { from, to } = self.clone();
        let unpacked = tokio::task::spawn_blocking(move || {
            let dir = to.parent().unwrap_or(&to);
            private::create_private_dir(dir).with_context(|| dir.display().to_string())?;
            let opened = OpenedBackup::open_in(&from, dir)?;
            // The rename would take the user's own file away.
            if opened.unpacked_bytes().is_none() {
                bail!("{} is no longer a packed backup", from.display());
            }
            opened.sync_files()?;
            Ok(opened)
        });
        let opened = unpacked.await??;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        driver
            .local_host()?
            .rename(consent, opened.path(), &self.to, deadline)
            .await
            .map_err(ErrorChain::from)
    }
}
