//! A backup that is recent and undamaged, and still would not bring back the cluster.

use super::helpers::{config_with, with};
use super::oracle::Ctl;
use super::present_data::{put, start};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::packed_backups::shell;
use crate::versions;
use std::process::Command;

/// Returns a config file with `snapshots`, and that directory.
fn name_backups(cluster: &Cluster) -> (String, String) {
    let backups = cluster.home.path("backups").display().to_string();
    std::fs::create_dir(&backups).expect("a directory");
    let keys = format!("snapshots = {backups:?}\nbackend = ");
    (config_with(cluster, "saved.toml", &[("backend = ", &keys)]), backups)
}

fn a_backup_of_a_restore_that_was_rolled_back_is_not_the_newest(
    backend: &str,
    version: &str,
    members: usize,
) {
    let cluster = start(backend, version, members);
    let (config, backups) = name_backups(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words);
    let back_up = || {
        cluster.wait_for_quorum_state("healthy");
        run(&["backup"]).exits(0);
    };
    let restore = ["recover", "run", "--yes", "--snapshot", &backups, "--replace-data"];
    let check = ["check", "--only", "snapshot-age"];
    back_up();
    wait("a write", || put(&cluster, "later"));
    run(&restore).exits(0);
    back_up();
    run(&check).exits(0);
    let runs = cluster.run(&["recover", "status", "-o", "json"]).json();
    let id = runs["runs"][0]["run"].as_str().expect("a run");
    run(&["recover", "rollback", "--yes", "--run", id]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    run(&check).exits(0);

    // The backup of the timer stays if the rollback may not move it.
    let own = id.to_uppercase();
    shell(&cluster.home, &format!("cd backups/.rolled-back; mv $(ls | grep -v {own}) .."));
    run(&check).exits(2).prints(&["after a recovery", "quorate backup"]);

    run(&["snapshot", "restore", &backups, "--all-keys", "--yes"])
        .exits(4)
        .says(&["was rolled back", "--to-time"]);
    let refusal = run(&restore).exits(4).says(&["was rolled back", "--to-time", "--allow-inexact"]).stderr;
    let offered = refusal.split('`').find(|part| part.starts_with("quorate recover run")).expect("a command");
    let words: Vec<&str> = offered.split(' ').skip(1).collect();
    cluster.home.run(&words).exits(0);
    back_up();
    run(&check).exits(0);
    run(&["snapshot", "get", &backups, "--all-keys"]).exits(0).prints(&["later"]);
}

cases!(a_backup_of_a_restore_that_was_rolled_back_is_not_the_newest {
    etcd("etcd", versions::etcd(), 1),
    zookeeper("zookeeper", versions::zookeeper(), 3),
});

#[test]
fn a_backup_under_a_corrupt_alarm_replaces_no_other_and_is_a_hazard() {
    let cluster = start("etcd", versions::etcd(), 1);
    let (config, backups) = name_backups(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words);
    let save = |name: &str| run(&["snapshot", "save", "--to", &format!("{backups}/{name}")]).exits(0);
    let prune = || run(&["snapshot", "prune", &backups, "--keep-last=1", "--yes"]).exits(0);
    let set_alarm = |action: &str| {
        let body = format!(r#"{{"action":"{action}","alarm":"CORRUPT","memberID":"1"}}"#);
        let url = format!("{}/v3/maintenance/alarm", cluster.endpoints()[0]);
        let sent = Command::new("curl").args(["-sf", "--noproxy", "*", "-d", &body, &url]).output();
        assert!(sent.expect("curl runs").status.success());
    };
    save("sound.db");
    assert!(put(&cluster, "later"));
    set_alarm("ACTIVATE");
    save("doubtful.db").says(&["different data"]);
    prune().prints(&["the members had different data"]);
    assert!(cluster.home.path("backups/sound.db").exists());
    set_alarm("DEACTIVATE");
    run(&["check", "--only", "snapshot-age", "--fail-on", "warning"]).exits(1).prints(&["different data"]);
    let doubtful = format!("{backups}/doubtful.db");
    run(&["snapshot", "verify", &doubtful]).exits(0).prints(&["the members had different data"]);
    run(&["snapshot", "list", &backups]).exits(0).prints(&["members differed"]);
    Ctl::new(&cluster, 0).does(&["del", "", "--from-key"]);
    let restore = ["snapshot", "restore", &doubtful, "--all-keys", "--yes"];
    run(&restore).exits(4).says(&["hazard diverged-backup"]);
    run(&[&restore[..], &["--accept=diverged-backup"]].concat()).exits(0);
    let recover = ["recover", "plan", "--replace-data", "--assume-no-jobs", "--snapshot"];
    run(&[&recover[..], &[&doubtful]].concat()).exits(4).says(&["hazard diverged-backup"]);
    run(&[&recover[..], &[&format!("{backups}/sound.db")]].concat()).exits(0);
    assert!(put(&cluster, "repaired"));
    save("repaired.db");
    prune();
    assert!(!cluster.home.path("backups/sound.db").exists());
}

#[test]
fn the_restore_drill_fails_if_the_api_server_lacks_a_key_of_the_backup() {
    let cluster = start("etcd", versions::etcd(), 1);
    Ctl::new(&cluster, 0).does(&["put", "/registry/secrets/shop/db", "k8s:enc:aescbc:v1:old:value"]);
    let home = cluster.home.path("").display().to_string();
    let manifest = format!(
        "spec:
  containers:
  - command: [kube-apiserver, --etcd-servers=e, --encryption-provider-config=/enc/keys.yaml]
    volumeMounts: [{{mountPath: /enc, name: enc}}]
  volumes: [{{hostPath: {{path: {home}}}, name: enc}}]"
    );
    cluster.home.file("kube-apiserver.yaml", &manifest);
    let config = format!(
        "[clusters.prod]\nbackend = 'etcd'\nendpoints = ['{}']\nsnapshots = '{home}/backups'\n\
         [clusters.prod.members.n1]\nhost = {{ local = true }}\nservice = {{ static_pod = '{home}/etcd.yaml' }}\n",
        cluster.endpoints()[0]
    );
    let config = cluster.home.file("node.toml", &config).display().to_string();
    std::fs::create_dir(cluster.home.path("backups")).expect("a directory");
    with(&cluster, &config, &["backup"]).exits(0);
    let drill = || with(&cluster, &config, &["drill", "run", "restore", "prod"]);
    drill().exits(3).says(&["NOT CHECKED: the API servers"]);
    for (key, code, words) in [("new", 2, "need the key aescbc:v1:old"), ("old", 0, "ok: the API servers")] {
        let keys = format!(
            "resources: [{{resources: [secrets], providers: [{{aescbc: {{keys: [{{name: {key}}}]}}}}]}}]"
        );
        cluster.home.file("keys.yaml", &keys);
        drill().exits(code).says(&[words]);
    }
}

#[test]
fn an_older_file_does_not_pass_over_the_newest_backup() {
    let cluster = start("etcd", versions::etcd(), 1);
    let (config, backups) = name_backups(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words);
    let older = cluster.home.path("older.db").display().to_string();
    run(&["snapshot", "save", "--to", &older]).exits(0);
    wait("a write", || put(&cluster, "later"));
    run(&["backup"]).exits(0);
    cluster.lab("kill", &["n1"]);
    super::oracle::take_disks(&cluster, &[0]);
    run(&["recover", "run", "--yes", "--snapshot", &older]).exits(4).says(&["hazard newer-backup", &backups]);
    run(&["recover", "run", "--yes", "--snapshot", &backups]).exits(0);
    assert!(super::oracle::Ctl::new(&cluster, 0).keys("").iter().any(|key| key.contains("later")));
}
