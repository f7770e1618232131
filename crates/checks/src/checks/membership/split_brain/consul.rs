//! split-brain for Consul. A cluster without a service mesh has no id: its servers are then known by their raft configuration.

use super::{find_leader_apart, group_addresses, judge_clusters};
use crate::facts::{CommonFacts, ConsulFacts, ConsulMember, GossipServer, Reason};
use crate::finding::{Basis, Fix, Outcome, Problem, Prohibition, Severity};
use crate::policy::Policy;
use std::collections::BTreeSet;

pub(super) const REMEDY: Fix = Fix::changing_members(
    "If both clusters are meant to exist, only correct the addresses. Otherwise \
                                 decide which cluster has the data that you want to keep. Stop the servers of the other \
                                 cluster before clients write to it, and keep their data directories.",
);

/// Typed on servers that were all started with bootstrap_expect = 1.
const KEEP_ONE: Fix = Fix::changing_members(
    "Keep one of these servers as it is. Save a snapshot and `consul kv export` of every other one, and \
                        stop all of them. Only then let one after the other join the first: see the runbook, step 5.",
);

const LEAVE_BOTH: Fix = Fix::changing_members(
    "Stop this server: its log may have entries of both clusters. Then stop the cluster that you do not \
                          want to keep, rename this server's data directory, and start it again: see the runbook, step 5.",
);

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut outcome = judge_addresses(consul, facts);
    let unread = consul.responding_members(facts).find_map(|(_, native)| native.raft.reason());
    if let Some(why) = unread.filter(|_| facts.members.len() > 1) {
        outcome = outcome
            .with_gap(Reason::about("whether the leader has all that is committed", why), Severity::Info);
    }
    match servers_in_two_clusters(consul)
        .or_else(|| find_leader_apart(facts))
        .or_else(|| find_older_leader(consul, facts))
    {
        Some(problem) => outcome.with_problem(problem),
        None => outcome,
    }
}

/// More entries than a cluster commits between the answers of two servers. A restore raises the index by far more.
const MOST_ENTRIES_IN_FLIGHT: u64 = 1_000_000;

const LEAVE_OLD_DISKS: Fix = Fix::changing_members(
    "Stop the clients: the leader has a disk from before a restore, and overwrites the others. Restore the newest backup: \
     `quorate recover run --snapshot FILE --replace-data`.",
);

/// A leader has each committed entry of its own history.
fn find_older_leader(consul: &ConsulFacts, facts: &CommonFacts) -> Option<Problem> {
    let (leader, native) = consul.leader(facts)?;
    let end = native.raft.known()?.last_log_index;
    let ahead = consul.responding_members(facts).filter(|(_, native)| {
        native.raft.known().is_some_and(|raft| raft.commit_index.saturating_sub(end) > MOST_ENTRIES_IN_FLIGHT)
    });
    let ahead: Vec<String> = ahead.map(|(member, _)| member.label()).collect();
    let message = "the leader {leader} is of an older history than {ahead}: its log ends before what was committed there";
    let problem = Problem::new(Severity::Critical, message).with_prohibitions([Prohibition::MemberChange]);
    let problem = problem.with_value("leader", leader.label()).with_remedy(LEAVE_OLD_DISKS);
    (!ahead.is_empty()).then(|| problem.with_value("ahead", ahead))
}

/// Every leader that sees a new server adds it to its own cluster.
fn servers_in_two_clusters(consul: &ConsulFacts) -> Option<Problem> {
    let configurations: Vec<(&str, BTreeSet<&str>)> = consul
        .members
        .iter()
        .filter_map(|native| {
            let ids = native.configuration.known()?.iter().map(|server| server.id.as_str()).collect();
            Some((native.id.as_str(), ids))
        })
        .collect();
    let are_apart = |(a, of_a): &(&str, BTreeSet<&str>), (b, of_b): &(&str, BTreeSet<&str>)| {
        of_a.contains(a) && of_b.contains(b) && !of_a.contains(b) && !of_b.contains(a)
    };
    let mut shared = BTreeSet::new();
    for (at, one) in configurations.iter().enumerate() {
        for other in configurations[at + 1..].iter().filter(|other| are_apart(one, other)) {
            shared.extend(one.1.intersection(&other.1).copied());
        }
    }
    let name = |id: &str| {
        let known = consul.members.iter().find(|native| native.id == id);
        known.map_or_else(|| id.to_owned(), |native| native.name.clone())
    };
    let both: Vec<String> = shared.into_iter().map(name).collect();
    let message = "{both} is a server of two clusters at the same time";
    let problem = Problem::new(Severity::Critical, message).with_prohibitions([Prohibition::MemberChange]);
    (!both.is_empty()).then(|| problem.with_value("both", both).with_remedy(LEAVE_BOTH))
}

