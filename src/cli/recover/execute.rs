//! Carrying a plan out, going on with one, going back.

use super::fetched::remove_unused_copies;
use super::lost_host::{NarrowedRun, drop_repeated_names, offer_successor, replace_run};
use super::open_run::{FoundRun, find_run};
use super::planning::{PlannedRecovery, resolve_target};
use super::{AbandonArgs, ResumeArgs};
use crate::advice::{ASSUME_DEAD, Advice, QuorateCommand};
use crate::cli::Context;
use crate::cli::runs::takeover::{SharedRuns, declare_volumes};
use crate::cli::runs::{
    HelperGuard, RunMode, RunSession, begin_journal, journal_failure, name_consent, offer_on_run, open_driver,
};
use crate::consent::{Consent, ConsentError, ConsentRequest};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::host::Hosts;
use crate::plan::driver::Timeouts;
use crate::plan::executor::{CheckResult, Driver};
use crate::plan::journal::JournalLine;
use crate::plan::journal::JournalRecord;
use crate::plan::journal::{self, Journal, StepProgress};
use crate::plan::list_held_members;
use crate::plan::runs::RunDirs;
use crate::plan::{AnyOperation, MemberOutcome, Plan, Purpose};
use crate::quote;
use crate::recover::trial::needs_backup_login;
use crate::render::{self, Page, Style};
use crate::site::gather::check_sudo;
use crate::site::takeover::{find_missing_input, is_missing_file};
use crate::snapshot::OpenedBackup;
use crate::suggest::suggest_command;
use crate::target::Target;

/// An empty line, what is confirmed, and the question.
const PROMPT_ROWS: usize = 4;

/// Asks, writes the plan down, and begins.
pub(super) fn execute_new_run(
    mut made: PlannedRecovery,
    (yes, limits): (bool, Timeouts),
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    let consent = ask_consent(&made.plan, RunMode::Run, ("", yes), context)?;
    declare_volumes(&mut made.target)?;
    let mut journal = begin_journal(&made.plan, run_dirs, context)?;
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
    let ended = work.run_to_end(&mut journal, &consent, run_dirs, context);
    remove_unused_copies(&made.target, context);
    ended
}

/// Goes on with a run, or back.
pub(super) fn continue_run(args: &ResumeArgs, way: RunMode, context: &Context) -> Result<u8, Failure> {
    let mut target = resolve_target(&args.target, context)?;
    let _helpers = HelperGuard::new(&target);
    declare_volumes(&mut target)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let copies =
        SharedRuns { target: &target, host_timeout: args.hosts.host_timeout, dead: &args.assume_dead };
    let found = find_run(&copies, &run_dirs, args.run.as_deref(), way.name(), context)
        .inspect_err(|_| copies.warn_about_sudo(context))?;
    let lost = drop_repeated_names(&args.assume_dead, (&found.plan, found.lines()), &target, context)?;
    let narrowed = NarrowedRun::new(&found.plan, found.lines(), &lost)?;
    let plan = &narrowed.plan;
    let undoes_keys =
        plan.purpose == Purpose::Keys && way == RunMode::Rollback && !journal::is_rolled_back(found.lines());
    if !plan.purpose.is_recovery() && journal::is_over(found.lines()) && !undoes_keys
        || journal::is_abandoned(found.lines())
    {
        let state = crate::report::upkeep::name_run_state(found.lines());
        return Err(Failure::refused(format!("run {} has ended: it is {state}", plan.run_id)));
    }
    if !plan.purpose.is_recovery() {
        crate::cli::runs::refuse_unfinished_recovery(&run_dirs, &target, Some(&plan.cluster_id), false)?;
        if target.containers.is_none() {
            let glance = SharedRuns::at_a_glance(&target);
            glance.refuse_open_recovery(&glance.list(None)?)?;
        }
    }
    let way = narrowed.choose_way(way, found.lines(), &target, context)?;
    if way == RunMode::Resume {
        check_inputs(plan, found.lines(), args, &run_dirs)?;
    }
    check_sudo_of_steps(plan, found.lines(), way, &copies)?;
    let backup_login = args.backup_login.read_login(&target)?;
    if backup_login.is_none() && needs_backup_login(plan) {
        context.notify("warning: this run began with --backup-password-file or --backup-token-file: add it, if a login is refused");
    }
    let _cluster = run_dirs.lock_cluster(&plan.cluster_id)?;
    let takeover = found.announce_takeover(args.yes, context) + &narrowed.describe();
    let consent = match plan.purpose.is_recovery() {
        true => ask_consent(plan, way, (&takeover, args.yes), context)?,
        false => ask_consent_to_upkeep(&found, way, (&takeover, args.yes), context)?,
    };
    if way == RunMode::Resume {
        crate::cli::runs::recheck_key_restore(plan, &target, context).map_err(|failure| {
            failure.advise(
                offer_on_run("to make a new plan, end this run with ", "abandon", &plan.run_id)
                    .say(", and restore again"),
            )
        })?;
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
        yes: args.yes,
        shows_steps: true,
        shared: shared.as_ref(),
    };
    let ended = match way {
        RunMode::Abandon => work.execute(&mut journal, &consent, context, async {}).and_then(|()| {
            work.write_report(&journal, &run_dirs)?;
            context.notify(&render::escape(&describe_abandoned(plan, journal.lines())));
            replace_run((&whole, journal.lines()), &target, args, &run_dirs, context)
        }),
        RunMode::Run | RunMode::Resume | RunMode::Rollback => {
            work.run_to_end(&mut journal, &consent, &run_dirs, context)
        }
    };
    // The command that is offered in place of a new plan names the plain copy of the backup.
    if way != RunMode::Abandon || ended.is_ok() {
        remove_unused_copies(&target, context);
    }
    ended
}

