//! A cluster whose position falls while a shipper runs: what a recovery takes or offers afterwards.

use super::{Follower, REPOSITORY, Vault, finish, mark_time, recover_from_store};
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::keys::{Entry, Writer};
use crate::recover::helpers::{config_with, lose_two};
use crate::recover::oracle::data_dir;
use crate::recover::reseed::Store;
use crate::recover::reseed_rollback::name_last_run;
use crate::versions;

/// Returns the position after them.
fn put_keys(cluster: &Cluster, prefix: &str) -> i64 {
    let mut writer = Writer::connect(cluster.endpoints()[0]);
    let entry = Entry { value: "v".to_owned(), owner: 0 };
    (0..30).map(|number| writer.put(&format!("{prefix}{number}"), &entry)).max().expect("a key")
}

fn count_keys(cluster: &Cluster) -> usize {
    Writer::connect(cluster.endpoints()[0]).read_keys().len()
}

fn replace_data(vault: &Vault, cluster: &Cluster, verb: &[&str]) -> CommandResult {
    let mut command = vault.on(cluster, &["recover"]);
    finish(command.args(verb).args([
        "--replace-data",
        "--snapshot",
        REPOSITORY,
        "--identity",
        &vault.identity,
    ]))
}

fn wait_for_first_snapshots(follower: &Follower, count: usize) {
    wait("the snapshot of another history", || follower.read_log().matches("the first one").count() >= count);
}

/// The shipper begins on an empty cluster, so that only the recovered one shows what the lineage is.
fn a_rollback_is_no_loss_of_data(backend: &str, version: &str, members: usize) {
    let (vault, cluster) = (Vault::start(), Cluster::of(backend, version, members, &[]));
    cluster.wait_for_quorum_state("healthy");
    let follower = vault.follow(&cluster, &[]);
    wait_for_first_snapshots(&follower, 1);
    put_keys(&cluster, "a");
    let time = mark_time();
    vault.wait_until_shipped(put_keys(&cluster, "b"));
    replace_data(&vault, &cluster, &["run", "--yes", "--to-time", &time]).exits(0);
    wait_for_first_snapshots(&follower, 2);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    wait_for_first_snapshots(&follower, 3);
    put_keys(&cluster, "c");
    let log = follower.read_log();
    follower.stop();

    recover_from_store(&vault, &cluster, &[]);
    assert_eq!(count_keys(&cluster), 90);
    assert_eq!(vault.list()["falls"], serde_json::json!([]));
    assert!(!log.contains("may have lost data"), "{log}");
}

cases!(a_rollback_is_no_loss_of_data {
    etcd("etcd", versions::etcd(), 1),
    zookeeper("zookeeper", versions::zookeeper(), 3),
});

/// Soon after a first recovery, the second one raises the position by little.
fn a_survivor_wins_over_the_cluster_that_was_rolled_back(backend: &str, version: &str, recoveries: usize) {
    let (vault, cluster) = (Vault::start(), Cluster::of(backend, version, 3, &[]));
    let names = |prefix: &'static str| (0..30).map(move |number| format!("{prefix}{number}"));
    let write = |prefix| match backend {
        "consul" => {
            names(prefix).for_each(|key| wait("a write", || Store::open(cluster.endpoints()[0]).put(&key)))
        }
        _ => drop(put_keys(&cluster, prefix)),
    };
    cluster.wait_for_quorum_state("healthy");
    write("a");
    for prefix in ["x", "b"].into_iter().skip(2 - recoveries) {
        finish(&mut vault.save(&cluster)).exits(0);
        write(prefix);
        replace_data(&vault, &cluster, &["run", "--yes"]).exits(0);
    }
    finish(&mut vault.save(&cluster)).exits(0);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    write("c");
    lose_two(&cluster);
    let config = config_with(
        &cluster,
        "with.toml",
        &[("backend = ", &format!("snapshots = {REPOSITORY:?}\nbackend = "))],
    );
    let mut run = vault.on(&cluster, &["recover", "run", "--yes", "--identity", &vault.identity]);
    let ran = finish(run.env("QUORATE_CONFIG", config)).exits(0);
    assert!(format!("{}{}", ran.stdout, ran.stderr).contains("is not used"));
    match backend {
        "consul" => {
            let keys = Store::open(cluster.endpoints()[0]).keys();
            assert!(["a", "b", "c"].into_iter().flat_map(names).all(|key| keys.contains(&key)), "{keys:?}");
        }
        _ => assert_eq!(count_keys(&cluster), 90),
    }
}

