//! `quorate recover`: a stuck cluster back to full size.

mod abandon;
mod clean;
mod commands;
mod confirmation;
mod ending;
mod execute;

mod fetched;
mod lost_host;
mod open_run;
mod planning;

mod scripts;
mod start;
mod status;
mod trial;

use super::accept::{AcceptArgs, Acceptance};
use super::runs::RunMode;
use super::settings::hide_argument;
use super::{Context, OutputFormat, TargetArgs};
use crate::config::values::duration;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::plan::driver::Timeouts;
use crate::recover::replacement::{GivenReplacement, parse_replacement};
use crate::recover::request::PlanPurpose;
use clap::builder::Resettable;
use clap::{Arg, Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use std::time::Duration;

pub(super) use commands::build_etcdctl_call;
pub(super) use fetched::find_unlisted_backup;
pub(super) use planning::read_surroundings;
pub(super) use trial::create_trial_dir;

pub(super) use status::RunsReport;

/// The verbs of `quorate recover`.
#[derive(Debug, Subcommand)]
pub(super) enum RecoverCommand {
    Plan(PlanArgs),
    Run(RunArgs),
    /// Continue an interrupted recovery, or other run
    Resume(ResumeArgs),
    /// Undo an interrupted recovery, or other run
    Rollback(ResumeArgs),
    Abandon(AbandonArgs),
    Status(StatusArgs),
    Clean(clean::CleanArgs),
}

/// The cluster to recover, and facts that the operator confirms.
#[derive(Debug, Args)]
struct PlanningArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Members that will not come back
    ///
    /// The plan records this as your statement. A pod or a container does come back: its data is set aside, and is not used.
    #[arg(long, value_delimiter = ',', value_name = "NAME,…")]
    assume_dead: Vec<String>,
    /// No job uses fencing tokens until the recovery ends
    ///
    /// It accepts the hazard `repeated-tokens`: `quorate lock` or `quorate elect` could get a token that was given before.
    #[arg(long, hide_short_help = true)]
    assume_no_jobs: bool,
    /// The operator, Argo CD or Flux that owns the StatefulSet is paused
    ///
    /// Needed only where quorate cannot see that. It accepts the hazard `active-operator`.
    #[arg(long, hide_short_help = true)]
    assume_paused: bool,
    /// New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]
    ///
    /// OLD is then taken for dead. On the new machine, the server must be installed with a unit that starts it as NAME. PEER_URL
    /// is HOST:PORT for Consul and Vault, and HOST:QUORUM_PORT:ELECTION_PORT for ZooKeeper. A new machine that is in the config file
    /// is used without this option.
    #[arg(long, value_name = "OLD=NAME,URL", value_parser = parse_replacement)]
    replace: Vec<GivenReplacement>,
    /// Recover from this snapshot, or from a repository
    ///
    /// Use it if no disk has newer data. Of a repository, the newest moment is rebuilt, or that of --to-time.
    #[arg(long, value_name = "FILE")]
    snapshot: Option<std::path::PathBuf>,
    #[command(flatten)]
    moment: super::backup_source::MomentArgs,
    #[command(flatten)]
    keys: super::backup_source::IdentityArgs,
    /// Go back to the snapshot, although members have newer data
    ///
    /// Use it after a mistake, also while the cluster serves. The present data is saved, all members are stopped, and they
    /// start with the data of the snapshot. The plan records this as your statement.
    #[arg(long, requires = "snapshot", hide_short_help = true)]
    replace_data: bool,
    /// Accept another moment of a repository than the one asked for
    ///
    /// Without it, a plan is refused if the repository cannot give back exactly that moment, or if the cluster had lost its data
    /// by then. With it, the closest moment before is used, and the plan says how much earlier that is.
    #[arg(long, hide_short_help = true)]
    allow_inexact: bool,
    /// Do not look whether the repository has newer data than the members
    ///
    /// Without it, a plan uses a backup in `snapshots` of the config file if that is newer than every disk.
    #[arg(long, conflicts_with = "snapshot", hide_short_help = true)]
    ignore_repository: bool,
    /// Accept a snapshot that was saved from another cluster
    ///
    /// Use it to make a copy of a cluster that still serves, such as for staging. It accepts the hazard `foreign-backup`.
    #[arg(long, requires = "snapshot", hide_short_help = true)]
    allow_foreign_snapshot: bool,
    /// Do not try the backup first
    ///
    /// Without it, a backup is refused if it does not fit into the quota, does not accept your login, or makes a server in a
    /// sandbox fail. Its hazards are still looked for. The plan records this as your statement.
    #[arg(long, hide_short_help = true)]
    skip_trial: bool,
    #[command(flatten)]
    backup_login: trial::BackupLoginArgs,
    /// Except for etcd: make the server that is left the only voter
    ///
    /// Add other servers afterwards with `quorate member add`. The old data of lost
    /// members is set aside where their hosts are known.
    #[arg(long, conflicts_with = "snapshot", hide_short_help = true)]
    alone: bool,
    /// Consul: restart the server that is left, so that no fencing token is given twice
    ///
    /// Default: yes, if writes may be lost and the cluster may be used for locks. With `no`, you confirm the same as with
    /// --assume-no-jobs.
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true, default_missing_value = "yes")]
    #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(conflicts_with_all = ["snapshot", "alone"], hide_short_help = true)]
    restart_survivor: Option<bool>,
    #[command(flatten)]
    accept: AcceptArgs,
    #[command(flatten)]
    hosts: HostArgs,
}

