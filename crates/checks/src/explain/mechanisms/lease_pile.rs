//! Clients take a new lease, token or session for each piece of work.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::growth;
use crate::facts::BackendKind;
use crate::facts::activity::{Counter, Gauge};

const MANY_LEASES: f64 = 10_000.0;
/// Each end is a write.
const MANY_EXPIRIES: f64 = 200.0;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let expiries = evidence
        .activity
        .find_highest(|usage| usage.rate(Counter::Expiries))
        .filter(|rate| *rate >= MANY_EXPIRIES);
    let level = evidence.find_highest(Gauge::Sessions).unwrap_or_default();
    let is_pile = evidence.find_harm(HarmKind::Leases).is_some();
    let is_growing = evidence.sum_rates(Counter::Grants) > 0.0
        && growth::find_pile(Gauge::Sessions, evidence).is_some_and(|(_, _, more)| more >= 1.0);
    let is_large =
        level >= MANY_LEASES && (is_growing || evidence.find_harm(HarmKind::SlowTakeover).is_some());
    if !is_pile && expiries.is_none() && !is_large {
        return None;
    }
    let mount = evidence.find_largest_part(Counter::Grants);
    let (noun, aid, fix) = match evidence.backend {
        BackendKind::Vault => (
            "token or lease",
            "Find the client in the audit log, and make it keep and renew its token. Shorten the TTL of that role.",
            "Use batch tokens for short jobs, or a Vault agent that caches.",
        ),
        BackendKind::Etcd => (
            "lease",
            "Find the client in `quorate diagnose -v`, and stop it: its leases then run out.",
            "Share one lease among many keys, and revoke it when the work is done.",
        ),
        BackendKind::Zookeeper | BackendKind::Consul => (
            "session",
            "Find the client in `quorate diagnose -v`, and stop it: its sessions then run out.",
            "Share one session, and close it when the work is done.",
        ),
    };
    let place = mount.map(|mount| format!(" from {mount}")).unwrap_or_default();
    let explanation =
        Explanation::new("lease-pile", format!("a client takes a new {noun}{place} for each piece of work"))
            .about(mount)
            .because(mount.map(|mount| {
                format!(
                    "{mount} has most of the {:.0} new ones in a second.",
                    evidence.sum_rates(Counter::Grants)
                )
            }))
            .because(
                expiries.map(|rate| format!("{rate:.0} of them end each second, and each end is a write.")),
            )
            .because("Each takes memory until it ends, and a new leader has to load them all.".to_owned())
            .explaining_all([
                (HarmKind::Leases, 1.0),
                (HarmKind::Slow, if expiries.is_some() { 0.7 } else { 0.35 }),
                (HarmKind::SlowTakeover, 0.8),
            ])
            .explaining_all([(HarmKind::Memory, 0.5), (HarmKind::Growth, 0.6)])
            .absorbing(&["client-load", "leases", "lease-count", "write-load"]);
    Some(explanation.advising(aid, fix, "Their number stops growing when that client stops."))
}
