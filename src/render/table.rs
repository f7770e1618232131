//! For people: the state of the quorum, the members, then the findings and how to fix them. What matters most comes first,
//! and the rest gets shorter until an ordinary cluster fits a screen.

mod draw;
mod entries;
mod unknowns;

use super::last_line::{write_last_line, write_verdicts};
use super::layout::{member_label, write_headline, write_unreachable};
use super::text::escape;
use super::{HARDENING_ALONE, Page, Style};
use crate::checks::{ClusterVerdict, Concern};
use crate::finding::format_millis;
use crate::report::{Caller, CheckReport, ClusterReport, LatencyReport, MemberReport, Standing};
use crate::value::format_count;
use anstyle::AnsiColor;
use entries::{Detail, Entry};

/// What is shown is decided for this screen, so it is the same on every terminal and in a pipe.
const SCREEN: Style = Style { color: false, width: Some(80), verbose: false };
/// The height of a screen, without the row of the next prompt.
const SCREEN_ROWS: usize = 23;
/// The last line names at most this many clusters for each verdict.
const NAMED_CLUSTERS: usize = 3;

pub(super) fn write_table(report: &CheckReport, page: &mut Page) {
    for (at, cluster) in report.clusters.iter().enumerate() {
        if at > 0 {
            writeln!(page);
        }
        if let Some(diagnosis) = &cluster.diagnosis {
            super::diagnosis::write_diagnosis(report, cluster, diagnosis, page);
            continue;
        }
        let mut entries = entries::list_entries(cluster, page.style.verbose);
        let mut rows = RowCounter::new(report, cluster);
        let is_tight =
            !page.style.verbose && cluster.restart.is_none() && !fit_screen(&mut rows, &mut entries);
        let mut own = Page::new(page.style);
        write_head(report, cluster, &mut own);
        write_findings(cluster, &entries, &mut own);
        let text = own.take().unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        // Empty lines go last, and only if that helps.
        let is_dense = is_tight && rows.count_rows(&entries).1 <= SCREEN_ROWS;
        let mut lines: Vec<&str> = text.lines().filter(|line| !(is_dense && line.is_empty())).collect();
        let lacks_one_row = !page.style.verbose
            && cluster.restart.is_none()
            && rows.count_rows(&entries).0 == SCREEN_ROWS + 1;
        if let Some(at) = lines.iter().rposition(|line| line.is_empty()).filter(|_| lacks_one_row) {
            lines.remove(at);
        }
        lines.iter().for_each(|line| writeln!(page, "{line}"));
    }
    if report.clusters.len() > 1 {
        write_total(report, page);
    }
}

/// The last line would otherwise be that of whichever cluster comes last.
fn write_total(report: &CheckReport, page: &mut Page) {
    let clusters = &report.clusters;
    let mut sorted: Vec<&ClusterReport> = clusters.iter().collect();
    sorted.sort_by_key(|cluster| std::cmp::Reverse(cluster.outcome));
    let groups = sorted.chunk_by(|one, other| one.outcome == other.outcome).map(|group| {
        let count = format!("{} {}", group.len(), group[0].outcome.name());
        if group[0].outcome == ClusterVerdict::Ok {
            return count;
        }
        let names: Vec<String> =
            group.iter().take(NAMED_CLUSTERS).map(|cluster| escape(&cluster.name)).collect();
        format!("{count} ({}{})", names.join(", "), if group.len() > NAMED_CLUSTERS { ", …" } else { "" })
    });
    writeln!(page);
    let mut failing = clusters.iter().filter(|cluster| cluster.fails_gate()).peekable();
    if failing.peek().is_some() && failing.all(ClusterReport::fails_by_hardening_alone) {
        page.paragraph(HARDENING_ALONE);
    }
    let text = format!("{} clusters: {}", clusters.len(), groups.collect::<Vec<_>>().join(", "));
    write_last_line(report.conclude(Caller::Gate), &text, page);
}

/// On [`SCREEN`]: all rows, and those with text.
type Rows = (usize, usize);

