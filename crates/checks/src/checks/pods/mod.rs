//! What only the StatefulSet or the containers of a cluster show.

pub(super) mod chart_values;
mod claim_retention;
mod disruption_budget;
mod empty_members;
mod ephemeral_data;
mod liveness_probe;
mod node_spread;
mod pod_order;
mod ready_pods;
pub(super) mod remedies;
mod stop_hook;
#[cfg(test)]
mod tests;

use crate::facts::{CommonFacts, StatefulSet, Workload};
use crate::finding::{Check, Outcome};

pub(super) const CHECKS: &[&Check] = &[
    &empty_members::CHECK,
    &ready_pods::CHECK,
    &ephemeral_data::CHECK,
    &claim_retention::CHECK,
    &node_spread::CHECK,
    &disruption_budget::CHECK,
    &liveness_probe::CHECK,
    &stop_hook::CHECK,
    &pod_order::CHECK,
];

const STATEFUL_SETS: &str = "https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/";

const NO_STATEFUL_SET: &str = "its pods have no StatefulSet";

fn judge_set(facts: &CommonFacts, judge: impl FnOnce(&Workload, &StatefulSet) -> Outcome) -> Outcome {
    match facts.workload.as_ref().and_then(|workload| Some((workload, workload.stateful_set.as_ref()?))) {
        Some((workload, set)) => judge(workload, set),
        None => {
            Outcome::NotApplicable("name the cluster by its StatefulSet: k8s://NAMESPACE/STATEFULSET".into())
        }
    }
}

/// Like `judge_set`, for checks that apply only if there is more than one pod.
fn judge_replicas(facts: &CommonFacts, judge: impl FnOnce(&Workload, &StatefulSet) -> Outcome) -> Outcome {
    judge_set(facts, |workload, set| match workload.containers.len() {
        1 => Outcome::NotApplicable("there is one pod: see single-voter".into()),
        _ => judge(workload, set),
    })
}
