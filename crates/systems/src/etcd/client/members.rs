//! The facts of one member, from what its addresses have answered.

use super::discover::presume_peer_address;
use super::peer_port::PeerResponses;
use super::response::{MemberDetails, MemberStatus};
use super::shared_address::SharedAddresses;
use super::{Etcd, window};
use crate::backend::connection::published_id;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::backend::samples::Sample;
use crate::facts::*;
use crate::transport::address::Address;
use std::collections::BTreeMap;
use std::sync::Arc;

const NO_ANSWER: &str = "the member did not answer";

pub(super) struct MemberMerger<'a> {
    pub(super) etcd: &'a Etcd,
    pub(super) statuses: &'a [Arc<MemberStatus>],
    /// The details of each address, by its URL.
    pub(super) details: &'a BTreeMap<String, MemberDetails>,
    pub(super) peers: &'a PeerResponses,
    pub(super) shared: &'a SharedAddresses,
    pub(super) list: &'a ListedMembers,
    /// Id of the cluster that most endpoints belong to.
    pub(super) main: Option<&'a str>,
    pub(super) last: Option<&'a LastRun>,
    pub(super) beginnings: Vec<Option<&'a Sample>>,
}

impl MemberMerger<'_> {
    pub(super) fn merge_member(&self, id: &str, listed: &ListedMember) -> Member {
        // Ids are made from URLs and the cluster's token: after a recovery another cluster may have the same ones.
        let answered = self.statuses.iter().find(|status| {
            status.is_in_cluster(self.main)
                && status.answer.as_ref().is_ok_and(|answer| answer.member_id == id)
        });
        let tried = self.statuses.iter().filter(|status| status.is_listed_address(listed));
        let tried = tried.min_by_key(|status| self.shared.contains(&status.address));
        let declared = self.etcd.find_declared_address(&listed.name);
        let tried = self.statuses.iter().find(|status| Some(&status.address) == declared.as_ref()).or(tried);
        self.build_member(id, listed, answered, tried)
    }

    /// `answered`: the status of the member itself; `tried`: that of its client URL.
    pub(super) fn build_member(
        &self,
        id: &str,
        listed: &ListedMember,
        answered: Option<&Arc<MemberStatus>>,
        tried: Option<&Arc<MemberStatus>>,
    ) -> Member {
        let answer = answered.and_then(|status| status.answer.as_ref().ok());
        let details = answered.and_then(|status| self.details.get(&status.address.url()));
        // An election may have ended between the two answers.
        let latest = details.and_then(|details| details.status_again.known()).or(answer);
        let relayed = self.details.values().find_map(|details| details.behind.get(id));
        let latency = |select: window::SelectHistogram| match (details, relayed) {
            (Some(details), _) => self.sync_latency(id, details, select),
            (None, Some(metrics)) => window::sync_latency(metrics, None, select),
            (None, None) => Observed::default(),
        };
        // Up to 3.5.30 and 3.6.11, `member update` makes a learner a voter in the member list only.
        let is_learner = details.and_then(|details| details.metrics.known()?.is_learner) == Some(true);
        let listed = &ListedMember { voter: listed.voter && !is_learner, ..listed.clone() };
        let peer_troubles = self.peers.connection_troubles(listed);
        Member {
            id: published_id(id),
            name: listed.name.clone(),
            voter: listed.voter,
            // A member publishes its client URLs when it first joins; its name may come from the bootstrap of others.
            started: answered.is_some() || !listed.client_urls.is_empty(),
            role: member_role(id, listed, latest),
            client_urls: listed.client_urls.clone(),
            peer_urls: listed.peer_urls.clone(),
            possible_names: Vec::new(),
            inferred: false,
            other_cluster_id: None,
            is_vouched_for: false,
            boot: None,
            tls_files: None,
            is_unjudged: false,
            fails_clients: false,
            reads_own_copy: false,
            own_peer_url: self.find_own_peer_url(id, listed),
            endpoint: answered
                .or(tried)
                .map(|status| status.address.url())
                .or_else(|| listed.client_urls.first().cloned()),
            trouble: match answered {
                Some(_) => None,
                None => Some(self.explain_silence(listed, &peer_troubles, tried)),
            },
            peer_troubles,
            reachable: answered.is_some(),
            zone: self.etcd.connection.member_zone(&listed.name),
            version: Observed::from_option(answer.map(|answer| answer.version.clone()), NO_ANSWER),
            leader: Observed::from_option(latest.map(|answer| answer.leader.clone()), NO_ANSWER),
            term: Observed::from_option(latest.map(|answer| answer.raft_term), NO_ANSWER),
            quorum_read: details.map(|details| details.read.clone()).unwrap_or_default(),
            log_sync: latency(|metrics| metrics.wal_fsync.as_ref()),
            store_commit: latency(|metrics| metrics.backend_commit.as_ref()),
            clock: self
                .peers
                .member_clock(listed)
                .or_else(|| details.map(|details| details.clock.clone()))
                .unwrap_or_default(),
            listeners: Vec::new(),
        }
    }

    /// The peer port on the machine that the member is declared on, if only that one answers for it.
    fn find_own_peer_url(&self, id: &str, listed: &ListedMember) -> Option<String> {
        // A request to an address that is gone can end with the deadline before its connection attempt does.
        let is_silent = self.peers.are_silent(&listed.peer_urls);
        if !is_silent && self.peers.connection_troubles(listed).len() < listed.peer_urls.len() {
            return None;
        }
        let declared = self.etcd.find_declared_address(&listed.name);
        let presumed = declared.as_ref().and_then(presume_peer_address).map(|address| address.url());
        let known = self.etcd.connection.list_known_peers().flat_map(|peers| peers.members.values());
        let in_settings =
            known.filter(|peer| peer.name == listed.name).flat_map(|peer| peer.peer_urls.clone());
        presumed.into_iter().chain(in_settings).find(|url| self.peers.has_member(url, self.main, id))
    }

    /// `tried`: the status of the member's client URL.
    fn explain_silence(
        &self,
        listed: &ListedMember,
        peer_troubles: &BTreeMap<String, Trouble>,
        tried: Option<&Arc<MemberStatus>>,
    ) -> Trouble {
        let Some(status) = tried else {
            return Trouble::new(TroubleKind::NoAddress, "it advertises no client URL to try");
        };
        let url = status.address.url();
        let is_listed = status.is_listed_address(listed);
        let is_everyones = self.list.values().filter(|member| status.is_listed_address(member)).count() > 1;
        let says_nothing = status
            .answer
            .as_ref()
            .map_or_else(|trouble| trouble.kind.proves_down() || is_everyones, |_| is_listed);
        if says_nothing && leads_to_other_machine(&status.address, listed) {
            // A peer port that refuses connections shows that the member does not run.
            let refusal = |url| peer_troubles.get(url).filter(|trouble| trouble.kind.proves_down());
            if let Some(refusals) = listed.peer_urls.iter().map(refusal).collect::<Option<Vec<_>>>() {
                return status.answer.as_ref().err().unwrap_or(refusals[0]).clone();
            }
            let detail = match is_listed {
                true => format!(
                    "it advertises {url}, an address of this machine, which says nothing about the member: give the \
                     address of its own machine as an endpoint"
                ),
                false => {
                    format!("nothing listens on {url} of this machine: a tunnel or the member has stopped")
                }
            };
            return Trouble::new(TroubleKind::AddressUnknown, detail);
        }
        match &status.answer {
            Err(trouble) => trouble.clone(),
            Ok(_) if self.shared.contains(&status.address) => Trouble::new(
                TroubleKind::AddressUnknown,
                "its client URL leads to several members: give its own address as an endpoint",
            ),
            Ok(_) if status.is_in_cluster(self.main) => {
                Trouble::new(TroubleKind::WrongService, "another member answers on its client URL")
            }
            Ok(_) => Trouble::new(
                TroubleKind::WrongService,
                "a member of another cluster answers on its client URL",
            ),
        }
    }

    fn sync_latency(
        &self,
        id: &str,
        details: &MemberDetails,
        select: window::SelectHistogram,
    ) -> Observed<SyncLatency> {
        let earlier = self.earlier_metrics(details, id);
        details.metrics.and_then(|now| window::sync_latency(now, earlier.as_ref(), select))
    }

    /// Earlier metrics of the same process: the first of this run's two readings, else those of the last run.
    fn earlier_metrics<'m>(
        &'m self,
        details: &'m MemberDetails,
        id: &str,
    ) -> Option<window::EarlierMetrics<'m>> {
        let last = self.last.and_then(|last| last.etcd_metrics.get(id));
        window::EarlierMetrics::choose(details.metrics.known()?, details.earlier.as_ref(), last)
    }

    pub(super) fn to_etcd_member(&self, status: &MemberStatus) -> EtcdMember {
        let id = status.answer.as_ref().map(|answer| answer.member_id.clone()).unwrap_or_default();
        let listed = self.find_listed_member(status);
        let unasked = MemberDetails::default();
        let details = self.details.get(&status.address.url()).unwrap_or(&unasked);
        EtcdMember {
            name: listed.map(|member| member.name.clone()).unwrap_or_default(),
            endpoint: status.address.url(),
            status: Observed::from_result(status.answer.clone()),
            status_again: details.status_again.clone(),
            http_version: details.versions.clone(),
            window: details
                .metrics
                .map(|now| window::build_window(now, self.earlier_metrics(details, &id).as_ref())),
            longer_windows: details.metrics.known().map_or_else(Vec::new, |now| {
                let earlier = self
                    .beginnings
                    .iter()
                    .map(|sample| sample.and_then(|sample| sample.etcd_metrics.get(&id)));
                earlier.map(|then| window::build_longer_window(now, then)).collect()
            }),
            metrics: details.metrics.clone(),
            vars: details.vars.clone(),
            peer: match listed {
                Some(listed) => self.peers.member_view(listed),
                None => Observed::unknown(Reason::nobody_to_ask(
                    "no member of the cluster is known at this address",
                )),
            },
            id,
        }
    }

    /// The member that answers at this address, else the one that is listed with it.
    fn find_listed_member(&self, status: &MemberStatus) -> Option<&ListedMember> {
        match &status.answer {
            Ok(answer) => self.list.get(&answer.member_id).filter(|_| status.is_in_cluster(self.main)),
            Err(_) => self.list.values().find(|listed| {
                status.is_listed_address(listed)
                    || self.etcd.find_declared_address(&listed.name).as_ref() == Some(&status.address)
            }),
        }
    }
}

