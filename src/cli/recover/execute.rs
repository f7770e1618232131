//! Carrying a plan out, going on with one, going back.

use super::planning::{PlannedRecovery, open_driver, resolve_target};
use super::{ResumeArgs, RunArgs, next_command};
use crate::cli::{Context, block_on};
use crate::consent::{Consent, ConsentError, ConsentRequest};
use crate::failure::{Failure, FailureKind};
use crate::plan::driver::LiveDriver;
use crate::plan::executor::{CheckResult, Driver, ExecutionError, Executor, StepEvent};
use crate::plan::journal::{
    self, JOURNAL_FILE, Journal, JournalError, JournalFile, JournalRecord, recorded_plan,
};
use crate::plan::runs::RunDirs;
use crate::plan::{MemberOutcome, Phase, Plan};
use crate::render::{self, Page, Style};
use crate::suggest::suggest_command;
use crate::target::Target;
use crate::{interrupt, private, quote};

/// An empty line, what is confirmed, and the question.
const PROMPT_ROWS: usize = 4;

/// Which way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RunMode {
    Run,
    /// From where it was.
    Resume,
    Rollback,
}

impl RunMode {
    fn name(self) -> &'static str {
        match self {
            RunMode::Run => "run",
            RunMode::Resume => "resume",
            RunMode::Rollback => "rollback",
        }
    }
}

/// Asks, writes the plan down, and begins.
pub(super) fn execute_new_run(
    made: &PlannedRecovery,
    args: &RunArgs,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    let yes = args.yes;
    let consent = ask_consent(&made.plan, RunMode::Run, yes, context)?;
    let dir = run_dirs.run_dir(&made.plan.run_id);
    let journal_file = JournalFile::lock(&dir).map_err(journal_failure)?;
    let text = serde_json::to_vec_pretty(&made.plan).map_err(|error| Failure::failed(error.to_string()))?;
    private::write_private_file(&dir.join("plan.json"), &text)?;
    let journal =
        Journal::open_for_plan(&made.plan, Box::new(journal_file), context.now()).map_err(journal_failure)?;
    let driver = open_driver(&made.plan, &made.target, args.limits.timeouts(&args.what.hosts), context)?;
    let work = RunSession { plan: &made.plan, driver: &driver, target: &made.target, way: RunMode::Run, yes };
    work.execute(journal, &consent, run_dirs, context)
}

/// Goes on with a run, or back.
pub(super) fn continue_run(args: &ResumeArgs, way: RunMode, context: &Context) -> Result<u8, Failure> {
    let target = resolve_target(&args.target, context)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let run = match &args.run {
        Some(run) => run.clone(),
        None => find_unfinished_run(&run_dirs, &target)?,
    };
    let dir = run_dirs.run_dir(&run);
    if !dir.join(JOURNAL_FILE).is_file() {
        return Err(Failure::usage(format!("there is no run {run}")).hint("see `quorate recover status`"));
    }
    let journal_file = JournalFile::lock(&dir).map_err(|error| {
        match (&error, journal::read_journal(&dir.join(JOURNAL_FILE))) {
            (JournalError::Busy, Ok(lines)) => {
                let busy = recorded_plan(&lines)
                    .and_then(|plan| run_dirs.find_busy_process(&run, plan, &target.name));
                busy.unwrap_or_else(|| journal_failure(error))
            }
            _ => journal_failure(error),
        }
    })?;
    let journal = Journal::open(Box::new(journal_file)).map_err(|error| match error {
        JournalError::Damaged { .. } | JournalError::Newer(_) => {
            run_dirs.describe_unreadable_run(run.clone(), &error).to_failure()
        }
        other => journal_failure(other),
    })?;
    let plan = journal.plan().cloned().ok_or_else(|| journal_failure(JournalError::Empty))?;
    if !is_cluster_of(&plan, &target) {
        let run_option = quote::shell_join(&[format!("--run={run}")]);
        let command =
            quote::command_line(&format!("quorate recover {} {run_option}", way.name()), &[&plan.cluster]);
        return Err(Failure::refused(format!(
            "run {run} belongs to cluster {}, not {}",
            plan.cluster, target.name
        ))
        .hint(format!("`{command}`")));
    }
    let _cluster = run_dirs.lock_cluster(&plan.cluster_id)?;
    let consent = ask_consent(&plan, way, args.yes, context)?;
    let driver = open_driver(&plan, &target, args.limits.timeouts(&args.hosts), context)?;
    let work = RunSession { plan: &plan, driver: &driver, target: &target, way, yes: args.yes };
    work.execute(journal, &consent, &run_dirs, context)
}

