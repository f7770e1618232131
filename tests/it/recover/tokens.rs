//! Jobs take a lock again and again while the cluster is recovered from older data: their tokens only grow.

use super::oracle::take_disks;
use crate::cluster::{Cluster, wait};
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

/// `raises_tokens`: whether they grow even without their epoch. Leases of Kubernetes have none, and ACLs may forbid to write it.
fn restore_twice(backend: &str, version: &str, members: &[&str], raises_tokens: bool) {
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
    assert!(tokens.is_sorted_by(|a, b| if raises_tokens { a.1 < b.1 } else { a < b }), "{tokens:?}");
    assert_eq!(tokens.last(), tokens.iter().max());
}

#[test]
fn one_backup_of_etcd_is_restored_twice() {
    restore_twice("etcd", "3.6.16", &["n1"], true);
    restore_twice("etcd", "3.4.23", &["n1"], false);
}

#[test]
fn one_backup_of_zookeeper_is_restored_twice() {
    restore_twice("zookeeper", "3.9.5", &["n1", "n2", "n3"], true);
}

#[test]
fn one_backup_of_consul_is_restored_twice() {
    restore_twice("consul", "1.14.11", &["n1"], false);
}
