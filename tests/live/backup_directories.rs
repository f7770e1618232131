//! Directories of backups as other programs leave them: what counts, what is named, and what is never pruned.

use crate::cluster::Cluster;
use crate::common::{Home, url};
use crate::packed_backups::shell;
use crate::versions;
use serde_json::Value;

fn judge(home: &Home, backend: &str, dir: &str) -> Value {
    list_findings(home, backend, dir)[0].take()
}

/// Those of `snapshot-age`, which needs no server.
fn list_findings(home: &Home, backend: &str, dir: &str) -> Value {
    let endpoint = if backend == "zookeeper" { url().replace("http://", "") } else { url() };
    let text =
        format!("[clusters.p]\nbackend = '{backend}'\nendpoints = ['{endpoint}']\nsnapshots = '{dir}'\n");
    home.file("quorate.toml", &text);
    home.run(&["check", "--only", "snapshot-age", "-o", "json"]).json()["clusters"][0]["findings"].take()
}

fn list(home: &Home, dir: &str) -> Vec<String> {
    let report = home.run(&["snapshot", "list", dir, "-o", "json"]).exits(0).json();
    let snapshots = report["snapshots"].as_array().expect("a list").iter();
    snapshots.map(|snapshot| snapshot["file"].as_str().expect("a name").to_owned()).collect()
}

#[test]
fn a_backup_counts_under_any_name() {
    let etcd = "cp $DATA/etcd/saved.db f";
    let consul = "cp $DATA/consul/saved.snap f";
    let zookeeper = "mkdir -p f/version-2; cp $DATA/zookeeper/log.1 $DATA/zookeeper/snapshot.8e f/version-2";
    for (backend, plain, name, pack) in [
        ("etcd", etcd, "etcd-snapshot-node1-1700000000", "mv f $to"),
        ("etcd", etcd, "etcd-snapshot-node1-1700000000.zip", "zip -q $to f"),
        ("etcd", etcd, "snapshot.db.gz", "gzip -c f > $to"),
        ("etcd", etcd, "2026/11/24/snapshot.db", "mv f $to"),
        ("etcd", etcd, "all.tar.zst", "seq 9000 > notes; tar --zstd -cf $to notes f"),
        ("consul", consul, "monday/nightly", "mv f $to"),
        ("consul", consul, "consul.snap.gz", "gzip -c f > $to"),
        ("zookeeper", zookeeper, "2026-11-24/data", "mv f $to"),
        ("zookeeper", zookeeper, "zk.tar.gz", "tar -czf $to f"),
    ] {
        let home = Home::new();
        shell(&home, &format!("to=b/{name}; mkdir -p $(dirname $to); {plain}; {pack}"));
        let finding = judge(&home, backend, "b");
        // A snapshot of Consul has its own time, and this one is long past.
        let (status, field) = if backend == "consul" { ("fail", "file") } else { ("pass", "newest") };
        assert_eq!(
            (&finding["status"], &finding["evidence"][field]),
            (&status.into(), &name.into()),
            "{finding:#}"
        );
        assert_eq!(list(&home, "b"), [name]);
        let other = if backend == "etcd" { "consul" } else { "etcd" };
        assert_eq!(judge(&home, other, "b")["severity"], "critical", "{name}");
    }
}

#[test]
fn a_snapshot_of_vault_or_nomad_is_no_backup_of_consul() {
    for (file, what) in [("vault", "a backup of vault"), ("nomad", "a snapshot of Nomad")] {
        for (name, pack) in [
            ("a.snap", "cp f $to"),
            ("a.db", "cp f $to"),
            ("a.snap.gz", "gzip -c f > $to"),
            ("a.tar.zst", "gzip -dc < f | zstd -q > $to"),
            ("a.zip", "zip -q $to f"),
            ("a.tgz", "tar -czf $to f"),
        ] {
            let home = Home::new();
            shell(&home, &format!("mkdir b; to=b/{name}; cp $DATA/consul/{file}.snap f; {pack}"));
            let path = format!("b/{name}");
            // No server restores an archive without gzip.
            let is_unpacked = (file, name) == ("vault", "a.tar.zst");
            let what = if is_unpacked { "an unpacked snapshot of Vault" } else { what };
            let findings = list_findings(&home, "consul", "b");
            assert_eq!(findings.as_array().map(Vec::len), Some(1), "{findings:#}");
            assert!(
                findings[0]["severity"] == "critical" && findings.to_string().contains(what),
                "{findings:#}"
            );
            if file == "vault" {
                let (listed, code) = if is_unpacked { (0, 2) } else { (1, 0) };
                assert_eq!(list(&home, "b").len(), listed, "{name}");
                home.run(&["snapshot", "verify", &path]).exits(code).prints(&["Vault snapshot"]);
                home.run(&["inspect", &path]).exits(code).prints(&["Vault snapshot"]);
                home.run(&["recover", "plan", "p", "--snapshot", &path])
                    .exits(4)
                    .says(&["not a backup of consul"]);
                continue;
            }
            assert_eq!(list(&home, "b"), [""; 0]);
            home.run(&["snapshot", "verify", &path]).exits(64).says(&[what]);
            home.run(&["inspect", &path]).exits(64).says(&[what]);
            home.run(&["recover", "plan", "p", "--snapshot", &path]).exits(4).says(&[what]);
        }
    }
}