/// By its name; by an address, if one of them was given without a name.
fn is_cluster_of(plan: &Plan, target: &Target) -> bool {
    let has_no_name = |cluster: &str| cluster.contains(':');
    let is_member = |endpoint: &String| plan.members.iter().any(|member| member.urls.contains(endpoint));
    plan.cluster == target.name
        || (has_no_name(&plan.cluster) || has_no_name(&target.name)) && target.endpoints.iter().any(is_member)
}

/// The one run of this cluster that is not at its end.
fn find_unfinished_run(run_dirs: &RunDirs, target: &Target) -> Result<String, Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    let mut runs: Vec<&(String, Plan)> =
        unfinished.intact.iter().filter(|(_, plan)| is_cluster_of(plan, target)).collect();
    if runs.is_empty() {
        if let Some(unreadable) = unfinished.find_unreadable(&target.name, None) {
            return Err(unreadable.to_failure());
        }
        // Of another cluster, or of this one under another name: what is wrong with it is said later.
        runs = unfinished.intact.iter().collect();
        if let Some(unreadable) = unfinished.unreadable.first().filter(|_| runs.is_empty()) {
            return Err(unreadable.to_failure());
        }
    }
    match runs.as_slice() {
        [(run, _)] => Ok(run.clone()),
        [] => Err(Failure::usage("no run is unfinished").hint("see `quorate recover status`").hint(
            "a finished run can be undone only by name, with --run ID, and only until a client writes",
        )),
        several => Err(Failure::usage(format!("{} runs are unfinished", several.len())).hint(format!(
            "choose one with --run: {}",
            several.iter().map(|(run, _)| run.as_str()).collect::<Vec<_>>().join(", ")
        ))),
    }
}

fn ask_consent(plan: &Plan, way: RunMode, yes: bool, context: &Context) -> Result<Consent, Failure> {
    let what = match way {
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
    };
    let risks = Page::draw(Style::FILE, |page| render::recover::write_risks(plan, page))?;
    let what = match way {
        RunMode::Rollback => what,
        RunMode::Run if is_plan_on_screen(plan, context) => format!("\n{what}"),
        RunMode::Run | RunMode::Resume => format!("\n{}{what}", String::from_utf8_lossy(&risks)),
    };
    let question = ConsentRequest { what: &what, word: &plan.cluster_id, yes };
    Consent::obtain(question, |prompt| context.prompt(prompt)).map_err(|denied| match denied {
        ConsentError::NoTerminal => Failure::refused(denied.to_string()),
        _ => Failure::refused(denied.to_string()).hint("type the id of the cluster, or give --yes"),
    })
}

/// Whether the loss is still visible at the prompt.
fn is_plan_on_screen(plan: &Plan, context: &Context) -> bool {
    let mut page = Page::new(context.style());
    render::recover::write_plan(plan, &mut page);
    context.terminal_size().is_some_and(|(_, rows)| page.count_rows() + PROMPT_ROWS <= rows)
}

struct RunSession<'a> {
    plan: &'a Plan,
    driver: &'a LiveDriver,
    target: &'a Target,
    way: RunMode,
    yes: bool,
}

