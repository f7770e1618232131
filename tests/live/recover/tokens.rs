//! Jobs take a lock again and again while the cluster is recovered from older data: their tokens only grow.

use super::interrupt::runs_until;
use super::oracle::{data_dir, take_disks};
use super::reseed::{Store, filled, has_keys, lose_two, take_token};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::consul::{Secured, WITH_WAL};
use crate::versions;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

fn run_job(cluster: &Cluster) -> bool {
    let lock = ["lock", "exec", "--config", cluster.config(), "--ttl=15s", "job"];
    let job = ["--", "sh", "-c", "echo $FENCE_EPOCH $FENCE_TOKEN >> tokens"];
    cluster.home.run(&[&lock[..], &job].concat()).code == 0
}

/// Returns epoch and token of all jobs so far.
pub(super) fn recover_among_jobs(cluster: &Cluster, options: &[&str]) -> Vec<(u64, u64)> {
    let is_over = AtomicBool::new(false);
    let recovered = std::thread::scope(|threads| {
        threads.spawn(|| {
            while !is_over.load(Ordering::SeqCst) {
                let pause = if run_job(cluster) { 300 } else { 20 };
                std::thread::sleep(Duration::from_millis(pause));
            }
        });
        let recovered = cluster.run(&[&["recover", "run", "--yes"], options].concat());
        is_over.store(true, Ordering::SeqCst);
        recovered
    });
    recovered.exits(0);
    run_jobs(cluster, 1);
    let text = std::fs::read_to_string(cluster.home.path("tokens")).expect("readable");
    let numbers: Vec<u64> = text.split_whitespace().map(|word| word.parse().expect("a number")).collect();
    numbers.chunks(2).map(|pair| (pair[0], pair[1])).collect()
}

fn run_jobs(cluster: &Cluster, count: usize) {
    (0..count).for_each(|_| wait("a job runs", || run_job(cluster)));
}

fn one_backup_is_restored_twice(backend: &str, version: &str, members: &[&str]) {
    let cluster = Cluster::of(backend, version, members.len(), &[]);
    cluster.wait_for_quorum_state("healthy");
    run_jobs(&cluster, 10);
    let saved = cluster.run(&["snapshot", "save", "--to=.", "-o", "json"]).exits(0).json();
    let backup = saved["snapshots"][0]["path"].as_str().expect("a path");
    let mut tokens = Vec::new();
    for _ in 0..2 {
        run_jobs(&cluster, 10);
        cluster.lab("kill", members);
        take_disks(&cluster, &Vec::from_iter(0..members.len()));
        tokens = recover_among_jobs(&cluster, &["--snapshot", backup]);
    }
    // Also without their epoch: Leases of Kubernetes have none.
    assert!(tokens.is_sorted_by(|a, b| a.0 <= b.0 && a.1 < b.1), "{tokens:?}");
}

cases!(one_backup_is_restored_twice {
    etcd("etcd", versions::etcd(), &["n1"]),
    etcd_3_4("etcd", "3.4.23", &["n1"]),
    zookeeper("zookeeper", versions::zookeeper(), &["n1", "n2", "n3"]),
    consul("consul", versions::consul(), &["n1"]),
});

/// As after a restore on a machine whose clock was decades ahead.
#[test]
fn a_backup_that_is_ahead_of_the_clock_needs_stopped_jobs() {
    let members = ["n1", "n2", "n3"];
    let cluster = Cluster::of("zookeeper", versions::zookeeper(), 3, &[]);
    cluster.lab("kill", &members);
    for member in 0..3 {
        std::fs::write(data_dir(&cluster, member).join("version-2/acceptedEpoch"), "1000000000")
            .expect("written");
    }
    cluster.lab("start", &members);
    cluster.wait_for_quorum_state("healthy");
    run_jobs(&cluster, 1);
    let saved = cluster.run(&["snapshot", "save", "--to=.", "-o", "json"]).exits(0).json();
    let backup = saved["snapshots"][0]["path"].as_str().expect("a path");
    let old = take_token(&cluster, cluster.endpoints()[0]);
    cluster.lab("kill", &members);
    take_disks(&cluster, &[0, 1, 2]);
    let restore = ["recover", "run", "--yes", "--snapshot", backup];
    cluster.run(&restore).exits(4).says(&["tokens could repeat", "clock", "--assume-no-jobs"]);
    cluster.run(&[&restore[..], &["--assume-no-jobs"]].concat()).exits(0);
    assert!(take_token(&cluster, cluster.endpoints()[0]).0 > old.0);
}

#[test]
fn a_script_that_cannot_raise_revisions_is_refused() {
    let cluster = Cluster::etcd("3.4.23", 3);
    cluster.wait_for_quorum_state("healthy");
    super::helpers::lose_two(&cluster);
    let plan = ["recover", "plan", "-o", "script"];
    cluster.run(&plan).exits(4).says(&["tokens could repeat", "quorate recover run", "--assume-no-jobs"]);
    let script = cluster.run(&[&plan[..], &["--assume-no-jobs"]].concat()).exits(0).stdout;
    assert!(script.contains("ACCEPTED repeated-tokens"), "{script}");
}

