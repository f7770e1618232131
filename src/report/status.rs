//! The document of `quorate status` (`quorate.status/v1`): members and quorum, without further checks.

use super::{MemberReport, QuorumReport, UnreachableReport};
use crate::facts::Facts;
use crate::quorum::QuorumState;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// Result of `quorate status`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StatusReport {
    /// `quorate.status/v1`.
    pub schema: &'static str,
    /// When it began, RFC 3339 UTC.
    pub taken_at: String,
    /// How long all clusters together took, in milliseconds.
    pub duration_ms: u64,
    /// One per target.
    pub clusters: Vec<ClusterStatus>,
}

/// One cluster.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ClusterStatus {
    /// Target's name.
    pub name: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: &'static str,
    /// Hex cluster id; `null` if no member reported it.
    pub cluster_id: Option<String>,
    /// Quorum numbers.
    pub quorum: QuorumReport,
    /// The members, sorted by name, then servers that answer but are in no member list (role `unlisted`).
    pub members: Vec<MemberReport>,
    /// Addresses that gave no answer, with their diagnosis.
    pub unreachable: Vec<UnreachableReport>,
}

impl StatusReport {
    pub fn new(taken_at: Timestamp, duration_ms: f64, clusters: Vec<ClusterStatus>) -> Self {
        StatusReport {
            schema: "quorate.status/v1",
            taken_at: super::format_rfc3339(taken_at),
            duration_ms: duration_ms as u64,
            clusters,
        }
    }

    /// 0 if every cluster has a quorum, 2 if one has lost it, 3 if the state of one is unknown.
    pub fn exit_code(&self) -> u8 {
        let any = |state| self.clusters.iter().any(|c| c.quorum.state == state);
        if any(QuorumState::Lost) {
            2
        } else if any(QuorumState::Unknown) {
            3
        } else {
            0
        }
    }
}

impl ClusterStatus {
    pub fn new(facts: &Facts) -> ClusterStatus {
        ClusterStatus {
            name: facts.cluster.clone(),
            backend: facts.common.backend.name(),
            cluster_id: facts.common.cluster_ids.first().cloned(),
            quorum: super::quorum_report(facts),
            members: super::member_reports(facts),
            unreachable: super::unreachable_reports(facts),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::checks::testing::{TestFacts, etcd_cluster};
    use crate::facts::{Trouble, TroubleKind};
    use crate::report::unreachable_reports;

    #[test]
    fn a_member_that_may_run_elsewhere_is_explained_beside_its_address() {
        let mut sample = etcd_cluster(3).stop_member("n2");
        let listed = |sample: &TestFacts| -> Vec<String> {
            unreachable_reports(&sample.0).into_iter().map(|report| report.endpoint).collect()
        };
        assert_eq!(listed(&sample), ["https://10.0.0.2:2379"]);
        sample.member_mut("n2").trouble = Some(Trouble::new(TroubleKind::AddressUnknown, "in a test"));
        assert_eq!(listed(&sample), ["https://10.0.0.2:2379", "n2"]);
        assert_eq!(listed(&etcd_cluster(3).make_unreachable("n2", TroubleKind::AddressUnknown)).len(), 1);
    }
}
