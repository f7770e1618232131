//! Requests wait while etcd defragments or compacts its database.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, Period, SignTotals};
use crate::explain::harm::waits;
use crate::explain::words::{count_times, format_wait};
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let slow: Vec<_> = [HarmKind::Slow, HarmKind::SlowEarlier]
        .into_iter()
        .filter_map(|kind| evidence.find_harm(kind))
        .collect();
    let weigh = |kind| {
        let runs = || evidence.list_signs(std::slice::from_ref(kind)).filter(|run| run.worst_ms >= 100.0);
        let periods: Vec<Period> = runs().map(Period::from_sign).collect();
        let claims: Vec<_> =
            slow.iter().map(|harm| (harm.kind, waits::find_share_within(&periods, harm, evidence))).collect();
        let best = claims.iter().map(|(_, share)| *share).reduce(f64::max).filter(|share| *share >= 0.6)?;
        Some((*kind, SignTotals::add_up(runs())?, claims, best))
    };
    let (kind, runs, claims, share) =
        [SignKind::Defragmentation, SignKind::Compaction].iter().find_map(weigh)?;
    let (title, aid, fix) = match kind {
        SignKind::Defragmentation => (
            "a defragmentation blocks the member that it runs on",
            "Find the job that runs `etcdctl defrag`, and suspend it.",
            "Defragment rarely, at a quiet time: `quorate defrag` skips members with little to gain, and moves the leader away first.",
        ),
        _ => (
            "compactions hold up the requests",
            "Write less, or compact more often, so that each compaction has less to do.",
            "Lower --compaction-batch-limit (before 3.6 with the prefix experimental-), or use a faster disk.",
        ),
    };
    let figure = format!(
        "It ran {}, for up to {}, and {:.0}% of the waiting time falls into those moments.",
        count_times(runs.count),
        format_wait(runs.worst_ms),
        share * 100.0
    );
    let explanation = Explanation::new("maintenance", title).on_members(&runs.members).because(figure);
    Some(
        explanation
            .explaining_all(claims.into_iter().map(|(kind, share)| (kind, 0.85 * share)))
            .absorbing(&["backend-commit", "stalls"])
            .advising(aid, fix, "`quorate diagnose -v` has these runs on its timeline."),
    )
}
