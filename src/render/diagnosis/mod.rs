//! A diagnosis for people: the harm, its cause, and what could not be read, on one screen. `--verbose` adds all figures.

pub(super) mod answer;
pub(super) mod overview;
pub(super) mod tables;

use super::last_line::write_verdicts;
use super::layout::{write_headline, write_unreachable};
use super::text::{escape, shorten};
use super::{Page, Style, log_history, table};
use crate::checks::find_check;
use crate::facts::activity::{Activity, Topic};
use crate::finding::{Family, Severity, Status};
use crate::report::{CheckReport, ClusterReport, DiagnosisReport, FindingReport};
use crate::value::format_millis;
use answer::{BlockLimits, Detail, Present, list_risks, write_answer, write_block};
use std::collections::BTreeMap;

/// The height of a screen, without the row of the next prompt.
const SCREEN_ROWS: usize = 23;
const SCREEN_COLUMNS: usize = 80;

pub(super) fn write_diagnosis(
    report: &CheckReport,
    cluster: &ClusterReport,
    diagnosis: &DiagnosisReport,
    page: &mut Page,
) {
    // Piped, it has the same content as on a small terminal.
    let style = Style { width: page.style.width.or(Some(SCREEN_COLUMNS)), ..page.style };
    let fits = |detail: &Detail| {
        let mut trial = Page::new(style);
        write_screen(report, cluster, diagnosis, *detail, &mut trial);
        trial.count_rows() <= SCREEN_ROWS
    };
    let detail = match page.style.verbose {
        true => Detail::All,
        false => {
            [Detail::Roomy, Detail::Usual, Detail::Short].into_iter().find(fits).unwrap_or(Detail::Least)
        }
    };
    write_screen(report, cluster, diagnosis, detail, page);
}

fn write_screen(
    report: &CheckReport,
    cluster: &ClusterReport,
    diagnosis: &DiagnosisReport,
    detail: Detail,
    page: &mut Page,
) {
    let DiagnosisReport { activity, answer, .. } = diagnosis;
    let present = Present::Now(activity.began_at);
    let replay = if report.replayed { "replay of " } else { "" };
    write_headline(
        &cluster.name,
        &format!("{}  {replay}{}", cluster.backend, describe_times(activity)),
        &cluster.quorum,
        page,
    );
    // A cause says more than the addresses that did not answer.
    if detail == Detail::All || answer.explanations.is_empty() && detail > Detail::Least {
        write_unreachable(&cluster.unreachable, &[], page);
    }
    writeln!(page);
    if answer.harms.is_empty() {
        page.paragraph(&explain_no_harm(cluster, diagnosis));
    }
    write_answer(answer, detail, present, page);
    let is_explained = !answer.explanations.is_empty() && !answer.is_worst_unexplained();
    for risk in list_risks(answer, present).iter().take(if is_explained && detail < Detail::All {
        0
    } else {
        detail.limit(2)
    }) {
        write_block(risk, BlockLimits { sentences: detail.limit(1), advice: detail.limit(1) }, detail, page);
    }
    if detail == Detail::All || !is_explained && detail > Detail::Least {
        write_overview(cluster, diagnosis, detail, page);
    }
    write_unread(activity, detail, page);
    if detail == Detail::All {
        write_details(cluster, activity, page);
    }
    write_last_line(cluster, diagnosis, detail, page);
}

pub(super) fn describe_times(activity: &Activity) -> String {
    let logs = format_millis(activity.began_at.duration_since(activity.since).as_secs_f64() * 1000.0);
    let logs = if activity.history.is_some() { format!(", logs of {logs}") } else { String::new() };
    format!(
        "{} for {}{logs}",
        activity.began_at.strftime("%F %T UTC"),
        format_millis(activity.window_ms as f64)
    )
}

/// What the checks of a diagnosis have found, and no explanation has absorbed; the worst first.
pub(super) fn list_notes<'a>(
    cluster: &'a ClusterReport,
    diagnosis: &DiagnosisReport,
) -> Vec<&'a FindingReport> {
    let is_note = |finding: &&FindingReport| {
        finding.status == Status::Fail
            && !is_absorbed(finding, diagnosis)
            && find_check(finding.check).is_some_and(|check| check.family == Family::Activity)
    };
    let mut notes: Vec<_> = cluster.findings.iter().filter(is_note).collect();
    notes.sort_by_key(|note| std::cmp::Reverse(note.severity));
    notes
}

fn is_absorbed(finding: &FindingReport, diagnosis: &DiagnosisReport) -> bool {
    diagnosis
        .answer
        .explanations
        .iter()
        .flat_map(|explanation| &explanation.absorbs)
        .any(|check| check == finding.check)
}

/// Members with the same sentence share it. Not yet escaped.
pub(super) fn list_sentences(findings: &[&FindingReport]) -> Vec<String> {
    let join = |same: &[&FindingReport]| {
        let members: Vec<&str> = same.iter().filter_map(|finding| finding.member.as_deref()).collect();
        if members.is_empty() {
            same[0].summary.clone()
        } else {
            format!("{}: {}", members.join(", "), same[0].summary)
        }
    };
    findings.chunk_by(|one, other| one.summary == other.summary).map(join).collect()
}

