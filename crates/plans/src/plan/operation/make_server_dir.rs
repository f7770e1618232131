use super::partial_path::{new_part_path, publish_dir};
use super::seed_server::{choose_owner, make_parent};
use crate::facts::ConsulLogStore;
use crate::format::consul::{META_FILE, STATE_FILE, SnapshotName, build_empty_log};
use crate::host::HostError;
use crate::plan::prelude::*;

/// Makes the directory `raft` of a Consul server, and the one above it if that is missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeServerDir {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path that must be free.
    pub path: PathBuf,
    /// Whom it has to belong to; if that is not known, the owner of the directory above.
    pub owner: Option<Ownership>,
    /// Directory on this machine with the snapshot from which the server starts. Without one, it starts empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<PathBuf>,
    /// Raft term with which an empty server starts. The survivors take it in their next election.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The store of its empty log.
    #[serde(default, skip_serializing_if = "ConsulLogStore::is_bolt_db")]
    pub log_store: ConsulLogStore,
}

#[async_trait(?Send)]
impl Operation for MakeServerDir {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.path)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        make_parent(host, consent, &self.path, self.owner).await?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let part = new_part_path(&self.path)?;
        host.make_dir(consent, &part, 0o700, deadline).await?;
        if let Some(snapshot) = &self.snapshot {
            let name = SnapshotName::parse(&snapshot.file_name().unwrap_or_default().to_string_lossy());
            let term = name.context("the snapshot has no term in its name")?.term;
            send_snapshot(host, consent, snapshot, &part).await?;
            self.write_log(host, consent, term, &marker_path(&part, snapshot)).await?;
        } else if let Some(term) = self.term {
            self.write_log(host, consent, term, &term_marker_path(&part, term)).await?;
        }
        publish_dir(host, consent, &part, &self.path, choose_owner(host, &self.path, self.owner).await?).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.create_empty_replica(
            &self.path,
            crate::plan::model::OLD_CLUSTER,
            self.term.unwrap_or_default(),
        )?;
        model.paths.insert(self.proof_path(), crate::plan::model::OLD_CLUSTER.to_owned());
        Ok(())
    }
}

impl MakeServerDir {
    /// It exists from then on. A server deletes old snapshots, and one that is started too early makes an empty directory.
    pub(crate) fn proof_path(&self) -> PathBuf {
        match (&self.snapshot, self.term) {
            (Some(snapshot), _) => marker_path(&self.path, snapshot),
            (None, Some(term)) => term_marker_path(&self.path, term),
            (None, None) => self.path.clone(),
        }
    }

    /// Writes an empty log beside the marker, and then the marker.
    async fn write_log(
        &self,
        host: &dyn Host,
        consent: &Consent,
        term: u64,
        marker: &Path,
    ) -> Result<(), HostError> {
        let deadline = Deadline::after(SERVER_TIMEOUT);
        if self.log_store == ConsulLogStore::Wal {
            host.make_dir(consent, &marker.with_file_name(self.log_store.entry_name()), 0o700, deadline)
                .await?;
        }
        let log = build_empty_log(self.log_store, term);
        let path = marker.with_file_name(self.log_store.database_path());
        host.write_new_file(consent, &path, FileContent::Bytes(&log), 0o600, deadline).await?;
        host.write_new_file(consent, marker, FileContent::Bytes(b""), 0o600, deadline).await
    }
}

fn term_marker_path(raft_dir: &Path, term: u64) -> PathBuf {
    raft_dir.join(format!("recovered-{term}"))
}

fn marker_path(raft_dir: &Path, snapshot: &Path) -> PathBuf {
    raft_dir.join(format!("restored-{}", snapshot.file_name().unwrap_or_default().display()))
}

async fn send_snapshot(
    host: &dyn Host,
    consent: &Consent,
    snapshot: &Path,
    raft_dir: &Path,
) -> Result<(), HostError> {
    let work = Deadline::after(TRANSFER_TIMEOUT);
    let all = raft_dir.join("snapshots");
    let dir = all.join(snapshot.file_name().unwrap_or_default());
    host.make_dir(consent, &all, 0o700, work).await?;
    host.make_dir(consent, &dir, 0o700, work).await?;
    for name in [STATE_FILE, META_FILE] {
        host.write_new_file(consent, &dir.join(name), FileContent::File(&snapshot.join(name)), 0o600, work)
            .await?;
    }
    Ok(())
}
