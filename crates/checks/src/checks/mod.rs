//! The catalogue: all checks, in the order in which they are shown. To add a check, write its file, then add
//! its `mod` line and its list entry in the `mod.rs` of its family.
//!
//! - A folder for each family. The checks of `activity/` run only in `diagnose`.
//! - `concern.rs`: the verdict for which a check counts. `selection.rs`: families and groups. `out_of_sight.rs`: what a client cannot
//!   see.
//! - `prohibitions.rs`: the findings that make a change unsafe.
//! - `way_out.rs`: the one fix for a lost quorum whose cause is known. `moved_voters.rs`: whether the addresses have changed.

mod keeper;
mod next_start;
mod access;
mod activity;
mod at_rest;
mod backup;
mod baseline_helpers;
#[cfg(test)]
mod baseline_tests;
mod concern;
mod configuration;
mod consul_pools;
mod consul_helpers;
mod consul_snapshot;
mod disk;
mod diverged;
mod prohibitions;
mod longer_windows;
mod membership;
#[cfg(test)]
mod missing_metrics_tests;
mod moved_voters;
mod out_of_sight;
mod pods;
mod quorum;
mod remedies_without_quorum;
mod replication;
mod resources;
mod run_advice;
mod selection;
#[doc(hidden)]
pub mod testing;
#[cfg(test)]
mod tests;
mod transport;
mod vault_helpers;
mod versions;
mod way_out;
mod second_cluster;
mod zookeeper_helpers;

use crate::facts::{CommonFacts, Facts, FileFacts, MembershipSource, Reason, ReasonKind};
use crate::finding::{
    Basis, Check, Family, Finding, Gap, Outcome, Problem, Severity, Status, UNKNOWN_PREFIX, Value, Waiver,
};
use crate::policy::{Policy, Threshold};
use crate::quorum::assess_quorum;
pub use activity::is_explained_by_diagnosis;
pub(crate) use activity::{
    SLOW_REQUEST, TIME_UNTIL_FULL, estimate_raft_log, find_soonest_limit, find_watching_client, is_doubling,
    list_crashes,
};
pub use backup::snapshot_age::CRITICAL as SNAPSHOT_AGE_CRITICAL;
pub use concern::{Concern, find_cause, find_concern, is_same_decision};
pub use diverged::has_diverged;
use jiff::tz::TimeZone;
pub use pods::chart_values::name_chart_value;
pub use prohibitions::{ProhibitingProblem, Prohibitions};
pub use quorum::before_restart::find_members;
pub use remedies_without_quorum::{find_waiting_fix, helps_regain_quorum};
pub use run_advice::RunAdvice;
pub use selection::{Selection, list_groups, list_selectors};
pub use transport::certificate_expiry::is_renewed_by_consul;

/// Why a check that needs a member's own disk does not apply.
const NO_LOCAL_DISK: &str = "no member's disk can be read from this machine (set members.NAME.host = { local = true } \
                             in the config file)";

/// Why a check that reads much does not apply.
const NEEDS_DEEP: &str = "it reads much data, or opens many connections: pass --deep";

/// The check lists of the families, in the order in which they are shown.
const FAMILIES: &[&[&Check]] = &[
    quorum::CHECKS,
    replication::CHECKS,
    disk::CHECKS,
    resources::CHECKS,
    activity::CHECKS,
    versions::CHECKS,
    membership::CHECKS,
    transport::CHECKS,
    access::CHECKS,
    at_rest::CHECKS,
    configuration::CHECKS,
    pods::CHECKS,
    backup::CHECKS,
];

/// Whether every member list calls it a voter; during a promotion, only some do. A member can be listed as a voter and have
/// no vote.
fn is_listed_as_voter(facts: &CommonFacts, id: &str) -> bool {
    let lists = facts.views.iter().filter(|view| view.interface == "client");
    let mut listed = lists.filter_map(|view| view.members.get(id)).peekable();
    listed.peek().is_some() && listed.all(|member| member.voter)
}

pub fn catalogue() -> impl Iterator<Item = &'static Check> {
    FAMILIES.iter().flat_map(|family| family.iter().copied())
}

/// The check with this slug.
pub fn find_check(slug: &str) -> Option<&'static Check> {
    catalogue().find(|check| check.slug == slug)
}

/// Whether a selected check asks for the machines of members that do not serve.
pub fn needs_machines(selection: &Selection) -> bool {
    selection.includes(&quorum::start_failure::CHECK)
        || selection.includes(&quorum::unfinished_run::CHECK)
        || needs_tls_files(selection)
}

