//! One cluster in full.

use super::fleet::{
    draw_backup_age, draw_recovery_point, draw_verdict, format_margin, format_query, list_words,
};
use super::{ClusterView, StatusPage, draw_badge, plot};
use crate::checks::{ClusterVerdict, Concern};
use crate::finding::Status;
use crate::render::finding_state;
use crate::render::layout::member_label;
use crate::render::table::format_bounds;
use crate::render::text::escape;
use crate::report::{ClusterReport, FindingReport, MemberReport};
use crate::value::format_count;
use maud::{Html, html};

pub(super) fn draw_cluster(page: &StatusPage<'_>, cluster: &ClusterView<'_>, number: usize) -> Html {
    let report = cluster.report;
    let quorum = &report.quorum;
    let drill =
        report.last_drill.as_ref().and_then(|drill| Some((drill.began_at.parse().ok()?, drill.passed)));
    html! {
        section id={ "cluster-" (number) } data-words=(list_words(page, cluster)) .old[page.is_old(cluster)] {
            @let state = page.find_quorum_state(cluster).name();
            h2 { (escape(&report.name)) @if !report.is_of_file() { " " span class={ "badge " (state) } { "quorum " (state) } } }
            p.soft {
                (report.backend)
                @if let Some(id) = &report.cluster_id { " · cluster " (escape(id)) }
                " · checked " (page.draw_age(cluster.checked_at, true))
                @if page.is_served { " · " a.check href={ "cluster" (format_query(&report.name)) "&check=now" } { "Check now" } }
            }
            p { (escape(&quorum.why)) }
            @for kind in report.list_upkeep() { p { (draw_badge(kind)) " Maintenance is running: one member at a time does not serve." } }
            dl {
                @for concern in Concern::ALL {
                    div { dt.concern { (concern.label()) } dd { (draw_verdict(page.name_verdict(cluster, concern))) } }
                }
                div { dt { "Failures tolerated until stuck" } dd { (format_margin(report)) } }
                @if report.recovery_point.is_some() { div { dt { "Recovery point" } dd { (draw_recovery_point(page, report)) } } }
                div { dt { "Last backup" } dd { (draw_backup_age(page, report)) } }
                div { dt { "Last drill" } dd {
                    @match drill {
                        Some((began_at, passed)) => { (page.draw_age(began_at, false)) @if !passed { ", failed" } }
                        None => span.soft { "none known" },
                    }
                } }
            }
            @if !report.members.is_empty() { (draw_members(report)) }
            @for address in &report.unreachable {
                p.soft { code { (escape(&address.endpoint)) } " " (address.diagnosis) ": " (draw_commands(&address.detail)) }
            }
            (draw_findings(page, report))
            @if let Some((history, limit_ms)) = cluster.fsync { (plot::draw_plot(history, limit_ms, page.now.as_second())) }
        }
    }
}

pub(super) fn draw_members(report: &ClusterReport) -> Html {
    html! {
        table.members {
            thead { tr { @for name in COLUMNS { th { (name) } } } }
            tbody { @for member in &report.members {
                tr.down[!member.reachable] {
                    @for (name, text) in COLUMNS.iter().zip(list_cells(member)) {
                        td data-name=(name) .none[text.is_none()] { (text.as_deref().map_or("-".to_owned(), escape)) }
                    }
                }
            } }
        }
    }
}

const COLUMNS: [&str; 8] =
    ["Member", "Role", "State", "Zone", "Version", "Endpoint", "Fsync p99", "Certificate"];

fn list_cells(member: &MemberReport) -> [Option<String>; COLUMNS.len()] {
    let certificate = member.certificate.as_ref().map(|certificate| match certificate.days_left {
        ..0 => "expired".to_owned(),
        days => format!("{} left", format_count(days, "day")),
    });
    [
        Some(member_label(member)),
        Some(member.role.to_owned()).filter(|role| role != "unknown"),
        if member.reachable { Some("answers".to_owned()) } else { member.trouble.clone() },
        member.zone.clone(),
        member.version.clone(),
        member.endpoint.clone(),
        member.fsync_p99_ms.as_ref().map(format_bounds),
        certificate,
    ]
}

fn draw_findings(page: &StatusPage<'_>, report: &ClusterReport) -> Html {
    let sorted = report.sort_findings();
    let draw_all = |states: &[&str]| -> Vec<Html> {
        let mut fixes = Vec::new();
        let groups = sorted
            .chunk_by(|one, other| (one.check, finding_state(one)) == (other.check, finding_state(other)));
        let groups = groups.filter(|group| states.contains(&finding_state(group[0])));
        groups.map(|group| draw_finding(page, report, group, &mut fixes)).collect()
    };
    let failed = draw_all(&["critical", "warning"]);
    let unknown = report.findings.iter().filter(|finding| finding.status == Status::Unknown);
    // Most of them have the same cause.
    let reason = unknown
        .min_by_key(|finding| std::cmp::Reverse(finding.severity))
        .filter(|_| report.worst == ClusterVerdict::Unknown);
    let others = [("unknown", "could not be decided"), ("waived", "with a waiver"), ("info", "with a note")];
    html! {
        h3 { "Findings" }
        @if let Some(finding) = reason {
            (draw_finding(page, report, &[finding], &mut Vec::new()))
        } @else if failed.is_empty() { p.soft { "No warning, and nothing critical." } }
        @for finding in &failed { (finding) }
        @for (state, words) in others {
            @let findings = draw_all(&[state]);
            @if !findings.is_empty() {
                details data-key={ (state) " " (escape(&report.name)) } {
                    summary { (format_count(findings.len(), "check")) " " (words) }
                    @for finding in findings { (finding) }
                }
            }
        }
    }
}

/// The findings of one check. Members with the same message share a line. `fixes` has those above, each with its check.
fn draw_finding<'a>(
    page: &StatusPage<'_>,
    report: &ClusterReport,
    group: &[&'a FindingReport],
    fixes: &mut Vec<(&'a str, &'a str)>,
) -> Html {
    let first = group[0];
    let (mut remedies, mut above) = (Vec::new(), None);
    for remedy in group.iter().filter_map(|finding| finding.remedy.as_deref()) {
        match fixes.iter().find(|(known, _)| *known == remedy) {
            Some((_, check)) => above = above.or(Some(*check).filter(|check| *check != first.check)),
            None => {
                fixes.push((remedy, first.check));
                remedies.push(remedy);
            }
        }
    }
    html! {
        article class=(finding_state(first)) {
            h4 { (draw_badge(finding_state(first))) " " (first.check) }
            @for same in group.chunk_by(|one, other| one.summary == other.summary) {
                @let members: Vec<&str> = same.iter().filter_map(|finding| finding.member.as_deref()).collect();
                p { @if !members.is_empty() { b { (escape(&members.join(", "))) ": " } } (draw_commands(&same[0].summary)) }
            }
            @if let Some(waiver) = &first.waiver { p.soft { "Waived until " (escape(&waiver.until)) ": " (escape(&waiver.reason)) } }
            @for remedy in remedies { p { b { "Fix: " } (draw_commands(remedy)) } }
            @if let Some(check) = above { p.soft { "The fix is under " (check) "." } }
            @if let Some(name) = first.runbook {
                p { "Runbook: " a href={ @if page.is_served { "runbooks/" } @else { "#runbook-" } (name) @if page.is_served { (format_query(&report.name)) } } { (name) } }
            }
        }
    }
}

pub(super) fn draw_commands(text: &str) -> Html {
    html! {
        @for (at, part) in escape(text).split('`').enumerate() {
            @if at % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}
