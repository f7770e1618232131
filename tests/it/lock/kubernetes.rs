//! A Lease of a real API server, whose store is a real etcd.

use super::faults::lose_in_every_way;
use super::interleavings::{interleave, start_database};
use super::{ETCD, exclude_each_other, lock_exec};
use crate::cluster::{Cluster, CommandResult, wait};
use quorate::drill::proxy::Proxy;
use quorate::lock::kubernetes::{KubernetesAccess, KubernetesLocks};
use std::path::Path;

fn run_locked(cluster: &Cluster, lock: &[&str], command: &[&str]) -> CommandResult {
    CommandResult::new("lock exec".into(), &lock_exec(cluster, lock, command).output().expect("quorate runs"))
}

/// Cron jobs do not wait for a lock, and a Lease does not expire by itself.
fn take_over_without_waiting(cluster: &Cluster, target: &[&str]) {
    let lock = [target, &["--ttl=4s", "--grace=1s", "--wait=0", "cron"]].concat();
    let show = [&["lock", "show", "-o", "json"], target, &["cron"]].concat();
    let is_overdue = || cluster.run(&show).exits(0).json()["locks"][0]["holder"]["overdue"].as_bool();
    let mut holder = lock_exec(cluster, &lock, &["sleep", "1000"]).spawn().expect("quorate starts");
    wait("it holds the Lease", || is_overdue() == Some(false));
    run_locked(cluster, &lock, &["true"]).exits(124);
    holder.kill().and_then(|()| holder.wait()).expect("killed");
    wait("the Lease is overdue", || is_overdue() == Some(true));
    run_locked(cluster, &lock, &["true"]).exits(0).says(&["has not renewed"]);
}

#[test]
#[ignore = "needs kube-apiserver on PATH: scripts/test-kubernetes lease"]
fn a_lease_is_a_lock() {
    let cluster = Cluster::etcd_with(ETCD, 1, &["--with-apiserver"]);
    let path = Path::new(cluster.config()).with_file_name("apiserver").join("kubeconfig");
    let kubeconfig = path.to_str().expect("UTF-8");
    let target = ["--kubeconfig", kubeconfig, "k8s://default"];
    exclude_each_other(&cluster, &target);
    take_over_without_waiting(&cluster, &target);
    let elsewhere = ["--kubeconfig", kubeconfig, "k8s://missing", "job"];
    run_locked(&cluster, &elsewhere, &["true"]).exits(125).says(&["missing", "not found"]);

    let text = std::fs::read_to_string(&path).expect("readable");
    let (_, rest) = text.split_once("https://").expect("its address");
    let address = rest.split('"').next().expect("its end");
    let proxy = Proxy::start(address).expect("a port");
    let cut = cluster.home.file("cut", &text.replace(address, &format!("127.0.0.1:{}", proxy.port)));
    let cut = cut.to_str().expect("UTF-8");
    lose_in_every_way(&cluster, "Kubernetes", "5s", &target, &["--kubeconfig", cut, "k8s://default"], &proxy);

    quorate::transport::tls::install_provider();
    let access = KubernetesAccess::from_kubeconfig(&path, "default").expect("the lab's kubeconfig");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    interleave(
        &KubernetesLocks::new(access, jiff::Timestamp::now()),
        "kubernetes",
        &start_database(&runtime),
    );
}
