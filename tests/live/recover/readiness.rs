//! `drill run readiness` against the real recovery: each obstacle that it names stops one, and where it passes, one succeeds.

use super::helpers::{config_with, config_with_command, with};
use super::oracle::{Ctl, data_dir, take_disks};
use super::reseed::{filled, has_keys, lose_two};
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::common::{CommandResult, copy_program, wait};
use crate::consul::Secured;
use crate::small_disk::SmallDisk;
use crate::versions;
use std::path::Path;

const READINESS: [&str; 4] = ["drill", "run", "readiness", "-o=json"];

fn save_backup(cluster: &Cluster, more: &[&str]) -> String {
    let path = cluster.home.path("backup").display().to_string();
    cluster.run(&[&["snapshot", "save", "--to", &path], more].concat()).exits(0);
    path
}

fn drill(cluster: &Cluster, config: &str, backup: &str) -> CommandResult {
    with(cluster, config, &[&READINESS[..], &["--snapshot", backup]].concat())
}

/// Fails, and one obstacle has these words in its reason and in its fix.
#[track_caller]
fn assert_obstacle(drilled: CommandResult, why: &str, fix: &str) {
    let record = drilled.exits(2).json();
    let has = |text: &serde_json::Value, words| text.as_str().is_some_and(|text| text.contains(words));
    let mut expectations = record["expectations"].as_array().expect("a list").iter();
    assert!(
        expectations.any(|one| one["held"] == "no" && has(&one["found"], why) && has(&one["fix"], fix)),
        "{record:#}"
    );
}

fn list_beside_data(cluster: &Cluster) -> Vec<std::path::PathBuf> {
    let dirs = (0..3).flat_map(|member| [data_dir(cluster, member).join(".."), data_dir(cluster, member)]);
    let mut names: Vec<_> = dirs
        .flat_map(|dir| dir.read_dir().expect("readable"))
        .map(|entry| entry.expect("read").path())
        .collect();
    names.sort();
    names
}

fn passes_and_both_recoveries_succeed(cluster: &Cluster, verify: impl Fn()) {
    let backup = save_backup(cluster, &[]);
    let before = list_beside_data(cluster);
    let record = drill(cluster, cluster.config(), &backup).exits(0).json();
    assert_eq!(list_beside_data(cluster), before);
    let recoveries = record["expectations"].as_array().expect("a list").iter();
    let recoveries =
        recoveries.filter(|one| one["found"].as_str().is_some_and(|found| found.starts_with("takes about")));
    assert_eq!(recoveries.count(), 4, "{record:#}");
    assert!(
        record["backup"]["moment"].is_string() && record["measures"][0]["value"].as_f64() > Some(0.0),
        "{record:#}"
    );

    lose_two(cluster);
    drill(cluster, cluster.config(), &backup).exits(3).says(&["recover plan"]);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    verify();
    let churn = cluster.check(&["--only=leader-churn"]).stdout;
    assert!(!churn.contains("the servers started"), "the higher term of a recovery is no election: {churn}");
    cluster.lab("kill", &["n1", "n2", "n3"]);
    for member in 0..3 {
        std::fs::rename(data_dir(cluster, member), cluster.home.path(&format!("lost-again-{member}")))
            .expect("moved");
    }
    cluster.run(&["recover", "run", "--yes", "--snapshot", &backup]).exits(0);
    verify();
}

fn a_ready_etcd_is_recovered(version: &str) {
    let cluster = Cluster::etcd_with(version, 3, &["--tls"]);
    cluster.wait_for_quorum_state("healthy");
    let wrote = Ctl::new(&cluster, 0).puts("w/", 3);
    passes_and_both_recoveries_succeed(&cluster, || {
        (0..3).for_each(|member| assert_eq!(Ctl::new(&cluster, member).keys("w/"), wrote));
    });
}

for_each_etcd!(a_ready_etcd_is_recovered);

fn a_ready_cluster_is_recovered(backend: &str, version: &str) {
    let (cluster, _) = filled(backend, version);
    passes_and_both_recoveries_succeed(&cluster, || has_keys(&cluster, &[]));
}

cases!(a_ready_cluster_is_recovered { zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul()) });

