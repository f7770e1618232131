//! All clusters in one table.

use super::{ClusterView, StatusPage, draw_badge};
use crate::finding::Status;
use crate::render::text::escape;
use crate::render::{finding_rank, finding_state};
use crate::report::ClusterReport;
use crate::value::format_count;
use maud::{Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// In a row; the filter knows all.
const NAMED_CHECKS: usize = 3;

pub(super) fn draw_summary(page: &StatusPage<'_>) -> Markup {
    let groups = page.clusters.chunk_by(|one, other| page.find_verdict(one) == page.find_verdict(other));
    let oldest = page.clusters.iter().map(|cluster| cluster.checked_at).min();
    html! {
        p.summary {
            b { (format_count(page.clusters.len() + page.unchecked.len(), "cluster")) }
            @for group in groups {
                @let verdict = page.find_verdict(&group[0]).name();
                span class={ "badge " (verdict) } { (group.len()) " " (verdict) }
            }
            @if !page.unchecked.is_empty() { span.badge.unknown { (page.unchecked.len()) " not checked" } }
            @if let Some(oldest) = oldest {
                span.soft { @if page.is_served { "Oldest result: " } @else { "Checked " } (page.draw_age(oldest, true)) }
            }
        }
        @if !page.unchecked.is_empty() {
            p.soft { "A cluster is checked when Prometheus asks for it, or when you open it." }
        }
    }
}

pub(super) fn draw_table(page: &StatusPage<'_>) -> Markup {
    html! {
        table.fleet {
            thead { tr {
                th { "Cluster" } th { "Verdict" } th.wide { "System" } th { "Serving" } th.wide { "Failures tolerated" }
                th.wide { "Findings" } th.wide { "Backup" } @if page.is_served { th { "Checked" } }
            } }
            tbody {
                @for (number, cluster) in page.clusters.iter().enumerate() { (draw_row(page, cluster, number)) }
                @for name in &page.unchecked {
                    tr data-words={ (escape(name)) " not checked" } {
                        td { a href=(link_cluster(name)) { (escape(name)) } }
                        td.soft colspan="7" { "not checked" }
                    }
                }
            }
        }
        p #nothing .soft hidden { "No cluster matches the filter." }
    }
}

fn draw_row(page: &StatusPage<'_>, cluster: &ClusterView<'_>, number: usize) -> Markup {
    let report = cluster.report;
    let quorum = &report.quorum;
    let checks = list_failed_checks(report);
    let link = if page.has_details { format!("#cluster-{number}") } else { link_cluster(&report.name) };
    html! {
        tr data-words=(list_words(page, cluster)) {
            td { a href=(link) { (escape(&report.name)) } }
            td { (draw_badge(page.find_verdict(cluster).name())) @for kind in report.list_upkeep() { " " (draw_badge(kind)) } }
            td.wide { (report.backend) }
            td.short { @if quorum.voters == 0 { "-" } @else { (quorum.serving) " of " (quorum.voters) } }
            td.wide { (format_margin(report)) }
            td.wide {
                (checks[..checks.len().min(NAMED_CHECKS)].join(", "))
                @if checks.len() > NAMED_CHECKS { span.soft { " and " (checks.len() - NAMED_CHECKS) " more" } }
            }
            td.wide.short { (draw_backup_age(page, report)) }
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

pub(super) fn draw_backup_age(page: &StatusPage<'_>, report: &ClusterReport) -> Markup {
    match report.last_backup_at.as_ref().and_then(|time| time.parse().ok()) {
        Some(taken_at) => page.draw_age(taken_at, false),
        None => html! { span.soft { "none known" } },
    }
}

/// What the filter searches.
pub(super) fn list_words(page: &StatusPage<'_>, cluster: &ClusterView<'_>) -> String {
    let report = cluster.report;
    let own =
        [report.name.as_str(), report.backend, page.find_verdict(cluster).name(), report.quorum.state.name()];
    escape(&[&own[..], &list_failed_checks(report)].concat().join(" "))
}

/// The worst first.
fn list_failed_checks(report: &ClusterReport) -> Vec<&'static str> {
    let failed = report
        .findings
        .iter()
        .filter(|finding| finding.status == Status::Fail && finding_state(finding) != "info");
    let mut failed: Vec<_> = failed.collect();
    failed.sort_by_key(|finding| std::cmp::Reverse(finding_rank(finding)));
    let mut checks: Vec<&str> = failed.iter().map(|finding| finding.check).collect();
    checks.dedup();
    checks
}

fn link_cluster(name: &str) -> String {
    format!("cluster?target={}", utf8_percent_encode(name, NON_ALPHANUMERIC))
}
