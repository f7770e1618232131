//! A known danger stops a recovery until it is accepted by name, and a recovery leaves no plain copy of encrypted backups.

use super::helpers::{Running, config_with, with};
use super::interrupt::runs_until;
use super::oracle::{Ctl, data_dir, files, take_disks};
use super::present_data::{put, start};
use super::reseed::Store;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use serde_json::{Value, json};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use zookeeper_client::{Acls, CreateMode};

fn save(cluster: &Cluster) -> String {
    cluster.wait_for_quorum_state("healthy");
    let path = cluster.home.path("backup").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &path]).exits(0);
    path
}

fn list_names(document: &Value) -> Vec<&str> {
    let hazards = document["hazards"].as_array().expect("a list");
    hazards.iter().map(|hazard| hazard["name"].as_str().expect("a name")).collect()
}

/// A backup from before `auth enable`, whose data also has the keys of a Vault. Returns the options that restore it.
fn start_with_two_hazards() -> (Cluster, Vec<String>) {
    let cluster = start("etcd", versions::etcd(), 1);
    assert!(put(&cluster, "vault/core/keyring") && put(&cluster, "vault/core/seal-config"));
    let backup = save(&cluster);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let password = cluster.home.file("password", "pw");
    std::fs::set_permissions(&password, PermissionsExt::from_mode(0o600)).expect("a mode");
    let password = format!("--password-file={}", password.display());
    (cluster, vec![format!("--snapshot={backup}"), "--replace-data".into(), "--user=root".into(), password])
}

#[test]
fn yes_accepts_no_hazard_and_a_resume_does_not_ask_again() {
    let (cluster, options) = start_with_two_hazards();
    let options: Vec<&str> = options.iter().map(String::as_str).collect();
    let recover = |words: &[&str]| cluster.run(&[&["recover"], words, &options].concat());
    recover(&["plan"]).exits(4).prints(&["HAZARD open-access", "HAZARD running-application"]);
    recover(&["run", "--dry-run"]).exits(4).prints(&["LOSS: certain", "HAZARD open-access"]);
    let half = recover(&["run", "--yes", "--accept=open-access", "-o", "json"]).exits(4).json();
    assert_eq!(list_names(&half), ["running-application"]);
    let refusal = recover(&["run", "--yes", "-o", "json"]).exits(4).json();
    assert_eq!(list_names(&refusal), ["open-access", "running-application"]);
    let steps = refusal["next"].as_array().expect("steps");
    assert_eq!(steps.iter().map(|step| &step["kind"]).collect::<Vec<_>>(), ["person", "person", "quorate"]);
    let accept = "--accept=open-access,running-application";
    for document in [&half, &refusal] {
        assert!(document["next"].to_string().contains(accept), "{document}");
    }
    assert!(!Ctl::new(&cluster, 0).run(&["get", "m-old"]).status.success(), "it still needs a login");

    runs_until(&cluster, "keep-evidence", &[&options[..], &[accept]].concat());
    let resumed = cluster.run(&[&["recover", "resume", "--yes", "-o", "json"], &options[2..]].concat());
    let resumed = resumed.exits(0).json();
    assert_eq!((&resumed["schema"], &resumed["state"]), (&json!("quorate.recover/v1"), &json!("finished")));
    assert_eq!(list_names(&resumed), ["open-access", "running-application"]);
    let report = std::fs::read_to_string(resumed["report"].as_str().expect("a path")).expect("a report");
    assert!(report.contains("**Accepted hazard** open-access"), "{report}");
}

