//! Findings that forbid a change of members. The checks declare them as prohibitions.

use crate::advice::{Advice, advice};
use crate::checks::{ProhibitingProblem, Prohibitions};
use crate::facts::{CommonFacts, Facts};
use crate::finding::Prohibition;
use crate::membership::{ChangeVerdict, MembershipChange};
use crate::policy::Policy;

/// A finding that forbids a change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForbiddingFinding {
    /// The reason, as a lower-case phrase.
    pub why: String,
    pub instead: Advice,
}

impl From<ForbiddingFinding> for ChangeVerdict {
    fn from(finding: ForbiddingFinding) -> ChangeVerdict {
        ChangeVerdict::Refused { why: finding.why, instead: finding.instead }
    }
}

/// The first finding that forbids one of these changes, which are made one after the other.
pub fn find_forbidding_finding(
    facts: &Facts,
    policy: &Policy,
    changes: &[MembershipChange],
) -> Option<ForbiddingFinding> {
    let prohibitions = Prohibitions::find(facts, policy);
    Some(describe(prohibitions.problems.iter().find(|found| forbids(found, &facts.common, changes))?, facts))
}

/// The first finding with which no command stops or blocks a member that serves. A restart gets the same from `before-restart`.
pub fn find_stop_obstacle(facts: &Facts, policy: &Policy) -> Option<ForbiddingFinding> {
    Some(describe(Prohibitions::find(facts, policy).against_any_stop().next()?, facts))
}

fn describe(ProhibitingProblem { check, problem }: &ProhibitingProblem, facts: &Facts) -> ForbiddingFinding {
    let member = problem.member.as_ref().map(|member| format!("{member}: ")).unwrap_or_default();
    let runbook = check.runbook_page(facts.common.backend);
    let runbook = runbook.map(|page| advice!("Runbook: `quorate runbook show {name}`.", name = page.name));
    ForbiddingFinding {
        why: format!(
            "the check {} forbids this change: {member}{}",
            check.slug,
            problem.sentence().trim_end_matches('.')
        ),
        instead: problem
            .remedy
            .map(|fix| fix.to_advice(&problem.values))
            .unwrap_or_default()
            .and(runbook.unwrap_or_default()),
    }
}

fn forbids(found: &ProhibitingProblem, facts: &CommonFacts, changes: &[MembershipChange]) -> bool {
    let is_removed = |id: &String| changes.contains(&MembershipChange::Remove { id: id.clone() });
    found.problem.prohibitions.iter().any(|prohibition| match prohibition {
        Prohibition::Restart | Prohibition::Start | Prohibition::AnyStop => false,
        // Another leader may be the first step of the repair.
        Prohibition::MemberChange => {
            changes.iter().any(|change| !matches!(change, MembershipChange::MoveLeader { .. }))
        }
        Prohibition::Removal(id) => is_removed(id),
        // It is the cure, also while other members still have wrong URLs.
        Prohibition::NewConnections
            if found.check.slug == "peer-urls" && matches!(changes, [MembershipChange::Update { .. }]) =>
        {
            false
        }
        // The removal of a member that is down starts no election, and needs no new connection.
        Prohibition::NewConnections if changes.iter().all(|change| removes_silent_member(facts, change)) => {
            false
        }
        Prohibition::NewConnections => {
            facts.members.iter().any(|member| found.cuts_off(member) && !is_removed(&member.id))
        }
    })
}

