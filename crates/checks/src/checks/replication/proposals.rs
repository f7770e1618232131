use super::window::WindowText;
use crate::checks::zookeeper_helpers::{each_serving_server, expect_metric};
use crate::facts::{CommonFacts, EtcdFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const PENDING_WARN: Threshold = Threshold {
    key: "proposals_pending_warn",
    default: Limit::Count(100.0),
    source: "our own: etcd documents no limit; the value is high because many concurrent clients look like a \
             queue in a single reading",
};
const FAILED_WARN: Threshold = Threshold {
    key: "proposals_failed_warn",
    default: Limit::PerSecond(5.0),
    source: "etcd contrib/mixin/alerts: etcdHighNumberOfFailedProposals (over 5 per second for 15 minutes)",
};

const OUTSTANDING_WARN: Threshold = Threshold {
    key: "outstanding_requests_warn",
    default: Limit::Count(20.0),
    source: "ZooKeeper contrib/monitoring services.cfg: zk_outstanding_requests, warning at 20",
};
const PENDING_SYNCS_WARN: Threshold = Threshold {
    key: "pending_syncs_warn",
    default: Limit::Count(10.0),
    source: "zabbix template \"Zookeeper by HTTP\": {$ZOOKEEPER.PENDING_SYNCS.MAX.WARN} = 10",
};

const REMEDY: Fix = Fix::new(
    "Check the leader's disk, and the voters that answer late: `quorate check --only \
                      quorum-margin,wal-fsync,raft-lag,leader-churn`.",
);

pub(super) const CHECK: Check = Check {
    slug: "proposals",
    family: Family::Replication,
    question: "Are writes accepted and committed?",
    why: "Pending proposals are writes that wait for a majority. Failed proposals are writes that returned \
          an error to the client.",
    runbook: None,
    thresholds: &[PENDING_WARN, FAILED_WARN, OUTSTANDING_WARN, PENDING_SYNCS_WARN],
    sources: &[
        "ZooKeeper mntr: outstanding_requests, proposal_count",
        "etcd contrib/mixin/alerts: etcdHighNumberOfFailedProposals",
        "etcd_server_proposals_pending, etcd_server_proposals_failed_total",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: REMEDY },
        Rule::Zookeeper { judge: judge_zookeeper, remedy: REMEDY },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut most = 0.0;
    let members = etcd.members_with_status(facts);
    let mut tally = each_member(members, Severity::Warning, |(_, native, _), tally| {
        let Some(metrics) = tally.need("its proposals", &native.metrics, Severity::Warning) else { return };
        let pending = tally.need_published("its pending proposals", metrics.proposals_pending).unwrap_or(0.0);
        most = f64::max(most, pending);
        if pending > policy.value(&PENDING_WARN) {
            let message = "{pending} writes were waiting for a majority";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("pending", pending as u64));
        }
        let Some(counted) = native.window.known() else { return };
        let failed =
            tally.need_published("its failed proposals", counted.grown.proposals_failed).unwrap_or(0.0);
        let rate = counted.window.rate_of(failed);
        if rate > policy.value(&FAILED_WARN) {
            tally.add_problem(
                Problem::new(Severity::Warning, "{failed} writes failed {during} ({rate} per second)")
                    .with_value("failed", failed as u64)
                    .with_value("during", counted.window.describe())
                    .with_value("rate", Value::Number(rate)),
            );
        }
    });
    tally.add_evidence("most_pending", most as u64);
    tally.into_outcome()
}

fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let tally = each_serving_server(zookeeper, Severity::Warning, |(member, srvr), tally| {
        match srvr.outstanding {
            Some(waiting) if waiting as f64 >= policy.value(&OUTSTANDING_WARN) => tally.add_problem(
                Problem::new(Severity::Warning, "{waiting} requests were waiting")
                    .with_value("waiting", waiting),
            ),
            Some(waiting) => tally.keep_nearest(waiting as f64, vec![("most_waiting", waiting.into())]),
            None => tally.add_gap("srvr did not report how many requests are waiting", Severity::Warning),
        }
        let pending = if srvr.mode == "leader" {
            expect_metric(member, "pending_syncs", tally)
        } else {
            member.metric("pending_syncs")
        };
        let pending = pending.unwrap_or_default();
        if pending >= policy.value(&PENDING_SYNCS_WARN) {
            let message = "{pending} syncs wait for followers";
            tally.add_problem(
                Problem::new(Severity::Warning, message).with_value("pending", Value::Number(pending)),
            );
        }
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::replication::window::testing::cluster_with_counters;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster, zookeeper_ensemble};
    use crate::facts::{Observed, Window};

    #[test]
    fn waiting_and_failed_writes() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut pending = etcd_cluster(3);
        pending.metrics_mut("n2").proposals_pending = Some(100.0);
        assert_problems(&CHECK, &pending, &[]);
        pending.metrics_mut("n2").proposals_pending = Some(101.0);
        assert_problems(&CHECK, &pending, &[Severity::Warning]);
        let failed = |count, seconds| {
            cluster_with_counters(Window::SinceLastRun { seconds }, |grown| {
                grown.proposals_failed = Some(count)
            })
        };
        assert_problems(&CHECK, &failed(501.0, 100.0), &[Severity::Warning]);
        assert_problems(&CHECK, &failed(500.0, 100.0), &[]);
        assert_problems(&CHECK, &failed(200.0, 1.0), &[]);
    }

    #[test]
    fn unread_metrics_are_unknown() {
        let mut facts = etcd_cluster(3);
        facts.etcd_member_mut("n2").metrics = Observed::unknown("HTTP status 404");
        assert_unknown(&CHECK, &facts, Severity::Warning);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }

    #[test]
    fn waiting_requests() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        sample.srvr_mut("n1").outstanding = Some(20);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
