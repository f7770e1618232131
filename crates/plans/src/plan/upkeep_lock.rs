//! One run of upkeep at a time, from whichever machine: its process keeps a mark in the cluster. The lock never stands in the way of a
//! rescue. A run takes it from a holder that no longer renews it. It goes on without the lock if the cluster takes no writes, or if it is
//! resumed. Any other failure to write the mark is a hazard.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::executor::{Gate, GateError};
use super::journal::{JournalLine, JournalRecord};
use super::ways_on::RunMode;
use super::{AnyOperation, Plan, Purpose};
use crate::advice::Advice;
use crate::backend::upkeep_mark::{MARK_KEY, MarkHolder, UpkeepMark};
use crate::backend::{Backend, choose_voter};
use crate::consent::Consent;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::{BackendKind, Facts, Quota};
use crate::hazard::{Hazard, HazardName};
use crate::membership::MembershipChange;
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::Timestamp;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::Mutex;

const RENEWAL_INTERVAL: Duration = Duration::from_secs(5);
/// A holder whose mark does not change for so long is dead. One renewal may fail during an election.
const HOLDER_SILENCE: Duration = Duration::from_secs(20);
const WATCH_INTERVAL: Duration = Duration::from_millis(500);
/// A member can be behind the one that took the last write.
const SWAP_ATTEMPTS: usize = 5;

/// Bytes. The renewals of an hour take a few hundred thousand.
const QUOTA_MARGIN: u64 = 1 << 20;

pub struct UpkeepLock<'a> {
    driver: &'a LiveDriver,
    plan: &'a Plan,
    holder: MarkHolder,
    clock: &'a dyn Fn() -> Timestamp,
    state: Mutex<LockState>,
}

#[derive(Default)]
struct LockState {
    /// The member that took the last write.
    endpoint: Option<String>,
    /// The value of the mark, and the time of its renewal. `None` if the run has no lock.
    held: Option<(Vec<u8>, Deadline)>,
    /// Who has taken it from this process, as a phrase.
    lost_to: Option<String>,
}

/// What the servers tell before the confirmation, without a write. Without a quorum there is no lock.
pub async fn find_missing_lock(backend: &dyn Backend, facts: &Facts) -> Option<Hazard> {
    let serves = crate::quorum::assess_quorum(&facts.common).state.is_serving();
    let voter = choose_voter(backend, facts, false).filter(|_| serves);
    let endpoint = voter?.endpoint.as_ref()?;
    let required = backend.marks().require_mark(endpoint, Deadline::after(QUERY_TIMEOUT)).await;
    required.err().map(|trouble| describe_missing_lock(trouble.detail.as_str(), backend.kind().name()))
}

/// `why` is a clause.
pub fn describe_missing_lock(why: &str, backend: &str) -> Hazard {
    let cure = match BackendKind::from_name(backend) {
        Some(BackendKind::Vault) => {
            "Enable its engine with `vault secrets enable -path=quorate kv-v2`, and use"
        }
        Some(BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul) | None => "Use",
    };
    Hazard::new(
        HazardName::NoUpkeepLock,
        "another operator could change the cluster at the same time",
        GateError::NoLock(ErrorChain::msg(why)).to_string(),
        Advice::from(cure).say(format!(" a login that may write {MARK_KEY}:")).and(Advice::offer(
            "the rights are in ",
            crate::advice::QuorateCommand::new("runbook show").operand(format!("{backend}-hardening")),
        )),
    )
}

/// A new leader, a vote or a corrected URL may be the repair that another run is waiting for.
pub fn change_needs_lock(change: &MembershipChange) -> bool {
    matches!(change, MembershipChange::Add { .. } | MembershipChange::Remove { .. })
}

impl Plan {
    pub fn needs_lock(&self) -> bool {
        let is_repair = |action: &AnyOperation| matches!(action, AnyOperation::ChangeMembers(list) if !change_needs_lock(&list.change));
        !self.purpose.is_recovery() && !self.steps.iter().all(|step| is_repair(&step.action))
    }
}

