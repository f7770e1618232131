//! The report of `snapshot diff`.

use super::{Page, escape, write_difference};
use crate::snapshot::{DifferentKey, KeyDifferenceKind};
use crate::snapshot_diff::{ComparedData, DiffReport, DiffVerdict, SinceReport};
use crate::value::format_count;

pub fn write_snapshot_diff(report: &DiffReport, page: &mut Page) {
    let keys = |side: &ComparedData| {
        side.keys.map_or_else(String::new, |keys| format!(", {}", format_count(keys, "key")))
    };
    for (name, side) in [("A", &report.a), ("B", &report.b)] {
        page.field(name, &format!("{}  revision {}{}", side.name, side.position, keys(side)));
        if let Some(rebuilt) = &side.rebuilt {
            page.field("", &rebuilt.distance);
        }
    }
    let verdict = match report.verdict {
        DiffVerdict::Equal => "EQUAL".to_owned(),
        DiffVerdict::Incomparable => "CANNOT BE COMPARED".to_owned(),
        DiffVerdict::Different => match &report.keys {
            Some(d) => format!(
                "DIFFERENT: {} only in A, {} only in B, {} changed",
                format_count(d.only_in_a, "key"),
                d.only_in_b,
                d.changed
            ),
            None => "DIFFERENT".to_owned(),
        },
    };
    let verdict = match report.since.as_ref().and_then(summarize_changes) {
        Some(since) => format!("{verdict}: {since}"),
        None => verdict,
    };
    page.field("result", &verdict);
    if report.since.is_some() {
        page.field("", "Keys that are only in the cluster are not compared.");
    }
    if !report.besides.is_empty() {
        page.field("besides", &format!("{} differ", report.besides.join(", ")));
    }
    for member in &report.members {
        page.field(&member.member, &member.detail);
    }
    if let Some(keys) = report.keys.as_ref().filter(|keys| !keys.is_empty()) {
        write_difference(keys, page);
    }
    report.since.iter().for_each(|since| write_changes(since, page));
}

/// A clause; `None` if all keys are known to be as they were.
fn summarize_changes(since: &SinceReport) -> Option<String> {
    match since.has_changes() {
        true => Some(format!(
            "since then {} deleted, {} changed",
            format_count(since.deleted, "key"),
            since.changed
        )),
        false => since.unknown.as_ref().map(|_| "later changes are unknown".to_owned()),
    }
}

fn write_changes(since: &SinceReport, page: &mut Page) {
    since.unknown.iter().for_each(|why| page.field("unknown", why));
    if !since.has_changes() {
        return;
    }
    let rows = since.prefixes.iter().map(|(name, counts)| {
        let name = if name.is_empty() { "(no prefix)".to_owned() } else { escape(name) };
        vec![name, counts.only_in_a.to_string(), counts.changed.to_string()]
    });
    page.table(&["PREFIX", "DELETED", "CHANGED"], &rows.collect::<Vec<_>>(), &["PREFIX"]);
    writeln!(page);
    for DifferentKey { key, side } in &since.examples {
        page.field(if *side == KeyDifferenceKind::Changed { "changed" } else { "deleted" }, key);
    }
    page.paragraph("`snapshot get` shows the old values, and `snapshot restore` writes them back.");
}
