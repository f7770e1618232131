//! etcd keeps every old value of a key until it is compacted.

use super::heavy_writes;
use super::space::{claim_space, find_space};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_size;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let space = find_space(evidence);
    let is_large = space.history >= (256 << 20) as f64
        || [HarmKind::Quota, HarmKind::Size, HarmKind::Disk]
            .into_iter()
            .any(|kind| evidence.find_harm(kind).is_some());
    let uncompacted = evidence.find_failure("compaction");
    let bytes = Some(if uncompacted.is_some() { space.history + 0.5 * space.unknown } else { space.history })
        .filter(|bytes| *bytes > 0.0 && is_large)?;
    let writer = heavy_writes::find_heavy_rate(evidence)
        .and(evidence.activity.writes.as_ref())
        .and_then(|writes| writes.keys.find_top(|totals| totals.bytes));
    let fix = match evidence.is_under_kubernetes() {
        true => {
            "Check that the API server compacts (--etcd-compaction-interval), and find the controller that rewrites its objects."
        }
        false => {
            "Start every member with --auto-compaction-retention=1h, or less if keys are rewritten often."
        }
    };
    let explanation = Explanation::new(
        "history-piles-up",
        "old values of keys pile up, because they are not compacted in time",
    )
    .about(writer.map(|(top, _)| &top.prefix))
    .because((space.history > 0.0).then(|| {
        format!(
            "The keys need {}, and their history takes {}.",
            format_size(space.live),
            format_size(space.history)
        )
    }))
    .because(uncompacted.map(|failed| format!("{}.", failed.summary.trim_end_matches('.'))))
    .because(writer.map(|(top, percent)| format!("{} has {percent}% of the written bytes.", top.prefix)))
    .explaining_all(claim_space(bytes, true, &space))
    .absorbing(&["data-growth", "compaction", "write-load"]);
    Some(explanation.advising(
        "Drop the history, and shrink the files: `quorate defrag --compact`.",
        fix,
        "`quorate defrag --compact --dry-run` shows the plan.",
    ))
}
