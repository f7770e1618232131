//! Everything beside the keys, as it is at each entry of the log: leases, users, alarms and members. A list of buckets gives it for
//! one moment, and the log for the others.

use super::super::access::{Access, CORRUPT, NO_SPACE, changes_access, is_valid_grant};
use super::super::log::{JoinedLog, SideRequests};
use super::super::pages::{BucketList, FilePages};
use crate::format::bbolt::loose::Records;
use crate::format::etcd::appended_rows::encode_lease;
use crate::format::etcd::buckets::{MemberRecord, SystemRecords};
use crate::format::etcd::snap::SnapFile;
use crate::format::etcd::wal::request::{Request, V2Request};
use crate::format::etcd::wal::rescue::RescuedEntry;
use crate::format::etcd::wal::{ConfChangeKind, EntryKind, EntryOperation};
use crate::format::source::Damage;
use prost::Message;
use std::collections::{BTreeMap, HashSet};

/// Lists whose small buckets are read, the newest ones.
const MAX_LISTS: usize = 64;
const CLUSTER_BUCKETS: [&str; 4] = ["cluster", "members", "members_removed", "meta"];

/// What the lists of buckets still have.
pub(super) struct StoredSettings {
    /// The access settings, by the index of the entry that was applied last.
    access: BTreeMap<u64, Access>,
    leases: Option<(u64, Records)>,
    /// The leases that any row has. Of those that neither a list nor the log knows, only these are taken to exist.
    attached: HashSet<i64>,
    cluster: (u64, BTreeMap<&'static str, Records>),
}

impl StoredSettings {
    pub(super) fn read(
        files: &[FilePages<'_>],
        log: &JoinedLog<'_>,
        snap: Option<&SnapFile>,
        attached: HashSet<i64>,
    ) -> StoredSettings {
        let lists =
            files.iter().flat_map(|file| file.lists.iter().take(MAX_LISTS).map(move |list| (file, list)));
        let mut lists: Vec<(&FilePages<'_>, &BucketList)> = lists.collect();
        lists.sort_by_key(|(_, list)| std::cmp::Reverse(list.applied()));
        let mut access: BTreeMap<u64, Access> = BTreeMap::new();
        for (file, list) in &lists {
            let read = Access::read(&|name| file.read_bucket(list, name));
            if let Some(read) = read.filter(|read| access.values().next() != Some(read)) {
                access.entry(list.applied()).or_insert(read);
            }
        }
        let mut leases =
            lists.iter().find_map(|(file, list)| Some((list.applied(), file.read_bucket(list, "lease")?)));
        if log.begins_empty {
            access.insert(0, Access::default());
            leases.get_or_insert_default();
        }
        let cluster = lists.iter().find_map(|(file, list)| {
            let buckets = CLUSTER_BUCKETS.iter().map(|name| Some((*name, file.read_bucket(list, name)?)));
            Some((list.applied(), buckets.collect::<Option<_>>()?))
        });
        StoredSettings { access, leases, attached, cluster: cluster.unwrap_or_else(|| describe_snap(snap)) }
    }

    /// As if a list said that there were no users after this entry.
    pub(super) fn begin_without_users(&mut self, index: u64) {
        if self.access.range(..=index).next().is_none() {
            self.access.insert(index, Access::default());
        }
    }
}

fn describe_snap(snap: Option<&SnapFile>) -> (u64, BTreeMap<&'static str, Records>) {
    let Some(snap) = snap else { return (0, BTreeMap::new()) };
    let version =
        snap.cluster_version.iter().map(|version| (b"clusterVersion".into(), version.clone().into()));
    let members = snap.members.values().filter_map(encode_member);
    (snap.index, [("cluster", version.collect()), ("members", members.collect())].into())
}

fn encode_member(member: &MemberRecord) -> Option<(Vec<u8>, Vec<u8>)> {
    Some((format!("{:x}", member.id).into(), serde_json::to_vec(member).ok()?))
}

/// What is known of users, roles and alarms.
#[derive(Clone)]
pub(super) enum Gate {
    Known(Access),
    /// A row shows that anybody could write.
    Open,
    Unknown,
}

#[derive(Clone)]
pub(super) struct Settings<'a> {
    stored: &'a StoredSettings,
    requests: &'a SideRequests,
    log: &'a JoinedLog<'a>,
    /// The index of the entry that was applied last.
    index: u64,
    pub(super) gate: Gate,
    leases: Records,
    /// The leases whose first request is a revocation, so they probably exist until then.
    presumed_leases: HashSet<i64>,
    /// Whether entries were missing since the leases were last known.
    has_lease_gap: bool,
    cluster: BTreeMap<&'static str, Records>,
    pub(super) compacted: i64,
}

impl<'a> Settings<'a> {
    pub(super) fn new(
        stored: &'a StoredSettings,
        requests: &'a SideRequests,
        log: &'a JoinedLog<'a>,
    ) -> Settings<'a> {
        let (known_at, mut leases) = stored.leases.clone().unwrap_or_default();
        let mut presumed_leases = HashSet::new();
        for (id, (index, is_grant)) in &requests.leases {
            if *index <= known_at || stored.leases.is_none() {
                leases.remove(&id.to_be_bytes()[..]);
                presumed_leases.extend((!is_grant && !log.begins_empty).then_some(*id));
            }
        }
        let index = log.entries.first().map_or(0, |first| first.index - 1);
        let earlier = stored.access.range(..=index).next_back().map(|(at, access)| (*at, access.clone()));
        let is_newest = |at: u64| stored.access.keys().next_back() == Some(&at);
        let gate = earlier.filter(|(at, _)| *at == index || is_newest(*at));
        Settings {
            stored,
            requests,
            log,
            index,
            gate: gate.map_or(Gate::Unknown, |(_, access)| Gate::Known(access)),
            leases,
            presumed_leases,
            has_lease_gap: stored.leases.is_none() || known_at < index,
            cluster: stored.cluster.1.clone(),
            compacted: 0,
        }
    }

