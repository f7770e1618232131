//! Which of several shippers writes. The lock only spares the cluster and the store the same work twice: two writers cannot harm a
//! history. So a shipper goes on without it until another one has it, and gives it up when it makes no progress.

use super::login::LOGIN_PAUSE;
use super::outbox::Outbox;
use super::{Complaint, Follower, Progress, RETRY_PAUSE, STALL_TIME, TICK};
use crate::backend::OpenError;
use crate::diagnostic;
use crate::failure::Failure;
use crate::interrupt;
use crate::lock::acquire::{NotAcquired, WaitRules, acquire};
use crate::lock::held::HeldLock;
use crate::lock::{LockError, LockRequest, LockService, open_locks};
use crate::target::Target;
use crate::transport::Deadline;
use std::cell::{Cell, RefCell};
use std::future::pending;
use std::time::Duration;

const RULES: WaitRules = WaitRules { limit: None, for_cluster: true, grace: Duration::ZERO };

/// The time allowed for the last changes after a signal.
const STOP_TIME: Duration = Duration::from_secs(10);

/// So long a free lock is waited for in vain. It doubles while shippers without the lock meet at one history.
const PATIENCE: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(60));

struct Election<'a> {
    follower: &'a Follower,
    locks: &'a dyn LockService,
    request: &'a LockRequest,
    outbox: &'a Outbox,
    /// Whether the cluster has ever accepted the login.
    was_accepted: Cell<bool>,
    /// This shipper leaves the election, to come back with it.
    new_login: RefCell<Option<Target>>,
}

fn explain_lock_error(error: &LockError) -> Failure {
    Failure::failed(format!("cannot take part in the election of a shipper: {error}"))
}

impl Follower {
    /// Returns after a signal, or with a failure that does not pass by itself.
    pub async fn run(&self, request: &LockRequest) -> Result<(), Failure> {
        let outbox = &Outbox::default();
        let work = async {
            let ended = self.run_with_each_login(request, outbox).await;
            outbox.wait_until_empty().await;
            ended
        };
        let overdue = async {
            interrupt::wait_for_ctrl_c_or_term().await;
            diagnostic::pause(STOP_TIME).await;
        };
        tokio::select! {
            ended = work => ended,
            failure = self.upload_segments(outbox) => Err(failure),
            () = overdue => Err(Failure::failed("stopped before the last changes were shipped")
                .hint("the next shipper ships them, if the cluster still has them")),
        }
    }

    async fn run_with_each_login(&self, request: &LockRequest, outbox: &Outbox) -> Result<(), Failure> {
        let mut follower = self.clone();
        loop {
            let locks = match open_locks(&follower.target) {
                Err(OpenError::Unsupported(_)) => return self.run_unelected(request, outbox).await,
                opened => opened?,
            };
            let election = Election {
                follower: &follower,
                locks: locks.as_ref(),
                request,
                outbox,
                was_accepted: Cell::new(false),
                new_login: RefCell::default(),
            };
            let watch_login = async {
                let target = follower.wait_for_new_login(request).await;
                election.new_login.replace(Some(target));
                pending().await
            };
            tokio::select! {
                ended = election.take_turns() => ended?,
                never = watch_login => return never,
            }
            match election.new_login.into_inner().filter(|_| !interrupt::is_requested()) {
                Some(target) => follower.target = target,
                None => return Ok(()),
            }
            (self.notify)("the credentials have changed: connecting again");
        }
    }
}

impl<'a> Election<'a> {
    fn notify(&self, line: &str) {
        (self.follower.notify)(line);
    }

    fn is_ending(&self) -> bool {
        self.new_login.borrow().is_some() || interrupt::is_requested()
    }

    async fn wait_for_end(&self) {
        while !self.is_ending() {
            diagnostic::pause(TICK).await;
        }
    }

    async fn take_turns(&self) -> Result<(), Failure> {
        let mut follower = self.follower.clone();
        let mut patience = PATIENCE.0;
        let mut complaint = Complaint::default();
        drop(self.find_holder().await);
        while !self.is_ending() {
            let give_up = async {
                tokio::select! {
                    () = self.wait_for_end() => {}
                    () = self.wait_for_vacancy(patience) => {}
                }
            };
            let mut held =
                match acquire(self.locks, self.request, RULES, give_up, &|line| self.notify(line)).await {
                    Ok(held) => Some(held),
                    Err(NotAcquired::Failed(error)) => {
                        self.await_credentials(&error, &mut complaint).await?;
                        continue;
                    }
                    Err(_) if self.is_ending() => break,
                    Err(NotAcquired::GivenUp(()) | NotAcquired::TimedOut) => None,
                };
            self.was_accepted.set(true);
            let place = follower.repository.place();
            self.notify(&match held {
                Some(_) => format!("elected: writing to {place}"),
                None => {
                    format!("warning: the lock is free and cannot be taken: writing to {place} without it")
                }
            });
            patience = if held.is_some() { PATIENCE.0 } else { (patience * 2).min(PATIENCE.1) };
            let ended = self.lead_while_elected(&mut follower, &mut held).await;
            self.outbox.is_collecting.set(false);
            if let Some(held) = held {
                held.abandon().await;
            }
            ended?;
        }
        Ok(())
    }

