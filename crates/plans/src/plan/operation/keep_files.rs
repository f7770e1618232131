use super::partial_path::new_part_path;
use super::seed_server::make_owned_dir;
use crate::facts::ConsulLogStore;
use crate::format::consul::WAL_META_FILE;
use crate::format::zookeeper::FileName;
use crate::plan::consul_log::{WalEnd, list_segments};
use crate::plan::prelude::*;
use crate::plan::raft_db_head::RaftDbHead;
use crate::plan::server_logs::{is_present, list_names};

const FIXED_NAMES: [&str; 4] = ["acceptedEpoch", "currentEpoch", "peers.info", "snapshots"];
/// A Consul server without a leader removes entries at most once, after a snapshot.
const COPY_ATTEMPTS: usize = 2;
/// Bytes that stay free for the server.
const FREE_MARGIN: u64 = 256 << 20;

/// Keeps the files of a running ZooKeeper or Consul server for a rollback: hard links of those that it has finished, copies of the
/// others. If that fails, the recovery goes on, and a rollback ends with the quorum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeepFiles {
    /// The directories of one server.
    pub dirs: Vec<KeptDir>,
    /// File for the result, on this machine.
    pub record: PathBuf,
}

/// A directory that a server changes once there is a quorum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeptDir {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub dir: PathBuf,
    /// Where its old files are kept.
    pub kept: PathBuf,
    /// Where a rollback moves the changed files.
    pub given_up: PathBuf,
}

#[async_trait(?Send)]
impl Operation for KeepFiles {
    fn commands(&self) -> Vec<Vec<String>> {
        self.dirs
            .iter()
            .map(|one| to_argv(["cp", "-a", &path_text(&one.dir), &path_text(&one.kept)]))
            .collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let kept = self.dirs.iter().map(|one| Resource::BuiltPath(&one.host, &one.kept));
        kept.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let mut errors = Vec::new();
        for dir in &self.dirs {
            errors.extend(dir.keep_files(driver.find_host(&dir.host)?, consent).await.err());
        }
        let result = serde_json::json!({ "kept": errors.is_empty(), "errors": errors.iter().map(ErrorChain::to_string).collect::<Vec<_>>() });
        driver.write_record(&self.record, &result, consent).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        self.dirs.iter().try_for_each(|one| model.copy_path(&one.dir, &one.kept))?;
        model.create_path(&self.record, "")
    }
}

impl KeptDir {
    async fn keep_files(&self, host: &dyn Host, consent: &Consent) -> Result<(), ErrorChain> {
        if is_present(host, &self.kept).await? {
            return Ok(());
        }
        let work = Deadline::after(SERVER_TIMEOUT);
        let mut names = list_names(host, &self.dir).await?;
        let store = ConsulLogStore::find_used(|entry| names.iter().any(|name| name == entry));
        // The user of the server must not choose the names of files that root creates.
        names.retain(|name| {
            FIXED_NAMES.contains(&name.as_str())
                || FileName::parse(name).is_some()
                || store.is_some_and(|store| store.entry_name() == name)
        });
        let (finished, open): (Vec<&String>, Vec<&String>) =
            names.iter().partition(|name| is_finished(name, &names));
        self.check_sizes(host, &open, work).await?;
        let part = new_part_path(&self.kept)?;
        let found = host.stat(&self.dir, work).await?;
        let owner = found.map(|found| Ownership { uid: found.uid, gid: found.gid, mode: found.mode });
        make_owned_dir(host, consent, &part, owner).await?;
        let finished: Vec<PathBuf> = finished.iter().map(|name| self.dir.join(name)).collect();
        host.link_trees(consent, &finished, &part, work).await?;
        for name in open {
            let to = part.join(name);
            let copied = match store.filter(|store| store.entry_name() == name) {
                Some(store) => {
                    let copy = self.copy_consul_log(host, consent, store, work).await?;
                    host.rename(consent, &copy, &to, work).await
                }
                None => host.copy_tree(consent, &self.dir.join(name), &to, work).await,
            };
            copied?;
        }
        host.rename(consent, &part, &self.kept, work).await.map_err(ErrorChain::from)
    }

    async fn check_sizes(
        &self,
        host: &dyn Host,
        names: &[&String],
        work: Deadline,
    ) -> Result<(), ErrorChain> {
        let mut needed = FREE_MARGIN;
        let segments = list_segments(host, &self.dir).await?;
        for path in names.iter().map(|name| self.dir.join(name)).chain(segments) {
            let found = host.stat(&path, work).await?;
            let size = found.map_or(0, |found| found.size);
            needed = needed.saturating_add(size.saturating_mul(COPY_ATTEMPTS as u64));
        }
        let free = host.free_space(&self.dir, work).await?;
        if free < needed { Err(format_err!("not enough disk space")) } else { Ok(()) }
    }

    /// Returns the path of a copy that has the content of one moment.
    async fn copy_consul_log(
        &self,
        host: &dyn Host,
        consent: &Consent,
        store: ConsulLogStore,
        work: Deadline,
    ) -> Result<PathBuf, ErrorChain> {
        let from = self.dir.join(store.entry_name());
        for _ in 0..COPY_ATTEMPTS {
            let copy = new_part_path(&self.kept)?;
            let is_whole = match store {
                ConsulLogStore::BoltDb => copy_raft_db(host, consent, &from, &copy, work).await?,
                ConsulLogStore::Wal => copy_wal(host, consent, &from, &copy, work).await?,
            };
            if is_whole {
                return Ok(copy);
            }
        }
        Err(format_err!("the server changed the entries of {} during each copy", store.entry_name()))
    }
}

/// False if the server has changed its entries meanwhile.
async fn copy_raft_db(
    host: &dyn Host,
    consent: &Consent,
    from: &Path,
    to: &Path,
    work: Deadline,
) -> Result<bool, ErrorChain> {
    let head = RaftDbHead::read(host, from).await?;
    host.copy_tree(consent, from, to, work).await?;
    if !head.has_same_entries(host, from).await? {
        return Ok(false);
    }
    head.write_on_host(host, consent, to).await.map(|()| true)
}

/// Returns false if the server has changed its entries meanwhile. An election changes only `wal-meta.db`, which is so small that it is
/// copied at once.
async fn copy_wal(
    host: &dyn Host,
    consent: &Consent,
    from: &Path,
    to: &Path,
    work: Deadline,
) -> Result<bool, ErrorChain> {
    let read_end = async |dir: &Path| WalEnd::read(host, &dir.join(WAL_META_FILE)).await;
    let before = read_end(from).await?;
    let copied = host.copy_tree(consent, from, to, work).await;
    if read_end(from).await? != before {
        return Ok(false);
    }
    copied?;
    Ok(read_end(to).await.is_ok_and(|end| end == before))
}

/// ZooKeeper appends to its newest log.
fn is_finished(name: &str, all: &[String]) -> bool {
    match FileName::parse(name) {
        Some(FileName::Log(first)) => all
            .iter()
            .any(|other| matches!(FileName::parse(other), Some(FileName::Log(later)) if later > first)),
        Some(FileName::Snapshot(..)) => true,
        None => name == "snapshots",
    }
}

#[cfg(test)]
mod tests {
    use super::is_finished;

    #[test]
    fn files_that_a_server_still_writes_are_not_linked() {
        let all =
            ["acceptedEpoch", "log.10", "log.f", "raft.db", "snapshot.f", "snapshots"].map(String::from);
        let linked: Vec<&String> = all.iter().filter(|name| is_finished(name, &all)).collect();
        assert_eq!(linked, ["log.f", "snapshot.f", "snapshots"]);
    }
}
