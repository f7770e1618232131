//! `quorate lock show`.

use super::errors::diagnose_error;
use super::{LockCluster, open_cluster, parse_name};
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument, load_config};
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::failure::Failure;
use crate::lock::{LockError, LockName, QueueEntry};
use crate::render::{Page, escape};
use crate::transport::Deadline;
use clap::builder::Resettable;
use clap::{Arg, Args};
use schemars::JsonSchema;
use serde::Serialize;
use std::time::Duration;

/// Show who holds a lock and who waits for it
///
/// Without NAME: all locks that are held. For Consul and Kubernetes, only the holder is shown.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", optional_lock_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate lock show prod-etcd\n  \
    quorate lock show prod-etcd deploy -o json | jq -r '.locks[0].holder.token'\n\n\
    Exit codes: 0 ok · 2 the cluster cannot be read · 4 its data is not valid · 64 usage or configuration")]
pub(in crate::cli) struct ShowArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

fn optional_lock_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] [NAME]").num_args(0..=2);
    words.help("Cluster and name of the lock; each can be left out").long_help(Resettable::Reset)
}

/// Result of `quorate lock show`.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli) struct LockShowReport {
    /// `quorate.lock-show/v1`.
    schema: &'static str,
    /// Target's name.
    cluster: String,
    /// `etcd`, `zookeeper`, `consul`, `kubernetes`.
    backend: &'static str,
    /// Grows when a recovery may have set the tokens back.
    epoch: u64,
    /// By name.
    locks: Vec<LockReport>,
}

/// One lock.
#[derive(Debug, Serialize, JsonSchema)]
struct LockReport {
    /// Its name.
    name: String,
    /// Who holds it; `null` if it is free.
    holder: Option<ClientReport>,
    /// Who waits, in order; `null` if the system does not know.
    waiting: Option<Vec<ClientReport>>,
}

/// One client.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli) struct ClientReport {
    /// What it says of itself, `HOST:PID:RANDOM` for quorate; `null` if nothing.
    client: Option<String>,
    /// The fencing token that it has, or will have if its turn comes. Decimal.
    pub(in crate::cli) token: String,
    /// Its key or znode.
    key: String,
    /// Its lease or session.
    session: String,
    /// Kubernetes: whether its Lease was not renewed in time, by the clock of this machine. The next client then takes it.
    overdue: bool,
}

impl ClientReport {
    pub(in crate::cli) fn name(&self) -> String {
        let name = self.client.as_deref().unwrap_or("unnamed");
        if self.overdue { format!("{name} (not renewed)") } else { name.to_owned() }
    }
}

impl From<QueueEntry> for ClientReport {
    fn from(entry: QueueEntry) -> ClientReport {
        ClientReport {
            client: Some(entry.holder).filter(|holder| !holder.is_empty()),
            token: entry.token.to_string(),
            key: entry.key,
            session: entry.session,
            overdue: entry.is_overdue,
        }
    }
}

const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn run(args: &ShowArgs, context: &Context) -> Result<u8, Failure> {
    let (target, name) = split_words(&args.target, context)?;
    let cluster = open_cluster(&target, context)?;
    let name = name.as_deref().map(parse_name).transpose()?;
    match block_on(read_locks(&cluster, name))? {
        Ok(report) => context.answer(args.output, &report, |page| write_locks(&report, page)),
        Err(error) => Err(block_on(diagnose_error(error, &cluster, context))?),
    }
}

/// One word is the cluster if the config file has one of this name, or if it is a URL.
fn split_words(args: &TargetArgs, context: &Context) -> Result<(TargetArgs, Option<String>), Failure> {
    let mut rest = args.clone();
    let is_lock = match rest.targets.as_slice() {
        [] => false,
        [only] => {
            !args.endpoints.is_empty()
                || !only.contains("://") && !load_config(context)?.clusters.contains_key(only)
        }
        _ => true,
    };
    let name = if is_lock { rest.targets.pop() } else { None };
    Ok((rest, name))
}

async fn read_locks(cluster: &LockCluster, name: Option<LockName>) -> Result<LockShowReport, LockError> {
    let deadline = Deadline::after(TIMEOUT);
    let names = match name {
        Some(name) => vec![name],
        // Other programs allow other names.
        None => {
            cluster.locks.list_names(deadline).await?.iter().filter_map(|name| name.parse().ok()).collect()
        }
    };
    let mut locks = Vec::new();
    for name in names {
        let queue = cluster.locks.list_queue(&name, deadline).await?;
        let mut clients = queue.into_iter().map(ClientReport::from);
        let holder = clients.next();
        let waiting = cluster.has_queue().then(|| clients.collect());
        locks.push(LockReport { name: name.to_string(), holder, waiting });
    }
    Ok(LockShowReport {
        schema: "quorate.lock-show/v1",
        cluster: cluster.name.clone(),
        backend: cluster.system,
        epoch: cluster.locks.read_epoch(deadline).await?,
        locks,
    })
}

fn write_locks(report: &LockShowReport, page: &mut Page) {
    writeln!(page, "{}  {}  epoch {}", escape(&report.cluster), report.backend, report.epoch);
    if report.locks.is_empty() {
        return writeln!(page, "no lock is held");
    }
    let header = ["LOCK", "HOLDER", "TOKEN", "WAITING", "KEY"];
    let rows: Vec<Vec<String>> = report.locks.iter().map(lock_row).collect();
    page.table(&header, &rows, &["HOLDER", "KEY"]);
}

fn lock_row(lock: &LockReport) -> Vec<String> {
    let waiting = lock.waiting.as_ref().map_or_else(|| "unknown".into(), |waiting| waiting.len().to_string());
    let (client, token, key) = match &lock.holder {
        None => ("free".to_owned(), "-", "-"),
        Some(holder) => (holder.name(), holder.token.as_str(), holder.key.as_str()),
    };
    vec![escape(&lock.name), escape(&client), token.to_owned(), waiting, escape(key)]
}
