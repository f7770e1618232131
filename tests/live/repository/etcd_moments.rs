//! Every moment of etcd. The oracle is the hash of the source, against that of a real server that starts from the rebuilt file.

use super::{REPOSITORY, Running, Vault, finish, mark_time, recover_from_store};
use crate::cluster::{Cluster, server_dir};
use crate::common::{free_address, url, wait};
use crate::recover::helpers::config_with;
use crate::recover::oracle::runtime;
use crate::versions;
use etcd_client::{Client, CompactionOptions, DeleteOptions, GetOptions, PutOptions, Txn, TxnOp};
use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::time::Instant;
use tokio::runtime::Runtime;

/// Key, value, revisions, version and lease.
type Keys = Vec<(Vec<u8>, Vec<u8>, [i64; 4])>;

async fn read_keys(client: &mut Client) -> (i64, Keys) {
    let all = client.get("w/", Some(GetOptions::new().with_prefix())).await.expect("read");
    let numbers =
        |kv: &etcd_client::KeyValue| [kv.create_revision(), kv.mod_revision(), kv.version(), kv.lease()];
    let keys = all.kvs().iter().map(|kv| (kv.key().to_vec(), kv.value().to_vec(), numbers(kv))).collect();
    (all.header().expect("a header").revision(), keys)
}

#[derive(Debug, PartialEq)]
struct State {
    keys: Keys,
    hash: u32,
    compacted: i64,
}

struct Workload {
    runtime: Runtime,
    client: Client,
    seed: u64,
    leases: Vec<i64>,
    states: BTreeMap<i64, State>,
}

impl Workload {
    fn new(cluster: &Cluster, seed: u64) -> Workload {
        let runtime = runtime();
        let client = runtime.block_on(Client::connect([cluster.endpoints()[0]], None)).expect("connects");
        Workload { runtime, client, seed, leases: Vec::new(), states: BTreeMap::new() }
    }

    fn draw(&mut self, below: u64) -> u64 {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.seed >> 33) % below
    }

    fn change(&mut self) {
        let (kind, key, other) =
            (self.draw(20), format!("w/{}", self.draw(60)), format!("w/x{}", self.draw(9)));
        let value = vec![self.draw(256) as u8; [0, 9, 300, 9000][self.draw(4) as usize]];
        let (client, leases) = (&mut self.client, &mut self.leases);
        let done = self.runtime.block_on(async {
            match (kind, leases.last().copied()) {
                (0, _) => leases.push(client.lease_grant(3600, None).await?.id()),
                (1, Some(_)) => _ = client.lease_revoke(leases.remove(0)).await?,
                (2..6, Some(lease)) => {
                    drop(client.put(key, value, Some(PutOptions::new().with_lease(lease))).await?)
                }
                (6, _) => drop(client.delete(key, Some(DeleteOptions::new().with_prefix())).await?),
                (7..10, _) => drop(
                    client
                        .txn(Txn::new().and_then([TxnOp::put(key, value, None), TxnOp::delete(other, None)]))
                        .await?,
                ),
                (10..12, _) => drop(
                    client
                        .txn(
                            Txn::new().and_then([TxnOp::put(other, "t", None), TxnOp::put(key, value, None)]),
                        )
                        .await?,
                ),
                _ => drop(client.put(key, value, None).await?),
            }
            Ok::<(), etcd_client::Error>(())
        });
        done.expect("written");
    }

    /// Returns the revision after them, which is remembered.
    fn write(&mut self, most: u64) -> i64 {
        (0..most / 2 + self.draw(most / 2)).for_each(|_| self.change());
        let (revision, state) = self.runtime.block_on(read_state(&mut self.client));
        self.states.insert(revision, state);
        revision
    }

    fn compact(&mut self, revision: i64) {
        self.runtime
            .block_on(self.client.compact(revision, Some(CompactionOptions::new().with_physical())))
            .expect("compacted");
    }

    /// Starts a server from the rebuilt snapshot.
    fn assert_rebuilt(&self, vault: &Vault, version: &str, revision: i64) {
        let (file, wanted) = (format!("at-{revision}.db"), &self.states[&revision]);
        let rebuilt = vault.run(&[
            "snapshot",
            "rebuild",
            REPOSITORY,
            &file,
            "--to-revision",
            &revision.to_string(),
            "-o",
            "json",
        ]);
        assert_eq!(rebuilt.exits(0).json()["rebuilt"]["moment"]["revision"], revision);
        let (dir, endpoint) = (server_dir("etcd", version), format!("http://{}", free_address()));
        let tool = dir.join(if version.starts_with("3.4") { "etcdctl" } else { "etcdutl" });
        vault.shell(&format!("{} snapshot restore {file} --data-dir {file}.data", tool.display()));
        let mut server = Command::new(dir.join("etcd"));
        server.args([
            "--data-dir",
            &format!("{file}.data"),
            "--listen-peer-urls",
            &url(),
            "--heartbeat-interval=10",
            "--election-timeout=100",
        ]);
        server
            .args(["--listen-client-urls", &endpoint, "--advertise-client-urls", &endpoint])
            .current_dir(vault.home.path(""));
        let _server = Running(server.stderr(Stdio::null()).spawn().expect("etcd starts"));
        let mut client = self.runtime.block_on(Client::connect([endpoint], None)).expect("a client");
        wait("the restored server", || self.runtime.block_on(client.get("a", None)).is_ok());
        self.runtime.block_on(async {
            // The hash depends on it, and a compaction is no change.
            if read_state(&mut client).await.1.compacted < wanted.compacted {
                client
                    .compact(wanted.compacted, Some(CompactionOptions::new().with_physical()))
                    .await
                    .expect("compacted");
            }
            let (found_revision, found) = read_state(&mut client).await;
            assert!(found_revision == revision && found.keys == wanted.keys, "the keys at {revision}");
            assert_eq!((found.compacted, found.hash), (wanted.compacted, wanted.hash), "at {revision}");
            for lease in found.keys.iter().map(|key| key.2[3]).filter(|lease| *lease != 0) {
                assert!(
                    client.lease_time_to_live(lease, None).await.expect("asked").ttl() > 0,
                    "lease {lease} at {revision}"
                );
            }
        });
    }
}

