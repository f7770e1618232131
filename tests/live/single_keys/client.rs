//! A client of any system, in which no code of quorate takes part. Names have no `/` at the start.

use crate::common::{PATIENCE, wait};
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use tokio::runtime::Runtime;
use zookeeper_client::{Acls, CreateMode, CreateOptions, Error};

pub(super) const OPEN: CreateOptions<'static> = CreateMode::Persistent.with_acls(Acls::anyone_all());

pub(super) struct Client {
    runtime: Runtime,
    connection: Connection,
}

enum Connection {
    Etcd(Box<etcd_client::Client>),
    Zookeeper(Box<zookeeper_client::Client>),
    Consul(reqwest::Client, String),
}

fn to_path(name: &[u8]) -> String {
    format!("/{}", std::str::from_utf8(name).expect("UTF-8"))
}

fn to_url(name: &[u8]) -> String {
    format!("kv/{}", percent_encode(name, NON_ALPHANUMERIC))
}

impl Client {
    pub(super) fn connect(system: &str, endpoint: &str) -> Client {
        let runtime = crate::keys::start_runtime();
        let connection = runtime.block_on(async {
            match system {
                "etcd" => Connection::Etcd(Box::new(
                    etcd_client::Client::connect([endpoint], None).await.expect("a client"),
                )),
                "consul" => Connection::Consul(
                    reqwest::Client::builder().no_proxy().build().expect("a client"),
                    endpoint.to_owned(),
                ),
                _ => {
                    let connector = zookeeper_client::Client::connector().with_session_timeout(PATIENCE);
                    Connection::Zookeeper(Box::new(
                        connector.connect(endpoint.trim_start_matches("zk://")).await.expect("a session"),
                    ))
                }
            }
        });
        Client { runtime, connection }
    }

    /// As quorate is given it.
    pub(super) fn name_key(&self, name: &str) -> String {
        if matches!(self.connection, Connection::Zookeeper(_)) { format!("/{name}") } else { name.to_owned() }
    }

    /// A leader may be killed meanwhile.
    fn repeat<T>(&self, request: impl AsyncFn() -> Option<T>) -> T {
        let mut answer = None;
        wait("an answer", || {
            answer = self
                .runtime
                .block_on(async { tokio::time::timeout(Duration::from_secs(20), request()).await.ok()? });
            answer.is_some()
        });
        answer.expect("it is there")
    }

    pub(super) fn on_zookeeper<T>(
        &self,
        request: impl AsyncFnOnce(&zookeeper_client::Client) -> Result<T, Error>,
    ) -> T {
        let Connection::Zookeeper(client) = &self.connection else { unreachable!("another system") };
        self.runtime.block_on(request(client)).expect("ZooKeeper accepts it")
    }

    /// The inner `None` is the status 404.
    async fn send(&self, method: Method, path: &str, body: &[u8]) -> Option<Option<Vec<u8>>> {
        let Connection::Consul(http, endpoint) = &self.connection else { unreachable!("another system") };
        let answer =
            http.request(method, format!("{endpoint}/v1/{path}")).body(body.to_vec()).send().await.ok()?;
        match answer.status().as_u16() {
            200 | 409 => Some(Some(answer.bytes().await.ok()?.to_vec())),
            status => (status == 404).then_some(None),
        }
    }

    pub(super) fn on_consul(&self, method: Method, path: &str, body: &str) -> Value {
        let answer = self.repeat(async || self.send(method.clone(), path, body.as_bytes()).await);
        answer.map_or(Value::Null, |body| serde_json::from_slice(&body).expect("JSON"))
    }

