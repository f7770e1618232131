//! `quorate explain`: what a check tests, its thresholds and their sources, and how to fix a finding.

use super::{Context, OutputFormat, settings};
use crate::checks;
use crate::config::values::format_limit;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::finding::Check;
use crate::nearest::closest_match;
use crate::policy::{Limit, Policy, Threshold};
use crate::render::{self, Page};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

/// Explain a check, its limits, and how to fix its findings
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate explain quorum-lost\n  \
    quorate explain --list\n  \
    quorate explain --list -o json | jq -r '.checks[].check'\n\n\
    With a config file, the thresholds show your values and the line that sets them.\n\n\
    Exit codes: 0 ok · 64 unknown check, or invalid configuration")]
pub(super) struct ExplainArgs {
    /// Names of checks
    #[arg(value_name = "CHECK", required_unless_present = "list")]
    checks: Vec<String>,
    /// List all checks with their questions
    #[arg(long, conflicts_with = "checks")]
    list: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Result of `quorate explain`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ExplainReport {
    /// `quorate.explain/v1`.
    schema: &'static str,
    /// In catalogue order.
    checks: Vec<CheckExplanation>,
}

/// One check.
#[derive(Debug, Serialize, JsonSchema)]
struct CheckExplanation {
    /// Slug.
    check: &'static str,
    /// Its family, such as `quorum`.
    family: &'static str,
    /// `availability`, `security`, or both.
    groups: &'static [&'static str],
    /// The verdict that it counts for: `serving`, `data-safety`, `hardening`.
    concern: &'static str,
    /// The question it answers.
    question: &'static str,
    /// Why it matters.
    why: &'static str,
    /// How to fix a finding; see `by_backend` for each backend.
    remedy: &'static str,
    /// Backends that it checks.
    backends: Vec<&'static str>,
    /// Details for each backend.
    by_backend: Vec<BackendExplanation>,
    /// Thresholds.
    thresholds: Vec<ThresholdReport>,
    /// Where the knowledge comes from.
    sources: &'static [&'static str],
}

/// A check on one backend.
#[derive(Debug, Serialize, JsonSchema)]
struct BackendExplanation {
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    backend: &'static str,
    /// How to fix a finding.
    remedy: &'static str,
    /// Runbook page, for `quorate runbook show`.
    runbook: Option<&'static str>,
    /// Sources for this backend.
    sources: Vec<&'static str>,
}

/// One threshold.
#[derive(Debug, Serialize, JsonSchema)]
struct ThresholdReport {
    /// Key under `[policy]` of the config file.
    key: &'static str,
    /// `ms`, `days`, `percent`, `bytes`, `count`, `per-second`.
    unit: &'static str,
    /// Default value.
    default: f64,
    /// Current value.
    value: f64,
    /// Where the default comes from.
    source: &'static str,
    /// File and line that set the current value; `null` for the default.
    set_at: Option<String>,
    #[serde(skip)]
    text: (String, String),
}

pub(super) fn run(args: &ExplainArgs, context: &Context) -> Result<u8, Failure> {
    let wanted: Vec<&Check> = match args.list {
        true => checks::catalogue().collect(),
        false => args.checks.iter().map(|slug| find_check(slug)).collect::<Result<_, _>>()?,
    };
    let policy = settings::load_config(context)?.policy;
    let checks = wanted.into_iter().map(|check| explain_check(check, &policy)).collect();
    let report = ExplainReport { schema: "quorate.explain/v1", checks };
    context.answer(args.output, &report, |page| match args.list {
        true => write_list(&report.checks, page),
        false => write_checks(&report.checks, page),
    })
}

fn find_check(slug: &str) -> Result<&'static Check, Failure> {
    checks::find_check(slug).ok_or_else(|| {
        let failure = Failure::usage(format!("unknown check `{slug}`"));
        match closest_match(slug, checks::catalogue().map(|c| c.slug)) {
            Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
            None => failure.hint("list all checks: `quorate explain --list`"),
        }
    })
}

fn explain_check(check: &Check, policy: &Policy) -> CheckExplanation {
    CheckExplanation {
        check: check.slug,
        family: check.family.name(),
        groups: checks::list_groups(check),
        concern: checks::find_concern(check).name(),
        question: check.question,
        why: check.why,
        remedy: check.backends().first().map_or("", |backend| check.remedy(*backend).text),
        backends: check.backends().into_iter().map(|b| b.name()).collect(),
        by_backend: check.backends().into_iter().map(|backend| explain_backend(check, backend)).collect(),
        thresholds: check.thresholds.iter().map(|threshold| explain_threshold(threshold, policy)).collect(),
        sources: check.sources,
    }
}

fn explain_backend(check: &Check, backend: BackendKind) -> BackendExplanation {
    BackendExplanation {
        backend: backend.name(),
        remedy: check.remedy(backend).text,
        runbook: check.runbook_page(backend).map(|page| page.name),
        sources: check
            .sources
            .iter()
            .copied()
            .filter(|source| source_backend(source) == Some(backend))
            .collect(),
    }
}

/// Whose documentation or code a source is: it names the project in its address or its words.
fn source_backend(source: &str) -> Option<BackendKind> {
    let source = source.to_lowercase();
    // A source about a later system may compare it with an earlier one.
    BackendKind::ALL
        .into_iter()
        .rfind(|backend| backend.profile().source_words.iter().any(|word| source.contains(word)))
}

