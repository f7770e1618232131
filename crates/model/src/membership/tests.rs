//! Every size, every kind of change, with as many dead as it bears.

use super::*;
use crate::facts::testing::build_cluster;
use crate::facts::*;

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
fn list_voters(n: usize, dead: usize) -> String {
    let live = if 2 * dead < n { "ok " } else { "no-leader+refuses " };
    live.repeat(n - dead) + &"down ".repeat(dead)
}

fn etcd_cluster(n: usize) -> CommonFacts {
    with_dead_voters(n, 0)
}

fn with_dead_voters(n: usize, dead: usize) -> CommonFacts {
    build_cluster(&list_voters(n, dead))
}

fn with_learner(n: usize, dead: usize) -> CommonFacts {
    build_cluster(&(list_voters(n, dead) + "learner"))
}

#[track_caller]
fn expect_allowed(sample: &CommonFacts, change: &MembershipChange) -> Vec<String> {
    match forecast_change(sample, change).verdict {
        ChangeVerdict::Allowed { notes } => notes,
        other => unreachable!("{change:?} must be allowed: {other:?}"),
    }
}

#[track_caller]
fn expect_refused(sample: &CommonFacts, change: &MembershipChange) -> (String, String) {
    match forecast_change(sample, change).verdict {
        ChangeVerdict::Refused { why, instead } => (why, instead.to_string()),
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
        let may = |sample: &CommonFacts, change: &MembershipChange| {
            let forecast = forecast_change(sample, change);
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
            let ids: Vec<String> = sample.members.iter().map(|m| m.id.clone()).collect();
            let changes = ids
                .iter()
                .flat_map(|id| [remove_member(id), promote_member(id)])
                .chain([add_member(true), add_member(false)]);
            for change in changes {
                let forecast = forecast_change(&sample, &change);
                let fits = forecast.before.margin >= 0 && forecast.after.margin >= 0;
                let allowed = matches!(forecast.verdict, ChangeVerdict::Allowed { .. });
                assert!(fits || !allowed, "{n} voters, {dead} dead: {change:?}: {forecast:?}");
            }
        }
    }
}

#[test]
fn the_forecast_counts_voters() {
    let forecast = forecast_change(&etcd_cluster(3), &add_member(false));
    let (before, after) = (forecast.before, forecast.after);
    assert_eq!(
        (before.voters, before.needed, before.started, before.serving, before.margin),
        (3, 2, 3, 3, 1)
    );
    assert_eq!((after.voters, after.needed, after.started, after.serving, after.margin), (4, 3, 3, 3, 0));
    let forecast = forecast_change(&with_dead_voters(3, 1), &remove_member("3"));
    assert_eq!((forecast.after.voters, forecast.after.serving, forecast.after.margin), (2, 2, 0));
    let forecast = forecast_change(&etcd_cluster(3), &add_member(true));
    assert_eq!((forecast.after.voters, forecast.after.learners, forecast.after.margin), (3, 1, 1));
    let forecast = forecast_change(&with_learner(2, 0), &promote_member("3"));
    assert_eq!((forecast.before.margin, forecast.after.voters, forecast.after.margin), (0, 3, 1));
}

#[test]
fn a_refusal_says_what_to_do_instead() {
    let (why, instead) = expect_refused(&with_dead_voters(3, 1), &add_member(true));
    assert!(why.contains("n3 is not serving") && why.contains("3 of 4"), "{why}");
    assert!(instead.to_string().contains("quorate member remove n3"), "{instead}");
    let (why, instead) = expect_refused(&with_dead_voters(3, 1), &remove_member("2"));
    assert!(why.contains("2 of 2") && instead.to_string().contains("Remove n3 first"), "{why} {instead}");
    let (why, instead) = expect_refused(&with_dead_voters(3, 2), &remove_member("3"));
    assert!(why.contains("quorum is lost") && instead.to_string().contains("recover"), "{why} {instead}");
    let (why, instead) = expect_refused(&etcd_cluster(1), &add_member(false));
    assert!(
        why.contains("every write would stop") && instead.to_string().contains("learner"),
        "{why} {instead}"
    );
    let (why, _) = expect_refused(&etcd_cluster(1), &remove_member("1"));
    assert!(why.contains("last voter"), "{why}");
}

#[test]
fn changes_are_refused_while_the_quorum_is_unknown() {
    let unseen = build_cluster("far far down");
    for change in [add_member(true), remove_member("3"), MembershipChange::MoveLeader { id: "2".into() }] {
        let (why, _) = expect_refused(&unseen, &change);
        assert!(why.contains("state is unknown"), "{why}");
    }
}

