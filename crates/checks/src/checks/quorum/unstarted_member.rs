use crate::address::Address;
use crate::facts::{CommonFacts, Member, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use crate::profile::JoinMethod;
use crate::quorum;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "unstarted-member",
    family: Family::Quorum,
    question: "Has every listed member been started?",
    why: "A voter that was added but never started already counts in the quorum: more voters must agree, and \
          this one cannot.",
    runbook: Some("replace-member"),
    thresholds: &[],
    sources: &[
        "ZooKeeper: a listed server that has never answered",
        "Consul /v1/operator/raft/configuration: a peer that serf does not know is \"(unknown)\"",
        "https://etcd.io/docs/v3.6/op-guide/runtime-configuration/#add-a-new-member",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Start it with --initial-cluster-state=existing and the peer URL that it was added with. Or \
                   remove it while a quorum serves: `quorate member remove`.",
            ),
            zookeeper: Fix::changing_members(
                "Start the server with its own myid and the same server.N lines as the others. Or \
                        remove its line from every zoo.cfg while a quorum serves.",
            ),
            consul: Fix::changing_members(
                "Start the server with its own data directory. Or remove it while a quorum serves: `consul \
                     operator raft remove-peer -id=ID`.",
            ),
            vault: Fix::changing_members(
                "Start the server with its own data directory, and unseal it. Or remove it while a quorum serves: \
                    `quorate member remove`.",
            ),
        },
    }],
};

/// etcd reads its `--initial-cluster` flags only while it has no data.
pub(super) const LEAVE_OTHER_CLUSTER: Fix = Fix::changing_members(
    "If that machine now serves another cluster on purpose, as after a recovery, leave it \
    alone, and take it off this list with `quorate member remove`. Otherwise stop its server, and rename its data directory: \
    the id of that cluster is in it. Then start it with an empty data directory and --initial-cluster-state=existing. If it \
    has served in this cluster before, `quorate member replace` must come first.",
);

/// A member counts as started only once a leader has stored its name.
const FORM_CLUSTER: Fix = Fix::changing_members(
    "The cluster has never had a leader, and has no data. Start all members with the same --initial-cluster. \
    If they run, open the peer port between them: `quorate inspect LOGFILE` shows which connection fails.",
);

const CORRECT_URLS_FIRST: Fix =
    Fix::new("It cannot join while the other members are listed at loopback: see peer-urls.")
        .referring_to("peer-urls");

const START_ADDED_MEMBER: Fix = Fix::changing_members(
    "Start it with an empty data directory, a --name=NAME that no other member has, --initial-advertise-peer-urls={peer}, \
    --initial-cluster-state=existing and --initial-cluster={initial_cluster}. Or remove it while a quorum serves: `quorate member \
    remove`. Next time, add a member as a learner: that does not change the quorum.",
);

/// Whether the quorum is lost only because voters were added that never started.
pub(super) fn explains_loss(facts: &CommonFacts) -> bool {
    let runs = |voter: &Member| voter.reachable || voter.leader.known().is_some();
    facts.voters().any(|voter| voter.started)
        && facts.voters().any(|voter| !voter.started)
        && facts.voters().all(|voter| !voter.started || runs(voter))
}

/// Whether all members that have started are listed at loopback, and only those.
pub(super) fn cannot_find_others(facts: &CommonFacts) -> bool {
    let is_loopback = |url: &String| Address::parse(url, false, 2380).is_ok_and(|peer| peer.is_loopback());
    facts.voters().all(|voter| voter.started == voter.peer_urls.iter().all(is_loopback))
}

pub(super) fn has_never_formed(facts: &CommonFacts) -> bool {
    facts.unconfirmed_membership_reason().is_none() && facts.voters().all(|voter| !voter.started)
}

