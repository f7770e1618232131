use crate::checks::consul_helpers::counter;
use crate::facts::{CommonFacts, ConsulFacts, Observed, Reason, ReasonKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const MESH_WARN: Threshold = Threshold {
    key: "mesh_ca_days_warn",
    default: Limit::Days(30.0),
    source: "Consul's telemetry.certificate defaults: warning at 30 days, critical at 7",
};

const MESH_CRITICAL: Threshold = Threshold {
    key: "mesh_ca_days_critical",
    default: Limit::Days(7.0),
    source: "Consul's telemetry.certificate defaults: warning at 30 days, critical at 7",
};

pub(super) const CHECK: Check = Check {
    slug: "mesh-ca",
    family: Family::Transport,
    question: "Is the CA certificate of the service mesh valid, and not about to expire?",
    why: "When the CA certificate expires, services in the mesh can no longer connect to each other.",
    runbook: Some("expired-certificates"),
    thresholds: &[MESH_WARN, MESH_CRITICAL],
    sources: &["Consul API reference: /v1/connect/ca/roots"],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Rotate the CA: `consul connect ca set-config`. Services get new certificates automatically.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let roots = match &consul.roots {
        Observed::Known(roots) => roots,
        Observed::Unknown(why) if why.is(ReasonKind::MeshDisabled) => {
            return Outcome::NothingToCheck("the service mesh is not enabled".into());
        }
        Observed::Unknown(why) => {
            return Outcome::unknown(Reason::about("the mesh root certificates", why), Severity::Warning);
        }
    };
    let mut tally = Tally::new();
    let active: Vec<_> = roots.iter().filter(|root| root.active).collect();
    if active.len() > 1 {
        let message = "{roots} root certificates are active at the same time";
        tally.add_problem(Problem::new(Severity::Warning, message).with_value("roots", active.len()));
    }
    for root in active {
        let Some(days) = root.days_left else { continue };
        let severity = match days {
            _ if days < policy.value(&MESH_CRITICAL) => Some(Severity::Critical),
            _ if days < policy.value(&MESH_WARN) => Some(Severity::Warning),
            _ => None,
        };
        let values =
            vec![("root", Value::from(root.name.as_str())), ("days", Value::Days(days.floor() as i64))];
        match severity {
            Some(severity) => tally.add_problem(
                Problem::new(severity, "the mesh root certificate {root} expires in {days}")
                    .with_values(values),
            ),
            None => tally.keep_nearest(-days, values),
        }
    }
    tally.judge_each(consul.responding_members(facts), |(_, native), tally| {
        let failures = native.metrics.known().map_or(0, |m| counter(m, "leaf-certs.cert.renewal_failure"));
        if failures > 0 {
            let message = "{failures} service certificates could not be renewed in the last 10 s";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("failures", failures));
        }
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};
    use crate::facts::MeshRoot;

    #[test]
    fn a_root_certificate_near_its_end_is_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let with = |days_left| {
            let mut sample = consul_cluster(3);
            let root =
                MeshRoot { name: "root".into(), active: true, not_after: None, days_left: Some(days_left) };
            sample.consul_facts_mut().roots = Observed::Known(vec![root]);
            sample
        };
        assert_problems(&CHECK, &with(30.5), &[]);
        assert_problems(&CHECK, &with(29.0), &[Severity::Warning]);
        assert_problems(&CHECK, &with(6.0), &[Severity::Critical]);
        let mut unread = consul_cluster(3);
        unread.consul_facts_mut().roots = Observed::unknown("no answer");
        assert_unknown(&CHECK, &unread, Severity::Warning);
        unread.consul_facts_mut().roots =
            Observed::unknown(Reason::new(ReasonKind::MeshDisabled, "Connect must be enabled in order to …"));
        assert!(matches!(unread.run_check(&CHECK), Outcome::NothingToCheck(_)));
    }
}
