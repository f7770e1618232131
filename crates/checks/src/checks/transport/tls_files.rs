use crate::facts::{
    CommonFacts, ConsulFacts, ConsulSettings, ListenerKind, Member, ServerActivity, StartTls, TlsKeyPair,
};
use crate::finding::{
    Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally, Value, each_member,
};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(in crate::checks) const CHECK: Check = Check {
    slug: "tls-files",
    family: Family::Transport,
    question: "Are the TLS files on disk valid, and does every server use them?",
    why: "A running server uses the files that it read earlier. A key that does not match its certificate, or a \
          certificate without the required name, causes a failure only at the next restart. If the files of all \
          servers were changed, all servers fail.",
    runbook: Some("expired-certificates"),
    thresholds: &[],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/security/encryption/mtls",
        "the files that the server's own command line and configuration name, on members with `host`, `data_dir` and \
         `service` in the config file. The names and dates of a certificate are compared only for Consul on this machine",
    ],
    rules: &[
        Rule::Consul {
            judge,
            remedy: Fix::changing_members(
                "Issue a new certificate and key with the name server.DATACENTER.DOMAIN, replace both files, and \
                 run `consul reload` on one server at a time.",
            ),
        },
        Rule::Common { judge: |facts, _, _| judge_hosts(facts), remedy: Remedy::same(REPAIR_FILES) },
    ],
};

const REPAIR_FILES: Fix = Fix::changing_members(
    "Install a certificate with its own key, or put the old files back. Do not restart the server before.",
);

const NOT_READ: &str = "no server with TLS has `host`, `data_dir` and `service` in the config file";

fn judge_hosts(facts: &CommonFacts) -> Outcome {
    let mut tally = Tally::new();
    let judged = check_start_files(facts, &[], &mut tally);
    tally.add_evidence("members", judged);
    tally.into_outcome().clear_only_if(judged > 0, NOT_READ)
}

/// Returns for how many members it has a result. A problem needs no prohibition: `judge_start` forbids the restart.
fn check_start_files(facts: &CommonFacts, except: &[String], tally: &mut Tally) -> usize {
    let mut all: BTreeMap<String, &StartTls> = facts
        .members
        .iter()
        .filter_map(|member| Some((member.label(), member.tls_files.as_ref()?)))
        .collect();
    // With a wrong key for its clients, a running etcd does not answer quorate.
    for (name, machine) in &facts.machines {
        if let Some(machine) = machine.known()
            && machine.activity.known() == Some(&ServerActivity::Running)
            && let Some(start) = &machine.start
            && matches!(start.tls, StartTls::Unusable(_))
        {
            all.insert(name.clone(), &start.tls);
        }
    }
    all.retain(|name, _| !except.contains(name));
    for (name, files) in &all {
        let unread = match files {
            StartTls::Usable => continue,
            StartTls::Unusable(defect) => {
                let problem = Problem::new(Severity::Critical, "it cannot start with its TLS files: {why}");
                tally.add_problem(
                    problem.with_value("why", defect.to_string()).with_remedy(REPAIR_FILES).on_member(name),
                );
                continue;
            }
            StartTls::Unread { path, why } => format!("its TLS file {path}: {why}"),
            StartTls::Hidden => "its TLS files: its settings could not be read on its host".to_owned(),
        };
        // The user of a monitoring system often may not log in to the hosts, or read keys. That must not fail its checks.
        tally.add_gap_on(name.clone(), unread, Severity::Info);
    }
    all.len()
}

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut judged = 0_usize;
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let Some(local) = native.here.known() else { return };
        // A server without TLS has no such files.
        if local.config.known().is_none() && !serves_certificate(member) {
            return;
        }
        let Some(files) = tally.need("its TLS files", &local.config, Severity::Critical) else { return };
        for pair in &files.pairs {
            judged += 1;
            check_pair(pair, member, native.settings.known(), tally);
        }
    });
    tally.add_evidence("pairs", judged);
    let local = consul.responding_members(facts).filter(|(_, native)| native.here.known().is_some());
    judged += check_start_files(facts, &Vec::from_iter(local.map(|(member, _)| member.label())), &mut tally);
    let why_not = "no server's TLS files can be read from this machine";
    tally.into_outcome().clear_only_if(judged > 0, why_not)
}

fn serves_certificate(member: &Member) -> bool {
    member.listeners.iter().any(|listener| listener.chain.known().is_some_and(|chain| !chain.is_empty()))
}

fn check_pair(pair: &TlsKeyPair, member: &Member, settings: Option<&ConsulSettings>, tally: &mut Tally) {
    let what = format!("whether it can start with the TLS files for {}", pair.of);
    if let Some(Some(why)) = tally.need_for_restart(&what, &pair.unfit) {
        let message = "it cannot start with the TLS files for {of}: {why}";
        let problem = Problem::new(Severity::Critical, message).with_value("of", pair.of.as_str());
        return tally
            .add_problem(problem.with_value("why", why.as_str()).with_prohibitions([Prohibition::Restart]));
    }
    let Some(leaf) = pair.leaf.known() else { return };
    let required = settings.filter(|s| s.verify_server_hostname == Some(true)).map(|s| &s.server_name);
    let missing = required.filter(|name| pair.of.contains("internal_rpc") && !leaf.names.contains(name));
    if let Some(name) = missing {
        let message = "the certificate {file} does not contain the name {name}: the other servers refuse a server \
                       that presents it";
        let problem = Problem::new(Severity::Critical, message).with_value("file", pair.cert_file.as_str());
        tally
            .add_problem(problem.with_value("name", name.as_str()).with_prohibitions([Prohibition::Restart]));
    }
    let listeners = member.listeners.iter().filter(|listener| is_used_by(pair, listener.kind));
    let mut served = listeners.filter_map(|l| l.chain.known()?.first());
    if let Some(served) = served.find(|served| served.fingerprint != leaf.fingerprint) {
        if pair.outside_validity {
            let message = "{file} was changed to a certificate that is not valid now (it expires {held}): after a \
                           reload or restart the server is refused";
            let problem =
                Problem::new(Severity::Critical, message).with_value("file", pair.cert_file.as_str());
            let problem = problem.with_value("held", Value::Time(leaf.not_after));
            return tally.add_problem(problem.with_prohibitions([Prohibition::Restart]));
        }
        let message = "it uses an old certificate (expires {served}): {file} was changed (expires {held}), but the \
                       server has not read it";
        let problem = Problem::new(Severity::Warning, message)
            .with_value("file", pair.cert_file.as_str())
            .with_value("served", Value::Time(served.not_after))
            .with_value("held", Value::Time(leaf.not_after));
        tally.add_problem(problem.with_remedy(Fix::new("Reload the agent: `consul reload`.")));
    }
}