async fn read_state(client: &mut Client) -> (i64, State) {
    let (revision, keys) = read_keys(client).await;
    let hash = client.hash_kv(revision).await.expect("a hash");
    (revision, State { keys, hash: hash.hash(), compacted: hash.compact_version() })
}

/// A cluster that elects a leader before its last member is up has the version 3.0 for some seconds. The step from there to its own
/// version makes a shipper save a snapshot.
fn wait_for_cluster_version(vault: &Vault, cluster: &Cluster, version: &str) {
    let own = format!("{}.0", version.rsplit_once('.').expect("a patch level").0);
    for endpoint in cluster.endpoints() {
        wait("the version of the cluster", || {
            let page = vault.shell(&format!("curl -s --noproxy '*' {endpoint}/version"));
            let versions: serde_json::Value = serde_json::from_str(&page).expect("JSON");
            versions["etcdcluster"] == own && versions.get("storage").is_none_or(|storage| *storage == own)
        });
    }
}

fn a_seeded_history_is_rebuilt_through_all_faults(version: &str, seed: u64, away_s: u64) {
    let (mut vault, cluster) = (Vault::start(), Cluster::etcd(version, 3));
    cluster.wait_for_quorum_state("healthy");
    wait_for_cluster_version(&vault, &cluster, version);
    let mut work = Workload::new(&cluster, seed);
    work.write(60);
    work.states.clear();
    let first = vault.follow(&cluster, &[]);
    first.wait_for("saved s3://");
    let second = vault.follow(&cluster, &[]);
    let early = work.write(200);
    vault.wait_until_shipped(work.write(100));
    work.compact(early);
    work.write(100);

    for _ in 0..2 {
        let (leader, follower) =
            (cluster.with_role("leader").remove(0), cluster.with_role("follower").remove(0));
        cluster.run(&["member", "lead", &follower, "--yes"]).exits(0);
        assert_ne!(cluster.with_role("leader"), [leader]);
        work.write(40);
    }
    for member in ["n2", "n3"] {
        cluster.lab("kill", &[member]);
        cluster.lab("start", &[member, "--wait"]);
        cluster.wait_for_quorum_state("healthy");
    }
    work.write(100);
    vault.server = None;
    work.write(100);
    first.wait_for("changes are not shipped");
    let away = Instant::now();
    while away.elapsed().as_secs() < away_s {
        work.change();
        crate::common::pause_since(away);
    }
    vault.start_server();
    vault.wait_until_shipped(work.write(100));
    // After 30 s without progress, the first one gives up the lock.
    assert!(away.elapsed().as_secs() > 20 || !second.read_log().contains("elected"));

    drop(first);
    work.write(100);
    vault.wait_until_shipped(work.write(100));
    second.stop();
    assert_eq!(vault.count_snapshots(), 1, "one history");
    work.states.keys().for_each(|revision| work.assert_rebuilt(&vault, version, *revision));
    let newest = vault.run(&["snapshot", "rebuild", REPOSITORY, "newest.db", "-o", "json"]).exits(0).json();
    assert!(newest["rebuilt"]["hash_revision"].is_i64(), "{newest:#}");
}

cases!(a_seeded_history_is_rebuilt_through_all_faults {
    etcd(versions::etcd(), 1, 0),
} matrix {
    etcd_3_4("3.4.23", 2, 0),
    etcd_3_5("3.5.37", 3, 60),
    etcd_3_7("3.7.5", 4, 0),
});

