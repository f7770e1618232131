use super::consul_copies::{COMPARE_CONSUL_COPIES, judge_consul};
use super::copies::{COMPARE_ETCD_COPIES, KEEP_COPIES, describe_copy, join_copies};
use crate::checks::NEEDS_DEEP;
use crate::checks::zookeeper_helpers::{each_server_with_metrics, need_metric};
use crate::facts::{
    CommonFacts, DIGEST_MISMATCHES, EtcdFacts, HashComparison, MemberHash, Observed, Reason, ReasonKind,
    ZookeeperFacts, ZookeeperMember, ZookeeperSrvr,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "data-divergence",
    family: Family::Replication,
    question: "Do all members hold the same data?",
    why: "Replication compares logs, not data: a member whose database was damaged or replaced keeps \
          returning its own version of the keys.",
    runbook: Some("data-divergence"),
    thresholds: &[],
    sources: &[
        "ZooKeeper mntr: digest_mismatches_count",
        "Consul: /v1/kv/?keys&stale and /v1/txn?stale of each server",
        "https://etcd.io/docs/v3.6/op-guide/data_corruption/",
        "etcd server/etcdserver/corrupt.go: hashes can be compared only at the same revision and compaction \
         revision",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: COMPARE_ETCD_COPIES },
        Rule::Consul { judge: judge_consul, remedy: COMPARE_CONSUL_COPIES },
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Copy the data directories of this server and of the leader, and compare their nodes: the majority \
                     may be wrong. Only if the leader has all that you need, start this server with a data directory \
                     that contains only its myid, while the others serve: see the runbook.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let comparison = match &etcd.hashes {
        Observed::Known(comparison) => comparison,
        Observed::Unknown(why) if why.is(ReasonKind::NeedsDeep) => {
            return Outcome::NotApplicable(NEEDS_DEEP.into());
        }
        Observed::Unknown(why) => {
            return Outcome::unknown(Reason::about("the members' hashes", why), Severity::Critical);
        }
    };
    if facts.voters().count() == 1 {
        return Outcome::NothingToCheck("there is only one voter: nothing to compare".into());
    }
    compare_hashes(comparison, etcd, facts)
}

fn compare_hashes(comparison: &HashComparison, etcd: &EtcdFacts, facts: &CommonFacts) -> Outcome {
    let mut tally = Tally::new();
    let mut known: Vec<(String, MemberHash)> = Vec::new();
    let mut unread = false;
    tally.judge_each(facts.voters().filter(|m| m.reachable), |voter, tally| {
        let hash = comparison.members.get(&voter.id);
        let hash = hash.cloned().unwrap_or_else(|| Observed::unknown("it answered too late"));
        unread |= tally.need("its hash", &hash, Severity::Critical).is_none();
    });
    for (id, hash) in &comparison.members {
        known.extend(hash.known().map(|hash| (member_label(facts, id), *hash)));
    }
    let mut groups: BTreeMap<i64, Vec<(&str, u32)>> = BTreeMap::new();
    for (label, hash) in &known {
        groups.entry(hash.compact_revision).or_default().push((label, hash.hash));
    }
    if groups.len() > 1 {
        let revisions: Vec<String> =
            known.iter().map(|(l, h)| format!("{l} {}", h.compact_revision)).collect();
        let missing = format!(
            "whether all members hold the same data: they were at different compaction revisions when their \
             hashes were read ({})",
            revisions.join(", ")
        );
        tally.add_gap(missing, Severity::Critical);
    } else if known.len() < 2 && !unread {
        let missing = "whether all members hold the same data: fewer than two members returned a hash";
        tally.add_gap(missing, Severity::Critical);
    }
    for group in groups.values() {
        let Some(problem) = difference_problem(group, comparison.revision, facts.voters().count()) else {
            continue;
        };
        let copies = etcd.members_with_status(facts).map(|(_, native, status)| describe_copy(native, status));
        tally.add_problem(problem.with_value("copies", join_copies(copies)));
    }
    tally.add_evidence("revision", comparison.revision);
    tally.add_evidence("members_compared", known.len());
    tally.into_outcome()
}

