//! auth for ZooKeeper: who can open a session.

use crate::checks::zookeeper_helpers::{each_server, is_true, need_property, shared_unknown_reason};
use crate::facts::{CommonFacts, ListenerKind, Observed, Reason, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Fix, Outcome, Problem, Severity};
use crate::policy::Policy;

pub(super) fn judge(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.settings.properties)
        && zookeeper.responding_members().all(|member| accepts_anonymous_sessions(zookeeper, member, facts))
    {
        return Outcome::unknown(Reason::about("the servers' settings", why), Severity::Warning);
    }
    each_server(zookeeper, Severity::Warning, |member, tally| {
        tally.add_problems(find_plaintext_passwords(zookeeper, member, facts));
        if !accepts_anonymous_sessions(zookeeper, member, facts) {
            return;
        }
        if member.settings.properties.known().is_none() {
            need_property(member, "enforce.auth.enabled", Severity::Warning, tally);
            return;
        }
        let requires_login = ["enforce.auth.enabled", "sessionRequireClientSASLAuth"]
            .iter()
            .any(|key| is_true(&member.settings.property_setting(key)) == Some(true));
        if !requires_login {
            let message = "anyone who can reach a client port can open a session: only the ACL of each znode protects its \
                           data";
            tally.add_problem(Problem::new(Severity::Warning, message).with_remedy(Fix::new(
                "Use only secureClientPort for clients (ssl.clientAuth=need), or require authentication: \
                 enforce.auth.enabled=true with enforce.auth.schemes (3.7 and later).",
            )));
        }
    })
}

/// Only if clients certainly log in with a password: the server requires it, or the root's ACL names a user.
fn find_plaintext_passwords(
    zookeeper: &ZookeeperFacts,
    member: &ZookeeperMember,
    facts: &CommonFacts,
) -> Option<Problem> {
    let mut listeners = zookeeper.find_listed_member(member, facts)?.listeners.iter();
    let listener =
        listeners.find(|l| l.kind == ListenerKind::Client && l.plaintext == Observed::Known(true))?;
    let schemes = member.settings.property_setting("enforce.auth.schemes").known().copied().flatten();
    let because = if schemes.is_some_and(|schemes| schemes.split(',').any(|s| s.trim() == "digest")) {
        "enforce.auth.schemes requires digest"
    } else if zookeeper.root_digest == Observed::Known(true) {
        "the ACL of the root node names a digest user"
    } else {
        return None;
    };
    let severity = if listener.loopback { Severity::Info } else { Severity::Warning };
    let message =
        "passwords are sent to {listener} without encryption: {because}, and the port does not use TLS";
    let problem = Problem::new(severity, message).with_value("listener", listener.address.as_str());
    Some(problem.with_value("because", because).with_remedy(
        Fix::new("Use only secureClientPort for clients. ZooKeeper stores passwords only as SHA-1 without salt, so use long \
         random passwords."),
    ))
}

/// Whether a client port may accept a session without a certificate.
fn accepts_anonymous_sessions(
    zookeeper: &ZookeeperFacts,
    member: &ZookeeperMember,
    facts: &CommonFacts,
) -> bool {
    let listed = zookeeper.find_listed_member(member, facts);
    listed.is_none_or(|listed| {
        let mut clients = listed.listeners.iter().filter(|l| l.kind == ListenerKind::Client);
        listed.listeners.is_empty() || clients.any(|l| l.anonymous.known() != Some(&false))
    })
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn only_proven_plaintext_passwords_are_reported() {
        let mut sample = zookeeper_ensemble(1);
        assert_problems(&CHECK, &sample, &[]);
        sample.set_property("n1", "enforce.auth.schemes", Some("sasl,digest"));
        assert_problems(&CHECK, &sample, &[]);
        sample.member_mut("n1").listeners[0].plaintext = Observed::Known(true);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.set_property("n1", "enforce.auth.schemes", Some("sasl"));
        assert_problems(&CHECK, &sample, &[]);
        sample.zookeeper_facts_mut().root_digest = Observed::Known(true);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.member_mut("n1").listeners[0].loopback = true;
        assert_problems(&CHECK, &sample, &[Severity::Info]);
    }
}
