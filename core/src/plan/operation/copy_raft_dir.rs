use super::partial_path::{new_part_path, publish_dir};
use crate::backend::LOCK_EPOCH_KEY;
use crate::format::bbolt::Database;
use crate::format::consul::append_key_write;
use crate::plan::prelude::*;
use crate::plan::raft_db_head::read_last_entry;
use crate::plan::server_logs::{CONSUL_LOG, find_consul_snapshot, is_present, open_host_file};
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

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let host = driver.find_host(&self.host)?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let part = new_part_path(&self.to)?;
        host.make_dir(consent, &part, 0o700, work).await.map_err(error_text)?;
        let (copied, written) =
            tokio::join!(self.copy_other_files(host, consent, &part), self.write_log(host, consent, &part));
        copied.and(written)?;
        // The server can write its log, also if the directory belongs to root.
        let old = host.stat(&self.from.join(CONSUL_LOG), work).await.map_err(error_text)?;
        let owner = old.map(|old| Ownership { uid: old.uid, gid: old.gid, mode: 0o700 });
        publish_dir(host, consent, &part, &self.to, owner).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), String> {
        model.copy_path(&self.from, &self.to)?;
        model.change_replica(&self.to, |replica| replica.append(self.term.unwrap_or(replica.term), None));
        model.create_path(&self.to.join("peers.info"), "")
    }
}

impl CopyRaftDir {
    async fn copy_other_files(&self, host: &dyn Host, consent: &Consent, to: &Path) -> Result<(), String> {
        for name in ["snapshots", "peers.info"] {
            let from = self.from.join(name);
            if is_present(host, &from).await? {
                let work = Deadline::after(TRANSFER_TIMEOUT);
                host.copy_tree(consent, &from, &to.join(name), work).await.map_err(error_text)?;
            }
        }
        Ok(())
    }

    async fn write_log(&self, host: &dyn Host, consent: &Consent, to: &Path) -> Result<(), String> {
        let from = self.from.join(CONSUL_LOG);
        let work = Deadline::after(TRANSFER_TIMEOUT);
        // The recovered cluster has served already. One more entry would win against writes that only other servers have.
        let last = read_last_entry(host, &from).await?;
        if last.zip(self.term).is_some_and(|((last_term, _), term)| last_term >= term) {
            return host.copy_tree(consent, &from, &to.join(CONSUL_LOG), work).await.map_err(error_text);
        }
        let log = self.build_log(host).await?;
        let content = FileContent::File(log.path());
        host.write_new_file(consent, &to.join(CONSUL_LOG), content, 0o600, work).await.map_err(error_text)
    }

    async fn build_log(&self, host: &dyn Host) -> Result<NamedTempFile, String> {
        let snapshot_index = find_consul_snapshot(host, &self.from).await?.map_or(0, |(index, _)| index);
        let source = open_host_file(host, &self.from.join(CONSUL_LOG)).await?;
        let database = Database::open(&source).map_err(error_text)?;
        let log = append_key_write(
            &database,
            snapshot_index,
            self.term,
            LOCK_EPOCH_KEY,
            &self.lock_epoch.to_string(),
        )?;
        let mut file = NamedTempFile::new_in(&self.work_dir).map_err(error_text)?;
        std::io::copy(&mut log.open_reader(), &mut file).map_err(error_text)?;
        Ok(file)
    }
}