/// The recovery is killed before there is a leader, and so before it can write.
fn take_token_in_killed_recovery(cluster: &Cluster, last_step: &str, options: &[&str]) -> (u64, u64) {
    runs_until(cluster, &format!("{last_step}: done"), options);
    let client = Store::open(cluster.endpoints()[0]);
    wait("there is a leader", || client.put("after"));
    assert!(client.keys().len() > 2, "the cluster serves without its data");
    let token = take_token(cluster, cluster.endpoints()[0]);
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    assert!(take_token(cluster, cluster.endpoints()[0]) > token);
    token
}

fn a_lone_consul_server_that_lagged_starts_with_a_new_epoch(version: &str) {
    let (cluster, _) = filled("consul", version);
    cluster.lab("kill", &["n1"]);
    let client = Store::open(cluster.endpoints()[1]);
    wait("the others go on", || client.put("lost"));
    client.fill("lost");
    let old = take_token(&cluster, cluster.endpoints()[1]);
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.lab("start", &["n1"]);
    wait("it answers", || cluster.run(&["recover", "plan", "--alone"]).code == 0);
    let new = take_token_in_killed_recovery(&cluster, "start-n1", &["--alone"]);
    assert!(new > old, "{new:?} after {old:?}");
}

cases!(a_lone_consul_server_that_lagged_starts_with_a_new_epoch { bolt_db("1.13.9"), wal(WITH_WAL) });

/// n1 is paused while a job gets a token, and is the only server that is left. Returns that token.
fn lose_token(cluster: &Cluster) -> (u64, u64) {
    Store::open(cluster.endpoints()[0]).fill("w");
    has_keys(cluster, &[]);
    cluster.lab("pause", &["n1"]);
    wait("the others go on", || cluster.check(&[]).json()["clusters"][0]["quorum"]["serving"] == 2);
    let client = Store::open(cluster.endpoints()[1]);
    // It may still forward writes to n1.
    wait("they accept writes", || client.put("lost"));
    // More than a leader sends without an answer.
    (0..4).for_each(|round| client.fill(&format!("lost{round}")));
    let old = take_token(cluster, cluster.endpoints()[1]);
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(cluster, &[1, 2]);
    cluster.lab("resume", &["n1"]);
    wait("it answers", || cluster.run(&["recover", "plan"]).code == 0);
    old
}

fn plan_for_survivor(cluster: &Cluster, options: &[&str]) -> serde_json::Value {
    let plan = cluster.run(&[&["recover", "plan", "-o", "json"], options].concat()).exits(0).json();
    plan["members"][0]["becomes"].clone()
}

fn recover_lagging_survivor(cluster: &Cluster, becomes: &str) {
    let old = lose_token(cluster);
    assert_eq!(plan_for_survivor(cluster, &[]), becomes);
    let new = take_token_in_killed_recovery(cluster, "start-n2", &[]);
    assert!(new.1 < old.1, "n1 did not lag: {new:?} after {old:?}");
    assert!(new > old, "{new:?} after {old:?}");
    has_keys(cluster, &["after"]);
}

fn a_consul_survivor_that_lagged_restarts_with_a_new_epoch(version: &str) {
    let cluster = Cluster::of("consul", version, 3, &[]);
    // As after a recovery on a machine whose clock was ahead of this one.
    let client = Store::open(cluster.endpoints()[0]);
    wait("it has the epoch", || {
        client.ask_consul("kv/quorate.lock/epoch", Some(b"4000000000")).contains("true")
    });
    assert_eq!(take_token(&cluster, cluster.endpoints()[0]).0, 4_000_000_000);
    recover_lagging_survivor(&cluster, "restarts");
}

cases!(a_consul_survivor_that_lagged_restarts_with_a_new_epoch { bolt_db(versions::consul()) } matrix { wal(WITH_WAL) });

#[test]
fn tokens_grow_if_a_consul_survivor_has_missed_the_first_lock() {
    recover_lagging_survivor(&Cluster::of("consul", versions::consul(), 3, &[]), "unchanged");
}

