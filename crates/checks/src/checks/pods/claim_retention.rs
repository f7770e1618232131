use super::{NO_STATEFUL_SET, STATEFUL_SETS, judge_set};
use crate::facts::CommonFacts;
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "claim-retention",
    family: Family::Pods,
    question: "Do the volumes outlive a scale-down?",
    why: "With `whenScaled: Delete`, a StatefulSet deletes the claims of the pods that it removes. Scaling to 0, the usual \
          first step of a repair, then deletes every copy of the data.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[STATEFUL_SETS],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::changing_members(
            "Keep the claims: set both values of persistentVolumeClaimRetentionPolicy to Retain. No pod restarts.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_set(facts, |_, set| match (set.deletes_claims_on_scale_down, set.deletes_claims_with_itself) {
        _ if set.is_stand_in => Outcome::NotApplicable(NO_STATEFUL_SET.into()),
        (true, _) => Outcome::from_problem(Problem::new(
            Severity::Warning,
            "scaling down deletes the volumes (whenScaled: Delete)",
        )),
        (false, true) => Outcome::from_problem(Problem::new(
            Severity::Info,
            "deleting the StatefulSet deletes the volumes (whenDeleted: Delete)",
        )),
        (false, false) => Outcome::Clear(vec![("claims", "retained".into())]),
    })
}
