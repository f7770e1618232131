//! A lost server of ZooKeeper and of Consul is replaced as the output says, and gets its vote.

use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::consul::consul;
use crate::versions;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// `super` with the password `secret`, as ZooKeeper wants it: base64 of the SHA-1.
const SUPER: &str =
    "--server-arg=DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=";

fn dir(cluster: &Cluster, member: &str) -> PathBuf {
    Path::new(cluster.config()).with_file_name(member)
}

fn empty_data_dir(cluster: &Cluster, member: &str) {
    let data = dir(cluster, member).join("data");
    std::fs::remove_dir_all(&data).expect("is removed");
    std::fs::create_dir(&data).expect("is made");
}

fn member(cluster: &Cluster, verb: &str, words: &[&str]) -> CommandResult {
    let target = cluster.lab["name"].as_str().expect("a name");
    cluster.run(&[&["member", verb, target][..], words].concat())
}

fn outcomes(report: &Value) -> Vec<&str> {
    let steps = report["steps"].as_array().expect("steps");
    steps.iter().map(|step| step["outcome"].as_str().expect("an outcome")).collect()
}

#[test]
fn a_zookeeper_server_by_reconfig() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=reconfigEnabled=true", SUPER]);
    cluster.wait_until_warm();
    // Without a login, nothing is changed.
    member(&cluster, "remove", &["n3", "--yes"]).exits(2).says(&["/zookeeper/config", "super user"]);
    let password = cluster.home.file("password", "secret\n");
    let login = ["--user", "super", "--password-file", password.to_str().expect("a path")];
    let change = |verb: &str, words: &[&str]| member(&cluster, verb, &[words, &login].concat());

    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    let report = change("replace", &["n3", "--yes", "--list-only", "-o", "json"]).exits(0).json();
    assert_eq!(outcomes(&report), ["done", "done"], "{report:#}");
    empty_data_dir(&cluster, "n3");
    let lines = |file: &str| {
        let lines = report["start"]["files"][file].as_array().expect("lines").iter();
        lines.map(|line| format!("{}\n", line.as_str().expect("a line"))).collect::<String>()
    };
    std::fs::write(dir(&cluster, "n3").join("data/myid"), lines("myid")).expect("written");
    let config = dir(&cluster, "n3").join("zoo.cfg");
    let text = std::fs::read_to_string(&config).expect("a zoo.cfg");
    let own =
        text.lines().filter(|line| !line.starts_with("server.") && !line.starts_with("dynamicConfigFile"));
    let own: String = own.map(|line| format!("{line}\n")).collect();
    std::fs::write(&config, own + &lines("zoo.cfg")).expect("written");
    cluster.lab("start", &["n3"]);
    change("promote", &["n3", "--wait", "--yes"]).exits(0);
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"], 3);

    let leader = cluster.with_role("leader")[0].clone();
    change("lead", &["n1", "--yes"]).exits(if leader == "n1" { 0 } else { 4 });
    // The removed server keeps running, so its number is not free.
    change("remove", &[&leader, "--yes", "--list-only"]).exits(0);
    let add = ["n9", "--peer-urls", "127.0.0.1:1,127.0.0.1:2", "--yes"];
    change("add", &add).exits(4).says(&["same number"]);
}

#[test]
fn zookeeper_without_reconfig_is_told_the_lines() {
    let cluster = Cluster::zookeeper("3.8.3", 3, &[]);
    cluster.wait_until_warm();
    let add = ["n4", "--peer-urls", "zk4:2888,zk4:3888", "--dry-run"];
    member(&cluster, "add", &add).exits(4).says(&["server.4=zk4:2888:3888:participant;", "last"]);
    member(&cluster, "remove", &["n2", "--yes"]).exits(4).says(&["server.2", "--before-restart"]);
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    member(&cluster, "remove", &["n2", "--yes"]).exits(4).says(&["quorum is lost"]);
}

fn a_consul_server(version: &str) {
    let cluster = consul(version, 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    let report = member(&cluster, "add", &["n4", "-o", "json"]).exits(0).json();
    assert_eq!(outcomes(&report), ["on-start"], "{report:#}");
    assert!(report["start"]["arguments"].as_array().expect("a list").contains(&"-node=n4".into()));

    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    let report = member(&cluster, "replace", &["n3", "--yes", "--list-only", "-o", "json"]).exits(0).json();
    assert_eq!(outcomes(&report), ["done", "on-start"], "{report:#}");
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"], 2);
    empty_data_dir(&cluster, "n3");
    cluster.lab("start", &["n3", "--wait"]);
    member(&cluster, "promote", &["n3", "--wait", "--yes"]).exits(0);
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"], 3);

    // One that runs leaves by itself, also the leader.
    let leader = cluster.with_role("leader")[0].clone();
    member(&cluster, "remove", &[&leader, "--yes"]).exits(0);
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"], 2);
    cluster.lab("kill", &[if leader == "n1" { "n2" } else { "n1" }]);
    cluster.wait_for_quorum_state("lost");
    member(&cluster, "remove", &["n3", "--yes"]).exits(4).says(&["quorum is lost"]);
}

cases!(a_consul_server { consul(versions::consul()) } matrix { consul_1_13("1.13.9") });
