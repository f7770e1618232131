//! Carrying a plan out, going on with one, going back.

use super::confirmation::{ask_consent, ask_consent_to_upkeep};
use super::ending::run_to_end;
use super::fetched::remove_unused_copies;
use super::lost_host::replace_run;
use super::open_run::find_run;
use super::planning::{PlannedRecovery, resolve_target};
use super::{AnswerArgs, ResumeArgs};
use crate::cli::runs::{
    HelperGuard, RunMode, RunSession, journal_failure, offer_on_run, open_driver, save_report,
    warn_about_sudo,
};
use crate::cli::{Context, OutputFormat};
use crate::failure::Failure;
use crate::host::Hosts;
use crate::plan::driver::Timeouts;
use crate::plan::journal::{self, Journal, JournalLine, JournalRecord, StepProgress};
use crate::plan::open_runs::{begin_journal, refuse_unfinished_recovery};
use crate::plan::plain_copies::decrypt_key_file;
use crate::plan::plain_copies::store_recipients;
use crate::plan::runs::RunDirs;
use crate::plan::{AnyOperation, Plan, Purpose};
use crate::recover::narrowed_run::{NarrowedRun, drop_repeated_names};
use crate::recover::shared_runs::{SharedRuns, declare_volumes};
use crate::recover::trial::needs_backup_login;
use crate::render;
use crate::site::gather::check_sudo;
use crate::site::takeover::{find_missing_input, is_missing_file};
use crate::snapshot::OpenedBackup;

/// Shows the plan, asks, writes it down, and begins.
pub(super) fn execute_new_run(
    mut made: PlannedRecovery,
    answer: AnswerArgs,
    limits: Timeouts,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    if answer.output == OutputFormat::Table {
        context.print_page(|page| render::recover::write_plan(&made.plan, page))?;
    }
    made.plan = made.acceptance.settle_plan(&made.plan, context)?;
    let yes = answer.yes;
    let consent = ask_consent(&made.plan, RunMode::Run, "", yes, context)?;
    declare_volumes(&mut made.target)?;
    // The other copies are removed at the end, but the data from before is the way back.
    if made.plan.find_present_copy().is_some() {
        store_recipients(&run_dirs.run_dir(&made.plan.run_id), &made.public_keys)?;
    }
    let mut journal = begin_journal(&made.plan, run_dirs, context.now())?;
    made.fetched.into_iter().for_each(OpenedBackup::leave_files);
    let driver = open_driver(&made.plan, &made.target, limits, context)?.with_backup_login(made.backup_login);
    let work = RunSession {
        plan: &made.plan,
        driver: &driver,
        target: &made.target,
        way: RunMode::Run,
        yes,
        shows_steps: true,
        shared: None,
    };
    let ended = run_to_end(&work, &mut journal, &consent, answer.output, context);
    remove_unused_copies(&made.target, context);
    ended
}

/// Goes on with a run, or back.
pub(super) fn continue_run(args: &ResumeArgs, way: RunMode, context: &Context) -> Result<u8, Failure> {
    let mut target = resolve_target(&args.target.reinstate(args.run.as_ref()), context)?;
    let _helpers = HelperGuard::new(&target);
    declare_volumes(&mut target)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let copies =
        SharedRuns { target: &target, host_timeout: args.hosts.host_timeout, dead: &args.assume_dead };
    let found = find_run(&copies, &run_dirs, args.run.as_deref(), way.name(), context)
        .inspect_err(|_| warn_about_sudo(&copies, context))?;
    if journal::is_cleaned(found.lines()) {
        let run = &found.plan.run_id;
        return Err(Failure::refused(format!("run {run} has ended, and its old data was deleted by `recover clean`"))
            .hint("to go back to earlier data, restore a backup: `quorate recover run --snapshot FILE --replace-data`"));
    }
    let open = |plan: &Plan| open_driver(plan, &target, Timeouts::default(), context);
    let lost = drop_repeated_names(&args.assume_dead, &found.plan, found.lines(), &target, &open)?;
    let narrowed = NarrowedRun::new(&found.plan, found.lines(), &lost)?;
    let plan = &narrowed.plan;
    let undoes_keys =
        plan.purpose == Purpose::Keys && way == RunMode::Rollback && !journal::is_rolled_back(found.lines());
    if !plan.purpose.is_recovery() && journal::is_over(found.lines()) && !undoes_keys
        || journal::is_abandoned(found.lines())
        // The run's steps would not find their files.
        || plan.encrypts_copies && way == RunMode::Resume && journal::is_over(found.lines())
    {
        let state = crate::report::upkeep::name_run_state(found.lines());
        return Err(Failure::refused(format!("run {} has ended: it is {state}", plan.run_id)));
    }
    if !plan.purpose.is_recovery() {
        refuse_unfinished_recovery(&run_dirs, &target, Some(&plan.cluster_id), false)?;
        if target.containers.is_none() {
            let glance = SharedRuns::at_a_glance(&target);
            glance.refuse_open_recovery(&glance.list(None)?)?;
        }
    }
    let way = narrowed.choose_way(way, found.lines(), &open)?;
    if way == RunMode::Resume {
        check_inputs(plan, found.lines(), args, &run_dirs)?;
    }
    check_sudo_of_steps(plan, found.lines(), way, &copies)?;
    let backup_login = args.backup_login.read_login(&target)?;
    if backup_login.is_none() && needs_backup_login(plan) {
        context.notify("warning: this run began with --backup-password-file or --backup-token-file: add it, if a login is refused");
    }
    let _cluster = run_dirs.lock_cluster(&plan.cluster_id)?;
    let takeover = found.announce_takeover(args.answer.yes, context) + &narrowed.describe();
    let consent = match plan.purpose.is_recovery() {
        true => ask_consent(plan, way, &takeover, args.answer.yes, context)?,
        false => ask_consent_to_upkeep(&found, way, &takeover, args.answer.yes, context)?,
    };
    if way == RunMode::Resume {
        crate::cli::runs::recheck_key_restore(plan, &target, context).map_err(|failure| {
            failure.hint(
                offer_on_run("to make a new plan, end this run with ", "abandon", &plan.run_id)
                    .say(", and restore again"),
            )
        })?;
    }
    if undoes_keys {
        decrypt_key_file(&run_dirs.run_dir(&plan.run_id), &args.keys.read(context)?)?;
    }
    let whole = found.plan.clone();
    let (mut journal, shared) = found.take(&run_dirs, context)?;
    record_lost_members(&mut journal, &narrowed, context)?;
    let limits = Timeouts { ready: args.timeout, ..args.limits.timeouts(&args.hosts) };
    let driver = open_driver(plan, &target, limits, context)?;
    let driver = driver.with_backup_login(backup_login).with_command(args.command.clone());
    let work = RunSession {
        plan,
        driver: &driver,
        target: &target,
        way,
        yes: args.answer.yes,
        shows_steps: true,
        shared: shared.as_ref(),
    };
    let ended = match way {
        RunMode::Abandon => work.execute(&mut journal, &consent, context, async {}).and_then(|()| {
            save_report(plan, &journal, &run_dirs)?;
            context.notify(&render::escape(&describe_abandoned(plan, journal.lines())));
            replace_run(&whole, journal.lines(), &target, args, &run_dirs, context)
        }),
        RunMode::Run | RunMode::Resume | RunMode::Rollback => {
            run_to_end(&work, &mut journal, &consent, args.answer.output, context)
        }
    };
    // The command that is offered in place of a new plan names the plain copy of the backup.
    if way != RunMode::Abandon || ended.is_ok() {
        remove_unused_copies(&target, context);
    }
    ended
}

