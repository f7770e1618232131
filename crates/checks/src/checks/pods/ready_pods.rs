use super::judge_set;
use crate::facts::CommonFacts;
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use crate::quorum::assess_quorum;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "ready-pods",
    family: Family::Pods,
    question: "Does the Service have a pod to send clients to?",
    why: "A Service sends clients only to pods that are ready. quorate reaches each pod directly, so it can see a healthy quorum while \
          no client can connect.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &["https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/#conditions"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::changing_members(
            "Restart no pod. If they have just started, wait for the initial delay of their readiness probe. Otherwise see why it \
             fails: `{describe}`.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_set(facts, |workload, set| {
        let ready: Vec<bool> = workload.containers.iter().filter_map(|pod| pod.is_ready).collect();
        let count = ready.iter().filter(|is_ready| **is_ready).count();
        match workload.containers.first() {
            _ if ready.is_empty() => {
                Outcome::NotApplicable("these facts do not say which pods are ready".into())
            }
            _ if count > 0 => Outcome::Clear(vec![("ready", count.into())]),
            Some(first) if assess_quorum(facts).state.is_serving() => Outcome::from_problem(
                Problem::new(
                    Severity::Critical,
                    "the cluster has a quorum, but no pod is ready: its Service has no endpoint",
                )
                .with_value(
                    "describe",
                    crate::quote::command_line(&format!("{} describe pod", set.kubectl), &[&first.name]),
                ),
            ),
            _ => Outcome::NotApplicable("the cluster does not serve: see quorum-lost".into()),
        }
    })
}
