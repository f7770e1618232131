//! Databases that are older than the newest snapshots of their logs, as a power cut leaves them on a disk that had not
//! written what it said: no server starts on them, and nothing is lost.

use super::helpers::{config_with, with};
use super::interrupt::runs_until;
use super::oracle::{Ctl, cluster_id, data_dir, roles, signal, take_disks};
use crate::cluster::Cluster;
use crate::common::Finish;
use crate::versions;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const OFTEN: &str = "--server-arg=--snapshot-count=20";

/// Writes, and puts back older databases under snapshots that are newer. Every server is stopped then. What was written.
fn power_cut(cluster: &Cluster, members: &[usize]) -> BTreeSet<String> {
    cluster.wait_for_quorum_state("healthy");
    let all: Vec<usize> = (0..cluster.endpoints().len()).collect();
    let database = |member: usize| data_dir(cluster, member).join("member/snap/db");
    let mut wrote = Ctl::new(cluster, 0).puts("w/early/", 30);
    signal(cluster, "-TERM", &all);
    let pids = crate::cluster::pids(&cluster.lab);
    pids.iter().for_each(|pid| super::oracle::is_gone(*pid));
    let older: Vec<Vec<u8>> =
        members.iter().map(|at| std::fs::read(database(*at)).expect("a database")).collect();
    let names: Vec<String> = all.iter().map(|at| format!("n{}", at + 1)).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    cluster.lab("start", &names);
    cluster.wait_for_quorum_state("healthy");
    wrote.extend(Ctl::new(cluster, 0).puts("w/late/", 60));
    cluster.lab("kill", &names);
    for (member, bytes) in members.iter().zip(older) {
        std::fs::write(database(*member), bytes).expect("an older database");
    }
    wrote
}

fn snap_files(dir: &Path) -> Vec<PathBuf> {
    let names = std::fs::read_dir(dir.join("member/snap")).expect("a directory").flatten();
    let mut found: Vec<PathBuf> = names
        .map(|entry| entry.path())
        .filter(|path| path.extension().is_some_and(|ext| ext == "snap"))
        .collect();
    found.sort();
    found
}

fn a_single_server_starts_again_with_every_key(version: &str) {
    let cluster = Cluster::etcd_with(version, 1, &[OFTEN]);
    let old = cluster_id(&cluster.wait_for_quorum_state("healthy").json());
    let wrote = power_cut(&cluster, &[0]);
    let before = snap_files(&data_dir(&cluster, 0));
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    assert_eq!(plan["loss"]["kind"], "lossless", "{version}: {}", plan["loss"]);
    assert_eq!(plan["cluster_id"], plan["new_cluster_id"], "{version}");
    assert!(plan["notes"].to_string().contains("failed to find database snapshot file"), "{version}");
    cluster.run(&["recover", "run", "--dry-run"]).exits(0);

    // Killed in the middle and undone, every file has its name again.
    runs_until(&cluster, ": Rename ", &[]);
    if version.ends_with("6.16") {
        cluster.run(&["recover", "resume", "--yes"]).exits(0);
    } else {
        cluster.run(&["recover", "rollback", "--yes"]).exits(0);
        assert_eq!(snap_files(&data_dir(&cluster, 0)), before, "{version}");
        cluster.run(&["recover", "run", "--yes"]).exits(0);
    }
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_eq!(cluster_id(&report), old, "{version}: it is the same cluster");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote, "{version}");
    Ctl::new(&cluster, 0).puts("after/", 30);
    let run = plan["cluster"].as_str().expect("a name");
    cluster.run(&["recover", "status", run]).exits(0);
}

cases!(a_single_server_starts_again_with_every_key {
    etcd(versions::etcd()),
    etcd_3_5("3.5.37"),
} matrix {
    etcd_3_4("3.4.23"),
    etcd_3_7("3.7.5"),
});

