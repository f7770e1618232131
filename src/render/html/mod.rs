//! The status page, of `quorate serve` and of `check -o html`. It needs no other file, and shows everything without its script.

mod cluster;
mod diagnosis;
mod fleet;
mod lanes;
mod plot;

use super::Page;
use super::text::escape;
use crate::checks::{ClusterVerdict, Concern};
use crate::format::base64::encode_base64;
use crate::format::sha256::Sha256;
use crate::quorum::QuorumState;
use crate::report::fsync_history::FsyncHistory;
use crate::report::{CheckReport, ClusterReport, format_rfc3339};
use crate::runbook;
use crate::value::{AgeStyle, format_age};
use jiff::Timestamp;
use maud::{DOCTYPE, Html, html};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::collections::BTreeSet;

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");

/// Prometheus forgets a series after this time too.
const STALE_SECONDS: i64 = 300;
/// An older result is grey: two scrapes have not come.
const OLD_SECONDS: i64 = 120;

/// One cluster with its last result.
pub struct ClusterView<'a> {
    pub report: &'a ClusterReport,
    pub checked_at: Timestamp,
    /// The fsync history, with its limit in milliseconds.
    pub fsync: Option<(&'a FsyncHistory, f64)>,
}

pub struct StatusPage<'a> {
    pub now: Timestamp,
    /// Whether `quorate serve` shows it: it then has links to other pages, and loads itself again.
    pub is_served: bool,
    /// Whether the clusters are shown in full below the table.
    pub has_details: bool,
    /// Troubles of the exporter itself.
    pub notices: Vec<String>,
    pub clusters: Vec<ClusterView<'a>>,
    /// Names of the clusters without a result.
    pub unchecked: Vec<&'a str>,
}

