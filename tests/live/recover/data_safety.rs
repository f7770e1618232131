//! Data safety is ok only with a backup that was read and is of this data, and only while the cluster has that data.

use super::helpers::with;
use super::lineage::{create_place, name_place, put_keys, run_elsewhere, wipe};
use super::oracle::Ctl;
use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, wait};
use crate::packed_backups::shell;
use crate::versions;

const BEHIND: &str = "has fallen behind its own backup";

/// A cluster of one member with `snapshots`.
struct SavedCluster {
    cluster: Cluster,
    config: String,
    place: String,
}

impl SavedCluster {
    fn start(backend: &str, version: &str, keys: usize) -> SavedCluster {
        let cluster = Cluster::of(backend, version, 1, &[]);
        let place = create_place(&cluster, "backups");
        put_keys(&cluster, "old", keys);
        SavedCluster { config: name_place(&cluster, &place), place, cluster }
    }

    fn run(&self, words: &[&str]) -> CommandResult {
        with(&self.cluster, &self.config, words)
    }

    /// The next one is of a later second: manifests have whole seconds.
    fn back_up(&self, options: &[&str]) -> CommandResult {
        let saved = self.run(&[&["backup", "-o", "json"], options].concat()).exits(0);
        let second = jiff::Timestamp::now().as_second();
        wait("the next second", || jiff::Timestamp::now().as_second() > second);
        saved
    }

    /// As another program does it: without a manifest.
    fn save_unlisted(&self, cluster: &Cluster, name: &str) {
        let path = format!("{}/{name}", self.place);
        run_elsewhere(cluster, &["snapshot", "save", "--to", &path]).exits(0);
        std::fs::remove_file(format!("{path}.json")).expect("removed");
    }

    /// From a machine that has never seen the cluster.
    fn check_elsewhere(&self) -> CommandResult {
        Home::new().run(&["check", "--only=snapshot-age", "--config", &self.config])
    }
}

fn a_wipe_is_critical_until_it_is_accepted(backend: &str, version: &str) {
    let saved = SavedCluster::start(backend, version, 40);
    let check = |slug: &str| saved.run(&["check", "--only", slug, "--fail-on=warning"]);
    saved.back_up(&[]);
    check("snapshot-age").exits(0);
    check("revision-divergence").exits(0);
    wipe(&saved.cluster);
    for _ in 0..2 {
        check("snapshot-age").exits(2).prints(&[BEHIND, "--accept-data-loss"]);
        check("revision-divergence").exits(1);
    }
    saved.check_elsewhere().exits(2).prints(&[BEHIND]);

    saved.back_up(&[]).says(&["lacks data of its backup"]);
    put_keys(&saved.cluster, "new", 90);
    saved.back_up(&[]);
    saved.back_up(&[]);
    saved.run(&["snapshot", "prune", &saved.place, "--keep-last=1", "--yes"]).exits(0);
    saved.check_elsewhere().exits(2).prints(&[BEHIND]);

    saved.back_up(&["--accept-data-loss"]);
    check("snapshot-age").exits(0);
    check("revision-divergence").exits(0);
    saved.back_up(&[]);
    saved.run(&["snapshot", "prune", &saved.place, "--keep-last=1", "--yes"]).exits(0);
    saved.check_elsewhere().exits(0);
}

cases!(a_wipe_is_critical_until_it_is_accepted {
    etcd("etcd", versions::etcd()),
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
});

#[test]
fn a_recovery_names_the_backup_that_the_cluster_had_fallen_behind() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let place = create_place(&cluster, "backups");
    put_keys(&cluster, "old", 20);
    let saved = SavedCluster { config: name_place(&cluster, &place), place, cluster };
    let first = saved.back_up(&[]).json();
    wipe(&saved.cluster);
    put_keys(&saved.cluster, "new", 50);
    saved.back_up(&[]);
    super::helpers::lose_two(&saved.cluster);
    let file = first["snapshots"][0]["path"].as_str().expect("a path");
    saved.run(&["recover", "run", "--yes"]).exits(4).says(&["hazard newer-backup", file]);
    saved.run(&["recover", "plan", "--accept=newer-backup"]).exits(0);
}

fn a_restore_repairs_a_wipe(backend: &str, version: &str) {
    let saved = SavedCluster::start(backend, version, 40);
    let first = saved.back_up(&[]).json();
    wipe(&saved.cluster);
    saved.back_up(&[]);
    saved.check_elsewhere().exits(2).prints(&[BEHIND]);
    let file = first["snapshots"][0]["path"].as_str().expect("a path");
    saved
        .run(&["recover", "run", "--yes", "--replace-data", "--allow-foreign-snapshot", "--snapshot", file])
        .exits(0);
    saved.back_up(&[]);
    saved.check_elsewhere().exits(0);
}

cases!(a_restore_repairs_a_wipe {
    etcd("etcd", versions::etcd()),
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
});

#[test]
fn without_backups_a_fall_is_reported_until_it_is_accepted() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let check = |options: &[&str]| {
        cluster.check(&[&["--only=revision-divergence", "--fail-on=warning"], options].concat())
    };
    put_keys(&cluster, "old", 40);
    check(&[]).exits(0);
    wipe(&cluster);
    check(&[]).exits(1);
    check(&[]).exits(1).prints(&["--accept-data-loss"]);
    check(&["--accept-data-loss"]).exits(0);
    check(&[]).exits(0);
}

