//! What must hold before a step is taken.

use super::{CheckResult, ExecutionError, Executor, LAPSE_LIMIT, Unmet};
use crate::plan::Step;
use crate::transport::Deadline;
use futures_util::future::join_all;

impl Executor<'_> {
    pub(super) async fn check_preconditions(&self, step: &Step) -> Result<(), ExecutionError> {
        let patience = Deadline::after(LAPSE_LIMIT);
        let mut unmet = match self.plan.purpose.is_recovery() {
            true => self.find_unmet_together(step).await?,
            false => self.find_unmet(step, &step.pre).await?,
        };
        // After a wait all are checked again: those that held may have ended meanwhile.
        while unmet.as_ref().is_some_and(|unmet| unmet.can_lapse)
            && self.driver.wait_for_retry(patience).await
        {
            unmet = self.find_unmet(step, &step.pre).await?;
        }
        match unmet {
            Some(Unmet { why, outdates_plan: true, .. }) => {
                Err(ExecutionError::Outdated { step: step.id.clone(), why })
            }
            Some(Unmet { what, why, .. }) => {
                Err(ExecutionError::NotAsPlanned { step: step.id.clone(), what, why })
            }
            None => Ok(()),
        }
    }

    /// Checks all at the same time, because each that asks a lost machine takes its whole timeout. Where the answer calls for
    /// patience, they are checked again in their order.
    async fn find_unmet_together(&self, step: &Step) -> Result<Option<Unmet>, ExecutionError> {
        let results = join_all(step.pre.iter().map(|condition| self.driver.check(condition))).await;
        match step.pre.iter().zip(results).find(|(_, result)| *result != CheckResult::Yes) {
            None => Ok(None),
            Some((condition, CheckResult::No(why))) if !condition.condition().can_lapse() => {
                Ok(Some(Unmet::new(condition, why)))
            }
            Some(_) => self.find_unmet(step, &step.pre).await,
        }
    }
}
