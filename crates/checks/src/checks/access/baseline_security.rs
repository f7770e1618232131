use crate::baseline::compare_security;
use crate::checks::baseline_helpers::judge_by_baseline;
use crate::facts::Facts;
use crate::finding::{Check, Family, Fix, Outcome, Remedy, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "baseline-security",
    family: Family::Access,
    question: "Are the issuers and the security settings those of the baseline?",
    why: "Protection that is turned off during an incident is often not turned on again. A certificate from another CA \
          means that another key decides who is trusted.",
    runbook: Some("baseline-changed"),
    thresholds: &[],
    sources: &[
        "the file in clusters.NAME.baseline of the config file, the listeners of the members, and their settings",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Undo the change. If it was intended, record it: `quorate baseline save`.",
        )),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_by_baseline(&facts.common, Severity::Warning, |baseline| compare_security(baseline, facts))
}
