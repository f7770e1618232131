use crate::facts::{CommonFacts, ConsulFacts, ConsulFiles, ConsulPeersFile, VaultFacts, VaultFiles};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally};
use crate::policy::Policy;

const REMEDY: Fix = Fix::changing_members(
    "Read the file, keep a copy elsewhere, and remove it from raft/ before that server starts \
                      again.",
);

pub(super) const CHECK: Check = Check {
    slug: "recovery-file",
    family: Family::Membership,
    question: "Are the data directories free of an old raft/peers.json?",
    why: "At its next start a server reads raft/peers.json, takes its member list from it and deletes it. If \
          the file is old, that start drops every server that has joined since.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/manage/disaster-recovery (peers.json)",
        "Consul agent/consul/server.go setupRaft",
    ],
    rules: &[
        Rule::Consul { judge, remedy: REMEDY },
        Rule::ConsulFile { judge: judge_file, remedy: REMEDY },
        Rule::Vault { judge: judge_vault, remedy: REMEDY },
        Rule::VaultFile { judge: judge_vault_file, remedy: REMEDY },
    ],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    let readable = consul.responding_members(facts).filter_map(|(member, native)| {
        let peers = native.here.known().and_then(|here| here.peers.as_ref());
        Some((member, (*native.peers_json.known()?, peers)))
    });
    let judged = tally.judge_each(readable, |(_, (exists, peers)), tally| {
        if !add_list_problems(peers, tally) && exists {
            let message = "raft/peers.json is in its data directory: its next start forces that member list and drops \
                           servers that have joined since";
            tally.add_problem(Problem::new(Severity::Critical, message).with_prohibitions([Prohibition::Restart]));
        }
    });
    tally.add_evidence("directories", judged);
    let why_not =
        "no server's data directory can be read from this machine (members.NAME.host = { local = true })";
    tally.into_outcome().clear_only_if(judged > 0, why_not)
}

/// Reports why a server cannot use the list in the file; returns whether there is a reason.
fn add_list_problems(peers: Option<&ConsulPeersFile>, tally: &mut Tally) -> bool {
    let problems = peers.map_or(&[][..], |peers| &peers.problems);
    for problem in problems {
        let message = "raft/peers.json does not work at the next start: {what}";
        let problem = Problem::new(Severity::Critical, message).with_value("what", problem.as_str());
        tally.add_problem(problem.with_prohibitions([Prohibition::Restart]));
    }
    !problems.is_empty()
}

fn judge_file(files: &ConsulFiles, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    if add_list_problems(files.data_dir.as_ref().and_then(|dir| dir.peers.as_ref()), &mut tally) {
        return tally.into_outcome();
    }
    match &files.data_dir {
        None => Outcome::NotApplicable("it is not a data directory".into()),
        Some(dir) if dir.peers_json => Outcome::from_problem(Problem::new(
            Severity::Critical,
            "raft/peers.json is in this data directory: the next start of the server forces that member list \
             and drops servers that have joined since",
        )),
        Some(_) => Outcome::clear(),
    }
}

const READ_AT_UNSEAL: &str = "raft/peers.json is in its data directory: its next unseal forces that member list, and can make a second cluster";

fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    let readable =
        vault.list_answers(facts).filter_map(|(member, server)| Some((member, server.has_peers_file?)));
    // A recovery waits for its key holders with that file.
    let is_awaited = facts.list_open_runs().iter().any(|run| run.is_recovery);
    let judged = tally.judge_each(readable, |(_, exists), tally| {
        tally.add_problems((exists && !is_awaited).then(|| {
            Problem::new(Severity::Critical, READ_AT_UNSEAL).with_prohibitions([Prohibition::Restart])
        }));
    });
    tally.into_outcome().clear_only_if(judged > 0, crate::checks::NO_LOCAL_DISK)
}

fn judge_vault_file(files: &VaultFiles, _: &Policy) -> Outcome {
    match files.has_peers_file {
        true => Outcome::from_problem(Problem::new(Severity::Critical, READ_AT_UNSEAL)),
        false => Outcome::clear().clear_only_if(files.log.is_some(), "it is not a data directory"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};
    use crate::facts::{ConsulDataDir, FileFacts, Observed};

    #[test]
    fn a_peers_file_on_a_server_is_reported() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut sample = consul_cluster(3);
        sample.consul_member_mut("n1").peers_json = Observed::Known(false);
        assert_problems(&CHECK, &sample, &[]);
        sample.consul_member_mut("n2").peers_json = Observed::Known(true);
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
    }

    #[test]
    fn a_peers_file_in_a_data_directory_is_reported() {
        let run = |data_dir| {
            let files = ConsulFiles { data_dir, ..ConsulFiles::default() };
            CHECK.run_on_file(&FileFacts::Consul(Box::new(files)), &Policy::default())
        };
        assert!(matches!(run(None), Outcome::NotApplicable(_)));
        assert!(matches!(run(Some(ConsulDataDir::default())), Outcome::Clear(_)));
        let left = run(Some(ConsulDataDir { peers_json: true, ..ConsulDataDir::default() }));
        let Outcome::Judged { problems, .. } = left else { unreachable!("found") };
        assert_eq!(problems[0].severity, Severity::Critical);
        let peers = ConsulPeersFile { problems: vec!["it is empty".into()], ..Default::default() };
        let wrong = run(Some(ConsulDataDir { peers_json: true, peers: Some(peers), ..Default::default() }));
        let Outcome::Judged { problems, .. } = wrong else { unreachable!("found") };
        assert!(problems.len() == 1 && problems[0].message.contains("does not work"));
    }
}
