mod consul;
mod zookeeper;

use crate::checks::is_listed_as_voter;
use crate::facts::{CommonFacts, EtcdFacts, Member, RaftProgress, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const READY_PERCENT: Threshold = Threshold {
    key: "learner_ready",
    default: Limit::Percent(90.0),
    source: "etcd server/etcdserver/server.go: readyPercentThreshold = 0.9 of the leader's match",
};

pub(super) const CHECK: Check = Check {
    slug: "learner-stuck",
    family: Family::Quorum,
    question: "Is every learner up to date, so that it can be promoted?",
    why: "A learner that does not catch up cannot be promoted. By default no other learner can be added \
          while it exists.",
    runbook: Some("replace-member"),
    thresholds: &[READY_PERCENT, consul::NON_VOTER_WARN],
    sources: &[
        "ZooKeeper srvr: Mode observer",
        "Consul /v1/operator/autopilot/health: StableSince and ServerStabilizationTime",
        "https://etcd.io/docs/v3.6/learning/design-learner/",
        "k3s evicts a learner that makes no progress for 5 minutes",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Check the learner's log and its connection to the leader. If it cannot catch up, remove it and \
                     add it again with an empty data directory.",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::changing_members(
                "Check the observer's log and its connection to the leader's quorum port (2888), then restart \
                     it.",
            ),
        },
        Rule::Consul {
            judge: consul::judge,
            remedy: Fix::new(
                "Check its log, its disk and its connection to the leader. `consul operator autopilot state` \
                     shows why it is not a voter.",
            ),
        },
        Rule::Vault {
            judge: |vault, facts, policy| consul::judge_non_voters(&vault.health, facts, policy, |_| false),
            remedy: Fix::new(
                "Unseal it, and check that the active server reaches its cluster port (8201). `vault operator raft \
                    autopilot state` shows why it is not a voter.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if facts.members.is_empty() {
        let why = facts.membership.reason_or("the member list is empty");
        return Outcome::unknown(Reason::about("whether there is a learner", why), Severity::Warning);
    }
    let mut tally = Tally::new();
    let learners = facts.members.iter().filter(|m| !m.voter && m.started);
    let learners = tally.judge_each(learners, |learner, tally| {
        judge_learner(etcd, facts, learner, policy.value(&READY_PERCENT), tally);
    });
    tally.into_outcome().nothing_to_check_unless(learners > 0, "no learner has started")
}

fn judge_learner(etcd: &EtcdFacts, facts: &CommonFacts, learner: &Member, ready: f64, tally: &mut Tally) {
    if !learner.reachable {
        let trouble = learner.trouble.as_ref().map_or("no answer", |t| t.name());
        let problem = Problem::new(Severity::Warning, "the learner does not answer ({trouble})");
        return tally.add_problem(problem.with_value("trouble", trouble));
    }
    if is_listed_as_voter(facts, &learner.id) {
        let message = "the member list calls it a voter, but it has no vote: `member update` of etcd before 3.5.31 and 3.6.12 \
                       does this to a learner";
        return tally.add_problem(Problem::new(Severity::Warning, message).with_remedy(
            Fix::changing_members("It can no longer be promoted. While a quorum serves, remove it, add it again with an empty data directory, and \
             promote it."),
        ));
    }
    let missing = match etcd.find_learner_progress(facts, &learner.id) {
        Some((progress, leads)) => return tally.add_problem(progress_problem(&progress, leads, ready)),
        None if etcd.leader(facts).is_none() => "its progress: the leader, which tracks it, did not answer",
        None => "its progress: neither the leader nor the learner reports it",
    };
    tally.add_gap(missing, Severity::Warning);
}

fn progress_problem(progress: &RaftProgress, leads: u64, ready: f64) -> Problem {
    let percent = if leads == 0 { 100.0 } else { progress.matched as f64 / leads as f64 * 100.0 };
    let (severity, message) = if progress.state != "StateReplicate" {
        (
            Severity::Warning,
            "the learner is not replicating ({state}): it has {matched} of {leads} log entries",
        )
    } else if percent < ready {
        (
            Severity::Warning,
            "the learner has {matched} of {leads} log entries ({percent}); it can be promoted at {ready}",
        )
    } else {
        (
            Severity::Info,
            "the learner is up to date and can be promoted. Until then no other learner can be added (unless \
             --max-learners allows more)",
        )
    };
    let problem = Problem::new(severity, message)
        .with_value("state", progress.state.as_str())
        .with_value("matched", progress.matched)
        .with_value("leads", leads)
        .with_value("percent", Value::Percent(percent))
        .with_value("ready", Value::Percent(ready));
    if severity == Severity::Info {
        problem.with_remedy(Fix::changing_members(
            "Promote it: `quorate member promote`. If it is meant to stay a learner, leave it.",
        ))
    } else {
        problem
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster};
    use crate::facts::{ListedMember, Observed};

    fn cluster_with_learner(matched: u64, state: &str) -> TestFacts {
        let mut facts = etcd_cluster(4);
        facts.member_mut("n4").voter = false;
        facts.status_mut("n4").learner = true;
        for view in &mut facts.0.common.views {
            view.members.insert("4".into(), ListedMember::default());
        }
        let progress = RaftProgress { matched, next: matched + 1, state: state.into() };
        facts.vars_mut("n1").progress.insert("4".into(), progress);
        facts
    }

    #[test]
    fn the_leaders_progress_table_decides() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_problems(&CHECK, &cluster_with_learner(1100, "StateReplicate"), &[Severity::Info]);
        assert_problems(&CHECK, &cluster_with_learner(990, "StateReplicate"), &[Severity::Info]);
        assert_problems(&CHECK, &cluster_with_learner(900, "StateReplicate"), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_learner(1100, "StateSnapshot"), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_learner(0, "StateProbe"), &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &cluster_with_learner(1100, "StateReplicate").stop_member("n4"),
            &[Severity::Warning],
        );
    }

    #[test]
    fn without_the_leaders_table_the_learners_own_index_decides() {
        let mut facts = cluster_with_learner(0, "StateProbe");
        facts.etcd_member_mut("n1").vars = Observed::unknown("HTTP status 404");
        assert_problems(&CHECK, &facts, &[Severity::Info]);
        facts.status_mut("n4").raft_index = 10;
        assert_problems(&CHECK, &facts, &[Severity::Warning]);
    }

    #[test]
    fn without_a_leader_the_progress_is_unknown() {
        assert_unknown(
            &CHECK,
            &cluster_with_learner(1100, "StateReplicate").stop_member("n1"),
            Severity::Warning,
        );
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Warning);
        let mut unstarted = cluster_with_learner(0, "StateProbe");
        unstarted.member_mut("n4").started = false;
        assert!(matches!(unstarted.run_check(&CHECK), Outcome::NothingToCheck(_)));
    }

    /// The list of etcd after `member update` on a learner.
    #[test]
    fn a_learner_that_is_listed_as_a_voter() {
        let mut sample = cluster_with_learner(1100, "StateReplicate");
        assert_problems(&CHECK, &sample, &[Severity::Info]);
        for view in &mut sample.0.common.views {
            view.members.insert("4".into(), ListedMember { voter: true, ..ListedMember::default() });
        }
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }

    #[test]
    fn servers_that_do_not_vote() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        let waiting = |healthy: bool, seconds: f64| {
            let mut sample = consul_cluster(4);
            sample.member_mut("n4").voter = false;
            if let Observed::Known(health) = &mut sample.consul_facts_mut().health {
                let server = health.servers.get_mut("4").expect("is there");
                (server.healthy, server.stable_seconds) = (healthy, Some(seconds));
            }
            sample
        };
        assert_problems(&CHECK, &waiting(true, 5.0), &[Severity::Info]);
        assert_problems(&CHECK, &waiting(true, 90.0), &[Severity::Warning]);
        assert_problems(&CHECK, &waiting(false, 5.0), &[Severity::Warning]);
        let mut replica = waiting(true, 900.0);
        replica.consul_settings_mut("n4").read_replica = true;
        assert!(matches!(replica.run_check(&CHECK), Outcome::NothingToCheck(_)));
        let mut leaderless = waiting(true, 5.0);
        leaderless.consul_facts_mut().health = Observed::unknown("no leader");
        assert_unknown(&CHECK, &leaderless, Severity::Warning);
    }
}
