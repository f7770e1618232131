//! `quorate diagnose`: a check that also measures a window, reads the logs, and looks at the machines.

use super::{CheckArgs, CheckRun, GateArgs, OutputArgs, Outputs, check_clusters, gate, mark_undecided};
use crate::activity::archive::{read_archive, write_archive};
use crate::activity::{ActivityOptions, declare_members_here};
use crate::backend::{Backend, ObserveOptions, Occasion, open_backend};
use crate::cli::backup_source::IdentityArgs;
use crate::cli::files::{check_destination, replace_private_file, write_failure};
use crate::cli::{Context, TargetArgs};
use crate::config::values::{DEFAULT_TIMEOUT, duration};
use crate::error::{ErrorChain, ErrorContext};
use crate::explain::Symptom;
use crate::facts::Facts;
use crate::failure::Failure;
use crate::target::Target;
use crate::trust;
use clap::{Args, ValueEnum};
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Rates need a second, and a longer watch than this is the job of `serve`.
const WINDOWS: std::ops::RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(3600);

/// Find why a cluster is slow, grows, or keeps electing
///
/// Runs the checks, measures who uses the cluster for --window, and reads the logs and the processes of the members whose
/// machines or containers it can reach. It names the harm, its cause, and what to do. It only reads, and shows no value of a key.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate diagnose prod-etcd\n  \
    quorate diagnose prod-etcd --symptom slow\n  \
    quorate diagnose k8s://kafka/zookeeper --since 6h -v\n  \
    quorate diagnose consul://10.0.0.1:8500 --deep --window 30s\n  \
    quorate diagnose prod-etcd --save incident.tar.gz\n  \
    quorate diagnose --from incident.tar.gz -o html > incident.html\n\n\
    Exit codes: 0 nothing at or above --fail-on · 1 warning, with --fail-on warning · 2 critical · 3 \
    unknown · 64 usage or configuration")]
pub(in crate::cli) struct DiagnoseArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    outputs: OutputArgs,
    /// What you see, even if it is below quorate's limits
    #[arg(long, value_enum, value_name = "SYMPTOM")]
    symptom: Option<NamedSymptom>,
    /// How far back to read the logs
    #[arg(long, value_parser = duration, value_name = "DURATION", default_value = "1h")]
    since: Duration,
    /// How long to measure
    #[arg(long, value_parser = parse_window, value_name = "DURATION", default_value = "10s")]
    window: Duration,
    /// Also read what is expensive
    ///
    /// All keys of one member for their sizes, or a snapshot of Consul or Vault; large logs; and what `check --deep` reads.
    #[arg(long)]
    deep: bool,
    /// Also write an archive to keep or send
    ///
    /// It has the facts, the samples and the recent logs, without secrets and values. Names of keys and addresses are in it.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Judge an archive instead of a cluster
    #[arg(long, value_name = "FILE", conflicts_with_all = ["save", "targets", "endpoints", "all", "since", "window", "deep"])]
    from: Option<PathBuf>,
    #[command(flatten)]
    gate: GateArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum NamedSymptom {
    /// Requests take too long
    Slow,
    /// Requests or connections fail
    Errors,
    /// Clients lose their sessions
    Sessions,
    /// The leader changes
    Elections,
    /// The data or its files grow
    Growth,
    /// A server uses too much memory
    Memory,
}

impl From<NamedSymptom> for Symptom {
    fn from(named: NamedSymptom) -> Symptom {
        match named {
            NamedSymptom::Slow => Symptom::Slow,
            NamedSymptom::Errors => Symptom::Errors,
            NamedSymptom::Sessions => Symptom::Sessions,
            NamedSymptom::Elections => Symptom::Elections,
            NamedSymptom::Growth => Symptom::Growth,
            NamedSymptom::Memory => Symptom::Memory,
        }
    }
}

fn parse_window(text: &str) -> Result<Duration, ErrorChain> {
    Some(duration(text)?).filter(|window| WINDOWS.contains(window)).context("write 1s to 1h, such as 30s")
}

