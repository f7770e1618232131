//! For a ticket, or appended to `$GITHUB_STEP_SUMMARY`: the verdict, the members, what is wrong.

use super::layout::{describe_quorum, member_label};
use super::table::format_bounds;
use super::text::escape;
use super::{HARDENING_ALONE, Page, count_findings, finding_state};
use crate::finding::Status;
use crate::report::{CheckReport, ClusterReport, FindingReport, MemberReport};

pub(super) fn write_markdown(report: &CheckReport, page: &mut Page) {
    for (at, cluster) in report.clusters.iter().enumerate() {
        if at > 0 {
            writeln!(page);
        }
        write_headline(cluster, report, page);
        write_members(cluster, page);
        write_unreachable(cluster, page);
        write_findings(cluster, page);
    }
}

fn write_headline(cluster: &ClusterReport, report: &CheckReport, page: &mut Page) {
    let id = cluster
        .cluster_id
        .as_deref()
        .map_or_else(String::new, |id| format!(" cluster {}", escape_markdown(id)));
    writeln!(page, "## {}: {}\n", escape_markdown(&cluster.name), cluster.verdict);
    let why = escape_markdown(&describe_quorum(&cluster.quorum));
    if cluster.is_of_file() {
        writeln!(page, "**File**: {why}\n");
    } else {
        writeln!(page, "**Quorum {}**: {why}\n", cluster.quorum.state.name());
    }
    let alone =
        if cluster.fails_by_hardening_alone() { format!(": {HARDENING_ALONE}") } else { String::new() };
    writeln!(page, "**{}**{alone}\n", cluster.describe_verdicts());
    let when = if report.replayed { "replay of" } else { "checked at" };
    let taken_at = &report.taken_at;
    writeln!(page, "{}{id}, {when} {taken_at}: {}", cluster.backend, count_findings(&cluster.findings));
}

fn write_members(cluster: &ClusterReport, page: &mut Page) {
    if cluster.members.is_empty() {
        return;
    }
    writeln!(page, "\n| member | role | version | endpoint | fsync p99 | state |\n|---|---|---|---|---|---|");
    for member in &cluster.members {
        write_member_row(member, page);
    }
}

fn write_member_row(member: &MemberReport, page: &mut Page) {
    let text = |value: &Option<String>| value.as_deref().map_or_else(|| "–".into(), escape_markdown);
    let state = if member.reachable { "answers".to_owned() } else { text(&member.trouble) };
    let fsync =
        member.fsync_p99_ms.as_ref().map_or_else(|| "–".into(), |l| escape_markdown(&format_bounds(l)));
    writeln!(
        page,
        "| {} | {} | {} | {} | {fsync} | {state} |",
        escape_markdown(&member_label(member)),
        member.role,
        text(&member.version),
        text(&member.endpoint),
    )
}

fn write_unreachable(cluster: &ClusterReport, page: &mut Page) {
    if !cluster.unreachable.is_empty() {
        writeln!(page);
    }
    for failed in &cluster.unreachable {
        writeln!(
            page,
            "- {}: {} ({})",
            escape_markdown(&failed.endpoint),
            failed.diagnosis,
            escape_markdown(&failed.detail)
        );
    }
}

fn write_findings(cluster: &ClusterReport, page: &mut Page) {
    let shown: Vec<&FindingReport> = cluster
        .sort_findings()
        .into_iter()
        .filter(|f| page.style.verbose || f.status != Status::Pass)
        .collect();
    if !shown.is_empty() {
        writeln!(page, "\n| | check | member | finding | fix |\n|---|---|---|---|---|");
    }
    for finding in shown {
        let member = finding.member.as_deref().map_or_else(|| "–".into(), escape_markdown);
        let waived = finding.waiver.as_ref().map_or_else(String::new, |w| {
            format!(" (waived until {}: {})", w.until, escape_markdown(&w.reason))
        });
        let fix = finding.remedy.as_deref().map_or_else(|| "–".into(), escape_markdown);
        let summary = escape_markdown(&finding.summary);
        writeln!(
            page,
            "| {} | `{}` | {member} | {summary}{waived} | {fix} |",
            finding_state(finding),
            finding.check
        );
    }
}

/// Escapes text so that it has no markup, HTML, formulas, automatic links, mentions or issue links.
pub(super) fn escape_markdown(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 8);
    let text = escape(text);
    let mut characters = text.chars().peekable();
    let mut www = 0;
    while let Some(character) = characters.next() {
        let next = characters.peek().copied();
        match character {
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '&' => safe.push_str("&amp;"),
            // GitHub links mentions and issues in the rendered text, whatever was escaped before: part them by a comment.
            '@' | '#' => {
                safe.push(character);
                safe.push_str("<!-- -->");
            }
            '\\' | '`' | '*' | '_' | '[' | ']' | '~' | '|' | '$' => safe.extend(['\\', character]),
            // `https://` and `www.` become links by themselves.
            ':' if next == Some('/') => safe.push_str("\\:"),
            '.' if www == 3 => safe.push_str("\\."),
            other => safe.push(other),
        }
        www = if character.eq_ignore_ascii_case(&'w') { www + 1 } else { 0 };
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_comes_alive() {
        assert_eq!(escape_markdown("<b>&"), "&lt;b&gt;&amp;");
        assert_eq!(escape_markdown("a|b`c`[d](e)"), "a\\|b\\`c\\`\\[d\\](e)");
        assert_eq!(escape_markdown("@ops #1"), "@<!-- -->ops #<!-- -->1");
        assert_eq!(escape_markdown("http://x www.x"), "http\\://x www\\.x");
        assert_eq!(escape_markdown("a\nb"), "a\\\\x0ab");
    }
}
