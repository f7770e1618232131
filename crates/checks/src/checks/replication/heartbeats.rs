use super::window::WindowText;
use crate::checks::consul_helpers::judge_leader_metrics;
use crate::facts::{CommonFacts, ConsulFacts, EtcdCounters, EtcdFacts, Reason, Window};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const RATE_WARN: Threshold = Threshold {
    key: "late_events_warn",
    default: Limit::PerSecond(0.1),
    source: "our own: six events per minute; etcd documents no limit, and single events are normal, above \
             all after a start",
};

const CONTACT_WARN: Threshold = Threshold {
    key: "last_contact_warn",
    default: Limit::Percent(40.0),
    source: "Consul telemetry reference: raft.leader.lastContact should be below 200 ms (the lease is 500 ms \
             at raft_multiplier 1)",
};
pub(super) const CHECK: Check = Check {
    slug: "heartbeats",
    family: Family::Replication,
    question: "Are heartbeats sent, reads confirmed and entries applied in time?",
    why: "If a leader sends heartbeats late, or a member applies entries slowly, its disk or CPU is \
          overloaded. An election or client timeouts come next.",
    runbook: None,
    thresholds: &[RATE_WARN, CONTACT_WARN],
    sources: &[
        "https://etcd.io/docs/v3.6/faq/#what-does-the-etcd-warning-failed-to-send-out-heartbeat-on-time-mean",
        "https://etcd.io/docs/v3.6/faq/#what-does-the-etcd-warning-apply-entries-took-too-long-mean",
        "Consul telemetry reference: consul.raft.leader.lastContact, from the leader's last metrics interval \
         (10 s)",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::new(
                "Check the disk and CPU of that member: `quorate check --only \
                     wal-fsync,backend-commit`. Large range requests also cause slow applies.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::new(
                "Check the leader's disk, CPU, GC pauses and network: `quorate check --only \
                     wal-fsync,raft-saturation,memory,peer-network`.",
            ),
        },
    ],
};

/// etcd counts a read that has waited for a leader as slow, also those with which quorate has watched the outage.
const READS_OF_ELECTION: f64 = 30.0;

type CounterOf = fn(&EtcdCounters) -> Option<f64>;

/// The sentence of the finding, and the counter that it reports.
const EVENTS: [(&str, CounterOf); 4] = [
    ("{events} heartbeats were sent late {during}", |c| c.heartbeat_failures),
    ("{events} linearizable reads were confirmed late {during}", |c| c.slow_reads),
    ("{events} linearizable reads could not be confirmed {during}", |c| c.failed_reads),
    ("{events} entries took more than 100 ms to apply {during}", |c| c.slow_applies),
];

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let limit = policy.value(&RATE_WARN);
    let tally = each_member(etcd.members_with_status(facts), Severity::Warning, |(_, native, _), tally| {
        let Some(counted) = tally.need("its counters", &native.window, Severity::Warning) else { return };
        let has_election =
            !matches!(counted.window, Window::SinceStart { .. }) && counted.grown.leader_changes > Some(0.0);
        for (message, pick) in EVENTS {
            let Some(events) = tally.need_published("a counter of late events", pick(&counted.grown)) else {
                continue;
            };
            if has_election && events <= READS_OF_ELECTION {
                continue;
            }
            let rate = counted.window.rate_of(events);
            if rate > limit {
                tally.add_problem(
                    Problem::new(Severity::Warning, message)
                        .with_value("events", events as u64)
                        .with_value("during", counted.window.describe())
                        .with_value("per_second", Value::Number(rate)),
                );
            }
        }
        tally.add_evidence("during", counted.window.describe());
    });
    tally.into_outcome()
}

