//! A cluster that serves as a copy of the data. It reports its position, and is asked for a few keys of a backup.

use super::copy::SavedCopy;
use super::reading::{BackupSummary, NamedKey};
use crate::backend::key_store::LiveKey;
use crate::backend::{ObserveOptions, choose_voter, open_backend};
use crate::copies::{DataCopy, Kinship, Verdict, relate};
use crate::facts::{BackendKind, Facts, Landmark, Landmarks, Member, SampleLimits};
use crate::format::landmarks::{mark_birth, mark_key};
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::quorum::assess_quorum;
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use std::time::Duration;

const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// The root, which `srvr` counts twice, and `/zookeeper` with its two children.
pub(crate) const BUILT_IN_ZNODES: u64 = 5;

pub struct ServingCluster<'a> {
    target: &'a Target,
    facts: &'a Facts,
    /// That of its leader; `None` if the leader has not answered.
    pub(crate) position: Option<u64>,
}

impl<'a> ServingCluster<'a> {
    /// `None` without a quorum: the members that answer may then be any that were left behind.
    pub fn new(target: &'a Target, facts: &'a Facts) -> Option<ServingCluster<'a>> {
        let is_serving =
            assess_quorum(&facts.common).state.is_serving() && facts.common.cluster_ids.len() < 2;
        is_serving.then(|| ServingCluster { target, facts, position: facts.find_leader_position() })
    }

    /// A backup can have been saved since the cluster was asked.
    pub(crate) fn ask_position_again(&mut self) {
        let options = ObserveOptions {
            timeout: self.target.extend_timeout(ASK_TIMEOUT),
            deep: false,
            for_checks: false,
            window: None,
            state_dir: None,
            now: self.facts.taken_at,
        };
        let Ok(mut backend) = open_backend(self.target) else { return };
        backend.limit_to_quorum();
        let again = block_on(backend.observe(&options)).ok().and_then(|facts| facts.find_leader_position());
        self.position = self.position.max(again);
    }

    /// Of the cluster to a backup. Without its summary, or without the right to read keys, only births and positions count.
    pub(crate) fn relate_to(
        &self,
        saved: &SavedCopy<'_>,
        manifest: Option<&SnapshotManifest>,
        summary: Option<&BackupSummary>,
    ) -> Verdict {
        let named = summary.map_or(&[][..], |summary| &summary.keys);
        let live = self.read_keys(named).unwrap_or_default();
        let mut pairs = pair_keys(named, &live);
        if let Some((own, theirs)) = self.find_birth().zip(manifest.and_then(find_birth)) {
            pairs.push((mark_birth(theirs), mark_birth(own)));
        }
        relate_pairs(saved, self.position, pairs)
    }

    /// Whether a backup is of this cluster. `place` is what its names and addresses say, and `verdict` that of
    /// [`ServingCluster::relate_to`]. A backup of this cluster that the cluster has fallen behind is still its own.
    pub(crate) fn judge_owner(&self, place: BackupPlace, verdict: &Verdict) -> OriginMatch {
        let is_continued = !verdict.forward.is_no();
        match (verdict.kin, place) {
            (_, BackupPlace::Same) => OriginMatch::Same,
            (Kinship::Proven, BackupPlace::Elsewhere(_)) if is_continued => OriginMatch::Same,
            (Kinship::Proven, BackupPlace::AtAddress(_) | BackupPlace::Unknown) => OriginMatch::Same,
            (Kinship::Likely, BackupPlace::AtAddress(_)) if is_continued => OriginMatch::Same,
            (Kinship::Foreign, _) => OriginMatch::Different("its data is unrelated".to_owned()),
            (_, BackupPlace::OtherCluster(verdict) | BackupPlace::Elsewhere(verdict)) => verdict,
            (_, BackupPlace::AtAddress(why)) => OriginMatch::Unknown(why),
            (_, BackupPlace::Unknown) if is_continued && self.has_no_znodes() => OriginMatch::Same,
            (_, BackupPlace::Unknown) => {
                OriginMatch::Unknown("none of its sampled keys could be read in the cluster".to_owned())
            }
        }
    }

    /// For a backup without a manifest. etcd derives the id of a member from its peer URLs and the token of its cluster, and those
    /// of Consul are random. People choose those of Vault.
    pub(crate) fn locate_members(&self, summary: &BackupSummary) -> BackupPlace {
        let has_member = |is_it: &dyn Fn(&Member, &String, &String) -> bool| {
            let mut members = self.facts.common.members.iter();
            members.any(|member| summary.members.iter().any(|(id, address)| is_it(member, id, address)))
        };
        let is_at = |member: &Member, address: &String| {
            let mut urls = member.peer_urls.iter().map(|url| strip_scheme(url));
            urls.any(|url| url == strip_scheme(address))
        };
        let are_ids_unique = match self.target.backend {
            BackendKind::Etcd | BackendKind::Consul => true,
            BackendKind::Zookeeper | BackendKind::Vault => false,
        };
        if summary.members.is_empty() {
            BackupPlace::Unknown
        } else if has_member(&|member, id, address| {
            member.id == *id && (are_ids_unique || is_at(member, address))
        }) {
            BackupPlace::Same
        } else if has_member(&|member, _, address| is_at(member, address)) {
            BackupPlace::AtAddress("its members have other ids, as after a recovery or a wipe".to_owned())
        } else {
            BackupPlace::Elsewhere(OriginMatch::Different(
                "none of its members is in this cluster".to_owned(),
            ))
        }
    }

    fn has_no_znodes(&self) -> bool {
        let servers = self.facts.native.zookeeper().into_iter().flat_map(|native| native.serving_members());
        servers.filter_map(|(_, srvr)| srvr.nodes).max().is_some_and(|nodes| nodes <= BUILT_IN_ZNODES)
    }

    fn find_birth(&self) -> Option<&str> {
        self.facts
            .common
            .cluster_ids
            .first()
            .map(String::as_str)
            .filter(|id| is_birth(self.target.backend, id))
    }

    fn read_keys(&self, named: &[NamedKey]) -> Option<Vec<LiveKey>> {
        if named.is_empty() {
            return None;
        }
        let backend = open_backend(self.target).ok()?;
        let endpoint = choose_voter(backend.as_ref(), self.facts, false)?.endpoint.as_ref()?;
        let deadline = Deadline::after(self.target.extend_timeout(ASK_TIMEOUT));
        let names: Vec<&[u8]> = named.iter().map(|key| key.name.as_slice()).collect();
        let read = async {
            let store = backend.open_key_store(endpoint, deadline).await.ok()?;
            let read = store.read(&names[..names.len().min(store.max_keys())], deadline).await;
            store.close(deadline).await;
            read.ok()
        };
        block_on(read).ok()?
    }
}

