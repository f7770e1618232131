//! Servers that wait for the first leader of a new cluster.

use super::response::MemberStatus;
use super::responses::Responses;
use crate::address::Address;
use crate::backend::last_run::LastRun;
use crate::facts::{EndpointOrigin, FormingCluster, GossipServer, MembershipSource};
use std::collections::BTreeSet;
use std::rc::Rc;

/// `None` if a server has a raft configuration, or no server answers.
pub(super) fn describe_forming_cluster(
    responses: &Responses,
    last: Option<&LastRun>,
) -> Option<FormingCluster> {
    let statuses = &responses.statuses;
    let mut waiting: Vec<&MemberStatus> =
        statuses.iter().map(Rc::as_ref).filter(|status| status.has_never_joined()).collect();
    // A server answers under its name and under its address. Copies of a machine have one id.
    let mut known = BTreeSet::new();
    waiting.retain(|status| {
        status.rpc_address().is_none_or(|address| known.insert((status.node_id(), address)))
    });
    if waiting.is_empty() || statuses.iter().any(|status| status.is_consul && !status.has_never_joined()) {
        return None;
    }
    let settings =
        waiting.iter().filter_map(|status| status.agent.as_ref().ok()).map(|agent| agent.settings());
    let gossip = waiting.iter().flat_map(|status| alive_servers(status)).filter_map(|server| server.expect);
    let expected: BTreeSet<u64> = settings
        .map(|settings| settings.bootstrap_expect)
        .chain(gossip)
        .filter(|expected| *expected > 0)
        .collect();
    let seen = waiting.iter().map(|status| alive_servers(status).count().max(1)).max().unwrap_or(1);
    Some(FormingCluster {
        answering: waiting.len(),
        unseen: count_unseen(statuses, &waiting, seen, expected.first().copied()),
        expected: expected.into_iter().collect(),
        seen,
        unjoined: list_unjoined(responses, &waiting),
        had_cluster_at: last.and_then(LastRun::membership_source).and_then(|source| match source {
            MembershipSource::Remembered { seen_at } => Some(seen_at),
            MembershipSource::Cluster | MembershipSource::Declared | MembershipSource::Given => None,
        }),
    })
}

/// Where a server that has no cluster yet looks for one, with its own RPC port. Queries of a cloud are left out.
pub(super) fn list_join_addresses(status: &MemberStatus) -> Vec<Address> {
    let Some(agent) = status.agent.as_ref().ok().filter(|_| status.has_never_joined()) else {
        return Vec::new();
    };
    let settings = agent.settings();
    let Ok(own) = Address::parse(&settings.rpc_advertised, false, 8300) else { return Vec::new() };
    let joins = settings.joins.iter().filter_map(|text| Address::parse(text, false, 8301).ok());
    joins
        .filter(|address| !address.is_loopback())
        .map(|address| Address { port: own.port, ..address })
        .collect()
}

fn list_unjoined(responses: &Responses, waiting: &[&MemberStatus]) -> Vec<String> {
    let is_joined = |socket: &String| {
        waiting.iter().any(|status| {
            status.rpc_address().as_ref() == Some(socket)
                || alive_servers(status).any(|server| server.address == *socket)
        })
    };
    let sockets = responses.rpc_ports.values().filter_map(|port| Some(port.socket?.to_string()));
    sockets.filter(|socket| !is_joined(socket)).collect::<BTreeSet<_>>().into_iter().collect()
}

fn alive_servers(status: &MemberStatus) -> impl Iterator<Item = &GossipServer> {
    status.gossip.iter().flatten().filter(|server| server.status == GossipServer::ALIVE)
}

/// Servers that did not answer and may have a cluster without these: at the addresses that the user gave, and in gossip if it has
/// enough servers for a cluster.
fn count_unseen(
    statuses: &[Rc<MemberStatus>],
    waiting: &[&MemberStatus],
    seen: usize,
    expected: Option<u64>,
) -> usize {
    let given = statuses.iter().filter(|status| {
        let trouble = status.agent.as_ref().err();
        status.origin == EndpointOrigin::Given && trouble.is_some_and(|trouble| !trouble.kind.proves_down())
    });
    let enough = expected.is_some_and(|expected| seen as u64 >= expected);
    let unasked: BTreeSet<&str> = waiting
        .iter()
        .filter(|_| enough)
        .flat_map(|status| alive_servers(status))
        .filter(|server| !waiting.iter().any(|status| status.node_id() == Some(server.id.as_str())))
        .map(|server| server.address.as_str())
        .collect();
    given.count().max(unasked.len())
}
