//! quorum-lost for Consul: also says why, if the servers that answer show it.

use super::{LossRemedy, judge_quorum, loss_problem, loss_without_cause};
use crate::checks::consul_pools::{NEW_NODE_ID, find_separated, separation_problems};
use crate::facts::{CommonFacts, ConsulFacts, FormingCluster, GossipServer};
use crate::finding::{Basis, Fix, Outcome, Problem, Severity, Value};
use crate::policy::Policy;
use crate::quorum::{self, QuorumState};
use std::collections::BTreeSet;

pub(super) const START_LOST_SERVERS: LossRemedy = loss_remedy!(
    "If a lost server can start on its own disk, start it, unless `quorate recover plan` finds two histories. If not, `quorate inspect LOGFILE` says why. \
     Do not restart a surviving server before you \
     have saved its stale snapshot: `consul snapshot save -stale FILE`. If too many are lost for good: `quorate recover \
     run` shows the plan and asks first."
);

/// A server that was restarted without a leader serves no snapshot.
const COPY_DATA_FIRST: LossRemedy = loss_remedy!(
    "If a lost server can start on its own disk, start it, unless `quorate recover plan` finds two histories. A server that answers has been restarted and \
     cannot save a snapshot now: before you change anything else, stop it and copy its data directory. If too many are lost \
     for good, leave that to `quorate recover run`, which shows the plan and asks first."
);

const MAJORITY_RUNS: LossRemedy = loss_remedy!(
    "A majority of the servers runs: do not restore, remove or empty any of them. Check the network between their RPC \
     ports (8300), their certificates and their clocks."
);

const FIND_OLD_DATA: Fix = Fix::changing_members(
    "Do not let them create a new cluster. First find the old data directories or a snapshot: the servers may have been \
     started with another data_dir or an empty volume. If you deleted the data on purpose, do what the other findings say. If a \
     stopped server still has its data: `quorate recover run` shows the plan and asks first.",
);

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let quorum = quorum::assess_quorum(facts);
    if quorum.state != QuorumState::Lost {
        return judge_quorum(facts, quorum);
    }
    let mut causes = find_causes(consul, facts).into_iter();
    let had_cluster_at = facts.forming.as_ref().and_then(|forming| forming.had_cluster_at);
    let loss = match had_cluster_at {
        Some(time) => {
            let message =
                "{why}. No write can succeed. There was a cluster at {had_cluster_at}: its data is not here.";
            let problem = loss_problem(message, quorum).with_value("had_cluster_at", Value::Time(time));
            problem.with_remedy(FIND_OLD_DATA)
        }
        None => match causes.next() {
            Some(cause) => {
                let message = "{why}. No write can succeed. Cause: {cause}.";
                let problem =
                    Problem { remedy: cause.remedy, basis: cause.basis, ..loss_problem(message, quorum) };
                problem.with_value("cause", describe_cause(&cause))
            }
            None => loss_without_cause(facts, quorum, &remedy_without_cause(consul, facts)),
        },
    };
    Outcome::Judged { problems: std::iter::once(loss).chain(causes).collect(), gaps: Vec::new() }
}

fn describe_cause(cause: &Problem) -> String {
    match &cause.member {
        Some(member) => format!("{member} {}", cause.sentence()),
        None => cause.sentence(),
    }
}

fn remedy_without_cause(consul: &ConsulFacts, facts: &CommonFacts) -> LossRemedy {
    let survivors = || facts.voters().filter(|member| member.reachable);
    let serves_snapshot = |id: &str| {
        let raft = consul.find_member(id).and_then(|native| native.raft.known());
        raft.is_some_and(|raft| raft.has_had_leader())
    };
    if quorum::have_quorum(facts, survivors()) {
        MAJORITY_RUNS
    } else if survivors().next().is_some() && !survivors().any(|member| serves_snapshot(&member.id)) {
        COPY_DATA_FIRST
    } else {
        START_LOST_SERVERS
    }
}

