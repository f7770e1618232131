//! One log from those of several members, and the requests in it.

use super::super::wal::request::{Put, Request, RequestOp, Txn, V2Request};
use super::super::wal::rescue::{RescuedEntry, RescuedLog};
use super::super::wal::{EntryKind, LogIdentity};
use super::access::changes_access;
use crate::format::source::Damage;
use prost::Message;
use std::collections::{BTreeMap, HashMap, HashSet};

#[derive(Default, Clone)]
pub(super) struct JoinedLog<'s> {
    pub(super) identity: Option<LogIdentity>,
    /// The entries, sorted by index. Some may be missing in between.
    pub(super) entries: Vec<RescuedEntry<'s>>,
    pub(super) commit: u64,
    /// Whether its first entry was applied to an empty store.
    pub(super) begins_empty: bool,
    /// Why entries may have followed the last one.
    pub(super) open_end: Option<&'static str>,
    /// For each member whose log ends in the newest term: its last index.
    pub(super) ends: BTreeMap<u64, u64>,
    /// For each log: its member, and whether it ends as a server leaves it.
    pub(super) members: Vec<(Option<u64>, bool)>,
}

/// The store had this revision when it had applied this entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Tie {
    pub(super) index: u64,
    pub(super) revision: i64,
}

/// The requests of a log that are not about keys.
#[derive(Default, Clone)]
pub(super) struct SideRequests {
    /// Index and revision of each request for a compaction, also of those that were refused.
    pub(super) compactions: Vec<(u64, i64)>,
    /// For each lease: the index of the first request about it, and whether that is a grant.
    pub(super) leases: HashMap<i64, (u64, bool)>,
    /// The leases whose last request is a revocation.
    pub(super) revoked: HashSet<i64>,
    /// The indexes of the requests that change users, roles or alarms.
    pub(super) access_changes: Vec<u64>,
    /// The indexes of the entries that cannot be decoded, such as a transaction that is nested too deep.
    pub(super) undecoded: Vec<u64>,
}

impl SideRequests {
    pub(super) fn add(&mut self, index: u64, request: &Request) {
        let grant = request.lease_grant.as_ref().map(|grant| (grant.id, true));
        if let Some((lease, is_grant)) =
            grant.or(request.lease_revoke.as_ref().map(|revoke| (revoke.id, false)))
        {
            self.leases.entry(lease).or_insert((index, is_grant));
            _ = if is_grant { self.revoked.remove(&lease) } else { self.revoked.insert(lease) };
        }
        self.compactions.extend(request.compaction.as_ref().map(|one| (index, one.revision)));
        self.access_changes.extend(changes_access(request).then_some(index));
    }

    /// Whether no entry after the one index and up to the other changes users, roles or alarms.
    pub(super) fn keeps_access(&self, after: u64, until: u64) -> bool {
        let changes = &self.access_changes;
        changes.get(changes.partition_point(|change| *change <= after)).is_none_or(|change| *change > until)
    }
}

impl<'s> JoinedLog<'s> {
    /// The newest log decides, as in an election. The others add what is known to be the same in both.
    pub(super) fn join(mut logs: Vec<RescuedLog<'s>>) -> JoinedLog<'s> {
        logs.sort_by_key(|log| {
            (log.entries.last().map(|last| (last.term, last.index)), log.open_end.is_none())
        });
        let begins_empty = logs.iter().any(has_origin);
        let term = logs.last().and_then(|log| log.entries.last()).map(|last| last.term);
        let find_end = |log: &RescuedLog<'_>| {
            let last = log.entries.last().filter(|last| Some(last.term) == term)?;
            Some((log.identity?.member, last.index))
        };
        let ends = logs.iter().filter_map(find_end).collect();
        let members =
            logs.iter().map(|log| (log.identity.map(|ids| ids.member), log.open_end.is_none())).collect();
        let Some(newest) = logs.pop() else { return JoinedLog::default() };
        let mut joined = JoinedLog {
            identity: newest.identity,
            entries: newest.entries,
            commit: newest.commit,
            begins_empty,
            open_end: newest.open_end,
            ends,
            members,
        };
        for other in logs.iter().rev() {
            let mut entries: BTreeMap<u64, RescuedEntry<'s>> =
                joined.entries.iter().map(|entry| (entry.index, *entry)).collect();
            for entry in other.entries.iter().rev() {
                let next = entries.range(entry.index..).next().map(|(_, next)| next.term);
                if entry.index <= other.commit || next == Some(entry.term) {
                    entries.entry(entry.index).or_insert(*entry);
                }
            }
            joined.entries = entries.into_values().collect();
            joined.commit = joined.commit.max(other.commit);
            joined.identity = joined.identity.or(other.identity);
        }
        joined
    }

    /// They then count as lost. `indexes` are ascending.
    pub(super) fn remove_entries(&mut self, indexes: &[u64]) {
        if indexes.last() == Some(&self.last_index()) {
            self.open_end = Some("the last entry of the write-ahead log cannot be decoded");
        }
        self.entries.retain(|entry| indexes.binary_search(&entry.index).is_err());
    }

    pub(super) fn keep_last(&mut self, count: usize) {
        if let Some(older) = self.entries.len().checked_sub(count).filter(|older| *older > 0) {
            self.entries.drain(..older);
            self.begins_empty = false;
        }
    }

    pub(super) fn last_index(&self) -> u64 {
        self.entries.last().map_or(0, |last| last.index)
    }

