use super::*;

const QUOTA: &str = "--server-arg=--quota-backend-bytes=16777216";

/// `keys`: among so many the writes are spread.
fn full_cluster(version: &str, nodes: usize, keys: usize) -> Cluster {
    let cluster = Cluster::etcd_with(version, nodes, &[QUOTA]);
    fill(&cluster, "/registry/pods/", 4, 4);
    assert!(fill(&cluster, "/registry/events/", 400, keys), "the quota is reached");
    crate::common::wait("the alarm", || {
        read_statuses(&cluster).iter().all(|status| !status.errors().is_empty())
    });
    cluster
}

fn assert_rescued(cluster: &Cluster) {
    assert!(!fill(cluster, "/after/", 8, 8), "writes succeed");
    assert!(read_statuses(cluster).iter().all(|status| status.errors().is_empty()));
    let kept =
        block_on(async { cluster.client().await.get("/registry/pods/3", None).await.expect("answers") });
    assert_eq!(kept.kvs()[0].value().len(), 256 << 10);
}

fn one_command_leads_to_a_working_write(version: &str) {
    let cluster = full_cluster(version, 3, 2);
    let finding = cluster.run(&["check", "--only", "alarms"]).exits(2).stdout;
    assert!(finding.contains("quorate defrag"), "{finding}");
    let defrag = ["defrag", "--skip=version-known-bug"];
    cluster.run(&[&defrag[..], &["--dry-run"]].concat()).exits(0);
    assert!(fill(&cluster, "/after/", 1, 1), "a dry run changes nothing");
    let report = cluster.run(&[&defrag[..], &["--yes", "-o", "json"]].concat()).exits(0).json();
    assert_rescued(&cluster);
    let snapshot = cluster
        .home
        .path("state/quorate/recover")
        .join(report["run"].as_str().expect("a run"))
        .join("before-compaction.db");
    cluster.home.run(&["snapshot", "verify", snapshot.to_str().expect("a path")]).exits(0);
}
for_each_etcd!(one_command_leads_to_a_working_write);

#[test]
fn live_data_that_does_not_fit_is_named_and_can_be_deleted() {
    let cluster = full_cluster(versions::etcd(), 1, 400);
    // A full file also has free pages: the first rescues make room for more keys.
    let mut rounds = (0..20).map(|round| {
        fill(&cluster, &format!("/registry/events/{round}-"), 400, 400);
        (list_run_states(&cluster), cluster.run(&["defrag", "--yes"]))
    });
    let (runs, refused) = rounds.find(|(_, ran)| ran.code != 0).expect("a refusal");
    refused.exits(4).says(&[
        "live data alone",
        "prefixes: /registry/events/ (",
        "/registry/pods/ (1.0 MiB in 4 keys)",
    ]);
    assert_eq!(list_run_states(&cluster), runs);
    block_on(async {
        let mut client = cluster.client().await;
        client.delete("/registry/events/", Some(DeleteOptions::new().with_prefix())).await.expect("deleted");
    });
    cluster.run(&["defrag", "--yes"]).exits(0);
    assert_rescued(&cluster);
}

#[test]
fn a_rescue_is_resumed_after_a_kill_in_each_step() {
    let cluster = full_cluster(versions::etcd(), 3, 2);
    let planned = cluster.run(&["defrag", "--dry-run", "-o", "json"]).exits(0).json();
    kill_in_each_step(&cluster, &["defrag"], &planned["steps"]);
    assert_rescued(&cluster);
}

#[test]
fn a_member_that_is_lost_during_a_rescue_does_not_keep_writes_out() {
    let cluster = full_cluster(versions::etcd(), 3, 2);
    kill_at(&cluster, &["defrag"], "02-compact: done");
    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    cluster.run(&["recover", "resume", "--yes", "--timeout=1s"]).exits(75).says(&["n3 does not answer"]);
    assert!(cluster.run(&["defrag", "--yes"]).exits(0).stdout.contains("run this again"));
    assert!(!fill(&cluster, "/after/", 4, 4), "writes succeed");
}
