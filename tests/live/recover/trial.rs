//! A backup is tried before a member is stopped for it, and the plan says what it changes.

use super::helpers::{config_with, with};
use super::interrupt::runs_until;
use super::oracle::{Ctl, runtime};
use super::reseed::{LONG_SESSIONS, Store};
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::versions;
use etcd_client::{Client, CompactionOptions, ConnectOptions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use zookeeper_client::{Acls, CreateMode};

const QUOTA: &str = "--server-arg=--quota-backend-bytes=4194304";

fn save(cluster: &Cluster, name: &str, options: &[&str]) -> String {
    let path = cluster.home.path(name).display().to_string();
    cluster.run(&[&["snapshot", "save", "--to", &path], options].concat()).exits(0);
    path
}

fn write_secret(cluster: &Cluster, name: &str, secret: &str) -> String {
    let path = cluster.home.file(name, secret);
    std::fs::set_permissions(&path, PermissionsExt::from_mode(0o600)).expect("a mode");
    path.display().to_string()
}

fn go_back(cluster: &Cluster, backup: &str, options: &[&str]) -> CommandResult {
    cluster.run(&[&["recover", "run", "--yes", "--snapshot", backup, "--replace-data"], options].concat())
}

/// The loss and the notes of the plan.
fn plan(cluster: &Cluster, backup: &str, options: &[&str]) -> String {
    let plan = ["recover", "plan", "-o", "json", "--snapshot", backup, "--replace-data"];
    let plan = cluster.run(&[&plan, options].concat()).exits(0).json();
    format!("{} {} {}", plan["loss"]["entries"], plan["notes"], plan["statements"])
}

#[track_caller]
fn assert_has(text: &str, phrases: &[&str]) {
    phrases.iter().for_each(|phrase| assert!(text.contains(phrase), "{phrase} is not in {text}"));
}

/// No run was begun, and no copy of the data is left.
#[track_caller]
fn assert_untouched(cluster: &Cluster) {
    assert_eq!(cluster.run(&["recover", "status", "-o", "json"]).json()["runs"], serde_json::json!([]));
    assert!(super::oracle::files(&cluster.home.path("state/quorate/fetched")).is_empty());
}

fn write_megabytes(cluster: &Cluster, keys: usize, megabytes: usize) {
    runtime().block_on(async {
        let mut client = cluster.client().await;
        for number in 0..megabytes * 10 {
            client.put(format!("/status/{}", number % keys), vec![7; 100_000], None).await.expect("written");
        }
    });
}

fn history_above_the_quota_is_compacted_and_keys_above_it_are_refused(version: &str) {
    let (large, cluster) = (Cluster::etcd(version, 1), Cluster::etcd_with(version, 1, &[QUOTA]));
    write_megabytes(&large, 5, 6);
    let history = save(&large, "history.db", &[]);
    write_megabytes(&large, 60, 6);
    let keys = save(&large, "keys.db", &[]);
    let foreign = ["--allow-foreign-snapshot"];
    go_back(&cluster, &keys, &foreign).exits(4).says(&[
        "would not serve",
        "the quota is 4 MiB",
        "--quota-backend-bytes=16777216",
    ]);
    assert_untouched(&cluster);
    assert_has(&plan(&cluster, &keys, &[foreign[0], "--skip-trial"]), &["without a trial"]);

    assert_has(
        &plan(&cluster, &history, &foreign),
        &["compacted copy", "Tried in a sandbox", "Keys in /status/: 5 added"],
    );
    // The copy outlives the process.
    runs_until(&cluster, "keep-evidence", &["--snapshot", &history, "--replace-data", foreign[0]]);
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    assert_eq!(Ctl::new(&cluster, 0).keys("/status/").len(), 5);
    write_megabytes(&cluster, 5, 1);
    assert!(super::oracle::files(&cluster.home.path("state/quorate/fetched")).is_empty());
}

for_each_etcd!(history_above_the_quota_is_compacted_and_keys_above_it_are_refused);

#[test]
fn a_backup_with_the_alarm_nospace_is_tried_without_it() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[QUOTA]);
    runtime().block_on(async {
        let mut client = cluster.client().await;
        let mut revision = 0;
        while let Ok(put) = client.put("status", vec![7; 100_000], None).await {
            revision = put.header().expect("a header").revision();
        }
        client.compact(revision, Some(CompactionOptions::new().with_physical())).await.expect("compacted");
    });
    let full = save(&cluster, "full.db", &[]);
    go_back(&cluster, &full, &[])
        .exits(0)
        .prints_phrase("Tried in a sandbox")
        .prints_phrase("Finding about the backup (alarms)");
    Ctl::new(&cluster, 0).does(&["put", "a", "v"]);
}

