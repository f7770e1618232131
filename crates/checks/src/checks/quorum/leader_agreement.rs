use crate::facts::{CommonFacts, Member};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value, each_member};
use crate::policy::Policy;
use crate::quorum::{self, QuorumState};
use jiff::Timestamp;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "leader-agreement",
    family: Family::Quorum,
    question: "Do all members see the same leader?",
    why: "If members follow different leaders, or no leader, an election is in progress or the network \
          between them is broken. One raft term has at most one leader, as long as no log is damaged.",
    runbook: Some("stuck-quorum"),
    thresholds: &[],
    sources: &[
        "ZooKeeper srvr: Mode and Zxid (its upper half is the epoch)",
        "Consul /v1/agent/self: Stats.raft (state, term) of every server; /v1/status/leader is not used \
         because it can be wrong (consul issue 10733)",
        "etcd contrib/mixin/alerts: etcdNoLeader (critical)",
        "https://raft.github.io/raft.pdf §5.2, election safety: at most one leader per term",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Check the network between the members' peer ports, and the members' clocks. Start with the \
                   members that differ.",
            ),
            zookeeper: Fix::changing_members(
                "Check the network between the servers' quorum and election ports (2888, 3888), and the \
                        servers' clocks. Start with the servers that differ.",
            ),
            consul: Fix::changing_members(
                "Check the network between the servers' RPC ports (8300), and the servers' clocks. Start with \
                     the servers that differ.",
            ),
            vault: Fix::changing_members(
                "Check the network between the servers' cluster ports (8201). Nothing between them may end TLS. Start \
                    with the servers that differ.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let quorum = quorum::assess_quorum(facts);
    let answered = facts.reachable_members().next().is_some();
    if answered && quorum.state == QuorumState::Lost && quorum.serving < quorum.needed {
        return Outcome::NotApplicable("too few voters answer to elect a leader: see quorum-lost".into());
    }
    let mut leaders: BTreeMap<&str, Vec<&Member>> = BTreeMap::new();
    let mut leaderless = Vec::new();
    let mut tally = each_member(
        facts.reachable_members().filter(|member| !member.role.is_inactive()),
        Severity::Critical,
        |member, tally| match tally.need("its leader", &member.leader, Severity::Critical) {
            Some(Some(leader)) => leaders.entry(leader).or_default().push(member),
            Some(None) => leaderless.push(member.label()),
            None => {}
        },
    );
    if leaders.is_empty() && !leaderless.is_empty() {
        tally.add_problem(
            Problem::new(Severity::Critical, "no member has a leader ({members} members asked)")
                .with_value("members", leaderless.len()),
        );
    } else if leaders.len() > 1 {
        tally.add_problem(disagreement_problem(facts, &leaders));
    } else if !leaderless.is_empty() {
        let message = match leaderless.len() {
            1 => "sees no leader, but the other members do",
            _ => "see no leader, but the other members do",
        };
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_value("members", leaderless.clone())
                .on_member(leaderless.join(", ")),
        );
    }
    if let Some(leader) = leaders.keys().next() {
        tally.add_evidence("leader", leader_name(facts, leader));
    }
    tally.into_outcome()
}

/// Members are not asked at exactly the same instant, and an old leader that is cut off still reports itself
/// as leader for up to one election timeout. So different leaders can mean one election, seen before and
/// after. Comparing terms does not help: Status returns the term of the last applied entry, which can be
/// older than the term of the reported leader.
fn disagreement_problem(facts: &CommonFacts, leaders: &BTreeMap<&str, Vec<&Member>>) -> Problem {
    let claims: Vec<String> = leaders
        .iter()
        .map(|(leader, who)| {
            let labels: Vec<String> = who.iter().map(|member| member.label()).collect();
            format!("{} (followed by {})", leader_name(facts, leader), labels.join(", "))
        })
        .collect();
    let message = "members follow different leaders: {followed}. An election was in progress, or a member is \
                cut off from the others";
    Problem::new(Severity::Warning, message).with_value("followed", Value::Text(claims.join("; ")))
}

fn leader_name(facts: &CommonFacts, id: &str) -> String {
    facts.find_member(id).map_or_else(|| id.to_owned(), Member::label)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    #[test]
    fn all_members_must_follow_one_leader() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &etcd_cluster(3).without_leader(), &[Severity::Critical]);
        // Two of three members are down: quorum-lost reports that, and the leader is not judged.
        assert!(matches!(
            etcd_cluster(3).stop_member("n2").stop_member("n3").run_check(&CHECK),
            Outcome::NotApplicable(_)
        ));
        let mut lonely = etcd_cluster(3);
        lonely.member_mut("n3").leader = Observed::Known(None);
        assert_problems(&CHECK, &lonely, &[Severity::Warning]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn two_leaders_are_an_election_seen_from_both_sides() {
        let mut split = etcd_cluster(3);
        split.member_mut("n3").leader = Observed::Known(Some("3".into()));
        assert_problems(&CHECK, &split, &[Severity::Warning]);
    }
}
