//! `--snapshot` names the backup of another cluster.

use super::oracle::take_disks;
use crate::cluster::Cluster;
use crate::versions;

fn save_backup(cluster: &Cluster) -> String {
    cluster.wait_for_quorum_state("healthy");
    let to = cluster.home.path("backup").display().to_string();
    cluster.run(&["snapshot", "save", &format!("--to={to}")]).exits(0);
    to
}

fn is_restored_only_on_request(backend: &str, version: &str) {
    let other = Cluster::of(backend, version, 1, &[]);
    let foreign = save_backup(&other);
    other.lab("kill", &["n1"]);
    let cluster = Cluster::of(backend, version, 3, &[]);
    let own = save_backup(&cluster);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[0, 1, 2]);
    let plan = |options: &[&str]| {
        cluster.run(&[&["recover", "plan", "--output=json", "--snapshot"], options].concat())
    };
    plan(&[&foreign]).exits(4).says(&["the backup is from", "--allow-foreign-snapshot"]);
    // The servers of a lab start by commands, so their `retry_join` and server lines are not known.
    let allowed =
        plan(&[&foreign, "--allow-foreign-snapshot", "--accept=copy-reaches-original"]).exits(0).json();
    assert!(allowed["source"].to_string().contains("That is another cluster"), "{}", allowed["source"]);
    assert_eq!(allowed["hazards"][0]["name"], "foreign-backup");
    let source = plan(&[&own]).exits(0).json()["source"].to_string();
    assert!(source.contains("The backup is from") && source.ends_with(" ago).\""), "{source}");
}

cases!(is_restored_only_on_request { zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul()) });
