//! From the options of a command to a plan, with the questions to the operator.

use super::fetched::find_unlisted_backup;
use super::newer_backup::find_newer_backup;
use super::trial::try_backup;
use super::{PlanningArgs, commands};
use crate::advice::{Advice, Repeat};
use crate::backend::{ObserveOptions, last_run};
use crate::cli::observed::add_local_members;
use crate::cli::settings::{Settings, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::runs::RunDirs;
use crate::plan::{DataLoss, Plan};
use crate::recover::planning::{
    self, OperatorInput, PlanningError, RecoveryPlan, Surroundings, leave_to_distribution, plan_recovery,
};
use crate::recover::situation::Replacement;
use crate::snapshot::{OpenedBackup, find_saved_name};
use crate::{offline, quote};

use crate::target::{Auth, Target};
use std::path::{Path, PathBuf};

/// A plan and what it is for.
pub(super) struct PlannedRecovery {
    pub(super) plan: Plan,
    pub(super) target: Target,
    /// The plain and the compacted copy of a backup, where the plan needs one.
    pub(super) fetched: Vec<OpenedBackup>,
    pub(super) backup_login: Option<Auth>,
}

/// The one cluster that is meant.
pub(super) fn resolve_target(args: &TargetArgs, context: &Context) -> Result<Target, Failure> {
    let Settings { mut targets, .. } = load_settings(args, context)?;
    if targets.len() > 1 {
        return Err(Failure::usage("recover works on one cluster at a time").hint("give one target"));
    }
    let mut target = targets.pop().ok_or_else(|| Failure::usage("no target"))?;
    add_local_members(&mut target)?;
    context.subject.get_or_init(|| target.clone());
    Ok(target)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PlanPurpose {
    /// The operator may be asked about members that cannot be seen.
    Interactive,
    Unattended,
    Preview,
    Scripts,
}

pub(super) fn make_plan(
    mut target: Target,
    args: &PlanningArgs,
    purpose: PlanPurpose,
    context: &Context,
) -> Result<PlannedRecovery, Failure> {
    if target.containers.is_some() {
        check_container_options(args, purpose)?;
    }
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    check_options(args, target.backend)?;
    if args.replace_data && purpose == PlanPurpose::Scripts {
        return Err(
            Failure::usage("--replace-data is not supported for scripts").hint("use `quorate recover run`")
        );
    }
    let replacements =
        args.replace.iter().map(|given| block_on(given.declare(&mut target))?).collect::<Result<_, _>>()?;
    let replaced = args.replace.iter().map(|new| new.old.clone());
    let dead = args.assume_dead.iter().cloned().chain(replaced).collect();
    let backup_login = args.backup_login.read_login(&target)?;
    if backup_login.is_some() && purpose == PlanPurpose::Scripts {
        return Err(
            Failure::usage("a script has only one login").hint("give that of the backup as the usual login")
        );
    }
    let mut planner = Planner {
        target: &target,
        backup_login: backup_login.as_ref(),
        args,
        purpose,
        run_dirs: &run_dirs,
        context,
        dead,
        replacements,
        refusal: None,
    };
    let (RecoveryPlan { mut plan, situation }, mut fetched) = planner.plan_with(args.snapshot.as_deref())?;
    if let Some(newer) = find_newer_backup(&mut plan, &situation, &target, args, context)? {
        match planner.plan_with(Some(newer.place)) {
            Ok(planned) => {
                (RecoveryPlan { plan, .. }, fetched) = planned;
                newer.describe_use(&mut plan);
            }
            Err(failure) => newer.pass_over(&mut plan, failure, planner.refusal.as_ref())?,
        }
    }
    if args.snapshot.as_ref().is_some_and(|given| given.is_dir()) && !args.moment.is_given() {
        warn_about_unlisted_backup(&mut plan, args.snapshot.as_deref(), &target, context);
    }
    let plan = commands::complete_commands_to_add(plan, &target, context);
    Ok(PlannedRecovery { plan: plan.with_hash(), target, fetched, backup_login })
}

fn warn_about_unlisted_backup(plan: &mut Plan, given: Option<&Path>, target: &Target, context: &Context) {
    let resolve = |path: Option<&Path>| path?.canonicalize().ok();
    let newer = find_unlisted_backup(target, context).filter(|file| resolve(file.parent()) == resolve(given));
    if let (Some(file), Some(DataLoss::AtRisk { entries, .. })) = (newer, &mut plan.loss) {
        let option = quote::command_line("--snapshot", &[&file.display().to_string()]);
        entries.insert(
            0,
            format!("WARNING: A newer backup of another program is not used. To use it, give `{option}`."),
        );
    }
}

struct Planner<'a> {
    target: &'a Target,
    backup_login: Option<&'a Auth>,
    args: &'a PlanningArgs,
    purpose: PlanPurpose,
    run_dirs: &'a RunDirs,
    context: &'a Context,
    /// Also those that the operator has confirmed at the prompt.
    dead: Vec<String>,
    replacements: Vec<Replacement>,
    /// Why the last plan was refused.
    refusal: Option<Refusal>,
}

impl Planner<'_> {
    /// Also returns the copies of the backup that were made.
    fn plan_with(&mut self, backup: Option<&Path>) -> Result<(RecoveryPlan, Vec<OpenedBackup>), Failure> {
        let Planner { target, context, .. } = *self;
        let fetched = super::fetched::fetch_backup(target, backup, self.args, self.purpose, context)?;
        let snapshot = fetched.as_ref().map(OpenedBackup::path).or(backup);
        refuse_newer_files(target, snapshot, context)?;
        let planned = match self.observe_and_plan(snapshot, None)? {
            Err(PlanningError::Refused(refusal))
                if self.purpose == PlanPurpose::Interactive
                    && !refusal.unproven.is_empty()
                    && refusal.others.iter().all(|other| !other.unproven.is_empty())
                    && confirm_dead_members(&refusal, context)? =>
            {
                self.dead.extend(refusal.unproven);
                self.observe_and_plan(snapshot, None)?
            }
            planned => planned,
        };
        let failure = match leave_to_distribution(planned, target)
            .and_then(|planned| self.add_trial(planned, snapshot))
        {
            Ok((mut planned, compacted)) => {
                fetched.iter().for_each(|backup| describe_fetched(&mut planned.plan, backup));
                return Ok((planned, fetched.into_iter().chain(compacted).collect()));
            }
            Err(PlanningError::Failed(failure)) => failure,
            Err(PlanningError::Refused(refusal)) => {
                self.refusal = Some(refusal.clone());
                let place = (backup.is_none() && refusal.rule == RefusalRule::NoSurvivor)
                    .then(|| find_unlisted_backup(target, context).or(target.snapshots.clone()))
                    .flatten();
                let offer = |place: PathBuf| {
                    Advice::offer(
                        "to use the backups of this cluster: ",
                        Repeat::with("--snapshot", [place.display().to_string()]),
                    )
                };
                place.map(offer).into_iter().fold(Failure::from(refusal), Failure::advise)
            }
        };
        Err(fetched.iter().fold(failure, |failure, backup| backup.relabel_failure(failure)))
    }

    /// Plans again if the backup has to be compacted, and returns that copy.
    fn add_trial(
        &self,
        mut planned: RecoveryPlan,
        snapshot: Option<&Path>,
    ) -> Result<(RecoveryPlan, Option<OpenedBackup>), PlanningError> {
        let mut report =
            try_backup(&planned.situation, (self.target, self.backup_login), self.args, self.context)?;
        let compacted = report.compacted.take();
        if let Some(compacted) = &compacted {
            planned = self.observe_and_plan(snapshot, Some(&compacted.files))??;
            relabel_plan(&mut planned.plan, &compacted.copy);
        }
        report.add_to(&mut planned.plan);
        Ok((planned, compacted.map(|compacted| compacted.copy)))
    }

    fn observe_and_plan(
        &self,
        snapshot: Option<&Path>,
        compacted: Option<&offline::EtcdFiles>,
    ) -> Result<Result<RecoveryPlan, PlanningError>, Failure> {
        let Planner { target, args, .. } = *self;
        let operator = OperatorInput {
            dead: &self.dead,
            assume_no_jobs: args.assume_no_jobs,
            assume_paused: args.assume_paused,
            snapshot,
            compacted,
            allow_foreign_snapshot: args.allow_foreign_snapshot,
            replaces_data: args.replace_data,
            replacements: &self.replacements,
            replaces_run: args.replaces_run,
            alone: args.alone,
            restart_survivor: args.restart_survivor,
            is_preview: self.purpose == PlanPurpose::Preview,
            for_scripts: self.purpose == PlanPurpose::Scripts,
            host_timeout: Some(args.hosts.host_timeout),
        };
        block_on(plan_recovery(target, operator, self.run_dirs, &read_surroundings(target, self.context)))
    }
}

