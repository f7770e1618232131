use super::listeners::severity_by_reach;
use crate::checks::NEEDS_DEEP;
use crate::facts::{CommonFacts, Listener, Member, ReasonKind, WEAK_CIPHER};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "tls-version",
    family: Family::Transport,
    question: "Do all listeners refuse old TLS versions and weak ciphers?",
    why: "TLS 1.0 and 1.1 (RFC 8996) and SSL 3.0 (RFC 7568) are insecure and must not be used. RC4 and 3DES leak \
          plaintext on long connections, with any TLS version.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "RFC 8996",
        "RFC 7568",
        "RFC 7465 (RC4)",
        "CVE-2016-2183 (3DES)",
        "etcd --tls-min-version, CHANGELOG-3.5 (3.5.8)",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Start etcd with --tls-min-version=TLS1.2 (3.4.25, 3.5.8 and later), or upgrade etcd. To turn off \
                   RC4 and 3DES, list the allowed ciphers: --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,…",
            ),
            zookeeper: Fix::changing_members(
                "Set ssl.enabledProtocols and ssl.quorum.enabledProtocols to TLSv1.2,TLSv1.3, and restart \
                        the servers one at a time.",
            ),
            consul: Fix::changing_members(
                "Set tls.defaults.tls_min_version = \"TLSv1_2\", then reload or restart the agents.",
            ),
            vault: Fix::changing_members(
                "Remove tls_min_version from the listener, then restart and unseal one server at a time.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    if facts.answering_servers().next().is_none() {
        return Outcome::NotApplicable("no member answered".into());
    }
    let listeners: Vec<(&Member, &Listener)> = facts
        .answering_servers()
        .flat_map(|member| member.listeners.iter().map(move |listener| (member, listener)))
        .filter(|(_, listener)| uses_tls(listener))
        .collect();
    if listeners.is_empty() {
        return Outcome::NotApplicable("no listener uses TLS".into());
    }
    if listeners
        .iter()
        .all(|(_, listener)| listener.legacy_tls.reason().is_some_and(|why| why.is(ReasonKind::NeedsDeep)))
    {
        return Outcome::NotApplicable(NEEDS_DEEP.into());
    }
    let mut tally = Tally::new();
    let judged = tally.judge_each(listeners, |(_, listener), tally| {
        let what = format!("old TLS on its {} listener {}", listener.kind.name(), listener.address);
        let severity = severity_by_reach(listener.loopback);
        let Some(versions) = tally.need(&what, &listener.legacy_tls, severity) else { return };
        if !versions.is_empty() {
            tally.add_problem(
                Problem::new(severity_of_accepted(versions), "the {listener} listener accepts {versions}")
                    .with_value("listener", listener.kind.name())
                    .with_value("versions", versions.clone())
                    .with_value("address", listener.address.clone()),
            );
        }
    });
    tally.add_evidence("listeners", judged);
    tally.into_outcome()
}

/// An attack on a weak cipher needs gigabytes on one connection; an attack on an old version does not.
fn severity_of_accepted(accepted: &[String]) -> Severity {
    if accepted.iter().all(|name| name == WEAK_CIPHER) { Severity::Warning } else { Severity::Critical }
}

fn uses_tls(listener: &Listener) -> bool {
    listener.chain.known().is_some_and(|chain| !chain.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    #[test]
    fn old_versions_are_reported() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut deep = etcd_cluster(1);
        for listener in &mut deep.member_mut("n1").listeners {
            listener.legacy_tls = Observed::Known(vec![]);
        }
        assert_problems(&CHECK, &deep, &[]);
        deep.member_mut("n1").listeners[0].legacy_tls = Observed::Known(vec!["TLS 1.0".into()]);
        assert_problems(&CHECK, &deep, &[Severity::Critical]);
        deep.member_mut("n1").listeners[0].legacy_tls = Observed::unknown("no answer");
        assert_unknown(&CHECK, &deep, Severity::Critical);
    }
}
