use crate::facts::{CommonFacts, Reason, VoteRule, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::profile::JoinMethod;
use crate::quorum;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "even-voters",
    family: Family::Quorum,
    question: "Is the number of voters odd?",
    why: "An even number of voters needs a larger majority but tolerates no more failures: 4 voters tolerate \
          1 failure, the same as 3. If the network splits them into two halves, neither half has a quorum.",
    runbook: Some("even-members"),
    thresholds: &[],
    sources: &[
        "Consul operator raft configuration; Consul itself warns only about an even bootstrap_expect",
        "https://etcd.io/docs/v3.6/faq/#why-an-odd-number-of-cluster-members",
        "https://etcd.io/docs/v3.6/op-guide/runtime-configuration/ (two members: removing one is unsafe)",
    ],
    rules: &[
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Add one server, or make one server an observer (server.N=…:observer). `quorate size` shows how \
                     many failures each size tolerates.",
            ),
        },
        Rule::Common {
            judge,
            remedy: Remedy {
                consul: Fix::changing_members(
                    "Add one server, or remove one while all voters serve. `quorate size` shows how many \
                         failures each size tolerates.",
                ),
                vault: Fix::changing_members(
                    "Add one server, or remove one while all voters serve. `quorate size` shows how many failures each \
                    size tolerates.",
                ),
                ..Remedy::same(Fix::changing_members(
                    "Add one voter (add it as a learner, then promote it), or remove one while all voters serve. \
                     `quorate size` shows how many failures each size tolerates.",
                ))
            },
        },
    ],
};

/// An oracle can let half of the voters continue. quorate cannot read what the oracle says.
fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let oracle = zookeeper
        .responding_members()
        .find_map(|member| member.settings.parsed_setting("oraclePath").known()?.map(str::to_owned));
    let Some(path) = oracle else { return judge(facts, policy, Timestamp::UNIX_EPOCH) };
    let message = "an oracle ({path}) can let half of the voters continue. quorate cannot ask the oracle: when only \
                   half of the voters serve, it reports quorum as lost";
    Outcome::from_problem(Problem::new(Severity::Info, message).with_value("path", path).with_remedy(
        Fix::new("Make sure that the oracle lets only one half continue: if both halves continue, there are two ensembles."),
    ))
}

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Critical);
    }
    let voters = facts.voters().count();
    match voters {
        0 => Outcome::unknown(explain_no_voters(facts), Severity::Critical),
        2 => Outcome::from_problem(
            Problem::new(
                Severity::Critical,
                "2 voters tolerate no failure: if one stops, no write succeeds, and the lost voter cannot be \
                 removed any more. One voter alone would be safer",
            )
            .with_value("voters", voters)
            .with_remedy(match facts.members.len() > voters && facts.backend.profile().members.joining == JoinMethod::AsLearner {
                true => Fix::new("A third member is listed as a learner. Once it runs, give it a vote: `quorate member promote`."),
                false if facts.members.len() > voters && facts.backend.profile().members.joining == JoinMethod::ByGossip => {
                    Fix::changing_members("A third server is listed without a vote. If it has just \
                         joined, wait until autopilot promotes it. Otherwise add a voter: `quorate member \
                         add`.")
                }
                false => match facts.backend.profile().members.joining {
                    JoinMethod::AsLearner => Fix::changing_members("Add a third voter now, while both voters serve: `quorate \
                         member add --peer-urls=PEER_URL`."),
                    JoinMethod::ByNumber => Fix::changing_members("Add a third voter now, while both voters serve: `quorate \
                         member add --peer-urls=HOST:2888,HOST:3888`."),
                    JoinMethod::ByGossip | JoinMethod::ByRequest => Fix::changing_members("Add a third voter now, while both voters serve: `quorate \
                         member add`."),
                },
            }),
        ),
        _ if facts.votes != VoteRule::Majority => Outcome::NotApplicable(
            "the voters are in weighted groups: the number of voters alone does not decide".into(),
        ),
        _ if voters.is_multiple_of(2) => Outcome::from_problem(
            Problem::new(
                Severity::Warning,
                "{voters} voters tolerate the loss of {tolerance}, the same as {fewer} voters, but {needed} \
                 must agree",
            )
            .with_value("voters", voters)
            .with_value("tolerance", quorum::failure_tolerance(voters))
            .with_value("needed", quorum::majority_size(voters))
            .with_value("fewer", voters - 1),
        ),
        _ => Outcome::Clear(vec![("voters", Value::from(voters))]),
    }
}

/// Explains why no voter is known.
pub(super) fn explain_no_voters(facts: &CommonFacts) -> Reason {
    Reason::about("the number of voters", facts.membership.reason_or("the member list has no voter"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    #[test]
    fn two_is_the_worst_size() {
        for odd in [1, 3, 5, 9] {
            assert_problems(&CHECK, &etcd_cluster(odd), &[]);
        }
        assert_problems(&CHECK, &etcd_cluster(2), &[Severity::Critical]);
        assert_problems(&CHECK, &etcd_cluster(4), &[Severity::Warning]);
        assert_problems(&CHECK, &etcd_cluster(6), &[Severity::Warning]);
    }

    #[test]
    fn an_oracle_can_help_two_voters() {
        let mut two = crate::checks::testing::zookeeper_ensemble(2);
        assert_problems(&CHECK, &two, &[Severity::Critical]);
        two.set_file_setting("n1", "oraclePath", Some("/chassis/mastership"));
        assert_problems(&CHECK, &two, &[Severity::Info]);
    }

    #[test]
    fn learners_do_not_count_and_no_members_are_unknown() {
        let mut facts = etcd_cluster(4);
        facts.member_mut("n4").voter = false;
        assert_problems(&CHECK, &facts, &[]);
        let mut none = etcd_cluster(0);
        none.0.common.membership = Observed::unknown("no endpoint answered");
        assert_unknown(&CHECK, &none, Severity::Critical);
    }
}
