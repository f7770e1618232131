use super::*;
use crate::facts::{Observed, QuorumRead, ServerContainer, StatefulSet, Workload};
use crate::plan::{AnyCondition, AnyOperation, EtcdCondition, Plan, Position, SeenCopy, Undo};
use crate::recover::testing::sample_situation;

/// The pods n1 to n3, whose claims were created so many seconds after their StatefulSet.
fn make_workload(seconds: [i64; 3]) -> Workload {
    let at = |second| jiff::Timestamp::from_second(second).ok();
    let pod = |(number, second)| {
        let name = format!("n{number}");
        ServerContainer {
            member_name: name.clone(),
            name,
            volume_created_at: at(second),
            ..Default::default()
        }
    };
    let stateful_set = Some(StatefulSet { created_at: at(0), ..Default::default() });
    Workload { containers: (1..).zip(seconds).map(pod).collect(), stateful_set, ..Default::default() }
}

fn make_serving_facts() -> Facts {
    let mut facts = sample_situation().facts;
    let leader = facts.common.members[1].id.clone();
    for member in &mut facts.common.members {
        (member.reachable, member.trouble) = (true, None);
        member.leader = Observed::Known(Some(leader.clone()));
        member.quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
    }
    facts
}

#[test]
fn a_quorum_ends_only_if_its_members_are_new_and_named() {
    let check = |seconds, dead: &[&str], snapshot: Option<&str>| {
        let dead: Vec<String> = dead.iter().map(|name| (*name).to_owned()).collect();
        let operator =
            OperatorInput { dead: &dead, snapshot: snapshot.map(AsRef::as_ref), ..Default::default() };
        given_up::check_quorum(&make_serving_facts(), &make_workload(seconds), operator)
            .map_err(|refusal| refusal.instead)
    };
    assert!(check([0, 0, 0], &["n2", "n3"], None).is_err(), "all have their first volumes");
    assert!(
        check([0, 900, 900], &["n2"], None)
            .is_err_and(|instead| instead.to_string().contains("--assume-dead=n2,n3"))
    );
    assert_eq!(check([0, 900, 900], &["n2", "n3"], None), Ok(()));
    assert!(check([900, 900, 900], &["n1", "n2", "n3"], None).is_err(), "no data is left to continue with");
    assert!(
        check([0, 900, 900], &["n2", "n3"], Some("backup"))
            .is_err_and(|instead| instead.to_string().starts_with("Leave out"))
    );
    assert!(check([900, 900, 900], &["n1", "n2"], Some("backup")).is_err());
    assert_eq!(check([900, 900, 900], &["n1", "n2", "n3"], Some("backup")), Ok(()));
}

#[test]
fn a_new_member_that_is_down_is_not_said_to_have_a_quorum() {
    let mut facts = make_serving_facts();
    facts.common.members[2] = sample_situation().facts.common.members[2].clone();
    let refusal = given_up::check_quorum(&facts, &make_workload([0, 900, 900]), OperatorInput::default())
        .expect_err("it serves");
    assert!(
        refusal.why.starts_with("the cluster has a quorum")
            && refusal.instead.to_string().contains("member replace"),
        "{refusal:?}"
    );
}

fn choose(ends: [Option<(u64, u64)>; 3], dead: &[String]) -> (Situation, Vec<GivenUp>) {
    let mut situation = sample_situation();
    for ((name, site), end) in situation.sites.iter_mut().zip(ends) {
        site.host.clone_from(name);
        let position = end.map(|(term, index)| Position { term, index });
        situation.copies.insert(
            name.clone(),
            SeenCopy { member: name.clone(), at: site.copy_dirs(), position, stamp: "seen".into() },
        );
    }
    let chosen = given_up::choose_members(
        &situation.facts,
        &make_workload([0; 3]),
        &situation.sites,
        &situation.copies,
        dead,
    );
    (situation, chosen)
}

