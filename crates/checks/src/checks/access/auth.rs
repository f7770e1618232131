mod consul;
mod zookeeper;

use crate::facts::{
    CommonFacts, EtcdDatabase, EtcdFacts, EtcdFiles, Listener, ListenerKind, Observed, Reason,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

const REMEDY: Fix = Fix::new(
    "Require client certificates (--client-cert-auth). If no Kubernetes API server uses this \
                      cluster, you can also turn on authentication: see `quorate runbook show etcd-hardening`.",
);

/// An API server has no user in etcd: authentication would lock it out, and stop the control plane.
const KUBERNETES_REMEDY: Fix = Fix::new(
    "Require client certificates (--client-cert-auth). Do not turn on authentication: the \
                                 Kubernetes API server that uses this cluster could not log in.",
);

pub(super) const CHECK: Check = Check {
    slug: "auth",
    family: Family::Access,
    question: "Is authentication required?",
    why: "Without authentication and without client certificates, anyone who can reach a client port can read, change \
          and delete every key.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper: enforce.auth.enabled, sessionRequireClientSASLAuth, and a session without credentials",
        "Consul /v1/agent/self: ACLsEnabled, ACLDefaultPolicy, and requests without a token",
        "https://etcd.io/docs/v3.6/op-guide/authentication/rbac/",
        "https://etcd.io/docs/v3.6/op-guide/configuration/ (--auth-token: simple tokens are for development)",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: REMEDY },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::new(
                "Require authentication: use secureClientPort with client certificates, or SASL with \
                     sessionRequireClientSASLAuth (3.7 and later: enforce.auth.enabled=true). Then set ACLs on the \
                     znodes.",
            ),
        },
        Rule::Consul {
            judge: consul::judge,
            remedy: Fix::new(
                "Turn on ACLs in steps: set acl.enabled = true with acl.default_policy = \"allow\" on every \
                     server, run `consul acl bootstrap`, give every agent and application a token, then set \
                     acl.default_policy = \"deny\".",
            ),
        },
        Rule::EtcdFile { judge: judge_file, remedy: REMEDY },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let clients: Vec<&Listener> = facts
        .reachable_members()
        .flat_map(|m| m.listeners.iter().filter(|l| l.kind == ListenerKind::Client))
        .collect();
    if let Some(why) = &etcd.login_refused {
        let message = "login failed with the given user and password: {why}";
        let problem = Problem::new(Severity::Warning, message).with_value("why", why.as_str());
        return Outcome::from_problem(problem.with_remedy(
            Fix::new("Give the right password: auth.password_file in the config file, or --password-file FILE of `check`. Checks \
             that need a login were not complete."),
        ));
    }
    match &etcd.auth_enabled {
        Observed::Known(true) => check_token_type(etcd, &clients),
        Observed::Known(false) => {
            let outcome = judge_auth_off(&clients);
            let stores_kubernetes = etcd.kubernetes.known().is_some_and(|store| store.prefix.is_some());
            let has_certificates = clients.iter().all(|l| l.anonymous.known() == Some(&false));
            if stores_kubernetes && !has_certificates {
                outcome.with_remedy(KUBERNETES_REMEDY)
            } else {
                outcome
            }
        }
        Observed::Unknown(why) => {
            Outcome::unknown(Reason::about("whether authentication is on", why), worst_severity(&clients))
        }
    }
}

/// A restore brings back the users: the operator must be able to log in afterwards.
fn judge_file(database: &EtcdDatabase, _: &EtcdFiles, _: &Policy) -> Outcome {
    if database.auth.enabled != Some(true) {
        return Outcome::NotApplicable(
            "it is a file without network access, and authentication is off in it".into(),
        );
    }
    let message = "authentication is on in it: a cluster restored from it requires a login as one of these users: {users}";
    let users: Vec<String> = database.auth.users.keys().cloned().collect();
    let problem = Problem::new(Severity::Info, message).with_value("users", users);
    Outcome::from_problem(problem.with_remedy(Fix::new(
        "Before a restore, make sure that you have the root password or a client certificate with CN=root.",
    )))
}

/// Authentication is off, but all listeners may still require client certificates.
fn judge_auth_off(clients: &[&Listener]) -> Outcome {
    let open: Vec<&&Listener> = clients.iter().filter(|l| l.anonymous.known() == Some(&true)).collect();
    let unread = clients.iter().find_map(|l| l.anonymous.reason());
    if clients.is_empty() {
        let missing = "authentication is off, and no client listener could be checked";
        return Outcome::unknown(missing, Severity::Critical);
    }
    // If the open listeners use TLS, client-cert-auth reports the missing client certificates.
    if !open.is_empty() && open.iter().all(|l| l.plaintext.known() == Some(&false)) {
        return Outcome::from_problem(Problem::new(
            Severity::Info,
            "authentication is off and client certificates are not required: see client-cert-auth",
        ));
    }
    if !open.is_empty() {
        let loopback = open.iter().all(|l| l.loopback);
        let severity = if loopback { Severity::Warning } else { Severity::Critical };
        let message = if open.len() < clients.len() {
            "authentication is off and not every client listener requires a certificate: anyone who can reach \
             {listeners} has full access"
        } else {
            "authentication is off and client certificates are not required: anyone who can reach a client port has \
             full access"
        };
        let addresses: Vec<String> = open.iter().map(|l| l.address.clone()).collect();
        return Outcome::from_problem(Problem::new(severity, message).with_value("listeners", addresses));
    }
    if let Some(why) = unread {
        let missing = Reason::about("authentication is off; whether client certificates are required", why);
        return Outcome::unknown(missing, worst_severity(clients));
    }
    Outcome::from_problem(Problem::new(
        Severity::Info,
        "authentication is off: every client with a certificate from the CA has full access",
    ).with_remedy(Fix::new("Keep a CA of its own for this cluster. To limit clients further, see `quorate runbook show etcd-hardening`.")))
}

