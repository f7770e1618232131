use crate::checks::zookeeper_helpers::{each_server_with_metrics, need_metric};
use crate::facts::{CommonFacts, EtcdFacts, Observed, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "file_descriptors_warn",
    default: Limit::Percent(80.0),
    source: "etcd server/etcdserver/metrics.go: the server logs a warning above 80 %",
};

const REMEDY: Fix = Fix::changing_members(
    "Raise the open files limit of the service (systemd: LimitNOFILE=65536) and restart the \
                      member. Look for clients that do not close their connections.",
);

pub(super) const CHECK: Check = Check {
    slug: "file-descriptors",
    family: Family::Resources,
    question: "Does every member have free file descriptors?",
    why: "Every client connection uses a file descriptor. A member without free descriptors refuses connections, and \
          can fail to open its next log segment.",
    runbook: Some("full-disk"),
    thresholds: &[WARN],
    sources: &[
        "ZooKeeper mntr: open_file_descriptor_count, max_file_descriptor_count",
        "etcd server/etcdserver/metrics.go: monitorFileDescriptor",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: REMEDY },
        Rule::Zookeeper { judge: judge_zookeeper, remedy: REMEDY },
    ],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    let tally = each_member(etcd.responding_members(common), Severity::Warning, |(member, _), tally| {
        let counts = member.metrics.and_then(|m| {
            Observed::from_option(m.fds_used.zip(m.fds_limit), "this server publishes no such metric")
        });
        let Some((used, limit)) = tally.need("its open files", &counts, Severity::Warning) else { return };
        judge_usage(member.label(), *used, *limit, policy, tally);
    });
    tally.into_outcome()
}

fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        let mut need = |name| need_metric(member, name, "its open files", Severity::Warning, tally);
        let Some(used) = need("open_file_descriptor_count") else { return };
        let Some(limit) = need("max_file_descriptor_count") else { return };
        judge_usage(member.label(), used, limit, policy, tally);
    })
}

fn judge_usage(member: String, used: f64, limit: f64, policy: &Policy, tally: &mut Tally) {
    let percent = if limit > 0.0 { used / limit * 100.0 } else { 0.0 };
    let values = vec![("used", Value::Count(used as u64)), ("limit", Value::Count(limit as u64))];
    if percent >= policy.value(&WARN) {
        let message = "{used} of {limit} file descriptors are open ({percent})";
        let problem = Problem::new(Severity::Warning, message).with_values(values);
        tally.add_problem(problem.with_value("percent", Value::Percent(percent)));
    } else {
        tally.keep_nearest(percent, [vec![("member", member.into())], values].concat());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster, zookeeper_ensemble};

    #[test]
    fn counts_open_files_against_the_limit() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut full = etcd_cluster(3);
        full.metrics_mut("n2").fds_limit = Some(50.0);
        assert_problems(&CHECK, &full, &[Severity::Warning]);
        full.metrics_mut("n2").fds_limit = None;
        assert_unknown(&CHECK, &full, Severity::Warning);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }

    #[test]
    fn a_zookeeper_server_without_free_descriptors() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        sample.zookeeper_metrics_mut("n1").insert("open_file_descriptor_count".into(), 900.0);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