    pub(super) fn put(&self, name: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        let (name, value) = (name.as_ref(), value.as_ref());
        self.repeat(async || match &self.connection {
            Connection::Etcd(client) => client.kv_client().put(name, value, None).await.ok().map(drop),
            Connection::Consul(..) => self.send(Method::PUT, &to_url(name), value).await?.map(drop),
            Connection::Zookeeper(client) => {
                let path = to_path(name);
                match client.create(&path, value, &OPEN).await {
                    Err(Error::NodeExists) => client.set_data(&path, value, None).await.ok().map(drop),
                    Err(Error::NoNode) => client.mkdir(path.rsplit_once('/')?.0, &OPEN).await.ok().and(None),
                    created => created.ok().map(drop),
                }
            }
        });
    }

    /// With a lease or a session.
    pub(super) fn put_owned(&self, name: &str) {
        match &self.connection {
            Connection::Etcd(client) => self.repeat(async || {
                let lease = client.lease_client().grant(3600, None).await.ok()?.id();
                client
                    .kv_client()
                    .put(name, "alive", Some(etcd_client::PutOptions::new().with_lease(lease)))
                    .await
                    .ok()
                    .map(drop)
            }),
            Connection::Zookeeper(_) => {
                let options = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
                self.on_zookeeper(async |client| {
                    client.create(&self.name_key(name), b"alive", &options).await
                });
            }
            Connection::Consul(..) => {
                let session = self.on_consul(Method::PUT, "session/create", "{}");
                let path = format!("kv/{name}?acquire={}", session["ID"].as_str().expect("an id"));
                assert_eq!(self.on_consul(Method::PUT, &path, "alive"), true);
            }
        }
    }

    pub(super) fn get(&self, name: impl AsRef<[u8]>) -> Option<Vec<u8>> {
        let name = name.as_ref();
        self.repeat(async || match &self.connection {
            Connection::Etcd(client) => Some(
                client.kv_client().get(name, None).await.ok()?.kvs().first().map(|kv| kv.value().to_vec()),
            ),
            Connection::Consul(..) => {
                self.send(Method::GET, &format!("{}?raw&consistent", to_url(name)), b"").await
            }
            Connection::Zookeeper(client) => {
                match client.sync("/").await.and(client.get_data(&to_path(name)).await) {
                    Err(Error::NoNode) => Some(None),
                    read => Some(Some(read.ok()?.0)),
                }
            }
        })
    }

    /// `-` for a missing key.
    pub(super) fn read_all(&self, names: &[&str]) -> String {
        let values = names.iter().map(|name| {
            self.get(name).map_or("-".to_owned(), |value| String::from_utf8_lossy(&value).into())
        });
        values.collect::<Vec<_>>().join(" ")
    }

    pub(super) fn delete(&self, name: impl AsRef<[u8]>) {
        let name = name.as_ref();
        self.repeat(async || match &self.connection {
            Connection::Etcd(client) => client.kv_client().delete(name, None).await.ok().map(drop),
            Connection::Consul(..) => self.send(Method::DELETE, &to_url(name), b"").await?.map(drop),
            Connection::Zookeeper(client) => client.delete(&to_path(name), None).await.ok(),
        });
    }

    /// All keys below `NAME/`, in one request.
    pub(super) fn delete_tree(&self, name: &str) {
        self.repeat(async || match &self.connection {
            Connection::Etcd(client) => {
                let options = etcd_client::DeleteOptions::new().with_prefix();
                client.kv_client().delete(format!("{name}/"), Some(options)).await.ok().map(drop)
            }
            Connection::Consul(..) => {
                self.send(Method::DELETE, &format!("kv/{name}/?recurse"), b"").await?.map(drop)
            }
            Connection::Zookeeper(client) => {
                let mut paths = vec![self.name_key(name)];
                for at in 0.. {
                    let Some(path) = paths.get(at).cloned() else { break };
                    paths.extend(
                        client.list_children(&path).await.ok()?.iter().map(|child| format!("{path}/{child}")),
                    );
                }
                let mut multi = client.new_multi_writer();
                paths.iter().rev().try_for_each(|path| multi.add_delete(path, None)).ok()?;
                multi.commit().await.ok().map(drop)
            }
        });
    }
}
