//! The leader dies as a job ends: the exit code is that of the job, and the lock is free after the election.

use super::gateways::VERBS;
use super::lock_exec;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use std::path::Path;

/// `target` is empty for the cluster of the config file.
fn kill_leader_as_job_ends(cluster: &Cluster, target: &[&str]) {
    for verb in VERBS {
        let leader = cluster.with_role("leader").remove(0);
        let script = format!("'{}' lab kill {leader}; exit 7", env!("CARGO_BIN_EXE_quorate"));
        let mut quorate = cluster.home.quorate();
        quorate.args(verb).args(["--config", cluster.config()]).args(target);
        let output = quorate.args(["job", "--ttl=40s", "--", "sh", "-c", &script]).output();
        let ran = CommandResult::new(verb.join(" "), &output.expect("quorate runs")).exits(7);
        assert!(!ran.stderr.contains("warning"), "{}", ran.stderr);
        cluster.wait_for_quorum_state("at-risk");
        let next = lock_exec(cluster, &[target, &["--max-wait=0", "job"]].concat(), &["true"]).output();
        CommandResult::new("the next lock exec".into(), &next.expect("quorate runs")).exits(0);
        cluster.lab("start", &[&leader]);
    }
    let shown = cluster.run(&[&["elect", "show", "-o", "json"], target, &["job"]].concat()).exits(0).json();
    assert_eq!(shown["last_run"]["exit_code"], 7, "{shown}");
}

#[test]
fn etcd() {
    kill_leader_as_job_ends(&Cluster::etcd(versions::etcd(), 3), &[]);
}

#[test]
fn consul() {
    kill_leader_as_job_ends(&Cluster::of("consul", versions::consul(), 3, &[]), &[]);
}

#[test]
fn zookeeper() {
    kill_leader_as_job_ends(&Cluster::zookeeper(versions::zookeeper(), 3, &[]), &[]);
}

#[test]
fn lease() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &["--with-apiserver"]);
    let kubeconfig = Path::new(cluster.config()).with_file_name("apiserver").join("kubeconfig");
    kill_leader_as_job_ends(
        &cluster,
        &["--kubeconfig", kubeconfig.to_str().expect("UTF-8"), "k8s://default"],
    );
}

/// The guard has seen that the job ended within the TTL.
#[test]
fn a_cluster_that_stays_down_does_not_change_the_exit_code() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let script = format!("'{}' lab kill n1; exit 7", env!("CARGO_BIN_EXE_quorate"));
    let output = lock_exec(&cluster, &["job"], &["sh", "-c", &script]).output();
    CommandResult::new("lock exec".into(), &output.expect("quorate runs"))
        .exits(7)
        .says(&["warning", "did not confirm"]);
}
