//! ZooKeeper from its transaction log, and Consul from full snapshots.

use super::{REPOSITORY, Vault, mark_time, recover_from_store};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::recover::reseed::Store;
use crate::versions;

/// Saves with `snapshot save`, and returns the path and the zxid.
fn save_plain(cluster: &Cluster, name: &str) -> (String, i64) {
    let path = cluster.home.path(name).display().to_string();
    let saved =
        cluster.run(&["snapshot", "save", "--to", &path, "--member=n1", "-o", "json"]).exits(0).json();
    (path, saved["snapshots"][0]["manifest"]["revision"].as_i64().expect("a zxid"))
}

#[test]
fn zookeeper_has_the_same_tree_at_each_moment_across_epochs() {
    let (vault, cluster) =
        (Vault::start(), Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=snapCount=100"]));
    cluster.wait_for_quorum_state("healthy");
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let mut moments = Vec::new();
    let mut write = |prefix: &str| {
        Store::open(cluster.endpoints()[0]).fill(prefix);
        let (path, zxid) = save_plain(&cluster, prefix);
        vault.wait_until_shipped(zxid);
        moments.push((path, zxid));
    };
    write("a");
    let time = mark_time();
    write("b");
    let leader = cluster.with_role("leader").remove(0);
    cluster.lab("kill", &[&leader]);
    cluster.lab("start", &[&leader, "--wait"]);
    cluster.wait_for_quorum_state("healthy");
    wait("a snapshot of the new epoch", || vault.count_snapshots() > 1);
    write("c");
    follower.stop();
    for (path, zxid) in &moments {
        vault.run(&["snapshot", "diff", path, REPOSITORY, "--to-revision", &format!("{zxid:#x}")]).exits(0);
    }
    vault.run(&["snapshot", "rebuild", REPOSITORY, "then", "--to-time", &time]).exits(0);
    let diff = vault.run(&["snapshot", "diff", "then", &moments[0].0, "-o", "json"]).exits(0).json();
    assert!(diff["a"]["keys"] == diff["b"]["keys"] && diff["a"]["keys"].as_u64() > Some(200), "{diff:#}");

    recover_from_store(&vault, &cluster, &["--to-time", &time]);
    let keys = Store::open(cluster.endpoints()[2]).keys();
    assert!(keys.contains(&"a199".to_owned()) && !keys.contains(&"b0".to_owned()), "{keys:?}");
}

#[test]
fn zookeeper_writes_just_before_an_unseen_election_are_not_taken_for_shipped() {
    let (vault, cluster) = (Vault::start(), Cluster::zookeeper(versions::zookeeper(), 3, &[]));
    cluster.wait_for_quorum_state("healthy");
    // Only a leader reports an epoch without a transaction. The shipper must read the next one, and n1 has the lowest id.
    cluster.lab("kill", &["n1"]);
    wait("a write", || Store::open(cluster.endpoints()[1]).put("first"));
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    cluster.lab("start", &["n1", "--wait"]);
    cluster.wait_for_quorum_state("healthy");
    let leader = cluster.with_role("leader").remove(0);
    let next = if leader == "n2" { "n3" } else { "n2" };
    follower.wait_for(&format!("shipping the changes of {next}"));
    let pid = rustix::process::Pid::from_child(&follower.process.0);
    rustix::process::kill_process(pid, rustix::process::Signal::STOP).expect("a signal");
    Store::open(cluster.endpoints()[0]).fill("unseen");
    let time = mark_time();
    cluster.lab("kill", &[&leader]);
    wait("the next leader", || {
        cluster.run(&["check", "-o", "json"]).json()["clusters"][0]["quorum"]["leader"] == next
    });
    rustix::process::kill_process(pid, rustix::process::Signal::CONT).expect("a signal");
    wait("a snapshot of the new epoch", || vault.count_snapshots() > 1);
    let rebuilt = super::shippers::rebuild(&vault, &["--to-time", &time]);
    assert_eq!(rebuilt["rebuilt"]["shortfall"], "not-shipped", "{rebuilt:#}");
}

#[test]
fn consul_is_saved_when_it_has_changed_and_rebuilt_from_the_last_snapshot() {
    let (vault, cluster) = (Vault::start(), Cluster::of("consul", versions::consul(), 1, &[]));
    let store = Store::open(cluster.endpoints()[0]);
    wait("a write", || store.put("first"));
    let follower = vault.follow(&cluster, &["--every=200ms"]);
    follower.wait_for("saved s3://");
    let mut time = String::new();
    wait("seconds without a new snapshot", || {
        let before = vault.count_snapshots();
        time = mark_time();
        vault.count_snapshots() == before
    });
    assert!(store.put("second"));
    wait("a snapshot with it", || {
        vault.run(&["snapshot", "diff", REPOSITORY, "--from-time", &time]).stdout.contains("second")
    });
    follower.stop();
    vault
        .run(&["snapshot", "rebuild", REPOSITORY, "then.snap", "--to-time", &time])
        .exits(0)
        .says(&["the last snapshot before it is used"]);
    vault.run(&["snapshot", "diff", "then.snap", REPOSITORY]).exits(1).prints(&["second"]);

    recover_from_store(&vault, &cluster, &["--to-time", &time]);
    let keys = Store::open(cluster.endpoints()[0]).keys();
    assert!(keys.contains(&"first".to_owned()) && !keys.contains(&"second".to_owned()), "{keys:?}");
}
