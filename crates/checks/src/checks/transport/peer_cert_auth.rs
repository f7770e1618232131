use super::listeners::{judge_listeners, listeners_of_kind};
use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, ListenerKind, Member};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "peer-cert-auth",
    family: Family::Transport,
    question: "Are peer certificates required?",
    why: "If peer certificates are not required, anyone who can reach the peer port can act as a member of the \
          cluster. Up to etcd 3.5 the peer port also serves the whole client API, without the authentication of the \
          client port.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "Consul /v1/agent/self: TLS.InternalRPC.VerifyIncoming, and a handshake without a certificate",
        "CIS Kubernetes Benchmark 2.5",
        "etcd embed/etcd.go servePeers: gRPC on the peer port up to 3.5; CHANGELOG-3.6",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Restart the members one at a time with --peer-client-cert-auth --peer-trusted-ca-file=CA. Use \
                     a CA that signs only peer certificates.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::changing_members(
                "Set tls.internal_rpc.verify_incoming = true and restart the servers one at a time.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    judge_listeners(
        facts,
        ListenerKind::Peer,
        |l| &l.anonymous,
        |member, sockets| {
            let message = if peer_port_serves_clients(etcd, member) {
                "peer certificates are not required, and the peer port gives full access to all keys"
            } else {
                "peer certificates are not required"
            };
            Problem::new(sockets.severity(), message)
        },
    )
}

fn judge_consul(_: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    // peer-tls reports a port without TLS; do not report it twice.
    let mut ports = facts.reachable_members().flat_map(|m| listeners_of_kind(m, ListenerKind::Peer));
    if facts.reachable_members().next().is_some() && ports.all(|l| l.plaintext.known() == Some(&true)) {
        return Outcome::NotApplicable("the RPC ports do not use TLS: see peer-tls".into());
    }
    judge_listeners(
        facts,
        ListenerKind::Peer,
        |l| &l.anonymous,
        |_, sockets| Problem::new(sockets.severity(), "its RPC port does not require a client certificate"),
    )
}

fn peer_port_serves_clients(etcd: &EtcdFacts, member: &Member) -> bool {
    let native = etcd.members.iter().find(|m| m.id == member.id);
    native.and_then(|m| m.peer.known()).is_some_and(|peer| peer.serves_clients.known() == Some(&true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, etcd_cluster};
    use crate::facts::{EtcdPeerView, Observed};
    use crate::finding::Severity;

    #[test]
    fn an_open_peer_port_is_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut open = etcd_cluster(3);
        open.member_mut("n2").listeners[1].anonymous = Observed::Known(true);
        assert_problems(&CHECK, &open, &[Severity::Critical]);
        open.etcd_member_mut("n2").peer = Observed::Known(EtcdPeerView {
            serves_clients: Observed::Known(true),
            ..EtcdPeerView::default()
        });
        let Outcome::Judged { problems, .. } = open.run_check(&CHECK) else { unreachable!("a hit") };
        assert!(problems[0].sentence().contains("the peer port gives full access to all keys"));
    }
}
