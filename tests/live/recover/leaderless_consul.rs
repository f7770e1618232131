//! Consul survivors that send no snapshot.

use super::oracle::{data_dir, take_disks};
use super::reseed::{Store, filled, has_keys, lose_two};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use serde_json::Value;

/// A vote sets the last contact, as a leader does.
fn has_only_voted(endpoint: &str) -> bool {
    let agent: Value =
        serde_json::from_str(&Store::open(endpoint).ask_consul("agent/self", None)).expect("JSON");
    let raft = &agent["Stats"]["raft"];
    raft["last_contact"] != "never" && raft["commit_index"] == "0"
}

#[test]
fn two_restarted_survivors_of_five_are_recovered() {
    let cluster = Cluster::of("consul", versions::consul(), 5, &[]);
    cluster.wait_for_quorum_state("healthy");
    Store::open(cluster.endpoints()[0]).fill("w");
    has_keys(&cluster, &[]);
    cluster.lab("kill", &["n1", "n2", "n3", "n4", "n5"]);
    take_disks(&cluster, &[2, 3, 4]);
    cluster.lab("start", &["n1", "n2"]);
    wait("both answer", || {
        let report = cluster.check(&[]).json();
        report["clusters"][0]["members"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|one| one["reachable"] == true)
            .count()
            == 2
    });
    if !versions::is_consul_from_1_20(versions::consul()) {
        wait("each has voted for the other", || {
            cluster.endpoints()[..2].iter().all(|url| has_only_voted(url))
        });
    }
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    has_keys(&cluster, &[]);
}

#[test]
fn a_run_goes_on_if_the_survivor_cannot_make_a_snapshot() {
    let (cluster, _client) = filled("consul", versions::consul());
    has_keys(&cluster, &[]);
    lose_two(&cluster);
    let snapshots = data_dir(&cluster, 0).join("raft/snapshots");
    let missing = cluster.home.path("snapshots");
    std::fs::remove_dir(&snapshots).expect("it is empty");
    std::os::unix::fs::symlink(&missing, &snapshots).expect("a link");
    // The survivor leads, so only the snapshot of the recovered cluster fails.
    cluster.run(&["recover", "run", "--yes"]).exits(75).says(&["snapshot-new failed"]);
    has_keys(&cluster, &[]);
    std::fs::create_dir(&missing).expect("a directory");
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
}
