//! Gossip keys, compared without being kept.

use super::merge::{Responses, first_known};
use super::query::MemberStatus;
use crate::facts::{GossipKeys, Observed};
use std::collections::BTreeSet;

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
