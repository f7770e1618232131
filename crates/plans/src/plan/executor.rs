//! The only code that makes the changes of a plan: it takes the steps in order and believes what it sees, not what a call
//! answered.
//!
//! | journal | effect visible | do |
//! |---|---|---|
//! | done | yes | skip |
//! | not started, in doubt, failed | yes | record done |
//! | done | no | stop: the effect is gone |
//! | not started, in doubt, failed | no | check the preconditions, act, demand the effect |
//!
//! That is a recovery, in which nothing else changes the cluster. During upkeep the effect of a step does not last, and can be
//! there for another reason: it is looked at only for a step that was begun and is not done. A step without an effect is done
//! when its action has succeeded.
//!
//! What cannot be seen is never taken for either: the run stops and can be resumed. Cancelling is looked at between
//! steps only.

mod boot_hold;
mod boot_setting;
mod dead_joiners;
mod error;
mod event;
mod lost_members;
mod gate;
mod preconditions;
mod rollback;
mod upkeep;

pub use error::ExecutionError;
pub use event::StepEvent;
pub use gate::{Gate, GateError};
pub use lost_members::can_continue;

use super::MemberPlan;
use super::journal::{self, Journal, JournalError, JournalRecord, StepProgress};
use super::run_files::FINISHED;
use super::{AnyCondition, AnyOperation, HoldContainers, Plan, Resource, StartService, Step};
use crate::consent::Consent;
use crate::diagnostic::Activity;
use crate::error::{ErrorChain, bail};
use crate::start::ExpectedData;
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::Timestamp;
use std::time::Duration;

/// How long the effect of a step that was begun before is waited for until it is said that it cannot be seen, or is no more.
const EFFECT_RECHECK_LIMIT: Duration = Duration::from_secs(15);

/// How long a condition that cannot be checked is checked again before the run stops: a busy machine answers late.
const CHECK_RETRY_LIMIT: Duration = Duration::from_secs(8);

/// How long a precondition that can lapse is waited for: an election, and a look at all members after it.
const LAPSE_LIMIT: Duration = Duration::from_secs(15);

/// How long to wait for a command that a killed run left running.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

/// What looks and acts: the real one asks hosts and servers, a test's one a model.
#[async_trait(?Send)]
pub trait Driver {
    /// Whether something is so. Changes nothing.
    async fn check(&self, condition: &AnyCondition) -> CheckResult;

    /// Carries it out. An error says only that it is not known to be done.
    async fn apply(&self, action: &AnyOperation, consent: &Consent) -> Result<(), ErrorChain>;

    /// Whether nothing that an earlier process began for this action is still at work.
    async fn is_idle(&self, action: &AnyOperation) -> CheckResult;

    /// Waits a moment before the next look; whether there is time for one.
    async fn wait_for_retry(&self, deadline: Deadline) -> bool;

    /// Runs beside a step. It returns only if the step can no longer succeed, and says why.
    async fn watch(&self, _: &StepWatch<'_>) -> String {
        std::future::pending().await
    }

    /// Why the cluster has no quorum now; `None` if it has one, or if that is not known.
    async fn find_lost_quorum(&self) -> Option<String> {
        None
    }

    /// Why this start would lose data or make a second cluster, and what to do about it.
    async fn find_harm(&self, _: &StartService, _: ExpectedData) -> Option<ErrorChain> {
        None
    }

    /// Shows a line to the operator.
    fn warn(&self, _: &str) {}

    /// How long an effect is waited for, which the operator may have raised.
    fn extend_wait(&self, planned: Duration) -> Duration {
        planned
    }

    /// Takes members that were lost during the run off the list of the new cluster, where they would hinder the others.
    async fn remove_members(&self, _: &[&MemberPlan], _: &Consent) -> Result<(), ErrorChain> {
        Ok(())
    }

    /// Makes sure that the containers are still held as this operation has left them.
    async fn renew_hold(&self, _: &HoldContainers, _: &Consent) -> Result<(), ErrorChain> {
        Ok(())
    }
}

/// What a step relies on.
pub enum StepWatch<'a> {
    /// An upkeep step relies on the quorum.
    Upkeep { holds_unchanged_member: bool },
    /// The effects of earlier steps. `current`: the step itself, once its action is over.
    Recovery { done: Vec<&'a Step>, current: Option<&'a Step> },
}

/// The error says why the work was broken off.
async fn run_watched<T>(
    driver: &dyn Driver,
    watch: &StepWatch<'_>,
    work: impl Future<Output = T>,
) -> Result<T, ErrorChain> {
    let (watch, work) = (driver.watch(watch), std::pin::pin!(work));
    match futures_util::future::select(watch, work).await {
        futures_util::future::Either::Left((why, _)) => Err(ErrorChain::msg(why)),
        futures_util::future::Either::Right((done, _)) => Ok(done),
    }
}

