//! `quorate lock exec`.

use super::errors::diagnose_error;
use super::session::{LockOptions, apply_renewal_pause, exit_code, finish, run_command, run_with_signals};
use super::{LockCluster, WAIT_TIMED_OUT, keep_last, lock_operand, open_cluster, parse_name};
use crate::advice::Advice;
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument, split_operand};
use crate::cli::{Context, TargetArgs, report_failure};
use crate::config::values::duration;
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::lock::LockRequest;
use crate::lock::acquire::{NotAcquired, WaitRules, acquire};
use crate::lock::signals::{CaughtSignals, signal_exit_code};
use crate::transport::Deadline;
use clap::Args;
use std::ffi::OsString;
use std::time::Duration;

/// Run a command while holding a lock
///
/// Waits until no other client holds the lock, runs COMMAND, and gives the lock back. COMMAND finds two numbers in FENCE_EPOCH and
/// FENCE_TOKEN. The pair is larger than that of every earlier holder: compare the epoch first, because the token alone can fall
/// after a recovery of the cluster. Send both with each write, so that the database can refuse a holder that was paused and
/// does not know that its lock has expired: `quorate runbook show fencing`.
///
/// If the lock is lost, COMMAND and all processes that it has started are ended before another client can get it: also if quorate
/// itself is killed or stopped. After `lock release --force`, they can overlap with the next holder for --grace and the time
/// until quorate notices. Processes that
/// COMMAND leaves running are ended too. Passwords and tokens of quorate are not in the environment of COMMAND.
///
/// If the cluster does not answer when COMMAND ends, quorate waits for it for one TTL (15s to 60s) to give the lock back. After that
/// it warns, and still exits with the code of COMMAND.
///
/// Signals are passed on to COMMAND. In the foreground of a terminal, use Ctrl-C or TERM: `kill -INT` is not passed on there.
///
/// TARGET can also be k8s://NAMESPACE: then NAME is a Lease, as Kubernetes' controllers use it.
///
/// The same lock as `etcdctl lock NAME`, `consul lock NAME`, and Lock("/NAME") of kazoo and InterProcessMutex of Curator. On etcd,
/// NAME and /NAME are two locks, and keys directly below NAME/ belong to the lock: store no data there.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", lock_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(mut_arg("command", keep_last))]
#[command(after_long_help = "Examples:\n  \
    quorate lock exec prod-etcd deploy -- ./migrate.sh\n  \
    quorate lock exec zk://10.0.0.1:2181 backup --max-wait 0 \\\n    -- sh -c './backup --fence $FENCE_EPOCH:$FENCE_TOKEN'\n\n\
    Exit codes: that of COMMAND (128+N after signal N, 127 not found) · 123 the lock was lost · \
    124 --max-wait is over · 125 COMMAND was not started")]
pub(in crate::cli) struct ExecArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    lock: LockOptions,
    /// Maximum wait for the lock; 0 does not wait [default: no limit]
    ///
    /// If the holder of a Lease seems to have died, quorate waits at least for the duration of that Lease, and then takes it.
    #[arg(long = "max-wait", value_parser = wait_limit, value_name = "DURATION")]
    wait: Option<Duration>,
    /// Command to run, with its arguments
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

fn wait_limit(text: &str) -> Result<Duration, ErrorChain> {
    if matches!(text, "0" | "0s") { Ok(Duration::ZERO) } else { duration(text) }
}

/// How long the holder is asked for after the wait is over.
const HOLDER_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) fn run(args: &ExecArgs, context: &Context) -> Result<u8, Failure> {
    Ok(exit_code(run_locked(args, context), context))
}

fn run_locked(args: &ExecArgs, context: &Context) -> Result<u8, Failure> {
    crate::os::require_linux("lock exec", "the kernel must stop the command if quorate is killed")?;
    let (target, name) = split_operand(&args.target, "lock")?;
    let request = args.lock.make_request(parse_name(&name)?)?;
    let cluster = open_cluster(&target, context)?;
    run_with_signals(context, async |signals| run_when_free(args, &cluster, &request, signals, context).await)
}

async fn run_when_free(
    args: &ExecArgs,
    cluster: &LockCluster,
    request: &LockRequest,
    signals: &mut CaughtSignals,
    context: &Context,
) -> Result<u8, Failure> {
    let rules = WaitRules { limit: args.wait, for_cluster: false, grace: args.lock.shortest_grace() };
    let notify = |text: &str| context.notify(text);
    let acquired = acquire(&*cluster.locks, request, rules, signals.next_end_request(), &notify).await;
    let mut held = match acquired {
        Ok(held) => held,
        Err(NotAcquired::GivenUp(signal)) => return Ok(signal_exit_code(signal)),
        Err(NotAcquired::TimedOut) => {
            report_holder(cluster, request, context).await;
            return Ok(WAIT_TIMED_OUT);
        }
        Err(NotAcquired::Failed(error)) => return Err(diagnose_error(error, cluster, context).await),
    };
    apply_renewal_pause(&mut held, context);
    let end = run_command(&mut held, request, &args.command, &args.lock, signals, context).await;
    Ok(finish(held, end, cluster, signals, context).await)
}

async fn report_holder(cluster: &LockCluster, request: &LockRequest, context: &Context) {
    let queue = cluster.locks.list_queue(&request.name, Deadline::after(HOLDER_TIMEOUT)).await;
    let name = &request.name;
    let show = Advice::offer("see who: ", cluster.suggest_show(name));
    let has_lock_delay = match cluster.backend() {
        Some(BackendKind::Consul) => true,
        Some(BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault) | None => false,
    };
    let failure = match queue.as_deref() {
        Ok([]) if has_lock_delay => Failure::failed(format!("the lock {name} was not available in time"))
            .hint("after a holder has died, Consul refuses its lock for one more TTL (lock-delay): try again, or raise --max-wait"),
        Ok([first, ..]) if !first.holder.is_empty() => {
            Failure::failed(format!("another client holds the lock {name} ({})", first.holder)).hint(show)
        }
        _ => Failure::failed(format!("another client holds the lock {name}")).hint(show),
    };
    report_failure(&failure, context);
}