#[test]
fn a_user_or_a_right_that_was_removed_does_not_return_unnamed() {
    let (cluster, options) = start_with_two_hazards();
    let login: Vec<&str> = options[2..].iter().map(String::as_str).collect();
    let ctl = Ctl::new(&cluster, 0).user("root:pw");
    ctl.does(&["del", "--prefix", "vault/"]);
    for name in ["ann", "bob"] {
        ctl.does(&["user", "add", &format!("{name}:pw")]);
        ctl.does(&["role", "add", name]);
        ctl.does(&["role", "grant-permission", name, "read", "a"]);
        ctl.does(&["user", "grant-role", name, name]);
    }
    let backup = cluster.home.path("later").display().to_string();
    cluster.run(&[&["snapshot", "save", "--to", &backup], &login[..]].concat()).exits(0);
    let plan = [&["recover", "plan", "--replace-data", "--snapshot", &backup], &login[..]].concat();
    ctl.does(&["role", "grant-permission", "ann", "read", "b"]);
    cluster.run(&plan).exits(0);
    ctl.does(&["role", "revoke-permission", "ann", "a"]);
    ctl.does(&["user", "delete", "bob"]);
    for more in [&[][..], &["--skip-trial"]] {
        cluster.run(&[&plan, more].concat()).exits(4).says(&["hazard open-access", "users: ann, bob"]);
    }
}

#[test]
fn a_changed_password_does_not_go_back_unnamed_while_there_is_no_quorum() {
    let cluster = start("etcd", versions::etcd(), 3);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let password = cluster.home.file("password", "pw");
    std::fs::set_permissions(&password, PermissionsExt::from_mode(0o600)).expect("a mode");
    let password = format!("--password-file={}", password.display());
    let run = |words: &[&str]| cluster.run(&[words, &["--user=root", &password]].concat());
    let backup = cluster.home.path("backup").display().to_string();
    run(&["snapshot", "save", "--to", &backup]).exits(0);
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    let refusal = run(&["recover", "run", "--yes", "--snapshot", &backup, "--replace-data"]).exits(4);
    let refusal = refusal.says(&["hazard open-access", "while there is no quorum"]).stderr;
    let offered = refusal.split('`').find(|part| part.starts_with("quorate recover run")).expect("a command");
    cluster.home.run(&offered.split(' ').skip(1).collect::<Vec<_>>()).exits(0);
}

#[test]
fn a_terminal_asks_about_each_hazard() {
    let (cluster, options) = start_with_two_hazards();
    let mut words = vec!["recover", "run", "--config", cluster.config()];
    words.extend(options.iter().map(String::as_str));
    for (answer, next) in [("yes", "Or accept these hazards"), ("running-application", "to continue")] {
        let mut run = Running::at_a_terminal(&cluster, &words);
        run.says("Type `open-access`");
        run.types("open-access");
        run.says("Type `running-application`");
        run.types(answer);
        run.says(next);
        if next == "to continue" {
            run.types("no");
        }
        assert_eq!(run.ends().0, 4);
    }
}

#[test]
fn a_backup_of_zookeeper_waits_until_the_brokers_have_left() {
    let cluster = start("zookeeper", versions::zookeeper(), 1);
    for key in ["brokers", "brokers/ids", "brokers/seqid", "controller_epoch", "isr_change_notification"] {
        assert!(put(&cluster, key));
    }
    let Store::Zookeeper(runtime, broker) = Store::open(cluster.endpoints()[0]) else {
        unreachable!("no ZooKeeper")
    };
    let ephemeral = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
    for path in ["/brokers/ids/1", "/of-another-client"] {
        runtime.block_on(broker.create(path, b"", &ephemeral)).expect("created");
    }
    let plan = ["recover", "plan", "--snapshot", &save(&cluster), "--replace-data"];
    cluster.run(&plan).exits(4).says(&["Kafka is running", "/brokers/ids/1", "Stop all brokers"]);
    runtime.block_on(broker.delete("/brokers/ids/1", None)).expect("deleted");
    cluster.run(&plan).exits(0);
}

#[test]
fn an_acl_that_only_the_log_of_zookeeper_has_is_not_lost_unnamed() {
    let cluster = start("zookeeper", versions::zookeeper(), 1);
    let plan = ["recover", "plan", "--snapshot", &save(&cluster), "--replace-data"];
    let Store::Zookeeper(runtime, client) = Store::open(cluster.endpoints()[0]) else {
        unreachable!("no ZooKeeper")
    };
    runtime.block_on(client.set_acl("/m-old", &Acls::anyone_read(), None)).expect("set");
    for more in [&[][..], &["--skip-trial"]] {
        cluster.run(&[&plan, more].concat()).exits(4).says(&["hazard open-access", "ACLs of /m-old"]);
    }
}

