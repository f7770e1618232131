//! The progress of a run, with one line for each phase.

use super::text::escape;
use crate::plan::executor::StepEvent;
use crate::plan::{AnyOperation, Phase, Plan, Purpose, Step};

/// Steps that follow each other, and share a line.
#[derive(Debug)]
struct Stage {
    title: String,
    steps: Vec<String>,
}

/// Turns the events of steps into lines.
#[derive(Debug)]
pub struct PhaseProgress {
    stages: Vec<Stage>,
    /// The stage at which this process has worked, and that has no line yet.
    open: Option<OpenStage>,
    /// When the last stage ended, or when the run began.
    since_ms: f64,
    last_event_ms: f64,
}

#[derive(Debug, Clone, Copy)]
struct OpenStage {
    at: usize,
    is_undone: bool,
}

impl PhaseProgress {
    pub fn new(plan: &Plan) -> PhaseProgress {
        PhaseProgress { stages: list_stages(plan), open: None, since_ms: 0.0, last_event_ms: 0.0 }
    }

    /// The lines of the phases that have ended or failed with this event. `now_ms`: since the run began.
    pub fn note_event(&mut self, plan: &Plan, event: &StepEvent, now_ms: f64) -> Vec<String> {
        let Some(at) = self.find_stage(event.step()) else { return Vec::new() };
        let mut lines = Vec::new();
        if self.open.is_some_and(|open| open.at != at) {
            lines.extend(self.close_stage());
        }
        self.last_event_ms = now_ms;
        match event {
            StepEvent::Skipped { .. } if self.open.is_none() => self.since_ms = now_ms,
            StepEvent::Skipped { .. } => {}
            StepEvent::Started { .. } | StepEvent::AlreadyTrue { .. } | StepEvent::Done { .. } => {
                self.open = Some(OpenStage { at, is_undone: false });
            }
            StepEvent::Undoing { .. } | StepEvent::Undone { .. } => {
                self.open = Some(OpenStage { at, is_undone: true })
            }
            StepEvent::Failed { step, .. } => {
                self.open = None;
                let what = plan.find_step(step).map_or("", |step| &step.what);
                lines.push(escape(&format!("{}: failed at step {step}: {what}", self.name_stage(at))));
            }
        }
        let is_step_over = matches!(
            event,
            StepEvent::Skipped { .. } | StepEvent::AlreadyTrue { .. } | StepEvent::Done { .. }
        );
        if is_step_over && self.stages[at].steps.last().is_some_and(|last| last == event.step()) {
            lines.extend(self.close_stage());
        }
        lines
    }

    /// The line of the open phase. A rollback has no event for a step that needs no undoing, so only its end closes its last phase.
    pub fn close_stage(&mut self) -> Option<String> {
        let OpenStage { at, is_undone } = self.open.take()?;
        let seconds = (self.last_event_ms - self.since_ms) / 1000.0;
        self.since_ms = self.last_event_ms;
        let outcome = if is_undone { "undone" } else { "done" };
        Some(escape(&format!("{}: {outcome} in {seconds:.1} s", self.name_stage(at))))
    }

    /// What the run does after this event, for a display that replaces its line. Preconditions of the next step can take long.
    pub fn describe_current(&self, plan: &Plan, event: &StepEvent) -> Option<String> {
        let mut steps = plan.steps.iter().skip_while(|step| step.id != event.step());
        let (verb, step) = match event {
            StepEvent::Started { .. } => ("", steps.next()?),
            StepEvent::Undoing { .. } => ("Undo: ", steps.next()?),
            StepEvent::Skipped { .. } | StepEvent::AlreadyTrue { .. } | StepEvent::Done { .. } => {
                ("", steps.nth(1)?)
            }
            StepEvent::Failed { .. } | StepEvent::Undone { .. } => return None,
        };
        Some(escape(&format!("{} {verb}{}", self.number_stage(self.find_stage(&step.id)?), step.what)))
    }

    fn find_stage(&self, id: &str) -> Option<usize> {
        self.stages.iter().position(|stage| stage.steps.iter().any(|step| step == id))
    }

    fn number_stage(&self, at: usize) -> String {
        format!("[{}/{}]", at + 1, self.stages.len())
    }

    fn name_stage(&self, at: usize) -> String {
        format!("{} {}", self.number_stage(at), self.stages[at].title)
    }
}

fn list_stages(plan: &Plan) -> Vec<Stage> {
    if plan.purpose.is_recovery() { list_recovery_stages(plan) } else { list_upkeep_stages(plan) }
}

