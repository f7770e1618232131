//! `quorate elect run`: one candidate runs the job, and another takes over.

use super::read_lines;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use serde_json::Value;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

fn candidate(cluster: &Cluster, options: &[&str], script: &str) -> Child {
    let mut quorate = cluster.home.quorate();
    quorate
        .args(["elect", "run", "--config", cluster.config(), "--ttl", "5s", "--grace", "1s"])
        .args(options);
    quorate.args(["job", "--", "sh", "-c", script]).stderr(Stdio::null());
    quorate.spawn().expect("quorate starts")
}

fn show(cluster: &Cluster) -> Value {
    cluster.run(&["elect", "show", "job", "-o", "json"]).exits(0).json()
}

/// The position of the candidate that leads, by the process id in its name.
fn find_leader(cluster: &Cluster, candidates: &[Child]) -> Option<usize> {
    let shown = show(cluster);
    let pid: u32 = shown["leader"]["client"].as_str()?.split(':').nth(1)?.parse().ok()?;
    candidates.iter().position(|candidate| candidate.id() == pid)
}

fn kill(process: &Child, signal: &str) {
    let sent = Command::new("kill").args(["-s", signal, &process.id().to_string()]).status();
    assert!(sent.expect("kill runs").success());
}

#[test]
fn another_candidate_takes_over_with_a_larger_token() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let script = "trap 'exit 0' TERM; echo $FENCE_TOKEN >> terms; while :; do sleep 0.05; done";
    let mut candidates: Vec<Child> = (0..3).map(|_| candidate(&cluster, &[], script)).collect();
    let terms = || read_lines(&cluster.home.path("terms"));
    for (signal, code) in [("KILL", None), ("TERM", Some(0))] {
        let before = terms().len();
        wait("a candidate leads", || terms().len() > before || find_leader(&cluster, &candidates).is_some());
        wait("its job runs", || !terms().is_empty());
        let leader = candidates.remove(find_leader(&cluster, &candidates).expect("a leader"));
        let begun = terms().len();
        kill(&leader, signal);
        assert_eq!(leader.wait_with_output().expect("it ends").status.code(), code);
        wait("the next one runs the job", || terms().len() == begun + 1);
    }
    // Without a quorum no candidate leads; then the same candidate does again.
    cluster.lab("kill", &["n1", "n2"]);
    std::thread::sleep(Duration::from_secs(6));
    cluster.lab("start", &["n1", "n2"]);
    wait("it leads again", || terms().len() == 4);
    let tokens: Vec<u64> = terms().iter().map(|token| token.parse().expect("a number")).collect();
    assert!(tokens.is_sorted_by(|a, b| a < b), "{tokens:?}");
    let last = candidates.pop().expect("the last one");
    kill(&last, "TERM");
    assert_eq!(last.wait_with_output().expect("it ends").status.code(), Some(0));
}

#[test]
fn a_periodic_job_runs_once_in_each_period() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let script = "trap '' USR1; date +%s%N >> runs; exit 3";
    let mut candidates: Vec<Child> =
        (0..2).map(|_| candidate(&cluster, &["--every", "2s"], script)).collect();
    let runs = || read_lines(&cluster.home.path("runs"));
    wait("it runs", || !runs().is_empty() && show(&cluster)["waiting"] == 1);
    wait("the run has ended", || show(&cluster)["last_run"]["exit_code"] == 3);
    // It is meant for the job, and ends neither the leader nor the other candidate.
    candidates.iter().for_each(|candidate| kill(candidate, "USR1"));
    wait("it runs again", || runs().len() >= 2);
    assert!(candidates.iter_mut().all(|candidate| candidate.try_wait().expect("a status").is_none()));
    let first = candidates.remove(find_leader(&cluster, &candidates).expect("a leader"));
    kill(&first, "TERM");
    assert_eq!(first.wait_with_output().expect("it ends").status.code(), Some(143));
    let before = runs().len();
    // The next run replaces the record at any time.
    let mut last = Value::Null;
    wait("the other one goes on", || {
        let has_run = runs().len() >= before + 2;
        last = show(&cluster)["last_run"].take();
        has_run && last["exit_code"] == 3
    });
    assert_eq!((&last["exit_code"], last["epoch"].as_u64()), (&3.into(), Some(0)), "{last}");
    let other = candidates.pop().expect("the other one");
    assert!(last["leader"].as_str().expect("a name").contains(&other.id().to_string()), "{last}");
    kill(&other, "TERM");
    assert!(other.wait_with_output().expect("it ends").status.code().is_some());
    let times: Vec<u64> = runs().iter().map(|time| time.parse().expect("nanoseconds")).collect();
    assert!(times.is_sorted_by(|a, b| b - a > 1_000_000_000), "{times:?}");
}