impl PlanningArgs {
    fn to_acceptance(&self, purpose: PlanPurpose) -> Acceptance {
        self.accept
            .to_acceptance(purpose == PlanPurpose::Interactive)
            .and_if(self.assume_no_jobs || self.restart_survivor == Some(false), HazardName::RepeatedTokens)
            .and_if(self.assume_paused, HazardName::ActiveOperator)
            .and_if(self.allow_foreign_snapshot, HazardName::ForeignBackup)
            .and_if(self.allow_inexact, HazardName::InexactMoment)
    }
}

/// How a run is confirmed, and how it answers.
#[derive(Debug, Clone, Copy, Args)]
struct AnswerArgs {
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

#[derive(Debug, Clone, Args)]
struct HostArgs {
    /// How long an SSH login or one query of a host may take
    ///
    /// The time that the login took is added to the limit of every command on that host. A host that needs longer is not left
    /// out: the recovery is refused.
    #[arg(long, default_value = "20s", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    host_timeout: Duration,
}

/// How long hosts and servers are waited for.
#[derive(Debug, Args)]
struct TimeoutArgs {
    /// How long a service may take to start or stop
    #[arg(
        long,
        default_value = "2m",
        value_parser = duration,
        value_name = "DURATION",
        hide_short_help = true,
    )]
    service_timeout: Duration,
    /// Stop a snapshot if no data arrives for this long
    #[arg(
        long,
        default_value = "30s",
        value_parser = duration,
        value_name = "DURATION",
        hide_short_help = true,
    )]
    idle: Duration,
}

impl TimeoutArgs {
    fn timeouts(&self, hosts: &HostArgs) -> Timeouts {
        Timeouts {
            service: self.service_timeout,
            idle: self.idle,
            host: hosts.host_timeout,
            ..Timeouts::default()
        }
    }
}

/// Show what a recovery would do and which data may be lost
///
/// With -v, it shows every step and its commands.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate recover plan prod-etcd\n  \
    quorate recover plan prod-etcd --assume-dead n2,n3 -o json\n  \
    quorate recover plan prod-etcd --replace n3=n4,https://10.0.0.7:2380\n  \
    quorate recover plan prod-etcd -o script --to ./recovery   # one for each host\n\n\
    Exit codes: 0 a recovery is possible · 2 failed · 4 refused; the output says what to do instead · 64 \
    usage or configuration")]
pub(super) struct PlanArgs {
    #[command(flatten)]
    what: PlanningArgs,
    /// Output format
    #[arg(long, short, value_enum, default_value_t, value_name = "FORMAT")]
    output: PlanFormat,
    /// With -o script: output directory
    ///
    /// Contains the scripts, the order to run them in, and the plan.
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
}

/// Formats of a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
enum PlanFormat {
    /// For people
    #[default]
    Table,
    /// For scripts, as in `quorate schema plan`
    Json,
    /// For a ticket
    Markdown,
    /// A shell script with comments for each host, if you cannot install quorate there
    Script,
}

/// Plan a recovery, ask for confirmation, and run it
///
/// It shows each phase, or with -v each step. Nothing is deleted: old data is renamed. Ctrl-C stops after the current step, a
/// second one at once; `quorate recover resume` continues. `quorate recover plan --help` says more about each option, and lists
/// the connection options.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument), mut_args(shorten_help))]
#[command(after_long_help = "Examples:\n  \
    quorate recover run prod-etcd --dry-run\n  \
    quorate recover run prod-etcd\n  \
    quorate recover run prod-etcd --snapshot s3://backups/prod --identity key \\\n      \
    --to-time '10m ago' --replace-data      # after a mistake\n\n\
    Exit codes: 0 recovered (with --dry-run: possible) · 2 failed · 4 refused, or not confirmed · 64 usage \
    or configuration · 75 incomplete: resume it or roll it back")]