fn judge_addresses(consul: &ConsulFacts, facts: &CommonFacts) -> Outcome {
    let has_problem =
        |outcome: &Outcome| matches!(outcome, Outcome::Judged { problems, .. } if !problems.is_empty());
    let by_lists = compare_configurations(consul);
    // A server that has started without a leader may report no id.
    let by_ids = (!facts.cluster_ids.is_empty()).then(|| judge_clusters(facts, group_addresses(facts)));
    // Beside a known member list, one server with another list is the finding of membership-drift.
    let is_split = facts.members.is_empty() && has_problem(&by_lists);
    let outcome = by_ids.filter(|by_ids| has_problem(by_ids) || !is_split).unwrap_or(by_lists);
    let alone: BTreeSet<&str> = lone_bootstrap_servers(consul).map(|native| native.name.as_str()).collect();
    match outcome {
        Outcome::Judged { problems, gaps } if alone.len() > 1 && !problems.is_empty() => {
            let alone: Vec<String> = alone.into_iter().map(str::to_owned).collect();
            let explained = problems.into_iter().map(|problem| explain_bootstrap(problem, &alone));
            Outcome::Judged { problems: explained.collect(), gaps }
        }
        outcome => match hidden_clusters(consul) {
            Some(problem) => outcome.with_problem(problem),
            None => outcome,
        },
    }
}

const LEADS_ITS_OWN: &str = "the servers {alone} do not form one cluster: each of them leads its own, because it was \
                             started with bootstrap = true or bootstrap_expect = 1";

fn explain_bootstrap(problem: Problem, alone: &[String]) -> Problem {
    let problem = Problem { message: LEADS_ITS_OWN, ..problem };
    problem.with_value("alone", alone.to_vec()).with_remedy(KEEP_ONE)
}

/// Servers that may create a cluster alone, and are the only server of theirs.
fn lone_bootstrap_servers(consul: &ConsulFacts) -> impl Iterator<Item = &ConsulMember> {
    consul.members.iter().filter(|native| {
        let configuration = native.configuration.known();
        native.settings.known().is_some_and(|settings| settings.bootstrap || settings.bootstrap_expect == 1)
            && configuration
                .is_some_and(|servers| matches!(servers.as_slice(), [only] if only.id == native.id))
    })
}

/// Servers that do not answer quorate, but that gossip knows as such.
fn hidden_clusters(consul: &ConsulFacts) -> Option<Problem> {
    let alone = lone_bootstrap_servers(consul).next()?;
    let mut apart: BTreeSet<String> = alone
        .gossip
        .known()?
        .iter()
        .filter(|server| server.status == GossipServer::ALIVE && server.id != alone.id)
        .filter(|server| server.bootstrap || server.expect == Some(1))
        .map(|server| server.name.clone())
        .collect();
    if apart.is_empty() {
        return None;
    }
    apart.insert(alone.name.clone());
    let problem = Problem::new(Severity::Critical, LEADS_ITS_OWN).with_basis(Basis::Inferred);
    Some(problem.with_value("alone", apart.into_iter().collect::<Vec<_>>()).with_remedy(KEEP_ONE))
}

