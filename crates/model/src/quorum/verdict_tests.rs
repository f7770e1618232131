//! The verdict for each kind of evidence. `facts::testing` has the words.

use super::QuorumState::{AtRisk, Degraded, Healthy, Lost, Unknown};
use super::*;
use crate::facts::testing::{add_balancer, build_cluster};
use crate::facts::{BackendKind, MemberMachine};

fn judge(facts: &CommonFacts) -> (QuorumState, Option<usize>) {
    let quorum = assess_quorum(facts);
    (quorum.state, quorum.failures_until_stuck)
}

#[track_caller]
fn expect_verdicts(table: &[(&str, QuorumState, Option<usize>)]) {
    for &(members, state, margin) in table {
        let facts = build_cluster(members);
        assert_eq!(judge(&facts), (state, margin), "{members}: {}", assess_quorum(&facts).why);
    }
}

#[test]
fn a_served_read_proves_a_quorum() {
    expect_verdicts(&[
        ("ok", Healthy, Some(0)),
        ("ok ok ok", Healthy, Some(1)),
        ("ok ok ok down+learner", Healthy, Some(1)),
        ("ok ok down", AtRisk, Some(0)),
        ("ok ok ok ok down", Degraded, Some(1)),
        ("ok ok no-leader+refuses", AtRisk, Some(0)),
        ("ok ok follows-2+waited", AtRisk, Some(0)),
        ("ok ok fails-clients", AtRisk, Some(0)),
        ("ok ok far+vouched", Healthy, Some(1)),
        ("ok far far", Degraded, None),
        ("ok far+vouched far+unjudged", Degraded, None),
        // An election ended between the two requests.
        ("no-leader no-leader no-leader+refuses", AtRisk, Some(0)),
    ]);
    let mut relayed = build_cluster("far far far");
    relayed.relayed_leader = Some("2".into());
    assert_eq!((judge(&relayed), assess_quorum(&relayed).leader), ((Degraded, None), Some("2".into())));
}

#[test]
fn without_a_read_a_majority_must_follow_a_leader_that_answers() {
    expect_verdicts(&[
        ("unasked unasked unasked", Healthy, Some(1)),
        ("unasked unasked refuses", Healthy, Some(1)),
        ("unasked far+vouched far+vouched", Healthy, Some(1)),
        ("down unasked unasked", Unknown, None),
        ("unasked down down", Lost, Some(0)),
        ("unasked follows-2+unasked down", Unknown, None),
        ("unasked refuses down", Lost, Some(0)),
        ("refuses refuses refuses", Lost, Some(0)),
        ("waited waited waited", Unknown, None),
        ("no-leader+refuses no-leader+waited down", Lost, Some(0)),
    ]);
}

#[test]
fn a_quorum_is_lost_only_if_the_absent_voters_cannot_have_one() {
    expect_verdicts(&[
        ("", Unknown, None),
        ("down", Lost, Some(0)),
        ("down down down", Lost, Some(0)),
        ("down down far", Lost, Some(0)),
        ("down far far", Unknown, None),
        ("expired expired errs", Lost, Some(0)),
        // Silence counts once another answer shows that our own network works.
        ("silent silent silent", Unknown, None),
        ("down silent silent", Lost, Some(0)),
        ("down closes closes", Lost, Some(0)),
        ("down errs errs", Unknown, None),
        ("no-leader+refuses silent silent", Lost, Some(0)),
        // But not while a member has heard of a quorum a moment ago.
        ("given-up silent silent", Unknown, None),
        ("waited silent silent", Lost, Some(0)),
        ("silent waited silent", Unknown, None),
        // A member without a leader reaches them no better than we do.
        ("no-leader+refuses far far", Lost, Some(0)),
        ("waited far far", Unknown, None),
        ("no-leader+refuses unnamed unnamed", Unknown, None),
        ("errs+no-leader errs+no-leader errs", Lost, Some(0)),
        ("errs+no-leader errs errs", Unknown, None),
        ("no-leader+refuses errs down", Unknown, None),
        ("waited errs+no-leader down", Unknown, None),
    ]);
    let mut limited = build_cluster("down closes closes");
    limited.backend = BackendKind::Zookeeper;
    assert_eq!(judge(&limited), (Unknown, None), "a server at maxClientCnxns serves other clients");
    limited.members = build_cluster("down silent silent").members;
    assert_eq!(judge(&limited), (Lost, Some(0)));
}

#[test]
fn a_balancer_proves_nothing_about_one_member() {
    let mut facts = build_cluster("no-leader+refuses far far");
    add_balancer(&mut facts, &["1", "2"]);
    assert_eq!(judge(&facts), (Unknown, None));
    let mut facts = build_cluster("no-leader no-leader no-leader+balanced");
    assert_eq!(judge(&facts), (Healthy, Some(1)));
    add_balancer(&mut facts, &["2", "3"]);
    assert_eq!(judge(&facts), (AtRisk, Some(0)));
}

