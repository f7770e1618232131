use super::judge_replicas;
use crate::facts::{CommonFacts, Member};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use crate::quorum::{have_quorum, majority_size};
use jiff::Timestamp;
use std::collections::BTreeSet;

pub(super) const CHECK: Check = Check {
    slug: "node-spread",
    family: Family::Pods,
    question: "Does the quorum survive the loss of any single node?",
    why: "The scheduler may put several voters on one node, unless the pods forbid that.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[
        "https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/#inter-pod-affinity-and-anti-affinity",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Give the pods a required podAntiAffinity with the topology key kubernetes.io/hostname. You need a node for each \
             voter that can attach its volume.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_replicas(facts, |workload, _| {
        let voters = facts.voters().count();
        if voters == 0 {
            return Outcome::unknown("the voters", Severity::Warning);
        }
        let find_node = |member: &Member| workload.find_container(member)?.node.as_deref();
        let nodes: BTreeSet<&str> = facts.voters().filter_map(find_node).collect();
        let mut tally = Tally::new();
        for voter in facts.voters().filter(|voter| find_node(voter).is_none()) {
            tally.add_gap_on(voter.label(), "it has no pod on a node", Severity::Warning);
        }
        for node in &nodes {
            let (inside, others): (Vec<&Member>, Vec<&Member>) =
                facts.voters().partition(|voter| find_node(voter) == Some(node));
            if inside.len() > 1 && !have_quorum(facts, others.into_iter()) {
                let message = "if node {node} fails, quorum is lost: {inside} of {voters} voters are there, and {needed} are needed";
                let problem = Problem::new(Severity::Warning, message)
                    .with_value("node", *node)
                    .with_value("inside", inside.len());
                tally.add_problem(
                    problem.with_value("voters", voters).with_value("needed", majority_size(voters)),
                );
            }
        }
        tally.add_evidence("nodes", nodes.len());
        tally.into_outcome()
    })
}
