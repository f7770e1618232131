use super::listeners::judge_listeners;
use crate::checks::zookeeper_helpers::all_standalone;
use crate::facts::{CommonFacts, ListenerKind, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "peer-tls",
    family: Family::Transport,
    question: "Do members use TLS between each other?",
    why: "Members send every write over the peer ports. Without TLS, anyone who can see the network traffic can read \
          all data, and anyone who can reach the port can act as a member.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper: a handshake with each quorum and election port",
        "Consul pool/conn.go: the first byte 0x03 asks the RPC port for TLS",
        "CIS Kubernetes Benchmark 2.4",
        "https://etcd.io/docs/v3.6/op-guide/security/",
    ],
    rules: &[
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Set sslQuorum=true, ssl.quorum.keyStore.location and ssl.quorum.trustStore.location, in three \
                     rolling restarts with portUnification (zookeeperAdmin.md, \"Upgrading existing non-TLS \
                     cluster\").",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::new("Nothing to do: Vault makes the certificates of its cluster port itself."),
        },
        Rule::Common {
            judge,
            remedy: Remedy {
                consul: Fix::new(
                    "Turn on TLS between the agents in three steps, one agent at a time: first the certificates \
                         everywhere, then tls.internal_rpc.verify_outgoing = true everywhere, then \
                         tls.internal_rpc.verify_incoming = true.",
                ),
                // Vault's cluster port always has mutual TLS, with certificates that it makes itself.
                vault: Remedy::NO_RULE,
                ..Remedy::same(Fix::changing_members(
                    "Give each member --peer-cert-file and --peer-key-file, change its peer URL to https:// with \
                     `quorate member update MEMBER --peer-urls=URL`, and restart it before the next one.",
                ))
            },
        },
    ],
};

fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if all_standalone(zookeeper) {
        return Outcome::NothingToCheck("a standalone server has no quorum port".into());
    }
    judge(facts, policy, Timestamp::UNIX_EPOCH)
}

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_listeners(
        facts,
        ListenerKind::Peer,
        |l| &l.plaintext,
        |_, sockets| Problem::new(sockets.severity(), "the peer port does not use TLS"),
    )
}

/// Vault's cluster port has no setting to turn TLS off.
fn judge_vault(_: &crate::facts::VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    crate::finding::each_member(facts.answering_servers(), crate::finding::Severity::Warning, |_, _| {})
        .into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, etcd_cluster};
    use crate::facts::Observed;
    use crate::finding::Severity;

    #[test]
    fn plaintext_is_less_severe_on_loopback() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut plain = etcd_cluster(3);
        plain.member_mut("n2").listeners[1].plaintext = Observed::Known(true);
        assert_problems(&CHECK, &plain, &[Severity::Critical]);
        plain.member_mut("n2").listeners[1].loopback = true;
        assert_problems(&CHECK, &plain, &[Severity::Warning]);
    }
}
