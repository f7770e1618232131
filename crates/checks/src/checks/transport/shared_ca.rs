use super::listeners::listeners_of_kind;
use crate::facts::{CommonFacts, ListenerKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "shared-ca",
    family: Family::Transport,
    question: "Do peers have their own CA?",
    why: "If one CA signs client and peer certificates, any client can use its certificate to act as a member on the \
          peer port.",
    runbook: None,
    thresholds: &[],
    sources: &["CIS Kubernetes Benchmark 2.7", "https://etcd.io/docs/v3.6/op-guide/security/"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Use a CA that signs only peer certificates, or restrict them with --peer-cert-allowed-cn or \
                   --peer-cert-allowed-hostname.",
            ),
            zookeeper: Fix::new(
                "Sign the servers' certificates with a CA that signs nothing else \
                        (ssl.quorum.trustStore.location with only that CA), and keep \
                        ssl.quorum.hostnameVerification on.",
            ),
            consul: Fix::new(
                "Keep verify_server_hostname on: it stops a client agent's certificate from being used as a \
                     server's. Or sign the certificates of API clients with another CA.",
            ),
            // It makes the certificates of its cluster port itself.
            vault: Remedy::NO_RULE,
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let clients = leaf_issuers(facts, ListenerKind::Client);
    let peers = leaf_issuers(facts, ListenerKind::Peer);
    if clients.is_empty() || peers.is_empty() {
        return Outcome::NotApplicable("clients and peers do not both use certificates from a CA".into());
    }
    match peers.iter().find(|issuer| clients.contains(issuer)) {
        Some(shared) => Outcome::from_problem(
            Problem::new(Severity::Info, "the same CA signs client and peer certificates: {ca}")
                .with_value("ca", *shared),
        ),
        None => Outcome::clear(),
    }
}

/// Issuers of the leaf certificates. A self-signed certificate has no CA to share.
fn leaf_issuers(facts: &CommonFacts, kind: ListenerKind) -> Vec<&str> {
    let listeners = facts.reachable_members().flat_map(|member| listeners_of_kind(member, kind));
    let leaves = listeners.filter_map(|listener| listener.chain.known()?.first());
    leaves.filter(|leaf| leaf.issuer != leaf.subject).map(|leaf| leaf.issuer.as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, certificate, etcd_cluster};
    use crate::facts::{Certificate, Observed};

    #[test]
    fn a_shared_ca_is_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[Severity::Info]);
        let mut apart = etcd_cluster(1);
        let peer = Certificate { issuer: "CN=peer CA".into(), ..certificate("10.0.0.1") };
        apart.member_mut("n1").listeners[1].chain = Observed::Known(vec![peer]);
        assert_problems(&CHECK, &apart, &[]);
    }
}
