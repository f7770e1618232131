//! What clients leave in an etcd member: both cost memory, and work at every write or election.

use crate::facts::{CommonFacts, EtcdFacts, EtcdMetrics};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const WATCHERS_WARN: Threshold = Threshold {
    key: "watchers_warn",
    default: Limit::Count(100_000.0),
    source: "quorate: an API server of Kubernetes has a few hundred watchers, so this many are most likely a leak",
};
const SLOW_WATCHERS_WARN: Threshold = Threshold {
    key: "slow_watchers_warn",
    default: Limit::Count(512.0),
    source: "etcd server/storage/mvcc/watchable_store.go: maxWatchersPerSync, the watchers that one round lets catch up",
};
const LEASES_WARN: Threshold = Threshold {
    key: "leases_warn",
    default: Limit::Count(60_000.0),
    source: "etcd server/lease/lessor.go: it revokes 1000 leases in a second, so this many take a minute",
};

pub(super) const WATCHERS: Check = Check {
    slug: "watchers",
    family: Family::Resources,
    question: "Do the watchers of every member keep up?",
    why: "A member keeps events in memory for a watcher that does not read them. Clients that never cancel their watches make \
          every write slower.",
    runbook: None,
    thresholds: &[WATCHERS_WARN, SLOW_WATCHERS_WARN],
    sources: &["etcd_debugging_mvcc_watcher_total, etcd_debugging_mvcc_slow_watcher_total"],
    rules: &[Rule::Etcd {
        judge: judge_watchers,
        remedy: Fix::new(
            "Find the clients with most connections or full queues on that machine: `ss -tn sport = :2379`. Correct them: \
                 they must cancel their watches, and read their events.",
        ),
    }],
};

pub(super) const LEASES: Check = Check {
    slug: "leases",
    family: Family::Resources,
    question: "Can the cluster revoke its leases in time?",
    why: "Each lease that expires is a write. A new leader renews all leases, so they can then expire together.",
    runbook: None,
    thresholds: &[LEASES_WARN],
    sources: &[
        "etcd_debugging_lease_granted_total less etcd_debugging_lease_revoked_total: leases from before a start are missed",
    ],
    rules: &[Rule::Etcd {
        judge: judge_leases,
        remedy: Fix::new(
            "Let clients share one lease between their keys, and revoke those that they do not need. `etcdctl lease list` and \
                 `etcdctl lease timetolive --keys ID` show whose they are.",
        ),
    }],
};

fn each_metrics(etcd: &EtcdFacts, facts: &CommonFacts, judge: impl Fn(&EtcdMetrics, &mut Tally)) -> Outcome {
    let tally = each_member(etcd.responding_members(facts), Severity::Warning, |(member, _), tally| {
        let Some(metrics) = tally.need("its metrics", &member.metrics, Severity::Warning) else { return };
        // Facts that an early release has saved have none of them.
        if [metrics.watchers, metrics.slow_watchers, metrics.new_leases] == [None; 3] {
            return tally.add_gap_out_of_sight(
                "the numbers of its watchers and leases were not read",
                Severity::Warning,
            );
        }
        judge(metrics, tally);
    });
    tally.into_outcome()
}

fn judge_count(count: Option<f64>, limit: f64, message: &'static str, tally: &mut Tally) {
    let Some(count) = tally.need_published("their number", count) else { return };
    let values = vec![("count", Value::Count(count as u64)), ("limit", Value::Count(limit as u64))];
    if count > limit {
        tally.add_problem(Problem::new(Severity::Warning, message).with_values(values));
    } else {
        tally.keep_nearest(count / limit.max(1.0), values);
    }
}

fn judge_watchers(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    each_metrics(etcd, facts, |metrics, tally| {
        judge_count(
            metrics.watchers,
            policy.value(&WATCHERS_WARN),
            "it has {count} watchers (limit {limit})",
            tally,
        );
        judge_count(
            metrics.slow_watchers,
            policy.value(&SLOW_WATCHERS_WARN),
            "{count} watchers are behind (limit {limit})",
            tally,
        );
    })
}

fn judge_leases(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    each_metrics(etcd, facts, |metrics, tally| {
        judge_count(
            metrics.new_leases,
            policy.value(&LEASES_WARN),
            "it has {count} leases or more (limit {limit})",
            tally,
        );
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, etcd_cluster};

    #[test]
    fn too_many_watchers_and_leases_are_reported() {
        let mut sample = etcd_cluster(3);
        sample.metrics_mut("n1").watchers = Some(300.0);
        assert_problems(&WATCHERS, &sample, &[]);
        sample.metrics_mut("n2").slow_watchers = Some(600.0);
        sample.metrics_mut("n2").new_leases = Some(70_000.0);
        assert_problems(&WATCHERS, &sample, &[Severity::Warning]);
        assert_problems(&LEASES, &sample, &[Severity::Warning]);
    }
}
