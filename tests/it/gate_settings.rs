//! The settings of a gate in the config file. `tests/live/gate_settings.rs` has their effect on a cluster.

use crate::common::Home;
use serde_json::Value;

/// The server accepts connections and never answers, so a check takes all its time.
#[test]
fn each_cluster_has_its_own_timeout() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let home = Home::new();
    let address = silent.local_addr().expect("an address");
    home.file(
        "quorate.toml",
        &format!("[clusters.far]\nbackend = 'etcd'\nendpoints = ['http://{address}']\ntimeout = '3s'"),
    );
    let output = home.quorate().args(["check", "-o", "json"]).output().expect("runs");
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert!(report["duration_ms"].as_u64() > Some(2500), "{report}");
}

#[test]
fn a_wrong_setting_names_its_line() {
    let home = Home::new();
    for (setting, words) in [
        ("only = ['quorom']", "clusters.a.only: there is no check `quorom`"),
        ("skip = ['availability', 'security']", "clusters.a.skip names all checks"),
        ("fail_on = 'often'", "clusters.a.fail_on: wrong value"),
        ("timeout = '3'", "clusters.a.timeout"),
        ("policy = { db_quota_warn = 99 }", "contradicts db_quota_critical"),
    ] {
        home.file(
            "quorate.toml",
            &format!("[clusters.a]\nbackend = 'etcd'\nendpoints = ['http://127.0.0.1:1']\n{setting}"),
        );
        home.run(&["config", "show"]).exits(64).says(&["quorate.toml:4", words]);
    }
}

#[test]
fn other_commands_wait_as_long_as_the_config_file_says() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let (home, address) = (Home::new(), silent.local_addr().expect("an address"));
    home.file(
        "quorate.toml",
        &format!("[clusters.slow]\nbackend = 'etcd'\nendpoints = ['http://{address}']\ntimeout = '5s'\n"),
    );
    let began = quorate::transport::Deadline::after(std::time::Duration::ZERO);
    home.run(&["member", "list"]).exits(3);
    assert!(began.elapsed_ms() >= 4000.0, "it gave up after {} ms", began.elapsed_ms());
}
