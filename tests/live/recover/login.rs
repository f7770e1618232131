//! With users, on a cluster without a quorum: no login can succeed, and no question may wait for one.

use super::oracle::{Ctl, runtime, signal, take_disks};
use crate::cluster::Cluster;
use crate::common::wait;
use etcd_client::{Client, ConnectOptions};

/// More than the buffers between two members hold, so that what a member misses while it is paused stays missing.
const VALUES: usize = 24;

fn with_a_password_a_live_survivor_that_is_behind_is_stopped_and_the_recovery_goes_on(version: &str) {
    let cluster = Cluster::etcd(version, 3);
    cluster.wait_for_quorum_state("healthy");
    let ctl = Ctl::new(&cluster, 1);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let ctl = ctl.user("root:pw");
    ctl.puts("w/before", 3);
    signal(&cluster, "-STOP", &[0]);
    runtime().block_on(async {
        let login = ConnectOptions::new().with_user("root", "pw");
        // The paused member may have been the leader.
        let mut client = loop {
            match Client::connect([cluster.endpoints()[1]], Some(login.clone())).await {
                Ok(client) => break client,
                Err(_) => tokio::time::sleep(std::time::Duration::from_millis(100)).await,
            }
        };
        for number in 0..VALUES {
            while client.put(format!("big/{number}"), vec![b'v'; 1 << 20], None).await.is_err() {}
        }
    });
    ctl.puts("w/after", 3);
    let wrote = ctl.keys("w/");
    signal(&cluster, "-KILL", &[1, 2]);
    take_disks(&cluster, &[2]);
    signal(&cluster, "-CONT", &[0]);
    let password = cluster.home.file("password", "pw").display().to_string();
    let login = ["--user", "root", "--password-file", &password];
    let plan = [&["recover", "plan", "--assume-dead", "n2", "-o", "json"], &login[..]].concat();
    wait("the cluster is stuck", || cluster.run(&plan).code == 0);
    let steps = cluster.run(&plan).json()["steps"].to_string();
    assert!(steps.contains("-stop-n1"), "{version}: n1 is behind and runs until its directory is moved");
    cluster.run(&[&["recover", "run", "--yes", "--assume-dead", "n2"], &login[..]].concat()).exits(0);
    for member in 0..3 {
        let found = Ctl::new(&cluster, member).user("root:pw").keys("w/");
        assert_eq!(found, wrote, "{version}: member {member}");
    }
}

for_each_etcd!(with_a_password_a_live_survivor_that_is_behind_is_stopped_and_the_recovery_goes_on);

/// The last member of the new cluster has no quorum when the others have stopped.
fn with_a_password_a_finished_recovery_is_rolled_back(version: &str) {
    let cluster = Cluster::etcd(version, 3);
    cluster.wait_for_quorum_state("healthy");
    let ctl = Ctl::new(&cluster, 0);
    ctl.does(&["user", "add", "root:pw"]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let ctl = ctl.user("root:pw");
    let password = cluster.home.file("password", "pw").display().to_string();
    let run = |args: &[&str]| cluster.run(&[args, &["--user=root", "--password-file", &password]].concat());
    let backup = cluster.home.path("backup.db").display().to_string();
    ctl.puts("w/before", 3);
    run(&["snapshot", "save", "--to", &backup]).exits(0);
    ctl.puts("w/after", 3);
    let wrote = ctl.keys("w/");
    run(&["recover", "run", "--yes", "--replace-data", "--snapshot", &backup]).exits(0);
    assert_eq!(ctl.keys("w/").len(), 3);
    run(&["recover", "rollback", "--yes", &super::reseed_rollback::name_last_run(&cluster)]).exits(0);
    wait("a login", || ctl.run(&["get", "w/"]).status.success());
    assert_eq!(ctl.keys("w/"), wrote);
}

for_each_etcd!(with_a_password_a_finished_recovery_is_rolled_back);
