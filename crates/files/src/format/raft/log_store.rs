//! Raft's log, term and vote, in either store of a Consul server.

use super::log_entries::{LogCollector, NewEntry, StoredEntry};
use super::raft_db;
use super::wal::{Wal, build_empty_wal};
use crate::error::ErrorChain;
use crate::facts::{ConsulLog, ConsulLogStore};
use crate::format::bbolt::{Database, EditedDatabase};
use crate::format::source::{Damage, Damages, SourceReader};
use std::io::Read;

/// Lost servers have gone through fewer elections since. raft takes entries with the same index and term for the same entry.
pub const TERM_JUMP: u64 = 100_000;

/// An open log store.
pub enum LogStore<'s> {
    BoltDb(Database<'s>),
    Wal(Wal<'s>),
}

/// The files of a changed copy of a log store, by their paths below `raft`.
pub struct LogCopy<'s> {
    /// They are copied as they are.
    pub unchanged: Vec<String>,
    pub new: Vec<NewFile<'s>>,
}

/// A file of a [`LogCopy`].
pub struct NewFile<'s> {
    pub path: String,
    pub content: Box<dyn Read + 's>,
    /// Zeros follow up to this length.
    pub min_bytes: u64,
}

impl<'s> NewFile<'s> {
    pub(super) fn from_database(store: ConsulLogStore, database: EditedDatabase<'s>) -> NewFile<'s> {
        let content = Box::new(SourceReader::new(database));
        NewFile { path: store.database_path().to_owned(), content, min_bytes: 0 }
    }
}

impl<'s> LogStore<'s> {
    pub fn kind(&self) -> ConsulLogStore {
        match self {
            LogStore::BoltDb(_) => ConsulLogStore::BoltDb,
            LogStore::Wal(_) => ConsulLogStore::Wal,
        }
    }

    /// Term and index of the last entry; `None` for an empty log. Only the end of the log is read.
    pub fn find_last_entry(&self) -> Result<Option<(u64, u64)>, Damage> {
        match self {
            LogStore::BoltDb(database) => raft_db::find_last_entry(database),
            LogStore::Wal(wal) => wal.find_last_entry(),
        }
    }

    /// A copy with one more command, after the log and after the index `applied`. Its term also becomes that of the server: `term`
    /// if that is higher than the server's own, and otherwise [`TERM_JUMP`] above that.
    pub(in crate::format) fn copy_with_command(
        &self,
        applied: u64,
        term: Option<u64>,
        command: Vec<u8>,
    ) -> Result<LogCopy<'s>, ErrorChain> {
        let log = read_sound_log(self, u64::MAX, &mut |_| {})?;
        let index = log.last.unwrap_or_default().max(applied).saturating_add(1);
        let own = log.current_term.max(log.last_term).unwrap_or_default();
        let term = term.filter(|term| *term > own).unwrap_or(own.saturating_add(TERM_JUMP));
        let entry = NewEntry { index, term, command };
        let copy = match self {
            LogStore::BoltDb(database) => raft_db::copy_with_entry(database, &entry),
            LogStore::Wal(wal) => wal.copy_with_entry(log.last, &entry),
        };
        copy.map_err(ErrorChain::from)
    }
}

/// The database of a store without entries. Its server votes only in later terms, so every entry of the next leader wins against
/// old logs.
pub fn build_empty_log(store: ConsulLogStore, term: u64) -> Vec<u8> {
    match store {
        ConsulLogStore::BoltDb => raft_db::build_empty_raft_db(term),
        ConsulLogStore::Wal => build_empty_wal(term),
    }
}

/// Reads the whole store. `snapshot_index`: the last index in the snapshot that the server would start from. The size does not
/// include the database.
pub fn read_log_store(store: &LogStore<'_>, snapshot_index: u64) -> (ConsulLog, Damages) {
    read_log_entries(store, snapshot_index, &mut |_| {})
}

/// Reads the log, and calls `each` for the entries after the snapshot, in order.
pub(in crate::format) fn read_log_entries(
    store: &LogStore<'_>,
    snapshot_index: u64,
    each: &mut dyn FnMut(&StoredEntry),
) -> (ConsulLog, Damages) {
    let log = ConsulLog { store: store.kind(), ..ConsulLog::default() };
    let mut collector = LogCollector { log, snapshot_index, damages: Damages::default(), each };
    match store {
        LogStore::BoltDb(database) => raft_db::collect_entries(database, &mut collector),
        LogStore::Wal(wal) => wal.collect_entries(&mut collector),
    }
    (collector.log, collector.damages)
}

/// The entries after the index that can be read while a server writes, in no order.
pub(in crate::format) fn scan_log_entries(
    store: &LogStore<'_>,
    after: u64,
    each: &mut dyn FnMut(&StoredEntry),
) {
    match store {
        LogStore::BoltDb(database) => raft_db::scan_entries(database, after, each),
        LogStore::Wal(_) => drop(read_log_entries(store, after, each)),
    }
}

/// Fails if the log is damaged.
pub(in crate::format) fn read_sound_log(
    store: &LogStore<'_>,
    after: u64,
    each: &mut dyn FnMut(&StoredEntry),
) -> Result<ConsulLog, ErrorChain> {
    let (log, damages) = read_log_entries(store, after, each);
    damages
        .first
        .first()
        .map_or(Ok(log), |damage| Err(ErrorChain::from(damage.clone()).context(store.kind().entry_name())))
}
