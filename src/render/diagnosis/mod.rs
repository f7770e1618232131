//! A diagnosis for people: the likely causes, what stands out, and what could not be read. `--verbose` adds the tables.

pub(super) mod overview;
pub(super) mod tables;

use super::layout::{paint_bold, write_headline, write_unreachable};
use super::text::{escape, shorten};
use super::{Page, finding_state, log_history, table};
use crate::checks::find_check;
use crate::facts::activity::{Activity, Topic};
use crate::finding::{Family, Severity, Status};
use crate::report::{CheckReport, ClusterReport, DiagnosisReport, FindingReport};
use crate::value::{format_count, format_millis};
use std::collections::BTreeMap;

/// Without `--verbose`: causes with their fix, sentences of one cause, and notes.
const CAUSES_IN_FULL: usize = 3;
const SENTENCES: usize = 2;
const NOTES: usize = 3;
const INDENT: &str = "   ";

pub(super) fn write_diagnosis(
    report: &CheckReport,
    cluster: &ClusterReport,
    diagnosis: &DiagnosisReport,
    page: &mut Page,
) {
    let activity = &diagnosis.activity;
    let replay = if report.replayed { "replay of " } else { "" };
    write_headline(
        &cluster.name,
        &format!("{}  {replay}{}", cluster.backend, describe_times(activity)),
        &cluster.quorum,
        page,
    );
    write_unreachable(&cluster.unreachable, &[], page);
    write_causes(cluster, diagnosis, page);
    write_overview(cluster, activity, page);
    let unread = list_unread(activity);
    if !unread.is_empty() {
        page.heading("Not read");
        unread.iter().for_each(|line| page.item("  ", &escape(line)));
    }
    if page.style.verbose {
        write_details(cluster, activity, page);
    }
    write_last_line(cluster, diagnosis, page);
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

/// The findings of one cause.
pub(super) fn list_cause<'a>(cluster: &'a ClusterReport, slug: &str) -> Vec<&'a FindingReport> {
    let is_part = |finding: &&FindingReport| {
        finding.check == slug && finding.status == Status::Fail && finding.severity >= Some(Severity::Warning)
    };
    cluster.findings.iter().filter(is_part).collect()
}

/// What the checks of a diagnosis have found, and do not take for a cause.
pub(super) fn list_notes(cluster: &ClusterReport) -> Vec<&FindingReport> {
    let is_note = |finding: &&FindingReport| {
        (finding.status, finding.severity) == (Status::Fail, Some(Severity::Info))
            && find_check(finding.check).is_some_and(|check| check.family == Family::Activity)
    };
    cluster.findings.iter().filter(is_note).collect()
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

pub(super) fn explain_no_cause(activity: &Activity) -> &'static str {
    match activity.unread.iter().any(|unread| unread.topic != Topic::Stored) || activity.members.is_empty() {
        true => "None found in what could be read.",
        false => "None found.",
    }
}

fn write_causes(cluster: &ClusterReport, diagnosis: &DiagnosisReport, page: &mut Page) {
    page.heading("Likely causes");
    if diagnosis.causes.is_empty() {
        page.item("  ", explain_no_cause(&diagnosis.activity));
    }
    let mut said = Vec::new();
    for (at, slug) in diagnosis.causes.iter().enumerate() {
        let findings = list_cause(cluster, slug);
        let (Some(first), sentences) = (findings.first(), list_sentences(&findings)) else { continue };
        let number = format!("{:<3}", format!("{}.", at + 1));
        if at >= CAUSES_IN_FULL && !page.style.verbose {
            let width = page.style.width.map(|width| width.saturating_sub(number.len()));
            page.item(&number, &shorten(&escape(&format!("{slug}: {}", sentences[0])), width, 2));
            continue;
        }
        let name = paint_bold(&escape(slug), page.style);
        writeln!(page, "{number}{name} ({})", finding_state(first));
        let visible = page.visible_rows(sentences.len(), SENTENCES);
        sentences[..visible].iter().for_each(|sentence| page.item(INDENT, &escape(sentence)));
        if visible < sentences.len() {
            page.item(INDENT, &format!("and {} more", sentences.len() - visible));
        }
        for remedy in findings.iter().take(visible).filter_map(|finding| finding.remedy.as_deref()) {
            if !said.contains(&remedy) {
                said.push(remedy);
                page.item(INDENT, &format!("fix: {}", escape(remedy)));
            }
        }
    }
}

fn write_overview(cluster: &ClusterReport, activity: &Activity, page: &mut Page) {
    let notes = list_sentences(&list_notes(cluster));
    let visible = page.visible_rows(notes.len(), NOTES);
    let lines = overview::list_lines(cluster, activity);
    if !lines.is_empty() || !notes.is_empty() {
        page.heading("What stands out");
    }
    notes[..visible].iter().for_each(|note| page.fact("note", note));
    page.more_rows(notes.len() - visible, "notes");
    lines.iter().for_each(|(name, text)| page.fact(name, text));
}

/// One sentence for each reason. Not yet escaped.
pub(super) fn list_unread(activity: &Activity) -> Vec<String> {
    let mut by_reason = BTreeMap::<&str, (Vec<&str>, Vec<&str>)>::new();
    for unread in &activity.unread {
        let (topics, members) = by_reason.entry(&unread.why).or_default();
        topics.extend(Some(unread.topic.label()).filter(|topic| !topics.contains(topic)));
        members.extend(unread.member.as_deref().filter(|member| !members.contains(member)));
    }
    let describe = |(why, (topics, members)): (&str, (Vec<&str>, Vec<&str>))| {
        let members = if members.is_empty() { String::new() } else { format!(" of {}", members.join(", ")) };
        format!("{}{members}: {why}", topics.join(", "))
    };
    by_reason.into_iter().map(describe).collect()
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
        log_history::write_history(history, &[], page);
    }
}

/// The exit code is that of a check, so the findings that are no cause are named too.
fn write_last_line(cluster: &ClusterReport, diagnosis: &DiagnosisReport, page: &mut Page) {
    let is_other = |finding: &&FindingReport| {
        finding.status == Status::Fail
            && finding.severity >= Some(Severity::Warning)
            && !diagnosis.causes.iter().any(|slug| slug == finding.check)
    };
    let others: Vec<&FindingReport> = cluster.sort_findings().into_iter().filter(is_other).collect();
    let mut names: Vec<&str> = others.iter().map(|finding| finding.check).collect();
    names.dedup();
    let mut text = match diagnosis.causes.len() {
        0 => "no likely cause".to_owned(),
        causes => format_count(causes, "likely cause"),
    };
    if !names.is_empty() {
        let visible = page.visible_rows(names.len(), 2);
        let more = if visible < names.len() {
            format!(" and {} more", names.len() - visible)
        } else {
            String::new()
        };
        text += &format!("; check also reports {}{more}", names[..visible].join(", "));
    }
    if !page.style.verbose {
        text += " (-v shows tables and timeline)";
    }
    writeln!(page);
    page.paragraph(&cluster.describe_verdicts());
    page.hanging(&cluster.verdict.to_uppercase(), super::layout::choose_color(cluster.worst), &text);
}
