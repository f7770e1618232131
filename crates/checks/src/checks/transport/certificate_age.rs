use super::listeners::{add_unseen_certificates, members_with_certificates};
use crate::baseline::{find_first_use, list_leaves, to_date};
use crate::facts::{CommonFacts, Observed};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const MAX_AGE: Threshold = Threshold {
    key: "certificate_max_age",
    default: Limit::Days(398.0),
    source: "a year and a month: the longest life that browsers accepted for a certificate from 2020 to 2026",
};

pub(super) const CHECK: Check = Check {
    slug: "certificate-age",
    family: Family::Transport,
    question: "Was every certificate rotated in time?",
    why: "A key that is used for years is known to everyone who has had access in that time, and a rotation that is \
          never practised fails when it is needed.",
    runbook: Some("expired-certificates"),
    thresholds: &[MAX_AGE],
    sources: &[
        "the start of each served certificate's validity, or `since` of that certificate in the baseline",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Issue a new certificate with a new key, and install it on one member at a time. If your CA dates certificates \
             back, correct `since` of this one in the baseline.",
        )),
    }],
};

/// Only on request: many clusters have certificates for ten years on purpose.
fn judge(facts: &CommonFacts, policy: &Policy, now: Timestamp) -> Outcome {
    if facts.baseline.is_none() && policy.override_origin(&MAX_AGE).is_none() {
        return Outcome::NotApplicable(
            "set policy.certificate_max_age or clusters.NAME.baseline in the config file".into(),
        );
    }
    let baseline = facts.baseline.as_ref().and_then(Observed::known);
    let max = policy.value(&MAX_AGE);
    let mut has_certificate = false;
    let mut tally = each_member(members_with_certificates(facts), Severity::Warning, |member, tally| {
        let ages = list_leaves(member).map(|(kind, leaf)| {
            let since = find_first_use(baseline, member, kind, leaf);
            (to_date(now).duration_since(since).as_hours() / 24, kind.name())
        });
        let ages: Vec<(i64, &str)> = ages.collect();
        let Some((days, _)) = ages.iter().max() else { return };
        has_certificate = true;
        let values = vec![("age", Value::Days(*days)), ("max", Value::Days(max as i64))];
        tally.keep_nearest(*days as f64, values.clone());
        if *days as f64 > max {
            let mut kinds: Vec<&str> =
                ages.iter().filter(|(own, _)| own == days).map(|(_, kind)| *kind).collect();
            kinds.sort_unstable();
            kinds.dedup();
            let problem =
                Problem::new(Severity::Warning, "the {listener} certificate is {age} old (limit {max})");
            tally.add_problem(problem.with_values(values).with_value("listener", kinds.join(" and ")));
        }
    });
    add_unseen_certificates(facts, &mut tally);
    tally.into_outcome().clear_only_if(has_certificate, "no listener uses TLS")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::baseline::record_baseline;
    use crate::checks::testing::{assert_problems, etcd_cluster};

    #[test]
    fn an_old_certificate_is_reported_only_on_request() {
        let mut sample = etcd_cluster(3);
        let Observed::Known(chain) = &mut sample.member_mut("n1").listeners[0].chain else {
            unreachable!("it has TLS")
        };
        chain[0].not_before = Timestamp::UNIX_EPOCH;
        chain[0].fingerprint = "old".into();
        assert!(matches!(CHECK.run(&sample.0, &Policy::default()), Outcome::NotApplicable(_)));
        sample.0.common.baseline = Some(Observed::Known(record_baseline(&sample.0, None)));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        let mut policy = Policy::default();
        policy.set(MAX_AGE.key, Limit::Days(100_000.0), "a test");
        assert!(matches!(CHECK.run(&sample.0, &policy), Outcome::Clear(_)));
    }
}
