//! `quorate elect run`.

use crate::cli::lock::errors::{describe_error, diagnose_error};
use crate::cli::lock::session::{
    LockOptions, apply_renewal_pause, exit_code, finish, run_command, run_with_signals,
};
use crate::cli::lock::{LockCluster, keep_last, lock_operand, open_cluster, parse_name};
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument, split_operand};
use crate::cli::{Context, TargetArgs};
use crate::config::values::duration;
use crate::failure::Failure;
use crate::lock::acquire::{NotAcquired, WaitRules, acquire};
use crate::lock::clock::{BootTimer, boot_time};
use crate::lock::held::{CommandEnd, HeldLock};
use crate::lock::run_record::{RECORD_FORMAT, RunRecord};
use crate::lock::signals::{CaughtSignals, signal_exit_code};
use crate::lock::{LockError, LockRequest};
use crate::transport::Deadline;
use clap::Args;
use std::ffi::OsString;
use std::time::Duration;

/// Run a command on one machine of several
///
/// Start it with the same NAME on each machine. One is elected and runs COMMAND; the others wait and take over if it fails or loses the
/// cluster. Each term has a larger pair of FENCE_EPOCH and FENCE_TOKEN, as with `quorate lock exec`. Without --every, quorate ends when
/// COMMAND ends, with its exit code, and another machine is elected: let systemd or Kubernetes start it again.
///
/// With --every, the leader runs COMMAND once in each period, however often the leader changes. A run that was interrupted is not
/// repeated before the next period. Signals are passed on to a command that is running. After TERM, INT, HUP or QUIT, quorate
/// waits for its end and exits with 128+N.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", lock_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(mut_arg("command", keep_last))]
#[command(after_long_help = "Examples:\n  \
    quorate elect run prod-etcd scheduler -- /usr/local/bin/scheduler\n  \
    quorate elect run prod-consul report --every 5m -- ./report.sh\n\n\
    Exit codes: that of COMMAND (128+N after signal N, 127 not found) · 123 leadership was lost as it ended · \
    125 COMMAND was not started")]
pub(in crate::cli) struct RunArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    lock: LockOptions,
    /// Run COMMAND once in each period, on whichever machine leads
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    every: Option<Duration>,
    /// Command to run, with its arguments
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// How long the cluster may take to say when the job ran last.
const RECORD_TIMEOUT: Duration = Duration::from_secs(5);

/// Before a leader that has lost its lock is a candidate again.
const CANDIDATE_PAUSE: Duration = Duration::from_secs(1);

pub(super) fn run(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    Ok(exit_code(run_terms(args, context), context))
}

fn run_terms(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    crate::os::require_linux("elect run", "the kernel must stop the command if quorate is killed")?;
    let (target, name) = split_operand(&args.target, "name")?;
    let request = args.lock.make_request(parse_name(&name)?)?;
    let cluster = open_cluster(&target, context)?;
    let candidate = Candidate { args, cluster: &cluster, request: &request, context };
    run_with_signals(context, async |signals| candidate.run(signals).await)
}

struct Candidate<'a> {
    args: &'a RunArgs,
    cluster: &'a LockCluster,
    request: &'a LockRequest,
    context: &'a Context,
}

