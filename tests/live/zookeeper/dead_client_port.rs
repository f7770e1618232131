//! Servers that do not answer their clients, and what their other ports say of them.

use super::quorum;
use crate::cluster::Cluster;
use crate::common::{CommandResult, Home};
use crate::versions;
use serde_json::Value;

/// What is said of an address that did not answer.
fn trouble(report: &Value, endpoint: &str) -> String {
    let place = endpoint.rsplit('/').next().expect("an address");
    let silent = report["clusters"][0]["unreachable"].as_array().expect("addresses");
    let of_it = silent.iter().find(|silent| silent["endpoint"] == place);
    let of_it = of_it.expect("it is among the silent");
    format!("{}: {}", of_it["diagnosis"], of_it["detail"])
}

/// Connections without a word, as servers tell of them in their logs.
fn complaints(cluster: &Cluster) -> usize {
    let lab = std::path::Path::new(cluster.config()).parent().expect("a directory");
    let logs = ["n1", "n2", "n3"].map(|name| lab.join(name).join("server.log"));
    let text = |path| std::fs::read_to_string(path).expect("a log");
    logs.into_iter().map(|log| text(log).matches("Exception reading or writing challenge").count()).sum()
}

fn a_dead_server_has_no_port_and_a_paused_one_takes_votes_or_leads(version: &str) {
    let cluster = Cluster::zookeeper(version, 3, &[]);
    cluster.wait_until_warm();
    // Their own elections, and looks before all answered, may have left some.
    let before = complaints(&cluster);
    (0..3).for_each(|_| drop(cluster.check(&["--timeout", "20s"]).exits(0)));
    assert_eq!(complaints(&cluster), before, "{version}: servers that answer are left alone");
    let (leader, follower) = (cluster.with_role("leader").remove(0), cluster.with_role("follower").remove(0));
    let (of_leader, of_follower) = (cluster.endpoint_of(&leader), cluster.endpoint_of(&follower));

    cluster.lab("kill", &[&follower]);
    let report = cluster.wait_for_quorum_state("at-risk").json();
    let dead = trouble(&report, &of_follower);
    assert!(dead.contains("connection-refused") && dead.contains("closed: "), "{dead}");
    assert!(dead.contains("(votes)") && dead.contains("(leader only)"), "{dead}");
    cluster.lab("start", &[&follower]);
    cluster.wait_for_quorum_state("healthy");

    cluster.lab("pause", &[&leader]);
    let hangs = trouble(&cluster.check(&[]).json(), &of_leader);
    cluster.lab("resume", &[&leader]);
    assert!(hangs.contains("no-answer") && hangs.contains("open: "), "{hangs}");
    assert!(hangs.contains("(votes)") && hangs.contains("(leader only)"), "{hangs}");
}

cases!(a_dead_server_has_no_port_and_a_paused_one_takes_votes_or_leads {
    zookeeper(versions::zookeeper()),
} matrix {
    zookeeper_3_8("3.8.3"),
});

/// The client port is mistyped, and no server answers that could correct it: three refusals, and a sound quorum.
#[test]
fn three_refusals_are_no_lost_quorum_when_servers_run_there_as_root() {
    crate::needs::root();
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--isolated"]);
    cluster.wait_until_warm();
    let wrong: Vec<String> =
        cluster.endpoints().iter().map(|endpoint| endpoint.replace(":2181", ":2182")).collect();
    let check_without_config =
        |home: &Home| -> CommandResult { home.run(&["check", &wrong.join(","), "-o", "json"]) };
    let report = check_without_config(&Home::new()).exits(3).json();
    assert_eq!(quorum(&report)["state"], "unknown", "{report:#}");
    for endpoint in &wrong {
        let said = trouble(&report, endpoint);
        assert!(said.contains("address-unknown") && said.contains(":3888 (votes)"), "{said}");
        assert!(said.contains("but not on this client port"), "{said}");
    }
    // When they are dead they are.
    cluster.lab("kill", &["n1", "n2", "n3"]);
    let report = check_without_config(&Home::new()).exits(2).json();
    assert_eq!(quorum(&report)["state"], "lost", "{report:#}");
    assert!(trouble(&report, &wrong[0]).contains("closed: "), "{report:#}");
}
