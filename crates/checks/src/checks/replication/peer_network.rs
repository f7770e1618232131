use super::window::WindowText;
use crate::checks::consul_helpers::judge_leader_metrics;
use crate::facts::{
    CommonFacts, ConsulFacts, EtcdFacts, EtcdMember, EtcdMetrics, EtcdWindow, Histogram, Member, Window,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const FAILURES_WARN: Threshold = Threshold {
    key: "peer_sent_failures_warn",
    default: Limit::PerSecond(0.01),
    source: "etcd contrib/mixin/alerts: etcdMembersDown (peer_sent_failures over 0.01 per second)",
};
const RTT_WARN: Threshold = Threshold {
    key: "peer_rtt_p99_warn",
    default: Limit::Millis(150.0),
    source: "etcd contrib/mixin/alerts: etcdMemberCommunicationSlow (p99 over 150 ms)",
};

const HEARTBEAT_WARN: Threshold = Threshold {
    key: "heartbeat_rtt_warn",
    default: Limit::Millis(50.0),
    source: "Consul reference architecture: average round trip between servers below 50 ms",
};

/// How long a peer must have been running before the time window starts, in seconds: it does not listen at
/// once, and the start time in /metrics is only as exact as the kernel's boot time.
const MIN_UPTIME_SECONDS: f64 = 60.0;

/// Fewer round trips are not enough: etcd measures one every 30 seconds, the first during its start.
const MIN_ROUND_TRIPS: f64 = 10.0;

pub(super) const CHECK: Check = Check {
    slug: "peer-network",
    family: Family::Replication,
    question: "Do the members reach each other quickly and without losses?",
    why: "Members can answer clients and still be cut off from each other. Every write needs a round trip \
          between members, and lost heartbeats cause elections.",
    runbook: None,
    thresholds: &[FAILURES_WARN, RTT_WARN, HEARTBEAT_WARN],
    sources: &[
        "etcd contrib/mixin/alerts: etcdMembersDown, etcdMemberCommunicationSlow",
        "https://etcd.io/docs/v3.6/tuning/",
        "Consul telemetry reference: consul.raft.replication.heartbeat, from the leader's last metrics \
         interval (10 s)",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::new(
                "Check the network between the peer ports of the two members: firewalls, routes, MTU, \
                     certificates. If the distance cannot change, raise --heartbeat-interval and --election-timeout \
                     on every member.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::new(
                "Check the network between the RPC ports (8300) of the two servers: firewalls, routes, MTU. If \
                     the distance cannot change, raise performance.raft_multiplier on every server.",
            ),
        },
    ],
};

/// A server answers a heartbeat without using its disk, so the time is the network's round trip. The check
/// heartbeats reports lost ones.
fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if facts.members.len() == 1 {
        return Outcome::NothingToCheck("one server has no peers".into());
    }
    let tally = judge_leader_metrics(consul, facts, "round trips to the leader", |_, metrics, tally| {
        // A new leader has sent none in the last whole interval.
        if metrics.samples.contains_key("raft.leader.lastContact") && facts.reachable_members().count() > 1 {
            tally.need_published("round trips to the leader", metrics.heartbeats.keys().next());
        }
        for (peer, beats) in &metrics.heartbeats {
            let Some(peer) = facts.find_member(peer).filter(|peer| peer.reachable) else { continue };
            let values = vec![
                ("peer", peer.label().into()),
                ("mean", Value::Millis(beats.mean)),
                ("longest", Value::Millis(beats.max)),
            ];
            if beats.mean > policy.value(&HEARTBEAT_WARN) {
                let message =
                    "heartbeats to {peer} took {mean} on average in the last 10 s (slowest {longest})";
                tally.add_problem(Problem::new(Severity::Warning, message).with_values(values));
            } else {
                tally.keep_nearest(beats.mean, values);
            }
        }
    });
    tally.into_outcome()
}

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if facts.members.len() == 1 {
        return Outcome::NothingToCheck("one member has no peers".into());
    }
    let members = etcd.members_with_status(facts);
    let tally = each_member(members, Severity::Warning, |(member, native, _), tally| {
        let what = "its connections to the other members";
        if let Some(metrics) = tally.need(what, &native.metrics, Severity::Warning) {
            judge_connections(facts, member, metrics, tally);
        }
        tally.add_problems(send_failure_problems(etcd, facts, native, policy.value(&FAILURES_WARN)));
        if let Some(counted) = native.window.known() {
            judge_round_trips(facts, counted, policy.value(&RTT_WARN), tally);
        }
    });
    tally.into_outcome()
}