#[test]
fn data_safety_is_unknown_for_a_login_that_may_read_no_key() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 20);
    saved.back_up(&[]);
    let ctl = Ctl::new(&saved.cluster, 0);
    for words in ["user add root:pw", "user grant-role root root", "user add monitor:pw", "auth enable"] {
        ctl.does(&words.split(' ').collect::<Vec<_>>());
    }
    let password = saved.cluster.home.file("password", "pw").display().to_string();
    let check = |user| saved.run(&["check", "--only=snapshot-age", user, "--password-file", &password]);
    check("--user=root").exits(0).prints(&["data safety ok"]);
    check("--user=monitor").prints_phrase("data safety unknown").prints_phrase("let this login read some");
    let ctl = ctl.user("root:pw");
    for words in
        ["role add some", "role grant-permission some --prefix read old1", "user grant-role monitor some"]
    {
        ctl.does(&words.split(' ').collect::<Vec<_>>());
    }
    check("--user=monitor").exits(0).prints(&["data safety ok"]);
}

#[test]
fn a_backup_stays_the_clusters_after_a_recovery() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 20);
    let first = saved.back_up(&[]).json();
    let file = first["snapshots"][0]["path"].as_str().expect("a path");
    // Its config file has no `snapshots`, so the recovery saves no backup there.
    saved.cluster.run(&["recover", "run", "--yes", "--replace-data", "--snapshot", file]).exits(0);
    saved.check_elsewhere().exits(0).prints(&["data safety ok"]);
    std::fs::remove_file(format!("{file}.json")).expect("removed");
    saved.check_elsewhere().exits(0).prints(&["data safety ok"]);
}

#[test]
fn deleted_keys_are_no_loss_but_the_drills_need_an_acceptance() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 40);
    saved.back_up(&[]);
    Ctl::new(&saved.cluster, 0).does(&["del", "--prefix", "old"]);
    saved.check_elsewhere().exits(0).prints(&["data safety ok"]);
    saved.back_up(&[]);
    saved.check_elsewhere().exits(0).prints(&["less data than the one before"]);
    for drill in ["readiness", "restore"] {
        saved.run(&["drill", "run", drill, "etcd"]).exits(2).prints(&["after a loss of data"]);
    }
    saved.back_up(&["--accept-data-loss"]);
    saved.run(&["drill", "run", "restore", "etcd"]).exits(0);
    saved.run(&["recover", "plan", "--replace-data", "--snapshot", &saved.place]).exits(0);
}

fn the_backup_of_another_program_is_judged_by_its_data(backend: &str, version: &str) {
    let saved = SavedCluster::start(backend, version, 30);
    let other = Cluster::of(backend, version, 1, &[]);
    put_keys(&other, "staging", 3);
    saved.save_unlisted(&other, "foreign.snap");
    let checked = saved.check_elsewhere();
    assert!(checked.code >= 2 && checked.stdout.contains("foreign.snap"), "{}", checked.stdout);
    saved.save_unlisted(&saved.cluster, "own.snap");
    saved.check_elsewhere().exits(0).prints(&["data safety ok"]);
    wipe(&saved.cluster);
    assert!(saved.check_elsewhere().code >= 2);
}

cases!(the_backup_of_another_program_is_judged_by_its_data {
    etcd("etcd", versions::etcd()),
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
});

#[test]
fn a_foreign_backup_fails_the_drill_and_is_listed_with_its_members() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 30);
    saved.save_unlisted(&Cluster::etcd(versions::etcd(), 1), "foreign.db");
    let drill = ["drill", "run", "restore", "etcd"];
    saved.run(&drill).exits(2).prints(&["none of its members"]);
    let file = format!("{}/foreign.db", saved.place);
    saved.run(&[&drill[..], &["--snapshot", &file]].concat()).exits(2).prints(&["another cluster"]);
    saved.back_up(&[]);
    saved.run(&["snapshot", "list", &saved.place]).exits(0).prints(&[
        "cluster #1",
        "cluster #2",
        "the cluster of http",
    ]);
}

#[test]
fn the_next_backup_of_another_program_accepts_no_wipe() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 30);
    saved.save_unlisted(&saved.cluster, "1.db");
    wipe(&saved.cluster);
    saved.save_unlisted(&saved.cluster, "2.db");
    saved.check_elsewhere().exits(2).prints(&[BEHIND, "1.db"]);
    saved.back_up(&[]);
    saved.check_elsewhere().exits(2).prints(&[BEHIND, "1.db"]);
}

#[test]
fn an_old_file_that_was_just_copied_is_old() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 5);
    saved.save_unlisted(&saved.cluster, "old.db");
    put_keys(&saved.cluster, "later", 5);
    saved.save_unlisted(&saved.cluster, "later.db");
    shell(&saved.cluster.home, "touch -d '3 days ago' backups/later.db; touch backups/old.db");
    saved.check_elsewhere().exits(0).prints(&["later.db", "3 days old", "data safety warning"]);
}

#[test]
fn a_large_backup_is_unknown_until_it_was_read() {
    let saved = SavedCluster::start("etcd", versions::etcd(), 5);
    let check = |options: &[&str]| saved.run(&[&["check", "--only=snapshot-age"], options].concat());
    saved.save_unlisted(&saved.cluster, "a.db");
    let pack = "cd backups; truncate -s 40M ../filler; tar -cf a.tar a.db -C .. filler";
    shell(&saved.cluster.home, &format!("{pack}; mv a.db .."));
    check(&[]).exits(3).prints(&["was not read yet", "quorate snapshot verify"]);
    saved.run(&["snapshot", "verify", &format!("{}/a.tar", saved.place)]).exits(0);
    check(&[]).exits(0);
    shell(&saved.cluster.home, "printf x | dd of=backups/a.tar bs=1 seek=9000 conv=notrunc");
    check(&[]).exits(3);
    check(&["--deep"]).exits(2).prints(&["is damaged"]);
    check(&[]).exits(2).prints(&["is damaged"]);
}
