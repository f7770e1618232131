//! Consul servers that run and are not one cluster: they never elected a leader, lead one cluster each, or have lost sight of
//! each other. Every remedy is typed as it is printed.

use crate::cluster::Cluster;
use crate::common::report::{findings, found, quorum};
use crate::common::{free_address, wait};
use crate::consul::{consul, until};
use crate::versions;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::Command;

const SERVERS: [&str; 3] = ["n1", "n2", "n3"];

fn dir(cluster: &Cluster, name: &str) -> PathBuf {
    cluster.home.path("state/quorate/labs/consul").join(name)
}

/// Changes the configuration of a stopped server.
fn configure(cluster: &Cluster, name: &str, change: impl FnOnce(&mut Value)) {
    let file = dir(cluster, name).join("consul.json");
    let text = std::fs::read_to_string(&file).expect("its configuration");
    let mut settings: Value = serde_json::from_str(&text).expect("JSON");
    change(&mut settings);
    std::fs::write(&file, settings.to_string()).expect("is written");
}

/// Renames a stopped server's data directory, so that it starts with an empty one.
fn empty(cluster: &Cluster, name: &str) {
    let data = dir(cluster, name).join("data");
    let kept = tempfile::Builder::new().prefix("kept").tempdir_in(dir(cluster, name)).expect("a directory");
    std::fs::rename(&data, kept.keep().join("data")).expect("is renamed");
    std::fs::create_dir(&data).expect("is made");
}

/// Runs consul's own client against a server.
#[track_caller]
fn type_consul(cluster: &Cluster, name: &str, words: &[&str]) -> String {
    let mut command = Command::new(cluster.program());
    let output = command.args(words).env("CONSUL_HTTP_ADDR", cluster.endpoint_of(name)).output();
    let output = output.expect("consul runs");
    let said =
        format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "consul {words:?} on {name}: {said}");
    said
}

fn gossip_address(cluster: &Cluster, name: &str) -> String {
    let file = dir(cluster, name).join("consul.json");
    let settings: Value =
        serde_json::from_str(&std::fs::read_to_string(file).expect("is read")).expect("JSON");
    format!("127.0.0.1:{}", settings["ports"]["serf_lan"])
}

/// `check`, `status` and `member list` must say the same of the same servers.
#[track_caller]
fn all_agree(cluster: &Cluster) -> Value {
    let report = cluster.check(&["--fail-on", "never"]).exits(0).json();
    let status = cluster.run(&["status", "-o", "json"]);
    let list = cluster.run(&["member", "list", "-o", "json"]);
    let servers = |members: &Value| -> Vec<Value> {
        let members = members.as_array().expect("members").iter();
        let mut servers: Vec<Value> =
            members.map(|m| json!([m["name"], m["id"], m["role"], m["voter"]])).collect();
        servers.sort_by_key(ToString::to_string);
        servers
    };
    let checked = &report["clusters"][0];
    let code = match checked["quorum"]["state"].as_str() {
        Some("lost") => 2,
        Some("unknown") => 3,
        _ => 0,
    };
    let (status, list) = (status.exits(code).json(), list.json());
    for (quorum, members) in [
        (&status["clusters"][0]["quorum"], &status["clusters"][0]["members"]),
        (&list["quorum"], &list["members"]),
    ] {
        assert_eq!(quorum, &checked["quorum"]);
        assert_eq!(servers(members), servers(&checked["members"]));
    }
    report
}

/// The only critical finding about the quorum.
#[track_caller]
fn loss(report: &Value) -> &Value {
    let lost: Vec<&Value> = findings(report, "fail").filter(|f| f["check"] == "quorum-lost").collect();
    assert_eq!(lost.len(), 1, "{report:#}");
    lost[0]
}

#[track_caller]
fn says(finding: &Value, words: &[&str]) {
    let text = format!("{} {}", finding["summary"], finding["remedy"]);
    for word in words {
        assert!(text.contains(word), "{word:?} is missing in {text}");
    }
}

