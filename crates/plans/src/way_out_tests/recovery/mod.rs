//! Generated emergencies. Any one host can be lost at any step, and may return at the end. While one sound copy and one host
//! exist, the cluster serves within four commands. No refusal is repeated, there is never a second cluster, and nothing is lost
//! beyond what a plan has stated.

mod cases;
mod commands;
mod driver;
mod emergency;
mod facts;
mod planning;
mod situation;
mod way;
mod world;

use crate::facts::BackendKind;
use crate::plan::Plan;
use crate::plan::dice::Dice;
use commands::Quorate;
use emergency::Emergency;
use std::collections::BTreeMap;
use std::ops::Range;
use world::World;

/// The first history of each emergency loses no host, and shows how long its run is.
const HISTORIES_PER_EMERGENCY: u64 = 10;
/// The histories for each system, which cover every emergency once.
const SAMPLE: u64 = HISTORIES_PER_EMERGENCY * Emergency::ALL.len() as u64;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Ending {
    /// The cluster serves after this many commands.
    Serves(usize),
    /// No sound copy or no host is left.
    Hopeless,
    Fault(&'static str),
}

struct History {
    seed: u64,
    ending: Ending,
    quorate: Quorate,
}

fn judge(quorate: &mut Quorate) -> Ending {
    let followed = way::follow_advice(quorate);
    let world = &mut quorate.world;
    world.watch_for_harm();
    let commands = match (world.harm, followed) {
        (Some(harm), _) => return Ending::Fault(harm),
        _ if !world.can_recover() => return Ending::Hopeless,
        (None, Err(fault)) => return Ending::Fault(fault),
        (None, Ok(commands)) => commands,
    };
    let before = find_fault(world);
    if before.is_none() && world.dice.one_in(2) {
        world.return_host();
    }
    before.or_else(|| find_fault(world)).map_or(Ending::Serves(commands), Ending::Fault)
}

fn find_fault(world: &World) -> Option<&'static str> {
    let Some(quorum) = world.find_serving() else {
        return Some("the last command succeeds, and no cluster serves");
    };
    let kept = world.state.replicas[&quorum[0]].writes().collect();
    match () {
        () if world.harm.is_some() => world.harm,
        () if !world.promised.is_subset(&kept) => Some("more is lost than was stated"),
        () if !world.passed_over.is_subset(&kept) => Some("a copy with more data is passed over"),
        () => None,
    }
}

/// The first seed is a multiple of [`HISTORIES_PER_EMERGENCY`].
fn play_seeds(
    backend: BackendKind,
    emergencies: &[Emergency],
    seeds: Range<u64>,
    change_plan: fn(&mut Plan),
) -> impl Iterator<Item = History> {
    let mut actions = 0;
    seeds.map(move |seed| {
        let number = seed / HISTORIES_PER_EMERGENCY;
        let mut world = emergencies[number as usize % emergencies.len()].build(backend, Dice(!number));
        world.dice = Dice(seed);
        let is_calm = seed % HISTORIES_PER_EMERGENCY == 0;
        world.coming_loss = (!is_calm).then(|| (world.dice.below(actions.max(1)), world.dice.below(60)));
        let history = play(seed, world, change_plan);
        if is_calm {
            actions = history.quorate.world.actions;
        }
        history
    })
}

fn play(seed: u64, world: World, change_plan: fn(&mut Plan)) -> History {
    let mut quorate = Quorate { world, journals: Vec::new(), remembered_before_run: None, change_plan };
    let ending = judge(&mut quorate);
    History { seed, ending, quorate }
}

fn assert_operator_arrives(backend: BackendKind, count: u64) {
    assert_histories_end_well(backend, &Emergency::ALL, count);
}

fn assert_histories_end_well(backend: BackendKind, emergencies: &[Emergency], count: u64) {
    let mut counts = BTreeMap::<Ending, u64>::new();
    let mut stories = BTreeMap::<(Ending, Emergency), Vec<String>>::new();
    let mut record = String::new();
    for History { seed, ending, quorate } in play_seeds(backend, emergencies, 0..count, |_| {}) {
        let World { emergency, story, .. } = quorate.world;
        let told = format!("## {backend:?} {emergency:?}, seed {seed}: {ending:?}\n{}\n", story.join("\n"));
        record += &told;
        *counts.entry(ending).or_default() += 1;
        if matches!(ending, Ending::Fault(_)) {
            stories.entry((ending, emergency)).or_default().push(told);
        }
    }
    println!("{backend:?}: {counts:?}");
    // For comparing all plans and refusals before and after a change of the planner.
    if let Some(dir) = std::env::var_os("QUORATE_RECORD_HISTORIES") {
        std::fs::write(
            std::path::Path::new(&dir).join(format!("{}-{:?}", backend.name(), emergencies[0])),
            record,
        )
        .expect("a directory");
    }
    let shortest = stories.into_values().filter_map(|all| all.into_iter().min_by_key(String::len));
    let shortest: Vec<String> = shortest.collect();
    assert!(shortest.is_empty(), "the shortest history of each kind:\n{}", shortest.join("\n"));
    let serving = counts.iter().filter(|(ending, _)| matches!(ending, Ending::Serves(_)));
    let serving: u64 = serving.map(|(_, found)| found).sum();
    assert!(serving * 4 >= count * 3, "too few histories prove anything: {counts:?}");
}

/// As if a plan did not say whose steps they are: then no run can go on without a lost host.
fn remove_members(plan: &mut Plan) {
    plan.members.clear();
}

#[test]
fn the_operator_finds_a_dead_end_if_no_run_can_do_without_a_host() {
    for backend in BackendKind::ALL {
        let mut endings =
            play_seeds(backend, &Emergency::ALL, 0..SAMPLE, remove_members).map(|history| history.ending);
        assert!(endings.any(|ending| ending == Ending::Fault("a refusal is repeated")), "{backend:?}");
    }
}

#[test]
fn the_operator_chooses_between_disks_with_different_writes() {
    let count = if cfg!(feature = "slow") { 600 } else { 4 * HISTORIES_PER_EMERGENCY };
    BackendKind::ALL
        .into_iter()
        .for_each(|backend| assert_histories_end_well(backend, &Emergency::WITH_CHOICE, count));
}

#[test]
fn no_backup_and_no_old_cluster_is_passed_over() {
    let count = if cfg!(feature = "slow") { 400 } else { 2 * HISTORIES_PER_EMERGENCY };
    BackendKind::ALL
        .into_iter()
        .for_each(|backend| assert_histories_end_well(backend, &Emergency::WITH_OTHER_COPY, count));
}

/// A test for each system, so that they run side by side.
macro_rules! test_each_system {
    ($count:expr) => {
        #[test]
        fn the_operator_of_etcd_arrives() {
            assert_operator_arrives(BackendKind::Etcd, $count);
        }

        #[test]
        fn the_operator_of_zookeeper_arrives() {
            assert_operator_arrives(BackendKind::Zookeeper, $count);
        }

        #[test]
        fn the_operator_of_consul_arrives() {
            assert_operator_arrives(BackendKind::Consul, $count);
        }

        #[test]
        fn the_operator_of_vault_arrives() {
            assert_operator_arrives(BackendKind::Vault, $count);
        }
    };
}

test_each_system!(if std::env::var_os("QUORATE_RECORD_HISTORIES").is_some() { 900 } else { SAMPLE });

#[cfg(feature = "slow")]
mod matrix {
    use super::{BackendKind, assert_operator_arrives};

    test_each_system!(2500);
}
