use super::verify_quorum::write_once;
use crate::backend::snapshots::SnapshotSource;
use crate::plan::MemberDirs;
use crate::plan::prelude::*;
use crate::snapshot::{HostDisk, ServerFiles, copy_server_files, receive_archive, remove_abandoned_files};

/// Saves what a member has, verified: as `quorate snapshot save` does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SaveBackup {
    /// Client address of the member.
    pub endpoint: String,
    /// `dataDir` and `dataLogDir` of a ZooKeeper server: its files are copied.
    pub files: Option<MemberDirs>,
    /// Whether everything that was acknowledged must be in it: this needs a quorum.
    pub complete: bool,
    /// Absolute path on this machine that must be free.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for SaveBackup {
    fn commands(&self) -> Vec<Vec<String>> {
        let to = path_text(&self.to);
        match &self.files {
            Some(files) => vec![to_argv(["cp", "-a", &path_text(&files.dir), &to])],
            None if self.complete => vec![to_argv(["consul", "snapshot", "save", &to])],
            None => vec![to_argv(["consul", "snapshot", "save", "-stale", &to])],
        }
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint), Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let dir = self.to.parent().unwrap_or(&self.to);
        remove_abandoned_files(dir);
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let saved = match &self.files {
            Some(files) => {
                let host = driver.find_host(&files.host)?;
                let at = ServerFiles { data_dir: files.dir.clone(), log_dir: files.wal_dir.clone() };
                copy_server_files(&HostDisk(host), &at, dir, work, &mut |_, _| {}).await
            }
            None => {
                // Raft takes no snapshot while its last entry changes the members, as when autopilot has added a server again.
                if self.complete {
                    let write = async |endpoint: &str| write_once(endpoint, driver, consent).await;
                    try_endpoints(driver, std::slice::from_ref(&self.endpoint), write).await?;
                }
                let api = driver.backend().snapshots().ok_or("it has no snapshots")?;
                let source = if self.complete { SnapshotSource::Cluster } else { SnapshotSource::Member };
                let idle = driver.limits.idle;
                let stream = api.open_stream(&self.endpoint, source, work.limited_to(idle), idle).await;
                receive_archive(
                    driver.target.backend,
                    stream.map_err(error_text)?.as_mut(),
                    dir,
                    &mut |_, _| {},
                )
                .await
            }
        };
        saved.and_then(|saved| saved.save_at(&self.to)).map_err(error_text)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), String> {
        model.copy_path(&model.find_data_path(&self.endpoint), &self.to)
    }
}
