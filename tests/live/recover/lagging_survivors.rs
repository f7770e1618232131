//! ZooKeeper and Consul: two of five are left, with different logs, and both lack the last writes.

use super::oracle::take_disks;
use super::reseed::{LONG_SESSIONS, Store, take_token};
use super::tokens::recover_among_jobs;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::collections::BTreeMap;

/// Acknowledged keys with their zxid or index.
#[derive(Default)]
struct WriteOracle {
    acknowledged: BTreeMap<String, u64>,
    attempts: usize,
}

impl WriteOracle {
    fn try_write(&mut self, client: &Store) -> bool {
        self.attempts += 1;
        let key = format!("k{}", self.attempts);
        client.put_numbered(&key).map(|position| self.acknowledged.insert(key, position)).is_some()
    }

    /// Returns the position of the last one.
    fn write_keys(&mut self, client: &Store) -> u64 {
        for _ in 0..150 {
            wait("a write succeeds", || self.try_write(client));
        }
        *self.acknowledged.values().max().expect("keys")
    }
}

/// The zxid or index up to which the plan keeps everything.
fn read_kept_position(cluster: &Cluster) -> u64 {
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    let loss = plan["loss"]["why"].as_str().expect("a reason");
    let number =
        loss.strip_suffix(" are lost.").and_then(|kept| kept.rsplit(' ').next()).expect("a position");
    number.strip_prefix("0x").map_or_else(|| number.parse(), |hex| u64::from_str_radix(hex, 16)).expect(loss)
}

/// A client of ZooKeeper moves between servers; one of Consul has one agent.
fn open_client(cluster: &Cluster, members: &[&str]) -> Store {
    let endpoints: Vec<String> = members.iter().map(|name| cluster.endpoint_of(name)).collect();
    match endpoints[0].starts_with("zk://") {
        true => Store::open(&endpoints.join(",").replace(",zk://", ",")),
        false => Store::open(&endpoints[0]),
    }
}

fn recover_from_two_of_five(cluster: &Cluster) {
    let (better, followers) = (cluster.with_role("leader").remove(0), cluster.with_role("follower"));
    let followers: Vec<&str> = followers.iter().map(String::as_str).collect();
    let (worse, lost) = followers.split_first().expect("four followers");
    let (client, mut oracle) = (open_client(cluster, lost), WriteOracle::default());
    oracle.write_keys(&client);
    cluster.lab("pause", &[worse]);
    let of_better = oracle.write_keys(&client);
    // The others go on in a later epoch, which the client sees and the survivors do not.
    cluster.lab("kill", &[&better]);
    let of_lost = oracle.write_keys(&client);
    let old_token = take_token(cluster, &cluster.endpoint_of(lost[0]));
    std::thread::scope(|threads| {
        let fault = threads.spawn(|| cluster.lab("kill", lost));
        while oracle.try_write(&client) && !fault.is_finished() {}
    });
    let position = |name: &&str| name[1..].parse::<usize>().expect("a number") - 1;
    take_disks(cluster, &lost.iter().map(position).collect::<Vec<_>>());

    cluster.lab("start", &[&better]);
    let silent = format!("{worse} is running on its host, but it does not answer");
    wait("only the paused one is silent", || {
        let refusal = cluster.run(&["recover", "plan"]).exits(4).stderr;
        refusal.contains(&silent) && refusal.contains("Check its network")
    });
    cluster.lab("resume", &[worse]);
    wait("both answer", || cluster.run(&["recover", "plan"]).code == 0);
    let kept = read_kept_position(cluster);
    assert!((of_better..of_lost).contains(&kept), "{kept} is not from {of_better} to {of_lost}");
    let tokens = recover_among_jobs(cluster, &[]);
    assert!(tokens[0] > old_token && tokens.is_sorted_by(|a, b| a < b), "{tokens:?} after {old_token:?}");
    cluster.wait_for_quorum_state("healthy");

    wait("the client that has seen more writes again", || client.put("after"));
    for endpoint in cluster.endpoints() {
        let member = Store::open(endpoint);
        wait("the member has caught up", || member.keys().iter().any(|key| key == "after"));
        let found = member.keys();
        for (key, position) in &oracle.acknowledged {
            assert_eq!(found.contains(key), *position <= kept, "{key} at {position}, kept up to {kept}");
        }
    }
}

#[test]
fn zookeeper_loses_what_the_plan_says_and_tokens_grow() {
    recover_from_two_of_five(&Cluster::zookeeper(versions::zookeeper(), 5, &LONG_SESSIONS));
}

#[test]
fn consul_loses_what_the_plan_says_and_tokens_grow() {
    recover_from_two_of_five(&Cluster::of("consul", versions::consul(), 5, &[]));
}
