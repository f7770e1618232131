//! The command line: one file per verb, each with its arguments and its `run`.
//!
//! - `runs/`: what all commands with a plan share. `settings/`: targets and credentials from options, variables and the config file.
//! - `suggest.rs` renders advice, as text and for the JSON of `failure.rs`. `heartbeat.rs`: a line on stderr after 4 s of silence.

mod accept;
mod backup_source;
mod baseline;
mod check;
mod cluster_or_path;
mod completions;
mod config;
mod defrag;
mod diagnostic_log;
mod doctor;
mod drill;
mod elect;
mod explain;
mod failure;

mod fence;
mod files;
mod heartbeat;
mod help;
mod inspect;
mod lab;
mod lock;
mod man;
mod member;
mod merge;
mod messages;

mod observed;
mod pasted_time;
mod plugin;
mod probe;
mod recover;
mod restart;
mod runbook;
mod runs;
mod schema;
mod serve;
mod settings;
mod signposts;
mod size;
mod snapshot;
mod status;
mod suggest;
mod context;
#[cfg(test)]
mod tests;

pub(crate) use crate::transport::block_on;
pub use context::Context;
pub use settings::TargetArgs;
pub use suggest::complete_arguments;

use crate::address::{redact_argument, redact_credentials, redact_urls};
use crate::failure::{Failure, FailureKind};
use clap::error::{ContextKind, ContextValue};
use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use failure::report_failure;
use std::ffi::OsString;
use std::path::PathBuf;

/// Operations toolkit for consensus clusters: etcd, ZooKeeper, Consul, Vault
#[derive(Debug, Parser)]
#[command(name = "quorate", version = env!("QUORATE_VERSION"),  arg_required_else_help = true)]
#[command(after_long_help = "Examples:\n  \
        quorate check etcd://10.0.0.1:2379\n  \
        quorate lab up etcd      # a temporary cluster to try it on\n\n\
        Exit codes: 0 ok · 1 warning (with --fail-on warning) · 2 critical or failed · 3 unknown · \
        4 refused · 64 usage or configuration · 75 incomplete, can be resumed")]
pub struct App {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(subcommand)]
    command: Command,
}

/// Options that every command has.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Global options")]
pub struct GlobalArgs {
    /// Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]
    #[arg(long, global = true, value_name = "PATH", hide_short_help = true)]
    pub config: Option<PathBuf>,
    /// When to use colour
    #[arg(
        long,
        global = true,
        value_enum,
        default_value = "auto",
        value_name = "WHEN",
        hide_short_help = true
    )]
    pub color: ColorChoice,
    /// Show more, such as checks that passed and all rows of long lists
    #[arg(long, short, global = true, hide_short_help = true)]
    pub verbose: bool,
}

/// When to use colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum ColorChoice {
    /// On a terminal, unless NO_COLOR is set
    #[default]
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

#[derive(Debug, Subcommand)]
enum Command {
    Check(check::CheckArgs),
    Diagnose(check::diagnose::DiagnoseArgs),
    Status(status::StatusArgs),
    Inspect(inspect::InspectArgs),
    Lab(lab::LabArgs),
    /// Measure fsync and commit latency; show a listener's TLS
    #[command(subcommand)]
    Probe(probe::ProbeCommand),
    /// List, add, remove, promote and replace members safely
    #[command(subcommand)]
    Member(member::MemberCommand),
    Defrag(defrag::DefragArgs),
    Restart(restart::RestartArgs),
    /// Save, verify, compare and prune snapshots
    #[command(subcommand)]
    Snapshot(snapshot::SnapshotCommand),
    Backup(snapshot::BackupArgs),
    /// Recover a cluster that has lost its quorum
    #[command(subcommand)]
    Recover(recover::RecoverCommand),
    /// Run a command while no other client does
    #[command(subcommand)]
    Lock(lock::LockCommand),
    /// Elect one of several machines to run a job
    #[command(subcommand)]
    Elect(elect::ElectCommand),
    /// Make a database refuse writers that have lost their lock
    #[command(subcommand)]
    Fence(fence::FenceCommand),
    /// Practise recovery on a test cluster; keep the evidence
    #[command(subcommand)]
    Drill(drill::DrillCommand),
    /// Write, show and check the config file
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Built-in runbooks for on-call
    #[command(subcommand)]
    Runbook(runbook::RunbookCommand),
    Serve(serve::ServeArgs),
    /// Record who is a member; show what has changed since
    #[command(subcommand)]
    Baseline(baseline::BaselineCommand),
    #[command(hide = true)]
    Merge(merge::MergeArgs),
    Explain(explain::ExplainArgs),
    Size(size::SizeArgs),
    #[command(hide = true)]
    Schema(schema::SchemaArgs),
    #[command(hide = true)]
    Completions(completions::CompletionsArgs),
    #[command(hide = true)]
    Man(man::ManArgs),
    #[command(hide = true)]
    Doctor(doctor::DoctorArgs),
}