fn find_causes(consul: &ConsulFacts, facts: &CommonFacts) -> Vec<Problem> {
    let separated = find_separated(consul, facts);
    match &facts.forming {
        Some(forming) => {
            let problems = separation_problems(&separated, false);
            let is_apart = !problems.is_empty();
            problems.into_iter().chain(explain_forming(forming, consul, is_apart)).collect()
        }
        // Servers that have no vote would not bring the quorum back.
        None if separated.iter().any(|group| group.servers.iter().any(|(member, _)| member.voter)) => {
            separation_problems(&separated, false)
        }
        None => Vec::new(),
    }
}

/// Servers that answer, or that one of these sees.
fn count_servers(consul: &ConsulFacts) -> u64 {
    let answering = consul.members.iter().filter_map(|native| {
        let address = &native.settings.known()?.rpc_advertised;
        Some((native.id.as_str(), address.as_str()))
    });
    let gossip = consul.members.iter().filter_map(|native| native.gossip.known()).flatten();
    let alive = gossip.filter(|server| server.status == GossipServer::ALIVE);
    let alive = alive.map(|server| (server.id.as_str(), server.address.as_str()));
    answering.chain(alive).collect::<BTreeSet<_>>().len() as u64
}

/// Servers that answer and have the same id. Gossip may accept them, depending on who joins first.
fn find_shared_id(consul: &ConsulFacts) -> Option<Vec<String>> {
    consul.members.iter().map(|native| names_with_id(consul, &native.id)).find(|names| names.len() > 1)
}

fn names_with_id(consul: &ConsulFacts, id: &str) -> Vec<String> {
    let natives = consul.members.iter().filter(|native| native.id == id);
    natives.map(|native| native.name.clone()).collect()
}

