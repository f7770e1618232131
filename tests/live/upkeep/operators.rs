//! Two operators on two machines, and one cluster that needs upkeep.

use super::*;
use crate::common::wait;
use crate::recover::helpers::Running;
use crate::recover::other_operator::{command_elsewhere, elsewhere};

/// A restart of the colleague, whose command waits for the file `gate` while its member is stopped.
fn hold_member(cluster: &Cluster, members: &str) -> Running {
    let [begun, gate] = ["begun", "gate"].map(|name| cluster.home.path(name));
    let command = format!("touch {}; until [ -e {} ]; do sleep 0.1; done", begun.display(), gate.display());
    let restart = ["restart", "--members", members, "--command", &command, "--yes"];
    let run = Running::of(cluster, command_elsewhere(cluster, &restart));
    wait("the command runs", || begun.exists());
    run
}

fn a_second_operator_is_told_who_holds_the_lock(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let follower = cluster.with_role("follower").remove(0);
    let first = hold_member(&cluster, &follower);
    // Neither costs the quorum, so no other guard refuses them.
    for command in [&["restart", "--members", &follower][..], &["member", "replace", &follower]] {
        cluster.run(&[command, &["--yes"]].concat()).exits(4).says(&["colleague@"]);
    }
    cluster.home.file("gate", "");
    let (code, said) = first.ends();
    assert_eq!(code, 0, "{said}");
    let after = cluster.run(&["restart", "--members", &follower, "--yes"]).exits(0);
    assert!(!after.stderr.contains("colleague@"), "{}", after.stderr);
    clients.verify();
}
cases!(a_second_operator_is_told_who_holds_the_lock {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn a_restart_is_taken_over_without_its_command() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    hold_member(&cluster, "n1,n2,n3").kill();
    let report = cluster.check(&[]).json().to_string();
    assert!(report.contains("colleague@") && report.contains("do not start"), "{report}");
    cluster
        .run(&["recover", "resume", "--yes"])
        .exits(4)
        .says(&["never taken from another machine", "--command"]);
    let [noted, gate] = ["noted", "gate"].map(|name| cluster.home.path(name));
    // It fails if it runs beside the first one.
    let command = format!("test -e {} && echo $QUORATE_MEMBER >> {}", gate.display(), noted.display());
    let resume = ["recover", "resume", "--yes", "--command", &command, "--config", cluster.config()];
    let mut resumed = Running::start(&cluster, &resume);
    resumed.says("begun by colleague@");
    (0..5).for_each(|_| clients.wait_for_writes());
    cluster.home.file("gate", "");
    let (code, said) = resumed.ends();
    assert_eq!(code, 0, "{said}");
    assert_eq!(std::fs::read_to_string(noted).expect("the command ran").lines().count(), 3);
    elsewhere(&cluster, &["recover", "resume", "--yes"]).exits(4).says(&["it is finished"]);
    clients.verify();
}

#[test]
fn a_holder_that_is_suspended_loses_the_lock_and_stops() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    fragment(&cluster);
    let mut first = Running::of(&cluster, command_elsewhere(&cluster, &["restart", "--yes", "-v"]));
    first.says("02-start-");
    first.signal("-STOP");
    cluster.lab("start", &["n1", "n2", "n3"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["defrag", "--yes"]).exits(0).says(&["colleague@", "no longer renews its lock"]);
    let [begun, gate] = ["begun", "gate"].map(|name| cluster.home.path(name));
    let command = format!("touch {}; until [ -e {} ]; do sleep 0.1; done", begun.display(), gate.display());
    let second = ["restart", "--members=n3", "--command", &command, "--yes", "--config", cluster.config()];
    let second = Running::start(&cluster, &second);
    wait("the command runs", || begun.exists());
    first.signal("-CONT");
    let (code, said) = first.ends();
    assert!(code == 75 && !said.contains("04-stop-"), "{code}: {said}");
    cluster.home.file("gate", "");
    assert_eq!(second.ends().0, 0);
}

#[test]
fn a_run_that_keeps_a_member_stopped_is_not_worked_against() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let backup = cluster.home.path("backup.db").display().to_string();
    cluster.run(&["snapshot", "save", &backup]).exits(0);
    elsewhere(&cluster, &["restart", "--members=n2", "--command=false", "--yes"]).exits(75);
    for command in
        [&["restart", "--members=n2"][..], &["recover", "run", "--snapshot", &backup, "--replace-data"]]
    {
        cluster.run(&[command, &["--yes"]].concat()).exits(4).says(&["colleague@", "has stopped n2"]);
    }
    cluster.run(&["recover", "rollback", "--yes"]).exits(0);

    // The first machine learns of that end.
    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    let report = elsewhere(&cluster, &["check", "-o", "json"]).stdout;
    assert!(report.contains("Start it") && !report.contains("is not finished"), "{report}");
    elsewhere(&cluster, &["restart", "--members=n3", "--yes"]).exits(0);
}

#[test]
fn a_run_of_upkeep_starts_nothing_during_a_recovery() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let first = hold_member(&cluster, "n3");
    cluster.lab("kill", &["n2"]);
    cluster.wait_for_quorum_state("lost");
    kill_at(&cluster, &["recover", "run", "--assume-dead=n2,n3"], "restore-n1: done");
    cluster.home.file("gate", "");
    let (code, said) = first.ends();
    assert!(code == 75 && said.contains("must not start"), "{code}: {said}");
    elsewhere(&cluster, &["recover", "rollback", "--yes"]).exits(4).says(&["recovery", "is not finished"]);
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}

#[test]
fn a_recovery_is_not_rolled_back_after_a_replacement() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    crate::recover::helpers::lose_two(&cluster);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    let run = cluster.run(&["recover", "status", "-o", "json"]).json()["runs"][0]["run"].take();
    cluster.run(&["member", "replace", "n3", "--even-if-alive", "--yes"]).exits(0);
    cluster
        .run(&["recover", "rollback", "--yes", "--run", run.as_str().expect("an id")])
        .exits(4)
        .says(&["has got a vote"]);
    cluster.wait_for_quorum_state("healthy");
}
