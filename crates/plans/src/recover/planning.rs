//! A plan made of what is seen now.

use super::destination::FORMER;
use super::disks::DiskContent;
use super::given_backup::ReadBackup;
use super::observe::observe_situation;
use super::situation::{Replacement, Situation};
use crate::advice::{ASSUME_DEAD, Advice, Repeat};
use crate::backend::{ObserveOptions, Occasion, open_backend};
use crate::diagnostic;
use crate::failure::Failure;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::plan::access::advise_on_certificate;
use crate::plan::condition::find_open_port;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::runs::RunDirs;
use crate::plan::{AnyCondition, Plan, Resource};
use crate::target::Target;
use crate::transport::Deadline;
use jiff::Timestamp;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Where and when quorate runs.
pub struct Surroundings<'a> {
    pub clock: Box<dyn Fn() -> Timestamp + 'a>,
    pub cwd: PathBuf,
    pub machine: String,
    pub state_dir: Option<PathBuf>,
    /// How the operator calls `etcdctl` for this cluster.
    pub etcdctl: Vec<String>,
}

pub fn observe_options(state_dir: Option<PathBuf>, now: Timestamp) -> ObserveOptions {
    ObserveOptions {
        timeout: QUERY_TIMEOUT,
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir,
        now,
    }
}

/// Time for one look at the cluster: what is slow must not be taken for lost.
pub const QUERY_TIMEOUT: Duration = Duration::from_secs(5);

/// Present data can be saved only with a leader.
const ELECTION_WAIT: Duration = Duration::from_secs(15);

/// The reason why no recovery was planned.
#[derive(Debug)]
pub enum PlanningError {
    Refused(Refusal),
    Failed(Failure),
}

impl From<Failure> for PlanningError {
    fn from(failure: Failure) -> PlanningError {
        PlanningError::Failed(failure)
    }
}

impl std::error::Error for PlanningError {}

impl std::fmt::Display for PlanningError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            PlanningError::Refused(refusal) => write!(f, "{}", refusal.why),
            PlanningError::Failed(failure) => write!(f, "{failure}"),
        }
    }
}

/// What the operator adds to what can be seen.
#[derive(Debug, Clone, Copy, Default)]
pub struct OperatorInput<'a> {
    /// Members that are dead.
    pub dead: &'a [String],
    /// A snapshot to be used instead of what is left.
    pub snapshot: Option<&'a Path>,
    /// A compacted copy of it, which the run restores.
    pub compacted: Option<&'a crate::offline::EtcdFiles>,
    pub allow_foreign_snapshot: bool,
    /// Whether the snapshot is wanted although members have newer data, or serve.
    pub replaces_data: bool,
    /// Whether the backups of the config file are not compared with the members.
    pub ignores_backups: bool,
    pub replacements: &'a [Replacement],
    pub alone: bool,
    pub restart_survivor: Option<bool>,
    pub for_scripts: bool,
    /// The plan is only printed.
    pub is_preview: bool,
    pub host_timeout: Option<Duration>,
}

pub struct RecoveryPlan {
    pub plan: Plan,
    /// What the plan was made of.
    pub situation: Box<Situation>,
}

/// Looks, and plans; drills do it too. The run will be kept in `run_dirs`.
pub async fn plan_recovery(
    target: &Target,
    operator: OperatorInput<'_>,
    run_dirs: &RunDirs,
    here: &Surroundings<'_>,
) -> Result<RecoveryPlan, PlanningError> {
    let backup = match operator.snapshot {
        Some(path) => ReadBackup::read(path, target.backend, operator.allow_foreign_snapshot, here)?,
        None => ReadBackup::default(),
    };
    if operator.for_scripts && backup.is_packed() {
        let failure = Failure::refused("a script cannot take a backup out of gzip, zstd, zip or tar");
        return Err(failure.hint("unpack it first, or use `quorate recover run`").into());
    }
    let hosts = Hosts::for_one_look(operator.host_timeout.unwrap_or(HOST_TIMEOUT));
    let observe = async || {
        let Some(containers) = &target.containers else {
            let situation = backup.add_to(
                observe_situation(target, operator, backup.count_servers(), &hosts, run_dirs, here).await?,
            );
            let situation = situation.with_compacted(operator.compacted);
            return Ok::<_, PlanningError>((
                check_certificates(&situation).and_then(|()| super::plan_recovery(&situation)),
                situation,
            ));
        };
        let (situation, held) =
            super::containers::observe_containers(target, containers, operator, run_dirs, here).await?;
        let situation = backup.add_to(situation).with_compacted(operator.compacted);
        Ok((check_certificates(&situation).and_then(|()| held.plan_recovery(&situation)), situation))
    };
    let (mut planned, mut situation) = observe().await?;
    let patience = Deadline::after(ELECTION_WAIT);
    while situation.may_elect_soon() && !patience.remaining().is_zero() {
        diagnostic::pause(ELECTION_WAIT / 10).await;
        (planned, situation) = observe().await?;
    }
    // A leader that has just lost its followers still appends entries.
    let has_moved = planned.is_ok() && situation.copies.values().any(|copy| copy.stamp.is_empty());
    if has_moved || planned.as_ref().is_err_and(|refusal| may_change_soon(refusal, &situation)) {
        (planned, situation) = observe().await?;
    }
    let plan = planned.map_err(|refusal| {
        // The planner knows a run only by its marker.
        let mut marked =
            situation.earlier_runs.unfinished.iter().filter(|_| refusal.rule == RefusalRule::Unfinished);
        match marked.find_map(|marked| run_dirs.explain_marked_run(&marked.run)) {
            Some(failure) => PlanningError::Failed(failure),
            None => PlanningError::Refused(refusal),
        }
    })?;
    check_credentials(&plan, target)?;
    check_former_addresses(&plan, situation.backup_origin.is_some(), target)
        .await
        .map_err(PlanningError::Refused)?;
    Ok(RecoveryPlan { plan, situation: Box::new(situation) })
}

