//! The heap of a JVM is too small for its load, so collections stop the server.

use super::effects::{claim_absence, claim_elections, count_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::growth;
use crate::explain::words::{count_times, join_names};
use crate::facts::history::ElectionCause;
use std::collections::BTreeSet;

/// What follows from long collections.
pub(super) fn claim_pauses(evidence: &Evidence<'_>) -> Vec<(HarmKind, f64)> {
    let members: BTreeSet<&str> = evidence
        .find_harm(HarmKind::Heap)
        .iter()
        .flat_map(|harm| &harm.members)
        .map(String::as_str)
        .collect();
    let causes =
        [ElectionCause::Pause, ElectionCause::DiskStall, ElectionCause::NotKnown, ElectionCause::Restart];
    let mut claims = vec![
        (HarmKind::Slow, 0.9),
        (HarmKind::SlowEarlier, 0.7),
        (HarmKind::SessionsLost, 0.7),
        (HarmKind::Crashes, 0.7),
    ];
    claims.push(claim_elections(count_elections(&causes, &members, evidence)));
    claims.extend(claim_absence(&members, 0.8, evidence));
    claims
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let harm = evidence.find_harm(HarmKind::Heap)?;
    let member = evidence.list_members().find(|member| harm.members.contains(&member.name))?;
    let tree_share = growth::estimate_tree_share(member);
    let collections = member.process.collections.filter(|collections| collections.full_count > 0);
    let explanation = Explanation::new(
        "full-heap",
        format!("the heap of {} is too small for its load", join_names(&harm.members)),
    )
    .on_members(&harm.members)
    .because(collections.map(|collections| {
        format!(
            "The JVM collected the whole heap {} while quorate measured.",
            count_times(collections.full_count)
        )
    }))
    .because(tree_share.map(|share| {
        format!(
            "The znodes need about {:.0}% of it; the rest holds watches, sessions and recent writes.",
            share * 100.0
        )
    }))
    .explaining(HarmKind::Heap, 0.6)
    .explaining_all(claim_pauses(evidence).into_iter().map(|(kind, share)| (kind, 0.95 * share)))
    .absorbing(&["jvm", "stalls"]);
    Some(explanation.advising(
        "Raise -Xmx, to at most three quarters of the memory limit, one server at a time.",
        "Keep values small: the last 500 writes stay in the heap (zookeeper.commitLogCount).",
        "`jstat -gcutil PID 1s` shows the old generation and the full collections.",
    ))
}
