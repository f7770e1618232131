//! A client of any of the four systems. A write is never sent twice.

use crate::common::PATIENCE;
use etcd_client::{CompactionOptions, Txn, TxnOp};
use futures_util::future::join_all;
use quorate::facts::BackendKind;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use std::time::Duration;
use zookeeper_client::{Acls, CreateMode, Error};

/// Of the secrets engine in Vault.
pub(super) const MOUNT: &str = "pairs";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Create,
    Overwrite,
    Delete,
}

pub(super) struct Change {
    pub(super) verb: Verb,
    pub(super) key: String,
    pub(super) value: String,
}

/// The HTTP API of Consul or Vault, or the admin server of ZooKeeper.
pub(super) struct Api {
    http: reqwest::Client,
    base: String,
    login: Option<(&'static str, String)>,
}

impl Api {
    pub(super) fn new(base: String, login: Option<(&'static str, String)>) -> Api {
        let http = reqwest::Client::builder().no_proxy().timeout(PATIENCE).build().expect("a client");
        Api { http, base, login }
    }

    pub(super) async fn send(&self, method: Method, path: &str, body: Vec<u8>) -> Option<Response> {
        let mut request = self.http.request(method, format!("{}/{path}", self.base)).body(body);
        if let Some((header, value)) = &self.login {
            request = request.header(*header, value);
        }
        request.header("Content-Type", "application/octet-stream").send().await.ok()
    }

    /// `None` unless it has succeeded.
    pub(super) async fn call(&self, method: Method, path: &str, body: Vec<u8>) -> Option<Response> {
        self.send(method, path, body).await?.error_for_status().ok()
    }

    pub(super) async fn put(&self, path: &str, body: Value) -> Option<Response> {
        self.call(Method::PUT, path, body.to_string().into_bytes()).await
    }

    /// The inner `None` is the status 404.
    async fn get(&self, path: &str) -> Option<Option<String>> {
        let answer = self.send(Method::GET, path, Vec::new()).await?;
        match answer.status() {
            StatusCode::OK => Some(Some(answer.text().await.ok()?)),
            status => (status == StatusCode::NOT_FOUND).then_some(None),
        }
    }
}

pub(super) enum Client {
    Etcd(Box<etcd_client::Client>),
    Zookeeper(Box<zookeeper_client::Client>),
    Consul(Api),
    Vault(Api),
}

impl Client {
    pub(super) async fn connect(backend: BackendKind, endpoint: &str, api: Api) -> Option<Client> {
        Some(match backend {
            BackendKind::Etcd => {
                Client::Etcd(Box::new(etcd_client::Client::connect([endpoint], None).await.ok()?))
            }
            BackendKind::Zookeeper => {
                let connector = zookeeper_client::Client::connector()
                    .with_session_timeout(Duration::from_secs(40))
                    .with_fail_eagerly();
                Client::Zookeeper(Box::new(
                    connector.connect(endpoint.trim_start_matches("zk://")).await.ok()?,
                ))
            }
            BackendKind::Consul => Client::Consul(api),
            BackendKind::Vault => Client::Vault(api),
        })
    }

