//! `quorate member add`, `remove`, `promote`, `update`, `lead`: one change each.

use super::execute::{ChangeRequest, execute_changes, forecast_changes};
use super::machine::{MachineOptions, change_with_machine, declare_containers};
use super::removal::Removal;
use super::{ObservedCluster, member_operand, new_member_operand, split_member};
use crate::cli::accept::{AcceptArgs, Acceptance};
use crate::cli::runs::MachineArgs;
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument};
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::config::values::duration;
use crate::failure::Failure;
use crate::maintain::new_server::NewServer;
use crate::maintain::peer_urls::{check_peer_urls, find_peer_urls};
use crate::membership::MembershipChange;
use crate::plan::member_change::RETRY_INTERVAL;
use crate::transport::Deadline;
use clap::Args;
use std::time::Duration;

/// Options of every change.
#[derive(Debug, Args)]
pub(super) struct ChangeOptions {
    /// Do not ask for confirmation
    ///
    /// A change that would stop the cluster, or that a finding of `quorate check` forbids, is refused anyway.
    #[arg(long)]
    pub(super) yes: bool,
    #[command(flatten)]
    pub(super) accept: AcceptArgs,
    /// Show the effect and the steps; change nothing
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Maximum wait for the servers [default: 60s; on a machine, 5m]
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    pub(super) timeout: Option<Duration>,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    pub(super) output: OutputFormat,
}

impl ChangeOptions {
    pub(super) fn to_acceptance(&self) -> Acceptance {
        self.accept.to_acceptance(!self.yes && !self.dry_run)
    }

    /// The timeout for a change of the member list alone.
    pub(super) fn list_timeout(&self) -> Duration {
        self.timeout.unwrap_or(Duration::from_secs(60))
    }
}

/// Add a member
///
/// It joins as a learner, which receives the log but does not vote. If the config file has `host`, `data_dir` and `service`
/// of NAME, quorate starts it there, waits until it has caught up, and gives it a vote. Old data there is renamed and kept.
///
/// Otherwise it prints how to start the new server; then give it a vote with `quorate member promote`. A Consul or Vault server with
/// `retry_join` adds itself, and autopilot gives it a vote.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", new_member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member add prod-etcd n4 --peer-urls https://10.0.0.4:2380\n  \
    quorate member add prod-etcd n4 --peer-urls https://10.0.0.4:2380 --dry-run\n  \
    quorate member add prod-zk n4 --peer-urls 10.0.0.4:2888,10.0.0.4:3888\n  \
    quorate member add prod-consul n4\n  \
    quorate member add prod-etcd n4 --peer-urls https://10.0.0.4:2380 \\\n    --yes -o json | jq -r '.start.arguments[]'\n\n\
    Exit codes: 0 added (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, or not \
    confirmed · 64 usage or configuration · 75 incomplete: continue with `quorate recover resume`")]
pub(in crate::cli) struct AddArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Peer URLs of the new member
    ///
    /// Default: its `peer_url` in the config file, else those in the settings of its declared server.
    /// ZooKeeper: HOST:2888,HOST:3888, and HOST:2181 if its client port is not that of the others. Consul and Vault need none.
    #[arg(long, value_delimiter = ',', value_name = "URL,…")]
    peer_urls: Vec<String>,
    /// Add it as a voter at once
    ///
    /// It counts for the quorum before it has started.
    #[arg(long)]
    voter: bool,
    #[command(flatten)]
    machine: MachineOptions,
    #[command(flatten)]
    how: ChangeOptions,
}

/// Remove a member permanently
///
/// It cannot come back with its old data. If it is the leader, another member becomes the leader first. If the config file
/// has its `host`, `data_dir` and `service`, quorate then stops its server and disables it. Its data stays.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member remove prod-etcd n3\n  \
    quorate member remove prod-etcd 8211f1d0f64f3269 --dry-run\n\n\
    Exit codes: 0 removed (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, or not \
    confirmed · 64 usage or configuration")]
pub(in crate::cli) struct RemoveArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Change only the member list, and leave the server alone
    #[arg(long)]
    list_only: bool,
    #[command(flatten)]
    limits: MachineArgs,
    #[command(flatten)]
    how: ChangeOptions,
}

/// Give a learner a vote
///
/// Waits until it has caught up with the leader.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member promote prod-etcd n4\n  \
    quorate member promote prod-etcd n4 --yes --wait --timeout 10m\n\n\
    Exit codes: 0 promoted (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, not \
    confirmed, or not caught up within --timeout · 64 usage or configuration")]
pub(in crate::cli) struct PromoteArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Also wait until it answers
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    how: ChangeOptions,
}

