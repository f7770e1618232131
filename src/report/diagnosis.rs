//! What `diagnose` adds to the report of a cluster.

use super::FindingReport;
use crate::explain::{Answer, FailedCheck, Symptom, explain_cluster};
use crate::facts::Facts;
use crate::facts::activity::Activity;
use crate::finding::{Severity, Status};
use crate::policy::Policy;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What `diagnose` adds to a cluster.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosisReport {
    /// The checks whose findings are likely causes, the likeliest first: for each explanation, the failed check that reports it
    /// most directly, if there is one.
    pub causes: Vec<String>,
    /// The harm, and why.
    #[serde(flatten)]
    pub answer: Answer,
    /// What was measured.
    #[serde(flatten)]
    pub activity: Activity,
}

impl DiagnosisReport {
    /// `None` for the facts of a plain check. An explanation can quote the remedy of a finding, so those are to be complete.
    pub fn new(
        facts: &Facts,
        findings: &[FindingReport],
        policy: &Policy,
        symptom: Option<Symptom>,
    ) -> Option<DiagnosisReport> {
        let activity = facts.common.activity.as_deref()?.clone();
        let failed: Vec<FailedCheck> = findings.iter().filter_map(describe_failure).collect();
        let answer = explain_cluster(facts, &failed, policy, symptom)?;
        let mut causes: Vec<String> = Vec::new();
        for check in answer.explanations.iter().filter_map(|explanation| explanation.absorbs.first()) {
            if !causes.contains(check) {
                causes.push(check.clone());
            }
        }
        Some(DiagnosisReport { causes, answer, activity })
    }
}

fn describe_failure(finding: &FindingReport) -> Option<FailedCheck> {
    let without_log =
        finding.evidence.iter().find(|(name, _)| *name == "what").and_then(|(_, what)| what.as_str());
    Some(FailedCheck {
        check: finding.check,
        severity: finding
            .severity
            .filter(|severity| finding.status == Status::Fail && *severity >= Severity::Warning)?,
        member: finding.member.clone(),
        summary: without_log
            .filter(|what| finding.summary.starts_with(what))
            .unwrap_or(&finding.summary)
            .to_owned(),
        remedy: finding.advice.clone(),
        refers_to: finding.fix.and_then(|fix| fix.refers_to),
    })
}