/// Drawing is the dearest part of a check, so nothing is drawn twice.
struct RowCounter<'a> {
    cluster: &'a ClusterReport,
    head: Rows,
    /// With the details of its entries.
    last: Option<(Vec<Detail>, Rows)>,
}

impl<'a> RowCounter<'a> {
    fn new(report: &CheckReport, cluster: &'a ClusterReport) -> RowCounter<'a> {
        RowCounter { cluster, head: measure_drawing(|page| write_head(report, cluster, page)), last: None }
    }

    fn count_rows(&mut self, entries: &[Entry<'_>]) -> Rows {
        let details: Vec<Detail> = entries.iter().map(|entry| entry.detail).collect();
        let rows = match self.last.take() {
            Some((known, rows)) if known == details => rows,
            _ => measure_drawing(|page| write_findings(self.cluster, entries, page)),
        };
        self.last = Some((details, rows));
        (self.head.0 + rows.0, self.head.1 + rows.1)
    }
}

fn measure_drawing(draw: impl FnOnce(&mut Page)) -> Rows {
    let text = String::from_utf8(Page::draw(SCREEN, draw).unwrap_or_default()).unwrap_or_default();
    text.lines().fold((0, 0), |(all, with_text), line| (all + 1, with_text + usize::from(!line.is_empty())))
}

fn write_head(report: &CheckReport, cluster: &ClusterReport, page: &mut Page) {
    let id = cluster.cluster_id.as_deref().map_or_else(String::new, |id| format!("  cluster {}", escape(id)));
    let when = if report.replayed {
        format!("replay of {}", report.taken_at)
    } else {
        format!("{} ms", report.duration_ms)
    };
    let about = format!("{}{id}  {when}", cluster.backend);
    if cluster.is_of_file() {
        page.paragraph(&format!("{}  {about}", escape(&cluster.name)));
        return page.hanging("FILE", AnsiColor::Blue, &escape(&cluster.quorum.why));
    }
    write_headline(&cluster.name, &about, &cluster.quorum, page);
    write_members(cluster, page);
    let mut unreachable = cluster.unreachable.clone();
    if !page.style.verbose && unknowns::lacks_token(cluster) {
        unreachable.retain(|address| address.diagnosis != crate::facts::TroubleKind::PermissionDenied.name());
    }
    write_unreachable(&unreachable, &cluster.members, page);
}

fn write_findings(cluster: &ClusterReport, entries: &[Entry<'_>], page: &mut Page) {
    draw::write_entries(entries, cluster, page);
    write_summary(cluster, entries, page);
}

/// Shortens entries, the least important first. The first about availability keeps its fix, as do critical ones about it
/// or about data. The causes of unknown checks go only before other entries about availability do.
/// Returns whether they fit then.
fn fit_screen(rows: &mut RowCounter<'_>, entries: &mut Vec<Entry<'_>>) -> bool {
    // The empty line above the verdicts goes before any text does.
    let fits =
        |rows: &mut RowCounter<'_>, entries: &[Entry<'_>]| rows.count_rows(entries).0 <= SCREEN_ROWS + 1;
    let steps = [
        (Concern::Hardening, Detail::Short),
        (Concern::Data, Detail::Short),
        (Concern::Availability, Detail::FirstMember),
        (Concern::Hardening, Detail::Line),
        (Concern::Data, Detail::Line),
        (Concern::Availability, Detail::Short),
        (Concern::Availability, Detail::Line),
    ];
    for (concern, detail) in steps {
        if fits(rows, entries) {
            return true;
        }
        if (concern, detail) == (Concern::Availability, Detail::Short)
            && rows.cluster.worst != ClusterVerdict::Unknown
        {
            unknowns::merge_unknowns(entries);
            rows.last = None;
            if fits(rows, entries) {
                return true;
            }
        }
        for (at, entry) in entries.iter_mut().enumerate().filter(|(_, entry)| entry.concern >= concern) {
            // The next check compares with this one, and no longer reports a history that went back.
            let is_shown_once = entry.findings[0].check == "revision-divergence";
            let keeps_fix = entry.concern != Concern::Hardening
                && entry.standing <= Standing::Warning
                && (at == 0 && entry.concern == Concern::Availability
                    || entry.standing == Standing::Critical
                    || is_shown_once);
            entry.detail = entry.detail.min(if keeps_fix { detail.max(Detail::FirstMember) } else { detail });
        }
    }
    fits(rows, entries)
}

pub(super) fn write_members(cluster: &ClusterReport, page: &mut Page) {
    if cluster.members.is_empty() {
        return;
    }
    let rows: Vec<Vec<String>> = cluster.members.iter().map(member_row).collect();
    let header = ["MEMBER", "ROLE", "VERSION", "ENDPOINT", "FSYNC P99", "STATE"];
    page.table(&header, &rows, &["MEMBER", "VERSION", "ENDPOINT"]);
}

fn member_row(member: &MemberReport) -> Vec<String> {
    let text = |value: &Option<String>| value.as_deref().map_or_else(|| "-".into(), escape);
    let role = match member.role {
        "unknown" => "-".to_owned(),
        role => role.to_owned(),
    };
    let state = if member.reachable { "answers".to_owned() } else { text(&member.trouble) };
    let fsync = member.fsync_p99_ms.as_ref().map_or_else(|| "-".into(), format_bounds);
    // Without its scheme an address leaves the table within 80 columns; the transport checks say who speaks TLS.
    let endpoint = text(&member.endpoint);
    let endpoint = endpoint.split_once("://").map_or(endpoint.as_str(), |(_, rest)| rest).to_owned();
    vec![member_label(member), role, text(&member.version), endpoint, fsync, state]
}

/// Bounds of a latency: `1-2 ms`, `> 8 s`; one number where it is known.
pub(super) fn format_bounds(latency: &LatencyReport) -> String {
    match latency.high {
        Some(high) if high == latency.low => format_millis(high),
        Some(high) => format!("{}-{}", format_lower_bound(latency.low), format_millis(high)),
        None => format!("> {}", format_millis(latency.low)),
    }
}

fn format_lower_bound(ms: f64) -> String {
    format_millis(ms).trim_end_matches(" ms").trim_end_matches(".00").to_owned()
}

/// Counts the entries above it; of unknown ones, the checks that they name or count.
fn write_summary(cluster: &ClusterReport, entries: &[Entry<'_>], page: &mut Page) {
    writeln!(page);
    if let Some(answer) = &cluster.restart {
        let member = escape(&answer.member);
        let (word, color, text) = match answer.is_safe {
            Some(true) => ("YES", AnsiColor::Green, format!("{member} can restart now.")),
            Some(false) => ("NO", AnsiColor::Red, format!("Do not restart {member} now.")),
            None => (
                "UNKNOWN",
                AnsiColor::Magenta,
                format!("Do not restart {member} now: it is not proven to be safe."),
            ),
        };
        return page.hanging(word, color, &text);
    }
    let counts = Standing::ALL.into_iter().filter_map(|standing| {
        let shown = entries.iter().filter(|entry| entry.standing == standing);
        let count = match standing {
            Standing::Unknown => entries::unique(shown.flat_map(Entry::list_checks)).len(),
            _ => shown.count(),
        };
        (count > 0).then(|| match standing {
            Standing::Warning => format_count(count, "warning"),
            Standing::Pass => format!("{count} passed"),
            _ => format!("{count} {}", standing.name()),
        })
    });
    let mut text = counts.collect::<Vec<_>>().join(", ");
    if text.is_empty() {
        let mut checks: Vec<&str> = cluster.findings.iter().map(|finding| finding.check).collect();
        checks.dedup();
        text = format!("no problem in {}", format_count(checks.len(), "check"));
    }
    // A line that also has a reason has no room for the hint.
    let has_reason = cluster.is_decided_by_quorum() || cluster.conclude(Caller::Gate).is_silenced();
    if !page.style.verbose && !has_reason {
        text.push_str(" (-v shows all)");
    }
    if cluster.fails_by_hardening_alone() {
        HARDENING_ALONE.clone_into(&mut text);
    }
    write_verdicts(cluster, &text, page);
}
