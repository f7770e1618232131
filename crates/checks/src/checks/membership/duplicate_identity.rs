use crate::checks::consul_pools::NEW_NODE_ID;
use crate::facts::{
    CommonFacts, ConsulFacts, EtcdFacts, EtcdMember, GossipServer, ProcessComparison, Reason,
    compare_processes,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally};
use crate::policy::Policy;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const CHECK: Check = Check {
    slug: "duplicate-identity",
    family: Family::Membership,
    question: "Is every member a single process?",
    why: "A copied data directory or a cloned machine gives two processes the same identity. Both vote as \
          the same member, so a majority may count one member twice, and acknowledged writes can be lost.",
    runbook: Some("replace-member"),
    thresholds: &[],
    sources: &[
        "Consul /v1/agent/members: tag id",
        "our own: process_start_time_seconds in /metrics, cmdline in /debug/vars and raftIndex in Status, read from \
         each address",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Stop the copy now and keep its data directory. Then, while a quorum serves, remove the member and add it \
                     again with an empty data directory. Do not keep its log: either process may have confirmed \
                     entries.",
            ),
        },
        Rule::Consul { judge: judge_consul, remedy: NEW_NODE_ID },
    ],
};

/// Where no other member has the data.
const ONLY_MEMBER: Fix = Fix::changing_members(
    "Stop both processes and keep both data directories: no other member has their data. `quorate inspect \
                           --survivors DIR DIR` compares them. Start the member again on the one that has what you need; what \
                           was written to the other one since the copy is only there.",
);

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let mut by_identity: BTreeMap<(&str, &str), Vec<&EtcdMember>> = BTreeMap::new();
    for native in &etcd.members {
        if let Some(status) = native.status.known() {
            by_identity.entry((&status.cluster_id, &status.member_id)).or_default().push(native);
        }
    }
    if by_identity.is_empty() {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Critical);
    }
    let is_shared = |native: &EtcdMember| common.is_shared_endpoint(&native.endpoint);
    let mut tally = Tally::new();
    for ((_, id), processes) in &by_identity {
        let Some((first, others)) = processes.split_first() else { continue };
        for other in others {
            match compare_processes(first, other, &common.endpoints) {
                ProcessComparison::Two(how) => {
                    let problem = duplicate_member(id, first, other, how);
                    let is_only_member = common.voters().count() < 2;
                    tally.add_problem(if is_only_member {
                        problem.with_remedy(ONLY_MEMBER)
                    } else {
                        problem
                    });
                }
                ProcessComparison::One => {}
                // Its pages came from other members, and the servers behind it cannot be asked one by one.
                ProcessComparison::Unknown if is_shared(first) || is_shared(other) => {}
                ProcessComparison::Unknown => {
                    let missing = format!(
                        "whether {} and {} are the same process: the start time could not be read from both",
                        first.endpoint, other.endpoint
                    );
                    tally.add_gap_on(first.label(), missing, Severity::Critical);
                }
            }
        }
    }
    tally.add_evidence("members", by_identity.len());
    tally.into_outcome()
}

fn duplicate_member(id: &str, a: &EtcdMember, b: &EtcdMember, how: String) -> Problem {
    let message = "two processes run as member {id}: at {a} and at {b} ({how})";
    let problem = Problem::new(Severity::Critical, message)
        .with_value("id", id)
        .with_value("a", a.endpoint.as_str())
        .with_value("b", b.endpoint.as_str())
        .with_value("how", how)
        .with_prohibitions([Prohibition::MemberChange]);
    problem.on_member(a.label())
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let pools: Vec<&Vec<GossipServer>> =
        consul.responding_members(facts).filter_map(|(_, native)| native.gossip.known()).collect();
    if pools.is_empty() {
        return Outcome::unknown(
            Reason::nobody_to_ask("no server reported its gossip members"),
            Severity::Critical,
        );
    }
    let mut places: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for server in pools.into_iter().flatten() {
        if server.status != "left" && !server.id.is_empty() {
            places.entry(&server.id).or_default().insert(format!("{} at {}", server.name, server.address));
        }
    }
    let mut tally = Tally::new();
    tally.add_evidence("servers", places.len());
    for (id, servers) in places.into_iter().filter(|(_, servers)| servers.len() > 1) {
        let message = "several servers use the node id {id}: {servers}. A data directory or a machine image was \
                    copied";
        let problem = Problem::new(Severity::Critical, message)
            .with_value("id", id)
            .with_value("servers", servers.into_iter().collect::<Vec<_>>())
            .with_prohibitions([Prohibition::MemberChange]);
        tally.add_problem(problem);
    }
    find_shared_names(consul, facts).for_each(|problem| tally.add_problem(problem));
    tally.into_outcome()
}

