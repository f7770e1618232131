//! `quorate config check`.

use super::observe_cluster;
use crate::cli::settings::{find_config_file, load_settings};
use crate::cli::{Context, OutputFormat, TargetArgs};
use crate::config_comparison::{ComparedSetting, ComparisonResult, compare_cluster};
use crate::failure::Failure;
use crate::render::escape;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

/// Compare the config file with the cluster and its machines
///
/// Compares the members, and the data directories and services on their machines, with what is found now. The
/// recovery of a cluster depends on them.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate config check\n  \
    quorate config check prod-etcd -o json\n\n\
    Exit codes: 0 all settings match · 2 a setting differs · 3 a setting could not be checked · \
    64 usage or configuration")]
pub(in crate::cli) struct CheckArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Result of `quorate config check`.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli) struct ConfigCheckReport {
    /// `quorate.config-check/v1`.
    schema: &'static str,
    /// Every setting that was compared.
    settings: Vec<ComparedSetting>,
}

pub(super) fn check_config(args: &CheckArgs, context: &Context) -> Result<u8, Failure> {
    let everything = args.target.targets.is_empty() && args.target.endpoints.is_empty();
    if everything && find_config_file(context).is_none() {
        return Err(Failure::usage("there is no config file to check")
            .hint("write one for the cluster of this machine: `quorate config init`")
            .hint("or of another one: `quorate config init etcd://HOST:2379`"));
    }
    let settings = load_settings(&TargetArgs { all: everything, ..args.target.clone() }, context)?;
    let mut compared = Vec::new();
    for target in &settings.targets {
        let facts = observe_cluster(settings.open_backend(target)?.as_ref(), context)?;
        compared.extend(compare_cluster(target, &facts)?);
    }
    let worst = compared.iter().map(|setting| setting.result).max();
    let report = ConfigCheckReport { schema: "quorate.config-check/v1", settings: compared };
    context.answer(args.output, &report, |page| {
        let rows: Vec<Vec<String>> = report
            .settings
            .iter()
            .filter(|setting| page.style.verbose || setting.result != ComparisonResult::Same)
            .map(to_row)
            .collect();
        if !rows.is_empty() {
            page.table(&["KEY", "RESULT", "DECLARED", "FOUND"], &rows, &["KEY", "DECLARED", "FOUND"]);
        }
        let same = report.settings.iter().filter(|one| one.result == ComparisonResult::Same).count();
        page.paragraph(&format!("{same} of {} settings are as the file says.", report.settings.len()));
    })?;
    Ok(match worst {
        None | Some(ComparisonResult::Same) => 0,
        Some(ComparisonResult::Differs) => 2,
        Some(ComparisonResult::Unknown) => 3,
    })
}

fn to_row(setting: &ComparedSetting) -> Vec<String> {
    let text = |text: &Option<String>| text.as_deref().map_or_else(|| "-".to_owned(), escape);
    let result = match setting.result {
        ComparisonResult::Same => "same",
        ComparisonResult::Unknown => "unknown",
        ComparisonResult::Differs => "DIFFERS",
    };
    vec![escape(&setting.key), result.to_owned(), text(&setting.declared), text(&setting.found)]
}