impl<'a> UpkeepLock<'a> {
    pub fn new(
        driver: &'a LiveDriver,
        plan: &'a Plan,
        holder: MarkHolder,
        clock: &'a dyn Fn() -> Timestamp,
    ) -> UpkeepLock<'a> {
        UpkeepLock { driver, plan, holder, clock, state: Mutex::default() }
    }

    /// `has_ended` is true for a holder that this machine knows to be dead.
    pub async fn acquire(
        &self,
        consent: &Consent,
        way: RunMode,
        has_ended: &dyn Fn(&UpkeepMark) -> bool,
    ) -> Result<(), GateError> {
        if !self.plan.needs_lock() {
            return Ok(());
        }
        let mut facts = self.driver.observe_members().await;
        let mut acquired = self.try_acquire(&facts, consent, has_ended).await;
        // One write can fail in an election.
        if acquired.is_err() && takes_writes(&facts) {
            diagnostic::pause(WATCH_INTERVAL).await;
            facts = self.driver.observe_members().await;
            acquired = self.try_acquire(&facts, consent, has_ended).await;
        }
        match acquired {
            Ok(None) => Ok(()),
            Ok(Some(other)) => Err(GateError::LockHeld(other.describe())),
            Err(why) => {
                let is_required = match self.driver.target.backend {
                    // A token that may not write the lock fails at a later step too.
                    BackendKind::Vault => true,
                    // A run that is resumed may have a member to start, and its journal keeps other operators out.
                    BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => way == RunMode::Run,
                };
                if is_required && takes_writes(&facts) && !self.plan.has_accepted(HazardName::NoUpkeepLock) {
                    return Err(GateError::NoLock(why));
                }
                let alerts = if self.plan.purpose == Purpose::Restart { ", and alerts may fire" } else { "" };
                self.driver.notify(&format!(
                    "warning: other operators are not kept out{alerts} during this run, because {MARK_KEY} was not written: {why}"
                ));
                Ok(())
            }
        }
    }

    /// Returns the mark of a holder that is alive.
    async fn try_acquire(
        &self,
        facts: &Facts,
        consent: &Consent,
        has_ended: &dyn Fn(&UpkeepMark) -> bool,
    ) -> Result<Option<UpkeepMark>, ErrorChain> {
        let mut state = self.state.lock().await;
        if is_near_quota(facts) {
            bail!("the database is at its quota");
        }
        if !crate::quorum::assess_quorum(&facts.common).state.is_serving() {
            bail!("the cluster has no quorum");
        }
        state.endpoint = Some(self.choose_endpoint(facts)?);
        for _ in 0..SWAP_ATTEMPTS {
            let mut found = self.read(&mut state).await?;
            let other = found.as_deref().and_then(UpkeepMark::parse).filter(|mark| {
                mark.run != self.plan.run_id && mark.may_be_held((self.clock)()) && !has_ended(mark)
            });
            if let Some(other) = other {
                if other.holder.is_none() {
                    return Ok(Some(other));
                }
                // A holder that could not be watched is not known to be dead.
                let Ok(later) = self.wait_for_renewal(&other, found.as_deref(), &mut state).await else {
                    return Ok(Some(other));
                };
                if let Some(renewed) = later.as_deref().filter(|_| later != found).and_then(UpkeepMark::parse)
                {
                    return Ok(Some(renewed));
                }
                found = later;
            }
            if self.write_own(consent, found.as_deref(), &mut state).await? {
                return Ok(None);
            }
            diagnostic::pause(WATCH_INTERVAL).await;
        }
        Err(format_err!("it changes all the time"))
    }

    /// Returns the value once it has changed, or has stayed for too long. No clocks are compared.
    async fn wait_for_renewal(
        &self,
        other: &UpkeepMark,
        value: Option<&[u8]>,
        state: &mut LockState,
    ) -> Result<Option<Vec<u8>>, ErrorChain> {
        self.driver.notify(&format!("waiting: {}; looking whether it is still at work", other.describe()));
        let limit = Deadline::after(HOLDER_SILENCE);
        loop {
            diagnostic::pause(WATCH_INTERVAL).await;
            let now = self.read(state).await?;
            if now.as_deref() != value {
                return Ok(now);
            }
            if limit.remaining().is_zero() {
                self.driver
                    .notify(&format!("run {} no longer renews its lock, which goes to this run", other.run));
                return Ok(now);
            }
        }
    }

    /// Renews the lock until the steps have ended, and then gives it back.
    pub async fn keep_during<T>(&self, consent: &Consent, steps: impl Future<Output = T>) -> T {
        let result = tokio::select! {
            result = steps => result,
            never = self.renew_forever(consent) => match never {},
        };
        let mut state = self.state.lock().await;
        // A mark that stays is not renewed.
        if state.held.take().is_some() {
            state.endpoint = None;
            if let Ok(Some(value)) = self.read(&mut state).await
                && UpkeepMark::parse(&value).is_some_and(|mark| self.is_own(&mark))
            {
                let _ = self.swap(consent, Some(&value), None, &mut state).await;
            }
        }
        result
    }

    async fn renew_forever(&self, consent: &Consent) -> Infallible {
        loop {
            diagnostic::pause(WATCH_INTERVAL).await;
            self.renew_if_due(consent, RENEWAL_INTERVAL).await;
        }
    }

    /// Nobody else can take the lock while it cannot be written.
    async fn renew_if_due(&self, consent: &Consent, age: Duration) {
        let mut state = self.state.lock().await;
        let Some((value, _)) =
            state.held.clone().filter(|(_, at)| at.elapsed_ms() >= age.as_secs_f64() * 1000.0)
        else {
            return;
        };
        if self.write_own(consent, Some(&value), &mut state).await != Ok(false) {
            return;
        }
        let Ok(found) = self.read(&mut state).await else { return };
        match found.as_deref().and_then(UpkeepMark::parse).filter(|mark| !self.is_own(mark)) {
            Some(other) => (state.held, state.lost_to) = (None, Some(other.describe())),
            // A write without an answer was made, or the mark is gone.
            None => drop(self.write_own(consent, found.as_deref(), &mut state).await),
        }
    }

    fn is_own(&self, mark: &UpkeepMark) -> bool {
        mark.holder.as_ref() == Some(&self.holder)
    }

    async fn write_own(
        &self,
        consent: &Consent,
        expected: Option<&[u8]>,
        state: &mut LockState,
    ) -> Result<bool, ErrorChain> {
        let mark = UpkeepMark {
            run: self.plan.run_id.clone(),
            written_at: (self.clock)(),
            holder: Some(self.holder.clone()),
            work: (self.plan.purpose != Purpose::Restart).then(|| self.plan.purpose.noun().to_owned()),
        };
        let (value, now) = (mark.to_bytes(), Deadline::after(Duration::ZERO));
        let is_written = self.swap(consent, expected, Some(&value), state).await?;
        if is_written {
            state.held = Some((value, now));
        }
        Ok(is_written)
    }

    async fn swap(
        &self,
        consent: &Consent,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        state: &mut LockState,
    ) -> Result<bool, ErrorChain> {
        let endpoint = self.take_endpoint(state).await?;
        let marks = self.driver.backend().marks();
        let swapped =
            marks.swap_mark(consent, &endpoint, expected, new, Deadline::after(QUERY_TIMEOUT)).await;
        state.endpoint = swapped.is_ok().then_some(endpoint);
        swapped.map_err(ErrorChain::from)
    }

    async fn read(&self, state: &mut LockState) -> Result<Option<Vec<u8>>, ErrorChain> {
        let endpoint = self.take_endpoint(state).await?;
        let read =
            self.driver.backend().marks().read_own_mark(&endpoint, Deadline::after(QUERY_TIMEOUT)).await;
        state.endpoint = read.is_ok().then_some(endpoint);
        read.map_err(ErrorChain::from)
    }

    async fn take_endpoint(&self, state: &mut LockState) -> Result<String, ErrorChain> {
        match state.endpoint.take() {
            Some(endpoint) => Ok(endpoint),
            None => self.choose_endpoint(&self.driver.observe_quorum().await),
        }
    }

    fn choose_endpoint(&self, facts: &Facts) -> Result<String, ErrorChain> {
        let voter = choose_voter(self.driver.backend(), facts, false);
        voter.and_then(|voter| voter.endpoint.clone()).context("no voter answers")
    }
}

