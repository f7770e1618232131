//! The last known write of each key, and whether a later one can have gone unseen.

use super::super::log::KeySpan;
use super::super::pages::{ValueDigest, digest_value};
use super::rows::PageRow;
use crate::facts::KeyDoubt;
use crate::format::etcd::KeyValue;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Value {
    pub(super) modified: i64,
    pub(super) lease: i64,
    pub(super) digest: ValueDigest,
    /// The revision of its creation, and its version. `None` if the write before this one is not known.
    pub(super) past: Option<(i64, i64)>,
}

impl Value {
    pub(super) fn of_row(put: &KeyValue<'_>) -> Value {
        let past = Some((put.create_revision, put.version));
        Value { modified: put.mod_revision, lease: put.lease, digest: digest_value(put.value), past }
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Key {
    /// `None` if it is deleted, or only a request names it.
    pub(super) value: Option<Value>,
    /// No write up to this revision is hidden from it.
    pub(super) known_until: i64,
    pub(super) is_in_tree: bool,
    pub(super) is_removed: bool,
    pub(super) is_suspect: bool,
    /// A request whose result is not known may have written it, up to this revision.
    pub(super) unclear_until: i64,
    /// The row of such a request may be on a lost page.
    pub(super) may_be_in_hole: bool,
    /// Such a request should have succeeded. The log has checksums, so no tree clears this doubt.
    pub(super) is_expected: bool,
    /// A write after the end of the result names it.
    pub(super) has_later_write: bool,
    /// Whether the result has the key, and whether it has this value.
    pub(super) in_result: Option<bool>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    Named(KeyDoubt),
    /// It is absent, unless a lost page had it.
    Missing,
}

/// The value of a key as far as it is known, and why that may be wrong.
pub(super) type Finding = (Option<Value>, Option<Doubt>);

#[derive(Default)]
pub(super) struct Keys {
    /// The keys that exist, or may exist.
    pub(super) open: BTreeMap<Box<[u8]>, Key>,
    /// The deleted keys, with the revision since which they are gone. A range passes over none of them.
    deleted: HashMap<Box<[u8]>, i64>,
    by_lease: BTreeSet<(i64, Box<[u8]>)>,
    /// The last revision of which neither all rows nor the request are known. Any older key may have changed there.
    pub(super) last_unseen: i64,
    /// The last of those in which a live row can be lost.
    pub(super) last_missing: i64,
    /// The last compaction that any page can have seen. Before it, pages lack rows that were alive.
    pub(super) ceiling: i64,
}

impl Keys {
    pub(super) fn with_ceiling(ceiling: i64) -> Keys {
        Keys { ceiling, ..Keys::default() }
    }

    /// Whether the key has no later write, although a compaction has removed its row.
    pub(super) fn is_alive_and_removed(&self, key: &Key) -> bool {
        self.judge(key, i64::MAX).1 == Some(Doubt::Named(KeyDoubt::Replaced))
    }

    /// When the store was at the revision `now`.
    pub(super) fn find(&self, name: &[u8], now: i64) -> Finding {
        let deleted = || Key { known_until: self.deleted.get(name).copied().unwrap_or(0), ..Key::default() };
        self.judge(&self.open.get(name).copied().unwrap_or_else(deleted), now)
    }

    /// The one rule: a write is proven to be the last one if nothing unseen or unclear has followed it.
    pub(super) fn judge(&self, key: &Key, now: i64) -> Finding {
        let is_last = key.known_until >= self.last_unseen.max(key.unclear_until);
        let is_dead = key.is_removed && (now >= self.ceiling || !is_last);
        let value = key.value.filter(|_| !is_dead);
        let why = match value {
            _ if key.is_expected => KeyDoubt::UnclearRequest,
            Some(_) if key.is_suspect => KeyDoubt::ChangedBytes,
            None if is_last && key.value.is_some() => KeyDoubt::Replaced,
            _ if is_last => return (value, None),
            Some(_) if key.known_until < key.unclear_until => KeyDoubt::UnclearRequest,
            Some(_) if key.is_in_tree => KeyDoubt::OlderThanGap,
            Some(_) => KeyDoubt::FreePage,
            None if key.may_be_in_hole => KeyDoubt::UnclearRequest,
            None if now >= self.ceiling && key.known_until >= self.last_missing => return (None, None),
            None => return (None, Some(Doubt::Missing)),
        };
        (value, Some(Doubt::Named(why)))
    }

    /// Whether a key of which nothing is known does not exist.
    pub(super) fn knows_all(&self, now: i64) -> bool {
        self.judge(&Key::default(), now).1.is_none()
    }

    pub(super) fn in_span(&self, span: KeySpan<'_>) -> impl Iterator<Item = (&[u8], &Key)> {
        let end = span.end();
        let bounds = (Bound::Included(span.key), end.as_deref().map_or(Bound::Unbounded, Bound::Excluded));
        self.open.range::<[u8], _>(bounds).map(|(name, key)| (&**name, key))
    }

    pub(super) fn with_lease(&self, lease: i64) -> impl Iterator<Item = (&[u8], &Key)> {
        let attached = self.by_lease.range((lease, Box::default())..).take_while(move |(id, _)| *id == lease);
        attached.filter_map(|(_, name)| Some((&**name, self.open.get(name)?)))
    }

    pub(super) fn add_row(&mut self, row: &PageRow) {
        let PageRow { value, is_in_tree, is_removed, is_suspect, .. } = *row;
        let known_until = row.revision.main.max(row.alive_until);
        let key = Key { value, known_until, is_in_tree, is_removed, is_suspect, ..Key::default() };
        self.set(&row.key, row.revision.main, key);
    }

    /// The write at `revision` ends each doubt about earlier ones.
    pub(super) fn set(&mut self, name: &[u8], revision: i64, mut key: Key) {
        let known = self.open.get_mut(name);
        let before = known.as_deref().copied();
        if let Some(before) = before.filter(|before| before.unclear_until > revision) {
            (key.unclear_until, key.may_be_in_hole) = (before.unclear_until, before.may_be_in_hole);
        }
        match known {
            _ if name.is_empty() => {}
            _ if key.value.is_none() && key.unclear_until == 0 => {
                self.open.remove(name);
                self.deleted.insert(name.into(), revision);
            }
            Some(known) => *known = key,
            None => drop(self.open.insert(name.into(), key)),
        }
        let [old, new] =
            [before, Some(key)].map(|key| key.and_then(|key| key.value).map_or(0, |value| value.lease));
        if old != new {
            self.by_lease.remove(&(old, name.into()));
            self.by_lease.extend((new != 0).then(|| (new, name.into())));
        }
    }

    /// The key of a request that is certain to have deleted it, at an unknown revision after this one.
    pub(super) fn delete(&mut self, name: &[u8], revision: i64) {
        self.open.entry(name.into()).and_modify(|key| key.unclear_until = 0);
        self.set(name, revision, Key::default());
    }

    pub(super) fn open_key(&mut self, name: &[u8]) -> &mut Key {
        let deleted = || Key { known_until: self.deleted.get(name).copied().unwrap_or(0), ..Key::default() };
        self.open.entry(name.into()).or_insert_with(deleted)
    }
}
