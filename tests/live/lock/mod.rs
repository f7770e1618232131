//! `quorate lock` on real clusters of all three systems.

mod commands;
mod ctrl_c;
mod elections;
mod faults;
mod fencing;
mod gateways;
mod interleavings;
mod kubernetes;
mod leader_change;
mod long_runs;
mod mock_servers;
mod other_clients;
mod other_data;
mod runbook_examples;
mod wrong_settings;

use crate::cluster::Cluster;
use crate::common::{CommandResult, PATIENCE, wait};
use crate::versions;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use quorate::facts::BackendKind;
use quorate::lock::{LockRequest, LockService, open_locks};
use quorate::target::Target;
use quorate::transport::Deadline;
use quorate::transport::http::HttpClient;
use quorate::transport::tls::{TlsMaterial, install_provider};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

/// `lock exec` with the config file of the cluster: its options and the lock, then the command.
fn lock_exec(cluster: &Cluster, lock: &[&str], command: &[&str]) -> Command {
    let mut quorate = cluster.home.quorate();
    quorate.args(["lock", "exec", "--config", cluster.config()]).args(lock).arg("--").args(command);
    quorate.stderr(Stdio::piped());
    quorate
}

/// Locks as our own code sees them, without a process for each client.
fn open_first_member(cluster: &Cluster, backend: BackendKind) -> Box<dyn LockService> {
    install_provider();
    let target = Target::new("lab".into(), backend, vec![cluster.endpoints()[0].to_owned()]);
    open_locks(&target).expect("a plain target")
}

fn read_lines(path: &Path) -> Vec<String> {
    std::fs::read_to_string(path).unwrap_or_default().lines().map(str::to_owned).collect()
}

/// Each client reads a number, waits and writes the next one: without a lock, some would be lost. `target` is empty for the cluster
/// of the config file.
fn exclude_each_other(cluster: &Cluster, target: &[&str]) {
    const CLIENTS: usize = 6;
    let lock = [target, &["count"]].concat();
    cluster.home.file("count", "0\n");
    let script =
        "read n < count; sleep 0.05; echo $((n + 1)) > count; echo $FENCE_TOKEN $FENCE_EPOCH >> tokens";
    let clients: Vec<_> = (0..CLIENTS)
        .map(|_| lock_exec(cluster, &lock, &["sh", "-c", script]).spawn().expect("quorate starts"))
        .collect();
    for client in clients {
        let output = client.wait_with_output().expect("it ends");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }
    assert_eq!(read_lines(&cluster.home.path("count")), [CLIENTS.to_string()]);
    let lines = read_lines(&cluster.home.path("tokens"));
    let (_, epoch) = lines[0].split_once(' ').expect("two words");
    let tokens: Vec<u64> = lines
        .iter()
        .map(|line| line.strip_suffix(&format!(" {epoch}")).expect("one epoch").parse().expect("a number"))
        .collect();
    assert!(tokens.len() == CLIENTS && tokens.is_sorted_by(|a, b| a < b), "{tokens:?}");
    // Nothing of the clients is left.
    let shown = cluster.run(&[&["lock", "show", "-o", "json"], &*lock].concat()).exits(0).json();
    assert!(shown["locks"][0]["holder"].is_null(), "{shown}");
    elect_once(cluster, target);
}

/// The record of the run is written under the lock, and is there after it.
fn elect_once(cluster: &Cluster, target: &[&str]) {
    let mut quorate = cluster.home.quorate();
    quorate.args(["elect", "run", "--config", cluster.config()]).args(target);
    let output = quorate.args(["job", "--", "sh", "-c", "exit 4"]).output().expect("quorate runs");
    CommandResult::new("elect run".into(), &output).exits(4).says(&["elected"]);
    let show = [&["elect", "show", "-o", "json"][..], target, &["job"]].concat();
    let shown = cluster.run(&show).exits(0).json();
    assert!(shown["leader"].is_null() && shown["last_run"]["exit_code"] == 4, "{shown}");
}

#[test]
fn clients_of_etcd_exclude_each_other() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    exclude_each_other(&cluster, &[]);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(hold_after_compaction(&cluster));
    runtime.block_on(keep_waiting_when_another_gives_up(&cluster, BackendKind::Etcd));
    runtime.block_on(wake_one_of_many(&cluster, BackendKind::Etcd));
}

