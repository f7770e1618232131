//! Member lists, addresses and identities.

mod advertised_urls;
mod baseline_members;
mod bootstrap_expect;
mod duplicate_identity;
mod gossip_membership;
mod membership_drift;
mod peer_urls;
mod recovery_file;
mod shared_endpoint;
mod split_brain;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &membership_drift::CHECK,
    &peer_urls::CHECK,
    &advertised_urls::CHECK,
    &shared_endpoint::CHECK,
    &duplicate_identity::CHECK,
    &split_brain::CHECK,
    &gossip_membership::CHECK,
    &bootstrap_expect::CHECK,
    &recovery_file::CHECK,
    &baseline_members::CHECK,
];
