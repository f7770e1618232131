//! split-brain for all systems: servers of the config file that follow a leader which the member list does not have.

use crate::facts::{CommonFacts, ForeignServer, Reason};
use crate::finding::{Fix, Outcome, Problem, Prohibition, Severity};

const STOP_RETIRED: Fix = Fix::changing_members(
    "These hosts have left this cluster, and clients that still reach them write to old data. Stop their \
    servers, disable their start, and keep their data directories. If the hosts belong to another cluster by now, delete their \
    retired entries from the config file.",
);

/// Neither the size of a cluster nor its position shows which one the clients need.
const CHOOSE_ONE: Fix = Fix::changing_members(
    "Start no server. After a recovery onto other hosts, the cluster at `endpoints` may be the old one: \
    `quorate recover status`, where the recovery ran, shows which run is finished. Stop the servers of the cluster that you do not \
    want to keep, keep their data directories, and correct `endpoints` and the members in the config file.",
);

pub(super) fn add_foreign_servers(outcome: Outcome, facts: &CommonFacts) -> Outcome {
    let outcome = facts.silent_retired.iter().fold(outcome, |outcome, url| {
        let why = "it accepts connections, and did not answer in time. Stop its server, or raise --timeout";
        outcome.with_gap(
            Reason::about(format!("whether the retired {url} serves a second cluster"), why),
            Severity::Critical,
        )
    });
    let servers = &facts.foreign_servers;
    let has_problem = matches!(&outcome, Outcome::Judged { problems, .. } if !problems.is_empty());
    // The rule of the system has seen the same answers, and may know the cause.
    let is_seen = |server: &ForeignServer| facts.endpoints.iter().any(|asked| asked.url == server.endpoint);
    if servers.is_empty() || has_problem && servers.iter().all(is_seen) {
        return outcome;
    }
    let (message, remedy) = match servers.iter().all(|server| server.is_retired) {
        true => ("retired members serve a second cluster: {servers}", STOP_RETIRED),
        false if facts.members.is_empty() => ("the servers {servers} follow different leaders", CHOOSE_ONE),
        false => {
            ("a second cluster, with a leader and a member list of its own, serves at {servers}", CHOOSE_ONE)
        }
    };
    let problem = Problem::new(Severity::Critical, message)
        .with_value("servers", servers.iter().map(ForeignServer::describe).collect::<Vec<_>>())
        .with_remedy(remedy)
        .with_prohibitions([Prohibition::MemberChange]);
    outcome.with_problem(problem)
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{
        assert_problems, assert_unknown, consul_cluster, etcd_cluster, zookeeper_ensemble,
    };

    #[test]
    fn a_retired_server_that_does_not_answer_is_unknown() {
        for mut sample in [etcd_cluster(3), consul_cluster(3), zookeeper_ensemble(3)] {
            sample.0.common.silent_retired = vec!["10.0.0.9:1".into()];
            assert_unknown(&CHECK, &sample, Severity::Critical);
        }
    }

    #[test]
    fn a_server_with_another_leader_is_critical_whatever_the_ids_are() {
        for mut sample in [etcd_cluster(3), consul_cluster(3), zookeeper_ensemble(3)] {
            for (is_retired, remedy) in [(false, CHOOSE_ONE), (true, STOP_RETIRED)] {
                let server =
                    ForeignServer { endpoint: "10.0.0.9:1".into(), is_retired, ..Default::default() };
                sample.0.common.foreign_servers = vec![server];
                assert_problems(&CHECK, &sample, &[Severity::Critical]);
                let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else {
                    unreachable!("judged")
                };
                assert_eq!(problems[0].remedy, Some(remedy));
            }
        }
    }
}
