//! What quorate itself has done to a cluster, by the journals on this machine.

use crate::facts::activity::Upkeep;
use crate::plan::journal::{JOURNAL_FILE, JournalRecord, read_journal};
use crate::plan::runs::RunDirs;
use crate::target::Target;
use jiff::Timestamp;
use std::path::PathBuf;

/// The newest so many runs are looked at.
const MAX_RUNS: usize = 50;

/// A run that has failed is left out: what happened during it may be the trouble. Of one that was resumed, its last part counts.
pub fn list_upkeep(target: &Target, since: Timestamp, state_dir: Option<PathBuf>) -> Vec<Upkeep> {
    let Ok(run_dirs) = RunDirs::in_state_dir(state_dir) else { return Vec::new() };
    let describe = |run: &String| {
        let lines = read_journal(&run_dirs.run_dir(run).join(JOURNAL_FILE)).ok()?;
        let JournalRecord::Plan { plan, .. } = &lines.first()?.record else { return None };
        let ended_at = lines.iter().rfind(|line| line.record == JournalRecord::Finished)?.time;
        let began_at = lines.iter().rfind(|line| matches!(line.record, JournalRecord::Begun { .. }))?.time;
        (plan.is_of(target) && ended_at >= since).then(|| Upkeep {
            purpose: plan.purpose.noun().to_owned(),
            began_at,
            ended_at,
        })
    };
    let runs = run_dirs.list_runs().unwrap_or_default();
    runs[runs.len().saturating_sub(MAX_RUNS)..].iter().filter_map(describe).collect()
}