/// Whether a selected check needs the variables with which a member was started.
pub fn needs_variables(selection: &Selection) -> bool {
    selection.includes(&configuration::unsafe_flags::CHECK)
}

/// Whether a selected check judges the client certificates of Kubernetes' API servers.
pub fn needs_api_server_certificates(selection: &Selection) -> bool {
    selection.includes(&transport::certificate_expiry::CHECK)
}

/// Whether a selected check asks if the keys of the newest backup are still those of the cluster.
pub fn needs_backup_keys(selection: &Selection) -> bool {
    selection.includes(&backup::snapshot_age::CHECK)
}

/// Whether a selected check would report that this machine has no recent backup.
pub fn needs_remote_backups(facts: &Facts, policy: &Policy, selection: &Selection) -> bool {
    selection.includes(&backup::snapshot_age::CHECK)
        && backup::snapshot_age::lacks_recent_backup(facts, policy)
}

/// Whether a selected check asks the hosts of the members that serve what they start after a reboot.
pub fn needs_boot_starts(selection: &Selection) -> bool {
    selection.includes(&quorum::boot_start::CHECK)
}

/// Whether a selected check reads the TLS files on the hosts of the members that serve.
pub fn needs_tls_files(selection: &Selection) -> bool {
    selection.includes(&transport::tls_files::CHECK)
}

/// Whether the selected checks ask only whether the voters serve, as long as all of them do.
pub fn needs_only_quorum(selection: &Selection) -> bool {
    let mut selected = catalogue().filter(|check| selection.includes(check));
    selected
        .all(|check| matches!(check.slug, "quorum-lost" | "even-voters" | "single-voter" | "too-many-voters"))
}

/// Whether a selected check asks who else writes to the disks of local members. A healthy check does not wait for that.
pub fn needs_disk_writers(facts: &Facts, policy: &Policy, selection: &Selection, deep: bool) -> bool {
    let is_slow = || match disk::wal_fsync::CHECK.run(facts, policy) {
        Outcome::Judged { problems, .. } => {
            problems.iter().any(|problem| problem.severity >= Severity::Warning)
        }
        _ => false,
    };
    !facts.common.data_dirs.is_empty() && selection.includes(&disk::shared_disk::CHECK) && (deep || is_slow())
}

/// All thresholds of all checks, each key once.
pub fn all_thresholds() -> Vec<&'static Threshold> {
    let mut all: Vec<&Threshold> = catalogue().flat_map(|check| check.thresholds).collect();
    all.sort_by_key(|t| t.key);
    all.dedup_by_key(|t| t.key);
    all
}

/// Runs the selected checks. In a run of all checks, one that does not apply returns no finding; every other check
/// returns at least one.
pub fn evaluate_checks(
    facts: &Facts,
    policy: &Policy,
    waivers: &[Waiver],
    selection: &Selection,
) -> Vec<Finding> {
    let selected = catalogue().filter(|check| selection.includes(check));
    let judge = |check: &'static Check, facts: &Facts| {
        let outcome = keeper::judge_keeper(check, facts, policy).unwrap_or_else(|| check.run(facts, policy));
        drop_gaps_of_forming_cluster(outcome, facts)
    };
    let mut outcomes: Vec<_> = selected.map(|check| (check, judge(check, facts))).collect();
    longer_windows::judge_longer_windows(&mut outcomes, facts, judge);
    let mut findings = collect_findings(outcomes, facts, waivers, selection);
    if selection.is_gate_on_data() {
        backup::snapshot_age::require_known_backup(&mut findings, &facts.common);
    }
    quorum::start_failure::mark_consequences(&mut findings, &facts.common);
    way_out::fit_remedies(&mut findings, facts);
    second_cluster::fit_remedies(&mut findings, facts);
    pods::remedies::fit_remedies(&mut findings, &facts.common);
    let quorum = assess_quorum(&facts.common);
    out_of_sight::mark_findings(&mut findings, &facts.common, &quorum, selection);
    // A cluster is also at risk if it is too small beside unlisted servers: then there is no voter to bring back first.
    if quorum.state.is_serving() && quorum.serving == quorum.voters {
        return findings;
    }
    for finding in &mut findings {
        finding.remedy = finding
            .remedy
            .map(|remedy| remedies_without_quorum::fit_remedy(finding.check.slug, remedy, quorum.state));
    }
    findings
}