fn make_key(cluster: &Cluster) -> (String, String) {
    let key = cluster.home.path("key.txt").display().to_string();
    let run = |words: &[&str]| Command::new("age-keygen").args(words).output().expect("age is installed");
    run(&["-o", &key]);
    let recipient = String::from_utf8(run(&["-y", &key]).stdout).expect("text").trim().to_owned();
    (key, recipient)
}

/// Returns how many encrypted copies there are.
#[track_caller]
fn assert_no_plain_copy(cluster: &Cluster) -> usize {
    let (state, servers) = (cluster.home.path("state/quorate"), cluster.home.path("state/quorate/labs"));
    let found: Vec<_> = files(&state).into_iter().filter(|(path, _)| !path.starts_with(&servers)).collect();
    for (path, bytes) in &found {
        // A plan names the last writes that it keeps, without their values.
        let text = String::from_utf8_lossy(bytes).replace(" create /CANARY", "");
        let is_copy = text.contains("CANARY") || bytes.starts_with(&[0x1f, 0x8b]);
        assert!(!is_copy, "{} is in clear text", path.display());
    }
    found.iter().filter(|(path, _)| path.extension().is_some_and(|end| end == "age")).count()
}

fn no_plain_copy_of_an_encrypted_backup_stays(backend: &str, version: &str) {
    let cluster = start(backend, version, 1);
    let (key, recipient) = make_key(&cluster);
    wait("a write", || put(&cluster, "CANARY"));
    let backups = cluster.home.path("backups").display().to_string();
    std::fs::create_dir(&backups).expect("a directory");
    let keys = format!("snapshots = {backups:?}\nencrypt_to = [{recipient:?}]\nbackend = ");
    let config = config_with(&cluster, "encrypted.toml", &[("backend = ", &keys)]);
    cluster.wait_for_quorum_state("healthy");
    with(&cluster, &config, &["backup"]).exits(0);
    let restore = |config: &str, backup: &str, more: &[&str]| {
        let words = ["recover", "run", "--yes", "--identity", &key, "--snapshot", backup];
        with(&cluster, config, &[&words, more].concat()).exits(0).stdout
    };
    wait("a write", || put(&cluster, "later"));
    let said = restore(&config, &backups, &["--replace-data"]);
    assert!(assert_no_plain_copy(&cluster) >= 2);

    let present = said.lines().find_map(|line| line.strip_prefix("Its data from before: ")).expect("a path");
    cluster.run(&["snapshot", "get", present, "--identity", &key, "--all-keys"]).exits(0).prints(&["later"]);
    let runs = cluster.run(&["recover", "status", "-o", "json"]).json();
    let run = runs["runs"][0]["run"].as_str().expect("a run");
    let undone = with(&cluster, &config, &["recover", "rollback", "--yes", "--run", run, "-o", "json"]);
    assert_eq!(undone.exits(0).json()["state"], "rolled back");
    let kept = assert_no_plain_copy(&cluster);

    // Without a public key, the copies are removed.
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    if backend == "zookeeper" {
        // No other server can tell its number.
        let dir = data_dir(&cluster, 0);
        std::fs::create_dir(&dir).and_then(|()| std::fs::write(dir.join("myid"), "1\n")).expect("written");
    }
    restore(cluster.config(), &backups, &[]);
    assert_eq!(assert_no_plain_copy(&cluster), kept);
}

cases!(no_plain_copy_of_an_encrypted_backup_stays {
    etcd("etcd", versions::etcd()),
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
});

#[test]
fn upkeep_of_zookeeper_that_cannot_take_its_lock_is_refused() {
    let cluster = start("zookeeper", versions::zookeeper(), 3);
    cluster.wait_for_quorum_state("healthy");
    Store::open(cluster.endpoints()[0]).forbid_new_nodes();
    let restart = ["restart", "--yes", "--members=n1"];
    cluster.run(&restart).exits(4).says(&[
        "hazard no-upkeep-lock",
        "quorate restart",
        "--accept=no-upkeep-lock",
    ]);
    cluster.run(&[&restart[..], &["--accept=no-upkeep-lock"]].concat()).exits(0);
}

