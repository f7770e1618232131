//! The world changes between the plan and a step.

use super::helpers::Running;
use super::oracle::data_dir;
use super::reseed::Store;
use super::world::World;
use crate::common::wait;

#[track_caller]
fn roll_back_and_keep_data(world: &World) {
    let end = world.recover("rollback").exits(0).stdout;
    assert!(end.contains("has changed meanwhile, and is kept") && !end.contains("as it was"), "{end}");
}

fn a_run_stops_if_the_old_cluster_has_written_since(backend: &'static str) {
    let mut world = World::stuck(backend);
    world.run_until("fence-n2: done");
    world.serve_for_a_while(2);
    world.recover("resume").exits(75).says(&[
        "the data has changed since the plan was made",
        "n1 has data up to",
        "recover rollback",
    ]);
    roll_back_and_keep_data(&world);
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

cases!(a_run_stops_if_the_old_cluster_has_written_since { etcd("etcd"), zookeeper("zookeeper"), consul("consul") }
    matrix { consul_wal("consul_wal") });

fn a_rollback_keeps_what_the_old_cluster_has_written_since(backend: &'static str) {
    let mut world = World::stuck(backend);
    world.leave_out_n3();
    std::fs::write(world.broken(), "").expect("written");
    world.recover("run").exits(75).says(&["start-n2 failed"]);
    world.serve_for_a_while(2);
    roll_back_and_keep_data(&world);
    std::fs::remove_file(world.broken()).expect("removed");
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

cases!(a_rollback_keeps_what_the_old_cluster_has_written_since { zookeeper("zookeeper"), consul("consul") }
    matrix { consul_wal("consul_wal") });

/// An operator starts a server that has its new data before the run does.
#[test]
fn a_rollback_of_zookeeper_does_not_take_new_data_that_has_writes() {
    let mut world = World::stuck("zookeeper");
    world.run_until("seed-n2: done");
    world.cluster.lab("start", &["n2"]);
    world.write();
    world.cluster.lab("kill", &["n2"]);
    world.recover("rollback").exits(4).says(&["a client has written"]);
}

fn a_plan_that_waited_does_not_run_over_a_finished_recovery(backend: &'static str) {
    let mut world = World::stuck(backend);
    let id = world.recover("plan").exits(0).json()["cluster_id"].as_str().expect("an id").to_owned();
    let summary = world.cluster.home.run(&["recover", "plan", "--config", &world.config]).exits(0).stdout;
    assert!(summary.lines().count() <= 23 && summary.contains(" steps in about "), "{summary}");
    let mut late = Running::at_a_terminal(&world.cluster, &["recover", "run", "--config", &world.config]);
    late.says("to continue: ");
    let screen: Vec<String> = late.text().lines().rev().take(24).map(str::to_owned).collect();
    for words in ["LOSS: possible", "The data is", "It can be rolled back until"] {
        assert!(screen.iter().any(|line| line.starts_with(words)), "{words}: {screen:#?}");
    }
    let mut other = world.command("run");
    assert!(
        other
            .env("XDG_STATE_HOME", world.cluster.home.path("elsewhere"))
            .output()
            .expect("runs")
            .status
            .success()
    );
    world.write();
    world.cluster.lab("kill", &["n2", "n3"]);
    world.cluster.wait_for_quorum_state("lost");
    late.types(&id);
    let (code, text) = late.ends();
    assert!(code == 4 && text.contains("since this plan was made, recovered"), "{code}: {text}");
    world.cluster.lab("start", &["n2", "n3"]);
    world.assert_no_write_is_lost();
}

cases!(a_plan_that_waited_does_not_run_over_a_finished_recovery { etcd("etcd"), zookeeper("zookeeper"), consul("consul") }
    matrix { consul_wal("consul_wal") });

/// n2 has writes that n1 lacks, and does not start. n3 is lost.
fn leave_newer_disk(backend: &'static str) -> World {
    lose_quorum_but_keep_disk(write_without_n1(backend))
}

fn write_without_n1(backend: &'static str) -> World {
    let mut world = World::healthy(backend);
    world.cluster.lab("kill", &["n1"]);
    world.write_through(1);
    world
}

fn lose_quorum_but_keep_disk(mut world: World) -> World {
    world.lose(&[1, 2]);
    let dir = data_dir(&world.cluster, 1);
    std::fs::rename(dir.with_extension("lost"), &dir).expect("renamed");
    world.cluster.lab("start", &["n1"]);
    world.options.extend(["--assume-dead=n2", "--accept=newer-disk"]);
    wait("n1 answers", || world.recover("plan").code == 0);
    world
}

#[test]
fn the_newer_disk_of_a_stopped_zookeeper_server_is_used() {
    let mut world = leave_newer_disk("zookeeper");
    world.options.pop();
    std::fs::write(data_dir(&world.cluster, 1).join("version-2/currentEpoch"), "")
        .expect("as a full disk leaves it");
    let plan = world.recover("run").exits(0).stdout;
    assert!(plan.contains("n2 is stopped, and has newer data"), "{plan}");
    world.assert_no_write_is_lost();
}

fn the_newer_disk_of_a_stopped_consul_server_is_used(backend: &'static str) {
    let mut world = leave_newer_disk(backend);
    world.options.pop();
    let copies = world.recover("plan").exits(0).json()["copies"].take();
    let row = |at: usize| (copies[at]["name"].as_str(), copies[at]["standing"].as_str());
    assert_eq!([row(0), row(1)], [(Some("n2"), Some("source")), (Some("n1"), Some("contained"))], "{copies}");
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

cases!(the_newer_disk_of_a_stopped_consul_server_is_used { bolt_db("consul"), wal("consul_wal") });

#[test]
fn a_newer_disk_that_is_damaged_is_a_hazard_and_can_be_rescued() {
    let world = write_without_n1("etcd");
    let dir = data_dir(&world.cluster, 1);
    // etcd writes its database up to 100 ms after its answer. Until then, no file shows that the last write had a majority.
    wait("the database of n2 has the last key", || {
        let database = std::fs::read(dir.join("member/snap/db")).expect("readable");
        database.array_windows().any(|field| field == b"\x0a\x02w9")
    });
    let mut world = lose_quorum_but_keep_disk(world);
    world.options.pop();
    let mut database = std::fs::read(dir.join("member/snap/db")).expect("readable");
    database[..2 * 4096].fill(0);
    std::fs::write(dir.join("member/snap/db"), database).expect("written");
    world.recover("run").exits(4).says(&["hazard newer-disk", "quorate snapshot salvage"]);
    let rescued = world.cluster.home.path("rescued.db").display().to_string();
    world.cluster.home.run(&["snapshot", "salvage", &dir.display().to_string(), &rescued]).exits(0);
    world.options.push(format!("--snapshot={rescued}").leak());
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

fn a_disk_of_another_cluster_is_neither_started_nor_used(backend: &'static str) {
    let mut world = World::healthy_with_prefix(backend, "w-own");
    let other = World::healthy(backend);
    let client = Store::open(other.cluster.endpoints()[0]);
    (0..40).for_each(|number| wait("a write succeeds", || client.put(&format!("other{number}"))));
    other.cluster.lab("kill", &["n1", "n2", "n3"]);
    world.lose(&[1, 2]);
    std::fs::rename(data_dir(&other.cluster, 1), data_dir(&world.cluster, 1)).expect("renamed");
    world.recover("run").exits(4).says(&["the disks are of different clusters", "--assume-dead=n2"]);
    world.options.push("--assume-dead=n2");
    world.recover("run").exits(4).says(&["hazard foreign-disk"]);
    world.options.push("--accept=foreign-disk");
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

cases!(a_disk_of_another_cluster_is_neither_started_nor_used { zookeeper("zookeeper"), consul("consul") });

fn a_resume_starts_a_joiner_that_has_ended(backend: &'static str) {
    let mut world = World::stuck(backend);
    world.run_until(if backend == "etcd" { "promote-n2: done" } else { "verify-online: done" });
    world.cluster.lab("kill", &["n2"]);
    world.recover("resume").exits(0);
    world.assert_no_write_is_lost();
}

cases!(a_resume_starts_a_joiner_that_has_ended { etcd("etcd"), zookeeper("zookeeper"), consul("consul") });

fn one_old_consul_server_does_not_outvote_the_recovered_cluster(backend: &'static str) {
    let mut world = World::healthy(backend);
    let read_term = |world: &World, member: usize| {
        let agent = Store::open(world.cluster.endpoints()[member]).ask_consul("agent/self", None);
        let agent: serde_json::Value = serde_json::from_str(&agent).expect("JSON");
        agent["Stats"]["raft"]["term"].as_str().and_then(|term| term.parse::<u64>().ok()).expect("a term")
    };
    let has_pre_vote =
        backend == "consul_wal" || crate::versions::is_consul_from_1_20(crate::versions::consul());
    // More elections than n1 has by itself until it is recovered, and the new cluster has afterwards.
    let term = read_term(&world, 0) + if has_pre_vote { 6 } else { 25 };
    let old = Store::open(world.cluster.endpoints()[2]);
    world.cluster.lab("kill", &["n1", "n2"]);
    if has_pre_vote {
        // Since Raft 1.7, a server raises its term only if a majority would elect it.
        while read_term(&world, 2) < term {
            world.cluster.lab("kill", &["n3"]);
            world.cluster.lab("start", &["n2", "n3"]);
            wait("n2 and n3 have a leader", || old.put("only-on-the-lost"));
            world.cluster.lab("kill", &["n2"]);
        }
    } else {
        for goal in [term - 12, term] {
            wait("n3 has had many elections", || read_term(&world, 2) >= goal);
        }
    }
    world.cluster.lab("start", &["n2"]);
    wait("n2 and n3 write without n1", || old.put("only-on-the-lost"));
    world.lose(&[1, 2]);
    world.cluster.lab("start", &["n1"]);
    world.leave_out_n3();
    world.options.push("--restart-survivor=no");
    wait("n1 answers", || world.recover("plan").code == 0);
    world.recover("run").exits(0);
    world.write();
    world.cluster.lab("kill", &["n1"]);
    world.bring_back(2);
    world.write_through(1);
    world.cluster.lab("start", &["n1"]);
    world.assert_no_write_is_lost();
}

cases!(one_old_consul_server_does_not_outvote_the_recovered_cluster { bolt_db("consul"), wal("consul_wal") });

/// It accepts connections of clients, and answers none.
#[test]
fn an_etcd_survivor_that_was_restarted_without_a_quorum_is_recovered() {
    let mut world = World::stuck("etcd");
    // Its database then has all entries of its log, and it is stopped only for the swap.
    world.cluster.lab("kill", &["--signal=TERM", "n1"]);
    let dir = data_dir(&world.cluster, 1);
    std::fs::rename(dir.with_extension("lost"), &dir).expect("renamed");
    world.cluster.lab("start", &["n2"]);
    world.bring_back(2);
    world.write_through(1);
    world.lose(&[1, 2]);
    std::fs::rename(dir.with_extension("lost"), &dir).expect("renamed");
    world.cluster.lab("start", &["n1"]);
    world.options.push("--assume-dead=n2");
    wait("there is a plan", || world.recover("plan").code == 0);
    world.options.push("-v");
    let ran = world.recover("run").exits(0);
    let (_, after_restore) = ran.stderr.split_once("-verify-offline: done").expect("a verified restore");
    assert!(after_restore.contains("-fence-n1: done"), "{}", ran.stderr);
    world.assert_no_write_is_lost();
}

#[test]
fn a_disk_on_which_etcd_started_empty_does_not_prove_that_nothing_is_lost() {
    let mut world = World::healthy("etcd");
    world.cluster.lab("kill", &["n1"]);
    world.write_through(1);
    world.lose(&[1, 2]);
    world.cluster.lab("start", &["n2"]);
    let log = data_dir(&world.cluster, 1).join("member/wal");
    wait("n2 has a new log", || log.exists());
    world.cluster.lab("kill", &["--signal=TERM", "n2"]);
    world.options.push("--assume-dead=n2");
    let plan = world.recover("plan").exits(0).json();
    assert_eq!(plan["loss"]["kind"], "at-risk", "{}", plan["loss"]);
}

/// An operator starts a server that has its new data before the run does, and it stops again.
fn a_run_goes_on_after_its_cluster_has_served_early(backend: &'static str, prepared: &str) {
    let mut world = World::stuck(backend);
    if backend != "zookeeper" {
        world.options.push("--restart-survivor");
    }
    world.run_until(prepared);
    world.cluster.lab("start", &["n2"]);
    world.write();
    world.cluster.lab("kill", &["n2"]);
    world.cluster.wait_for_quorum_state("lost");
    world.recover("resume").exits(0);
    world.assert_no_write_is_lost();
}

cases!(a_run_goes_on_after_its_cluster_has_served_early {} matrix {
    zookeeper("zookeeper", "seed-n2: done"),
    consul("consul", "prepare-n2: done"),
    consul_wal("consul_wal", "prepare-n2: done"),
});

#[test]
fn a_stopped_zookeeper_server_is_not_given_to_servers_that_started_empty() {
    let mut world = World::healthy("zookeeper");
    world.lose(&[1, 2]);
    world.cluster.lab("kill", &["n1"]);
    let rename_data = |member: usize| {
        let dir = data_dir(&world.cluster, member);
        std::fs::rename(dir.join("version-2"), dir.join("before")).expect("renamed");
    };
    for member in [1, 2] {
        let dir = data_dir(&world.cluster, member);
        std::fs::rename(dir.with_extension("lost"), &dir).expect("renamed");
        rename_data(member);
    }
    world.cluster.lab("start", &["n2", "n3"]);
    wait("n2 leads or follows", || {
        let role = world.cluster.check(&[]).json()["clusters"][0]["members"][1]["role"].take();
        role == "leader" || role == "follower"
    });
    let anew = Store::open(world.cluster.endpoints()[1]);
    wait("the empty servers take a write", || anew.put("anew"));
    world.lose(&[2]);
    world.recover("plan").exits(4).says(&["n1 is stopped, and has the data from before", "Do not start it"]);
    world.cluster.lab("kill", &["n2"]);
    let dir = data_dir(&world.cluster, 1);
    std::fs::rename(dir.join("version-2"), dir.join("anew")).expect("renamed");
    world.cluster.lab("start", &["n1"]);
    wait("there is a plan", || world.recover("plan").code == 0);
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}