/// The pools refuse to merge then, and the log need not say why. So only servers that answer themselves show it.
fn find_shared_names<'a>(
    consul: &'a ConsulFacts,
    facts: &'a CommonFacts,
) -> impl Iterator<Item = Problem> + 'a {
    let mut by_name: BTreeMap<&str, BTreeMap<&str, &str>> = BTreeMap::new();
    for (member, _) in consul.responding_members(facts).filter(|(member, _)| !member.name.is_empty()) {
        let endpoint = member.endpoint.as_deref().unwrap_or(&member.id);
        by_name.entry(&member.name).or_default().insert(&member.id, endpoint);
    }
    by_name.into_iter().filter(|(_, servers)| servers.len() > 1).map(|(name, servers)| {
        Problem::new(Severity::Critical, "several servers use the node name {name}: {servers}")
            .with_value("name", name)
            .with_value("servers", servers.into_values().map(str::to_owned).collect::<Vec<_>>())
            .with_prohibitions([Prohibition::MemberChange])
            .with_remedy(Fix::changing_members("Give the server whose `node_name` has changed its own name again, and restart it. Keep its data."))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster};
    use crate::facts::Observed;

    /// n2 is reached at a second address.
    fn with_second_address(change: impl FnOnce(&mut EtcdMember)) -> TestFacts {
        let mut facts = etcd_cluster(3);
        let mut other = facts.etcd_member_mut("n2").clone();
        other.endpoint = "https://alias:2379".into();
        change(&mut other);
        facts.etcd_facts_mut().members.push(other);
        facts
    }

    #[test]
    fn one_member_at_two_addresses_is_one_process() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_second_address(|_| {}), &[]);
        let moved_on = with_second_address(|m| {
            if let Observed::Known(status) = &mut m.status {
                status.revision += 10;
                status.raft_term += 1;
            }
        });
        assert_problems(&CHECK, &moved_on, &[]);
    }

    #[test]
    fn two_processes_differ_in_start_or_arguments() {
        let later = with_second_address(|m| {
            if let Observed::Known(metrics) = &mut m.metrics {
                metrics.process_start_seconds = metrics.process_start_seconds.map(|s| s + 60.0);
            }
        });
        assert_problems(&CHECK, &later, &[Severity::Critical]);
        let moved = with_second_address(|m| {
            if let Observed::Known(vars) = &mut m.vars {
                vars.cmdline.push("--data-dir=/copy".into());
            }
        });
        assert_problems(&CHECK, &moved, &[Severity::Critical]);
    }

    #[test]
    fn the_only_data_are_not_removed() {
        let mut facts = etcd_cluster(1);
        let mut copy = facts.etcd_member_mut("n1").clone();
        copy.endpoint = "https://copy:2379".into();
        if let Observed::Known(vars) = &mut copy.vars {
            vars.cmdline.push("--data-dir=/copy".into());
        }
        facts.etcd_facts_mut().members.push(copy);
        let Outcome::Judged { problems, .. } = facts.run_check(&CHECK) else { unreachable!("a problem") };
        assert_eq!(problems[0].remedy, Some(ONLY_MEMBER));
    }

    #[test]
    fn undecided_without_start_time() {
        let blind = with_second_address(|m| {
            m.metrics = Observed::unknown("HTTP status 404");
            m.vars = Observed::unknown("HTTP status 404");
        });
        assert_unknown(&CHECK, &blind, Severity::Critical);
        // Servers on several machines may have the same arguments.
        let alike = with_second_address(|m| m.metrics = Observed::unknown("HTTP status 404"));
        assert_unknown(&CHECK, &alike, Severity::Critical);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn a_shared_node_name_is_reported() {
        let mut renamed = consul_cluster(3);
        renamed.0.common.members[1].name = "n1".into();
        assert_problems(&CHECK, &renamed, &[Severity::Critical]);
    }

    #[test]
    fn a_shared_node_id_is_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let copied = consul_cluster(3).with_gossip(|pool| {
            let mut server = pool[0].clone();
            (server.name, server.address) = ("n9".into(), "10.0.0.9:8300".into());
            pool.push(server);
        });
        assert_problems(&CHECK, &copied, &[Severity::Critical]);
    }
}
