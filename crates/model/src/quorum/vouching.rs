//! Members that this machine cannot reach, or that fail its read, are judged by what their peers report.

use super::{agreed_leader, have_quorum};
use crate::facts::{
    CommonFacts, ConsulFacts, EtcdFacts, Facts, Member, NativeFacts, QuorumRead, ReasonKind, Role, Trouble,
    TroubleKind, VaultFacts, ZookeeperFacts,
};
use crate::profile::ClientProtocol;

/// A read that was given up sooner may only have been slow: this is the default election timeout of etcd.
const FAILED_AFTER_MS: f64 = 1000.0;

/// For reports only. A plan must see a member itself before it relies on it: such a report can be some seconds old.
pub fn mark_vouched_members(facts: &mut Facts) {
    let common = &facts.common;
    let relayed = || common.find_member(common.relayed_leader.as_deref()?);
    let Some(witness) = common.reachable_members().find(|member| has_served(member)).or_else(relayed) else {
        return;
    };
    let leader = agreed_leader(common);
    let leader = leader.as_deref();
    let ask_peers = |member: &Member| match &facts.native {
        // The read went through the leader.
        _ if leader == Some(&member.id) => Some(true),
        NativeFacts::Etcd(etcd) => ask_etcd(etcd, common, member, witness, leader),
        NativeFacts::Zookeeper(zookeeper) => ask_zookeeper(zookeeper, common, member, leader),
        NativeFacts::Consul(ConsulFacts { health, .. }) | NativeFacts::Vault(VaultFacts { health, .. }) => {
            let server = health.known()?.servers.get(&member.id)?;
            Some(server.healthy && server.voter == member.voter)
        }
    };
    let reports: Vec<Option<Option<bool>>> =
        common.members.iter().map(|member| is_hidden(common, member).then(|| ask_peers(member))).collect();
    // Only autopilot judges a member that answers: the other systems report no more than its connections.
    let is_unhealthy = |member: &Member| match &facts.native {
        NativeFacts::Consul(consul) if leader != Some(&member.id) => {
            let server = consul.health.known().and_then(|health| health.servers.get(&member.id));
            server.is_some_and(|server| !server.healthy) || has_lost_leader_in_gossip(member)
        }
        _ => false,
    };
    // There, another server may have served its read.
    let is_behind_balancer = |member: &Member| {
        member.voter
            && member.reachable
            && member.endpoint.as_ref().is_some_and(|url| common.is_shared_endpoint(url))
    };
    let failing: Vec<bool> = common
        .members
        .iter()
        .map(|member| {
            (fails_read_alone(common, member) || is_behind_balancer(member)) && is_unhealthy(member)
        })
        .collect();
    // Then some voter serves that cannot be reached, and silence says nothing about any of them.
    let is_partly_blind = !have_quorum(common, common.reachable_members());
    for ((member, report), is_failing) in facts.common.members.iter_mut().zip(reports).zip(failing) {
        member.fails_clients = is_failing;
        member.is_vouched_for = report == Some(Some(true));
        member.is_unjudged = report == Some(None) && is_partly_blind;
    }
}

fn has_served(member: &Member) -> bool {
    matches!(member.quorum_read.known(), Some(QuorumRead::Served { .. }))
}

/// Autopilot can miss that: it sees only whether the leader hears of the server (agent/structs/errors.go, ErrLeaderNotTracked).
fn has_lost_leader_in_gossip(member: &Member) -> bool {
    matches!(member.quorum_read.known(), Some(QuorumRead::Failed { why, .. }) if why.is(ReasonKind::UntrackedLeader))
}

/// Whether this voter fails a quorum read that another member serves.
pub fn fails_read_alone(facts: &CommonFacts, member: &Member) -> bool {
    let Some(QuorumRead::Failed { after_ms, refused, .. }) = member.quorum_read.known() else { return false };
    member.voter
        && member.reachable
        && (*refused || *after_ms >= FAILED_AFTER_MS)
        && (facts.relayed_leader.is_some() || facts.members.iter().any(has_served))
}

