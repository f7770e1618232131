//! One process at work on a plan: the journal and the progress.

use crate::acceptance::settle_hazards;
use crate::advice::{QuorateCommand, advice};
use crate::backend::last_run::{keep_last_run, restore_last_run};
use crate::backend::upkeep_mark::{MarkHolder, UpkeepMark};
use crate::consent::Consent;
use crate::failure::Failure;
use crate::interrupt;
use crate::plan::Plan;
use crate::plan::driver::LiveDriver;
use crate::plan::executor::Driver;
use crate::plan::executor::{ExecutionError, Executor, Gate, GateError, StepEvent};
use crate::plan::journal::{Journal, JournalRecord};
use crate::plan::open_runs::has_ended_here;
use crate::plan::operator::Operator;
use crate::plan::runs::RunDirs;
use crate::plan::shared::{self, JournaledRun, SharedJournal, StoredRun};
use crate::plan::upkeep_lock::{UpkeepLock, describe_missing_lock};
use crate::plan::ways_on::{RunMode, StoppedRun, journal_failure};
use crate::suggest::suggest_command;
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use std::cell::{Cell, RefCell};
use std::convert::Infallible;
use std::time::Duration;

/// Longer than the waits of an ordinary run, of which that for Vault's autopilot is the longest.
const SLOW_STEP: Duration = Duration::from_secs(30);

/// How a run was agreed to, for its journal.
pub fn name_consent(yes: bool) -> &'static str {
    if yes { "--yes" } else { "typed" }
}

pub struct RunSession<'a> {
    pub plan: &'a Plan,
    pub driver: &'a LiveDriver,
    pub target: &'a Target,
    pub way: RunMode,
    pub yes: bool,
    /// Whether its progress is shown.
    pub shows_steps: bool,
    /// The copy of its journal, as it was when this process was confirmed.
    pub shared: Option<&'a StoredRun>,
}