/// As on a machine without the right to create namespaces.
fn run_without_sandbox(cluster: &Cluster, args: &[&str]) -> CommandResult {
    let unshare =
        cluster.home.file("unshare", "#!/bin/sh\necho 'unshare: Operation not permitted' >&2; exit 1\n");
    std::fs::set_permissions(&unshare, PermissionsExt::from_mode(0o755)).expect("a mode");
    let path =
        format!("{}:{}", cluster.home.path("").display(), crate::common::variable("PATH").expect("a PATH"));
    let output =
        cluster.home.quorate().env("PATH", path).args(args).args(["--config", cluster.config()]).output();
    CommandResult::new(args.join(" "), &output.expect("quorate starts"))
}

fn a_changed_password_needs_both_logins(version: &str, members: usize) {
    let cluster = Cluster::etcd(version, members);
    cluster.wait_for_quorum_state("healthy");
    let ctl = Ctl::new(&cluster, 0);
    let open = save(&cluster, "open.db", &[]);
    ctl.does(&["user", "add", "root:old"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let (old, new) = (write_secret(&cluster, "old", "old"), write_secret(&cluster, "new", "new"));
    let backup = save(&cluster, "old.db", &["--user=root", "--password-file", &old]);
    runtime().block_on(async {
        let login = ConnectOptions::new().with_user("root", "old");
        let mut client = Client::connect([cluster.endpoints()[0]], Some(login)).await.expect("connects");
        client.lease_grant(3600, None).await.expect("a lease");
        client.put("/app/wrong", "v", None).await.expect("written");
        client.user_change_password("root", "new").await.expect("changed");
    });
    let today = ["--user=root", "--password-file", &new];
    go_back(&cluster, &backup, &today)
        .exits(4)
        .says(&["`root` has another password", "--backup-password-file FILE"]);
    go_back(&cluster, &backup, &[&today[..], &["--backup-password-file", &new]].concat()).exits(4);
    assert_untouched(&cluster);
    go_back(&cluster, &open, &today)
        .exits(4)
        .says(&["hazard open-access", "authentication is on now, and off"]);
    assert_has(&plan(&cluster, &open, &[&today[..], &["--accept=open-access"]].concat()), &["removed: root"]);

    let both = [&today[..], &["--backup-password-file", &old]].concat();
    let changes =
        ["Tried in a sandbox", "Keys in /app/: 1 removed", "old password: root", "Leases: 1 removed"];
    assert_has(&plan(&cluster, &backup, &both), &changes);
    let options = [&["--snapshot", &backup, "--replace-data"], &both[..]].concat();
    run_without_sandbox(&cluster, &[&["recover", "plan"], &options[..]].concat()).exits(0).prints_phrase(
        "`root` has this password and the role root. No server was tried, because no sandbox can be created",
    );
    runs_until(&cluster, "verify-online: done", &options);
    let refused = go_back(&cluster, &backup, &both).exits(4).stderr;
    let rollback =
        refused.split('`').find(|part| part.starts_with("quorate recover rollback")).expect("a hint");
    cluster.home.run(&rollback.split(' ').skip(1).chain(["--yes"]).collect::<Vec<_>>()).exits(0);
    assert_eq!(Ctl::new(&cluster, 0).user("root:new").keys("/app/").len(), 1);
    go_back(&cluster, &backup, &both).exits(0);
    (0..members)
        .for_each(|member| assert!(Ctl::new(&cluster, member).user("root:old").keys("/app/").is_empty()));
}

cases!(a_changed_password_needs_both_logins { etcd(versions::etcd(), 1) } matrix {
    etcd_3_4("3.4.23", 3),
    etcd_3_7("3.7.5", 3),
});

#[test]
fn the_name_of_a_client_certificate_must_be_a_user_of_the_backup() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &["--tls"]);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let ctl = ctl.user("root:pw");
    let before = cluster.home.path("before.db").display().to_string();
    ctl.does(&["snapshot", "save", &before]);
    ctl.does(&["user", "add", "quorate", "--no-password"]);
    ctl.does(&["user", "grant-role", "quorate", "root"]);
    go_back(&cluster, &before, &[]).exits(4).says(&["no user `quorate`", "--user root --password-file"]);
    assert_has(&plan(&cluster, &save(&cluster, "after.db", &[]), &[]), &["Tried in a sandbox"]);
    go_back(&cluster, &before, &["--user=root", "--password-file", &write_secret(&cluster, "pw", "pw")])
        .exits(0);
}

