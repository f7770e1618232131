//! What a survivor holds and has not applied: acknowledged by a leader that is lost, or committed and not yet in the
//! database of a server that was killed. It is found, listed, and not lost.

use super::helpers::Running;
use super::interrupt::runs_until;
use super::oracle::{Ctl, Oracle, Writers, cluster_id, data_dir, roles, sees_leader, signal, take_disks};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use serde_json::Value;
use std::time::Duration;

fn nothing_acknowledged_is_lost_with_the_leader(version: &str) {
    let (cluster, oracle) = running_with_a_tail(version);
    recovers(&cluster, &oracle, true);
}

for_each_etcd!(nothing_acknowledged_is_lost_with_the_leader);

fn nothing_acknowledged_is_lost_in_a_crash(version: &str) {
    let (cluster, oracle, _) = crashed_under_load(version);
    assert!(recovers(&cluster, &oracle, false), "a disk that was left by a crash has something to replay");
}

for_each_etcd!(nothing_acknowledged_is_lost_in_a_crash);

/// A leader that has lost its followers writes to its log until it steps down, also after the plan was made.
#[test]
fn entries_that_are_written_after_the_plan_are_kept_too() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &["--server-arg=--election-timeout=8000"]);
    let (leader, others) = roles(&cluster);
    signal(&cluster, "-KILL", &others);
    take_disks(&cluster, &others);
    let etcd = Ctl::new(&cluster, leader);
    let last_index = || {
        let files =
            quorate::offline::read_etcd_files(&data_dir(&cluster, leader), None).expect("a directory");
        files.log.and_then(|log| log.last).expect("an entry").index
    };
    let put = |key| {
        let before = last_index();
        assert!(!etcd.run(&["put", key, "v", "--command-timeout=300ms"]).status.success());
        assert!(last_index() > before, "the server is not the leader any more");
    };
    put("w/before");
    let mut run = Running::at_a_terminal(&cluster, &["recover", "run", "--config", cluster.config()]);
    run.says("to continue:");
    assert!(run.text().contains("put w/before"), "{}", run.text());
    put("w/after");
    wait("the leader steps down", || !sees_leader(&etcd));
    run.types(&cluster_id(&cluster.wait_for_quorum_state("lost").json()));
    let (code, text) = run.ends();
    assert!(code == 4 && text.contains("the data has changed since the plan was made"), "{code}: {text}");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    assert_eq!(etcd.keys("w/").into_iter().collect::<Vec<_>>(), ["w/after", "w/before"]);
}

/// The leader dies while an entry is in the survivor's log of which the survivor does not know that it is committed.
pub(super) fn running_with_a_tail(version: &str) -> (Cluster, Oracle) {
    let cluster = Cluster::etcd(version, 3);
    let (leader, others) = roles(&cluster);
    let (survivor, third) = (others[0], others[1]);
    signal(&cluster, "-STOP", &[third]);
    let writers = Writers::start(cluster.endpoints()[leader], 4);
    let mut enough = 200;
    wait("the survivor holds an entry that is not committed", || {
        // Stopped again before it has served, it would lead no member in the end, and nothing would be written.
        writers.reach(enough);
        signal(&cluster, "-STOP", &[leader]);
        // What is under way arrives and is written; the leader says no more.
        let behind = (0..4).all(|_| {
            std::thread::sleep(Duration::from_millis(50));
            let copy =
                quorate::offline::read_etcd_files(&data_dir(&cluster, survivor), None).expect("a directory");
            let log = copy.log.expect("a log");
            log.last.is_some_and(|last| last.index > log.commit)
        });
        if !behind {
            enough = writers.acknowledged() + 50;
            signal(&cluster, "-CONT", &[leader]);
        }
        behind
    });
    signal(&cluster, "-KILL", &[leader, third]);
    let oracle = writers.end();
    take_disks(&cluster, &[leader, third]);
    cluster.wait_for_quorum_state("lost");
    (cluster, oracle)
}

/// Everything is killed while clients write; one disk is left, of the member at the position that is returned.
pub(super) fn crashed_under_load(version: &str) -> (Cluster, Oracle, usize) {
    let cluster = Cluster::etcd(version, 3);
    let (leader, others) = roles(&cluster);
    let (survivor, third) = (others[0], others[1]);
    signal(&cluster, "-STOP", &[third]);
    let writers = Writers::start(cluster.endpoints()[leader], 4);
    let mut enough = 300;
    wait("the log of the survivor has writes that its database has not", || {
        writers.reach(enough);
        signal(&cluster, "-STOP", &[survivor]);
        let copy =
            quorate::offline::read_etcd_files(&data_dir(&cluster, survivor), None).expect("a directory");
        let applied = copy.database.and_then(|database| database.consistent_index);
        let last = copy.log.and_then(|log| log.last);
        let is_behind = applied.zip(last).is_some_and(|(applied, last)| last.index > applied + 4);
        if !is_behind {
            enough = writers.acknowledged() + 50;
            signal(&cluster, "-CONT", &[survivor]);
        }
        is_behind
    });
    signal(&cluster, "-KILL", &[survivor, leader, third]);
    let oracle = writers.end();
    take_disks(&cluster, &[leader, third]);
    (cluster, oracle, survivor)
}

/// `answers`: whether the survivor runs, so that it may have applied everything. Returns whether entries were replayed.
fn recovers(cluster: &Cluster, oracle: &Oracle, answers: bool) -> bool {
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    assert_eq!(plan["loss"]["kind"], "at-risk");
    cluster.run(&["recover", "run", "--dry-run"]).exits(0);
    let replays = plan["kept"].as_array().is_some_and(|kept| !kept.is_empty());
    if replays {
        // Killed while a server works on the copy: it does not stay, and the run goes on.
        runs_until(cluster, ": Start a server on", &[]);
        wait("the server on the copy is gone", || !runs_on_a_copy(cluster));
        cluster.run(&["recover", "resume", "--yes"]).exits(0);
    } else {
        // The commit index on disk lags: the server may have applied the entry that seemed undecided.
        let note = if answers { "applied all entries of its log" } else { "has all entries of its log" };
        assert!(notes(&plan).to_string().contains(note), "{}", notes(&plan));
        cluster.run(&["recover", "run", "--yes"]).exits(0);
    }
    cluster.wait_for_quorum_state("healthy");
    for endpoint in cluster.endpoints() {
        oracle.judges(endpoint);
    }
    replays
}

fn notes(plan: &Value) -> &Value {
    &plan["notes"]
}

/// Whether a server runs on a copy of one of its members.
pub(super) fn runs_on_a_copy(cluster: &Cluster) -> bool {
    let home = cluster.home.path("").display().to_string();
    let processes = std::fs::read_dir("/proc").expect("processes").flatten();
    let mut commands = processes.filter_map(|process| std::fs::read(process.path().join("cmdline")).ok());
    commands.any(|command| {
        let command = String::from_utf8_lossy(&command).into_owned();
        command.contains(&home) && (command.contains(".replay") || command.contains("/replay-n"))
    })
}
