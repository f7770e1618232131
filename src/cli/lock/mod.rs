//! `quorate lock`: runs commands under a lock of the cluster, and shows locks.

pub(super) mod errors;
mod exec;
mod release;
pub(super) mod session;
mod show;

pub(super) use show::{ClientReport, LockShowReport};

use super::settings::{load_settings, open_api_server};
use super::{Context, TargetArgs};
use crate::advice::QuorateCommand;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::lock::kubernetes::KubernetesLocks;
use crate::lock::{LockName, LockService};
use crate::suggest::{check_hint, suggest_command};
use crate::target::Target;
use clap::builder::Resettable;
use clap::{Arg, Subcommand};
use std::ffi::OsString;

/// The verbs of `quorate lock`.
#[derive(Debug, Subcommand)]
pub(super) enum LockCommand {
    Exec(exec::ExecArgs),
    Show(show::ShowArgs),
    Release(release::ReleaseArgs),
}

pub(super) fn run(verb: &LockCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        LockCommand::Exec(args) => exec::run(args, context),
        LockCommand::Show(args) => show::run(args, context),
        LockCommand::Release(args) => release::run(args, context),
    }
}

/// Exit codes of commands that pass on that of another program.
const LOCK_LOST: u8 = 123;
const WAIT_TIMED_OUT: u8 = 124;
pub(super) const NOT_STARTED: u8 = 125;

/// Whether the exit code is that of another program: then our own failures need a code that it does not use.
pub(super) fn passes_code_on(args: &[OsString]) -> bool {
    let own: Vec<&OsString> = args.iter().take_while(|word| *word != "--").collect();
    own.windows(2)
        .any(|words| words[0] == "lock" && words[1] == "exec" || words[0] == "elect" && words[1] == "run")
}

/// Clap moves an argument that is changed to the end: the command must stay the last one.
pub(super) fn keep_last(command: Arg) -> Arg {
    command
}

pub(super) fn lock_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] NAME").num_args(1..=2).required(true);
    words.help("Name of the lock; optionally its cluster first").long_help(Resettable::Reset)
}

/// The cluster that a command is about.
pub(super) struct LockCluster {
    pub(super) locks: Box<dyn LockService>,
    pub(super) name: String,
    /// `etcd`, `zookeeper`, `consul`, `kubernetes`.
    pub(super) system: &'static str,
    /// `None` for Leases.
    target: Option<Target>,
}

impl LockCluster {
    /// Whether the system knows who waits for a lock.
    pub(super) fn has_queue(&self) -> bool {
        match self.backend() {
            Some(BackendKind::Etcd | BackendKind::Zookeeper) => true,
            Some(BackendKind::Consul | BackendKind::Vault) | None => false,
        }
    }

    /// `None` for Leases.
    fn backend(&self) -> Option<BackendKind> {
        Some(self.target.as_ref()?.backend)
    }

    /// Adds what to type to see the state of the cluster.
    fn add_check_hint(&self, failure: Failure) -> Failure {
        match &self.target {
            Some(target) => failure.hint(check_hint(target)),
            None => failure.hint("check the API server: `kubectl get --raw /readyz`"),
        }
    }

    fn suggest_show(&self, name: &LockName) -> QuorateCommand {
        match &self.target {
            Some(target) => suggest_command("lock show", target, &[name.as_str()]),
            None => QuorateCommand::new("lock show").operand(&self.name).operand(name.as_str()),
        }
    }
}

pub(super) fn open_cluster(args: &TargetArgs, context: &Context) -> Result<LockCluster, Failure> {
    let of_plugin = context
        .kubectl
        .as_ref()
        .filter(|_| args.endpoints.is_empty())
        .map(|kubectl| kubectl.namespace.to_url());
    if let Some(target) = args.targets.first().or(of_plugin.as_ref()).filter(|_| args.targets.len() <= 1)
        && let Some(namespace) = target.strip_prefix("k8s://").map(|rest| rest.trim_end_matches('/'))
        && !namespace.contains('/')
    {
        return open_kubernetes(namespace, args, context);
    }
    let settings = load_settings(args, context)?;
    let [target] = settings.targets.as_slice() else {
        return Err(Failure::usage("a lock is in one cluster").hint("name one target"));
    };
    Ok(LockCluster {
        locks: settings.open_locks(target)?,
        name: target.name.clone(),
        system: target.backend.name(),
        target: Some(target.clone()),
    })
}

fn open_kubernetes(namespace: &str, args: &TargetArgs, context: &Context) -> Result<LockCluster, Failure> {
    let api = open_api_server(&args.api_access(context), context)?;
    let namespace = if namespace.is_empty() { api.namespace.clone() } else { namespace.to_owned() };
    Ok(LockCluster {
        name: format!("k8s://{namespace}"),
        system: "kubernetes",
        locks: Box::new(KubernetesLocks::new(api, namespace, context.now())),
        target: None,
    })
}

pub(super) fn parse_name(name: &str) -> Result<LockName, Failure> {
    name.parse().map_err(|error: crate::lock::LockNameError| Failure::usage(error.to_string()))
}
