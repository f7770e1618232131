//! A rebuilt snapshot has the history that the cluster had. The oracle is the compacted server itself.

use super::{Running, finish};
use crate::cluster::{Cluster, server_dir};
use crate::common::{free_address, url, wait};
use crate::recover::oracle::runtime;
use etcd_client::{Client, CompactionOptions, DeleteOptions, GetOptions, PutOptions};
use rustix::process::{Pid, Signal, kill_process};
use std::process::{Command, Stdio};

/// The revision, the compaction, the hash, and the keys at the compaction and now.
async fn read_state(client: &mut Client) -> (i64, i64, u32, Vec<String>) {
    let hash = client.hash_kv(0).await.expect("a hash");
    let mut keys = Vec::new();
    for revision in [hash.compact_version(), 0] {
        let all = GetOptions::new().with_all_keys().with_revision(revision);
        let found = client.get("", Some(all)).await.expect("read");
        keys.extend(found.kvs().iter().map(|pair| format!("{pair:?}")));
    }
    (hash.header().expect("a header").revision(), hash.compact_version(), hash.hash(), keys)
}

/// 6 MB of rewrites, and a compaction at a deletion.
async fn write_and_compact(client: &mut Client) -> Result<(), etcd_client::Error> {
    let lease = client.lease_grant(3600, None).await?.id();
    client.put("leased", "v", Some(PutOptions::new().with_lease(lease))).await?;
    for number in 0..120 {
        client.put(format!("status/{}", number % 4), vec![number; 50_000], None).await?;
        client.put(format!("small/{number}"), vec![number; usize::from(number) * 40], None).await?;
    }
    client.delete("small/1", Some(DeleteOptions::new().with_prefix())).await?;
    let deleted = client.delete("status/0", None).await?.header().expect("a header").revision();
    client.put("status/1", "later", None).await?;
    client.delete("status/2", None).await?;
    client.compact(deleted, Some(CompactionOptions::new().with_physical())).await.map(drop)
}

fn a_rebuild_is_compacted_as_the_cluster_was(version: &str) {
    let (cluster, runtime) = (Cluster::etcd(version, 1), runtime());
    let path = |name: &str| cluster.home.path(name).display().to_string();
    let log = std::fs::File::create(path("log")).expect("a file");
    std::fs::create_dir(path("backups")).expect("a directory");
    let mut follow = cluster.home.quorate();
    follow.args(["snapshot", "follow", &path("backups")]).env("QUORATE_CONFIG", cluster.config());
    let mut shipper = Running(follow.stderr(log).spawn().expect("it starts"));
    wait("the full snapshot", || std::fs::read_to_string(path("log")).expect("a log").contains("saved "));
    let mut client = runtime.block_on(cluster.client());
    runtime.block_on(write_and_compact(&mut client)).expect("written");
    let wanted = runtime.block_on(read_state(&mut client));
    wait("the changes to be shipped", || {
        let listed = cluster.home.run(&["snapshot", "list", &path("backups"), "-o", "json"]).json();
        listed["spans"].as_array().expect("a list").iter().any(|span| span["to"]["revision"] == wanted.0)
    });
    kill_process(Pid::from_child(&shipper.0), Signal::TERM).expect("a signal");
    assert!(shipper.0.wait().expect("it ends").success());

    cluster.home.run(&["snapshot", "rebuild", &path("backups"), &path("rebuilt.db")]).exits(0);
    let bytes = std::fs::metadata(path("rebuilt.db")).expect("a file").len();
    assert!(bytes < 1 << 20, "{bytes}");
    let (dir, endpoint) = (server_dir("etcd", version), format!("http://{}", free_address()));
    let mut restore = Command::new(dir.join(if version.starts_with("3.4") { "etcdctl" } else { "etcdutl" }));
    finish(restore.args(["snapshot", "restore", &path("rebuilt.db"), "--data-dir", &path("restored")]))
        .exits(0);
    let mut server = Command::new(dir.join("etcd"));
    server.args(["--data-dir", &path("restored"), "--listen-peer-urls", &url()]);
    server.args(["--listen-client-urls", &endpoint, "--advertise-client-urls", &endpoint]);
    let _server = Running(server.stderr(Stdio::null()).spawn().expect("etcd starts"));
    let mut restored = runtime.block_on(Client::connect([endpoint], None)).expect("a client");
    wait("the restored server", || runtime.block_on(restored.get("a", None)).is_ok());
    assert!(runtime.block_on(read_state(&mut restored)) == wanted, "another hash, or other keys");
    runtime.block_on(write_and_compact(&mut restored)).expect("bbolt can change the pages");
    runtime.block_on(restored.defragment()).expect("and read them all");
}

for_each_etcd!(a_rebuild_is_compacted_as_the_cluster_was);
