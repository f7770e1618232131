//! Single emergencies in which the generated histories have found a fault, with one host lost at every moment.

use super::emergency::Emergency;
use super::world::World;
use super::{Ending, History, play};
use crate::facts::BackendKind;
use crate::plan::dice::Dice;
use crate::plan::{AnyCondition, DataLoss};
use crate::recover::plan_recovery;
use crate::way_out_tests::operator::{BACKUP, Options};

/// The first of its kind that fits.
fn find_world(backend: BackendKind, emergency: Emergency, fits: fn(&World) -> bool) -> impl Fn() -> World {
    let seed = (0..200).find(|seed| fits(&emergency.build(backend, Dice(*seed)))).expect("such an emergency");
    move || emergency.build(backend, Dice(seed))
}

fn has_three_members(world: &World) -> bool {
    world.declared.len() == 3
}

fn lose_first_host(build: impl Fn() -> World) -> Vec<History> {
    lose_host(0, build)
}

/// The host is lost before the first action, and after each in turn.
fn lose_host(host: usize, build: impl Fn() -> World) -> Vec<History> {
    let actions = play(0, build(), |_| {}).quorate.world.actions;
    let histories = std::iter::once(0)
        .chain((1..actions).step_by(2))
        .map(|at| play(0, World { coming_loss: Some((at, host)), ..build() }, |_| {}));
    let histories: Vec<History> = histories.collect();
    for history in &histories {
        let story = &history.quorate.world.story;
        assert!(!matches!(history.ending, Ending::Fault(_)), "{:?}\n{}", history.ending, story.join("\n"));
    }
    histories
}

fn count_lines(histories: &[History], part: &str) -> usize {
    let served = histories.iter().filter(|history| matches!(history.ending, Ending::Serves(_)));
    served.flat_map(|history| &history.quorate.world.story).filter(|line| line.contains(part)).count()
}

#[test]
fn a_lost_source_with_a_full_disk_is_named_and_its_fetched_files_are_used() {
    let is_stopped = |world: &World| has_three_members(world) && !world.runs("n1");
    let histories = lose_first_host(find_world(BackendKind::Etcd, Emergency::FullDisk, is_stopped));
    assert!(
        count_lines(&histories, "tries recover run --assume-dead=n1 --snapshot=/state/r1/evidence/before.db")
            > 0
    );
    assert_eq!(count_lines(&histories, "--snapshot=/state/r1/evidence/data-n1/member/snap/db"), 1);
}

#[test]
fn a_host_that_is_lost_before_the_first_change_takes_no_further_command() {
    let histories = lose_first_host(find_world(BackendKind::Vault, Emergency::Staging, |_| true));
    assert_eq!(histories[0].ending, Ending::Serves(4));
}

#[test]
fn members_that_began_again_are_never_the_source_of_a_successor() {
    for backend in [BackendKind::Etcd, BackendKind::Zookeeper] {
        let histories = lose_first_host(find_world(backend, Emergency::RestartedEmpty, |_| true));
        assert_eq!(histories[0].ending, Ending::Hopeless);
        assert_eq!(histories[0].quorate.journals.len(), 1, "no second plan");
    }
}

#[test]
fn a_successor_states_that_writes_to_the_lost_first_member_are_lost() {
    let is_first =
        |world: &World| has_three_members(world) && world.find_replica("n1") == world.find_replica("n2");
    let histories = lose_first_host(find_world(BackendKind::Etcd, Emergency::NewAddresses, is_first));
    let mut losses =
        histories.iter().filter_map(|history| history.quorate.journals.get(1)?.plan()?.loss.clone());
    let why = "run r1 had started n1. Writes that only this member has are lost.".to_owned();
    assert!(losses.any(|loss| loss == DataLoss::AtRisk { why: why.clone(), entries: Vec::new() }));
}

#[test]
fn the_copy_of_a_run_goes_before_a_disk_with_less() {
    let is_ahead = |world: &World| {
        let end = |name| world.find_replica(name).map(|replica| replica.position());
        end("n2").is_some() && end("n1") > end("n2")
    };
    let histories = lose_first_host(find_world(BackendKind::Zookeeper, Emergency::OnlyDisks, is_ahead));
    assert!(count_lines(&histories, "of the snapshot are lost") > 0);
}

#[test]
fn a_joiner_keeps_the_only_copy() {
    let has_one_joiner =
        |world: &World| has_three_members(world) && world.lost.len() == 1 && world.starts.contains_key("n1");
    let histories = lose_first_host(find_world(BackendKind::Consul, Emergency::Survivors, has_one_joiner));
    assert!(count_lines(&histories, "plan r2") > 0);
}

#[test]
fn the_backup_of_one_zookeeper_server_goes_onto_three() {
    let had_one = |world: &World| {
        world.remembered.is_none()
            && world.list_sound_copies().all(|copy| copy.voters.iter().flatten().count() == 1)
    };
    let world = find_world(BackendKind::Zookeeper, Emergency::NewHosts, had_one)();
    assert_eq!(play(0, world, |_| {}).ending, Ending::Serves(3));
}

#[test]
fn check_leads_to_a_recovery_from_one_stopped_server() {
    for backend in BackendKind::ALL {
        let world = find_world(backend, Emergency::OnlyDisks, |world| {
            has_three_members(world) && world.lost.len() == 2
        })();
        assert_eq!(play(0, world, |_| {}).ending, Ending::Serves(3), "{backend:?}");
    }
}

