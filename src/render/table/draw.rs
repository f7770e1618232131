//! Entries as text, each with as much detail as it has been given.

use super::entries::{Detail, Entry, unique};
use crate::checks::helps_regain_quorum;
use crate::finding::Fix;
use crate::quorum::QuorumState;
use crate::render::Page;
use crate::render::layout::{paint, paint_bold};
use crate::render::text::{escape, list_clause_ends, shorten, wrap};
use crate::report::{ClusterReport, FindingReport, Standing};
use anstyle::AnsiColor;

/// Text below the name of a check.
const INDENT: &str = "          ";
/// At most this many sentences of one entry are spelled out.
const MAX_SENTENCES: usize = 3;

pub(super) fn write_entries(entries: &[Entry<'_>], cluster: &ClusterReport, page: &mut Page) {
    let mut said = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        let is_long = |entry: &Entry<'_>| entry.detail > Detail::Short;
        if at == 0 || is_long(entry) || is_long(&entries[at - 1]) {
            writeln!(page);
        }
        if is_long(entry) {
            write_long_entry(entry, page);
            let remedy = entry.findings[0].remedy.as_deref();
            let was_said = remedy.is_some_and(|remedy| said.contains(&remedy));
            let is_wanted = shows_remedy(entry, &entries[..at], cluster);
            if page.style.verbose || is_wanted && !was_said {
                said.extend(remedy);
                write_remedies(entry, page);
            } else if let Some(more) = find_more(entry)
                .filter(|_| is_wanted && entry.findings[0].fix.and_then(Fix::comes_after).is_none())
            {
                page.item(INDENT, &more);
            }
            continue;
        }
        write_short_entry(entry, page);
        let more = find_more(entry)
            .filter(|_| entry.detail == Detail::Short && shows_remedy(entry, &entries[..at], cluster));
        let next = entries.get(at + 1).filter(|next| next.detail == Detail::Short).and_then(find_more);
        if let Some(more) = more.filter(|more| Some(more) != next.as_ref()) {
            page.item(INDENT, &more);
        }
    }
}

/// Whether the remedy is of use now. Without a quorum, only what may bring it back is.
fn shows_remedy(entry: &Entry<'_>, above: &[Entry<'_>], cluster: &ClusterReport) -> bool {
    let finding = entry.findings[0];
    let is_shown = |slug: &str| {
        let is_first = |other: &FindingReport| other.check == slug && other.remedy.is_some();
        slug != finding.check && above.iter().flat_map(|entry| &entry.findings).any(|other| is_first(other))
    };
    if finding.fix.and_then(Fix::comes_after).is_some_and(is_shown) {
        return false;
    }
    let is_urgent = entry.standing == Standing::Critical || helps_regain_quorum(finding.check);
    cluster.quorum.state != QuorumState::Lost || is_urgent || !is_shown("quorum-lost")
}

fn format_mark(standing: Standing, page: &Page) -> String {
    let color = match standing {
        Standing::Critical => AnsiColor::Red,
        Standing::Warning => AnsiColor::Yellow,
        Standing::Unknown => AnsiColor::Magenta,
        Standing::Waived => AnsiColor::Cyan,
        Standing::Info => AnsiColor::Blue,
        Standing::Pass => AnsiColor::Green,
    };
    format!("{} ", paint(&format!("{:<9}", standing.name()), color, page.style))
}

/// One sentence, and the members that it is true for.
struct Sentence<'a> {
    members: Vec<&'a str>,
    finding: &'a FindingReport,
}

impl Sentence<'_> {
    fn to_text(&self) -> String {
        let summary = &self.finding.summary;
        escape(&if self.members.is_empty() {
            summary.clone()
        } else {
            format!("{}: {summary}", self.members.join(", "))
        })
    }
}

fn list_sentences<'a>(entry: &Entry<'a>) -> Vec<Sentence<'a>> {
    let mut sentences: Vec<Sentence<'a>> = Vec::new();
    for &finding in &entry.findings {
        let member = finding.member.as_deref();
        let is_same =
            |known: &&mut Sentence<'a>| known.finding.summary == finding.summary && !known.members.is_empty();
        match sentences.iter_mut().find(is_same) {
            Some(known) => known.members.extend(member),
            None => sentences.push(Sentence { members: member.into_iter().collect(), finding }),
        }
    }
    sentences
}

fn write_short_entry(entry: &Entry<'_>, page: &mut Page) {
    let width = page.style.width.map(|width| width.saturating_sub(INDENT.len()));
    let rows = if entry.detail == Detail::Line { 1 } else { 2 };
    let text = match &entry.digest {
        // Its end is the cure.
        digest if entry.standing == Standing::Unknown => {
            digest.as_deref().map_or_else(|| fit_summary(entry, None, rows), escape)
        }
        Some(digest) => shorten(&escape(digest), width, rows),
        None => fit_summary(entry, width, rows),
    };
    page.write_beside(&format_mark(entry.standing, page), INDENT.len(), &text);
    let remedy = entry.findings.iter().find_map(|finding| finding.remedy.as_ref());
    if let Some(remedy) = remedy.filter(|_| entry.standing == Standing::Unknown) {
        page.item(INDENT, &format!("fix: {}", escape(remedy)));
    }
}

