//! The history of chosen keys, and their restore, for people.

use super::Page;
use super::text::escape;
use crate::facts::BackendKind;
use crate::format::keys::KeyEventKind;
use crate::maintain::keys::KeyAction;
use crate::report::keys::{HistoryEvent, HistoryReport, KeyPosition, RestoreReport};
use crate::spool::SpoolError;
use crate::value::{format_count, format_rfc3339};
use std::collections::BTreeMap;

/// The number of keys shown for one action in a preview, and for one request in a history on a terminal.
const VISIBLE_KEYS: usize = 10;

fn name_position(backend: BackendKind, at: &KeyPosition) -> String {
    let time = at.time.map(|time| format!(" ({})", format_rfc3339(time))).unwrap_or_default();
    format!("{} {}{time}", backend.profile().words.position, at.position)
}

pub fn write_history(report: &HistoryReport, page: &mut Page) {
    let older = if report.has_older { "; --from-time goes further back" } else { "" };
    page.field("from", &format!("{}{older}", name_position(report.backend, &report.from)));
    page.field("to", &name_position(report.backend, &report.to));
    let is_one_request =
        |one: &HistoryEvent, next: &HistoryEvent| (one.change, &one.before) == (next.change, &next.before);
    let mut rows = Vec::new();
    for request in report.events.chunk_by(is_one_request) {
        let shown = if page.style.width.is_some() {
            page.visible_rows(request.len(), VISIBLE_KEYS)
        } else {
            request.len()
        };
        rows.extend(request[..shown].iter().map(describe_event));
        if shown < request.len() {
            let more = format!("and {} more (-v shows all)", request.len() - shown);
            rows.push(vec![String::new(), String::new(), String::new(), more]);
        }
    }
    page.table(&["TIME", "BEFORE", "CHANGE", "KEY"], &rows, &["KEY"]);
    writeln!(page);
    if report.events.iter().any(|event| !event.exact) {
        page.paragraph("* Found by comparing two snapshots. The time is that of the later one.");
    }
    page.paragraph(match rows.is_empty() {
        true => "None of these keys exists in this history.",
        false => "For the moment before a change, give its BEFORE to --to-revision.",
    });
}

fn describe_event(event: &HistoryEvent) -> Vec<String> {
    let change = match event.change {
        KeyEventKind::Present => "present",
        KeyEventKind::Created => "created",
        KeyEventKind::Changed => "changed",
        KeyEventKind::Terminating => "terminating",
        KeyEventKind::Deleted => "deleted",
    };
    vec![
        event.at.time.map_or_else(|| "-".to_owned(), format_rfc3339),
        event.before.clone().unwrap_or_else(|| "-".to_owned()),
        format!("{change}{}", if event.exact { "" } else { "*" }),
        escape(&event.name.key),
    ]
}

pub fn write_preview(
    report: &RestoreReport,
    offers_overwrite: bool,
    page: &mut Page,
) -> Result<(), SpoolError> {
    page.field("cluster", &report.cluster);
    for moment in &report.moments {
        page.field("backup", &format!("{} at {}", report.backup, name_position(moment.backend, &moment.at)));
        moment.deletions.iter().for_each(|deletion| page.field("", deletion));
    }
    writeln!(page);
    for (action, count) in report.counts.iter().filter(|(_, count)| **count > 0) {
        write_action(report, *action, *count, page)?;
    }
    if offers_overwrite && report.counts[&KeyAction::Exists] > 0 {
        page.item("- ", "--overwrite also replaces the keys that exist with other content.");
    }
    super::upkeep::write_notes(&report.progress, page);
    writeln!(page);
    Ok(())
}

fn write_action(
    report: &RestoreReport,
    action: KeyAction,
    count: usize,
    page: &mut Page,
) -> Result<(), SpoolError> {
    let (label, what, limit) = match action {
        KeyAction::Create => ("create", "", VISIBLE_KEYS),
        KeyAction::Overwrite => ("overwrite", "; the present values are saved first", VISIBLE_KEYS),
        KeyAction::Exists => ("exists", ", not replaced", VISIBLE_KEYS),
        KeyAction::Same => ("same", " already as in the backup", 0),
        KeyAction::LeftOut => ("left out", "", 0),
        KeyAction::Lost => ("LOST", " that cannot come back", usize::MAX),
    };
    page.field(label, &format!("{}{what}", format_count(count, "key")));
    let shown = page.visible_rows(count, limit);
    let mut reasons: BTreeMap<String, usize> = BTreeMap::new();
    let keys = report.keys.iter().filter(|key| key.as_ref().map_or(true, |key| key.action == action));
    for key in keys.take(if shown > 0 { shown } else { count }) {
        let key = key?;
        if shown > 0 {
            let reason = key.reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
            page.item("  ", &escape(&format!("{}{reason}", key.name.key)));
        } else if let Some(reason) = key.reason {
            *reasons.entry(reason).or_default() += 1;
        }
    }
    if shown > 0 {
        page.more_rows(count - shown, "keys");
    }
    reasons.iter().for_each(|(reason, count)| page.item("  ", &escape(&format!("{reason}: {count}"))));
    Ok(())
}

/// `rollback` is the command that takes it back, if one can.
pub fn write_result(report: &RestoreReport, rollback: Option<&str>, page: &mut Page) {
    if report.progress.run.is_none() {
        return page.paragraph(if report.progress.steps.is_empty() {
            "Nothing to write."
        } else {
            "Nothing was changed."
        });
    }
    let skipped =
        if report.skipped > 0 { format!(", and skipped {}", report.skipped) } else { String::new() };
    page.paragraph(&escape(&format!(
        "Restored {} in {}{skipped}.",
        format_count(report.written, "key"),
        report.cluster
    )));
    if let lost @ 1.. = report.counts[&KeyAction::Lost] {
        page.paragraph(&format!("{} did not come back: see LOST above.", format_count(lost, "object")));
    }
    report
        .values_file
        .iter()
        .for_each(|file| page.paragraph(&escape(&format!("The values are also in {file}"))));
    rollback.iter().for_each(|command| page.paragraph(&escape(&format!("To take it back: {command}"))));
}
