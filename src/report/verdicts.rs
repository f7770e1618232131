//! The verdict of each concern, and the one order in which people get findings.

use super::words::{self, Word};
use super::{ClusterReport, FindingReport, QuorumReport};
use crate::checks::{ClusterVerdict, Concern, combine_results};
use crate::config::values::FailOn;
use crate::finding::{Severity, Status};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Each is `ok`, `warning`, `unknown` or `critical`; `null` if none of its checks has run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Verdicts {
    /// Whether the cluster answers its clients, now and after the next failure.
    #[serde(default, deserialize_with = "words::read_optional_word")]
    serving: Option<Word>,
    /// Whether data can be lost.
    #[serde(default, deserialize_with = "words::read_optional_word")]
    data_safety: Option<Word>,
    /// Whether strangers can get in.
    #[serde(default, deserialize_with = "words::read_optional_word")]
    hardening: Option<Word>,
}

impl Verdicts {
    fn from_fn(judge: impl Fn(Concern) -> Option<ClusterVerdict>) -> Verdicts {
        let [serving, data_safety, hardening] =
            Concern::ALL.map(|concern| judge(concern).map(ClusterVerdict::name));
        Verdicts { serving, data_safety, hardening }
    }

    /// Without a quorum, nobody knows which writes the missing members alone have. A file has no voters.
    pub(super) fn from_findings(
        findings: &[FindingReport],
        quorum: &QuorumReport,
        fail_on: FailOn,
    ) -> Verdicts {
        Verdicts::from_fn(|concern| match judge_findings(findings, fail_on, |own| own == concern)? {
            ClusterVerdict::Ok
                if concern == Concern::Data && quorum.voters > 0 && !quorum.state.is_serving() =>
            {
                Some(ClusterVerdict::Unknown)
            }
            verdict => Some(verdict),
        })
    }

    /// The worst of each.
    pub(super) fn from_clusters(clusters: &[ClusterReport]) -> Verdicts {
        Verdicts::from_fn(|concern| clusters.iter().filter_map(|cluster| cluster.verdicts.get(concern)).max())
    }

    /// Of a cluster that was not asked.
    pub(super) fn unknown() -> Verdicts {
        Verdicts::from_fn(|_| Some(ClusterVerdict::Unknown))
    }

    pub fn get(&self, concern: Concern) -> Option<ClusterVerdict> {
        use ClusterVerdict::{Critical, Ok, Unknown, Warning};
        let word = match concern {
            Concern::Availability => self.serving,
            Concern::Data => self.data_safety,
            Concern::Hardening => self.hardening,
        };
        [Ok, Warning, Unknown, Critical].into_iter().find(|verdict| Some(verdict.name()) == word)
    }

    pub fn get_name(&self, concern: Concern) -> &'static str {
        self.get(concern).map_or("not checked", ClusterVerdict::name)
    }

    /// Such as `serving ok, data safety warning, hardening critical`.
    pub fn describe(&self) -> String {
        Concern::ALL.map(|concern| format!("{} {}", concern.label(), self.get_name(concern))).join(", ")
    }
}

fn judge_findings(
    findings: &[FindingReport],
    fail_on: FailOn,
    counts: impl Fn(Concern) -> bool,
) -> Option<ClusterVerdict> {
    let counted = findings.iter().filter(|finding| counts(finding.find_concern()));
    let results: Vec<_> = counted.map(|finding| (finding.status, finding.severity)).collect();
    (!results.is_empty()).then(|| combine_results(&results, fail_on.severity()))
}

impl ClusterReport {
    pub fn fails_gate(&self) -> bool {
        self.find_fail_on().is_reached_by(self.worst)
    }

    /// Whether the same run would pass with `--only availability`.
    pub fn fails_by_hardening_alone(&self) -> bool {
        let rest =
            judge_findings(&self.findings, self.find_fail_on(), |concern| concern != Concern::Hardening);
        self.fails_gate() && rest.is_some_and(|rest| !self.find_fail_on().is_reached_by(rest))
    }

    /// Failures by concern and severity, then what is unknown, waived, noted or passed.
    pub fn sort_findings(&self) -> Vec<&FindingReport> {
        let mut findings: Vec<&FindingReport> = self.findings.iter().collect();
        findings.sort_by_key(|finding| finding.rank());
        findings
    }
}

impl FindingReport {
    pub fn find_concern(&self) -> Concern {
        Concern::ALL
            .into_iter()
            .find(|concern| concern.name() == self.concern)
            .unwrap_or(Concern::Availability)
    }

    /// The most urgent is the least.
    pub fn rank(&self) -> (Concern, Standing) {
        let standing = Standing::from_finding(self);
        (if standing > Standing::Warning { Concern::Hardening } else { self.find_concern() }, standing)
    }
}

/// Worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    Critical,
    Warning,
    Unknown,
    Waived,
    Info,
    Pass,
}

impl Standing {
    pub const ALL: [Standing; 6] = [
        Standing::Critical,
        Standing::Warning,
        Standing::Unknown,
        Standing::Waived,
        Standing::Info,
        Standing::Pass,
    ];

    pub fn from_finding(finding: &FindingReport) -> Standing {
        match (finding.status, finding.severity) {
            (Status::Fail, Some(Severity::Critical)) => Standing::Critical,
            (Status::Fail, Some(Severity::Warning)) => Standing::Warning,
            (Status::Unknown, _) => Standing::Unknown,
            (Status::Waived, _) => Standing::Waived,
            (Status::Fail, _) => Standing::Info,
            (Status::Pass, _) => Standing::Pass,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Standing::Critical => "critical",
            Standing::Warning => "warning",
            Standing::Unknown => "unknown",
            Standing::Waived => "waived",
            Standing::Info => "info",
            Standing::Pass => "pass",
        }
    }
}
