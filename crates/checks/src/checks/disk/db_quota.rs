use crate::facts::Quota;
use crate::facts::{CommonFacts, EtcdFacts, EtcdMember, EtcdStatus};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "db_quota_warn",
    default: Limit::Percent(75.0),
    source: "OpenShift cluster-etcd-operator alerts: etcdDatabaseQuotaLowSpace (warning above 75 %)",
};

const CRITICAL: Threshold = Threshold {
    key: "db_quota_critical",
    default: Limit::Percent(85.0),
    source: "OpenShift cluster-etcd-operator alerts: etcdDatabaseQuotaLowSpace (critical above 85 %)",
};

const LARGEST_QUOTA: Threshold = Threshold {
    key: "db_quota_largest",
    default: Limit::Bytes(8 << 30),
    source: "etcd server/storage/quota.go: MaxQuotaBytes, above which the server itself warns",
};

pub(super) const CHECK: Check = Check {
    slug: "db-quota",
    family: Family::Disk,
    question: "Is every member's database well below its quota?",
    why: "When one member's file reaches its quota, it raises a NOSPACE alarm. The whole cluster then refuses writes \
          until space is freed and the alarm is disarmed.",
    runbook: Some("nospace"),
    thresholds: &[WARN, CRITICAL, LARGEST_QUOTA],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/maintenance/#space-quota",
        "etcd contrib/mixin/alerts: etcdDatabaseQuotaLowSpace (critical above 95 %)",
    ],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::new(
            "Give free pages back with `quorate defrag`; --compact also frees the history of keys. If the data itself \
                 has grown, raise --quota-backend-bytes to the same value on all members, at most 8 GiB.",
        ),
    }],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    let mut quotas: Vec<(String, Quota)> = Vec::new();
    let members = etcd.responding_members(common);
    let mut tally = each_member(members, Severity::Critical, |(member, status), tally| {
        let quota = member.quota(status);
        let Some(quota) = tally.need("its quota", &quota, Severity::Critical) else { return };
        quotas.push((member.label(), *quota));
        if let Quota::Bytes(quota) = quota {
            judge_usage(member, status, *quota, policy, tally);
        }
    });
    if !quotas.is_empty() && quotas.iter().all(|(_, quota)| *quota == Quota::Disabled) {
        return Outcome::NothingToCheck("the quota is disabled (--quota-backend-bytes is negative)".into());
    }
    compare_quotas(&quotas, policy, &mut tally);
    tally.into_outcome()
}

fn judge_usage(member: &EtcdMember, status: &EtcdStatus, quota: u64, policy: &Policy, tally: &mut Tally) {
    let percent = status.db_size as f64 / quota as f64 * 100.0;
    let severity = match percent {
        p if p >= policy.value(&CRITICAL) => Severity::Critical,
        p if p >= policy.value(&WARN) => Severity::Warning,
        _ => {
            let values = vec![
                ("member", member.label().into()),
                ("used", Value::Bytes(status.db_size)),
                ("quota", Value::Bytes(quota)),
            ];
            return tally.keep_nearest(percent, values);
        }
    };
    tally.add_problem(
        Problem::new(
            severity,
            "database size is {used} of the {quota} quota ({percent}); the keys with their history use {in_use}",
        )
        .with_value("used", Value::Bytes(status.db_size))
        .with_value("quota", Value::Bytes(quota))
        .with_value("percent", Value::Percent(percent))
        .with_value("in_use", Value::Bytes(status.db_in_use)),
    );
}

/// Members with other quotas would raise the alarm at different times; far above 8 GiB etcd is not tested.
fn compare_quotas(quotas: &[(String, Quota)], policy: &Policy, tally: &mut Tally) {
    let Some((_, first)) = quotas.first() else { return };
    if quotas.iter().any(|(_, quota)| quota != first) {
        let each = quotas
            .iter()
            .map(|(member, quota)| format!("{member} {}", quota_text(*quota)))
            .collect::<Vec<_>>();
        tally.add_problem(
            Problem::new(Severity::Warning, "members have different quotas: {quotas}")
                .with_value("quotas", each)
                .with_remedy(Fix::new("Set the same --quota-backend-bytes on all members: the member with the lowest quota stops \
                         all writes.")),
        );
    }
    let largest = policy.value(&LARGEST_QUOTA);
    let too_large: Vec<&(String, Quota)> =
        quotas.iter().filter(|(_, q)| matches!(q, Quota::Bytes(b) if *b as f64 > largest)).collect();
    if let Some((_, Quota::Bytes(bytes))) = too_large.first() {
        tally.add_problem(
            Problem::new(
                Severity::Warning,
                "the quota of {quota} on {members} is above the recommended maximum of {largest}",
            )
            .with_value("quota", Value::Bytes(*bytes))
            .with_value("members", too_large.iter().map(|(member, _)| member.clone()).collect::<Vec<_>>())
            .with_value("largest", Value::Bytes(largest as u64))
            .with_remedy(Fix::changing_members(
                "Keep --quota-backend-bytes at 8 GiB or less: larger files make restarts and recovery slow.",
            )),
        );
    }
}

fn quota_text(quota: Quota) -> String {
    match quota {
        Quota::Bytes(bytes) => Value::Bytes(bytes).to_text(),
        Quota::Disabled => "none".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    fn database_filled_to(percent: u64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        sample.status_mut("n2").db_size = (2u64 << 30) * percent / 100;
        sample
    }

    fn cluster_with_quota(bytes: i64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        ["n1", "n2", "n3"].iter().for_each(|name| sample.status_mut(name).quota = Some(bytes));
        sample
    }

    #[test]
    fn judges_the_file_against_the_quota() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &database_filled_to(74), &[]);
        assert_problems(&CHECK, &database_filled_to(76), &[Severity::Warning]);
        assert_problems(&CHECK, &database_filled_to(90), &[Severity::Critical]);
        assert_problems(&CHECK, &database_filled_to(90).stop_member("n2"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn zero_is_the_default_quota_and_a_negative_one_is_disabled() {
        assert_problems(&CHECK, &cluster_with_quota(0), &[]);
        assert!(matches!(cluster_with_quota(-1).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_problems(&CHECK, &cluster_with_quota(16 << 30), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_quota(8 << 30), &[]);
        let mut mixed = etcd_cluster(3);
        mixed.status_mut("n1").quota = Some(-1);
        assert_problems(&CHECK, &mixed, &[Severity::Warning]);
    }

    #[test]
    fn before_3_6_6_only_the_metrics_have_the_quota() {
        let mut old = etcd_cluster(1);
        old.status_mut("n1").version = "3.6.5".into();
        old.status_mut("n1").quota = Some(1);
        assert_problems(&CHECK, &old, &[]);
        old.metrics_mut("n1").quota = Some(11e6);
        assert_problems(&CHECK, &old, &[Severity::Critical]);
        old.etcd_member_mut("n1").metrics = Observed::unknown("HTTP status 503");
        assert_unknown(&CHECK, &old, Severity::Critical);
    }
}