/// The revision at which the lock was taken is compacted before the holder watches its key: it must not read it again and again.
async fn hold_after_compaction(cluster: &Cluster) {
    let locks = open_first_member(cluster, BackendKind::Etcd);
    let ttl = Duration::from_secs(60);
    let request = LockRequest { name: "quiet".parse().expect("a name"), holder: "test".into(), ttl };
    let deadline = Deadline::after(ttl);
    let (session, _) = locks.open_session(&request, deadline).await.expect("a session");
    assert!(session.join(deadline).await.expect("an answer").is_some(), "the lock is free");
    let mut client = cluster.client().await;
    let written = client.put("written", "later", None).await.expect("written");
    let revision = written.header().expect("a header").revision();
    client.compact(revision, None).await.expect("compacted");
    let before = count_reads(cluster).await;
    let lost = tokio::time::timeout(Duration::from_secs(2), session.watch_loss()).await;
    assert_eq!(lost.ok(), None, "it holds the lock");
    let reads = count_reads(cluster).await - before;
    assert!(reads < 5, "{reads} reads");
    session.abandon(deadline).await;
}

/// A client that gives up, as after `--max-wait`, wakes the one behind it. That one must find the holder still there.
async fn keep_waiting_when_another_gives_up(cluster: &Cluster, backend: BackendKind) {
    let locks = open_first_member(cluster, backend);
    let requests = ["holder", "impatient", "last"].map(|holder| LockRequest {
        name: "queue".parse().expect("a name"),
        holder: holder.into(),
        ttl: Duration::from_secs(60),
    });
    let deadline = Deadline::after(PATIENCE);
    let mut sessions = Vec::new();
    for request in &requests {
        let (session, _) = locks.open_session(request, deadline).await.expect("a session");
        assert_eq!(session.join(deadline).await.expect("an answer").is_some(), sessions.is_empty());
        sessions.push(session);
    }
    let last = sessions.pop().expect("the last one");
    let mut turn = last.wait_for_turn();
    for before in sessions.into_iter().rev() {
        assert!(tokio::time::timeout(Duration::from_secs(1), &mut turn).await.is_err(), "the lock is held");
        before.release(deadline).await.expect("released");
    }
    turn.await.expect("its turn");
    last.release(deadline).await.expect("released");
}

/// Each client watches the one before it: the others do not ask anything when the lock is given back.
async fn wake_one_of_many(cluster: &Cluster, backend: BackendKind) {
    let locks = open_first_member(cluster, backend);
    let deadline = Deadline::after(Duration::from_secs(60));
    let request = |at| LockRequest {
        name: "popular".parse().expect("a name"),
        holder: format!("client {at}"),
        ttl: Duration::from_secs(60),
    };
    let requests: Vec<LockRequest> = (0..=100).map(request).collect();
    let mut sessions = Vec::new();
    for request in &requests {
        let (session, _) = locks.open_session(request, deadline).await.expect("a session");
        assert_eq!(session.join(deadline).await.expect("an answer").is_some(), sessions.is_empty());
        sessions.push(session);
    }
    let holder = sessions.remove(0);
    let mut waiting: FuturesUnordered<_> = sessions.iter().map(|session| session.wait_for_turn()).collect();
    let pause = Duration::from_secs(2);
    assert!(tokio::time::timeout(pause, waiting.next()).await.is_err(), "the lock is held");
    let count_requests = async || match backend {
        BackendKind::Vault => unreachable!("it has no locks"),
        BackendKind::Consul => count_log_entries(cluster).await,
        BackendKind::Etcd => count_reads(cluster).await,
        BackendKind::Zookeeper => count_fired_watches(cluster).await,
    };
    // On a busy machine, some clients are still joining the queue.
    let mut before = 0;
    while let now = count_requests().await
        && now != before
    {
        before = now;
        assert!(tokio::time::timeout(pause, waiting.next()).await.is_err(), "the lock is held");
    }
    holder.confirm(Deadline::after(PATIENCE)).await.expect("it holds the lock");
    holder.release(Deadline::after(PATIENCE)).await.expect("released");
    waiting.next().await.expect("a client").expect("its turn");
    assert!(tokio::time::timeout(pause, waiting.next()).await.is_err(), "one has the lock");
    let requests = count_requests().await - before;
    // Consul: two for the release, two for the next holder, and those of the servers themselves.
    let expected = match backend {
        BackendKind::Vault => unreachable!("it has no locks"),
        BackendKind::Consul => 4..20,
        BackendKind::Etcd => 1..5,
        BackendKind::Zookeeper => 1..2,
    };
    assert!(expected.contains(&requests), "{requests} requests");
}

/// Each attempt to take a lock of Consul is an entry, also if it fails.
async fn count_log_entries(cluster: &Cluster) -> u64 {
    let http = HttpClient::new(&TlsMaterial::anonymous()).expect("a client");
    let url = format!("{}/v1/agent/self", cluster.endpoints()[0]);
    let body = http.get_ok(&url, Deadline::after(PATIENCE)).await.expect("an answer").body;
    let agent: serde_json::Value = serde_json::from_slice(&body).expect("JSON");
    agent["Stats"]["raft"]["last_log_index"].as_str().expect("an index").parse().expect("a number")
}