fn record_lost_members(journal: &mut Journal, run: &NarrowedRun, context: &Context) -> Result<(), Failure> {
    if run.newly_lost.is_empty() {
        return Ok(());
    }
    journal
        .append(JournalRecord::AssumedDead { members: run.newly_lost.clone() }, context.now())
        .map_err(journal_failure)
}

fn describe_abandoned(plan: &Plan, lines: &[JournalLine]) -> String {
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
                "run {run} was begun with --run, and a command is never taken from another machine"
            ))
            .advise(offer_on_run("give it again: ", "resume --command=COMMAND", run))
            .advise(roll_back("or ")));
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
            failure.hint(format!("copy it to {}, and resume again", path.display())).advise(roll_back("or "))
        }
        false => failure.advise(roll_back("")),
    })
}

pub(super) fn abandon_run(args: &AbandonArgs, context: &Context) -> Result<u8, Failure> {
    let mut target = resolve_target(&args.target, context)?;
    let _helpers = HelperGuard::new(&target);
    declare_volumes(&mut target)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let copies =
        SharedRuns { target: &target, host_timeout: args.hosts.host_timeout, dead: &args.assume_dead };
    let found = find_run(&copies, &run_dirs, args.run.as_deref(), journal::ABANDON, context)?;
    let narrowed = NarrowedRun::new(&found.plan, found.lines(), &args.assume_dead)?;
    let (plan, run) = (&narrowed.plan, &narrowed.plan.run_id);
    if journal::is_over(found.lines()) {
        return Err(Failure::refused(format!("run {run} has already ended")));
    }
    if plan.purpose.is_recovery() && !narrowed.lost.is_empty() {
        return abandon_recovery(found, &narrowed, (&target, args), &run_dirs, context);
    }
    if plan.purpose.is_recovery() {
        let without = QuorateCommand::on_run("resume", run).with(ASSUME_DEAD, ["NAME"]);
        return Err(Failure::refused(format!(
            "run {run} is a recovery: it would leave the cluster half changed"
        ))
        .advise(offer_on_run("continue it: ", "resume", run))
        .advise(offer_on_run("or roll it back: ", "rollback", run))
        .advise(Advice::offer("if the host of a member is lost: ", without)));
    }
    let takeover = found.announce_takeover(args.yes, context);
    let what = format!(
        "{takeover}This ends the {} {run} of {}. Nothing is undone.",
        plan.purpose.noun(),
        plan.cluster
    );
    let question = ConsentRequest { what: &what, word: &plan.cluster, yes: args.yes };
    let consent = Consent::obtain(question, |prompt| context.prompt(prompt))?;
    let (mut journal, shared) = found.take(&run_dirs, context)?;
    journal.abandon(name_consent(args.yes), context.now()).map_err(journal_failure)?;
    if let Some(shared) = &shared {
        copies.record_end((plan, &journal), shared, &run_dirs, &consent, context)?;
    }
    let mut text = format!("Run {run} of {} is abandoned.\n", plan.cluster);
    for name in list_held_members(plan, journal.lines()) {
        text.push_str(&format!("{name} stays stopped, unless something else has started it.\n"));
        if plan.purpose == Purpose::Restart {
            let restart = format!("restart {}", quote::shell_join(&[format!("--members={name}")]));
            text.push_str(&format!("To start it: `{}`\n", suggest_command(&restart, &target, &[])));
            text.push_str(&format!(
                "Without a quorum, `{}` says how.\n",
                suggest_command("check", &target, &[])
            ));
        }
    }
    if plan.purpose == Purpose::Members {
        let command = |verb: &str, operands: &[&str]| suggest_command(verb, &target, operands);
        text.push_str(&format!(
            "The member list may be changed in part: `{}`\nTo begin again with a member that has never started: `{}`\n\
             If the member is not in the list: `{}`\n",
            command("member list", &[]),
            command("member replace --name=NAME", &["ID"]),
            command("member add --peer-urls=URL", &["NAME"])
        ));
    }
    context.complete_advice(&mut text, &target);
    context.print(render::escape_lines(&text).as_bytes())?;
    Ok(0)
}

