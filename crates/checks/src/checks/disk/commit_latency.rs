use crate::checks::consul_helpers::{judge_leader_metrics, need_raft_metrics};
use crate::checks::vault_helpers::judge_active_metrics;
use crate::checks::zookeeper_helpers::each_serving_server;
use crate::facts::{CommonFacts, ConsulFacts, ConsulMetrics, VaultFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const LATENCY_WARN: Threshold = Threshold {
    key: "commit_latency_warn",
    default: Limit::Millis(100.0),
    source: "zookeeperMonitor.md: AvgLatencyTooHigh, avg_latency > 100 ms",
};

/// Fewer samples give no useful 99th percentile or mean.
const MIN_WRITES: f64 = 100.0;
const MIN_REQUESTS: u64 = 1000;

const COMMIT_MEAN_WARN: Threshold = Threshold {
    key: "commit_latency_mean_warn",
    default: Limit::Millis(25.0),
    source: "our own, as etcd's limit for commits; Consul telemetry reference: normally a few ms",
};

pub(super) const CHECK: Check = Check {
    slug: "commit-latency",
    family: Family::Disk,
    question: "Are client writes committed fast enough?",
    why: "Every write waits until a majority of the servers has stored it on disk. Slow disks, a slow network or \
          pauses of the servers therefore make every write slow.",
    runbook: Some("slow-disk"),
    thresholds: &[LATENCY_WARN, COMMIT_MEAN_WARN],
    sources: &[
        "zookeeperMonitor.md, alert rules",
        "ZooKeeper ServerMetrics.java: updatelatency (3.6 and later)",
        "Consul telemetry reference: consul.raft.commitTime",
    ],
    rules: &[
        Rule::Zookeeper {
            judge,
            remedy: Fix::new(
                "Find the slow part: `quorate check --only wal-fsync,raft-lag,linearizable-read` and `quorate \
                     probe commit TARGET`. For ZooKeeper, also look for long pauses in the garbage collection log.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::new(
                "Find out which part is slow: `quorate check --only wal-fsync,raft-lag,linearizable-read`, \
                     `quorate probe commit TARGET`.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::new(
                "Find out which part is slow: `quorate check --only wal-fsync,raft-lag`, `quorate probe commit \
                    TARGET`. If the disk of the active server is fast, measure those of the others with `quorate probe \
                    disk DIR`.",
            ),
        },
    ],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let limit = policy.value(&LATENCY_WARN);
    let tally = each_serving_server(zookeeper, Severity::Warning, |(member, srvr), tally| {
        let enough = member.metric("updatelatency_cnt").is_some_and(|count| count >= MIN_WRITES);
        let writes = member.metric("updatelatency_p99").filter(|_| enough);
        let all = srvr.latency_avg_ms.filter(|_| srvr.received.is_some_and(|count| count >= MIN_REQUESTS));
        let (took, message) = match (writes, all) {
            (Some(p99), _) => (p99, "write latency p99 is {took} since its start (limit {limit})"),
            (None, Some(mean)) => (mean, "average request latency is {took} since its start (limit {limit})"),
            // The first requests after a JVM start are slow: too few samples to judge.
            (None, None) => return,
        };
        if took > limit {
            let problem = Problem::new(Severity::Warning, message).with_value("took", Value::Millis(took));
            tally.add_problem(problem.with_value("limit", Value::Millis(limit)));
        }
        let values = vec![("slowest_member", member.label().into()), ("took", Value::Millis(took))];
        tally.keep_nearest(took, values);
    });
    tally.into_outcome()
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    judge_leader_metrics(consul, facts, "the commit latency", |_, metrics, tally| {
        judge_commit_time(metrics, policy, tally)
    })
    .into_outcome()
}

fn judge_commit_time(metrics: &ConsulMetrics, policy: &Policy, tally: &mut Tally) {
    let limit = policy.value(&COMMIT_MEAN_WARN);
    let sample = metrics.samples.get("raft.commitTime");
    // A new leader can have stored and applied the writes of the interval as a follower.
    let has_led = metrics.has_writes() && metrics.samples.contains_key("raft.leader.dispatchLog");
    let sample = if has_led { tally.need_published("the commit latency", sample) } else { sample };
    let Some(sample) = sample else { return };
    if sample.mean > limit {
        let message = "average commit latency is {mean} (limit {limit}); the slowest of {samples} commits took \
                           {slowest}";
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_value("mean", Value::Millis(sample.mean))
                .with_value("limit", Value::Millis(limit))
                .with_value("samples", sample.count)
                .with_value("slowest", Value::Millis(sample.max)),
        );
    }
    tally.add_evidence("mean", Value::Millis(sample.mean));
    tally.add_evidence("samples", sample.count);
}

fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    judge_active_metrics(vault, facts, |metrics, tally| {
        if let Some(metrics) = need_raft_metrics(metrics, tally) {
            judge_commit_time(metrics, policy, tally);
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        assert_problems, assert_unknown, consul_cluster, metric_sample, zookeeper_ensemble,
    };

    #[test]
    fn write_latency_is_preferred_to_request_latency() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        let numbers = [("updatelatency_p99", 101.0), ("updatelatency_cnt", 100.0)];
        sample.zookeeper_metrics_mut("n1").extend(numbers.map(|(name, n)| (name.to_owned(), n)));
        sample.srvr_mut("n2").latency_avg_ms = Some(100.5);
        assert_problems(&CHECK, &sample, &[Severity::Warning; 2]);
        sample.zookeeper_metrics_mut("n1").insert("updatelatency_cnt".into(), 99.0);
        sample.srvr_mut("n2").received = Some(99);
        assert_problems(&CHECK, &sample, &[]);
    }

    #[test]
    fn a_leader_needs_no_sample_of_an_interval_in_which_it_followed() {
        let with_timer = |name: &str| {
            let mut sample = consul_cluster(3);
            let timers = &mut sample.consul_metrics_mut("n1").samples;
            timers.retain(|name, _| name != "raft.commitTime" && name != "raft.leader.dispatchLog");
            timers.entry(name.into()).insert_entry(metric_sample(1.0, 1.0)).into_mut().count = 9;
            sample
        };
        assert!(matches!(with_timer("raft.fsm.apply").run_check(&CHECK), Outcome::Clear(_)));
        assert_unknown(&CHECK, &with_timer("raft.leader.dispatchLog"), Severity::Warning);
    }

    #[test]
    fn the_leader_reports_slow_commits() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut slow = consul_cluster(3);
        slow.consul_metrics_mut("n1").samples.insert("raft.commitTime".into(), metric_sample(26.0, 90.0));
        assert_problems(&CHECK, &slow, &[Severity::Warning]);
        assert_unknown(&CHECK, &consul_cluster(3).stop_member("n1"), Severity::Warning);
    }
}
