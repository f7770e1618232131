//! Generated histories on real servers. `crates/plans/src/recover/history_tests.rs` has the same events on a model, and far more of them.

use super::oracle::data_dir;
use super::world::World;
use crate::common::CommandResult;
use sha2::{Digest, Sha256};

/// The number of the step after which the run is killed, and the events that follow, come from the seed.
fn no_write_is_lost(backend: &'static str, seed: u8) {
    let dice = Sha256::digest([seed]).map(usize::from);
    let mut world = World::stuck(backend);
    if dice[0].is_multiple_of(2) {
        world.leave_out_n3();
    }
    let plan = world.recover("plan").exits(0).json();
    let steps: Vec<&str> =
        plan["steps"].as_array().expect("steps").iter().filter_map(|step| step["id"].as_str()).collect();
    // Until then, n1 runs on its old data and no other server does.
    let calm =
        steps.iter().position(|id| ["-stop-n1", "-fence-n1", "-start-"].iter().any(|slug| id.contains(slug)));
    let calm = calm.expect("a server is started");
    // The step after the one that is named may be done too.
    let last = if dice[1].is_multiple_of(3) { dice[2] % (steps.len() - 3) } else { dice[2] % (calm - 1) };
    world.run_until(&format!("{}: ", steps[last]));
    let mut ended = None;
    for event in &dice[3..5] {
        let is_free = |member: &usize| last + 1 < calm && !data_dir(&world.cluster, *member).exists();
        match event % 5 {
            0 | 1 if let Some(member) = [2, 1].into_iter().find(is_free) => world.serve_for_a_while(member),
            2 if last + 1 < calm => {
                world.cluster.lab("pause", &["n1"]);
                world.cluster.check(&["--timeout=1s"]);
                world.cluster.lab("resume", &["n1"]);
            }
            3 => ended = run_as_other_operator(&world),
            _ => {
                std::fs::write(world.silent(), "").expect("written");
                ended = Some(world.recover("resume")).filter(|ran| ran.code == 0);
                std::fs::remove_file(world.silent()).expect("removed");
                break;
            }
        }
        if ended.is_some() {
            break;
        }
    }
    if ended.is_none() {
        finish(&world, dice[5].is_multiple_of(3));
    }
    world.assert_no_write_is_lost();
}

/// It is refused if this run has left its marker.
fn run_as_other_operator(world: &World) -> Option<CommandResult> {
    let output = world.command("run").env("XDG_STATE_HOME", world.cluster.home.path("elsewhere")).output();
    let ran = CommandResult::new("recover run, elsewhere".into(), &output.expect("quorate starts"));
    assert!([0, 4].contains(&ran.code), "{}", ran.stderr);
    Some(ran).filter(|ran| ran.code == 0)
}

/// As the hints say. There is always a way to a cluster that serves.
fn finish(world: &World, prefers_rollback: bool) {
    if !prefers_rollback && world.recover("resume").code == 0 {
        return;
    }
    let rollback = world.recover("rollback");
    if rollback.code == 0 || rollback.stderr.contains("no run is unfinished") {
        crate::common::wait("there is a plan", || world.recover("plan").code == 0);
        world.recover("run").exits(0);
    } else {
        let resume = world.recover("resume");
        assert_eq!(resume.code, 0, "neither way is open:\n{}\n{}", rollback.stderr, resume.stderr);
    }
}

macro_rules! for_each_seed {
    ($function:ident $($name:ident = $seed:literal)*) => {
        fn $function(seed: u8) {
            no_write_is_lost(stringify!($function), seed);
        }

        cases!($function {} matrix { $($name($seed)),* });
    };
}

macro_rules! for_thirty_seeds {
    ($function:ident) => {
        for_each_seed!($function
            s00 = 0 s01 = 1 s02 = 2 s03 = 3 s04 = 4 s05 = 5 s06 = 6 s07 = 7 s08 = 8 s09 = 9
            s10 = 10 s11 = 11 s12 = 12 s13 = 13 s14 = 14 s15 = 15 s16 = 16 s17 = 17 s18 = 18 s19 = 19
            s20 = 20 s21 = 21 s22 = 22 s23 = 23 s24 = 24 s25 = 25 s26 = 26 s27 = 27 s28 = 28 s29 = 29
        );
    };
}

for_thirty_seeds!(etcd);
for_thirty_seeds!(zookeeper);
for_thirty_seeds!(consul);
for_each_seed!(consul_wal s00 = 0 s01 = 1 s02 = 2 s03 = 3 s04 = 4 s05 = 5);
for_each_seed!(consul_mixed s06 = 6 s07 = 7 s08 = 8 s09 = 9);
