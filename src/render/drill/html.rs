//! A drill as one page that needs nothing else: no script, no file, no network.

use super::timeline::{draw_timeline, escape_html};
use super::{describe_servers, format_duration, recovery_times};
use crate::drill::evidence::DrillRecord;
use crate::drill::readiness;
use crate::drill::report::{DrillVerdict, Expectation, ExpectationResult};
use crate::drill::scenarios::find_scenario;
use crate::render::Page;
use crate::value::format_bytes;

const STYLE: &str = "
:root { --ink: #1b1f24; --soft: #5b6470; --line: #d8dde3; --paper: #ffffff; --good: #1a7f4b; --bad: #c0392b; \
--open: #9a6700; --work: #2f6fb3; --human: #b58a2a; --around: #a7b0ba; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e9ed; --soft: #9aa4af; --line: #343b43; --paper: #15191e; \
--good: #4fbf87; --bad: #ef7466; --open: #e0b04a; --work: #5b9be0; --human: #d3ac55; --around: #5d6670; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 1020px; padding: 24px; color: var(--ink); background: var(--paper); \
font: 15px/1.45 system-ui, sans-serif; }
h1 { font-size: 24px; margin: 0 0 4px; } h2 { font-size: 17px; margin: 28px 0 8px; }
.soft { color: var(--soft); } .pass { color: var(--good); } .fail { color: var(--bad); } .invalid { color: var(--open); }
.numbers { display: flex; flex-wrap: wrap; gap: 28px; margin: 18px 0; }
.numbers b { display: block; font-size: 22px; font-variant-numeric: tabular-nums; }
table { border-collapse: collapse; width: 100%; } td, th { text-align: left; vertical-align: top; padding: 4px 10px 4px 0; \
border-bottom: 1px solid var(--line); } td.hash { font: 12px/1.6 ui-monospace, monospace; word-break: break-all; }
.legend { display: flex; flex-wrap: wrap; gap: 4px 20px; list-style: none; padding: 0; font-size: 13px; }
.legend i { display: inline-block; width: 11px; height: 11px; margin-right: 6px; border-radius: 2px; }
.scroll { overflow-x: auto; } svg { min-width: 720px; width: 100%; height: auto; font: 12px system-ui, sans-serif; }
svg text { fill: var(--soft); } svg .name, svg .peak { text-anchor: end; } svg .name { fill: var(--ink); }
svg .tick { text-anchor: middle; font-size: 11px; } svg .took, svg .peak { font-size: 11px; }
svg .grid { stroke: var(--line); stroke-width: 1; } svg .ack { fill: var(--good); } svg .failed { fill: var(--bad); }
svg .work { fill: var(--work); } svg .human { fill: var(--human); } svg .around { fill: var(--around); }
svg line.moment { stroke: var(--bad); stroke-width: 1; stroke-dasharray: 3 3; } svg text.moment { fill: var(--bad); }
";

