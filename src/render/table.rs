//! For people: the verdict first, then the members, then the findings and how to fix them.

use super::layout::{member_label, paint, paint_bold, write_headline, write_unreachable};
use super::text::escape;
use super::{Page, Style};
use crate::checks::{comes_after, helps_regain_quorum};
use crate::finding::{Severity, Status, format_millis};
use crate::quorum::QuorumState;
use crate::report::{CheckReport, ClusterReport, FindingReport, LatencyReport, MemberReport};
use anstyle::AnsiColor;

/// Text below the name of a check.
const INDENT: &str = "          ";

pub(super) fn write_table(report: &CheckReport, page: &mut Page) {
    for (at, cluster) in report.clusters.iter().enumerate() {
        if at > 0 {
            writeln!(page);
        }
        let id =
            cluster.cluster_id.as_deref().map_or_else(String::new, |id| format!("  cluster {}", escape(id)));
        let when = if report.replayed {
            format!("replay of {}", report.taken_at)
        } else {
            format!("{} ms", report.duration_ms)
        };
        let about = format!("{}{id}  {when}", cluster.backend);
        write_headline(&cluster.name, &about, &cluster.quorum, page);
        write_members(cluster, page);
        write_unreachable(&cluster.unreachable, &cluster.members, page);
        write_findings(cluster, page);
        write_summary(cluster, page);
    }
}

fn write_members(cluster: &ClusterReport, page: &mut Page) {
    if cluster.members.is_empty() {
        return;
    }
    let rows: Vec<Vec<String>> = cluster.members.iter().map(member_row).collect();
    let header = ["MEMBER", "ROLE", "VERSION", "ENDPOINT", "FSYNC P99", "STATE"];
    page.table(&header, &rows, &["MEMBER", "VERSION", "ENDPOINT"]);
}

fn member_row(member: &MemberReport) -> Vec<String> {
    let text = |value: &Option<String>| value.as_deref().map_or_else(|| "-".into(), escape);
    let role = match member.role {
        "unknown" => "-".to_owned(),
        role => role.to_owned(),
    };
    let state = if member.reachable { "answers".to_owned() } else { text(&member.trouble) };
    let fsync = member.fsync_p99_ms.as_ref().map_or_else(|| "-".into(), format_bounds);
    // Without its scheme an address leaves the table within 80 columns; the transport checks say who speaks TLS.
    let endpoint = text(&member.endpoint);
    let endpoint = endpoint.split_once("://").map_or(endpoint.as_str(), |(_, rest)| rest).to_owned();
    vec![member_label(member), role, text(&member.version), endpoint, fsync, state]
}

/// Bounds of a latency: `1-2 ms`, `> 8 s`; one number where it is known.
pub(super) fn format_bounds(latency: &LatencyReport) -> String {
    match latency.high {
        Some(high) if high == latency.low => format_millis(high),
        Some(high) => format!("{}-{}", format_lower_bound(latency.low), format_millis(high)),
        None => format!("> {}", format_millis(latency.low)),
    }
}

fn format_lower_bound(ms: f64) -> String {
    format_millis(ms).trim_end_matches(" ms").trim_end_matches(".00").to_owned()
}

fn write_findings(cluster: &ClusterReport, page: &mut Page) {
    let mut shown: Vec<&FindingReport> =
        cluster.findings.iter().filter(|f| is_shown(f, page.style)).collect();
    shown.sort_by_key(|f| display_order(f));
    let together = match cluster.quorum.state {
        _ if page.style.verbose => Vec::new(),
        QuorumState::Lost => take_all_undecided(&mut shown),
        _ => take_undecided_groups(&mut shown),
    };
    let mut at = 0;
    let mut said = Vec::new();
    while at < shown.len() {
        let same =
            |f: &&FindingReport| f.check == shown[at].check && display_order(f) == display_order(shown[at]);
        let group = shown[at..].iter().take_while(|f| same(f)).count();
        writeln!(page);
        let remedy = shown[at].remedy.as_deref();
        let was_said = remedy.is_some_and(|remedy| said.contains(&remedy) && comes_after(remedy).is_some());
        let with_remedy = page.style.verbose || shows_remedy(shown[at], cluster) && !was_said;
        said.extend(remedy.filter(|_| with_remedy));
        write_finding_group(&shown[at..at + group], with_remedy, page);
        at += group;
    }
    for same in together {
        let mark = paint(&format!("{:<9}", "unknown"), AnsiColor::Magenta, page.style);
        writeln!(page, "\n{mark} {}", paint_bold(&format!("{} checks", same.checks.len()), page.style));
        page.item(INDENT, &format!("{}{}", members_prefix(&same.members), escape(&same.summary)));
        page.item(INDENT, &same.checks.join(", "));
    }
}

