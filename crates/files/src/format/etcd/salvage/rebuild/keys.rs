//! The keys whose state has to be followed, and how sure that state is. All other keys are as their rows say.

use super::super::log::KeySpan;
use super::super::pages::{LeafAt, ValueDigest, digest_value};
use super::rows::{FoundRow, RowSigns};
use crate::facts::KeyDoubt;
use crate::format::etcd::revision::{Revision, RowChange};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound;

/// Values stay in their files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ValueAt {
    Row { leaf: LeafAt, element: u16 },
    Request { index: u64, put: u32 },
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Stored {
    pub(super) created: i64,
    pub(super) version: i64,
    pub(super) lease: i64,
    pub(super) value: ValueAt,
    pub(super) digest: ValueDigest,
}

/// A row without its value.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) revision: Revision,
    pub(super) key: Vec<u8>,
    /// `None` for a deletion.
    pub(super) stored: Option<Stored>,
    /// `None` if no page has it.
    pub(super) signs: Option<RowSigns>,
    /// Whether it is known from the log.
    pub(super) is_replayed: bool,
    /// The revocation of a lease has deleted it, if it still had that lease.
    pub(super) is_unsure: bool,
    /// A page has the row with a damaged value, and the log has replaced that.
    pub(super) is_repaired: bool,
}

impl Change {
    /// `None` for a row that only raises the revision.
    pub(super) fn from_row(found: &FoundRow<'_>) -> Option<Change> {
        let (key, stored) = match found.row.change {
            RowChange::Put(put) => {
                let value = ValueAt::Row { leaf: found.leaf, element: found.element };
                let (created, digest) = (put.create_revision, digest_value(put.value));
                (put.key, Some(Stored { created, version: put.version, lease: put.lease, value, digest }))
            }
            RowChange::Delete(key) => (key, None),
            RowChange::Bump => return None,
        };
        let (revision, signs) = (found.row.revision, Some(found.signs));
        Some(Change {
            revision,
            key: key.to_vec(),
            stored,
            signs,
            is_replayed: false,
            is_unsure: false,
            is_repaired: false,
        })
    }
}

/// The last change of a key that is known.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct KeyState {
    pub(super) revision: Revision,
    pub(super) stored: Option<Stored>,
    pub(super) doubt: Option<KeyDoubt>,
    pub(super) is_on_page: bool,
    pub(super) is_compacted: bool,
    /// Nothing has changed it up to the floor.
    pub(super) is_settled: bool,
    /// Whether the key has a row up to the floor in the believed tree.
    pub(super) was_in_tree: bool,
    /// Whether the doubt is about revisions that no tree covers.
    pub(super) is_doubt_in_hole: bool,
    /// Whether a doubt outlasts the floor: a guess of the replay has changed it.
    pub(super) keeps_doubt: bool,
    /// Whether a replay without any guess has made this change.
    pub(super) is_proven: bool,
}

#[derive(Default)]
pub(super) struct KeyTable {
    /// The states of the keys that exist, or may exist.
    states: BTreeMap<Box<[u8]>, KeyState>,
    /// Apart from the others, so that a range does not pass over them again and again.
    deleted: HashMap<Box<[u8]>, KeyState>,
    by_lease: BTreeSet<(i64, Box<[u8]>)>,
    /// Ascending: the first and the last revision of each run in which any key may have changed unseen.
    unseen: Vec<(i64, i64)>,
    /// Ascending: the same for runs whose keys are known, and have a doubt.
    unclear: Vec<(i64, i64)>,
    pub(super) floor: i64,
    /// Up to this revision, a compaction may have removed the rows of keys that were alive.
    pub(super) ceiling: i64,
    /// The last revision of which a write may be lost for good; 0 if there is none.
    pub(super) last_missing: i64,
}