pub(super) fn write_html(record: &DrillRecord, page: &mut Page) {
    let report = &record.report;
    let verdict = report.verdict.name();
    writeln!(page, "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">");
    writeln!(page, "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">");
    writeln!(
        page,
        "<title>Drill {}: {verdict}</title>\n<style>{STYLE}</style>\n</head>\n<body>",
        escape_html(&report.scenario)
    );
    writeln!(
        page,
        "<h1>{} <span class=\"{verdict}\">{}</span></h1>",
        escape_html(&report.scenario),
        verdict_text(report.verdict)
    );
    writeln!(
        page,
        "<div class=\"soft\">{} · began {} · {} · quorate {}</div>",
        escape_html(&report.id),
        escape_html(&report.began_at),
        escape_html(&describe_servers(record)),
        escape_html(&report.quorate)
    );
    if let Some(scenario) = find_scenario(&report.scenario) {
        writeln!(page, "<p>{}</p>", escape_html(scenario.about));
    }
    let facts = super::list_audit_facts(record)
        .into_iter()
        .map(|(name, text)| format!("<b>{name}:</b> {}", escape_html(&text)));
    writeln!(page, "<p style=\"overflow-wrap:anywhere\">{}</p>", facts.collect::<Vec<_>>().join("<br>"));
    write_numbers(record, page);
    if report.scenario != readiness::SCENARIO.slug {
        writeln!(page, "<h2>Timeline</h2>\n<div class=\"scroll\">{}</div>", draw_timeline(report));
        write_legend(record, page);
    }
    writeln!(page, "<h2>Expectations</h2>\n<table>");
    for expectation in &report.expectations {
        write_expectation(expectation, page);
    }
    writeln!(page, "</table>");
    for note in &report.notes {
        writeln!(page, "<p>{}</p>", escape_html(note));
    }
    write_wrong_keys(record, page);
    write_recoveries(record, page);
    write_evidence(record, page);
    writeln!(page, "</body>\n</html>");
}

fn write_legend(record: &DrillRecord, page: &mut Page) {
    writeln!(page, "<ul class=\"legend soft\">");
    for (color, meaning) in [
        ("good", "acknowledged writes per second"),
        ("bad", "failed writes; dashed: an event"),
        ("human", "finding the fault and planning"),
        ("work", "the fault and the repair"),
        ("around", "setting up and judging the drill"),
    ] {
        writeln!(page, "<li><i style=\"background: var(--{color})\"></i>{meaning}</li>");
    }
    writeln!(page, "</ul>");
    if record.report.writes.is_some() {
        writeln!(
            page,
            "<p class=\"soft\">A client writes during the whole drill. <b>Lost</b>: acknowledged, and missing at the end. \
             <b>Reappeared</b>: an old value is back. <b>Unclear</b>: the client got no answer, so both results are right.</p>"
        );
    }
}

fn verdict_text(verdict: DrillVerdict) -> &'static str {
    match verdict {
        DrillVerdict::Pass => "passed",
        DrillVerdict::Fail => "failed",
        DrillVerdict::Invalid => "no result",
    }
}

fn write_numbers(record: &DrillRecord, page: &mut Page) {
    let report = &record.report;
    let mut pairs: Vec<(String, String)> =
        recovery_times(record).into_iter().map(|(name, time)| (name.to_owned(), time)).collect();
    if let Some(writes) = &report.writes {
        pairs.push(("acknowledged writes".into(), writes.acknowledged.to_string()));
        pairs.push(("lost".into(), writes.lost.to_string()));
        pairs.push(("reappeared".into(), writes.resurrected.to_string()));
        pairs.push(("unclear".into(), writes.in_doubt.to_string()));
    }
    let measures = report.measures.iter().map(|m| (m.what.clone(), format!("{} {}", m.value, m.unit)));
    pairs.extend(measures);
    writeln!(page, "<div class=\"numbers\">");
    for (name, value) in pairs {
        writeln!(
            page,
            "<div><b>{}</b><span class=\"soft\">{}</span></div>",
            escape_html(&value),
            escape_html(&name)
        );
    }
    writeln!(page, "</div>");
}

fn write_expectation(expectation: &Expectation, page: &mut Page) {
    let (class, word) = match expectation.held {
        ExpectationResult::Yes => ("pass", "holds"),
        ExpectationResult::No => ("fail", "failed"),
        ExpectationResult::Unseen => ("invalid", "not checked"),
    };
    writeln!(
        page,
        "<tr><td class=\"{class}\">{word}</td><td>{}</td><td class=\"soft\">{}</td></tr>",
        escape_html(&expectation.what),
        escape_html(&super::describe_result(expectation))
    )
}

fn write_wrong_keys(record: &DrillRecord, page: &mut Page) {
    let sentences: Vec<&String> = record.report.writes.iter().flat_map(|writes| &writes.wrong).collect();
    if sentences.is_empty() {
        return;
    }
    writeln!(page, "<h2>Keys with wrong values</h2>\n<ul>");
    for sentence in sentences {
        writeln!(page, "<li>{}</li>", escape_html(sentence));
    }
    writeln!(page, "</ul>");
}

fn write_recoveries(record: &DrillRecord, page: &mut Page) {
    for recovery in &record.report.recoveries {
        writeln!(page, "<h2>Recovery {}</h2>\n<table>", escape_html(&recovery.run_id));
        let steps = format!("{} of {} done", recovery.steps_done, recovery.steps);
        let clusters =
            format!("{} became {}", recovery.old_cluster, recovery.new_cluster.as_deref().unwrap_or("–"));
        let stopped = recovery.stopped.as_deref().unwrap_or("–");
        let rows = [
            ("expected data loss", recovery.loss.as_str()),
            ("data from", recovery.seed.as_str()),
            ("steps", steps.as_str()),
            ("cluster", clusters.as_str()),
            ("stopped", stopped),
        ];
        for (name, value) in rows {
            writeln!(page, "<tr><th>{name}</th><td>{}</td></tr>", escape_html(value));
        }
        writeln!(page, "</table>");
    }
}

fn write_evidence(record: &DrillRecord, page: &mut Page) {
    let machine = &record.report.machine;
    writeln!(
        page,
        "<h2>Evidence</h2>\n<p class=\"soft\">{}: {}, {} processors, {}; the drill took {}.</p>",
        escape_html(&machine.host),
        escape_html(&machine.system),
        machine.processors,
        format_bytes(machine.memory_bytes),
        format_duration(record.report.duration_ms)
    );
    if record.files.is_empty() {
        return;
    }
    writeln!(
        page,
        "<p class=\"soft\">SHA-256 of the previous record: {}</p>\n<table>",
        escape_html(&record.follows)
    );
    for file in &record.files {
        writeln!(
            page,
            "<tr><td>{}</td><td>{}</td><td class=\"hash\">{}</td></tr>",
            escape_html(&file.path),
            format_bytes(file.bytes),
            escape_html(&file.sha256)
        );
    }
    writeln!(page, "</table>");
}