/// The result of checking a condition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckResult {
    Yes,
    /// It is not so; what is, as a lower-case phrase.
    No(String),
    /// It could not be seen; why, as a lower-case phrase.
    Unknown(String),
}

/// Checks a condition. Where it cannot be checked, it is tried again for some seconds before that is the answer.
pub async fn check_condition(driver: &dyn Driver, condition: &AnyCondition) -> CheckResult {
    let limit = Deadline::after(CHECK_RETRY_LIMIT);
    loop {
        let result = driver.check(condition).await;
        if !matches!(result, CheckResult::Unknown(_)) || !driver.wait_for_retry(limit).await {
            return result;
        }
    }
}

/// One process at work on a plan.
pub struct Executor<'a> {
    /// The plan of the journal, without the members that it names as lost.
    pub plan: &'a Plan,
    pub driver: &'a dyn Driver,
    pub journal: &'a mut Journal,
    pub clock: &'a dyn Fn() -> Timestamp,
    /// Told of everything that happens.
    pub emit: &'a mut dyn FnMut(StepEvent),
    /// Whether a stop was requested.
    pub cancelled: &'a dyn Fn() -> bool,
    pub gates: &'a [&'a dyn Gate],
}

impl<'a> Executor<'a> {
    /// Takes every step that is not done. The first run and every resumption are the same.
    pub async fn run(&mut self, consent: &Consent) -> Result<(), ExecutionError> {
        if journal::is_rolled_back(self.journal.lines()) {
            return Err(ExecutionError::WentBack);
        }
        let plan = self.plan;
        self.start_held_again(consent).await?;
        self.start_after_reboot(consent).await?;
        self.start_dead_joiners(consent).await?;
        self.remove_lost_members(consent).await?;
        let mut warnings = Vec::new();
        for step in &plan.steps {
            self.check_not_cancelled(step)?;
            let activity = Activity::begin_step(|| format!("step {}", step.id));
            let ended = activity.end_with(match self.plan.purpose.is_recovery() {
                true => self.execute_step(step, consent).await,
                false => self.execute_upkeep_step(step, consent).await,
            });
            warnings.extend(ended.err().map(|error| boot_setting::excuse_failure(step, error)).transpose()?);
        }
        warnings.iter().for_each(|warning| self.driver.warn(warning));
        if !journal::is_over(self.journal.lines()) {
            self.mark_end(FINISHED, consent).await?;
            self.check_still_serves().await?;
            self.append_record(JournalRecord::Finished)?;
        }
        Ok(())
    }

    /// Runs before any effect is checked: without the held member, the others may not answer.
    async fn start_held_again(&self, consent: &Consent) -> Result<(), ExecutionError> {
        let is_open = !journal::is_over(self.journal.lines());
        let is_done = |step: &&Step| is_open && self.journal.step_progress(&step.id) == StepProgress::Done;
        for step in self.plan.steps.iter().filter(is_done) {
            let Some((start, has_data)) = super::find_repeated_start(&step.action) else { continue };
            self.renew_hold(step, consent).await?;
            if self.find_unmet(step, &[has_data]).await?.is_none() {
                let started = self.driver.apply(&start, consent).await;
                started.map_err(|why| ExecutionError::Failed { step: step.id.clone(), why })?;
            }
        }
        Ok(())
    }

    /// An upgrade of a chart can end the hold at any time. Only the last step about it counts.
    async fn renew_hold(&self, step: &Step, consent: &Consent) -> Result<(), ExecutionError> {
        let holds = self.plan.steps.iter().filter_map(|step| match &step.action {
            AnyOperation::HoldContainers(hold) => Some((hold, self.journal.step_progress(&step.id))),
            _ => None,
        });
        let mut begun = holds
            .filter(|(_, progress)| !matches!(progress, StepProgress::NotStarted | StepProgress::Undone));
        let Some((hold, StepProgress::Done)) = begun.next_back().filter(|(hold, _)| hold.holds) else {
            return Ok(());
        };
        self.driver.renew_hold(hold, consent).await.map_err(|why| ExecutionError::NotAsPlanned {
            step: step.id.clone(),
            what: "the containers are still held".to_owned(),
            why: why.to_string(),
        })
    }

    /// A rollback of a recovery also starts the members that ran without data before it.
    async fn check_start(&self, step: &Step, action: &AnyOperation) -> Result<(), ExecutionError> {
        let Some(start) = action.find_start() else { return Ok(()) };
        let data = if self.plan.purpose.is_recovery() { ExpectedData::Any } else { ExpectedData::Own };
        let harm = self.driver.find_harm(start, data).await;
        harm.map_or(Ok(()), |why| Err(ExecutionError::HarmfulStart { step: step.id.clone(), why }))
    }

