//! What `lock exec` and `elect run` have in common: how a lock is asked for, what a command learns of it, and what its loss means.

use super::{LOCK_LOST, LockCluster, NOT_STARTED};
use crate::cli::{Context, block_on, report_failure};
use crate::config::values::duration;
use crate::diagnostic;
use crate::failure::Failure;
use crate::lock::deadline::check_timing;
use crate::lock::guard::GuardedCommand;
use crate::lock::held::{CommandEnd, HeldLock, LockEnd};
use crate::lock::signals::CaughtSignals;
use crate::lock::{LockName, LockRequest};
use crate::trust::random_hex;
use clap::Args;
use std::ffi::OsString;
use std::time::Duration;

/// Until then a signal does not end the wait for the release: it may have been meant for the command.
const RELEASE_TIME: Duration = Duration::from_secs(5);

const DEFAULT_GRACE: Duration = Duration::from_secs(5);

/// Only the user may choose a shorter grace period.
const SHORTEST_DEFAULT_GRACE: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(in crate::cli) struct LockOptions {
    /// How long the cluster keeps the lock if this machine is silent
    ///
    /// Consul can keep it up to three times as long. COMMAND is ended if a failover takes too long for the TTL. To outlast a frozen
    /// ZooKeeper leader, use 40s. To outlast a frozen or partitioned Consul server behind a client agent, use 60s.
    #[arg(long, default_value = "15s", value_parser = duration, value_name = "DURATION")]
    ttl: Duration,
    /// Time between TERM and KILL when the lock is lost [default: 5s]
    ///
    /// If the servers limit the TTL, the default is shortened to fit, but not below 1s.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    grace: Option<Duration>,
}

impl LockOptions {
    pub(in crate::cli) fn make_request(&self, name: LockName) -> Result<LockRequest, Failure> {
        // A system whose renewals take long checks it again when its session is open.
        check_timing(self.ttl, Duration::ZERO, self.grace.unwrap_or(DEFAULT_GRACE))
            .map_err(|why| Failure::refused(why).hint("the defaults are --ttl 15s --grace 5s"))?;
        Ok(LockRequest { name, holder: make_holder()?, ttl: self.ttl })
    }

    /// A lock whose TTL leaves less time is refused.
    pub(in crate::cli) fn shortest_grace(&self) -> Duration {
        self.grace.unwrap_or(SHORTEST_DEFAULT_GRACE)
    }

    fn choose_grace(&self, held: &HeldLock<'_>, context: &Context) -> Duration {
        let longest = held.longest_grace();
        if self.grace.is_none() && longest < DEFAULT_GRACE {
            context
                .notify(&format!("--grace is shortened to {:.1} s, to fit the TTL", longest.as_secs_f64()));
            return longest;
        }
        self.grace.unwrap_or(DEFAULT_GRACE)
    }
}

/// After a failure, no command was started.
pub(in crate::cli) fn exit_code(outcome: Result<u8, Failure>, context: &Context) -> u8 {
    outcome.unwrap_or_else(|failure| {
        report_failure(&failure, context);
        NOT_STARTED
    })
}

/// Runs `work` while signals are caught.
pub(in crate::cli) fn run_with_signals(
    context: &Context,
    work: impl AsyncFnOnce(&mut CaughtSignals) -> Result<u8, Failure>,
) -> Result<u8, Failure> {
    block_on(async {
        let mut signals = CaughtSignals::catch()?;
        let code = exit_code(work(&mut signals).await, context);
        signals.die_if_interrupted(code);
        Ok(code)
    })?
}

/// Lets a test run the renewals of weeks in minutes. More renewals never endanger a lock.
pub(in crate::cli) fn apply_renewal_pause(held: &mut HeldLock<'_>, context: &Context) {
    let pause = context.var("QUORATE_RENEWAL_PAUSE").and_then(|text| humantime::parse_duration(text).ok());
    held.longest_pause = pause.unwrap_or(held.longest_pause);
}

/// Unique, and without anything that others must not read.
pub(in crate::cli) fn make_holder() -> Result<String, Failure> {
    let random = random_hex::<8>()?;
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    Ok(format!("{host}:{}:{random}", std::process::id()))
}

/// Runs a command under a lock, and gives the lock back unless it is lost. Returns what the command ended with, or why the lock was
/// not ours until its end.
pub(in crate::cli) async fn run_command(
    held: &mut HeldLock<'_>,
    request: &LockRequest,
    argv: &[OsString],
    options: &LockOptions,
    signals: &mut CaughtSignals,
    context: &Context,
) -> CommandEnd {
    let variables = [
        ("FENCE_TOKEN", held.token.to_string()),
        ("FENCE_EPOCH", held.epoch.to_string()),
        ("LOCK_NAME", request.name.to_string()),
        ("LOCK_KEY", held.key()),
        ("LOCK_SESSION", held.session_id()),
        ("LOCK_HOLDER", request.holder.clone()),
    ];
    let command = GuardedCommand { argv, variables: &variables, grace: options.choose_grace(held, context) };
    let ended = held.run(&command, signals, &|text| context.notify(text)).await;
    ended.unwrap_or_else(|error| CommandEnd::NotStarted(error.to_string()))
}

/// The exit code after a command, once the lock is given back.
pub(in crate::cli) async fn finish(
    held: HeldLock<'_>,
    end: CommandEnd,
    cluster: &LockCluster,
    signals: &mut CaughtSignals,
    context: &Context,
) -> u8 {
    match end {
        CommandEnd::Exited(code) => give_back(held, code, signals, context).await,
        CommandEnd::LockLost(why) => {
            held.abandon().await;
            let failure = Failure::failed(format!("the lock was lost and the command was ended: {why}"));
            report_failure(&cluster.add_check_hint(failure), context);
            LOCK_LOST
        }
        CommandEnd::LostBeforeStart(why) => {
            held.abandon().await;
            let failure = Failure::failed(format!("the lock was lost before the command was started: {why}"));
            report_failure(&cluster.add_check_hint(failure), context);
            NOT_STARTED
        }
        CommandEnd::NotStarted(why) => {
            held.abandon().await;
            report_failure(&Failure::failed(format!("the command cannot be started: {why}")), context);
            NOT_STARTED
        }
    }
}

/// The guard has seen the command end before the lock could expire. So its exit code stands, unless the cluster reports that the
/// lock was taken away.
async fn give_back(held: HeldLock<'_>, code: u8, signals: &mut CaughtSignals, context: &Context) -> u8 {
    let interrupted = async {
        diagnostic::pause(RELEASE_TIME).await;
        context.notify("waiting for the cluster, to give the lock back");
        signals.next_end_request().await
    };
    let warning = tokio::select! {
        end = held.give_back() => match end {
            LockEnd::Released => return code,
            LockEnd::Lost(why) => {
                context.notify(&format!("error: the lock was lost while the command ran: {why}"));
                return LOCK_LOST;
            }
            LockEnd::Unconfirmed(error) => {
                format!("the command ended before its lock could expire, but the cluster did not confirm the lock: {error}")
            }
            LockEnd::NotReleased(error) => format!("the lock was not given back, and stays until it expires: {error}"),
        },
        _ = interrupted => "the lock was not given back, and stays until it expires".to_owned(),
    };
    context.notify(&format!("warning: {warning}"));
    code
}