impl RunSession<'_> {
    /// Takes the steps, and then `finish`: connections to hosts do not outlive their runtime.
    pub fn execute<T>(
        &self,
        journal: &mut Journal,
        consent: &Consent,
        operator: &dyn Operator,
        finish: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let begun =
            JournalRecord::Begun { verb: self.way.name().into(), consent: name_consent(self.yes).into() };
        journal
            .append(begun, operator.now())
            .map_err(|error| StoppedRun { plan: self.plan, way: self.way }.journal_write_failure(error))?;
        let is_upkeep = !self.plan.purpose.is_recovery();
        if is_upkeep {
            // A job that is ended by its scheduler does not leave a step half done.
            interrupt::catch_ctrl_c_and_term();
        }
        let display = RefCell::new(self.shows_steps.then(|| operator.open_display(self.plan)));
        let slow_from = Cell::new(Deadline::after(SLOW_STEP));
        let mut emit = |event: StepEvent| {
            slow_from.set(Deadline::after(SLOW_STEP));
            let is_shown = !(is_upkeep && matches!(event, StepEvent::Skipped { .. }));
            if let Some(display) = display.borrow_mut().as_mut().filter(|_| is_shown) {
                display.show_event(&event);
            }
        };
        let clock = || operator.now();
        let run_dirs = RunDirs::in_state_dir(operator.state_dir()).ok();
        let run_dir = run_dirs.as_ref().map(|dirs| dirs.run_dir(&self.plan.run_id));
        let memory = operator.state_dir().zip(run_dir.clone());
        if let Some((dir, run_dir)) = memory.as_ref().filter(|_| self.way == RunMode::Run && !is_upkeep) {
            keep_last_run(dir, self.target, run_dir);
        }
        let holder = MarkHolder { operator: operator.name(), token: shared::keep_token(run_dir.as_deref())? };
        let lock = UpkeepLock::new(self.driver, self.plan, holder.clone(), &clock);
        let copy = run_dir.filter(|_| self.plan.is_shared());
        let copy = copy.map(|dir| {
            SharedJournal::new(
                self.driver,
                JournaledRun { plan: self.plan, journal },
                &dir,
                holder,
                self.shared,
                &clock,
            )
        });
        let gates: Vec<&dyn Gate> =
            [&lock as &dyn Gate].into_iter().chain(copy.iter().map(|copy| copy as &dyn Gate)).collect();
        let has_ended =
            |mark: &UpkeepMark| run_dirs.as_ref().is_some_and(|dirs| has_ended_here(mark, dirs, self.plan));
        let steps = async {
            // A rollback starts members again, and waits for nobody.
            if !self.way.goes_back() {
                lock.acquire(consent, self.way, &has_ended).await?;
            }
            let steps = async {
                if let Some(copy) = &copy {
                    copy.record(journal.lines(), consent).await?;
                }
                let mut executor = Executor {
                    plan: self.plan,
                    driver: self.driver,
                    journal: &mut *journal,
                    clock: &clock,
                    emit: &mut emit,
                    cancelled: &interrupt::is_requested,
                    gates: &gates,
                };
                let ended = match self.way {
                    RunMode::Run | RunMode::Resume => executor.run(consent).await,
                    RunMode::Rollback => executor.rollback(consent).await,
                    RunMode::Abandon => executor.abandon(consent).await,
                };
                let is_taken_over = |ended: &Result<(), ExecutionError>| {
                    matches!(ended, Err(ExecutionError::Gate(GateError::TakenOver(_))))
                };
                let Some(copy) = copy.as_ref().filter(|_| !is_taken_over(&ended)) else { return ended };
                let recorded = copy.record(journal.lines(), consent).await.map_err(ExecutionError::from);
                // A step can have failed because of what the new holder has done. Any other error of the copy must not hide that of the step.
                if is_taken_over(&recorded) { recorded } else { ended.and(recorded) }
            };
            lock.keep_during(consent, Box::pin(steps)).await
        };
        let ended = block_on(async {
            let ended = match self.shows_steps {
                true => tokio::select! {
                    biased;
                    ended = announce_ctrl_c(steps, operator) => ended,
                    never = self.explain_slow_step(&slow_from, operator) => match never {},
                },
                false => steps.await,
            };
            if let Some(mut display) = display.take().filter(|_| ended.is_ok()) {
                display.finish();
            }
            if let Err(stop) = ended {
                let silent = if stop.may_mean_lost_host() {
                    self.driver.find_silent_hosts(self.plan).await
                } else {
                    Vec::new()
                };
                return Err((stop, silent));
            }
            if let Some((dir, run_dir)) = memory.as_ref().filter(|_| self.way.undoes_cluster(self.plan)) {
                restore_last_run(dir, self.target, run_dir);
            } else if let Some((dir, _)) = memory.as_ref().filter(|_| !is_upkeep) {
                crate::backend::last_run::forget_position(dir, self.target);
            }
            let is_undone = is_upkeep && self.way == RunMode::Rollback;
            let lost = if is_undone { self.driver.find_lost_quorum().await } else { None };
            Ok((self.driver.find_leftovers(self.plan).await, finish.await, lost))
        })?;
        let ((left, unseen), end, lost) =
            ended.map_err(|(stop, silent)| self.explain_stop(stop, &silent, journal, operator))?;
        journal
            .append(JournalRecord::LeftBehind { left, unseen }, operator.now())
            .map_err(journal_failure)?;
        let Some(why) = lost else { return Ok(end) };

        let message = format!("the run is rolled back, but QUORUM LOST, clients cannot write: {why}");
        let hint = crate::suggest::check_hint(self.target);
        let has_started = |step: &crate::plan::Step| {
            matches!(&step.undo, crate::plan::Undo::By { action, .. } if action.find_start().is_some())
                && journal.step_progress(&step.id) == crate::plan::journal::StepProgress::Undone
        };
        if self.plan.steps.iter().any(has_started) {
            return Err(Failure::failed(message).hint(hint));
        }
        // A rollback that only ends a hold has done all that it can, also without a quorum.
        operator.advise(&advice!("warning: {message}; {hint}", message, hint));
        Ok(end)
    }

    /// Says once how to get out of a step that takes long. The lines about waits say which step it is, and why.
    async fn explain_slow_step(&self, slow_from: &Cell<Deadline>, operator: &dyn Operator) -> Infallible {
        while !slow_from.get().remaining().is_zero() {
            tokio::time::sleep(slow_from.get().remaining()).await;
        }
        let verb = if self.way.goes_back() { self.way.name() } else { "resume" };
        let next = suggest_command(QuorateCommand::on_run(verb, &self.plan.run_id), self.target, &[]);
        operator.advise(&advice!(
            "note: this step takes long. To stop, press Ctrl-C twice. To continue later: {next}",
            next
        ));
        std::future::pending().await
    }

    fn explain_stop(
        &self,
        stop: ExecutionError,
        silent: &[String],
        journal: &mut Journal,
        operator: &dyn Operator,
    ) -> Failure {
        if let ExecutionError::Gate(GateError::TakenOver(_)) = stop {
            let status = suggest_command("recover status", self.target, &[]);
            return Failure::refused(format!("{stop}; this process has stopped"))
                .hint(advice!("see its progress: {status}", status));
        }
        let hazard = match &stop {
            ExecutionError::Gate(GateError::NoLock(why)) if self.way == RunMode::Run => {
                Some(describe_missing_lock(&why.to_string(), &self.plan.backend))
            }
            _ => None,
        };
        let failure =
            StoppedRun { plan: self.plan, way: self.way }.explain(stop, silent, journal, operator.now());
        // Most servers tell only by a write whether the lock can be taken, which is after the confirmation.
        let accepted: Vec<_> = self.plan.hazards.iter().map(|accepted| accepted.name).collect();
        settle_hazards(hazard.as_slice(), &accepted, |_| Ok(false)).err().unwrap_or(failure)
    }
}

/// The executor looks for Ctrl-C between steps, and a step can take minutes.
async fn announce_ctrl_c<T>(steps: impl Future<Output = T>, operator: &dyn Operator) -> T {
    tokio::pin!(steps);
    tokio::select! {
        biased;
        () = interrupt::wait_for_ctrl_c() => {}
        ended = &mut steps => return ended,
    }
    operator.tell("stopping after this step; press Ctrl-C again to stop now");
    steps.await
}
