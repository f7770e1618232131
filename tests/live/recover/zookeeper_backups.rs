//! A backup of ZooKeeper goes to servers whose member list is not that of the backup, or who have none.

use super::oracle::{data_dir, take_disks};
use super::reseed::{LONG_SESSIONS, Store, has_keys};
use super::reseed_rollback::name_last_run;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;

fn save_backup(cluster: &Cluster) -> String {
    let to = cluster.home.path("backup").display().to_string();
    cluster.run(&["snapshot", "save", &format!("--to={to}")]).exits(0);
    to
}

#[test]
fn a_backup_of_five_voters_is_restored_on_three() {
    let old = Cluster::zookeeper(versions::zookeeper(), 5, &LONG_SESSIONS);
    old.wait_for_quorum_state("healthy");
    Store::open(old.endpoints()[0]).fill("w");
    let backup = save_backup(&old);
    old.lab("kill", &["n1", "n2", "n3", "n4", "n5"]);
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &LONG_SESSIONS);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[0, 1, 2]);
    cluster
        .run(&["recover", "run", "--yes", "--skip-trial", "--allow-foreign-snapshot", "--snapshot", &backup])
        .exits(0);
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_eq!(report["clusters"][0]["quorum"]["voters"], 3);
    has_keys(&cluster, &[]);
}

#[test]
fn a_standalone_server_is_restored_and_its_zxids_do_not_go_back() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &LONG_SESSIONS);
    cluster.lab("kill", &["n1"]);
    let data = data_dir(&cluster, 0);
    let path = data.with_file_name("zoo.cfg");
    let settings = std::fs::read_to_string(&path).expect("readable");
    let of_ensemble = ["server.", "standaloneEnabled", "reconfigEnabled", "dynamicConfigFile", "clientPort"];
    let kept = settings.lines().filter(|line| !of_ensemble.iter().any(|key| line.starts_with(key)));
    let port = cluster.endpoints()[0].rsplit(':').next().expect("a port");
    let settings =
        format!("{}\nclientPort={port}\nclientPortAddress=127.0.0.1\n", kept.collect::<Vec<_>>().join("\n"));
    std::fs::write(&path, &settings).expect("written");
    std::fs::remove_file(data.join("myid")).expect("removed");
    std::fs::remove_dir_all(data.join("version-2")).expect("removed");
    cluster.lab("start", &["n1"]);
    cluster.wait_for_quorum_state("healthy");
    let client = Store::open(cluster.endpoints()[0]);
    client.fill("w");
    let backup = save_backup(&cluster);
    client.fill("lost");
    let before = client.put_numbered("last").expect("a write");
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);

    let restore =
        || cluster.run(&["recover", "run", "--yes", "--skip-trial", "--snapshot", &backup]).exits(0);
    restore();
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    restore();
    has_keys(&cluster, &[]);
    wait("the client that has seen higher zxids writes again", || client.put("after"));
    assert!(client.put_numbered("last").expect("a write") > before);
    assert!(!data.join("myid").exists());
    assert_eq!(std::fs::read_to_string(&path).expect("readable"), settings);
}

/// No check has run, so only the backup shows that the config file has all members.
fn a_small_zookeeper_is_restored_on_empty_disks(members: usize, settings: &[&str]) {
    let cluster = Cluster::zookeeper(versions::zookeeper(), members, &[&LONG_SESSIONS, settings].concat());
    Store::open(cluster.endpoints()[0]).fill("w");
    let backup = save_backup(&cluster);
    cluster.lab("kill", &["n1", "n2"][..members]);
    take_disks(&cluster, &[0, 1][..members]);
    let state = std::fs::read_dir(cluster.home.path("state/quorate")).expect("a directory");
    assert!(state.flatten().all(|entry| !entry.file_name().to_string_lossy().starts_with("last-run")));
    let restore = ["recover", "run", "--yes", "--snapshot", &backup];
    cluster.run(&restore).exits(0);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    cluster.run(&[&restore[..], &["--skip-trial"]].concat()).exits(0);
    has_keys(&cluster, &[]);
}

cases!(a_small_zookeeper_is_restored_on_empty_disks {
    standalone(1, &[]),
    one_voter(1, &["--server-arg=standaloneEnabled=false"]),
    two_voters(2, &[]),
});
