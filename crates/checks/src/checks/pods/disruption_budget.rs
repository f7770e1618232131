use super::judge_replicas;
use crate::facts::{CommonFacts, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use crate::quorum::failure_tolerance;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "disruption-budget",
    family: Family::Pods,
    question: "Does a disruption budget keep the quorum when nodes are drained?",
    why: "An upgrade of Kubernetes, or an autoscaler, evicts pods as fast as their budget allows. Without one, it can evict \
          all voters at once.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &["https://kubernetes.io/docs/tasks/run-application/configure-pdb/"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Give these pods one PodDisruptionBudget with `maxUnavailable: 1`, which selects no other pods.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_replicas(facts, |workload, set| {
        let budgets = match &set.budgets {
            _ if set.is_static => return Outcome::NotApplicable("a drain does not evict static pods".into()),
            Observed::Known(budgets) => budgets,
            Observed::Unknown(why) => {
                return Outcome::unknown(Reason::about("the disruption budgets", why), Severity::Warning);
            }
        };
        // Further pods have no vote. Fewer voters are a finding of their own.
        let voters = facts.voters().count();
        let voters = if set.is_stand_in && voters > 0 || facts.members.len() == workload.containers.len() {
            voters
        } else {
            workload.containers.len()
        };
        let tolerated = failure_tolerance(voters);
        let problem = match budgets.iter().min_by_key(|budget| budget.allowed) {
            None => Problem::new(Severity::Warning, "no disruption budget selects its pods: a drain can evict all voters at once"),
            Some(budget) if budget.allowed > tolerated as u64 => {
                Problem::new(Severity::Warning, "the disruption budget {budget} lets {allowed} of its pods be evicted at once, but the quorum survives the loss of {tolerated}")
                    .with_value("budget", budget.name.as_str())
                    .with_value("allowed", budget.allowed)
                    .with_value("tolerated", tolerated)
            }
            Some(budget) => return Outcome::Clear(vec![("budget", budget.name.as_str().into()), ("allowed", budget.allowed.into())]),
        };
        Outcome::from_problem(problem)
    })
}
