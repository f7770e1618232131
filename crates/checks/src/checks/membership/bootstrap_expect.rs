use crate::facts::{CommonFacts, ConsulFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "bootstrap-expect",
    family: Family::Membership,
    question: "Do all servers have the same bootstrap_expect?",
    why: "Servers without data create a new cluster as soon as bootstrap_expect of them have found each \
          other. If the values differ, they create no cluster, or two.",
    runbook: None,
    thresholds: &[],
    sources: &["Consul agent/consul/server_serf.go maybeBootstrap"],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new("Set the same bootstrap_expect in the configuration of every server."),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let voters = facts.voters().count() as u64;
    let mut expected: BTreeMap<u64, Vec<String>> = BTreeMap::new();
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let settings = tally.need("its bootstrap_expect", &native.settings, Severity::Critical);
        let Some(settings) = settings else { return };
        if settings.bootstrap_expect > 0 {
            expected.entry(settings.bootstrap_expect).or_default().push(member.label());
        }
        // A single server with bootstrap_expect = 1 reports bootstrap too.
        if settings.bootstrap && voters > 1 {
            let message = "started with bootstrap: if it loses its data, it creates a cluster of its own";
            tally.add_problem(Problem::new(Severity::Warning, message).with_remedy(Fix::changing_members(
                "Remove bootstrap from its configuration. bootstrap_expect creates a cluster safely.",
            )));
        }
    });
    // Gossip may know the value of servers that do not answer quorate.
    for server in consul.members.iter().filter_map(|m| m.gossip.known()).flatten() {
        let known = expected.values().flatten().any(|name| *name == server.name);
        if let (Some(expect), false) = (server.expect, known) {
            expected.entry(expect).or_default().push(server.name.clone());
        }
    }
    if expected.len() > 1 {
        let values: Vec<String> =
            expected.iter().map(|(expect, names)| format!("{expect} on {}", names.join(", "))).collect();
        let message = "the servers have different values of bootstrap_expect: {said}. They cannot create a new \
                       cluster together, and a single server that loses its data may create its own";
        tally.add_problem(Problem::new(Severity::Critical, message).with_value("said", values));
    } else if let Some((expect, _)) = expected.first_key_value() {
        if facts.unconfirmed_membership_reason().is_none() && voters > 0 && *expect != voters {
            let message = "bootstrap_expect is {expect}, but there are {voters} voters";
            let problem = Problem::new(Severity::Info, message).with_value("expect", *expect);
            tally.add_problem(problem.with_value("voters", voters).with_remedy(
                Fix::new("Set bootstrap_expect to the number of servers. Consul uses it if the cluster must be created again."),
            ));
        }
        tally.add_evidence("bootstrap_expect", *expect);
    }
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};

    #[test]
    fn different_values_are_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut differ = consul_cluster(3);
        differ.consul_settings_mut("n3").bootstrap_expect = 5;
        assert_problems(&CHECK, &differ, &[Severity::Critical]);
        let mut more = consul_cluster(3);
        for name in ["n1", "n2", "n3"] {
            more.consul_settings_mut(name).bootstrap_expect = 1;
        }
        assert_problems(&CHECK, &more, &[Severity::Info]);
        let mut alone = consul_cluster(3);
        alone.consul_settings_mut("n1").bootstrap = true;
        assert_problems(&CHECK, &alone, &[Severity::Warning]);
        assert_unknown(&CHECK, &consul_cluster(1).stop_member("n1"), Severity::Critical);
    }
}
