//! Drills, for people and for machines.

mod html;
mod markdown;
mod timeline;
mod table;

use super::Page;
use crate::drill::evidence::DrillRecord;
use crate::drill::report::{DrillIsolation, Expectation};
use crate::value::format_count;
use jiff::Timestamp;
use std::time::Duration;

/// One output format of a drill.
pub struct DrillFormat {
    /// The format's name after `-o`.
    pub name: &'static str,
    /// What it is for, in a few words.
    pub about: &'static str,
    pub write: fn(&DrillRecord, &mut Page),
}

/// Every output format of a drill.
pub const FORMATS: &[DrillFormat] = &[
    DrillFormat { name: "table", about: "for people", write: table::write_table },
    DrillFormat {
        name: "json",
        about: "for scripts, as in `quorate schema drill`",
        write: write_record_json,
    },
    DrillFormat { name: "markdown", about: "for a ticket or an audit", write: markdown::write_markdown },
    DrillFormat { name: "html", about: "a page with a timeline", write: html::write_html },
];

/// The format with this name.
pub fn find_format(name: &str) -> Option<&'static DrillFormat> {
    FORMATS.iter().find(|format| format.name == name)
}

fn write_record_json(record: &DrillRecord, page: &mut Page) {
    page.json(record);
}

/// `12.3 s`; milliseconds below one second.
fn format_duration(ms: u64) -> String {
    if ms < 1000 { format!("{ms} ms") } else { format!("{:.1} s", ms as f64 / 1000.0) }
}

/// The times that people ask for, with their names.
fn recovery_times(record: &DrillRecord) -> Vec<(&'static str, String)> {
    let times = &record.report.times;
    let named = [
        ("quorum loss detected after", times.detected_ms),
        ("writes possible after", times.service_ms),
        ("all members serving after", times.whole_ms),
    ];
    named.into_iter().filter_map(|(name, ms)| Some((name, format_duration(ms?)))).collect()
}

/// What an audit asks for, with its names. Not yet escaped.
fn list_audit_facts(record: &DrillRecord) -> Vec<(&'static str, String)> {
    let report = &record.report;
    let cluster = report.cluster.as_ref().map(|cluster| match &cluster.id {
        Some(id) => format!("{} ({id})", cluster.name),
        None => cluster.name.clone(),
    });
    let operator = report
        .operator
        .as_ref()
        .map(|name| format!("{name}{}", if report.by_hand { ", who recovered by hand" } else { "" }));
    let backup = report.backup.as_ref();
    let facts = [
        ("cluster", cluster),
        ("operator", operator),
        ("note", report.note.clone()),
        ("backup", backup.map(|backup| backup.name.clone())),
        ("sha256", backup.and_then(|backup| backup.sha256.clone())),
        (
            "recovery time",
            report.times.service_ms.map(|ms| format!("{} until clients could write", format_duration(ms))),
        ),
        ("recovery point", describe_recovery_point(record)),
    ];
    facts.into_iter().filter_map(|(name, text)| Some((name, text?))).collect()
}

fn describe_recovery_point(record: &DrillRecord) -> Option<String> {
    let report = &record.report;
    let Some(backup) = &report.backup else {
        let lost = report.writes.as_ref().filter(|_| report.times.service_ms.is_some())?.lost;
        return Some(format!("{} lost", format_count(lost, "acknowledged write")));
    };
    let Some(moment) = &backup.moment else {
        return Some("not known: the backup has no manifest".to_owned());
    };
    let age = report.began_at.parse::<Timestamp>().ok()?.duration_since(moment.parse().ok()?).as_secs();
    Some(format!(
        "{moment}, {} before the drill",
        humantime::format_duration(Duration::from_secs(age.max(0).unsigned_abs()))
    ))
}

fn describe_result(expectation: &Expectation) -> String {
    match &expectation.fix {
        Some(fix) => format!("{}. Fix: {fix}", expectation.found),
        None => expectation.found.clone(),
    }
}

/// `3 × etcd 3.6.16 with TLS`.
fn describe_servers(record: &DrillRecord) -> String {
    let report = &record.report;
    let tls = if report.tls { " with TLS" } else { "" };
    let isolation = match report.isolation {
        Some(DrillIsolation::NetworkNamespace | DrillIsolation::UserNamespace) => ", no route out",
        Some(DrillIsolation::None) => ", NOT ISOLATED",
        None => "",
    };
    format!("{} × {} {}{tls}{isolation}", report.nodes, report.backend, report.server_version)
}
