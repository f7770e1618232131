//! The log of a Consul server in either store, read on any host, also while the server runs.

use super::prelude::*;
use super::raft_db_head::{self, RaftDbHead};
use super::server_logs::{fetch_copy, is_present, list_names};
use crate::facts::{ConsulLog, ConsulLogStore};
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::consul::{ConsulWrite, LogStore, SegmentList, is_segment_name, read_log_writes};
use std::fs::File;

/// A server changes its list of segments when one is full, and after a snapshot.
const READ_ATTEMPTS: usize = 3;

/// The store that a server would open in its directory `raft`; `None` if it has no log.
pub(crate) async fn find_log_store(
    host: &dyn Host,
    raft_dir: &Path,
) -> Result<Option<ConsulLogStore>, ErrorChain> {
    for store in ConsulLogStore::ALL {
        if is_present(host, &raft_dir.join(store.database_path())).await? {
            return Ok(Some(store));
        }
    }
    match list_segments(host, raft_dir).await?.last() {
        Some(segment) => Err(format_err!("{} has no wal-meta.db beside it", segment.display())),
        None => Ok(None),
    }
}

pub(super) async fn require_log_store(
    host: &dyn Host,
    raft_dir: &Path,
) -> Result<ConsulLogStore, ErrorChain> {
    find_log_store(host, raft_dir).await?.with_context(|| format!("{} has no log", raft_dir.display()))
}

/// The files of a WAL that have entries, the oldest first.
pub(crate) async fn list_segments(host: &dyn Host, raft_dir: &Path) -> Result<Vec<PathBuf>, ErrorChain> {
    let dir = raft_dir.join(ConsulLogStore::Wal.entry_name());
    let names = list_names(host, &dir).await?;
    Ok(names.iter().filter(|name| is_segment_name(name)).map(|name| dir.join(name)).collect())
}

/// The server may run. If it changes its entries while the files are fetched, the copy can be damaged.
pub(crate) async fn open_consul_log(host: &dyn Host, raft_dir: &Path) -> Result<ConsulLogFiles, ErrorChain> {
    let store = require_log_store(host, raft_dir).await?;
    let path = raft_dir.join(store.database_path());
    match store {
        _ if host.is_local() => ConsulLogFiles::open(store, &path).map_err(ErrorChain::from),
        ConsulLogStore::BoltDb => fetch_raft_db(host, &path).await,
        ConsulLogStore::Wal => fetch_wal(host, &path, usize::MAX).await,
    }
}

/// `each` sees the writes after the index, with their terms. A running server may change the files meanwhile: after an error,
/// read them again.
pub(crate) async fn read_consul_log(
    host: &dyn Host,
    raft_dir: &Path,
    after: u64,
    each: &mut dyn FnMut(u64, ConsulWrite),
) -> Result<ConsulLog, ErrorChain> {
    let files = open_consul_log(host, raft_dir).await?;
    read_log_writes(&files.open_store()?, after, each)
}

/// Term and index of the last entry; `None` without one. Only the end of the log is read.
pub(super) async fn read_last_entry(
    host: &dyn Host,
    raft_dir: &Path,
) -> Result<Option<(u64, u64)>, ErrorChain> {
    let Some(store) = find_log_store(host, raft_dir).await? else { return Ok(None) };
    let path = raft_dir.join(store.database_path());
    match store {
        ConsulLogStore::BoltDb => raft_db_head::read_last_entry(host, &path).await,
        ConsulLogStore::Wal => Ok(WalEnd::read(host, &path).await?.last),
    }
}

/// Two copies of a WAL that are equal in this have the same entries.
#[derive(PartialEq)]
pub(super) struct WalEnd {
    list: SegmentList,
    last: Option<(u64, u64)>,
}

impl WalEnd {
    /// `meta`: the path of `wal-meta.db`.
    pub(super) async fn read(host: &dyn Host, meta: &Path) -> Result<WalEnd, ErrorChain> {
        // The segment before the last one is needed only if that is empty.
        let mut end = WalEnd::try_read(host, meta, 1).await;
        for _ in 1..READ_ATTEMPTS {
            if end.is_err() {
                end = WalEnd::try_read(host, meta, 2).await;
            }
        }
        end
    }

    async fn try_read(host: &dyn Host, meta: &Path, segments: usize) -> Result<WalEnd, ErrorChain> {
        let files = match host.is_local() {
            true => ConsulLogFiles::open(ConsulLogStore::Wal, meta)?,
            false => fetch_wal(host, meta, segments).await?,
        };
        let wal = files.open_wal()?;
        let list = wal.segment_list().clone();
        Ok(WalEnd { list, last: LogStore::Wal(wal).find_last_entry()? })
    }
}

async fn fetch_raft_db(host: &dyn Host, path: &Path) -> Result<ConsulLogFiles, ErrorChain> {
    let head = RaftDbHead::read(host, path).await;
    let copy = fetch_copy(host, path).await?;
    if let Ok(head) = head
        && head.has_same_entries(host, path).await == Ok(true)
    {
        head.write_to_file(&copy)?;
    }
    ConsulLogFiles::from_copy(ConsulLogStore::BoltDb, FileSource::from_open_file(copy)?)
        .map_err(ErrorChain::from)
}

/// A copy with the last `segments` of the log. A sealed one never changes, and the last one only grows.
async fn fetch_wal(host: &dyn Host, meta: &Path, segments: usize) -> Result<ConsulLogFiles, ErrorChain> {
    let dir = meta.parent().unwrap_or(meta);
    let (copy, list) = fetch_wal_meta(host, meta).await?;
    let existing = list_names(host, dir).await?;
    for name in list.file_names().iter().rev().take(segments).filter(|name| existing.contains(name)) {
        let file = File::create_new(copy.segment_path(name))?;
        host.fetch_file(&dir.join(name), &file, Deadline::after(TRANSFER_TIMEOUT)).await?;
    }
    if fetch_wal_meta(host, meta).await?.1 != list {
        bail!("the server changed {} while it was read", dir.display());
    }
    Ok(copy)
}

async fn fetch_wal_meta(host: &dyn Host, meta: &Path) -> Result<(ConsulLogFiles, SegmentList), ErrorChain> {
    let source = FileSource::from_open_file(fetch_copy(host, meta).await?)?;
    let copy = ConsulLogFiles::from_copy(ConsulLogStore::Wal, source)?;
    let list = copy.open_wal()?.segment_list().clone();
    Ok((copy, list))
}
