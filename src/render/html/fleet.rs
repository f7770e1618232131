//! All clusters in one table.

use super::{ClusterView, StatusPage, draw_badge};
use crate::checks::Concern;
use crate::render::text::escape;
use crate::report::{ClusterReport, Standing};
use crate::value::{AgeStyle, format_age, format_count};
use maud::{Html, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// A row names at most this many checks; the filter knows all of them.
const NAMED_CHECKS: usize = 3;

pub(super) fn draw_summary(page: &StatusPage<'_>) -> Html {
    let groups =
        page.clusters.chunk_by(|one, other| page.find_quorum_state(one) == page.find_quorum_state(other));
    let oldest = page.clusters.iter().map(|cluster| cluster.checked_at).min();
    html! {
        p.summary {
            b { (format_count(page.clusters.len() + page.unchecked.len(), "cluster")) }
            @for group in groups {
                @let state = page.find_quorum_state(&group[0]).name();
                span class={ "badge " (state) } { (group.len()) " " (state) }
            }
            @if !page.unchecked.is_empty() { span.badge.unknown { (page.unchecked.len()) " not checked" } }
            @if let Some(oldest) = oldest {
                span.soft { @if page.is_served { "Oldest result: " } @else { "Checked " } (page.draw_age(oldest, true)) }
            }
            @if page.is_served && page.has_details { a.check href="?check=now" { "Check now" } }
        }
        @if !page.unchecked.is_empty() {
            p.soft { "A cluster is checked when Prometheus asks for it, or when you open it." }
        }
    }
}

pub(super) fn draw_table(page: &StatusPage<'_>) -> Html {
    html! {
        table.fleet {
            thead { tr {
                th { "Cluster" } th { "Quorum" } th.wide { "Voters" } th { "Serving" } th.wide { "Data safety" } th.wide { "Hardening" }
                th.wide { "Findings" } th.wide { "Recovery point" } @if page.is_served { th { "Checked" } }
            } }
            tbody {
                @for (number, cluster) in page.clusters.iter().enumerate() { (draw_row(page, cluster, number)) }
                @for name in &page.unchecked {
                    tr data-words={ (escape(name)) " not checked" } {
                        td { a href=(link_cluster(name)) { (escape(name)) } }
                        td.soft colspan="8" { "not checked" }
                    }
                }
            }
        }
        p #nothing .soft hidden { "No cluster matches the filter." }
    }
}

fn draw_row(page: &StatusPage<'_>, cluster: &ClusterView<'_>, number: usize) -> Html {
    let report = cluster.report;
    let quorum = &report.quorum;
    let checks = list_failed_checks(report);
    let link = if page.has_details { format!("#cluster-{number}") } else { link_cluster(&report.name) };
    html! {
        tr data-words=(list_words(page, cluster)) class=[page.is_old(cluster).then_some("old")] {
            td { a href=(link) { (escape(&report.name)) } " " span.soft.wide { (report.backend) } }
            td { (draw_badge(page.find_quorum_state(cluster).name())) @for kind in report.list_upkeep() { " " (draw_badge(kind)) } }
            td.wide.short { @if quorum.voters == 0 { "-" } @else { (quorum.serving) " of " (quorum.voters) } }
            @for concern in Concern::ALL {
                td.short.wide[concern != Concern::Availability] { (draw_verdict(page.name_verdict(cluster, concern))) }
            }
            td.wide {
                (checks[..checks.len().min(NAMED_CHECKS)].join(", "))
                @if checks.len() > NAMED_CHECKS { span.soft { " and " (checks.len() - NAMED_CHECKS) " more" } }
            }
            td.wide.short { (draw_recovery_point(page, report)) }
            @if page.is_served { td.short { (page.draw_age(cluster.checked_at, true)) } }
        }
    }
}

pub(super) fn format_margin(report: &ClusterReport) -> String {
    match report.quorum.failures_until_stuck {
        Some(failures) if report.quorum.state.is_serving() => failures.to_string(),
        Some(_) => "already stuck".to_owned(),
        None => "unknown".to_owned(),
    }
}

pub(super) fn draw_backup_age(page: &StatusPage<'_>, report: &ClusterReport) -> Html {
    match report.last_backup_at.as_ref().and_then(|time| time.parse().ok()) {
        Some(taken_at) => page.draw_age(taken_at, false),
        None => html! { span.soft { "none known" } },
    }
}

/// Without a repository that tells more, it is the newest snapshot.
pub(super) fn draw_recovery_point(page: &StatusPage<'_>, report: &ClusterReport) -> Html {
    let Some(point) = &report.recovery_point else { return draw_backup_age(page, report) };
    html! { span title=(point.time) {
        @if point.seconds_behind == 0 { "up to date" } @else { (format_age(point.seconds_behind as f64, AgeStyle::StatusPage).replace(" ago", " behind")) }
    } }
}

/// Only the quorum has a badge, so that a lost one stands out among clusters that lack TLS.
pub(super) fn draw_verdict(name: &str) -> Html {
    html! { span class={ "verdict " (name.replace(' ', "-")) } { (name) } }
}

/// What the filter searches.
pub(super) fn list_words(page: &StatusPage<'_>, cluster: &ClusterView<'_>) -> String {
    let report = cluster.report;
    let own =
        [report.name.as_str(), report.backend, page.find_verdict(cluster).name(), report.quorum.state.name()];
    escape(&[&own[..], &list_failed_checks(report)].concat().join(" "))
}

/// The most urgent first.
fn list_failed_checks(report: &ClusterReport) -> Vec<&'static str> {
    let failed = report
        .sort_findings()
        .into_iter()
        .filter(|finding| Standing::from_finding(finding) <= Standing::Warning);
    let mut checks: Vec<&str> = failed.map(|finding| finding.check).collect();
    checks.dedup();
    checks
}

fn link_cluster(name: &str) -> String {
    format!("cluster{}", format_query(name))
}

pub(super) fn format_query(cluster: &str) -> String {
    format!("?target={}", utf8_percent_encode(cluster, NON_ALPHANUMERIC))
}
