//! How far a copy of the data goes, read from the end of its log. That is cheap on any host, also while its server runs.

use super::consul_log::{list_segments, read_last_entry};
use super::prelude::*;
use super::server_logs::{is_present, list_names, open_host_file, read_state_position};
use super::{MemberDirs, Position};
use crate::facts::{BackendKind, ConsulLogStore};

use crate::format::etcd::wal::{LogSegment, parse_segment_name, scan_segments};
use crate::format::zookeeper::{FileName, LogReader, TxnHeader};
use crate::host::OUTPUT_LIMIT;
use crate::profile::LogFormat;

/// The stamp of a copy whose files cannot be listed, as on a failing disk.
const UNLISTED: &str = "unreadable";

pub(crate) struct CopyReader<'a> {
    pub(crate) host: &'a dyn Host,
    pub(crate) backend: BackendKind,
    pub(crate) at: &'a MemberDirs,
}

/// What the names of the files show.
struct CopyFiles {
    /// The log files, oldest first.
    logs: Vec<PathBuf>,
    /// The position of the newest snapshot, which can be newer than the log.
    snapshot: Position,
}

impl LiveDriver {
    /// See [`CopyReader::read_position`].
    pub(crate) async fn read_position(&self, at: &MemberDirs) -> Result<Option<Position>, ErrorChain> {
        CopyReader { host: self.find_host(&at.host)?, backend: self.backend().kind(), at }
            .read_position()
            .await
    }
}

impl CopyReader<'_> {
    /// Text that changes with every entry, and with some other writes. Fails if the host does not answer.
    pub(crate) async fn read_stamp(&self) -> Result<String, ErrorChain> {
        let read = async {
            let CopyFiles { logs, snapshot } = self.list_files().await?;
            let Some(log) = logs.last() else { return Ok(format!("{}-{}", snapshot.term, snapshot.index)) };
            let found = self.host.stat(log, Deadline::after(QUERY_TIMEOUT)).await?;
            let found = found.context("it is gone")?;
            let name = log.file_name().unwrap_or_default().display();
            Ok(format!("{}-{} {name} {} {}", snapshot.term, snapshot.index, found.size, found.mtime))
        };
        Ok(self.blame_files(read.await).await?.unwrap_or_else(|| UNLISTED.to_owned()))
    }

    /// Whether its last log is seen to have no byte. etcd truncates a log whose first record is damaged, again at each start.
    pub(crate) async fn has_empty_last_log(&self) -> bool {
        let Some(log) = self.list_files().await.ok().and_then(|mut files| files.logs.pop()) else {
            return false;
        };
        matches!(self.host.stat(&log, Deadline::after(QUERY_TIMEOUT)).await, Ok(Some(found)) if found.size == 0)
    }

    /// `None` if the files are damaged. Fails if the host does not answer.
    pub(crate) async fn read_position(&self) -> Result<Option<Position>, ErrorChain> {
        let read = async {
            let CopyFiles { logs, snapshot } = self.list_files().await?;
            for log in logs.iter().rev() {
                if let Some(end) = self.read_log_end(log).await? {
                    return Ok(end.max(snapshot));
                }
            }
            Ok(snapshot)
        };
        self.blame_files(read.await).await
    }

    /// `None` for an error of the files.
    async fn blame_files<T>(&self, read: Result<T, ErrorChain>) -> Result<Option<T>, ErrorChain> {
        if read.is_err() {
            self.host.user_id(Deadline::after(QUERY_TIMEOUT)).await?;
        }
        Ok(read.ok())
    }

    async fn list_files(&self) -> Result<CopyFiles, ErrorChain> {
        let dir = &self.at.dir;
        let log_dir = self.at.wal_dir.as_ref().unwrap_or(dir);
        let names = list_names(self.host, log_dir).await?;
        Ok(match self.backend.profile().files.log {
            LogFormat::Wal => CopyFiles {
                logs: sort_logs(log_dir, &names, parse_segment_name),
                snapshot: Position::default(),
            },
            LogFormat::TransactionLog => {
                let logs = sort_logs(log_dir, &names, parse_log_name);
                let names = if log_dir == dir { names } else { list_names(self.host, dir).await? };
                let snapshots = names.iter().filter(|name| !FileName::is_temporary(name));
                let snapshots = snapshots.filter_map(|name| match FileName::parse(name)? {
                    FileName::Snapshot(zxid, _) => Some(Position::from_zxid(zxid.0)),
                    FileName::Log(_) => None,
                });
                CopyFiles { logs, snapshot: snapshots.max().unwrap_or_default() }
            }
            LogFormat::RaftStore => {
                let snapshot = read_state_position(self.host, self.backend, dir).await?;
                let logs = match ConsulLogStore::find_used(|entry| names.iter().any(|name| name == entry)) {
                    Some(store @ ConsulLogStore::BoltDb) => vec![dir.join(store.database_path())],
                    // Only the last segment changes.
                    Some(ConsulLogStore::Wal) => {
                        let meta = dir.join(ConsulLogStore::Wal.database_path());
                        let has_meta = is_present(self.host, &meta).await?;
                        Vec::from_iter(
                            list_segments(self.host, dir).await?.pop().or(has_meta.then_some(meta)),
                        )
                    }
                    None => Vec::new(),
                };
                CopyFiles { logs, snapshot }
            }
        })
    }

    /// `None` if the file has no entry.
    async fn read_log_end(&self, log: &Path) -> Result<Option<Position>, ErrorChain> {
        let name = log.file_name().unwrap_or_default().to_string_lossy();
        match self.backend.profile().files.log {
            LogFormat::Wal => {
                let (sequence, first_index) = parse_segment_name(&name).unwrap_or_default();
                let source = open_host_file(self.host, log).await?;
                let scan = scan_segments(&[LogSegment { sequence, first_index, source: &source }]);
                if scan.entries == 0 {
                    return if scan.is_sound() { Ok(None) } else { Err(format_err!("it is damaged")) };
                }
                Ok(scan.last.map(|last| Position { term: last.term, index: last.index }))
            }
            LogFormat::TransactionLog => {
                let mut last = None;
                read_transactions(self.host, log, &mut |header| last = Some(header.zxid.0)).await?;
                Ok(last.map(Position::from_zxid))
            }
            LogFormat::RaftStore => Ok(read_last_entry(self.host, &self.at.dir)
                .await?
                .map(|(term, index)| Position { term, index })),
        }
    }
}

