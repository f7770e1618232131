//! Merges the responses of all addresses into the facts of one cluster. Reports that differ are all kept, as views.

use super::last_run::{build_last_run, remembered_revision};
use super::listeners::{self, MemberListeners};
use super::members::MemberMerger;
use super::peer_port::{PeerResponse, PeerResponses};
use super::response::{MemberDetails, MemberStatus};
use super::shared_address::{SharedAddresses, drop_foreign_answers};
use super::{Etcd, auth};
use crate::backend::ObserveOptions;
use crate::backend::connection::rank_cluster_ids;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::facts::*;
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
        etcd.connection.stage_last_run(run, last);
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
        hashes: responses.hashes.unwrap_or_else(|| Observed::unknown(Reason::needs_deep())),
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
    // In a tie, the first list wins, because given addresses come first.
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
        Some(trouble) => Reason::about("the member list could not be read", trouble),
        None => "no endpoint answered".into(),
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
