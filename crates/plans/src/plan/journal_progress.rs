//! What the lines of a journal say about its run and its steps.

use super::Plan;
use super::journal::{JournalLine, JournalRecord};

/// How far a step has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepProgress {
    NotStarted,
    /// It was begun and its end is not recorded.
    InDoubt,
    Failed,
    Done,
    Undone,
}

/// The plan of a journal.
pub fn recorded_plan(lines: &[JournalLine]) -> Option<&Plan> {
    match &lines.first()?.record {
        JournalRecord::Plan { plan, .. } => Some(plan),
        _ => None,
    }
}

/// How far a step has come.
pub fn step_progress(lines: &[JournalLine], id: &str) -> StepProgress {
    lines.iter().fold(StepProgress::NotStarted, |so_far, line| match &line.record {
        JournalRecord::Started { step } | JournalRecord::Undoing { step } if step == id => {
            StepProgress::InDoubt
        }
        JournalRecord::Done { step, .. } if step == id => StepProgress::Done,
        JournalRecord::Failed { step, .. } | JournalRecord::UndoFailed { step, .. } if step == id => {
            StepProgress::Failed
        }
        JournalRecord::Undone { step } if step == id => StepProgress::Undone,
        _ => so_far,
    })
}

/// Whether the run went back, or was about to, and nothing forbade it on the way.
pub fn is_rolled_back(lines: &[JournalLine]) -> bool {
    let stays = lines.iter().rposition(|line| matches!(line.record, JournalRecord::Stays { .. }));
    lines[stays.map_or(0, |at| at + 1)..].iter().any(|line| {
        matches!(
            line.record,
            JournalRecord::Undoing { .. } | JournalRecord::Undone { .. } | JournalRecord::RolledBack
        )
    })
}

/// The reason in a record `Failed` of a stop that was taken back. Stored journals are recognised by it: it must not change.
pub const STARTED_AGAIN: &str = "the quorum was lost, so the member was started again";

/// Whether the last thing that happened to this stop is that it was taken back.
pub fn is_started_again(lines: &[JournalLine], id: &str) -> bool {
    let last = lines.iter().rev().find_map(|line| match &line.record {
        JournalRecord::Failed { step, why } if step == id => Some(why == STARTED_AGAIN),
        JournalRecord::Started { step } | JournalRecord::Done { step, .. } if step == id => Some(false),
        _ => None,
    });
    last == Some(true)
}

/// The verb that ends a run without its rollback.
pub const ABANDON: &str = "abandon";

/// The verb that deletes the old data of a run.
pub const CLEAN: &str = "clean";

/// Whether the deletion of the old data has begun.
pub fn is_cleaned(lines: &[JournalLine]) -> bool {
    lines.iter().any(|line| matches!(&line.record, JournalRecord::Begun { verb, .. } if verb == CLEAN))
}

/// Whether the run was ended without going back all the way. It has no record of its own, so every quorate sees that it is over.
pub fn is_abandoned(lines: &[JournalLine]) -> bool {
    let Some(end) = lines.iter().position(|line| line.record == JournalRecord::RolledBack) else {
        return false;
    };
    let verb = lines[..end].iter().rev().find_map(|line| match &line.record {
        JournalRecord::Begun { verb, .. } => Some(verb),
        _ => None,
    });
    verb.is_some_and(|verb| verb == ABANDON)
}

/// Whether the recovery was abandoned with its new data in place, because a client may have written to that.
pub fn keeps_new_data(lines: &[JournalLine]) -> bool {
    is_abandoned(lines)
        && lines.windows(2).any(|pair| {
            matches!(
                (&pair[0].record, &pair[1].record),
                (JournalRecord::Stays { .. }, JournalRecord::RolledBack)
            )
        })
}

/// The members that the operator has called dead since the plan was made.
pub fn list_lost_members(lines: &[JournalLine]) -> Vec<String> {
    let named = lines.iter().filter_map(|line| match &line.record {
        JournalRecord::AssumedDead { members } => Some(members),
        _ => None,
    });
    named.flatten().cloned().collect()
}

/// Whether nothing is left to do.
pub fn is_over(lines: &[JournalLine]) -> bool {
    find_end(lines).is_some()
}

/// The record `Finished` or `RolledBack` that counts. A rollback opens a finished run again.
pub fn find_end(lines: &[JournalLine]) -> Option<&JournalLine> {
    let is_undo = |line: &JournalLine| {
        matches!(line.record, JournalRecord::Undoing { .. } | JournalRecord::Undone { .. })
    };
    let mut since = lines.iter().rev().take_while(|line| !is_undo(line));
    since.find(|line| matches!(line.record, JournalRecord::Finished | JournalRecord::RolledBack))
}
