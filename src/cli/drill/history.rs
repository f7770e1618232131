//! `quorate drill list`, `due` and `show`: what the evidence says.

use super::run::find_format;
use super::target::{DrillTarget, list_other_systems};
use super::{EvidenceArgs, backends, formats, list_formats};
use crate::cli::{Context, OutputFormat};
use crate::drill::chain::BrokenEvidence;
use crate::drill::due::{self, DrillState, DueQuery, DueReport};
use crate::drill::evidence::{DrillRecord, StoredDrills};
use crate::drill::newer::NewerDrill;
use crate::drill::report::DrillVerdict;
use crate::drill::scenarios::{SCENARIOS, find_scenario};
use crate::error::{ErrorChain, format_err};
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::render::{Page, escape};
use crate::report::format_rfc3339;
use crate::value::format_count;
use clap::builder::PossibleValuesParser;
use clap::{Args, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;
use std::time::Duration;

/// List scenarios and past drills
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate drill list\n\n\
    Exit codes: 0 ok · 2 the evidence was changed · 64 usage")]
pub(in crate::cli) struct ListArgs {
    #[command(flatten)]
    evidence: EvidenceArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Check if a drill is due, for example in CI
///
/// Reads the evidence. A drill does not count if it failed, had no result, or if its evidence was changed.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate drill due prod-etcd --max-age 90d\n  \
    quorate drill due --backend consul\n  \
    quorate drill due --scenario stuck-quorum,dead-return --fail-on warning\n\n\
    Exit codes: 0 a recent drill passed · 1 due soon, with --fail-on warning · 2 due: the last one is too \
    old or failed, there is none, or the evidence was changed · 3 the cluster does not answer · 64 usage")]
pub(in crate::cli) struct DueArgs {
    /// Count only drills that fit this cluster
    ///
    /// They have its system, its release line and its size, and TLS if it has TLS. A restore fits if it was of this cluster.
    #[arg(value_name = "TARGET", conflicts_with_all = ["backend", "server_version"])]
    target: Option<String>,
    /// Maximum age of the last drill
    #[arg(long, default_value = "90d", value_parser = age, value_name = "DURATION")]
    max_age: Duration,
    /// Scenarios that must have passed
    #[arg(
        long,
        default_value = due::DEFAULT_SCENARIO,
        value_parser = slugs(),
        value_delimiter = ',',
        value_name = "SCENARIO,…",
        hide_possible_values = true,
    )]
    scenario: Vec<String>,
    /// Count only drills of this system
    ///
    /// etcd, zookeeper, consul or vault. Default: etcd; if no cluster of the config file is etcd, each of its systems.
    #[arg(long, value_name = "BACKEND", value_parser = backends(), hide_possible_values = true)]
    backend: Option<String>,
    /// Count only drills with this server version, such as 3.6 or 3.6.18
    #[arg(long, value_name = "VERSION", hide_short_help = true)]
    server_version: Option<String>,
    /// Severity that fails
    ///
    /// critical: the exit code is 2 if a drill is due. warning: it is also 1 if one is due soon.
    #[arg(
        long,
        value_enum,
        default_value = "critical",
        value_name = "SEVERITY",
        hide_possible_values = true
    )]
    fail_on: DueFailOn,
    #[command(flatten)]
    evidence: EvidenceArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Show a past drill
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate drill show\n  \
    quorate drill show drill-20261124t101500z-a1b2 -o html > drill.html\n  \
    quorate drill show --verify\n\n\
    Exit codes: 0 ok · 2 the evidence was changed · 64 usage, or unknown drill")]
pub(in crate::cli) struct ShowArgs {
    /// Drill [default: the last one]
    #[arg(value_name = "DRILL")]
    drill: Option<String>,
    /// Verify the checksums of all evidence
    #[arg(long)]
    verify: bool,
    #[command(flatten)]
    evidence: EvidenceArgs,
    /// Output: table, json, …
    #[arg(
        long,
        short,
        default_value = "table",
        value_parser = formats(),
        value_name = "FORMAT",
        hide_possible_values = true,
        long_help = list_formats(),
    )]
    output: String,
}

/// What makes the exit code of `drill due` non-zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DueFailOn {
    /// Also one that is due soon
    Warning,
    /// One that is due
    Critical,
}

fn slugs() -> PossibleValuesParser {
    PossibleValuesParser::new(SCENARIOS.iter().map(|scenario| scenario.slug))
}

/// An age; `90d` is longer than any deadline may be.
fn age(text: &str) -> Result<Duration, ErrorChain> {
    let age = humantime::parse_duration(text);
    age.map_err(|error| format_err!("{error}: write an age such as 90d or 12h"))
}

