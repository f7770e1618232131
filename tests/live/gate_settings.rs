//! Each cluster of the config file has its own gate.

use crate::cluster::Cluster;
use crate::versions;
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
    let cluster = Cluster::etcd(versions::etcd(), 1);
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

#[test]
fn a_missing_file_of_one_cluster_does_not_stop_the_others() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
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
    assert_eq!(text.lines().last(), Some("UNKNOWN  2 clusters: 1 unknown (a), 1 ok"));
    check(&["a"]).exits(64);
    check(&["--all", "--token-file=gone"]).exits(64);
}