/// Deletes what quorate remembers of the cluster.
fn forget(cluster: &Cluster) {
    for file in std::fs::read_dir(cluster.home.path("state/quorate")).expect("quorate's state").flatten() {
        if file.file_name().to_string_lossy().starts_with("last-run-") {
            std::fs::remove_file(file.path()).expect("is removed");
        }
    }
}

/// A cluster whose servers start again with empty disks, after `change` of their settings.
fn start_empty(cluster: &Cluster, started: &[&str], change: impl Fn(&str, &mut Value)) {
    cluster.lab("kill", &SERVERS);
    forget(cluster);
    for name in SERVERS {
        empty(cluster, name);
        configure(cluster, name, |settings| change(name, settings));
    }
    if !started.is_empty() {
        cluster.lab("start", started);
    }
}

/// Each cause of "never had a leader", and its remedy.
#[test]
fn servers_without_a_first_leader() {
    let cluster = consul(versions::consul(), 3, &[]);
    too_few(&cluster);
    another_key(&cluster);
    a_cloned_id(&cluster);
    different_expectations(&cluster);
    another_datacenter(&cluster);
    never_joined(&cluster);
    lost_disks(&cluster);
}

/// Looks until the servers that should see each other do.
#[track_caller]
fn until_cause(cluster: &Cluster, words: &[&str]) -> Value {
    let is_reported = |report: &Value| {
        findings(report, "fail").any(|f| {
            let summary = f["summary"].as_str().unwrap_or_default();
            f["check"] == "quorum-lost" && words.iter().all(|word| summary.contains(word))
        })
    };
    // On a busy machine, a look may miss what shows the cause.
    let report = loop {
        until(cluster, is_reported);
        let report = all_agree(cluster);
        if is_reported(&report) {
            break report;
        }
    };
    assert_eq!(quorum(&report)["state"], "lost", "{report:#}");
    // For some seconds after its start, a server has no metrics.
    let later = |f: &&Value| f["summary"].as_str().is_some_and(|summary| summary.contains("try again"));
    assert!(findings(&report, "unknown").filter(|f| !later(f)).count() < 8, "{report:#}");
    report
}

fn too_few(cluster: &Cluster) {
    start_empty(cluster, &["n1", "n2"], |_, _| {});
    let report =
        until_cause(cluster, &["2 servers answer and have never had a leader; they expect 3 and see 2"]);
    says(loss(&report), &["servers found: 2", "Start the missing servers"]);
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
}

fn another_key(cluster: &Cluster) {
    let keys = ["AAAAAAAAAAAAAAAAAAAAAA==", "AQEBAQEBAQEBAQEBAQEBAQ=="];
    start_empty(cluster, &SERVERS, |name, settings| {
        settings["encrypt"] = json!(keys[usize::from(name == "n3")]);
    });
    let report = until_cause(cluster, &["they expect 3 and see 2", "n3 cannot join", "another gossip key"]);
    assert_eq!(found(&report, "gossip-encryption"), ["critical"], "{report:#}");
    assert!(!report.to_string().contains(keys[0]), "the key is in it");
    says(loss(&report), &["Set `encrypt`", "serf/local.keyring"]);
    cluster.lab("kill", &["n3"]);
    configure(cluster, "n3", |settings| settings["encrypt"] = json!(keys[0]));
    std::fs::remove_file(dir(cluster, "n3").join("data/serf/local.keyring")).expect("is removed");
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
}

fn a_cloned_id(cluster: &Cluster) {
    start_empty(cluster, &[], |_, settings| {
        settings.as_object_mut().expect("an object").remove("encrypt");
    });
    for name in ["n1", "n3"] {
        let file = dir(cluster, name).join("data/node-id");
        std::fs::write(file, "11111111-2222-3333-4444-555555555555").expect("is written");
    }
    cluster.lab("start", &SERVERS);
    let report = until_cause(cluster, &["they expect 3 and see", "the same node id"]);
    assert_eq!(found(&report, "duplicate-identity"), ["critical"], "{report:#}");
    says(loss(&report), &["Rename its data directory"]);
    cluster.lab("kill", &["n3"]);
    empty(cluster, "n3");
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
}

