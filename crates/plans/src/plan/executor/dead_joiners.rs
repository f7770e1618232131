//! Members that a recovery has started, and that have ended since, as at a reboot before their units were enabled.

use super::{ExecutionError, Executor};
use crate::consent::Consent;
use crate::facts::BackendKind;
use crate::plan::journal::{self, StepProgress};
use crate::plan::{
    AnyCondition, AnyOperation, MemberOutcome, PathExists, Phase, ServiceRunning, StartService, Step,
};

impl Executor<'_> {
    /// Runs before any effect is checked: a joiner that votes already can be needed for the quorum.
    pub(super) async fn start_dead_joiners(&self, consent: &Consent) -> Result<(), ExecutionError> {
        if !self.plan.purpose.is_recovery() || journal::is_over(self.journal.lines()) {
            return Ok(());
        }
        for step in self.plan.steps.iter().filter(|step| self.is_done(step) && self.starts_joiner(step)) {
            let AnyOperation::StartService(start) = &step.action else { continue };
            let runs = ServiceRunning { host: start.host.clone(), service: start.service.clone() }.into();
            if self.find_unmet(step, &[runs]).await?.is_none() {
                continue;
            }
            // Otherwise the run reports what has changed, when it comes to that step.
            if let Some(conditions) = self.list_restart_conditions(step, start)
                && self.find_unmet(step, &conditions).await?.is_none()
            {
                self.check_start(step, &step.action).await?;
                let started = self.driver.apply(&step.action, consent).await;
                started.map_err(|why| ExecutionError::Failed { step: step.id.clone(), why })?;
            }
        }
        Ok(())
    }

    /// A server that starts before there is a quorum can decide the election, so its first preconditions would have to hold again.
    fn starts_joiner(&self, step: &Step) -> bool {
        let has_served =
            |step: &Step| matches!(step.action, AnyOperation::VerifyQuorum(_)) && self.is_done(step);
        let is_reseeded =
            self.plan.find_step_member(step).is_some_and(|member| member.becomes == MemberOutcome::Reseeded);
        step.phase == Phase::Rejoin || is_reseeded && self.plan.steps.iter().any(has_served)
    }

    fn is_done(&self, step: &Step) -> bool {
        self.journal.step_progress(&step.id) == StepProgress::Done
    }

    /// The member has data, its old data is still set aside, and no other run has recovered the cluster. `None` if the plan
    /// does not know its directory.
    fn list_restart_conditions(&self, step: &Step, start: &StartService) -> Option<Vec<AnyCondition>> {
        let member = self.plan.find_step_member(step)?;
        let state_dir = BackendKind::from_name(&self.plan.backend)?.profile().files.state_dir;
        let has_data =
            PathExists { host: start.host.clone(), path: member.data_dir.as_ref()?.join(state_dir) };
        let renames = self.plan.steps.iter().filter(|other| {
            matches!(other.action, AnyOperation::Rename(_))
                && self.is_done(other)
                && self.plan.find_step_member(other) == Some(member)
        });
        let no_other_run =
            step.pre.iter().filter(|condition| matches!(condition, AnyCondition::NoOtherRun(_)));
        let earlier = renames.flat_map(|rename| &rename.effect).chain(no_other_run).cloned();
        Some(earlier.chain([has_data.into()]).collect())
    }
}
