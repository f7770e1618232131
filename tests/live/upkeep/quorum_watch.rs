//! The cluster breaks while a step of upkeep waits.

use super::*;
use crate::recover::helpers::{config_with_command, with};

fn lab_command(cluster: &Cluster, verb: &str, member: &str) -> String {
    format!(
        "{} lab {verb} --dir {} {member}",
        env!("CARGO_BIN_EXE_quorate"),
        cluster.lab["dir"].as_str().expect("a path")
    )
}

/// The stop of one follower is slow, and the other follower dies or freezes meanwhile.
fn the_stopped_member_is_started_again(system: &str, version: &str, fault: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let [stopped, other] = &cluster.with_role("follower")[..] else { unreachable!("two followers") };
    let stop = format!("{{}}; {}; sleep 8", lab_command(&cluster, fault, other));
    let config = config_with_command(&cluster, "losing.toml", stopped, "stop", &stop);
    let noted = cluster.home.path("noted");
    let restart =
        ["restart", "--members", stopped, "--command", &format!("touch {}", noted.display()), "--yes"];
    with(&cluster, &config, &restart).exits(75).says(&["started again"]);
    assert!(!noted.exists(), "the command ran without a quorum");
    assert_eq!(cluster.wait_for_quorum_state("at-risk").json()["clusters"][0]["quorum"]["serving"], 2);

    cluster.lab(if fault == "pause" { "resume" } else { "start" }, &[other]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["recover", "rollback", "--yes"]).exits(0);
    clients.verify_writes();
}
cases!(the_stopped_member_is_started_again {
    etcd("etcd", versions::etcd(), "kill"), zookeeper("zookeeper", versions::zookeeper(), "kill"), consul("consul", versions::consul(), "kill"),
    etcd_frozen("etcd", versions::etcd(), "pause"),
});

/// A command that is under way has changed the member, so it is not broken off.
#[test]
fn a_loss_during_the_command_is_said_at_once() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let gate = cluster.home.path("gate");
    let command = format!(
        "{}; until [ -e {} ]; do sleep 0.1; done",
        lab_command(&cluster, "kill", "n3"),
        gate.display()
    );
    let restart =
        ["restart", "--members=n2", "--command", &command, "--yes", "-v", "--config", cluster.config()];
    let mut run = crate::recover::helpers::Running::start(&cluster, &restart);
    run.says("QUORUM LOST");
    cluster.home.file("gate", "");
    let (_, said) = run.ends();
    assert!(said.contains("start-n2: done"), "{said}");
    assert_eq!(cluster.wait_for_quorum_state("at-risk").json()["clusters"][0]["quorum"]["serving"], 2);
    clients.verify_writes();
}

#[test]
fn a_rollback_does_not_succeed_without_a_quorum() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    cluster.lab("start", &["n1"]);
    cluster
        .run(&["restart", "--without-quorum", "--command=false", "--yes", "-v"])
        .exits(75)
        .says(&["stop-n1"]);
    cluster.run(&["recover", "rollback", "--yes"]).exits(2).says(&["rolled back", "QUORUM LOST"]);
}

/// Only root may move the leadership.
#[test]
fn a_restart_goes_on_when_the_leader_may_not_hand_over() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &["--server-arg=--bcrypt-cost=4"]);
    cluster.wait_until_warm();
    let leader = cluster.with_role("leader").remove(0);
    block_on(async {
        let mut client = cluster.client().await;
        client.role_add("keys").await.expect("a role");
        let all = etcd_client::Permission::read_write("").with_all_keys();
        client.role_grant_permission("keys", all).await.expect("granted");
        for (user, role) in [("root", "root"), ("operator", "keys")] {
            client.user_add(user, "example", None).await.expect("a user");
            client.user_grant_role(user, role).await.expect("a role");
        }
        client.auth_enable().await.expect("enabled");
    });
    let password = cluster.home.file("password", "example").display().to_string();
    let restart = ["restart", "--members", &leader, "--yes", "--user=operator", "--password-file", &password];
    cluster.run(&restart).exits(0).says(&["did not hand over the leadership"]);
}
