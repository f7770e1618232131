//! The verdict of each concern, and the one order in which people get findings.

use super::words::{self, Word};
use super::{ClusterReport, FindingReport};
use crate::checks::{ClusterVerdict, Concern, combine_results};
use crate::config::values::FailOn;
use crate::facts::NO_CLUSTER_REASON;
use crate::finding::{Severity, Status};
use crate::quorum::QuorumState;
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

    /// The worst of each.
    pub(super) fn from_clusters(clusters: &[ClusterReport]) -> Verdicts {
        Verdicts::from_fn(|concern| clusters.iter().filter_map(|cluster| cluster.verdicts.get(concern)).max())
    }

    /// The verdicts of a cluster that was not asked.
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
}

/// The status and the severity of a finding.
type FindingResult = (Status, Option<Severity>);

/// `None` if no finding is counted.
fn list_results(findings: &[FindingReport], counts: impl Fn(Concern) -> bool) -> Option<Vec<FindingResult>> {
    let mut counted = findings.iter().filter(|finding| counts(finding.find_concern())).peekable();
    counted.peek()?;
    let deciding = counted.filter(|finding| !finding.out_of_sight);
    Some(deciding.map(|finding| (finding.status, finding.severity)).collect())
}

/// `Unknown` always fails a gate. So missing data that can hide only a warning is a warning itself, unless warnings fail.
fn judge_results(results: &[FindingResult], fail_on: FailOn) -> ClusterVerdict {
    match combine_results(results, fail_on.severity()) {
        ClusterVerdict::Ok => combine_results(results, Severity::Warning).min(ClusterVerdict::Warning),
        verdict => verdict,
    }
}

impl ClusterReport {
    /// Sets the three verdicts, whose words do not depend on `fail_on`, and the verdict of the whole cluster.
    pub(super) fn judge(self, fail_on: FailOn) -> ClusterReport {
        let verdicts = Verdicts::from_fn(|concern| self.judge_concern(concern));
        let worst = self.judge_all(FailOn::Warning);
        let outcome = self.judge_all(fail_on);
        ClusterReport { verdicts, worst, outcome, verdict: outcome.name(), fail_on: fail_on.name(), ..self }
    }

    /// All selected verdicts as one.
    fn judge_all(&self, fail_on: FailOn) -> ClusterVerdict {
        let mut results = list_results(&self.findings, |_| true).unwrap_or_default();
        let of_findings = judge_results(&results, fail_on);
        // Scripts tell a cluster that gives no answer at all by exit code 3.
        if of_findings == ClusterVerdict::Unknown && self.members.iter().all(|member| !member.reachable) {
            return of_findings;
        }
        results.extend(self.find_quorum_result());
        // The quorum is no evidence for checks that are all unknown.
        of_findings.max(judge_results(&results, fail_on))
    }

    fn judge_concern(&self, concern: Concern) -> Option<ClusterVerdict> {
        let mut results = list_results(&self.findings, |own| own == concern)?;
        results.extend(self.find_quorum_result().filter(|_| concern == Concern::Availability));
        match (concern, combine_results(&results, Severity::Warning)) {
            // A file can show a problem for serving, but not that its cluster serves.
            (Concern::Availability, ClusterVerdict::Ok) if self.is_of_file() => None,
            (Concern::Data, ClusterVerdict::Ok) if self.find_missing_evidence().is_some() => {
                Some(ClusterVerdict::Unknown)
            }
            (_, verdict) => Some(verdict),
        }
    }

    /// Whether `check --snapshot` has made it, so that there is no quorum to report.
    pub fn is_of_file(&self) -> bool {
        self.quorum.why == NO_CLUSTER_REASON
    }

    fn has_run(&self, check: &str) -> bool {
        self.findings.iter().any(|finding| finding.check == check)
    }

    /// What the quorum adds to the findings. Its loss counts for every selection, and no waiver covers it. Its margin counts as
    /// soon as any check of serving has run.
    fn find_quorum_result(&self) -> Option<FindingResult> {
        // A restart can be the very cure for a lost quorum.
        if self.is_of_file() || self.has_run("before-restart") {
            return None;
        }
        let lacks_margin = !self.has_run("quorum-margin")
            && self.findings.iter().any(|finding| finding.find_concern() == Concern::Availability);
        match self.quorum.state {
            QuorumState::Healthy => None,
            QuorumState::Lost => Some((Status::Fail, Some(Severity::Critical))),
            QuorumState::Unknown => {
                (!self.has_run("quorum-lost")).then_some((Status::Unknown, Some(Severity::Critical)))
            }
            QuorumState::Degraded | QuorumState::AtRisk => {
                let is_known = self.quorum.failures_until_stuck.is_some();
                let status = if is_known { Status::Fail } else { Status::Unknown };
                lacks_margin.then_some((status, Some(Severity::Warning)))
            }
        }
    }

    /// Whether the quorum makes the verdict worse than the findings alone do.
    pub fn is_decided_by_quorum(&self) -> bool {
        let results = list_results(&self.findings, |_| true).unwrap_or_default();
        self.outcome > judge_results(&results, self.find_fail_on())
    }

    /// Returns why data safety is not ok although no check has failed.
    fn find_missing_evidence(&self) -> Option<&'static str> {
        let is_judged =
            |finding: &FindingReport| finding.check == "snapshot-age" && finding.status != Status::Unknown;
        // This includes what this machine cannot see, and what therefore fails no gate.
        let is_unproven = |finding: &FindingReport| {
            ["snapshot-age", "snapshot-restorable"].contains(&finding.check)
                && finding.status == Status::Unknown
                && self.last_backup_at.is_some()
        };
        match () {
            () if self.is_of_file() => None,
            // Nobody knows which writes the missing members alone have.
            () if !self.quorum.state.is_serving() => Some(""),
            () if self.findings.iter().any(is_unproven) => Some(" (the backup is not proven to restore)"),
            () if self.findings.iter().any(is_judged) => None,
            () if self.last_backup_at.is_some() => Some(" (backups not checked)"),
            () => Some(" (no backup is known)"),
        }
    }

    /// Such as `serving ok, data safety warning, hardening critical`.
    pub fn describe_verdicts(&self) -> String {
        let describe = |concern: Concern| {
            let is_unknown =
                concern == Concern::Data && self.verdicts.get(concern) == Some(ClusterVerdict::Unknown);
            let why = self.find_missing_evidence().filter(|_| is_unknown).unwrap_or_default();
            format!("{} {}{why}", concern.label(), self.verdicts.get_name(concern))
        };
        Concern::ALL.map(describe).join(", ")
    }

    /// Whether serving is ok, and the same run would pass with `--only availability`.
    pub fn fails_by_hardening_alone(&self) -> bool {
        let fail_on = self.find_fail_on();
        let rest = list_results(&self.findings, |concern| concern != Concern::Hardening)
            .map(|results| judge_results(&results, fail_on));
        self.fails_gate()
            && rest.is_some_and(|rest| !fail_on.is_reached_by(rest))
            && self.verdicts.get(Concern::Availability).is_none_or(|serving| serving == ClusterVerdict::Ok)
            && self.quorum.state == QuorumState::Healthy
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

/// The variants are ordered worst first.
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
