use super::listeners::listeners_of_kind;
use crate::facts::{CommonFacts, ConsulFacts, ListenerKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "grpc-tls",
    family: Family::Transport,
    question: "Do all gRPC listeners require TLS?",
    why: "Mesh proxies receive certificate keys, intentions and tokens over gRPC, and cluster peers replicate over \
          it. Without TLS, anyone who can see the network traffic can read them.",
    runbook: Some("hardening"),
    thresholds: &[],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/reference/agent/configuration-file/general#ports (grpc, grpc_tls: 1.14 and later)",
        "Consul /v1/agent/self: GRPCAddrs, GRPCTLSAddrs; the first frame of HTTP/2, sent to each",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Set ports.grpc = -1 and ports.grpc_tls = 8503, with certificates in tls.grpc or tls.defaults. Move \
                 the proxies to the new port first.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut listeners = 0_usize;
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Warning, |(member, native), tally| {
        // The settings list the gRPC sockets.
        tally.need("its settings", &native.settings, Severity::Warning);
        for listener in listeners_of_kind(member, ListenerKind::Grpc) {
            listeners += 1;
            // A proxy on the same machine uses loopback by design.
            let severity = if listener.loopback { Severity::Info } else { Severity::Warning };
            let what = format!("its gRPC listener {}", listener.address);
            if tally.need(&what, &listener.plaintext, severity) == Some(&true) {
                let problem = Problem::new(severity, "gRPC listener {address} does not use TLS");
                tally.add_problem(problem.with_value("address", listener.address.as_str()));
            }
        }
    });
    tally.add_evidence("listeners", listeners);
    let why_not = "there is no gRPC listener that can be reached from this machine";
    tally.into_outcome().nothing_to_check_unless(listeners > 0, why_not)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, listener};
    use crate::facts::Observed;

    fn with_grpc_listener(plaintext: Observed<bool>, loopback: bool) -> TestFacts {
        let mut sample = consul_cluster(3);
        let mut socket = listener("2", ListenerKind::Grpc, 8502);
        (socket.plaintext, socket.loopback) = (plaintext, loopback);
        sample.member_mut("n2").listeners.push(socket);
        sample
    }

    #[test]
    fn plaintext_is_less_severe_on_loopback() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_problems(&CHECK, &with_grpc_listener(Observed::Known(false), false), &[]);
        assert_problems(&CHECK, &with_grpc_listener(Observed::Known(true), false), &[Severity::Warning]);
        assert_problems(&CHECK, &with_grpc_listener(Observed::Known(true), true), &[Severity::Info]);
        assert_unknown(&CHECK, &with_grpc_listener(Observed::unknown("no answer"), false), Severity::Warning);
        let mut untold = consul_cluster(3);
        untold.consul_member_mut("n1").settings = Observed::unknown("permission-denied");
        assert_unknown(&CHECK, &untold, Severity::Warning);
    }
}
