use crate::facts::{CommonFacts, EtcdFacts, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const SPREAD_WARN: Threshold = Threshold {
    key: "db_size_spread_warn",
    default: Limit::Percent(20.0),
    source: "our own: databases with the same data differ by a few percent in size",
};

const MIN_SIZE: Threshold = Threshold {
    key: "db_size_spread_floor",
    default: Limit::Bytes(100 << 20),
    source: "our own: the same minimum as for fragmentation; below it a few pages are a large percentage",
};

pub(super) const CHECK: Check = Check {
    slug: "db-size-spread",
    family: Family::Disk,
    question: "Do all members store about the same amount of data?",
    why: "The same data needs about the same space. A member that uses much more is still compacting, is sending a \
          snapshot, or has different data.",
    runbook: None,
    thresholds: &[SPREAD_WARN, MIN_SIZE],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/maintenance/#history-compaction-v3-api-key-value-database",
    ],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::new(
            "Compare the data with `quorate check --deep`. On an idle cluster, write a key first: etcd updates \
                 this number at its next commit. If the data is the same, look for a stuck compaction or a long \
                 read on the larger member.",
        ),
    }],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    // A learner that is catching up has less by design.
    let mut sizes: Vec<(u64, String)> = etcd
        .responding_members(common)
        .filter(|(_, status)| !status.learner)
        .map(|(member, status)| (status.db_in_use, member.label()))
        .collect();
    sizes.sort();
    let ([(smallest, _), ..], Some((largest, fullest))) = (&sizes[..], sizes.last()) else {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Warning);
    };
    if common.voters().count() == 1 {
        return Outcome::NothingToCheck("there is only one voter: nothing to compare".into());
    }
    if sizes.len() == 1 {
        return Outcome::NotApplicable("only one voter answered: nothing to compare".into());
    }
    let spread = if *largest > 0 { (largest - smallest) as f64 / *largest as f64 * 100.0 } else { 0.0 };
    let values = vec![
        ("spread", Value::Percent(spread)),
        ("smallest", Value::Bytes(*smallest)),
        ("largest", Value::Bytes(*largest)),
    ];
    if *largest as f64 <= policy.value(&MIN_SIZE) || spread <= policy.value(&SPREAD_WARN) {
        return Outcome::Clear(values);
    }
    let each = sizes.iter().map(|(size, member)| format!("{member} {}", Value::Bytes(*size).to_text()));
    let message = "the size of live data differs by {spread} between members: {each}";
    let problem = Problem::new(Severity::Warning, message)
        .with_value("each", each.collect::<Vec<_>>())
        .on_member(fullest.clone());
    Outcome::from_problem(problem.with_values(values))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    fn cluster_with_sizes(mib: [u64; 3]) -> TestFacts {
        let mut sample = etcd_cluster(3);
        for (name, mib) in ["n1", "n2", "n3"].iter().zip(mib) {
            sample.status_mut(name).db_in_use = mib << 20;
        }
        sample
    }

    #[test]
    fn warns_only_about_large_differences_in_large_databases() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &cluster_with_sizes([200, 200, 150]), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_sizes([200, 200, 160]), &[]);
        assert_problems(&CHECK, &cluster_with_sizes([90, 90, 10]), &[]);
        let mut learner = cluster_with_sizes([200, 200, 1]);
        learner.status_mut("n3").learner = true;
        assert_problems(&CHECK, &learner, &[]);
    }

    /// A member that was restored elsewhere keeps its id: its numbers are not this cluster's.
    #[test]
    fn a_member_of_another_cluster_is_left_out() {
        let mut sample = cluster_with_sizes([200, 200, 200]);
        let mut stranger = sample.etcd_member_mut("n1").clone();
        stranger.endpoint = "https://10.9.0.1:2379".into();
        if let Observed::Known(status) = &mut stranger.status {
            (status.cluster_id, status.db_in_use) = ("c2".into(), 1);
        }
        sample.etcd_facts_mut().members.insert(0, stranger);
        assert_problems(&CHECK, &sample, &[]);
        sample.status_mut("n3").db_in_use = 1;
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }

    #[test]
    fn one_member_has_nothing_to_compare_with() {
        assert!(matches!(etcd_cluster(1).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }
}
