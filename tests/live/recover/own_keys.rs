//! A shipper takes its lock as soon as the recovered cluster serves. That does not forbid a rollback; the lock of a job does.

use super::helpers::Running;
use super::oracle::Ctl;
use super::reseed::LONG_SESSIONS;
use super::reseed_rollback::name_last_run;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use std::path::Path;
use std::process::Command;

/// The first shipper is elected, the second one waits, and both end.
fn run_shippers(cluster: &Cluster) {
    let place = tempfile::tempdir_in(cluster.home.path("")).expect("a directory");
    let follow = || {
        let mut command = cluster.home.quorate();
        command.args(["snapshot", "follow"]).arg(place.path()).env("QUORATE_CONFIG", cluster.config());
        Running::of(cluster, command)
    };
    let mut first = follow();
    first.says("elected");
    let mut second = follow();
    first.says("saved ");
    first.signal("-TERM");
    first.ends();
    second.says("elected");
    second.signal("-TERM");
    second.ends();
}

fn only_the_lock_of_a_job_forbids_a_rollback(backend: &str, version: &str, members: usize, named: &str) {
    let options: &[&str] = if backend == "zookeeper" { &LONG_SESSIONS } else { &[] };
    let cluster = Cluster::of(backend, version, members, options);
    let backup = cluster.home.path("good").display().to_string();
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["snapshot", "save", "--to", &backup]).exits(0);
    let go_back = || {
        cluster.wait_for_quorum_state("healthy");
        cluster.run(&["recover", "run", "--yes", "--snapshot", &backup, "--replace-data"]).exits(0);
        run_shippers(&cluster);
    };
    go_back();
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    go_back();
    cluster.home.run(&["--config", cluster.config(), "lock", "exec", "nightly", "--", "true"]).exits(0);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(4).says(&[named]);
}

cases!(only_the_lock_of_a_job_forbids_a_rollback {
    etcd("etcd", versions::etcd(), 1, "of clients"),
} matrix {
    etcd_three("etcd", versions::etcd(), 3, "of clients"),
    zookeeper("zookeeper", versions::zookeeper(), 3, "a client has written /nightly"),
    consul("consul", versions::consul(), 1, "a client has written nightly"),
});

fn a_script_does_not_count_the_lock_of_a_shipper(version: &str) {
    let cluster = Cluster::etcd(version, 1);
    let ctl = Ctl::new(&cluster, 0);
    let status = ctl.does(&["endpoint", "status", "-w", "fields"]);
    let id = status.lines().find_map(|line| line.strip_prefix("\"ClusterID\" : ")).expect("an id");
    let check = || {
        let mut sh = Command::new("sh");
        let call = "only_our_writes \"$1\" \"$2\" 1 0 own '' '' '' '' || { say \"$why\"; exit 1; }";
        sh.args(["-c", &format!("set -eu; . \"$0/lib.sh\"; . \"$0/etcd.sh\"; {call}")]);
        sh.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/render/script"))
            .args([cluster.endpoints()[0], id]);
        sh.env("ETCDCTL", Path::new(cluster.program()).with_file_name("etcdctl"));
        CommandResult::new("only_our_writes".into(), &sh.output().expect("sh runs"))
    };
    run_shippers(&cluster);
    check().exits(0);
    ctl.does(&["put", "quorate.upkeep", "v"]);
    ctl.does(&["put", "x", "v"]);
    ctl.does(&["del", "q", "--from-key"]);
    check().exits(1).says(&["acknowledged 2 writes"]);
}

cases!(a_script_does_not_count_the_lock_of_a_shipper {} matrix { etcd_3_4("3.4.23"), etcd(versions::etcd()) });
