use super::listeners::{add_unseen_certificates, members_with_certificates, refused_endpoints};
use crate::facts::{
    BackendKind, Certificate, CommonFacts, Listener, ListenerKind, Member, Observed, TroubleKind,
};
use crate::finding::{
    Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Value, each_member,
};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const MIN_RSA_BITS: Threshold = Threshold {
    key: "rsa_key_bits_min",
    default: Limit::Count(2048.0),
    source: "NIST SP 800-131A rev. 2: RSA keys below 2048 bits are disallowed",
};

pub(super) const CHECK: Check = Check {
    slug: "certificate-names",
    family: Family::Transport,
    question: "Do all certificates have the right names, the right key usage and strong keys?",
    why: "Clients and peers refuse a certificate that does not contain the address they connect to, or that is not \
          valid for servers. Each member is also a client of the other members, so its peer certificate must be valid \
          for both.",
    runbook: Some("expired-certificates"),
    thresholds: &[MIN_RSA_BITS],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/security/#notes-for-tls-authentication",
        "RFC 6125 §6.4.4: the common name is ignored",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Issue a new certificate with every advertised host name and IP address as subject alternative \
                   name, extendedKeyUsage serverAuth (peers: serverAuth and clientAuth), and a key of at least RSA \
                   2048 or ECDSA P-256, signed with SHA-256.",
            ),
            zookeeper: Fix::new(
                "Issue a new certificate. Subject alternative names: every host in the server.N lines and \
                        every client address. Usages: serverAuth and clientAuth. Key: at least RSA 2048 or ECDSA \
                        P-256, signed with SHA-256.",
            ),
            consul: Fix::new(
                "Issue a new certificate. Subject alternative names: the hosts that clients connect to, and \
                     server.DATACENTER.DOMAIN. Usages: serverAuth and clientAuth. Key: at least RSA 2048 or ECDSA \
                     P-256, signed with SHA-256.",
            ),
            vault: Fix::new(
                "Issue a new certificate. Subject alternative names: the hosts that clients connect to, and those in \
                    api_addr and retry_join. Key: at least RSA 2048 or ECDSA P-256, signed with SHA-256.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    let mut certificates = 0_usize;
    let mut tally = each_member(members_with_certificates(facts), Severity::Critical, |member, tally| {
        for listener in &member.listeners {
            let what = format!("the certificate of its {} listener", listener.kind.name());
            let chain = match member.reachable {
                true => tally.need(&what, &listener.chain, Severity::Critical),
                false => listener.chain.known(),
            };
            let Some(leaf) = chain.and_then(|chain| chain.first()) else { continue };
            certificates += 1;
            for problem in find_faults(facts, member, listener, leaf, policy) {
                let problem = problem.with_value("listener", listener.kind.name());
                tally.add_problem(problem.with_value("address", listener.address.clone()));
            }
        }
    });
    let refused = [TroubleKind::CertificateName, TroubleKind::CertificatePurpose];
    tally.add_problems(refused_endpoints(
        facts,
        &refused,
        "the certificate at {address} is refused: {detail}",
    ));
    add_unseen_certificates(facts, &mut tally);
    tally.add_evidence("certificates", certificates);
    tally.into_outcome().clear_only_if(certificates > 0, "no listener uses TLS")
}

