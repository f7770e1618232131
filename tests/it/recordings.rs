//! Facts that were saved from real clusters. `render.rs` has those of etcd, and `vault/` the answers and files of Vault.

use crate::common::Home;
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
