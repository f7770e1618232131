use super::listeners::judge_listeners;
use crate::facts::{CommonFacts, ListenerKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "client-cert-auth",
    family: Family::Transport,
    question: "Are client certificates required?",
    why: "If client certificates are not required, anyone who can reach the port can send requests. quorate sends a \
          real request without a certificate: with TLS 1.3 the server refuses only after the handshake.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeperAdmin: ssl.clientAuth; a handshake without a certificate",
        "Consul tls.https.verify_incoming; a handshake without a certificate",
        "CIS Kubernetes Benchmark 2.2",
        "https://etcd.io/docs/v3.6/op-guide/security/",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Start etcd with --client-cert-auth --trusted-ca-file=CA and give each client a certificate from \
                   that CA.",
            ),
            zookeeper: Fix::changing_members(
                "Set up secureClientPort with ssl.clientAuth=need (the default), move the clients to it, \
                        then remove clientPort.",
            ),
            consul: Fix::new(
                "Set tls.https.verify_incoming = true and give each client a certificate of that CA. ACLs with \
                     default_policy = \"deny\" protect the API without client certificates too.",
            ),
            // Each request needs a token.
            vault: Remedy::NO_RULE,
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_listeners(
        facts,
        ListenerKind::Client,
        |l| &l.anonymous,
        |_, sockets| {
            let message = if sockets.has_protected_sibling() {
                "client listener {listeners} accepts requests without a client certificate, unlike the others"
            } else {
                "client certificates are not required"
            };
            Problem::new(sockets.severity(), message)
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;
    use crate::finding::Severity;

    #[test]
    fn anonymous_access_is_less_severe_on_loopback() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut open = etcd_cluster(3);
        open.member_mut("n2").listeners[0].anonymous = Observed::Known(true);
        assert_problems(&CHECK, &open, &[Severity::Critical]);
        open.member_mut("n2").listeners[0].loopback = true;
        assert_problems(&CHECK, &open, &[Severity::Warning]);
        open.member_mut("n2").listeners[0].anonymous = Observed::unknown("no answer");
        assert_unknown(&CHECK, &open, Severity::Warning);
    }
}