pub(super) fn explain_no_harm(cluster: &ClusterReport, diagnosis: &DiagnosisReport) -> String {
    let activity = &diagnosis.activity;
    if cluster.members.iter().all(|member| !member.reachable) {
        return "No member answers, so nothing could be measured.".to_owned();
    }
    let is_blind = activity
        .unread
        .iter()
        .any(|unread| matches!(unread.topic, Topic::Requests | Topic::Log | Topic::Process));
    let scope = if is_blind { " in what could be read" } else { "" };
    if diagnosis.answer.has_symptom {
        return format!(
            "No harm found{scope}. The servers do not show that symptom: read the log of the client, and of any agent or proxy before them."
        );
    }
    format!(
        "No harm found{scope}. If clients have trouble, name it: --symptom slow, errors, sessions, elections, growth or memory."
    )
}

/// Figures that no explanation judges can show a fault that quorate does not know. On one screen, each gets one row or two.
fn write_overview(cluster: &ClusterReport, diagnosis: &DiagnosisReport, detail: Detail, page: &mut Page) {
    /// The width of the column with the name of a fact.
    const INDENT: usize = 14;
    let notes = list_sentences(&list_notes(cluster, diagnosis))
        .into_iter()
        .take(detail.limit(2))
        .map(|note| ("note", note));
    let mut lines: Vec<_> = notes.chain(overview::list_lines(cluster, &diagnosis.activity)).collect();
    lines.sort_by_key(|(name, _)| detail < Detail::All && !matches!(*name, "note" | "log"));
    lines.truncate(detail.limit(if detail == Detail::Roomy { 8 } else { 5 }));
    if !lines.is_empty() {
        page.heading("What stands out");
    }
    let width = page.style.width.unwrap_or(SCREEN_COLUMNS).saturating_sub(INDENT);
    for (name, text) in lines {
        let rows = if matches!(name, "log" | "often") || detail < Detail::Roomy { 1 } else { 2 };
        let text =
            if detail == Detail::All { escape(&text) } else { shorten(&escape(&text), Some(width), rows) };
        page.item(&format!("  {name:<11} "), &text);
    }
}

fn write_unread(activity: &Activity, detail: Detail, page: &mut Page) {
    if detail == Detail::All {
        let unread = list_unread(activity, |_| true);
        if !unread.is_empty() {
            page.heading("Not read");
        }
        return unread.iter().for_each(|line| page.item("  ", &escape(line)));
    }
    // An explanation that needs the data by prefix says so itself.
    let unread = list_unread(activity, |topic| topic != Topic::Stored).join("; ");
    if !unread.is_empty() {
        let width = page.style.width.map(|width| width.saturating_sub("Not read: ".len()));
        page.item(
            "Not read: ",
            &shorten(&escape(&unread), width, detail.limit(if detail == Detail::Roomy { 4 } else { 2 })),
        );
    }
}

/// One sentence for each reason. Not yet escaped.
pub(super) fn list_unread(activity: &Activity, is_wanted: fn(Topic) -> bool) -> Vec<String> {
    let mut by_reason = BTreeMap::<&str, (Vec<&str>, Vec<&str>)>::new();
    for unread in activity.unread.iter().filter(|unread| is_wanted(unread.topic)) {
        let (topics, members) = by_reason.entry(unread.why.as_str()).or_default();
        topics.extend(Some(unread.topic.label()).filter(|topic| !topics.contains(topic)));
        members.extend(unread.member.as_deref().filter(|member| !members.contains(member)));
    }
    let describe = |(why, (topics, members)): (&str, (Vec<&str>, Vec<&str>))| {
        let members = if members.is_empty() { String::new() } else { format!(" of {}", members.join(", ")) };
        format!("{}{members}: {why}", topics.join(", "))
    };
    let mut reasons = Vec::from_iter(by_reason);
    reasons.sort_by_key(|(_, (topics, _))| std::cmp::Reverse(topics.len()));
    reasons.into_iter().map(describe).collect()
}

fn write_details(cluster: &ClusterReport, activity: &Activity, page: &mut Page) {
    table::write_members(cluster, page);
    for table in tables::list_tables(activity) {
        page.heading(table.title);
        let rows: Vec<Vec<String>> =
            table.rows.iter().map(|row| row.iter().map(|cell| escape(cell)).collect()).collect();
        page.grid(&table.header, &rows, &table.header[..1]);
    }
    if let Some(history) = &activity.history {
        writeln!(page);
        log_history::write_history(history, &activity.upkeep, &[], page);
    }
}

/// The exit code is that of a check, so the findings that are no cause are named too.
fn write_last_line(cluster: &ClusterReport, diagnosis: &DiagnosisReport, detail: Detail, page: &mut Page) {
    let is_other = |finding: &&FindingReport| {
        finding.status == Status::Fail
            && finding.severity >= Some(Severity::Warning)
            && !is_absorbed(finding, diagnosis)
    };
    let mut names: Vec<&str> =
        cluster.sort_findings().into_iter().filter(is_other).map(|finding| finding.check).collect();
    names.dedup();
    let visible = names.len().min(detail.limit(2));
    let mut parts = Vec::new();
    if !names.is_empty() {
        let more = if visible < names.len() {
            format!(" and {} more", names.len() - visible)
        } else {
            String::new()
        };
        parts.push(format!("other findings: {}{more}", names[..visible].join(", ")));
    }
    parts.extend((detail < Detail::All).then(|| "-v shows all".to_owned()));
    if detail > Detail::Least {
        writeln!(page);
    }
    write_verdicts(cluster, &parts.join("; "), page);
}