fn abandon_recovery(
    found: FoundRun,
    narrowed: &NarrowedRun,
    (target, args): (&Target, &AbandonArgs),
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    let (plan, whole, yes) = (&narrowed.plan, found.plan.clone(), args.yes);
    let way = narrowed.choose_way(RunMode::Abandon, found.lines(), target, context)?;
    let _cluster = run_dirs.lock_cluster(&plan.cluster_id)?;
    let takeover = found.announce_takeover(yes, context) + &narrowed.describe();
    let consent = ask_consent(plan, way, (&takeover, yes), context)?;
    let (mut journal, shared) = found.take(run_dirs, context)?;
    record_lost_members(&mut journal, narrowed, context)?;
    let driver = open_driver(plan, target, args.limits.timeouts(&args.hosts), context)?;
    let work =
        RunSession { plan, driver: &driver, target, way, yes, shows_steps: true, shared: shared.as_ref() };
    work.execute(&mut journal, &consent, context, async {})?;
    let mut text =
        format!("{}\n{}", describe_abandoned(plan, journal.lines()), work.write_report(&journal, run_dirs)?);
    text.extend(
        offer_successor(&whole, journal.lines()).map(|next| context.phrase_advice(&next, target) + "\n"),
    );
    context.print(render::escape_lines(&text).as_bytes())?;
    Ok(0)
}

/// `takeover`: lines about the earlier operator and about lost members, or nothing.
fn ask_consent(
    plan: &Plan,
    way: RunMode,
    (takeover, yes): (&str, bool),
    context: &Context,
) -> Result<Consent, Failure> {
    let what = match way {
        RunMode::Run if plan.replaces_data() => {
            format!(
                "This stops all members of {}, and replaces their data by that of the backup.",
                plan.cluster
            )
        }
        RunMode::Run
            if plan.keeps_cluster()
                && plan.members.iter().any(|member| member.becomes == MemberOutcome::Seed) =>
        {
            format!("This stops all servers of {}, and starts them with a new member list.", plan.cluster)
        }
        RunMode::Run if plan.members.iter().any(|member| member.becomes == MemberOutcome::Reseeded) => {
            let restarted = plan.members.iter().find(|member| member.becomes == MemberOutcome::Restarts);
            let restart =
                restarted.map(|member| format!(" It also restarts {}.", member.name)).unwrap_or_default();
            format!("This gives lost members of {} new data, and starts them.{restart}", plan.cluster)
        }
        RunMode::Run
            if plan.keeps_cluster() && plan.members.iter().any(|one| one.becomes == MemberOutcome::Alone) =>
        {
            format!(
                "This stops the member of {} that is left, and starts it as the only voter.",
                plan.cluster
            )
        }
        RunMode::Run if plan.keeps_cluster() => format!("This starts the members of {} again.", plan.cluster),
        RunMode::Run => {
            format!("This stops the old cluster {} and creates a new one from its data.", plan.cluster)
        }
        RunMode::Resume => format!("This continues run {} of {}.", plan.run_id, plan.cluster),
        RunMode::Rollback => format!("This undoes run {} of {}.", plan.run_id, plan.cluster),
        RunMode::Abandon => format!(
            "This ends run {} of {}, so that a new plan can be made. The other members get their old data back, unless a client has \
             written to the new.",
            plan.run_id, plan.cluster
        ),
    };
    let risks = Page::draw(Style::FILE, |page| render::recover::write_risks(plan, page))?;
    let what = match way {
        RunMode::Rollback | RunMode::Abandon => what,
        RunMode::Run if is_plan_on_screen(plan, context) => format!("\n{what}"),
        RunMode::Run | RunMode::Resume => format!("\n{}{what}", String::from_utf8_lossy(&risks)),
    };
    let question = ConsentRequest { what: &format!("{takeover}{what}"), word: &plan.cluster_id, yes };
    Consent::obtain(question, |prompt| context.prompt(prompt)).map_err(|denied| match denied {
        ConsentError::NoTerminal => Failure::refused(denied.to_string()),
        _ => Failure::refused(denied.to_string()).hint("type the id of the cluster, or give --yes"),
    })
}

