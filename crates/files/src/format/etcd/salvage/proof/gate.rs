//! Users, alarms and leases at each entry. They are known from a list of buckets of that moment, and through an unbroken log.

use super::super::access::{Access, CORRUPT, NO_SPACE, changes_access, is_valid_grant};
use super::super::log::{JoinedLog, SideRequests};
use crate::format::bbolt::loose::Records;
use crate::format::etcd::wal::request::Request;
use crate::format::etcd::wal::rescue::RescuedEntry;
use crate::format::source::Damage;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// What a database had when it had applied one entry.
pub(super) struct Moment {
    pub(super) access: Option<Access>,
    pub(super) leases: Option<BTreeSet<i64>>,
}

impl Moment {
    pub(super) fn read(bucket: &dyn Fn(&str) -> Option<Records>) -> Moment {
        let read_id = |key: &Vec<u8>| key[..].try_into().map(i64::from_be_bytes).ok();
        let leases = bucket("lease").and_then(|leases| leases.keys().map(read_id).collect());
        Moment { access: Access::read(bucket), leases }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lease {
    /// It had no key at this revision.
    Granted(i64),
    Gone,
    Unknown,
}

pub(super) struct Gate<'a> {
    log: &'a JoinedLog<'a>,
    requests: &'a SideRequests,
    moments: &'a BTreeMap<u64, Moment>,
    /// The index of the entry that was applied last.
    index: u64,
    pub(super) access: Option<Access>,
    leases: HashMap<i64, Lease>,
    /// Whether all other leases are gone.
    has_all_leases: bool,
}

impl<'a> Gate<'a> {
    pub(super) fn new(
        log: &'a JoinedLog<'a>,
        requests: &'a SideRequests,
        moments: &'a BTreeMap<u64, Moment>,
    ) -> Gate<'a> {
        let (access, has_all_leases) = (log.begins_empty.then(Access::default), log.begins_empty);
        Gate { log, requests, moments, index: 0, access, leases: HashMap::new(), has_all_leases }
    }

    /// Moves the gate to the moment after this entry.
    pub(super) fn move_to(&mut self, index: u64) {
        if std::mem::replace(&mut self.index, index) != index {
            (self.access, self.leases, self.has_all_leases) = (None, HashMap::new(), false);
        }
        if self.access.is_none() {
            let later = self.moments.range(index..).find(|(_, moment)| moment.access.is_some());
            let is_same = |at: u64| self.requests.keeps_access(index, at) && self.log.is_unbroken(index, at);
            self.access = later.filter(|(at, _)| is_same(**at)).and_then(|(_, moment)| moment.access.clone());
        }
        if let Some(stored) = self.moments.get(&index).and_then(|moment| moment.leases.as_ref()) {
            self.leases.retain(|_, lease| *lease != Lease::Unknown);
            stored.iter().for_each(|id| _ = self.leases.entry(*id).or_insert(Lease::Granted(0)));
            self.has_all_leases = true;
        }
    }

    pub(super) fn find_lease(&self, id: i64) -> Lease {
        let stored_later = || {
            let (at, stored) = self
                .moments
                .range(self.index..)
                .find_map(|(at, moment)| Some((*at, moment.leases.as_ref()?)))?;
            let is_same = self.requests.leases.get(&id).is_none_or(|(first, _)| *first > at);
            let lease = if stored.contains(&id) { Lease::Granted(0) } else { Lease::Gone };
            (is_same && self.log.is_unbroken(self.index, at)).then_some(lease)
        };
        let known = self.leases.get(&id).copied().or(self.has_all_leases.then_some(Lease::Gone));
        known.or_else(stored_later).unwrap_or(Lease::Unknown)
    }

    /// `is_permitted` is about the revocation of a lease. The store had at least `revision` before the entry.
    pub(super) fn apply(
        &mut self,
        entry: &RescuedEntry<'_>,
        request: &Request,
        is_permitted: Option<bool>,
        revision: i64,
    ) -> Result<(), Damage> {
        if let Some(grant) = request.lease_grant.as_ref().filter(|grant| is_valid_grant(grant)) {
            let is_open =
                self.access.as_ref().map(|access| !access.has_alarm(NO_SPACE) && !access.has_alarm(CORRUPT));
            let lease = match (is_open, self.find_lease(grant.id)) {
                (Some(false), before) | (_, before @ Lease::Granted(_)) => before,
                (Some(true), Lease::Gone) => Lease::Granted(revision),
                (Some(true), Lease::Unknown) => Lease::Granted(0),
                (None, _) => Lease::Unknown,
            };
            self.leases.insert(grant.id, lease);
        } else if let Some(revoke) = request.lease_revoke.as_ref().filter(|_| is_permitted != Some(false)) {
            let is_gone = is_permitted.is_some() || self.find_lease(revoke.id) == Lease::Gone;
            self.leases.insert(revoke.id, if is_gone { Lease::Gone } else { Lease::Unknown });
        } else if let Some(access) = self.access.as_mut().filter(|_| changes_access(request)) {
            access.apply(request, &entry.read_data()?);
        }
        self.index = entry.index;
        Ok(())
    }

    /// What is known after this entry, or after a later one that a database has applied.
    pub(super) fn finish(mut self, index: u64) -> Moment {
        self.move_to(index);
        let later: Vec<u64> = self.moments.range(index + 1..).map(|(at, _)| *at).collect();
        later.last().inspect(|at| self.move_to(**at));
        let is_known = self.has_all_leases && !self.leases.values().any(|lease| *lease == Lease::Unknown);
        let granted = self.leases.iter().filter(|(_, lease)| **lease != Lease::Gone).map(|(id, _)| *id);
        Moment { access: self.access, leases: is_known.then(|| granted.collect()) }
    }
}
