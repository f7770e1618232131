//! Other users of a member's machine: what they start is neither run nor taken for the member's server.

use super::helpers::{config_with_command, stuck};
use super::oracle::{data_dir, signal};
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::other_user::OtherUser;
use crate::versions;
use std::process::Command;

/// One member runs, two are killed and keep their disks.
fn stopped() -> Cluster {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    signal(&cluster, "-KILL", &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    cluster
}

/// Starts a process that looks like the server of a stopped member.
fn pretend(cluster: &Cluster, other_user: &mut OtherUser, member: usize) -> u32 {
    let dir = format!("--data-dir={}", data_dir(cluster, member).display());
    other_user.runs(&other_user.path("etcd"), &[&dir, "--wal-dir=/etc"])
}

#[test]
fn a_process_of_another_user_is_neither_run_nor_taken_for_the_server_as_root() {
    let cluster = stopped();
    let before = cluster.run(&["recover", "plan"]);
    let mut other_user = OtherUser::with(&["etcd", "etcdutl"]);
    pretend(&cluster, &mut other_user, 1);
    let after = cluster.run(&["recover", "plan"]);
    other_user.was_not_run();
    // On a busy machine, lines about its progress come first.
    let [refusal_before, refusal_after] =
        [&before, &after].map(|ran| (ran.code, ran.stderr.split_once("error: ").expect("a refusal").1));
    assert_eq!(refusal_after, refusal_before, "it changes nothing");
    assert!(!after.stdout.contains("/etc"), "{}", after.stdout);
}

#[test]
fn the_same_holds_over_ssh_as_root() {
    let cluster = stopped();
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    let mut other_user = OtherUser::with(&["etcd", "etcdutl"]);
    pretend(&cluster, &mut other_user, 1);
    let ran = ssh.run(&cluster, &["recover", "plan"]);
    other_user.was_not_run();
    assert!(!ran.stdout.contains("--wal-dir") && !ran.stderr.contains("/etc"), "{}", ran.stderr);
}

#[test]
fn a_program_on_the_path_that_another_user_can_change_is_not_run_as_root() {
    let cluster = stuck(versions::etcd(), &[]);
    let other_user = OtherUser::with(&["etcd", "etcdutl"]);
    let path = format!("{}:/usr/bin:/bin", other_user.path("").display());
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    // The config file does not say where the programs of the members are.
    let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("program")).collect();
    let config = cluster.home.file("bare.toml", &(lines.join("\n") + "\n")).display().to_string();
    let output =
        cluster.home.quorate().env("PATH", path).args(["recover", "plan", "--config", &config]).output();
    let ran = CommandResult::new("recover plan".into(), &output.expect("quorate starts"));
    other_user.was_not_run();
    assert!(!ran.stdout.contains(&other_user.path("").display().to_string()), "{}", ran.stdout);
}

#[test]
fn commands_of_services_do_not_inherit_secrets() {
    let cluster = stopped();
    let seen = cluster.home.path("environment");
    let status = format!("env >>'{}'; {{}}", seen.display());
    let config = config_with_command(&cluster, "curious.toml", "n2", "status", &status);
    let secrets = [
        ("ETCDCTL_USER", "canary-1:canary-2"),
        ("ETCDCTL_PASSWORD", "canary-3"),
        ("CONSUL_HTTP_TOKEN", "canary-4"),
        ("CONSUL_HTTP_AUTH", "canary-5"),
        ("AWS_SECRET_ACCESS_KEY", "canary-6"),
        ("ANY_OTHER", "canary-7"),
    ];
    let mut command: Command = cluster.home.quorate();
    command.envs(secrets).env("LANGUAGE", "kept").args(["recover", "plan", "--config", &config]);
    command.output().expect("quorate starts");
    let environment = std::fs::read_to_string(&seen).expect("the status command ran");
    assert!(environment.contains("LANGUAGE=kept") && !environment.contains("canary"), "{environment}");
}