/// A check that the user names must not vanish from the result: without a finding, "not judged" looks like "no
/// problem". The same holds for a run in which nothing could be judged.
fn collect_findings(
    outcomes: Vec<(&'static Check, Outcome)>,
    facts: &Facts,
    waivers: &[Waiver],
    selection: &Selection,
) -> Vec<Finding> {
    let is_judged = |outcome: &Outcome| matches!(outcome, Outcome::Clear(_) | Outcome::Judged { .. });
    let has_judged = outcomes.iter().any(|(_, outcome)| is_judged(outcome));
    let shown = outcomes
        .into_iter()
        .filter(|(check, outcome)| !has_judged || selection.names(check) || is_judged(outcome));
    shown.flat_map(|(check, outcome)| findings_from_outcome(check, outcome, facts, waivers)).collect()
}

/// Servers that have not formed a cluster yet have no data, member list and leader: what only lacks these does not apply.
/// quorum-lost says why they have no leader.
fn drop_gaps_of_forming_cluster(outcome: Outcome, facts: &Facts) -> Outcome {
    match outcome {
        Outcome::Judged { problems, mut gaps } if facts.common.forming.is_some() => {
            gaps.retain(|gap| gap.member.is_some() && !gap.missing.is(ReasonKind::NoLeaderSinceStart));
            if problems.is_empty() && gaps.is_empty() {
                return Outcome::NotApplicable("the servers have not formed a cluster yet".into());
            }
            Outcome::Judged { problems, gaps }
        }
        outcome => outcome,
    }
}

/// Judges whether a member can be restarted now. `None` if no member has this name, id or address. If the
/// membership is not known, that is a finding. The findings of other checks that forbid the restart follow.
pub fn check_restart(
    facts: &Facts,
    member: &str,
    policy: &Policy,
    waivers: &[Waiver],
) -> Option<Vec<Finding>> {
    use quorum::before_restart;
    let prohibitions = Prohibitions::find(facts, policy);
    let mut causes = Vec::new();
    let outcome = match before_restart::find_members(facts, member).as_slice() {
        [member] => {
            let judged = before_restart::judge_restart(facts, member, &prohibitions, policy);
            causes = judged.causes;
            judged.outcome
        }
        [_, _, ..] => before_restart::judge_uncertain_restart(facts, member, &prohibitions, policy),
        [] if facts.common.members.is_empty() => {
            let why = facts.common.membership.reason_or("the member list is empty");
            Outcome::unknown(Reason::about("the members", why), Severity::Critical)
        }
        [] => return None,
    };
    let check = &before_restart::CHECK;
    let outcome = outcome.with_remedy(check.remedy(facts.common.backend));
    let mut findings = findings_from_outcome(check, outcome, facts, waivers);
    for cause in causes {
        findings.push(finding_from_problem(cause.check, cause.problem.clone(), facts, waivers));
    }
    Some(findings)
}

/// Runs the selected checks that can judge a file. `facts` holds only the file's name and the time, nothing
/// about a running cluster.
pub fn evaluate_file_checks(
    file: &FileFacts,
    facts: &Facts,
    policy: &Policy,
    waivers: &[Waiver],
    selection: &Selection,
) -> Vec<Finding> {
    let selected = catalogue().filter(|check| selection.includes(check));
    let outcomes = selected.map(|check| (check, check.run_on_file(file, policy))).collect();
    collect_findings(outcomes, facts, waivers, selection)
}

fn findings_from_outcome(
    check: &'static Check,
    outcome: Outcome,
    facts: &Facts,
    waivers: &[Waiver],
) -> Vec<Finding> {
    match outcome {
        Outcome::NotApplicable(why) => vec![finding_without_judgement(check, &why)],
        Outcome::NothingToCheck(why) => {
            vec![passed_finding(check, vec![("nothing_to_check", why.into())], facts)]
        }
        Outcome::Clear(evidence) => vec![passed_finding(check, evidence, facts)],
        Outcome::Judged { problems, gaps } => {
            let problems =
                problems.into_iter().map(|problem| finding_from_problem(check, problem, facts, waivers));
            problems.chain(gaps.into_iter().map(|gap| finding_from_gap(check, gap))).collect()
        }
    }
}

fn passed_finding(check: &'static Check, evidence: Vec<(&'static str, Value)>, facts: &Facts) -> Finding {
    Finding {
        check,
        status: Status::Pass,
        severity: None,
        basis: Some(basis_of_members(check, facts)),
        summary: check.question.to_owned(),
        reason: None,
        member: None,
        evidence,
        remedy: None,
        waiver: None,
        is_out_of_sight: false,
    }
}

