//! Finds the run that `resume`, `rollback` or `abandon` means: in the journals of this machine, or in the copies that the cluster has.

use crate::cli::Context;
use crate::cli::runs::takeover::{SharedRuns, describe_takeover, is_held_elsewhere, write_adopted_run};
use crate::cli::runs::{journal_failure, offer_on_run};
use crate::failure::{Failure, FailureKind};
use crate::plan::Plan;
use crate::plan::journal::{
    self, JOURNAL_FILE, Journal, JournalError, JournalFile, JournalLine, recorded_plan,
};
use crate::plan::runs::RunDirs;
use crate::plan::shared::StoredRun;
use crate::quote;
use crate::site::takeover::AdoptedRun;
use crate::suggest::suggest_command;
use crate::target::Target;

pub(super) struct FoundRun {
    pub(super) plan: Plan,
    source: RunSource,
    shared: Option<StoredRun>,
}

enum RunSource {
    Here(Journal),
    /// Nothing of it is written here before the confirmation.
    Elsewhere(Box<AdoptedRun>),
}

/// `verb` is the command that asks.
pub(super) fn find_run(
    copies: &SharedRuns<'_>,
    run_dirs: &RunDirs,
    run: Option<&str>,
    verb: &'static str,
    context: &Context,
) -> Result<FoundRun, Failure> {
    let stored = match open_run(run_dirs, run, copies.target, verb) {
        Ok((journal, plan)) => {
            let left = plan.without_members(&journal::list_lost_members(journal.lines()));
            let stored = if plan.is_shared() { copies.list(Some(&left))? } else { Vec::new() };
            match stored.into_iter().find(|stored| stored.entry.run == plan.run_id) {
                Some(stored) if is_held_elsewhere(&stored, run_dirs) => stored,
                shared => return Ok(FoundRun { plan, source: RunSource::Here(journal), shared }),
            }
        }
        Err(failure)
            if failure.kind == FailureKind::Usage
                || run.is_none() && !has_own_run(run_dirs, copies.target)? =>
        {
            let is_meant =
                |stored: &StoredRun| run.map_or_else(|| !stored.is_over(), |run| stored.entry.run == run);
            let meant = copies.list(None)?.into_iter().filter(is_meant);
            let here = |stored: &StoredRun| run_dirs.run_dir(&stored.entry.run).join(JOURNAL_FILE).exists();
            let meant = meant.filter(|stored| !here(stored) || is_held_elsewhere(stored, run_dirs));
            meant.max_by_key(|stored| stored.entry.purpose.is_recovery()).ok_or(failure)?
        }
        Err(failure) => return Err(failure),
    };
    let adopted = copies.adopt(&stored, run_dirs, context)?;
    let plan = adopted.plan.clone();
    // The journal here learns of the end, so that it blocks no later run.
    if journal::is_over(&adopted.lines) && run_dirs.run_dir(&plan.run_id).exists() {
        write_adopted_run(&adopted, run_dirs, context)?;
        if verb != "rollback" || run.is_none() {
            let state = crate::report::upkeep::name_run_state(&adopted.lines);
            let operator = &stored.entry.holder.operator;
            return Err(Failure::refused(format!(
                "run {} has ended: {operator} has taken it over, and it is {state}",
                plan.run_id
            )));
        }
    }
    Ok(FoundRun { plan, source: RunSource::Elsewhere(Box::new(adopted)), shared: Some(stored) })
}

/// Also one whose journal cannot be read.
fn has_own_run(run_dirs: &RunDirs, target: &Target) -> Result<bool, Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    Ok(unfinished.intact.iter().any(|(_, plan)| plan.is_of(target))
        || unfinished.find_unreadable(&target.name, None).is_some())
}

impl FoundRun {
    pub(super) fn lines(&self) -> &[JournalLine] {
        match &self.source {
            RunSource::Here(journal) => journal.lines(),
            RunSource::Elsewhere(adopted) => &adopted.lines,
        }
    }