/// The run may be weeks old: the question says what is left of it.
fn ask_consent_to_upkeep(
    found: &FoundRun,
    way: RunMode,
    (takeover, yes): (&str, bool),
    context: &Context,
) -> Result<Consent, Failure> {
    let plan = &found.plan;
    let run = format!("the {} {} of {}", plan.purpose.noun(), plan.run_id, plan.cluster);
    let what = if way == RunMode::Rollback && plan.purpose == Purpose::Keys {
        format!(
            "This deletes the keys that {run} has created, and writes back the values that it has replaced. Keys that a client has written since stay."
        )
    } else if way == RunMode::Rollback {
        format!("This starts stopped members again, and ends {run}.")
    } else {
        let open = plan
            .steps
            .iter()
            .filter(|step| journal::step_progress(found.lines(), &step.id) != StepProgress::Done);
        let steps = open.map(|step| format!("  {}.\n", step.what));
        let notes = plan.notes.iter().map(|note| format!("- {note}\n"));
        format!("Steps that are left:\n{}This continues {run}.", steps.chain(notes).collect::<String>())
    };
    let what = render::escape_lines(&format!("{takeover}{what}"));
    let question = ConsentRequest { what: &what, word: &plan.cluster, yes };
    Ok(Consent::obtain(question, |prompt| context.prompt(prompt))?)
}

/// Whether the loss is still visible at the prompt.
fn is_plan_on_screen(plan: &Plan, context: &Context) -> bool {
    let mut page = Page::new(context.style());
    render::recover::write_plan(plan, &mut page);
    context.terminal_size().is_some_and(|(_, rows)| page.count_rows() + PROMPT_ROWS <= rows)
}

