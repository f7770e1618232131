//! A backup belongs to a lineage, which a recovery continues and a wipe ends.

use super::helpers::{config_with, with};
use super::oracle::{Ctl, data_dir, take_disks};
use super::reseed::Store;
use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, wait};
use crate::versions;
use serde_json::Value;

fn is_etcd(cluster: &Cluster) -> bool {
    cluster.lab["backend"] == "etcd"
}

pub(super) fn put_keys(cluster: &Cluster, prefix: &str, count: usize) {
    if is_etcd(cluster) {
        return super::oracle::runtime().block_on(async {
            let mut client = cluster.client().await;
            for number in 0..count {
                client.put(format!("{prefix}{number}"), "v", None).await.expect("a write");
            }
        });
    }
    let store = Store::open(cluster.endpoints()[0]);
    (0..count).for_each(|number| wait("a write", || store.put(&format!("{prefix}{number}"))));
}

fn count_keys(cluster: &Cluster, prefix: &str) -> usize {
    match is_etcd(cluster) {
        true => Ctl::new(cluster, 0).keys(prefix).len(),
        false => {
            Store::open(cluster.endpoints()[0]).keys().iter().filter(|key| key.starts_with(prefix)).count()
        }
    }
}

/// The servers keep their ids.
pub(super) fn wipe(cluster: &Cluster) {
    let names: Vec<String> = (1..=cluster.endpoints().len()).map(|number| format!("n{number}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    cluster.lab("kill", &names);
    for member in 0..names.len() {
        let parts = ["member", "raft", "version-2"].map(|part| data_dir(cluster, member).join(part));
        std::fs::remove_dir_all(parts.iter().find(|part| part.exists()).expect("data")).expect("removed");
    }
    cluster.lab("start", &[&names[..], &["--wait"]].concat());
}

pub(super) fn create_place(cluster: &Cluster, name: &str) -> String {
    std::fs::create_dir(cluster.home.path(name)).expect("a directory");
    cluster.home.path(name).display().to_string()
}

pub(super) fn name_place(cluster: &Cluster, place: &str) -> String {
    config_with(cluster, "with.toml", &[("backend = ", &format!("snapshots = {place:?}\nbackend = "))])
}

/// From a machine that has never seen the cluster.
pub(super) fn run_elsewhere(cluster: &Cluster, args: &[&str]) -> CommandResult {
    let machine = Home::new();
    machine.run(&[args, &["--config", cluster.config()]].concat())
}

/// The next one is of a later second: manifests have whole seconds.
fn save(cluster: &Cluster, place: &str) -> Value {
    let report = run_elsewhere(cluster, &["snapshot", "save", "-o", "json", "--to", &format!("{place}/")]);
    let second = jiff::Timestamp::now().as_second();
    wait("the next second", || jiff::Timestamp::now().as_second() > second);
    report.exits(0).json()["snapshots"][0].take()
}

fn lineage(saved: &Value) -> &str {
    saved["manifest"]["lineage"]["id"].as_str().expect("a lineage")
}

fn a_wipe_ends_it_and_a_restore_continues_it(backend: &str, version: &str, options: &[&str]) {
    let cluster = Cluster::of(backend, version, 1, options);
    let place = create_place(&cluster, "backups");
    put_keys(&cluster, "old", 10);
    let first = save(&cluster, &place);
    put_keys(&cluster, "more", 2);
    let last = save(&cluster, &place);
    assert_eq!((lineage(&last), &last["fall"]), (lineage(&first), &Value::Null));

    wipe(&cluster);
    put_keys(&cluster, "new", 60);
    let wiped = save(&cluster, &place);
    assert!(wiped["manifest"]["revision"].as_u64() > last["manifest"]["revision"].as_u64());
    assert_ne!(lineage(&wiped), lineage(&last));
    assert!(wiped["fall"].to_string().contains("the data is unrelated"), "{wiped:#}");
    let check =
        with(&cluster, &name_place(&cluster, &place), &["check", "--only", "snapshot-age", "-o", "json"]);
    assert!(check.stdout.contains("the data is unrelated"), "{}", check.stdout);
    assert_eq!(lineage(&save(&cluster, &place)), lineage(&wiped));
    cluster.home.run(&["snapshot", "prune", &place, "--keep-last", "1", "--yes"]).exits(0);

    let backup = last["path"].as_str().expect("a path");
    let restore =
        ["recover", "run", "--yes", "--replace-data", "--allow-foreign-snapshot", "--snapshot", backup];
    run_elsewhere(&cluster, &restore).exits(0);
    put_keys(&cluster, "after", 1);
    assert_eq!(lineage(&save(&cluster, &place)), lineage(&first));
}

cases!(a_wipe_ends_it_and_a_restore_continues_it {
    etcd("etcd", versions::etcd(), &[]),
} matrix {
    etcd_3_4("etcd", "3.4.23", &[]),
    zookeeper("zookeeper", versions::zookeeper(), &[]),
    consul("consul", versions::consul(), &[]),
    consul_without_mesh("consul", versions::consul(), &["--server-arg=-hcl=connect { enabled = false }"]),
});

fn a_survivor_is_not_replaced_by_its_predecessor(backend: &str, version: &str) {
    let cluster = Cluster::of(backend, version, 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    let old = create_place(&cluster, "old");
    put_keys(&cluster, "old", 150);
    save(&cluster, &old);
    wipe(&cluster);
    cluster.wait_for_quorum_state("healthy");
    put_keys(&cluster, "new", 10);
    let own = create_place(&cluster, "own");
    let before = save(&cluster, &own);
    super::helpers::lose_two(&cluster);

    let config = name_place(&cluster, &old);
    let given = with(&cluster, &config, &["recover", "plan", "--snapshot", &old]);
    given.exits(4).says(&["does not continue the data of n1", "--replace-data"]);
    let run = with(&cluster, &config, &["recover", "run", "--yes"]);
    run.exits(4).says(&[
        "hazard newer-backup",
        "It is not used, because the backup does not continue the data of n1",
    ]);
    let run = with(&cluster, &config, &["recover", "run", "--yes", "--accept=newer-backup"]);
    run.exits(0).prints_phrase("NOT USED: other data");
    cluster.wait_for_quorum_state("healthy");
    assert_eq!((count_keys(&cluster, "new"), count_keys(&cluster, "old")), (10, 0));
    assert_eq!(lineage(&save(&cluster, &own)), lineage(&before));
}

cases!(a_survivor_is_not_replaced_by_its_predecessor {
    etcd("etcd", versions::etcd()),
} matrix {
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
    consul_wal("consul", "1.14.11-wal"),
});

#[test]
fn a_backup_without_a_key_in_common_needs_its_old_revisions_or_a_decision() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    put_keys(&cluster, "early", 3);
    wait("n3 has the keys", || Ctl::new(&cluster, 2).keys("early").len() == 3);
    cluster.lab("kill", &["--signal=TERM", "n3"]);
    let ctl = Ctl::new(&cluster, 0);
    wait("a deletion", || ctl.run(&["del", "--prefix", "early"]).status.success());
    put_keys(&cluster, "late", 20);
    let (whole, compacted) = (create_place(&cluster, "whole"), create_place(&cluster, "compacted"));
    save(&cluster, &whole);
    ctl.does(&["compact", "--physical", "20"]);
    save(&cluster, &compacted);
    cluster.lab("kill", &["n1", "n2"]);
    take_disks(&cluster, &[0, 1]);

    let plan = |place: &str, options: &[&str]| {
        with(&cluster, &name_place(&cluster, place), &[&["recover", "plan"], options].concat())
    };
    plan(&whole, &[]).exits(0).prints_phrase("newer than every disk, and is used");
    let replace = format!("--snapshot={compacted} --replace-data");
    plan(&compacted, &[]).exits(4).says(&["not proven", &replace, "--ignore-repository"]);
    plan(&compacted, &["--snapshot", &compacted]).exits(4).says(&["not proven", "--replace-data"]);
    plan(&compacted, &["--snapshot", &compacted, "--replace-data"]).exits(0);
    plan(&compacted, &["--ignore-repository"]).exits(0);
}

#[test]
fn backups_around_the_recovery_of_a_colleague_are_the_clusters_own() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let place = create_place(&cluster, "backups");
    put_keys(&cluster, "old", 10);
    cluster.wait_for_quorum_state("healthy");
    let before = save(&cluster, &place);
    run_elsewhere(&cluster, &["recover", "run", "--yes", "--replace-data", "--snapshot", &place]).exits(0);
    put_keys(&cluster, "new", 10);
    let after = save(&cluster, &place);
    assert_ne!(before["manifest"]["cluster_id"], after["manifest"]["cluster_id"]);
    assert_eq!(lineage(&before), lineage(&after));
    let informed = Home::new();
    informed.run(&["status", "--config", cluster.config()]).exits(0);
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    // The whole machine is lost, with the markers of the recovery.
    let dir = data_dir(&cluster, 0);
    for entry in std::fs::read_dir(dir.parent().expect("a parent")).expect("a directory").flatten() {
        if entry.file_name().to_string_lossy().contains(".quorate-") {
            let removed = std::fs::remove_file(entry.path());
            removed.or_else(|_| std::fs::remove_dir_all(entry.path())).expect("removed");
        }
    }

    let backup = before["path"].as_str().expect("a path");
    informed.run(&["recover", "plan", "--snapshot", backup, "--config", cluster.config()]).exits(0);
    cluster.run(&["recover", "run", "--yes", "--snapshot", &place]).exits(0);
    assert_eq!((count_keys(&cluster, "old"), count_keys(&cluster, "new")), (10, 10));
}