/// Servers belong to one cluster if their raft configurations share a server.
fn compare_configurations(consul: &ConsulFacts) -> Outcome {
    let configurations: Vec<(&str, BTreeSet<&str>)> = consul
        .members
        .iter()
        .filter_map(|native| {
            let servers = native.configuration.known().filter(|servers| !servers.is_empty())?;
            Some((native.endpoint.as_str(), servers.iter().map(|server| server.id.as_str()).collect()))
        })
        .collect();
    let Some((first, servers)) = configurations.first() else {
        return Outcome::unknown(
            Reason::nobody_to_ask("no address reported which cluster it belongs to"),
            Severity::Critical,
        );
    };
    let apart: Vec<String> = configurations
        .iter()
        .filter(|(_, others)| others.is_disjoint(servers))
        .map(|(endpoint, _)| (*endpoint).to_owned())
        .collect();
    if apart.is_empty() {
        return Outcome::Clear(vec![("servers_counted", servers.len().into())]);
    }
    let message = "the servers at {apart} have no server in common with the server at {first}: they are another cluster";
    Outcome::from_problem(
        Problem::new(Severity::Critical, message).with_value("apart", apart).with_value("first", *first),
    )
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, consul_cluster};
    use crate::facts::Observed;

    #[test]
    fn raft_configurations_distinguish_clusters_without_an_id() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut nameless = without_ids(consul_cluster(3));
        assert_problems(&CHECK, &nameless, &[]);
        if let Observed::Known(servers) = &mut nameless.consul_member_mut("n3").configuration {
            servers.iter_mut().for_each(|server| server.id.push('x'));
        }
        assert_problems(&CHECK, &nameless, &[Severity::Critical]);
    }

    #[test]
    fn a_leader_with_a_disk_from_before_a_restore() {
        for (ahead, expected) in [(20_700_012, &[Severity::Critical][..]), (50_000, &[])] {
            let mut sample = consul_cluster(3);
            let Observed::Known(raft) = &mut sample.consul_member_mut("n3").raft else {
                unreachable!("it answers")
            };
            raft.commit_index += ahead;
            assert_problems(&CHECK, &sample, expected);
        }
    }

    #[test]
    fn a_server_that_two_leaders_have_added() {
        let sample = consul_cluster(3);
        assert!(servers_in_two_clusters(sample.0.native.consul().expect("facts of Consul")).is_none());
        let mut mixed = sample;
        for (name, leaves_out) in [("n1", "n3"), ("n2", "n3"), ("n3", "n1")] {
            let absent = mixed.consul_member_mut(leaves_out).id.clone();
            let native = mixed.consul_member_mut(name);
            native.configuration = native
                .configuration
                .map(|servers| servers.iter().filter(|server| server.id != absent).cloned().collect());
        }
        let problem = servers_in_two_clusters(mixed.consul_facts_mut()).expect("n2 is in both");
        assert!(problem.sentence().starts_with("n2 is a server of two clusters"), "{problem:?}");
    }

    #[test]
    fn servers_that_each_created_a_cluster() {
        let mut alone = without_ids(consul_cluster(3));
        for name in ["n1", "n2", "n3"] {
            alone.consul_settings_mut(name).bootstrap_expect = 1;
            let native = alone.consul_member_mut(name);
            let id = native.id.clone();
            native.configuration = native
                .configuration
                .map(|servers| servers.iter().filter(|server| server.id == id).cloned().collect());
        }
        let Outcome::Judged { problems, .. } = alone.run_check(&CHECK) else {
            unreachable!("three clusters")
        };
        assert_eq!(problems[0].remedy, Some(KEEP_ONE));
        assert!(problems[0].sentence().contains("n1, n2, n3 do not form one cluster"), "{problems:?}");
        // Only one of them answers; gossip knows how the others were started.
        alone.consul_facts_mut().members.truncate(1);
        let mut alone = alone.with_gossip(|pool| pool.iter_mut().for_each(|server| server.bootstrap = true));
        assert_problems(&CHECK, &alone, &[Severity::Critical]);
        alone.consul_member_mut("n1").gossip = Observed::Known(Vec::new());
        assert_problems(&CHECK, &alone, &[]);
    }

    fn without_ids(mut sample: TestFacts) -> TestFacts {
        sample.0.common.cluster_ids.clear();
        sample.0.common.endpoints.iter_mut().for_each(|endpoint| endpoint.cluster_id = None);
        sample
    }
}