fn different_expectations(cluster: &Cluster) {
    start_empty(cluster, &SERVERS, |name, settings| {
        settings["bootstrap_expect"] = json!(if name == "n3" { 5 } else { 3 });
    });
    let report = until_cause(cluster, &["they expect 3 or 5 and see 3", "different values"]);
    says(loss(&report), &["the same on every server"]);
    cluster.lab("kill", &["n3"]);
    configure(cluster, "n3", |settings| settings["bootstrap_expect"] = json!(3));
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
}

fn another_datacenter(cluster: &Cluster) {
    start_empty(cluster, &SERVERS, |name, settings| {
        settings["datacenter"] = json!(if name == "n3" { "dc2" } else { "dc1" });
    });
    let report = until_cause(cluster, &["they expect 3 and see 2", "n3 cannot join", "another datacenter"]);
    says(loss(&report), &["Set the same datacenter"]);
    cluster.lab("kill", &["n3"]);
    configure(cluster, "n3", |settings| settings["datacenter"] = json!("dc1"));
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
}

fn never_joined(cluster: &Cluster) {
    start_empty(cluster, &SERVERS, |_, settings| settings["retry_join"] = json!([]));
    let report =
        until_cause(cluster, &["3 servers answer", "they expect 3 and see 1", "retry_join is not set"]);
    says(loss(&report), &["consul join ADDRESS"]);
    let others = ["n2", "n3"].map(|name| gossip_address(cluster, name));
    type_consul(cluster, "n1", &["join", &others[0], &others[1]]);
    cluster.wait_for_quorum_state("healthy");
}

/// Where a cluster was seen before, empty servers are no new cluster.
fn lost_disks(cluster: &Cluster) {
    cluster.lab("kill", &SERVERS);
    SERVERS.iter().for_each(|name| empty(cluster, name));
    cluster.lab("start", &["n1", "n2"]);
    let report = until_cause(cluster, &["There was a cluster at", "its data is not here"]);
    let first = findings(&report, "fail").find(|f| f["check"] == "quorum-lost").expect("is there");
    says(first, &["Do not let them create a new cluster"]);
}

/// Every server was started with bootstrap_expect = 1. The procedure of the runbook is typed: nothing of the kept server is lost,
/// and of the others no key.
#[test]
fn every_server_leads_its_own_cluster() {
    let cluster = consul(versions::consul(), 3, &[]);
    start_empty(&cluster, &SERVERS, |_, settings| settings["bootstrap_expect"] = json!(1));
    // A server that has just started is not yet known to lead its own.
    let names_all = |f: &Value| f["summary"].as_str().is_some_and(|summary| summary.contains("n1, n2, n3"));
    let report = until(&cluster, |report| {
        let members = report["clusters"][0]["members"].as_array().expect("members");
        found(report, "split-brain") == ["critical"]
            && findings(report, "fail").any(names_all)
            && members.iter().all(|m| m["role"] == "unlisted")
    });
    let split = findings(&report, "fail").find(|f| f["check"] == "split-brain").expect("is there");
    says(split, &["n1, n2, n3 do not form one cluster", "bootstrap_expect = 1", "step 5"]);
    let report = all_agree(&cluster);
    assert_eq!(quorum(&report)["state"], "unknown", "none of them counts more: {report:#}");
    let members = report["clusters"][0]["members"].as_array().expect("members");
    assert!(members.len() == 3 && members.iter().all(|m| m["role"] == "unlisted"), "{report:#}");

    for name in SERVERS {
        type_consul(&cluster, name, &["kv", "put", "everywhere", name]);
        type_consul(&cluster, name, &["kv", "put", &format!("only-{name}"), name]);
    }
    let exported = SERVERS.map(|name| {
        let text = type_consul(&cluster, name, &["kv", "export"]);
        cluster.home.file(&format!("{name}.json"), &text).display().to_string()
    });
    // Both before one of them joins: a leader adds every new server that it sees to its own cluster.
    cluster.lab("kill", &["n2", "n3"]);
    for name in ["n2", "n3"] {
        empty(&cluster, name);
        configure(&cluster, name, |settings| {
            settings.as_object_mut().expect("an object").remove("bootstrap_expect");
        });
        cluster.lab("start", &[name]);
        until(&cluster, |report| {
            let members = report["clusters"][0]["members"].as_array().expect("members");
            members.iter().any(|m| m["name"] == name && m["voter"] == true)
        });
    }
    // The kept server's own keys last: its values win.
    for file in exported.iter().rev() {
        type_consul(&cluster, "n1", &["kv", "import", &format!("@{file}")]);
    }
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(type_consul(&cluster, "n2", &["kv", "get", "everywhere"]).trim(), "n1");
    for name in SERVERS {
        assert_eq!(type_consul(&cluster, "n3", &["kv", "get", &format!("only-{name}")]).trim(), name);
    }
    assert_eq!(found(&all_agree(&cluster), "split-brain"), [""; 0]);
}