#[test]
fn the_name_of_a_client_certificate_is_not_a_login_without_client_cert_auth() {
    let cluster =
        Cluster::etcd_with(versions::etcd(), 1, &["--tls", "--server-arg=--client-cert-auth=false"]);
    let ctl = Ctl::new(&cluster, 0);
    for user in ["root", "quorate"] {
        ctl.does(&["user", "add", &format!("{user}:pw")]);
        ctl.does(&["user", "grant-role", user, "root"]);
    }
    ctl.does(&["auth", "enable"]);
    let login = ["--user=root", "--password-file", &write_secret(&cluster, "pw", "pw")];
    let backup = save(&cluster, "closed.db", &login);
    ctl.user("root:pw").does(&["auth", "disable"]);
    go_back(&cluster, &backup, &[]).exits(4).says(&["n1 lacks --client-cert-auth", "--user root"]);
    assert_untouched(&cluster);
    go_back(&cluster, &backup, &login).exits(4).says(&["hazard locked-out-clients"]);
    go_back(&cluster, &backup, &[&login[..], &["--accept=locked-out-clients"]].concat()).exits(0);
}

/// No backup is known that passes the checks of its file and ends a real server, so a script ends in its place.
#[test]
fn a_backup_is_refused_for_an_exit_only_if_the_server_starts_without_it() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let backup = save(&cluster, "good.db", &[]);
    let real = Path::new(cluster.program());
    std::os::unix::fs::symlink(real.with_file_name("etcdutl"), cluster.home.path("etcdutl")).expect("a link");
    let plan_if = |condition: &str| {
        let script = format!(
            "#!/bin/sh\nif {condition}; then echo 'panic: on demand'; exit 2; fi\nexec {} \"$@\"\n",
            real.display()
        );
        let program = cluster.home.file("etcd", &script);
        std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).expect("a mode");
        let config =
            config_with(&cluster, "script.toml", &[(cluster.program(), &program.display().to_string())]);
        with(&cluster, &config, &["recover", "plan", "--snapshot", &backup, "--replace-data"])
    };
    plan_if("[ -e data/member/snap/db ]").exits(4).says(&["exits on it (panic: on demand)", "--skip-trial"]);
    plan_if("[ $1 != --version ]").exits(0).prints_phrase("does not start in a sandbox, even without data");

    std::fs::remove_file(cluster.home.path("etcdutl")).expect("removed");
    let script = format!(
        "#!/bin/sh\ncase \"$*\" in *quorate-trial*) echo on demand >&2; exit 1; esac\nexec {} \"$@\"\n",
        real.with_file_name("etcdutl").display()
    );
    std::fs::set_permissions(cluster.home.file("etcdutl", &script), PermissionsExt::from_mode(0o755))
        .expect("a mode");
    plan_if("false").exits(4).says(&["the backup may not serve", "on demand", "--accept=unproven-backup"]);
    assert_untouched(&cluster);
}

