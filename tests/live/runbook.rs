//! The tools of each system accept every command in the pages, and the page for a stuck quorum is followed on a real cluster.

use crate::cluster::{Cluster, server_dir};
use crate::versions;
use quorate::runbook::{BlockKind, PAGES};
use std::path::PathBuf;
use std::process::Command;

/// Commands of etcd's tools, with `--help` behind them: unknown verbs and flags are refused, and nothing is done.
#[test]
fn every_command_of_etcd_in_a_page_is_one() {
    let tools = server_dir("etcd", versions::etcd());
    let mut parsed = 0;
    for page in PAGES {
        for block in page.blocks().into_iter().filter(|block| block.kind == BlockKind::ByHand) {
            for command in
                block.commands.iter().filter(|c| c.starts_with("etcdctl") || c.starts_with("etcdutl"))
            {
                let mut words = command.split_whitespace().take_while(|word| *word != "|");
                let tool = tools.join(words.next().expect("a word"));
                let ran = Command::new(tool).args(words).arg("--help").output().expect("the tool runs");
                let said = String::from_utf8_lossy(&ran.stderr);
                assert!(ran.status.success() && said.is_empty(), "{}: {command}: {said}", page.name);
                parsed += 1;
            }
        }
    }
    assert!(parsed > 20, "{parsed} commands");
}

/// Commands of consul: the verb has to be there, and its help has to name every flag.
#[test]
fn every_command_of_consul_in_a_page_is_one() {
    let consul = server_dir("consul", versions::consul()).join("consul");
    let mut parsed = 0;
    for (page, command) in by_hand("consul ") {
        let words: Vec<&str> = command.split_whitespace().skip(1).collect();
        let verb = words.iter().take_while(|word| word.chars().all(|c| c.is_ascii_lowercase() || c == '-'));
        let mut verb: Vec<&str> = verb.copied().filter(|word| !word.starts_with('-')).collect();
        // What stands behind a verb may look like one: a file, a name.
        let help = loop {
            let ran = Command::new(&consul).args(&verb).arg("-help").output().expect("consul runs");
            let said =
                format!("{}{}", String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
            if said.contains(&format!("Usage: consul {}", verb.join(" "))) {
                break said;
            }
            verb.pop();
            assert!(!verb.is_empty(), "{page}: {command}: {said}");
        };
        for flag in words.iter().filter(|word| word.starts_with('-')) {
            let flag = flag.split('=').next().unwrap_or_default();
            // From 1.15 on, and the page says so.
            let newer = command.contains("transfer-leader");
            assert!(newer || help.contains(flag), "{page}: {command}: {flag} is not in {help}");
        }
        parsed += 1;
    }
    assert!(parsed > 20, "{parsed} commands");
}

/// Commands of ZooKeeper's shell and its four-letter words.
#[test]
fn every_command_of_zookeeper_in_a_page_is_one() {
    let jars = server_dir("zookeeper", versions::zookeeper()).join("*");
    let shell = Command::new("java")
        .args(["-cp", jars.to_str().expect("a path"), "org.apache.zookeeper.ZooKeeperMain"])
        .args(["-server", "127.0.0.1:1", "help"])
        .output()
        .expect("java runs");
    let help =
        format!("{}{}", String::from_utf8_lossy(&shell.stdout), String::from_utf8_lossy(&shell.stderr));
    let usage = |verb: &str| help.lines().find(|line| line.trim().split(' ').next() == Some(verb));
    let mut parsed = 0;
    for (page, command) in by_hand("zkCli.sh ") {
        let words: Vec<&str> = command.split_whitespace().collect();
        let usage = words.get(3).and_then(|verb| usage(verb));
        assert!(usage.is_some(), "{page}: {command}: no such command in {help}");
        let usage = usage.unwrap_or_default();
        for flag in words[4..].iter().filter(|word| word.starts_with('-')) {
            assert!(usage.contains(flag), "{page}: {command}: {flag} is not in {usage}");
        }
        parsed += 1;
    }
    assert!(parsed > 10, "{parsed} commands");
    const WORDS: [&str; 9] = ["srvr", "mntr", "ruok", "conf", "cons", "stat", "isro", "wchs", "dump"];
    for (page, command) in by_hand("echo ") {
        let word = command.split_whitespace().nth(1).expect("a word");
        assert!(!command.contains("| nc ") || WORDS.contains(&word), "{page}: {command}");
    }
}

/// Page and command, of those for people that begin so.
fn by_hand(program: &str) -> Vec<(&'static str, String)> {
    let blocks = PAGES.iter().flat_map(|page| page.blocks().into_iter().map(move |block| (page.name, block)));
    let people = blocks.filter(|(_, block)| block.kind == BlockKind::ByHand);
    people
        .flat_map(|(page, block)| block.commands.into_iter().map(move |command| (page, command)))
        .filter(|(_, command)| command.starts_with(program))
        .collect()
}

#[test]
fn the_page_for_a_stuck_quorum_recovers_a_real_cluster() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let name = cluster.check(&[]).json()["clusters"][0]["name"].as_str().expect("a name").to_owned();
    cluster.lab("kill", &["n2", "n3"]);
    for member in [1, 2] {
        let dir = PathBuf::from(cluster.lab["members"][member]["data_dir"].as_str().expect("a directory"));
        std::fs::rename(&dir, dir.with_extension("lost")).expect("the disk is taken away");
    }
    let old = cluster.wait_for_quorum_state("lost").json()["clusters"][0]["cluster_id"].clone();
    // Without a terminal: everything up to the first change is looked at, and nothing is changed.
    cluster.run(&["runbook", "run", "etcd-stuck-quorum", &name]).exits(4).says(&[
        "[look]",
        "[change]",
        "no terminal to confirm on",
    ]);
    assert_eq!(cluster.wait_for_quorum_state("lost").json()["clusters"][0]["cluster_id"], old);
    let ran = cluster.run(&["runbook", "run", "etcd-stuck-quorum", &name, "--yes"]).exits(0);
    assert!(ran.stdout.contains("is recovered") && ran.stdout.contains("LOSS:"), "{}", ran.stdout);
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_eq!(report["clusters"][0]["quorum"]["voters"], 3);
    assert_ne!(report["clusters"][0]["cluster_id"], old);
    // A cluster's runs are found by its name and its id, a run by its own id.
    let runs = cluster.run(&["recover", "status", &name, "-o", "json"]).exits(0).json();
    assert_eq!(runs["runs"].as_array().map(Vec::len), Some(1), "{runs}");
    let (run, id) = (runs["runs"][0]["run"].as_str().expect("a run"), old.as_str().expect("an id"));
    for of in [run, id] {
        let found = cluster.run(&["recover", "status", of, "-o", "json"]).exits(0).json();
        assert_eq!(found["runs"], runs["runs"], "by {of}");
    }
    assert!(cluster.run(&["recover", "status", run]).exits(0).stdout.contains("01-keep-evidence"));
    cluster
        .run(&["recover", "status", "nonsense"])
        .exits(64)
        .says(&["`nonsense` is neither a run nor a cluster"]);
}