#[test]
fn a_compacted_gap_is_shown_and_pruning_keeps_what_a_moment_needs() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let mut work = Workload::new(&cluster, 5);
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let before = work.write(60);
    vault.wait_until_shipped(before);
    follower.stop();
    let lost = work.write(60);
    let compacted = work.write(60);
    work.compact(compacted);
    mark_time();
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("beginning again with a full snapshot");
    follower.wait_for("saved s3://");
    let after = work.write(60);
    vault.wait_until_shipped(after);
    vault.run(&["snapshot", "list", REPOSITORY]).exits(0).prints(&["gap", "any moment"]);
    let in_gap = vault.run(&[
        "snapshot",
        "rebuild",
        REPOSITORY,
        "gap.db",
        "--to-revision",
        &lost.to_string(),
        "-o",
        "json",
    ]);
    assert!(
        in_gap.exits(0).says(&["the changes end before that moment"]).json()["rebuilt"]["moment"]["revision"]
            .as_i64()
            < Some(lost)
    );

    work.runtime.block_on(work.client.user_add("ann", "secret", None)).expect("a user");
    follower.wait_for("users or members have changed");
    follower.stop();
    vault.run(&["snapshot", "prune", REPOSITORY, "--keep-days=1", "--yes"]).exits(0);
    work.assert_rebuilt(&vault, versions::etcd(), before);
    vault
        .run(&["snapshot", "prune", REPOSITORY, "--keep-last=2", "--yes"])
        .exits(0)
        .prints(&["deleted", "quorate-changes/"]);
    work.assert_rebuilt(&vault, versions::etcd(), after);
    vault
        .run(&["snapshot", "rebuild", REPOSITORY, "old.db", "--to-revision", &before.to_string()])
        .exits(2)
        .says(&["before the oldest snapshot"]);
}

#[test]
fn the_second_before_a_mistake_is_found_and_recovered() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let mut work = Workload::new(&cluster, 6);
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let good = work.write(100);
    let time = mark_time();
    work.runtime
        .block_on(work.client.delete("w/", Some(DeleteOptions::new().with_prefix())))
        .expect("deleted");
    vault.wait_until_shipped(good + 1);
    follower.stop();
    let diff =
        vault.run(&["snapshot", "diff", REPOSITORY, "--from-time", &time, "-o", "json"]).exits(1).json();
    assert_eq!(diff["a"]["revision"], good, "{diff:#}");
    let rebuild = |time: &str| vault.run(&["snapshot", "rebuild", REPOSITORY, "new.db", "--to-time", time]);
    rebuild(time.trim_end_matches('Z')).exits(64).says(&["with its offset"]);
    rebuild("2999-01-01T00:00Z").exits(64).says(&["in the future"]);
    rebuild("2 days ago").exits(2).says(&["before the oldest snapshot"]);
    rebuild(&time).exits(0);
    rebuild(&time).exits(4);
    finish(&mut vault.on(&cluster, &["recover", "plan", "--to-time", &time]))
        .exits(64)
        .says(&["--snapshot REPOSITORY"]);

    recover_from_store(&vault, &cluster, &["--to-time", &time]);
    let found = work.runtime.block_on(async { read_keys(&mut cluster.client().await).await.1 });
    assert!(found == work.states[&good].keys);
}

#[test]
fn a_repository_is_used_if_it_is_newer_than_the_survivor() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 3));
    cluster.wait_for_quorum_state("healthy");
    let mut work = Workload::new(&cluster, 7);
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let early = work.write(60);
    work.write(60);
    cluster.lab("kill", &["--signal=TERM", "n3"]);
    let last = work.write(200);
    vault.wait_until_shipped(last);
    follower.stop();
    cluster.lab("kill", &["n1", "n2"]);
    crate::recover::oracle::take_disks(&cluster, &[0, 1]);
    let recover = || vault.on(&cluster, &["recover", "run", "--yes", "--identity", &vault.identity]);
    finish(recover().args(["--snapshot", REPOSITORY, "--to-revision", &early.to_string()]))
        .exits(4)
        .says(&["has newer data"]);
    let config = config_with(
        &cluster,
        "with.toml",
        &[("backend = ", &format!("snapshots = {REPOSITORY:?}\nbackend = "))],
    );
    finish(recover().env("QUORATE_CONFIG", config)).exits(0);
    cluster.wait_for_quorum_state("healthy");
    let found = work.runtime.block_on(async { read_keys(&mut cluster.client().await).await.1 });
    assert!(found == work.states[&last].keys);
}

#[test]
fn a_cluster_that_serves_goes_back_twice_while_it_is_followed() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let mut work = Workload::new(&cluster, 8);
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let moments = [(); 2].map(|()| (work.write(60), mark_time()));
    vault.wait_until_shipped(work.write(60));
    for (count, (revision, time)) in (2..).zip(moments.iter().rev()) {
        let mut run = vault.on(&cluster, &["recover", "run", "--yes", "--replace-data", "--to-time", time]);
        finish(run.args(["--snapshot", REPOSITORY, "--identity", &vault.identity])).exits(0);
        let (now, found) = work.runtime.block_on(async { read_keys(&mut cluster.client().await).await });
        assert!(found == work.states[revision].keys);
        wait("a snapshot of the new cluster", || vault.count_snapshots() >= count);
        vault.wait_until_shipped(now);
    }
    follower.stop();
}