#[test]
fn what_does_not_count_is_named() {
    for (make, words) in [
        ("cp $DATA/etcd/saved.db b/a.db.part", "a.db.part (unfinished)"),
        ("cp $DATA/etcd/saved.db b/.a.db.x8Yz1q", "(hidden)"),
        ("ln -s $DATA/etcd/saved.db b/latest.db", "latest.db (a link"),
        ("tar -xzf $DATA/etcd/crash-term.tgz -C b", "a data directory of etcd"),
        ("cp $DATA/etcd/crash-term.tgz b", "crash-term.tgz (a data directory of etcd"),
        ("echo age-encryption.org/v1 > b/a.db.age", "encrypted with age"),
        ("gzip < /dev/null > b/a.db.gz", "are not valid snapshots: a.db.gz"),
    ] {
        let home = Home::new();
        shell(&home, &format!("mkdir b; {make}"));
        let findings = list_findings(&home, "etcd", "b");
        assert!(
            findings[0]["severity"] == "critical" && findings.to_string().contains(words),
            "{findings:#}"
        );
        home.run(&["snapshot", "list", "b"]).exits(0).prints(&["There is no snapshot", "skipped"]);
    }
}

#[test]
fn a_compressed_backup_is_not_taken_for_one_that_shrank() {
    let home = Home::new();
    shell(
        &home,
        "mkdir b; cp $DATA/etcd/saved.db b/a.db; gzip -c b/a.db > b/b.db.gz; touch -d '1 hour ago' b/a.db",
    );
    let finding = judge(&home, "etcd", "b");
    assert_eq!(
        (&finding["status"], &finding["evidence"]["snapshots"]),
        (&"pass".into(), &2.into()),
        "{finding:#}"
    );
}

#[test]
fn packed_snapshots_keep_their_manifest_and_are_never_pruned() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let home = &cluster.home;
    shell(home, "mkdir -p b/old");
    for name in ["b/old/1.db", "b/2.db", "b/3.db", "b/4.db", "b/5.db"] {
        cluster.run(&["snapshot", "save", "--to", name]).exits(0);
    }
    shell(home, "cp b/2.db b/k3s-1; zip -q b/k3s-2.zip b/2.db; gzip b/2.db; zstd -q b/3.db");
    let verified = home.run(&["snapshot", "verify", "b/2.db.gz", "-o", "json"]).exits(0).json();
    assert_eq!(verified["manifest"]["matches"], true, "{verified:#}");
    home.run(&["snapshot", "prune", "b", "--keep-last", "1", "--yes"]).exits(0).prints(&["k3s-2.zip"]);
    let mut left = list(home, "b");
    left.retain(|name| !["3.db", "4.db", "5.db"].contains(&name.as_str()));
    left.sort();
    assert_eq!(left, ["2.db.gz", "3.db.zst", "k3s-1", "k3s-2.zip", "old/1.db"]);
    assert_eq!(list(home, "b").len(), 6, "one of the three plain ones is left");

    // The manifest still tells the age, and the file that was saved.
    shell(home, "mkdir c; mv b/2.db.* c; sed -i 's/\"taken_at\": *\"..../\"taken_at\": \"2020/' c/2.db.json");
    assert_eq!(judge(home, "etcd", "c")["severity"], "critical");
    shell(home, "gzip -c $DATA/etcd/saved.db > c/2.db.gz");
    home.run(&["snapshot", "verify", "c/2.db.gz"]).exits(2).prints(&["manifest"]);
}

#[test]
fn snappy_snapshots_of_zookeeper_count() {
    let options =
        ["--server-arg=snapshot.compression.method=snappy", "--server-arg=admin.enableServer=false"];
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &options);
    let home = &cluster.home;
    let data = cluster.lab["members"][0]["data_dir"].as_str().expect("a path");
    shell(
        home,
        &format!("mkdir b c; cp -r {data} b/today; cp $(ls b/today/version-2/*.snappy | tail -1) c/nightly"),
    );
    for dir in ["b", "c"] {
        let finding = judge(home, "zookeeper", dir);
        assert_eq!(finding["status"], "pass", "{finding:#}");
    }
    home.run(&["snapshot", "verify", "c/nightly"]).exits(0);
}

#[test]
fn a_damaged_newest_backup_and_its_failed_drill_are_findings() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let config = crate::recover::helpers::config_with(
        &cluster,
        "kept.toml",
        &[("\nendpoints =", "\nsnapshots = 'kept'\nendpoints =")],
    );
    let run = |words: &[&str]| crate::recover::helpers::with(&cluster, &config, words);
    let gate = || run(&["check", "--only=backup", "--skip=snapshot-encryption", "--fail-on=warning"]);
    shell(&cluster.home, "mkdir -m 700 kept");
    run(&["backup"]).exits(0);
    run(&["drill", "run", "restore", "etcd"]).exits(0);
    gate().exits(0).prints(&["data safety ok"]);
    shell(&cluster.home, "dd if=/dev/zero of=$(ls kept/*.db) bs=4096 seek=2 count=2 conv=notrunc");
    gate().exits(2).prints(&["is damaged"]);
    run(&["drill", "run", "restore", "etcd"]).exits(2);
    shell(&cluster.home, "rm kept/*.db*");
    run(&["backup"]).exits(0);
    gate().exits(1).prints(&["the last drill that restored"]);
    run(&["drill", "run", "restore", "etcd"]).exits(0);
    gate().exits(0);
}

#[test]
fn the_damage_of_another_programs_backup_is_found() {
    for damage in [
        "cp $DATA/etcd/saved.db b/f.db; printf x | dd of=b/f.db bs=1 seek=9000 conv=notrunc",
        "gzip <$DATA/etcd/saved.db >b/f.db.gz; truncate -s -20 b/f.db.gz",
    ] {
        let home = Home::new();
        shell(&home, &format!("mkdir b; {damage}"));
        let found = judge(&home, "etcd", "b");
        assert!(
            found["severity"] == "critical" && found["summary"].to_string().contains("is damaged"),
            "{found:#}"
        );
    }
}
