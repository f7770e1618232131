use super::judge_replicas;
use crate::facts::{CommonFacts, Observed};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "stop-hook",
    family: Family::Pods,
    question: "Does a member stay a member when its pod stops?",
    why: "A preStop hook that removes the member shrinks the cluster at each restart. If several pods stop, the members \
          that were removed do not come back with their data.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &["https://kubernetes.io/docs/concepts/containers/container-lifecycle-hooks/"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::changing_members(
            "Save a snapshot, then remove the hook from the StatefulSet. The old pods still run it once. Never scale to 0.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_replicas(facts, |_, set| match &set.removes_on_stop {
        Observed::Known(false) => Outcome::Clear(vec![("removes_member", "no".into())]),
        Observed::Known(true) => Outcome::from_problem(
            Problem::new(
                Severity::Warning,
                "the preStop hook removes the member from the cluster whenever its pod stops",
            )
            .with_prohibitions([Prohibition::Restart]),
        ),
        // As a problem, `restart --skip` can pass over it.
        Observed::Unknown(why) => Outcome::from_problem(
            Problem::new(Severity::Info, "the preStop hook may remove the member from the cluster: {why}")
                .with_value("why", why.as_str())
                .with_remedy(Fix::new(
                    "Read it. If it leaves the member list alone, pass `--skip stop-hook`.",
                ))
                .with_prohibitions([Prohibition::Restart]),
        ),
    })
}
