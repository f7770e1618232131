use crate::checks::consul_helpers::judge_leader_metrics;
use crate::facts::{CommonFacts, ConsulFacts, ConsulMetrics};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const RESTORE_FACTOR: Threshold = Threshold {
    key: "restore_window_warn",
    default: Limit::Count(2.0),
    source: "Consul telemetry reference: the oldest log entry should be at least twice as old as a restore \
             takes",
};

pub(super) const CHECK: Check = Check {
    slug: "restore-window",
    family: Family::Replication,
    question: "Does the leader keep its log for longer than a restore takes?",
    why: "A server that restarts first restores its snapshot, then needs the log entries after it. If the \
          leader has deleted them by then, the server gets a new snapshot, again and again.",
    runbook: None,
    thresholds: &[RESTORE_FACTOR],
    sources: &[
        "Consul telemetry reference: consul.raft.leader.oldestLogAge, consul.raft.fsm.lastRestoreDuration",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Raise raft_trailing_logs (reloadable since 1.10) until the oldest log entry is at least twice as \
                 old as a restore takes.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let restores = consul.responding_members(facts).filter_map(|(member, native)| {
        Some((member, positive_gauge(native.metrics.known()?, "raft.fsm.lastRestoreDuration")?))
    });
    let slowest = restores.max_by(|a, b| a.1.total_cmp(&b.1));
    let mut compared = false;
    let tally = judge_leader_metrics(consul, facts, "the age of the leader's log", |_, metrics, tally| {
        let age = positive_gauge(metrics, "raft.leader.oldestLogAge");
        let (Some((server, restore)), Some(age)) = (slowest, age) else { return };
        compared = true;
        if age < restore * policy.value(&RESTORE_FACTOR) {
            let severity = if age < restore { Severity::Critical } else { Severity::Warning };
            let message = "the leader keeps log entries for only {age}, but a restore on {server} took {restore}: a \
                           server that restarts may never catch up";
            tally.add_problem(
                Problem::new(severity, message)
                    .with_value("age", Value::Millis(age))
                    .with_value("restore", Value::Millis(restore))
                    .with_value("server", server.label())
                    .with_prohibitions((age < restore).then_some(Prohibition::AnyStop)),
            );
        }
        tally.add_evidence("oldest_entry", Value::Millis(age));
        tally.add_evidence("restore", Value::Millis(restore));
    });
    let why_not = match slowest {
        None => "no server has restored a snapshot",
        Some(_) => "the leader has not deleted any log entries yet",
    };
    tally.into_outcome().nothing_to_check_unless(compared, why_not)
}

fn positive_gauge(metrics: &ConsulMetrics, name: &str) -> Option<f64> {
    metrics.gauges.get(name).copied().filter(|value| *value > 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};

    #[test]
    fn a_restore_that_takes_longer_than_the_log_is_kept() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        let with = |age: f64, restore: f64| {
            let mut sample = consul_cluster(3);
            sample.consul_metrics_mut("n1").gauges.insert("raft.leader.oldestLogAge".into(), age);
            sample.consul_metrics_mut("n2").gauges.insert("raft.fsm.lastRestoreDuration".into(), restore);
            sample
        };
        assert_problems(&CHECK, &with(60_000.0, 20_000.0), &[]);
        assert_problems(&CHECK, &with(30_000.0, 20_000.0), &[Severity::Warning]);
        assert_problems(&CHECK, &with(10_000.0, 20_000.0), &[Severity::Critical]);
        assert_eq!(with(30_000.0, 20_000.0).prohibitions_of(&CHECK), []);
        assert_eq!(with(10_000.0, 20_000.0).prohibitions_of(&CHECK), [Prohibition::AnyStop]);
    }
}