/// The end of the log is lost too, and only a backup has those writes.
#[test]
fn a_restart_does_not_pass_over_a_newer_backup() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[OFTEN]);
    let mut wrote = power_cut(&cluster, &[0]);
    let (dir, place) = (data_dir(&cluster, 0), cluster.home.path("backups"));
    let image = dir.with_extension("image");
    std::process::Command::new("cp").arg("-a").args([&dir, &image]).finish().exits(0);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    wrote.extend(Ctl::new(&cluster, 0).puts("w/last/", 30));
    std::fs::create_dir(&place).expect("a directory");
    let snapshots = format!("snapshots = {:?}\nbackend = ", place.display().to_string());
    let config = config_with(&cluster, "with.toml", &[("backend = ", &snapshots)]);
    with(&cluster, &config, &["backup"]).exits(0);
    cluster.lab("kill", &["n1"]);
    std::fs::rename(&dir, dir.with_extension("later")).expect("renamed");
    std::fs::rename(&image, &dir).expect("renamed");

    let refusal = with(&cluster, &config, &["recover", "run", "--yes"]).exits(4);
    refusal.says(&["the backup has writes that the disks lack", "Do not start", "--assume-dead=n1"]);
    let run = with(&cluster, &config, &["recover", "run", "--yes", "--assume-dead=n1"]).exits(0);
    run.prints_phrase("A backup is newer than every disk, and is used");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote);
}

fn a_majority_of_such_members_stays_the_cluster_it_was(version: &str) {
    let cluster = Cluster::etcd_with(version, 3, &[OFTEN]);
    let old = cluster_id(&cluster.wait_for_quorum_state("healthy").json());
    let wrote = power_cut(&cluster, &[0, 1]);
    take_disks(&cluster, &[2]);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    let report = cluster.wait_for_quorum_state("at-risk").json();
    assert_eq!(cluster_id(&report), old, "{version}");
    for member in [0, 1] {
        assert_eq!(Ctl::new(&cluster, member).keys("w/"), wrote, "{version}: member {member}");
    }
}

cases!(a_majority_of_such_members_stays_the_cluster_it_was {
    etcd_3_7("3.7.5"),
} matrix {
    etcd_3_5("3.5.37"),
});

fn the_only_disk_left_of_a_cluster_begins_a_new_one_with_every_key(version: &str) {
    let cluster = Cluster::etcd_with(version, 3, &[OFTEN]);
    let (_, others) = roles(&cluster);
    let wrote = power_cut(&cluster, &[others[0]]);
    let lost: Vec<usize> = (0..3).filter(|member| *member != others[0]).collect();
    take_disks(&cluster, &lost);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    for member in 0..3 {
        assert_eq!(Ctl::new(&cluster, member).keys("w/"), wrote, "{version}: member {member}");
    }
}

cases!(the_only_disk_left_of_a_cluster_begins_a_new_one_with_every_key {
    etcd(versions::etcd()),
} matrix {
    etcd_3_7("3.7.5"),
});

#[test]
fn entries_that_the_log_released_are_named_and_the_database_can_still_be_used() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[OFTEN]);
    cluster.wait_for_quorum_state("healthy");
    let early = Ctl::new(&cluster, 0).puts("w/early/", 30);
    let database = data_dir(&cluster, 0).join("member/snap/db");
    signal(&cluster, "-TERM", &[0]);
    super::oracle::is_gone(crate::cluster::pids(&cluster.lab)[0]);
    let older = std::fs::read(&database).expect("a database");
    cluster.lab("start", &["n1"]);
    cluster.wait_for_quorum_state("healthy");
    // The server begins the next file of its log after 64 MB.
    let written = super::oracle::runtime().block_on(async {
        let mut client = cluster.client().await;
        for _ in 0..75 {
            client.put("large", vec![b'v'; 1 << 20], None).await?;
        }
        Ok::<_, etcd_client::Error>(())
    });
    written.expect("written");
    cluster.lab("kill", &["n1"]);
    std::fs::write(&database, older).expect("an older database");
    let log = data_dir(&cluster, 0).join("member/wal");
    let first = log.join("0000000000000000-0000000000000000.wal");
    std::fs::rename(&first, cluster.home.path("released.wal")).expect("the log's first file is gone");

    let refused = cluster.run(&["recover", "run", "--yes"]).exits(4);
    let refused =
        refused.says(&["are neither in the database nor in the log", "--snapshot", "member/snap/db"]);
    assert!(!refused.stderr.contains("could be read"), "{}", refused.stderr);
    let copy = cluster.home.path("copy.db");
    std::fs::copy(&database, &copy).expect("copied");
    cluster.run(&["recover", "run", "--yes", "--snapshot", &copy.display().to_string()]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), early);
}
