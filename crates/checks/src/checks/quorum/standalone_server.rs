use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "standalone-server",
    family: Family::Quorum,
    question: "Are all servers part of the ensemble?",
    why: "With one server.N line or none in its zoo.cfg, ZooKeeper starts in standalone mode without a \
          warning. It then writes its own data, separate from the ensemble, but with transaction ids that \
          the ensemble also uses.",
    runbook: Some("membership-drift"),
    thresholds: &[],
    sources: &[
        "ZooKeeper QuorumPeerConfig.isDistributed, standaloneEnabled (zookeeperAdmin.md)",
        "ZooKeeper ZooKeeperServer.loadData: standalone mode does not begin a new epoch",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Stop it before more clients write to it, and keep its data directory: the ensemble does not have \
                 these writes. Then give it the same server.N lines as the others, and start it with a new data \
                 directory that contains only its own myid.",
        ),
    }],
};

/// An empty server must not start where no other server is known to have the data.
const KEEP_ALL_DATA: Fix = Fix::changing_members(
    "Keep all data directories, and start no server with an empty one: each server may have the \
                             only copy of its clients' data. Decide which data you want to keep, then follow the \
                             runbook, step 4.",
);

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    // A standalone server always serves.
    let serving = zookeeper.serving_members().count();
    if zookeeper.responding_members().next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Critical);
    }
    let standalone = zookeeper.serving_members().filter(|(_, srvr)| srvr.mode == "standalone");
    let alone: Vec<String> = standalone.map(|(member, _)| member.label()).collect();
    let message = match alone.len() {
        0 => return Outcome::Clear(vec![("servers", Value::from(serving))]),
        _ if zookeeper.addresses_given < 2 && serving == 1 => {
            return Outcome::NotApplicable(
                "only one server address was given, and that server is standalone: see single-voter".into(),
            );
        }
        1 => "{alone} runs in standalone mode, but an ensemble of {expected} servers is expected",
        _ => "{alone} run in standalone mode, but one ensemble of {expected} servers is expected",
    };
    let problem = Problem::new(Severity::Critical, message)
        .with_value("alone", alone)
        .with_value("expected", zookeeper.addresses_given.max(serving));
    Outcome::from_problem(if ensemble_has_data(zookeeper) {
        problem
    } else {
        problem.with_remedy(KEEP_ALL_DATA)
    })
}

/// Whether a leader has at least as much data as each standalone server. New servers may have elected a leader without data
/// beside the old server that has everything.
fn ensemble_has_data(zookeeper: &ZookeeperFacts) -> bool {
    let sizes = |mode: &'static str| {
        let servers = zookeeper.serving_members().filter(move |(_, srvr)| srvr.mode == mode);
        servers.map(|(_, srvr)| (srvr.nodes, srvr.zxid))
    };
    let has_as_much = |leader: (Option<u64>, u64), alone: (Option<u64>, u64)| {
        leader.0.is_some() && leader.0 >= alone.0 && leader.1 >= alone.1
    };
    sizes("leader").any(|leader| sizes("standalone").all(|alone| has_as_much(leader, alone)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};
    use crate::facts::BackendKind;

    /// Each of them may have the only copy of its data.
    #[test]
    fn no_server_is_emptied_unless_a_leader_has_the_data() {
        let remedy = |alone: &[&str], stopped: &[&str], nodes| {
            let mut sample = zookeeper_ensemble(3);
            for name in alone {
                sample.srvr_mut(name).mode = "standalone".into();
                sample.srvr_mut(name).nodes = Some(nodes);
            }
            for name in stopped {
                sample = sample.stop_member(name);
            }
            match sample.run_check(&CHECK) {
                Outcome::Judged { problems, .. } => problems[0].remedy,
                other => unreachable!("a problem, not {other:?}"),
            }
        };
        let usual = CHECK.remedy(BackendKind::Zookeeper);
        assert_eq!(remedy(&["n3"], &[], 10), Some(usual), "n1 leads");
        assert_eq!(remedy(&["n3"], &[], 11), Some(KEEP_ALL_DATA), "n1 has less data");
        assert_eq!(remedy(&["n1", "n2", "n3"], &[], 10), Some(KEEP_ALL_DATA));
        assert_eq!(remedy(&["n3"], &["n1"], 10), Some(KEEP_ALL_DATA), "no leader");
    }

    #[test]
    fn a_standalone_server_is_a_problem_only_in_an_ensemble() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.srvr_mut("n3").mode = "standalone".into();
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let mut one = zookeeper_ensemble(1);
        one.srvr_mut("n1").mode = "standalone".into();
        assert_problems(&CHECK, &one, &[]);
    }
}
