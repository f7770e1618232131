//! Backups go on while a restored cluster serves. After a rollback the newest one then has the old data of the restore, and only the
//! journal shows that this cluster was given up.

use super::Phase;
use super::journal::{self, JOURNAL_FILE, JournalLine, JournalRecord, recorded_plan};
use super::plain_copies::find_copy;
use super::runs::RunDirs;
use crate::advice::{Advice, Repeat};
use crate::copies::is_recovery_jump;
use crate::failure::Failure;
use crate::offline::SnapshotManifest;
use crate::repository::SpanEnd;
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::path::PathBuf;

/// A recovery that replaced the data of a cluster that served, and was rolled back.
pub struct UndoneRestore {
    run: String,
    began_at: Timestamp,
    /// The snapshot that the run saved before it stopped the cluster, if it is still there.
    present_copy: Option<PathBuf>,
}

impl UndoneRestore {
    /// The run of this machine whose restored cluster has this moment of a repository.
    pub fn find(run_dirs: &RunDirs, saved: &SnapshotManifest, moment: &SpanEnd) -> Option<UndoneRestore> {
        run_dirs.list_runs().ok()?.into_iter().find_map(|run| {
            let lines = journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)).ok()?;
            let plan = recorded_plan(&lines).filter(|plan| plan.cluster == saved.cluster)?;
            let present = plan.find_present_copy().filter(|_| journal::is_rolled_back(&lines))?;
            let is_after_swap =
                |id: &str| plan.steps.iter().any(|step| step.id == id && step.phase >= Phase::Start);
            let (start, end) = find_seconds_served(&lines, is_after_swap)?;
            // The old cluster may have saved one in the first or the last second. A standalone ZooKeeper makes no jump.
            let is_raised = is_recovery_jump(saved.content.backend, moment.revision.cast_unsigned());
            let seconds = if is_raised { start..end + 1 } else { start + 1..end };
            let began_at = lines.first()?.time;
            seconds.contains(&moment.time.as_second()).then(|| UndoneRestore {
                run,
                began_at,
                present_copy: find_copy(present),
            })
        })
    }

    pub fn describe(&self) -> String {
        format!("the newest backup has the data that run {} restored, and that run was rolled back", self.run)
    }

    /// The refusal for `snapshot restore`.
    pub fn refuse_keys(&self) -> Failure {
        let time = format_rfc3339(self.began_at);
        Failure::refused(self.describe())
            .hint(format!("to take the keys from the last backup before that run, add --to-time={time}"))
            .hint("to take them from the newest backup all the same, add --allow-inexact")
    }

    pub fn refuse(&self) -> Failure {
        let copy = self.present_copy.iter().map(|path| {
            let file = Repeat::with("--snapshot", [path.display().to_string()]);
            Advice::offer("to restore the data that the cluster had just before that run: ", file)
        });
        let earlier = Repeat::with("--to-time", [format_rfc3339(self.began_at)]);
        let others = [
            Advice::offer("to restore the last backup from before that run: ", earlier),
            Advice::offer(
                "to restore the newest backup all the same: ",
                Repeat::with_switch("--allow-inexact"),
            ),
        ];
        copy.chain(others).fold(Failure::refused(self.describe()), Failure::hint)
    }
}

/// From the start of the restored cluster until its data was taken away. A manifest has its time in whole seconds.
fn find_seconds_served(lines: &[JournalLine], is_after_swap: impl Fn(&str) -> bool) -> Option<(i64, i64)> {
    let start = lines
        .iter()
        .position(|line| matches!(&line.record, JournalRecord::Started { step } if is_after_swap(step)))?;
    let end = lines[start..]
        .iter()
        .find(|line| matches!(&line.record, JournalRecord::Undoing { step } if !is_after_swap(step)));
    Some((lines[start].time.as_second(), end.or(lines.last())?.time.as_second()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_time_of_the_restored_cluster_counts() {
        let records = [
            JournalRecord::Started { step: "swap".into() },
            JournalRecord::Started { step: "start".into() },
            JournalRecord::Undoing { step: "start".into() },
            JournalRecord::Undoing { step: "swap".into() },
            JournalRecord::RolledBack,
        ];
        let to_line = |(record, at): (JournalRecord, i64)| {
            JournalLine::new(1, Timestamp::constant(at * 10, 500), String::new(), record)
        };
        let lines: Vec<_> = records.into_iter().zip(0..).map(to_line).collect();
        assert_eq!(find_seconds_served(&lines, |step| step == "start"), Some((10, 30)));
    }
}
