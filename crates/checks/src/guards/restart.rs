//! Findings that forbid a restart, or an upgrade.

use crate::advice::Advice;
use crate::checks::{self, Selection};
use crate::facts::{EtcdFiles, Facts, FileFacts};
use crate::finding::{Finding, Severity, Status, Waiver};
use crate::policy::Policy;

pub const UPGRADE_GATE: &str = "upgrade-gate";

fn forbids(finding: &Finding) -> bool {
    matches!(finding.status, Status::Fail | Status::Unknown) && finding.severity == Some(Severity::Critical)
}

fn describe(finding: &Finding) -> String {
    let member = finding.member.as_ref().map(|member| format!("{member}: ")).unwrap_or_default();
    format!("the check {} forbids it: {member}{}", finding.check.slug, finding.summary.trim_end_matches('.'))
}

/// Why a member may not restart.
#[derive(Debug, PartialEq, Eq)]
pub enum RestartObstacle {
    /// The finding of a check that `--skip` can name.
    Skippable(String),
    Binding(String),
}

/// Applies the same rules as `check --before-restart`. The quorum is judged whatever is skipped.
pub fn find_restart_obstacle(
    facts: &Facts,
    member: &str,
    policy: &Policy,
    waivers: &[Waiver],
    skipped: &[String],
) -> Option<RestartObstacle> {
    let Some(findings) = checks::check_restart(facts, member, policy, waivers) else {
        return Some(RestartObstacle::Binding(format!("there is no member {member}")));
    };
    let (own, causes): (Vec<&Finding>, Vec<&Finding>) =
        findings.iter().partition(|finding| finding.check.slug == "before-restart");
    let has_causes = |finding: &Finding| finding.evidence.iter().any(|(name, _)| *name == "causes");
    let cause = causes.iter().find(|cause| !skipped.iter().any(|slug| slug == cause.check.slug));
    own.into_iter().filter(|finding| forbids(finding)).find_map(|finding| match has_causes(finding) {
        true => cause.map(|cause| RestartObstacle::Skippable(describe(cause))),
        false => Some(RestartObstacle::Binding(describe(finding))),
    })
}

/// Why the data of a member is not ready for the next version, and the remedy.
pub fn find_upgrade_obstacle(
    files: EtcdFiles,
    facts: &Facts,
    policy: &Policy,
    waivers: &[Waiver],
) -> Option<(String, Option<Advice>)> {
    let selection = Selection { only: vec![UPGRADE_GATE.to_owned()], skip: Vec::new() };
    let findings =
        checks::evaluate_file_checks(&FileFacts::Etcd(files.into()), facts, policy, waivers, &selection);
    findings
        .iter()
        .find(|finding| forbids(finding))
        .map(|finding| (describe(finding), finding.remedy.map(|fix| fix.to_advice(&finding.evidence))))
}
