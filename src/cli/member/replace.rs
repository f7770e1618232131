//! `quorate member replace`: removes a dead member, then adds its replacement. Never the other way round: one more
//! voter next to a dead one only raises the number of voters that must agree.

use super::change::ChangeOptions;
use super::machine::{MachineOptions, change_with_machine, declare_containers};
use super::{ObservedCluster, member_operand, split_member};
use crate::advice::advice;
use crate::cli::settings::{allow_endpoints_with_operand, hide_argument};
use crate::cli::{Context, TargetArgs};
use crate::failure::Failure;
use crate::maintain::new_server::NewServer;
use crate::maintain::peer_urls::check_peer_urls;
use crate::observed::replacement::{find_replaced_member, name_replacement, own_addresses};
use crate::suggest::suggest_command;
use clap::Args;

/// Replace a dead member
///
/// Removes it, then adds its replacement as a learner. If the config file has `host`, `data_dir` and `service` of the new
/// member, or if it is a pod or a container, quorate also stops the old server, renames its data, starts the new one, waits until it
/// has caught up, and gives it a vote. It refuses if it cannot use that machine. A ZooKeeper server at the same address keeps its line in the member list.
///
/// Otherwise it prints how to start the new server; then give it a vote with `quorate member promote`.
#[derive(Debug, Args)]
#[command(
    mut_arg("targets", member_operand),
    mut_arg("all", hide_argument),
    mut_arg("endpoints", allow_endpoints_with_operand)
)]
#[command(after_long_help = "Examples:\n  \
    quorate member replace prod-etcd n3\n  \
    quorate member replace prod-etcd n3 --name n9 \\\n    --peer-urls https://10.0.0.9:2380\n\n\
    To replace a member that still answers, use `member add`, `member promote` and then `member remove`: the cluster \
    keeps all its voters. If the new member needs the same address, pass --even-if-alive.\n\n\
    Exit codes: 0 replaced (with --dry-run: possible) · 2 failed, or result unknown · 4 refused, or not \
    confirmed · 64 usage or configuration · 75 incomplete; the output says how to continue")]
pub(in crate::cli) struct ReplaceArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// New peer URLs [default: the old ones]
    #[arg(long, value_delimiter = ',', value_name = "URL,…")]
    peer_urls: Vec<String>,
    /// New name [default: the old one]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Replace it even if it answers
    ///
    /// The cluster can no longer use its data after it is removed.
    #[arg(long)]
    even_if_alive: bool,
    #[command(flatten)]
    machine: MachineOptions,
    #[command(flatten)]
    how: ChangeOptions,
}

pub(super) fn run(args: &ReplaceArgs, context: &Context) -> Result<u8, Failure> {
    let (target, word) = split_member(&args.target)?;
    let mut subject = ObservedCluster::observe_with_machines(&target.reinstate(args.name.as_ref()), context)?;
    declare_containers(&mut subject, &args.machine)?;
    let member = find_replaced_member(&subject, &word, args.even_if_alive)?;
    let own_name = name_replacement(member, &subject);
    let Some(name) = args.name.clone().or_else(|| Some(own_name).filter(|n| !n.is_empty())) else {
        return Err(Failure::usage(format!("{} has no name", member.label())).hint(advice!(
            "say what its replacement will call itself: {replace}",
            replace = suggest_command("member replace --name NAME", &subject.target, &[&member.id])
        )));
    };
    let peer_urls =
        if args.peer_urls.is_empty() { own_addresses(member, &subject) } else { args.peer_urls.clone() };
    check_peer_urls(subject.target.backend, &peer_urls)?;
    let declared = args.name.as_deref().unwrap_or(&member.name);
    let new = NewServer {
        name: declared,
        listed_name: &name,
        peer_urls: &peer_urls,
        learner: true,
        old: Some(member),
    };
    change_with_machine(&subject, &new, &args.machine, &args.how, context)
}
