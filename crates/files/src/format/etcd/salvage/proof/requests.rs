//! What a request has done, as etcd's `etcdserver/txn` decides it. The answer is certain only if all that the request reads is.

use super::super::log::{KeySpan, Write, as_write, list_writes};
use super::super::pages::digest_value;
use super::super::permit::{Permit, judge_request};
use super::gate::{Gate, Lease};
use super::keys::{Finding, Keys, Value};
use super::rows::PageRow;
use crate::format::etcd::wal::request::{Compare, Request, Txn};
use std::cell::Cell;
use std::cmp::Ordering;

pub(super) struct Outcome<'r> {
    /// `None` if that is not known.
    pub(super) is_permitted: Option<bool>,
    /// What it has run, if the keys are as far as they are known.
    pub(super) writes: Vec<Write<'r>>,
    pub(super) is_certain: bool,
    /// Whether it has made a revision. A deletion may have found no key.
    pub(super) has_rows: Option<bool>,
}

pub(super) struct Store<'a> {
    pub(super) keys: &'a Keys,
    pub(super) gate: &'a Gate<'a>,
    pub(super) now: i64,
    /// After this revision, no put with an unknown result has attached a key to a lease.
    pub(super) last_unclear: i64,
    /// Whether the row of such a put may be lost.
    pub(super) has_lost_puts: bool,
}

impl Store<'_> {
    pub(super) fn evaluate<'r>(&self, request: &'r Request) -> Outcome<'r> {
        let is_permitted = self.judge_permission(request);
        let (mut writes, mut is_certain) = (Vec::new(), true);
        match &request.txn {
            Some(txn) => self.follow(txn, &mut writes, &mut is_certain),
            None => writes = list_writes(request),
        }
        let validity: Vec<Option<bool>> = writes.iter().map(|write| self.is_valid(write)).collect();
        if is_permitted == Some(false) || is_certain && (writes.is_empty() || validity.contains(&Some(false)))
        {
            return Outcome { is_permitted, writes: Vec::new(), is_certain: true, has_rows: Some(false) };
        }
        is_certain &= is_permitted.is_some() && !validity.contains(&None);
        if validity.contains(&Some(false)) {
            writes.clear();
        }
        let rows: Vec<Option<bool>> = writes.iter().map(|write| self.has_rows(write)).collect();
        let has_rows =
            if rows.contains(&Some(true)) { Some(true) } else { (!rows.contains(&None)).then_some(false) };
        Outcome { is_permitted, writes, is_certain, has_rows: has_rows.filter(|_| is_certain) }
    }

    fn judge_permission(&self, request: &Request) -> Option<bool> {
        let knows_keys = Cell::new(true);
        let leased = |lease: i64| {
            let (found, are_all) = self.find_leased(lease);
            knows_keys
                .update(|before| before && are_all && found.iter().all(|(_, (_, doubt))| doubt.is_none()));
            found
                .into_iter()
                .filter(|(_, (value, _))| value.is_some())
                .map(|(name, _)| name.to_vec())
                .collect()
        };
        let permit = judge_request(self.gate.access.as_ref()?, request, &leased);
        (knows_keys.get() && permit != Permit::OnlyByOlderServers).then_some(permit == Permit::Yes)
    }

    fn follow<'r>(&self, txn: &'r Txn, writes: &mut Vec<Write<'r>>, is_certain: &mut bool) {
        let results: Vec<(bool, bool)> = txn.compare.iter().map(|compare| self.compare(compare)).collect();
        *is_certain &= results.contains(&(false, true)) || results.iter().all(|(_, is_certain)| *is_certain);
        for operation in if results.iter().all(|(holds, _)| *holds) { &txn.success } else { &txn.failure } {
            writes.extend(as_write(operation));
            // A read of a compacted or future revision fails the whole request.
            let read_at = operation.range.as_ref().map_or(0, |range| range.revision);
            *is_certain &= read_at == 0 || (self.keys.ceiling..=self.now).contains(&read_at);
            operation.txn.iter().for_each(|nested| self.follow(nested, writes, is_certain));
        }
    }

    /// Whether it holds, and whether that is certain.
    fn compare(&self, compare: &Compare) -> (bool, bool) {
        let (found, are_all) =
            self.find_in_span(KeySpan { key: &compare.key, range_end: &compare.range_end });
        let mut values: Vec<Option<Value>> =
            found.iter().filter_map(|(_, (value, _))| value.map(Some)).collect();
        values.extend(values.is_empty().then_some(None));
        let results: Vec<Option<bool>> =
            values.into_iter().map(|value| compare_value(compare, value)).collect();
        let is_known = are_all && found.iter().all(|(_, (_, doubt))| doubt.is_none());
        (results.iter().all(|holds| *holds == Some(true)), is_known && !results.contains(&None))
    }

    fn is_valid(&self, write: &Write<'_>) -> Option<bool> {
        let Write::Put(put) = write else { return Some(true) };
        let lease = if put.lease == 0 { Lease::Granted(0) } else { self.gate.find_lease(put.lease) };
        let before = (put.ignore_value || put.ignore_lease).then(|| self.keys.find(&put.key, self.now));
        match (lease, before) {
            (Lease::Gone, _) | (_, Some((None, None))) => Some(false),
            (Lease::Unknown, _) | (_, Some((_, Some(_)))) => None,
            (Lease::Granted(_), _) => Some(true),
        }
    }

    fn has_rows(&self, write: &Write<'_>) -> Option<bool> {
        let (found, are_all) = match write {
            Write::Put(_) => return Some(true),
            Write::Delete(span) => self.find_in_span(*span),
            Write::Revoke(lease) => self.find_leased(*lease),
        };
        let has_key = found.iter().any(|(_, finding)| matches!(finding, (Some(_), None)));
        (has_key || are_all && found.iter().all(|(_, (_, doubt))| doubt.is_none())).then_some(has_key)
    }

    /// Returns the keys in the span, and whether it is certain that there are no others.
    fn find_in_span<'k>(&'k self, span: KeySpan<'k>) -> (Vec<(&'k [u8], Finding)>, bool) {
        if span.range_end.is_empty() {
            return (vec![(span.key, self.keys.find(span.key, self.now))], true);
        }
        let found = self.keys.in_span(span).map(|(name, key)| (name, self.keys.judge(key, self.now)));
        (found.collect(), self.keys.knows_all(self.now))
    }

    fn find_leased(&self, id: i64) -> (Vec<(&[u8], Finding)>, bool) {
        let are_all = match self.gate.find_lease(id) {
            Lease::Gone => return (Vec::new(), true),
            Lease::Granted(since) if since >= self.keys.last_unseen.max(self.last_unclear) => true,
            _ => self.now >= self.keys.ceiling && self.keys.knows_all(self.now) && !self.has_lost_puts,
        };
        (
            self.keys.with_lease(id).map(|(name, key)| (name, self.keys.judge(key, self.now))).collect(),
            are_all,
        )
    }
}

