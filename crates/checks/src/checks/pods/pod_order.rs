use super::{NO_STATEFUL_SET, STATEFUL_SETS, judge_replicas};
use crate::facts::{CommonFacts, Observed, QuorumNeed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "pod-order",
    family: Family::Pods,
    question: "Can all pods come back after all have stopped?",
    why: "With OrderedReady, the second pod is created only when the first is ready. If that needs a quorum, the second \
          is never created.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[STATEFUL_SETS],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Set `podManagementPolicy: Parallel`. The field cannot be changed in place: the runbook creates the StatefulSet again, \
             and keeps its pods running.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_replicas(facts, |_, set| match &set.readiness {
        _ if set.is_stand_in => Outcome::NotApplicable(NO_STATEFUL_SET.into()),
        _ if !set.is_ordered => Outcome::Clear(vec![("policy", "Parallel".into())]),
        Observed::Known(QuorumNeed::Never) => Outcome::Clear(vec![("readiness_needs_quorum", "no".into())]),
        Observed::Known(QuorumNeed::AfterRestart | QuorumNeed::Always) => {
            Outcome::from_problem(Problem::new(
                Severity::Warning,
                "pods are created one by one (OrderedReady), and the first is not ready without a quorum: after an outage, no other follows",
            ))
        }
        Observed::Unknown(why) => {
            Outcome::unknown(Reason::about("what the readiness probe does", why), Severity::Warning)
        }
    })
}
