//! A finding as the report has it.

use super::{FindingReport, WaiverReport};
use crate::advice::Advice;
use crate::checks;
use crate::facts::{BackendKind, CommonFacts};
use crate::finding::{Finding, Fix, Severity, Status};

/// Findings from `warning` on name a runbook.
fn runbook_name(finding: &Finding, backend: BackendKind) -> Option<&'static str> {
    if finding.status == Status::Pass || finding.severity < Some(Severity::Warning) {
        return None;
    }
    finding.check.runbook_page(backend).map(|page| page.name)
}

/// Sorts the evidence by name. A map for each of 80,000 findings, as a check of 1000 clusters has them, takes 45 MiB.
fn sort_evidence(finding: &Finding) -> Box<[(&'static str, serde_json::Value)]> {
    let mut evidence: Vec<_> =
        finding.evidence.iter().map(|(name, value)| (*name, value.to_json())).collect();
    evidence.sort_by_key(|(name, _)| *name);
    evidence.dedup_by_key(|(name, _)| *name);
    evidence.into_boxed_slice()
}

pub(super) fn serialize_evidence<S: serde::Serializer>(
    evidence: &[(&'static str, serde_json::Value)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(evidence.iter().map(|(name, value)| (name, value)))
}

pub(super) fn finding_report(finding: &Finding, facts: &CommonFacts) -> FindingReport {
    let is_symptom = |remedy: Fix| {
        facts.activity.is_none()
            && checks::is_explained_by_diagnosis(finding.check.slug)
            && remedy.comes_after().is_none()
    };
    let advice = finding.remedy.map(|remedy| {
        remedy
            .to_advice(&finding.evidence)
            .and(checks::name_chart_value(finding, facts).unwrap_or_default())
            .and(if is_symptom(remedy) { "`quorate diagnose` looks for the cause." } else { "" })
    });
    FindingReport {
        check: finding.check.slug,
        concern: checks::find_concern(finding.check).name(),
        status: finding.status,
        severity: finding.severity,
        basis: finding.basis,
        summary: finding.summary.clone(),
        reason: finding.reason.clone(),
        member: finding.member.clone(),
        evidence: sort_evidence(finding),
        remedy: advice.as_ref().map(Advice::to_string),
        next: Vec::new(),
        advice,
        fix: finding.remedy,
        runbook: runbook_name(finding, facts.backend),
        waiver: finding
            .waiver
            .as_ref()
            .map(|w| WaiverReport { until: w.until.to_string(), reason: w.reason.clone() }),
        out_of_sight: finding.is_out_of_sight,
    }
}
