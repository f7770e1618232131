use super::listeners::judge_listeners;
use crate::facts::{CommonFacts, ListenerKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "client-tls",
    family: Family::Transport,
    question: "Do all client listeners require TLS?",
    why: "Without TLS, anyone who can see the network traffic can read every key and password. etcd ignores its \
          certificate flags for an http:// listener, so an additional http:// listener bypasses the protection of the \
          https:// listener.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper clientPort and secureClientPort: a handshake with each",
        "Consul: a handshake with the port of each API address",
        "CIS Kubernetes Benchmark 2.1",
        "etcd embed/etcd.go configureClientListeners",
        "https://etcd.io/docs/v3.6/op-guide/security/",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Set --cert-file and --key-file, and use https:// in --listen-client-urls and \
                   --advertise-client-urls. Then remove every http:// client listener.",
            ),
            zookeeper: Fix::changing_members(
                "Unless the server.N lines have a TLS port, set up TLS on secureClientPort (serverCnxnFactory=…NettyServerCnxnFactory, \
                        ssl.keyStore.location, ssl.trustStore.location), move the clients to it, then remove \
                        clientPort and the plaintext addresses in the server.N lines.",
            ),
            consul: Fix::new(
                "Serve the API over TLS only: ports.http = -1, ports.https = 8501, tls.https.cert_file and \
                     key_file.",
            ),
            vault: Fix::changing_members(
                "Tokens, secrets and unseal keys cross this port. Remove tls_disable from the listener, set \
                    tls_cert_file and tls_key_file, and write https in api_addr and retry_join. Then restart and unseal \
                    one server at a time.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_listeners(
        facts,
        ListenerKind::Client,
        |l| &l.plaintext,
        |_, sockets| {
            let message = if sockets.has_protected_sibling() {
                "client listener {listeners} accepts connections without TLS and bypasses the listener with TLS"
            } else {
                "client connections do not use TLS"
            };
            Problem::new(sockets.severity(), message)
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster, listener};
    use crate::facts::Observed;
    use crate::finding::Severity;

    #[test]
    fn plaintext_is_less_severe_on_loopback() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut plain = etcd_cluster(3);
        plain.member_mut("n2").listeners[0].plaintext = Observed::Known(true);
        assert_problems(&CHECK, &plain, &[Severity::Critical]);
        plain.member_mut("n2").listeners[0].loopback = true;
        assert_problems(&CHECK, &plain, &[Severity::Warning]);
    }

    #[test]
    fn a_second_listener_without_tls_is_reported() {
        let mut both = etcd_cluster(1);
        let mut second = listener("1", ListenerKind::Client, 12379);
        second.plaintext = Observed::Known(true);
        both.member_mut("n1").listeners.push(second);
        assert_problems(&CHECK, &both, &[Severity::Critical]);
        let Outcome::Judged { problems, .. } = both.run_check(&CHECK) else { unreachable!("a hit") };
        assert!(problems[0].sentence().contains("10.0.0.1:12379"));
    }

    #[test]
    fn unread_listeners_are_a_gap_but_dead_members_are_not() {
        let mut unread = etcd_cluster(3);
        unread.member_mut("n1").listeners[0].plaintext = Observed::unknown("no answer");
        assert_unknown(&CHECK, &unread, Severity::Critical);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n3"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }
}
