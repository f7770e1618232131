//! Which findings explain a cluster that serves badly, and in which order.

use crate::checks::{Concern, find_check, find_concern};
use crate::finding::Severity;

/// A cause comes before what follows from it. commit-latency is left out: slow-requests has the same for the window. So is
/// linearizable-read, which times one request, with the way from quorate to the member.
pub(super) const ORDER: &[&str] = &[
    "start-failure",
    "split-brain",
    "duplicate-identity",
    "quorum-lost",
    "autopurge",
    "disk-use",
    "disk-space",
    "process-limits",
    "restarts",
    "client-load",
    "data-growth",
    "alarms",
    "compaction",
    "db-quota",
    "peer-links",
    "election-causes",
    "stalls",
    "advertised-urls",
    "peer-urls",
    "membership-drift",
    "gossip-membership",
    "data-divergence",
    "revision-divergence",
    "memory-use",
    "jvm",
    "memory",
    "file-descriptors",
    "client-connections",
    "large-nodes",
    "write-load",
    "shared-disk",
    "wal-fsync",
    "slow-requests",
    "backend-commit",
    "log-store",
    "peer-network",
    "clock-skew",
    "rpc-limits",
    "watchers",
    "leases",
    "store-size",
    "fragmentation",
    "db-size-spread",
    "restore-window",
    "raft-saturation",
    "zxid-rollover",
    "quorum-margin",
    "leader-agreement",
    "learner-stuck",
    "failed-requests",
    "repeated-errors",
    "server-errors",
    "client-sessions",
    "raft-lag",
    "heartbeats",
    "leader-churn",
    "election-time",
    "proposals",
];

/// They report a symptom of speed, size or elections.
pub(super) const SYMPTOMS: &[&str] = &[
    "commit-latency",
    "db-quota",
    "disk-space",
    "election-time",
    "file-descriptors",
    "heartbeats",
    "leader-churn",
    "memory",
    "proposals",
    "raft-saturation",
    "store-size",
    "wal-fsync",
];

/// The place of a failing finding among the likely causes, the lowest first; `None` for a risk that explains nothing now.
pub fn rank_cause(slug: &str, severity: Severity) -> Option<usize> {
    let listed = ORDER.iter().position(|own| *own == slug).filter(|_| severity >= Severity::Warning);
    let is_urgent = || {
        severity == Severity::Critical && find_check(slug).map(find_concern) == Some(Concern::Availability)
    };
    listed.or_else(|| is_urgent().then_some(ORDER.len()))
}

/// Whether a failing check explains something, given the other causes. Healthy clusters have these faults too.
pub fn has_effect(slug: &str, causes: &[&str]) -> bool {
    slug != "autopurge" || causes.iter().any(|cause| matches!(*cause, "disk-space" | "data-growth"))
}

/// Whether a check should send its user to `diagnose`.
pub fn is_explained_by_diagnosis(slug: &str) -> bool {
    SYMPTOMS.contains(&slug)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_a_check() {
        assert_eq!(ORDER.iter().chain(SYMPTOMS).find(|slug| find_check(slug).is_none()), None);
    }

    #[test]
    fn risks_are_no_causes() {
        assert_eq!(rank_cause("client-tls", Severity::Critical), None);
        assert_eq!(rank_cause("single-voter", Severity::Warning), None);
        assert_eq!(rank_cause("stalls", Severity::Info), None);
        assert_eq!(rank_cause("linearizable-read", Severity::Warning), None);
        assert!(rank_cause("stalls", Severity::Warning) < rank_cause("leader-churn", Severity::Warning));
        assert!(rank_cause("certificate-expiry", Severity::Critical).is_some());
    }
}
