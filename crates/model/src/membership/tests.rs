//! Every size, every kind of change, with as many dead as it bears.

use crate::checks::testing::{TestFacts, etcd_cluster};
use crate::facts::*;
use crate::membership::*;

fn add_member(learner: bool) -> MembershipChange {
    let peer_urls = vec!["https://10.0.0.99:2380".into()];
    MembershipChange::Add { name: Some("n99".into()), peer_urls, learner }
}

fn remove_member(id: &str) -> MembershipChange {
    MembershipChange::Remove { id: id.into() }
}

fn promote_member(id: &str) -> MembershipChange {
    MembershipChange::Promote { id: id.into() }
}

/// `n` voters of which the last `dead` are down.
fn with_dead_voters(n: usize, dead: usize) -> TestFacts {
    (n - dead + 1..=n).fold(etcd_cluster(n), |sample, at| sample.stop_member(&format!("n{at}")))
}

/// `n` voters, the last `dead` of them down, and a learner after them.
fn with_learner(n: usize, dead: usize) -> TestFacts {
    let mut sample = etcd_cluster(n + 1);
    let learner = format!("n{}", n + 1);
    sample.member_mut(&learner).voter = false;
    sample.member_mut(&learner).role = Role::Learner;
    (n - dead + 1..=n).fold(sample, |sample, at| sample.stop_member(&format!("n{at}")))
}

fn forecast_for(sample: &TestFacts, change: &MembershipChange) -> ChangeForecast {
    forecast_change(&sample.0.common, change)
}

#[track_caller]
fn expect_allowed(sample: &TestFacts, change: &MembershipChange) -> Vec<String> {
    match forecast_for(sample, change).verdict {
        ChangeVerdict::Allowed { notes } => notes,
        other => unreachable!("{change:?} must be allowed: {other:?}"),
    }
}

#[track_caller]
fn expect_refused(sample: &TestFacts, change: &MembershipChange) -> (String, String) {
    match forecast_for(sample, change).verdict {
        ChangeVerdict::Refused { why, instead } => (why, instead),
        other => unreachable!("{change:?} must be refused: {other:?}"),
    }
}

/// voters, dead; then whether a voter, a learner may be added, a live one removed, a dead one removed, a learner
/// promoted.
const ALLOWED_CHANGES: &[(usize, usize, bool, bool, bool, bool, bool)] = &[
    (1, 0, false, true, false, false, true),
    (2, 0, true, true, true, false, true),
    (2, 1, false, false, false, false, false),
    (3, 0, true, true, true, false, true),
    (3, 1, false, false, false, true, false),
    (3, 2, false, false, false, false, false),
    (4, 0, true, true, true, false, true),
    (4, 1, false, true, true, true, true),
    (4, 2, false, false, false, false, false),
    (5, 0, true, true, true, false, true),
    (5, 1, false, true, true, true, true),
    (5, 2, false, false, false, true, false),
    (5, 3, false, false, false, false, false),
    (6, 0, true, true, true, false, true),
    (6, 1, true, true, true, true, true),
    (6, 2, false, true, true, true, true),
    (6, 3, false, false, false, false, false),
    (7, 0, true, true, true, false, true),
    (7, 1, true, true, true, true, true),
    (7, 2, false, true, true, true, true),
    (7, 3, false, false, false, true, false),
    (7, 4, false, false, false, false, false),
];

#[test]
fn sizes_one_to_seven() {
    for &(n, dead, voter, learner, live, gone, promoted) in ALLOWED_CHANGES {
        let sample = with_dead_voters(n, dead);
        let may = |sample: &TestFacts, change: &MembershipChange| {
            let forecast = forecast_for(sample, change);
            matches!(forecast.verdict, ChangeVerdict::Allowed { .. })
        };
        let at = format!("{n} voters, {dead} dead");
        assert_eq!(may(&sample, &add_member(false)), voter, "{at}: add a voter");
        assert_eq!(may(&sample, &add_member(true)), learner, "{at}: add a learner");
        assert_eq!(may(&sample, &remove_member("1")), live, "{at}: remove one that serves");
        if dead > 0 {
            assert_eq!(may(&sample, &remove_member(&n.to_string())), gone, "{at}: remove a dead one");
        }
        let learning = with_learner(n, dead);
        assert_eq!(may(&learning, &promote_member(&(n + 1).to_string())), promoted, "{at}: promote");
    }
}