#[test]
fn each_mistake_of_the_config_file_fails_the_drill_and_the_recovery() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let backup = save_backup(&cluster, &[]);
    let edit = |name: &str, from: &str, to: &str| config_with(&cluster, name, &[(from, to)]);
    let dir = |member| format!("data_dir = {:?}\n", data_dir(&cluster, member).display().to_string());
    std::fs::create_dir(cluster.home.path("alone")).expect("created");
    copy_program(cluster.program(), cluster.home.path("alone/etcd"));
    let without_tool = cluster.home.path("alone/etcd").display().to_string();
    let mistakes = [
        (edit("no-dir", &dir(2), ""), "`data_dir` is not declared", "config init"),
        (edit("other-dir", &dir(0), "data_dir = '/nowhere'\n"), "has its data in", "n1/data"),
        (
            edit("other-log", &dir(0), &format!("wal_dir = '/nowhere'\n{}", dir(0))),
            "has its log in",
            "n1/data/member/wal",
        ),
        (edit("no-tool", cluster.program(), &without_tool), "no restore tool", "Put etcdutl"),
        (
            config_with_command(&cluster, "no-start", "n3", "start", "/nowhere/start"),
            "no program /nowhere/start",
            "`start`",
        ),
    ];
    for (config, why, fix) in &mistakes {
        assert_obstacle(drill(&cluster, config, &backup), why, fix);
    }
    // Each process has the URL of n3 in its --initial-cluster.
    let of_last = edit("last-dir", &dir(2), "data_dir = '/nowhere'\n");
    assert_obstacle(drill(&cluster, &of_last, &backup), "has its data in", "n3/data");
    let add = ["member", "add", "n4", "--learner", "--peer-urls=http://127.0.0.1:1"];
    wait("etcd accepts a learner", || Ctl::new(&cluster, 0).run(&add).status.success());
    drill(&cluster, cluster.config(), &backup).exits(0).prints(&["a recovery leaves it out"]);
    let listed = Ctl::new(&cluster, 0).does(&["member", "list"]);
    let learner =
        listed.lines().find(|line| line.contains("unstarted")).and_then(|line| line.split(',').next());
    Ctl::new(&cluster, 0).does(&["member", "remove", learner.expect("a learner")]);

    lose_two(&cluster);
    for (config, why, _) in &mistakes {
        let recovered = with(&cluster, config, &["recover", "run", "--yes"]);
        assert!([4, 75].contains(&recovered.code), "{why}: {}", recovered.stderr);
    }
    drill(&cluster, cluster.config(), &backup).exits(4).says(&["is not finished"]);
}

#[test]
fn a_backup_must_exist_open_and_be_of_this_cluster() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    assert_obstacle(cluster.run(&READINESS), "no place for its backups", "`snapshots`");
    let config =
        config_with(&cluster, "kept.toml", &[("\nendpoints =", "\nsnapshots = 'kept'\nendpoints =")]);
    assert_obstacle(with(&cluster, &config, &READINESS), "does not exist", "mkdir");
    std::fs::create_dir(cluster.home.path("kept")).expect("created");
    assert_obstacle(with(&cluster, &config, &READINESS), "there is no snapshot", "quorate backup");
    with(&cluster, &config, &["drill", "due", "etcd", "--scenario=readiness"]).exits(2);
    with(&cluster, &config, &["backup"]).exits(0);
    with(&cluster, &config, &[&READINESS[..], &["--max-outage=1s"]].concat()).exits(2);
    with(&cluster, &config, &[&READINESS[..], &["--nodes=3"]].concat()).exits(64);
    with(&cluster, &config, &READINESS).exits(0);
    with(&cluster, &config, &["drill", "due", "etcd", "--scenario=readiness"]).exits(0);
    let strict = "\nsnapshots = 'kept'\npolicy.snapshot_age_warn = '1ms'\npolicy.snapshot_age_critical = '2ms'\nendpoints =";
    let strict = config_with(&cluster, "strict.toml", &[("\nendpoints =", strict)]);
    assert_obstacle(with(&cluster, &strict, &READINESS), "hours old", "quorate backup");

    let damaged = save_backup(&cluster, &[]);
    let mut bytes = std::fs::read(&damaged).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&damaged, bytes).expect("written");
    let other = Cluster::etcd_with(versions::etcd(), 1, &["--name=other"]);
    let foreign = save_backup(&other, &[]);
    assert_obstacle(drill(&cluster, &config, &damaged), "damaged", "quorate backup");
    assert_obstacle(drill(&cluster, &config, &foreign), "cluster", "");
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    for backup in [&damaged, &foreign] {
        cluster.run(&["recover", "run", "--yes", "--snapshot", backup]).exits(4);
    }
}

#[test]
fn a_user_of_etcd_needs_the_role_root() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let ctl = Ctl::new(&cluster, 0);
    for words in [
        &["user", "add", "root:pw"][..],
        &["user", "add", "app:pw"],
        &["user", "grant-role", "root", "root"],
        &["auth", "enable"],
    ] {
        ctl.does(words);
    }
    let password = cluster.home.file("password", "pw").display().to_string();
    let backup = save_backup(&cluster, &["--user=root", "--password-file", &password]);
    let as_user = |user: &str| {
        let auth = format!("\nauth = {{ user = '{user}', password_file = 'password' }}\nendpoints =");
        config_with(&cluster, user, &[("\nendpoints =", &auth)])
    };
    assert_obstacle(drill(&cluster, &as_user("app"), &backup), "permission", "the role root");
    drill(&cluster, &as_user("root"), &backup).exits(0);
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    with(&cluster, &as_user("app"), &["recover", "run", "--yes", "--snapshot", &backup]).exits(4);
    with(&cluster, &as_user("root"), &["recover", "run", "--yes", "--snapshot", &backup]).exits(0);
}