impl Candidate<'_> {
    async fn run(&self, signals: &mut CaughtSignals) -> Result<u8, Failure> {
        let rules = WaitRules { limit: None, for_cluster: true, grace: self.args.lock.shortest_grace() };
        let notify = |text: &str| self.context.notify(text);
        loop {
            let acquired =
                acquire(&*self.cluster.locks, self.request, rules, signals.next_end_request(), &notify).await;
            let mut held = match acquired {
                Ok(held) => held,
                Err(NotAcquired::GivenUp(signal)) => return Ok(signal_exit_code(signal)),
                Err(NotAcquired::TimedOut) => continue,
                Err(NotAcquired::Failed(error)) => {
                    return Err(diagnose_error(error, self.cluster, self.context).await);
                }
            };
            apply_renewal_pause(&mut held, self.context);
            notify(&format!("elected: leading {} with token {}", self.request.name, held.token));
            let end = match self.args.every {
                None => self.run_once(&mut held, signals).await,
                Some(every) => self.run_periodically(&mut held, every, signals).await,
            };
            match end {
                Ok(CommandEnd::LockLost(why) | CommandEnd::LostBeforeStart(why))
                    if signals.end_request().is_none() =>
                {
                    notify(&format!("not the leader any more: {why}"));
                    held.abandon().await;
                }
                Ok(end) => return Ok(finish(held, end, self.cluster, signals, self.context).await),
                Err(failure) => {
                    held.abandon().await;
                    return Err(failure);
                }
            }
            tokio::select! {
                signal = signals.next_end_request() => return Ok(signal_exit_code(signal)),
                () = tokio::time::sleep(CANDIDATE_PAUSE) => {}
            }
        }
    }

    /// Without its record a run is not started. If the cluster does not answer, another candidate may have a better connection.
    fn explain_record_error(&self, error: LockError) -> Result<CommandEnd, Failure> {
        if error.is_final() {
            return Err(describe_error(error, self.cluster));
        }
        Ok(CommandEnd::LostBeforeStart(format!("the record of the last run is not available: {error}")))
    }

    async fn run_once(
        &self,
        held: &mut HeldLock<'_>,
        signals: &mut CaughtSignals,
    ) -> Result<CommandEnd, Failure> {
        let deadline = Deadline::after(RECORD_TIMEOUT);
        match RunRecord::check_replaceable(&*self.cluster.locks, &self.request.name, deadline).await {
            Ok(()) => self.run_job(held, signals).await,
            Err(error) => self.explain_record_error(error),
        }
    }

    /// The record is written before the job starts: no other leader repeats this run.
    async fn run_job(
        &self,
        held: &mut HeldLock<'_>,
        signals: &mut CaughtSignals,
    ) -> Result<CommandEnd, Failure> {
        let mut record = RunRecord::begin(self.context.now(), &self.request.holder, held);
        if let Err(error) = held.write_record(&encode(&record)?).await {
            return self.explain_record_error(error);
        }
        let end =
            run_command(held, self.request, &self.args.command, &self.args.lock, signals, self.context).await;
        if let CommandEnd::Exited(code) = end {
            record.ended_at = Some(self.context.now());
            record.exit_code = Some(code);
            if let Err(error) = held.write_record(&encode(&record)?).await {
                self.context.notify(&format!("the end of the run could not be recorded: {error}"));
            }
        }
        Ok(end)
    }

    async fn run_periodically(
        &self,
        held: &mut HeldLock<'_>,
        every: Duration,
        signals: &mut CaughtSignals,
    ) -> Result<CommandEnd, Failure> {
        let timer = BootTimer::new()?;
        let mut is_new_term = true;
        loop {
            let deadline = Deadline::after(RECORD_TIMEOUT);
            let last = RunRecord::read_last(&*self.cluster.locks, &self.request.name, deadline).await;
            let wait = match last {
                Ok(last) => last.map_or(Duration::ZERO, |last| last.time_to_next(every, self.context.now())),
                Err(error) => return self.explain_record_error(error),
            };
            if std::mem::take(&mut is_new_term) && !wait.is_zero() {
                let seconds = wait.as_secs() + 1;
                self.context
                    .notify(&format!("the command has run in this period: the next run is in {seconds} s"));
            }
            let due = boot_time().after(wait);
            tokio::select! {
                biased;
                why = held.hold_until_lost() => return Ok(CommandEnd::LockLost(why)),
                signal = signals.next_end_request() => return Ok(CommandEnd::Exited(signal_exit_code(signal))),
                () = timer.wait_until(due) => {}
            }
            match self.run_job(held, signals).await? {
                CommandEnd::Exited(0) => {}
                CommandEnd::Exited(code) => {
                    self.context.notify(&format!("the command failed with exit code {code}"))
                }
                other => return Ok(other),
            }
            // The exit code of one run does not say that the schedule has ended.
            if let Some(signal) = signals.end_request() {
                return Ok(CommandEnd::Exited(signal_exit_code(signal)));
            }
        }
    }
}

fn encode(record: &RunRecord) -> Result<String, Failure> {
    serde_json::to_string(&RECORD_FORMAT.add_version(record)).map_err(Failure::failed)
}
