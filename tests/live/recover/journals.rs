//! Damaged journals: they block only the cluster that they may concern, and what to do is said.

use super::helpers::stuck;
use crate::cluster::Cluster;
use crate::versions;
use std::path::PathBuf;

/// A run whose journal cannot be read, with a plan file that has this text.
fn damaged_run(cluster: &Cluster, run: &str, plan: Option<&str>) -> PathBuf {
    let dir = cluster.home.path("state/quorate/recover").join(run);
    std::fs::create_dir_all(&dir).expect("a directory");
    std::fs::write(dir.join("journal.jsonl"), "{\"seq\": 1, garbage\n").expect("written");
    if let Some(plan) = plan {
        std::fs::write(dir.join("plan.json"), plan).expect("written");
    }
    dir
}

#[test]
fn a_damaged_journal_blocks_only_the_cluster_that_it_may_concern() {
    let cluster = stuck(versions::etcd(), &[]);
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).stdout;
    let old = cluster.wait_for_quorum_state("lost").json()["clusters"][0]["cluster_id"]
        .as_str()
        .expect("an id")
        .to_owned();
    let other =
        plan.replace(&old, "abcdef0123456789").replace("\"cluster\": \"etcd\"", "\"cluster\": \"other\"");
    assert!(other.contains("\"other\""), "{other}");

    // Of another cluster: nothing is blocked.
    damaged_run(&cluster, "20200101t000000z-aaaa", Some(&other));
    cluster.run(&["recover", "plan"]).exits(0);
    cluster.run(&["recover", "run", "--dry-run"]).exits(0);
    let status = cluster.run(&["recover", "status"]).exits(0);
    assert!(status.stdout.contains("20200101t000000z-aaaa"), "{}", status.stdout);
    assert!(status.stdout.contains("damaged"), "{}", status.stdout);

    // Of this one, or of an unknown one: looking goes on with a warning, changing does not.
    let here = damaged_run(&cluster, "20200101t000000z-bbbb", Some(&plan));
    let unknown = damaged_run(&cluster, "20200101t000000z-cccc", None);
    for (dir, run) in [(here, "20200101t000000z-bbbb"), (unknown, "20200101t000000z-cccc")] {
        let journal = dir.join("journal.jsonl").display().to_string();
        let command = format!("mv {journal} {journal}.damaged");
        cluster.run(&["recover", "plan"]).exits(0).says(&["warning", run]);
        cluster.run(&["recover", "run", "--dry-run"]).exits(0).says(&["warning", run]);
        cluster.run(&["recover", "run", "--yes"]).exits(4).says(&[run, "line 1", &command]);
        let moved = std::process::Command::new("sh").args(["-c", &command]).status().expect("sh runs");
        assert!(moved.success());
    }
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}
