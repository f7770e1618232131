//! The last line of `check`, `diagnose` and `merge`: the word for which the exit code stands, and its reason.

use super::Page;
use super::layout::choose_color;
use crate::quorum::QuorumState;
use crate::report::{Caller, ClusterReport, Conclusion};

pub(super) fn write_last_line(conclusion: Conclusion, text: &str, page: &mut Page) {
    let Conclusion { verdict, .. } = conclusion;
    let silenced = conclusion.is_silenced().then_some("passes by `--fail-on never`");
    page.hanging(&verdict.name().to_uppercase(), choose_color(verdict), &join_clauses(silenced, text));
}

/// The three verdicts, and the last line below them.
pub(super) fn write_verdicts(cluster: &ClusterReport, text: &str, page: &mut Page) {
    page.paragraph(&cluster.describe_verdicts());
    let text = join_clauses(describe_deciding_quorum(cluster).as_deref(), text);
    write_last_line(cluster.conclude(Caller::Gate), &text, page);
}

/// `None` if the findings explain the verdict.
pub(super) fn describe_deciding_quorum(cluster: &ClusterReport) -> Option<String> {
    let state = cluster.quorum.state;
    let effect = match state {
        QuorumState::Lost | QuorumState::Unknown => "fails every gate",
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => "counts for serving",
    };
    cluster.is_decided_by_quorum().then(|| format!("quorum {}, which {effect}", state.name()))
}

fn join_clauses(first: Option<&str>, rest: &str) -> String {
    match first {
        Some(first) if rest.is_empty() => first.to_owned(),
        Some(first) => format!("{first}; {rest}"),
        None => rest.to_owned(),
    }
}
