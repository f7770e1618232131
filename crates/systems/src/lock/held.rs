//! A lock that is ours, and the commands that run while it is.

use super::clock::{BootTimer, boot_time};
use super::deadline::Renewal;
use super::guard::{GuardProcess, GuardReport, GuardedCommand};
use super::renew::{SessionNews, keep_lock};
use super::repeat::{ATTEMPT_TIMEOUT, REPEAT_PAUSE, repeat, repeat_until_answered};
use super::signals::{CaughtSignals, EndRequests, SignalStep, signal_exit_code, was_sent_to_group};
use super::{LockError, LockSession};
use crate::diagnostic;
use crate::transport::Deadline;
use rustix::process::Signal;
use std::io;
use std::time::Duration;
use tokio::sync::mpsc;

/// After this long beyond its time, a guard that does not work is killed. The reserve before the lock expires is longer.
const GUARD_DELAY: Duration = Duration::from_millis(200);

/// Before a signal is passed on. By then the guard has it, too, if all processes of the service get it.
const SIGNAL_DELAY: Duration = Duration::from_millis(50);

/// How long the cluster may take to end a session that has lost its lock.
const ABANDON_TIMEOUT: Duration = Duration::from_secs(5);

/// A cluster that does not answer is waited for as long as the TTL, within these bounds. An election of Consul takes up to 10 s.
const SHORTEST_PATIENCE: Duration = Duration::from_secs(15);
const LONGEST_PATIENCE: Duration = Duration::from_secs(60);

const NOT_RUNNING: &str = "quorate was paused for too long";

pub struct HeldLock<'s> {
    session: Box<dyn LockSession + 's>,
    /// Larger than that of every earlier holder in the same epoch.
    pub token: u64,
    pub epoch: u64,
    renewal: Renewal,
    /// Between two renewals, if that is less than a third of the TTL.
    pub longest_pause: Duration,
}

/// What the cluster said when a lock was given back.
#[derive(Debug, Clone, PartialEq)]
pub enum LockEnd {
    Released,
    /// It was taken away before it could expire.
    Lost(String),
    /// The cluster did not answer, or only when the lock had had the time to expire.
    Unconfirmed(LockError),
    /// It was ours, and stays until it expires.
    NotReleased(LockError),
}

/// How a command under a lock ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CommandEnd {
    /// The command ended by itself, while the lock was ours as far as is known.
    Exited(u8),
    /// It was ended, or ended itself, after the lock was lost.
    LockLost(String),
    /// The lock was lost before the command could be started.
    LostBeforeStart(String),
    NotStarted(String),
}

impl<'s> HeldLock<'s> {
    pub(super) fn new(session: Box<dyn LockSession + 's>, token: u64, epoch: u64, renewal: Renewal) -> Self {
        HeldLock { session, token, epoch, renewal, longest_pause: Duration::MAX }
    }

    /// The key or znode that others see.
    pub fn key(&self) -> String {
        self.session.key()
    }

    pub fn session_id(&self) -> String {
        self.session.id()
    }

    /// The longest grace period that fits the TTL that the servers have granted.
    pub fn longest_grace(&self) -> Duration {
        super::deadline::find_longest_grace(self.renewal.ttl, self.session.shortest_renewal())
    }

    /// Runs a command. When this returns, the command and all that it started have ended.
    pub async fn run(
        &mut self,
        command: &GuardedCommand<'_>,
        signals: &mut CaughtSignals,
        notify: &dyn Fn(&str),
    ) -> io::Result<CommandEnd> {
        if let Err(error) = self.renew_before_start(command.grace).await {
            return Ok(CommandEnd::LostBeforeStart(error.to_string()));
        }
        if let Some(signal) = signals.end_request() {
            return Ok(CommandEnd::Exited(signal_exit_code(signal)));
        }
        let mut guard = GuardProcess::start(command, self.renewal.stop_by())?;
        let (sender, mut news) = mpsc::unbounded_channel();
        let keeping = keep_lock(&*self.session, self.renewal, self.longest_pause, sender);
        tokio::pin!(keeping);
        let timer = BootTimer::new()?;
        let mut lost = None;
        let mut trouble = None;
        let mut requests = EndRequests::default();
        let mut has_started = false;
        let end = loop {
            tokio::select! {
                biased;
                report = guard.next_report() => match report {
                    Some(GuardReport::Started) => {
                        while let Some(signal) = signals.take_pending() {
                            pass_on(signal, &mut requests, &mut guard, notify).await;
                        }
                        has_started = true;
                    }
                    Some(GuardReport::Unkillable(pids)) => notify(&format!(
                        "waiting for processes that were killed and have not ended: {pids}"
                    )),
                    other => break other,
                },
                () = &mut keeping => {}
                Some(item) = news.recv() => match item {
                    SessionNews::Renewed(renewal) => {
                        (self.renewal, trouble) = (renewal, None);
                        guard.extend(renewal.stop_by()).await;
                    }
                    SessionNews::NotRenewed(reason) => {
                        notify(&format!("the lock cannot be renewed: {reason}"));
                        trouble = Some(reason);
                    }
                    SessionNews::Lost(why) => {
                        // First: a message blocks if stderr is a full pipe.
                        guard.end_command().await;
                        notify(&format!("the lock is lost: {why}; ending the command"));
                        lost = Some(why);
                    }
                },
                signal = signals.next() => if !(has_started && was_sent_to_group(signal)) {
                    pass_on(signal, &mut requests, &mut guard, notify).await;
                },
                () = timer.wait_until(self.renewal.stop_by().after(GUARD_DELAY)) => {
                    guard.kill();
                    break None;
                }
            }
        };
        let Some(report) = end else {
            guard.kill_remains().await;
            return Ok(CommandEnd::LockLost(
                "the lock-guard process did not respond: the command and its processes were killed".into(),
            ));
        };
        let end = describe_end(report, lost, trouble.map(|trouble| trouble.to_string()), notify);
        if let CommandEnd::Exited(code) = end {
            signals.note_command_end(code);
        }
        Ok(end)
    }