/// Finds peers that answer quorate but have no connection to this member. quorum-margin reports peers that do
/// not answer at all.
fn judge_connections(facts: &CommonFacts, member: &Member, metrics: &EtcdMetrics, tally: &mut Tally) {
    for peer in facts.reachable_members().filter(|peer| peer.id != member.id) {
        if metrics.active_peers.get(&peer.id).is_none_or(|active| *active <= 0.0) {
            let message = "no connection to {peer}, although both members answer quorate";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("peer", peer.label()));
        }
    }
}

/// Needs a time window with a known start, and peers that ran during all of it: messages to a member that is
/// down or was restarted always fail, and say nothing about the network.
fn send_failure_problems(
    etcd: &EtcdFacts,
    facts: &CommonFacts,
    native: &EtcdMember,
    limit: f64,
) -> Vec<Problem> {
    let (Some(counted), Some(metrics)) = (native.window.known(), native.metrics.known()) else {
        return vec![];
    };
    let length = counted.window.seconds().filter(|_| !matches!(counted.window, Window::SinceStart { .. }));
    let Some(length) = length else { return vec![] };
    let began = metrics.read_at.as_millisecond() as f64 / 1000.0 - length;
    let mut problems = Vec::new();
    for (peer, theirs, _) in etcd.members_with_status(facts) {
        let started = theirs.metrics.known().and_then(|m| m.process_start_seconds);
        let failed = counted.peer_sent_failures.get(&peer.id).copied().unwrap_or(0.0);
        let rate = counted.window.rate_of(failed);
        if rate > limit && started.is_some_and(|started| started + MIN_UPTIME_SECONDS < began) {
            problems.push(
                Problem::new(Severity::Warning, "{failed} messages to {peer} could not be sent {during}")
                    .with_value("peer", peer.label())
                    .with_value("failed", failed as u64)
                    .with_value("during", counted.window.describe())
                    .with_value("per_second", Value::Number(rate)),
            );
        }
    }
    problems
}

/// The limit is not a bucket bound: if the slowest samples are in the bucket around the limit, the result is
/// unknown.
fn judge_round_trips(facts: &CommonFacts, counted: &EtcdWindow, limit: f64, tally: &mut Tally) {
    for (id, histogram) in &counted.peer_rtt {
        let Some(peer) = facts.find_member(id).filter(|peer| peer.reachable) else { continue };
        let Some((low, high)) = slowest_round_trips(histogram) else { continue };

        if low >= limit {
            let message = match high {
                Some(_) => {
                    "the slowest round trips to {peer} take {low} to {high} (limit {limit}; {samples} \
                     samples {during})"
                }
                None => "the slowest round trips to {peer} take more than {low} ({samples} samples {during})",
            };
            tally.add_problem(
                Problem::new(Severity::Warning, message)
                    .with_value("peer", peer.label())
                    .with_value("low", Value::Millis(low))
                    .with_value("high", Value::Millis(high.unwrap_or(low)))
                    .with_value("limit", Value::Millis(limit))
                    .with_value("samples", histogram.count as u64)
                    .with_value("during", counted.window.describe()),
            );
        } else if high.is_none_or(|high| high > limit) {
            let missing = format!(
                "whether the round trips to {} are within the limit: the slowest are in the histogram bucket \
                 from {} to {}",
                peer.label(),
                Value::Millis(low).to_text(),
                high.map_or_else(|| "no upper bound".to_owned(), |high| Value::Millis(high).to_text()),
            );
            tally.add_gap(missing, Severity::Warning);
        }
    }
}