    /// Returns the line that the question begins with. With --yes there is no question, so it is printed.
    pub(super) fn announce_takeover(&self, yes: bool, context: &Context) -> String {
        let (RunSource::Elsewhere(_), Some(stored)) = (&self.source, &self.shared) else {
            return String::new();
        };
        let words = describe_takeover(stored, context);
        if yes {
            context.notify(&words);
        }
        format!("{words}\n")
    }

    /// After the confirmation: its locked journal, and the copy that the next entry follows.
    pub(super) fn take(
        self,
        run_dirs: &RunDirs,
        context: &Context,
    ) -> Result<(Journal, Option<StoredRun>), Failure> {
        let journal = match self.source {
            RunSource::Here(journal) => journal,
            RunSource::Elsewhere(adopted) => write_adopted_run(&adopted, run_dirs, context)?,
        };
        Ok((journal, self.shared))
    }
}

/// The locked journal of a run of this cluster, and its plan. `verb` is the command that asks.
fn open_run(
    run_dirs: &RunDirs,
    run: Option<&str>,
    target: &Target,
    verb: &'static str,
) -> Result<(Journal, Plan), Failure> {
    let run = run.map_or_else(|| find_unfinished_run(run_dirs, target, verb), |run| Ok(run.to_owned()))?;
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
    if !plan.is_of(target) {
        let run_option = quote::shell_join(&[format!("--run={run}")]);
        let command = quote::command_line(&format!("quorate recover {verb} {run_option}"), &[&plan.cluster]);
        return Err(Failure::refused(format!(
            "run {run} belongs to cluster {}, not {}",
            plan.cluster, target.name
        ))
        .hint(format!("`{command}`")));
    }
    Ok((journal, plan))
}

/// The one run of this cluster that is not at its end.
fn find_unfinished_run(run_dirs: &RunDirs, target: &Target, verb: &'static str) -> Result<String, Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    let mut runs: Vec<&(String, Plan)> =
        unfinished.intact.iter().filter(|(_, plan)| plan.is_of(target)).collect();
    // An interrupted upkeep may be what led to the recovery.
    if runs.iter().any(|(_, plan)| plan.purpose.is_recovery()) {
        runs.retain(|(_, plan)| plan.purpose.is_recovery());
    }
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
        [] if verb == "rollback"
            && let Some(run) = find_finished_recovery(run_dirs, target)? =>
        {
            Err(Failure::usage("no run is unfinished").advise(offer_on_run(
                "the last recovery can be undone by its name, until a client writes: ",
                verb,
                &run,
            )))
        }
        [] if target.containers.is_some() => Err(Failure::usage("no run is unfinished on this machine")
            .hint(format!(
                "`{}` names a run of another machine",
                suggest_command("recover plan", target, &[])
            ))),
        [] => Err(Failure::usage("no run is unfinished").hint("see `quorate recover status`").hint(
            "a finished run can be undone only by name, with --run ID, and only until a client writes",
        )),
        several => Err(Failure::usage(format!("{} runs are unfinished", several.len())).hint(format!(
            "choose one with --run: {}",
            several.iter().map(|(run, _)| run.as_str()).collect::<Vec<_>>().join(", ")
        ))),
    }
}

/// The last recovery of this cluster, unless it is rolled back.
fn find_finished_recovery(run_dirs: &RunDirs, target: &Target) -> Result<Option<String>, Failure> {
    let last = run_dirs.list_runs()?.into_iter().rev().find_map(|run| {
        let lines = journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)).ok()?;
        let plan = recorded_plan(&lines)?;
        (plan.purpose.is_recovery() && plan.is_of(target)).then(|| (run, journal::is_rolled_back(&lines)))
    });
    Ok(last.filter(|(_, is_rolled_back)| !is_rolled_back).map(|(run, _)| run))
}
