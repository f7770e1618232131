//! A Lease of a real API server, whose store is a real etcd.

use super::faults::lose_in_every_way;
use super::interleavings::interleave;
use super::{exclude_each_other, lock_exec};
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::versions;
use quorate::drill::proxy::Proxy;
use quorate::kubernetes::{ApiAccess, ApiServer, Surroundings};
use quorate::lock::kubernetes::KubernetesLocks;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

fn run_locked(cluster: &Cluster, lock: &[&str], command: &[&str]) -> CommandResult {
    CommandResult::new("lock exec".into(), &lock_exec(cluster, lock, command).output().expect("quorate runs"))
}

/// Cron jobs do not wait for a lock, and a Lease does not expire by itself.
fn take_over_without_waiting(cluster: &Cluster, target: &[&str]) {
    let lock = [target, &["--ttl=4s", "--grace=1s", "--max-wait=0", "cron"]].concat();
    let show = [&["lock", "show", "-o", "json"], target, &["cron"]].concat();
    let is_overdue = || cluster.run(&show).exits(0).json()["locks"][0]["holder"]["overdue"].as_bool();
    let mut holder = lock_exec(cluster, &lock, &["sleep", "1000"]).spawn().expect("quorate starts");
    wait("it holds the Lease", || is_overdue() == Some(false));
    run_locked(cluster, &lock, &["true"]).exits(124);
    holder.kill().and_then(|()| holder.wait()).expect("killed");
    wait("the Lease is overdue", || is_overdue() == Some(true));
    let start = |_| lock_exec(cluster, &lock, &["true"]).spawn().expect("quorate starts");
    let mut codes = [0, 1, 2].map(start).map(|mut client| client.wait().expect("it ends").code());
    codes.sort();
    assert_eq!(codes, [Some(0), Some(124), Some(124)]);
}

/// Its token expires while it waits.
fn end_wait_without_rights(cluster: &Cluster, kubeconfig: &Path, target: &[&str]) {
    let text = std::fs::read_to_string(kubeconfig).expect("readable");
    let mut settings: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let user = &mut settings["users"][0]["user"];
    let file = cluster.home.file("token", user["token"].as_str().expect("a token"));
    *user = serde_json::json!({ "tokenFile": file });
    let config = kubeconfig.with_file_name("expiring");
    std::fs::write(&config, settings.to_string()).expect("written");
    let job = ["sh", "-c", "touch held; until [ -e ends ]; do sleep 0.1; done"];
    let mut holder =
        lock_exec(cluster, &[target, &["standby"]].concat(), &job).spawn().expect("quorate starts");
    wait("it runs", || cluster.home.path("held").exists());
    let lock = [
        "--kubeconfig",
        config.to_str().expect("UTF-8"),
        "k8s://default",
        "standby",
        "--ttl=4s",
        "--grace=1s",
        "--max-wait=60s",
    ];
    let mut waiting = lock_exec(cluster, &lock, &["true"]).spawn().expect("quorate starts");
    let mut lines = BufReader::new(waiting.stderr.take().expect("piped")).lines().map_while(Result::ok);
    assert_eq!(lines.next().as_deref(), Some("waiting for the lock standby"));
    cluster.home.file("token", "expired");
    assert!(lines.collect::<String>().contains("401"));
    assert_eq!(waiting.wait().expect("it ends").code(), Some(125));
    cluster.home.file("ends", "");
    assert!(holder.wait().expect("it ends").success());
}

/// Also returns its kubeconfig.
fn start_api_server() -> (Cluster, PathBuf) {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &["--with-apiserver"]);
    let path = Path::new(cluster.config()).with_file_name("apiserver").join("kubeconfig");
    (cluster, path)
}

#[test]
fn a_lease_is_a_lock() {
    let (cluster, path) = start_api_server();
    let kubeconfig = path.to_str().expect("UTF-8");
    let target = ["--kubeconfig", kubeconfig, "k8s://default"];
    exclude_each_other(&cluster, &target);
    take_over_without_waiting(&cluster, &target);
    end_wait_without_rights(&cluster, &path, &target);
    let elsewhere = ["--kubeconfig", kubeconfig, "k8s://missing", "job"];
    run_locked(&cluster, &elsewhere, &["true"]).exits(125).says(&["missing", "not found"]);

    let text = std::fs::read_to_string(&path).expect("readable");
    let (_, rest) = text.split_once("https://").expect("its address");
    let address = rest.split('"').next().expect("its end");
    let proxy = Proxy::start(address).expect("a port");
    let cut = cluster.home.file("cut", &text.replace(address, &format!("127.0.0.1:{}", proxy.port)));
    let cut = cut.to_str().expect("UTF-8");
    lose_in_every_way(&cluster, "Kubernetes", "5s", &target, &["--kubeconfig", cut, "k8s://default"], &proxy);
}

fn no_update_is_lost_in_any_order() {
    let (_cluster, path) = start_api_server();
    let around = Surroundings { env: &Default::default(), sudo_uid: None, has_terminal: false };
    let api = ApiServer::open(&ApiAccess { kubeconfig: Some(path), context: None }, around);
    let locks =
        KubernetesLocks::new(api.expect("the lab's kubeconfig"), "default".into(), jiff::Timestamp::now());
    interleave(&locks, "kubernetes");
}

cases!(no_update_is_lost_in_any_order {} matrix { lease() });
