mod consul;
mod zookeeper;

use super::percentile::{self, LatencyLimits};
use crate::facts::{CommonFacts, EtcdFacts, EtcdMember, Window};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::{FSYNC_P99_WARN, Limit, Policy, Threshold};

pub(super) use consul::SLOW_LOG_DISK;

const CRITICAL: Threshold = Threshold {
    key: "fsync_p99_critical",
    default: Limit::Millis(100.0),
    source: "the default heartbeat interval: etcd maintainers recommend that no fsync takes longer (etcd issue 5870)",
};

const FSYNC_LATENCY: LatencyLimits = LatencyLimits {
    samples: "fsyncs",
    pick: |member| &member.log_sync,
    warn: &FSYNC_P99_WARN,
    critical: &CRITICAL,
};

pub(in crate::checks) const CHECK: Check = Check {
    slug: "wal-fsync",
    family: Family::Disk,
    question: "Is the log written to disk fast enough on every member?",
    why: "A write is acknowledged only after a majority has synced it to disk. A member with a slow disk misses \
          heartbeats, which causes elections. A leader with a slow disk makes every write slow.",
    runbook: Some("slow-disk"),
    thresholds: &[
        FSYNC_P99_WARN,
        CRITICAL,
        consul::APPEND_WARN,
        zookeeper::MEAN_WARN,
        zookeeper::SLOWEST_WARN,
    ],
    sources: &[
        "ZooKeeper ServerMetrics.java: fsynctime (3.6 and later)",
        "Consul telemetry reference: consul.raft.leader.dispatchLog, consul.raft.rpc.appendEntries.storeLogs",
        "https://etcd.io/docs/v3.6/faq/#what-does-the-etcd-warning-failed-to-send-out-heartbeat-on-time-mean",
        "etcd server/storage/wal/metrics.go: buckets 0.001 s × 2^k",
        "etcd contrib/mixin/alerts: etcdHighFsyncDurations (warning above 0.5 s, critical above 1 s)",
        "Vault telemetry reference: vault.raft.leader.dispatchLog",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::new(
                "Put the log on its own SSD (--wal-dir), move other disk writers elsewhere, and measure the \
                     disk with `quorate probe disk DIR`. Run this check again with `--window 30s` under load.",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::new(
                "Put the transaction log on its own device (dataLogDir), keep other writers off that device, \
                     and measure it: `quorate probe disk DIR`.",
            ),
        },
        Rule::Consul { judge: consul::judge, remedy: SLOW_LOG_DISK },
        Rule::Vault {
            judge: consul::judge_vault,
            remedy: Fix::new(
                "Put the path of the storage on its own SSD, move other disk writers and the audit log elsewhere, and \
                    measure the disk with `quorate probe disk DIR`.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    let stalls = etcd.responding_members(common).filter_map(|(member, _)| find_stall(member));
    stalls.fold(percentile::judge_percentile(&FSYNC_LATENCY, etcd, common, policy), Outcome::with_problem)
}

/// One such fsync stops the member for long enough to cause an election, and is too rare for a percentile.
fn find_stall(member: &EtcdMember) -> Option<Problem> {
    let counted = member.window.known()?;
    let timeout_ms = member.election_timeout_ms();
    if counted.slowest_fsync_ms < timeout_ms {
        return None;
    }
    let message = "the disk has stalled: an fsync {window} took more than {slowest}, and the election timeout is {election_timeout}";
    let problem = Problem::new(grade_stall(counted.window), message)
        .with_value("window", percentile::describe_window(counted.window))
        .with_value("slowest", Value::Millis(counted.slowest_fsync_ms))
        .with_value("election_timeout", Value::Millis(timeout_ms));
    Some(problem.on_member(member.label()))
}

/// The slowest fsync since the start may be a month old.
fn grade_stall(window: Window) -> Severity {
    if window.seconds().is_some_and(|seconds| seconds > 86_400.0) {
        Severity::Info
    } else {
        Severity::Warning
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, metric_sample,
    };
    use crate::facts::{Observed, SyncLatency, Window};
    use crate::finding::Severity;

    fn fsync_p99_between(low: f64, high: Option<f64>, samples: u64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        sample.member_mut("n2").log_sync = Observed::Known(SyncLatency {
            p99_low_ms: low,
            p99_high_ms: high,
            p99_ms: None,
            slowest_only: samples < 100,
            samples,
            mean_ms: low,
            over_100ms: 0.0,
            window: Window::Measured { seconds: 30.0 },
        });
        sample
    }

    #[test]
    fn one_stall_is_reported_whatever_the_percentile() {
        let stalled = |slowest_fsync_ms, seconds| {
            let mut sample = etcd_cluster(3);
            if let Observed::Known(counted) = &mut sample.etcd_member_mut("n2").window {
                (counted.slowest_fsync_ms, counted.window) =
                    (slowest_fsync_ms, Window::SinceStart { seconds: Some(seconds) });
            }
            sample
        };
        assert_problems(&CHECK, &stalled(512.0, 600.0), &[]);
        assert_problems(&CHECK, &stalled(1024.0, 600.0), &[Severity::Warning]);
        assert_problems(&CHECK, &stalled(1024.0, 900_000.0), &[Severity::Info]);
    }

    #[test]
    fn bounds_on_one_side_of_the_limit_decide() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &fsync_p99_between(4.0, Some(8.0), 100), &[]);
        assert_problems(&CHECK, &fsync_p99_between(16.0, Some(32.0), 100), &[Severity::Warning]);
        assert_problems(&CHECK, &fsync_p99_between(64.0, Some(128.0), 100), &[Severity::Warning]);
        assert_problems(&CHECK, &fsync_p99_between(128.0, Some(256.0), 100), &[Severity::Critical]);
        assert_problems(&CHECK, &fsync_p99_between(8192.0, None, 100), &[Severity::Critical]);
    }

    #[test]
    fn the_estimate_decides_a_limit_inside_a_bucket() {
        let estimated = |low: f64, p99_ms| {
            let mut sample = fsync_p99_between(low, Some(2.0 * low), 1000);
            if let Observed::Known(latency) = &mut sample.member_mut("n2").log_sync {
                latency.p99_ms = Some(p99_ms);
            }
            sample
        };
        assert_problems(&CHECK, &estimated(8.0, 9.3), &[]);
        assert_problems(&CHECK, &estimated(8.0, 12.0), &[Severity::Warning]);
        assert_problems(&CHECK, &estimated(64.0, 70.0), &[Severity::Warning]);
        assert_problems(&CHECK, &estimated(64.0, 120.0), &[Severity::Critical]);
        let Outcome::Judged { problems, .. } = estimated(8.0, 12.0).run_check(&CHECK) else {
            unreachable!("a slow disk")
        };
        assert_eq!(problems[0].sentence(), "p99 is about 12 ms (limit 10 ms), from 1000 fsyncs in 30 s");
    }

    #[test]
    fn bounds_around_the_limit_do_not_decide_without_an_estimate() {
        assert_unknown(&CHECK, &fsync_p99_between(8.0, Some(16.0), 100), Severity::Warning);
        assert_unknown(&CHECK, &fsync_p99_between(8.0, None, 100), Severity::Critical);
    }

    #[test]
    fn few_samples_prove_nothing() {
        assert_problems(&CHECK, &fsync_p99_between(4.0, Some(8.0), 5), &[]);
        assert_unknown(&CHECK, &fsync_p99_between(512.0, Some(1024.0), 99), Severity::Warning);
        let mut silent = etcd_cluster(3);
        silent.member_mut("n1").log_sync = Observed::unknown("nothing was synced yet");
        assert_unknown(&CHECK, &silent, Severity::Warning);
    }

    #[test]
    fn unread_metrics_may_hide_anything_and_a_dead_member_is_not_asked() {
        let mut unread = etcd_cluster(3);
        unread.etcd_member_mut("n1").metrics = Observed::unknown("HTTP status 503");
        unread.member_mut("n1").log_sync = Observed::unknown("HTTP status 503");
        assert_unknown(&CHECK, &unread, Severity::Critical);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n3"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn the_sentence_gives_bounds_samples_and_window() {
        let Outcome::Judged { problems, .. } = fsync_p99_between(16.0, Some(32.0), 420).run_check(&CHECK)
        else {
            unreachable!("a slow disk")
        };
        assert_eq!(problems[0].sentence(), "p99 is 16 ms to 32 ms (limit 10 ms), from 420 fsyncs in 30 s");
    }

    #[test]
    fn the_user_can_change_the_limits() {
        let mut policy = Policy::default();
        policy.set("fsync_p99_warn", Limit::Millis(32.0), "quorate.toml:3");
        assert!(matches!(CHECK.run(&fsync_p99_between(16.0, Some(32.0), 100).0, &policy), Outcome::Clear(_)));
    }

    #[test]
    fn slow_and_stalled_appends() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut slow = consul_cluster(3);
        slow.consul_metrics_mut("n2")
            .samples
            .insert("raft.rpc.appendEntries.storeLogs".into(), metric_sample(12.0, 20.0));
        assert_problems(&CHECK, &slow, &[Severity::Warning]);
        let mut stalled = consul_cluster(3);
        stalled
            .consul_metrics_mut("n1")
            .samples
            .insert("raft.leader.dispatchLog".into(), metric_sample(2.0, 260.0));
        assert_problems(&CHECK, &stalled, &[Severity::Warning]);
        let mut idle = consul_cluster(3);
        idle.consul_metrics_mut("n1").samples.retain(|name, _| name == "raft.leader.lastContact");
        assert_problems(&CHECK, &idle, &[]);
        let mut young = consul_cluster(3);
        young.consul_member_mut("n1").metrics = Observed::unknown("younger than one interval");
        assert_unknown(&CHECK, &young, Severity::Warning);
    }
}
