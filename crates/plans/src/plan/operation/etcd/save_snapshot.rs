use super::etcdctl;
use crate::plan::prelude::*;
use crate::plan::verified_snapshots::{SnapshotSummary, check_revision, with_suffix};
use crate::snapshot::{receive_snapshot, remove_abandoned_files};

/// Streams a snapshot of one member to a file of this machine and verifies it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SaveSnapshot {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// Absolute path that must be free.
    pub to: PathBuf,
    /// Lowest revision that will do.
    pub min_revision: u64,
}

#[async_trait(?Send)]
impl Operation for SaveSnapshot {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.endpoint, &["snapshot", "save", &path_text(&self.to)])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        let lowest = self.min_revision.to_string();
        let arguments = [self.endpoint.as_str(), &cluster, &path_text(&self.to), &lowest];
        Some(vec![function_call("save_snapshot", &arguments)])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint), Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    /// Under another name until it is verified. What a killed attempt left is swept: it never had a name.
    async fn apply(&self, driver: &LiveDriver, _: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        let dir = self.to.parent().unwrap_or(&self.to);
        remove_abandoned_files(dir);
        set_unusable_aside(&self.to)?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let receiving = async {
            let idle = driver.limits.idle;
            let stream = driver.etcd()?.open_snapshot(&self.endpoint, work.limited_to(idle), idle).await;
            let mut stream = stream?;
            receive_snapshot(stream.as_mut(), dir, &mut |_, _| {}).await.map_err(ErrorChain::from)
        };
        let received = work.run(receiving).await.context("the snapshot took too long")??;
        check_revision(received.database.revision, self.min_revision)?;
        let facts = received.save_at(&self.to)?;
        let recorded = driver.snapshots.record_verified(&self.to, SnapshotSummary::from_database(&facts));
        recorded.with_context(|| self.to.display().to_string())
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&model.find_data_path(&self.endpoint), &self.to)
    }
}

/// A file that has the name and is no whole snapshot keeps existing under another one.
fn set_unusable_aside(path: &Path) -> Result<(), ErrorChain> {
    for number in 1..100 {
        let aside = with_suffix(path, &format!(".unusable-{number}"));
        match rename_without_replacing(path, &aside) {
            Err(rustix::io::Errno::NOENT) | Ok(()) => return Ok(()),
            Err(rustix::io::Errno::EXIST) => {}
            Err(error) => return Err(ErrorChain::from(error).context(path.display().to_string())),
        }
    }
    Err(format_err!("too many unusable files beside {}", path.display()))
}

fn rename_without_replacing(from: &Path, to: &Path) -> Result<(), rustix::io::Errno> {
    let here = rustix::fs::CWD;
    rustix::fs::renameat_with(here, from, here, to, rustix::fs::RenameFlags::NOREPLACE)
}
