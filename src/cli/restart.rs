//! `quorate restart`: a rolling restart, or upgrade.

use super::observed::ObservedCluster;
use super::runs::{MachineArgs, UpkeepArgs, UpkeepRun, UpkeepWords};
use super::settings::{hide_argument, load_config};
use super::{Context, TargetArgs, block_on};
use crate::advice::{QuorateCommand, advice};
use crate::checks;
use crate::config::values::duration;
use crate::error::{ErrorChain, format_err};
use crate::facts::Member;
use crate::failure::Failure;
use crate::guards::{RestartObstacle, UPGRADE_GATE};
use crate::host::Hosts;
use crate::maintain::observe::{compare_histories, find_sites};
use crate::maintain::restart::{RestartOptions, choose_members, plan_restart};
use crate::maintain::restart_containers;
use crate::observed::upgrade_gate::{check_upgrade, needs_upgrade_gate};
use crate::plan::{Plan, Purpose};
use crate::site::gather::FileReading;
use crate::suggest::suggest_command;
use crate::transport::Deadline;
use crate::value::format_count;
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use std::time::Duration;

/// Restart or upgrade one member at a time
///
/// The leader is last, and hands over first where the system can. A member stops only if all others serve and `quorate check
/// --before-restart` allows it, and the next one only when it has caught up. The run stops at the first surprise. Except
/// for pods and containers, the config file must have `host`, `data_dir` and `service` of each member.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate restart prod-etcd --dry-run\n  \
    quorate restart prod-zk --members n2\n  \
    quorate restart prod-etcd --command 'cp /opt/etcd-3.6/etcd /usr/local/bin/'\n\n\
    Exit codes: 0 done · 2 failed · 4 refused, or not confirmed · 64 usage or configuration · 75 incomplete: \
    continue with `quorate recover resume`")]
pub(super) struct RestartArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Shell command for each machine, while its member is stopped
    ///
    /// For an upgrade, or new certificates. It gets $QUORATE_MEMBER, $QUORATE_CLUSTER and $QUORATE_DATA_DIR, and for a static
    /// pod $QUORATE_MANIFEST. If it fails or is interrupted, `quorate recover resume` runs it again. On etcd 3.5, the check
    /// upgrade-gate first reads the data of each member.
    #[arg(long = "command", value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    run: Option<String>,
    /// Restart only these members [default: all]
    #[arg(long, value_delimiter = ',', value_name = "NAME,…", value_parser = NonEmptyStringValueParser::new())]
    members: Vec<String>,
    /// Go on despite findings of these checks
    ///
    /// Use it if --command corrects their cause. The quorum is checked regardless.
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…", value_parser = parse_check, hide_short_help = true)]
    skip: Vec<String>,
    /// Restart a cluster that has no quorum
    ///
    /// For a fault of all members that --command corrects, such as expired certificates. Every member must have its data. None is
    /// waited for until a majority has restarted.
    #[arg(long, requires = "run", conflicts_with_all = ["members", "skip"], hide_short_help = true)]
    without_quorum: bool,
    /// How long the command may take on one machine
    #[arg(long = "command-timeout", default_value = "15m", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    run_timeout: Duration,
    #[command(flatten)]
    how: UpkeepArgs,
    #[command(flatten)]
    machines: MachineArgs,
}

fn parse_check(slug: &str) -> Result<String, ErrorChain> {
    match checks::find_check(slug) {
        Some(_) if slug == "before-restart" => {
            Err(format_err!("name the checks that it gives as its causes"))
        }
        Some(_) => Ok(slug.to_owned()),
        None => Err(format_err!("there is no such check: see `quorate explain --list`")),
    }
}

