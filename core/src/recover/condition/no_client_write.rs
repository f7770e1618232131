use super::QuorumLost;
use crate::backend::LOCK_EPOCH_KEY;
use crate::facts::BackendKind;
use crate::format::consul::ConsulWrite;
use crate::format::source::printable_key;
use crate::format::zookeeper::{FileName, LogReader, LogRecord, TxnKind};
use crate::recover::plan::{KeptDir, MemberDirs};
use crate::recover::prelude::*;
use crate::recover::server_logs::{
    CONSUL_LOG, is_present, list_names, open_host_file, read_consul_log, read_consul_log_end,
};

const LOG_IS_INCOMPLETE: &str =
    "clients may have written: the logs no longer contain everything since the recovery";

/// The logs of all ZooKeeper or Consul servers contain no write of a client since the recovery, and the old files can be put back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoClientWrite {
    /// The directories `version-2` or `raft` of the servers.
    pub servers: Vec<MemberDirs>,
    /// Names of the members: Consul's servers register themselves.
    pub members: Vec<String>,
    /// Directories of survivors; first that with the newest data.
    pub kept: Vec<KeptDir>,
    /// The zxid or index after which entries are new. For Consul, the end of the first kept log comes before this.
    pub after: u64,
    /// How many entries the recovery has added to the log of a Consul server before its start.
    #[serde(default)]
    pub own_entries: u64,
    /// File on this machine that exists once the cluster has served.
    pub served: PathBuf,
}

impl Condition for NoClientWrite {
    fn describe(&self) -> String {
        "no client has written since the recovery".to_owned()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn check<'a>(&'a self, driver: &'a LiveDriver) -> CheckFuture<'a> {
        Box::pin(async move {
            for one in &self.kept {
                let host = driver.find_host(&one.host)?;
                // The rollback is past the last check.
                if is_present(host, &one.given_up).await? {
                    return Ok(CheckResult::Yes);
                }
            }
            if let Some(why) = self.find_obstacle(driver).await? {
                return match is_present(driver.local_host()?, &self.served).await? {
                    true => Ok(CheckResult::No(format!("the cluster has had a quorum again, and {why}"))),
                    false => QuorumLost {}.check(driver).await,
                };
            }
            let found = match driver.backend().kind() {
                BackendKind::Consul => self.search_consul_logs(driver).await?,
                BackendKind::Zookeeper | BackendKind::Etcd => self.search_zookeeper_logs(driver).await?,
            };
            Ok(found.map_or(CheckResult::Yes, CheckResult::No))
        })
    }
}

impl NoClientWrite {
    /// Why a rollback ends with the quorum.
    async fn find_obstacle(&self, driver: &LiveDriver) -> Result<Option<String>, String> {
        for one in &self.kept {
            if !is_present(driver.find_host(&one.host)?, &one.kept).await? {
                return Ok(Some(format!(
                    "the old files of {} on {} were not kept",
                    one.dir.display(),
                    one.host
                )));
            }
        }
        for server in &self.servers {
            if is_present(driver.find_host(&server.host)?, &server.dir.join("wal")).await? {
                return Ok(Some("quorate cannot read the log store `wal`".to_owned()));
            }
        }
        Ok(None)
    }

    /// A write may be on any quorum of the servers. One that joined later has a shorter log, but one log must have all entries.
    async fn search_consul_logs(&self, driver: &LiveDriver) -> Result<Option<String>, String> {
        let (after, old_term) = match self.kept.first() {
            Some(source) => read_consul_log_end(driver.find_host(&source.host)?, &source.kept).await?,
            None => (self.after, 0),
        };
        let mut found = None;
        let mut complete = Vec::new();
        for server in &self.servers {
            let host = driver.find_host(&server.host)?;
            if !is_present(host, &server.dir.join(CONSUL_LOG)).await? {
                continue;
            }
            let mut judge = |term, write| {
                if found.is_none() && term > old_term {
                    found = self.describe_consul_write(write, driver);
                }
            };
            let log = read_consul_log(host, &server.dir, after, &mut judge).await?;
            let has_hole = log.holes.iter().any(|(_, last)| *last > after);
            complete.extend(log.first.map(|first| first <= after + self.own_entries + 1 && !has_hole));
        }
        let is_complete = complete.is_empty() || complete.contains(&true);
        Ok(found.or_else(|| (!is_complete).then(|| LOG_IS_INCOMPLETE.to_owned())))
    }

