//! The report of a cluster that was not asked, because a file that its connection needs cannot be used.

use super::{ClusterReport, ConfigLocation, FindingReport, QuorumReport};
use crate::checks::ClusterVerdict;
use crate::facts::BackendKind;
use crate::finding::{Severity, Status};
use crate::quorum::QuorumState;

impl ClusterReport {
    pub fn unchecked(
        name: &str,
        backend: BackendKind,
        declared_at: Option<ConfigLocation>,
        why: &str,
        remedy: Option<String>,
    ) -> ClusterReport {
        // As for a cluster that does not answer: alerts on this check see it.
        let finding = FindingReport {
            check: "quorum-lost",
            status: Status::Unknown,
            severity: Some(Severity::Critical),
            basis: None,
            summary: format!("cannot determine: {why}"),
            member: None,
            evidence: Box::default(),
            remedy,
            runbook: None,
            waiver: None,
        };
        ClusterReport {
            name: name.to_owned(),
            backend: backend.name(),
            cluster_id: None,
            verdict: ClusterVerdict::Unknown.name(),
            declared_at,
            quorum: QuorumReport {
                state: QuorumState::Unknown,
                voters: 0,
                needed: 0,
                serving: 0,
                failures_until_stuck: None,
                even: false,
                leader: None,
                why: "no member was asked".to_owned(),
            },
            members: Vec::new(),
            unreachable: Vec::new(),
            findings: vec![finding],
            worst: ClusterVerdict::Unknown,
            restart: None,
        }
    }
}
