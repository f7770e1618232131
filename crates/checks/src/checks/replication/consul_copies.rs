//! The rule of `data-divergence` for Consul.

use super::copies::KEEP_COPIES;
use crate::checks::NEEDS_DEEP;
use crate::facts::{CommonFacts, ConsulFacts, ConsulKeyCopy, Member, Reason};
use crate::finding::{Fix, Outcome, Problem, Severity, each_member};
use crate::policy::Policy;
use crate::quorum::have_quorum;

pub(super) const COMPARE_CONSUL_COPIES: Fix = Fix::changing_members(
    "Save all copies (`quorate snapshot save TARGET DIR --all-members`), and compare them (`quorate snapshot diff FILE FILE`). \
     Then replace the server with the wrong values, as the runbook shows. A snapshot from that server has them too.",
);

pub(super) fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if consul.members.iter().all(|native| native.keys.is_none()) {
        return Outcome::NotApplicable(NEEDS_DEEP.into());
    }
    if facts.members.len() == 1 {
        return Outcome::NothingToCheck("there is only one server: nothing to compare".into());
    }
    let copies = consul
        .responding_members(facts)
        .filter_map(|(member, native)| Some((member, native.keys.as_ref()?.known()?)));
    let copies: Vec<(&Member, &ConsulKeyCopy)> = copies.collect();
    let is_of_majority = |member: &Member| {
        consul.list_same_copies(member, facts).is_some_and(|same| have_quorum(facts, same.into_iter()))
    };
    let has_majority = facts.members.iter().any(is_of_majority);
    // A token for checks needs no right to read keys, and a large store takes long: neither fails a run.
    let mut tally =
        each_member(consul.responding_members(facts), Severity::Info, |(member, native), tally| {
            let keys = native.keys.clone().unwrap_or_default();
            let Some(copy) = tally.need("its keys", &keys, Severity::Info) else { return };
            if let Some(why) = &copy.unread {
                tally.add_gap(Reason::about("all its keys", why), Severity::Info);
            }
            let differing = copies.iter().filter_map(|(other, _)| {
                let count = *copy.differences.get(&other.id).filter(|count| **count > 0)?;
                Some((other.label(), count))
            });
            let (others, counts): (Vec<String>, Vec<u64>) = differing.unzip();
            if let Some(count) = counts.into_iter().max().filter(|_| !is_of_majority(member)) {
                let message = match has_majority {
                    true => "{count} of its keys are not the same as on the majority ({others})",
                    false => "{count} of its keys are not the same as on {others}, and no majority agrees",
                };
                let problem = Problem::new(Severity::Critical, message).with_value("count", count);
                let problem = problem.with_value("others", others);
                // Servers that start empty have another index, so they cannot be this majority.
                tally.add_problem(if has_majority {
                    problem
                } else {
                    problem.with_prohibitions(KEEP_COPIES)
                });
            }
        });
    if !copies.is_empty() && copies.iter().all(|(_, copy)| copy.keys == 0 && copy.unread.is_none()) {
        return Outcome::NothingToCheck("no server shows a key: nothing to compare".into());
    }
    if consul.responding_members(facts).count() < facts.voters().count() {
        let why =
            "not all of them answered. If their addresses are not known, give them all, separated by commas";
        tally.add_gap(Reason::about("whether all voters have the same keys", why), Severity::Info);
    }
    tally.add_evidence("members_compared", copies.len());
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::super::data_divergence::CHECK;
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster};
    use crate::facts::Observed;

    /// Servers with the same letter have the same keys. `?` is one that was not read.
    fn cluster(copies: &str) -> TestFacts {
        let mut sample = consul_cluster(copies.len());
        let ids: Vec<String> = sample.0.common.members.iter().map(|member| member.id.clone()).collect();
        for (native, own) in sample.consul_facts_mut().members.iter_mut().zip(copies.chars()) {
            let others = ids.iter().zip(copies.chars()).filter(|(_, other)| *other != '?');
            let differences = others.map(|(id, other)| (id.clone(), u64::from(other != own))).collect();
            let copy = ConsulKeyCopy { keys: 5, unread: None, differences };
            native.keys = Some(Observed::from_option((own != '?').then_some(copy), "too large"));
        }
        sample
    }

    #[test]
    fn only_servers_outside_a_majority_are_named() {
        assert_problems(&CHECK, &cluster("aaa"), &[]);
        for (copies, named) in
            [("aba", vec!["n2"]), ("abc", vec!["n1", "n2", "n3"]), ("ab?", vec!["n1", "n2"])]
        {
            let Outcome::Judged { problems, .. } = cluster(copies).run_check(&CHECK) else {
                unreachable!("{copies}")
            };
            assert_eq!(
                problems.iter().filter_map(|problem| problem.member.as_deref()).collect::<Vec<_>>(),
                named
            );
        }
    }

    #[test]
    fn keys_that_were_not_read_are_unknown() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        for copies in ["aa?", "a??", "???"] {
            assert_unknown(&CHECK, &cluster(copies), Severity::Info);
        }
    }
}
