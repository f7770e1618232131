use super::partial_path::{new_part_path, publish_dir};
use crate::backend::LOCK_EPOCH_KEY;
use crate::facts::ConsulLogStore;
use crate::format::consul::{LogCopy, NewFile, append_key_write};
use crate::plan::consul_log::{open_consul_log, read_last_entry, require_log_store};
use crate::plan::prelude::*;
use crate::plan::server_logs::{find_consul_snapshot, is_present};
use tempfile::NamedTempFile;

/// Copies the directory `raft` of a stopped Consul server. The last entry in the copy's log raises the epoch of fencing tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CopyRaftDir {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub from: PathBuf,
    /// Absolute path there that must be free.
    pub to: PathBuf,
    /// The epoch from now on.
    pub lock_epoch: u64,
    /// Directory on this machine in which the new log is made.
    pub work_dir: PathBuf,
    /// Raft term of the new entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
}

#[async_trait(?Send)]
impl Operation for CopyRaftDir {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let store = require_log_store(host, &self.from).await?;
        let part = new_part_path(&self.to)?;
        host.make_dir(consent, &part, 0o700, work).await?;
        let (copied, written) = tokio::join!(
            self.copy_other_files(host, consent, &part),
            self.write_log(host, consent, store, &part)
        );
        copied.and(written)?;
        // The server can write its log, also if the directory belongs to root.
        let old = host.stat(&self.from.join(store.database_path()), work).await?;
        let owner = old.map(|old| Ownership { uid: old.uid, gid: old.gid, mode: 0o700 });
        publish_dir(host, consent, &part, &self.to, owner).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&self.from, &self.to)?;
        model.change_replica(&self.to, |replica| replica.append(self.term.unwrap_or(replica.term), None));
        model.create_path(&self.to.join("peers.info"), "")
    }
}

impl CopyRaftDir {
    async fn copy_other_files(
        &self,
        host: &dyn Host,
        consent: &Consent,
        to: &Path,
    ) -> Result<(), ErrorChain> {
        for name in ["snapshots", "peers.info"] {
            let from = self.from.join(name);
            if is_present(host, &from).await? {
                let work = Deadline::after(TRANSFER_TIMEOUT);
                host.copy_tree(consent, &from, &to.join(name), work).await?;
            }
        }
        Ok(())
    }

    async fn write_log(
        &self,
        host: &dyn Host,
        consent: &Consent,
        store: ConsulLogStore,
        to: &Path,
    ) -> Result<(), ErrorChain> {
        // The recovered cluster has served already. One more entry would win against writes that only other servers have.
        let last = read_last_entry(host, &self.from).await?;
        if last.zip(self.term).is_some_and(|((last_term, _), term)| last_term >= term) {
            return copy_unchanged(host, consent, RaftCopyDirs { from: &self.from, to }, store.entry_name())
                .await;
        }
        let snapshot_index = find_consul_snapshot(host, &self.from).await?.map_or(0, |(index, _)| index);
        let files = open_consul_log(host, &self.from).await?;
        let log = files.open_store()?;
        let epoch = self.lock_epoch.to_string();
        let copy = append_key_write(&log, snapshot_index, self.term, LOCK_EPOCH_KEY, &epoch)?;
        write_log_copy(host, consent, store, copy, RaftCopyDirs { from: &self.from, to }, &self.work_dir)
            .await
    }
}

/// Both directories are on the host of the server.
#[derive(Clone, Copy)]
pub(super) struct RaftCopyDirs<'a> {
    pub(super) from: &'a Path,
    pub(super) to: &'a Path,
}

/// `work_dir` is on this machine.
pub(super) async fn write_log_copy(
    host: &dyn Host,
    consent: &Consent,
    store: ConsulLogStore,
    copy: LogCopy<'_>,
    dirs: RaftCopyDirs<'_>,
    work_dir: &Path,
) -> Result<(), ErrorChain> {
    let work = Deadline::after(TRANSFER_TIMEOUT);
    if store == ConsulLogStore::Wal {
        host.make_dir(consent, &dirs.to.join(store.entry_name()), 0o700, work).await?;
    }
    for path in &copy.unchanged {
        copy_unchanged(host, consent, dirs, path).await?;
    }
    for mut new in copy.new {
        let file = build_file(&mut new, work_dir)?;
        let content = FileContent::File(file.path());
        host.write_new_file(consent, &dirs.to.join(&new.path), content, 0o600, work).await?;
    }
    Ok(())
}

async fn copy_unchanged(
    host: &dyn Host,
    consent: &Consent,
    dirs: RaftCopyDirs<'_>,
    path: &str,
) -> Result<(), ErrorChain> {
    host.copy_tree(consent, &dirs.from.join(path), &dirs.to.join(path), Deadline::after(TRANSFER_TIMEOUT))
        .await
        .map_err(ErrorChain::from)
}

fn build_file(new: &mut NewFile<'_>, work_dir: &Path) -> std::io::Result<NamedTempFile> {
    let mut file = NamedTempFile::new_in(work_dir)?;
    let written = std::io::copy(&mut new.content, &mut file)?;
    file.as_file().set_len(written.max(new.min_bytes))?;
    Ok(file)
}