/// Why servers elect no first leader, apart from those that do not see each other.
fn explain_forming(forming: &FormingCluster, consul: &ConsulFacts, is_apart: bool) -> Option<Problem> {
    let servers = count_servers(consul);
    let Some(expect) = forming.expected.last() else {
        let message = "no server has bootstrap_expect, so none of them may create a cluster";
        return Some(Problem::new(Severity::Critical, message).with_remedy(
            Fix::changing_members("If they belong to an existing cluster, set its servers as retry_join, and restart them. Without ACLs, \
             `consul join ADDRESS` saves the restart. If not, set bootstrap_expect to the number of servers on every server, and restart them."),
        ));
    };
    if forming.expected.len() > 1 {
        let expected: Vec<String> = forming.expected.iter().map(u64::to_string).collect();
        let message = "the servers have different values of bootstrap_expect ({expected})";
        let problem = Problem::new(Severity::Critical, message).with_value("expected", expected);
        return Some(problem.with_remedy(
            Fix::changing_members("Set bootstrap_expect to the number of servers, the same on every server, and restart the servers that you \
             changed. They have no data yet."),
        ));
    }
    if servers < *expect {
        let message = "bootstrap_expect is {expect}; servers found: {servers}";
        let problem = Problem::new(Severity::Critical, message).with_value("expect", *expect);
        return Some(problem.with_value("servers", servers).with_remedy(
            Fix::changing_members("Start the missing servers. If one is running, set the others as its retry_join, and restart it. Without ACLs, \
             `consul join ADDRESS` saves the restart. Lower bootstrap_expect only if \
             no other server has ever run, and none will: otherwise these servers create a second cluster."),
        ));
    }
    if is_apart {
        return None;
    }
    if let Some(names) = find_shared_id(consul) {
        let message = "{names} have the same node id, and raft accepts only one of them";
        let problem = Problem::new(Severity::Critical, message).with_value("names", names);
        return Some(problem.with_remedy(NEW_NODE_ID));
    }
    let message = "{servers} servers see each other, which is enough, but they elect no leader: they may not reach each \
                   other's RPC port";
    let problem = Problem::new(Severity::Critical, message).with_value("servers", servers);
    Some(problem.with_basis(Basis::Inferred).with_remedy(
        Fix::new("Open the RPC port (8300, TCP) between the servers, and use the same TLS settings on all. `consul monitor` shows \
         what fails."),
    ))
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, consul_cluster};
    use crate::facts::{Member, Observed, Role};

    /// Servers that answer but have no raft configuration.
    fn forming(servers: usize, expected: &[u64]) -> TestFacts {
        let mut sample = consul_cluster(servers);
        let common = &mut sample.0.common;
        let members = std::mem::take(&mut common.members);
        common.unlisted = members
            .into_iter()
            .map(|member| Member {
                voter: false,
                role: Role::Unlisted,
                leader: Observed::Known(None),
                ..member
            })
            .collect();
        common.forming = Some(FormingCluster {
            answering: servers,
            expected: expected.to_vec(),
            seen: servers,
            ..FormingCluster::default()
        });
        for native in &mut sample.consul_facts_mut().members {
            native.configuration = Observed::Known(Vec::new());
        }
        sample
    }

    /// Sentence and remedy of the first finding.
    fn first(sample: &TestFacts) -> (String, &'static str) {
        match sample.run_check(&CHECK) {
            Outcome::Judged { problems, gaps } if gaps.is_empty() => {
                (problems[0].sentence(), problems[0].remedy.expect("a remedy").text)
            }
            other => unreachable!("a lost quorum, not {other:?}"),
        }
    }

    #[test]
    fn a_first_leader_that_was_never_elected_has_a_cause() {
        let table = [
            (forming(2, &[3]), "servers found: 2", "Start the missing servers"),
            (forming(3, &[3, 5]), "different values of bootstrap_expect (3, 5)", "the same on every server"),
            (forming(3, &[]), "no server has bootstrap_expect", "consul join"),
            (forming(3, &[3]), "may not reach each other's RPC port", "8300"),
        ];
        for (sample, cause, remedy) in table {
            let (sentence, advised) = first(&sample);
            assert!(sentence.contains(cause), "{sentence}");
            assert!(advised.contains(remedy), "{advised}");
            assert_problems(&CHECK, &sample, &[Severity::Critical]);
        }
        let mut copied = forming(3, &[3]);
        copied.consul_member_mut("n3").id = copied.consul_member_mut("n1").id.clone();
        assert!(first(&copied).0.contains("n1, n3 have the same node id"), "{:?}", first(&copied));
        let mut replaced = forming(2, &[3]);
        if let Some(forming) = &mut replaced.0.common.forming {
            forming.had_cluster_at = Some(jiff::Timestamp::UNIX_EPOCH);
        }
        assert_eq!(first(&replaced).1, FIND_OLD_DATA.text);
    }

    #[test]
    fn servers_that_do_not_see_each_other_have_a_cause() {
        type Change = fn(&mut TestFacts);
        let apart = |change: Change| {
            let mut sample = forming(3, &[3]);
            for native in &mut sample.consul_facts_mut().members {
                let is_third = native.id == "3";
                native.gossip = native.gossip.map(|pool| {
                    pool.iter().filter(|server| (server.id == "3") == is_third).cloned().collect()
                });
            }
            change(&mut sample);
            first(&sample).0
        };
        let table: [(Change, &str); 5] = [
            (|sample| sample.consul_member_mut("n3").gossip_keys = vec![1], "they have another gossip key"),
            (
                |sample| sample.consul_settings_mut("n3").datacenter = "dc2".into(),
                "they are in another datacenter",
            ),
            (
                |sample| sample.consul_settings_mut("n3").gossip_encrypted = Some(false),
                "only one side encrypts",
            ),
            (|_| {}, "retry_join is not set"),
            (
                |sample| sample.consul_settings_mut("n3").joins = vec!["consul.example".into()],
                "the network blocks",
            ),
        ];
        for (change, cause) in table {
            let sentence = apart(change);
            assert!(sentence.contains("Cause: n3 ") && sentence.contains(cause), "{cause}: {sentence}");
        }
    }

    #[test]
    fn advice_depends_on_who_is_left() {
        let lost = consul_cluster(3).stop_member("n2").stop_member("n3");
        assert_eq!(first(&lost).1, START_LOST_SERVERS.start.text);
        let mut restarted = lost;
        restarted.raft_stats_mut("n1").commit_index = 0;
        assert_eq!(first(&restarted).1, COPY_DATA_FIRST.start.text, "it has only granted a vote");
        restarted.raft_stats_mut("n1").last_contact_ms = None;
        assert_eq!(first(&restarted).1, COPY_DATA_FIRST.start.text);
        assert_eq!(first(&consul_cluster(3).without_leader()).1, MAJORITY_RUNS.start.text);
    }
}
