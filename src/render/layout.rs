//! What the tables of several commands share: the headline of a cluster, addresses that fail, colours.

use super::text::{escape, wrap};
use super::{Page, Style};
use crate::checks::ClusterVerdict;
use crate::facts::Role;
use crate::quorum::QuorumState;
use crate::report::{ClusterReport, MemberReport, QuorumReport, UnreachableReport};
use anstyle::{AnsiColor, Style as Paint};

/// Two lines: the cluster and the state of its quorum.
pub(super) fn write_headline(name: &str, about: &str, quorum: &QuorumReport, page: &mut Page) {
    page.paragraph(&format!("{}  {about}", escape(name)));
    let (word, color) = match quorum.state {
        QuorumState::Healthy => ("QUORUM HEALTHY", AnsiColor::Green),
        // How many voters serve is not known.
        QuorumState::Degraded if quorum.failures_until_stuck.is_none() => {
            ("QUORUM SERVES", AnsiColor::Yellow)
        }
        QuorumState::Degraded => ("QUORUM DEGRADED", AnsiColor::Yellow),
        QuorumState::AtRisk => ("QUORUM AT RISK", AnsiColor::Yellow),
        QuorumState::Lost => ("QUORUM LOST", AnsiColor::Red),
        QuorumState::Unknown => ("QUORUM UNKNOWN", AnsiColor::Magenta),
    };
    page.hanging(word, color, &escape(&describe_quorum(quorum)));
}

/// Why the quorum is in this state, and how many more failures it tolerates.
pub(super) fn describe_quorum(quorum: &QuorumReport) -> String {
    match quorum.failures_until_stuck.filter(|_| quorum.state.is_serving()) {
        Some(0) => format!("{}; the next failure stops all writes", quorum.why),
        Some(more) => format!("{}; failures tolerated: {more}", quorum.why),
        None => quorum.why.clone(),
    }
}

/// `quorum healthy`; a file has no quorum.
pub(super) fn name_quorum(cluster: &ClusterReport) -> String {
    if cluster.is_of_file() { "file".to_owned() } else { format!("quorum {}", cluster.quorum.state.name()) }
}

/// A member's name as the tables show it: else its id, else its address.
pub(super) fn member_label(member: &MemberReport) -> String {
    let label = member.name.as_ref().or(member.id.as_ref()).or(member.endpoint.as_ref());
    label.map_or_else(|| "-".into(), |text| escape(text))
}

/// Explains the role `unlisted`, if a server has it.
pub(super) fn write_unlisted_note<'a>(roles: impl IntoIterator<Item = &'a str>, page: &mut Page) {
    if roles.into_iter().any(|role| role == Role::Unlisted.name()) {
        page.paragraph(
            "unlisted: the server answers, but is in no member list of this cluster. See `quorate check`.",
        );
    }
}

/// One line for each address without an answer, unless the member table already says all there is.
pub(super) fn write_unreachable(failed: &[UnreachableReport], members: &[MemberReport], page: &mut Page) {
    let is_listed =
        |endpoint: &str| members.iter().any(|m| m.endpoint.as_deref() == Some(endpoint) && !m.reachable);
    let failed: Vec<_> = failed.iter().filter(|f| !f.detail.is_empty() || !is_listed(&f.endpoint)).collect();
    if !failed.is_empty() && members.is_empty() {
        writeln!(page);
    }
    let is_same = |one: &&UnreachableReport, other: &&UnreachableReport| {
        (one.diagnosis, &one.detail) == (other.diagnosis, &other.detail)
    };
    for same in failed.chunk_by(is_same) {
        let detail = match same[0].detail.as_str() {
            "" => String::new(),
            detail => format!(": {}", escape(detail)),
        };
        let endpoints: Vec<&str> = same.iter().map(|failed| failed.endpoint.as_str()).collect();
        let line = format!("{}  {}{detail}", escape(&endpoints.join(", ")), same[0].diagnosis);
        for (at, line) in wrap(&line, page.style.width.map(|w| w.saturating_sub(2))).iter().enumerate() {
            writeln!(page, "{}{line}", if at > 0 { "  " } else { "" });
        }
    }
}

pub(super) fn paint(text: &str, color: AnsiColor, style: Style) -> String {
    if !style.color {
        return text.to_owned();
    }
    let paint = Paint::new().bold().fg_color(Some(color.into()));
    format!("{paint}{text}{paint:#}")
}

pub(super) fn paint_bold(text: &str, style: Style) -> String {
    if !style.color {
        return text.to_owned();
    }
    let paint = Paint::new().bold();
    format!("{paint}{text}{paint:#}")
}

pub(super) fn choose_color(verdict: ClusterVerdict) -> AnsiColor {
    match verdict {
        ClusterVerdict::Ok => AnsiColor::Green,
        ClusterVerdict::Warning => AnsiColor::Yellow,
        ClusterVerdict::Unknown => AnsiColor::Magenta,
        ClusterVerdict::Critical => AnsiColor::Red,
    }
}
