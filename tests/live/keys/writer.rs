//! A client of etcd or ZooKeeper. Each change returns its revision or zxid, after the cluster has acknowledged it.

use super::{Entry, Keys, read_etcd, start_runtime};
use crate::common::wait;
use etcd_client::{CompactionOptions, PutOptions};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::runtime::Runtime;
use zookeeper_client::{Acls, Client, CreateMode, Error};

pub(crate) struct Writer {
    /// It ends first, so that no session is closed: that would be a change.
    runtime: Runtime,
    connection: Connection,
}

enum Connection {
    Etcd(Box<etcd_client::Client>),
    Zookeeper { address: String, client: Box<Client>, sessions: BTreeMap<i64, Client> },
}

async fn open_session(address: &str) -> Result<Client, Error> {
    let connector = Client::connector().with_session_timeout(Duration::from_secs(Writer::LEASE_TTL_S as u64));
    connector.with_connection_timeout(Duration::from_secs(20)).with_fail_eagerly().connect(address).await
}

/// Of the last znode that was created or deleted.
async fn read_last_child_change(client: &Client) -> i64 {
    client.check_stat("/w").await.expect("read").expect("the parent").pzxid
}

impl Writer {
    /// Longer than a test. ZooKeeper needs it as its `maxSessionTimeout`.
    pub(crate) const LEASE_TTL_S: i64 = 3600;

    pub(crate) fn connect(endpoint: &str) -> Writer {
        let runtime = start_runtime();
        let mut connection = None;
        wait("a connection", || {
            connection = runtime.block_on(async {
                let Some(address) = endpoint.strip_prefix("zk://") else {
                    let client = etcd_client::Client::connect([endpoint], None).await.ok()?;
                    return Some(Connection::Etcd(Box::new(client)));
                };
                let client = Box::new(open_session(address).await.ok()?);
                client.mkdir("/w", &CreateMode::Persistent.with_acls(Acls::anyone_all())).await.ok()?;
                Some(Connection::Zookeeper { address: address.to_owned(), client, sessions: BTreeMap::new() })
            });
            connection.is_some()
        });
        let mut writer = Writer { runtime, connection: connection.expect("it is there") };
        writer.read_keys();
        writer
    }

    /// Waits until the cluster serves.
    pub(crate) fn read_keys(&mut self) -> Keys {
        let mut keys = None;
        wait("the cluster serves", || {
            keys = self.runtime.block_on(async {
                match &mut self.connection {
                    Connection::Etcd(client) => Some(read_etcd(client).await?.1),
                    Connection::Zookeeper { client, sessions, .. } => {
                        for session in sessions.values() {
                            session.sync("/").await.ok()?;
                        }
                        read_zookeeper(client).await
                    }
                }
            });
            keys.is_some()
        });
        keys.expect("they are there")
    }

    /// A znode gets its owner only when it is created.
    pub(crate) fn put(&mut self, key: &str, entry: &Entry) -> i64 {
        self.runtime.block_on(async {
            match &mut self.connection {
                Connection::Etcd(client) => {
                    let options = PutOptions::new().with_lease(entry.owner);
                    let answer = client.put(format!("w/{key}"), entry.value.as_str(), Some(options)).await;
                    answer.expect("written").header().expect("a header").revision()
                }
                Connection::Zookeeper { client, sessions, .. } => {
                    let (client, mode) = match entry.owner {
                        0 => (&**client, CreateMode::Persistent),
                        owner => (&sessions[&owner], CreateMode::Ephemeral),
                    };
                    let (path, value) = (format!("/w/{key}"), entry.value.as_bytes());
                    match client.set_data(&path, value, None).await {
                        Err(Error::NoNode) => {
                            let options = mode.with_acls(Acls::anyone_all());
                            client.create(&path, value, &options).await.expect("created").0.mzxid
                        }
                        changed => changed.expect("written").mzxid,
                    }
                }
            }
        })
    }

    /// The key must exist.
    pub(crate) fn delete(&mut self, key: &str) -> i64 {
        self.runtime.block_on(async {
            match &mut self.connection {
                Connection::Etcd(client) => {
                    let answer = client.delete(format!("w/{key}"), None).await.expect("deleted");
                    answer.header().expect("a header").revision()
                }
                Connection::Zookeeper { client, .. } => {
                    client.delete(&format!("/w/{key}"), None).await.expect("deleted");
                    read_last_child_change(client).await
                }
            }
        })
    }

    /// Returns the id of the lease or the session.
    pub(crate) fn grant_lease(&mut self) -> i64 {
        self.runtime.block_on(async {
            match &mut self.connection {
                Connection::Etcd(client) => {
                    client.lease_grant(Writer::LEASE_TTL_S, None).await.expect("granted").id()
                }
                Connection::Zookeeper { address, sessions, .. } => {
                    let session = open_session(address).await.expect("a session");
                    let id = session.session_id().0;
                    sessions.insert(id, session);
                    id
                }
            }
        })
    }

    /// The lease must have a key.
    pub(crate) fn revoke_lease(&mut self, owner: i64) -> i64 {
        match &mut self.connection {
            Connection::Etcd(client) => {
                let answer = self.runtime.block_on(client.lease_revoke(owner)).expect("revoked");
                answer.header().expect("a header").revision()
            }
            Connection::Zookeeper { client, sessions, .. } => {
                sessions.remove(&owner);
                wait("the session is closed", || {
                    let keys = self.runtime.block_on(read_zookeeper(client));
                    keys.is_some_and(|keys| keys.values().all(|entry| entry.owner != owner))
                });
                self.runtime.block_on(read_last_child_change(client))
            }
        }
    }

    /// ZooKeeper has no such request.
    pub(crate) fn compact(&mut self, revision: i64) {
        if let Connection::Etcd(client) = &mut self.connection {
            let options = CompactionOptions::new().with_physical();
            self.runtime.block_on(client.compact(revision, Some(options))).expect("compacted");
        }
    }
}

async fn read_zookeeper(client: &Client) -> Option<Keys> {
    client.sync("/").await.ok()?;
    let mut keys = Keys::new();
    for name in client.list_children("/w").await.ok()? {
        let (value, stat) = client.get_data(&format!("/w/{name}")).await.ok()?;
        keys.insert(name, Entry { value: String::from_utf8(value).ok()?, owner: stat.ephemeral_owner });
    }
    Some(keys)
}
