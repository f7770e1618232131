//! `quorate member list`.

use super::ObservedCluster;
use crate::cli::settings::hide_argument;
use crate::cli::{Context, OutputFormat, TargetArgs};
use crate::failure::{Failure, FailureKind};
use crate::render;
use crate::report::membership::MemberListReport;
use clap::Args;

/// List members: role, and whether they started and answer
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate member list prod-etcd\n  \
    quorate member list etcd://10.0.0.1:2379 -o json \\\n    | jq -r '.members[] | select(.started | not).id'\n\n\
    Exit codes: 0 the list is from the cluster · 3 no member answered: the list is from an earlier run or \
    the config file, or empty · 64 usage or configuration")]
pub(in crate::cli) struct ListArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

pub(super) fn run(args: &ListArgs, context: &Context) -> Result<u8, Failure> {
    let subject = ObservedCluster::observe(&args.target, context)?;
    let report = MemberListReport::new(subject.facts.taken_at, &subject.facts);
    context.answer(args.output, &report, |page| render::write_members(&report, page))?;
    Ok(if report.is_from_cluster() { 0 } else { FailureKind::Undecided.exit_code() })
}
