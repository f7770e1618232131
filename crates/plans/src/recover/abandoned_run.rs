//! What a plan knows of the recoveries that were abandoned before it. It comes from the journals on this machine, so a plan is the
//! same whether `recover resume` makes it, or the operator types the command that `recover abandon` has printed.

use super::fetched_files::{FetchedFiles, describe_files};
use super::situation::Situation;
use crate::plan::journal::{self, JOURNAL_FILE, JournalLine};
use crate::plan::runs::RunDirs;
use crate::plan::{MemberOutcome, Plan};
use crate::target::Target;
use jiff::{SignedDuration, Timestamp};
use std::path::Path;

/// After that, members with the same names are taken to be lost in another emergency.
const LONGEST_PAUSE: SignedDuration = SignedDuration::from_hours(24);

#[derive(Debug, Clone)]
pub struct AbandonedRun {
    pub(super) plan: Plan,
    pub(super) lines: Vec<JournalLine>,
    /// By it, or by the runs that were abandoned before it.
    pub(super) fetched: Option<FetchedFiles>,
}

impl AbandonedRun {
    /// The last recovery, if it was abandoned for the members that the operator names again. `journals`: of one cluster, the newest
    /// first. `measure`: the bytes at a path of this machine, if it exists.
    pub(crate) fn find(
        journals: impl IntoIterator<Item = Vec<JournalLine>>,
        dead: &[String],
        now: Timestamp,
        measure: impl Fn(&Path) -> Option<u64>,
    ) -> Option<AbandonedRun> {
        let abandoned: Vec<_> =
            journals.into_iter().take_while(|lines| journal::is_abandoned(lines)).collect();
        let lines = abandoned.first()?.clone();
        let is_continued = journal::list_lost_members(&lines).iter().all(|name| dead.contains(name))
            && now.duration_since(lines.last()?.time) < LONGEST_PAUSE;
        let fetched = abandoned.iter().find_map(|lines| describe_files(lines, &measure));
        is_continued.then_some(AbandonedRun { plan: journal::recorded_plan(&lines)?.clone(), lines, fetched })
    }

    /// A journal that cannot be read refuses every plan elsewhere.
    pub(super) fn read(
        run_dirs: &RunDirs,
        target: &Target,
        dead: &[String],
        now: Timestamp,
    ) -> Option<AbandonedRun> {
        let runs = run_dirs.list_runs().ok().filter(|_| !dead.is_empty())?;
        let read = |run: &String| journal::read_journal(&run_dirs.run_dir(run).join(JOURNAL_FILE)).ok();
        // A run that has changed nothing says nothing about the one before it.
        let is_own = |lines: &Vec<JournalLine>| {
            journal::recorded_plan(lines).is_some_and(|plan| {
                let has_begun = |step: &crate::plan::Step| {
                    journal::step_progress(lines, &step.id) != journal::StepProgress::NotStarted
                };
                plan.has_name_of(target) && plan.purpose.is_recovery() && plan.steps.iter().any(has_begun)
            })
        };
        let mut journals: Vec<_> = runs.iter().filter_map(read).filter(is_own).collect();
        // The ids of runs tell the time only to the second.
        journals.sort_by_key(|lines| std::cmp::Reverse(lines.last().map(|line| line.time)));
        AbandonedRun::find(journals, dead, now, measure_tree)
    }
}

impl Situation {
    /// Whether the plan takes the place of a run that has stopped members. Those are not offered to be started.
    pub(super) fn replaces_run(&self) -> bool {
        self.abandoned.is_some()
    }

    /// Whether the backup is that run's own, or a copy that it has made. Its hazards were settled then.
    pub(super) fn has_backup_of_abandoned_run(&self) -> bool {
        self.abandoned.as_ref().zip(self.find_backup_path()).is_some_and(|(run, path)| {
            let mut given = run.plan.steps.iter().filter_map(super::successor::find_given_backup);
            path.starts_with(self.run_dir.with_file_name(&run.plan.run_id))
                || given.any(|given| given == path)
        })
    }

    /// Whether that run was to give this member new data.
    pub(super) fn was_in_abandoned_run(&self, name: &str) -> bool {
        let mut members = self.abandoned.iter().flat_map(|run| &run.plan.members);
        members.any(|member| member.name == name && member.becomes != MemberOutcome::LeftOut)
    }
}

fn measure_tree(path: &Path) -> Option<u64> {
    let found = path.symlink_metadata().ok()?;
    if !found.is_dir() {
        return Some(found.len());
    }
    path.read_dir().ok()?.map(|entry| measure_tree(&entry.ok()?.path())).sum()
}
