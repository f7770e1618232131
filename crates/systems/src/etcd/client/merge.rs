//! Merges the responses of all addresses into the facts of one cluster. Reports that differ are all kept, as views.

use super::discover::presume_peer_address;
use super::last_run::{build_last_run, remembered_revision};
use super::listeners::{self, MemberListeners};
use super::peer_port::{PeerResponse, PeerResponses};
use super::response::{MemberDetails, MemberStatus};
use super::shared_address::{SharedAddresses, drop_foreign_answers};
use super::{Etcd, auth, window};
use crate::backend::ObserveOptions;
use crate::backend::connection::{published_id, rank_cluster_ids};
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::backend::samples::Sample;
use crate::facts::*;
use crate::transport::address::Address;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Responses {
    pub(super) serves_unseen: BTreeMap<String, bool>,
    pub(super) statuses: Vec<Arc<MemberStatus>>,
    pub(super) details: Vec<MemberDetails>,
    pub(super) listeners: Vec<MemberListeners>,
    pub(super) auth: Vec<Observed<bool>>,
    pub(super) peers: Vec<PeerResponse>,
    /// `None` if hashes were not requested.
    pub(super) hashes: Option<Observed<HashComparison>>,
    pub(super) kubernetes: Observed<KubernetesStore>,
}

const NO_ANSWER: &str = "the member did not answer";

pub(super) fn merge_facts(
    etcd: &Etcd,
    options: &ObserveOptions,
    responses: Responses,
    last: Option<LastRun>,
    duration_ms: f64,
) -> Facts {
    let mut statuses = responses.statuses;
    statuses.sort_by_key(|status| etcd.connection.address_order(&status.address));
    let mut details = responses.details.into_iter().map(|details| (details.url.clone(), details)).collect();
    let peers = PeerResponses::new(responses.peers);
    add_cluster_ids(&mut statuses, &peers);
    let shared = SharedAddresses::find(&statuses, &details);
    drop_foreign_answers(&statuses, &mut details);
    shared.prefer_direct_addresses(&mut statuses, &mut details);
    let mut cluster_ids = rank_reported_clusters(&statuses);
    if cluster_ids.is_empty() {
        cluster_ids = rank_cluster_ids(peers.member_lists().map(|(id, _)| id.clone()));
    }
    let main = cluster_ids.first().cloned();
    let (list, membership) = choose_membership(etcd, &statuses, &peers, main.as_deref(), last.as_ref());
    let merger = MemberMerger {
        etcd,
        statuses: &statuses,
        details: &details,
        peers: &peers,
        shared: &shared,
        list: &list,
        main: main.as_deref(),
        last: last.as_ref(),
        beginnings: etcd.connection.list_window_beginnings(options, last.as_ref()),
    };
    let mut natives: Vec<EtcdMember> = statuses.iter().map(|status| merger.to_etcd_member(status)).collect();
    let endpoints: Vec<Endpoint> = statuses.iter().map(|status| to_endpoint(status, &shared)).collect();
    let unlisted = merger.merge_unlisted(&natives, &endpoints);
    // An unlisted server may have the id of a member: what it reports is not the member's.
    let is_unlisted = |url: &String| unlisted.iter().any(|server| server.endpoint.as_ref() == Some(url));
    let own: Vec<&EtcdMember> = natives.iter().filter(|native| !is_unlisted(&native.endpoint)).collect();
    let mut common = CommonFacts {
        endpoints,
        members: list.iter().map(|(id, listed)| merger.merge_member(id, listed)).collect(),
        views: membership_views(&statuses, &own).into_iter().chain(peers.membership_views(&list)).collect(),
        unlisted,
        cluster_ids,
        ..etcd.connection.common_facts(membership)
    };
    peers.mark_reachable(&mut common);
    let remembered = last.as_ref().and_then(|last| remembered_revision(last, main.as_deref()));
    if let Some(main) = main {
        let run = build_last_run(options, &list, &own, main, last.as_ref());
        etcd.connection.save_last_run(options, run, last);
    }
    listeners::add_listeners(responses.listeners, &mut common, &mut natives, options.now);
    common.members.iter_mut().for_each(|member| shared.drop_shared_listeners(member));
    let native = EtcdFacts {
        auth_enabled: auth::merge_auth_enabled(&responses.auth, &statuses),
        // A login also fails without a quorum, whatever the password.
        login_refused: statuses.iter().find_map(|status| {
            let why = status.login_refused.as_ref()?;
            (auth::is_login_refusal(why) && !super::recovery::is_login_without_quorum(why))
                .then(|| why.to_string())
        }),
        kubernetes: responses.kubernetes,
        hashes: responses.hashes.unwrap_or_else(|| Observed::unknown(ASKED_ONLY_BY_DEEP)),
        remembered,
        serves_unseen: responses.serves_unseen,
        members: natives,
    };
    etcd.connection.assemble_facts(options, duration_ms, common, NativeFacts::Etcd(native))
}

/// Ids of the clusters that answered: those at the given endpoints first, then the one with most members. An address in
/// a member list may by now belong to another cluster, which was not meant.
pub(super) fn rank_reported_clusters(statuses: &[Arc<MemberStatus>]) -> Vec<String> {
    let rank = |origin| {
        let answers = statuses.iter().filter(|status| status.origin == origin);
        let ids = answers.filter_map(|status| Some(status.answer.as_ref().ok()?.cluster_id.clone()));
        rank_cluster_ids(ids.filter(|id| !id.is_empty()))
    };
    let mut ranked = rank(EndpointOrigin::Given);
    let mut others = rank(EndpointOrigin::Discovered);
    others.retain(|id| !ranked.contains(id));
    ranked.append(&mut others);
    ranked
}

