use crate::host::removal::{delete_tree, find_tree_use};
use crate::plan::leftovers::is_old_data;
use crate::plan::prelude::*;
use crate::plan::run_files::deleting_path;

/// Deletes what a run has set aside. It gets another name first, so that a part of it is never taken for the old data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeleteAside {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// Id of the run that has set it aside.
    pub run: String,
}

#[async_trait(?Send)]
impl Operation for DeleteAside {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![to_argv(["rm", "-r", &path_text(&self.path)])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.path)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        if !is_old_data(&self.path, &self.run) {
            bail!("run {} has not set {} aside", self.run, self.path.display());
        }
        let host = driver.find_host(&self.host)?;
        let deleting = deleting_path(&self.path);
        // An earlier attempt may have been killed after the rename.
        for path in [&deleting, &self.path] {
            let deadline = Deadline::after(SERVER_TIMEOUT);
            if host.stat(path, deadline).await?.is_none() {
                continue;
            }
            if let Some(used) = find_tree_use(host, path, deadline).await? {
                bail!("{} is in use: {used}", path.display());
            }
            if *path != deleting {
                host.rename(consent, path, &deleting, deadline).await?;
            }
            delete_tree(host, consent, &deleting, Deadline::after(TRANSFER_TIMEOUT)).await?;
        }
        Ok(())
    }
}
