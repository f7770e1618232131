//! ZooKeeper and Consul: mistakes that would lose data or leave a recovery halfway are refused before the first change.

use super::oracle::{data_dir, signal, take_disks};
use super::reseed::{Store, filled, has_keys, lose_two};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::path::{Path, PathBuf};
use std::process::Command;

fn write_file(path: &Path, bytes: &[u8]) {
    std::fs::create_dir_all(path.parent().expect("a directory")).expect("created");
    std::fs::write(path, bytes).expect("written");
}

/// Expects a refusal, and types the command in its hint that begins with `program`.
#[track_caller]
fn follow_refusal(cluster: &Cluster, options: &[&str], reason: &str, program: &str) {
    let refusal = cluster.run(&[&["recover", "run", "--yes"], options].concat()).exits(4).says(&[reason]);
    let command = refusal.stderr.split('`').find(|text| text.starts_with(program)).expect(&refusal.stderr);
    assert!(Command::new("sh").args(["-c", command]).status().expect("sh runs").success(), "{command}");
}

#[test]
fn consul_with_another_gossip_key_or_a_forgotten_peers_file() {
    let cluster = Cluster::of("consul", versions::consul(), 3, &["--tls"]);
    cluster.wait_for_quorum_state("healthy");
    lose_two(&cluster);
    let raft = data_dir(&cluster, 0).join("raft");
    write_file(&raft.join("peers.json"), br#"[{"id": "n1", "address": "127.0.0.1:8300"}]"#);
    follow_refusal(&cluster, &[], "peers.json", "mv ");
    std::fs::remove_file(raft.join("peers.info")).expect("removed");
    follow_refusal(&cluster, &["--alone"], "peers.info", "touch ");

    let [own, other] = [0, 1].map(|member| data_dir(&cluster, member).join("serf/local.keyring"));
    write_file(&other, br#"["MDEyMzQ1Njc4OWFiY2RlZg=="]"#);
    let refusal = cluster.run(&["recover", "plan"]).exits(4).says(&["n2", "gossip key", "local.keyring"]);
    assert!(!refusal.stderr.contains("MDEyMzQ1"), "{}", refusal.stderr);
    std::fs::copy(own, other).expect("copied");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}

/// A start with `peers.json` panics on it. A survivor that was restarted takes no snapshot that would cover it.
#[test]
fn consul_with_a_large_value_in_its_log_does_not_go_on_alone() {
    let (cluster, client) = filled("consul", versions::consul());
    assert_eq!(client.ask_consul("kv/large", Some(&[b'x'; 512 << 10])).trim(), "true");
    wait("n1 has it", || client.keys().iter().any(|key| key == "large"));
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.lab("start", &["n1"]);
    wait("n1 answers", || cluster.run(&["recover", "plan"]).code == 0);
    cluster.run(&["recover", "run", "--yes", "--alone"]).exits(4).says(&["512 KiB", "nothing was changed"]);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    has_keys(&cluster, &["large"]);
}

fn list_logs(dir: &Path) -> Vec<PathBuf> {
    let files = std::fs::read_dir(dir).expect("readable").flatten();
    let mut logs: Vec<PathBuf> = files
        .filter(|file| file.file_name().to_string_lossy().starts_with("log."))
        .map(|file| file.path())
        .collect();
    logs.sort();
    logs
}

/// The first log, and its bytes with one changed in this path.
fn change_node_in_log(dir: &Path, node: &[u8]) -> (PathBuf, Vec<u8>) {
    let log = list_logs(dir).remove(0);
    let mut changed = std::fs::read(&log).expect("readable");
    let at = changed.windows(node.len()).position(|bytes| bytes == node).expect("a node of the test");
    changed[at + 1] ^= 1;
    (log, changed)
}

/// Its last node is the only one that cannot be read.
fn damage_running_zookeeper(cluster: &Cluster, lost: &[usize]) {
    cluster.wait_for_quorum_state("healthy");
    let store = Store::open(cluster.endpoints()[0]);
    store.fill("w");
    wait("a write succeeds", || store.put("last"));
    wait("a write succeeds", || store.put("later"));
    has_keys(cluster, &["later"]);
    signal(cluster, "-KILL", lost);
    take_disks(cluster, lost);
    cluster.wait_for_quorum_state("lost");
    let (log, changed) = change_node_in_log(&data_dir(cluster, 0).join("version-2"), b"/last");
    write_file(&log, &changed);
}

#[test]
fn the_only_zookeeper_that_runs_is_salvaged_if_its_log_is_damaged() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[]);
    damage_running_zookeeper(&cluster, &[1, 2]);
    let dir = data_dir(&cluster, 0).display().to_string();
    let salvage = format!("`quorate snapshot salvage {dir} rescued`");
    cluster.run(&["recover", "run", "--yes"]).exits(4).says(&[&salvage, "--snapshot=rescued --replace-data"]);
    let rescued = cluster.home.path("rescued").display().to_string();
    cluster.home.run(&["snapshot", "salvage", &dir, &rescued]).exits(1);
    let restore = ["recover", "run", "--yes", "--snapshot", &rescued, "--replace-data"];
    cluster.run(&restore).exits(4).says(&["hazard incomplete-backup"]);
    let packed = format!("{rescued}-packed.tar.gz");
    let mut tar = Command::new("tar");
    tar.args(["-czf", &packed, "-C"]).arg(cluster.home.path(".")).args(["rescued", "rescued.json"]);
    assert!(tar.status().expect("tar").success());
    let from_packed = ["recover", "run", "--yes", "--snapshot", &packed, "--replace-data"];
    cluster.run(&from_packed).exits(4).says(&["hazard incomplete-backup"]);
    cluster.run(&[&restore[..], &["--accept=incomplete-backup"]].concat()).exits(0);
    has_keys(&cluster, &[]);
}

#[test]
fn a_zookeeper_that_runs_with_a_damaged_log_is_stopped_for_the_other_one() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 5, &[]);
    damage_running_zookeeper(&cluster, &[2, 3, 4]);
    follow_refusal(&cluster, &[], "the files of n1 are damaged", "sh -c ");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    has_keys(&cluster, &["last", "later"]);
}

/// The ensemble has a dynamic configuration.
#[test]
fn zookeeper_with_damaged_files_or_a_wrong_id() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=reconfigEnabled=true"]);
    cluster.wait_for_quorum_state("healthy");
    Store::open(cluster.endpoints()[0]).fill("w");
    lose_two(&cluster);
    let refused_with = |path: &Path, bytes: &[u8], reason: &str| {
        let before = std::fs::read(path);
        write_file(path, bytes);
        cluster.run(&["recover", "run", "--yes"]).exits(4).says(&[reason]);
        match before {
            Ok(before) => write_file(path, &before),
            Err(_) => std::fs::remove_file(path).expect("removed"),
        }
    };
    let files = data_dir(&cluster, 0).join("version-2");
    refused_with(&data_dir(&cluster, 1).join("myid"), b"1\n", "belongs to member 1");
    refused_with(&files.join("currentEpoch"), b"0", "currentEpoch");
    let (log, changed) = change_node_in_log(&files, b"/w99");
    refused_with(&log, &changed, "damaged");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    has_keys(&cluster, &[]);
}
