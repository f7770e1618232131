use crate::facts::{CommonFacts, ConsulFacts, ConsulMember, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const LICENCE_WARN: Threshold = Threshold {
    key: "licence_days_warn",
    default: Limit::Days(14.0),
    source: "netdata health.d/consul.conf: warning at 14 days, critical at 7",
};

const LICENCE_CRITICAL: Threshold = Threshold {
    key: "licence_days_critical",
    default: Limit::Days(7.0),
    source: "netdata health.d/consul.conf: warning at 14 days, critical at 7",
};

pub(super) const CHECK: Check = Check {
    slug: "licence",
    family: Family::Configuration,
    question: "Is the Enterprise licence valid, and not about to expire?",
    why: "After the licence expires, Consul Enterprise servers do not start.",
    runbook: Some("expired-certificates"),
    thresholds: &[LICENCE_WARN, LICENCE_CRITICAL],
    sources: &["Consul telemetry reference: consul.system.licenseExpiration"],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new("Get a new licence and set license_path, or CONSUL_LICENSE."),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let hours = consul
        .responding_members(facts)
        .filter_map(|(_, native)| native.metrics.known()?.gauges.get("system.licenseExpiration").copied());
    if consul.responding_members(facts).next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no server answered"), Severity::Critical);
    }
    let Some(days) = hours.map(|hours| hours / 24.0).min_by(f64::total_cmp) else {
        let mut servers = consul.responding_members(facts);
        return match servers.find_map(|(_, native)| explain_no_licence(native)) {
            Some(why) => Outcome::unknown(Reason::about("the licence", why), Severity::Critical),
            None => Outcome::NothingToCheck("no server reports a licence".into()),
        };
    };
    let left = Value::Days(days.floor() as i64);
    let severity = match days {
        _ if days < policy.value(&LICENCE_CRITICAL) => Severity::Critical,
        _ if days < policy.value(&LICENCE_WARN) => Severity::Warning,
        _ => return Outcome::Clear(vec![("left", left)]),
    };
    let problem = Problem::new(severity, "the licence expires in {left}").with_value("left", left);
    Outcome::from_problem(problem.with_prohibitions((days <= 0.0).then_some(Prohibition::AnyStop)))
}

/// Why a server may have a licence that it does not report; `None` for the Community edition, which has none.
fn explain_no_licence(native: &ConsulMember) -> Option<Reason> {
    let is_enterprise = native.settings.known().map(|settings| settings.enterprise);
    match (is_enterprise, &native.metrics) {
        (Some(false), _) | (None, Observed::Known(_)) => None,
        (_, Observed::Unknown(why)) => Some(why.clone()),
        (Some(true), Observed::Known(_)) => Some("the server's metrics do not contain it yet".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};

    #[test]
    fn a_licence_near_its_end_is_reported() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        let with = |days: f64| {
            let mut sample = consul_cluster(3);
            sample.consul_metrics_mut("n1").gauges.insert("system.licenseExpiration".into(), days * 24.0);
            sample
        };
        assert_problems(&CHECK, &with(15.0), &[]);
        assert_problems(&CHECK, &with(13.0), &[Severity::Warning]);
        assert_problems(&CHECK, &with(3.0), &[Severity::Critical]);
        assert_eq!(with(3.0).prohibitions_of(&CHECK), []);
        assert_eq!(with(-1.0).prohibitions_of(&CHECK), [Prohibition::AnyStop]);
    }

    #[test]
    fn without_metrics_only_the_community_edition_has_nothing_to_check() {
        let mut sample = consul_cluster(1);
        sample.consul_member_mut("n1").metrics = Observed::unknown("Consul answers 500 (NaN)");
        assert!(matches!(sample.run_check(&CHECK), Outcome::NothingToCheck(_)));
        sample.consul_settings_mut("n1").enterprise = true;
        assert_unknown(&CHECK, &sample, Severity::Critical);
        sample.consul_member_mut("n1").settings = Observed::unknown("permission-denied");
        assert_unknown(&CHECK, &sample, Severity::Critical);
        let mut started = consul_cluster(1);
        started.consul_settings_mut("n1").enterprise = true;
        assert_unknown(&CHECK, &started, Severity::Critical);
    }
}
