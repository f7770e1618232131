use super::window::{self, WindowText};
use crate::checks::consul_helpers::{counter, need_raft_metrics};
use crate::checks::zookeeper_helpers::{each_server_with_metrics, metric_growth, need_metric};
use crate::facts::{
    CommonFacts, ConsulFacts, EtcdFacts, Reason, TermGrowth, VaultFacts, Window, ZookeeperFacts,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, each_member};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "leader_changes_per_15m",
    default: Limit::Count(4.0),
    source: "etcd contrib/mixin/alerts: etcdHighNumberOfLeaderChanges (4 or more in 15 minutes)",
};

/// The time span of the threshold, in seconds.
const THRESHOLD_SECONDS: f64 = 900.0;

pub(super) const CHECK: Check = Check {
    slug: "leader-churn",
    family: Family::Replication,
    question: "Is the leader stable?",
    why: "Each change of leader stops writes during an election. Many changes mean that heartbeats do not \
          arrive in time.",
    runbook: None,
    thresholds: &[WARN],
    sources: &[
        "ZooKeeper mntr: election_time",
        "Consul telemetry reference: consul.raft.state.candidate, consul.raft.transition.leader_lease_timeout",
        "etcd contrib/mixin/alerts: etcdHighNumberOfLeaderChanges",
        "https://etcd.io/docs/v3.6/tuning/",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::new(
                "Check the leader's fsync latency and CPU, and the round-trip times between the members. The \
                     election timeout must be well above both: `quorate check --only \
                     wal-fsync,peer-network,heartbeats`.",
            ),
        },
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::new(
                "Check the leader's disk and GC pauses, and the network between the quorum ports (2888): a \
                     follower disconnects after syncLimit × tickTime.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::new(
                "Check the leader's disk and CPU, and the network between the RPC ports (8300). raft_multiplier \
                     = 1 needs fast disks and a fast network.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::new(
                "Check the disk and CPU of the active server, and the network between the cluster ports (8201). \
                    `quorate diagnose` reads the cause of each election in the logs.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let counts = etcd.members_with_status(facts).filter_map(|(_, native, _)| {
        let counted = native.window.known()?;
        // Since its start a member has seen at least one change: the election of its first leader.
        let first = if matches!(counted.window, Window::SinceStart { .. }) { 1.0 } else { 0.0 };
        Some(((counted.grown.leader_changes? - first).max(0.0), counted.window))
    });
    // All members count the same changes. Use the highest count: that member was running for most of them.
    let highest = counts.max_by(|a, b| changes_in_span(a.0, a.1).total_cmp(&changes_in_span(b.0, b.1)));
    let Some((changes, window)) = highest else {
        return Outcome::unknown(window::explain_no_counts(etcd, facts, "leader changes"), Severity::Warning);
    };
    let mut tally = Tally::new();
    if changes_in_span(changes, window) >= policy.value(&WARN) {
        tally.add_problem(
            Problem::new(Severity::Warning, "the leader changed {changes} times {during}")
                .with_value("changes", changes as u64)
                .with_value("during", window.describe()),
        );
    }
    tally.add_evidence("leader_changes", changes as u64);
    tally.add_evidence("during", window.describe());
    tally.into_outcome()
}

/// Changes in the time span of the threshold. A shorter window is not extrapolated.
fn changes_in_span(changes: f64, window: Window) -> f64 {
    changes * THRESHOLD_SECONDS / window.seconds().unwrap_or(THRESHOLD_SECONDS).max(THRESHOLD_SECONDS)
}