#[test]
fn only_a_log_that_was_read_and_has_no_write_is_given_up_unasked() {
    let names =
        |ends, dead: &[String]| choose(ends, dead).1.into_iter().map(|one| one.member).collect::<Vec<_>>();
    assert_eq!(names([Some((2, 9)), Some((1, 3)), Some((0, 0))], &[]), ["n2", "n3"]);
    assert!(names([Some((2, 9)), Some((2, 4)), None], &[]).is_empty());
    assert_eq!(names([Some((2, 9)), Some((2, 4)), None], &["n3".into()]), ["n3"]);
}

#[test]
fn the_hold_comes_first_and_empty_members_stop_before_the_survivor() {
    let (mut situation, given_up) = choose([Some((2, 9)), Some((0, 0)), Some((3, 50))], &["n3".into()]);
    given_up.iter().for_each(|one| one.show_as_stopped(&mut situation.sites, &mut situation.copies));
    let (place, before) = Default::default();
    let held = HeldCluster {
        place,
        before,
        is_stateful_set: true,
        given_up,
        named: Default::default(),
        hazards: Vec::new(),
        missing_dirs: Vec::new(),
    };
    let plan: Plan = held.plan_recovery(&situation).expect("a plan");
    let stops = plan.steps.iter().filter(|step| matches!(step.action, AnyOperation::StopService(_)));
    assert_eq!(stops.map(|step| step.host.as_str()).collect::<Vec<_>>(), ["n2", "n3", "n2", "n3", "n1"]);
    for (step, holds) in [(&plan.steps[0], true), (&plan.steps[plan.steps.len() - 1], false)] {
        let Undo::By { action: undo, .. } = &step.undo else { unreachable!("{} has no undo", step.id) };
        assert!(
            matches!((&step.action, &**undo), (AnyOperation::HoldContainers(one), AnyOperation::HoldContainers(other))
            if one.holds == holds && other.holds != holds)
        );
    }
    assert!(plan == plan.clone().with_hash() && plan.steps.is_sorted_by_key(|step| &step.id));
    let loss = plan.loss.expect("a loss");
    assert!(loss.entries().iter().any(|entry| entry.starts_with("The data of n3 is set aside")), "{loss:?}");
}

#[test]
fn a_database_with_keys_is_not_empty_although_its_log_is() {
    let (mut situation, before) = choose([Some((0, 0)), Some((2, 9)), Some((2, 9))], &[]);
    let Some(Observed::Known(Some(disk))) = situation.sites.get_mut("n1").map(|site| &mut site.disk) else {
        unreachable!("a sample")
    };
    let mut copy = crate::offline::EtcdFiles { database: Some(Default::default()), ..Default::default() };
    copy.database.iter_mut().for_each(|database| database.revision = 7);
    disk.copy = Observed::Known(Box::new(copy));
    let after = given_up::choose_members(
        &situation.facts,
        &make_workload([0; 3]),
        &situation.sites,
        &situation.copies,
        &[],
    );
    assert_eq!((before.len(), after.len()), (1, 0));
}

#[test]
fn a_quorum_is_not_ended_if_the_snapshot_needs_it_for_a_login() {
    let (mut situation, mut given_up) = choose([Some((2, 9)), Some((1, 3)), Some((2, 4))], &["n3".into()]);
    for one in &mut given_up {
        one.serves = true;
        one.show_as_stopped(&mut situation.sites, &mut situation.copies);
    }
    let (place, before, hazards, missing_dirs) = Default::default();
    let held = HeldCluster {
        place,
        before,
        is_stateful_set: true,
        given_up,
        named: Default::default(),
        hazards,
        missing_dirs,
    };
    if let Some(Observed::Known(Some(disk))) = situation.sites.get_mut("n1").map(|site| &mut site.disk) {
        disk.copy = Observed::unknown("its files changed during the copy");
    }
    assert!(held.plan_recovery(&situation).is_ok());
    situation.facts.native.etcd_mut().expect("etcd").auth_enabled = Observed::Known(true);
    (situation.has_login, situation.account) = (true, Some(("root".into(), crate::target::Secret::new("x"))));
    assert!(held.plan_recovery(&situation).is_err_and(|refusal| refusal.why.contains("accepts no password")));
}

