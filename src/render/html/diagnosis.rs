//! The page of a diagnosis.

use super::cluster::{draw_commands, draw_members};
use super::{draw_badge, draw_document, lanes};
use crate::facts::activity::Upkeep;
use crate::facts::history::History;
use crate::render::diagnosis::answer::{Block, Present, describe_harms, list_blocks, list_risks};
use crate::render::diagnosis::{self, overview, tables};
use crate::render::escape;
use crate::render::layout::describe_quorum;
use crate::render::log_history::{Clock, list_timeline};
use crate::report::{CheckReport, ClusterReport, DiagnosisReport};
use maud::{Html, html};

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

fn draw_diagnosis(cluster: &ClusterReport, diagnosis: &DiagnosisReport) -> Html {
    let activity = &diagnosis.activity;
    let unread = diagnosis::list_unread(activity, |_| true);
    let (answer, present) = (&diagnosis.answer, Present::Now(activity.began_at));
    html! {
        h2 { (escape(&cluster.name)) " " (draw_badge(cluster.quorum.state.name())) }
        p.soft { (cluster.backend) " · " (diagnosis::describe_times(activity)) " · " (escape(&describe_quorum(&cluster.quorum))) }
        @if answer.harms.is_empty() { p { (diagnosis::explain_no_harm(cluster, diagnosis)) } }
        @else { p { (escape(&describe_harms(answer, usize::MAX))) } }
        @for block in list_blocks(answer, present) { (draw_block(&block, "warning")) }
        @if !answer.ruled_out.is_empty() { p { b { "Ruled out: " } (escape(&answer.ruled_out.join(", "))) } }
        @for block in list_risks(answer, present) { (draw_block(&block, "info")) }
        (lanes::draw_lanes(cluster, activity))
        h3 { "What stands out" }
        table.lines { tbody {
            @for note in diagnosis::list_sentences(&diagnosis::list_notes(cluster, diagnosis)) { tr { th { "note" } td { (escape(&note)) } } }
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
        @if let Some(history) = &activity.history { (draw_history(history, &activity.upkeep)) }
    }
}

fn draw_block(block: &Block<'_>, class: &str) -> Html {
    html! {
        article class=(class) {
            h4 { (block.label) ": " (escape(&block.title)) }
            @if !block.sentences.is_empty() { p { (escape(&block.sentences.join(" "))) } }
            @for (label, text) in &block.advice { p { b { (label) ": " } (draw_commands(text)) } }
        }
    }
}

fn draw_history(history: &History, upkeep: &[Upkeep]) -> Html {
    let (clock, rows) = (Clock::new(history), list_timeline(history, upkeep, true));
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
