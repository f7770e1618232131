//! Reads and writes with the protocol of each system, not with quorate's code for it.

use super::site::Site;
use crate::common::compatibility::names::{items, text};
use crate::common::wait;
use serde_json::{Value, json};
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
        let found = read_keys(site, endpoint);
        for key in keys {
            assert_eq!(found.get(key), Some(key), "{key} at {endpoint}");
        }
        for key in absent {
            assert_eq!(found.get(key), None, "{key} at {endpoint}");
        }
    }
}

/// After a write: a member that has the new key has every earlier one.
#[track_caller]
pub(super) fn read_keys(site: &Site, endpoint: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    wait(&format!("{endpoint} takes a write"), || {
        found = write_and_read(site, endpoint).unwrap_or_default();
        found.contains_key(WRITTEN_KEY)
    });
    found
}

fn write_and_read(site: &Site, endpoint: &str) -> Option<BTreeMap<String, String>> {
    match site.backend() {
        "etcd" => attempt(use_etcd(endpoint)),
        "consul" => use_consul(site, endpoint),
        "vault" => use_vault(site, endpoint),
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

pub(super) fn put_etcd_key(endpoint: &str, key: &str, value: &str) {
    quorate::transport::tls::install_provider();
    let put =
        async { etcd_client::Client::connect([endpoint], None).await.ok()?.put(key, value, None).await.ok() };
    attempt(put).expect("etcd takes a write");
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

/// Returns its number.
pub(super) fn create_sequential_child(endpoint: &str, parent: &str) -> i64 {
    let create = async {
        let client = zookeeper_client::Client::connect(endpoint.strip_prefix("zk://")?).await.ok()?;
        let options = CreateMode::PersistentSequential.with_acls(Acls::anyone_all());
        Some(client.create(&format!("{parent}/next"), b"", &options).await.ok()?.1.into_i64())
    };
    attempt(create).expect("ZooKeeper takes a write")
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

/// With the root token of the lab. `None` unless it has succeeded.
pub(super) fn ask_vault(site: &Site, endpoint: &str, path: &str, body: Option<&Value>) -> Option<Value> {
    let token = std::fs::read_to_string(site.files.dir.join("lab/token")).expect("a token");
    let mut curl = Command::new("curl");
    curl.args(["-sf", "--noproxy", "*", "-m", &REQUEST_TIMEOUT.as_secs().to_string()]);
    curl.args(["-H", &format!("X-Vault-Token: {token}"), &format!("{endpoint}/v1/{path}")]);
    curl.args(body.map(|body| ["-d".to_owned(), body.to_string()]).into_iter().flatten());
    let ended = curl.output().expect("curl runs");
    // A write has an empty answer.
    ended.status.success().then(|| serde_json::from_slice(&ended.stdout).unwrap_or_default())
}

fn use_vault(site: &Site, endpoint: &str) -> Option<BTreeMap<String, String>> {
    ask_vault(site, endpoint, &format!("secret/{WRITTEN_KEY}"), Some(&json!({ "value": "" })))?;
    let listing = ask_vault(site, endpoint, "secret/?list=true", None)?;
    let read = |key: &str| {
        let secret = ask_vault(site, endpoint, &format!("secret/{key}"), None)?;
        Some((key.to_owned(), text(&secret["data"]["value"]).to_owned()))
    };
    items(&listing["data"]["keys"]).map(text).map(read).collect()
}