/// Its token has only the rights that the hint of `lock exec` names, so it cannot create the first epoch.
#[test]
fn a_job_with_few_rights_makes_a_consul_survivor_restart() {
    let secured = Secured::new(3, &[]);
    let cluster = &secured.cluster;
    let plan_in_outage = || {
        cluster.wait_for_quorum_state("healthy");
        cluster.lab("kill", &["n2", "n3"]);
        cluster.wait_for_quorum_state("lost");
        let becomes = plan_for_survivor(cluster, &["--assume-dead=n2", "--assume-dead=n3"]);
        cluster.lab("start", &["n2", "n3"]);
        cluster.wait_for_quorum_state("healthy");
        becomes
    };
    secured.create_token("viewer", r#"session_prefix "" { policy = "read" } key "a" { policy = "write" }"#);
    assert_eq!(plan_in_outage(), "unchanged");
    let rules = r#"session_prefix "" { policy = "write" } key_prefix "job/" { policy = "write" }
        key_prefix "quorate.lock/" { policy = "read" }"#;
    let config = secured.write_config(Some(&secured.create_token("job", rules)));
    // Its first lock could be among the lost writes.
    assert_eq!(plan_in_outage(), "restarts");
    let lock = ["lock", "exec", "--config", &config, "job", "--", "sh", "-c", "echo $FENCE_EPOCH"];
    let read_epoch = || cluster.home.run(&lock).exits(0).stdout.trim().parse::<u64>().expect("a number");
    assert_eq!(read_epoch(), 0);
    lose_two(cluster);
    assert_refused_without_restart(cluster);
    runs_until(cluster, "start-n2: done", &[]);
    wait("there is a leader", || cluster.check(&[]).json()["clusters"][0]["quorum"]["serving"] == 2);
    assert!(read_epoch() > 0);
}

/// Without its host, n1 cannot restart.
fn assert_refused_without_restart(cluster: &Cluster) {
    let config = std::fs::read_to_string(cluster.config()).expect("readable");
    let (before, from_n1) = config.split_once(".members.n1]").expect("n1 is declared");
    let (_, others) = from_n1.split_once("\n[").expect("n2 follows");
    let of_n1 = from_n1.lines().find(|line| line.starts_with("endpoint")).expect("an endpoint");
    let config = cluster.home.file("no-host.toml", &format!("{before}.members.n1]\n{of_n1}\n[{others}"));
    let plan = ["recover", "plan", "--config", config.to_str().expect("a path")];
    cluster.home.run(&plan).exits(4).says(&["tokens could repeat", "--assume-no-jobs"]);
    for option in ["--assume-no-jobs", "--restart-survivor=no"] {
        let confirmed = cluster.home.run(&[&plan[..], &[option]].concat()).exits(0);
        assert!(confirmed.stdout.contains("ACCEPTED repeated-tokens"), "{}", confirmed.stdout);
    }
}

/// quorate knows neither their node ids nor their addresses, and the servers in the backup still run.
#[test]
fn other_consul_servers_start_with_a_backup_and_higher_tokens() {
    let (original, client) = filled("consul", "1.13.9");
    let backup = original.home.path("backup.snap").display().to_string();
    original.run(&["snapshot", "save", "--to", &backup]).exits(0);
    client.fill("later");
    let old = take_token(&original, original.endpoints()[0]);
    let cluster = Cluster::of("consul", versions::consul(), 3, &[]);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[0, 1, 2]);
    let new = take_token_in_killed_recovery(
        &cluster,
        "start-n2",
        &["--snapshot", &backup, "--allow-foreign-snapshot", "--accept=copy-reaches-original"],
    );
    assert!(new.0 > old.0 && new.1 > old.1, "{new:?} after {old:?}");
    cluster.wait_for_quorum_state("healthy");
    has_keys(&cluster, &["after"]);
    let restored = Store::open(cluster.endpoints()[0]);
    wait("raft has their addresses", || {
        restored.ask_consul("status/peers", None).matches("127.0.0.").count() == 3
    });
    assert!(client.put("original") && !client.keys().contains(&"after".to_owned()));
}

/// Its log has writes from after the backup, and its vote is needed.
#[test]
fn an_old_consul_disk_does_not_outvote_a_restored_server() {
    let (cluster, client) = filled("consul", versions::consul());
    let backup = cluster.home.path("backup.snap").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &backup]).exits(0);
    client.fill("lost");
    cluster.lab("kill", &["n1", "n2", "n3"]);
    let raft = data_dir(&cluster, 2).join("raft");
    std::fs::rename(&raft, cluster.home.path("old")).expect("renamed");
    take_disks(&cluster, &[0, 1, 2]);
    cluster.run(&["recover", "plan", "--snapshot", "old"]).exits(4).says(&["not a snapshot archive"]);
    cluster.run(&["recover", "run", "--yes", "--snapshot", &backup]).exits(0);
    assert!(client.put("after"));
    let token = take_token(&cluster, cluster.endpoints()[0]);
    has_keys(&cluster, &["after"]);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    std::fs::rename(&raft, cluster.home.path("restored")).expect("renamed");
    std::fs::rename(cluster.home.path("old"), &raft).expect("renamed");
    cluster.lab("start", &["n1", "n3"]);
    let returned = Store::open(cluster.endpoints()[2]);
    wait("there is a leader", || returned.put("later"));
    wait("it has the restored data", || returned.keys().contains(&"after".to_owned()));
    assert!(!returned.keys().iter().any(|key| key.starts_with("lost")));
    assert!(take_token(&cluster, cluster.endpoints()[2]) > token);
}
