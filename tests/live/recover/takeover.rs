//! A recovery whose laptop is lost: a colleague with an empty state directory sees it, and ends it.

use super::helpers::{Running, config_with_command, lose_two, with};
use super::interrupt::{kill_when_it_says, runs_until};
use super::oracle::{data_dir, files};
use super::other_operator::{as_colleague, command_elsewhere, elsewhere};
use super::reseed::LONG_SESSIONS;
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::common::wait;
use crate::upkeep::clients::Clients;
use crate::versions;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// A cluster that has lost two disks, and the clients that wrote to it until then.
fn lose_quorum(system: &str, version: &str) -> (Cluster, Clients) {
    let cluster = Cluster::of(system, version, 3, if system == "zookeeper" { &LONG_SESSIONS } else { &[] });
    cluster.wait_for_quorum_state("healthy");
    let clients = Clients::start(system, &cluster.endpoints()[..1]);
    lose_two(&cluster);
    (cluster, clients)
}

fn name(cluster: &Cluster) -> &str {
    cluster.lab["name"].as_str().expect("a name")
}

fn read_run_elsewhere(cluster: &Cluster) -> Value {
    elsewhere(cluster, &["recover", "status", name(cluster), "-o", "json"]).json()["runs"][0].take()
}

/// Each file of the copies of journals. The data beside them is not read: its servers remove files meanwhile.
fn list_copies(cluster: &Cluster) -> Vec<(PathBuf, Vec<u8>)> {
    let list = |member| std::fs::read_dir(data_dir(cluster, member).parent().expect("a parent"));
    let beside = (0..3).flat_map(|member| list(member).expect("a directory")).flatten().map(|one| one.path());
    beside
        .filter(|dir| dir.extension().is_some_and(|end| end == "journal"))
        .flat_map(|dir| files(&dir))
        .collect()
}

fn verify_recovered(cluster: &Cluster, clients: Clients) {
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"], 3);
    clients.verify_writes();
}

fn a_colleague_resumes(system: &str, version: &str, last_words: &str) {
    let (cluster, clients) = lose_quorum(system, version);
    runs_until(&cluster, last_words, &[]);

    let run = read_run_elsewhere(&cluster);
    assert_eq!(run["state"], "unfinished", "{run}");
    let first = run["begun_by"].as_str().expect("an operator");
    let report = elsewhere(&cluster, &["check", "-o", "json"]).json();
    assert!(report.to_string().contains("start and change no member by hand"), "{report:#}");
    elsewhere(&cluster, &["recover", "run", "--yes"]).exits(4).says(&["recover resume"]);
    elsewhere(&cluster, &["recover", "resume"]).exits(4).says(&["no terminal"]);
    assert_eq!(read_run_elsewhere(&cluster), run, "it was taken over without a confirmation");

    elsewhere(&cluster, &["recover", "resume", "--yes"]).exits(0).says(&[&format!("begun by {first}")]);
    verify_recovered(&cluster, clients);
    cluster.run(&["recover", "resume", "--yes"]).exits(4).says(&["colleague@", "it is finished"]);
    // The last server to join can still be behind.
    wait("a restart is allowed", || cluster.run(&["restart", "--dry-run"]).code == 0);
}
cases!(a_colleague_resumes {
    etcd("etcd", versions::etcd(), "aside-data-n1: done"),
    zookeeper("zookeeper", versions::zookeeper(), "fence-n3: done"),
    consul("consul", versions::consul(), "fence-n3: done"),
});