impl StatusPage<'_> {
    fn is_stale(&self, cluster: &ClusterView<'_>) -> bool {
        self.is_served && self.now.duration_since(cluster.checked_at).as_secs() > STALE_SECONDS
    }

    /// An old "ok" says nothing about now.
    fn find_verdict(&self, cluster: &ClusterView<'_>) -> ClusterVerdict {
        if self.is_stale(cluster) {
            cluster.report.worst.max(ClusterVerdict::Unknown)
        } else {
            cluster.report.worst
        }
    }

    fn name_verdict(&self, cluster: &ClusterView<'_>, concern: Concern) -> &'static str {
        match cluster.report.verdicts.get(concern) {
            Some(verdict) if self.is_stale(cluster) => verdict.max(ClusterVerdict::Unknown).name(),
            _ => cluster.report.verdicts.get_name(concern),
        }
    }

    fn find_quorum_state(&self, cluster: &ClusterView<'_>) -> QuorumState {
        let state = cluster.report.quorum.state;
        if self.is_stale(cluster) && state != QuorumState::Lost { QuorumState::Unknown } else { state }
    }

    fn is_old(&self, cluster: &ClusterView<'_>) -> bool {
        self.is_served && self.now.duration_since(cluster.checked_at).as_secs() > OLD_SECONDS
    }

    /// The script keeps the age current.
    fn draw_age(&self, moment: Timestamp, is_data: bool) -> Html {
        let text = match self.is_served {
            true => format_age(self.now.duration_since(moment).as_secs() as f64, AgeStyle::StatusPage),
            false => moment.strftime("%Y-%m-%d %H:%M UTC").to_string(),
        };
        let exact = format_rfc3339(moment);
        html! { time datetime=(exact) title=(exact) data-stale=[is_data.then_some(STALE_SECONDS)] data-old=[(is_data && self.is_served).then_some(OLD_SECONDS)] { (text) } }
    }

    pub fn draw_fleet(mut self) -> String {
        let mut clusters = std::mem::take(&mut self.clusters);
        clusters.sort_by_key(|cluster| {
            let verdicts = Concern::ALL.map(|concern| cluster.report.verdicts.get(concern));
            (rank_state(self.find_quorum_state(cluster)), std::cmp::Reverse(verdicts))
        });
        self.clusters = clusters;
        let worst =
            self.clusters.iter().map(|cluster| self.find_verdict(cluster)).max().unwrap_or_default().name();
        let state = self
            .clusters
            .first()
            .map_or(QuorumState::Unknown, |cluster| self.find_quorum_state(cluster))
            .name();
        let content = html! {
            (fleet::draw_summary(&self))
            (fleet::draw_table(&self))
            @if self.has_details {
                @for (number, cluster) in self.clusters.iter().enumerate() { (cluster::draw_cluster(&self, cluster, number)) }
            }
            @if !self.is_served { (self.draw_named_runbooks()) }
        };
        let filter = html! { input #filter type="search" placeholder="Filter: name, verdict, check" aria-label="Filter" hidden; };
        self.draw_frame(&format!("quorate: quorum {state}, verdict {worst}"), &filter, &content)
    }

    /// The page of its first cluster alone.
    pub fn draw_single(self) -> String {
        let name = self.clusters.first().map(|cluster| escape(&cluster.report.name)).unwrap_or_default();
        let content = html! { @for cluster in &self.clusters { (cluster::draw_cluster(&self, cluster, 0)) } };
        self.draw_frame(&format!("quorate: {name}"), &html! { a href="./" { "All clusters" } }, &content)
    }

    fn draw_frame(&self, title: &str, tools: &Html, content: &Html) -> String {
        let body = html! {
            header { h1 { "quorate" } (tools) }
            p #offline .notice role="alert" hidden { "quorate does not answer. This page is not up to date." }
            main data-now=[self.is_served.then(|| format_rfc3339(self.now))] {
                @for notice in &self.notices { p.notice role="alert" { (escape(notice)) } }
                (content)
            }
            script { (Html::from_already_escaped_const(SCRIPT)) }
        };
        draw_document(title, &body)
    }

    fn draw_named_runbooks(&self) -> Html {
        let findings = self.clusters.iter().flat_map(|cluster| &cluster.report.findings);
        let names: BTreeSet<&str> = findings.filter_map(|finding| finding.runbook).collect();
        let only = self.clusters.first().filter(|_| self.clusters.len() == 1).map(|cluster| cluster.report);
        let only = only.filter(|report| report.declared_at.is_some()).map(|report| report.name.as_str());
        html! {
            @if !names.is_empty() { h2 { "Runbooks" } }
            @for page in names.into_iter().filter_map(runbook::find_runbook) {
                details.runbook {
                    summary { (page.title()) }
                    div id={ "runbook-" (page.name) } { (draw_markdown(page.text.split_once('\n').unwrap_or_default().1, only)) }
                }
            }
        }
    }
}

pub(super) fn write_html(report: &CheckReport, page: &mut Page) {
    let checked_at = report.taken_at.parse().unwrap_or_default();
    if report.clusters.iter().all(|cluster| cluster.diagnosis.is_some()) && !report.clusters.is_empty() {
        return writeln!(page, "{}", diagnosis::draw_diagnoses(report));
    }
    let part = report
        .shard
        .iter()
        .map(|shard| format!("This is only shard {}/{} of the fleet.", shard.index, shard.count));
    let status = StatusPage {
        now: checked_at,
        is_served: false,
        has_details: true,
        notices: part
            .chain(report.replayed.then(|| "This is a replay of recorded facts.".to_owned()))
            .collect(),
        clusters: report
            .clusters
            .iter()
            .map(|report| ClusterView { report, checked_at, fsync: None })
            .collect(),
        unchecked: Vec::new(),
    };
    writeln!(page, "{}", status.draw_fleet());
}

/// Draws the page for the path `/runbooks/NAME`.
pub fn draw_runbook(page: &runbook::Page, cluster: Option<&str>) -> String {
    let body = html! {
        header { a href="../" { "All clusters" } }
        main.runbook { (draw_markdown(page.text, cluster)) }
    };
    draw_document(page.title(), &body)
}

/// The policy lets nothing run or load but the page's own style and script.
fn draw_document(title: &str, body: &Html) -> String {
    let [style, script] = [STYLE, SCRIPT].map(|text| encode_base64(&Sha256::digest(text)));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style}'; script-src 'sha256-{script}'; connect-src 'self'; img-src data:; base-uri 'none'"
    );
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(policy);
                meta name="viewport" content="width=device-width, initial-scale=1";
                link rel="icon" href="data:,";
                title { (title) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body { (body) }
        }
    };
    document.into_string()
}

/// Use this only for built-in pages. Their links lead to files of the repository, and become text.
fn draw_markdown(text: &'static str, cluster: Option<&str>) -> Html {
    let cluster =
        cluster.map_or_else(|| "TARGET".to_owned(), |name| crate::quote::shell_join(&[escape(name)]));
    let events = Parser::new_ext(text, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link) => None,
        Event::Html(text) | Event::InlineHtml(text) => Some(Event::Text(text)),
        Event::Text(text) => Some(Event::Text(text.replace("{cluster}", &cluster).into())),
        Event::Code(text) => Some(Event::Code(text.replace("{cluster}", &cluster).into())),
        event => Some(event),
    });
    let mut markup = String::new();
    pulldown_cmark::html::push_html(&mut markup, events);
    Html::from_already_escaped(markup)
}

/// The worst is the least.
fn rank_state(state: QuorumState) -> u8 {
    match state {
        QuorumState::Lost => 0,
        QuorumState::Unknown => 1,
        QuorumState::AtRisk => 2,
        QuorumState::Degraded => 3,
        QuorumState::Healthy => 4,
    }
}

fn draw_badge(word: &str) -> Html {
    html! { span class={ "badge " (word.replace(' ', "-")) } { (word) } }
}
