//! What a key restore leaves if it ends between its steps.

use crate::hazard::{Hazard, HazardName};
use crate::plan::journal::{JournalLine, StepProgress, step_progress};
use crate::plan::ways_on::offer_on_run;
use crate::plan::{Plan, Purpose};

/// The first step writes the keys, and the later ones give them their owners or ACLs. No new run does that: it finds the keys present.
pub fn find_unfinished_keys(plan: &Plan, lines: &[JournalLine]) -> Option<Hazard> {
    let (write, later) = plan.steps.split_first().filter(|_| plan.purpose == Purpose::Keys)?;
    let has_written =
        !matches!(step_progress(lines, &write.id), StepProgress::NotStarted | StepProgress::Undone);
    let open =
        later.iter().find(|step| has_written && step_progress(lines, &step.id) != StepProgress::Done)?;
    Some(Hazard::new(
        HazardName::UnfinishedKeys,
        "the restored keys stay without their owners, or with temporary ACLs",
        format!("step {} is not done", open.id),
        offer_on_run("Finish the run: ", "resume", &plan.run_id),
    ))
}
