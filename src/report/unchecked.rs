//! The report of a cluster that was not asked, such as one whose connection needs a file that cannot be used.

use super::{ClusterReport, ConfigLocation, FindingReport, QuorumReport, Verdicts};
use crate::advice::Advice;
use crate::checks::{ClusterVerdict, Concern};
use crate::config::Config;
use crate::config::values::FailOn;
use crate::failure::Failure;
use crate::finding::{Severity, Status, UNKNOWN_PREFIX};
use crate::quorum::QuorumState;

const NO_BACKEND: &str = "unknown";

impl ClusterReport {
    /// Builds the report for a cluster of the config file that could not be checked.
    pub fn from_failure(name: &str, config: &Config, fail_on: FailOn, failure: &Failure) -> ClusterReport {
        let backend = config.clusters.get(name).map_or(NO_BACKEND, |cluster| cluster.backend.name());
        let remedy = failure
            .hints
            .first()
            .map_or_else(|| "correct that file, or the config file".to_owned(), Advice::to_string);
        let report = ClusterReport::unchecked(name, fail_on, &failure.to_string(), &remedy);
        ClusterReport { backend, declared_at: ConfigLocation::find(config, name), ..report }
    }

    pub(super) fn unchecked(name: &str, fail_on: FailOn, why: &str, remedy: &str) -> ClusterReport {
        // As for a cluster that does not answer: alerts on this check see it.
        let finding = FindingReport {
            check: "quorum-lost",
            concern: Concern::Availability.name(),
            status: Status::Unknown,
            severity: Some(Severity::Critical),
            basis: None,
            summary: format!("{UNKNOWN_PREFIX}{why}"),
            member: None,
            evidence: Box::default(),
            remedy: Some(remedy.to_owned()),
            next: Vec::new(),
            advice: None,
            fix: None,
            reason: Some(why.into()),
            runbook: None,
            waiver: None,
            out_of_sight: false,
        };
        ClusterReport {
            name: name.to_owned(),
            backend: NO_BACKEND,
            cluster_id: None,
            verdict: ClusterVerdict::Unknown.name(),
            verdicts: Verdicts::unknown(),
            fail_on: fail_on.name(),
            configured_fail_on: None,
            last_backup_at: None,
            recovery_point: None,
            last_drill: None,
            declared_at: None,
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
            outcome: ClusterVerdict::Unknown,
            restart: None,
            is_restarting: false,
            diagnosis: None,
        }
    }
}
