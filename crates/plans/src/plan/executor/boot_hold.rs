//! The first voter of a new cluster, between its start and the step that lets it start after a reboot.

use super::{ExecutionError, Executor};
use crate::consent::Consent;
use crate::plan::journal::StepProgress;
use crate::plan::{AnyCondition, AnyOperation, ServiceRunning, Step};

impl Step {
    pub(crate) fn starts_until_reboot(&self) -> bool {
        matches!(&self.action, AnyOperation::StartService(start) if start.until_reboot)
    }
}

impl<'a> Executor<'a> {
    /// Its start, and its release.
    fn find_boot_hold(&self) -> Option<(&'a Step, &'a Step)> {
        let mut steps = self.plan.steps.iter();
        let start = steps.find(|step| step.starts_until_reboot())?;
        let release = steps.find(|step| matches!(step.action, AnyOperation::ReleaseService(_)))?;
        let has_begun =
            !matches!(self.journal.step_progress(&start.id), StepProgress::NotStarted | StepProgress::Undone);
        (has_begun && self.journal.step_progress(&release.id) != StepProgress::Done)
            .then_some((start, release))
    }

    /// Under the same preconditions as the first time: another run may have recovered the cluster meanwhile.
    pub(super) async fn start_after_reboot(&self, consent: &Consent) -> Result<(), ExecutionError> {
        let Some((step, _)) = self.find_boot_hold() else { return Ok(()) };
        let AnyOperation::StartService(start) = &step.action else { return Ok(()) };
        let runs = ServiceRunning { host: start.host.clone(), service: start.service.clone() }.into();
        if self.journal.step_progress(&step.id) != StepProgress::Done
            || self.find_unmet(step, &[runs]).await?.is_none()
        {
            return Ok(());
        }
        // A member that the run has started since has the new data, and waits for this one.
        let mut later = self.plan.steps.iter().skip_while(|other| other.id != step.id).skip(1);
        let has_joiner = later.any(|other| {
            other.action.operation().starts_server()
                && self.journal.step_progress(&other.id) != StepProgress::NotStarted
        });
        let mut step = step.clone();
        step.pre.retain(|condition| !has_joiner || matches!(condition, AnyCondition::NoOtherRun(_)));
        self.check_preconditions(&step).await?;
        let started = self.driver.apply(&step.action, consent).await;
        started.map_err(|why| ExecutionError::Failed { step: step.id.clone(), why })
    }

    /// For a run that is abandoned while its new data stays.
    pub(super) async fn end_boot_hold(&self, consent: &Consent) -> Result<(), ExecutionError> {
        let Some((_, step)) = self.find_boot_hold() else { return Ok(()) };
        let released = self.driver.apply(&step.action, consent).await;
        released.map_err(|why| ExecutionError::Failed { step: step.id.clone(), why })
    }
}