/// The first step checks it again. Here the operator learns it before the confirmation, and with a way on.
async fn check_former_addresses(plan: &Plan, has_backup: bool, target: &Target) -> Result<(), Refusal> {
    let first = plan.steps.iter().take(1).flat_map(|step| &step.pre);
    let former = first.flat_map(|condition| match condition {
        AnyCondition::PortsClosed(closed) if closed.member.starts_with(FORMER) => closed.addresses.as_slice(),
        _ => &[],
    });
    let former: Vec<String> = former.cloned().collect();
    let Some(open) = find_open_port(&target.dialer, &former).await else { return Ok(()) };
    let copy = if has_backup { Repeat::default() } else { Repeat::with("--snapshot", ["FILE"]) };
    let copy = copy.and_switch("--allow-foreign-snapshot").and_without(ASSUME_DEAD);
    Err(Refusal::new(
        RefusalRule::NotProvenDead,
        format!(
            "the data has a member at {open}, and a server is still running there: it may be a copy of a cluster that serves"
        ),
        Advice::by_hand("If the cluster has moved, stop the servers at its old addresses.").and(
            Advice::offer(
                "To make a copy of it, start with empty data directories, and use a backup: ",
                copy,
            )
            .say("."),
        ),
    ))
}

/// A server that was killed a moment ago may still be ending, and one that was started may be about to answer. Files can look
/// damaged while their server records an election.
fn may_change_soon(refusal: &Refusal, situation: &Situation) -> bool {
    let is_silent = situation.facts.common.members.iter().all(|member| !member.reachable)
        && situation.sites.values().any(|site| site.running.known() == Some(&true));
    let runs_on_damage = situation.sites.iter().any(|(name, site)| {
        site.running.known() == Some(&true)
            && matches!(situation.judge_disk(name, site), DiskContent::Damaged(_))
    });
    refusal.rule == RefusalRule::RunsSilent
        || refusal.rule == RefusalRule::Undecided && is_silent
        || refusal.rule == RefusalRule::NoSurvivor && runs_on_damage
}

/// The run has to speak to each server that it starts. One that runs now shows whether it can, with data or without.
fn check_certificates(situation: &Situation) -> Result<(), Refusal> {
    let common = &situation.facts.common;
    let mut members = common.members.iter().chain(&common.unlisted).filter(|member| !member.reachable);
    let refusal = members.find_map(|member| {
        situation.sites.get(&member.name)?.running.known()?;
        let trouble = member.trouble.as_ref()?;
        let why = format!("the run has to connect to {}, and cannot: {trouble}", member.label());
        Some(Refusal::new(RefusalRule::CannotStart, why, advise_on_certificate(trouble.kind)?))
    });
    refusal.map_or(Ok(()), Err)
}

/// Refuses a plan that would need a login where none is sent: that must not show after the old cluster was stopped.
pub fn check_credentials(plan: &Plan, target: &Target) -> Result<(), Failure> {
    let backend = open_backend(target)?;
    let resources = plan.steps.iter().flat_map(|step| step.action.operation().resources());
    let mut members = resources.filter_map(|resource| match resource {
        Resource::Member(url) => Some(url),
        Resource::Path(..) | Resource::BuiltPath(..) | Resource::Servers(_) => None,
    });
    match members.find(|url| !url.is_empty() && !backend.sends_credentials_to(url)) {
        None => Ok(()),
        Some(url) => Err(Failure::refused(format!(
            "the {} must log in at {url}, but credentials are not sent to an address that only a member reports",
plan.purpose.noun()
        ))
        .hint("add it to the config file as the endpoint of its member")),
    }
}

/// The refusal for a distribution comes before every other obstacle, also one that keeps the members from being seen.
pub fn leave_to_distribution(
    planned: Result<RecoveryPlan, PlanningError>,
    target: &Target,
) -> Result<RecoveryPlan, PlanningError> {
    if matches!(&planned, Err(PlanningError::Refused(refusal)) if refusal.rule == RefusalRule::HasQuorum) {
        return planned;
    }
    crate::distribution::check_recovery(Some(target), None).map_err(PlanningError::Refused).and(planned)
}
