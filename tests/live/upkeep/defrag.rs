use super::*;
use crate::common::wait;
use crate::recover::helpers::Running;
use std::io::{Read, Write};
use std::net::TcpStream;

/// With it, no member starts an election because the machine is busy.
const PATIENT: [&str; 2] = ["--server-arg=--election-timeout=4000", "--server-arg=--heartbeat-interval=100"];

fn fragmented(version: &str) -> Cluster {
    let cluster = Cluster::etcd_with(version, 3, &PATIENT);
    fragment(&cluster);
    cluster
}

fn assert_shrunk(cluster: &Cluster) {
    let sizes: Vec<i64> = read_statuses(cluster).iter().map(|status| status.db_size()).collect();
    assert!(sizes.iter().all(|size| *size < 4 << 20), "{sizes:?}");
}

fn files_shrink_with_one_handover(version: &str) {
    let cluster = fragmented(version);
    let clients = start_clients(&cluster);
    let mut defrag = vec!["defrag", "-o", "json"];
    if version == "3.4.23" {
        cluster.run(&defrag).exits(4).says(&["known faults", "3.4.38", "--skip version-known-bug"]);
        defrag.push("--skip=version-known-bug");
    }
    let before = read_statuses(&cluster);
    let leader = cluster.with_role("leader").remove(0);
    let planned = cluster.run(&[&defrag[..], &["--dry-run"]].concat()).exits(0).json();
    assert_eq!((list_planned(&planned).len(), list_planned(&planned)[2]), (3, leader.as_str()));
    cluster.run(&defrag).exits(4).says(&["no terminal"]);
    assert!(read_statuses(&cluster).iter().all(|status| status.db_size() > 8 << 20));
    assert!(list_run_states(&cluster).is_empty());

    defrag.push("--yes");
    let report = cluster.run(&defrag).exits(0).says(&[&format!("{leader} hands the leadership")]).json();
    assert_eq!((&report["schema"], &report["state"]), (&"quorate.defrag/v1".into(), &"finished".into()));
    assert_shrunk(&cluster);
    assert_eq!(read_statuses(&cluster)[0].raft_term(), before[0].raft_term() + 1, "one election");
    let revision = before[0].header().expect("a header").revision();
    let history = etcd_client::GetOptions::new().with_revision(revision);
    block_on(async {
        cluster.client().await.get("/small0", Some(history)).await.expect("the history is kept")
    });
    assert_eq!(cluster.run(&defrag).exits(0).json()["state"], "nothing to do");
    clients.verify();
}
for_each_etcd!(files_shrink_with_one_handover);

#[test]
fn history_is_dropped_only_on_request() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    fill(&cluster, "/same", 32, 1);
    // The history is 97% of the data. Each commit copies the last leaf, which can leave a quarter of the file free.
    let kept = cluster.run(&["defrag", "--min-free=70", "--yes"]).exits(0);
    assert!(kept.stdout.contains("Nothing to do"), "{}", kept.stdout);
    cluster.run(&["defrag", "-o", "script"]).exits(4).says(&["only a recovery"]);
    cluster.run(&["defrag", "--min-free", "101"]).exits(64);
    let done = cluster.home.run(&["defrag", &cluster.target(), "--compact", "--yes"]).exits(0);
    assert!(done.stdout.contains("only voter"), "{}", done.stdout);
    assert_shrunk(&cluster);
}

/// A request of etcd's HTTP gateway whose answer is not read.
fn post(endpoint: &str, path: &str) -> TcpStream {
    let mut stream = TcpStream::connect(endpoint.trim_start_matches("http://")).expect("connects");
    write!(stream, "POST /v3/maintenance/{path} HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{{}}")
        .expect("sent");
    stream
}

fn stall_snapshot(endpoint: &str) -> TcpStream {
    let mut stream = post(endpoint, "snapshot");
    stream.read_exact(&mut [0]).expect("it begins");
    stream
}