cases!(a_survivor_wins_over_the_cluster_that_was_rolled_back {
    etcd("etcd", versions::etcd(), 1),
    zookeeper("zookeeper", versions::zookeeper(), 1),
    consul("consul", versions::consul(), 1),
    second_recovery_of_etcd("etcd", versions::etcd(), 2),
    second_recovery_of_zookeeper("zookeeper", versions::zookeeper(), 2),
    second_recovery_of_consul("consul", versions::consul(), 2),
});

#[test]
fn old_servers_of_consul_that_return_are_a_loss_only_if_clients_have_written() {
    let (vault, cluster) = (Vault::start(), Cluster::of("consul", versions::consul(), 1, &[]));
    let write = |key: &str| wait("a write", || Store::open(cluster.endpoints()[0]).put(key));
    let save = || finish(&mut vault.save(&cluster));
    let go_back = || {
        replace_data(&vault, &cluster, &["run", "--yes"]).exits(0);
        name_last_run(&cluster)
    };
    write("old");
    save().exits(0);
    let run = go_back();
    save().exits(0);
    cluster.run(&["recover", "rollback", "--yes", &run]).exits(0);
    write("after");
    mark_time();
    let saved = save().exits(0);
    assert!(!saved.stderr.contains("lost data"), "{}", saved.stderr);

    let run = go_back().replace("--run=", "");
    write("new");
    save().exits(0);
    cluster.lab("kill", &["n1"]);
    let dir = data_dir(&cluster, 0);
    std::fs::rename(dir.join("raft"), dir.join("recovered")).expect("moved");
    std::fs::rename(dir.join(format!("raft.quorate-{run}")), dir.join("raft")).expect("moved");
    cluster.lab("start", &["n1", "--wait"]);
    write("last");
    mark_time();
    save().says(&["lost data"]);
    replace_data(&vault, &cluster, &["plan"]).exits(4).says(&["after a loss of data", "went back"]);
}

#[test]
fn after_a_wipe_of_zookeeper_the_offer_is_the_last_shipped_change() {
    let one_voter = ["--server-arg=standaloneEnabled=false"];
    let (vault, cluster) = (Vault::start(), Cluster::zookeeper(versions::zookeeper(), 1, &one_voter));
    cluster.wait_for_quorum_state("healthy");
    put_keys(&cluster, "a");
    let follower = vault.follow(&cluster, &["--every=1h"]);
    follower.wait_for("saved s3://");
    let last = put_keys(&cluster, "b");
    vault.wait_until_shipped(last);
    follower.stop();
    cluster.lab("kill", &["n1"]);
    std::fs::remove_dir_all(data_dir(&cluster, 0).join("version-2")).expect("removed");
    cluster.lab("start", &["n1", "--wait"]);
    // The wiped server is in the same epoch again, and a snapshot is due as soon as the shipper has connected.
    let follower = vault.follow(&cluster, &["--every=1s"]);
    follower.wait_for("beginning again with a full snapshot");
    wait_for_first_snapshots(&follower, 1);
    follower.stop();

    let refused = replace_data(&vault, &cluster, &["plan"]).exits(4).says(&["after a loss of data"]);
    let offer = refused.stderr.split_whitespace().skip_while(|word| *word != "--to-revision").take(4);
    replace_data(&vault, &cluster, &["run", "--yes"].into_iter().chain(offer).collect::<Vec<_>>()).exits(0);
    assert_eq!(count_keys(&cluster), 60);
}