impl RunSession<'_> {
    fn run_to_end(
        &self,
        journal: &mut Journal,
        consent: &Consent,
        run_dirs: &RunDirs,
        context: &Context,
    ) -> Result<u8, Failure> {
        let mut text = self.execute(journal, consent, context, self.describe_end())?;
        text.push_str(&self.write_report(journal, run_dirs)?);
        if self.way != RunMode::Rollback {
            for (members, command) in render::recover::list_commands_to_add(self.plan) {
                text.push_str(&format!("To add {members}, which the recovery left out:\n  {command}\n"));
            }
        }
        for name in
            journal::list_lost_members(journal.lines()).iter().filter(|_| self.way != RunMode::Rollback)
        {
            let next = match self.target.backend {
                BackendKind::Etcd => QuorateCommand::new("member add").with("--peer-urls", ["URL"]),
                BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                    QuorateCommand::new("member replace")
                }
            };
            let advice =
                Advice::offer(format!("{name} is lost. When it has a new host: "), next.operand(name));
            text.push_str(&(context.phrase_advice(&advice, self.target) + "\n"));
        }
        text.push_str(&format!(
            "Report: {}\n",
            run_dirs.run_dir(&self.plan.run_id).join("report.md").display()
        ));
        text.push_str(&self.list_next_steps(context));
        context.print(render::escape_lines(&text).as_bytes())?;
        Ok(0)
    }

    /// One line. After a rollback, the data is compared with what the plan saw.
    async fn describe_end(&self) -> String {
        let Plan { cluster, run_id, steps, purpose, source, .. } = self.plan;
        if !purpose.is_recovery() {
            let noun = purpose.noun();
            return match self.way {
                RunMode::Rollback if *purpose == Purpose::Keys => {
                    format!("The {noun} of {cluster} is rolled back.\n")
                }
                RunMode::Rollback | RunMode::Abandon => {
                    format!("The {noun} of {cluster} has ended. Members that it had stopped run again.\n")
                }
                RunMode::Run | RunMode::Resume => {
                    format!("The {noun} of {cluster} is finished.\n{}", source.as_deref().unwrap_or_default())
                }
            };
        }
        if self.way != RunMode::Rollback {
            let kept = self
                .plan
                .find_present_copy()
                .map(|path| format!("Its data from before: {}\n", path.display()));
            let id = self.plan.find_shown_cluster_id().map_or(String::new(), |id| format!(": cluster {id}"));
            return format!("{cluster} is recovered{id}.\n{}", kept.unwrap_or_default());
        }
        let mut first_conditions = steps.iter().take(1).flat_map(|step| &step.pre);
        let compared = match first_conditions.find(|condition| condition.condition().outdates_plan()) {
            Some(unmoved) => self.driver.check(unmoved).await,
            None => CheckResult::Yes,
        };
        match compared {
            CheckResult::Yes if self.plan.keeps_gate() => {
                format!("{cluster} has its data from before run {run_id}.\n")
            }
            CheckResult::Yes => format!("{cluster} is as it was before run {run_id}.\n"),
            CheckResult::No(why) => {
                format!(
                    "Run {run_id} of {cluster} is undone. The data has changed meanwhile, and is kept: {why}.\n"
                )
            }
            CheckResult::Unknown(why) => {
                format!(
                    "Run {run_id} of {cluster} is undone. The data was not compared with the plan: {why}.\n"
                )
            }
        }
    }

    fn list_next_steps(&self, context: &Context) -> String {
        let suggest = |verb: &str| {
            let mut command = format!("`{}`", suggest_command(verb, self.target, &[]));
            context.complete_advice(&mut command, self.target);
            command
        };
        if self.way != RunMode::Rollback && self.plan.can_undo_keys() {
            return format!(
                "To take it back: {}\n",
                suggest(&format!("recover rollback --run={}", self.plan.run_id))
            );
        }
        if self.way == RunMode::Rollback && self.plan.keeps_gate() {
            return "The StatefulSet keeps its scheduling gate, so empty members stay stopped.\n\
                    Next: recover again with the same options, or see `quorate runbook show pods`.\n"
                .to_owned();
        }
        if self.way == RunMode::Rollback || !self.plan.purpose.is_recovery() {
            return format!("Next: see the state of the cluster with {}.\n", suggest("check"));
        }
        let old = match &self.target.containers {
            Some(containers) if !containers.url.starts_with("k8s://") => {
                "Check that your clients connect again."
            }
            Some(_) => "Resume the operator, Argo CD or Flux, if you have paused one.",
            None if self.plan.replaces_data() => "Check that your clients connect again.",
            None => "Keep the lost machines off until their old data is gone.",
        };
        let mut steps = vec![format!("Check the cluster: {}", suggest("check"))];
        let chart = self
            .target
            .containers
            .as_ref()
            .and_then(|containers| containers.platform.describe().find_chart());
        if chart == Some(crate::facts::KnownChart::HashicorpConsul) {
            steps.push("With ACLs, a server on a new volume has no agent token.\n     `helm upgrade` runs the chart's job that sets it.".to_owned());
        }
        // Before an operator is resumed, which would start the application.
        steps.extend(self.plan.list_advice_after().map(|advice| advice.replace(": `", ":\n     `")));
        steps.push(old.to_owned());
        steps.push(
            "Restart clients that cache, and take a backup:\n     `quorate runbook show after-recovery`"
                .to_owned(),
        );
        let lines: Vec<String> =
            steps.iter().zip(1..).map(|(step, number)| format!("  {number}. {step}\n")).collect();
        format!("Next:\n{}", lines.concat())
    }
}
