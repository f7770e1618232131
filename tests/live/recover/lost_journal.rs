//! A run was killed and its journal is lost: the newest data may be in a directory that the run renamed.

use super::interrupt::runs_until;
use super::oracle::{Ctl, data_dir, take_disks};
use super::other_operator::elsewhere;
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::versions;
use std::collections::BTreeSet;
use std::process::Command;

const DEAD: [&str; 2] = ["--assume-dead", "n2"];

/// n1 has every acknowledged key, n2 is stopped and its whole disk lacks 30 of them, n3 is gone.
fn stuck_with_a_stale_member() -> (Cluster, BTreeSet<String>) {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let mut wrote = Ctl::new(&cluster, 0).puts("w/a", 10);
    cluster.lab("kill", &["n2"]);
    wait("the others lead themselves", || Ctl::new(&cluster, 0).run(&["put", "x", "v"]).status.success());
    wrote.extend(Ctl::new(&cluster, 0).puts("w/b", 30));
    cluster.lab("kill", &["n3"]);
    take_disks(&cluster, &[2]);
    cluster.wait_for_quorum_state("lost");
    (cluster, wrote)
}

/// Kills a run as soon as it says this, and deletes all that quorate knows of it.
fn lose_a_run(cluster: &Cluster, words: &str) {
    runs_until(cluster, words, &DEAD);
    std::fs::remove_dir_all(cluster.home.path("state/quorate/recover")).expect("removed");
}

/// The run may have renamed the restored directory too before it was killed: here it was killed a moment earlier.
fn undo_next_rename(cluster: &Cluster) {
    let data = data_dir(cluster, 0);
    if data.exists() {
        let beside = std::fs::read_dir(data.parent().expect("a parent")).expect("readable").flatten();
        let aside = beside.map(|entry| entry.path()).find(|path| {
            path.is_dir()
                && path.extension().is_none_or(|end| end != "journal")
                && path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("data.quorate-"))
        });
        let mut restored = aside.expect("the old data").into_os_string();
        restored.push(".new");
        std::fs::rename(&data, restored).expect("renamed");
    }
}

/// Types the commands of a refusal.
pub(super) fn type_commands(refused: &CommandResult) {
    let (_, advice) = refused.stderr.split_once("If that journal is lost: ").expect("advice");
    let commands = advice.split('`').skip(1).step_by(2);
    let commands: Vec<&str> = commands.filter(|command| !command.starts_with("quorate ")).collect();
    assert!(!commands.is_empty(), "{}", refused.stderr);
    for command in commands {
        let ran = Command::new("sh").args(["-c", command]).output().expect("a shell");
        assert!(ran.status.success(), "{command}: {}", String::from_utf8_lossy(&ran.stderr));
    }
}

#[test]
fn old_data_that_a_lost_run_moved_is_put_back_before_anything_is_planned() {
    let (cluster, wrote) = stuck_with_a_stale_member();
    lose_a_run(&cluster, "aside-data-n1: done");
    undo_next_rename(&cluster);
    let run = [&["recover", "run", "--yes"][..], &DEAD].concat();
    let refused = cluster.run(&run).exits(4).says(&["is unfinished", ".quorate-", "move the old data back"]);
    type_commands(&refused);
    cluster.run(&run).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote);
}

#[test]
fn recovered_data_that_a_lost_run_put_in_place_is_started() {
    let (cluster, wrote) = stuck_with_a_stale_member();
    lose_a_run(&cluster, "swap-in-n1: done");
    let run = [&["recover", "run", "--yes"][..], &DEAD].concat();
    let refused = cluster.run(&run).exits(4).says(&["is unfinished", "contains the recovered data"]);
    type_commands(&refused);
    wait("it serves", || Ctl::new(&cluster, 0).run(&["get", "x"]).status.success());
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote);
}

#[test]
fn after_a_finished_recovery_the_next_one_can_be_planned_on_any_machine() {
    let (cluster, wrote) = stuck_with_a_stale_member();
    cluster.run(&[&["recover", "run", "--yes"][..], &DEAD].concat()).exits(0);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1]);
    cluster.wait_for_quorum_state("lost");
    elsewhere(&cluster, &["recover", "run", "--yes", "--assume-dead", "n3"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote);
}