#[test]
fn members_are_added_one_at_a_time() {
    for voter in [true, false] {
        let mut sample = etcd_cluster(5);
        sample.members[4] = Member {
            id: "5".into(),
            voter,
            peer_urls: vec!["https://10.0.0.5:2380".into()],
            ..Member::default()
        };
        let (why, instead) = expect_refused(&sample, &add_member(true));
        assert!(
            why.contains("never started") && instead.to_string().contains("one member at a time"),
            "{why}"
        );
        expect_allowed(&sample, &remove_member("5"));
        if !voter {
            let (why, _) = expect_refused(&sample, &promote_member("5"));
            assert!(why.contains("never started"), "{why}");
        }
    }
    let notes = expect_allowed(&with_learner(3, 0), &add_member(true));
    assert!(notes.iter().any(|n| n.starts_with("n4 is already a learner")), "{notes:?}");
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
        assert!(why.contains("belongs to n2") && instead.to_string().contains("replace"), "{why}");
    }
    let named = MembershipChange::Add {
        name: Some("n2".into()),
        peer_urls: vec!["https://x:2380".into()],
        learner: true,
    };
    assert!(expect_refused(&etcd_cluster(3), &named).0.contains("a member with the name n2"));
    let grown = simulate_change(&etcd_cluster(3), &add_member(true));
    assert!(expect_refused(&grown, &url("https://10.0.0.99:2380")).0.contains("belongs to n99"));
}

#[test]
fn leadership_moves_before_the_leader_is_removed() {
    let forecast = forecast_change(&etcd_cluster(3), &remove_member("1"));
    assert!(
        matches!(&forecast.first, Some(MembershipChange::MoveLeader { id }) if id != "1"),
        "{forecast:?}"
    );
    assert!(expect_allowed(&etcd_cluster(3), &remove_member("1"))[0].contains("It is the leader"));
    assert_eq!(forecast_change(&etcd_cluster(3), &remove_member("2")).first, None);
    assert_eq!(forecast_change(&etcd_cluster(1), &remove_member("1")).first, None);
}

#[test]
fn leadership_moves_only_to_a_serving_voter() {
    let to = |id: &str| MembershipChange::MoveLeader { id: id.into() };
    expect_allowed(&etcd_cluster(3), &to("2"));
    assert!(matches!(forecast_change(&etcd_cluster(3), &to("1")).verdict, ChangeVerdict::Nothing { .. }));
    assert!(expect_refused(&with_dead_voters(3, 1), &to("3")).0.contains("is not serving"));
    assert!(expect_refused(&with_learner(3, 0), &to("4")).0.contains("no vote"));
    assert!(expect_refused(&etcd_cluster(3), &to("77")).0.contains("no member"));
}

