use super::{judge_activity, round_rate};
use crate::facts::Facts;
use crate::facts::activity::{Counter, Topic, Usage};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

pub(crate) const MEAN_WARN: Threshold = Threshold {
    key: "request_mean_warn",
    default: Limit::Millis(100.0),
    source: "etcd --warning-apply-duration: the server logs a request that takes longer",
};
const SENT_WARN: Threshold = Threshold {
    key: "sent_per_second_warn",
    default: Limit::Bytes(25 << 20),
    source: "our own: a fifth of a gigabit link, which heartbeats share",
};
/// One slow request says nothing about its kind.
const LEAST_REQUESTS: f64 = 3.0;
/// A write can wait for the sync before it and for its own, on the leader and on a follower.
const SYNCS_PER_WRITE: f64 = 4.0;

pub(super) const CHECK: Check = Check {
    slug: "slow-requests",
    family: Family::Activity,
    question: "Is every kind of request answered quickly?",
    why: "A few expensive requests, such as lists of many keys, keep a member busy and make all others wait. A mean \
          over all requests hides them.",
    runbook: None,
    thresholds: &[MEAN_WARN, SENT_WARN],
    sources: &[
        "etcd: etcd_server_apply_duration_seconds and etcd_server_range_duration_seconds (3.5 and later)",
        "ZooKeeper mntr: readlatency, updatelatency (3.6 and later)",
        "Consul telemetry: consul.kvs.apply, consul.catalog.register and others",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Find the client that sends them: `quorate diagnose -v` lists the clients, and the slow requests in the \
          log with their keys. Read fewer keys at a time, and watch instead of polling.",
            ),
            zookeeper: Fix::new(
                "Find the client that sends them: `quorate diagnose -v` lists the clients and the busiest paths. List \
          fewer children, keep values small, and watch instead of polling.",
            ),
            consul: Fix::new(
                "Find the client that sends them: `quorate diagnose -v` lists the clients, keys and services. Use stale, \
          cached or filtered queries, and write less often.",
            ),
            vault: Fix::new(
                "`quorate diagnose -v` lists the times of each mount and of the audit log, and the clients. A slow \
                    audit device or a slow service behind a mount delays each request.",
            ),
        },
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Requests, Topic::Timing], |activity, tally| {
        let sync_ms = activity.find_highest(Usage::sync_ms).unwrap_or_default();
        for (member, usage) in activity.list_usages() {
            let problems = [describe_slowest(usage, sync_ms, policy), describe_traffic(usage, policy)];
            tally.add_problems(problems.into_iter().flatten().map(|problem| problem.on_member(&member.name)));
        }
    })
}

/// `sync_ms` is that of the slowest disk.
fn describe_slowest(usage: &Usage, sync_ms: f64, policy: &Policy) -> Option<Problem> {
    let slow = usage.requests.iter().filter(|kind| kind.mean_ms >= Some(policy.value(&MEAN_WARN)));
    let kind = slow.max_by(|a, b| a.busy_seconds.total_cmp(&b.busy_seconds))?;
    let mean = kind.mean_ms?;
    let count = (kind.busy_seconds * usage.seconds * 1000.0 / mean).round();
    let severity = if count >= LEAST_REQUESTS { Severity::Warning } else { Severity::Info };
    let problem = match sync_ms * SYNCS_PER_WRITE >= mean {
        true => Problem::new(
            severity,
            "{kind} took {mean} on average ({count} requests); a write to the slowest disk took {sync}",
        )
        .with_value("sync", Value::Millis(sync_ms))
        .with_remedy(super::stalls::FIND_STALL),
        false => Problem::new(severity, "{kind} took {mean} on average ({count} requests)"),
    };
    Some(
        problem
            .with_value("kind", kind.kind.as_str())
            .with_value("mean", Value::Millis(mean))
            .with_value("count", count as u64),
    )
}

fn describe_traffic(usage: &Usage, policy: &Policy) -> Option<Problem> {
    let sent = usage.rate(Counter::SentBytes).filter(|bytes| *bytes >= policy.value(&SENT_WARN))?;
    let requests = usage.count_requests_per_second();
    let problem = Problem::new(
        Severity::Warning,
        "it sends {sent} a second to clients, for {requests} requests and {events} watch events a second",
    );
    Some(
        problem
            .with_value("sent", Value::Bytes(sent as u64))
            .with_value("requests", round_rate(requests))
            .with_value("events", round_rate(usage.rate(Counter::WatchEvents).unwrap_or_default())),
    )
}
