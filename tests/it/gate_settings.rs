//! Each cluster of the config file has its own gate.

use crate::cluster::{Cluster, Home};
use serde_json::Value;
use std::collections::BTreeSet;

fn list_checks(cluster: &Value) -> BTreeSet<&str> {
    cluster["findings"]
        .as_array()
        .expect("findings")
        .iter()
        .filter_map(|finding| finding["check"].as_str())
        .collect()
}

#[test]
fn each_cluster_has_its_own_checks_severity_and_thresholds() {
    let cluster = Cluster::etcd("3.6.16", 1);
    cluster.wait_for_quorum_state("healthy");
    let declare = |name: &str, settings: &str| {
        format!(
            "[clusters.{name}]\nbackend = 'etcd'\nendpoints = ['{}']\n{settings}\n",
            cluster.endpoints()[0]
        )
    };
    let config = [
        declare("lenient", "only = ['quorum']\nskip = ['linearizable-read']"),
        declare("strict", "only = ['db-quota']\nfail_on = 'warning'\npolicy = { db_quota_warn = 0 }"),
        declare(
            "watched",
            "only = ['db-quota']\nfail_on = 'never'\npolicy = { db_quota_warn = 0, db_quota_critical = 0 }",
        ),
        declare("usual", "only = ['db-quota']\nfail_on = 'warning'"),
    ];
    cluster.home.file("gates.toml", &config.concat());
    let check =
        |more: &[&str]| cluster.home.run(&[&["check", "--config=gates.toml", "-o", "json"], more].concat());
    let all = check(&["--all"]).exits(1).json();
    let verdicts: Vec<&Value> = [1, 2, 3].iter().map(|at| &all["clusters"][at]["verdict"]).collect();
    assert_eq!(verdicts, ["warning", "ok", "critical"], "strict, usual, watched: {all:#}");
    let lenient = list_checks(&all["clusters"][0]);
    assert!(
        lenient.contains("quorum-lost")
            && !lenient.contains("linearizable-read")
            && !lenient.contains("db-quota")
    );
    check(&["strict", "--fail-on=critical"]).exits(0);
    check(&["watched", "--fail-on=critical"]).exits(2);
    let named = check(&["lenient", "--only=linearizable-read"]).json();
    assert_eq!(list_checks(&named["clusters"][0]), BTreeSet::from(["linearizable-read"]));
}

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
fn a_missing_file_of_one_cluster_does_not_stop_the_others() {
    let cluster = Cluster::etcd("3.6.16", 1);
    cluster.wait_for_quorum_state("healthy");
    let declare = |name: &str, settings: &str| {
        format!(
            "[clusters.{name}]\nbackend = 'etcd'\nendpoints = ['{}']\n{settings}\n",
            cluster.endpoints()[0]
        )
    };
    let config = [declare("a", "auth = { user = 'root', password_file = 'gone' }"), declare("b", "")];
    cluster.home.file("fleet.toml", &config.concat());
    let check = |more: &[&str]| {
        cluster.home.run(&[&["check", "--config=fleet.toml", "--only=quorum-lost"], more].concat())
    };
    let all = check(&["--all", "-o", "json"]).exits(3).json();
    assert_eq!(
        [&all["clusters"][0]["verdict"], &all["clusters"][1]["verdict"]],
        ["unknown", "ok"],
        "{all:#}"
    );
    let text = check(&["--all"]).exits(3).stdout;
    assert!(text.contains("clusters.a.auth.password_file: cannot read"), "{text}");
    assert_eq!(text.lines().last(), Some("2 clusters: 1 unknown (a), 1 ok"));
    check(&["a"]).exits(64);
    check(&["--all", "--token-file=gone"]).exits(64);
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