impl Command {
    /// Not a service, which is silent by design, nor a wrapper, whose stderr belongs to the user's program.
    fn has_heartbeat(&self, context: &Context) -> bool {
        match self {
            Command::Serve(_)
            | Command::Lock(lock::LockCommand::Exec(_))
            | Command::Elect(elect::ElectCommand::Run(_))
            | Command::Runbook(_)
            | Command::Snapshot(snapshot::SnapshotCommand::Follow(_)) => false,
            Command::Status(args) => !args.is_watch(),
            // On a terminal, it draws a bar of its keys.
            Command::Snapshot(snapshot::SnapshotCommand::Restore(_)) => !context.stderr_terminal,
            _ => true,
        }
    }
}

/// Parses, runs, and returns the exit code.
pub fn run(args: impl IntoIterator<Item = OsString>, context: &Context) -> u8 {
    let mut args: Vec<OsString> = args.into_iter().collect();
    if let [_, only] = args.as_slice()
        && (only == "--version" || only == "-V")
    {
        return print_version(context);
    }
    if let Some(code) = crate::lock::guard::run_guard_process(&args) {
        return code;
    }
    if let Some(code) = crate::lab::run_sandbox_stage(&args) {
        return code;
    }
    crate::os::allow_enough_open_files();
    diagnostic_log::start_log(context);
    let kubectl = match plugin::take_plugin_options(&mut args) {
        Ok(options) => options,
        Err(failure) => return report_failure(&failure, context),
    };
    let plugin = check::is_plugin_run(&args);
    let passes_code_on = lock::passes_code_on(&args);
    let app = match parse_arguments(&args, context) {
        Ok(app) => app,
        Err(error) if plugin && error.use_stderr() => {
            return print_plugin_unknown(&describe_clap_error(&error), context);
        }
        Err(error) if passes_code_on && error.use_stderr() => {
            report_clap_error(&error, context);
            return lock::NOT_STARTED;
        }
        Err(error) => {
            return match signposts::find_signpost(&error, &args) {
                Some(failure) => report_failure(&failure, context),
                None => report_clap_error(&error, context),
            };
        }
    };
    let arguments = args.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let context = &Context { options: app.global, kubectl, arguments, ..context.clone() };
    // A monitoring system takes all output of a plugin for its result.
    let has_heartbeat = !plugin && app.command.has_heartbeat(context);
    let _heartbeat = has_heartbeat.then(|| heartbeat::Heartbeat::start(context));
    match dispatch(&app.command, context) {
        Ok(code) => code,
        Err(failure) if plugin => print_plugin_unknown(&failure.to_string(), context),
        Err(failure) => report_failure(&failure, context),
    }
}

/// Commands that monitoring, jobs and labs run again and again. Building all commands takes a tenth of the CPU time of a check.
#[derive(Parser)]
struct FrequentApp {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(subcommand)]
    command: FrequentCommand,
}

#[derive(Subcommand)]
enum FrequentCommand {
    Check(Box<check::CheckArgs>),
    Lab(Box<lab::LabArgs>),
    #[command(subcommand)]
    Lock(Box<lock::LockCommand>),
}

/// Help and errors always come from the whole tree.
fn parse_arguments(args: &[OsString], context: &Context) -> Result<App, clap::Error> {
    let Ok(FrequentApp { global, command }) = FrequentApp::try_parse_from(args) else {
        let is_long = args.iter().any(|word| word == "--help" || word == "help");
        let tree =
            help::group_commands(App::command(), is_long).term_width(help::choose_width(context.width));
        return App::from_arg_matches_mut(&mut tree.try_get_matches_from(args)?);
    };
    let command = match command {
        FrequentCommand::Check(args) => Command::Check(*args),
        FrequentCommand::Lab(args) => Command::Lab(*args),
        FrequentCommand::Lock(verb) => Command::Lock(*verb),
    };
    Ok(App { global, command })
}