/// Elections since the earlier reading.
fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        let what = "how often it looked for a leader";
        let Some(total) = need_metric(member, "looking_count", what, Severity::Warning, tally) else {
            return;
        };
        let (searches, during, limit) = match (metric_growth(member, "looking_count"), member.window.known())
        {
            (Some(grown), Some(window)) => (grown, window.window.label(), 1.0),
            // The first search for a leader belongs to the server's start.
            _ => ((total - 1.0).max(0.0), "since start", 4.0),
        };
        if searches >= limit {
            let message =
                "looked for a new leader {searches} times ({during}): writes stop during each election";
            let problem = Problem::new(Severity::Warning, message).with_value("searches", searches as u64);
            tally.add_problem(problem.with_value("during", during));
        }
    })
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut tally = each_member(consul.responding_members(facts), Severity::Warning, |(_, native), tally| {
        let Some(metrics) = need_raft_metrics(&native.metrics, tally) else { return };
        let started = counter(metrics, "raft.state.candidate");
        let lost = counter(metrics, "raft.transition.leader_lease_timeout");
        // The first election gives a new cluster its first leader.
        let first = native.raft.known().is_some_and(|raft| raft.term <= FIRST_TERM);
        if lost > 0 {
            let message =
                "lost the leadership {lost} times in the last 10 s: it did not hear from a majority in time";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("lost", lost));
        } else if started > 0 && !first {
            let severity = if started > 1 { Severity::Warning } else { Severity::Info };
            let message = "started an election {times} times in the last 10 s";
            tally.add_problem(Problem::new(severity, message).with_value("times", started));
        }
    });
    judge_term_growth(&consul.term_growth, policy, &mut tally);
    let term = consul.leader(facts).and_then(|(_, native)| Some(native.raft.known()?.term));
    if let Some(term) = term {
        tally.add_evidence("term", term);
    }
    tally.into_outcome()
}

/// A cluster elects its first leader in term 2: the entries of the bootstrap have term 1.
const FIRST_TERM: u64 = 2;

fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut tally = Tally::new();
    judge_term_growth(&vault.term_growth, policy, &mut tally);
    match vault.find_active(facts).and_then(|(active, _)| active.term.known()) {
        Some(term) => tally.add_evidence("term", *term),
        None => tally.add_gap(
            Reason::about("the term", vault.health.reason_or("no active server answered")),
            Severity::Warning,
        ),
    }
    tally.into_outcome()
}

fn judge_term_growth(windows: &[TermGrowth], policy: &Policy, tally: &mut Tally) {
    let is_churn =
        |growth: &&TermGrowth| changes_in_span(growth.terms as f64, growth.window) >= policy.value(&WARN);
    if let Some(growth) = windows.iter().find(is_churn) {
        let problem = Problem::new(Severity::Warning, "the servers started {elections} elections {during}");
        tally.add_problem(
            problem.with_value("elections", growth.terms).with_value("during", growth.window.describe()),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::replication::window::testing::cluster_with_counters;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster, etcd_cluster};
    use crate::facts::Observed;

    #[test]
    fn warns_at_four_changes_in_15_minutes() {
        let changes =
            |changes, window| cluster_with_counters(window, |grown| grown.leader_changes = Some(changes));
        let last = |seconds| Window::SinceLastRun { seconds };
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &changes(3.0, last(60.0)), &[]);
        assert_problems(&CHECK, &changes(4.0, last(60.0)), &[Severity::Warning]);
        assert_problems(&CHECK, &changes(15.0, last(3600.0)), &[]);
        assert_problems(&CHECK, &changes(16.0, last(3600.0)), &[Severity::Warning]);
        let start = |seconds| Window::SinceStart { seconds: Some(seconds) };
        assert_problems(&CHECK, &changes(4.0, start(60.0)), &[]);
        assert_problems(&CHECK, &changes(5.0, start(60.0)), &[Severity::Warning]);
    }

    #[test]
    fn the_counter_of_one_member_is_enough() {
        let mut facts = etcd_cluster(3);
        facts.etcd_member_mut("n1").window = Observed::unknown("HTTP status 404");
        assert_problems(&CHECK, &facts, &[]);
        facts.etcd_member_mut("n2").window = Observed::unknown("HTTP status 404");
        facts.etcd_member_mut("n3").window = Observed::unknown("HTTP status 404");
        assert_unknown(&CHECK, &facts, Severity::Warning);
    }

    #[test]
    fn elections_in_the_last_interval() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let stood = |times: f64, term| {
            let mut sample = consul_cluster(3);
            sample.consul_metrics_mut("n2").counters.insert("raft.state.candidate".into(), times);
            sample.raft_stats_mut("n2").term = term;
            sample
        };
        assert_problems(&CHECK, &stood(1.0, 2), &[]);
        assert_problems(&CHECK, &stood(1.0, 7), &[Severity::Info]);
        assert_problems(&CHECK, &stood(3.0, 7), &[Severity::Warning]);
        let mut lost = consul_cluster(3);
        lost.consul_metrics_mut("n1").counters.insert("raft.transition.leader_lease_timeout".into(), 1.0);
        assert_problems(&CHECK, &lost, &[Severity::Warning]);
    }
}