    /// Returns the entries that are present with an index above `after` and up to `until`.
    pub(super) fn between(&self, after: u64, until: u64) -> &[RescuedEntry<'s>] {
        let position = |index: u64| self.entries.partition_point(|entry| entry.index <= index);
        &self.entries[position(after)..position(until.max(after))]
    }

    pub(super) fn is_unbroken(&self, after: u64, until: u64) -> bool {
        self.between(after, until).len() as u64 == until.saturating_sub(after)
    }

    pub(super) fn has_hole(&self) -> bool {
        self.entries.first().is_some_and(|first| !self.is_unbroken(first.index, self.last_index()))
    }

    /// The first index after which no entry up to this one is missing.
    pub(super) fn find_run_start(&self, until: u64) -> u64 {
        let earlier = self.between(0, until).iter().rev();
        until - earlier.zip(0..).take_while(|(entry, step)| until - entry.index == *step).count() as u64
    }

    /// The last index up to which no entry after this one is missing.
    pub(super) fn find_run_end(&self, after: u64) -> u64 {
        let later = self.between(after, u64::MAX);
        after + later.iter().zip(1..).take_while(|(entry, step)| entry.index - after == *step).count() as u64
    }
}

/// A restore also begins with entry 1. It then records a snapshot of its membership changes, which stands for the restored data.
fn has_origin(log: &RescuedLog<'_>) -> bool {
    let members = log.entries.iter().take_while(|entry| entry.kind == EntryKind::ConfChange).count();
    let has_next = log.entries.get(members).is_some_and(|next| next.index == members as u64 + 1);
    members > 0 && has_next && !log.is_head_damaged && !log.snapshots.contains(&(members as u64))
}

/// Empty for an entry that has no request of the v3 API.
pub(super) fn read_request(entry: &RescuedEntry<'_>) -> Result<Request, Damage> {
    Ok(decode_request(entry)?.unwrap_or_default())
}

/// `None` if it is a request of neither API.
pub(super) fn decode_request(entry: &RescuedEntry<'_>) -> Result<Option<Request>, Damage> {
    if entry.kind != EntryKind::Normal {
        return Ok(Some(Request::default()));
    }
    let data = entry.read_data()?;
    Ok(match Request::decode(data.as_slice()) {
        Ok(request) => Some(if request.v2.is_none() { request } else { Request::default() }),
        Err(_) => V2Request::decode(data.as_slice())
            .ok()
            .filter(|old| !old.method.is_empty())
            .map(|_| Request::default()),
    })
}

/// A change of keys that a request asks for.
#[derive(Clone, Copy)]
pub(super) enum Write<'r> {
    Put(&'r Put),
    Delete(KeySpan<'r>),
    Revoke(i64),
}

impl Write<'_> {
    /// Whether both are the same operation of one request.
    pub(super) fn is_same(&self, other: &Write<'_>) -> bool {
        match (self, other) {
            (Write::Put(one), Write::Put(other)) => std::ptr::eq(*one, *other),
            (Write::Delete(one), Write::Delete(other)) => std::ptr::eq(one.key, other.key),
            (one, other) => matches!((one, other), (Write::Revoke(_), Write::Revoke(_))),
        }
    }
}

/// One key or a range of keys, as requests and permissions give them.
#[derive(Clone, Copy)]
pub(super) struct KeySpan<'r> {
    pub(super) key: &'r [u8],
    /// Empty for the one key; a zero byte for all keys from there on.
    pub(super) range_end: &'r [u8],
}

impl<'r> KeySpan<'r> {
    pub(super) fn of_key(key: &'r [u8]) -> KeySpan<'r> {
        KeySpan { key, range_end: &[] }
    }

    /// The first key after it, if there is one.
    pub(super) fn end(&self) -> Option<Vec<u8>> {
        match self.range_end {
            [] => Some([self.key, &[0]].concat()),
            [0] => None,
            end => Some(end.max(self.key).to_vec()),
        }
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        match self.range_end {
            [] => key == self.key,
            [0] => key >= self.key,
            end => (self.key..end).contains(&key),
        }
    }
}

/// All that it may do: of a transaction, both branches.
pub(super) fn list_writes(request: &Request) -> Vec<Write<'_>> {
    let mut writes = Vec::new();
    writes.extend(request.put.as_ref().map(Write::Put));
    let delete = request.delete_range.as_ref();
    writes.extend(delete.map(|one| Write::Delete(KeySpan { key: &one.key, range_end: &one.range_end })));
    writes.extend(request.lease_revoke.as_ref().map(|revoke| Write::Revoke(revoke.id)));
    request.txn.iter().for_each(|txn| add_writes(txn, &mut writes));
    writes
}

fn add_writes<'r>(txn: &'r Txn, writes: &mut Vec<Write<'r>>) {
    for operation in txn.success.iter().chain(&txn.failure) {
        writes.extend(as_write(operation));
        operation.txn.iter().for_each(|nested| add_writes(nested, writes));
    }
}

pub(super) fn as_write(operation: &RequestOp) -> Option<Write<'_>> {
    let delete = operation.delete_range.as_ref();
    let delete = delete.map(|one| Write::Delete(KeySpan { key: &one.key, range_end: &one.range_end }));
    operation.put.as_ref().map(Write::Put).or(delete)
}

/// The puts among [`list_writes`]. Their position says where a value is.
pub(super) fn list_puts(request: &Request) -> impl Iterator<Item = &Put> {
    list_writes(request).into_iter().filter_map(|write| match write {
        Write::Put(put) => Some(put),
        Write::Delete(_) | Write::Revoke(_) => None,
    })
}