fn is_used_by(pair: &TlsKeyPair, kind: ListenerKind) -> bool {
    let part = match kind {
        ListenerKind::Peer => "internal_rpc",
        ListenerKind::Client => "https",
        ListenerKind::Grpc | ListenerKind::Metrics => return false,
    };
    pair.of.split(", ").any(|of| of == part)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, vault_cluster,
        zookeeper_ensemble,
    };
    use crate::facts::{ConsulConfigFiles, MemberMachine, NativeFacts, Observed, StartFacts, TlsDefect};

    /// n2 with the certificate that it serves its peers.
    fn with_tls_pair(change: fn(&mut TlsKeyPair)) -> TestFacts {
        let mut sample = consul_cluster(3);
        let leaf = sample.member_mut("n2").listeners[1].chain.known().map(|chain| chain[0].clone());
        let mut pair = TlsKeyPair {
            of: "internal_rpc, grpc".into(),
            cert_file: "/etc/consul.d/n2.pem".into(),
            key_file: "/etc/consul.d/n2-key.pem".into(),
            leaf: Observed::from_option(leaf, "none"),
            unfit: Observed::Known(None),
            outside_validity: false,
        };
        change(&mut pair);
        let files = ConsulConfigFiles { pairs: vec![pair], ..ConsulConfigFiles::default() };
        sample.consul_local_mut("n2").config = Observed::Known(files);
        sample
    }

    fn change_leaf(pair: &mut TlsKeyPair, change: fn(&mut crate::facts::Certificate)) {
        if let Observed::Known(leaf) = &mut pair.leaf {
            change(leaf);
        }
    }

    #[test]
    fn unusable_and_unread_files_are_reported() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert_problems(&CHECK, &with_tls_pair(|_| ()), &[]);
        assert_problems(
            &CHECK,
            &with_tls_pair(|pair| pair.unfit = Observed::Known(Some("no key".into()))),
            &[Severity::Critical],
        );
        assert_problems(
            &CHECK,
            &with_tls_pair(|pair| change_leaf(pair, |l| l.names.clear())),
            &[Severity::Critical],
        );
        assert_problems(
            &CHECK,
            &with_tls_pair(|pair| change_leaf(pair, |l| l.fingerprint = "new".into())),
            &[Severity::Warning],
        );
        // A client's certificate needs no server's name.
        let https = with_tls_pair(|pair| {
            pair.of = "grpc".into();
            change_leaf(pair, |l| l.names.clear());
        });
        assert_problems(&CHECK, &https, &[]);
        assert_unknown(
            &CHECK,
            &with_tls_pair(|pair| pair.unfit = Observed::unknown("denied")),
            Severity::Critical,
        );
        let mut unseen = consul_cluster(3);
        unseen.consul_local_mut("n2").config = Observed::unknown("no process");
        assert_unknown(&CHECK, &unseen, Severity::Critical);
    }

    #[test]
    fn an_expired_certificate_on_disk_is_not_to_be_loaded() {
        let sample = with_tls_pair(|pair| {
            change_leaf(pair, |leaf| leaf.fingerprint = "new".into());
            pair.outside_validity = true;
        });
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        assert_eq!(sample.prohibitions_of(&CHECK), [Prohibition::Restart]);
    }

    #[test]
    fn a_wrong_key_on_the_host_of_a_running_server_is_named_on_every_system() {
        let wrong =
            StartTls::Unusable(TlsDefect::Mismatch { key: "/a.key".into(), certificate: "/a.pem".into() });
        for mut sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3), vault_cluster(3)] {
            if let NativeFacts::Consul(consul) = &mut sample.0.native {
                consul.members.iter_mut().for_each(|native| native.here = Observed::unknown("elsewhere"));
            }
            assert!(matches!(sample.run_check(&CHECK), Outcome::NotApplicable(_)));
            sample.0.common.members[1].tls_files = Some(StartTls::Usable);
            assert_problems(&CHECK, &sample, &[]);
            sample.0.common.members[1].tls_files =
                Some(StartTls::Unread { path: "/a.key".into(), why: "denied".into() });
            assert_unknown(&CHECK, &sample, Severity::Info);
            sample.0.common.members[1].tls_files = Some(wrong.clone());
            assert_problems(&CHECK, &sample, &[Severity::Critical]);
        }
        let mut silent = etcd_cluster(3).stop_member("n2");
        let machine = MemberMachine {
            activity: Observed::Known(ServerActivity::Running),
            start: Some(StartFacts { tls: wrong, ..StartFacts::default() }),
            ..MemberMachine::default()
        };
        silent.0.common.machines.insert("n2".into(), Observed::Known(machine));
        assert_problems(&CHECK, &silent, &[Severity::Critical]);
    }
}