/// Whether the remedy is of use now. Without a quorum, only what may bring it back is.
fn shows_remedy(finding: &FindingReport, cluster: &ClusterReport) -> bool {
    let is_above = |slug: &str| {
        let of_it = |f: &&FindingReport| f.check == slug && f.remedy.is_some() && f.check != finding.check;
        cluster.findings.iter().any(|f| of_it(&f) && display_order(f) <= display_order(finding))
    };
    if finding.remedy.as_deref().and_then(comes_after).is_some_and(is_above) {
        return false;
    }
    let is_urgent = display_order(finding) == 0 || helps_regain_quorum(finding.check);
    cluster.quorum.state != QuorumState::Lost || is_urgent || !is_above("quorum-lost")
}

fn is_shown(finding: &FindingReport, style: Style) -> bool {
    match finding.status {
        Status::Pass => style.verbose,
        Status::Fail => style.verbose || finding.severity != Some(Severity::Info),
        Status::Unknown | Status::Waived => true,
    }
}

/// Worst first.
pub(super) fn display_order(finding: &FindingReport) -> u8 {
    match (finding.status, finding.severity) {
        (Status::Fail, Some(Severity::Critical)) => 0,
        (Status::Fail, Some(Severity::Warning)) => 1,
        (Status::Unknown, _) => 2,
        (Status::Waived, _) => 3,
        (Status::Fail, _) => 4,
        (Status::Pass, _) => 5,
    }
}

/// From this many checks on, those that could not be decided for one and the same reason are one paragraph.
const MIN_SAME_REASON: usize = 3;

/// Checks that could not be decided for one shared reason.
struct UndecidedChecks<'a> {
    checks: Vec<&'a str>,
    /// The members it is about; empty for the cluster.
    members: Vec<&'a str>,
    summary: String,
}

/// Moves checks that are unknown for the same reason out of `shown`, to report them as one: for example, when no
/// member answers, or when metrics for many checks could not be read.
fn take_undecided_groups<'a>(shown: &mut Vec<&'a FindingReport>) -> Vec<UndecidedChecks<'a>> {
    let because = |f: &FindingReport, reason: &str| {
        f.status == Status::Unknown && undecided_reason(&f.summary) == reason
    };
    let mut reasons: Vec<&str> =
        shown.iter().filter(|f| f.status == Status::Unknown).map(|f| undecided_reason(&f.summary)).collect();
    reasons.sort_unstable();
    reasons.dedup();
    let mut together = Vec::new();
    for reason in reasons {
        let of = |f: &&&'a FindingReport| because(f, reason);
        let checks = unique_names(shown.iter().filter(of).map(|f| f.check));
        if checks.len() >= MIN_SAME_REASON {
            let members = unique_names(shown.iter().filter(of).filter_map(|f| f.member.as_deref()));
            together.push(UndecidedChecks {
                checks,
                members,
                summary: format!("cannot determine: {reason}"),
            });
            shown.retain(|f| !because(f, reason));
        }
    }
    together
}

/// `its metrics: no answer` of `cannot determine: its metrics: no answer` has `no answer` as its reason.
fn undecided_reason(summary: &str) -> &str {
    let missing = summary.strip_prefix("cannot determine: ").unwrap_or(summary);
    missing.split_once(": ").map_or(missing, |(_, reason)| reason)
}

/// Moves all checks that could not be decided out of `shown`: with the quorum lost, their reasons can wait.
fn take_all_undecided<'a>(shown: &mut Vec<&'a FindingReport>) -> Vec<UndecidedChecks<'a>> {
    let is_undecided = |f: &FindingReport| f.status == Status::Unknown;
    let checks = unique_names(shown.iter().filter(|f| is_undecided(f)).map(|f| f.check));
    if checks.len() < 2 {
        return Vec::new();
    }
    shown.retain(|f| !is_undecided(f));
    vec![UndecidedChecks {
        checks,
        members: Vec::new(),
        summary: "cannot determine now (-v shows why)".to_owned(),
    }]
}

/// Each once, in the order of first sight.
fn unique_names<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut once = Vec::new();
    names.for_each(|name| {
        if !once.contains(&name) {
            once.push(name)
        }
    });
    once
}

/// Members as the start of a sentence.
fn members_prefix(members: &[&str]) -> String {
    if members.is_empty() { String::new() } else { format!("{}: ", escape(&members.join(", "))) }
}

