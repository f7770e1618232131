use super::even_voters::explain_no_voters;
use crate::facts::{CommonFacts, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "single-voter",
    family: Family::Quorum,
    question: "Is there more than one voter?",
    why: "If the only voter stops, the whole cluster stops. If its disk is lost, only a backup is left.",
    runbook: Some("even-members"),
    thresholds: &[],
    sources: &[
        "Consul operator raft configuration",
        "https://etcd.io/docs/v3.6/faq/#what-is-failure-tolerance",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Add two voters, one after the other (add each as a learner, then promote it). Or make sure that \
                   backups are taken and that a restore was tested.",
            ),
            zookeeper: Fix::changing_members(
                "Add two servers, one after the other: with `quorate member add` if reconfigEnabled is true, and otherwise as \
                    step 5 of the runbook shows. Never start both new servers while the existing one is down or \
                    standalone: they would elect a leader without data. Or make sure that backups are taken and that a \
                    restore was tested.",
            ),
            consul: Fix::changing_members(
                "Add two servers, one after the other: wait until each one is a voter. Or make sure that \
                     snapshots are taken and that a restore was tested.",
            ),
            vault: Fix::new(
                "Join and unseal two more servers, one after the other: wait until each one is a voter. Or make sure \
                    that snapshots are taken and that a restore was tested.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Warning);
    }
    match facts.voters().count() {
        0 => Outcome::unknown(explain_no_voters(facts), Severity::Warning),
        1 => {
            let name = facts.voters().next().map(crate::facts::Member::label).unwrap_or_default();
            Outcome::from_problem(
                Problem::new(Severity::Warning, "{name} is the only voter: if it stops, the cluster stops")
                    .with_value("name", name)
                    .with_value("voters", 1u64),
            )
        }
        voters => Outcome::Clear(vec![("voters", Value::from(voters))]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};

    #[test]
    fn one_voter_is_reported() {
        assert_problems(&CHECK, &etcd_cluster(1), &[Severity::Warning]);
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Warning);
        let mut with_learner = etcd_cluster(2);
        with_learner.member_mut("n2").voter = false;
        assert_problems(&CHECK, &with_learner, &[Severity::Warning]);
    }
}
