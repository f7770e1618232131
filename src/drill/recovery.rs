//! The recovery in a drill: planned and carried out by the code of `quorate recover`, with the time of each phase.

use super::context::{DrillContext, ProgressMessage};
use super::report::RecoverySummary;
use crate::error::{ErrorChain, format_err};
use crate::plan::executor::{Executor, StepEvent};
use crate::plan::journal::{self, Journal, JournalFile, JournalRecord, StepProgress};
use crate::plan::{AnyOperation, MemberOutcome, Plan};
use crate::private;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub(super) enum NoRecovery {
    /// There is no plan, so nothing was changed.
    #[error("refused: {0}")]
    Refused(String),
    #[error("{0}")]
    Stopped(String),
}

impl DrillContext<'_> {
    /// Recovers the cluster. `dead`: members that are permanently lost, as an operator would confirm.
    pub(super) async fn recover(
        &self,
        dead: &[String],
    ) -> Result<Result<RecoverySummary, NoRecovery>, ErrorChain> {
        let runs = self.runs_dir();
        let planned = self.environment.recovery.plan_recovery(&self.target, dead, &runs);
        let plan = match self.timeline.time_phase("plan", planned).await {
            Ok(plan) => plan,
            Err(why) => return Ok(Err(NoRecovery::Refused(why.to_string()))),
        };
        let now = self.environment.now;
        let dir = runs.join(&plan.run_id);
        let file = JournalFile::lock(&dir)?;
        private::write_private_file(&dir.join("plan.json"), &serde_json::to_vec_pretty(&plan)?)?;
        let mut journal = Journal::open_for_plan(&plan, Box::new(file), now())?;
        journal.append(JournalRecord::Begun { verb: "run".into(), consent: "drill".into() }, now())?;
        let driver = self.environment.recovery.open_driver(&plan, &self.target)?;
        let mut phase_began = self.timeline.clock().elapsed_ms();
        let mut emit = |event: StepEvent| {
            self.record_phase(&plan, &event, &mut phase_began);
            (self.environment.notify)(ProgressMessage::Step(&plan, &event));
        };
        let outcome = Executor {
            plan: &plan,
            driver: driver.as_ref(),
            journal: &mut journal,
            clock: &now,
            emit: &mut emit,
            // An interrupted drill removes its lab, so there is nothing to finish.
            cancelled: &|| false,
            gates: &[],
        }
        .run(self.environment.consent)
        .await;
        let stopped = outcome.err().map(|error| error.to_string());
        let recovery = summarize_recovery(&plan, &journal, stopped.clone());
        self.results.borrow_mut().recoveries.push(recovery.clone());
        Ok(stopped.map(NoRecovery::Stopped).map_or(Ok(recovery), Err))
    }

    /// The member whose data a recovery would use.
    pub(super) async fn planned_seed(&self, dead: &[String]) -> Result<String, ErrorChain> {
        let plan = self.environment.recovery.plan_recovery(&self.target, dead, &self.runs_dir()).await;
        Ok(seed_member(&plan.map_err(|why| format_err!("no plan: {why}"))?))
    }

    fn runs_dir(&self) -> PathBuf {
        self.evidence.dir().join("recovery")
    }

    /// A phase begins when the previous step ends, so that the time for checks counts too.
    fn record_phase(&self, plan: &Plan, event: &StepEvent, phase_began: &mut u64) {
        let (StepEvent::Done { step, .. } | StepEvent::AlreadyTrue { step } | StepEvent::Failed { step, .. }) =
            event
        else {
            return;
        };
        if let Some(step) = plan.find_step(step) {
            self.timeline.end_phase(step.phase.name(), *phase_began);
            *phase_began = self.timeline.clock().elapsed_ms();
        }
    }
}

/// The member whose data the others get.
fn seed_member(plan: &Plan) -> String {
    let seed = plan.members.iter().find(|member| member.becomes == MemberOutcome::Seed);
    // Where the survivors run on, the best one is saved first.
    let saved = plan.steps.iter().find_map(|step| match &step.action {
        AnyOperation::SaveBackup(save) => {
            plan.members.iter().find(|member| member.urls.contains(&save.endpoint))
        }
        _ => None,
    });
    seed.or(saved).map_or_else(String::new, |member| member.name.clone())
}

fn summarize_recovery(plan: &Plan, journal: &Journal, stopped: Option<String>) -> RecoverySummary {
    let done = plan
        .steps
        .iter()
        .filter(|step| journal::step_progress(journal.lines(), &step.id) == StepProgress::Done);
    RecoverySummary {
        run_id: plan.run_id.clone(),
        plan: plan.hash.clone(),
        loss: plan.loss.as_ref().map(|loss| loss.describe()).unwrap_or_default(),
        seed: seed_member(plan),
        old_cluster: plan.cluster_id.clone(),
        new_cluster: plan.new_cluster_id.clone(),
        steps_done: done.count() as u64,
        steps: plan.steps.len() as u64,
        stopped,
    }
}