#[test]
fn a_snapshot_and_another_defragmentation_are_waited_for() {
    let cluster = fragmented(versions::etcd());
    // More than the sockets of a stalled stream hold.
    fill(&cluster, "/live/", 128, 128);
    let busy = cluster.with_role("follower").remove(0);
    let defrag = ["defrag", "--min-free=0"];
    kill_at(&cluster, &defrag, "01-defrag");
    cluster.wait_for_quorum_state("healthy");
    let snapshot = stall_snapshot(&cluster.endpoint_of(&busy));
    cluster
        .run(&[&defrag[..], &["--yes"]].concat())
        .exits(4)
        .says(&[&format!("{busy} is sending or receiving a snapshot")]);

    // The client of this one goes away, as after its timeout.
    let client = post(&cluster.endpoint_of(&busy), "defragment");
    let check = || cluster.run(&["check", "--only", "quorum-margin", "--timeout", "3s"]).stdout;
    wait("it is named", || check().contains(&format!("{busy} (defragmenting)")));
    drop(client);
    assert!(check().contains("Do not restart"));
    cluster.run(&["member", "replace", &busy, "--yes"]).exits(4).says(&["defragment"]);
    cluster.run(&defrag).exits(4).says(&["is being defragmented"]);
    let mut resumed = Running::start(&cluster, &["recover", "resume", "--yes", "--config", cluster.config()]);
    resumed.says(&format!("waiting: {busy} is being defragmented"));
    assert!(!resumed.text().contains("Defragment "), "{}", resumed.text());
    drop(snapshot);
    let (code, said) = resumed.ends();
    assert_eq!(code, 0, "{said}");
}

#[test]
fn a_kill_in_each_step_is_resumed() {
    let cluster = fragmented(versions::etcd());
    let clients = start_clients(&cluster);
    let planned = cluster.run(&["defrag", "--compact", "--dry-run", "-o", "json"]).exits(0).json();
    kill_in_each_step(&cluster, &["defrag", "--compact"], &planned["steps"]);
    assert_shrunk(&cluster);
    clients.verify();
}

#[test]
fn a_lost_member_stops_the_run_and_a_new_run_takes_its_place() {
    let cluster = fragmented(versions::etcd());
    let clients = start_clients(&cluster);
    let planned = cluster.run(&["defrag", "--dry-run", "-o", "json"]).exits(0).json();
    let [first, _, last] = list_planned(&planned)[..] else { unreachable!("{planned}") };
    kill_at(&cluster, &["defrag"], &format!("01-defrag-{first}: done"));
    cluster.lab("kill", &[first]);
    let lost = format!("{first} does not answer");
    let leader_size = || {
        block_on(async {
            Client::connect([cluster.endpoint_of(last)], None)
                .await
                .expect("connects")
                .status()
                .await
                .expect("answers")
                .db_size()
        })
    };
    cluster.run(&["recover", "resume", "--yes", "--timeout=1s"]).exits(75).says(&[&lost, "recover resume"]);
    cluster.run(&["defrag", "--yes"]).exits(4).says(&[&lost]);
    assert!(leader_size() > 8 << 20);
    cluster.lab("start", &[first]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["defrag", "--yes"]).exits(0);
    assert_shrunk(&cluster);
    assert_eq!(list_run_states(&cluster), ["abandoned", "finished"]);
    assert_eq!(
        cluster.run(&["recover", "status", "-o", "json"]).exits(0).json()["runs"],
        serde_json::json!([])
    );
    clients.verify();
}

#[test]
fn a_large_only_voter_is_neither_defragmented_nor_restarted_by_default() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    fill(&cluster, "/live/", 420, 420);
    let defrag = ["defrag", "--min-free=0", "--skip=version-known-bug", "--yes"];
    cluster.run(&defrag).exits(4).says(&["hazard client-outage"]);
    cluster.run(&[&defrag[..], &["--accept=client-outage"]].concat()).exits(0);
    cluster.run(&["restart", "--yes"]).exits(4).says(&["this is the only voter"]);
}
