//! Going back. Every step is checked before the first is undone, and again at its turn.

use super::{ExecutionError, Executor, StepEvent, StepWatch, Unmet, run_watched};
use crate::consent::Consent;
use crate::diagnostic::Activity;
use crate::error::{ErrorChain, format_err};
use crate::plan::journal::{self, JournalRecord, StepProgress};
use crate::plan::leftovers::is_old_data;
use crate::plan::run_files::ROLLED_BACK;
use crate::plan::{AnyCondition, AnyOperation, Step, Undo};
use crate::transport::Deadline;
use std::time::Duration;

impl<'a> Executor<'a> {
    /// Undoes, last first, what was done or may have been.
    pub async fn rollback(&mut self, consent: &Consent) -> Result<(), ExecutionError> {
        let steps = self.list_touched_steps();
        self.undo_steps(&steps, consent).await?;
        for step in steps {
            self.check_runs_again(step).await?;
        }
        if journal::find_end(self.journal.lines()).is_none_or(|end| end.record != JournalRecord::RolledBack) {
            self.mark_end(ROLLED_BACK, consent).await?;
            self.append_record(JournalRecord::RolledBack)?;
        }
        Ok(())
    }

    /// The steps that were started and not undone, last step first.
    pub(super) fn list_touched_steps(&self) -> Vec<&'a Step> {
        let is_touched = |step: &&Step| {
            !matches!(self.journal.step_progress(&step.id), StepProgress::NotStarted | StepProgress::Undone)
        };
        self.plan.steps.iter().rev().filter(is_touched).collect()
    }

    pub(super) async fn undo_steps(
        &mut self,
        steps: &[&Step],
        consent: &Consent,
    ) -> Result<(), ExecutionError> {
        let is_recovery = self.plan.purpose.is_recovery();
        if !journal::is_rolled_back(self.journal.lines()) {
            for step in steps {
                self.check_can_undo(step).await?;
            }
        }
        for step in steps {
            self.check_not_cancelled(step)?;
            let activity = Activity::begin_step(|| format!("undo of step {}", step.id));
            self.renew_hold(step, consent).await?;
            let (driver, undo) = (self.driver, Box::pin(self.undo_step(step, consent)));
            if is_recovery {
                undo.await?;
            } else {
                let watch = StepWatch::Upkeep { holds_unchanged_member: false };
                let ended = run_watched(driver, &watch, undo).await;
                ended.unwrap_or_else(|why| Err(ExecutionError::UndoFailed { step: step.id.clone(), why }))?;
            }
            activity.end("ok");
        }
        Ok(())
    }

    async fn check_can_undo(&self, step: &Step) -> Result<(), ExecutionError> {
        let no = |why: String| Err(ExecutionError::NoReturn { step: step.id.clone(), why });
        if let Undo::Impossible(why) = &step.undo {
            let has_failed = self.journal.step_progress(&step.id) == StepProgress::Failed;
            if !has_failed || step.undo_pre.is_empty() {
                return no(why.clone());
            }
        }
        self.check_old_data_is_left(step).await?;
        // A rename that never happened, for this run was killed before it: there is nothing to go back over.
        if let Undo::By { action, effect, .. } = &step.undo
            && action.operation().is_atomic()
            && self.find_unmet(step, effect).await?.is_none()
        {
            return Ok(());
        }
        match self.find_unmet(step, &step.undo_pre).await? {
            None => Ok(()),
            Some(not) => no(not.why),
        }
    }

    /// After the end of a run, a person or another machine may have deleted what it has set aside. That looks like a rename that is undone.
    async fn check_old_data_is_left(&self, step: &Step) -> Result<(), ExecutionError> {
        let is_aside = |effect: &&AnyCondition| matches!(effect, AnyCondition::PathExists(old) if is_old_data(&old.path, &self.plan.run_id));
        let is_moved = matches!(step.action, AnyOperation::Rename(_) | AnyOperation::MoveLog(_));
        let is_due =
            is_moved && matches!(step.undo, Undo::By { .. }) && journal::is_over(self.journal.lines());
        let needed: Vec<AnyCondition> =
            step.effect.iter().filter(|_| is_due).filter(is_aside).cloned().collect();
        match self.find_unmet(step, &needed).await? {
            None => Ok(()),
            Some(not) => Err(ExecutionError::NoReturn {
                step: step.id.clone(),
                why: format!("the old data is gone: {}", not.why),
            }),
        }
    }

    async fn undo_step(&mut self, step: &Step, consent: &Consent) -> Result<(), ExecutionError> {
        let id = || step.id.clone();
        let in_doubt = self.journal.step_progress(&step.id) != StepProgress::Done;
        let Undo::By { action, pre, effect } = &step.undo else {
            // No server is started again while the user's command is at work on it.
            let may_be_at_work = in_doubt && !self.plan.purpose.is_recovery();
            return if may_be_at_work { self.wait_until_idle(step, &step.action).await } else { Ok(()) };
        };
        if in_doubt {
            self.wait_until_idle(step, &step.action).await?;
            self.wait_until_idle(step, action).await?;
        }
        // A server that runs may all the same be kept from being started again.
        let is_held = in_doubt && action.operation().starts_server();
        if !is_held && self.find_unmet(step, effect).await?.is_none() {
            return Ok(self.append_record(JournalRecord::Undone { step: id() })?);
        }
        if let Some(Unmet { why, .. }) = self.find_unmet(step, &step.undo_pre).await? {
            self.append_record(JournalRecord::Stays { step: id(), why: why.clone() })?;
            return Err(ExecutionError::NoReturn { step: id(), why });
        }
        if let Some(not) = self.find_unmet(step, pre).await? {
            let why = format_err!("it requires that {}, but {}", not.what, not.why);
            return Err(self.record_undo_failure(step, why)?);
        }
        self.check_start(step, action).await?;
        self.announce(JournalRecord::Undoing { step: id() }, consent).await?;
        (self.emit)(StepEvent::Undoing { step: id() });
        let answer = match self.driver.apply(action, consent).await {
            Err(why) if super::is_storage_fault(&why) => return Err(self.record_undo_failure(step, why)?),
            answer => answer,
        };
        let settled = Deadline::after(Duration::from_secs(u64::from(step.settle_s)));
        while let Some(not) = self.find_unmet(step, effect).await? {
            if answer.is_err() || step.settle_s == 0 || !self.driver.wait_for_retry(settled).await {
                return Err(
                    self.record_undo_failure(step, answer.err().unwrap_or_else(|| ErrorChain::msg(not.why)))?
                );
            }
        }
        self.append_record(JournalRecord::Undone { step: id() })?;
        (self.emit)(StepEvent::Undone { step: id() });
        Ok(())
    }

    /// A server that was started again may have ended meanwhile: then nothing is as it was.
    async fn check_runs_again(&mut self, step: &Step) -> Result<(), ExecutionError> {
        if let Undo::By { action, effect, .. } = &step.undo
            && action.operation().starts_server()
            && let Some(not) = self.find_unmet(step, effect).await?
        {
            let why = format!("it was started again, but does not stay so: {}", not.why);
            return Err(self.record_undo_failure(step, ErrorChain::msg(why))?);
        }
        Ok(())
    }

    fn record_undo_failure(
        &mut self,
        step: &Step,
        why: ErrorChain,
    ) -> Result<ExecutionError, ExecutionError> {
        self.append_record(JournalRecord::UndoFailed { step: step.id.clone(), why: why.to_string() })?;
        (self.emit)(StepEvent::Failed { step: step.id.clone(), why: why.to_string() });
        Ok(ExecutionError::UndoFailed { step: step.id.clone(), why })
    }
}