/// The bucket of the 99th percentile, or of the slowest sample if there are fewer than 100, in milliseconds.
fn slowest_round_trips(histogram: &Histogram) -> Option<(f64, Option<f64>)> {
    if histogram.count < MIN_ROUND_TRIPS {
        return None;
    }
    let quantile = if histogram.count < 100.0 { 1.0 } else { 0.99 };
    let (low, high) = histogram.quantile_bounds(quantile)?;
    Some((low * 1000.0, high.map(|high| high * 1000.0)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::replication::window::testing::cluster_with_counters;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, metric_sample,
    };
    use crate::facts::Observed;

    fn cluster_with_round_trips(buckets: &[(f64, f64)], count: f64) -> TestFacts {
        let mut facts = etcd_cluster(3);
        if let Observed::Known(counted) = &mut facts.etcd_member_mut("n1").window {
            let histogram = Histogram { buckets: buckets.to_vec(), count, sum: 1.0 };
            counted.peer_rtt.insert("2".into(), histogram);
        }
        facts
    }

    #[test]
    fn slow_heartbeats_are_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let took = |mean| {
            let mut sample = consul_cluster(3);
            sample.consul_metrics_mut("n1").heartbeats.insert("2".into(), metric_sample(mean, 90.0));
            sample
        };
        assert_problems(&CHECK, &took(50.0), &[]);
        assert_problems(&CHECK, &took(51.0), &[Severity::Warning]);
        // quorum-margin reports the missing member.
        assert_problems(&CHECK, &took(51.0).stop_member("n2"), &[]);
        assert_unknown(&CHECK, &consul_cluster(3).stop_member("n1"), Severity::Warning);
    }

    #[test]
    fn a_missing_link_between_members_that_both_answer() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut cut = etcd_cluster(3);
        cut.metrics_mut("n2").active_peers.insert("3".into(), 0.0);
        assert_problems(&CHECK, &cut, &[Severity::Warning]);
        cut.metrics_mut("n1").active_peers.remove("3");
        assert_problems(&CHECK, &cut, &[Severity::Warning, Severity::Warning]);
        assert_problems(&CHECK, &cut.stop_member("n3"), &[]);
    }

    /// n1 failed to send 30 messages to n2 in this time window.
    fn cluster_with_send_failures(window: Window) -> TestFacts {
        let mut facts = cluster_with_counters(window, |_| {});
        if let Observed::Known(counted) = &mut facts.etcd_member_mut("n1").window {
            counted.peer_sent_failures.insert("2".into(), 30.0);
        }
        let started = facts.metrics_mut("n2").process_start_seconds.unwrap_or_default();
        let read_at = jiff::Timestamp::from_second(started as i64 + 4000).expect("a valid time");
        facts.metrics_mut("n1").read_at = read_at;
        facts
    }

    #[test]
    fn send_failures_count_only_while_both_members_run() {
        assert_problems(
            &CHECK,
            &cluster_with_send_failures(Window::SinceLastRun { seconds: 600.0 }),
            &[Severity::Warning],
        );
        assert_problems(&CHECK, &cluster_with_send_failures(Window::SinceLastRun { seconds: 3000.0 }), &[]);
        assert_problems(
            &CHECK,
            &cluster_with_send_failures(Window::SinceStart { seconds: Some(600.0) }),
            &[],
        );
        assert_problems(
            &CHECK,
            &cluster_with_send_failures(Window::SinceLastRun { seconds: 600.0 }).stop_member("n2"),
            &[],
        );
        let mut restarted = cluster_with_send_failures(Window::SinceLastRun { seconds: 600.0 });
        let metrics = restarted.metrics_mut("n2");
        metrics.process_start_seconds = metrics.process_start_seconds.map(|s| s + 3600.0);
        assert_problems(&CHECK, &restarted, &[]);
    }

    #[test]
    fn round_trips_by_bucket_bounds() {
        assert_problems(&CHECK, &cluster_with_round_trips(&[(0.1024, 20.0), (0.2048, 20.0)], 20.0), &[]);
        assert_problems(
            &CHECK,
            &cluster_with_round_trips(&[(0.2048, 19.0), (0.4096, 20.0)], 20.0),
            &[Severity::Warning],
        );
        assert_problems(&CHECK, &cluster_with_round_trips(&[(0.2048, 0.0), (0.4096, 2.0)], 2.0), &[]);
        assert_unknown(
            &CHECK,
            &cluster_with_round_trips(&[(0.1024, 19.0), (0.2048, 20.0)], 20.0),
            Severity::Warning,
        );
    }

    #[test]
    fn unread_metrics_are_unknown() {
        let mut facts = etcd_cluster(3);
        facts.etcd_member_mut("n2").metrics = Observed::unknown("HTTP status 404");
        assert_unknown(&CHECK, &facts, Severity::Warning);
        assert!(matches!(etcd_cluster(1).run_check(&CHECK), Outcome::NothingToCheck(_)));
    }
}
