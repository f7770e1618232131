//! Consul's followers pass each read on to the leader, unless it allows stale data.

use crate::explain::answer::{Explanation, HarmKind, Symptom};
use crate::explain::evidence::Evidence;
use crate::facts::activity::Counter;

const LEAST_PER_SECOND: f64 = 100.0;
const LEADER_SHARE: f64 = 0.9;
const BUSY_CORES: f64 = 0.5;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let (leader, usage) = evidence.activity.list_usages().find(|(member, _)| evidence.leads(&member.name))?;
    let all = evidence.sum_rates(Counter::Queries);
    let own = usage.rate(Counter::Queries).filter(|own| {
        *own >= LEAST_PER_SECOND.max(all * LEADER_SHARE) && evidence.activity.list_usages().count() > 1
    })?;
    let requests = evidence.activity.sum_requests();
    let busiest = requests.iter().find(|kind| kind.is_detail && 2.0 * kind.per_second >= own);
    // Reading from the leader is Consul's default, so it is a cause only where the leader is busy.
    let is_strained = leader.process.cpu_cores >= Some(BUSY_CORES)
        || evidence.is_named(Symptom::Slow)
        || evidence.find_harm(HarmKind::Slow).is_none();
    let explanation = Explanation::new(
        "reads-on-leader",
        format!("all reads go to the leader {}, because they do not allow stale data", leader.name),
    )
    .on_members([&leader.name])
    .because(format!(
        "It answers {own:.0} of {all:.0} reads a second{}.",
        busiest.map(|kind| format!(", most of them \"{}\"", kind.kind)).unwrap_or_default()
    ))
    .explaining(HarmKind::Slow, if is_strained { 0.5 } else { 0.0 });
    Some(explanation.advising(
        "Let the followers answer: set discovery_max_stale on the agents, or add ?stale to the busiest queries.",
        "Use blocking queries instead of polling.",
        "`quorate diagnose -v` shows the requests of each member.",
    ))
}
