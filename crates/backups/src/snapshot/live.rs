//! A cluster that serves as a copy of the data. It reports its position, and is asked for a few keys of a backup.

use super::copy::SavedCopy;
use super::live_keys::{KeyPair, is_sample_dense, read_pairs, relate_listed, relate_pairs};
use super::loss::{LeaderState, RememberedLoss};
use super::reading::BackupSummary;
use crate::backend::key_store::KeyStore;
use crate::backend::{ObserveOptions, choose_voter, open_backend};
use crate::copies::{Kinship, Verdict, is_recovery_term};
use crate::facts::{BackendKind, Facts, Member, Trouble, UnreadEvidence};
use crate::format::keys::KeyState;
use crate::format::landmarks::is_birth;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::quorum::assess_quorum;
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use jiff::Timestamp;
use std::cell::{Cell, OnceCell};
use std::time::Duration;

const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// The root, which `srvr` counts twice, and `/zookeeper` with its two children.
pub(crate) const BUILT_IN_ZNODES: u64 = 5;

type KeyListing = Vec<(Vec<u8>, KeyState)>;

pub struct ServingCluster<'a> {
    target: &'a Target,
    facts: &'a Facts,
    /// The position of the cluster's leader; `None` if the leader has not answered.
    pub(crate) position: Option<u64>,
    pub(crate) remembered_loss: Option<RememberedLoss>,
    /// `last_write` and `listed` are the same for all backups.
    last_write: OnceCell<Option<u64>>,
    listed: OnceCell<Option<KeyListing>>,
    /// Whether it has let any key of a backup be read; `None` until it is asked for one.
    shows_keys: Cell<Option<bool>>,
}