    /// Takes what the lists say about the moment before this entry.
    pub(super) fn move_before(&mut self, index: u64) {
        let before = index - 1;
        let later = self.stored.access.range(index..).next();
        if before > self.index {
            self.has_lease_gap = true;
            if later.is_some() || matches!(self.gate, Gate::Open) {
                self.gate = Gate::Unknown;
            }
        }
        let passed = self.stored.access.range(self.index.min(before)..=before).next_back();
        if let Some((_, access)) = passed.filter(|(at, _)| **at == before || later.is_none()) {
            self.gate = Gate::Known(access.clone());
        } else if let Some((at, access)) = later.filter(|_| !matches!(self.gate, Gate::Known(_)))
            && self.requests.keeps_access(before, *at)
            && self.log.is_unbroken(before, *at)
        {
            self.gate = Gate::Known(access.clone());
        }
        let passed = self.stored.leases.as_ref().filter(|(at, _)| (self.index..=before).contains(at));
        if let Some((at, leases)) = passed.filter(|_| self.has_lease_gap) {
            (self.leases, self.has_lease_gap) = (leases.clone(), *at < before);
            self.presumed_leases.clear();
        }
        self.index = before;
    }

    /// Returns whether the lease exists, and whether that is certain.
    pub(super) fn has_lease(&self, id: i64) -> (bool, bool) {
        match self.leases.contains_key(&id.to_be_bytes()[..]) {
            true => (true, !self.has_lease_gap || self.requests.leases.contains_key(&id)),
            false if self.presumed_leases.contains(&id) => (true, false),
            false if self.has_lease_gap && !self.requests.leases.contains_key(&id) => {
                (self.stored.attached.contains(&id), false)
            }
            false => (false, true),
        }
    }

    /// Whether all keys of the lease were put after this entry.
    pub(super) fn is_granted_after(&self, id: i64, index: u64) -> bool {
        self.requests.leases.get(&id).is_some_and(|(first, is_grant)| *is_grant && *first > index)
    }

    /// A row shows that the request was let through.
    pub(super) fn confirm_write(&mut self, request: &Request) {
        // The first user raises this revision to 2.
        let is_anybody = request.header.as_ref().is_none_or(|header| header.auth_revision <= 1);
        if is_anybody && matches!(self.gate, Gate::Unknown) {
            self.gate = Gate::Open;
        }
    }