#[test]
fn empty_members_are_not_released_beside_a_survivor_that_a_probe_restarts() {
    use crate::facts::QuorumNeed::{Always, Never};
    for (liveness, is_outside, keeps_gate) in
        [(Always, true, true), (Never, true, false), (Always, false, false)]
    {
        let (mut situation, mut given_up) = choose([Some((2, 9)), Some((1, 3)), Some((1, 3))], &[]);
        for one in &mut given_up {
            one.serves = true;
            one.show_as_stopped(&mut situation.sites, &mut situation.copies);
        }
        // Like a container, and unlike a unit, it is not held until a reboot.
        let commands = serde_json::json!({ "commands": { "start": "up", "stop": "down", "status": "is" } });
        situation.sites.get_mut("n1").expect("a site").service.manager =
            serde_json::from_value(commands).expect("a service");
        let (mut facts, mut workload) = (make_serving_facts(), make_workload([0, 900, 900]));
        facts.common.members[0].reachable = !is_outside;
        workload.stateful_set.iter_mut().for_each(|set| set.liveness = Observed::Known(liveness));
        situation.etcd.is_survivor_at_risk = given_up::is_survivor_at_risk(&facts, &workload, &given_up);
        let (place, before, hazards, missing_dirs) = Default::default();
        let held = HeldCluster {
            place,
            before,
            is_stateful_set: true,
            given_up,
            named: Default::default(),
            hazards,
            missing_dirs,
        };
        let plan = held.plan_recovery(&situation).expect("a plan");
        assert_eq!(plan.keeps_gate(), keeps_gate);
        assert_eq!(plan.steps.iter().any(|step| matches!(step.undo, Undo::Impossible(_))), !keeps_gate);
        assert_eq!(plan.notes.iter().any(|note| note.contains("rollback")), keeps_gate, "{:?}", plan.notes);
    }
}

#[test]
fn a_new_pair_that_is_down_for_the_moment_is_expected_to_serve_again() {
    let read = Some((4, 28));
    for (case, seconds, scaled_at, end, expected) in [
        ("two volumes were lost", [0, 900, 900], 0, read, (false, true)),
        ("a log cannot be read", [0, 900, 900], 0, None, (true, true)),
        ("it was scaled up, and both are damaged", [0, 900, 900], 900, read, (true, true)),
        ("one volume was lost, and both are damaged", [0, 0, 900], 0, read, (true, true)),
    ] {
        let mut workload = make_workload(seconds);
        workload
            .stateful_set
            .iter_mut()
            .for_each(|set| set.scaled_at = jiff::Timestamp::from_second(scaled_at).ok());
        let dead = ["n2".to_owned(), "n3".to_owned()];
        let (mut situation, _) = choose([Some((2, 27)), read, end], &dead);
        let Situation { facts, sites, copies, .. } = &mut situation;
        let given_up = given_up::choose_members(facts, &workload, sites, copies, &dead);
        assert!(given_up.iter().all(|one| !one.serves));
        given_up.iter().for_each(|one| one.show_as_stopped(sites, copies));
        let (place, before, hazards, missing_dirs) = Default::default();
        let held = HeldCluster {
            place,
            before,
            is_stateful_set: true,
            given_up,
            named: Default::default(),
            hazards,
            missing_dirs,
        };
        let plan = held.plan_recovery(&situation).expect("a plan");

        let guards = &plan.steps.iter().find(|step| step.id.ends_with("stop-empty")).expect("a stop").pre;
        let asks_quorum = guards.iter().any(|one| matches!(one, AnyCondition::Etcd(EtcdCondition::Stuck(_))));
        let limits_rollback = plan.steps.iter().any(|step| matches!(step.undo, Undo::Impossible(_)));
        assert_eq!((asks_quorum, limits_rollback), expected, "{case}");
        assert!(guards.iter().any(|one| matches!(one, AnyCondition::Unmoved(_))), "{guards:?}");
    }
}

