//! A config file keeps working: after the date of a waiver, and whatever the members are called.

use crate::cluster::Cluster;
use crate::common::{Home, url};
use crate::readers::server::Server;
use crate::versions;

#[test]
fn an_expired_waiver_brings_its_finding_back_and_stops_nothing() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let config = std::fs::read_to_string(cluster.config()).expect("readable");
    let check_with = |days: &[&str]| {
        let waiver =
            |day| format!("\n[[waivers]]\ncheck = 'single-voter'\nuntil = {day}\nreason = 'CHG-1'\n");
        let waivers: String = days.iter().map(waiver).collect();
        std::fs::write(cluster.config(), format!("{config}{waivers}")).expect("written");
        cluster.check(&["--only", "single-voter"]).json()["clusters"][0]["findings"][0].take()
    };
    let plain = check_with(&[]);
    let renewed = check_with(&["2020-01-31", "2999-01-31"]);
    assert_eq!((&renewed["status"], &renewed["summary"]), (&"waived".into(), &plain["summary"]));
    let expired = check_with(&["2020-01-31"]);
    assert_eq!((&expired["status"], &expired["severity"]), (&"fail".into(), &plain["severity"]));
    let summary = expired["summary"].as_str().expect("a summary");
    assert!(summary.ends_with(". Its waiver expired on 2020-01-31 (CHG-1)."), "{summary}");

    cluster.run(&["status"]).exits(0);
    cluster.run(&["snapshot", "save", "--to", "backup.db"]).exits(0);
    cluster.run(&["recover", "plan"]).exits(4);
    cluster.home.run(&["lock", "exec", "--config", cluster.config(), "job", "--", "true"]).exits(0);
}

#[test]
fn config_init_writes_a_file_that_loads_for_any_names() {
    let name = "it's \"n1\"\n[x]";
    let folder = tempfile::tempdir().expect("a folder");
    let (client, peer) = (url(), url());
    let settings = serde_json::json!({
        "name": name,
        "data-dir": folder.path().join("data"),
        "listen-client-urls": client,
        "advertise-client-urls": client,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "initial-cluster": format!("{name}={peer}"),
    });
    let file = folder.path().join("etcd.yaml");
    std::fs::write(&file, settings.to_string()).expect("a file");
    let _server = Server::start_at(
        versions::etcd(),
        &client,
        folder,
        &["--config-file", file.to_str().expect("a path")],
    );
    let home = Home::new();
    home.run(&["config", "init", &client.replace("http://", "etcd://"), "--name", name]).exits(0);
    let config: toml::Table =
        std::fs::read_to_string(home.path("quorate.toml")).expect("written").parse().expect("TOML");
    assert_eq!(config["clusters"][name]["members"][name]["endpoint"].as_str(), Some(client.as_str()));
    home.run(&["status", name]).exits(0);
}
