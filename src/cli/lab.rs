//! `quorate lab`: throwaway clusters of real servers on this machine.

mod progress;

use super::{Context, OutputFormat, block_on};
use crate::advice::{QuorateCommand, advice};
use crate::config::values::duration;
use crate::failure::Failure;
use crate::lab::state::{Lab, MemberState};
use crate::lab::{self, ActionOutcome, LabControl, LabEntry, LabError, LabHome, TlsRequest, UpRequest};
use crate::render;
use crate::render::lab::LabsReport;
use clap::{Args, Subcommand};
use progress::ProgressDisplay;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Start, break and remove test clusters of real servers
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate lab up etcd\n  \
    quorate lab up etcd --nodes 5 --tls --name five\n  \
    quorate lab kill five n1 n2\n  \
    quorate lab partition five 'n1,n2|n3'     # needs `lab up --isolated`\n  \
    quorate lab down five")]
pub(super) struct LabArgs {
    #[command(subcommand)]
    verb: LabCommand,
}

#[derive(Debug, Subcommand)]
enum LabCommand {
    /// Start a cluster and wait until every member is ready
    #[command(
        after_long_help = "Examples:\n  quorate lab up etcd\n  quorate lab up etcd --nodes 5 --tls --name five\n  quorate lab up zookeeper --isolated\n\n\
                           The lab uses the servers of this machine: $QUORATE_ETCD, $QUORATE_CONSUL, $QUORATE_VAULT or $QUORATE_ZOOKEEPER (a directory of \
                           jars), else those on PATH, else Debian's ZooKeeper. `quorate doctor` lists them.\n\n\
                           The servers use ports from 20000 to 31999; QUORATE_LAB_PORTS=FIRST-LAST changes this."
    )]
    Up(UpArgs),
    /// Show labs and the state of their members
    #[command(after_long_help = "Examples:\n  quorate lab status\n  quorate lab status five -o json")]
    Status(StatusArgs),
    /// Kill members
    #[command(
        after_long_help = "Examples:\n  quorate lab kill n1 n2\n  quorate lab kill five n1 --signal TERM"
    )]
    Kill(KillArgs),
    /// Pause members (SIGSTOP)
    #[command(after_long_help = "Examples:\n  quorate lab pause n1")]
    Pause(MembersArgs),
    /// Resume paused members (SIGCONT)
    #[command(after_long_help = "Examples:\n  quorate lab resume n1")]
    Resume(MembersArgs),
    /// Start stopped members, with the same arguments as before
    #[command(after_long_help = "Examples:\n  quorate lab start n1 n2 --wait")]
    Start(StartArgs),
    /// Block the network between groups of members: 'n1,n2|n3'
    #[command(after_long_help = "Examples:\n  quorate lab partition 'n1,n2|n3'")]
    Partition(PartitionArgs),
    /// Restore the network between all members
    #[command(after_long_help = "Examples:\n  quorate lab heal")]
    Heal(HealArgs),
    /// Stop labs and delete their files
    #[command(after_long_help = "Examples:\n  quorate lab down five\n  quorate lab down --all")]
    Down(DownArgs),
}

