//! A backup belongs to one cluster, and an empty one does not displace the last one with data.

use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, url, wait};
use crate::drill_restore::fill_and_save;
use crate::versions;
use std::path::Path;

fn prune_to_one(home: &Home, dir: &Path) {
    home.run(&["snapshot", "prune", dir.to_str().expect("a path"), "--keep-last", "1", "--yes"]).exits(0);
}

fn save_as(cluster: &Cluster, to: &Path) -> CommandResult {
    cluster.run(&["snapshot", "save", "-o", "json", "--to", to.to_str().expect("a path")]).exits(0)
}

/// `data` is the directory with the server's data.
fn a_cluster_comes_back_empty(backend: &str, version: &str, data: &str) {
    let cluster = Cluster::of(backend, version, 1, &[]);
    let dir = cluster.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    fill_and_save(&cluster, backend, dir.join("good.snap").to_str().expect("a path"));
    cluster.lab("kill", &["n1"]);
    let data_dir = Path::new(cluster.lab["members"][0]["data_dir"].as_str().expect("a path"));
    std::fs::remove_dir_all(data_dir.join(data)).expect("removed");
    cluster.lab("start", &["n1", "--wait"]);
    // Manifests have whole seconds.
    let manifest = quorate::offline::read_taken_at(&dir.join("good.snap")).expect("a manifest");
    wait("the next second", || jiff::Timestamp::now().as_second() > manifest.as_second());

    let saved = save_as(&cluster, &dir.join("empty-1.snap"));
    save_as(&cluster, &dir.join("empty-2.snap"));
    prune_to_one(&cluster.home, &dir);
    assert!(dir.join("good.snap").exists());
    let saved = saved.says(&["warning", "fell from", "since good.snap"]).json();
    assert!(saved["snapshots"][0]["fall"].is_string(), "{saved:#}");
}

cases!(a_cluster_comes_back_empty {
    etcd("etcd", versions::etcd(), "member"),
    consul("consul", versions::consul(), "raft"),
    zookeeper("zookeeper", versions::zookeeper(), "version-2"),
});

/// Both are in one directory, and neither counts for the other. Endpoints of both give no snapshot.
fn assert_kept_apart(one: &Cluster, other: &Cluster, scheme: &str) {
    assert_eq!(one.lab["name"], other.lab["name"]);
    let dir = one.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    save_as(other, &dir.join("other.snap"));
    let config = std::fs::read_to_string(one.config()).expect("a config file");
    let config = config.replacen("endpoints =", &format!("snapshots = {dir:?}\nendpoints ="), 1);
    let config = one.home.file("backups.toml", &config).display().to_string();
    let check_age = || one.home.run(&["check", "--only", "snapshot-age", "--config", &config]);
    let without_own = check_age();
    // Its manifest makes it a snapshot, whatever its name.
    save_as(one, &dir.join("one.backup"));
    prune_to_one(&one.home, &dir);
    assert!(dir.join("other.snap").exists() && dir.join("one.backup").exists());
    assert!(without_own.code != 0 && without_own.stdout.contains("other.snap"), "{}", without_own.stdout);
    check_age().exits(0);
    let listed =
        one.home.run(&["snapshot", "list", one.lab["name"].as_str().expect("a name"), "--config", &config]);
    assert!(listed.exits(0).stdout.contains("one.backup"));
    let verified = one.home.run(&["snapshot", "verify", dir.to_str().expect("a path")]);
    verified.exits(64).says(&["has snapshots of several clusters"]);

    let address = |cluster: &Cluster| cluster.endpoints()[0].split_once("://").expect("a URL").1.to_owned();
    let both = format!("{scheme}://{},{}", address(one), address(other));
    let refused = one.home.run(&["snapshot", "save", &both, "--to", "one-side.snap"]);
    refused.exits(4).says(&["split brain", "to save the side of", "--member="]);
    assert!(!one.home.path("one-side.snap").exists());
}

#[test]
fn two_etcd_clusters_with_one_id() {
    let peer = url();
    let options = [
        format!("--server-arg=--initial-advertise-peer-urls={peer}"),
        format!("--server-arg=--initial-cluster=n1={peer}"),
        "--server-arg=--initial-cluster-token=same".to_owned(),
    ];
    let start = || Cluster::etcd_with(versions::etcd(), 1, &options.each_ref().map(String::as_str));
    assert_kept_apart(&start(), &start(), "etcd");
}

#[test]
fn two_consul_clusters_without_an_id() {
    let start =
        || Cluster::of("consul", versions::consul(), 1, &["--server-arg=-hcl=connect { enabled = false }"]);
    assert_kept_apart(&start(), &start(), "consul");
}

#[test]
fn two_zookeeper_ensembles_with_one_name() {
    let start = || Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    assert_kept_apart(&start(), &start(), "zk");
}

#[test]
fn an_etcd_member_that_was_forced_to_lead_alone_is_a_split_brain() {
    let cluster = crate::cluster::Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["--signal=TERM", "n3"]);
    let client = cluster.endpoints()[2];
    let mut forced = std::process::Command::new(cluster.program())
        .arg("--data-dir")
        .arg(crate::recover::oracle::data_dir(&cluster, 2))
        .args(["--name=n3", "--force-new-cluster", "--listen-peer-urls", &crate::common::url()])
        .args(["--listen-client-urls", client, "--advertise-client-urls", client])
        .stderr(std::process::Stdio::null())
        .spawn()
        .expect("etcd starts");
    let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        crate::common::wait("both sides have a leader", || cluster.check(&["--only=split-brain"]).code == 2);
        cluster.run(&["snapshot", "save", "one-side.db"])
    }));
    forced.kill().and_then(|()| forced.wait()).expect("it ends");
    found.expect("the split is found").exits(4).says(&["split brain", "n3 does not list"]);
}
