//! The options of a command as a request for a plan, and the work that planning leaves to the command line.

use super::fetched::{fetch_backup, find_unlisted_backup};
use super::trial::try_backup;
use super::{PlanningArgs, commands};
use crate::backend::ObserveOptions;
use crate::cli::accept::Acceptance;
use crate::cli::settings::{Settings, load_settings};

use crate::cli::{Context, TargetArgs, block_on};
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::plan::Plan;
use crate::plan::refusal::Refusal;
use crate::plan::runs::RunDirs;
use crate::recover::local_members::add_local_members;
use crate::recover::planning::{
    self, OperatorInput, PlanningError, RecoveryPlan, Surroundings, plan_recovery,
};
use crate::recover::request::{PlanPurpose, RecoveryRequest};
use crate::recover::situation::Situation;
use crate::recover::source_choice::{PlanningWork, choose_plan};
use crate::recover::trial::TrialReport;
use crate::repository::{Access, FetchedBackup, NewestMoment, Repository, is_bucket};
use crate::snapshot::OpenedBackup;
use crate::target::{Auth, Target};
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// For one request: a store that is lost too must not delay the recovery for long.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// A plan and what it is for.
pub(super) struct PlannedRecovery {
    pub(super) plan: Plan,
    pub(super) target: Target,
    /// The plain and the compacted copy of a backup, where the plan needs one.
    pub(super) fetched: Vec<OpenedBackup>,
    /// The public keys of the identities with which the backup was read.
    pub(super) public_keys: Vec<String>,
    pub(super) backup_login: Option<Auth>,
    /// The plan has already recorded the hazards that it accepts.
    pub(super) acceptance: Acceptance,
}

/// Returns the target, and fails unless there is exactly one.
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

pub(super) fn make_plan(
    mut target: Target,
    args: &PlanningArgs,
    purpose: PlanPurpose,
    context: &Context,
) -> Result<PlannedRecovery, Failure> {
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let backup_login = args.backup_login.read_login(&target)?;
    let acceptance = args.to_acceptance(purpose);
    let request = RecoveryRequest {
        purpose,
        assume_dead: &args.assume_dead,
        accepted: &acceptance.names,
        has_replacements: !args.replace.is_empty(),
        snapshot: args.snapshot.as_deref(),
        has_moment: args.moment.is_given(),
        has_backup_login: backup_login.is_some(),
        ignores_repository: args.ignore_repository,
        replaces_data: args.replace_data,
        alone: args.alone,
        restart_survivor: args.restart_survivor,
        host_timeout: args.hosts.host_timeout,
    };
    request.check(&target)?;
    let replacements: Vec<_> =
        args.replace.iter().map(|given| block_on(given.declare(&mut target))?).collect::<Result<_, _>>()?;
    let here = read_surroundings(&target, context);
    let work = CommandWork {
        target: &target,
        backup_login: backup_login.as_ref(),
        args,
        purpose,
        run_dirs: &run_dirs,
        here: &here,
        context,
        public_keys: RefCell::default(),
    };
    let (mut plan, fetched) = choose_plan(&target, request, &replacements, &here, &work)?;
    let public_keys = work.public_keys.into_inner();
    plan.encrypts_copies |= crate::cli::runs::has_encrypted_backups(&target, context)
        || !fetched.is_empty() && args.keys.is_given(context);
    let plan = commands::complete_commands_to_add(plan, &target, context).accept_hazards(&acceptance.names);
    Ok(PlannedRecovery { plan, target, fetched, public_keys, backup_login, acceptance })
}

struct CommandWork<'a> {
    target: &'a Target,
    backup_login: Option<&'a Auth>,
    args: &'a PlanningArgs,
    purpose: PlanPurpose,
    run_dirs: &'a RunDirs,
    here: &'a Surroundings<'a>,
    context: &'a Context,
    public_keys: RefCell<Vec<String>>,
}

impl PlanningWork for CommandWork<'_> {
    fn observe_and_plan(&self, operator: OperatorInput<'_>) -> Result<RecoveryPlan, PlanningError> {
        block_on(plan_recovery(self.target, operator, self.run_dirs, self.here))?
    }

    fn fetch_backup(&self, given: Option<&Path>) -> Result<Option<FetchedBackup>, Failure> {
        let (fetched, keys) =
            fetch_backup(self.target, given, self.args, self.purpose, self.context)?.unzip();
        self.public_keys.replace(keys.unwrap_or_default());
        Ok(fetched)
    }

    fn try_backup(&self, situation: &Situation) -> Result<TrialReport, Failure> {
        try_backup(situation, self.target, self.backup_login, self.args, self.context)
    }

    fn read_newest_moment(&self, place: &Path) -> Result<Option<NewestMoment>, Failure> {
        if !is_bucket(place) && !place.exists() {
            return Err(Failure::failed("there is no such directory; it may not be mounted"));
        }
        let access = Access { time_limit: Some(STORE_TIMEOUT), ..self.context.repository_access() };
        let cluster = ClusterOrigin::from_target(self.target, &self.context.host_name());
        Repository::open(place, &access)?.find_newest_moment(&cluster, self.context.now())
    }

    fn find_unlisted_backup(&self) -> Option<PathBuf> {
        find_unlisted_backup(self.target, self.context)
    }

    /// False without a terminal.
    fn confirm_dead_members(&self, refusal: &Refusal) -> Result<bool, Failure> {
        let names = refusal.unproven.join(" ");
        let question = format!(
            "{}.\nMake sure that their machines are off, and that their servers will not start again with their old \
             data.\nType `{names}` if these members are dead: ",
            refusal.why
        );
        Ok(self
            .context
            .prompt(&question)?
            .is_some_and(|typed| typed.replace(", ", " ").replace(',', " ") == names))
    }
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