/// The header of one transaction of ZooKeeper; `None` if the logs do not contain it.
pub(crate) async fn find_transaction(
    host: &dyn Host,
    at: &MemberDirs,
    position: Position,
) -> Result<Option<TxnHeader>, ErrorChain> {
    let dir = at.wal_dir.as_ref().unwrap_or(&at.dir);
    let zxid = position.to_zxid();
    let may_contain = |name: &str| parse_log_name(name).filter(|first| *first <= zxid);
    let Some(log) = sort_logs(dir, &list_names(host, dir).await?, may_contain).pop() else { return Ok(None) };
    let mut found = None;
    let mut keep = |header: TxnHeader| {
        if header.zxid.0 == zxid {
            found = Some(header);
        }
    };
    read_transactions(host, &log, &mut keep).await?;
    Ok(found)
}

/// The header of the oldest transaction in the logs of ZooKeeper.
pub(crate) async fn find_first_transaction(
    host: &dyn Host,
    at: &MemberDirs,
) -> Result<Option<TxnHeader>, ErrorChain> {
    let dir = at.wal_dir.as_ref().unwrap_or(&at.dir);
    let logs = sort_logs(dir, &list_names(host, dir).await?, parse_log_name);
    let Some(log) = logs.first() else { return Ok(None) };
    // With the default `jute.maxbuffer`, no record is longer.
    let head = host.read_head(log, OUTPUT_LIMIT as u64, Deadline::after(QUERY_TIMEOUT));
    let source = head.await?;
    let (mut reader, _) = LogReader::open(&source)?;
    Ok(reader.next_record().and_then(Result::ok).map(|record| record.header))
}

/// Reading continues after damage.
async fn read_transactions(
    host: &dyn Host,
    log: &Path,
    each: &mut dyn FnMut(TxnHeader),
) -> Result<(), ErrorChain> {
    let source = open_host_file(host, log).await?;
    let (mut reader, _) = LogReader::open(&source)?;
    std::iter::from_fn(|| reader.next_record()).flatten().for_each(|record| each(record.header));
    Ok(())
}

/// The zxid of its first transaction.
pub(crate) fn parse_log_name(name: &str) -> Option<u64> {
    match FileName::parse(name)? {
        FileName::Log(first) => Some(first.0),
        FileName::Snapshot(..) => None,
    }
}

fn sort_logs<K: Ord>(dir: &Path, names: &[String], parse: impl Fn(&str) -> Option<K>) -> Vec<PathBuf> {
    let mut logs: Vec<(K, &String)> = names.iter().filter_map(|name| Some((parse(name)?, name))).collect();
    logs.sort();
    logs.into_iter().map(|(_, name)| dir.join(name)).collect()
}