    /// In one transaction, where the system has them. `Some` is the acknowledgement.
    pub(super) async fn write(&self, changes: &[Change]) -> Option<()> {
        match self {
            Client::Etcd(client) => {
                let operations = changes.iter().map(|Change { verb, key, value }| match verb {
                    Verb::Delete => TxnOp::delete(key.as_str(), None),
                    Verb::Create | Verb::Overwrite => TxnOp::put(key.as_str(), value.as_str(), None),
                });
                client
                    .kv_client()
                    .txn(Txn::new().and_then(operations.collect::<Vec<_>>()))
                    .await
                    .ok()
                    .map(drop)
            }
            Client::Zookeeper(client) => {
                let open = CreateMode::Persistent.with_acls(Acls::anyone_all());
                let mut multi = client.new_multi_writer();
                for Change { verb, key, value } in changes {
                    let path = format!("/{key}");
                    let added = match verb {
                        Verb::Create => multi.add_create(&path, value.as_bytes(), &open),
                        Verb::Overwrite => multi.add_set_data(&path, value.as_bytes(), None),
                        Verb::Delete => multi.add_delete(&path, None),
                    };
                    added.expect("a valid path");
                }
                multi.commit().await.ok().map(drop)
            }
            Client::Consul(api) => {
                if let [Change { verb, key, value }] = changes {
                    let method = if *verb == Verb::Delete { Method::DELETE } else { Method::PUT };
                    return api
                        .call(method, &format!("kv/{key}"), value.clone().into_bytes())
                        .await
                        .map(drop);
                }
                let operations = changes.iter().map(|Change { verb, key, value }| {
                    let verb = if *verb == Verb::Delete { "delete" } else { "set" };
                    // Go reads an array of numbers as bytes.
                    json!({ "KV": { "Verb": verb, "Key": key, "Value": value.as_bytes() } })
                });
                api.put("txn", operations.collect()).await.map(drop)
            }
            Client::Vault(api) => {
                let requests = changes.iter().map(|Change { verb, key, value }| async move {
                    let path = format!("{MOUNT}/{key}");
                    match verb {
                        Verb::Delete => api.call(Method::DELETE, &path, Vec::new()).await,
                        Verb::Create | Verb::Overwrite => api.put(&path, json!({ "value": value })).await,
                    }
                });
                join_all(requests).await.iter().all(Option::is_some).then_some(())
            }
        }
    }

    /// A write that changes no value: a role, the ACL of a key, an external node, or a policy.
    pub(super) async fn write_beside_values(&self, key: &str) -> Option<()> {
        match self {
            Client::Etcd(client) => client.auth_client().role_add("reader").await.ok().map(drop),
            Client::Zookeeper(client) => {
                client.set_acl(&format!("/{key}"), &Acls::anyone_read(), None).await.ok().map(drop)
            }
            Client::Consul(api) => {
                let node = json!({ "Node": "external", "Address": "127.0.0.1" });
                api.put("catalog/register", node).await.map(drop)
            }
            Client::Vault(api) => {
                let policy = json!({ "policy": r#"path "*" { capabilities = ["read"] }"# });
                api.put("sys/policies/acl/reader", policy).await.map(drop)
            }
        }
    }

    /// A linearizable read. The outer `None` is a failure.
    pub(super) async fn read(&self, key: &str) -> Option<Option<String>> {
        let to_text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match self {
            Client::Etcd(client) => {
                let found = client.kv_client().get(key, None).await.ok()?;
                Some(found.kvs().first().map(|pair| to_text(pair.value())))
            }
            Client::Zookeeper(client) => {
                client.sync("/").await.ok()?;
                match client.get_data(&format!("/{key}")).await {
                    Err(Error::NoNode) => Some(None),
                    found => Some(Some(to_text(&found.ok()?.0))),
                }
            }
            Client::Consul(api) => api.get(&format!("kv/{key}?raw&consistent")).await,
            Client::Vault(api) => {
                let Some(text) = api.get(&format!("{MOUNT}/{key}")).await? else { return Some(None) };
                let secret: Value = serde_json::from_str(&text).ok()?;
                Some(Some(secret["data"]["value"].as_str()?.to_owned()))
            }
        }
    }

    /// etcd stores the commit index of an entry only with the next one, and `--force-new-cluster` drops what is beyond that index.
    pub(super) async fn store_commit_index(&self) {
        if let Client::Etcd(client) = self {
            client.lease_client().grant(3600, None).await.expect("a lease");
        }
    }

    /// Removes all old revisions of etcd. The other systems have none.
    pub(super) async fn compact(&self) {
        let Client::Etcd(client) = self else { return };
        let answer = client.kv_client().get("any", None).await.expect("etcd answers");
        let revision = answer.header().expect("a header").revision();
        let options = CompactionOptions::new().with_physical();
        if let Err(error) = client.kv_client().compact(revision, Some(options)).await {
            assert!(error.to_string().contains("has been compacted"), "{error}");
        }
    }
}
