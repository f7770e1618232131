//! Chooses the explanations by the harm that they account for. One whose harm is already explained is an effect, and is left out.

use super::answer::{Answer, Explanation, Harm, HarmKind, Span};
use super::evidence::Evidence;
use super::harm::weigh;
use super::unexplained;
use std::collections::BTreeMap;

/// An explanation has to account for so much of one harm, beyond what better ones do.
const LEAST_SHARE: f64 = 0.35;

/// The checks that report a harm itself. Whatever explains the harm absorbs them.
fn list_effects(kind: HarmKind) -> &'static [&'static str] {
    match kind {
        HarmKind::Outage | HarmKind::MemberOut => &[
            "quorum-lost",
            "quorum-margin",
            "leader-agreement",
            "linearizable-read",
            "raft-lag",
            "autopilot",
            "start-failure",
            "repeated-errors",
        ],
        HarmKind::Crashes => &["restarts"],
        HarmKind::Elections => &["election-causes", "leader-churn", "election-time"],
        HarmKind::Slow | HarmKind::SlowEarlier => &[
            "slow-requests",
            "commit-latency",
            "linearizable-read",
            "heartbeats",
            "proposals",
            "raft-saturation",
            "failed-requests",
            "repeated-errors",
        ],
        HarmKind::SessionsLost => &["client-sessions", "repeated-errors"],
        HarmKind::Quota => &["db-quota", "alarms", "data-growth", "failed-requests"],
        HarmKind::Heap | HarmKind::Memory => &["jvm", "memory", "memory-use", "process-limits"],
        HarmKind::Disk => &["disk-space", "disk-use"],
        HarmKind::Growth => &["data-growth"],
        HarmKind::Divergence
        | HarmKind::SlowTakeover
        | HarmKind::DeadEntries
        | HarmKind::Size
        | HarmKind::Watches
        | HarmKind::Leases => &[],
        _ => &["failed-requests", "repeated-errors", "server-errors"],
    }
}

pub(super) fn choose_explanations(candidates: Vec<Explanation>, evidence: &Evidence<'_>) -> Answer {
    let has_harm = |candidate: &Explanation| {
        candidate.explains.iter().any(|claim| evidence.find_harm(claim.kind).is_some())
    };
    let (mut candidates, mut risks): (Vec<_>, Vec<_>) = candidates.into_iter().partition(has_harm);
    let mut left: BTreeMap<HarmKind, f64> = evidence.harms.iter().map(|harm| (harm.kind, 1.0)).collect();
    let mut explanations = Vec::new();
    while let Some(at) = find_best(&candidates, &left, evidence) {
        let mut best = candidates.remove(at);
        best.explains
            .retain(|claim| left.get(&claim.kind).is_some_and(|left| claim.share.min(*left) >= LEAST_SHARE));
        for claim in &best.explains {
            left.entry(claim.kind).and_modify(|left| *left -= claim.share);
        }
        explanations.push(complete(best, evidence));
    }
    risks.retain(|risk| risk.explains.iter().any(|claim| claim.share >= LEAST_SHARE));
    for risk in &mut risks {
        risk.explains.clear();
        risk.absorbs.retain(|check| evidence.find_failure(check).is_some());
    }
    // Requests wait during an outage, whatever its cause.
    left.retain(|kind, _| *kind != HarmKind::Slow || evidence.find_harm(HarmKind::Outage).is_none());
    let is_open = |harm: &&Harm| left.get(&harm.kind).is_some_and(|left| *left > 1.0 - LEAST_SHARE);
    Answer {
        unexplained: evidence
            .harms
            .iter()
            .filter(is_open)
            .map(|harm| unexplained::describe(harm, evidence))
            .collect(),
        ruled_out: unexplained::list_ruled_out(&explanations, evidence),
        harms: evidence.harms.clone(),
        has_symptom: evidence.symptom.is_some(),
        explanations,
        risks,
    }
}

/// Among equally good candidates, the first one wins.
fn find_best(
    candidates: &[Explanation],
    left: &BTreeMap<HarmKind, f64>,
    evidence: &Evidence<'_>,
) -> Option<usize> {
    let score = |(at, candidate): (usize, &Explanation)| {
        let gains = candidate.explains.iter().filter_map(|claim| {
            let share =
                Some(claim.share.min(*left.get(&claim.kind)?)).filter(|share| *share >= LEAST_SHARE)?;
            Some(share * weigh(evidence.find_harm(claim.kind)?, evidence))
        });
        Some((at, gains.reduce(|sum, gain| sum + gain)?))
    };
    candidates.iter().enumerate().filter_map(score).rev().max_by(|a, b| a.1.total_cmp(&b.1)).map(|(at, _)| at)
}

fn complete(mut explanation: Explanation, evidence: &Evidence<'_>) -> Explanation {
    let harms = explanation.explains.iter().filter_map(|claim| evidence.find_harm(claim.kind));
    explanation.span = harms.map(|harm| harm.span).reduce(Span::join).unwrap_or_default();
    let effects = explanation.explains.iter().flat_map(|claim| list_effects(claim.kind));
    for check in std::mem::take(&mut explanation.absorbs).iter().map(String::as_str).chain(effects.copied()) {
        if evidence.find_failure(check).is_some() && !explanation.absorbs.iter().any(|known| known == check) {
            explanation.absorbs.push(check.to_owned());
        }
    }
    explanation
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn effects_are_checks() {
        use HarmKind::*;
        for kind in [Outage, Crashes, Elections, Slow, SessionsLost, Quota, Heap, Disk, Growth, Errors] {
            assert_eq!(
                list_effects(kind).iter().find(|slug| crate::checks::find_check(slug).is_none()),
                None
            );
        }
    }
}
