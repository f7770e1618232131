use super::listeners::listeners_of_kind;
use crate::facts::{Certificate, CommonFacts, ConsulFacts, ListenerKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "peer-verification",
    family: Family::Transport,
    question: "Do the servers verify each other's certificates?",
    why: "Without verification, an attacker can act as a server and receive all data, even though connections are \
          encrypted.",
    runbook: None,
    thresholds: &[],
    sources: &["https://developer.hashicorp.com/consul/docs/security/encryption/mtls"],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Set tls.internal_rpc.verify_outgoing and verify_server_hostname = true. The server certificates \
                 must contain the name server.DATACENTER.DOMAIN.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut unverified = Vec::new();
    let mut nameless = Vec::new();
    let mut judged = false;
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let Some(settings) = tally.need("its settings", &native.settings, Severity::Critical) else { return };
        let leaves: Vec<&Certificate> =
            listeners_of_kind(member, ListenerKind::Peer).filter_map(|l| l.chain.known()?.first()).collect();
        if leaves.is_empty() && ![settings.verify_incoming, settings.verify_outgoing].contains(&Some(true)) {
            return;
        }
        judged = true;
        match (settings.verify_outgoing, settings.verify_server_hostname) {
            (Some(false), Some(false)) => unverified.push(member.label()),
            (_, Some(false)) => nameless.push(member.label()),
            (_, Some(true)) if leaves.iter().any(|leaf| !leaf.names.contains(&settings.server_name)) => {
                let message = "its certificate does not contain the name {name}: agents that verify server names refuse it";
                let problem = Problem::new(Severity::Critical, message);
                tally.add_problem(problem.with_value("name", settings.server_name.clone()));
            }
            (_, Some(true)) => {}
            (_, None) => tally.add_gap("whether it verifies server names", Severity::Critical),
        }
    });
    if !unverified.is_empty() {
        let message = "it does not verify certificates of outgoing connections (verify_outgoing is off): an attacker in \
                       between can act as a server";
        tally.add_problem(Problem::new(Severity::Critical, message).on_member(unverified.join(", ")));
    }
    if !nameless.is_empty() {
        let message = "it does not verify server names (verify_server_hostname is off): anyone with an agent certificate \
                       can act as a server and receive all data";
        tally.add_problem(Problem::new(Severity::Critical, message).on_member(nameless.join(", ")));
    }
    let why_not = "the servers do not use TLS between each other: see peer-tls";
    tally.into_outcome().clear_only_if(judged, why_not)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};
    use crate::facts::Observed;

    #[test]
    fn missing_verification_is_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut off = consul_cluster(3);
        off.consul_settings_mut("n1").verify_server_hostname = Some(false);
        assert_problems(&CHECK, &off, &[Severity::Critical]);
        let mut nameless = consul_cluster(3);
        nameless.consul_settings_mut("n1").server_name = "server.dc2.consul".into();
        assert_problems(&CHECK, &nameless, &[Severity::Critical]);
        let mut plain = consul_cluster(1);
        plain.consul_settings_mut("n1").verify_incoming = Some(false);
        plain.consul_settings_mut("n1").verify_outgoing = Some(false);
        plain.member_mut("n1").listeners[1].chain = Observed::Known(Vec::new());
        assert!(matches!(plain.run_check(&CHECK), Outcome::NotApplicable(_)));
    }
}