#[test]
fn allowed_changes_keep_the_quorum() {
    for &(n, dead, ..) in ALLOWED_CHANGES {
        for sample in [with_dead_voters(n, dead), with_learner(n, dead)] {
            let ids: Vec<String> = sample.0.common.members.iter().map(|m| m.id.clone()).collect();
            let changes = ids
                .iter()
                .flat_map(|id| [remove_member(id), promote_member(id)])
                .chain([add_member(true), add_member(false)]);
            for change in changes {
                let forecast = forecast_for(&sample, &change);
                let fits = forecast.before.margin >= 0 && forecast.after.margin >= 0;
                let allowed = matches!(forecast.verdict, ChangeVerdict::Allowed { .. });
                assert!(fits || !allowed, "{n} voters, {dead} dead: {change:?}: {forecast:?}");
            }
        }
    }
}

#[test]
fn the_forecast_counts_voters() {
    let forecast = forecast_for(&etcd_cluster(3), &add_member(false));
    let (before, after) = (forecast.before, forecast.after);
    assert_eq!(
        (before.voters, before.needed, before.started, before.serving, before.margin),
        (3, 2, 3, 3, 1)
    );
    assert_eq!((after.voters, after.needed, after.started, after.serving, after.margin), (4, 3, 3, 3, 0));
    let forecast = forecast_for(&with_dead_voters(3, 1), &remove_member("3"));
    assert_eq!((forecast.after.voters, forecast.after.serving, forecast.after.margin), (2, 2, 0));
    let forecast = forecast_for(&etcd_cluster(3), &add_member(true));
    assert_eq!((forecast.after.voters, forecast.after.learners, forecast.after.margin), (3, 1, 1));
    let forecast = forecast_for(&with_learner(2, 0), &promote_member("3"));
    assert_eq!((forecast.before.margin, forecast.after.voters, forecast.after.margin), (0, 3, 1));
}

#[test]
fn a_refusal_says_what_to_do_instead() {
    let (why, instead) = expect_refused(&with_dead_voters(3, 1), &add_member(true));
    assert!(why.contains("n3 is not serving") && why.contains("3 of 4"), "{why}");
    assert!(instead.contains("quorate member remove n3"), "{instead}");
    let (why, instead) = expect_refused(&with_dead_voters(3, 1), &remove_member("2"));
    assert!(why.contains("2 of 2") && instead.contains("Remove n3 first"), "{why} {instead}");
    let (why, instead) = expect_refused(&with_dead_voters(3, 2), &remove_member("3"));
    assert!(why.contains("quorum is lost") && instead.contains("recover"), "{why} {instead}");
    let (why, instead) = expect_refused(&etcd_cluster(1), &add_member(false));
    assert!(why.contains("every write would stop") && instead.contains("learner"), "{why} {instead}");
    let (why, _) = expect_refused(&etcd_cluster(1), &remove_member("1"));
    assert!(why.contains("last voter"), "{why}");
}

#[test]
fn changes_are_refused_while_the_quorum_is_unknown() {
    let unseen = with_dead_voters(3, 1).make_unreachable("n1", TroubleKind::ConnectTimeout);
    let unseen = unseen.make_unreachable("n2", TroubleKind::ConnectTimeout);
    for change in [add_member(true), remove_member("3"), MembershipChange::MoveLeader { id: "2".into() }] {
        let (why, _) = expect_refused(&unseen, &change);
        assert!(why.contains("state is unknown"), "{why}");
    }
}