fn worst_severity(clients: &[&Listener]) -> Severity {
    if clients.is_empty() {
        Severity::Critical
    } else if clients.iter().all(|l| l.anonymous.known() == Some(&false)) {
        Severity::Info
    } else if clients.iter().all(|l| l.loopback) {
        Severity::Warning
    } else {
        Severity::Critical
    }
}

/// Authentication is on: which type are its tokens? The default is `simple`.
fn check_token_type(etcd: &EtcdFacts, clients: &[&Listener]) -> Outcome {
    let severity = if clients.iter().all(|l| l.loopback) { Severity::Info } else { Severity::Warning };
    let mut tally = Tally::new();
    tally.judge_each(&etcd.members, |member, tally| {
        let Some(vars) = member.vars.known() else { return };
        let kind = vars.flag_value("auth-token");
        if kind.is_none()
            && let Some(why) = vars.unread_settings()
        {
            tally.add_gap(Reason::about("whether authentication uses signed tokens", why), severity);
        } else if kind.is_none_or(|kind| kind.starts_with("simple")) {
            let problem = Problem::new(severity, "authentication uses simple tokens, which are not signed");
            tally.add_problem(problem.with_remedy(Fix::changing_members(
                "Start every member with --auth-token=jwt,pub-key=…,priv-key=…,sign-method=…,ttl=…",
            )));
        }
    });
    tally.add_evidence("authentication", "on");
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster};

    fn with_auth_off() -> TestFacts {
        let mut sample = etcd_cluster(3);
        sample.etcd_facts_mut().auth_enabled = Observed::Known(false);
        sample
    }

    fn with_anonymous_clients(mut sample: TestFacts, loopback: bool) -> TestFacts {
        for name in ["n1", "n2", "n3"] {
            let listener = &mut sample.member_mut(name).listeners[0];
            (listener.anonymous, listener.loopback) = (Observed::Known(true), loopback);
        }
        sample
    }

    #[test]
    fn severity_depends_on_who_can_connect() {
        assert_problems(&CHECK, &with_auth_off(), &[Severity::Info]);
        let in_plaintext = |loopback| {
            let mut sample = with_anonymous_clients(with_auth_off(), loopback);
            for name in ["n1", "n2", "n3"] {
                sample.member_mut(name).listeners[0].plaintext = Observed::Known(true);
            }
            sample
        };
        assert_problems(&CHECK, &in_plaintext(false), &[Severity::Critical]);
        assert_problems(&CHECK, &in_plaintext(true), &[Severity::Warning]);
        // In TLS, that no certificate is demanded is client-cert-auth's finding, and one is enough.
        assert_problems(&CHECK, &with_anonymous_clients(with_auth_off(), false), &[Severity::Info]);
    }

    #[test]
    fn a_refused_login_is_reported() {
        let mut wrong = etcd_cluster(3);
        wrong.etcd_facts_mut().login_refused = Some("unauthenticated: authentication failed".into());
        assert_problems(&CHECK, &wrong, &[Severity::Warning]);
    }

    #[test]
    fn simple_tokens_are_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut simple = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            simple.vars_mut(name).cmdline.push("--auth-token=simple".into());
        }
        assert_problems(&CHECK, &simple, &[Severity::Warning; 3]);
        assert_problems(&CHECK, &with_anonymous_clients(simple, true), &[Severity::Info; 3]);
    }

    #[test]
    fn an_unknown_state_is_undecided() {
        let mut unknown = with_anonymous_clients(etcd_cluster(3), false);
        unknown.etcd_facts_mut().auth_enabled =
            Observed::unknown(Reason::nobody_to_ask("no member answered"));
        assert_unknown(&CHECK, &unknown, Severity::Critical);
        let mut unseen = with_auth_off();
        for name in ["n1", "n2", "n3"] {
            unseen.member_mut(name).listeners.clear();
        }
        assert_unknown(&CHECK, &unseen, Severity::Critical);
    }

    #[test]
    fn acl_severity_depends_on_who_can_connect() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut off = consul_cluster(3);
        off.consul_settings_mut("n2").acls_enabled = Some(false);
        assert_problems(&CHECK, &off, &[Severity::Warning]);
        off.member_mut("n2").listeners[0].anonymous = Observed::Known(true);
        assert_problems(&CHECK, &off, &[Severity::Critical]);
        off.member_mut("n2").listeners[0].loopback = true;
        assert_problems(&CHECK, &off, &[Severity::Warning]);
        let mut allow = consul_cluster(3);
        allow.consul_settings_mut("n1").acl_default_policy = Some("allow".into());
        assert_problems(&CHECK, &allow, &[Severity::Warning]);
        let mut untold = consul_cluster(3);
        untold.consul_member_mut("n3").settings = Observed::unknown("permission-denied");
        assert_unknown(&CHECK, &untold, Severity::Critical);
    }
}
