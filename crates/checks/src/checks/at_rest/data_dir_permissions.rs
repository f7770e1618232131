use crate::checks::NO_LOCAL_DISK;
use crate::facts::{CommonFacts, ConsulFacts, DataDir, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;

const REMEDY: Fix = Fix::changing_members(
    "Remove the permissions of other users: `chmod o-rwx DIR` (the server can keep running). The \
                      directory should have mode 0700 and belong to the user that runs the server.",
);

pub(super) const CHECK: Check = Check {
    slug: "data-dir-permissions",
    family: Family::AtRest,
    question: "Are the data files protected from other users of the machine?",
    why: "Log, snapshots and database contain every key unencrypted; Consul also stores ACL tokens and the private \
          key of the mesh CA there. A user who can read the files needs no login. A user who can write to the \
          directory can replace them.",
    runbook: Some("hardening"),
    thresholds: &[],
    sources: &[
        "etcd server/embed: etcd creates the data directory with mode 0700, and warns about other modes since 3.4.10",
        "https://developer.hashicorp.com/consul/docs/security/security-models/core (data_dir)",
        "the modes of the files and of every directory above, on members with host = { local = true } in the config file",
    ],
    rules: &[
        Rule::Zookeeper { judge: judge_zookeeper, remedy: REMEDY },
        Rule::Consul { judge: judge_consul, remedy: REMEDY },
        Rule::Common { judge, remedy: Remedy::same(REMEDY) },
    ],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    check_data_dirs(facts).into_outcome().clear_only_if(!facts.data_dirs.is_empty(), NO_LOCAL_DISK)
}

/// ZooKeeper also has a separate log, key stores, and a zoo.cfg that can contain their passwords.
fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut tally = check_data_dirs(facts);
    let local = zookeeper.responding_members().filter_map(|member| Some((member, member.here.known()?)));
    let judged = tally.judge_each(local, |(_, local), tally| {
        if !local.exposed.is_empty() {
            let message = "every user of its machine can read {files}: a private key lets them act as a server, and the \
                           log contains the data";
            let problem = Problem::new(Severity::Warning, message);
            tally.add_problem(problem.with_value("files", local.exposed.clone()));
        }
    });
    tally.into_outcome().clear_only_if(judged > 0 || !facts.data_dirs.is_empty(), NO_LOCAL_DISK)
}

/// Consul reads secrets from files outside its data directory: private keys, the gossip key, tokens.
fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut tally = check_data_dirs(facts);
    tally.judge_each(consul.responding_members(facts), |(_, native), tally| {
        let config = native.here.known().and_then(|local| local.config.known());
        let Some(config) = config.filter(|config| !config.exposed.is_empty()) else { return };
        let message = "every user of its machine can read its secrets in {files}: private keys, tokens or the gossip key \
                       let them act as this server";
        let problem = Problem::new(Severity::Warning, message).with_value("files", config.exposed.clone());
        tally.add_problem(problem.with_remedy(
            Fix::changing_members("Change the owner of the files to the user that runs the server, set mode 0600, and remove secrets from the \
             command line."),
        ));
    });
    tally.into_outcome().clear_only_if(!facts.data_dirs.is_empty(), NO_LOCAL_DISK)
}

fn check_data_dirs(facts: &CommonFacts) -> Tally {
    let mut tally = Tally::new();
    tally.judge_each(&facts.data_dirs, |(_, dir), tally| {
        let what = "who can read its data";
        let Some(dir) = tally.need(what, dir, Severity::Critical) else { return };
        tally.add_problems(find_open_permissions(dir));
        match &dir.not_all_seen {
            Some(why) if dir.access.is_open() => tally.add_gap(Reason::about(what, why), Severity::Critical),
            Some(why) => tally.add_gap_out_of_sight(Reason::about(what, why), Severity::Critical),
            None => {}
        }
    });
    tally.add_evidence("directories", facts.data_dirs.len());
    tally
}

/// Files without user data: a readme, the server's own id, the names of other nodes.
const HARMLESS_FILES: [&str; 4] = ["raft/peers.info", "serf/local.snapshot", "node-id", "myid"];

fn find_open_permissions(dir: &DataDir) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let Some(first) = dir.writable_by_others.first() {
        let message = "every user of the machine can replace files in {path} ({directories} writable directories, for \
                    example {first})";
        let problem =
            Problem::new(Severity::Critical, message).with_value("directories", dir.writable_by_others.len());
        problems.push(problem.with_value("path", dir.path.as_str()).with_value("first", first.as_str()));
    }
    let readable: Vec<&String> =
        dir.readable_by_others.iter().filter(|name| !HARMLESS_FILES.contains(&name.as_str())).collect();
    if let Some(first) = readable.first() {
        let message = "every user of the machine can read {files} files in {path}, for example {first}";
        let problem = Problem::new(Severity::Warning, message).with_value("files", readable.len());
        problems.push(problem.with_value("path", dir.path.as_str()).with_value("first", first.as_str()));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster};
    use crate::facts::{ConsulConfigFiles, Observed};

    fn with_data_dir(dir: DataDir) -> TestFacts {
        let mut sample = etcd_cluster(3);
        sample.0.common.data_dirs.insert("n2".into(), Observed::Known(dir));
        sample
    }

    #[test]
    fn readable_consul_secrets_are_reported() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut sample = consul_cluster(3);
        let exposed = vec!["/etc/consul.d/key.pem".to_owned()];
        sample.consul_local_mut("n2").config =
            Observed::Known(ConsulConfigFiles { exposed, ..ConsulConfigFiles::default() });
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }

    #[test]
    fn readable_and_writable_data_is_reported() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert_problems(&CHECK, &with_data_dir(DataDir::default()), &[]);
        let readable = DataDir { readable_by_others: vec!["raft/state.bin".into()], ..DataDir::default() };
        assert_problems(&CHECK, &with_data_dir(readable), &[Severity::Warning]);
        let harmless = DataDir { readable_by_others: vec!["raft/peers.info".into()], ..DataDir::default() };
        assert_problems(&CHECK, &with_data_dir(harmless), &[]);
        let writable = DataDir { writable_by_others: vec![".".into()], ..DataDir::default() };
        assert_problems(&CHECK, &with_data_dir(writable), &[Severity::Critical]);
        let half = DataDir { not_all_seen: Some("permission denied".into()), ..DataDir::default() };
        assert_unknown(&CHECK, &with_data_dir(half), Severity::Critical);
    }
}