/// As clap answers it, without making the whole command tree first: scripts ask for nothing else before each run.
fn print_version(context: &Context) -> u8 {
    let line = concat!(env!("CARGO_PKG_NAME"), " ", env!("QUORATE_VERSION"), "\n");
    context.print(line.as_bytes()).map_or_else(|error| report_failure(&error.into(), context), |()| 0)
}

/// What a monitoring plugin says when it has no result: one line on stdout, exit code 3.
fn print_plugin_unknown(message: &str, context: &Context) -> u8 {
    let line = message.lines().next().unwrap_or_default().trim_start_matches("error: ");
    let line = crate::render::escape(&redact_urls(line)).replace('|', "\\x7c");
    if let Err(error) = context.print(format!("QUORATE UNKNOWN - {line}\n").as_bytes()) {
        context.notify(&format!("error: {line}: {error}"));
    }
    FailureKind::Undecided.exit_code()
}

/// The clap definition, for help, completions and manual pages.
pub(crate) fn command_tree() -> clap::Command {
    help::group_commands(App::command(), false)
}

/// The two formats of most commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub(crate) enum OutputFormat {
    /// For people
    #[default]
    Table,
    /// For scripts
    Json,
}

/// The output formats of a command, for its `--help`.
pub(crate) fn list_formats(formats: impl Iterator<Item = (&'static str, &'static str)>) -> String {
    formats.fold("Output format:".to_owned(), |list, (name, about)| format!("{list}\n- {name}: {about}"))
}

fn dispatch(command: &Command, context: &Context) -> Result<u8, Failure> {
    match command {
        Command::Check(args) => check::run(args, context),
        Command::Diagnose(args) => check::diagnose::run(args, context),
        Command::Lab(args) => lab::run(args, context),
        Command::Status(args) => status::run(args, context),
        Command::Inspect(args) => inspect::run(args, context),
        Command::Probe(probe) => probe::run(probe, context),
        Command::Recover(verb) => recover::run(verb, context),
        Command::Runbook(verb) => runbook::run(verb, context),
        Command::Member(verb) => member::run(verb, context),
        Command::Defrag(args) => defrag::run(args, context),
        Command::Restart(args) => restart::run(args, context),
        Command::Snapshot(snapshot) => snapshot::run_snapshot_command(snapshot, context),
        Command::Backup(args) => snapshot::run_backup(args, context),
        Command::Lock(verb) => lock::run(verb, context),
        Command::Elect(verb) => elect::run(verb, context),
        Command::Fence(verb) => fence::run(verb, context),
        Command::Drill(verb) => drill::run(verb, context),
        Command::Config(verb) => config::run(verb, context),
        Command::Serve(args) => serve::run(args, context),
        Command::Baseline(verb) => baseline::run(verb, context),
        Command::Merge(args) => merge::run(args, context),
        Command::Explain(args) => explain::run(args, context),
        Command::Size(args) => size::run(args, context),
        Command::Schema(args) => schema::run(args, context),
        Command::Completions(args) => completions::run(args, context),
        Command::Man(args) => man::run(args, context),
        Command::Doctor(args) => doctor::run(args, context),
    }
}

/// What clap says of wrong arguments. It repeats them, and there may be a password in one.
fn describe_clap_error(error: &clap::Error) -> String {
    let mut text = error.to_string();
    if matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(option)) if option.ends_with("<TIME>"))
    {
        return redact_urls(&text);
    }
    for (_, value) in error.context() {
        if let ContextValue::String(argument) = value {
            text = text.replace(argument, &redact_argument(argument));
        }
    }
    // The parser of a value can repeat it in another form.
    let words = text.split_inclusive(char::is_whitespace);
    words.map(|word| if word.contains(':') { redact_credentials(word) } else { word.into() }).collect()
}

/// Help and version go to stdout and are a success; everything else clap says is a usage error.
fn report_clap_error(error: &clap::Error, context: &Context) -> u8 {
    if error.use_stderr() {
        context.notify(describe_clap_error(error).trim_end());
        FailureKind::Usage.exit_code()
    } else {
        let text = error.render();
        let text = if context.style().color { text.ansi().to_string() } else { text.to_string() };
        context.print(text.as_bytes()).map_or_else(|error| report_failure(&error.into(), context), |()| 0)
    }
}