/// Each step is taken from a machine that has never seen the run.
fn it_changes_hands_in_each_step(system: &str, version: &str) {
    let (cluster, clients) = lose_quorum(system, version);
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    let steps = plan["steps"].as_array().expect("steps");
    for (at, step) in steps.iter().enumerate() {
        let mut command = cluster.home.quorate();
        command.env("XDG_STATE_HOME", cluster.home.path(&format!("laptop-{at}")));
        command.args([
            "recover",
            if at == 0 { "run" } else { "resume" },
            "--yes",
            "--config",
            cluster.config(),
        ]);
        kill_when_it_says(command, &format!("{}: ", step["id"].as_str().expect("an id")));
    }
    // The last step writes the mark that ends the run, and can be faster than the kill.
    let mark = steps.last().and_then(|step| step["what"].as_str()?.strip_prefix("Write ")).expect("a mark");
    let list =
        || std::fs::read_dir(Path::new(mark).parent().expect("a parent")).expect("a directory").flatten();
    let is_finished = || list().any(|file| file.path().extension().is_some_and(|end| end == "finished"));
    if !is_finished() {
        elsewhere(&cluster, &["recover", "resume", "--yes"]).exits(0);
    }
    assert!(is_finished());
    verify_recovered(&cluster, clients);
}
cases!(it_changes_hands_in_each_step {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

fn the_first_operator_stops_when_a_colleague_has_rolled_back(last_words: &str) {
    let cluster = super::helpers::stuck(versions::etcd(), &[]);
    let mut first =
        Running::start(&cluster, &["recover", "run", "--yes", "-v", "--config", cluster.config()]);
    first.says(last_words);
    first.signal("-STOP");
    elsewhere(&cluster, &["recover", "rollback", "--yes"]).exits(0);
    first.signal("-CONT");
    let (code, said) = first.ends();
    assert!(code == 4 && said.contains("colleague@") && said.contains("has taken over"), "{code}: {said}");
    cluster.run(&["recover", "resume", "--yes"]).exits(4).says(&["rolled back"]);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}

cases!(the_first_operator_stops_when_a_colleague_has_rolled_back {
    before_the_start("stop-n1: done"), after_the_start("end-locks: done")
});

#[test]
fn the_copy_has_no_command_and_brings_no_path() {
    let (cluster, clients) = lose_quorum("etcd", versions::etcd());
    let config = config_with_command(&cluster, "secret.toml", "n2", "start", "TOKEN=swordfish false");
    with(&cluster, &config, &["recover", "run", "--yes"]).exits(75);
    let copies = list_copies(&cluster);
    assert!(!copies.is_empty());
    for (path, bytes) in &copies {
        assert!(!String::from_utf8_lossy(bytes).contains("swordfish"), "{}", path.display());
    }

    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let moved = text.replace(&data_dir(&cluster, 2).display().to_string(), "/nowhere/n3");
    let mut command = as_colleague(&cluster, cluster.home.quorate());
    command.args(["recover", "resume", "--yes", "--config"]).arg(cluster.home.file("moved.toml", &moved));
    CommandResult::new("resume".into(), &command.output().expect("quorate starts"))
        .exits(4)
        .says(&["cannot be taken over", "declared"]);

    elsewhere(&cluster, &["recover", "resume", "--yes"]).exits(0);
    verify_recovered(&cluster, clients);
}

#[test]
fn over_ssh_a_colleague_logs_in_by_other_names() {
    let (cluster, clients) = lose_quorum("etcd", versions::etcd());
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    ssh.has(cluster.program());
    kill_when_it_says(ssh.quorate(&cluster, &["recover", "run", "--yes"]), "aside-data-n1: done");
    ssh.edit_config(|text| text.replace("box-n", "box-other-n"));
    let resume = as_colleague(&cluster, ssh.quorate(&cluster, &["recover", "resume", "--yes"]));
    let (code, said) = Running::of(&cluster, resume).ends();
    assert_eq!(code, 0, "{said}");
    verify_recovered(&cluster, clients);
}

#[test]
fn of_two_colleagues_who_confirm_at_once_one_takes_it() {
    let (cluster, clients) = lose_quorum("etcd", versions::etcd());
    let id = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json()["cluster_id"].take();
    // The steps before this one depend on whether the survivor has applied the last write.
    kill_when_it_says(command_elsewhere(&cluster, &["recover", "run", "--yes"]), "aside-data-n1: done");
    let mut late = Running::at_a_terminal(&cluster, &["recover", "rollback", "--config", cluster.config()]);
    late.says("to continue: ");
    assert!(late.text().contains("begun by colleague@"), "{}", late.text());
    elsewhere(&cluster, &["recover", "resume", "--yes"]).exits(0);
    late.types(id.as_str().expect("an id"));
    let (code, said) = late.ends();
    assert!(code == 4 && said.contains("has taken over"), "{code}: {said}");
    verify_recovered(&cluster, clients);
}