#[test]
fn no_rollback_starts_an_intact_majority_that_was_given_up() {
    for (case, seconds, is_stateful_set, runs, is_limited) in [
        ("pods that may be of a scale-up", [0, 900, 900], true, true, true),
        ("pods whose volumes may have been wiped", [0; 3], true, true, true),
        ("pods at the gate", [0; 3], true, false, true),
        ("containers that crash or hang", [0; 3], false, true, true),
        ("stopped containers", [0; 3], false, false, false),
    ] {
        let mut workload = make_workload(seconds);
        workload.stateful_set.take_if(|_| !is_stateful_set);
        let dead = ["n2".to_owned(), "n3".to_owned()];
        let (mut situation, _) = choose([Some((2, 27)), Some((4, 28)), None], &dead);
        let Situation { facts, sites, copies, .. } = &mut situation;
        for site in sites.values_mut().skip(1) {
            site.running = Observed::Known(runs);
            if let Observed::Known(Some(disk)) = &mut site.disk {
                disk.copy = Observed::Known(Box::default());
            }
        }
        let given_up = given_up::choose_members(facts, &workload, sites, copies, &dead);
        given_up.iter().for_each(|one| one.show_as_stopped(sites, copies));
        let (place, before, hazards, missing_dirs) = Default::default();
        let held = HeldCluster {
            place,
            before,
            is_stateful_set,
            given_up,
            named: Default::default(),
            hazards,
            missing_dirs,
        };
        let plan = held.plan_recovery(&situation).expect("a plan");

        let limits_rollback = plan.steps.iter().any(|step| matches!(step.undo, Undo::Impossible(_)));
        assert_eq!(limits_rollback, is_limited, "{case}");
        let guards = &plan.steps.iter().find(|step| step.id.ends_with("stop-empty")).expect("a stop").pre;
        let asks_quorum = guards.iter().any(|one| matches!(one, AnyCondition::Etcd(EtcdCondition::Stuck(_))));
        assert!(asks_quorum, "{case}: they may be the cluster itself");
    }
}

#[test]
fn an_empty_member_completes_the_majority_of_one_that_was_given_up() {
    for (case, end, is_limited) in [("n2 has served", (4, 28), true), ("both are empty", (1, 3), false)] {
        let dead = ["n2".to_owned()];
        let (mut situation, _) = choose([Some((2, 27)), Some(end), Some((0, 0))], &dead);
        let Situation { facts, sites, copies, .. } = &mut situation;
        for site in sites.values_mut().skip(1) {
            if let Observed::Known(Some(disk)) = &mut site.disk {
                disk.copy = Observed::Known(Box::default());
            }
        }
        let given_up = given_up::choose_members(facts, &make_workload([0; 3]), sites, copies, &dead);
        given_up.iter().for_each(|one| one.show_as_stopped(sites, copies));
        let (place, before, hazards, missing_dirs) = Default::default();
        let held = HeldCluster {
            place,
            before,
            is_stateful_set: true,
            given_up,
            named: Default::default(),
            hazards,
            missing_dirs,
        };
        let plan = held.plan_recovery(&situation).expect("a plan");

        let limits_rollback = plan.steps.iter().any(|step| matches!(step.undo, Undo::Impossible(_)));
        assert_eq!(limits_rollback, is_limited, "{case}");
    }
}

#[test]
fn a_new_pair_at_the_gate_is_not_taken_for_the_cluster() {
    let check = |seconds, runs, dead: &[String]| {
        let (mut situation, given_up) = choose([Some((2, 9)); 3], dead);
        situation.sites.values_mut().for_each(|site| site.running = Observed::Known(runs));
        given_up::check_gated_majority(&make_workload(seconds), &situation.sites, &given_up)
            .map_err(|refusal| refusal.instead)
    };
    assert!(
        check([0, 900, 900], false, &[])
            .is_err_and(|instead| instead.to_string().contains("--assume-dead=n2,n3"))
    );
    assert_eq!(check([0, 900, 900], false, &["n2".into(), "n3".into()]), Ok(()));
    assert_eq!(check([0, 900, 900], true, &[]), Ok(()));
    assert_eq!(check([0, 0, 0], false, &[]), Ok(()));
}
