//! Finds the harm. It says nothing of causes.

pub(super) mod growth;
pub(super) mod outage;
pub(super) mod refusals;
pub(super) mod waits;

use super::answer::{Harm, HarmKind, Symptom};
use super::evidence::Evidence;

/// The worst first, and at most one of each kind.
pub(super) fn list_harms(evidence: &Evidence<'_>) -> Vec<Harm> {
    let mut harms =
        [outage::list_harms(evidence), waits::list_harms(evidence), growth::list_harms(evidence)].concat();
    harms.extend(refusals::list_harms(evidence, &harms));
    harms.sort_by(|a, b| weigh(b, evidence).total_cmp(&weigh(a, evidence)));
    harms
}

/// How much it matters, beside other harm. The scale is our own.
pub(super) fn weigh(harm: &Harm, evidence: &Evidence<'_>) -> f64 {
    /// What is over matters less than anything that goes on.
    const ENDED: f64 = 0.1;
    const NAMED: f64 = 3.0;
    let weight = match harm.kind {
        HarmKind::Outage | HarmKind::Divergence => 100.0,
        HarmKind::Audit => 80.0,
        HarmKind::Quota | HarmKind::Disk | HarmKind::Heap | HarmKind::Memory => {
            (harm.size - 50.0).clamp(20.0, 50.0)
        }
        HarmKind::MemberOut | HarmKind::Crashes | HarmKind::Connections | HarmKind::SlowTakeover => 35.0,
        HarmKind::Slow | HarmKind::SlowEarlier => (harm.size / 10.0).clamp(20.0, 45.0),
        HarmKind::Elections => (20.0 + 3.0 * harm.size).min(40.0),
        HarmKind::Handshakes | HarmKind::DeadEntries | HarmKind::Revocations => 12.0,
        _ => 20.0,
    };
    let is_named = evidence.is_named(find_symptom(harm.kind));
    weight * if harm.span.goes_on() { 1.0 } else { ENDED } * if is_named { NAMED } else { 1.0 }
}

fn find_symptom(kind: HarmKind) -> Symptom {
    match kind {
        HarmKind::Slow | HarmKind::SlowEarlier => Symptom::Slow,
        HarmKind::Elections | HarmKind::SlowTakeover => Symptom::Elections,
        HarmKind::SessionsLost | HarmKind::AgentsFail => Symptom::Sessions,
        HarmKind::Heap | HarmKind::Memory | HarmKind::Watches => Symptom::Memory,
        HarmKind::Quota
        | HarmKind::Disk
        | HarmKind::Growth
        | HarmKind::Size
        | HarmKind::Leases
        | HarmKind::DeadEntries => Symptom::Growth,
        _ => Symptom::Errors,
    }
}
