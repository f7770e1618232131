use super::verify_quorum::write_once;
use crate::backend::snapshots::SnapshotSource;
use crate::facts::{Trouble, TroubleKind};
use crate::plan::MemberDirs;
use crate::plan::prelude::*;
use crate::plan::server_logs::is_present;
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
    /// If set, the server may answer that it cannot make a snapshot, and this file on this machine says whether it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub record: Option<PathBuf>,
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
        let built = std::iter::once(&self.to).chain(&self.record);
        let built = built.map(|path| Resource::BuiltPath(LOCAL_HOST, path));
        std::iter::once(Resource::Member(&self.endpoint)).chain(built).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        // An attempt was killed before it wrote its record.
        if self.record.is_some() && is_present(driver.local_host()?, &self.to).await? {
            return self.write_outcome(None, driver, consent).await;
        }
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
                let api = driver.backend().snapshots().context("it has no snapshots")?;
                let source = if self.complete { SnapshotSource::Cluster } else { SnapshotSource::Member };
                let idle = driver.limits.idle;
                let stream = api.open_stream(&self.endpoint, source, work.limited_to(idle), idle).await;
                if let (Some(_), Err(refusal @ Trouble { kind: TroubleKind::ServerError, .. })) =
                    (&self.record, &stream)
                {
                    return self.write_outcome(Some(refusal.to_string()), driver, consent).await;
                }
                receive_archive(driver.target.backend, stream?.as_mut(), dir, &mut |_, _| {}).await
            }
        };
        saved.and_then(|saved| saved.save_at(&self.to))?;
        self.write_outcome(None, driver, consent).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&model.find_data_path(&self.endpoint), &self.to)?;
        model.paths.extend(self.record.clone().map(|record| (record, String::new())));
        Ok(())
    }
}

impl SaveBackup {
    async fn write_outcome(
        &self,
        refusal: Option<String>,
        driver: &LiveDriver,
        consent: &Consent,
    ) -> Result<(), ErrorChain> {
        let Some(record) = &self.record else { return Ok(()) };
        let outcome = serde_json::json!({ "saved": refusal.is_none(), "refusal": refusal });
        driver.write_record(record, &outcome, consent).await
    }
}