#[test]
fn members_are_added_one_at_a_time() {
    for voter in [true, false] {
        let mut sample = etcd_cluster(5);
        *sample.member_mut("n5") = Member {
            id: "5".into(),
            voter,
            peer_urls: vec!["https://10.0.0.5:2380".into()],
            ..Member::default()
        };
        let (why, instead) = expect_refused(&sample, &add_member(true));
        assert!(why.contains("never started") && instead.contains("one member at a time"), "{why}");
        expect_allowed(&sample, &remove_member("5"));
        if !voter {
            let (why, _) = expect_refused(&sample, &promote_member("5"));
            assert!(why.contains("never started"), "{why}");
        }
    }
    let notes = expect_allowed(&with_learner(3, 0), &add_member(true));
    assert!(notes.iter().any(|n| n.contains("--max-learners")), "{notes:?}");
}

#[test]
fn addresses_and_names_must_be_unique() {
    let url = |url: &str| MembershipChange::Add {
        name: Some("x".into()),
        peer_urls: vec![url.into()],
        learner: true,
    };
    for taken in ["https://10.0.0.2:2380", "https://10.0.0.2:2380/", "HTTPS://10.0.0.2:2380"] {
        let (why, instead) = expect_refused(&etcd_cluster(3), &url(taken));
        assert!(why.contains("belongs to n2") && instead.contains("replace"), "{why}");
    }
    let named = MembershipChange::Add {
        name: Some("n2".into()),
        peer_urls: vec!["https://x:2380".into()],
        learner: true,
    };
    assert!(expect_refused(&etcd_cluster(3), &named).0.contains("a member with the name n2"));
}

#[test]
fn leadership_moves_before_the_leader_is_removed() {
    let forecast = forecast_for(&etcd_cluster(3), &remove_member("1"));
    assert!(
        matches!(&forecast.first, Some(MembershipChange::MoveLeader { id }) if id != "1"),
        "{forecast:?}"
    );
    assert!(expect_allowed(&etcd_cluster(3), &remove_member("1"))[0].contains("It is the leader"));
    assert_eq!(forecast_for(&etcd_cluster(3), &remove_member("2")).first, None);
    assert_eq!(forecast_for(&etcd_cluster(1), &remove_member("1")).first, None);
}

#[test]
fn leadership_moves_only_to_a_serving_voter() {
    let to = |id: &str| MembershipChange::MoveLeader { id: id.into() };
    expect_allowed(&etcd_cluster(3), &to("2"));
    assert!(matches!(forecast_for(&etcd_cluster(3), &to("1")).verdict, ChangeVerdict::Nothing { .. }));
    assert!(expect_refused(&with_dead_voters(3, 1), &to("3")).0.contains("is not serving"));
    assert!(expect_refused(&with_learner(3, 0), &to("4")).0.contains("no vote"));
    assert!(expect_refused(&etcd_cluster(3), &to("77")).0.contains("no member"));
}

#[test]
fn notes_explain_the_new_size() {
    let says = |sample: &TestFacts, change: &MembershipChange, word: &str| {
        let notes = expect_allowed(sample, change);
        assert!(notes.iter().any(|note| note.contains(word)), "{word}: {notes:?}");
    };
    says(&etcd_cluster(3), &add_member(false), "4 voters tolerate no more failures than 3");
    says(&etcd_cluster(7), &add_member(false), "every write waits for 5");
    says(&etcd_cluster(3), &remove_member("3"), "Use 2 voters only temporarily");
    says(&etcd_cluster(3), &remove_member("3"), "the next failure of a voter stops all writes");
    says(&etcd_cluster(2), &remove_member("2"), "With a single voter, any failure");
    says(&with_learner(1, 0), &promote_member("2"), "Use 2 voters only temporarily");
    says(&with_dead_voters(3, 1), &remove_member("3"), "empty data directory");
    says(&with_dead_voters(7, 1), &add_member(false), "n7 is not serving, but still counts");
    assert!(matches!(
        forecast_for(&etcd_cluster(3), &promote_member("2")).verdict,
        ChangeVerdict::Nothing { .. }
    ));
    assert!(
        expect_refused(&with_learner(3, 0).stop_member("n4"), &promote_member("4"))
            .0
            .contains("does not answer")
    );
}