/// A recovery returns to a phase for each member. Each phase gets one line, where it first comes.
fn list_recovery_stages(plan: &Plan) -> Vec<Stage> {
    let mut stages: Vec<Stage> = Vec::new();
    let mut has_started = false;
    // Except for etcd, several servers start and find each other before the first write.
    let first_write = plan.steps.iter().position(|step| matches!(step.action, AnyOperation::VerifyQuorum(_)));
    for (at, step) in plan.steps.iter().enumerate() {
        has_started |= step.phase == Phase::Start;
        let phase = match (step.phase, first_write) {
            (Phase::Rejoin, Some(write)) if has_started && at < write => Phase::Start,
            (Phase::Start, Some(write)) if at > write && step.action.operation().starts_server() => {
                Phase::Rejoin
            }
            (phase, _) => phase,
        };
        let title = match phase {
            Phase::Triage | Phase::Evidence => "Keep the evidence",
            Phase::Fence => "Stop the old servers",
            Phase::Restore => "Prepare the new data",
            Phase::Verify => "Verify the new data",
            Phase::Swap if !has_started => "Set the old data aside",
            Phase::Start => "Start the cluster",
            Phase::Swap | Phase::Rejoin | Phase::Upkeep => "Add the other members",
            Phase::Finish => "Verify and save the result",
        };
        if stages.iter().all(|stage| stage.title != title) {
            stages.push(Stage { title: title.to_owned(), steps: Vec::new() });
        }
        if let Some(stage) = stages.last_mut() {
            stage.steps.push(step.id.clone());
        }
    }
    stages
}

/// Work on one member at a time has a line for each member.
fn list_upkeep_stages(plan: &Plan) -> Vec<Stage> {
    let find_member = |step: &Step| plan.find_step_member(step).filter(|_| step.phase == Phase::Upkeep);
    let groups =
        plan.steps.chunk_by(|one, next| one.phase == next.phase && find_member(one) == find_member(next));
    let describe = |steps: &[Step]| {
        let title = match (plan.purpose, steps[0].phase, find_member(&steps[0])) {
            (Purpose::Restart, _, Some(member)) => format!("Restart {}", member.name),
            (Purpose::Defrag, _, Some(member)) => format!("Defragment {}", member.name),
            (_, Phase::Swap, _) => "Set the old data aside".to_owned(),
            _ if steps.len() == 1 => steps[0].what.clone(),
            (_, Phase::Fence, _) => "Stop the old server".to_owned(),
            (_, Phase::Rejoin, _) => "Change the members".to_owned(),
            (_, Phase::Finish, _) => format!("Finish the {}", plan.purpose.noun()),
            _ => steps[0].what.clone(),
        };
        Stage { title, steps: steps.iter().map(|step| step.id.clone()).collect() }
    };
    groups.map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_plan() -> Plan {
        serde_json::from_str(include_str!("../../tests/plans/etcd.json")).expect("a plan")
    }

    /// Each event comes a second after the one before.
    fn list_lines(plan: &Plan, events: impl IntoIterator<Item = StepEvent>) -> Vec<String> {
        let mut progress = PhaseProgress::new(plan);
        let mut lines = Vec::new();
        for (event, second) in events.into_iter().zip(1..) {
            lines.extend(progress.note_event(plan, &event, f64::from(second) * 1000.0));
        }
        lines.extend(progress.close_stage());
        lines
    }

    fn done(step: &Step) -> StepEvent {
        StepEvent::Done { step: step.id.clone(), took_ms: 0 }
    }

    #[test]
    fn a_recovery_has_one_line_for_each_phase_and_their_times_add_up() {
        let plan = read_plan();
        let lines = list_lines(&plan, plan.steps.iter().map(done));
        let (titles, times): (Vec<&str>, Vec<&str>) =
            lines.iter().filter_map(|line| line.strip_suffix(".0 s")?.split_once(": done in ")).unzip();
        assert_eq!(
            titles,
            [
                "[1/8] Keep the evidence",
                "[2/8] Stop the old servers",
                "[3/8] Prepare the new data",
                "[4/8] Verify the new data",
                "[5/8] Set the old data aside",
                "[6/8] Start the cluster",
                "[7/8] Add the other members",
                "[8/8] Verify and save the result",
            ]
        );
        assert_eq!(
            times.iter().map(|time| time.parse::<usize>().expect("seconds")).sum::<usize>(),
            plan.steps.len()
        );
    }

    #[test]
    fn a_resumed_run_leaves_out_finished_phases_and_a_failure_names_its_step() {
        let plan = read_plan();
        let start = plan.steps.iter().position(|step| step.phase == Phase::Start).expect("a start");
        let skipped = plan.steps[..start - 1].iter().map(|step| StepEvent::Skipped { step: step.id.clone() });
        let failed = &plan.steps[start];
        let rest = [
            done(&plan.steps[start - 1]),
            StepEvent::Started { step: failed.id.clone() },
            StepEvent::Failed { step: failed.id.clone(), why: "no".to_owned() },
        ];
        assert_eq!(
            list_lines(&plan, skipped.chain(rest)),
            [
                "[5/8] Set the old data aside: done in 1.0 s".to_owned(),
                format!("[6/8] Start the cluster: failed at step {}: {}", failed.id, failed.what)
            ]
        );
    }

    #[test]
    fn a_rollback_has_a_line_for_each_phase_that_it_undoes() {
        let plan = read_plan();
        let fences = plan.steps.iter().filter(|step| step.phase == Phase::Fence).take(2);
        let steps = std::iter::once(&plan.steps[1]).chain(fences).collect::<Vec<_>>().into_iter().rev();
        assert_eq!(
            list_lines(&plan, steps.map(|step| StepEvent::Undone { step: step.id.clone() })),
            ["[2/8] Stop the old servers: undone in 2.0 s", "[1/8] Keep the evidence: undone in 1.0 s"]
        );
    }
}
