//! Gossip keys, compared without being kept.

use super::agent::Agent;
use super::response::MemberStatus;
use super::responses::{Responses, first_known};
use super::shared_queries::{SharedQueries, list_pool};
use crate::facts::{GossipKeys, GossipServer, Observed};
use crate::value::version_numbers;
use std::collections::BTreeSet;

/// Which server the query for the keys could crash. It goes to every agent of the pool, and serf has two bugs:
///
/// - Before 0.9.8, an agent crashes if its keys do not fit into one answer (serf pull request 649; seen with Consul 1.7.3 and
///   26 keys).
/// - An agent that starts can get the query before `serf.Create` has set its `memberlist` (seen with Consul 1.14.11). A
///   server that is down may start at any time, and so may a client agent, which quorate does not ask.
pub(super) async fn find_crash_risk(status: &MemberStatus, shared: &SharedQueries) -> Option<&'static str> {
    let own = status.agent.iter().map(|agent| &agent.config.version);
    let others = status.gossip.iter().flatten().filter(|server| server.status == GossipServer::ALIVE);
    if own.chain(others.map(|server| &server.version)).any(|version| is_too_old(version)) {
        Some("Consul before 1.13")
    } else if may_have_clients(status) {
        Some("a client agent that starts")
    } else if !shared.is_pool_running(status).await {
        Some("a server that starts, and not all servers answer")
    } else {
        None
    }
}

/// The list of members has only the nodes that the token may read, but the agent counts all.
fn may_have_clients(status: &MemberStatus) -> bool {
    let agents = status.agent.as_ref().ok().and_then(Agent::count_gossip_members);
    agents.is_none_or(|agents| agents > list_pool(status).len())
}

fn is_too_old(version: &str) -> bool {
    version_numbers(version) < vec![1, 13]
}

/// The keys of the largest gossip pool; empty if no server encrypts.
pub(super) fn merge_keyring(responses: &Responses) -> Observed<Vec<GossipKeys>> {
    let reported: Vec<_> =
        responses.details.values().filter_map(|details| details.keyring.as_ref()).collect();
    if reported.is_empty() && responses.statuses.iter().any(|status| status.gossips_in_plaintext()) {
        return Observed::Known(Vec::new());
    }
    let nodes = |pools: &Vec<GossipKeys>| pools.iter().map(|pool| pool.nodes).max();
    let largest = reported.iter().filter_map(|reported| reported.known()).max_by_key(|pools| nodes(pools));
    match largest {
        Some(pools) => Observed::Known(pools.clone()),
        None => first_known(reported.into_iter().cloned()),
    }
}

/// The keys of this server's pool as numbers: equal keys have the same number on all servers.
pub(super) fn number_keys(status: &MemberStatus, responses: &Responses) -> Vec<usize> {
    let all: BTreeSet<&String> =
        responses.details.values().flat_map(|details| &details.gossip_keys).collect();
    let details = responses
        .statuses
        .iter()
        .filter(|other| other.address == status.address || other.has_in_gossip(status))
        .filter_map(|other| responses.details.get(&other.address.url()));
    let keys: BTreeSet<&String> = details.flat_map(|details| &details.gossip_keys).collect();
    all.iter().enumerate().filter(|(_, key)| keys.contains(*key)).map(|(number, _)| number).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_or_unknown_version_is_not_asked_for_its_keys() {
        assert!(["1.7.3", "1.12.0", ""].into_iter().all(is_too_old));
        assert!(!["1.13.0", "1.14.11", "1.22.1+ent", "2.0.0"].into_iter().any(is_too_old));
    }
}
