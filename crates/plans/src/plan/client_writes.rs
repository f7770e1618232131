//! Finds writes of clients in the logs of ZooKeeper, Consul and Vault servers.

use super::consul_log::{find_log_store, open_consul_log};
use super::own_keys::is_own_key;
use super::position::parse_log_name;
use super::prelude::*;
use super::server_logs::{list_names, open_host_file, read_state_position};
use super::{MemberDirs, Position, RecoveryStart};
use crate::facts::BackendKind;
use crate::format::consul::{ConsulWrite, read_log_writes};
use crate::format::source::printable_key;
use crate::format::vault;
use crate::format::zookeeper::{FileName, LogReader, LogRecord, TxnKind, TxnOperation};

const LOG_IS_INCOMPLETE: &str =
    "clients may have written: the logs no longer contain everything since the recovery";

/// A search for everything after the data that a recovery uses, in any term or epoch.
pub(super) struct WriteSearch<'a> {
    pub(super) driver: &'a LiveDriver,
    pub(super) start: RecoveryStart,
    /// Consul's servers register themselves.
    pub(super) members: &'a [String],
    /// Entries that the recovery has added to the log of a Consul server.
    pub(super) own_entries: u64,
}

impl WriteSearch<'_> {
    /// The first write, or why there may be one.
    pub(super) async fn find_write(&self, servers: &[MemberDirs]) -> Result<Option<String>, ErrorChain> {
        match self.driver.backend().kind() {
            BackendKind::Consul | BackendKind::Vault => self.search_raft_logs(servers).await,
            BackendKind::Zookeeper | BackendKind::Etcd => self.search_zookeeper_logs(servers).await,
        }
    }

    /// A write may be on any quorum of the servers. One that joined later has a shorter log, but one log must have all entries.
    async fn search_raft_logs(&self, servers: &[MemberDirs]) -> Result<Option<String>, ErrorChain> {
        let Position { term: old_term, index: after } = self.start.source;
        let mut found = None;
        let mut complete = Vec::new();
        for server in servers {
            let host = self.driver.find_host(&server.host)?;
            if find_log_store(host, &server.dir).await?.is_none() {
                continue;
            }
            let mut judge = |term, write: &dyn Fn() -> Option<String>| {
                if found.is_none() && term > old_term {
                    found = write();
                }
            };
            let files = open_consul_log(host, &server.dir).await?;
            let store = files.open_store()?;
            // A leader with a shorter log has used lower indexes again.
            let log = match self.driver.backend().kind() {
                BackendKind::Vault => vault::read_log_writes(&store, 0, &mut |term, path| {
                    judge(term, &|| Some(format!("a client may have written ({path})")))
                }),
                BackendKind::Consul | BackendKind::Etcd | BackendKind::Zookeeper => {
                    read_log_writes(&store, 0, &mut |term, write| {
                        judge(term, &|| self.describe_consul_write(&write))
                    })
                }
            }?;
            let has_hole = log.holes.iter().any(|(_, last)| *last > after);
            let own_end = after + self.own_entries;
            // A server with a WAL empties it when it gets a snapshot.
            let snapshot = read_state_position(host, self.driver.target.backend, &server.dir).await?.index;
            let first = log.first.or((snapshot > own_end).then(|| snapshot.saturating_add(1)));
            complete.extend(first.map(|first| first <= own_end + 1 && !has_hole));
        }
        let is_complete = complete.is_empty() || complete.contains(&true);
        Ok(found.or_else(|| (!is_complete).then(|| LOG_IS_INCOMPLETE.to_owned())))
    }

    fn describe_consul_write(&self, write: &ConsulWrite) -> Option<String> {
        match write {
            ConsulWrite::Keys(keys) => {
                let theirs = keys.iter().find(|key| !is_own_key(BackendKind::Consul, key.as_bytes()));
                theirs.map(|key| format!("a client has written {key}"))
            }
            ConsulWrite::Node { name, .. } if self.members.contains(name) => None,
            ConsulWrite::Node { name, .. } => Some(format!("the node {name} was changed in the catalog")),
            ConsulWrite::Other(kind) => Some(format!("a client may have written ({kind})")),
        }
    }

    async fn search_zookeeper_logs(&self, servers: &[MemberDirs]) -> Result<Option<String>, ErrorChain> {
        for server in servers {
            let host = self.driver.find_host(&server.host)?;
            let Some(logs) = self.list_new_logs(host, server).await? else {
                return Ok(Some(LOG_IS_INCOMPLETE.to_owned()));
            };
            for path in logs {
                let source = open_host_file(host, &path).await?;
                let (mut reader, _) = LogReader::open(&source)?;
                while let Some(record) = reader.next_record() {
                    let record = record.map_err(|damage| format_err!("{}, {damage}", path.display()))?;
                    if record.header.zxid.0 > self.start.source.to_zxid()
                        && let Some(write) = describe_zookeeper_write(&record)
                    {
                        return Ok(Some(write));
                    }
                }
            }
        }
        Ok(None)
    }

    /// Logs that may have new transactions. `None` if some may be only in a snapshot.
    async fn list_new_logs(
        &self,
        host: &dyn Host,
        server: &MemberDirs,
    ) -> Result<Option<Vec<PathBuf>>, ErrorChain> {
        let after = self.start.source.to_zxid();
        let new_epoch = self.start.term << 32;
        let log_dir = server.wal_dir.as_ref().unwrap_or(&server.dir);
        let names = list_names(host, log_dir).await?;
        let mut logs: Vec<_> =
            names.iter().filter_map(|name| Some((parse_log_name(name)?, log_dir.join(name)))).collect();
        logs.sort();
        let has_new_epoch = logs.first().is_some_and(|(first, _)| *first <= new_epoch + 1);
        let may_hide_writes = |name: &String| match FileName::parse(name) {
            Some(FileName::Snapshot(zxid, _)) if zxid.0 > new_epoch => !has_new_epoch,
            // The old cluster had a quorum again, and its leader may have sent all its data at once.
            Some(FileName::Snapshot(zxid, _)) => zxid.0 > after && zxid.0 < new_epoch,
            Some(FileName::Log(_)) | None => false,
        };
        if list_names(host, &server.dir).await?.iter().any(may_hide_writes) {
            return Ok(None);
        }
        let first = logs.iter().rposition(|(first, _)| *first <= after + 1).unwrap_or(0);
        Ok(Some(logs.into_iter().skip(first).map(|(_, path)| path).collect()))
    }
}

fn describe_zookeeper_write(record: &LogRecord) -> Option<String> {
    let Some(txn) = &record.txn else { return Some("a client has written a large value".to_owned()) };
    describe_zookeeper_operation(&txn.operation)
}

fn describe_zookeeper_operation(operation: &TxnOperation) -> Option<String> {
    match operation.kind {
        TxnKind::CreateSession | TxnKind::CloseSession | TxnKind::DeleteContainer | TxnKind::Error => None,
        TxnKind::Multi if operation.more_parts == 0 => {
            operation.parts.iter().find_map(describe_zookeeper_operation)
        }
        kind if operation.path.is_empty() => Some(format!("a client has written ({})", kind.name())),
        _ if is_own_key(BackendKind::Zookeeper, &operation.path) => None,
        _ => Some(format!("a client has written {}", printable_key(&operation.path))),
    }
}