/// Its machine has shown that it does not run. That settles what its address could not.
pub fn mark_stopped_member(facts: &mut CommonFacts, name: &str) {
    for member in facts.members.iter_mut().filter(|member| member.name == name) {
        let is_unsettled = !member.reachable && !member.is_vouched_for && member.leader.known().is_none();
        if let Some(trouble) =
            member.trouble.as_mut().filter(|trouble| is_unsettled && trouble.kind.means_out_of_reach())
        {
            *trouble = Trouble::new(TroubleKind::ConnectionRefused, "its machine shows that it does not run");
            member.is_unjudged = false;
        }
    }
}

/// Nothing came from the member itself: no refusal, no silence after a connection, and no bad certificate.
fn is_hidden(common: &CommonFacts, member: &Member) -> bool {
    // If TLS has worked nowhere, we lack the CA or a certificate.
    let has_tls = |url: &str| ["https://", "unixs://"].iter().any(|scheme| url.starts_with(scheme));
    let mut answered = common.endpoints.iter().filter(|endpoint| endpoint.reach.is_answered());
    let lacks_files = common.backend.profile().client.protocol == ClientProtocol::Http
        && !answered.any(|endpoint| has_tls(&endpoint.url));
    let is_ours = |kind: TroubleKind| {
        matches!(kind, TroubleKind::AddressUnknown | TroubleKind::DnsFailure)
            || kind.means_out_of_reach()
            || lacks_files && matches!(kind, TroubleKind::WrongCa | TroubleKind::ClientCertificate)
    };
    !member.reachable
        && member.started
        && !member.id.is_empty()
        && member.other_cluster_id.is_none()
        && member.trouble.as_ref().is_some_and(|trouble| is_ours(trouble.kind))
}

/// `None` if no peer can tell.
fn ask_etcd(
    etcd: &EtcdFacts,
    common: &CommonFacts,
    member: &Member,
    witness: &Member,
    leader: Option<&str>,
) -> Option<bool> {
    if let Some(serves) = etcd.serves_unseen.get(&member.id) {
        return Some(*serves);
    }
    let find_metrics = |id: &str| etcd.members.iter().find(|native| native.id == id)?.metrics.known();
    let (source, metrics) =
        leader.into_iter().chain([witness.id.as_str()]).find_map(|id| Some((id, find_metrics(id)?)))?;
    let is_active = |peer: &Member| metrics.active_peers.get(&peer.id).is_some_and(|streams| *streams > 0.0);
    if !is_active(member) {
        // A member that cannot dial counts no peer as active, and serves over the connections that its peers open.
        let counted = common.voters().filter(|voter| voter.id == source || is_active(voter));
        return have_quorum(common, counted).then_some(false);
    }
    // Followers send each other nothing, and a stream outlasts a machine that has lost power.
    metrics.heard_from.as_ref().map(|heard| heard.contains(&member.id))
}

/// `None` if no peer can tell.
fn ask_zookeeper(
    zookeeper: &ZookeeperFacts,
    common: &CommonFacts,
    member: &Member,
    leader: Option<&str>,
) -> Option<bool> {
    let is_down = |voter: &Member| voter.trouble.as_ref().is_some_and(|trouble| trouble.kind.proves_down());
    let may_run = || common.voters().filter(|voter| !is_down(voter));
    // Only a server that takes part opens sessions.
    let has_session = common.endpoints.iter().any(|endpoint| endpoint.shared_by.contains(&member.id));
    let is_needed = have_quorum(common, may_run())
        && !have_quorum(common, may_run().filter(|voter| voter.id != member.id));
    if has_session || is_needed {
        return Some(true);
    }
    // The leader only counts its followers, so it speaks for all that may run, or for none.
    let ask_leader = || {
        let leader = common.find_member(leader?).filter(|leader| leader.role == Role::Leader)?;
        Some(zookeeper.members.iter().find(|native| native.id == leader.id)?.metric("synced_followers")?
            as usize)
    };
    let synced = ask_leader().or(zookeeper.relayed_followers).filter(|_| member.voter)?;
    Some(synced + 1 == may_run().count())
}