#[derive(Debug, Args)]
struct UpArgs {
    /// System to run
    #[arg(value_name = "BACKEND", value_parser = ["etcd", "zookeeper", "consul", "vault"])]
    backend: String,
    /// Number of members
    #[arg(long, default_value = "3", value_name = "N", value_parser = clap::value_parser!(u8).range(1..=9))]
    nodes: u8,
    /// Use TLS, with new certificates
    ///
    /// Creates a CA, and a certificate for each member and for quorate.
    #[arg(long)]
    tls: bool,
    /// Validity of the certificates in days (not of the CA)
    #[arg(
        long,
        default_value = "365",
        value_name = "DAYS",
        requires = "tls",
        value_parser = clap::value_parser!(u32).range(1..=36500),
        hide_short_help = true,
    )]
    tls_days: u32,
    /// Do not require client certificates
    #[arg(long, requires = "tls", hide_short_help = true)]
    no_client_cert_auth: bool,
    /// Version [default: first one found]
    #[arg(long = "server-version", value_name = "X.Y.Z")]
    version: Option<String>,
    /// Directory for the lab
    ///
    /// It must be empty or not exist. Default: a directory in the state directory.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Name of the lab [default: the backend]
    #[arg(long, value_name = "LAB")]
    name: Option<String>,
    /// Allow `lab partition` (needs root)
    ///
    /// Runs each member in its own network namespace.
    #[arg(long)]
    isolated: bool,
    /// Also start a Kubernetes API server on it
    ///
    /// The program kube-apiserver must be on PATH, or named by $QUORATE_KUBE_APISERVER. The lab has a kubeconfig
    /// for kubectl and for `quorate lock exec k8s://`.
    #[arg(long, conflicts_with = "isolated")]
    with_apiserver: bool,
    /// Additional argument for every server
    ///
    /// etcd: for example --server-arg=--quota-backend-bytes=16777216; {member} is replaced with the member's
    /// name. ZooKeeper: a line for zoo.cfg, or a JVM option if it starts with a dash.
    #[arg(long, value_name = "ARG", allow_hyphen_values = true)]
    server_arg: Vec<String>,
    /// Maximum wait until ready
    #[arg(long, default_value = "60s", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct OutputArgs {
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// The lab to use.
#[derive(Debug, Args)]
struct LabSelector {
    /// Name of the lab [default: the only one]
    #[arg(long, value_name = "LAB")]
    name: Option<String>,
    /// Directory of the lab
    #[arg(long, value_name = "DIR", conflicts_with = "name")]
    dir: Option<PathBuf>,
}