    fn describe_consul_write(&self, write: ConsulWrite, driver: &LiveDriver) -> Option<String> {
        match write {
            ConsulWrite::Key(key) => describe_written_key(&key, driver),
            ConsulWrite::Node { name, .. } if self.members.contains(&name) => None,
            ConsulWrite::Node { name, .. } => Some(format!("the node {name} was changed in the catalog")),
            ConsulWrite::Other(kind) => Some(format!("a client may have written ({kind})")),
        }
    }

    async fn search_zookeeper_logs(&self, driver: &LiveDriver) -> Result<Option<String>, String> {
        for server in &self.servers {
            let host = driver.find_host(&server.host)?;
            let Some(logs) = self.list_new_logs(host, server).await? else {
                return Ok(Some(LOG_IS_INCOMPLETE.to_owned()));
            };
            for path in logs {
                let source = open_host_file(host, &path).await?;
                let (mut reader, _) = LogReader::open(&source).map_err(error_text)?;
                while let Some(record) = reader.next_record() {
                    let record = record.map_err(|damage| format!("{}, {damage}", path.display()))?;
                    if record.header.zxid.0 > self.after
                        && let Some(write) = describe_zookeeper_write(&record, driver)
                    {
                        return Ok(Some(write));
                    }
                }
            }
        }
        Ok(None)
    }

    /// Logs that may have new transactions. `None` if some are only in a snapshot.
    async fn list_new_logs(
        &self,
        host: &dyn Host,
        server: &MemberDirs,
    ) -> Result<Option<Vec<PathBuf>>, String> {
        let log_dir = server.wal_dir.as_ref().unwrap_or(&server.dir);
        let mut logs = Vec::new();
        for name in list_names(host, log_dir).await? {
            if let Some(FileName::Log(first)) = FileName::parse(&name) {
                logs.push((first.0, log_dir.join(name)));
            }
        }
        logs.sort();
        let first = logs.iter().rposition(|(first, _)| *first <= self.after + 1);
        let is_new = |name: &String| matches!(FileName::parse(name), Some(FileName::Snapshot(zxid, _)) if zxid.0 > self.after);
        if first.is_none() && list_names(host, &server.dir).await?.iter().any(is_new) {
            return Ok(None);
        }
        Ok(Some(logs.into_iter().skip(first.unwrap_or(0)).map(|(_, path)| path).collect()))
    }
}

fn describe_zookeeper_write(record: &LogRecord, driver: &LiveDriver) -> Option<String> {
    let Some(txn) = &record.txn else { return Some("a client has written a large value".to_owned()) };
    match txn.operation.kind {
        TxnKind::CreateSession | TxnKind::CloseSession | TxnKind::DeleteContainer | TxnKind::Error => None,
        kind if txn.operation.path.is_empty() => Some(format!("a client has written ({})", kind.name())),
        _ => describe_written_key(&printable_key(&txn.operation.path), driver),
    }
}

/// `None` for the keys that a recovery writes.
fn describe_written_key(key: &str, driver: &LiveDriver) -> Option<String> {
    let is_probe = driver.backend().commit_probe().is_some_and(|probe| key.starts_with(probe.key_prefix()));
    let relative = key.trim_start_matches('/');
    let is_epoch = relative == LOCK_EPOCH_KEY || LOCK_EPOCH_KEY.split('/').next() == Some(relative);
    (!is_probe && !is_epoch).then(|| format!("a client has written {key}"))
}
