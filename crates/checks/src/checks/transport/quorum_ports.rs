use crate::checks::zookeeper_helpers::{all_standalone, is_true};
use crate::facts::{CommonFacts, Observed, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "quorum-ports",
    family: Family::Transport,
    question: "Are the quorum ports protected from other machines?",
    why: "Without authentication, anyone who can reach these ports can join as a follower, receive all data and send \
          votes. If reconfiguration is on, a vote can also carry a new configuration, which a server accepts during \
          an election.",
    runbook: Some("zookeeper-hardening"),
    thresholds: &[],
    sources: &[
        "ZooKeeper FastLeaderElection.WorkerReceiver: processReconfig runs before the sender is checked",
        "zookeeperAdmin.md: sslQuorum, quorum.auth.serverRequireSasl, reconfigEnabled",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Allow the quorum and election ports (2888, 3888) in the firewall only between the servers. Require \
                 certificates (sslQuorum=true) or SASL (quorum.auth.serverRequireSasl=true) on them.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if all_standalone(zookeeper) {
        return Outcome::NothingToCheck("a standalone server has no quorum port".into());
    }
    let reconfig = any_server_has(zookeeper, "reconfigEnabled", true);
    let port = match &zookeeper.quorum_port {
        Observed::Known(port) => port,
        Observed::Unknown(why) => {
            // An open port is critical only if reconfiguration is on.
            let at_worst = if reconfig { Severity::Critical } else { Severity::Info };
            return Outcome::unknown(why, at_worst);
        }
    };
    // SASL protects the port only if every server requires it.
    let key = "quorum.auth.serverRequireSasl";
    let sasl = any_server_has(zookeeper, key, true) && !any_server_has(zookeeper, key, false);
    if port.own_machine {
        let why = "this is the leader's own machine: run the check from a client machine";
        return Outcome::NotApplicable(why.into());
    }
    let protection = if !port.open {
        Some("closed from this machine")
    } else if port.tls {
        Some("TLS")
    } else {
        sasl.then_some("SASL")
    };
    if let Some(protection) = protection {
        let address = port.address.as_str().into();
        return Outcome::Clear(vec![("port", address), ("found", protection.into())]);
    }
    let (severity, message) = if reconfig {
        (
            Severity::Critical,
            "quorum port {port} accepts connections from this machine without TLS or SASL, and reconfigEnabled=true: \
             anyone here can read all data and change the configuration of a server during an election",
        )
    } else {
        (
            Severity::Info,
            "quorum port {port} accepts connections from this machine without TLS or SASL: anyone here can join as a \
             follower and read all data",
        )
    };
    Outcome::from_problem(Problem::new(severity, message).with_value("port", port.address.as_str()))
}

/// Whether a server is known to have this setting on or off.
fn any_server_has(zookeeper: &ZookeeperFacts, key: &str, on: bool) -> bool {
    zookeeper.responding_members().any(|member| is_true(&member.settings.parsed_setting(key)) == Some(on))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::ZookeeperQuorumPort;

    fn with_quorum_port(open: bool, tls: bool, own_machine: bool) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        let address = "10.0.0.1:2888".into();
        sample.zookeeper_facts_mut().quorum_port =
            Observed::Known(ZookeeperQuorumPort { address, open, tls, own_machine });
        sample
    }

    #[test]
    fn only_ports_open_to_this_machine_are_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        assert_problems(&CHECK, &with_quorum_port(false, false, false), &[]);
        assert_problems(&CHECK, &with_quorum_port(true, false, false), &[Severity::Info]);
        assert!(matches!(with_quorum_port(true, false, true).run_check(&CHECK), Outcome::NotApplicable(_)));
        let with = |key: &str| {
            let mut sample = with_quorum_port(true, false, false);
            ["n1", "n2", "n3"].iter().for_each(|name| sample.set_file_setting(name, key, Some("true")));
            sample
        };
        assert_problems(&CHECK, &with("reconfigEnabled"), &[Severity::Critical]);
        let mut sasl = with("quorum.auth.serverRequireSasl");
        assert_problems(&CHECK, &sasl, &[]);
        sasl.set_file_setting("n2", "quorum.auth.serverRequireSasl", None);
        assert_problems(&CHECK, &sasl, &[Severity::Info]);
        let mut silent = zookeeper_ensemble(3);
        silent.zookeeper_facts_mut().quorum_port = Observed::unknown("no leader is known");
        assert_unknown(&CHECK, &silent, Severity::Info);
        silent.set_file_setting("n3", "reconfigEnabled", Some("true"));
        assert_unknown(&CHECK, &silent, Severity::Critical);
    }
}