/// A status from open pages lacks the cluster id: it is that of another member, or of a peer port, whose list has this
/// one. Without any, the status could be of any cluster.
fn add_cluster_ids(statuses: &mut [Arc<MemberStatus>], peers: &PeerResponses) {
    let reports = statuses.iter().filter_map(|status| {
        let (Ok(answer), Ok(members)) = (&status.answer, &status.members) else { return None };
        (!answer.cluster_id.is_empty()).then_some((&answer.cluster_id, members))
    });
    let lists: Vec<(String, BTreeSet<String>)> = reports
        .chain(peers.member_lists())
        .map(|(id, members)| (id.clone(), members.keys().cloned().collect()))
        .collect();
    for status in statuses.iter_mut() {
        let (Ok(answer), Some(refused)) = (&status.answer, &status.refused) else { continue };
        let found = lists.iter().find(|(_, members)| members.contains(&answer.member_id));
        let answer = match found {
            Some((id, _)) => Ok(EtcdStatus { cluster_id: id.clone(), ..answer.clone() }),
            None => Err(refused.clone()),
        };
        Arc::make_mut(status).answer = answer;
    }
}

/// The list that most members of the main cluster report.
fn choose_membership(
    etcd: &Etcd,
    statuses: &[Arc<MemberStatus>],
    peers: &PeerResponses,
    main: Option<&str>,
    last: Option<&LastRun>,
) -> (ListedMembers, Observed<MembershipSource>) {
    let reports: Vec<&Result<ListedMembers, Trouble>> =
        statuses.iter().filter(|status| status.is_in_cluster(main)).map(|status| &status.members).collect();
    let mut lists: Vec<&ListedMembers> = reports.iter().filter_map(|report| report.as_ref().ok()).collect();
    if lists.is_empty() {
        lists =
            peers.member_lists().filter(|(id, _)| Some(id.as_str()) == main).map(|(_, list)| list).collect();
    }
    // Of equal ones, the first: given addresses come first.
    let most_common =
        lists.iter().rev().max_by_key(|list| lists.iter().filter(|other| other == list).count());
    if let Some(list) = most_common {
        return ((*list).clone(), Observed::Known(MembershipSource::Cluster));
    }
    if main.is_none()
        && let Some(fallback) = etcd.connection.fallback_membership(last)
    {
        return fallback;
    }
    let why = match reports.iter().find_map(|report| report.as_ref().err()) {
        Some(trouble) => format!("the member list could not be read: {trouble}"),
        None => "no endpoint answered".to_owned(),
    };
    (ListedMembers::new(), Observed::unknown(why))
}

fn to_endpoint(status: &MemberStatus, shared: &SharedAddresses) -> Endpoint {
    let answer = status.answer.as_ref().ok();
    Endpoint {
        url: status.address.url(),
        origin: status.origin,
        reach: Reachability::from_result(&status.answer, status.ms),
        member_id: answer.map(|answer| answer.member_id.clone()),
        cluster_id: answer.map(|answer| answer.cluster_id.clone()),
        shared_by: shared.members_behind(&status.address),
    }
}

pub(super) struct MemberMerger<'a> {
    etcd: &'a Etcd,
    pub(super) statuses: &'a [Arc<MemberStatus>],
    /// By URL of the address.
    details: &'a BTreeMap<String, MemberDetails>,
    peers: &'a PeerResponses,
    shared: &'a SharedAddresses,
    pub(super) list: &'a ListedMembers,
    /// Id of the cluster that most endpoints belong to.
    pub(super) main: Option<&'a str>,
    last: Option<&'a LastRun>,
    beginnings: Vec<Option<&'a Sample>>,
}

impl MemberMerger<'_> {
    fn merge_member(&self, id: &str, listed: &ListedMember) -> Member {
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
        let latency = |select: window::SelectHistogram| {
            details.map_or_else(Observed::default, |d| self.sync_latency(id, d, select))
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
            is_unjudged: false,
            fails_clients: false,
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

    fn to_etcd_member(&self, status: &MemberStatus) -> EtcdMember {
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
                None => Observed::unknown("no member of the cluster is known at this address"),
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

/// The lists that these members report.
fn membership_views(statuses: &[Arc<MemberStatus>], natives: &[&EtcdMember]) -> Vec<MembershipView> {
    let is_theirs = |status: &&Arc<MemberStatus>| {
        let url = status.address.url();
        natives.iter().any(|native| native.endpoint == url)
    };
    let client = statuses.iter().filter(is_theirs).filter_map(|status| {
        let (Ok(answer), Ok(members)) = (&status.answer, &status.members) else { return None };
        Some(MembershipView {
            source: answer.member_id.clone(),
            interface: "client".into(),
            members: members.clone(),
        })
    });
    let raft = natives.iter().filter_map(|native| {
        let ids = native.vars.known()?.progress.keys();
        let members: ListedMembers = ids.map(|id| (id.clone(), ListedMember::default())).collect();
        (!members.is_empty()).then(|| MembershipView {
            source: native.id.clone(),
            interface: "raft".into(),
            members,
        })
    });
    client.chain(raft).collect()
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