/// It is about the members that differ from a majority of all voters. That does not show which side is right.
fn difference_problem(group: &[(&str, u32)], revision: u64, voters: usize) -> Option<Problem> {
    let mut holders: BTreeMap<u32, Vec<&str>> = BTreeMap::new();
    for (label, hash) in group {
        holders.entry(*hash).or_default().push(label);
    }
    if holders.len() < 2 {
        return None;
    }
    let claims: Vec<String> =
        holders.iter().map(|(hash, who)| format!("{} {hash:08x}", who.join(" and "))).collect();
    let most_common = holders
        .iter()
        .find(|(_, who)| who.len() >= crate::quorum::majority_size(voters))
        .map(|(hash, _)| *hash);
    let message = match most_common {
        Some(_) => "holds different data than the majority at revision {revision} ({claims}). {copies}",
        None => {
            "the members hold different data at revision {revision} ({claims}), and no majority agrees. {copies}"
        }
    };
    let problem = Problem::new(Severity::Critical, message)
        .with_value("revision", revision)
        .with_value("claims", claims)
        .with_prohibitions(KEEP_COPIES);
    let Some(common) = most_common else { return Some(problem) };
    let others: Vec<&str> =
        group.iter().filter(|(_, hash)| *hash != common).map(|(label, _)| *label).collect();
    Some(problem.on_member(others.join(", ")))
}

fn member_label(facts: &CommonFacts, id: &str) -> String {
    facts.find_member(id).map_or_else(|| id.to_owned(), crate::facts::Member::label)
}

/// After every transaction a server compares a digest of its tree with the leader's (3.6 and later).
fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    let others_agree = leader_and_majority_agree(zookeeper);
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        let what = "whether its data differs from the leader's";
        let count = need_metric(member, DIGEST_MISMATCHES, what, Severity::Warning, tally);
        let Some(count) = count.filter(|count| *count > 0.0) else { return };
        let problem = if has_right_data_again(member, zookeeper) {
            let message = "its data is the same again; digest mismatches since its start: {count}";
            Problem::new(Severity::Info, message).with_remedy(NO_REPAIR)
        } else {
            let problem = Problem::new(
                Severity::Critical,
                "its data differed from the leader's after {count} transactions. {copies}",
            );
            let copies = zookeeper.serving_members().map(|(server, srvr)| describe_tree(server, srvr));
            let problem = problem
                .with_value("copies", join_copies(copies))
                .with_prohibitions([Prohibition::MemberChange]);
            if others_agree && leader_has_as_many_nodes(member, zookeeper) {
                problem
            } else {
                problem.with_remedy(KEEP_ALL_COPIES)
            }
        };
        tally.add_problem(problem.with_value("count", count as u64));
    })
}

fn describe_tree(server: &ZookeeperMember, srvr: &ZookeeperSrvr) -> String {
    let nodes = srvr.nodes.map(|nodes| format!("{nodes} nodes, ")).unwrap_or_default();
    format!("{} ({}): {nodes}zxid {:#x}", server.label(), srvr.mode, srvr.zxid)
}

/// Servers that started without their data agree with each other, and have fewer nodes.
fn leader_has_as_many_nodes(member: &ZookeeperMember, zookeeper: &ZookeeperFacts) -> bool {
    let own = member.srvr.known().and_then(|srvr| srvr.nodes);
    own.is_some() && zookeeper.serving_members().any(|(_, srvr)| srvr.mode == "leader" && srvr.nodes >= own)
}

/// A leader, and a server that is alone, compare their digests with their own: only followers can show that they are right.
fn has_right_data_again(member: &ZookeeperMember, zookeeper: &ZookeeperFacts) -> bool {
    match member.srvr.known().map(|srvr| srvr.mode.as_str()) {
        Some("follower" | "observer") => member.digest_matches_again,
        Some("leader") => {
            let followers = zookeeper.serving_members().filter(|(_, srvr)| srvr.mode == "follower");
            let mut followers = followers.map(|(follower, _)| follower).peekable();
            member.digest_matches_again && followers.peek().is_some() && followers.all(confirms_leader)
        }
        _ => false,
    }
}

