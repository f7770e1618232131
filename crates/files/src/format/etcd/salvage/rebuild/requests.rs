//! What a request does to the keys, as etcd's `etcdserver/txn` decides it. Where the keys, leases or users of that moment are not
//! fully known, the answer is the likely one, and says that it is a guess.

use super::super::log::{KeySpan, Write, as_write, list_puts, list_writes};
use super::super::pages::digest_value;
use super::super::permit::{Permit, judge_request};
use super::keys::{Change, KeyState, KeyTable, Stored, ValueAt};
use super::settings::{Gate, Settings};
use crate::facts::KeyDoubt;
use crate::format::etcd::revision::Revision;
use crate::format::etcd::wal::request::{Compare, Put, Request, RequestOp, Txn};
use crate::format::source::Damage;
use std::cmp::Ordering;
use std::collections::HashSet;

const VERSION: i32 = 0;
const CREATED: i32 = 1;
const MODIFIED: i32 = 2;
const VALUE: i32 = 3;
const EQUAL: i32 = 0;

pub(super) fn list_compared(txn: &Txn) -> Vec<KeySpan<'_>> {
    let own = txn.compare.iter().map(|one| KeySpan { key: &one.key, range_end: &one.range_end });
    let nested = txn.success.iter().chain(&txn.failure).filter_map(|operation| operation.txn.as_deref());
    own.chain(nested.flat_map(list_compared)).collect()
}

/// Each key of which the transaction expects one revision; 0 means that it does not exist.
pub(super) fn list_compared_revisions(txn: &Txn) -> impl Iterator<Item = (&[u8], i64)> + Clone {
    let is_exact = |one: &&Compare| one.result == EQUAL && one.range_end.is_empty();
    txn.compare.iter().filter(is_exact).filter_map(|one| match one.target {
        MODIFIED => Some((&one.key[..], one.modified)),
        CREATED | VERSION => (one.created == 0 && one.version == 0).then_some((&one.key[..], 0)),
        _ => None,
    })
}