/// All servers got new addresses, or one of them another key: they keep their votes, and are joined, not removed.
#[test]
fn servers_that_lost_sight_of_each_other() {
    let cluster = consul(versions::consul(), 3, &[]);
    type_consul(&cluster, "n1", &["kv", "put", "kept", "yes"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &SERVERS);
    for name in SERVERS {
        configure(&cluster, name, |settings| {
            settings["ports"]["server"] = json!(free_address().port());
            settings["ports"]["serf_lan"] = json!(free_address().port());
        });
    }
    cluster.lab("start", &SERVERS);
    let report = until_cause(&cluster, &["3 of 3 voters answer", "retry_join has other addresses"]);
    says(loss(&report), &["consul join ADDRESS", "No data is lost"]);
    assert!(!report.to_string().contains("remove-peer"), "{report:#}");
    // All addresses have changed, so a recovery is a way out too.
    cluster.run(&["recover", "plan"]).exits(0).prints(&["LOSS: none", "n1 moves from", "n3 moves from"]);
    let others = ["n2", "n3"].map(|name| gossip_address(&cluster, name));
    type_consul(&cluster, "n1", &["join", &others[0], &others[1]]);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(type_consul(&cluster, "n2", &["kv", "get", "kept"]).trim(), "yes");
}

/// The query for the gossip keys crashed 3 of 732 servers that started while `check` ran.
#[test]
fn the_gossip_keys_are_not_asked_for_while_a_server_may_start() {
    let cluster = consul(versions::consul(), 3, &["--server-arg=-encrypt=AAAAAAAAAAAAAAAAAAAAAA=="]);
    let count_queries = || {
        let log = std::fs::read_to_string(cluster.lab["members"][0]["log"].as_str().expect("a path"));
        log.expect("readable").matches("Received list-keys query").count()
    };
    cluster.lab("kill", &["n3"]);
    let report = cluster.wait_for_quorum_state("at-risk").json();
    cluster.run(&["status"]);
    assert_eq!(count_queries(), 0);
    let gap = findings(&report, "unknown").find(|f| f["check"] == "gossip-encryption").expect("a gap");
    assert!(gap.to_string().contains("can crash a server"), "{gap:#}");

    cluster.lab("start", &["n3"]);
    // The HTTP addresses of the others are not known: their RPC ports show that they run.
    let target = cluster.endpoints()[0].replace("http://", "consul://");
    wait("the keys are asked for", || {
        cluster.home.run(&["check", &target]);
        count_queries() > 0
    });
}