/// Before the first transaction of an epoch, a follower has compared nothing with its leader.
fn confirms_leader(follower: &ZookeeperMember) -> bool {
    let has_compared = follower.zxid_before.known().is_some_and(|zxid| zxid & u64::from(u32::MAX) > 0);
    follower.digest_matches_again || has_compared && follower.metric(DIGEST_MISMATCHES) == Some(0.0)
}

const NO_REPAIR: Fix = Fix::new(
    "No repair is needed. This can happen when a server receives a snapshot during writes. Its log shows \
                         when it was: look for `First digest mismatch`.",
);

/// The leader itself may be wrong.
const KEEP_ALL_COPIES: Fix = Fix::changing_members(
    "Copy the data of all servers before you change anything, and start no server without its data. \
                               This server may have the right data: it has more nodes than the leader, or the leader or \
                               too many servers report differences too. Ask the owners of the data which copy is right.",
);

/// Whether a majority of the servers that serve, the leader among them, has seen no difference.
fn leader_and_majority_agree(zookeeper: &ZookeeperFacts) -> bool {
    let agrees = |member: &ZookeeperMember| {
        member.metric(DIGEST_MISMATCHES) == Some(0.0) || has_right_data_again(member, zookeeper)
    };
    let agreeing: Vec<&str> = zookeeper
        .serving_members()
        .filter(|(member, srvr)| srvr.mode != "standalone" && agrees(member))
        .map(|(_, srvr)| srvr.mode.as_str())
        .collect();
    let serving = zookeeper.serving_members().count();
    agreeing.contains(&"leader") && agreeing.len() >= crate::quorum::majority_size(serving)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, etcd_cluster, zookeeper_ensemble,
    };
    use crate::facts::BackendKind;

    fn cluster_with_hashes(hashes: &[Option<(u32, i64)>]) -> TestFacts {
        let mut facts = etcd_cluster(hashes.len());
        let members = hashes
            .iter()
            .enumerate()
            .map(|(at, hash)| {
                let hash = hash.map(|(hash, compact_revision)| MemberHash { hash, compact_revision });
                ((at + 1).to_string(), Observed::from_option(hash, "no answer"))
            })
            .collect();
        facts.etcd_facts_mut().hashes = Observed::Known(HashComparison { revision: 1000, members });
        facts
    }

    #[test]
    fn equal_hashes_at_one_compaction_revision() {
        assert_problems(&CHECK, &cluster_with_hashes(&[Some((7, 5)), Some((7, 5)), Some((7, 5))]), &[]);
        let outcome = cluster_with_hashes(&[Some((7, 5)), Some((8, 5)), Some((7, 5))]).run_check(&CHECK);
        let Outcome::Judged { problems, .. } = outcome else { unreachable!("{outcome:?}") };
        assert_eq!(problems.iter().map(|h| h.member.as_deref()).collect::<Vec<_>>(), [Some("n2")]);
    }

    #[test]
    fn without_a_majority_no_member_is_blamed() {
        let outcome = cluster_with_hashes(&[Some((7, 5)), Some((8, 5))]).run_check(&CHECK);
        let Outcome::Judged { problems, .. } = outcome else { unreachable!("{outcome:?}") };
        assert_eq!(problems.iter().map(|h| h.member.clone()).collect::<Vec<_>>(), [None]);
        assert_eq!(problems[0].severity, Severity::Critical);
    }

    #[test]
    fn hashes_that_cannot_be_compared_are_unknown() {
        assert_unknown(
            &CHECK,
            &cluster_with_hashes(&[Some((7, 5)), Some((9, 6)), Some((7, 5))]),
            Severity::Critical,
        );
        assert_unknown(&CHECK, &cluster_with_hashes(&[Some((7, 5)), None, Some((7, 5))]), Severity::Critical);
        assert_unknown(&CHECK, &cluster_with_hashes(&[Some((7, 5)), None, None]), Severity::Critical);
        let mut refused = etcd_cluster(3);
        refused.etcd_facts_mut().hashes = Observed::unknown(Reason::nobody_to_ask("no voter answered"));
        assert_unknown(&CHECK, &refused, Severity::Critical);
    }

    #[test]
    fn runs_only_with_deep() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert!(matches!(cluster_with_hashes(&[Some((7, 5))]).run_check(&CHECK), Outcome::NothingToCheck(_)));
    }

    #[test]
    fn a_zookeeper_digest_that_differs_is_critical_and_none_is_unknown() {
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_metrics_mut("n2").insert("digest_mismatches_count".into(), 2.0);
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        sample.zookeeper_metrics_mut("n2").remove("digest_mismatches_count");
        assert_unknown(&CHECK, &sample, Severity::Warning);
    }

    #[test]
    fn a_zookeeper_digest_that_matches_again_is_information() {
        let sample = |servers: usize, counted: &[(&str, bool)]| {
            let mut sample = zookeeper_ensemble(servers);
            for (name, matches_again) in counted {
                sample.zookeeper_metrics_mut(name).insert(DIGEST_MISMATCHES.into(), 1.0);
                sample.zookeeper_member_mut(name).digest_matches_again = *matches_again;
            }
            sample
        };
        assert_problems(&CHECK, &sample(3, &[("n2", true)]), &[Severity::Info]);
        assert_problems(&CHECK, &sample(3, &[("n1", true)]), &[Severity::Info]);
        // The leader n1 always matches itself.
        assert_problems(&CHECK, &sample(1, &[("n1", true)]), &[Severity::Critical]);
        let Outcome::Judged { problems, .. } = sample(3, &[("n1", true), ("n2", false)]).run_check(&CHECK)
        else {
            unreachable!("problems")
        };
        assert!(problems.iter().all(|problem| problem.remedy == Some(KEEP_ALL_COPIES)));
    }

    #[test]
    fn no_zookeeper_server_is_emptied_unless_the_leader_and_a_majority_agree() {
        let remedy = |servers: usize, different: &[&str]| {
            let mut sample = zookeeper_ensemble(servers);
            for name in different {
                sample.zookeeper_metrics_mut(name).insert(DIGEST_MISMATCHES.into(), 2.0);
            }
            let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("problems") };
            problems[0].remedy
        };
        assert_eq!(remedy(3, &["n2"]), Some(CHECK.remedy(BackendKind::Zookeeper)));
        assert_eq!(remedy(3, &["n2", "n3"]), Some(KEEP_ALL_COPIES));
        assert_eq!(remedy(3, &["n1"]), Some(KEEP_ALL_COPIES), "the leader");
        assert_eq!(remedy(1, &["n1"]), Some(KEEP_ALL_COPIES));
    }

    #[test]
    fn the_only_complete_copy_is_not_given_up() {
        let mut sample = cluster_with_hashes(&[Some((7, 5)), Some((7, 5)), Some((8, 5))]);
        sample.metrics_mut("n3").keys = Some(2500.0);
        let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("a problem") };
        let sentence = problems[0].sentence();
        assert!(
            sentence.contains("n1: 100 keys, 8 MiB, revision 1000") && sentence.contains("n3: 2500 keys"),
            "{sentence}"
        );
        assert!(
            problems[0].remedy.is_some_and(|remedy| remedy.text.starts_with("Keep the data of every member"))
        );

        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_metrics_mut("n3").insert(DIGEST_MISMATCHES.into(), 2.0);
        sample.srvr_mut("n3").nodes = Some(900_000);
        let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("a problem") };
        assert!(problems[0].sentence().contains("n3 (follower): 900000 nodes"), "{}", problems[0].sentence());
        assert_eq!(problems[0].remedy, Some(KEEP_ALL_COPIES));
    }
}
