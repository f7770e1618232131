//! The page of a diagnosis.

use super::cluster::{draw_commands, draw_members};
use super::{draw_badge, draw_document, lanes};
use crate::facts::history::History;
use crate::render::diagnosis::{self, overview, tables};
use crate::render::layout::describe_quorum;
use crate::render::log_history::{Clock, describe_election, describe_event};
use crate::render::{escape, finding_state};
use crate::report::{CheckReport, ClusterReport, DiagnosisReport};
use maud::{Markup, html};

const MESSAGES: usize = 30;

pub(super) fn draw_diagnoses(report: &CheckReport) -> String {
    let body = html! {
        header { h1 { "quorate diagnose" } }
        main {
            @for cluster in &report.clusters {
                @if let Some(diagnosis) = &cluster.diagnosis { (draw_diagnosis(cluster, diagnosis)) }
            }
        }
    };
    let names: Vec<String> = report.clusters.iter().map(|cluster| escape(&cluster.name)).collect();
    draw_document(&format!("quorate diagnose: {}", names.join(", ")), &body)
}

fn draw_diagnosis(cluster: &ClusterReport, diagnosis: &DiagnosisReport) -> Markup {
    let activity = &diagnosis.activity;
    let unread = diagnosis::list_unread(activity);
    html! {
        h2 { (escape(&cluster.name)) " " (draw_badge(cluster.quorum.state.name())) }
        p.soft { (cluster.backend) " · " (diagnosis::describe_times(activity)) " · " (escape(&describe_quorum(&cluster.quorum))) }
        h3 { "Likely causes" }
        @if diagnosis.causes.is_empty() { p.soft { (diagnosis::explain_no_cause(activity)) } }
        @for slug in &diagnosis.causes { (draw_cause(cluster, slug)) }
        (lanes::draw_lanes(cluster, activity))
        h3 { "What stands out" }
        table.lines { tbody {
            @for note in diagnosis::list_sentences(&diagnosis::list_notes(cluster)) { tr { th { "note" } td { (escape(&note)) } } }
            @for (name, text) in overview::list_lines(cluster, activity) { tr { th { (name) } td { (escape(&text)) } } }
        } }
        @if !unread.is_empty() { h3 { "Not read" } }
        @for line in &unread { p { (draw_commands(line)) } }
        @if !cluster.members.is_empty() { h3 { "Members" } (draw_members(cluster)) }
        @for table in tables::list_tables(activity) {
            h3 { (table.title) }
            div.scroll { table {
                thead { tr { @for name in &table.header { th { (name.to_lowercase()) } } } }
                tbody { @for row in &table.rows { tr { @for cell in row { td { (escape(cell)) } } } } }
            } }
        }
        @if let Some(history) = &activity.history { (draw_history(history)) }
    }
}

fn draw_cause(cluster: &ClusterReport, slug: &str) -> Markup {
    let findings = diagnosis::list_cause(cluster, slug);
    let state = findings.first().map_or("unknown", |first| finding_state(first));
    let mut remedies: Vec<&str> = findings.iter().filter_map(|finding| finding.remedy.as_deref()).collect();
    remedies.dedup();
    html! {
        article class=(state) {
            h4 { (draw_badge(state)) " " (escape(slug)) }
            @for sentence in diagnosis::list_sentences(&findings) { p { (escape(&sentence)) } }
            @for remedy in remedies { p { b { "Fix: " } (draw_commands(remedy)) } }
        }
    }
}

fn draw_history(history: &History) -> Markup {
    let clock = Clock::new(history);
    let mut rows: Vec<_> =
        history.events.iter().map(|event| (event.time, describe_event(event, clock))).collect();
    rows.extend(history.elections.iter().map(|election| (election.time, describe_election(election))));
    rows.sort_by_key(|(time, _)| *time);
    let messages: Vec<_> = history.messages.iter().filter(|group| !group.routine).take(MESSAGES).collect();
    html! {
        @if !messages.is_empty() {
            h3 { "Warnings and errors" }
            table.lines { tbody { @for group in messages {
                tr {
                    th { (group.count) " on " (escape(&Vec::from_iter(group.members.keys().cloned()).join(", "))) }
                    td { code { (escape(&group.example)) } }
                }
            } } }
        }
        @if !rows.is_empty() {
            h3 { "Timeline (UTC)" }
            table.lines { tbody { @for (time, text) in rows { tr { th { (clock.format(time)) } td { (escape(&text)) } } } } }
        }
    }
}