/// Clauses go from the last one on, then the members. The first clause stays whole, also beyond these rows.
fn fit_summary(entry: &Entry<'_>, width: Option<usize>, rows: usize) -> String {
    let (checks, members, sentence) = summarize(entry);
    let ends: Vec<usize> = list_clause_ends(&sentence).collect();
    let shorter = ends.iter().rev().map(|end| format!("{}…", &sentence[..*end]));
    let texts: Vec<String> = std::iter::once(sentence.clone()).chain(shorter).collect();
    let mut line = String::new();
    for (members, text) in
        [members.as_str(), ""].into_iter().flat_map(|members| texts.iter().map(move |text| (members, text)))
    {
        line = format!("{checks}{members}{text}");
        if wrap(&line, width).len() <= rows {
            break;
        }
    }
    line
}

/// Members whose sentences differ are named together, before the first of these. Returns the checks, the members and the sentence.
fn summarize(entry: &Entry<'_>) -> (String, String, String) {
    let checks = entry.list_checks();
    let first_of = |check: &&str| entry.findings.iter().find(|finding| finding.check == *check);
    let sentences: Vec<&str> =
        checks.iter().filter_map(first_of).map(|finding| finding.summary.as_str()).collect();
    let all = list_sentences(entry);
    let members = match all[0].members.as_slice() {
        [] => String::new(),
        members => match unique(entry.findings.iter().filter_map(|one| one.member.as_deref())).len()
            - members.len()
        {
            0 => format!("{}: ", members.join(", ")),
            more => format!("{} and {more} more: ", members.join(", ")),
        },
    };
    let text = match &entry.findings[0].waiver {
        Some(waiver) => format!("until {}: {}", waiver.until, waiver.reason),
        None => sentences.join("; "),
    };
    (escape(&format!("{}: ", checks.join(", "))), escape(&members), escape(&text))
}

fn write_long_entry(entry: &Entry<'_>, page: &mut Page) {
    let checks = [entry.list_checks(), entry.consequences.clone()].concat().join(", ");
    let mark = format_mark(entry.standing, page);
    let width = page.style.width.map(|width| width.saturating_sub(INDENT.len()));
    for (at, line) in wrap(&checks, width).iter().enumerate() {
        let line = paint_bold(line, page.style);
        writeln!(page, "{}{line}", if at == 0 { &mark } else { INDENT });
    }
    let sentences = list_sentences(entry);
    let limit = match entry.detail {
        _ if page.style.verbose => usize::MAX,
        Detail::Full => MAX_SENTENCES,
        Detail::FirstMember | Detail::Short | Detail::Line => 1,
    };
    for sentence in sentences.iter().take(limit) {
        page.item(INDENT, &sentence.to_text());
        if let Some(waiver) = &sentence.finding.waiver {
            page.item(INDENT, &format!("waived until {}: {}", waiver.until, escape(&waiver.reason)));
        }
    }
    if let Some(rest) = sentences.get(limit..).filter(|rest| !rest.is_empty()) {
        let members = unique(rest.iter().flat_map(|sentence| sentence.members.iter().copied()));
        let members =
            if members.is_empty() { "-v shows all".to_owned() } else { escape(&members.join(", ")) };
        page.item(INDENT, &format!("and {} more: {members}", rest.len()));
    }
}

fn write_remedies(entry: &Entry<'_>, page: &mut Page) {
    for remedy in unique(entry.findings.iter().filter_map(|finding| finding.remedy.as_deref())) {
        page.item(INDENT, &format!("fix: {}", escape(remedy)));
    }
    if entry.standing == Standing::Pass {
        write_evidence(entry.findings[0], page);
    }
    if let Some(more) = find_more(entry) {
        page.item(INDENT, &more);
    }
}

/// The line with the command that says more.
fn find_more(entry: &Entry<'_>) -> Option<String> {
    let finding = entry.findings[0];
    match finding.runbook {
        _ if matches!(entry.standing, Standing::Pass | Standing::Unknown) => None,
        Some(page) => Some(format!("more: quorate runbook show {page}")),
        None => Some(format!("more: quorate explain {}", finding.check)),
    }
}

/// What was seen, for a check that passed.
fn write_evidence(finding: &FindingReport, page: &mut Page) {
    let evidence: Vec<String> =
        finding.evidence.iter().map(|(name, value)| format!("{name} {}", format_json_value(value))).collect();
    if !evidence.is_empty() {
        page.item(INDENT, &escape(&evidence.join(", ")));
    }
}

fn format_json_value(value: &serde_json::Value) -> String {
    match value {
        serde_json::Value::String(text) => text.clone(),
        serde_json::Value::Array(items) => items.iter().map(format_json_value).collect::<Vec<_>>().join(" "),
        other => other.to_string(),
    }
}
