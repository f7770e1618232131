use crate::facts::{CommonFacts, EtcdFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const IN_USE_WARN: Threshold = Threshold {
    key: "fragmentation_in_use_warn",
    default: Limit::Percent(50.0),
    source: "etcd contrib/mixin/alerts: etcdExcessiveDatabaseFragmentation",
};

const MIN_IN_USE: Threshold = Threshold {
    key: "fragmentation_floor",
    default: Limit::Bytes(100 << 20),
    source: "etcd contrib/mixin/alerts: only above 100 MiB in use",
};

pub(super) const CHECK: Check = Check {
    slug: "fragmentation",
    family: Family::Disk,
    question: "Is at least half of every database file in use?",
    why: "Compaction frees pages inside the file but does not shrink the file. Free pages count towards the quota, \
          and every snapshot contains them.",
    runbook: Some("nospace"),
    thresholds: &[IN_USE_WARN, MIN_IN_USE],
    sources: &["https://etcd.io/docs/v3.6/op-guide/maintenance/#defragmentation"],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::new(
            "Run `quorate defrag`: it takes one member at a time, the leader last. A member does not answer during \
                 its turn.",
        ),
    }],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    let mut tally = each_member(etcd.responding_members(common), Severity::Warning, |(_, status), tally| {
        let file = status.db_size as f64;
        let in_use = status.db_in_use as f64;
        let percent = if file > 0.0 { in_use / file * 100.0 } else { 100.0 };
        if percent < policy.value(&IN_USE_WARN) && in_use > policy.value(&MIN_IN_USE) {
            let message = "only {in_use} of the {file} database file is in use ({percent})";
            tally.add_problem(
                Problem::new(Severity::Warning, message)
                    .with_value("in_use", Value::Bytes(status.db_in_use))
                    .with_value("file", Value::Bytes(status.db_size))
                    .with_value("percent", Value::Percent(percent)),
            );
        }
    });
    tally.add_evidence("members_asked", etcd.responding_members(common).count());
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};

    fn database_sizes(file_mib: u64, in_use_mib: u64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let status = sample.status_mut("n3");
        (status.db_size, status.db_in_use) = (file_mib << 20, in_use_mib << 20);
        sample
    }

    #[test]
    fn a_large_file_that_is_mostly_free_pages() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &database_sizes(1000, 499), &[Severity::Warning]);
        assert_problems(&CHECK, &database_sizes(1000, 500), &[]);
        assert_problems(&CHECK, &database_sizes(1000, 100), &[]);
        assert_problems(&CHECK, &database_sizes(0, 0), &[]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }
}
