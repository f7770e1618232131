//! The rules of one `snapshot prune`. What `keep` of a cluster keeps stays, whichever command or timer prunes its place.

use crate::advice::{Advice, QuorateCommand};
use crate::cli::Context;
use crate::cli::backup_source::{NamedPlace, is_same_place};
use crate::cli::cluster_or_path::CLUSTER_PREFIX;
use crate::cli::settings::load_config;
use crate::config::{KEEP_EXAMPLE, MAX_KEEP_DAYS};
use crate::failure::Failure;
use crate::render::escape;
use crate::snapshot::RetentionRule;
use clap::Args;

#[derive(Debug, Args)]
pub(super) struct RuleArgs {
    /// Keep the newest N of each cluster
    #[arg(long = "keep-last", value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Keep those younger than D days
    #[arg(long, value_name = "D", value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_KEEP_DAYS)))]
    keep_days: Option<u32>,
    /// Keep the last one of each of N hours
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep_hourly: Option<u32>,
    /// Keep the last one of each of N days
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep_daily: Option<u32>,
    /// Keep the last one of each of N weeks
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep_weekly: Option<u32>,
    /// Keep the last one of each of N months
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep_monthly: Option<u32>,
}

impl RuleArgs {
    /// `None` without any option.
    fn to_rule(&self) -> Option<RetentionRule> {
        let periods = [self.keep_hourly, self.keep_daily, self.keep_weekly, self.keep_monthly]
            .map(|count| count.unwrap_or_default() as usize);
        let rule =
            RetentionRule { keep: self.keep.map(|keep| keep as usize), keep_days: self.keep_days, periods };
        (rule != RetentionRule::default()).then_some(rule)
    }
}

pub(super) fn choose_rule(
    args: &RuleArgs,
    place: &NamedPlace,
    context: &Context,
) -> Result<RetentionRule, Failure> {
    let config = load_config(context)?;
    let owners = config.clusters.iter().filter(|(name, cluster)| match place.cluster_name() {
        Some(named) => named == *name,
        None => cluster.snapshots.as_ref().is_some_and(|own| is_same_place(own, &place.path)),
    });
    let mut declared = owners.filter_map(|(name, cluster)| Some((name.as_str(), cluster.keep?)));
    let Some(given) = args.to_rule() else {
        return match (place.cluster_name(), declared.next()) {
            (Some(_), Some((_, keep))) => Ok(keep),
            (Some(name), None) => Err(Failure::usage(format!(
                "nothing is deleted, because the config file does not say which backups of {name} to keep"
            ))
            .hint(format!("add `keep` to the cluster, such as {KEEP_EXAMPLE}"))),
            // The directory may also have backups of clusters that the config file does not know.
            (None, owner) => Err(ask_for_rule(owner.map(|(name, _)| name), context)),
        };
    };
    let mut rule = given;
    for (name, keep) in declared {
        if given.or(keep) != given {
            context.notify(&escape(&format!(
                "note: `keep` of {name} in the config file applies too. To delete more, change it."
            )));
        }
        rule = rule.or(keep);
    }
    Ok(rule)
}

fn ask_for_rule(owner: Option<&str>, context: &Context) -> Failure {
    let failure = Failure::usage("nothing is deleted, because no rule says which backups to keep")
        .hint("give one, such as --keep-last 7 or --keep-days 14");
    let Some(name) = owner else { return failure };
    let mut command = QuorateCommand::new("snapshot prune").operand(format!("{CLUSTER_PREFIX}{name}"));
    if let Some(file) = &context.options.config {
        command = command.with("--config", [file.display().to_string()]);
    }
    failure.hint(Advice::offer("or apply `keep` of the config file: ", command))
}