/// Result of `quorate drill list`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DrillListDocument {
    /// `quorate.drill-list/v1`.
    schema: &'static str,
    /// What can be drilled.
    scenarios: Vec<ScenarioSummary>,
    /// Finished drills, oldest first.
    drills: Vec<DrillSummary>,
    /// Drills that only a newer quorate can read, oldest first.
    newer: Vec<NewerDrill>,
    /// Directories of unfinished drills.
    unfinished: Vec<String>,
    /// What is not as it was left.
    breaks: Vec<BrokenEvidence>,
    /// SHA-256 of the chain's last line. Store it elsewhere to detect a chain that was replaced.
    head: Option<String>,
}

/// One scenario.
#[derive(Debug, Serialize, JsonSchema)]
struct ScenarioSummary {
    /// Its name.
    scenario: &'static str,
    /// What happens, and the expected result.
    about: &'static str,
    /// The systems that it is for.
    backends: Vec<&'static str>,
    /// Requirements other than the servers.
    needs: Vec<&'static str>,
}

/// One drill.
#[derive(Debug, Serialize, JsonSchema)]
struct DrillSummary {
    /// Its id.
    id: String,
    /// Which scenario.
    scenario: String,
    /// Which system.
    backend: String,
    /// Version of its servers.
    server_version: String,
    /// How it ended.
    verdict: DrillVerdict,
    /// When it began, RFC 3339 UTC.
    began_at: String,
    /// Milliseconds from the fault until clients could write again.
    service_ms: Option<u64>,
    /// Acknowledged writes that were lost.
    lost: Option<u64>,
}

/// Result of `quorate drill due`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DrillDueDocument {
    /// `quorate.drill-due/v1`.
    schema: &'static str,
    /// Time of the query, RFC 3339 UTC.
    asked_at: String,
    /// The greatest age, in seconds.
    max_age_s: u64,
    /// The worst of the scenarios.
    standing: DrillState,
    /// One for each requested scenario and system.
    scenarios: Vec<DueReport>,
}

pub(super) fn list_drills(args: &ListArgs, context: &Context) -> Result<u8, Failure> {
    let evidence = args.evidence.open_evidence(context)?;
    let shelved = evidence.read_drills(false)?;
    let document = DrillListDocument {
        schema: "quorate.drill-list/v1",
        scenarios: SCENARIOS
            .iter()
            .map(|s| ScenarioSummary {
                scenario: s.slug,
                about: s.about,
                backends: s.systems().map(BackendKind::name).collect(),
                needs: s.needs.iter().map(|need| need.name()).collect(),
            })
            .collect(),
        drills: shelved.records.iter().map(summarize_drill).collect(),
        newer: shelved.newer.clone(),
        unfinished: shelved.unfinished.clone(),
        breaks: shelved.breaks.clone(),
        head: shelved.head.clone(),
    };
    context.answer(args.output, &document, |page| write_list(&document, page))?;
    report_breaks(&shelved, context)
}

fn summarize_drill(record: &DrillRecord) -> DrillSummary {
    let report = &record.report;
    DrillSummary {
        id: report.id.clone(),
        scenario: report.scenario.clone(),
        backend: report.backend.clone(),
        server_version: report.server_version.clone(),
        verdict: report.verdict,
        began_at: report.began_at.clone(),
        service_ms: report.times.service_ms,
        lost: report.writes.as_ref().map(|writes| writes.lost),
    }
}

fn write_list(document: &DrillListDocument, page: &mut Page) {
    let row = |s: &ScenarioSummary| {
        let needs =
            if s.needs.is_empty() { String::new() } else { format!(" Needs {}.", s.needs.join(", ")) };
        vec![s.scenario.to_owned(), format!("{}{needs} For {}.", s.about, s.backends.join(", "))]
    };
    let rows: Vec<Vec<String>> = document.scenarios.iter().map(row).collect();
    page.grid(&["SCENARIO", "WHAT HAPPENS"], &rows, &["WHAT HAPPENS"]);
    if !document.drills.is_empty() {
        let row = |d: &DrillSummary| {
            let seconds = |ms: u64| format!("{:.1} s", ms as f64 / 1000.0);
            vec![
                escape(&d.id),
                escape(&d.scenario),
                escape(&format!("{} {}", d.backend, d.server_version)),
                d.verdict.name().to_owned(),
                d.service_ms.map_or_else(|| "-".to_owned(), seconds),
                d.lost.map_or_else(|| "-".to_owned(), |lost| lost.to_string()),
            ]
        };
        let rows: Vec<Vec<String>> = document.drills.iter().rev().map(row).collect();
        let head = ["DRILL", "SCENARIO", "SERVERS", "VERDICT", "OUTAGE", "LOST"];
        page.table(&head, &rows, &[]);
    }
    for drill in &document.newer {
        writeln!(page, "{}", escape(&drill.describe()));
    }
    for name in &document.unfinished {
        writeln!(page, "{}: unfinished", escape(name));
    }
}