fn find_faults(
    facts: &CommonFacts,
    member: &Member,
    listener: &Listener,
    leaf: &Certificate,
    policy: &Policy,
) -> Vec<Problem> {
    let backend = facts.backend;
    let mut problems = Vec::new();
    let refused_by_peers = (listener.kind == ListenerKind::Peer).then_some(Prohibition::NewConnections);
    // No client verifies an auto-TLS certificate; the check auto-tls reports it.
    let auto_tls = leaf.subject == leaf.issuer && leaf.subject == "O=etcd";
    let mismatch = matches!(listener.name_mismatch, Observed::Known(Some(_)));
    // quorate names a container itself. Clients may use any other name.
    let is_own_name = facts.workload.is_some()
        && listener.kind == ListenerKind::Client
        && !backend.profile().members.lists_client_urls;
    if mismatch && !auto_tls && !is_own_name && is_advertised(member, listener) {
        let names = if leaf.names.is_empty() { Value::from("none") } else { leaf.names.clone().into() };
        let message =
            "the {listener} certificate does not contain the advertised {host}; its names are: {names}";
        let problem = Problem::new(Severity::Critical, message).with_value("names", names);
        let problem = match backend {
            // Only etcd verifies the names of its peers with all settings.
            BackendKind::Etcd => problem.with_prohibitions(refused_by_peers.clone()),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => problem,
        };
        problems.push(problem.with_value("host", strip_port(&listener.address)));
    }
    if !leaf.server_auth {
        let message =
            "the {listener} certificate is not valid for servers: its extended key usage lacks serverAuth";
        problems.push(Problem::new(Severity::Critical, message).with_prohibitions(refused_by_peers));
    }
    if listener.kind == ListenerKind::Peer && !leaf.client_auth && !auto_tls {
        let message = "the peer certificate is not valid for clients: its extended key usage lacks clientAuth, but each \
                       member is a client of the others";
        problems.push(Problem::new(Severity::Warning, message));
    }
    let wants_certificates =
        listener.kind == ListenerKind::Client && listener.anonymous == Observed::Known(false);
    let breaks_gateway = match backend {
        // etcd's HTTP gateway is a client of the server, with the server's own certificate.
        BackendKind::Etcd => wants_certificates && !leaf.client_auth,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
    };
    if breaks_gateway {
        let message = "the HTTP gateway (/v3/…) fails: it calls the server with the {listener} certificate, whose extended key usage \
                       lacks clientAuth";
        let remedy = Fix::new(
            "If a client uses the HTTP API, as Patroni and APISIX do, issue the certificate of --cert-file with \
                      extendedKeyUsage serverAuth and clientAuth. Clients of gRPC are not affected.",
        );
        problems.push(Problem::new(Severity::Info, message).with_remedy(remedy));
    }
    if leaf.key.starts_with("RSA") && f64::from(leaf.key_bits) < policy.value(&MIN_RSA_BITS) {
        let message = "the key of the {listener} certificate is too short: {key}";
        problems.push(Problem::new(Severity::Warning, message).with_value("key", leaf.key.clone()));
    }
    let signature = leaf.signature.to_ascii_lowercase();
    if signature.contains("sha1") || signature.contains("md5") {
        let message = "the signature of the {listener} certificate uses an insecure hash: {signature}";
        let problem = Problem::new(Severity::Warning, message);
        problems.push(problem.with_value("signature", leaf.signature.clone()));
    }
    problems
}

/// Whether the member advertises this address. Other sockets need no matching name.
fn is_advertised(member: &Member, listener: &Listener) -> bool {
    let urls = match listener.kind {
        ListenerKind::Client => &member.client_urls,
        ListenerKind::Peer => &member.peer_urls,
        ListenerKind::Metrics | ListenerKind::Grpc => return false,
    };
    urls.iter().any(|url| {
        let authority = url.split_once("://").map_or(url.as_str(), |(_, rest)| rest).trim_end_matches('/');
        authority == listener.address || strip_port(&listener.address) == authority
    })
}

/// `host` of `host:port`, without brackets.
fn strip_port(address: &str) -> &str {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host.trim_start_matches('[').trim_end_matches(']')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, certificate, etcd_cluster};

    fn with_leaf(listener: usize, change: impl FnOnce(&mut Certificate)) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let mut leaf = certificate("10.0.0.2");
        change(&mut leaf);
        sample.member_mut("n2").listeners[listener].chain = Observed::Known(vec![leaf]);
        sample
    }

    #[test]
    fn missing_names_are_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut wrong = etcd_cluster(3);
        wrong.member_mut("n2").listeners[0].name_mismatch = Observed::Known(Some("other".into()));
        assert_problems(&CHECK, &wrong, &[Severity::Critical]);
        wrong.member_mut("n2").client_urls = vec!["https://elsewhere:2379".into()];
        assert_problems(&CHECK, &wrong, &[]);
    }

    #[test]
    fn wrong_usages_keys_and_signatures_are_reported() {
        assert_problems(&CHECK, &with_leaf(0, |l| l.client_auth = false), &[Severity::Info]);
        assert_problems(&CHECK, &with_leaf(1, |l| l.client_auth = false), &[Severity::Warning]);
        assert_problems(&CHECK, &with_leaf(0, |l| l.server_auth = false), &[Severity::Critical]);
        let short = |l: &mut Certificate| (l.key, l.key_bits) = ("RSA 1024".into(), 1024);
        assert_problems(&CHECK, &with_leaf(0, short), &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &with_leaf(0, |l| l.signature = "sha1WithRSAEncryption".into()),
            &[Severity::Warning],
        );
    }

    #[test]
    fn an_unread_certificate_is_a_gap() {
        let mut unread = etcd_cluster(3);
        unread.member_mut("n1").listeners[0].chain = Observed::unknown("no answer");
        assert_unknown(&CHECK, &unread, Severity::Critical);
    }
}