impl KeyTable {
    pub(super) fn new(floor: i64, ceiling: i64) -> KeyTable {
        KeyTable { floor, ceiling, ..KeyTable::default() }
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&KeyState> {
        self.states.get(key).or_else(|| self.deleted.get(key))
    }

    /// Returns the state before.
    pub(super) fn set(&mut self, key: &[u8], state: Option<KeyState>) -> Option<KeyState> {
        let is_deleted = |state: &KeyState| state.stored.is_none() && state.doubt.is_none();
        let before = match (state.filter(|state| !is_deleted(state)), self.states.get_mut(key)) {
            (Some(state), Some(known)) => Some(std::mem::replace(known, state)),
            (Some(state), None) => self.states.insert(key.into(), state).or_else(|| self.deleted.remove(key)),
            (None, _) => self.states.remove(key).or_else(|| self.deleted.remove(key)),
        };
        self.deleted.extend(state.filter(is_deleted).map(|state| (key.into(), state)));
        let lease_of = |state: Option<KeyState>| state?.stored.map(|one| one.lease).filter(|id| *id != 0);
        if lease_of(before) != lease_of(state) {
            lease_of(before).map(|lease| self.by_lease.remove(&(lease, key.into())));
            lease_of(state).map(|lease| self.by_lease.insert((lease, key.into())));
        }
        before
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], &KeyState)> {
        self.states.iter().chain(&self.deleted).map(|(key, state)| (&**key, state))
    }

    /// A single key also if it is deleted.
    pub(super) fn in_span(&self, span: KeySpan<'_>) -> impl Iterator<Item = (&[u8], &KeyState)> {
        let end = span.end();
        let bounds = (Bound::Included(span.key), end.as_deref().map_or(Bound::Unbounded, Bound::Excluded));
        let deleted = self.deleted.get_key_value(span.key).filter(|_| span.range_end.is_empty());
        self.states.range::<[u8], _>(bounds).chain(deleted).map(|(key, state)| (&**key, state))
    }

    pub(super) fn with_lease(&self, lease: i64) -> impl Iterator<Item = (&[u8], &KeyState)> {
        let attached = self.by_lease.range((lease, Box::default())..).take_while(move |(id, _)| *id == lease);
        attached.filter_map(|(_, key)| Some((&**key, self.states.get(key)?)))
    }

    pub(super) fn add_unseen(&mut self, first: i64, last: i64) {
        extend_runs(&mut self.unseen, first, last);
    }

    pub(super) fn add_unclear(&mut self, first: i64, last: i64) {
        extend_runs(&mut self.unclear, first, last);
    }

    pub(super) fn has_unclear_writes(&self) -> bool {
        !self.unclear.is_empty()
    }

    /// From the floor on, only what is lost for good stays unknown.
    pub(super) fn limit_unseen(&mut self, missing: impl Iterator<Item = (i64, i64)>) {
        self.unseen.clear();
        missing.for_each(|(first, last)| self.add_unseen(first, last));
    }

    fn last_unseen(&self) -> i64 {
        self.unseen.last().map_or(0, |run| run.1)
    }

    pub(super) fn is_certain(&self, state: &KeyState) -> bool {
        let is_newer = state.revision.main > self.last_unseen();
        state.doubt.is_none() && (is_newer || state.is_settled && self.last_unseen() <= self.floor)
    }

    /// Whether a key without a state is known not to exist.
    pub(super) fn knows_all(&self, revision: i64) -> bool {
        let has_seen_all = self.unseen.is_empty() && self.last_missing == 0;
        has_seen_all && (self.ceiling <= self.floor || revision >= self.ceiling)
    }

    /// Whether a write that is not in this table can have this revision.
    pub(super) fn may_be_unseen(&self, revision: i64, now: i64) -> bool {
        let contains = |runs: &[(i64, i64)]| {
            runs.get(runs.partition_point(|run| run.1 < revision)).is_some_and(|run| run.0 <= revision)
        };
        let may_be_compacted = now < self.ceiling && (2..=self.floor).contains(&revision);
        contains(&self.unseen) || contains(&self.unclear) || self.ceiling > self.floor && may_be_compacted
    }
}

fn extend_runs(runs: &mut Vec<(i64, i64)>, first: i64, last: i64) {
    match runs.last_mut() {
        Some(run) if first <= run.1 + 1 => run.1 = run.1.max(last),
        _ => runs.push((first, last)),
    }
}
