use crate::checks::zookeeper_helpers::{each_server_with_metrics, need_metric};
use crate::facts::{CommonFacts, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};

const EXPIRED_WARN: Threshold = Threshold {
    key: "sessions_expired_per_15m",
    default: Limit::Count(20.0),
    source: "our own: one client that exits without closing its session causes one; 20 in 15 minutes have a common \
             cause",
};
const DROPPED_WARN: Threshold = Threshold {
    key: "connections_dropped_per_15m",
    default: Limit::Count(100.0),
    source: "our own: clients reconnect after each broken connection, which loads the server",
};

/// The thresholds' span in seconds.
const THRESHOLD_SECONDS: f64 = 900.0;

pub(super) const CHECK: Check = Check {
    slug: "client-sessions",
    family: Family::Resources,
    question: "Do clients keep their sessions and connections?",
    why: "When a session expires, ZooKeeper deletes its ephemeral znodes: applications lose their locks, leadership \
          and registrations. Many expired sessions at once mean that the servers, the client machines or the network \
          paused.",
    runbook: Some("slow-cluster"),
    thresholds: &[EXPIRED_WARN, DROPPED_WARN],
    sources: &["ZooKeeper ServerMetrics: stale_sessions_expired, connection_drop_count (3.6 and later)"],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Compare the times with JVM pauses on servers and clients, and with fsync latency: `quorate check \
                 --only jvm,wal-fsync,leader-churn`. Raise session timeouts that are shorter than a few seconds: \
                 they expire at every pause. A session whose login was refused expires too: look for \
                 `closing session` in the log.",
        ),
    }],
};

/// Counters, their limit, and what they say.
const COUNTERS: [(&str, &Threshold, &str); 2] = [
    (
        "stale_sessions_expired",
        &EXPIRED_WARN,
        "{count} sessions expired ({during}); {sessions} sessions are open",
    ),
    (
        "connection_drop_count",
        &DROPPED_WARN,
        "{count} client connections were dropped ({during}); {sessions} sessions are open",
    ),
];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        for (name, limit, message) in COUNTERS {
            let what = "its client sessions";
            let Some(total) = need_metric(member, name, what, Severity::Warning, tally) else { return };
            // A total since the start is not a rate and does not describe the present.
            let Some((count, during, in_span)) = recent_growth(member, name) else {
                tally.keep_nearest(
                    -1.0,
                    vec![(name, (total as u64).into()), ("window", "since start".into())],
                );
                continue;
            };
            if in_span >= policy.value(limit) {
                let sessions = member.metric("global_sessions").unwrap_or_default() as u64;
                tally.add_problem(
                    Problem::new(Severity::Warning, message)
                        .with_value("count", count as u64)
                        .with_value("during", during)
                        .with_value("sessions", sessions),
                );
            }
            tally.keep_nearest(in_span, vec![(name, (count as u64).into()), ("window", during.into())]);
        }
    })
}

/// How much a counter grew, in which time, and how much that is in the span of the thresholds at most.
fn recent_growth(member: &ZookeeperMember, name: &str) -> Option<(f64, &'static str, f64)> {
    let window = member.window.known()?;
    let count = window.grown.get(name).copied()?;
    let seconds = window.window.seconds().unwrap_or(THRESHOLD_SECONDS).max(THRESHOLD_SECONDS);
    Some((count, window.window.label(), count * THRESHOLD_SECONDS / seconds))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::{Observed, Window, ZookeeperWindow};

    fn counter_grew(name: &str, count: f64, seconds: f64) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_member_mut("n1").window = Observed::Known(ZookeeperWindow {
            window: Window::SinceLastRun { seconds },
            grown: [(name.to_owned(), count)].into(),
        });
        sample
    }

    #[test]
    fn many_events_in_a_recent_window() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        assert_problems(&CHECK, &counter_grew("stale_sessions_expired", 19.0, 60.0), &[]);
        assert_problems(&CHECK, &counter_grew("stale_sessions_expired", 20.0, 60.0), &[Severity::Warning]);
        assert_problems(&CHECK, &counter_grew("stale_sessions_expired", 79.0, 3600.0), &[]);
        assert_problems(&CHECK, &counter_grew("stale_sessions_expired", 80.0, 3600.0), &[Severity::Warning]);
        assert_problems(&CHECK, &counter_grew("connection_drop_count", 99.0, 60.0), &[]);
        assert_problems(&CHECK, &counter_grew("connection_drop_count", 100.0, 60.0), &[Severity::Warning]);
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_metrics_mut("n1").insert("stale_sessions_expired".into(), 1e6);
        assert_problems(&CHECK, &sample, &[]);
        sample.zookeeper_metrics_mut("n1").remove("stale_sessions_expired");
        assert_unknown(&CHECK, &sample, Severity::Warning);
    }
}
