//! Waits for a lock. A session that is lost while it waits is replaced by another one.

use super::deadline::{Renewal, check_timing};
use super::held::HeldLock;
use super::renew::{SessionNews, renew_until_lost};
use super::{LockError, LockRequest, LockService, LockSession};
use crate::transport::Deadline;
use std::time::Duration;
use tokio::sync::mpsc;

/// How long the cluster may take to open a session, or to answer a request.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// The user may be waiting for the end, and a session that is not ended expires by itself.
const ABANDON_TIMEOUT: Duration = Duration::from_secs(2);

/// Pause before another session is opened.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy)]
pub struct WaitRules {
    /// How long to wait for a lock that another client holds; `None` waits without a limit.
    pub limit: Option<Duration>,
    /// Whether to wait also for a cluster that does not answer.
    pub for_cluster: bool,
    /// Time that a command needs to end.
    pub grace: Duration,
}

#[derive(Debug)]
pub enum NotAcquired<T> {
    /// What ended the wait.
    GivenUp(T),
    TimedOut,
    Failed(LockError),
}

/// Returns early when `give_up` does. After an error, nothing of ours is left in the queue, or it expires by itself.
pub async fn acquire<'s, T>(
    service: &'s dyn LockService,
    request: &'s LockRequest,
    rules: WaitRules,
    give_up: impl Future<Output = T>,
    notify: &dyn Fn(&str),
) -> Result<HeldLock<'s>, NotAcquired<T>> {
    tokio::pin!(give_up);
    let mut queue = Queue { request, rules, notify, until: None, last_notice: None };
    loop {
        let opened = tokio::select! {
            reason = &mut give_up => return Err(NotAcquired::GivenUp(reason)),
            opened = service.open_session(request, Deadline::after(ANSWER_TIMEOUT)) => opened,
        };
        let missed = match opened {
            Err(error) => NotAcquired::Failed(error),
            Ok((session, renewal)) => {
                let turn = tokio::select! {
                    reason = &mut give_up => Err(NotAcquired::GivenUp(reason)),
                    turn = queue.wait_for_turn(&*session, renewal) => turn,
                };
                match turn {
                    Ok(AcquiredLock { token, epoch, renewal }) => {
                        return Ok(HeldLock::new(session, token, epoch, renewal));
                    }
                    Err(missed) => {
                        session.abandon(Deadline::after(ABANDON_TIMEOUT)).await;
                        missed
                    }
                }
            }
        };
        queue.explain_retry(missed)?;
        tokio::select! {
            reason = &mut give_up => return Err(NotAcquired::GivenUp(reason)),
            () = tokio::time::sleep(RETRY_PAUSE) => {}
        }
    }
}

/// The lock is ours.
struct AcquiredLock {
    token: u64,
    epoch: u64,
    renewal: Renewal,
}

struct Queue<'a> {
    request: &'a LockRequest,
    rules: WaitRules,
    notify: &'a dyn Fn(&str),
    /// Set when the lock was first found taken.
    until: Option<Deadline>,
    /// The last message about a wait.
    last_notice: Option<String>,
}

impl Queue<'_> {
    async fn wait_for_turn<T>(
        &mut self,
        session: &dyn LockSession,
        renewal: Renewal,
    ) -> Result<AcquiredLock, NotAcquired<T>> {
        if renewal.ttl.as_secs() < self.request.ttl.as_secs() {
            self.notify_once(format!("the servers allow a TTL of at most {} s", renewal.ttl.as_secs()));
        }
        check_timing(renewal.ttl, session.shortest_renewal(), self.rules.grace)
            .map_err(|why| NotAcquired::Failed(LockError::Refused(why.to_string())))?;
        let deadline = Deadline::after(ANSWER_TIMEOUT);
        if let Some(token) = session.join(deadline).await.map_err(NotAcquired::Failed)? {
            // An epoch that was read before the token could be from before a recovery.
            let epoch = session.read_epoch(deadline).await.map_err(NotAcquired::Failed)?;
            return Ok(AcquiredLock { token, epoch, renewal });
        }
        let (token, renewal) = self.wait_for_holder(session, renewal).await?;
        // A recovery may have raised it meanwhile.
        let epoch = session.read_epoch(Deadline::after(renewal.attempt_time())).await;
        Ok(AcquiredLock { token, epoch: epoch.map_err(NotAcquired::Failed)?, renewal })
    }

    async fn wait_for_holder<T>(
        &mut self,
        session: &dyn LockSession,
        renewal: Renewal,
    ) -> Result<(u64, Renewal), NotAcquired<T>> {
        let name = &self.request.name;
        let until = *self.until.get_or_insert(Deadline::after(self.rules.limit.unwrap_or(Duration::MAX)));
        // Also beyond the limit: with a short one, a dead holder would keep the lock for ever.
        if let Some(succeeding) = session.succeed_dead_holder() {
            self.notify_once(format!(
                "the holder of {name} has not renewed it in time: waiting one TTL to be sure"
            ));
            if let Some(taken) = succeeding.await.map_err(NotAcquired::Failed)? {
                return Ok(taken);
            }
        }
        if until.remaining().is_zero() {
            return Err(NotAcquired::TimedOut);
        }
        self.notify_once(format!("waiting for the lock {name}"));
        let waited = until.run(wait_and_renew(session, renewal, self.notify)).await;
        waited.ok_or(NotAcquired::TimedOut)?.map_err(NotAcquired::Failed)
    }

    /// Returns the error if trying again does not help.
    fn explain_retry<T>(&mut self, missed: NotAcquired<T>) -> Result<(), NotAcquired<T>> {
        let is_waiting = self.until.is_some_and(|until| !until.remaining().is_zero());
        match &missed {
            NotAcquired::Failed(LockError::Lost(why)) => {
                self.notify_once(format!("joining the queue again: {why}"))
            }
            NotAcquired::Failed(error) if (is_waiting || self.rules.for_cluster) && !error.is_final() => {
                self.notify_once(format!("waiting for the cluster: {error}"));
            }
            _ => return Err(missed),
        }
        Ok(())
    }

    fn notify_once(&mut self, message: String) {
        if self.last_notice.as_ref() != Some(&message) {
            (self.notify)(&message);
            self.last_notice = Some(message);
        }
    }
}

async fn wait_and_renew(
    session: &dyn LockSession,
    renewal: Renewal,
    notify: &dyn Fn(&str),
) -> Result<(u64, Renewal), LockError> {
    let (sender, mut news) = mpsc::unbounded_channel();
    let mut latest = renewal;
    let renewing = renew_until_lost(session, renewal, Duration::MAX, &sender);
    let turn = session.wait_for_turn();
    tokio::pin!(renewing, turn);
    loop {
        tokio::select! {
            taken = &mut turn => {
                let (token, renewal) = taken?;
                return Ok((token, renewal.unwrap_or(latest)));
            }
            why = &mut renewing => return Err(LockError::Lost(why)),
            Some(item) = news.recv() => match item {
                SessionNews::Renewed(renewal) => latest = renewal,
                SessionNews::NotRenewed(trouble) => notify(&format!("still waiting, but the cluster does not answer: {trouble}")),
                SessionNews::Lost(why) => return Err(LockError::Lost(why)),
            },
        }
    }
}
