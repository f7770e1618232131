//! Finds the run that `resume`, `rollback` or `abandon` means: in the journals of this machine, or in the copies that the cluster has.

use crate::cli::Context;
use crate::cli::runs::describe_takeover;
use crate::failure::{Failure, FailureKind};
use crate::plan::Plan;
use crate::plan::journal::{self, JOURNAL_FILE, Journal, JournalLine};
use crate::plan::open_runs::{has_own_run, is_held_elsewhere, open_run};
use crate::plan::runs::RunDirs;
use crate::plan::shared::StoredRun;
use crate::recover::shared_runs::SharedRuns;
use crate::site::takeover::{AdoptedRun, write_adopted_run};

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
        write_adopted_run(&adopted, run_dirs, context.now())?;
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
            RunSource::Elsewhere(adopted) => write_adopted_run(&adopted, run_dirs, context.now())?,
        };
        Ok((journal, self.shared))
    }
}
