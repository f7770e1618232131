//! The choice of a member, on the sample facts of the checks.

use crate::checks::testing::etcd_cluster;
use crate::facts::{EtcdStatus, Facts, Observed};
use crate::snapshot::save::{ChooseError, MemberChoice, choose_member};

/// Applied indices by member, changed before choosing.
fn choose_with_indices(applied: [u64; 3], leader: &str, change: impl FnOnce(&mut Facts)) -> MemberChoice {
    let mut facts = etcd_cluster(3).0;
    let etcd = facts.native.etcd_mut().expect("etcd");
    for (member, index) in etcd.members.iter_mut().zip(applied) {
        let leader = leader.to_owned();
        member.status = member.status.map(|status| EtcdStatus {
            raft_applied: index,
            leader: Some(leader).filter(|l| !l.is_empty()),
            ..status.clone()
        });
    }
    change(&mut facts);
    choose_member(&facts, None).expect("a member answers")
}

#[test]
fn a_fresh_follower_before_the_leader() {
    assert_eq!(choose_with_indices([1000, 990, 995], "1", |_| {}).member.id, "2");
    assert_eq!(choose_with_indices([1000, 500, 400], "1", |_| {}).member.id, "1", "the others are behind");
}

#[test]
fn without_a_quorum_every_entry_counts() {
    let stuck = |facts: &mut Facts| {
        facts.common.members.iter_mut().for_each(|member| {
            member.leader = Observed::Known(None);
            member.quorum_read = Observed::unknown("a test");
        });
    };
    assert_eq!(choose_with_indices([1000, 1001, 999], "", stuck).member.id, "2");
}

#[test]
fn a_named_member_must_answer() {
    let facts = etcd_cluster(3).0;
    assert_eq!(choose_member(&facts, Some("n3")).expect("is there").member.id, "3");
    let error = choose_member(&facts, Some("n9")).expect_err("n9 is no member");
    assert!(matches!(error, ChooseError::NotThere { there, .. } if there.len() == 3));
}