/// Critical, because nothing limits what a check that did not run could have found.
fn finding_without_judgement(check: &'static Check, why: &str) -> Finding {
    let gap = Gap::new(None, why, Severity::Critical);
    Finding { summary: format!("not evaluated: {why}"), ..finding_from_gap(check, gap) }
}

/// Quorum and membership are judged by the member list, and are only as certain as it is.
fn basis_of_members(check: &Check, facts: &Facts) -> Basis {
    if !matches!(check.family, Family::Quorum | Family::Membership) {
        return Basis::Observed;
    }
    if facts.common.members.iter().any(|member| member.inferred) {
        return Basis::Inferred;
    }
    match facts.common.membership.known() {
        Some(MembershipSource::Declared | MembershipSource::Given) => Basis::Declared,
        Some(MembershipSource::Remembered { .. }) => Basis::Remembered,
        Some(MembershipSource::Cluster) | None => Basis::Observed,
    }
}

fn finding_from_problem(
    check: &'static Check,
    problem: Problem,
    facts: &Facts,
    waivers: &[Waiver],
) -> Finding {
    let waiver = waivers.iter().find(|w| waiver_applies(w, check, &problem, facts)).cloned();
    Finding {
        check,
        status: if waiver.is_some() { Status::Waived } else { Status::Fail },
        severity: Some(problem.severity),
        basis: Some(problem.basis.unwrap_or_else(|| basis_of_members(check, facts))),
        summary: problem.sentence(),
        reason: None,
        member: problem.member,
        evidence: problem.values,
        remedy: problem.remedy,
        waiver,
        is_out_of_sight: false,
    }
}

fn finding_from_gap(check: &'static Check, gap: Gap) -> Finding {
    Finding {
        check,
        status: Status::Unknown,
        severity: Some(gap.at_worst),
        basis: None,
        summary: format!("{UNKNOWN_PREFIX}{}", gap.missing),
        reason: Some(gap.missing),
        member: gap.member,
        evidence: Vec::new(),
        remedy: gap.remedy,
        waiver: None,
        is_out_of_sight: gap.is_out_of_sight,
    }
}

fn waiver_applies(waiver: &Waiver, check: &Check, problem: &Problem, facts: &Facts) -> bool {
    let today = facts.taken_at.to_zoned_datetime(TimeZone::UTC).date();
    waiver.check == check.slug
        && waiver.cluster.as_ref().is_none_or(|c| *c == facts.cluster)
        && waiver.member.as_ref().is_none_or(|m| Some(m) == problem.member.as_ref())
        && today <= waiver.until
}

/// The verdict on one cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum ClusterVerdict {
    /// No problem, and nothing important is unknown.
    Ok,
    /// The worst finding is a warning.
    Warning,
    /// Too much is unknown: there may be a critical problem.
    #[default]
    Unknown,
    /// At least one finding is critical.
    Critical,
}

impl ClusterVerdict {
    /// The name in the JSON output.
    pub fn name(self) -> &'static str {
        match self {
            ClusterVerdict::Ok => "ok",
            ClusterVerdict::Warning => "warning",
            ClusterVerdict::Unknown => "unknown",
            ClusterVerdict::Critical => "critical",
        }
    }

    /// The number of monitoring plugins, which is also the exit code and the value of a metric.
    pub fn code(self) -> u8 {
        match self {
            ClusterVerdict::Ok => 0,
            ClusterVerdict::Warning => 1,
            ClusterVerdict::Critical => 2,
            ClusterVerdict::Unknown => 3,
        }
    }
}

/// Judges the status and the severity of each finding. An unknown result counts only if it could hide a problem that is at least
/// `fail_on` and worse than the findings: otherwise it would not change the verdict. If every result is unknown, or there is none, so is
/// the verdict.
pub fn combine_results(results: &[(Status, Option<Severity>)], fail_on: Severity) -> ClusterVerdict {
    if results.iter().all(|(status, _)| *status == Status::Unknown) {
        return ClusterVerdict::Unknown;
    }
    let worst = |wanted: Status| {
        results.iter().filter(|(status, _)| *status == wanted).filter_map(|result| result.1).max()
    };
    let failed = worst(Status::Fail);
    if failed == Some(Severity::Critical) {
        return ClusterVerdict::Critical;
    }
    let hidden = worst(Status::Unknown).filter(|at_worst| *at_worst >= fail_on.max(Severity::Warning));
    if hidden.is_some() && hidden > failed {
        return ClusterVerdict::Unknown;
    }
    if failed == Some(Severity::Warning) { ClusterVerdict::Warning } else { ClusterVerdict::Ok }
}