fn list_initial_cluster(facts: &CommonFacts) -> String {
    let pairs = facts.members.iter().flat_map(|member| {
        let name = if member.name.is_empty() { "NAME" } else { &member.name };
        member.peer_urls.iter().map(move |url| format!("{name}={url}"))
    });
    pairs.collect::<Vec<_>>().join(",")
}

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Critical);
    }
    if facts.members.is_empty() {
        let why = facts.membership.reason_or("the member list is empty");
        return Outcome::unknown(Reason::about("the members", why), Severity::Critical);
    }
    let voters = facts.voters().count();
    let started = facts.voters().filter(|m| m.started).count();
    let needed = quorum::majority_size(voters);
    let mut tally = Tally::new();
    tally.judge_each(facts.members.iter().filter(|m| !m.started), |member, tally| {
        let problem = unstarted_problem(member, voters, started, needed);
        tally.add_problem(match problem.remedy {
            None if facts.backend.profile().members.joining == JoinMethod::AsLearner && started == 0 => {
                problem.with_remedy(FORM_CLUSTER)
            }
            None if facts.backend.profile().members.joining == JoinMethod::AsLearner
                && cannot_find_others(facts) =>
            {
                problem.with_remedy(CORRECT_URLS_FIRST)
            }
            None if facts.backend.profile().members.joining == JoinMethod::AsLearner => problem
                .with_value("initial_cluster", list_initial_cluster(facts))
                .with_remedy(START_ADDED_MEMBER),
            _ => problem,
        });
    });
    tally.add_evidence("members", facts.members.len());
    tally.into_outcome()
}

fn unstarted_problem(member: &Member, voters: usize, started: usize, needed: usize) -> Problem {
    let peer = member.peer_urls.first().cloned().unwrap_or_else(|| "an unknown peer URL".into());
    if let Some(other) = &member.other_cluster_id {
        let message = "the server at {peer} runs, but with another cluster id, {other_cluster_id}: it was started with \
      --initial-cluster-state=new, or with old data";
        let severity = if member.voter && started < needed { Severity::Critical } else { Severity::Warning };
        let problem = Problem::new(severity, message)
            .with_value("peer", peer)
            .with_value("other_cluster_id", other.clone());
        return problem.with_remedy(LEAVE_OTHER_CLUSTER);
    }
    let (severity, message) = match member.voter {
        true if started < needed => (
            Severity::Critical,
            "the voter at {peer} has never started: {needed} of {voters} voters are needed, but only \
             {started} ever started",
        ),
        true => (
            Severity::Warning,
            "the voter at {peer} has never started, but counts in the quorum: {needed} of {voters} voters \
             are needed, and {started} have ever started",
        ),
        false => (Severity::Warning, "the learner at {peer} has never started"),
    };
    Problem::new(severity, message)
        .with_value("peer", peer)
        .with_value("started", started)
        .with_value("voters", voters)
        .with_value("needed", needed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};

    fn cluster_with_unstarted(n: usize, unstarted: &[&str]) -> TestFacts {
        let mut facts = etcd_cluster(n);
        for name in unstarted {
            facts.member_mut(name).started = false;
        }
        facts
    }

    #[test]
    fn a_cluster_that_never_formed_has_no_added_voter() {
        assert!(explains_loss(&cluster_with_unstarted(2, &["n2"]).0.common));
        assert!(!explains_loss(&cluster_with_unstarted(2, &["n1", "n2"]).0.common));
    }

    #[test]
    fn an_unstarted_voter_counts_in_the_quorum() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &cluster_with_unstarted(4, &["n4"]), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_unstarted(2, &["n2"]), &[Severity::Critical]);
        assert_problems(
            &CHECK,
            &cluster_with_unstarted(4, &["n3", "n4"]),
            &[Severity::Critical, Severity::Critical],
        );
    }

    #[test]
    fn a_learner_that_never_started_does_not_count() {
        let mut facts = cluster_with_unstarted(2, &["n2"]);
        facts.member_mut("n2").voter = false;
        assert_problems(&CHECK, &facts, &[Severity::Warning]);
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Critical);
    }
}
