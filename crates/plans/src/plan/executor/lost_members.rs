//! A recovery whose host is lost. If the new cluster serves, the run goes on. Otherwise it is abandoned, and leaves the disks to a
//! new plan: as they were, or with the new data if a client may have written to that.

use super::{CheckResult, Driver, ExecutionError, Executor, LAPSE_LIMIT};
use crate::consent::Consent;
use crate::plan::journal::{self, JournalLine, JournalRecord, StepProgress};
use crate::plan::run_files::{FINISHED, ROLLED_BACK};
use crate::plan::{
    AnyCondition, AnyOperation, EtcdCondition, MemberPlan, PathExists, Phase, Plan, QuorumServes, Step, Undo,
};
use crate::transport::Deadline;

/// `plan`: without the lost members.
pub async fn can_continue(plan: &Plan, lines: &[JournalLine], driver: &dyn Driver) -> bool {
    let is_open_start = |step: &Step| {
        step.phase == Phase::Start
            && step.action.operation().starts_server()
            && journal::step_progress(lines, &step.id) != StepProgress::Done
    };
    let has_started = |step: &Step| {
        matches!(step.phase, Phase::Start | Phase::Rejoin)
            && step.action.operation().starts_server()
            && journal::step_progress(lines, &step.id) != StepProgress::NotStarted
    };
    let whole = journal::recorded_plan(lines).unwrap_or(plan);
    if journal::is_rolled_back(lines) || !whole.steps.iter().any(has_started) {
        return false;
    }
    // The lost one may have been the leader. While a start is missing, a quorum is unlikely to come by itself.
    let patience =
        Deadline::after(if plan.steps.iter().any(is_open_start) { LAPSE_LIMIT / 5 } else { LAPSE_LIMIT });
    let serves = QuorumServes { voters: 1, except: Vec::new() }.into();
    loop {
        if driver.check(&serves).await == CheckResult::Yes {
            return true;
        }
        if !driver.wait_for_retry(patience).await {
            return false;
        }
    }
}

impl Executor<'_> {
    /// Servers that the run has stopped stay stopped: what clients wrote to them would not be in the next plan's data.
    pub async fn abandon(&mut self, consent: &Consent) -> Result<(), ExecutionError> {
        let keeps_hold = |step: &&Step| {
            matches!(&step.undo, Undo::By { action, .. }
                if matches!(**action, AnyOperation::StartService(_) | AnyOperation::ReleaseService(_) | AnyOperation::HoldContainers(_)))
        };
        let steps: Vec<&Step> =
            self.list_touched_steps().into_iter().filter(|step| !keeps_hold(step)).collect();
        let suffix = match self.undo_steps(&steps, consent).await {
            Ok(()) => ROLLED_BACK,
            Err(ExecutionError::NoReturn { step, why }) => {
                self.append_record(JournalRecord::Stays { step, why })?;
                self.end_boot_hold(consent).await?;
                FINISHED
            }
            Err(other) => return Err(other),
        };
        self.mark_end(suffix, consent).await?;
        Ok(self.append_record(JournalRecord::RolledBack)?)
    }

    /// A host can be lost while the last steps save a backup. Success is reported only for what is seen after them.
    pub(super) async fn check_still_serves(&self) -> Result<(), ExecutionError> {
        let effects =
            self.plan.steps.iter().flat_map(|step| step.effect.iter().map(move |effect| (step, effect)));
        let mut serving = effects.filter(|(_, effect)| {
            matches!(effect, AnyCondition::QuorumServes(_) | AnyCondition::Etcd(EtcdCondition::Whole(_)))
        });
        let Some((step, effect)) = serving.next_back().filter(|_| self.plan.purpose.is_recovery()) else {
            return Ok(());
        };
        let patience = Deadline::after(LAPSE_LIMIT);
        while let Some(not) = self.find_unmet(step, std::slice::from_ref(effect)).await? {
            if !self.driver.wait_for_retry(patience).await {
                return Err(ExecutionError::Regressed { step: step.id.clone(), why: not.why });
            }
        }
        Ok(())
    }

    pub(super) async fn remove_lost_members(&self, consent: &Consent) -> Result<(), ExecutionError> {
        let lines = self.journal.lines();
        let names = journal::list_lost_members(lines);
        let lost: Vec<&MemberPlan> =
            self.plan.members.iter().filter(|member| names.contains(&member.name)).collect();
        let next =
            self.plan.steps.iter().find(|step| journal::step_progress(lines, &step.id) != StepProgress::Done);
        let Some(next) = next.filter(|_| !lost.is_empty() && self.plan.purpose.is_recovery()) else {
            return Ok(());
        };
        let removed = self.driver.remove_members(&lost, consent).await;
        removed.map_err(|why| ExecutionError::NotAsPlanned {
            step: next.id.clone(),
            what: "the lost members are removed".to_owned(),
            why: why.to_string(),
        })
    }

    pub(super) async fn mark_end(&self, suffix: &str, consent: &Consent) -> Result<(), ExecutionError> {
        let has_lost =
            self.plan.purpose.is_recovery() && !journal::list_lost_members(self.journal.lines()).is_empty();
        for marker in self.plan.list_end_markers(suffix).into_iter().filter(|_| has_lost) {
            let is_there = PathExists { host: marker.host.clone(), path: marker.path.clone() }.into();
            if self.driver.check(&is_there).await != CheckResult::Yes {
                // A host that the run has not reached may lack the directory, and has nothing that needs the marker.
                let _ = self.driver.apply(&marker.into(), consent).await;
            }
        }
        Ok(())
    }
}