/// Notifications that the first server has sent to its clients.
async fn count_fired_watches(cluster: &Cluster) -> u64 {
    let http = HttpClient::new(&TlsMaterial::anonymous()).expect("a client");
    let admin = cluster.lab["members"][0]["spec"]["declared"]["admin"].as_str().expect("a URL");
    let page =
        http.get_ok(&format!("{admin}/commands/mntr"), Deadline::after(PATIENCE)).await.expect("an answer");
    let metrics: serde_json::Value = serde_json::from_slice(&page.body).expect("JSON");
    let kinds = ["deleted", "children", "changed", "created"].iter();
    kinds.map(|kind| metrics[format!("sum_node_{kind}_watch_count")].as_u64().expect("a counter")).sum()
}

/// By the first member.
async fn count_reads(cluster: &Cluster) -> u64 {
    let http = HttpClient::new(&TlsMaterial::anonymous()).expect("a client");
    let url = format!("{}/metrics", cluster.endpoints()[0]);
    let page = http.get_ok(&url, Deadline::after(Duration::from_secs(10))).await.expect("a page").body;
    let page = String::from_utf8(page).expect("UTF-8");
    let is_read = |line: &&str| {
        line.starts_with("grpc_server_started_total{") && line.contains("grpc_method=\"Range\"")
    };
    let line = page.lines().find(is_read).expect("a counter");
    line.split(' ').nth(1).expect("a value").parse().expect("a number")
}

#[test]
fn clients_of_consul_exclude_each_other() {
    // A client that cannot enter the queue within 3 s watches the lock itself, and wakes with the first one.
    crate::needs::whole_machine();
    let cluster = Cluster::of("consul", versions::consul(), 3, &[]);
    exclude_each_other(&cluster, &[]);
    let short = lock_exec(&cluster, &["--ttl", "5s", "--grace", "1s", "short"], &["true"]).output();
    CommandResult::new("lock exec".into(), &short.expect("quorate starts"))
        .exits(125)
        .says(&["at least 10 s"]);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(keep_waiting_when_another_gives_up(&cluster, BackendKind::Consul));
    runtime.block_on(wake_one_of_many(&cluster, BackendKind::Consul));
}

#[test]
fn clients_of_zookeeper_exclude_each_other() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=maxClientCnxns=200"]);
    exclude_each_other(&cluster, &[]);
    // A renewal takes longer here than in other systems.
    let short = lock_exec(&cluster, &["--ttl", "6s", "--grace", "2s", "short"], &["true"]).output();
    CommandResult::new("lock exec".into(), &short.expect("quorate starts"))
        .exits(125)
        .says(&["at least 9 s"]);
    outlast_frozen_follower(&cluster);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(keep_waiting_when_another_gives_up(&cluster, BackendKind::Zookeeper));
    runtime.block_on(wake_one_of_many(&cluster, BackendKind::Zookeeper));
}

#[test]
fn the_default_grace_fits_a_short_session_limit_of_zookeeper() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &["--server-arg=maxSessionTimeout=10000"]);
    let run = |options: &[&str]| {
        let output = lock_exec(&cluster, options, &["true"]).output();
        CommandResult::new("lock exec".into(), &output.expect("quorate starts"))
    };
    run(&["job"]).exits(0).says(&["at most 10 s", "shortened to 2.9 s"]);
    run(&["--grace=5s", "job"]).exits(125).says(&["leaves no 5 s"]);
}

/// A third of the holders is connected to it. The short grace leaves time for a busy machine.
fn outlast_frozen_follower(cluster: &Cluster) {
    let report = cluster.wait_for_quorum_state("healthy").json();
    let members = report["clusters"][0]["members"].as_array().expect("a list");
    let follower = members.iter().rfind(|member| member["role"] == "follower").expect("a follower");
    let follower = follower["name"].as_str().expect("a name");
    let job = ["sh", "-c", "echo >> holders; until [ -e ends ]; do sleep 0.5; done"];
    let start = |at| {
        lock_exec(cluster, &["--grace=1s", &format!("frozen{at}")], &job).spawn().expect("quorate starts")
    };
    let holders: Vec<_> = (0..12).map(start).collect();
    wait("all jobs run", || read_lines(&cluster.home.path("holders")).len() == holders.len());
    cluster.lab("pause", &[follower]);
    std::thread::sleep(Duration::from_secs(10));
    cluster.home.file("ends", "");
    for holder in holders {
        CommandResult::new("lock exec".into(), &holder.wait_with_output().expect("it ends")).exits(0);
    }
    cluster.lab("resume", &[follower]);
    cluster.wait_for_quorum_state("healthy");
}