#[test]
fn empty_consul_servers_do_not_hide_that_the_quorum_is_lost() {
    let is_forming = |world: &World| !world.runs("n1") && world.state.list_quorums().is_empty();
    let world = find_world(BackendKind::Consul, Emergency::RestartedEmpty, is_forming)();
    assert_eq!(play(0, World { coming_loss: Some((0, 1)), ..world }, |_| {}).ending, Ending::Serves(3));
}

#[test]
fn a_copy_whose_settings_are_unread_may_reach_its_original() {
    for backend in [BackendKind::Consul, BackendKind::Vault] {
        let others = ["--allow-foreign-snapshot".to_owned()].into();
        let options = Options { snapshot: Some(BACKUP.into()), others, ..Options::default() };
        let mut world = find_world(backend, Emergency::Staging, |_| true)();
        let mut situation = world.observe_situation("r1", &options, &[]);
        let reaches_original = |situation: &_| {
            let hazards = plan_recovery(situation).expect("a plan").open_hazards;
            hazards.iter().any(|hazard| hazard.name() == crate::hazard::HazardName::CopyReachesOriginal)
        };
        assert!(!reaches_original(&situation), "{backend:?}");
        let site = situation.sites.values_mut().next().expect("a site");
        (site.consul.setup, site.vault.setup) = (None, None);
        assert!(reaches_original(&situation), "{backend:?}");
    }
}

#[test]
fn a_cloned_host_of_consul_must_forget_the_original() {
    let others = ["--allow-foreign-snapshot".to_owned()].into();
    let options = Options { snapshot: Some(BACKUP.into()), others, ..Options::default() };
    let plan_copy = |agent: &str| {
        let mut world = find_world(BackendKind::Consul, Emergency::Staging, |_| true)();
        let mut situation = world.observe_situation("r1", &options, &[]);
        let site = situation.sites.get_mut("n7").expect("a site");
        site.consul.note_known_agents(
            "/data/serf/local.snapshot".into(),
            &format!("alive: a b {agent}:8301\nclock: 4\n"),
        );
        plan_recovery(&situation).map(drop).map_err(|refusal| refusal.instead.to_string())
    };
    assert_eq!(plan_copy("10.0.0.6"), Ok(()));
    assert!(plan_copy("n1").is_err_and(|advice| advice.contains("mv /data/serf/local.snapshot ")));
}

#[test]
fn a_copy_of_consul_joins_only_its_own_servers() {
    let plan_copy = |join: &str, dead: &[&str]| {
        let options = Options {
            dead: dead.iter().map(|name| (*name).to_owned()).collect(),
            snapshot: Some(BACKUP.into()),
            others: ["--allow-foreign-snapshot".to_owned()].into(),
        };
        let mut world = find_world(BackendKind::Consul, Emergency::Staging, |_| true)();
        let mut situation = world.observe_situation("r1", &options, &[]);
        let setup = situation.sites.get_mut("n7").and_then(|site| site.consul.setup.as_mut());
        setup.expect("its settings").joins = [join.to_owned()].into();
        plan_recovery(&situation).map(drop).map_err(|refusal| refusal.why)
    };
    assert_eq!(plan_copy("10.0.0.6", &[]), Ok(()));
    for (join, dead) in [("n1", &[][..]), ("n2", &["n1"]), ("consul.internal", &[]), ("provider=aws", &[])] {
        assert!(
            plan_copy(join, dead).is_err_and(|why| why.contains(&format!("n7 would join {join}"))),
            "{join}"
        );
    }
}

#[test]
fn the_members_of_a_backup_are_probed_although_they_are_called_dead() {
    for backend in [BackendKind::Etcd, BackendKind::Consul, BackendKind::Vault] {
        let mut world = find_world(backend, Emergency::Staging, |world| world.original.len() == 3)();
        let options = Options {
            dead: world.original.clone(),
            snapshot: Some(BACKUP.into()),
            others: ["--allow-foreign-snapshot".to_owned()].into(),
        };
        let plan = plan_recovery(&world.observe_situation("r1", &options, &[])).expect("a plan");
        let is_probed = |condition: &AnyCondition| matches!(condition, AnyCondition::PortsClosed(closed) if closed.member == "the former n2");
        assert!(plan.steps[0].pre.iter().any(is_probed), "{backend:?}");
    }
}

#[test]
fn a_successor_plans_with_the_voters_from_before_the_run() {
    let has_one_left = |world: &World| has_three_members(world) && world.lost.len() == 1;
    for backend in [BackendKind::Consul, BackendKind::Zookeeper] {
        let histories = lose_host(1, find_world(backend, Emergency::OnlyDisks, has_one_left));
        assert!(count_lines(&histories, "plan r2") > 0, "{backend:?}");
        let histories = lose_host(2, find_world(backend, Emergency::FullDisk, has_three_members));
        assert!(count_lines(&histories, "plan r2") > 0, "{backend:?}");
    }
}

#[test]
fn a_host_that_returns_with_the_term_of_an_undone_run_loses_the_election() {
    let mut history = super::play_seeds(BackendKind::Consul, &Emergency::ALL, 1880..1883, |_| {})
        .last()
        .expect("a history");
    let world = &mut history.quorate.world;
    assert!(world.story.contains(&"  undone: 07-keep-files-n2".to_owned()), "{}", world.story.join("\n"));
    world.return_host();
    assert_eq!((history.ending, super::find_fault(world)), (Ending::Serves(3), None));
}