/// `None` if the part that it compares is not known.
fn compare_value(compare: &Compare, value: Option<Value>) -> Option<bool> {
    let past = value.map_or(Some((0, 0)), |value| value.past);
    let order = match (compare.target, value) {
        (0, _) => past?.1.cmp(&compare.version),
        (1, _) => past?.0.cmp(&compare.created),
        (2, _) => value.map_or(0, |value| value.modified).cmp(&compare.modified),
        (3, None) => return Some(false),
        (3, Some(value)) if value.digest == digest_value(&compare.value) => Ordering::Equal,
        // Only the digest of a value is kept, which does not show the order of two.
        (3, Some(_)) => return matches!(compare.result, 0 | 3).then_some(compare.result == 3),
        _ => value.map_or(0, |value| value.lease).cmp(&compare.lease),
    };
    Some(
        [order.is_eq(), order.is_gt(), order.is_lt()]
            .get(compare.result as usize)
            .copied()
            .unwrap_or(order.is_ne()),
    )
}

/// What the request has run if it has made a revision. `None` if it has more than one way to write.
pub(super) fn find_only_writes(request: &Request) -> Option<Vec<Write<'_>>> {
    let all = list_writes(request);
    let is_all = |operations: &Vec<_>| operations.iter().filter_map(as_write).count() == all.len();
    request.txn.as_ref().is_none_or(|txn| is_all(&txn.success) || is_all(&txn.failure)).then_some(all)
}

/// Whether one of these writes can have made the row. With `allows_damage`, any value of the right length counts.
pub(super) fn explains(writes: &[Write<'_>], row: &PageRow, allows_damage: bool) -> bool {
    writes.iter().any(|write| match (write, row.value) {
        (Write::Put(put), Some(value)) if put.key == row.key => {
            let is_same = || {
                value.digest.0 as usize == put.value.len()
                    && (allows_damage || value.digest == digest_value(&put.value))
            };
            (put.ignore_value || is_same()) && (put.ignore_lease || put.lease == value.lease)
        }
        (Write::Delete(span), None) => span.contains(&row.key),
        (Write::Revoke(_), None) => true,
        _ => false,
    })
}