#[async_trait(?Send)]
impl Gate for UpkeepLock<'_> {
    /// A process that was suspended learns here that it has lost the lock.
    async fn admit(&self, _: &[JournalLine], _: &JournalRecord, consent: &Consent) -> Result<(), GateError> {
        // Without a quorum a renewal only waits, and the next step may be the start that brings it back.
        if self.driver.has_lost_quorum.get() {
            return Ok(());
        }
        self.renew_if_due(consent, HOLDER_SILENCE / 2).await;
        self.state
            .lock()
            .await
            .lost_to
            .clone()
            .map_or(Ok(()), |other| Err(GateError::LockLost(ErrorChain::msg(other))))
    }
}

/// If it does not, the run may be the repair.
fn takes_writes(facts: &Facts) -> bool {
    let mut members = facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    // A member lists its alarms among its errors.
    let has_alarm =
        members.any(|member| member.status.known().is_some_and(|status| !status.errors.is_empty()));
    crate::quorum::assess_quorum(&facts.common).state.is_serving() && !has_alarm && !is_near_quota(facts)
}

fn is_near_quota(facts: &Facts) -> bool {
    let mut members = facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    members.any(|member| {
        member.status.known().is_some_and(|status| {
            matches!(member.quota(status).known(), Some(Quota::Bytes(quota)) if status.db_size + QUOTA_MARGIN > *quota)
        })
    })
}
