//! Reads and writes with the protocol of each system, not with quorate's code for it.

use super::site::Site;
use crate::common::wait;
use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;
use zookeeper_client::{Acls, CreateMode, Error};

/// For one attempt.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

const WRITTEN_KEY: &str = "written-today";

/// The cluster takes a write through each member, and each member has these keys and none of `absent`.
#[track_caller]
pub(super) fn assert_serves(site: &Site, keys: &[String], absent: &[String]) {
    for endpoint in site.endpoints() {
        let mut found = BTreeMap::new();
        // A member that has the new key has every earlier write.
        wait(&format!("{endpoint} takes a write"), || {
            found = write_and_read(site, endpoint).unwrap_or_default();
            found.contains_key(WRITTEN_KEY)
        });
        for key in keys {
            assert_eq!(found.get(key), Some(key), "{key} at {endpoint}");
        }
        for key in absent {
            assert_eq!(found.get(key), None, "{key} at {endpoint}");
        }
    }
}

fn write_and_read(site: &Site, endpoint: &str) -> Option<BTreeMap<String, String>> {
    match site.backend() {
        "etcd" => attempt(use_etcd(endpoint)),
        "consul" => use_consul(site, endpoint),
        _ => attempt(use_zookeeper(endpoint.strip_prefix("zk://")?)),
    }
}

fn attempt<T>(work: impl Future<Output = Option<T>>) -> Option<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async { tokio::time::timeout(REQUEST_TIMEOUT, work).await.ok()? })
}

async fn use_etcd(endpoint: &str) -> Option<BTreeMap<String, String>> {
    quorate::transport::tls::install_provider();
    let mut client = etcd_client::Client::connect([endpoint], None).await.ok()?;
    client.put(WRITTEN_KEY, "", None).await.ok()?;
    let all = client.get("", Some(etcd_client::GetOptions::new().with_all_keys())).await.ok()?;
    all.kvs().iter().map(|pair| Some((pair.key_str().ok()?.into(), pair.value_str().ok()?.into()))).collect()
}

/// As etcd reports it to a client.
pub(super) fn read_etcd_cluster_id(endpoint: &str) -> Option<String> {
    attempt(async {
        let status = etcd_client::Client::connect([endpoint], None).await.ok()?.status().await.ok()?;
        Some(format!("{:x}", status.header()?.cluster_id()))
    })
}

async fn use_zookeeper(address: &str) -> Option<BTreeMap<String, String>> {
    let client = zookeeper_client::Client::connect(address).await.ok()?;
    let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
    let path = format!("/{WRITTEN_KEY}");
    if !matches!(client.create(&path, b"", &options).await, Ok(_) | Err(Error::NodeExists)) {
        return None;
    }
    let mut found = BTreeMap::new();
    for name in client.list_children("/").await.ok()? {
        let (value, _) = client.get_data(&format!("/{name}")).await.ok()?;
        found.insert(name, String::from_utf8_lossy(&value).into_owned());
    }
    Some(found)
}

fn use_consul(site: &Site, endpoint: &str) -> Option<BTreeMap<String, String>> {
    let run = |args: &[&str]| {
        let mut consul = Command::new(site.server_dir().join("consul"));
        let ended = consul.env_clear().env("CONSUL_HTTP_ADDR", endpoint).args(args).output();
        Some(ended.expect("consul runs")).filter(|ended| ended.status.success())
    };
    run(&["kv", "put", WRITTEN_KEY, ""])?;
    // Without -stale, the leader would answer for every member.
    let listing = String::from_utf8(run(&["kv", "get", "-stale", "-recurse"])?.stdout).ok()?;
    let pairs = listing.lines().filter_map(|line| line.split_once(':'));
    Some(pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
}