/// Change the peer URLs of a member
///
/// Only the member list changes: first let an etcd server listen at the new URLs. etcd, and ZooKeeper with reconfigEnabled.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member update prod-etcd n2 --peer-urls https://10.0.0.7:2380\n\n\
    Exit codes: 0 changed (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, or not \
    confirmed · 64 usage or configuration")]
pub(in crate::cli) struct UpdateArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Its new peer URLs
    ///
    /// ZooKeeper: HOST:2888,HOST:3888, and HOST:2181 if its client address changes too.
    #[arg(long, required = true, value_delimiter = ',', value_name = "URL,…")]
    peer_urls: Vec<String>,
    #[command(flatten)]
    how: ChangeOptions,
}

/// Make another voter the leader
///
/// etcd, and Consul from 1.15 on.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member lead prod-etcd n2\n\n\
    Exit codes: 0 moved (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, or not \
    confirmed · 64 usage or configuration")]
pub(in crate::cli) struct LeadArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    how: ChangeOptions,
}

pub(super) fn add_member(args: &AddArgs, context: &Context) -> Result<u8, Failure> {
    let (target, name) = split_member(&args.target)?;
    let mut subject = ObservedCluster::observe_for_change(&target.reinstate(Some(&name)), context)?;
    let peer_urls = match args.peer_urls.is_empty() {
        true => block_on(find_peer_urls(&subject.target, &name, args.machine.limits.host_timeout))?,
        false => args.peer_urls.clone(),
    };
    check_peer_urls(subject.target.backend, &peer_urls)?;
    declare_containers(&mut subject, &args.machine)?;
    let new =
        NewServer { name: &name, listed_name: &name, peer_urls: &peer_urls, learner: !args.voter, old: None };
    change_with_machine(&subject, &new, &args.machine, &args.how, context)
}

pub(super) fn update_member(args: &UpdateArgs, context: &Context) -> Result<u8, Failure> {
    let (target, word) = split_member(&args.target)?;
    let subject = ObservedCluster::observe_for_change(&target, context)?;
    check_peer_urls(subject.target.backend, &args.peer_urls)?;
    let member = subject.find_member(&word)?;
    let change = MembershipChange::Update { id: member.id.clone(), peer_urls: args.peer_urls.clone() };
    execute_changes(
        &subject,
        &ChangeRequest { changes: &[change], word: &member.label(), how: &args.how },
        context,
    )
}

pub(super) fn remove_member(args: &RemoveArgs, context: &Context) -> Result<u8, Failure> {
    let (target, word) = split_member(&args.target)?;
    let subject = ObservedCluster::observe_for_change(&target, context)?;
    let member = subject.find_member(&word)?;
    let changes = [MembershipChange::Remove { id: member.id.clone() }];
    let order = ChangeRequest { changes: &changes, word: &member.label(), how: &args.how };
    if args.list_only {
        return execute_changes(&subject, &order, context);
    }
    let report = forecast_changes(&subject, &order, true, context)?;
    Removal { member, limits: &args.limits }.execute(&subject, &order, report, context)
}

pub(super) fn promote_member(args: &PromoteArgs, context: &Context) -> Result<u8, Failure> {
    let until = Deadline::after(if args.wait { args.how.list_timeout() } else { Duration::ZERO });
    while !until.remaining().is_zero() && !is_member_running(&args.target, context)? {
        block_on(async { tokio::time::sleep(RETRY_INTERVAL).await })?;
    }
    change_member(&args.target, &args.how, |id| MembershipChange::Promote { id }, context)
}

pub(super) fn move_leader(args: &LeadArgs, context: &Context) -> Result<u8, Failure> {
    change_member(&args.target, &args.how, |id| MembershipChange::MoveLeader { id }, context)
}

/// Whether the member has started and answers. Before it starts, only its id means it.
fn is_member_running(target: &TargetArgs, context: &Context) -> Result<bool, Failure> {
    let (target, word) = split_member(target)?;
    let subject = ObservedCluster::observe_for_change(&target, context)?;
    Ok(subject.find_member(&word).is_ok_and(|member| member.started && member.reachable))
}

/// A change about a member that is there.
fn change_member(
    target: &TargetArgs,
    how: &ChangeOptions,
    change: impl FnOnce(String) -> MembershipChange,
    context: &Context,
) -> Result<u8, Failure> {
    let (target, word) = split_member(target)?;
    let subject = ObservedCluster::observe_for_change(&target, context)?;
    let member = subject.find_member(&word)?;
    let id = member.id.clone();
    let label = member.label();
    execute_changes(&subject, &ChangeRequest { changes: &[change(id)], word: &label, how }, context)
}