pub(super) fn run(args: &RestartArgs, context: &Context) -> Result<u8, Failure> {
    args.how.format()?;
    let subject = ObservedCluster::observe_with_machines(&args.target, context)?;
    let only = args.members.iter().map(|word| subject.find_member(word).map(Member::label));
    let options = RestartOptions {
        only: only.collect::<Result<_, _>>()?,
        command: args.run.clone(),
        command_timeout: args.run_timeout,
        skipped: args.skip.clone(),
        is_without_quorum: args.without_quorum,
    };
    let limits = args.machines.timeouts(args.how.timeout);
    let run = UpkeepRun::begin(&subject, Purpose::Restart, args.how.is_dry_run(), limits, context)?;
    let members = choose_members(&run.upkeep, &options)?;
    let plan = match &subject.target.containers {
        Some(_) if args.run.is_some() => {
            return Err(Failure::usage("--command: a pod or a container has no machine on which it could run")
                .hint("to upgrade pods, set `updateStrategy: OnDelete`, change the image, then run this without --command"));
        }
        Some(containers) => {
            let deadline = Deadline::after(args.machines.host_timeout);
            let found = block_on(restart_containers::find_containers(
                &run.upkeep,
                &members,
                containers.platform.as_ref(),
                deadline,
            ))?;
            let plan =
                found.and_then(|found| restart_containers::plan_restart(&run.upkeep, &options, &found));
            plan?
        }
        None => plan_on_machines(args, &options, &members, &subject, &run, context)?,
    };
    // A run that cannot restart its last member is not begun. One that is down changes the answers when it is back.
    let gated = if members.iter().all(|member| member.reachable) { usize::MAX } else { 1 };
    for member in members.iter().take(gated).filter(|_| !args.without_quorum) {
        check_gate(&member.label(), &subject, &run, &options)?;
    }
    let name = &subject.target.name;
    let count = format_count(members.len(), "member");
    let words = UpkeepWords {
        schema: "quorate.restart/v1",
        question: format!("This restarts {count} of {name}, one at a time."),
        summary: format!("Restarted {count} of {name}."),
        nothing_to_do: "Nothing to do.",
        advise: &|_| None,
    };
    run.show_and_run(plan, &args.how, &words)
}

fn plan_on_machines(
    args: &RestartArgs,
    options: &RestartOptions,
    members: &[&Member],
    subject: &ObservedCluster,
    run: &UpkeepRun<'_>,
    context: &Context,
) -> Result<Plan, Failure> {
    let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
    let hosts = || Hosts::new(args.machines.host_timeout);
    let sites = block_on(async {
        let hosts = hosts();
        let mut sites = find_sites(&subject.target, &names, &hosts, FileReading::None).await;
        compare_histories(&mut sites, &subject.target, &subject.facts, &hosts).await;
        sites
    })?;
    let plan = plan_restart(&run.upkeep, options, &sites)?;
    if args.run.is_some() && !args.without_quorum && !args.skip.iter().any(|slug| slug == UPGRADE_GATE) {
        for member in members.iter().filter(|member| needs_upgrade_gate(member, subject)) {
            context.notify(&format!("{UPGRADE_GATE}: reading the data of {}", member.name));
            let waivers = load_config(context)?.waivers;
            check_upgrade(member, &sites[&member.name], subject, &run.run_dirs, &hosts, &waivers)?;
        }
    }
    Ok(plan)
}

fn check_gate(
    member: &str,
    subject: &ObservedCluster,
    run: &UpkeepRun<'_>,
    options: &RestartOptions,
) -> Result<(), Failure> {
    let (why, is_skippable) = match run.find_restart_obstacle(member, &options.skipped)? {
        None => return Ok(()),
        Some(RestartObstacle::Skippable(why)) => (why, options.command.is_some()),
        Some(RestartObstacle::Binding(why)) => (why, false),
    };

    let failure = Failure::refused(format!("{member} may not restart: {why}")).hint(advice!(
        "see what to do: {check}",
        check = suggest_command(
            QuorateCommand::new("check").with("--before-restart", [member]),
            &subject.target,
            &[]
        )
    ));
    Err(if is_skippable {
        failure.hint("if --command corrects this, name the check with --skip")
    } else {
        failure
    })
}
