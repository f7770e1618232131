use super::even_voters::explain_no_voters;
use crate::facts::{CommonFacts, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const MOST_VOTERS: Threshold = Threshold {
    key: "voters_most",
    default: Limit::Count(7.0),
    source: "https://etcd.io/docs/v3.6/faq/#what-is-maximum-cluster-size (no more than seven)",
};

pub(super) const CHECK: Check = Check {
    slug: "too-many-voters",
    family: Family::Quorum,
    question: "Is the number of voters small enough for fast writes?",
    why: "Every write goes to every voter and waits for a majority. With more than seven voters writes get \
          slower, and the extra tolerance is rarely needed.",
    runbook: Some("even-members"),
    thresholds: &[MOST_VOTERS],
    sources: &[
        "Vault physical/raft raft_checks.go (hashicorp): more than 7 voters",
        "https://etcd.io/docs/v3.6/faq/#what-is-maximum-cluster-size",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Remove voters one at a time, until 5 or 7 are left, while all voters serve.",
            ),
            zookeeper: Fix::new(
                "Change voters to observers (server.N=…:observer), one at a time, until 5 or 7 voters are \
                        left.",
            ),
            consul: Fix::changing_members(
                "Remove servers one at a time (`consul leave` on each), until 5 are left. Use client agents or \
                     read replicas to serve reads.",
            ),
            vault: Fix::changing_members(
                "Remove servers one at a time with `quorate member remove`, until 5 are left.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Warning);
    }
    let voters = facts.voters().count();
    let most = policy.value(&MOST_VOTERS);
    if voters == 0 {
        return Outcome::unknown(explain_no_voters(facts), Severity::Warning);
    }
    if voters as f64 > most {
        return Outcome::from_problem(
            Problem::new(
                Severity::Warning,
                "{voters} voters (limit {most}): every write waits for {needed} of them",
            )
            .with_value("voters", voters)
            .with_value("most", Value::Number(most))
            .with_value("needed", crate::quorum::majority_size(voters)),
        );
    }
    Outcome::Clear(vec![("voters", Value::from(voters))])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};

    #[test]
    fn seven_is_the_most() {
        assert_problems(&CHECK, &etcd_cluster(7), &[]);
        assert_problems(&CHECK, &etcd_cluster(9), &[Severity::Warning]);
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Warning);
    }
}