pub(in crate::cli) fn run(args: &DiagnoseArgs, context: &Context) -> Result<u8, Failure> {
    diagnose(args, context).map_err(mark_undecided)
}

fn diagnose(args: &DiagnoseArgs, context: &Context) -> Result<u8, Failure> {
    let check = CheckArgs {
        accept_data_loss: false,
        target: args.target.clone(),
        outputs: args.outputs.clone(),
        gate: args.gate.clone(),
        // The checks look further back than this window.
        window: None,
        deep: args.deep,
        before_restart: None,
        shard: None,
        save_facts: None,
        snapshot: None,
        keys: IdentityArgs::default(),
        wal_dir: None,
        facts: None,
    };
    gate::check_options(&check)?;
    let outputs = Outputs::parse(&check.outputs, context.options.verbose)?;
    let symptom = args.symptom.map(Symptom::from);
    let mut run = CheckRun { keeps_facts: args.save.is_some(), symptom, ..CheckRun::new(&check, context) };
    if let Some(path) = &args.from {
        run.replay(open_archive(path)?)?;
        return run.finish(&outputs, Ok(()));
    }
    args.save.iter().try_for_each(|path| check_archive_path(path, context))?;
    if io::stderr().is_terminal() {
        context.notify(&format!("Measuring for {}…", humantime::format_duration(args.window)));
    }
    let options = ActivityOptions {
        since: args.since,
        window: args.window,
        deep: args.deep,
        symptom,
        keeps_logs: args.save.is_some(),
    };
    check_clusters(&mut run, Some(options))?;
    let saved = args.save.as_ref().map_or(Ok(()), |path| save_archive(path, &run));
    run.finish(&outputs, saved)
}

/// Returns the backend for the target as it is afterwards.
pub(super) fn look_for_members_here(
    target: &mut Target,
    mut backend: Box<dyn Backend>,
    timeout: Option<Duration>,
    context: &Context,
) -> Result<Box<dyn Backend>, Failure> {
    // A member on this machine answers quickly, and one that hangs is waited for afterwards.
    let timeout = timeout.unwrap_or(DEFAULT_TIMEOUT) / 5;
    let options = ObserveOptions {
        timeout,
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: None,
        now: context.now(),
    };
    if crate::cli::block_on(declare_members_here(target, backend.as_ref(), &options))? {
        backend = open_backend(target)?;
    }
    Ok(backend)
}

fn open_archive(path: &Path) -> Result<Vec<Facts>, Failure> {
    let refuse = |why: &dyn std::fmt::Display| Failure::usage(format!("--from {}: {why}", path.display()));
    read_archive(trust::open_regular(path).map_err(|error| refuse(&error))?).map_err(|error| refuse(&error))
}

/// Before the window, which cannot be measured again. An archive is evidence, so none is replaced.
fn check_archive_path(path: &Path, context: &Context) -> Result<(), Failure> {
    let refuse = |why: &str| {
        Err(Failure::usage(format!("--save {}: {why}", path.display()))
            .hint("give a new file, such as incident.tar.gz"))
    };
    if path == Path::new("-") {
        return refuse("an archive is not written to stdout");
    }
    if path.is_file() || path.is_dir() {
        return refuse("it exists");
    }
    if path.parent().is_some_and(|dir| !dir.as_os_str().is_empty() && !dir.is_dir()) {
        return refuse("its directory does not exist");
    }
    check_destination(path, context)
}

fn save_archive(path: &Path, run: &CheckRun<'_>) -> Result<(), Failure> {
    let with_logs = |(index, facts)| (facts, run.logs.get(index).map(Vec::as_slice).unwrap_or_default());
    let clusters: Vec<_> = run.to_save.iter().map(with_logs).collect();
    let written = write_archive(&clusters).and_then(|bytes| replace_private_file(path, &bytes, run.context));
    written.map_err(|error| write_failure("--save: cannot write the archive", path, &error))
}
