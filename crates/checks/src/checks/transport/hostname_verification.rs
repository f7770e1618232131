use crate::checks::zookeeper_helpers::{each_server_with_settings, is_true, need_property};
use crate::facts::{CommonFacts, ListenerKind, Member, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "hostname-verification",
    family: Family::Transport,
    question: "Do the servers verify host names, and reload renewed certificates?",
    why: "Without host name verification, any certificate from the CA can be used to act as a server. From 3.9 on, \
          FIPS mode is on by default, and it turns off host name verification between the servers.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "zookeeperAdmin.md: fips-mode, ssl.quorum.hostnameVerification, sslQuorumReloadCertFiles",
        "ZOOKEEPER-4790",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Set fips-mode=false (or accept the risk), keep ssl.hostnameVerification and \
                 ssl.quorum.hostnameVerification at true, and restart the servers one at a time.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let uses_tls = |kind| facts.members.iter().any(|member| has_tls_listener(member, kind));
    if !uses_tls(ListenerKind::Client) && !uses_tls(ListenerKind::Peer) {
        return Outcome::NotApplicable("no listener uses TLS".into());
    }
    each_server_with_settings(zookeeper, Severity::Warning, |member, tally| {
        if member.settings.properties.known().is_none() {
            need_property(member, "ssl.hostnameVerification", Severity::Warning, tally);
            return;
        }
        for key in ["ssl.hostnameVerification", "ssl.quorum.hostnameVerification"] {
            let value = member.settings.property_setting(key).known().copied().flatten();
            if value.is_some_and(|value| value.eq_ignore_ascii_case("false")) {
                let message = "{key} is false: any certificate from the CA can be used to act as a server";
                tally.add_problem(Problem::new(Severity::Warning, message).with_value("key", key));
            }
        }
        check_certificate_reload(member, facts, tally);
        check_stale_certificates(zookeeper, member, facts, tally);
        let fips = member.settings.property_setting("fips-mode");
        let fips = match fips.known().copied().flatten() {
            Some(value) => value.eq_ignore_ascii_case("true"),
            None => member.srvr.known().is_some_and(|srvr| srvr.version.starts_with("3.9.")),
        };
        if fips && uses_tls(ListenerKind::Peer) {
            let message =
                "FIPS mode is on (default from 3.9 on): servers do not verify each other's host names";
            tally.add_problem(Problem::new(Severity::Warning, message));
        }
    })
}

/// By default a server reads its certificates only at startup.
fn check_certificate_reload(member: &ZookeeperMember, facts: &CommonFacts, tally: &mut Tally) {
    let reload = member.settings.property_setting("client.certReload");
    let quorum_reload = member.settings.parsed_setting("sslQuorumReloadCertFiles");
    let settings = [
        (ListenerKind::Client, "client.certReload", is_true(&reload)),
        (ListenerKind::Peer, "sslQuorumReloadCertFiles", is_true(&quorum_reload)),
    ];
    let off: Vec<String> = settings
        .into_iter()
        .filter(|(kind, _, on)| {
            *on == Some(false) && facts.members.iter().any(|m| has_tls_listener(m, *kind))
        })
        .map(|(_, key, _)| key.to_owned())
        .collect();
    if !off.is_empty() {
        // The default of every version: worth knowing before the certificates expire.
        let message = "a renewed certificate is used only after a restart ({settings} off)";
        tally.add_problem(Problem::new(Severity::Info, message).with_value("settings", off).with_remedy(
            Fix::new("Set sslQuorumReloadCertFiles=true (3.5.5 and later) and client.certReload=true (3.7.2, 3.8.6, 3.9.0 and \
             later)."),
        ));
    }
}

/// A renewed certificate on disk that the server does not use yet.
fn check_stale_certificates(
    zookeeper: &ZookeeperFacts,
    member: &ZookeeperMember,
    facts: &CommonFacts,
    tally: &mut Tally,
) {
    let Some(local) = member.here.known() else { return };
    let Some(listed) = zookeeper.find_listed_member(member, facts) else { return };
    for (kind, prefix) in [(ListenerKind::Client, "ssl"), (ListenerKind::Peer, "ssl.quorum")] {
        let served =
            listed.listeners.iter().filter(|l| l.kind == kind).find_map(|l| l.chain.known()?.first());
        let (Some(served), Some(store)) = (served, local.stores.get(prefix)) else { continue };
        if served.fingerprint == store.fingerprint {
            continue;
        }
        if store.outside_validity {
            let message = "{path} was changed to a certificate that is not valid now: after a restart its {kind} port \
                           is refused";
            let problem = Problem::new(Severity::Critical, message)
                .with_value("kind", kind.name())
                .with_value("path", store.path.as_str())
                .with_remedy(Fix::new(
                    "Put a valid certificate into the key store. Keep the server running until then.",
                ));
            tally.add_problem(problem.with_prohibitions([Prohibition::Restart]));
        } else {
            let message =
                "its {kind} port uses an old certificate: {path} was renewed, but the server has not read it";
            let problem = Problem::new(Severity::Warning, message)
                .with_value("kind", kind.name())
                .with_value("path", store.path.as_str())
                .with_value("served_until", served.not_after.to_string());
            tally.add_problem(problem.with_remedy(Fix::changing_members(
                "Restart the servers one at a time. To reload certificates automatically, set \
                 sslQuorumReloadCertFiles=true and client.certReload=true.",
            )));
        }
    }
}

fn has_tls_listener(member: &Member, kind: ListenerKind) -> bool {
    member.listeners.iter().any(|l| l.kind == kind && l.plaintext.known() == Some(&false))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};
    use crate::facts::Observed;

    #[test]
    fn missing_verification_and_stale_certificates_are_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(1);
        sample.set_property("n1", "ssl.quorum.hostnameVerification", Some("false"));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        let mut sample = zookeeper_ensemble(1);
        sample.set_property("n1", "client.certReload", None);
        assert_problems(&CHECK, &sample, &[Severity::Info]);
        let mut sample = zookeeper_ensemble(1);
        let store = crate::facts::ZookeeperKeyStore {
            path: "/etc/zk.pem".into(),
            fingerprint: "new".into(),
            outside_validity: false,
        };
        sample.zookeeper_local_mut("n1").stores.insert("ssl.quorum".into(), store.clone());
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        assert_eq!(sample.prohibitions_of(&CHECK), [], "the restart loads the renewed certificate");
        let expired = crate::facts::ZookeeperKeyStore { outside_validity: true, ..store };
        sample.zookeeper_local_mut("n1").stores.insert("ssl.quorum".into(), expired);
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        assert_eq!(sample.prohibitions_of(&CHECK), [Prohibition::Restart]);
        let mut sample = zookeeper_ensemble(1);
        sample.set_file_setting("n1", "sslQuorumReloadCertFiles", Some("false"));
        assert_problems(&CHECK, &sample, &[Severity::Info]);
        // An unread file is not a problem.
        sample.zookeeper_member_mut("n1").settings.file = Observed::unknown("elsewhere");
        assert_problems(&CHECK, &sample, &[]);
        let mut sample = zookeeper_ensemble(1);
        sample.set_property("n1", "fips-mode", None);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