pub(super) struct RunArgs {
    #[command(flatten)]
    what: PlanningArgs,
    /// Check all preconditions; change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    answer: AnswerArgs,
    #[command(flatten)]
    limits: TimeoutArgs,
}

/// `recover run` has too many options for their long texts, which `recover plan` has too. Completions still offer all.
fn shorten_help(argument: Arg) -> Arg {
    let is_shared = argument.get_help_heading() == Some(super::settings::CONNECTION);
    argument.long_help(Resettable::Reset).hide_long_help(is_shared)
}

/// Continue or undo an interrupted run
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate recover resume prod-etcd\n  \
    quorate recover resume prod-etcd --assume-dead n3   # its host is lost\n  \
    quorate recover rollback prod-etcd\n\n\
    Exit codes: 0 done · 2 failed · 4 refused, or not confirmed · 64 usage or configuration · 75 \
    incomplete: resume it or roll it back")]
pub(super) struct ResumeArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Run [default: the only unfinished one]
    #[arg(long, value_name = "RUN")]
    run: Option<String>,
    /// Members that were lost during the run, and will not come back
    ///
    /// The run does without them. If a recovery cannot, `resume` ends it, and shows a new plan for the hosts that are left. The journal
    /// records this as your statement.
    #[arg(long, value_delimiter = ',', value_name = "NAME,…")]
    assume_dead: Vec<String>,
    #[command(flatten)]
    answer: AnswerArgs,
    /// To take over a restart: the command that it got with --command
    ///
    /// A command is never taken from another machine.
    #[arg(long, value_name = "COMMAND", hide_short_help = true, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    command: Option<String>,
    /// After defrag, restart or member: how long a member may take to catch up
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    timeout: Duration,
    #[command(flatten)]
    keys: super::backup_source::IdentityArgs,
    #[command(flatten)]
    backup_login: trial::BackupLoginArgs,
    #[command(flatten)]
    limits: TimeoutArgs,
    #[command(flatten)]
    hosts: HostArgs,
}

/// End an interrupted run, and start no server
///
/// Of a defrag, restart or member change, only the journal is closed. A recovery needs --assume-dead: the other members get
/// their old data back, unless a client has written to the new, and are left for a new plan.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate recover abandon prod-etcd\n\n\
    Exit codes: 0 done · 2 failed · 4 refused, or not confirmed · 64 usage or configuration")]
pub(super) struct AbandonArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Run [default: the only unfinished one]
    #[arg(long, value_name = "RUN")]
    run: Option<String>,
    /// Members that were lost during the run, and will not come back
    #[arg(long, value_delimiter = ',', value_name = "NAME,…")]
    assume_dead: Vec<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    accept: AcceptArgs,
    #[command(flatten)]
    limits: TimeoutArgs,
    #[command(flatten)]
    hosts: HostArgs,
}

/// List recoveries and unfinished runs, or show one
///
/// With a finished run or its cluster, also queries the members of the old cluster at their old addresses. If one
/// of them runs again, clients may read old data from it.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate recover status\n  \
    quorate recover status prod-etcd          # also asks its old members\n  \
    quorate recover status RUN -o markdown    # the report of one run\n\n\
    Exit codes: 0 ok · 2 a member of the old cluster runs again, or failed · 3 old members cannot be \
    queried · 64 unknown run or cluster")]
pub(super) struct StatusArgs {
    /// Run, or name or id of a cluster [default: all runs]
    #[arg(value_name = "RUN|CLUSTER")]
    of: Option<String>,
    /// Also list runs of defrag, restart and member that have ended
    #[arg(long = "with-ended")]
    all: bool,
    /// Output format
    #[arg(long, short, value_enum, default_value_t, value_name = "FORMAT")]
    output: StatusFormat,
}

/// Formats of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
enum StatusFormat {
    /// For people
    #[default]
    Table,
    /// For scripts
    Json,
    /// The report of one run
    Markdown,
}

pub(super) fn run(verb: &RecoverCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        RecoverCommand::Plan(args) => start::show_plan(args, context),
        RecoverCommand::Run(args) => start::start_recovery(args, context),
        RecoverCommand::Resume(args) => execute::continue_run(args, RunMode::Resume, context),
        RecoverCommand::Rollback(args) => execute::continue_run(args, RunMode::Rollback, context),
        RecoverCommand::Abandon(args) => abandon::abandon_run(args, context),
        RecoverCommand::Status(args) => status::show_status(args, context),
        RecoverCommand::Clean(args) => clean::clean_run(args, context),
    }
}