#[derive(Debug, Args)]
struct StatusArgs {
    /// Names of labs [default: all]
    #[arg(value_name = "LAB")]
    labs: Vec<String>,
    /// Directory of the lab
    #[arg(long, value_name = "DIR", conflicts_with = "labs")]
    dir: Option<PathBuf>,
    /// Exit with 0 only if this member is running
    #[arg(long, value_delimiter = ',', value_name = "MEMBER,…")]
    member: Vec<String>,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct MembersArgs {
    /// Names of members, optionally after the name of the lab
    #[arg(value_name = "[LAB] MEMBER", required = true)]
    members: Vec<String>,
    #[command(flatten)]
    which: LabSelector,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct KillArgs {
    /// Signal, as number or name
    ///
    /// A member that still runs 30 s after TERM is killed.
    #[arg(long, short, default_value = "KILL", value_name = "SIGNAL")]
    signal: String,
    #[command(flatten)]
    members: MembersArgs,
}

#[derive(Debug, Args)]
struct StartArgs {
    /// Wait until they are ready
    #[arg(long)]
    wait: bool,
    /// Maximum wait until ready
    #[arg(long, default_value = "60s", value_parser = duration, value_name = "DURATION", requires = "wait")]
    timeout: Duration,
    #[command(flatten)]
    members: MembersArgs,
}

#[derive(Debug, Args)]
struct PartitionArgs {
    /// Groups separated by |, members separated by commas; all other members form one more group
    #[arg(value_name = "[LAB] GROUPS", required = true, num_args = 1..=2)]
    groups: Vec<String>,
    #[command(flatten)]
    which: LabSelector,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct HealArgs {
    /// Name of the lab [default: the only one]
    #[arg(value_name = "LAB")]
    lab: Option<String>,
    /// Directory of the lab
    #[arg(long, value_name = "DIR", conflicts_with = "lab")]
    dir: Option<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct DownArgs {
    /// Names of labs [default: the only one]
    #[arg(value_name = "LAB")]
    labs: Vec<String>,
    /// All labs
    #[arg(long, conflicts_with_all = ["labs", "dir"])]
    all: bool,
    /// Directory of the lab
    #[arg(long, value_name = "DIR", conflicts_with = "labs")]
    dir: Option<PathBuf>,
    /// Stop the servers, but keep data and logs
    #[arg(long = "keep-data")]
    keep: bool,
}

pub(super) fn run(args: &LabArgs, context: &Context) -> Result<u8, Failure> {
    crate::os::require_linux("lab", "it starts servers on this machine")?;
    let state_dir = context.state_dir().ok_or(LabError::Homeless)?;
    let home = LabHome { state_dir, env: &context.env, cwd: &context.cwd };
    match &args.verb {
        LabCommand::Up(args) => start_lab(args, &home, context),
        LabCommand::Status(args) => show_status(args, &home, context),
        LabCommand::Kill(args) => {
            let signal = lab::parse_signal(&args.signal)?;
            let verb = if signal == lab::KILL { "killed" } else { "signalled" };
            change_members(&args.members, &home, context, verb, |lab, names| lab.kill(names, signal))
        }
        LabCommand::Pause(args) => {
            change_members(args, &home, context, "paused", |lab, names| lab.pause(names))
        }
        LabCommand::Resume(args) => {
            change_members(args, &home, context, "resumed", |lab, names| lab.resume(names))
        }
        LabCommand::Start(args) => start_members(args, &home, context),
        LabCommand::Partition(args) => {
            let (entry, groups) = split_lab_name(&args.groups, Operand::Groups, &args.which, &home, context)?;
            change_network(&entry, args.output.output, &home, context, |lab| lab.partition(&groups.join("|")))
        }
        LabCommand::Heal(args) => {
            let which = LabSelector { name: args.lab.clone(), dir: args.dir.clone() };
            change_network(&find_lab(&which, &home, context)?, args.output.output, &home, context, |lab| {
                lab.heal()
            })
        }
        LabCommand::Down(args) => stop_labs(args, &home, context),
    }
}

fn start_lab(args: &UpArgs, home: &LabHome<'_>, context: &Context) -> Result<u8, Failure> {
    let kind = super::settings::parse_backend(&args.backend)?;
    let server = lab::find_server(kind);
    if args.with_apiserver && !kind.profile().client.can_store_kubernetes {
        return Err(Failure::usage("--with-apiserver needs etcd: Kubernetes stores its objects there"));
    }
    if let Some(dir) = &args.dir {
        super::files::check_destination(dir, context)?;
    }
    let request = UpRequest {
        name: args.name.clone(),
        dir: args.dir.as_deref().map(|dir| absolute_path(dir, context)),
        nodes: usize::from(args.nodes),
        version: args.version.clone(),
        tls: args
            .tls
            .then_some(TlsRequest { days: args.tls_days, client_cert_auth: !args.no_client_cert_auth }),
        isolated: args.isolated,
        sandbox: None,
        server_arguments: args.server_arg.clone(),
        with_api_server: args.with_apiserver,
        timeout: args.timeout,
        quorate: std::env::current_exe()?,
        now: context.now(),
    };
    let mut progress = ProgressDisplay::new(context);
    let lab = block_on(lab::start_lab(server, &request, home, &mut |step| progress.update(&step)))?;
    progress.finish();
    let lab = lab.map_err(|error| {
        let begun = matches!(error, LabError::NotReady { .. } | LabError::Interrupted);
        let failure = show_server_log(error, context);
        if begun { failure.hint("all started members were stopped and removed") } else { failure }
    })?;
    let named = if home.entries()?.len() > 1 { format!("{} ", lab.name) } else { String::new() };
    context.answer(args.output.output, &lab, |page| render::lab::write_new_lab(&lab, &named, page))
}

fn show_status(args: &StatusArgs, home: &LabHome<'_>, context: &Context) -> Result<u8, Failure> {
    let entries: Vec<LabEntry> = match &args.dir {
        Some(dir) => vec![home.find_entry_in(&absolute_path(dir, context))?],
        None if args.labs.is_empty() => home.entries()?,
        None => args.labs.iter().map(|name| home.find_entry(Some(name))).collect::<Result<_, _>>()?,
    };
    let mut labs = Vec::new();
    let mut incomplete = Vec::new();
    let mut newer_labs = Vec::new();
    let lists_all = args.dir.is_none() && args.labs.is_empty() && args.member.is_empty();
    for entry in entries {
        match Lab::read_current(&entry) {
            Ok(Some(lab)) => labs.push(lab),
            Ok(None) => incomplete.push(entry),
            Err(LabError::Newer { newer, .. }) if lists_all => {
                newer_labs.push(render::lab::NewerLab { name: entry.name, why: newer.to_string() });
            }
            Err(error) => return Err(error.into()),
        }
    }
    let all_run = are_members_running(args, &labs)?;
    let report = LabsReport::new(labs, incomplete, newer_labs);
    context.answer(args.output.output, &report, |page| report.write(page))?;
    Ok(if all_run { 0 } else { 2 })
}

fn are_members_running(args: &StatusArgs, labs: &[Lab]) -> Result<bool, Failure> {
    let [lab] = labs else {
        return if args.member.is_empty() {
            Ok(true)
        } else {
            Err(Failure::usage("--member needs one lab").hint("give the name of one lab, or --dir"))
        };
    };
    let states = args.member.iter().map(|name| lab.find_member(name).map(|m| m.state));
    Ok(states.collect::<Result<Vec<_>, _>>()?.iter().all(|state| *state == MemberState::Running))
}

fn change_members(
    args: &MembersArgs,
    home: &LabHome<'_>,
    context: &Context,
    verb: &str,
    work: impl FnOnce(&mut LabControl<'_>, &[String]) -> Result<Vec<ActionOutcome>, LabError>,
) -> Result<u8, Failure> {
    let (entry, members) = split_lab_name(&args.members, Operand::Members, &args.which, home, context)?;
    let mut control = LabControl::lock(&entry, home)?;
    let acted = work(&mut control, members)?;
    context.answer(args.output.output, control.lab(), |page| render::lab::write_outcomes(&acted, verb, page))
}

fn start_members(args: &StartArgs, home: &LabHome<'_>, context: &Context) -> Result<u8, Failure> {
    let MembersArgs { members, which, output } = &args.members;
    let (entry, members) = split_lab_name(members, Operand::Members, which, home, context)?;
    let mut control = LabControl::lock(&entry, home)?;
    let mut progress = ProgressDisplay::new(context);
    let wait = args.wait.then_some(args.timeout);
    let acted = block_on(control.start(members, wait, &mut |step| progress.update(&step)))?;
    progress.finish();
    let acted = acted.map_err(|error| show_server_log(error, context))?;
    context.answer(output.output, control.lab(), |page| render::lab::write_outcomes(&acted, "started", page))
}

fn change_network(
    entry: &LabEntry,
    output: OutputFormat,
    home: &LabHome<'_>,
    context: &Context,
    work: impl FnOnce(&mut LabControl<'_>) -> Result<(), LabError>,
) -> Result<u8, Failure> {
    let mut control = LabControl::lock(entry, home)?;
    work(&mut control)?;
    context.answer(output, control.lab(), |page| render::lab::write_lab(control.lab(), page))
}

fn stop_labs(args: &DownArgs, home: &LabHome<'_>, context: &Context) -> Result<u8, Failure> {
    let entries: Vec<LabEntry> = match &args.dir {
        Some(dir) => vec![home.find_entry_in(&absolute_path(dir, context))?],
        None if args.all => home.entries()?,
        None if args.labs.is_empty() => vec![home.find_entry(None)?],
        None => args.labs.iter().map(|name| home.find_entry(Some(name))).collect::<Result<_, _>>()?,
    };
    let mut result = Ok(0);
    for entry in entries {
        let line = match home.take_down(&entry, args.keep) {
            // The other labs are still taken down.
            Err(error @ LabError::Newer { .. }) => {
                result = Err(error.into());
                continue;
            }
            Err(error) => return Err(error.into()),
            Ok(None) => format!("{}: stopped and removed\n", entry.name),
            Ok(Some(dir)) if args.keep => {
                format!("{}: stopped; data and logs are in {}\n", entry.name, dir.display())
            }
            Ok(Some(dir)) => format!(
                "{}: stopped and removed; {} contains other files and was kept\n",
                entry.name,
                dir.display()
            ),
        };
        context.print(line.as_bytes())?;
    }
    home.remove_leftovers();
    result
}

/// What a command needs in addition to the lab.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Operand {
    Members,
    Groups,
}

/// The lab and the words that are not its name: `demo n1 n2` or `n1 n2 --name demo`.
fn split_lab_name<'a>(
    words: &'a [String],
    wanted: Operand,
    which: &LabSelector,
    home: &LabHome<'_>,
    context: &Context,
) -> Result<(LabEntry, &'a [String]), Failure> {
    if let (None, None, [first, rest @ ..]) = (&which.name, &which.dir, words) {
        match home.find_entry(Some(first)) {
            Ok(entry) if rest.is_empty() => return Err(missing_operand(&entry, wanted)),
            Ok(entry) => return Ok((entry, rest)),
            // With a single lab, the word must be a member: the error lists its members.
            Err(LabError::NoSuchLab { name, known })
                if !looks_like_operand(first, wanted, rest.is_empty())
                    && (known.len() != 1 || wanted == Operand::Groups && !rest.is_empty()) =>
            {
                return Err(LabError::NoSuchLab { name, known }.into());
            }
            Err(_) => {}
        }
    }
    Ok((find_lab(which, home, context)?, words))
}

/// Whether a first word that is no lab's name can be a member or a group: members are `n1`, `n2`, …, no lab is.
fn looks_like_operand(word: &str, wanted: Operand, alone: bool) -> bool {
    let member = |name: &str| {
        name.strip_prefix('n').is_some_and(|n| !n.is_empty() && n.chars().all(|c| c.is_ascii_digit()))
    };
    match wanted {
        Operand::Members => member(word),
        Operand::Groups => alone && word.split(['|', ',']).all(|name| member(name.trim())),
    }
}

fn missing_operand(entry: &LabEntry, wanted: Operand) -> Failure {
    let name = &entry.name;
    if wanted == Operand::Groups {
        return Failure::usage(format!("lab `{name}`: no groups given"))
            .hint(advice!("for example: `quorate lab partition {name} 'n1,n2|n3'`", name));
    }
    let failure = Failure::usage(format!("lab `{name}`: no member given"));
    match Lab::read_current(entry) {
        Ok(Some(lab)) => {
            let members: Vec<&str> = lab.members.iter().map(|m| m.name.as_str()).collect();
            failure.hint(format!("members: {}", members.join(", ")))
        }
        _ => failure.hint(advice!("see {status}", status = QuorateCommand::new("lab status").operand(name))),
    }
}

fn find_lab(which: &LabSelector, home: &LabHome<'_>, context: &Context) -> Result<LabEntry, LabError> {
    match &which.dir {
        Some(dir) => home.find_entry_in(&absolute_path(dir, context)),
        None => home.find_entry(which.name.as_deref()),
    }
}

/// Without `.` and a trailing slash, so that it compares.
fn absolute_path(dir: &Path, context: &Context) -> PathBuf {
    context.cwd.join(dir).components().collect()
}

/// Shows the log that explains a failure.
fn show_server_log(error: LabError, context: &Context) -> Failure {
    if let LabError::NotReady { member, log, .. } = &error {
        context.notify(&format!("the log of {member}:"));
        for line in log {
            context.notify(&format!("  {}", render::escape(line)));
        }
    }
    error.into()
}