pub(super) struct Prediction<'a, 'r> {
    pub(super) keys: &'a KeyTable,
    pub(super) settings: &'a Settings<'a>,
    pub(super) read_value: &'a dyn Fn(ValueAt) -> Result<Vec<u8>, Damage>,
    pub(super) request: &'r Request,
    pub(super) index: u64,
    /// The revision of the store before the request.
    pub(super) revision: i64,
    /// The entry after which no write is unseen.
    pub(super) seen_after: u64,
    /// Whether a later row will show if a guess was wrong.
    pub(super) is_checked: bool,
    pub(super) is_server_strict: bool,
    pub(super) is_guess: bool,
    /// Keys that only a comparison knows, with the revision that it names.
    pub(super) presumed: Vec<(&'r [u8], i64)>,
}

impl<'r> Prediction<'_, 'r> {
    /// `None` if the request is refused.
    pub(super) fn choose_writes(&mut self) -> Result<Option<Vec<Write<'r>>>, Damage> {
        let all = list_writes(self.request);
        if all.is_empty() {
            return Ok(Some(all));
        }
        if !self.is_let_through() {
            return Ok(None);
        }
        let mut writes = Vec::new();
        let is_valid = match &self.request.txn {
            Some(txn) => self.follow_txn(txn, None, &mut writes)?,
            None => {
                writes = all;
                true
            }
        };
        Ok((is_valid && writes.iter().all(|write| self.is_valid(write))).then_some(writes))
    }

    /// What it does if it is let through, and its comparisons hold or fail.
    pub(super) fn force_writes(&mut self, succeeds: bool) -> Result<Vec<Write<'r>>, Damage> {
        let Some(txn) = &self.request.txn else { return Ok(list_writes(self.request)) };
        let mut writes = Vec::new();
        self.follow_txn(txn, Some(succeeds), &mut writes)?;
        Ok(writes)
    }

    fn is_let_through(&mut self) -> bool {
        let header = self.request.header.clone().unwrap_or_default();
        let settings = self.settings;
        let access = match &settings.gate {
            Gate::Known(access) => access,
            Gate::Open => return true,
            Gate::Unknown => {
                self.is_guess = true;
                let has_no_users = !header.username.is_empty() && header.auth_revision <= 1;
                return self.is_checked || has_no_users || header.username == "root";
            }
        };
        let leased = |lease| self.keys.with_lease(lease).map(|(key, _)| key.to_vec()).collect();
        match judge_request(access, self.request, &leased) {
            Permit::Yes => true,
            Permit::No => false,
            Permit::OnlyByOlderServers => {
                self.is_guess = true;
                self.is_checked && !self.is_server_strict
            }
        }
    }

    /// False if a read in it makes it fail.
    fn follow_txn(
        &mut self,
        txn: &'r Txn,
        forced: Option<bool>,
        writes: &mut Vec<Write<'r>>,
    ) -> Result<bool, Damage> {
        let succeeds = match forced {
            Some(succeeds) => succeeds,
            None => self.compare_all(&txn.compare)?,
        };
        let mut is_valid = true;
        for operation in if succeeds { &txn.success } else { &txn.failure } {
            writes.extend(as_write(operation));
            is_valid &= self.can_read_at(operation);
            if let Some(nested) = &operation.txn {
                is_valid &= self.follow_txn(nested, None, writes)?;
            }
        }
        Ok(is_valid)
    }

    fn can_read_at(&mut self, operation: &RequestOp) -> bool {
        let Some(revision) = operation.range.as_ref().map(|range| range.revision).filter(|at| *at != 0)
        else {
            return true;
        };
        let compacted = self.settings.compacted;
        self.is_guess |= compacted == 0 && revision < self.keys.ceiling;
        (compacted..=self.revision).contains(&revision)
    }

    fn is_valid(&mut self, write: &Write<'_>) -> bool {
        let mut has_lease = |id: i64| {
            let (exists, is_certain) = self.settings.has_lease(id);
            self.is_guess |= !is_certain;
            exists
        };
        match write {
            Write::Put(put) if put.lease != 0 && !has_lease(put.lease) => false,
            Write::Put(put) if put.ignore_value || put.ignore_lease => {
                let state = self.keys.get(&put.key);
                self.is_guess |= !self.is_known(state);
                state.is_some_and(|state| state.stored.is_some())
            }
            Write::Put(_) | Write::Delete(_) | Write::Revoke(_) => true,
        }
    }

    fn is_known(&self, state: Option<&KeyState>) -> bool {
        state.map_or_else(|| self.keys.knows_all(self.revision), |state| self.keys.is_certain(state))
    }

    /// One comparison that certainly fails decides.
    fn compare_all(&mut self, compares: &'r [Compare]) -> Result<bool, Damage> {
        let (mut all_hold, mut is_guess) = (true, false);
        for compare in compares {
            match self.compare(compare)? {
                (false, true) => return Ok(false),
                (holds, is_certain) => (all_hold, is_guess) = (all_hold && holds, is_guess || !is_certain),
            }
        }
        self.is_guess |= is_guess;
        Ok(all_hold)
    }

    /// Whether it holds, and whether that is certain.
    fn compare(&mut self, compare: &'r Compare) -> Result<(bool, bool), Damage> {
        let span = KeySpan { key: &compare.key, range_end: &compare.range_end };
        let keys = self.keys;
        let states: Vec<&KeyState> = keys.in_span(span).map(|(_, state)| state).collect();
        let alive = states.iter().filter_map(|state| Some((state.revision.main, state.stored?)));
        let mut results = Vec::new();
        for (modified, stored) in alive {
            results.push(self.compare_key(compare, modified, Some(stored))?);
        }
        if results.is_empty() {
            results.push(compare.target != VALUE && self.compare_key(compare, 0, None)?);
        }
        let holds = results.into_iter().all(|holds| holds);
        let is_single = span.range_end.is_empty();
        let may_have_others = !is_single || states.is_empty();
        if states.iter().all(|state| self.keys.is_certain(state)) && (!may_have_others || self.is_known(None))
        {
            return Ok((holds, true));
        }
        // A client compares with what it has read, and is mostly right.
        let state = states.first();
        Ok(match (compare.target, compare.result, compare.modified) {
            (MODIFIED, EQUAL, seen) if is_single && seen != 0 && !holds => {
                let is_later = state.is_none_or(|state| seen > state.revision.main);
                let is_possible = is_later && self.keys.may_be_unseen(seen, self.revision);
                self.presumed.extend(is_possible.then_some((span.key, seen)));
                let may_be_shifted = state.is_some_and(|state| state.doubt == Some(KeyDoubt::UnclearRequest));
                (is_possible, !is_possible && !may_be_shifted)
            }
            (_, EQUAL, _) if is_single => (holds || state.is_none_or(|state| !state.is_settled), false),
            _ => (holds, false),
        })
    }

    fn compare_key(&self, compare: &Compare, modified: i64, stored: Option<Stored>) -> Result<bool, Damage> {
        let order = match (compare.target, stored) {
            (VALUE, Some(stored)) => (self.read_value)(stored.value)?.cmp(&compare.value),
            (VERSION, _) => stored.map_or(0, |stored| stored.version).cmp(&compare.version),
            (CREATED, _) => stored.map_or(0, |stored| stored.created).cmp(&compare.created),
            (MODIFIED, _) => modified.cmp(&compare.modified),
            _ => stored.map_or(0, |stored| stored.lease).cmp(&compare.lease),
        };
        Ok(match compare.result {
            EQUAL => order == Ordering::Equal,
            1 => order == Ordering::Greater,
            2 => order == Ordering::Less,
            _ => order != Ordering::Equal,
        })
    }

    /// The rows of the next revision.
    pub(super) fn make_changes(&mut self, writes: &[Write<'r>]) -> Vec<Change> {
        let keys = self.keys;
        let mut rows: Vec<(&[u8], Option<Stored>)> = Vec::new();
        let mut deleted: HashSet<&[u8]> = HashSet::new();
        let (mut surely_writes, mut may_be_wrong) = (false, false);
        for write in writes {
            let (states, are_all): (Vec<(&[u8], &KeyState)>, bool) = match write {
                Write::Put(put) => {
                    rows.push((&put.key, Some(self.store(put))));
                    surely_writes = true;
                    continue;
                }
                Write::Delete(span) => {
                    let states: Vec<_> = keys.in_span(*span).collect();
                    let is_listed = span.range_end.is_empty() && !states.is_empty();
                    (states, is_listed)
                }
                Write::Revoke(lease) => {
                    let is_new = self.settings.is_granted_after(*lease, self.seen_after);
                    let are_all = is_new || self.settings.has_lease(*lease) == (false, true);
                    // A put whose result is not known may have attached its key.
                    may_be_wrong |= !are_all && keys.has_unclear_writes();
                    (keys.with_lease(*lease).collect(), are_all)
                }
            };
            may_be_wrong |= !are_all && !self.is_known(None);
            for (key, state) in states {
                may_be_wrong |= !keys.is_certain(state);
                if state.stored.is_some() && deleted.insert(key) {
                    surely_writes |= keys.is_certain(state);
                    rows.push((key, None));
                }
            }
            for (key, _) in &self.presumed {
                if matches!(write, Write::Delete(span) if span.contains(key)) && deleted.insert(key) {
                    rows.push((key, None));
                }
            }
        }
        // Keys that are deleted unseen are gone either way. Only the revision would be wrong.
        self.is_guess |= may_be_wrong && !surely_writes;
        let main = self.revision + 1;
        let is_revocation = self.request.lease_revoke.is_some();
        let to_change = |(sub, (key, stored)): (i64, (&[u8], Option<Stored>))| Change {
            revision: Revision { main, sub },
            key: key.to_vec(),
            stored,
            signs: None,
            is_replayed: true,
            is_repaired: false,
            is_unsure: is_revocation && !self.is_known(keys.get(key)),
        };
        (0..).zip(rows).map(to_change).collect()
    }

    fn store(&self, put: &Put) -> Stored {
        let before = self.keys.get(&put.key).and_then(|state| state.stored);
        let position = list_puts(self.request).position(|other| std::ptr::eq(other, put)).unwrap_or(0);
        let own = (ValueAt::Request { index: self.index, put: position as u32 }, digest_value(&put.value));
        let (value, digest) =
            before.filter(|_| put.ignore_value).map_or(own, |kept| (kept.value, kept.digest));
        // If only a comparison mentions a key, the key was created no later than the revision that the comparison names.
        let presumed = self.presumed.iter().find(|(key, _)| *key == put.key).map(|(_, seen)| (*seen, 1));
        let known = before.map(|before| (before.created, before.version)).or(presumed);
        let (created, version) = known.unwrap_or((self.revision + 1, 0));
        Stored {
            created,
            version: version.saturating_add(1),
            lease: before.filter(|_| put.ignore_lease).map_or(put.lease, |kept| kept.lease),
            value,
            digest,
        }
    }

    /// Whether its comparisons can hold again for a row from before the log, as those of "create if absent" seem to.
    pub(super) fn may_be_repeated(&self) -> bool {
        let names_revision =
            |one: &Compare| (one.target, one.result) == (MODIFIED, EQUAL) && one.modified != 0;
        let compares = self.request.txn.as_ref().map_or(&[][..], |txn| &txn.compare);
        !compares.is_empty() && !compares.iter().any(names_revision)
    }

    /// Whether these writes can have made all of these rows. A value of the same length may have been damaged on its page.
    pub(super) fn explains(&self, writes: &[Write<'_>], rows: &[Change], allows_damage: bool) -> bool {
        let makes = |write: &Write<'_>, row: &Change| match (write, &row.stored) {
            (Write::Put(put), Some(stored)) if put.key == row.key => {
                let digest = digest_value(&put.value);
                let is_same = digest == stored.digest || allows_damage && digest.0 == stored.digest.0;
                (put.ignore_value || is_same) && (put.ignore_lease || put.lease == stored.lease)
            }
            (Write::Delete(span), None) => span.contains(&row.key),
            (Write::Revoke(lease), None) => {
                let state = self.keys.get(&row.key);
                !self.is_known(state)
                    || state.and_then(|state| state.stored).is_some_and(|one| one.lease == *lease)
            }
            _ => false,
        };
        rows.iter().all(|row| writes.iter().any(|write| makes(write, row)))
    }
}