#[test]
fn a_backup_of_zookeeper_is_tried_and_compared() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &LONG_SESSIONS);
    cluster.wait_for_quorum_state("healthy");
    let good = save(&cluster, "good", &[]);
    wait("a write", || Store::open(cluster.endpoints()[0]).put("wrong"));
    assert_has(&plan(&cluster, &good, &[]), &["Tried in a sandbox", "Keys: 1 removed"]);
    assert_untouched(&cluster);
}

fn run_acl(cluster: &Cluster, words: &[&str]) -> CommandResult {
    let tls = |name: &str| cluster.lab["tls"][name].as_str().expect("a path");
    let mut consul = Command::new(Path::new(cluster.program()));
    consul.arg("acl").args(words).args(["-http-addr", cluster.endpoints()[0]]);
    consul.args(["-ca-file", tls("ca"), "-token-file", cluster.lab["token_file"].as_str().expect("a path")]);
    CommandResult::new("consul acl".into(), &consul.output().expect("consul runs")).exits(0)
}

#[test]
fn a_right_that_was_taken_from_a_token_does_not_return_unnamed() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &["--tls", "--no-client-cert-auth"]);
    let acl = |words: &[&str]| run_acl(&cluster, words);
    let anonymous = ["token", "update", "-id=00000000-0000-0000-0000-000000000002"];
    acl(&["policy", "create", "-name=all", r#"-rules=key_prefix "" { policy = "write" }"#]);
    acl(&["role", "create", "-name=writer", "-policy-name=all"]);
    acl(&[&anonymous[..], &["-role-name=writer"]].concat());
    let backup = save(&cluster, "old.snap", &[]);
    acl(&[&anonymous[..], &["-merge-roles", "-service-identity=web"]].concat());
    let plan = ["recover", "plan", "--replace-data", "--snapshot", &backup];
    cluster.run(&plan).exits(0);
    acl(&["policy", "update", "-name=all", r#"-rules=key_prefix "" { policy = "read" }"#]);
    for more in [&[][..], &["--skip-trial"]] {
        cluster.run(&[&plan, more].concat()).exits(4).says(&["hazard open-access", "tokens: anonymous"]);
    }
}

/// Returns its secret.
fn create_token(cluster: &Cluster, grant: &str) -> String {
    let created = run_acl(cluster, &["token", "create", "-format=json", grant]).json();
    created["SecretID"].as_str().expect("a secret").to_owned()
}

#[test]
fn a_newer_token_of_consul_needs_one_of_the_backup() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &["--tls", "--no-client-cert-auth"]);
    let weak = write_secret(&cluster, "weak", &create_token(&cluster, "-service-identity=web"));
    let old = write_secret(&cluster, "old", &create_token(&cluster, "-policy-name=global-management"));
    let backup = save(&cluster, "old.snap", &[]);
    let new = write_secret(&cluster, "new", &create_token(&cluster, "-policy-name=global-management"));
    let today = ["--token-file", &new];
    go_back(&cluster, &backup, &today)
        .exits(4)
        .says(&["does not contain your ACL token", "--backup-token-file FILE"]);
    go_back(&cluster, &backup, &[&today[..], &["--backup-token-file", &weak]].concat())
        .exits(4)
        .says(&["management token"]);
    assert_untouched(&cluster);
    let both = [&today[..], &["--backup-token-file", &old]].concat();
    assert_has(
        &plan(&cluster, &backup, &both),
        &["Tried in a sandbox", "your token for a snapshot", "ACL tokens: 1 removed"],
    );
    go_back(&cluster, &backup, &both).exits(0);
    save(&cluster, "after.snap", &["--token-file", &old]);
}

/// `taken`: whether both take the backup. Returns the record of the drill, as text.
#[track_caller]
fn assert_drill_agrees(cluster: &Cluster, backup: &str, options: &[&str], taken: bool) -> String {
    let plan = ["recover", "plan", "--replace-data", "--snapshot", backup];
    cluster.run(&[&plan, options].concat()).exits(if taken { 0 } else { 4 });
    let name = cluster.lab["name"].as_str().expect("a name");
    let drill = ["drill", "run", "restore", name, "--snapshot", backup, "-o", "json"];
    cluster.run(&[&drill, options].concat()).exits(if taken { 0 } else { 2 }).stdout
}

#[test]
fn the_drill_takes_a_backup_with_the_alarm_nospace() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[QUOTA]);
    runtime().block_on(async {
        let mut client = cluster.client().await;
        while client.put("status", vec![7; 100_000], None).await.is_ok() {}
    });
    let record = assert_drill_agrees(&cluster, &save(&cluster, "full.db", &[]), &[], true);
    assert_has(&record, &["compacted copy", "the quota of 4 MiB", "1 key compared"]);
}