pub(super) fn record_lost_members(
    journal: &mut Journal,
    run: &NarrowedRun,
    context: &Context,
) -> Result<(), Failure> {
    if run.newly_lost.is_empty() {
        return Ok(());
    }
    journal
        .append(JournalRecord::AssumedDead { members: run.newly_lost.clone() }, context.now())
        .map_err(journal_failure)
}

pub(super) fn describe_abandoned(plan: &Plan, lines: &[JournalLine]) -> String {
    let data = match journal::keeps_new_data(lines) {
        true => "The members keep the new data, because a client may have written to it.",
        false => "The members have their old data, and those that it has stopped stay stopped.",
    };
    format!("Run {} of {} is abandoned. {data}", plan.run_id, plan.cluster)
}

/// Only the hosts with work to do: a broken sudo elsewhere must not keep a member stopped.
fn check_sudo_of_steps(
    plan: &Plan,
    lines: &[JournalLine],
    way: RunMode,
    copies: &SharedRuns<'_>,
) -> Result<(), Failure> {
    let steps = plan.steps.iter().filter(|step| match journal::step_progress(lines, &step.id) {
        StepProgress::NotStarted | StepProgress::Undone => way != RunMode::Rollback,
        // The rollback of upkeep leaves finished members alone.
        StepProgress::Done => plan.purpose.is_recovery(),
        _ => true,
    });
    let specs = steps.filter_map(|step| plan.hosts.get(&step.host));
    crate::cli::block_on(async { check_sudo(&Hosts::new(copies.host_timeout), specs).await })?
        .map_err(Failure::from)
}

/// A run that was taken over lacks the commands and the files of its first operator. That must show before a member is stopped.
fn check_inputs(
    plan: &Plan,
    lines: &[JournalLine],
    args: &ResumeArgs,
    run_dirs: &RunDirs,
) -> Result<(), Failure> {
    let run = &plan.run_id;
    let roll_back = |or: &str| offer_on_run(&format!("{or}roll it back, and begin again: "), "rollback", run);
    let lacks_command = plan.steps.iter().any(|step| {
        matches!(&step.action, AnyOperation::RunCommand(command) if command.line.is_empty())
            && journal::step_progress(lines, &step.id) != StepProgress::Done
    });
    match (lacks_command, &args.command) {
        (true, None) => {
            return Err(Failure::refused(format!(
                "run {run} was begun with --command, and a command is never taken from another machine"
            ))
            .hint(offer_on_run("give it again: ", "resume --command=COMMAND", run))
            .hint(roll_back("or ")));
        }
        (false, Some(_)) => return Err(Failure::usage(format!("--command: run {run} lacks no command"))),
        _ => {}
    }
    let Some((step, path)) = find_missing_input(plan, lines, &run_dirs.run_dir(run), std::path::Path::exists)
    else {
        return Ok(());
    };
    let lacks = path.file_name().unwrap_or_default().display();
    let failure = Failure::refused(format!(
        "step {} of run {run} needs {lacks}, which only its first machine has",
        step.id
    ));
    Err(match is_missing_file(&path) {
        true => {
            failure.hint(format!("copy it to {}, and resume again", path.display())).hint(roll_back("or "))
        }
        false => failure.hint(roll_back("")),
    })
}