#[test]
fn notes_explain_the_new_size() {
    let says = |sample: &CommonFacts, change: &MembershipChange, word: &str| {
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
    let notes = expect_allowed(&etcd_cluster(4), &remove_member("4"));
    assert!(!notes.concat().contains("After this change"), "the margin stays: {notes:?}");
    assert!(matches!(
        forecast_change(&etcd_cluster(3), &promote_member("2")).verdict,
        ChangeVerdict::Nothing { .. }
    ));
    assert!(
        expect_refused(&build_cluster("ok ok ok down+learner"), &promote_member("4"))
            .0
            .contains("does not answer")
    );
}

#[test]
fn a_replacement_is_checked_step_by_step() {
    let sample = with_dead_voters(3, 1);
    expect_allowed(&sample, &remove_member("3"));
    let without = simulate_change(&sample, &remove_member("3"));
    let same_place = vec!["https://10.0.0.3:2380".to_owned()];
    expect_allowed(
        &without,
        &MembershipChange::Add { name: Some("n3".into()), peer_urls: same_place, learner: true },
    );
}

#[test]
fn members_are_found_by_name_or_id() {
    let mut sample = etcd_cluster(3);
    sample.members[2].id = "8211f1d0f64f3269".into();
    let ids = |sample: &CommonFacts, word: &str| {
        find_members(sample, word).iter().map(|m| m.id.clone()).collect::<Vec<_>>()
    };
    assert_eq!(ids(&sample, "n2"), ["2"]);
    assert_eq!(ids(&sample, "0x8211F1D0F64F3269"), ["8211f1d0f64f3269"]);
    assert!(ids(&sample, "").is_empty() && ids(&sample, "0").is_empty() && ids(&sample, "n9").is_empty());
    sample.members[2].name = "n2".into();
    assert_eq!(ids(&sample, "n2").len(), 2, "two of one name: neither is meant");
    sample.members[0].name = "2".into();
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
    let planned = plan_changes(&sample, &[remove_member("1"), back]);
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
    sample.members[1].peer_troubles = [(url, refused)].into();
    let (why, instead) = expect_refused(&sample, &add_member(true));
    assert!(
        why.contains("n2 answers")
            && instead.to_string().contains("quorate member update --peer-urls=URL n2"),
        "{instead}"
    );
    expect_allowed(&sample, &remove_member("2"));
}

#[test]
fn an_ensemble_with_groups_is_not_changed_one_server_at_a_time() {
    let mut facts = etcd_cluster(3);
    facts.votes = crate::facts::VoteRule::Groups(Vec::new());
    let verdict = forecast_change(&facts, &MembershipChange::Remove { id: "3".into() }).verdict;
    assert!(matches!(verdict, ChangeVerdict::Refused { .. }), "{verdict:?}");
}

fn update_member(id: &str, urls: &[&str]) -> MembershipChange {
    MembershipChange::Update { id: id.into(), peer_urls: urls.iter().map(|url| (*url).to_owned()).collect() }
}

#[test]
fn a_voter_that_the_quorum_needs_keeps_its_peer_url() {
    const OLD: &str = "https://10.0.0.2:2380";
    const NEW: &str = "https://10.0.0.99:2380";
    let mut needed = build_cluster("ok ok down");
    assert!(expect_refused(&needed, &update_member("2", &[NEW])).0.contains("no quorum without n2"));
    expect_refused(&build_cluster("ok ok no-leader+refuses"), &update_member("2", &[NEW]));
    expect_refused(&etcd_cluster(2), &update_member("2", &[NEW]));
    expect_allowed(&needed, &update_member("2", &[OLD, NEW]));
    expect_allowed(&needed, &update_member("3", &[NEW]));
    expect_allowed(&etcd_cluster(3), &update_member("2", &[NEW]));
    expect_allowed(&etcd_cluster(1), &update_member("1", &[NEW]));
    expect_allowed(&build_cluster("ok far far learner"), &update_member("4", &[NEW]));
    assert!(expect_refused(&needed, &update_member("3", &[OLD])).0.contains("belongs to n2"));
    assert!(matches!(
        forecast_change(&needed, &update_member("2", &[OLD])).verdict,
        ChangeVerdict::Nothing { .. }
    ));
    needed.members[1].peer_troubles =
        [(OLD.to_owned(), Trouble::new(TroubleKind::ConnectionRefused, ""))].into();
    expect_allowed(&needed, &update_member("2", &[NEW]));
    let after = simulate_change(&needed, &update_member("2", &[NEW]));
    assert_eq!(
        after.members.iter().map(|member| member.peer_urls == [NEW]).collect::<Vec<_>>(),
        [false, true, false]
    );
}

#[test]
fn only_the_client_address_of_zookeeper_is_not_compared() {
    let is_same = |listed: &str, wanted: &str| {
        let split = |urls: &str| urls.split(' ').map(str::to_owned).collect::<Vec<_>>();
        has_same_urls(&split(listed), &split(wanted))
    };
    assert!(is_same("a:1 a:2", "a:2 a:1") && is_same("a:1 a:2", "a:1 a:2 a:3"));
    assert!(
        !is_same("a:1 a:2", "a:1") && !is_same("a:1", "a:1 a:2") && !is_same("a:1 a:2", "a:1 a:2 http://a:3")
    );
}

#[test]
fn the_next_leader_is_a_serving_follower_with_the_latest_term() {
    let find_heir = |facts: &CommonFacts| forecast_change(facts, &remove_member("1")).first;
    let to = |id: &str| Some(MembershipChange::MoveLeader { id: id.into() });
    let mut facts = build_cluster("ok later-term ok ok no-leader+later-term later-term+learner");
    assert_eq!(find_heir(&facts), to("2"));
    let moved = simulate_change(&facts, &MembershipChange::MoveLeader { id: "2".into() });
    let roles: Vec<Role> = moved.members.iter().map(|member| member.role).collect();
    assert_eq!((&roles[..3], roles[5]), (&[Role::Follower, Role::Leader, Role::Follower][..], Role::Learner));
    facts.backend = BackendKind::Consul;
    assert_eq!(find_heir(&facts), None);
    let warns = |id: &str| {
        expect_allowed(&facts, &remove_member(id)).concat().contains("until the others have elected")
    };
    assert!(warns("1") && !warns("2"));
}

#[test]
fn no_advice_removes_a_sealed_voter() {
    let mut sample = etcd_cluster(3);
    (sample.members[2].role, sample.members[2].leader) = (Role::Sealed, Observed::Known(None));
    for change in [add_member(true), remove_member("2")] {
        assert_eq!(expect_refused(&sample, &change).1, "Unseal n3 first.");
    }
}
