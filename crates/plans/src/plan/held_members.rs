//! Which members a run keeps stopped.

use super::journal::{self, JournalLine, StepProgress};
use super::{AnyOperation, Plan, Step};

/// Members that a run has stopped, or begun to stop, and has not started yet. A start that was interrupted may have left the hold.
pub fn list_held_members(plan: &Plan, lines: &[JournalLine]) -> Vec<String> {
    let is_begun = |step: &Step| {
        !matches!(journal::step_progress(lines, &step.id), StepProgress::NotStarted | StepProgress::Undone)
    };
    let is_open =
        |step: &&Step| !is_begun(step) || journal::step_progress(lines, &step.id) == StepProgress::InDoubt;
    let starts = plan.steps.iter().filter(is_open).filter_map(|step| match &step.action {
        AnyOperation::StartService(start) => Some((step, start)),
        _ => None,
    });
    let held = starts.filter(|(_, start)| {
        plan.steps.iter().filter(|step| is_begun(step) && !journal::is_started_again(lines, &step.id)).any(
            |step| {
                let stop = match &step.action {
                    AnyOperation::StopMember(member) => &member.stop,
                    AnyOperation::StopService(stop) => stop,
                    _ => return false,
                };
                stop.host == start.host && stop.service == start.service
            },
        )
    });
    held.filter_map(|(step, _)| Some(step.id.split_once("-start-")?.1.to_owned())).collect()
}
