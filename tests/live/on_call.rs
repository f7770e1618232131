//! One clear answer for a person on call and for a gate: the three verdicts, and the commands that a newcomer types.

use crate::common::{Home, wait};
use crate::readers::server::Server;
use crate::versions;
use serde_json::json;

#[test]
fn hardening_alone_is_told_from_a_cluster_that_does_not_serve() {
    let (home, server) = (Home::new(), Server::start(versions::etcd(), &[]));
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
fn backup_saves_to_the_place_of_the_config_file() {
    let (home, server) = (Home::new(), Server::start(versions::etcd(), &[]));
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