/// What names, ids and addresses say about a backup. They only find candidates, where the data says more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BackupPlace {
    Same,
    /// It was saved where the cluster is now. The phrase says what differs.
    AtAddress(String),
    /// The cluster may have moved since.
    Elsewhere(OriginMatch),
    /// It has another name too. A copy of a cluster has the past of its original, and its backups still do not count for that.
    OtherCluster(OriginMatch),
    /// A backup of ZooKeeper without a manifest has none of these.
    Unknown,
}

impl BackupPlace {
    pub(crate) fn from_manifest(manifest: &SnapshotManifest, cluster: &ClusterOrigin) -> BackupPlace {
        let origin = ClusterOrigin::from_manifest(manifest);
        let datacenters = origin.traits.datacenter.as_ref().zip(cluster.traits.datacenter.as_ref());
        let is_named = origin.name == cluster.name && datacenters.is_none_or(|(own, theirs)| own == theirs);
        let is_at_address = origin.compare_without_id(cluster) == OriginMatch::Same
            || is_named && origin.is_same_or_successor(cluster);
        match origin.compare(cluster) {
            OriginMatch::Same => BackupPlace::Same,
            OriginMatch::Different(why) if is_at_address => {
                BackupPlace::AtAddress(format!("{why}, as after a recovery or a wipe"))
            }
            OriginMatch::Unknown(why) if is_at_address => BackupPlace::AtAddress(why),
            verdict if is_named => BackupPlace::Elsewhere(verdict),
            verdict => BackupPlace::OtherCluster(verdict),
        }
    }

    pub(crate) fn is_here(&self) -> bool {
        matches!(self, BackupPlace::Same | BackupPlace::AtAddress(_))
    }
}

fn strip_scheme(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, rest)| rest)
}

/// Whether the id of a cluster is made once, and stays with its data. That of etcd returns after a wipe, and changes in a recovery.
fn is_birth(backend: BackendKind, id: &str) -> bool {
    match backend {
        BackendKind::Consul | BackendKind::Vault => !id.is_empty(),
        BackendKind::Etcd | BackendKind::Zookeeper => false,
    }
}

fn find_birth(manifest: &SnapshotManifest) -> Option<&str> {
    Some(manifest.cluster_id.as_str()).filter(|id| is_birth(manifest.content.backend, id))
}

/// A key as a backup has it, and as the cluster has it, if at all.
type KeyPair = (Option<Landmark>, Option<Landmark>);

fn pair_keys(named: &[NamedKey], live: &[LiveKey]) -> Vec<KeyPair> {
    let visible = named.iter().zip(live).filter(|(_, live)| **live != LiveKey::Hidden);
    let pair = |(key, live): (&NamedKey, &LiveKey)| {
        let now = live.state().and_then(|state| mark_key(&key.name, state));
        (Some(key.to_landmark()), now.map(|mark| NamedKey::new(&key.name, &mark).to_landmark()))
    };
    visible.map(pair).collect()
}

/// Both samples are whole among the keys that were asked for, so they can prove a common past or a lack, and no containment.
fn relate_pairs(saved: &SavedCopy<'_>, position: Option<u64>, pairs: Vec<KeyPair>) -> Verdict {
    let collect = |marks: Vec<Option<Landmark>>, position, last_write| {
        let mut marks: Vec<Landmark> = marks.into_iter().flatten().collect();
        marks.sort_unstable();
        let limits = SampleLimits::ALL;
        Landmarks { position, limits, marks, has_other_data: true, last_write, ..Landmarks::default() }
    };
    let (then, now) = pairs.into_iter().unzip();
    let then =
        collect(then, saved.landmarks.map_or(saved.least_end, |sample| sample.position), saved.last_write);
    // The keys were read after the position, so any of them may have been deleted meanwhile.
    let now = collect(now, u64::MAX, None);
    let cluster = DataCopy { end: position, keys: Some(&now), ..DataCopy::unread(saved.backend) };
    relate(&cluster, &saved.to_earlier(Some(&then)))
}

/// Of a cluster to a backup, by keys that were read in both. Each has its name, and its state in the backup and in the cluster.
pub fn relate_keys<'k>(
    backend: BackendKind,
    position: u64,
    keys: impl Iterator<Item = (&'k [u8], &'k crate::format::keys::KeyState, &'k LiveKey)>,
) -> Verdict {
    let visible = keys.filter(|(.., live)| **live != LiveKey::Hidden);
    let pairs = visible
        .map(|(name, saved, live)| (mark_key(name, saved), live.state().and_then(|now| mark_key(name, now))));
    let saved =
        SavedCopy { backend, least_end: position, cluster_end: position, last_write: None, landmarks: None };
    relate_pairs(&saved, None, pairs.collect())
}
