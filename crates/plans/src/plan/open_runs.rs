//! The runs of this machine: which one a command means, which ones are in its way, and how its journal begins.

use super::ways_on::{journal_failure, offer_on_run};
use crate::advice::{Advice, QuorateCommand, advice};
use crate::backend::upkeep_mark::{MarkHolder, UpkeepMark};
use crate::failure::Failure;
use crate::plan::Plan;
use crate::plan::journal::{self, JOURNAL_FILE, Journal, JournalError, JournalFile, recorded_plan};
use crate::plan::runs::RunDirs;
use crate::plan::shared::{self, StoredRun};
use crate::plan::ways_on::list_ways_on;
use crate::private;
use crate::suggest::suggest_command;
use crate::target::Target;
use jiff::Timestamp;

/// Refuses while a recovery of this cluster is not at its end, or may not be. What changes nothing goes on beside a damaged
/// journal.
pub fn refuse_unfinished_recovery(
    run_dirs: &RunDirs,
    target: &Target,
    cluster_id: Option<&str>,
    changes_nothing: bool,
) -> Result<(), Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    let is_of = |plan: &Plan| plan.has_name_of(target) || cluster_id == Some(&plan.cluster_id);
    if let Some((run, plan)) =
        unfinished.intact.iter().find(|(_, plan)| plan.purpose.is_recovery() && is_of(plan))
    {
        return Err(run_dirs.find_busy_process(run, plan, &target.name).unwrap_or_else(|| {
            Failure::refused(format!("run {run} of this cluster is not finished"))
                .hint(offer_on_run("to continue it: ", "resume", run))
                .hint(offer_on_run("or roll it back: ", "rollback", run))
        }));
    }
    match unfinished.find_unreadable(&target.name, cluster_id) {
        Some(unreadable) if unreadable.is_newer || !changes_nothing => Err(unreadable.to_failure()),
        _ => Ok(()),
    }
}

/// An unfinished run of upkeep, with what to tell about it.
pub struct OpenUpkeep {
    pub plan: Plan,
    pub state: String,
    pub ways_on: Vec<Advice>,
}

/// The unfinished upkeep runs of this cluster on which no process works. Empty if the runs cannot be read.
pub fn find_open_upkeep(run_dirs: &RunDirs, target: &Target) -> Vec<OpenUpkeep> {
    let unfinished = run_dirs.find_unfinished().unwrap_or_default().intact.into_iter();
    let own = unfinished.filter(|(run, plan)| {
        !plan.purpose.is_recovery()
            && plan.is_of(target)
            && run_dirs.find_busy_process(run, plan, "").is_none()
    });
    let describe = |(run, plan): (String, Plan)| {
        let lines = journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)).unwrap_or_default();
        let state = format!("the {} {run} is not finished", plan.purpose.noun());
        OpenUpkeep { ways_on: list_ways_on(&plan, &lines, true), state, plan }
    };
    own.map(describe).collect()
}

/// Unlike a damaged journal, a newer one is known to be unfinished, so no plan is made beside it.
pub fn refuse_newer_run(run_dirs: &RunDirs, name: &str, cluster_id: Option<&str>) -> Result<(), Failure> {
    match run_dirs.find_unfinished()?.find_unreadable(name, cluster_id) {
        Some(run) if run.is_newer => Err(run.to_failure()),
        _ => Ok(()),
    }
}

/// An unfinished run counts even if its journal cannot be read.
pub fn has_own_run(run_dirs: &RunDirs, target: &Target) -> Result<bool, Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    Ok(unfinished.intact.iter().any(|(_, plan)| plan.is_of(target))
        || unfinished.find_unreadable(&target.name, None).is_some())
}

/// The locked journal of a run of this cluster, and its plan. `verb` is the command that asks.
pub fn open_run(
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
    if plan.cluster == target.name && !plan.has_name_of(target) {
        let urls: Vec<&str> =
            plan.members.iter().filter_map(|member| Some(member.urls.first()?.as_str())).collect();
        let message = format!(
            "run {run} belongs to another cluster that is called {} too: {} at {}",
            plan.cluster,
            plan.backend,
            urls.join(", ")
        );
        return Err(
            Failure::refused(message).hint("give the config file with which the run began, with --config")
        );
    }
    if !plan.is_of(target) {
        let command = QuorateCommand::on_run(verb, &run).operand(&plan.cluster);
        return Err(Failure::refused(format!(
            "run {run} belongs to cluster {}, not {}",
            plan.cluster, target.name
        ))
        .hint(advice!("{command}", command)));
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
        // A run may be of another cluster, or of this one under another name: what is wrong with it is said later.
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
            Err(Failure::usage("no run is unfinished").hint(offer_on_run(
                "the last recovery can be undone by its name, until a client writes: ",
                verb,
                &run,
            )))
        }
        [] if target.containers.is_some() => Err(Failure::usage("no run is unfinished on this machine")
            .hint(advice!(
                "{plan} names a run of another machine",
                plan = suggest_command("recover plan", target, &[])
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

/// Whether the copy has steps that the journal of this machine lacks. Each entry is written just before its line.
pub fn is_held_elsewhere(stored: &StoredRun, run_dirs: &RunDirs) -> bool {
    let dir = run_dirs.run_dir(&stored.entry.run);
    let lines = journal::read_journal(&dir.join(JOURNAL_FILE)).unwrap_or_default();
    shared::read_token(&dir).as_ref() != Some(&stored.entry.holder.token)
        || stored.entry.records.len() > lines.len()
}

/// Writes the plan to the directory of its run, and begins the journal.
pub fn begin_journal(plan: &Plan, run_dirs: &RunDirs, now: Timestamp) -> Result<Journal, Failure> {
    let dir = run_dirs.run_dir(&plan.run_id);
    let file = JournalFile::lock(&dir).map_err(journal_failure)?;
    let text = serde_json::to_vec_pretty(plan).map_err(Failure::failed)?;
    private::write_private_file(&dir.join("plan.json"), &text)?;
    Journal::open_for_plan(plan, Box::new(file), now).map_err(journal_failure)
}

/// Whether the holder of a mark was a process of this state directory, and is gone.
pub fn has_ended_here(mark: &UpkeepMark, run_dirs: &RunDirs, plan: &Plan) -> bool {
    let is_here = run_dirs.list_runs().is_ok_and(|runs| runs.contains(&mark.run));
    let has_token = |holder: &MarkHolder| {
        shared::read_token(&run_dirs.run_dir(&mark.run)).as_ref() == Some(&holder.token)
    };
    is_here
        && mark.holder.as_ref().is_none_or(has_token)
        && run_dirs.find_busy_process(&mark.run, plan, "").is_none()
}
