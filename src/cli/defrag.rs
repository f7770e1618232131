//! `quorate defrag`: free pages of etcd's database files go back to the disk.

use super::observed::ObservedCluster;
use super::runs::{UpkeepArgs, UpkeepRun, UpkeepWords};
use super::settings::hide_argument;
use super::{Context, TargetArgs, block_on};
use crate::error::{ErrorChain, ErrorContext};
use crate::failure::Failure;
use crate::maintain::defrag::{Defrag, DefragGuard, DefragOptions};
use crate::maintain::observe::read_full_database;
use crate::plan::driver::Timeouts;
use crate::plan::{AnyCondition, EtcdCondition, Purpose};
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};

/// Shrink etcd's database files; get out of NOSPACE
///
/// Defragments one member at a time, the leader last and after it has handed over. The next member begins only when the last
/// one has caught up. The history of keys is kept, unless you pass --compact.
///
/// Under the alarm NOSPACE it is the whole rescue: it saves a snapshot, compacts, defragments, disarms the alarm, and tries a
/// write. It refuses if the live data alone does not fit the quota.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate defrag prod-etcd --dry-run\n  \
    quorate defrag prod-etcd\n  \
    quorate defrag prod-etcd --min-free 40 --yes   # from a timer\n\n\
    Exit codes: 0 done, or nothing to do · 2 failed · 4 refused, or not confirmed · 64 usage or configuration · 75 \
    incomplete: continue with `quorate recover resume`")]
pub(super) struct DefragArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// First drop the history of all keys
    ///
    /// All voters are then defragmented. Clients that watch from an older revision must read all keys again.
    #[arg(long)]
    compact: bool,
    /// Leave out members with less of their file free
    ///
    /// Also those with less than 1 MiB free. With 0, all voters are defragmented.
    #[arg(long, default_value = "20", value_name = "PERCENT", value_parser = parse_percent)]
    min_free: u8,
    /// Go on without these checks
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…", value_parser = guard_parser(), hide_short_help = true)]
    skip: Vec<DefragGuard>,
    #[command(flatten)]
    how: UpkeepArgs,
}

fn parse_percent(text: &str) -> Result<u8, ErrorChain> {
    let number = text.strip_suffix('%').unwrap_or(text).parse().ok().filter(|number| *number <= 100);
    number.context("write a whole number from 0 to 100")
}

fn guard_parser() -> impl TypedValueParser<Value = DefragGuard> {
    let find =
        |name: String| DefragGuard::ALL.into_iter().find(|guard| guard.name() == name).ok_or("unknown check");
    PossibleValuesParser::new(DefragGuard::ALL.map(DefragGuard::name)).try_map(find)
}

pub(super) fn run(args: &DefragArgs, context: &Context) -> Result<u8, Failure> {
    args.how.format()?;
    let subject = ObservedCluster::observe_with_machines(&args.target, context)?;
    let name = &subject.target.name;
    let backend = subject.target.backend;
    if !backend.profile().client.has_quota {
        return Err(Failure::usage(format!("defrag is for etcd, and {name} is {}", backend.name()))
            .hint("for a disk that fills, see `quorate runbook show full-disk`"));
    }
    let limits = Timeouts { ready: args.how.timeout, ..Timeouts::default() };
    let run = UpkeepRun::begin(&subject, Purpose::Defrag, args.how.is_dry_run(), limits, context)?;
    let options =
        DefragOptions { compact: args.compact, min_free_percent: args.min_free, skipped: args.skip.clone() };
    let defrag = Defrag::choose(&run.upkeep, &options)?;
    // Under NOSPACE no write succeeds anyway.
    if !defrag.is_rescue() {
        subject.refuse_stop_obstacle()?;
    }
    let scratch = defrag.is_rescue().then(|| run.run_dirs.create_scratch_dir()).transpose()?;
    let mut full = None;
    if let Some(scratch) = &scratch {
        context.notify("NOSPACE is raised: reading a snapshot, to see whether the live data fits the quota");
        full = Some(block_on(read_full_database(
            &subject.target,
            &subject.facts,
            scratch.path(),
            limits.idle,
        ))??);
    }
    let plan = defrag.plan(full.as_ref())?;
    let drops_history =
        if defrag.is_rescue() || args.compact { "drops the history of all keys, and " } else { "" };
    let takes_writes = if defrag.is_rescue() { ", and takes writes again" } else { "" };
    let words = UpkeepWords {
        schema: "quorate.defrag/v1",
        question: format!("This {drops_history}defragments the members of {name} one at a time."),
        summary: format!("{name} is defragmented{takes_writes}."),
        nothing_to_do: &format!(
            "Nothing to do: no member has {}% of its file, and 1 MiB, free. --compact frees the history of keys.",
            args.min_free
        ),
        advise: &advise,
    };
    run.show_and_run(plan, &args.how, &words)
}

fn advise(condition: &AnyCondition) -> Option<String> {
    match condition {
        AnyCondition::FreeSpace(_) => Some(format!(
            "make room on that disk; if you know that there is enough, add --skip {}",
            DefragGuard::DiskSpace.name()
        )),
        AnyCondition::Etcd(EtcdCondition::NoOpenSnapshot(_)) => Some(format!(
            "try again when the snapshot has ended; if you know that none runs, add --skip {}",
            DefragGuard::RunningSnapshot.name()
        )),
        _ => None,
    }
}
