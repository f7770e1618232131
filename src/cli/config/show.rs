//! `quorate config show`.

use crate::address::{redact_urls, redact_user};
use crate::cli::settings::{find_closed_file, find_config_file, load_config, load_settings};
use crate::cli::{Context, OutputFormat, TargetArgs};
use crate::config::values::format_limit;
use crate::failure::Failure;
use crate::render::escape;
use crate::render::toml_text::{draw_service, quote_string};
use crate::{checks, trust};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Show the settings in force, and where each comes from
///
/// Without a config file: what is found on this machine.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate config show\n  \
    quorate config show -o json \\\n    | jq '.settings[] | select(.key | startswith(\"policy.\"))'\n\n\
    Exit codes: 0 ok · 64 usage or configuration")]
pub(in crate::cli) struct ShowArgs {
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Result of `quorate config show`.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli) struct ConfigShowReport {
    /// `quorate.config-show/v1`.
    schema: &'static str,
    /// The config file; `null` without one.
    file: Option<String>,
    /// Every setting that is in force.
    settings: Vec<SettingReport>,
}

/// One setting.
#[derive(Debug, Serialize, JsonSchema)]
struct SettingReport {
    /// Its key in the config file, such as `clusters.prod.endpoints`.
    key: String,
    value: String,
    /// `FILE:LINE`, `default`, or how it was found.
    source: String,
}

pub(super) fn show_config(args: &ShowArgs, context: &Context) -> Result<u8, Failure> {
    // Load the config first, because only a valid one is in force.
    let config = load_config(context)?;
    let file = find_config_file(context);
    let mut settings = match &file {
        Some(path) => read_settings(path, context)?,
        None => find_settings(context)?,
    };
    for (name, cluster) in &config.clusters {
        if cluster.snapshots.is_some() && cluster.keep.is_none() {
            let key = format!("clusters.{name}.keep");
            settings.push(SettingReport {
                key,
                value: "every backup".to_owned(),
                source: "default".to_owned(),
            });
        }
    }
    for threshold in checks::all_thresholds() {
        if config.policy.override_origin(threshold).is_none() {
            let key = format!("policy.{}", threshold.key);
            let value = format_limit(config.policy.limit(threshold));
            settings.push(SettingReport { key, value, source: "default".to_owned() });
        }
    }
    let file = file.map(|path| path.display().to_string());
    let report = ConfigShowReport { schema: "quorate.config-show/v1", file, settings };
    context.answer(args.output, &report, |page| {
        match &report.file {
            Some(file) => page.paragraph(&format!("Config file: {}", escape(file))),
            None if let Some(closed) = find_closed_file(context) => page
                .paragraph(&escape(&format!("No config file: this user may not read {}.", closed.display()))),
            None => page.paragraph("No config file. `quorate config init` writes one."),
        }
        let row = |setting: &SettingReport| {
            vec![escape(&setting.key), escape(&setting.value), escape(&setting.source)]
        };
        let rows: Vec<Vec<String>> = report.settings.iter().map(row).collect();
        page.table(&["KEY", "VALUE", "FROM"], &rows, &["VALUE", "FROM"]);
    })
}

/// Every value of the file with its line.
fn read_settings(path: &Path, context: &Context) -> Result<Vec<SettingReport>, Failure> {
    let text = trust::read_config(path, context.sudo_uid()).map_err(Failure::usage)?;
    let table = DeTable::parse(&text).map_err(Failure::usage)?;
    let mut settings = Vec::new();
    let source = FileSource { text: &text, path };
    source.flatten_table("", table.get_ref(), &mut settings);
    Ok(settings)
}

struct FileSource<'a> {
    text: &'a str,
    path: &'a Path,
}

impl FileSource<'_> {
    fn flatten_table(&self, above: &str, table: &DeTable<'_>, into: &mut Vec<SettingReport>) {
        for (key, value) in table {
            let key = if above.is_empty() {
                key.get_ref().to_string()
            } else {
                format!("{above}.{}", key.get_ref())
            };
            self.flatten_value(key, value, into);
        }
    }

    fn flatten_value(&self, key: String, value: &Spanned<DeValue<'_>>, into: &mut Vec<SettingReport>) {
        match value.get_ref() {
            DeValue::Table(table) => self.flatten_table(&key, table, into),
            DeValue::Array(list) if list.iter().any(|one| matches!(one.get_ref(), DeValue::Table(_))) => {
                for (at, one) in list.iter().enumerate() {
                    self.flatten_value(format!("{key}[{at}]"), one, into);
                }
            }
            _ => {
                let span = value.span();
                let line = self.text[..span.start].matches('\n').count() + 1;
                let value = match value.get_ref() {
                    DeValue::String(user) if key.ends_with(".auth.user") => quote_string(&redact_user(user)),
                    _ => redact_urls(self.text[span].trim()),
                };
                into.push(SettingReport { key, value, source: format!("{}:{line}", self.path.display()) });
            }
        }
    }
}

/// What a command without a target would use.
fn find_settings(context: &Context) -> Result<Vec<SettingReport>, Failure> {
    let found = match load_settings(&TargetArgs::default(), context) {
        Ok(settings) => settings.targets,
        // Nothing runs here: then only the defaults are in force.
        Err(_) => return Ok(Vec::new()),
    };
    let mut settings = Vec::new();
    for target in &found {
        let from = if target.found_here { "found on this machine" } else { "environment" };
        let mut add = |key: &str, value: Option<String>| {
            let key = format!("clusters.{}.{key}", target.backend.name());
            settings.extend(value.map(|value| SettingReport { key, value, source: from.to_owned() }));
        };
        add("endpoints", Some(target.endpoints.join(", ")));
        let path = |path: &Option<std::path::PathBuf>| path.as_ref().map(|path| path.display().to_string());
        for (key, _, file) in target.tls.list_files() {
            add(&format!("tls.{key}"), Some(file.display().to_string()));
        }
        for (name, member) in &target.members {
            add(&format!("members.{name}.data_dir"), path(&member.data_dir));
            add(&format!("members.{name}.wal_dir"), path(&member.wal_dir));
            add(&format!("members.{name}.log"), path(&member.log));
            add(&format!("members.{name}.service"), member.service.as_ref().map(draw_service));
        }
    }
    Ok(settings)
}