#[test]
fn a_replacement_is_checked_step_by_step() {
    let sample = with_dead_voters(3, 1);
    expect_allowed(&sample, &remove_member("3"));
    let without = TestFacts(crate::facts::Facts {
        common: simulate_change(&sample.0.common, &remove_member("3")),
        ..sample.0
    });
    let same_place = vec!["https://10.0.0.3:2380".to_owned()];
    expect_allowed(
        &without,
        &MembershipChange::Add { name: Some("n3".into()), peer_urls: same_place, learner: true },
    );
}

#[test]
fn members_are_found_by_name_or_id() {
    let mut sample = etcd_cluster(3);
    sample.member_mut("n3").id = "8211f1d0f64f3269".into();
    let ids = |sample: &TestFacts, word: &str| {
        find_members(&sample.0.common, word).iter().map(|m| m.id.clone()).collect::<Vec<_>>()
    };
    assert_eq!(ids(&sample, "n2"), ["2"]);
    assert_eq!(ids(&sample, "0x8211F1D0F64F3269"), ["8211f1d0f64f3269"]);
    assert!(ids(&sample, "").is_empty() && ids(&sample, "0").is_empty() && ids(&sample, "n9").is_empty());
    sample.member_mut("n3").name = "n2".into();
    assert_eq!(ids(&sample, "n2").len(), 2, "two of one name: neither is meant");
    sample.member_mut("n1").name = "2".into();
    assert_eq!(ids(&sample, "2").len(), 2, "one by its name, one by its id");
}

#[test]
fn a_plan_checks_each_change_after_the_previous_ones() {
    let sample = etcd_cluster(3);
    let back = MembershipChange::Add {
        name: Some("n1".into()),
        peer_urls: vec!["https://10.0.0.1:2380".into()],
        learner: true,
    };
    let planned = plan_changes(&sample.0.common, &[remove_member("1"), back]);
    let kinds: Vec<&str> = planned
        .iter()
        .map(|p| match p.change {
            MembershipChange::MoveLeader { .. } => "lead",
            MembershipChange::Update { .. } => "update",
            MembershipChange::Remove { .. } => "remove",
            MembershipChange::Add { .. } => "add",
            MembershipChange::Promote { .. } => "promote",
        })
        .collect();
    assert_eq!(kinds, ["lead", "remove", "add"]);
    assert!(
        planned.iter().all(|p| matches!(p.forecast.verdict, ChangeVerdict::Allowed { .. })),
        "{planned:#?}"
    );
    assert_eq!((planned[2].forecast.before.voters, planned[2].forecast.after.learners), (2, 1));
}

/// The new server would get the dead URL in its `--initial-cluster`.
#[test]
fn no_member_is_added_beside_one_that_moved() {
    let mut sample = etcd_cluster(3);
    let url = "https://10.0.0.2:2380".to_owned();
    let refused = Trouble::new(TroubleKind::ConnectionRefused, "in a test");
    sample.member_mut("n2").peer_troubles = [(url, refused)].into();
    let (why, instead) = expect_refused(&sample, &add_member(true));
    assert!(
        why.contains("n2 answers") && instead.contains("quorate member update --peer-urls=URL n2"),
        "{instead}"
    );
    expect_allowed(&sample, &remove_member("2"));
}

#[test]
fn an_ensemble_with_groups_is_not_changed_one_server_at_a_time() {
    let mut facts = etcd_cluster(3).0.common;
    facts.votes = crate::facts::VoteRule::Groups(Vec::new());
    let verdict = forecast_change(&facts, &MembershipChange::Remove { id: "3".into() }).verdict;
    assert!(matches!(verdict, ChangeVerdict::Refused { .. }), "{verdict:?}");
}