    /// It can take long to get the lock, and the last renewal can have failed. After an error there is no time for a command.
    pub(super) async fn renew_before_start(&mut self, grace: Duration) -> Result<(), LockError> {
        if boot_time() < self.renewal.renew_at() {
            return Ok(());
        }
        match self.session.renew(Deadline::after(self.renewal.attempt_time())).await {
            Ok(renewal) => self.renewal = renewal,
            // It is tried again while the command runs.
            Err(LockError::Trouble(_)) if boot_time() < self.renewal.stop_by().before(grace) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Keeps the lock without a command. Returns a reason if it is lost.
    pub async fn hold_until_lost(&mut self) -> String {
        let (sender, mut news) = mpsc::unbounded_channel();
        let keeping = keep_lock(&*self.session, self.renewal, self.longest_pause, sender);
        tokio::pin!(keeping);
        loop {
            tokio::select! {
                () = &mut keeping => {}
                Some(item) = news.recv() => match item {
                    SessionNews::Renewed(renewal) => self.renewal = renewal,
                    SessionNews::NotRenewed(_) => {}
                    SessionNews::Lost(why) => return why,
                }
            }
        }
    }

    /// Writes a text beside the lock if it is still ours.
    pub async fn write_record(&self, text: &str) -> Result<(), LockError> {
        repeat_until_answered(self.patience(), async |deadline| {
            self.session.write_record(text, deadline).await
        })
        .await
    }

    fn patience(&self) -> Deadline {
        Deadline::after(self.renewal.ttl.clamp(SHORTEST_PATIENCE, LONGEST_PATIENCE))
    }

    /// Gives the lock back. It is confirmed first: a deletion that is sent twice cannot tell who has deleted the lock.
    pub async fn give_back(self) -> LockEnd {
        let deadline = self.patience();
        let confirm = async || self.session.confirm(deadline.limited_to(ATTEMPT_TIMEOUT)).await;
        // Also after a refusal: an API server that starts denies requests until it has read the roles.
        let end = match repeat(deadline, |_| Some(REPEAT_PAUSE), confirm).await {
            Ok(()) => {
                let deadline = self.patience();
                return self
                    .session
                    .release(deadline)
                    .await
                    .map_or_else(LockEnd::NotReleased, |()| LockEnd::Released);
            }
            Err(LockError::Lost(why)) if boot_time() < self.renewal.stop_by() => LockEnd::Lost(why),
            Err(error) => LockEnd::Unconfirmed(error),
        };
        self.abandon().await;
        end
    }

    /// An error unless the lock was ours until now.
    pub async fn release(self) -> Result<(), LockError> {
        match self.give_back().await {
            LockEnd::Released | LockEnd::NotReleased(_) => Ok(()),
            LockEnd::Lost(why) => Err(LockError::Lost(why)),
            LockEnd::Unconfirmed(error) => Err(error),
        }
    }

    /// Ends a session that has lost the lock.
    pub async fn abandon(self) {
        self.session.abandon(Deadline::after(ABANDON_TIMEOUT)).await;
    }
}

/// The rules are those of [`signals`](super::signals).
async fn pass_on(
    signal: Signal,
    requests: &mut EndRequests,
    guard: &mut GuardProcess,
    notify: &dyn Fn(&str),
) {
    match requests.next_step(signal, boot_time()) {
        SignalStep::Ignore => {}
        SignalStep::Forward => {
            // Ctrl-C does not reach the guard, and a short command would have ended by then.
            if !was_sent_to_group(signal) {
                diagnostic::pause(SIGNAL_DELAY).await;
            }
            guard.forward_signal(signal).await;
        }
        SignalStep::Kill => {
            guard.kill_command().await;
            notify("killing the command: it was asked to end for the second time");
        }
    }
}

fn describe_end(
    report: GuardReport,
    lost: Option<String>,
    trouble: Option<String>,
    notify: &dyn Fn(&str),
) -> CommandEnd {
    let (code, by_guard, left) = match report {
        GuardReport::Ended { code, by_guard, left } => (code, by_guard, left),
        GuardReport::NotStarted(why) | GuardReport::Unkillable(why) => return CommandEnd::NotStarted(why),
        GuardReport::Started => {
            return CommandEnd::LockLost("the lock-guard process did not report the end".into());
        }
        GuardReport::TooLate => return CommandEnd::LostBeforeStart(NOT_RUNNING.into()),
    };
    if left > 0 && lost.is_none() {
        notify(&format!("ended {left} processes that the command had left running"));
    }
    match lost {
        Some(why) => CommandEnd::LockLost(why),
        None if by_guard => {
            let why = trouble.unwrap_or_else(|| NOT_RUNNING.into());
            CommandEnd::LockLost(format!("it could not be renewed in time: {why}"))
        }
        None => CommandEnd::Exited(code),
    }
}
