//! `quorate lock`: runs commands under a lock of the cluster, and shows locks.

pub(super) mod errors;
mod exec;
mod release;
pub(super) mod session;
mod show;

pub(super) use show::{ClientReport, LockShowReport};

use super::settings::load_settings;
use super::{Context, TargetArgs};
use crate::failure::Failure;
use crate::lock::kubernetes::{KubernetesAccess, KubernetesLocks};
use crate::lock::{LockName, LockService};
use crate::quote;
use crate::suggest::{check_hint, suggest_command};
use crate::target::Target;
use clap::builder::Resettable;
use clap::{Arg, Args, Subcommand};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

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

/// For locks in Kubernetes.
#[derive(Debug, Args)]
pub(super) struct KubernetesArgs {
    /// Kubeconfig for TARGET k8s://NAMESPACE [default: $KUBECONFIG, ~/.kube/config, or the pod's own account]
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = "Connection options")]
    kubeconfig: Option<PathBuf>,
}

/// The cluster that a command is about.
pub(super) struct LockCluster {
    pub(super) locks: Box<dyn LockService>,
    pub(super) name: String,
    /// `etcd`, `zookeeper`, `consul`, `kubernetes`.
    pub(super) system: &'static str,
    /// `None` for Kubernetes, which the other commands do not know.
    target: Option<Target>,
}

impl LockCluster {
    /// Whether the system knows who waits for a lock.
    pub(super) fn has_queue(&self) -> bool {
        matches!(self.system, "etcd" | "zookeeper")
    }

    /// Adds what to type to see the state of the cluster.
    fn add_check_hint(&self, failure: Failure) -> Failure {
        match &self.target {
            Some(target) => failure.hint(check_hint(target)),
            None => failure.hint("check the API server: `kubectl get --raw /readyz`"),
        }
    }

    fn suggest_show(&self, name: &LockName) -> String {
        match &self.target {
            Some(target) => suggest_command("lock show", target, &[name.as_str()]),
            None => quote::command_line("quorate lock show", &[&self.name, name.as_str()]),
        }
    }
}

pub(super) fn open_cluster(
    args: &TargetArgs,
    kubernetes: &KubernetesArgs,
    context: &Context,
) -> Result<LockCluster, Failure> {
    if let [target] = args.targets.as_slice()
        && let Some(namespace) = target.strip_prefix("k8s://")
    {
        return open_kubernetes(namespace.trim_end_matches('/'), kubernetes, context);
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

fn open_kubernetes(
    namespace: &str,
    args: &KubernetesArgs,
    context: &Context,
) -> Result<LockCluster, Failure> {
    crate::transport::tls::install_provider();
    let files = args.kubeconfig.clone().map_or_else(|| find_kubeconfigs(context), |file| vec![file]);
    let access = match (
        files.as_slice(),
        context.var("KUBERNETES_SERVICE_HOST"),
        context.var("KUBERNETES_SERVICE_PORT"),
    ) {
        ([_, ..], _, _) => KubernetesAccess::from_kubeconfig(&files, namespace, context.sudo_uid()),
        ([], Some(host), Some(port)) => KubernetesAccess::from_pod(host, port, namespace),
        _ => Err("there is no kubeconfig, and this is not a pod".to_owned()),
    };
    let access =
        access.map_err(|why| Failure::usage(why).hint("name a kubeconfig with --kubeconfig FILE"))?;
    Ok(LockCluster {
        name: format!("k8s://{}", access.namespace),
        system: "kubernetes",
        locks: Box::new(KubernetesLocks::new(access, context.now())),
        target: None,
    })
}

/// As kubectl, it skips files that do not exist. If no file of $KUBECONFIG exists, they are returned for the error.
fn find_kubeconfigs(context: &Context) -> Vec<PathBuf> {
    let named = context.var("KUBECONFIG").unwrap_or_default().split(':').filter(|path| !path.is_empty());
    let (found, missing): (Vec<_>, Vec<_>) = named.map(PathBuf::from).partition(|path| path.exists());
    if !found.is_empty() {
        return found;
    }
    if !missing.is_empty() {
        return missing;
    }
    let own = context.var("HOME").map(|home| Path::new(home).join(".kube/config"));
    own.into_iter().filter(|path| path.exists()).collect()
}

pub(super) fn parse_name(name: &str) -> Result<LockName, Failure> {
    name.parse().map_err(|error: crate::lock::LockNameError| Failure::usage(error.to_string()))
}