    /// Under NOSPACE, etcd serves reads, watches and snapshots, but grants no lease.
    async fn wait_for_vacancy(&self, patience: Duration) {
        if !self.follower.target.backend.profile().client.has_quota {
            return pending().await;
        }
        loop {
            diagnostic::pause(patience).await;
            if self.find_holder().await.is_ok_and(|holder| holder.is_none()) {
                return;
            }
        }
    }

    async fn find_holder(&self) -> Result<Option<String>, LockError> {
        let queue = self.locks.list_queue(&self.request.name, Deadline::after(super::ASK_TIMEOUT)).await?;
        self.was_accepted.set(true);
        Ok(queue.into_iter().next().map(|entry| entry.holder))
    }

    /// Pauses if a login that worked is refused now, and its file may get a new one. Any other error is final.
    async fn await_credentials(&self, error: &LockError, complaint: &mut Complaint) -> Result<(), Failure> {
        let has_files = self.follower.target.list_credential_files().next().is_some();
        if !has_files || !self.was_accepted.get() || self.find_holder().await.is_ok() {
            return Err(explain_lock_error(error));
        }
        complaint.raise(self.follower, format!("{}; waiting for new credentials", explain_lock_error(error)));
        Deadline::after(LOGIN_PAUSE).run(self.wait_for_end()).await;
        Ok(())
    }

    /// The holder of the lock begins again where the repository ends: after another writer, and with new keys.
    async fn lead_while_elected(
        &self,
        follower: &mut Follower,
        held: &mut Option<HeldLock<'a>>,
    ) -> Result<(), Failure> {
        loop {
            if let Ok(Some(recipients)) = follower.find_new_recipients() {
                follower.recipients = recipients;
            }
            let progress = &Progress::new();
            let end_turn = async {
                self.wait_for_end().await;
                progress.must_end.set(true);
                pending().await
            };
            tokio::select! {
                ended = follower.lead(progress, self.outbox) => ended?,
                never = end_turn => return never,
                failure = self.tend_lock(held, progress) => return Err(failure),
            }
            if self.is_ending() {
                self.outbox.wait_until_empty().await;
                return Ok(());
            }
            if held.is_none() {
                self.notify("no longer writing: this shipper does not have the lock");
                return Ok(());
            }
        }
    }

    async fn tend_lock(&self, held: &mut Option<HeldLock<'a>>, progress: &Progress) -> Failure {
        let mut complaint = Complaint::default();
        let find_stall = || self.outbox.find_stall().or_else(|| progress.find_stall());
        loop {
            self.outbox.has_lock.set(held.is_some());
            if let Some(lock) = held {
                let stalled = async {
                    loop {
                        match find_stall() {
                            Some(what) => break format!("{what} for {} s", STALL_TIME.as_secs()),
                            None => diagnostic::pause(TICK).await,
                        }
                    }
                };
                let why = tokio::select! { why = lock.hold_until_lost() => why, why = stalled => why };
                self.notify(&format!(
                    "warning: {why}: giving up the lock, and going on until another shipper has it"
                ));
                self.outbox.has_lock.set(false);
            }
            if let Some(lock) = held.take() {
                lock.abandon().await;
            }
            let mut successor = std::pin::pin!(self.wait_for_successor());
            let recovered = async {
                while find_stall().is_some() {
                    diagnostic::pause(TICK).await;
                }
            };
            let acquired = tokio::select! {
                () = recovered => acquire(self.locks, self.request, RULES, &mut successor, &|_| {}).await,
                () = &mut successor => Err(NotAcquired::GivenUp(())),
            };
            match acquired {
                Ok(lock) => *held = Some(lock),
                Err(NotAcquired::Failed(error)) => match self.await_credentials(&error, &mut complaint).await
                {
                    Ok(()) if self.is_ending() => return pending().await,
                    Ok(()) => continue,
                    Err(failure) => return failure,
                },
                Err(NotAcquired::GivenUp(()) | NotAcquired::TimedOut) => {
                    self.notify("another shipper has the lock");
                    progress.must_end.set(true);
                    return pending().await;
                }
            }
            self.notify("this shipper has the lock again");
        }
    }

    /// While changes wait for the store, this shipper goes on: it may have their only copy, and its successor may not reach the store
    /// either.
    async fn wait_for_successor(&self) {
        loop {
            diagnostic::pause(RETRY_PAUSE * 2).await;
            let is_other =
                |holder: Option<String>| holder.is_some_and(|holder| holder != self.request.holder);
            if self.outbox.find_stall().is_none() && self.find_holder().await.is_ok_and(is_other) {
                return;
            }
        }
    }
}