/// At most this many members of one finding are spelled out.
const MAX_GROUP_LINES: usize = 3;

/// Groups members with the same summary.
fn group_by_summary<'a>(group: &[&'a FindingReport]) -> Vec<(Vec<&'a str>, &'a FindingReport)> {
    let mut lines: Vec<(Vec<&str>, &FindingReport)> = Vec::new();
    for &finding in group {
        let member = finding.member.as_deref();
        match lines.iter_mut().find(|(_, f)| f.summary == finding.summary && f.member.is_some()) {
            Some((members, _)) => members.extend(member),
            None => lines.push((member.into_iter().collect(), finding)),
        }
    }
    lines
}

fn write_finding_group(group: &[&FindingReport], with_remedy: bool, page: &mut Page) {
    let finding = group[0];
    let (mark, color) = match display_order(finding) {
        0 => ("critical", AnsiColor::Red),
        1 => ("warning", AnsiColor::Yellow),
        2 => ("unknown", AnsiColor::Magenta),
        3 => ("waived", AnsiColor::Cyan),
        4 => ("info", AnsiColor::Blue),
        _ => ("pass", AnsiColor::Green),
    };
    writeln!(
        page,
        "{} {}",
        paint(&format!("{mark:<9}"), color, page.style),
        paint_bold(finding.check, page.style)
    );
    let lines = group_by_summary(group);
    let limit = match finding.status {
        _ if page.style.verbose => usize::MAX,
        Status::Unknown => 1,
        _ => MAX_GROUP_LINES,
    };
    for (members, finding) in lines.iter().take(limit) {
        page.item(INDENT, &format!("{}{}", members_prefix(members), escape(&finding.summary)));
        if let Some(waiver) = &finding.waiver {
            page.item(INDENT, &format!("waived until {}: {}", waiver.until, escape(&waiver.reason)));
        }
    }
    if lines.len() > limit {
        let rest: Vec<String> =
            lines[limit..].iter().flat_map(|(members, _)| members).map(|m| escape(m)).collect();
        let rest = if rest.is_empty() { "-v shows all".to_owned() } else { rest.join(", ") };
        page.item(INDENT, &format!("and {} more: {rest}", lines.len() - limit));
    }
    if !with_remedy {
        return;
    }
    let mut remedies: Vec<&str> = group.iter().filter_map(|f| f.remedy.as_deref()).collect();
    remedies.dedup();
    for remedy in remedies {
        page.item(INDENT, &format!("fix: {}", escape(remedy)));
    }
    if finding.status == Status::Pass {
        write_evidence(finding, page);
    } else if finding.status != Status::Unknown {
        let more = match finding.runbook {
            Some(page) => format!("runbook show {page}"),
            None => format!("explain {}", finding.check),
        };
        page.item(INDENT, &format!("more: quorate {more}"));
    }
}

/// What was seen, for a check that passed.
fn write_evidence(finding: &FindingReport, page: &mut Page) {
    let evidence: Vec<String> =
        finding.evidence.iter().map(|(name, value)| format!("{name} {}", format_json_value(value))).collect();
    if !evidence.is_empty() {
        page.item(INDENT, &escape(&evidence.join(", ")));
    }
}

fn format_json_value(value: &serde_json::Value) -> String {
    match value {
        serde_json::Value::String(text) => text.clone(),
        serde_json::Value::Array(items) => items.iter().map(format_json_value).collect::<Vec<_>>().join(" "),
        other => other.to_string(),
    }
}

fn write_summary(cluster: &ClusterReport, page: &mut Page) {
    let count = |wanted: u8| cluster.findings.iter().filter(|f| display_order(f) == wanted).count();
    let counts = ["critical", "warning", "unknown", "waived", "info", "passed"]
        .iter()
        .enumerate()
        .map(|(at, word)| (count(at as u8), *word))
        .filter(|(count, _)| *count > 0)
        .map(|(count, word)| format!("{count} {word}"))
        .collect::<Vec<_>>()
        .join(", ");
    let color = match cluster.verdict {
        "ok" => AnsiColor::Green,
        "critical" => AnsiColor::Red,
        "warning" => AnsiColor::Yellow,
        _ => AnsiColor::Magenta,
    };
    let hidden = count(4) > 0 && !page.style.verbose;
    let more = if hidden { " (-v shows all)" } else { "" };
    writeln!(page);
    page.hanging(&cluster.verdict.to_uppercase(), color, &format!("{counts}{more}"));
}