/// People know the backup by the name that they gave, not by its copy.
fn relabel_plan(plan: &mut Plan, backup: &OpenedBackup) {
    for text in plan.source.iter_mut().chain(&mut plan.notes) {
        *text = backup.relabel_text(text);
    }
}

fn describe_fetched(plan: &mut Plan, backup: &OpenedBackup) {
    relabel_plan(plan, backup);
    plan.notes.push(format!("{} Its plain copy is removed when the run has ended.", backup.note()));
}

/// A plan compares with the last known members and revision, and with the cluster that a manifest names.
fn refuse_newer_files(target: &Target, snapshot: Option<&Path>, context: &Context) -> Result<(), Failure> {
    let snapshot = snapshot.and_then(|path| context.cwd.join(path).canonicalize().ok());
    let snapshot = snapshot.map(|path| find_saved_name(&path));
    let manifest =
        snapshot.and_then(|path| Some((offline::manifest_path(&path), offline::find_newer_manifest(&path)?)));
    let last_run = || last_run::find_newer_last_run(&context.state_dir()?, target);
    let Some((path, newer)) = manifest.or_else(last_run) else { return Ok(()) };
    let path = path.display().to_string();
    let rename = quote::shell_join(&["mv".to_owned(), path.clone(), format!("{path}.newer")]);
    Err(Failure::refused(format!("{path}: {newer}"))
        .hint(format!("or recover without what it says: {rename}")))
}