/// Compares the longest time without contact to a follower with the leader's lease. The metric covers every
/// follower, also one that is down (hashicorp/raft raft.go checkLeaderLease).
fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if facts.members.len() == 1 {
        return Outcome::NothingToCheck("a single server has no followers".into());
    }
    if consul.leader(facts).is_some() && facts.members.iter().any(|member| !member.reachable) {
        return Outcome::NotApplicable(
            "the leader's metric also counts servers that do not answer: see quorum-margin".into(),
        );
    }
    let what = "how late the heartbeats are";
    let tally = judge_leader_metrics(consul, facts, what, |native, metrics, tally| {
        let contact = metrics.samples.get("raft.leader.lastContact");
        let lease =
            native.settings.known().and_then(|settings| settings.lease_ms).filter(|lease| *lease > 0.0);
        let (Some(contact), Some(lease)) = (contact, lease) else {
            let why = Reason::no_whole_interval("the leader has not led for");
            return tally.add_gap(Reason::about(what, why), Severity::Warning);
        };
        if contact.max / lease * 100.0 > policy.value(&CONTACT_WARN) {
            let message = "no contact with a follower for {longest} in the last 10 s (mean {mean}); after {lease} \
                           without a majority the leader steps down";
            tally.add_problem(
                Problem::new(Severity::Warning, message)
                    .with_value("longest", Value::Millis(contact.max))
                    .with_value("mean", Value::Millis(contact.mean))
                    .with_value("lease", Value::Millis(lease)),
            );
        }
        tally.add_evidence("longest_without_contact", Value::Millis(contact.max));
        tally.add_evidence("lease", Value::Millis(lease));
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::replication::window::testing::cluster_with_counters;
    use crate::checks::testing::{
        assert_problems, assert_unknown, consul_cluster, etcd_cluster, metric_sample,
    };
    use crate::facts::Observed;

    #[test]
    fn a_high_rate_is_reported_and_a_few_events_are_not() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let start = Window::SinceStart { seconds: Some(4.0) };
        assert_problems(
            &CHECK,
            &cluster_with_counters(start, |grown| grown.heartbeat_failures = Some(6.0)),
            &[],
        );
        assert_problems(
            &CHECK,
            &cluster_with_counters(start, |grown| grown.heartbeat_failures = Some(7.0)),
            &[Severity::Warning],
        );
        let hour = Window::SinceLastRun { seconds: 3600.0 };
        assert_problems(&CHECK, &cluster_with_counters(hour, |grown| grown.slow_applies = Some(360.0)), &[]);
        assert_problems(
            &CHECK,
            &cluster_with_counters(hour, |grown| grown.slow_applies = Some(361.0)),
            &[Severity::Warning],
        );
        for (elections, expected) in [(0.0, &[Severity::Warning][..]), (1.0, &[])] {
            let after_outage = cluster_with_counters(Window::SinceLastRun { seconds: 17.0 }, |grown| {
                (grown.slow_applies, grown.leader_changes) = (Some(7.0), Some(elections));
            });
            assert_problems(&CHECK, &after_outage, expected);
        }
        let both = cluster_with_counters(hour, |grown| {
            grown.slow_reads = Some(1000.0);
            grown.failed_reads = Some(1000.0);
        });
        assert_problems(&CHECK, &both, &[Severity::Warning, Severity::Warning]);
    }

    #[test]
    fn a_leader_with_late_contact_to_a_follower() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let contact = |longest| {
            let mut sample = consul_cluster(3);
            let samples = &mut sample.consul_metrics_mut("n1").samples;
            samples.insert("raft.leader.lastContact".into(), metric_sample(20.0, longest));
            sample
        };
        assert_problems(&CHECK, &contact(200.0), &[]);
        assert_problems(&CHECK, &contact(201.0), &[Severity::Warning]);
        let mut slow = contact(900.0);
        slow.consul_settings_mut("n1").lease_ms = Some(2500.0);
        assert_problems(&CHECK, &slow, &[]);
        // The metric also counts a server that is down.
        assert!(matches!(contact(20_000.0).stop_member("n3").run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut young = consul_cluster(3);
        young.consul_metrics_mut("n1").samples.remove("raft.leader.lastContact");
        assert_unknown(&CHECK, &young, Severity::Warning);
        assert_unknown(&CHECK, &consul_cluster(3).stop_member("n1"), Severity::Warning);
        assert!(matches!(consul_cluster(1).run_check(&CHECK), Outcome::NothingToCheck(_)));
    }

    #[test]
    fn unread_counters_are_unknown() {
        let mut facts = etcd_cluster(3);
        facts.etcd_member_mut("n2").window = Observed::unknown("HTTP status 404");
        assert_unknown(&CHECK, &facts, Severity::Warning);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }
}
