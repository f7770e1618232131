//! Steps of upkeep: their effects do not last, and a cluster that loses its quorum meanwhile gets back the member that the run can spare.

use super::{ExecutionError, Executor, GateError, StepEvent, StepWatch, run_watched};
use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::plan::journal::{JournalRecord, STARTED_AGAIN, StepProgress};
use crate::plan::{AnyOperation, Step, Undo};
use crate::transport::Deadline;
use std::time::Duration;

impl<'a> Executor<'a> {
    pub(super) async fn execute_upkeep_step(
        &mut self,
        step: &'a Step,
        consent: &Consent,
    ) -> Result<(), ExecutionError> {
        if self.journal.step_progress(&step.id) == StepProgress::Done {
            (self.emit)(StepEvent::Skipped { step: step.id.clone() });
            return Ok(());
        }
        let watch = StepWatch::Upkeep { holds_unchanged_member: self.find_last_stop(step).is_some() };
        let ended = run_watched(self.driver, &watch, Box::pin(self.take_upkeep_step(step, consent))).await;
        match ended.unwrap_or_else(|why| Err(ExecutionError::Failed { step: step.id.clone(), why })) {
            Err(error) if error.leaves_run_to_this_process() => {
                Err(self.restore_quorum(step, error, consent).await?)
            }
            ended => ended,
        }
    }

    async fn take_upkeep_step(&mut self, step: &Step, consent: &Consent) -> Result<(), ExecutionError> {
        let began = Deadline::after(Duration::ZERO);
        if matches!(self.journal.step_progress(&step.id), StepProgress::InDoubt | StepProgress::Failed) {
            self.wait_until_idle(step, &step.action).await?;
            if !step.effect.is_empty() && self.find_unmet(step, &step.effect).await?.is_none() {
                return self.record_already_done(step);
            }
        }
        self.renew_hold(step, consent).await?;
        // Preconditions wait, and end their wait when a stop is requested.
        let is_ready = self.check_preconditions(step).await;
        self.check_not_cancelled(step).and(is_ready)?;
        self.check_start(step, &step.action).await?;
        self.take_step(step, began, consent).await
    }

    /// The step before this one, if it has stopped a member that ran.
    fn find_last_stop(&self, step: &Step) -> Option<&'a Step> {
        let before = self.plan.steps.iter().take_while(|other| other.id != step.id).last()?;
        let is_stop =
            is_undone_by_start(before) && self.journal.step_progress(&before.id) == StepProgress::Done;
        is_stop.then_some(before)
    }

    /// The stop of a member that the failed step has left as it was.
    async fn find_unchanged_stop(&self, failed: &'a Step) -> Option<&'a Step> {
        match self.journal.step_progress(&failed.id) {
            StepProgress::NotStarted => self.find_last_stop(failed),
            _ if is_undone_by_start(failed) => {
                self.wait_until_idle(failed, &failed.action).await.ok().map(|()| failed)
            }
            // A change of members that has not been made.
            StepProgress::Failed if !failed.undo_pre.is_empty() => {
                let is_unmade = matches!(self.find_unmet(failed, &failed.undo_pre).await, Ok(None));
                self.find_last_stop(failed).filter(|_| is_unmade)
            }
            _ => None,
        }
    }

    /// Returns what to report in place of `error`.
    async fn restore_quorum(
        &mut self,
        failed: &'a Step,
        error: ExecutionError,
        consent: &Consent,
    ) -> Result<ExecutionError, ExecutionError> {
        let Some(why) = self.driver.find_lost_quorum().await else { return Ok(error) };
        let mut rescue = String::new();
        let mut failed_start = None;
        if let Some(stop) = self.find_unchanged_stop(failed).await
            && let (AnyOperation::StopMember(stopped), Undo::By { action, .. }) = (&stop.action, &stop.undo)
        {
            let name = &stopped.member.name;
            // Recorded first: a run that is resumed stops the member again.
            let record = JournalRecord::Failed { step: stop.id.clone(), why: why.clone() };
            for gate in self.gates {
                // A colleague may have changed the member since. A lost lock does not stand in the way of a rescue.
                if let Err(taken @ GateError::TakenOver(_)) =
                    gate.admit(self.journal.lines(), &record, consent).await
                {
                    return Err(taken.into());
                }
            }
            self.append_record(record)?;
            let started = match self.check_start(stop, action).await {
                Ok(()) => self.driver.apply(action, consent).await,
                Err(harm) => Err(harm.into()),
            };
            rescue = match started {
                Ok(()) => {
                    self.append_record(JournalRecord::Failed {
                        step: stop.id.clone(),
                        why: STARTED_AGAIN.to_owned(),
                    })?;
                    format!(". {name} is unchanged, and was started again")
                }
                Err(why) => {
                    let (words, advice) = why.split_advice();
                    failed_start = advice;
                    format!(". {name} could not be started again: {words}")
                }
            };
        }
        let (cause, advice) = ErrorChain::from(error).split_advice();
        let whole = ErrorChain::msg(format!("{why}{rescue}. The run has stopped: {cause}"));
        // The member that is down comes first.
        Ok(ExecutionError::QuorumLost(failed_start.or(advice).into_iter().fold(whole, ErrorChain::advise)))
    }
}

fn is_undone_by_start(step: &Step) -> bool {
    matches!((&step.action, &step.undo), (AnyOperation::StopMember(_), Undo::By { action, .. }) if action.operation().starts_server())
}