pub(super) fn check_due(args: &DueArgs, context: &Context) -> Result<u8, Failure> {
    // Only sealed evidence counts: verify every file.
    let shelved = args.evidence.open_evidence(context)?.read_drills(true)?;
    let now = context.now();
    let target = args.target.as_deref().map(|name| DrillTarget::observe(name, None, context)).transpose()?;
    let needs_shape = args
        .scenario
        .iter()
        .filter_map(|slug| find_scenario(slug))
        .any(|found| !found.is_about_one_cluster());
    if let Some(target) = target
        .as_ref()
        .filter(|target| needs_shape && (target.cluster.version.is_none() || target.cluster.voters.is_none()))
    {
        return Err(target
            .explain_unknown()
            .hint("without the cluster, give --backend and --server-version"));
    }
    let mut backends: Vec<&str> =
        match args.backend.as_deref().or(target.as_ref().map(|target| target.backend.name())) {
            Some(backend) => vec![backend],
            None => list_other_systems(context).into_iter().map(BackendKind::name).collect(),
        };
    backends.extend(backends.is_empty().then(|| BackendKind::DEFAULT.name()));
    let ask = |(backend, scenario): (&str, &String)| {
        let question = DueQuery {
            scenario,
            backend,
            cluster: target.as_ref().map(|target| &target.cluster),
            version: args.server_version.as_deref(),
            max_age: args.max_age,
            now,
        };
        shelved.evaluate_due(question)
    };
    let pairs = backends
        .into_iter()
        .flat_map(|backend| args.scenario.iter().map(move |scenario| (backend, scenario)));
    let scenarios: Vec<DueReport> = pairs.map(ask).collect();
    let worst = scenarios.iter().map(|report| report.standing).max().unwrap_or(DrillState::Due);
    let document = DrillDueDocument {
        schema: "quorate.drill-due/v1",
        asked_at: format_rfc3339(now),
        max_age_s: args.max_age.as_secs(),
        standing: worst,
        scenarios,
    };
    context.answer(args.output, &document, |page| {
        for report in &document.scenarios {
            let line = format!(
                "{}  {}  {}  {}",
                report.scenario,
                report.standing.name(),
                report.backend,
                report.why
            );
            writeln!(page, "{}", escape(&line));
        }
    })?;
    Ok(match (worst, args.fail_on) {
        (DrillState::Due, _) => 2,
        (DrillState::Soon, DueFailOn::Warning) => 1,
        (DrillState::Soon | DrillState::Fresh, _) => 0,
    })
}

pub(super) fn show_drill(args: &ShowArgs, context: &Context) -> Result<u8, Failure> {
    let format = find_format(&args.output)?;
    let evidence = args.evidence.open_evidence(context)?;
    let shelved = evidence.read_drills(args.verify)?;
    let newer = match &args.drill {
        Some(id) => shelved.newer.iter().find(|drill| drill.id == *id),
        None => shelved.newer.last().filter(|drill| drill.position == shelved.records.len()),
    };
    if let Some(newer) = newer {
        report_breaks(&shelved, context)?;
        return Err(Failure::failed(newer.describe()).hint("see the other drills with `quorate drill list`"));
    }
    let record = match &args.drill {
        Some(id) => shelved.records.iter().find(|record| record.report.id == *id),
        None => shelved.records.last(),
    };
    match record {
        Some(record) => {
            context.print_page(|page| (format.write)(record, page))?;
        }
        // What is broken cannot be shown, and is said below.
        None if !shelved.breaks.is_empty() => {}
        None => {
            let what = match &args.drill {
                Some(id) => format!("there is no drill {id} in {}", evidence.dir().display()),
                None => format!("there is no drill in {}", evidence.dir().display()),
            };
            return Err(Failure::usage(what).hint("see `quorate drill list`"));
        }
    }
    for drill in shelved.newer.iter().filter(|_| args.verify) {
        context.notify(&format!("not verified: {}", escape(&drill.describe())));
    }
    if args.verify && shelved.breaks.is_empty() {
        let files: usize = shelved.records.iter().map(|record| record.files.len()).sum();
        context.notify(&format!(
            "{} and {} are as they were sealed; the chain ends with {}",
            format_count(shelved.records.len(), "drill"),
            format_count(files, "file"),
            shelved.head.as_deref().unwrap_or("nothing")
        ));
    }
    report_breaks(&shelved, context)
}

/// Says what is not as it was left.
fn report_breaks(shelved: &StoredDrills, context: &Context) -> Result<u8, Failure> {
    for broken in &shelved.breaks {
        let place = broken.drill.as_deref().map_or_else(String::new, |drill| format!("{drill}: "));
        context.notify(&format!("NOT AS IT WAS LEFT: {}", escape(&format!("{place}{}", broken.what))));
    }
    Ok(if shelved.breaks.is_empty() { 0 } else { FailureKind::Failed.exit_code() })
}
