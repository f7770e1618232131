//! The commands in Raft's log: puts and deletes of stored entries.

use super::entries::{RESEALED, is_housekeeping, shorten_path};
use crate::error::ErrorChain;
use crate::facts::{ConsulLog, KeyWrites, Landmarks, LogTrail, TrailContent};
use crate::format::consul::{COMMAND_PART, ConsulChange, ConsulEntry};
use crate::format::raft::log_entries::StoredEntry;
use crate::format::raft::log_store::{LogCopy, LogStore, read_log_entries, read_sound_log, scan_log_entries};
use crate::format::source::Damages;
use prost::Message;

/// Values of `op_type` (physical/raft/fsm.go).
pub(super) const DELETE: u32 = 1;
pub(super) const PUT: u32 = 2;
const END_RESTORE: u32 = 4;
const GET: u32 = 8;
/// Only OpenBao has it, as the first operation of a transaction.
pub(super) const BEGIN_TRANSACTION: u32 = 64;
/// The whole command of a checkpoint of log verification.
pub(super) const CHECKPOINT: [u8; 1] = [16];

#[derive(Clone, PartialEq, Message)]
pub(super) struct LogData {
    #[prost(message, repeated, tag = "1")]
    pub(super) operations: Vec<LogOperation>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct LogOperation {
    #[prost(uint32, tag = "1")]
    pub(super) op_type: u32,
    #[prost(bytes = "vec", tag = "3")]
    pub(super) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    pub(super) value: Vec<u8>,
}

/// `None` if it is a command that cannot be taken apart.
fn list_operations(entry: &StoredEntry) -> Option<Vec<LogOperation>> {
    if entry.kind != 0 || entry.command == CHECKPOINT {
        return Some(Vec::new());
    }
    let command = LogData::decode(entry.command.as_slice()).ok().filter(|_| !entry.chunk)?;
    Some(command.operations.into_iter().filter(|operation| operation.op_type != GET).collect())
}

/// `each` sees the term and the beginning of the path of each write after the index that may come from a client. Fails if the log
/// is damaged.
pub fn read_log_writes(
    store: &LogStore<'_>,
    after: u64,
    each: &mut dyn FnMut(u64, &str),
) -> Result<ConsulLog, ErrorChain> {
    read_sound_log(store, after, &mut |entry| {
        let term = entry.term.unwrap_or(u64::MAX);
        let Some(operations) = list_operations(entry) else { return each(term, "a large value") };
        operations
            .iter()
            .map(|one| String::from_utf8_lossy(&one.key))
            .filter(|path| is_client_path(path))
            .for_each(|path| each(term, shorten_path(&path)));
    })
}

fn is_client_path(path: &str) -> bool {
    !is_housekeeping(path) && !RESEALED.contains(&path)
}

/// Gives a state the trail of its log, and returns whether clients have written after it. Each value is encrypted with a random
/// nonce, so no other cluster has the same entry. A log that is damaged proves nothing.
pub fn add_log_trail(store: &LogStore<'_>, state: &mut Landmarks) -> KeyWrites {
    let mut trail = LogTrail::default();
    let (_, damages) = read_log_entries(store, 0, &mut |entry| {
        let is_write = list_operations(entry).is_none_or(|operations| {
            operations
                .iter()
                .any(|one| one.op_type != END_RESTORE && is_client_path(&String::from_utf8_lossy(&one.key)))
        });
        entry.add_to_trail(&mut trail, |hash| match is_write {
            true => TrailContent::Write(hash),
            false if entry.command == CHECKPOINT => TrailContent::Consensus,
            false => TrailContent::Housekeeping(hash),
        });
    });
    let trail = trail.continuing(state.position);
    let has_data = !damages.is_empty() || trail.list_from(state.position + 1).any(|entry| entry.is_write());
    if damages.is_empty() && trail.find_end().is_some() {
        state.trail = trail;
    }
    KeyWrites { has_data, ..KeyWrites::default() }
}

/// The entries after the index, in order, with their whole paths.
pub fn play_back_entries(store: &LogStore<'_>, after: u64, each: &mut dyn FnMut(ConsulEntry)) -> Damages {
    read_log_entries(store, after, &mut |entry| each(describe_entry(entry, |path| path))).1
}

/// Visits the log entries that can be read while a server writes, in no order, and without the names of secrets.
pub fn scan_recent_entries(store: &LogStore<'_>, after: u64, each: &mut dyn FnMut(ConsulEntry)) {
    scan_log_entries(store, after, &mut |entry| each(describe_entry(entry, shorten_path)));
}

fn describe_entry(entry: &StoredEntry, show: fn(&str) -> &str) -> ConsulEntry {
    let changes =
        list_operations(entry).into_iter().flatten().map(|LogOperation { op_type, key, .. }| {
            let operation = match op_type {
                DELETE => "delete".to_owned(),
                PUT => "put".to_owned(),
                other => format!("operation {other}"),
            };
            ConsulChange { operation, key: show(&String::from_utf8_lossy(&key)).to_owned() }
        });
    ConsulEntry {
        index: entry.index.unwrap_or_default(),
        term: entry.term.unwrap_or_default(),
        r#type: match entry.kind {
            0 if entry.chunk => COMMAND_PART.to_owned(),
            0 => "command".to_owned(),
            _ => entry.name_kind(),
        },
        bytes: entry.command.len() as u64,
        changes: changes.collect(),
    }
}

/// A log with one more entry, which changes nothing and has a term of its own. No lost server has an entry of that term, so Raft
/// never takes its log for a part of this one. Only for a server that becomes the only voter.
pub fn append_empty_command<'s>(
    store: &LogStore<'s>,
    applied_index: u64,
    term: Option<u64>,
) -> Result<LogCopy<'s>, ErrorChain> {
    store.copy_with_command(applied_index, term, Vec::new())
}