#[test]
fn servers_outside_the_member_list_limit_the_verdict() {
    let with = |members: &str, change: fn(&mut CommonFacts)| {
        let mut facts = build_cluster(members);
        change(&mut facts);
        judge(&facts)
    };
    let unlisted = |facts: &mut CommonFacts| facts.unlisted = build_cluster("ok").members;
    assert_eq!((with("ok", unlisted), with("ok ok ok", unlisted)), ((AtRisk, Some(0)), (Healthy, Some(1))));
    let given = |facts: &mut CommonFacts| facts.membership = Observed::Known(MembershipSource::Given);
    assert_eq!((with("ok ok ok", given), with("ok ok down", given)), ((Healthy, None), (AtRisk, Some(0))));
    let called = |facts: &mut CommonFacts| {
        let machine = MemberMachine { is_called_by_other_cluster: true, ..MemberMachine::default() };
        facts.machines.insert("n1".into(), Observed::Known(machine));
    };
    assert_eq!(with("ok", called), (AtRisk, Some(0)));
}

#[test]
fn the_leader_is_the_one_that_most_members_name() {
    let leader = |members: &str| assess_quorum(&build_cluster(members)).leader;
    assert_eq!(leader("ok ok follows-2+later-term"), Some("1".into()));
    assert_eq!(leader("later-term follows-2 down"), Some("1".into()));
    assert_eq!(leader("ok follows-2+later-term down"), Some("2".into()));
    assert_eq!(leader("waited down down"), None, "a lost quorum has none");
}

#[test]
fn only_a_member_without_an_address_is_declared_dead() {
    let declare = |members: &str, dead: &[&str]| {
        let mut facts = build_cluster(members);
        mark_dead_members(&mut facts, &dead.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>());
        judge(&facts).0
    };
    assert_eq!(declare("no-leader+refuses unnamed unnamed", &["n2", "3"]), Lost);
    assert_eq!(declare("no-leader+refuses unnamed unnamed", &["n2"]), Unknown);
    assert_eq!(declare("no-leader+refuses errs errs", &["n2", "n3"]), Unknown);
}

#[test]
fn a_machine_settles_only_what_an_address_could_not() {
    let is_settled = |words: &str| {
        let mut facts = build_cluster(&format!("far {words}"));
        mark_stopped_member(&mut facts, "n2");
        let is_down =
            |member: &Member| member.trouble.as_ref().is_some_and(|trouble| trouble.kind.proves_down());
        assert!(!is_down(&facts.members[0]));
        is_down(&facts.members[1]) && !facts.members[1].is_unjudged
    };
    assert!(is_settled("far") && is_settled("far+unjudged"));
    for words in ["ok", "silent", "far+vouched", "far+no-leader"] {
        assert!(!is_settled(words), "{words}");
    }
}

#[test]
fn a_failed_read_is_a_members_own_if_another_is_served() {
    let is_alone = |members: &str| {
        let facts = build_cluster(members);
        fails_read_alone(&facts, &facts.members[1])
    };
    assert!(is_alone("ok refuses") && is_alone("ok waited"));
    for members in ["ok ok", "ok given-up", "ok refuses+learner", "ok far+refuses", "refuses refuses"] {
        assert!(!is_alone(members), "{members}");
    }
}

#[test]
fn the_reason_names_the_evidence() {
    for (members, why) in [
        ("ok", "the only voter is serving"),
        ("ok ok far+vouched", "all 3 voters are serving; n3 by the report of peers only"),
        ("ok far far", "but only 1 of 3 can be reached from this machine"),
        ("ok no-leader+refuses far", "but only 1 of 3 are known to take part"),
        ("down", "the only voter is not running"),
        ("down down down", "none of the 3 known voters is running"),
        ("down down silent", "none of the 3 known voters answers, and 2 are needed"),
        ("expired", "none of the 1 known voters answers"),
        ("no-leader+refuses errs+no-leader down", "1 of 3 voters answers; n2 runs and waits for a leader"),
        (
            "no-leader+refuses far down",
            "1 of 3 voters answers and has no leader; the others cannot be reached",
        ),
        ("no-leader+refuses down down", "1 of 3 voters answers; 2 are needed"),
        ("refuses refuses down", "2 of 3 voters answer, but they refuse every quorum read"),
        ("silent", "the only voter does not answer this machine"),
        ("silent silent silent", "none of the 3 known voters answers in time"),
        ("silent silent far", "none of the 3 known voters can be reached from this machine"),
        ("waited far far", "only 1 of 3 voters can be reached from this machine"),
    ] {
        let found = assess_quorum(&build_cluster(members)).why;
        assert!(found.contains(why), "{members}: {found}");
    }
}

#[test]
fn members_without_a_leader_are_counted_as_running() {
    let quorum = assess_quorum(&build_cluster("no-leader+refuses no-leader+refuses down"));
    assert_eq!((quorum.state, quorum.serving, quorum.needed), (Lost, 2, 2));
    assert_eq!(
        [Healthy, Degraded, AtRisk, Lost, Unknown].map(QuorumState::is_serving),
        [true, true, true, false, false]
    );
}