fn explain_threshold(threshold: &Threshold, policy: &Policy) -> ThresholdReport {
    let limit = policy.limit(threshold);
    ThresholdReport {
        key: threshold.key,
        unit: unit_name(threshold.default),
        default: threshold.default.number(),
        value: limit.number(),
        source: threshold.source,
        set_at: policy.override_origin(threshold).map(str::to_owned),
        text: (format_limit(threshold.default), format_limit(limit)),
    }
}

fn unit_name(limit: Limit) -> &'static str {
    match limit {
        Limit::Millis(_) => "ms",
        Limit::Days(_) => "days",
        Limit::Percent(_) => "percent",
        Limit::Bytes(_) => "bytes",
        Limit::Count(_) => "count",
        Limit::PerSecond(_) => "per-second",
    }
}

fn write_list(checks: &[CheckExplanation], page: &mut Page) {
    let rows: Vec<Vec<String>> =
        checks.iter().map(|c| vec![c.check.to_owned(), c.family.to_owned(), c.question.to_owned()]).collect();
    page.grid(&["CHECK", "FAMILY", "QUESTION"], &rows, &["QUESTION"]);
    writeln!(page);
    page.paragraph("--only and --skip of `quorate check` take checks, families, verdicts, and the groups availability and security.");
}

fn write_checks(checks: &[CheckExplanation], page: &mut Page) {
    for (at, check) in checks.iter().enumerate() {
        if at > 0 {
            writeln!(page);
        }
        let [groups, backends] = [check.groups, &check.backends].map(|names| names.join(", "));
        page.paragraph(&format!(
            "{}  {} · {} · {groups} · {backends}",
            check.check, check.family, check.concern
        ));
        page.paragraph(check.question);
        writeln!(page);
        write_section("why", &[check.why.to_owned()], page);
        write_section("fix", &group_remedies(check), page);
        write_section("page", &runbook_commands(check), page);
        let thresholds: Vec<String> = check.thresholds.iter().map(format_threshold).collect();
        write_section("policy", &thresholds, page);
        write_section("source", &label_sources(check), page);
    }
}

/// Once, where it is the same on every backend; else with the backends' names before it.
fn group_remedies(check: &CheckExplanation) -> Vec<String> {
    let mut remedies: Vec<(Vec<&str>, &str)> = Vec::new();
    for on in &check.by_backend {
        match remedies.iter_mut().find(|(_, remedy)| *remedy == on.remedy) {
            Some((backends, _)) => backends.push(on.backend),
            None => remedies.push((vec![on.backend], on.remedy)),
        }
    }
    match remedies.as_slice() {
        [(_, remedy)] => vec![(*remedy).to_owned()],
        _ => remedies.iter().map(|(backends, remedy)| format!("{}: {remedy}", backends.join(", "))).collect(),
    }
}

fn runbook_commands(check: &CheckExplanation) -> Vec<String> {
    let mut pages: Vec<&str> = check.by_backend.iter().filter_map(|on| on.runbook).collect();
    pages.dedup();
    pages.iter().map(|page| format!("quorate runbook show {page}")).collect()
}

/// With several backends, each source starts with the backend's name.
fn label_sources(check: &CheckExplanation) -> Vec<String> {
    let several = check.by_backend.iter().filter(|on| !on.sources.is_empty()).count() > 1;
    let lead = |on: &BackendExplanation, source: &str| match several
        && !source.to_lowercase().starts_with(on.backend)
    {
        true => format!("{}: {source}", on.backend),
        false => source.to_owned(),
    };
    let own = check.by_backend.iter().flat_map(|on| on.sources.iter().map(move |source| lead(on, source)));
    let named: Vec<&str> = check.by_backend.iter().flat_map(|on| on.sources.iter().copied()).collect();
    let rest = check.sources.iter().filter(|source| !named.contains(source));
    own.chain(rest.map(|source| (*source).to_owned())).collect()
}

/// `fsync_p99_warn = 20 ms  set at quorate.toml:12; default 10 ms: etcd's documentation`.
fn format_threshold(threshold: &ThresholdReport) -> String {
    let ThresholdReport { key, source, text: (default, value), .. } = threshold;
    match &threshold.set_at {
        Some(place) => {
            format!("{key} = {value}, set at {}; default {default}: {source}", render::escape(place))
        }
        None => format!("{key} = {value}: {source}"),
    }
}

fn write_section(name: &str, items: &[String], page: &mut Page) {
    for (at, item) in items.iter().enumerate() {
        page.item(&format!("{:<8}", if at == 0 { name } else { "" }), item);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WARN_THRESHOLD: Threshold =
        Threshold { key: "fsync_p99_warn", default: Limit::Millis(10.0), source: "etcd's documentation" };

    #[test]
    fn a_threshold_says_where_its_value_comes_from() {
        let mut policy = Policy::default();
        assert_eq!(
            format_threshold(&explain_threshold(&WARN_THRESHOLD, &policy)),
            "fsync_p99_warn = 10 ms: etcd's documentation"
        );
        policy.set("fsync_p99_warn", Limit::Millis(20.0), "quorate.toml:12");
        let changed = explain_threshold(&WARN_THRESHOLD, &policy);
        assert_eq!((changed.default, changed.value, changed.unit), (10.0, 20.0, "ms"));
        let text = format_threshold(&changed);
        assert_eq!(
            text,
            "fsync_p99_warn = 20 ms, set at quorate.toml:12; default 10 ms: etcd's documentation"
        );
        assert_eq!(format_limit(Limit::PerSecond(0.05)), "0.05 per second");
    }
}