impl RunSession<'_> {
    fn execute(
        &self,
        mut journal: Journal,
        consent: &Consent,
        run_dirs: &RunDirs,
        context: &Context,
    ) -> Result<u8, Failure> {
        let how = if self.yes { "--yes" } else { "typed" };
        let begun = JournalRecord::Begun { verb: self.way.name().into(), consent: how.into() };
        journal.append(begun, context.now()).map_err(|error| self.journal_write_failure(error))?;
        let mut emit = |event: StepEvent| context.notify(&render::recover::progress_line(self.plan, &event));
        let clock = || context.now();
        let mut executor = Executor {
            plan: self.plan,
            driver: self.driver,
            journal: &mut journal,
            clock: &clock,
            emit: &mut emit,
            cancelled: &interrupt::is_requested,
        };
        let steps = async {
            match self.way {
                RunMode::Run | RunMode::Resume => executor.run(consent).await,
                RunMode::Rollback => executor.rollback(consent).await,
            }
        };
        let ended = block_on(async {
            announce_ctrl_c(steps, context).await?;
            Ok((self.driver.find_leftovers(self.plan).await, self.describe_end().await))
        })?;
        match ended {
            Ok(((left, unseen), end)) => {
                let record = JournalRecord::LeftBehind { left, unseen };
                journal.append(record, context.now()).map_err(journal_failure)?;
                self.report_success(end, &journal, run_dirs, context)
            }
            Err(stop) => Err(self.execution_failure(stop, &mut journal, context)),
        }
    }

    /// One line. After a rollback, the data is compared with what the plan saw.
    async fn describe_end(&self) -> String {
        let Plan { cluster, run_id, new_cluster_id, steps, .. } = self.plan;
        if self.way != RunMode::Rollback {
            return format!("{cluster} is recovered: cluster {}.\n", new_cluster_id.as_deref().unwrap_or(""));
        }
        let mut first_conditions = steps.iter().take(1).flat_map(|step| &step.pre);
        let compared = match first_conditions.find(|condition| condition.condition().outdates_plan()) {
            Some(unmoved) => self.driver.check(unmoved).await,
            None => CheckResult::Yes,
        };
        match compared {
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

    fn report_success(
        &self,
        mut text: String,
        journal: &Journal,
        run_dirs: &RunDirs,
        context: &Context,
    ) -> Result<u8, Failure> {
        let dir = run_dirs.run_dir(&self.plan.run_id);
        let report = Page::draw(Style::FILE, |page| render::recover::write_report(journal.lines(), page))?;
        private::write_private_file(&dir.join("report.md"), &report)?;
        let aside = render::recover::list_leftovers(journal.lines());
        if !aside.is_empty() {
            text.push_str("Nothing was deleted. To delete the old data when you no longer need it:\n");
        }
        for left in aside {
            text.push_str(&format!("  {}\n", render::recover::removal_command(self.plan, &left)));
        }
        for why in render::recover::unseen_reasons(journal.lines()) {
            text.push_str(&format!("There may be more that could not be read: {why}\n"));
        }
        if self.way != RunMode::Rollback {
            for (members, command) in render::recover::list_commands_to_add(self.plan) {
                text.push_str(&format!("To add {members}, which the recovery left out:\n  {command}\n"));
            }
        }
        text.push_str(&format!("Report: {}\n", dir.join("report.md").display()));
        text.push_str(&self.list_next_steps(context));
        context.print(render::escape_lines(&text).as_bytes())?;
        Ok(0)
    }

    fn list_next_steps(&self, context: &Context) -> String {
        let suggest = |verb: &str| {
            let mut command = format!("`{}`", suggest_command(verb, self.target, &[]));
            context.complete_advice(&mut command, self.target);
            command
        };
        if self.way == RunMode::Rollback {
            return format!("Next: see the state of the cluster with {}.\n", suggest("check"));
        }
        format!(
            "Next:\n  1. Check the cluster: {}\n  2. Keep the lost machines off until their old data is gone.\n  3. Restart \
             clients that cache, and take a backup:\n     `quorate runbook show after-recovery`\n",
            suggest("check")
        )
    }

    /// The command and the host of a step that renames old data while the new cluster serves.
    fn find_command_after_start(&self, id: &str) -> Option<String> {
        let mut later = self.plan.steps.iter().skip_while(|step| step.phase != Phase::Start);
        let step = later.find(|step| step.id == id && step.phase == Phase::Swap)?;
        Some(format!("`{}` on {}", quote::shell_join(step.commands.first()?), step.host))
    }

    /// Nothing is done of which there would be no record.
    fn journal_write_failure(&self, error: JournalError) -> Failure {
        if !matches!(error, JournalError::Io { .. }) {
            return journal_failure(error);
        }
        let on = |verb: &str| next_command(verb, self.target, &self.plan.run_id);
        let message = format!("{error}; quorate stops, because it cannot record the next step");
        Failure { kind: FailureKind::Resumable, message, hints: vec![] }
            .hint(format!("free disk space, or repair the disk, then continue: {}", on("resume")))
            .hint(format!("or roll back: {}", on("rollback")))
    }

    fn execution_failure(&self, stop: ExecutionError, journal: &mut Journal, context: &Context) -> Failure {
        let untouched =
            !journal.lines().iter().any(|line| matches!(line.record, JournalRecord::Started { .. }));
        if untouched
            && self.way != RunMode::Rollback
            && !matches!(stop, ExecutionError::WentBack | ExecutionError::Journal(_))
        {
            // Nothing was done: this run is over, and the next plan begins afresh.
            let over = journal.append(JournalRecord::RolledBack, context.now());
            let failure = Failure::refused(format!("{stop}; nothing was changed"));
            return if over.is_ok() { failure.hint("make a new plan") } else { failure };
        }
        let on = |verb: &str| next_command(verb, self.target, &self.plan.run_id);
        match stop {
            ExecutionError::Journal(error) => self.journal_write_failure(error),
            ExecutionError::WentBack => Failure::refused(stop.to_string()),
            ExecutionError::NoReturn { .. } => {
                Failure::refused(stop.to_string()).hint(format!("continue instead: {}", on("resume")))
            }
            ExecutionError::Outdated { ref step, .. } => {
                let failure =
                    Failure { kind: FailureKind::Resumable, message: stop.to_string(), hints: vec![] }.hint(
                        format!(
                            "roll back, which keeps the new data, and make a new plan: {}",
                            on("rollback")
                        ),
                    );
                match self.find_command_after_start(step) {
                    Some(command) => failure.hint(format!(
                        "if clients have written to the new cluster too, copy what you need from the old data, run {command}, \
                         and continue: {}",
                        on("resume")
                    )),
                    None => failure,
                }
            }
            ExecutionError::UndoFailed { .. } => {
                Failure { kind: FailureKind::Resumable, message: stop.to_string(), hints: vec![] }
                    .hint(format!("after the repair: {}", on("rollback")))
            }
            other => {
                let is_cancelled = matches!(other, ExecutionError::Cancelled { .. });
                let next = if is_cancelled { "continue" } else { "after the repair" };
                let failure =
                    Failure { kind: FailureKind::Resumable, message: other.to_string(), hints: vec![] };
                if self.way == RunMode::Rollback {
                    return failure.hint(format!("{next}: {}", on("rollback")));
                }
                failure
                    .hint(format!("{next}: {}", on("resume")))
                    .hint(format!("or roll back: {}", on("rollback")))
            }
        }
    }
}

/// The executor looks for Ctrl-C between steps, and a step can take minutes.
async fn announce_ctrl_c<T>(steps: impl Future<Output = T>, context: &Context) -> T {
    tokio::pin!(steps);
    tokio::select! {
        biased;
        () = interrupt::wait_for_ctrl_c() => {}
        ended = &mut steps => return ended,
    }
    context.notify("stopping after this step; press Ctrl-C again to stop now");
    steps.await
}

fn journal_failure(error: JournalError) -> Failure {
    match error {
        JournalError::Busy
        | JournalError::Damaged { .. }
        | JournalError::Newer(_)
        | JournalError::OtherPlan { .. } => Failure::refused(error.to_string()),
        JournalError::Empty => Failure::usage(error.to_string()).hint("make a plan: `quorate recover run`"),
        JournalError::Io { .. } => Failure::failed(error.to_string()),
    }
}
