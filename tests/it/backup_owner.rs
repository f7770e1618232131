//! The config file owns the backups of a cluster: their place, and which of them stay.

use crate::common::{CommandResult, Finish, Home};
use std::collections::BTreeSet;
use std::process::{Command, Stdio};

const SNAPSHOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/etcd/saved.db");

/// The cluster `prod`, with `snapshots = "kept"`.
fn declare(home: &Home, file: &str, keys: &str) {
    let cluster = "[clusters.prod]\nbackend = 'etcd'\nendpoints = ['http://127.0.0.1:1']\nsnapshots = 'kept'";
    home.file(file, &format!("{cluster}\n{keys}\n"));
}

/// Two backups of `prod` in each of the first months of 2026.
fn fill(home: &Home, dir: &str, months: u32) {
    std::fs::create_dir(home.path(dir)).expect("a directory");
    let sum = Command::new("sha256sum").arg(SNAPSHOT).output().expect("it runs").stdout;
    for (month, day) in (1..=months).flat_map(|month| [(month, 10), (month, 20)]) {
        let file = format!("prod-2026{month:02}{day}T120000Z-rev5.db");
        let size = std::fs::copy(SNAPSHOT, home.path(&format!("{dir}/{file}"))).expect("copied");
        let manifest = serde_json::json!({
            "schema": "quorate.snapshot/v1", "file": file, "cluster": "prod", "cluster_id": "a", "member": "n1",
            "member_id": "1", "endpoint": "http://127.0.0.1:1", "role": "follower", "chosen": "", "revision": 5,
            "compacted": null, "raft_index": 9, "raft_term": 2, "behind_entries": 0, "others": [],
            "quorum": "healthy", "server_version": "3.6.16", "cluster_version": null, "storage_version": null,
            "restorable_by": [], "keys": 1, "encryption_keys": [], "status_hash": 1, "size_bytes": size,
            "sha256": String::from_utf8_lossy(&sum[..64]), "verified": true,
            "taken_at": format!("2026-{month:02}-{day}T12:00:00Z"), "duration_ms": 1, "quorate": "0",
        });
        home.file(&format!("{dir}/{file}.json"), &manifest.to_string());
    }
}

/// The days of the backups, as `MMDD`.
fn list_days(home: &Home, dir: &str) -> Vec<String> {
    let names = std::fs::read_dir(home.path(dir)).expect("listed").flatten().map(|entry| entry.file_name());
    let days: BTreeSet<String> = names.map(|name| name.to_string_lossy()[9..13].to_owned()).collect();
    days.into_iter().collect()
}

/// Without their first word, `quorate`.
fn list_commands(refusal: &CommandResult) -> Vec<Vec<&str>> {
    let commands = refusal.stderr.split('`').filter_map(|part| part.strip_prefix("quorate "));
    commands.map(|line| line.split(' ').collect()).collect()
}

#[test]
fn a_prune_deletes_only_by_a_stated_rule_and_never_what_keep_keeps() {
    let home = Home::new();
    fill(&home, "kept", 3);
    declare(&home, "quorate.toml", "");
    home.run(&["snapshot", "prune", "prod", "--yes"]).exits(64).says(&["add `keep`"]);
    home.run(&["config", "show"]).exits(0).prints(&["clusters.prod.keep", "every backup"]);
    declare(&home, "quorate.toml", "keep = { monthly = 12 }");
    home.run(&["snapshot", "prune", "kept", "--yes"]).exits(64).says(&["snapshot prune cluster:prod"]);
    home.run(&["snapshot", "prune", "prod"]).exits(0);
    assert_eq!(list_days(&home, "kept").len(), 6);

    home.run(&["snapshot", "prune", "./kept/", "--keep-last=2", "--yes"]).exits(0).says(&["`keep` of prod"]);
    assert_eq!(list_days(&home, "kept"), ["0120", "0220", "0310", "0320"]);
    home.run(&["snapshot", "prune", "prod", "--yes"]).exits(0);
    assert_eq!(list_days(&home, "kept"), ["0120", "0220", "0320"]);
    home.run(&["snapshot", "prune", "prod", "--keep-last=1", "--yes"]).exits(0);
    assert_eq!(list_days(&home, "kept"), ["0120", "0220", "0320"]);
}

