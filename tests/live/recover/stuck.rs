//! Two of three killed for good while a writer runs: what is refused, what is recovered, what is put back.

use super::interrupt::runs_until;
use super::oracle::{cluster_id, data_dir, files, runtime, take_disks};
use crate::cluster::Cluster;
use crate::common::PATIENCE;
use crate::versions;
use quorate::transport::Deadline;
use std::time::Duration;

/// Writes until the cluster is stuck; how many writes were acknowledged. `fault` happens after some.
pub(super) fn write_until_stuck(cluster: &Cluster, fault: impl FnOnce()) -> usize {
    let first = cluster.endpoints()[0].to_owned();
    let runtime = runtime();
    let mut client = runtime.block_on(etcd_client::Client::connect([first], None)).expect("connects");
    let (mut acknowledged, mut fault) = (0, Some(fault));
    let deadline = Deadline::after(PATIENCE);
    loop {
        let put = client.put(format!("w{acknowledged}"), "v", None);
        let answer = runtime.block_on(async { tokio::time::timeout(Duration::from_secs(2), put).await });
        match answer {
            Ok(Ok(_)) => acknowledged += 1,
            // Before the fault, it was only slow.
            _ if fault.is_some() => assert!(!deadline.remaining().is_zero(), "{answer:?}"),
            _ => return acknowledged,
        }
        if acknowledged == 100
            && let Some(fault) = fault.take()
        {
            fault();
        }
    }
}

/// Kills n2 and n3 and takes their disks away.
pub(super) fn lose_two(cluster: &Cluster) {
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(cluster, &[1, 2]);
}

/// How many of the writer's keys a member has.
pub(super) fn written(endpoint: &str) -> usize {
    let runtime = runtime();
    let endpoint = endpoint.to_owned();
    runtime.block_on(async {
        let mut client = etcd_client::Client::connect([endpoint], None).await.expect("connects");
        let options = etcd_client::GetOptions::new().with_prefix().with_count_only();
        client.get("w", Some(options)).await.expect("answers").count() as usize
    })
}

fn two_of_three_lost_for_good_are_recovered(version: &str) {
    let cluster = Cluster::etcd(version, 3);
    let acknowledged = write_until_stuck(&cluster, || lose_two(&cluster));
    let old = cluster_id(&cluster.wait_for_quorum_state("lost").json());
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    assert_eq!(plan["schema"], quorate::plan::PLAN_SCHEMA);
    assert_eq!(plan["loss"]["kind"], "at-risk");
    cluster.run(&["recover", "run", "--dry-run"]).exits(0);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_ne!(cluster_id(&report), old, "{version}: the new cluster has an id of its own");
    assert_eq!(report["clusters"][0]["quorum"]["voters"], 3);
    for endpoint in cluster.endpoints() {
        // The write that the fault interrupted may have been done without being acknowledged.
        let found = written(endpoint);
        assert!((acknowledged..=acknowledged + 1).contains(&found), "{version}: {found} of {acknowledged}");
    }
    let kept = std::fs::read_dir(data_dir(&cluster, 0).parent().expect("a parent")).expect("readable");
    let aside = kept
        .flatten()
        .filter(|entry| {
            let name = entry.file_name().to_string_lossy().into_owned();
            entry.path().is_dir()
                && name.contains(".quorate-")
                && !name.contains(".replay")
                && !name.ends_with(".journal")
        })
        .count();
    assert_eq!(aside, 1, "{version}: the old data is kept");
}

for_each_etcd!(two_of_three_lost_for_good_are_recovered);

#[test]
fn a_cluster_that_can_be_saved_otherwise_is_refused_and_nothing_is_changed() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["recover", "run", "--yes"]).exits(4).says(&["has a quorum", "member replace"]);
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    let before: Vec<_> = [1, 2].map(|member| files(&data_dir(&cluster, member))).into();
    cluster
        .run(&["recover", "run", "--yes"])
        .exits(4)
        .says(&["data is intact", "first: then the cluster may have a quorum"]);
    let after: Vec<_> = [1, 2].map(|member| files(&data_dir(&cluster, member))).into();
    assert!(before == after, "nothing is changed on disk");
    cluster
        .run(&["recover", "run", "--assume-dead", "n2", "--assume-dead", "n3"])
        .exits(4)
        .says(&["no terminal to confirm on"]);
    let runs = cluster.run(&["recover", "status", "-o", "json"]).json();
    assert_eq!(runs["runs"], serde_json::json!([]), "no run was begun");
}

fn a_run_that_is_killed(back: bool) {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let acknowledged = write_until_stuck(&cluster, || lose_two(&cluster));
    let old = cluster_id(&cluster.wait_for_quorum_state("lost").json());
    runs_until(&cluster, "start-n1: done", &[]);
    cluster.run(&["recover", "run", "--yes"]).exits(4).says(&["is not finished", "recover resume"]);
    if back {
        cluster.run(&["recover", "rollback", "--yes"]).exits(0);
        // A member that starts without a quorum serves no client: its directory says whose it is.
        let dir = data_dir(&cluster, 0).display().to_string();
        let found = cluster.home.run(&["inspect", &dir, "-o", "json"]).stdout;
        assert!(found.contains(&old), "the old data is in place: {found}");
        cluster.home.run(&["lab", "status", "--member", "n1"]).exits(0);
        return;
    }
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    let found = written(cluster.endpoints()[2]);
    assert!((acknowledged..=acknowledged + 1).contains(&found));
}

cases!(a_run_that_is_killed { resumed(false), rolled_back(true) });
