use crate::checks::consul_helpers::need_raft_metrics;
use crate::facts::{CommonFacts, ConsulFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const SATURATION_WARN: Threshold = Threshold {
    key: "raft_saturation_warn",
    default: Limit::Percent(50.0),
    source: "Consul telemetry reference: raft's threads should not be busy for more than half of the time",
};

pub(super) const CHECK: Check = Check {
    slug: "raft-saturation",
    family: Family::Replication,
    question: "Do the raft threads of every server have spare time?",
    why: "Raft works in a main thread and a state machine thread. If one of them is busy most of the time, \
          elections, heartbeats and commits are late.",
    runbook: None,
    thresholds: &[SATURATION_WARN],
    sources: &[
        "Consul telemetry reference: consul.raft.thread.main.saturation, consul.raft.thread.fsm.saturation",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Use faster CPUs, or reduce the load: fewer blocking queries, and health checks that change less \
                 often.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let tally = each_member(consul.responding_members(facts), Severity::Warning, |(_, native), tally| {
        let Some(metrics) = need_raft_metrics(&native.metrics, tally) else { return };
        for thread in ["main", "fsm"] {
            let sample = metrics.samples.get(&format!("raft.thread.{thread}.saturation"));
            // A thread reports only when it has had work.
            let sample =
                if metrics.has_writes() { tally.need_published("how busy Raft is", sample) } else { sample };
            let Some(sample) = sample else { continue };
            let busy = sample.mean * 100.0;
            let values = vec![("thread", Value::from(thread)), ("busy", Value::Percent(busy))];
            if busy > policy.value(&SATURATION_WARN) {
                let message = "raft's {thread} thread was busy for {busy} of the last 10 s: elections and commits wait \
                               for it";
                tally.add_problem(Problem::new(Severity::Warning, message).with_values(values));
            } else {
                tally.keep_nearest(busy, values);
            }
        }
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster, metric_sample};

    #[test]
    fn busy_threads() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut busy = consul_cluster(3);
        busy.consul_metrics_mut("n1")
            .samples
            .insert("raft.thread.fsm.saturation".into(), metric_sample(0.6, 0.9));
        assert_problems(&CHECK, &busy, &[Severity::Warning]);
    }
}