impl<'a> ServingCluster<'a> {
    /// `None` without a quorum: the members that answer may then be any that were left behind.
    pub fn new(target: &'a Target, facts: &'a Facts) -> Option<ServingCluster<'a>> {
        let is_serving =
            assess_quorum(&facts.common).state.is_serving() && facts.common.cluster_ids.len() < 2;
        is_serving.then(|| ServingCluster {
            target,
            facts,
            position: facts.find_leader_position(),
            remembered_loss: None,
            last_write: OnceCell::new(),
            listed: OnceCell::new(),
            shows_keys: Cell::new(None),
        })
    }

    pub(crate) fn describe_leader(&self) -> LeaderState {
        let leaders = self.facts.common.members.iter().filter(|member| member.names_itself_leader());
        let term = leaders.filter_map(|leader| leader.term.known().copied()).max();
        LeaderState { position: self.position, term: term.unwrap_or_default() }
    }

    /// A backup can have been saved since the cluster was asked. Without an answer, the first position then says nothing about it.
    pub(crate) fn ask_position_again(&mut self, saved_at: Timestamp) {
        let asked_at = self.facts.taken_at;
        let options = ObserveOptions::for_one_look(self.target.extend_timeout(ASK_TIMEOUT), asked_at);
        let Ok(mut backend) = open_backend(self.target) else { return };
        backend.limit_to_quorum();
        let again = block_on(backend.observe(&options)).ok().and_then(|facts| facts.find_leader_position());
        let is_outdated = again.is_none() && saved_at.as_second() >= asked_at.as_second();
        self.position = self.position.max(again).filter(|_| !is_outdated);
    }

    /// How the cluster relates to a backup. Without the right to read keys, only births and positions count.
    pub(crate) fn relate_to(
        &self,
        saved: &SavedCopy<'_>,
        manifest: Option<&SnapshotManifest>,
        summary: Option<&BackupSummary>,
    ) -> Verdict {
        let mut pairs = summary.map(|summary| self.read_pairs(summary, saved)).unwrap_or_default();
        let has_keys = saved.last_write.is_some_and(|write| write > 0);
        let is_open = pairs.is_empty() || pairs.iter().any(KeyPair::is_unexplained);
        if let Some((own, theirs)) = self.find_birth().zip(manifest.and_then(find_birth)) {
            pairs.push(KeyPair::from_births(theirs, own));
        }
        let verdict = relate_pairs(saved, self.position, &pairs);
        if verdict.forward.is_no() || !has_keys {
            return verdict;
        }
        // A restore of Consul raises its index, but not that of its last write.
        let last_write = is_open.then(|| self.read_last_write()).flatten();
        let verdict = relate_pairs(saved, last_write.or(self.position), &pairs);
        // The keys are listed even if the cluster has all keys of the backup: a restore can have brought back deleted ones.
        let listed = (!verdict.forward.is_no() && is_sample_dense(saved)).then(|| self.list_keys()).flatten();
        // These keys need not include any that both have, so they say nothing about kinship.
        let lack = listed.and_then(|listed| relate_listed(saved, listed)).filter(|has| has.is_no());
        lack.map_or(verdict, |forward| Verdict { forward, order: None, ..verdict })
    }

    /// Why the verdict on the newest backup may have missed a loss. Call [`ServingCluster::relate_to`] for that backup first.
    pub(crate) fn find_unread_evidence(&self, newest: &SavedCopy<'_>) -> Option<UnreadEvidence> {
        if self.shows_keys.get() == Some(false) && self.find_birth().is_none() {
            return Some(UnreadEvidence::Keys);
        }
        let hides_term = self.facts.common.members.iter().all(|member| member.term.known().is_none());
        (hides_term && is_recovery_term(newest.backend, newest.term, 1)).then_some(UnreadEvidence::Term)
    }

    /// Whether the cluster shows that it has, or had, the last write of a backup.
    pub(crate) fn has_newest_write(&self, saved: &SavedCopy<'_>, summary: &BackupSummary) -> bool {
        let pairs = self.read_pairs(summary, saved);
        pairs.iter().filter_map(KeyPair::find_shared_write).any(|write| Some(write) == saved.last_write)
    }

    /// A time by which the present data of ZooKeeper had begun, or was still empty. `None` if it cannot be read.
    pub(crate) fn find_first_creation(&self) -> Option<Timestamp> {
        let times = self.list_keys()?.iter().filter_map(|(_, state)| state.created_ms);
        times.min().map_or(Some(self.facts.taken_at), |first| Timestamp::from_millisecond(first).ok())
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

    /// Places a backup without a manifest by its members. etcd derives the id of a member from its peer URLs and the token of its cluster,
    /// and those of Consul are random. People choose those of Vault.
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
        let is_at_address = has_member(&|member, _, address| is_at(member, address));
        let says_nothing = match self.target.backend {
            // Many ensembles have the same lines. So these only rule one out, and only one that reports its own.
            BackendKind::Zookeeper => {
                is_at_address || !has_member(&|member, _, _| !member.peer_urls.is_empty())
            }
            BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => summary.members.is_empty(),
        };
        if says_nothing {
            BackupPlace::Unknown
        } else if has_member(&|member, id, address| {
            member.id == *id && (are_ids_unique || is_at(member, address))
        }) {
            BackupPlace::Same
        } else if is_at_address {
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

    fn read_pairs(&self, summary: &BackupSummary, saved: &SavedCopy<'_>) -> Vec<KeyPair> {
        if summary.keys.is_empty() {
            return Vec::new();
        }
        let pairs = self.ask_store(async |store, deadline| read_pairs(store, summary, saved, deadline).await);
        let pairs = pairs.unwrap_or_default();
        self.shows_keys.update(|before| before.max(Some(!pairs.is_empty())));
        pairs
    }

    fn read_last_write(&self) -> Option<u64> {
        let read = || match self.target.backend {
            BackendKind::Consul => {
                self.ask_store(async |store, deadline| store.read_last_write(deadline).await)?
            }
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => None,
        };
        *self.last_write.get_or_init(|| read().map(i64::cast_unsigned))
    }

    fn list_keys(&self) -> Option<&[(Vec<u8>, KeyState)]> {
        let list = || self.ask_store(async |store, deadline| store.list_some(deadline).await);
        self.listed.get_or_init(list).as_deref()
    }

    fn ask_store<T>(
        &self,
        ask: impl AsyncFnOnce(&dyn KeyStore, Deadline) -> Result<T, Trouble>,
    ) -> Option<T> {
        let backend = open_backend(self.target).ok()?;
        let endpoint = choose_voter(backend.as_ref(), self.facts, false)?.endpoint.as_ref()?;
        let deadline = Deadline::after(self.target.extend_timeout(ASK_TIMEOUT));
        let read = async {
            let store = backend.open_key_store(endpoint, deadline).await.ok()?;
            let answer = ask(store.as_ref(), deadline).await;
            store.close(deadline).await;
            answer.ok()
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
    /// A backup of ZooKeeper without a manifest, unless it lists only other servers.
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

fn find_birth(manifest: &SnapshotManifest) -> Option<&str> {
    Some(manifest.cluster_id.as_str()).filter(|id| is_birth(manifest.content.backend, id))
}
