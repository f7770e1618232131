use crate::baseline::compare_members;
use crate::checks::baseline_helpers::judge_by_baseline;
use crate::facts::CommonFacts;
use crate::finding::{Check, Family, Fix, Outcome, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "baseline-members",
    family: Family::Membership,
    question: "Are the members those of the baseline?",
    why: "Every member receives all data, and a voter can become the leader. A member that was added without a review \
          shows a mistake in automation, or a stolen certificate.",
    runbook: Some("baseline-changed"),
    thresholds: &[],
    sources: &["the file in clusters.NAME.baseline of the config file, and the member list of the cluster"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Find out who made this change. If it was intended, record it: `quorate baseline save`. If not, see the runbook.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_by_baseline(facts, Severity::Critical, |baseline| compare_members(baseline, facts))
}