fn removes_silent_member(facts: &CommonFacts, change: &MembershipChange) -> bool {
    matches!(change, MembershipChange::Remove { id } if facts.find_member(id).is_some_and(|member| !member.reachable))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, certificate, consul_cluster, etcd_cluster, zookeeper_ensemble};
    use crate::facts::{Certificate, ListenerKind, MembershipView, Observed, TroubleKind};

    fn add() -> MembershipChange {
        MembershipChange::Add { name: Some("n9".into()), peer_urls: Vec::new(), learner: true }
    }

    fn remove(id: &str) -> MembershipChange {
        MembershipChange::Remove { id: id.into() }
    }

    /// The check that forbids these changes.
    fn forbidden_by(sample: &TestFacts, changes: &[MembershipChange]) -> Option<String> {
        let finding = find_forbidding_finding(&sample.0, &Policy::default(), changes)?;
        finding.why.split(' ').nth(2).map(str::to_owned)
    }

    #[test]
    fn lists_that_differ_forbid_every_change_of_members() {
        for mut sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
            assert_eq!(forbidden_by(&sample, &[remove("3"), add()]), None);
            sample.0.common.views[1].members.remove("3");
            for change in [add(), remove("3"), MembershipChange::Promote { id: "3".into() }] {
                assert_eq!(forbidden_by(&sample, &[change]).as_deref(), Some("membership-drift"));
            }
            assert_eq!(forbidden_by(&sample, &[MembershipChange::MoveLeader { id: "3".into() }]), None);
        }
    }

    #[test]
    fn a_member_that_raft_does_not_count_is_not_removed() {
        let mut sample = etcd_cluster(4).stop_member("n4");
        let members = ["1", "2", "3"].map(|id| (id.to_owned(), Default::default())).into();
        sample.0.common.views.push(MembershipView { source: "1".into(), interface: "raft".into(), members });
        assert_eq!(forbidden_by(&sample, &[remove("4")]).as_deref(), Some("membership-drift"));
    }

    #[test]
    fn a_learner_that_catches_up_may_be_promoted() {
        let mut sample = etcd_cluster(3);
        sample.member_mut("n3").voter = false;
        for view in &mut sample.0.common.views {
            view.members.get_mut("3").expect("n3 is listed").voter = false;
        }
        sample.0.common.views[2].members.remove("2");
        assert_eq!(forbidden_by(&sample, &[MembershipChange::Promote { id: "3".into() }]), None);
    }

    #[test]
    fn a_member_with_an_expired_certificate_may_only_be_replaced() {
        for mut sample in [etcd_cluster(5), zookeeper_ensemble(5), consul_cluster(5)] {
            let leaf = Certificate {
                not_after: "2026-06-01T00:00:00Z".parse().expect("a time"),
                ..certificate("n2")
            };
            let peer = sample.member_mut("n2").listeners.iter_mut().find(|l| l.kind == ListenerKind::Peer);
            peer.expect("a peer listener").chain = Observed::Known(vec![leaf]);
            for change in [add(), remove("1"), MembershipChange::MoveLeader { id: "2".into() }] {
                assert_eq!(forbidden_by(&sample, &[change]).as_deref(), Some("certificate-expiry"));
            }
            assert_eq!(forbidden_by(&sample, &[remove("2"), add()]), None);
            assert_eq!(forbidden_by(&sample.stop_member("n5"), &[remove("5")]), None);
        }
    }

    #[test]
    fn a_voter_that_may_run_is_not_removed() {
        let mut cut_off = etcd_cluster(5);
        cut_off.member_mut("n3").leader = Observed::Known(None);
        assert_eq!(forbidden_by(&cut_off, &[remove("3")]).as_deref(), Some("quorum-margin"));
        assert_eq!(forbidden_by(&cut_off, &[remove("4")]), None);
        let outside_gossip = |kind| {
            let sample = consul_cluster(3).with_gossip(|pool| pool.retain(|server| server.name != "n3"));
            forbidden_by(&sample.make_unreachable("n3", kind), &[remove("3")])
        };
        assert_eq!(outside_gossip(TroubleKind::AddressUnknown).as_deref(), Some("gossip-membership"));
        assert_eq!(outside_gossip(TroubleKind::ConnectTimeout), None, "its machine is gone");
    }

    #[test]
    fn no_member_is_given_up_while_the_data_differs() {
        let mut sample = etcd_cluster(3);
        sample.status_mut("n3").revision += 20;
        sample.etcd_member_mut("n3").status_again = sample.etcd_member_mut("n3").status.clone();
        assert_eq!(forbidden_by(&sample, &[remove("3"), add()]).as_deref(), Some("revision-divergence"));
    }
}