#[test]
fn a_word_for_a_cluster_and_a_directory_is_refused_with_two_commands_that_work() {
    let home = Home::new();
    fill(&home, "kept", 2);
    fill(&home, "prod", 2);
    declare(&home, "quorate.toml", "");
    for line in [
        "list prod",
        "verify prod",
        "inspect prod",
        "get prod --prefix=/",
        "restore prod --prefix=/",
        "rebuild prod new.db",
        "diff prod prod",
        "diff ./kept prod",
        "follow prod",
    ] {
        let words: Vec<&str> = ["snapshot"].into_iter().chain(line.split(' ')).collect();
        let refusal = home.run(&words).exits(4).says(&["also a directory"]);
        let at = words.iter().position(|word| *word == "prod").expect("the operand");
        let spellings: Vec<&str> = list_commands(&refusal).iter().map(|command| command[at]).collect();
        assert_eq!(spellings, ["cluster:prod", "./prod"], "{line}");
    }
    let refusal = home.run(&["snapshot", "prune", "prod", "--keep-last", "1", "--yes"]).exits(4);
    let [of_cluster, of_directory] = &list_commands(&refusal)[..] else {
        unreachable!("{}", refusal.describe())
    };
    let count = || ["kept", "prod"].map(|dir| list_days(&home, dir).len());
    assert_eq!(count(), [4, 4]);
    home.run(of_cluster).exits(0);
    assert_eq!(count(), [1, 4]);
    home.run(of_directory).exits(0);
    assert_eq!(count(), [1, 1]);
    home.run(&["snapshot", "list", "cluster:prd"]).exits(64).says(&["did you mean `prod`"]);
}

#[test]
fn a_directory_that_is_the_place_of_its_cluster_is_not_ambiguous() {
    let home = Home::new();
    fill(&home, "kept", 1);
    std::os::unix::fs::symlink("kept", home.path("prod")).expect("a link");
    declare(&home, "quorate.toml", "");
    home.run(&["snapshot", "list", "prod"]).exits(0).prints(&["prod-20260120"]);
}

#[test]
fn prunes_at_the_same_time_all_succeed() {
    let home = Home::new();
    fill(&home, "kept", 12);
    declare(&home, "quorate.toml", "keep = { last = 1 }");
    let start = || {
        let mut prune = home.quorate();
        prune.args(["snapshot", "prune", "prod", "--yes"]).stdout(Stdio::piped()).stderr(Stdio::piped());
        prune.spawn().expect("it starts")
    };
    for prune in [start(), start(), start()] {
        CommandResult::new("prune".into(), &prune.wait_with_output().expect("it ends")).exits(0);
    }
    assert_eq!(list_days(&home, "kept"), ["1220"]);
}

#[test]
fn the_file_of_the_system_comes_last_and_yields_to_exported_endpoints() {
    let home = Home::new();
    let run = |words: &[&str], variables: &[(&str, &str)]| {
        home.quorate().args(words).env("HOME", home.path("")).envs(variables.iter().copied()).finish()
    };
    let find_file = || run(&["config", "show", "-o", "json"], &[]).exits(0).json()["file"].take();
    declare(&home, "system.toml", "");
    assert_eq!(find_file(), home.path("system.toml").display().to_string());
    let exported = [("ETCDCTL_ENDPOINTS", "http://127.0.0.1:2")];
    let name_cluster =
        |variables| run(&["check", "-o", "json"], variables).json()["clusters"][0]["name"].take();
    assert_eq!(name_cluster(&[]), "prod");
    assert_eq!(name_cluster(&exported), "127.0.0.1:2");
    declare(&home, "quorate.toml", "");
    assert_eq!(find_file(), "quorate.toml");
    assert_eq!(name_cluster(&exported), "prod");
}

#[test]
fn no_unit_has_a_capability_or_a_rule_of_its_own() {
    let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/systemd");
    let mut commands = Vec::new();
    for name in ["backup@", "prune@", "follow@", "check@", "serve"] {
        let unit = std::fs::read_to_string(format!("{dir}/quorate-{name}.service")).expect("a unit");
        let capabilities: Vec<&str> = unit.lines().filter(|line| line.contains("Capabilit")).collect();
        assert_eq!(capabilities, ["CapabilityBoundingSet="], "{name}");
        commands.extend(
            unit.lines()
                .filter_map(|line| line.strip_prefix("ExecStart=/usr/bin/quorate "))
                .map(str::to_owned),
        );
    }
    assert_eq!(
        commands[..3],
        ["backup cluster:%i", "snapshot prune --yes cluster:%i", "snapshot follow cluster:%i"]
    );
}