/// Refuses options that the recovery of this system does not have.
fn check_options(args: &PlanningArgs, backend: BackendKind) -> Result<(), Failure> {
    let restart = Failure::usage("--restart-survivor is only for Consul")
        .hint("leave it out: fencing tokens of this system grow without it");
    match backend {
        BackendKind::Etcd if args.alone => Err(Failure::usage("--alone is not supported for etcd")
            .hint("its recovery always begins with one member, and leaves out members without a `host`")),
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault
            if args.restart_survivor.is_some() =>
        {
            Err(restart)
        }
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => Ok(()),
    }
}

fn check_container_options(args: &PlanningArgs, purpose: PlanPurpose) -> Result<(), Failure> {
    let given = [
        ("--replace", !args.replace.is_empty()),
        ("--alone", args.alone),
        ("--restart-survivor", args.restart_survivor.is_some()),
        ("-o script", purpose == PlanPurpose::Scripts),
    ];
    let Some((option, _)) = given.iter().find(|(_, is_given)| *is_given) else { return Ok(()) };
    Err(Failure::usage(format!("{option} is not supported for pods and containers")).hint("leave it out"))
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

pub(in crate::cli) fn read_surroundings<'a>(target: &Target, context: &'a Context) -> Surroundings<'a> {
    Surroundings {
        clock: Box::new(|| context.now()),
        cwd: context.cwd.clone(),
        machine: context.host_name(),
        state_dir: context.state_dir(),
        etcdctl: commands::build_etcdctl_call(target, context),
    }
}

pub(super) fn observe_options(context: &Context) -> ObserveOptions {
    planning::observe_options(context.state_dir(), context.now())
}