#[test]
fn the_drill_fails_a_backup_whose_keys_exceed_the_quota() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[&format!("{QUOTA}0")]);
    write_megabytes(&cluster, 60, 6);
    let backup = save(&cluster, "large.db", &[]);
    cluster.lab("kill", &["n1"]);
    let lab = Path::new(cluster.config()).with_file_name("lab.json");
    let settings = std::fs::read_to_string(&lab).expect("readable");
    std::fs::write(&lab, settings.replace("=41943040", "=4194304")).expect("written");
    cluster.lab("start", &["n1"]);
    cluster.wait_for_quorum_state("healthy");
    let record = assert_drill_agrees(&cluster, &backup, &[], false);
    assert_has(&record, &["a recovery would take this backup", "the quota is 4 MiB"]);
}

#[test]
fn the_drill_tries_only_a_token_that_may_recover() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &["--tls", "--no-client-cert-auth"]);
    let backup = save(&cluster, "old.snap", &[]);
    let new = write_secret(&cluster, "new", &create_token(&cluster, "-policy-name=global-management"));
    let record = assert_drill_agrees(&cluster, &backup, &["--token-file", &new], false);
    assert_has(&record, &["does not contain your ACL token"]);
    let weak = write_secret(&cluster, "weak", &create_token(&cluster, "-service-identity=web"));
    cluster
        .run(&["drill", "run", "restore", "consul", "--snapshot", &backup, "--token-file", &weak])
        .exits(0)
        .prints_phrase("No login was tried");
}

#[test]
fn the_drill_writes_to_a_backup_with_authentication_without_a_password() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let login = ["--user=root", "--password-file", &write_secret(&cluster, "pw", "pw")];
    let backup = save(&cluster, "closed.db", &login);
    let drill = ["drill", "run", "restore", "--snapshot", &backup, "--server-version", versions::etcd()];
    cluster.home.run(&drill).exits(0).says(&["accepts a write of root", "ok: new writes have higher"]);
}

#[test]
fn the_drill_takes_a_large_node_that_the_zookeeper_allows() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &["--server-arg=-Djute.maxbuffer=8000000"]);
    if let Store::Zookeeper(runtime, client) = Store::open(cluster.endpoints()[0]) {
        let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
        runtime.block_on(client.create("/large", &vec![7; 3_000_000], &options)).expect("created");
    }
    assert_has(
        &assert_drill_agrees(&cluster, &save(&cluster, "large", &[]), &[], true),
        &["2 keys compared"],
    );
}

/// The restored server does not find the node of the session, and releases its locks.
#[test]
fn a_held_lock_of_consul_is_no_difference_from_the_backup() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &[]);
    let store = Store::open(cluster.endpoints()[0]);
    store.fill("w");
    let session = store.ask_consul("session/create", Some(br#"{"Behavior": "delete"}"#));
    let session: serde_json::Value = serde_json::from_str(&session).expect("a session");
    let acquire = format!("kv/lock?acquire={}", session["ID"].as_str().expect("an id"));
    assert_eq!(store.ask_consul(&acquire, Some(b"v")).trim(), "true");
    let backup = save(&cluster, "locked.snap", &[]);
    assert_has(&plan(&cluster, &backup, &["--accept=repeated-tokens"]), &["Tried in a sandbox"]);
    cluster.run(&["drill", "run", "restore", "consul", "--snapshot", &backup]).exits(0);
}
