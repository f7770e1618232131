//! Facts that were saved from real clusters. `render.rs` has those of etcd, and `vault/` the answers and files of Vault.

use crate::common::Home;
use crate::common::replay::Replay;
use crate::common::report::{found, loud, quorum};
use std::path::Path;

/// Recorded on real servers of 1.14.11: three healthy ones, and one that was left of three.
#[test]
fn consul_is_judged_as_the_servers_were() {
    let home = Home::new();
    let judged = |name: &str, code| {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/facts").join(name);
        home.run(&["check", "--facts", &file.display().to_string(), "-o", "json"]).exits(code).json()
    };
    let healthy = judged("consul-healthy.json", 0);
    assert_eq!(
        (quorum(&healthy)["state"].as_str(), loud(&healthy)),
        (Some("healthy"), vec!["version-unsupported", "version-known-bug"])
    );
    let lost = judged("consul-lost.json", 2);
    assert_eq!(found(&lost, "quorum-lost"), ["critical"]);
    assert_eq!(quorum(&lost)["voters"], 3);
}

fn find_consul_recording(name: &str) -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/answers/recorded/consul-2.1").join(name)
}

#[test]
fn the_answers_of_consul_2_give_its_quorum_and_its_metrics() {
    for (recording, state) in [("healthy", "healthy"), ("one-dead", "at-risk"), ("lost", "lost")] {
        let replay = Replay::start(&find_consul_recording(&format!("{recording}.jsonl.gz")));
        let target = format!("consul://{}", replay.hosts.join(","));
        let report = Home::new().run(&["check", &target, "--timeout=8s", "-o", "json"]).json();
        assert_eq!(quorum(&report)["state"], state, "{report:#}");
        assert_eq!(quorum(&report)["voters"], 3, "{report:#}");
        let findings = report["clusters"][0]["findings"].as_array().expect("findings");
        // A recording has no disk.
        let unread_log = "cannot determine: whether its log is undamaged (--deep compares its keys with those of the \
                          others): its disk cannot be seen from here";
        let is_judged =
            |finding: &serde_json::Value| finding["status"] != "unknown" || finding["summary"] == unread_log;
        for check in ["wal-fsync", "commit-latency", "log-store", "version-known-bug"]
            .iter()
            .filter(|_| state == "healthy")
        {
            let mut own = findings.iter().filter(|finding| finding["check"] == *check).peekable();
            assert!(own.peek().is_some() && own.all(is_judged), "{check}: {report:#}");
        }
    }
}

#[test]
fn the_files_of_consul_2_are_read() {
    let home = Home::new();
    let snapshot = find_consul_recording("consul.snap").display().to_string();
    home.run(&["snapshot", "inspect", &snapshot]).exits(0).shows(&["SOUND"]);
    home.run(&["snapshot", "get", &snapshot, "--prefix", "app/"]).exits(0).shows(&["app/7"]);
    let archive = std::fs::File::open(find_consul_recording("data.tar.gz")).expect("the recorded directory");
    tar::Archive::new(flate2::read::GzDecoder::new(archive)).unpack(home.path("")).expect("unpacked");
    home.run(&["inspect", "data"]).exits(0).shows(&["SOUND"]);
    home.run(&["inspect", "data", "--log", "--prefix", "app/7"]).exits(0).shows(&["app/7"]);
}

/// Recorded from a 3.9.5 ensemble: whole, and after two of three were killed.
#[test]
fn zookeeper_is_judged_as_the_servers_were() {
    for (recording, state, code) in [("zookeeper-healthy", "healthy", 0), ("zookeeper-lost", "lost", 2)] {
        let facts = format!("{}/tests/facts/{recording}.json", env!("CARGO_MANIFEST_DIR"));
        let report = Home::new().run(&["check", "--facts", &facts, "-o", "json"]).exits(code).json();
        assert_eq!(quorum(&report)["state"], state, "{report:#}");
        let restart = Home::new().run(&["check", "--facts", &facts, "--before-restart", "n3"]);
        assert_eq!(restart.code == 4, state == "lost", "{}", restart.stdout);
    }
}
