use crate::checks::zookeeper_helpers::{each_server_with_metrics, metric_growth};
use crate::facts::{CommonFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "server-errors",
    family: Family::Resources,
    question: "Are the servers free of errors, refused requests and throttling?",
    why: "A server that throttles requests, refuses connections or fails to write a snapshot still answers health \
          probes.",
    runbook: None,
    thresholds: &[],
    sources: &["ZooKeeper ServerMetrics.java", "zookeeperMonitor.md"],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Read the server's log of that time. Find the client that reaches the limit, or raise the limit \
                 (globalOutstandingLimit, maxClientCnxns, jute.maxbuffer).",
        ),
    }],
};

/// Each row has the counter's name, the severity and the message.
const COUNTERS: [(&str, Severity, &str); 7] = [
    ("unrecoverable_error_count", Severity::Critical, "{count} unrecoverable errors ({during})"),
    ("snapshot_error_count", Severity::Warning, "{count} snapshots failed ({during})"),
    ("throttled_ops", Severity::Warning, "{count} requests were throttled ({during})"),
    (
        "large_requests_rejected",
        Severity::Warning,
        "{count} requests were refused because they were too large ({during})",
    ),
    ("stale_requests_dropped", Severity::Warning, "{count} requests were dropped as stale ({during})"),
    (
        "connection_rejected",
        Severity::Warning,
        "{count} connections were refused: maxClientCnxns or maxCnxns reached ({during})",
    ),
    (
        "tls_handshake_exceeded",
        Severity::Warning,
        "{count} TLS handshakes were refused: too many at the same time ({during})",
    ),
];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        let Some(metrics) = tally.need("its counters", &member.metrics, Severity::Warning) else { return };
        for (name, severity, message) in COUNTERS {
            // Only 3.9 and later count failed snapshots.
            if name != "snapshot_error_count" {
                tally.need_published(name, metrics.numbers.get(name));
            }
            let (count, during) = match (metric_growth(member, name), member.window.known()) {
                (Some(count), Some(window)) => (count, window.window.label()),
                _ => (metrics.numbers.get(name).copied().unwrap_or_default(), "since start"),
            };
            if count > 0.0 {
                let problem = Problem::new(severity, message).with_value("count", count as u64);
                tally.add_problem(problem.with_value("during", during));
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn counted_errors_are_reported() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        sample.zookeeper_metrics_mut("n1").insert("throttled_ops".into(), 3.0);
        sample.zookeeper_metrics_mut("n2").insert("unrecoverable_error_count".into(), 1.0);
        assert_problems(&CHECK, &sample, &[Severity::Warning, Severity::Critical]);
    }
}