#[test]
fn the_replaced_data_is_encrypted_without_a_key_in_the_config_file() {
    let cluster = start("etcd", versions::etcd(), 1);
    let (key, recipient) = make_key(&cluster);
    let backup = cluster.home.path("backup.db.zst.age").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &backup, "--encrypt-to", &recipient]).exits(0);
    wait("a write", || put(&cluster, "CANARY"));
    let restore = ["recover", "run", "--yes", "--identity", &key, "--snapshot", &backup, "--replace-data"];
    let said = cluster.run(&restore).exits(0).stdout;
    let present = said.lines().find_map(|line| line.strip_prefix("Its data from before: ")).expect("a path");
    assert!(
        present.ends_with("present.db.zst.age")
            && !std::path::Path::new(&present.replace(".zst.age", "")).exists()
    );
    cluster.run(&["snapshot", "get", present, "--identity", &key, "--all-keys"]).exits(0).prints(&["CANARY"]);
}

#[test]
fn the_values_of_an_encrypted_backup_are_encrypted_without_a_key_in_the_config_file() {
    let cluster = start("etcd", versions::etcd(), 1);
    let (key, recipient) = make_key(&cluster);
    let backup = cluster.home.path("backup.db.zst.age").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &backup, "--encrypt-to", &recipient]).exits(0);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["del", "m-old"]);
    let restore = ["snapshot", "restore", &backup, "--key=m-old", "--yes", "--identity", &key];
    let said = cluster.run(&restore).exits(0).stdout;
    let undo = said.split('`').find(|part| part.starts_with("quorate recover rollback")).expect("a command");
    cluster.home.run(&undo.split(' ').skip(1).chain(["--yes"]).collect::<Vec<_>>()).exits(0);
    assert!(ctl.keys("m-").is_empty());
    let restored = cluster.run(&[&restore[..], &["-o", "json"]].concat()).exits(0).json();
    let encrypted = std::path::Path::new(restored["values_file"].as_str().expect("a path"));
    assert!(encrypted.ends_with("keys.json.zst.age"), "{encrypted:?}");
    let runs = std::fs::read_dir(encrypted.ancestors().nth(2).expect("the runs")).expect("a directory");
    assert!(runs.flatten().all(|run| !run.path().join("keys.json").exists()));
}

#[test]
fn the_values_of_a_key_restore_are_encrypted_and_still_roll_back() {
    let cluster = start("etcd", versions::etcd(), 1);
    let (key, recipient) = make_key(&cluster);
    let config = config_with(
        &cluster,
        "encrypted.toml",
        &[("backend = ", &format!("encrypt_to = [{recipient:?}]\nbackend = "))],
    );
    let backup = save(&cluster);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["del", "m-old"]);
    let restored =
        with(&cluster, &config, &["snapshot", "restore", &backup, "--key=m-old", "--yes", "-o", "json"])
            .exits(0)
            .json();
    let encrypted = std::path::Path::new(restored["values_file"].as_str().expect("a path"));
    assert!(encrypted.ends_with("keys.json.zst.age") && !encrypted.with_file_name("keys.json").exists());
    let rollback = ["recover", "rollback", "--yes", "--run", restored["run"].as_str().expect("a run")];
    with(&cluster, &config, &rollback).exits(64).says(&["--identity"]);
    with(&cluster, &config, &[&rollback[..], &["--identity", &key]].concat()).exits(0);
    assert!(ctl.keys("m-").is_empty() && !encrypted.with_file_name("keys.json").exists());
    let said = cluster.run(&["snapshot", "restore", &backup, "--key=m-old", "--yes"]).exits(0).stdout;
    let undo = said.split('`').find(|part| part.starts_with("quorate recover rollback")).expect("a command");
    cluster.home.run(&undo.split(' ').skip(1).chain(["--yes"]).collect::<Vec<_>>()).exits(0);
}
