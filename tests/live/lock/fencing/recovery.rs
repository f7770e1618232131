//! A holder that lives through the recovery of its cluster: the next one's token is larger, and its own is refused.

use super::*;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::lock::{lock_exec, read_lines};
use crate::versions;
use quorate::lock::POSTGRES_FENCE;
use std::process::Child;

/// Two of three servers are lost for good while a command runs under a lock.
fn recover_under_a_holder(cluster: &Cluster) -> (Child, String) {
    cluster.wait_for_quorum_state("healthy");
    let script = "echo $FENCE_EPOCH $FENCE_TOKEN > first; sleep 600";
    let mut holder = lock_exec(cluster, &["--ttl", "240s", "job"], &["sh", "-c", script]);
    let holder = holder.spawn().expect("quorate starts");
    let token = || read_lines(&cluster.home.path("first")).pop();
    wait("it holds the lock", || token().is_some());
    cluster.lab("kill", &["n2", "n3"]);
    crate::recover::oracle::take_disks(cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    (holder, token().expect("its token"))
}

/// The epoch and the token of the next holder.
fn take_next_token(cluster: &Cluster) -> String {
    let script = "echo $FENCE_EPOCH $FENCE_TOKEN > next";
    let next =
        lock_exec(cluster, &["--max-wait", "120s", "job"], &["sh", "-c", script]).output().expect("runs");
    assert!(next.status.success(), "{}", String::from_utf8_lossy(&next.stderr));
    read_lines(&cluster.home.path("next")).pop().expect("its token")
}

/// The next holder writes to the database, then the first one tries.
fn only_the_next_one_writes(cluster: &Cluster, first: &str) {
    let next = take_next_token(cluster);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let codes = runtime.block_on(async {
        let postgres = PostgresServer::start(None).await.expect("it starts");
        postgres.apply(POSTGRES_FENCE).await.expect("applied");
        let mut database = connect(&postgres).await;
        let mut write = async |token: &str, holder: &str| {
            let (epoch, token) = token.split_once(' ').expect("two numbers");
            let number = |text: &str| text.parse().expect("a number");
            database.commit(&check("job", number(epoch), number(token), holder)).await
        };
        [write(&next, "next").await, write(first, "first").await]
    });
    assert_eq!(codes, [OK, FENCED], "{next} after {first}");
}

/// The data of the survivor contains the lock: its holder may have given it back since.
fn loses_its_lock(cluster: &Cluster) {
    let (holder, token) = recover_under_a_holder(cluster);
    let holder = holder.wait_with_output().expect("it ends");
    assert_eq!(holder.status.code(), Some(123), "{}", String::from_utf8_lossy(&holder.stderr));
    only_the_next_one_writes(cluster, &token);
}

#[test]
fn a_restored_lock_of_etcd_is_ended() {
    loses_its_lock(&Cluster::etcd(versions::etcd(), 3));
}

/// For `make test`, which has no PostgreSQL.
#[test]
fn the_next_token_of_etcd_is_larger() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let (mut holder, first) = recover_under_a_holder(&cluster);
    assert_eq!(holder.wait().expect("it ends").code(), Some(123));
    let parse =
        |text: &str| -> Vec<u64> { text.split(' ').map(|word| word.parse().expect("a number")).collect() };
    let next = take_next_token(&cluster);
    assert!(parse(&next) > parse(&first), "{next} after {first}");
}

#[test]
fn a_lock_of_consul_with_the_old_epoch_is_ended() {
    loses_its_lock(&Cluster::of("consul", versions::consul(), 3, &[]));
}

/// The survivor goes on with the log that it has: the lock is still held.
fn keeps_its_lock(cluster: &Cluster) {
    let (mut holder, token) = recover_under_a_holder(cluster);
    let shown = cluster.run(&["lock", "show", "job", "-o", "json"]).exits(0).json();
    let own = token.split_once(' ').expect("two numbers").1;
    assert_eq!(shown["locks"][0]["holder"]["token"].to_string().trim_matches('"'), own, "{shown}");
    assert!(holder.try_wait().expect("a child").is_none());
    cluster.run(&["lock", "release", "--force", "--yes", "job"]).exits(0);
    assert_eq!(holder.wait().expect("it ends").code(), Some(123));
    only_the_next_one_writes(cluster, &token);
}

#[test]
fn a_lock_of_zookeeper_outlives_a_recovery() {
    keeps_its_lock(&Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=maxSessionTimeout=300000"]));
}