impl MemberStatus {
    pub(super) fn is_in_cluster(&self, id: Option<&str>) -> bool {
        self.answer.as_ref().is_ok_and(|answer| Some(answer.cluster_id.as_str()) == id)
    }

    pub(super) fn is_listed_address(&self, listed: &ListedMember) -> bool {
        let addresses = listed.client_urls.iter().map(|url| Address::parse(url, self.address.tls, 2379));
        addresses.flatten().any(|address| address == self.address)
    }
}

/// Whether the client address leads to this machine, while the member may run on another one: etcd advertises localhost by
/// default.
fn leads_to_other_machine(client: &Address, listed: &ListedMember) -> bool {
    let is_elsewhere = |url: &String| Address::parse(url, false, 2380).is_ok_and(|peer| !peer.is_loopback());
    (client.is_loopback() || client.is_unspecified()) && listed.peer_urls.iter().any(is_elsewhere)
}

fn member_role(id: &str, listed: &ListedMember, status: Option<&EtcdStatus>) -> Role {
    match status {
        _ if !listed.voter => Role::Learner,
        None => Role::Unknown,
        Some(status) => match status.leader.as_deref() {
            Some(leader) if leader == id => Role::Leader,
            Some(_) => Role::Follower,
            None => Role::Leaderless,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What a refused connection to `client` proves about the member with this peer URL.
    fn explain_refusal(client: &str, peer: &str, peer_trouble: Option<TroubleKind>) -> TroubleKind {
        let refused = Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port");
        let address = Address::parse(client, false, 2379).expect("an address");
        let status = Arc::new(MemberStatus::failed(address, EndpointOrigin::Discovered, refused, 1.0));
        let listed = ListedMember {
            client_urls: vec![client.to_owned()],
            peer_urls: vec![peer.to_owned()],
            ..ListedMember::default()
        };
        let peer_troubles = peer_trouble.map(|kind| (peer.to_owned(), Trouble::new(kind, "in a test")));
        let merger = MemberMerger {
            etcd: &super::super::open_sample(),
            statuses: &[],
            details: &BTreeMap::new(),
            peers: &PeerResponses::default(),
            shared: &SharedAddresses::default(),
            list: &ListedMembers::new(),
            main: None,
            last: None,
            beginnings: Vec::new(),
        };
        merger.explain_silence(&listed, &peer_troubles.into_iter().collect(), Some(&status)).kind
    }

    #[test]
    fn an_advertised_address_of_this_machine_proves_nothing_about_another() {
        use TroubleKind::{AddressUnknown, ConnectTimeout, ConnectionRefused};
        let (local, remote) = ("http://localhost:2379", "http://10.0.0.2:2380");
        assert_eq!(explain_refusal(local, remote, None), AddressUnknown);
        assert_eq!(explain_refusal(local, remote, Some(ConnectTimeout)), AddressUnknown);
        assert_eq!(explain_refusal("http://0.0.0.0:2379", remote, None), AddressUnknown);
        assert_eq!(explain_refusal(local, remote, Some(ConnectionRefused)), ConnectionRefused);
        assert_eq!(explain_refusal(local, "http://127.0.0.1:2380", None), ConnectionRefused);
        assert_eq!(explain_refusal("http://10.0.0.2:2379", remote, None), ConnectionRefused);
    }
}