#[test]
fn a_token_of_consul_needs_management_rights() {
    let secured = Secured::new(3, &[]);
    let cluster = &secured.cluster;
    let reader = r#"acl = "read" operator = "write" agent_prefix "" { policy = "write" } node_prefix "" { policy = "read" }"#;
    let weak = secured.write_config(Some(&secured.create_token("reader", reader)));
    let backup = save_backup(cluster, &[]);
    assert_obstacle(drill(cluster, &weak, &backup), "acl = ", "management token");
    drill(cluster, cluster.config(), &backup).exits(0);
    lose_two(cluster);
    let recovered = with(cluster, &weak, &["recover", "run", "--yes"]).says(&["ermission denied"]);
    assert!([4, 75].contains(&recovered.code), "{}", recovered.stderr);
}

#[test]
fn over_ssh_a_login_must_work_and_this_machine_needs_a_server() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let backup = save_backup(&cluster, &[]);
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    let drill = || ssh.run(&cluster, &[&READINESS[..], &["--snapshot", &backup]].concat());
    ssh.has(&cluster.program().replace(versions::etcd(), "3.5.37"));
    assert_obstacle(drill(), "has version 3.5.37", "PATH");
    std::fs::remove_file(cluster.home.path("bin/etcd")).expect("removed");
    ssh.has(cluster.program());
    drill().exits(0);
    ssh.edit_config(|text| text.replace("box-n2", "other_user"));
    assert_obstacle(drill(), "other_user", "without a prompt");
}

#[test]
fn a_full_or_read_only_disk_is_an_obstacle_as_root() {
    let home = crate::common::Home::new();
    let disk = SmallDisk::mount(&home.path("disk"), "700m");
    let cluster =
        Cluster::etcd_with(versions::etcd(), 3, &["--dir", &disk.path.join("lab").display().to_string()]);
    cluster.wait_for_quorum_state("healthy");
    let backup = save_backup(&cluster, &[]);
    let mount = |words: &[&str], path: &Path| {
        assert!(std::process::Command::new("mount").args(words).arg(path).status().expect("runs").success());
    };
    let above = data_dir(&cluster, 2).parent().expect("a parent").to_owned();
    mount(&["--bind", "-o", "ro", &above.display().to_string()], &above);
    let drilled = drill(&cluster, cluster.config(), &backup);
    assert!(std::process::Command::new("umount").arg(&above).status().expect("runs").success());
    assert_obstacle(drilled, "cannot write to", "read-write");

    mount(&["-o", "remount,size=450m"], &disk.path);
    assert_obstacle(drill(&cluster, cluster.config(), &backup), "are required", "Free disk space");
    cluster.lab("kill", &["n2", "n3"]);
    let plan = ["recover", "plan", "--assume-dead=n2,n3"];
    wait("the quorum is lost", || cluster.run(&plan).stderr.contains("are required"));
}

#[test]
fn a_newer_backup_of_another_program_is_not_passed_over_in_silence() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let config =
        config_with(&cluster, "kept.toml", &[("\nendpoints =", "\nsnapshots = 'kept'\nendpoints =")]);
    std::fs::create_dir(cluster.home.path("kept")).expect("created");
    with(&cluster, &config, &["backup"]).exits(0);
    let ctl = Ctl::new(&cluster, 0);
    ctl.puts("later/", 1);
    wait("the newest backup is that of etcdctl", || {
        ctl.does(&["snapshot", "save", &cluster.home.path("kept/nightly.db").display().to_string()]);
        with(&cluster, &config, &READINESS).exits(0).stdout.contains("name the file")
    });
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    with(&cluster, &config, &["recover", "plan", "--ignore-repository"]).exits(4).says(&["kept/nightly.db"]);
    with(&cluster, &config, &["recover", "plan", "--snapshot=kept"])
        .exits(4)
        .says(&["hazard newer-backup", "kept/nightly.db"]);
}

#[test]
fn a_log_directory_of_zookeeper_must_be_declared_and_right() {
    let home = crate::common::Home::new();
    let logs = home.path("logs").display().to_string();
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[&format!("--server-arg=dataLogDir={logs}")]);
    let declare = |dir: &str| {
        config_with(&cluster, "own.toml", &[("\ndata_dir =", &format!("\nwal_dir = {dir:?}\ndata_dir ="))])
    };
    let backup = cluster.home.path("backup").display().to_string();
    with(&cluster, &declare(&logs), &["snapshot", "save", "--to", &backup]).exits(0);
    let line = format!("wal_dir = {logs:?}");
    assert_obstacle(drill(&cluster, cluster.config(), &backup), "only its running process", &line);
    let wrong = declare(&data_dir(&cluster, 0).display().to_string());
    assert_obstacle(drill(&cluster, &wrong, &backup), "has its log in", &line);
    with(&cluster, &wrong, &["recover", "plan", "--replace-data", "--snapshot", &backup])
        .exits(4)
        .says(&[&logs]);
    drill(&cluster, &declare(&logs), &backup).exits(0);
}
