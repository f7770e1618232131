//! The server of a restore drill has a user's data, and reaches nothing.

use crate::cluster::{Cluster, server_dir};
use crate::common::{CommandResult, Home, OTHER_USER, as_plain_user, copy_program, free_address, variable};
use crate::drill_restore::fill_and_save;
use crate::needs;
use crate::versions;
use serde_json::Value;
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::net::UnixListener;
use std::sync::mpsc;

/// Ends when the restored Consul has tried to reach its Vault.
const WAIT_FOR_CALL: &str = r#"until grep -q 'Failed to initialize Connect CA' "${QUORATE_CONFIG%/*}/n1/server.log"; do sleep 0.1; done"#;

/// Saves a Consul whose mesh CA is at `vault`, and stops it.
fn save_consul_with_vault(home: &Home, vault: &str) {
    let option = format!(
        "--server-arg=-hcl=connect {{ ca_provider = \"vault\" ca_config {{ address = \"{vault}\" token = \"t\" \
         root_pki_path = \"root\" intermediate_pki_path = \"intermediate\" }} }}"
    );
    let cluster = Cluster::of("consul", versions::consul(), 1, &[&option]);
    fill_and_save(&cluster, "consul", home.path("saved.snap").to_str().expect("a path"));
}

fn assert_vault_is_not_called(home: &Home, mut accept: impl FnMut() -> bool + Send + 'static) {
    let (called, calls) = mpsc::channel();
    std::thread::spawn(move || while accept() && called.send(()).is_ok() {});
    let run = ["drill", "run", "restore", "--snapshot", "saved.snap", "--verify-with", WAIT_FOR_CALL];
    let ran = home.run(&run);
    assert_eq!(calls.try_iter().count(), 0, "connections of the restored server");
    assert!(ran.exits(0).stdout.contains("no route out"));
}

#[test]
fn a_restored_consul_does_not_reach_its_vault_over_the_network() {
    let home = Home::new();
    let address = free_address();
    save_consul_with_vault(&home, &format!("http://{address}"));
    let vault = TcpListener::bind(address).expect("a free port");
    assert_vault_is_not_called(&home, move || vault.accept().is_ok());
}

#[test]
fn a_restored_consul_does_not_reach_its_vault_over_a_unix_socket() {
    let home = Home::new();
    let path = home.path("vault.sock");
    save_consul_with_vault(&home, &format!("unix://{}", path.display()));
    let vault = UnixListener::bind(&path).expect("a socket");
    assert_vault_is_not_called(&home, move || vault.accept().is_ok());
}

fn save_etcd() -> Home {
    let home = Home::new();
    let cluster = Cluster::etcd(versions::etcd(), 1);
    cluster.run(&["snapshot", "save", "--to", home.path("saved.db").to_str().expect("a path")]).exits(0);
    home
}

const RESTORE: [&str; 7] = ["drill", "run", "restore", "--snapshot", "saved.db", "-o", "json"];

#[track_caller]
fn assert_member_is_apart(status: &Value) {
    let pid = status["labs"][0]["members"][0]["pid"].as_u64().expect("a running member");
    let namespace = |process: &str| std::fs::read_link(format!("/proc/{process}/ns/net")).expect("a link");
    assert_ne!(namespace(&pid.to_string()), namespace("self"));
    let routes = std::fs::read_to_string(format!("/proc/{pid}/net/route")).expect("a table");
    assert_eq!(routes.lines().skip(1).count(), 0, "{routes}");
    let environment = std::fs::read_to_string(format!("/proc/{pid}/environ")).expect("variables");
    assert!(!environment.contains("VAULT_TOKEN"), "{environment}");
}

#[test]
fn a_kept_lab_serves_clients_and_starts_in_a_sandbox_again() {
    let home = save_etcd();
    let output =
        home.quorate().args(RESTORE).arg("--keep-lab").env("VAULT_TOKEN", "t").output().expect("it runs");
    CommandResult::new("drill run restore".into(), &output).exits(0);
    let status = || home.run(&["lab", "status", "-o", "json"]).exits(0).json();
    assert_member_is_apart(&status());
    home.run(&["lab", "kill", "n1"]).exits(0);
    home.run(&["lab", "start", "n1", "--wait"]).exits(0);
    let status = status();
    assert_member_is_apart(&status);
    let config = status["labs"][0]["config"].as_str().expect("a path");
    home.run(&["check", "--only", "quorum-lost", "--config", config]).exits(0);
}

#[test]
fn without_namespaces_a_restore_needs_an_option() {
    let home = save_etcd();
    std::fs::create_dir(home.path("bin")).expect("a directory");
    let refusing =
        home.file("refusing", "#!/bin/sh\necho 'unshare failed: Operation not permitted' >&2\nexit 1\n");
    copy_program(refusing, home.path("bin/unshare"));
    let path = format!("{}:{}", home.path("bin").display(), variable("PATH").expect("a PATH"));
    let restore = |options: &[&str]| {
        let output = home.quorate().args(RESTORE).args(options).env("PATH", &path).output().expect("it runs");
        CommandResult::new("drill run restore".into(), &output)
    };
    restore(&[]).exits(4).says(&["Operation not permitted", "--allow-network"]);
    assert!(home.has_no_lab());
    let record = restore(&["--allow-network"]).exits(0).says(&["not isolated"]).json();
    assert_eq!(record["isolation"], "none");
}

#[test]
fn a_user_gets_a_user_namespace_as_root() {
    needs::root();
    let home = save_etcd();
    let dir = home.path("");
    copy_program(env!("CARGO_BIN_EXE_quorate"), home.path("quorate"));
    for program in ["etcd", "etcdutl"] {
        copy_program(server_dir("etcd", versions::etcd()).join(program), home.path(program));
    }
    std::fs::set_permissions(&dir, PermissionsExt::from_mode(0o755)).expect("a mode");
    for path in [dir.clone(), home.path("saved.db"), home.path("saved.db.json")] {
        chown(path, Some(OTHER_USER), Some(OTHER_USER)).expect("the tests run as root");
    }
    let mut command = as_plain_user(&home.path("quorate"));
    command.args(RESTORE).current_dir(&dir).env_clear().env("PATH", "/usr/bin:/bin").env("HOME", &dir);
    let own = home.quorate();
    command.envs(own.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let output = command.env("QUORATE_ETCD", home.path("etcd")).output().expect("it runs");
    let record = CommandResult::new("drill run restore".into(), &output).exits(0).json();
    assert_eq!(record["isolation"], "user-namespace");
}
