//! No step, rollback or fix starts a member that would leave its cluster.

use super::*;
use crate::recover::helpers::{config_with, config_with_command, with};
use crate::recover::oracle::data_dir;

/// The failed findings of `check`, with their fixes.
fn read_findings(cluster: &Cluster, config: &str) -> String {
    let report = with(cluster, config, &["check", "--only", "quorum", "-o", "json"]).json();
    let findings = report["clusters"][0]["findings"].as_array().expect("findings").iter();
    findings
        .filter(|one| one["status"] == "fail")
        .map(|one| format!("{} {}\n", one["summary"], one["remedy"]))
        .collect()
}

fn a_command_that_spoils_the_start_leaves_the_member_stopped(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let dir = data_dir(&cluster, 1);
    let (file, spoil) = match system {
        "consul" => (dir.join("raft/peers.json"), "echo '[]' >"),
        _ => (dir.with_file_name("zoo.cfg"), "sed -i '/^server\\.\\|^dynamicConfigFile/d'"),
    };
    let before = std::fs::read(&file).ok();
    let command = format!("{spoil} {}", file.display());
    for args in [
        &["restart", "--members=n2", "--command", &command][..],
        &["recover", "resume"],
        &["recover", "rollback"],
    ] {
        cluster.run(&[args, &["--yes"]].concat()).exits(75).says(&["n2 must not start"]);
        assert_ne!(cluster.home.run(&["lab", "status", "--member", "n2"]).code, 0, "n2 runs after {args:?}");
    }
    match before {
        Some(text) => std::fs::write(&file, text),
        None => std::fs::remove_file(&file),
    }
    .expect("repaired");
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    clients.verify_writes();
}
cases!(a_command_that_spoils_the_start_leaves_the_member_stopped {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul()),
});

#[test]
fn a_flag_that_was_left_in_the_service_is_found_before_any_start() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let start =
        format!("{} --data-dir {} --force-new-cluster", cluster.program(), data_dir(&cluster, 1).display());
    let config = config_with_command(&cluster, "forced.toml", "n2", "start", &start);
    for is_running in [true, false] {
        let answer = with(&cluster, &config, &["check", "--before-restart=n2"]).exits(4);
        assert!(answer.stdout.contains("its start command has --force-new-cluster"), "{}", answer.stdout);
        with(&cluster, &config, &["restart", "--members=n2", "--yes"]).exits(4).says(&["n2 must not start"]);
        if is_running {
            cluster.lab("kill", &["n2"]);
            cluster.wait_for_quorum_state("at-risk");
        }
    }
    with(&cluster, &config, &["member", "replace", "n2", "--yes"]).exits(4).says(&["n2 must not start"]);
    let said = read_findings(&cluster, &config);
    assert!(said.contains("Do not start it yet") && !said.contains("Start "), "{said}");
    assert!(read_findings(&cluster, cluster.config()).contains("Start it: `"));

    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("lost");
    with(&cluster, &config, &["recover", "plan"]).exits(4).says(&["Do not start n2 as it is"]);
}

#[test]
fn a_member_whose_disk_is_gone_does_not_start_without_a_quorum() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let (dir, lab) = (data_dir(&cluster, 1), cluster.lab["dir"].as_str().expect("a path"));
    let away = dir.with_extension("away");
    let quorate = env!("CARGO_BIN_EXE_quorate");
    let command = format!("mv {} {}; {quorate} lab kill --dir {lab} n3", dir.display(), away.display());
    cluster
        .run(&["restart", "--members=n2", "--command", &command, "--yes"])
        .exits(75)
        .says(&["has no data"]);
    assert!(!dir.exists(), "n2 has started");
    std::fs::rename(away, dir).expect("mounted again");
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
    clients.verify_writes();
}

fn old_data_is_not_started_beside_members_that_have_begun_again(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    let part = if system == "etcd" { "member" } else { "version-2" };
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    (0..50).for_each(|_| clients.wait_for_writes());
    clients.verify_writes();
    cluster.run(&["restart", "--members=n1", "--command=false", "--yes"]).exits(75);
    cluster.lab("kill", &["n2", "n3"]);
    for member in [1, 2] {
        std::fs::remove_dir_all(data_dir(&cluster, member).join(part)).expect("emptied");
    }
    cluster.lab("start", &["n2", "n3"]);
    cluster.wait_for_quorum_state("at-risk");
    let before = crate::recover::oracle::files(&data_dir(&cluster, 0).join(part));
    cluster.run(&["recover", "rollback", "--yes"]).exits(75).says(&["n1 must not start", "started empty"]);
    cluster.run(&["recover", "abandon", "--yes"]).exits(0);
    cluster.run(&["restart", "--members=n1", "--yes"]).exits(4).says(&["started empty"]);
    cluster.run(&["check", "--before-restart=n1"]).exits(4);
    cluster
        .run(&["member", "replace", "n1", "--yes"])
        .exits(4)
        .says(&["hazard foreign-disk", "recover plan"]);
    let misplaced = config_with(&cluster, "misplaced.toml", &[("n2/data", "n2/elsewhere")]);
    with(&cluster, &misplaced, &["recover", "plan"]).exits(4).says(&["n2/elsewhere", "Correct `data_dir`"]);
    let said = read_findings(&cluster, cluster.config());
    assert!(said.contains("the only copy") && !said.contains("Start "), "{said}");

    // Their log passes that of n1, and changes while it is read.
    let clients = Clients::start(system, &cluster.endpoints()[1..]);
    (0..150).for_each(|_| clients.wait_for_writes());
    let said = read_findings(&cluster, cluster.config());
    assert!(said.contains("the only copy") && !said.contains("Start "), "{said}");
    cluster.run(&["recover", "plan"]).exits(4).says(&["begun again without the data that n1 has"]);
    assert!(crate::recover::oracle::files(&data_dir(&cluster, 0).join(part)) == before);
}
cases!(old_data_is_not_started_beside_members_that_have_begun_again { etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()) });

#[test]
fn a_zookeeper_whose_log_cannot_be_compared_is_not_started_beside_a_quorum() {
    let cluster = Cluster::of("zookeeper", versions::zookeeper(), 3, &[]);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    clients.wait_for_writes();
    cluster.lab("kill", &["n1"]);
    cluster.wait_for_quorum_state("at-risk");
    // No host answers at that port of this computer.
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let (first, others) = text.split_at(text.find("members.n2]").expect("n2 is declared"));
    let others = others.replace("local = true", "ssh = \"ssh://127.0.0.1:1\"");
    let config = cluster.home.file("unreached.toml", &format!("{first}{others}")).display().to_string();
    let run = |words: &[&str]| with(&cluster, &config, &[words, &["--yes"]].concat());
    run(&["restart", "--members=n1"]).exits(4).says(&["could not be read", "member replace"]);
    run(&["member", "replace", "n1"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    clients.verify_writes();
}

#[test]
fn an_empty_voter_of_etcd_is_not_started() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.lab("kill", &["n1"]);
    std::fs::remove_dir_all(data_dir(&cluster, 0)).expect("emptied");
    cluster.wait_for_quorum_state("at-risk");
    cluster.run(&["restart", "--members=n1", "--yes"]).exits(4).says(&["has no data", "member replace"]);
}
