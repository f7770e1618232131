//! A drill as one page that needs nothing else: no script, no file, no network. maud escapes markup, and `escape` control
//! characters.

use super::timeline::draw_timeline;
use super::{describe_servers, format_duration, recovery_times};
use crate::drill::evidence::DrillRecord;
use crate::drill::readiness;
use crate::drill::report::{DrillVerdict, Expectation, ExpectationResult};
use crate::drill::scenarios::find_scenario;
use crate::render::{Page, escape};
use crate::value::format_bytes;
use maud::{DOCTYPE, Html, html};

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

const LEGEND: [(&str, &str); 5] = [
    ("good", "acknowledged writes per second"),
    ("bad", "failed writes; dashed: an event"),
    ("human", "finding the fault and planning"),
    ("work", "the fault and the repair"),
    ("around", "setting up and judging the drill"),
];

pub(super) fn write_html(record: &DrillRecord, page: &mut Page) {
    let report = &record.report;
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { "Drill " (escape(&report.scenario)) ": " (report.verdict.name()) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                (draw_heading(record))
                (draw_numbers(record))
                @if report.scenario != readiness::SCENARIO.slug {
                    h2 { "Timeline" }
                    div.scroll { (draw_timeline(report)) }
                    (draw_legend(record))
                }
                h2 { "Expectations" }
                table { @for expectation in &report.expectations { (draw_expectation(expectation)) } }
                @for note in &report.notes { p { (escape(note)) } }
                (draw_wrong_keys(record))
                (draw_recoveries(record))
                (draw_evidence(record))
            }
        }
    };
    writeln!(page, "{}", document.into_string());
}

fn draw_heading(record: &DrillRecord) -> Html {
    let report = &record.report;
    html! {
        h1 { (escape(&report.scenario)) " " span class=(report.verdict.name()) { (verdict_text(report.verdict)) } }
        div.soft {
            (escape(&report.id)) " · began " (escape(&report.began_at)) " · " (escape(&describe_servers(record)))
            " · quorate " (escape(&report.quorate))
        }
        @if let Some(scenario) = find_scenario(&report.scenario) { p { (escape(scenario.about)) } }
        p style="overflow-wrap:anywhere" {
            @for (at, (name, text)) in super::list_audit_facts(record).iter().enumerate() {
                @if at > 0 { br; }
                b { (name) ":" } " " (escape(text))
            }
        }
    }
}

fn draw_legend(record: &DrillRecord) -> Html {
    html! {
        ul.legend.soft {
            @for (color, meaning) in LEGEND { li { i style={ "background: var(--" (color) ")" } {} (meaning) } }
        }
        @if record.report.writes.is_some() {
            p.soft {
                "A client writes during the whole drill. "
                b { "Lost" } ": acknowledged, and missing at the end. "
                b { "Reappeared" } ": an old value is back. "
                b { "Unclear" } ": the client got no answer, so both results are right."
            }
        }
    }
}

fn verdict_text(verdict: DrillVerdict) -> &'static str {
    match verdict {
        DrillVerdict::Pass => "passed",
        DrillVerdict::Fail => "failed",
        DrillVerdict::Invalid => "no result",
    }
}

fn draw_numbers(record: &DrillRecord) -> Html {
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
    html! {
        div.numbers { @for (name, value) in &pairs { div { b { (escape(value)) } span.soft { (escape(name)) } } } }
    }
}

fn draw_expectation(expectation: &Expectation) -> Html {
    let (class, word) = match expectation.held {
        ExpectationResult::Yes => ("pass", "holds"),
        ExpectationResult::No => ("fail", "failed"),
        ExpectationResult::Unseen => ("invalid", "not checked"),
    };
    html! {
        tr {
            td class=(class) { (word) }
            td { (escape(&expectation.what)) }
            td.soft { (escape(&super::describe_result(expectation))) }
        }
    }
}

fn draw_wrong_keys(record: &DrillRecord) -> Html {
    let sentences: Vec<&String> = record.report.writes.iter().flat_map(|writes| &writes.wrong).collect();
    html! {
        @if !sentences.is_empty() {
            h2 { "Keys with wrong values" }
            ul { @for sentence in sentences { li { (escape(sentence)) } } }
        }
    }
}

fn draw_recoveries(record: &DrillRecord) -> Html {
    html! {
        @for recovery in &record.report.recoveries {
            @let new_cluster = recovery.new_cluster.as_deref().unwrap_or("–");
            h2 { "Recovery " (escape(&recovery.run_id)) }
            table {
                tr { th { "expected data loss" } td { (escape(&recovery.loss)) } }
                tr { th { "data from" } td { (escape(&recovery.seed)) } }
                tr { th { "steps" } td { (recovery.steps_done) " of " (recovery.steps) " done" } }
                tr { th { "cluster" } td { (escape(&recovery.old_cluster)) " became " (escape(new_cluster)) } }
                tr { th { "stopped" } td { (escape(recovery.stopped.as_deref().unwrap_or("–"))) } }
            }
        }
    }
}

fn draw_evidence(record: &DrillRecord) -> Html {
    let machine = &record.report.machine;
    html! {
        h2 { "Evidence" }
        p.soft {
            (escape(&machine.host)) ": " (escape(&machine.system)) ", " (machine.processors) " processors, "
            (format_bytes(machine.memory_bytes)) "; the drill took " (format_duration(record.report.duration_ms)) "."
        }
        @if !record.files.is_empty() {
            p.soft { "SHA-256 of the previous record: " (escape(&record.follows)) }
            table {
                @for file in &record.files {
                    tr { td { (escape(&file.path)) } td { (format_bytes(file.bytes)) } td.hash { (escape(&file.sha256)) } }
                }
            }
        }
    }
}