    /// `is_permitted` is about the revocation of a lease. `revision` is that of the store, if it is known.
    pub(super) fn apply(
        &mut self,
        entry: &RescuedEntry<'_>,
        request: &Request,
        is_permitted: bool,
        revision: Option<i64>,
    ) -> Result<(), Damage> {
        self.index = entry.index;
        let has_alarm = |kind| matches!(&self.gate, Gate::Known(access) if access.has_alarm(kind));
        if let Some(grant) = &request.lease_grant {
            if !has_alarm(NO_SPACE) && !has_alarm(CORRUPT) && is_valid_grant(grant) {
                self.leases.entry(grant.id.to_be_bytes().into()).or_insert(encode_lease(grant.id, grant.ttl));
            }
        } else if let Some(revoke) = request.lease_revoke.as_ref().filter(|_| is_permitted) {
            self.leases.remove(&revoke.id.to_be_bytes()[..]);
            self.presumed_leases.remove(&revoke.id);
        } else if let Some(compaction) = &request.compaction {
            if revision.is_some_and(|now| compaction.revision <= now) && !has_alarm(CORRUPT) {
                self.compacted = self.compacted.max(compaction.revision);
            }
        } else if changes_access(request) {
            match &mut self.gate {
                Gate::Known(access) => access.apply(request, &entry.read_data()?),
                gate if request.auth_enable.is_some() || request.alarm.is_some() => *gate = Gate::Unknown,
                Gate::Open | Gate::Unknown => {}
            }
        } else if entry.index > self.stored.cluster.0 && request.put.is_none() && request.txn.is_none() {
            self.change_cluster(entry.kind, &entry.read_data()?);
        }
        Ok(())
    }

    fn change_cluster(&mut self, kind: EntryKind, data: &[u8]) {
        let version = match EntryOperation::decode(kind, data) {
            EntryOperation::ClusterVersion { version } => version,
            EntryOperation::V2 { path, .. } if path == "/0/version" => {
                V2Request::decode(data).unwrap_or_default().value
            }
            EntryOperation::ConfChange { changes } => {
                // A restore writes it again, and the old one would contradict the members.
                self.cluster.entry("meta").or_default().remove(&b"confState"[..]);
                let members = self.cluster.entry("members").or_default();
                for change in changes {
                    let id = format!("{:x}", change.member).into_bytes();
                    let known = members.get(&id).and_then(|json| serde_json::from_slice(json).ok());
                    let member = match (change.change, change.about, known) {
                        (ConfChangeKind::Remove, ..) => None,
                        (ConfChangeKind::Promote, _, Some(known)) => {
                            Some(MemberRecord { is_learner: false, ..known })
                        }
                        (ConfChangeKind::Update, Some(new), Some(known)) => {
                            Some(MemberRecord { peer_urls: new.peer_urls, ..known })
                        }
                        (_, about, known) => known.or(about),
                    };
                    members.remove(&id);
                    members.extend(member.as_ref().and_then(encode_member));
                }
                return;
            }
            _ => return,
        };
        if SystemRecords::default().add_record(b"cluster", b"clusterVersion", version.as_bytes()).is_ok() {
            self.cluster.entry("cluster").or_default().insert(b"clusterVersion".into(), version.into());
        }
    }

    /// The buckets after the last entry.
    pub(super) fn finish(mut self) -> BTreeMap<&'static str, Records> {
        let newest = [self.stored.access.keys().next_back(), self.stored.leases.as_ref().map(|(at, _)| at)];
        let last = self.index;
        let mut moments: Vec<u64> = newest.into_iter().flatten().copied().filter(|at| *at >= last).collect();
        moments.sort_unstable();
        moments.into_iter().for_each(|at| self.move_before(at.saturating_add(1)));
        let access = match &self.gate {
            Gate::Known(access) => access.clone(),
            Gate::Open | Gate::Unknown => {
                self.stored.access.values().next_back().cloned().unwrap_or_default()
            }
        };
        self.cluster.extend(access.to_buckets());
        self.cluster.insert("lease", self.leases);
        self.cluster
    }
}
