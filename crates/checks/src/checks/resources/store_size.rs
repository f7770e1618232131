use crate::checks::zookeeper_helpers::{each_serving_server, expect_metric};
use crate::facts::{CommonFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const NODES_WARN: Threshold = Threshold {
    key: "znodes_warn",
    default: Limit::Count(1_000_000.0),
    source: "zookeeperMonitor.md: ZnodeTooMuch, znode_count > 1000000",
};
const BYTES_WARN: Threshold = Threshold {
    key: "znode_bytes_warn",
    default: Limit::Bytes(1 << 30),
    source: "zookeeperMonitor.md: DataSizeTooLarge, approximate_data_size > 1 GiB",
};
const WATCHES_WARN: Threshold = Threshold {
    key: "watches_warn",
    default: Limit::Count(10_000.0),
    source: "zookeeperMonitor.md: WatchCountTooMuch, watch_count > 10000",
};

pub(super) const CHECK: Check = Check {
    slug: "store-size",
    family: Family::Resources,
    question: "Is the tree small enough for memory, snapshots and synchronisation?",
    why: "Every server keeps the whole tree in its heap and writes it into each snapshot. The leader sends it to a \
          member that rejoins: if this takes longer than initLimit ticks, the member can never rejoin.",
    runbook: None,
    thresholds: &[NODES_WARN, BYTES_WARN, WATCHES_WARN],
    sources: &["zookeeperMonitor.md, alert rules"],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Find the largest part of the tree (znode counts by parent) and have its owner delete old data. \
                 Raise -Xmx and initLimit before the tree reaches them.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let tally = each_serving_server(zookeeper, Severity::Warning, |(member, srvr), tally| {
        let nodes = srvr.nodes.unwrap_or_default();
        if nodes as f64 > policy.value(&NODES_WARN) {
            let problem = Problem::new(Severity::Warning, "it has {nodes} znodes");
            tally.add_problem(problem.with_value("nodes", nodes));
        }
        let bytes = expect_metric(member, "approximate_data_size", tally).unwrap_or_default();
        if bytes > policy.value(&BYTES_WARN) {
            let problem = Problem::new(Severity::Warning, "its tree has {bytes} of data");
            tally.add_problem(problem.with_value("bytes", Value::Bytes(bytes as u64)));
        }
        let watches = expect_metric(member, "watch_count", tally).unwrap_or_default();
        if watches > policy.value(&WATCHES_WARN) {
            let problem = Problem::new(Severity::Warning, "it has {watches} watches");
            let remedy = Fix::new(
                "Each watch takes heap. Have the applications watch fewer znodes, such as one parent with a persistent \
                          recursive watch. Until then, raise -Xmx.",
            );
            tally.add_problem(problem.with_value("watches", watches as u64).with_remedy(remedy));
        }
        tally.keep_nearest(nodes as f64, vec![("znodes", nodes.into())]);
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn large_trees_are_reported() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        sample.srvr_mut("n1").nodes = Some(1_000_001);
        sample.zookeeper_metrics_mut("n2").insert("approximate_data_size".into(), 2e9);
        sample.zookeeper_metrics_mut("n3").insert("watch_count".into(), 10_001.0);
        assert_problems(&CHECK, &sample, &[Severity::Warning; 3]);
    }
}
