//! One clear answer for a person on call and for a gate: the three verdicts, and the commands that a newcomer types.

use crate::cluster::{Home, url, wait};
use crate::readers::server::Server;
use serde_json::json;

#[test]
fn hardening_alone_is_told_from_a_cluster_that_does_not_serve() {
    let (home, server) = (Home::new(), Server::start("3.6.16", &[]));
    let target = server.endpoint().replace("http", "etcd");
    let check = |options: &[&str]| {
        home.run(&[&["check", &target, "--timeout=10s", "--fail-on=warning"], options].concat())
    };
    let only = "--only=quorum-lost,client-tls";
    wait("it serves", || check(&["--only=quorum-lost"]).code == 0);
    let table = check(&[only]).exits(1).stdout;
    let verdicts = "serving ok, data safety not checked, hardening warning";
    assert!(
        table.contains(verdicts)
            && table.lines().last().is_some_and(|last| last.contains("--only availability")),
        "{table}"
    );
    assert!(check(&[only, "-o=markdown"]).stdout.contains(verdicts));
    assert!(check(&[only, "-o=prometheus"]).stdout.contains("concern=\"hardening\"} 1"));
    let report = check(&[only, "-o=json"]).json();
    assert_eq!(report["verdicts"], json!({"serving": "ok", "data_safety": null, "hardening": "warning"}));
    assert_eq!(
        (&report["verdict"], &report["clusters"][0]["verdicts"]),
        (&json!("warning"), &report["verdicts"])
    );
    check(&[only, "--skip=hardening"]).exits(0);

    drop(server);
    let table = check(&[only]).exits(2).stdout;
    assert!(table.contains("serving critical") && !table.contains("--only availability"), "{table}");
}

#[test]
fn only_a_gate_that_fails_has_errors_in_its_junit() {
    let (home, target) = (Home::new(), url().replace("http", "etcd"));
    assert!(home.run(&["check", &target, "-o=junit"]).exits(3).stdout.contains("<error"));
    let passed = home.run(&["check", &target, "-o=junit", "--fail-on=never"]).exits(0).stdout;
    assert!(passed.contains("<skipped") && !passed.contains("<error"), "{passed}");
}

#[test]
fn backup_saves_to_the_place_of_the_config_file() {
    let (home, server) = (Home::new(), Server::start("3.6.16", &[]));
    let cluster = format!("[clusters.prod]\nbackend = 'etcd'\nendpoints = ['{}']\n", server.endpoint());
    home.file("quorate.toml", &cluster);
    home.run(&["backup", "prod"]).exits(64).says(&["set `snapshots`"]);
    home.file("quorate.toml", &format!("{cluster}snapshots = 'kept'\n"));
    home.run(&["backup", "prod", "elsewhere/"]).exits(64).says(&["quorate snapshot save"]);
    home.run(&["backup"]).exits(64).says(&["there is no directory"]);
    std::fs::create_dir(home.path("kept")).expect("created");
    home.run(&["backup", "--timeout=30s"]).exits(0);
    assert_eq!(
        home.run(&["snapshot", "list", "prod", "-o=json"]).json()["snapshots"].as_array().map(Vec::len),
        Some(1)
    );
}

#[test]
fn words_of_other_tools_lead_to_ours() {
    let home = Home::new();
    for (words, ours) in [
        (&["endpoint", "health"][..], "quorate check"),
        (&["-v", "health"], "quorate check"),
        (&["restore", "a.db"], "quorate recover run --snapshot"),
        (&["snapshot", "restore", "a.db"], "quorate recover run --snapshot"),
        (&["compact", "5"], "quorate defrag"),
        (&["member", "health"], "unrecognized subcommand"),
    ] {
        home.run(words).exits(64).says(&[ours]);
    }
}

#[test]
fn a_wrong_time_is_repeated_whole() {
    Home::new()
        .run(&["snapshot", "rebuild", ".", "a.db", "--to-time", "10:30:00"])
        .exits(64)
        .says(&["'10:30:00'"]);
}
