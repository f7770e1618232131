//! A plan made of what is seen now.

use super::backup::ReadBackup;
use super::observe::observe_situation;
use super::run_dirs::RunDirs;
use super::{PlanningArgs, commands};
use crate::backend::{ObserveOptions, last_run, open_backend};
use crate::cli::failure::Failure;
use crate::cli::settings::{Settings, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::facts::BackendKind;
use crate::host::local::LocalHost;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::inventory::{self, InstalledServer};
use crate::plan::driver::{LiveDriver, Timeouts};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{Plan, Resource};
use crate::recover::situation::{Replacement, Situation};
use crate::{offline, quote, recover};

use crate::host::HostSpec;
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use crate::transport::address::Address;
use std::path::Path;
use std::time::Duration;

/// Time for one look at the cluster: what is slow must not be taken for lost.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(5);

/// A plan and what it is for.
pub(super) struct PlannedRecovery {
    pub(super) plan: Plan,
    pub(super) target: Target,
}

/// The one cluster that is meant.
pub(super) fn resolve_target(args: &TargetArgs, context: &Context) -> Result<Target, Failure> {
    let Settings { mut targets, .. } = load_settings(args, context)?;
    if targets.len() > 1 {
        return Err(Failure::usage("recover works on one cluster at a time").hint("give one target"));
    }
    let mut target = targets.pop().ok_or_else(|| Failure::usage("no target"))?;
    add_local_members(&mut target)?;
    Ok(target)
}

/// Completes what the config file does not say of the member on this machine. Whether the data found there is that
/// member's is checked when the plan is made.
fn add_local_members(target: &mut Target) -> Result<(), Failure> {
    let is_complete = |member: &DeclaredMember| {
        member.host.is_some() && member.data_dir.is_some() && member.service.is_some()
    };
    if target.found_here || !target.members.is_empty() && target.members.values().all(is_complete) {
        return Ok(());
    }
    let search = inventory::find_servers(&LocalHost, &HostSpec::Local, false, Deadline::after(QUERY_TIMEOUT));
    // A machine that cannot be searched has no more to say than the config file.
    let found = block_on(search)?.unwrap_or_default();
    let backend = target.backend;
    let endpoints = target.endpoints.clone();
    let is_target = |server: &InstalledServer| {
        server.backend == backend && endpoints.iter().any(|endpoint| is_same_port(endpoint, &server.endpoint))
    };
    for server in found.servers.into_iter().filter(is_target) {
        let declared = target.members.entry(server.name).or_default();
        if declared.host.is_none() || declared.host == server.member.host {
            let own = declared.clone();
            let found = server.member;
            *declared = DeclaredMember {
                endpoint: own.endpoint.or(found.endpoint),
                host: found.host,
                data_dir: own.data_dir.or(found.data_dir),
                wal_dir: own.wal_dir.or(found.wal_dir),
                service: own.service.or(found.service),
                ..own
            };
        }
    }
    Ok(())
}

/// Whether an address of a target is that of a server on this machine.
fn is_same_port(given: &str, found: &str) -> bool {
    let (Ok(given), Ok(found)) = (Address::parse(given, false, 1), Address::parse(found, false, 1)) else {
        return false;
    };
    let is_loopback = matches!(given.host.as_str(), "127.0.0.1" | "::1" | "localhost");
    given.port == found.port && (is_loopback || given.host == found.host)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PlanPurpose {
    /// The operator may be asked about members that cannot be seen.
    Interactive,
    Unattended,
    Scripts,
}

pub(super) fn make_plan(
    mut target: Target,
    args: &PlanningArgs,
    purpose: PlanPurpose,
    context: &Context,
) -> Result<PlannedRecovery, Failure> {
    let run_dirs = RunDirs::in_state_dir(context)?;
    check_options(args, target.backend)?;
    refuse_newer_files(&target, args.snapshot.as_deref(), context)?;
    for replacement in &args.replace {
        block_on(replacement.declare(&mut target))??;
    }
    let replacements: Vec<_> = args.replace.iter().map(|new| new.to_plan(&target)).collect();
    let replaced = args.replace.iter().map(|new| new.old.clone());
    let dead: Vec<String> = args.assume_dead.iter().cloned().chain(replaced).collect();
    let plan = |dead: &[String]| {
        let operator = OperatorInput {
            dead,
            assume_no_jobs: args.assume_no_jobs,
            snapshot: args.snapshot.as_deref(),
            allow_foreign_snapshot: args.allow_foreign_snapshot,
            replacements: &replacements,
            alone: args.alone,
            restart_survivor: args.restart_survivor,
            for_scripts: purpose == PlanPurpose::Scripts,
            host_timeout: Some(args.hosts.host_timeout),
        };
        block_on(plan_recovery(&target, operator, &run_dirs, context))
    };
    let planned = match plan(&dead)? {
        Err(PlanningError::Refused(refusal))
            if purpose == PlanPurpose::Interactive
                && !refusal.unproven.is_empty()
                && refusal.others.iter().all(|other| !other.unproven.is_empty())
                && confirm_dead_members(&refusal, context)? =>
        {
            plan(&[dead.as_slice(), &refusal.unproven].concat())?
        }
        planned => planned,
    };
    let planned = leave_to_distribution(planned, &target);
    match planned {
        Ok(plan) => {
            Ok(PlannedRecovery { plan: commands::complete_commands_to_add(plan, &target, context), target })
        }
        Err(PlanningError::Failed(failure)) => Err(failure),
        Err(PlanningError::Refused(refusal)) => Err(explain_refusal(&refusal, &target, context)),
    }
}

/// Several reasons are numbered, and so is what to do about each.
fn explain_refusal(refusal: &Refusal, target: &Target, context: &Context) -> Failure {
    let advise = |reason: &Refusal| {
        let mut instead = reason.instead.clone();
        context.complete_advice(&mut instead, target);
        instead
    };
    if refusal.others.is_empty() {
        return Failure::refused(&refusal.why).hint(advise(refusal));
    }
    let numbered = || (1..).zip(refusal.list_reasons());
    let reasons: Vec<String> =
        numbered().map(|(number, reason)| format!("({number}) {}", reason.why)).collect();
    let failure = Failure::refused(reasons.join("; "));
    numbered()
        .fold(failure, |failure, (number, reason)| failure.hint(format!("({number}) {}", advise(reason))))
}

/// A plan compares with the last known members and revision, and with the cluster that a manifest names.
fn refuse_newer_files(target: &Target, snapshot: Option<&Path>, context: &Context) -> Result<(), Failure> {
    let snapshot = snapshot.and_then(|path| context.cwd.join(path).canonicalize().ok());
    let manifest =
        snapshot.and_then(|path| Some((offline::manifest_path(&path), offline::find_newer_manifest(&path)?)));
    let last_run = || last_run::find_newer_last_run(&context.state_dir()?, target);
    let Some((path, newer)) = manifest.or_else(last_run) else { return Ok(()) };
    let path = path.display().to_string();
    let rename = quote::shell_join(&["mv".to_owned(), path.clone(), format!("{path}.newer")]);
    Err(Failure::refused(format!("{path}: {newer}"))
        .hint(format!("or recover without what it says: {rename}")))
}

/// k3s and RKE2 run etcd inside their own server, and decide how it starts: only they can recover it.
fn leave_to_distribution(
    planned: Result<Plan, PlanningError>,
    target: &Target,
) -> Result<Plan, PlanningError> {
    let mut data_dirs = target.members.values().filter_map(|member| member.data_dir.as_deref());
    let Some(dir) = data_dirs.find(|dir| dir.ends_with("server/db/etcd")) else { return planned };
    if matches!(&planned, Err(PlanningError::Refused(refusal)) if refusal.rule == RefusalRule::HasQuorum) {
        return planned;
    }
    let name = if dir.iter().any(|part| part == "rke2") { "rke2" } else { "k3s" };
    let unit = if name == "rke2" { "rke2-server" } else { name };
    Err(PlanningError::Refused(Refusal::new(
        RefusalRule::Unsupported,
        format!("this etcd belongs to {name}, which has its own way to recover it"),
        format!(
            "First start the lost servers if they still have their disks: that loses nothing. If they are lost for good: \
             on the server with the newest data, run `systemctl stop {unit}`, then `{name} server --cluster-reset` with \
             the options of its unit, then `systemctl start {unit}`. After an earlier reset, delete {db}/reset-flag \
             first. On the other servers, stop {unit}, move {db} away, and start it again.",
            db = dir.parent().unwrap_or(dir).display()
        ),
    )))
}

/// Refuses options that the recovery of this system does not have.
fn check_options(args: &PlanningArgs, backend: BackendKind) -> Result<(), Failure> {
    match backend {
        BackendKind::Etcd if args.alone => Err(Failure::usage("--alone is not supported for etcd")
            .hint("its recovery always begins with one member, and leaves out members without a `host`")),
        BackendKind::Zookeeper | BackendKind::Consul if !args.replace.is_empty() => {
            Err(Failure::usage(format!("--replace is not supported for {}", backend.name())).hint(
                "give the new machine the address and the configuration of the lost one, and declare its `host`, \
                 `data_dir` and `service` in the config file; or recover with --alone, then use `quorate member add`",
            ))
        }
        BackendKind::Etcd | BackendKind::Zookeeper if args.restart_survivor.is_some() => {
            Err(Failure::usage("--restart-survivor is only for Consul")
                .hint("leave it out: fencing tokens of this system grow without it"))
        }
        _ => Ok(()),
    }
}

/// Asks on the terminal. Returns false without a terminal.
fn confirm_dead_members(refusal: &Refusal, context: &Context) -> Result<bool, Failure> {
    let names = refusal.unproven.join(" ");
    let question = format!(
        "{}.\nMake sure that their machines are off, and that their servers will not start again with their old \
         data.\nType `{names}` if these members are dead: ",
        refusal.why
    );
    Ok(context.prompt(&question)?.is_some_and(|typed| typed.replace(", ", " ").replace(',', " ") == names))
}

/// Why there is no plan.
#[derive(Debug)]
pub(in crate::cli) enum PlanningError {
    Refused(Refusal),
    Failed(Failure),
}

impl From<Failure> for PlanningError {
    fn from(failure: Failure) -> PlanningError {
        PlanningError::Failed(failure)
    }
}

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
pub(in crate::cli) struct OperatorInput<'a> {
    /// Members that are dead.
    pub(in crate::cli) dead: &'a [String],
    pub(in crate::cli) assume_no_jobs: bool,
    /// A snapshot to be used instead of what is left.
    pub(in crate::cli) snapshot: Option<&'a Path>,
    pub(in crate::cli) allow_foreign_snapshot: bool,
    pub(in crate::cli) replacements: &'a [Replacement],
    pub(in crate::cli) alone: bool,
    pub(in crate::cli) restart_survivor: Option<bool>,
    pub(in crate::cli) for_scripts: bool,
    pub(in crate::cli) host_timeout: Option<Duration>,
}

/// Looks, and plans; drills do it too. The run will be kept in `run_dirs`.
pub(in crate::cli) async fn plan_recovery(
    target: &Target,
    operator: OperatorInput<'_>,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<Plan, PlanningError> {
    let backup = match operator.snapshot {
        Some(path) => ReadBackup::read(path, target.backend, operator.allow_foreign_snapshot, context)?,
        None => ReadBackup::default(),
    };
    let hosts = Hosts::new(operator.host_timeout.unwrap_or(HOST_TIMEOUT));
    let mut situation = backup.add_to(observe_situation(target, operator, &hosts, run_dirs, context).await?);

    let mut planned = recover::plan_recovery(&situation);
    // A leader that has just lost its followers still appends entries.
    let has_moved = planned.is_ok() && situation.copies.values().any(|copy| copy.stamp.is_empty());
    if has_moved || planned.as_ref().is_err_and(|refusal| may_change_soon(refusal, &situation)) {
        situation = backup.add_to(observe_situation(target, operator, &hosts, run_dirs, context).await?);

        planned = recover::plan_recovery(&situation);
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
    Ok(plan)
}

/// A server that was killed a moment ago may still be ending, and one that was started may be about to answer.
fn may_change_soon(refusal: &Refusal, situation: &Situation) -> bool {
    let is_silent = situation.facts.common.members.iter().all(|member| !member.reachable)
        && situation.sites.values().any(|site| site.running.known() == Some(&true));
    refusal.rule == RefusalRule::RunsSilent || refusal.rule == RefusalRule::Undecided && is_silent
}

/// Refuses a plan that would need a login where none is sent: that must not show after the old cluster was stopped.
fn check_credentials(plan: &Plan, target: &Target) -> Result<(), Failure> {
    let backend = open_backend(target)?;
    let resources = plan.steps.iter().flat_map(|step| step.action.operation().resources());
    let mut members = resources.filter_map(|resource| match resource {
        Resource::Member(url) => Some(url),
        Resource::Path(..) | Resource::BuiltPath(..) | Resource::Servers(_) => None,
    });
    match members.find(|url| !backend.sends_credentials_to(url)) {
        None => Ok(()),
        Some(url) => Err(Failure::refused(format!(
            "the recovery must log in at {url}, but credentials are not sent to an address that only a member \
             reports"
        ))
        .hint("add it to the config file as the endpoint of its member")),
    }
}

pub(super) fn observe_options(context: &Context) -> ObserveOptions {
    ObserveOptions {
        timeout: QUERY_TIMEOUT,
        deep: false,
        keyring: false,
        window: None,
        state_dir: context.state_dir(),
        now: context.now(),
    }
}

/// What carries the plan out.
pub(in crate::cli) fn open_driver(
    plan: &Plan,
    target: &Target,
    limits: Timeouts,
    context: &Context,
) -> Result<LiveDriver, Failure> {
    LiveDriver::new(plan, target, observe_options(context), limits)
        .map_err(|error| Failure::failed(error.to_string()))
}
