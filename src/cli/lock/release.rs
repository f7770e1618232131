//! `quorate lock release --force`.

use super::errors::{describe_error, diagnose_error};
use super::{LockCluster, lock_operand, open_cluster, parse_name};
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument, split_operand};
use crate::cli::{Context, TargetArgs, block_on};
use crate::consent::{Consent, ConsentRequest};
use crate::failure::Failure;
use crate::lock::{LockName, QueueEntry};
use crate::render::escape;
use crate::transport::Deadline;
use clap::Args;
use std::time::Duration;

/// Take a lock from its holder
///
/// The lock of a client that has died goes to the next client by itself. Use this for a holder that is alive and does not end. A
/// command of `quorate lock exec` is ended when its lock is taken; that of another program runs on.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", lock_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate lock release --force prod-etcd deploy --dry-run\n  \
    quorate lock release --force prod-etcd deploy\n\n\
    Exit codes: 0 released, or free · 2 failed · 4 refused, or not confirmed · 64 usage or configuration")]
pub(in crate::cli) struct ReleaseArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Take the lock from a holder that is still alive
    #[arg(long)]
    force: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Show the holder; change nothing
    #[arg(long)]
    dry_run: bool,
}

const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn run(args: &ReleaseArgs, context: &Context) -> Result<u8, Failure> {
    let (target, name) = split_operand(&args.target, "lock")?;
    let name = parse_name(&name)?;
    let cluster = open_cluster(&target, context)?;
    block_on(release_lock(args, &cluster, &name, context))?
}

async fn release_lock(
    args: &ReleaseArgs,
    cluster: &LockCluster,
    name: &LockName,
    context: &Context,
) -> Result<u8, Failure> {
    let Some(holder) = find_holder(cluster, name, context).await? else {
        context.print(format!("the lock {name} is free\n").as_bytes())?;
        return Ok(0);
    };
    let what = describe_release(name, &holder);
    if args.dry_run {
        context.print(format!("would release: {what}\nnothing was changed\n").as_bytes())?;
        return Ok(0);
    }
    if !args.force {
        return Err(Failure::refused(format!(
            "the lock was not released, because --force is missing: {what}"
        ))
        .hint("wait for the holder, end its command, or take the lock away with --force"));
    }
    let question = ConsentRequest { what: &what, word: name.as_str(), yes: args.yes };
    let consent = Consent::obtain(question, |prompt| context.prompt(prompt))?;
    let deadline = Deadline::after(TIMEOUT);
    let taken = cluster.locks.take_from(&consent, name, &holder, deadline).await;
    taken.map_err(|error| describe_error(error, cluster))?;
    context.print(format!("released {name}: token {} is not valid any more\n", holder.token).as_bytes())?;
    context.notify("warning: the command of the old holder may still run beside the next one");
    Ok(0)
}

async fn find_holder(
    cluster: &LockCluster,
    name: &LockName,
    context: &Context,
) -> Result<Option<QueueEntry>, Failure> {
    match cluster.locks.list_queue(name, Deadline::after(TIMEOUT)).await {
        Ok(queue) => Ok(queue.into_iter().next()),
        Err(error) => Err(diagnose_error(error, cluster, context).await),
    }
}

fn describe_release(name: &LockName, holder: &QueueEntry) -> String {
    let client = if holder.holder.is_empty() { "an unnamed client" } else { &holder.holder };
    escape(&format!(
        "{client} holds the lock {name} with token {}. The next client gets the lock at once, while the command of this one may \
         still run for some seconds, or longer if quorate did not start it",
        holder.token
    ))
}