    /// Writes down that a change is about to be made.
    async fn announce(&mut self, record: JournalRecord, consent: &Consent) -> Result<(), ExecutionError> {
        for gate in self.gates {
            gate.admit(self.journal.lines(), &record, consent).await?;
        }
        Ok(self.append_record(record)?)
    }

    /// Nothing is watched during upkeep: its steps are watched as a whole.
    fn describe_watch<'s>(&self, current: Option<&'s Step>) -> StepWatch<'s>
    where
        'a: 's,
    {
        let is_watched = self.plan.purpose.is_recovery();
        let is_done = |step: &&Step| is_watched && self.journal.step_progress(&step.id) == StepProgress::Done;
        StepWatch::Recovery {
            done: self.plan.steps.iter().filter(is_done).collect(),
            current: current.filter(|_| is_watched),
        }
    }

    fn check_not_cancelled(&self, next: &Step) -> Result<(), ExecutionError> {
        if (self.cancelled)() { Err(ExecutionError::Cancelled { step: next.id.clone() }) } else { Ok(()) }
    }

    async fn execute_step(&mut self, step: &Step, consent: &Consent) -> Result<(), ExecutionError> {
        let began = Deadline::after(Duration::ZERO);
        let id = || step.id.clone();
        let progress = self.journal.step_progress(&step.id);
        let done = progress == StepProgress::Done;
        match (done, self.recheck_effect(step, progress).await?) {
            (true, None) => (self.emit)(StepEvent::Skipped { step: id() }),
            (false, None) => self.record_already_done(step)?,
            (true, Some(not)) => return Err(ExecutionError::Regressed { step: id(), why: not.why }),
            (false, Some(_)) => {
                self.renew_hold(step, consent).await?;
                if let Err(error) = self.check_preconditions(step).await {
                    let is_done = progress == StepProgress::InDoubt && self.has_finished_since(step).await?;
                    return if is_done { self.record_already_done(step) } else { Err(error) };
                }
                self.take_step(step, began, consent).await?;
            }
        }
        Ok(())
    }

    async fn take_step(
        &mut self,
        step: &Step,
        began: Deadline,
        consent: &Consent,
    ) -> Result<(), ExecutionError> {
        let id = || step.id.clone();
        self.announce(JournalRecord::Started { step: id() }, consent).await?;
        (self.emit)(StepEvent::Started { step: id() });
        self.apply_step(step, consent).await?;
        let took_ms = began.elapsed_ms() as u64;
        self.append_record(JournalRecord::Done { step: id(), already: false, took_ms })?;
        (self.emit)(StepEvent::Done { step: id(), took_ms });
        Ok(())
    }

    /// The command of a killed process goes on. A server that it stops no longer answers, before it can be seen to have stopped.
    async fn has_finished_since(&self, step: &Step) -> Result<bool, ExecutionError> {
        self.wait_until_idle(step, &step.action).await?;
        Ok(matches!(self.find_unmet(step, &step.effect).await, Ok(None)))
    }

    fn record_already_done(&mut self, step: &Step) -> Result<(), ExecutionError> {
        self.append_record(JournalRecord::Done { step: step.id.clone(), already: true, took_ms: 0 })?;
        (self.emit)(StepEvent::AlreadyTrue { step: step.id.clone() });
        Ok(())
    }

    /// Looks at the effect. What an earlier process began may still be on its way: a server that starts cannot be seen
    /// for a moment, and one that did serve may be between two leaders. What was done is given the time to show again.
    async fn recheck_effect(
        &self,
        step: &Step,
        progress: StepProgress,
    ) -> Result<Option<Unmet>, ExecutionError> {
        let patience =
            Deadline::after(Duration::from_secs(u64::from(step.settle_s)).min(EFFECT_RECHECK_LIMIT));
        loop {
            let seen = self.find_unmet(step, &step.effect).await;
            let wait = match &seen {
                Err(_) => progress != StepProgress::NotStarted,
                Ok(Some(_)) => progress == StepProgress::Done,
                Ok(None) => false,
            };
            if !wait || step.settle_s == 0 || !self.driver.wait_for_retry(patience).await {
                return seen;
            }
        }
    }

    /// Acts and demands the effect. An action that answers with an error may have been done all the same.
    async fn apply_step(&mut self, step: &Step, consent: &Consent) -> Result<(), ExecutionError> {
        let apply = self.driver.apply(&step.action, consent);
        let answer = match only_asks_members(&step.action) {
            true => match run_watched(self.driver, &self.describe_watch(None), apply).await {
                Ok(answer) => answer,
                Err(why) => return Err(self.record_failure(step, why)?),
            },
            false => apply.await,
        };
        if let Err(why) = &answer
            && (!self.plan.purpose.is_recovery() || is_storage_fault(why))
        {
            return Err(self.record_failure(step, why.clone())?);
        }
        let watch = self.describe_watch(Some(step));
        match run_watched(self.driver, &watch, self.await_effect(step, answer)).await.flatten() {
            Ok(()) => Ok(()),
            Err(why) => Err(self.record_failure(step, why)?),
        }
    }

    async fn await_effect(&self, step: &Step, answer: Result<(), ErrorChain>) -> Result<(), ErrorChain> {
        let limit = self.driver.extend_wait(Duration::from_secs(u64::from(step.settle_s)));
        let settled = Deadline::after(limit);
        // The caller names the step.
        let describe = |unseen: ExecutionError| match unseen {
            ExecutionError::CannotSee { what, why, .. } => format!("cannot check whether {what}: {why}"),
            other => other.to_string(),
        };
        loop {
            let not = match (self.find_unmet(step, &step.effect).await, &answer) {
                (Ok(None), _) => return Ok(()),
                // A server that is being started may not let itself be seen yet.
                (Err(unseen), Ok(())) if step.settle_s > 0 => describe(unseen),
                (Err(unseen), Ok(())) => return Err(ErrorChain::msg(describe(unseen))),
                (Err(unseen), Err(why)) => {
                    return Err(why.clone().context(format!("{}; the operation reported", describe(unseen))));
                }
                (Ok(Some(not)), Ok(())) => {
                    format!("it was carried out. Expected: {}. Found: {}", not.what, not.why)
                }
                (Ok(Some(_)), Err(why)) => return Err(why.clone()),
            };
            if step.settle_s == 0 {
                return Err(ErrorChain::msg(not));
            }
            if !self.driver.wait_for_retry(settled).await {
                bail!("{not} (--service-timeout raises the limit of {})", humantime::format_duration(limit));
            }
        }
    }

    fn record_failure(&mut self, step: &Step, why: ErrorChain) -> Result<ExecutionError, ExecutionError> {
        self.append_record(JournalRecord::Failed { step: step.id.clone(), why: why.to_string() })?;
        (self.emit)(StepEvent::Failed { step: step.id.clone(), why: why.to_string() });
        Ok(ExecutionError::Failed { step: step.id.clone(), why })
    }

    /// A command outlives the process that gave it: what it does in the end is not to come after what is done here.
    async fn wait_until_idle(&self, step: &Step, action: &AnyOperation) -> Result<(), ExecutionError> {
        let patience = Deadline::after(IDLE_TIMEOUT);
        loop {
            let why = match self.driver.is_idle(action).await {
                CheckResult::Yes => return Ok(()),
                CheckResult::No(why) | CheckResult::Unknown(why) => why,
            };
            if !self.driver.wait_for_retry(patience).await {
                return Err(ExecutionError::AtWork { step: step.id.clone(), why });
            }
        }
    }

    /// The first of the conditions that does not hold. One that cannot be checked stops the run, whatever it is for.
    async fn find_unmet(
        &self,
        step: &Step,
        conditions: &[AnyCondition],
    ) -> Result<Option<Unmet>, ExecutionError> {
        for condition in conditions {
            match check_condition(self.driver, condition).await {
                CheckResult::Yes => {}
                CheckResult::No(why) => return Ok(Some(Unmet::new(condition, why))),
                CheckResult::Unknown(why) => {
                    let what = condition.condition().describe();
                    return Err(ExecutionError::CannotSee { step: step.id.clone(), what, why });
                }
            }
        }
        Ok(None)
    }

    fn append_record(&mut self, record: JournalRecord) -> Result<(), JournalError> {
        let now = (self.clock)();
        self.journal.append(record, now)
    }
}

/// The effect of such a change can show although it is not on the disk, so a look does not prove it.
fn is_storage_fault(error: &ErrorChain) -> bool {
    error.find().is_some_and(crate::host::HostError::is_storage_fault)
}

/// Such an action mostly waits for a leader, and can be broken off as safely as its process can be killed.
fn only_asks_members(action: &AnyOperation) -> bool {
    let resources = action.operation().resources();
    let is_harmless = |resource: &Resource<'_>| {
        matches!(resource, Resource::Member(_) | Resource::Path(super::LOCAL_HOST, _))
    };
    resources.iter().all(is_harmless)
        && resources.iter().any(|resource| matches!(resource, Resource::Member(_)))
}

/// A condition that does not hold.
struct Unmet {
    what: String,
    why: String,
    outdates_plan: bool,
    can_lapse: bool,
}

impl Unmet {
    fn new(condition: &AnyCondition, why: String) -> Unmet {
        let condition = condition.condition();
        Unmet {
            what: condition.describe(),
            why,
            outdates_plan: condition.outdates_plan(),
            can_lapse: condition.can_lapse(),
        }
    }
}
