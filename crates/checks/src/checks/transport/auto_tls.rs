use crate::facts::{CommonFacts, EtcdFacts, EtcdVars, ListenerKind, Member};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "auto-tls",
    family: Family::Transport,
    question: "Are certificates issued by a CA instead of self-signed by each member?",
    why: "A self-signed certificate does not prove the member's identity: the connection is encrypted, but an \
          attacker in between can present another self-signed certificate. It expires after a year \
          (--self-signed-cert-validity) and etcd does not renew it.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "CIS Kubernetes Benchmark 2.3 and 2.6",
        "etcd client/pkg/transport/listener.go SelfCert",
        "etcd issue 12427",
    ],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::changing_members("Replace --auto-tls and --peer-auto-tls with certificates from a CA."),
    }],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut uses_tls = false;
    let tally = each_member(facts.reachable_members(), Severity::Warning, |member, tally| {
        uses_tls |= member.listeners.iter().any(|l| l.chain.known().is_none_or(|chain| !chain.is_empty()));
        let vars = etcd.members.iter().find(|m| m.id == member.id).and_then(|m| m.vars.known());
        let kinds: Vec<String> = [(ListenerKind::Client, "auto-tls"), (ListenerKind::Peer, "peer-auto-tls")]
            .into_iter()
            .filter(|(kind, flag)| is_flag_set(vars, flag) || uses_auto_tls_certificate(member, *kind))
            .map(|(kind, _)| kind.name().to_owned())
            .collect();
        if !kinds.is_empty() {
            let message = "etcd uses a self-signed certificate (auto-TLS) for: {listeners}";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("listeners", kinds));
        }
    });
    tally.into_outcome().nothing_to_check_unless(uses_tls, "no listener uses TLS")
}

fn is_flag_set(vars: Option<&EtcdVars>, flag: &str) -> bool {
    vars.and_then(|vars| vars.flag_value(flag)).is_some_and(|value| value != "false")
}

/// An auto-TLS certificate is self-signed, with the organisation "etcd".
fn uses_auto_tls_certificate(member: &Member, kind: ListenerKind) -> bool {
    let mut chains = member.listeners.iter().filter(|l| l.kind == kind).filter_map(|l| l.chain.known());
    chains.any(|chain| {
        chain.first().is_some_and(|leaf| leaf.subject == leaf.issuer && leaf.subject == "O=etcd")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, certificate, etcd_cluster};
    use crate::facts::{Certificate, Observed};

    #[test]
    fn auto_tls_is_found_by_flag_or_certificate() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut flag = etcd_cluster(3);
        flag.vars_mut("n2").cmdline.push("--peer-auto-tls".into());
        assert_problems(&CHECK, &flag, &[Severity::Warning]);
        let mut served = etcd_cluster(3);
        let own = Certificate { subject: "O=etcd".into(), issuer: "O=etcd".into(), ..certificate("n1") };
        served.member_mut("n1").listeners[0].chain = Observed::Known(vec![own]);
        assert_problems(&CHECK, &served, &[Severity::Warning]);
    }
}
