//! A writer that knows what was acknowledged, and a holder of a lease, with the clients of each system.

use crate::common::wait;
use etcd_client::{GetOptions, PutOptions};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use zookeeper_client::{Acls, CreateMode};

/// Shorter than most runs, and longer than an election on a busy machine.
const LEASE: Duration = Duration::from_secs(20);
const ATTEMPT: Duration = Duration::from_secs(2);

pub(crate) struct Clients {
    thread: JoinHandle<(BTreeSet<String>, bool)>,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<Mutex<BTreeSet<String>>>,
}

impl Clients {
    /// They take the members in turn, and go on to the next one after an error.
    pub(crate) fn start(system: &str, endpoints: &[&str]) -> Clients {
        let stop = Arc::new(AtomicBool::new(false));
        let acknowledged = Arc::new(Mutex::new(BTreeSet::new()));
        let addresses: Vec<String> =
            endpoints.iter().map(|url| url.rsplit('/').next().expect("a part").to_owned()).collect();
        let (system, stopped, written) = (system.to_owned(), stop.clone(), acknowledged.clone());
        let thread = std::thread::spawn(move || {
            super::block_on(async {
                let session = Session::open(&system, &addresses).await;
                let turns =
                    || addresses.iter().cycle().enumerate().take_while(|_| !stopped.load(Ordering::SeqCst));
                let write = async {
                    for (number, address) in turns() {
                        let key = format!("w{number}");
                        if let Ok(Some(())) =
                            tokio::time::timeout(ATTEMPT, session.write(address, &key)).await
                        {
                            written.lock().expect("whole").insert(key);
                        }
                        tokio::time::sleep(Duration::from_millis(30)).await;
                    }
                };
                let renew = async {
                    for (_, address) in turns() {
                        let _ = tokio::time::timeout(ATTEMPT, session.renew(address)).await;
                        tokio::time::sleep(Duration::from_millis(200)).await;
                    }
                };
                tokio::join!(write, renew);
                for address in addresses.iter().cycle().take(30) {
                    if let Ok(Some(mut keys)) =
                        tokio::time::timeout(ATTEMPT, session.list_keys(address)).await
                    {
                        let is_held = keys.remove("held");
                        return (keys, is_held);
                    }
                    tokio::time::sleep(Duration::from_millis(500)).await;
                }
                (BTreeSet::new(), false)
            })
        });
        let clients = Clients { thread, stop, acknowledged };
        clients.wait_for_writes();
        clients
    }

    pub(crate) fn wait_for_writes(&self) {
        let count = || self.acknowledged.lock().expect("whole").len();
        let before = count();
        wait("writes are acknowledged", || count() >= before + 6);
    }

    /// Fails if a member takes a write, and lacks one that was acknowledged before.
    #[track_caller]
    pub(crate) fn assert_one_cluster(&self, system: &str, endpoints: &[&str]) {
        let acknowledged = self.acknowledged.lock().expect("whole").clone();
        for endpoint in endpoints {
            let address = endpoint.rsplit('/').next().expect("a part");
            let look = async {
                let session = Session::without_lease(system, address).await?;
                session.write(address, &format!("probe-{}", jiff::Timestamp::now().as_nanosecond())).await?;
                session.list_keys(address).await
            };
            if let Ok(Some(found)) = super::block_on(async { tokio::time::timeout(ATTEMPT, look).await }) {
                assert_eq!(
                    acknowledged.difference(&found).next(),
                    None,
                    "{endpoint} takes writes without the data"
                );
            }
        }
    }

    /// Fails unless the cluster takes writes, has all that it acknowledged, and still has the lease.
    #[track_caller]
    pub(crate) fn verify(self) {
        assert!(self.verify_writes(), "the lease has expired");
    }

    /// For a cluster that had no quorum for a while. Returns whether it still has the lease.
    #[track_caller]
    pub(crate) fn verify_writes(self) -> bool {
        self.wait_for_writes();
        self.stop.store(true, Ordering::SeqCst);
        let (found, is_held) = self.thread.join().expect("the clients end");
        let acknowledged = self.acknowledged.lock().expect("whole");
        assert_eq!(
            acknowledged.difference(&found).collect::<Vec<_>>(),
            Vec::<&String>::new(),
            "acknowledged and lost"
        );
        is_held
    }
}

/// Holds the key `held`.
enum Session {
    Etcd(i64),
    Zookeeper(zookeeper_client::Client),
    Consul(String),
}

async fn connect_etcd(address: &str) -> Option<etcd_client::Client> {
    etcd_client::Client::connect([address], None).await.ok()
}

/// A session ends if the ensemble has no quorum for longer than its timeout.
async fn reconnect(client: &zookeeper_client::Client, address: &str) -> Option<zookeeper_client::Client> {
    match client.state().is_terminated() {
        true => zookeeper_client::Client::connect(address).await.ok(),
        false => Some(client.clone()),
    }
}

async fn ask_consul(address: &str, request: &str, body: &str) -> Option<serde_json::Value> {
    let mut stream = tokio::net::TcpStream::connect(address).await.ok()?;
    let request = format!("{request} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    stream.write_all(request.as_bytes()).await.ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    head.contains(" 200 ").then(|| serde_json::from_str(body).ok())?
}

impl Session {
    async fn open(system: &str, addresses: &[String]) -> Session {
        let first = &addresses[0];
        match system {
            "etcd" => {
                let mut client = connect_etcd(first).await.expect("connects");
                let lease = client.lease_grant(LEASE.as_secs() as i64, None).await.expect("a lease").id();
                client.put("/c/held", "", Some(PutOptions::new().with_lease(lease))).await.expect("held");
                Session::Etcd(lease)
            }
            "zookeeper" => {
                let mut connector = zookeeper_client::Client::connector();
                connector = connector.with_session_timeout(LEASE * 2);
                let client = connector.connect(&addresses.join(",")).await.expect("a session");
                for (path, mode) in [("/c", CreateMode::Persistent), ("/c/held", CreateMode::Ephemeral)] {
                    client.create(path, b"", &mode.with_acls(Acls::anyone_all())).await.expect("created");
                }
                Session::Zookeeper(client)
            }
            _ => {
                // A session of a server's own node ends when that server stops.
                let node = r#"{"Node": "client", "Address": "127.0.0.1"}"#;
                ask_consul(first, "PUT /v1/catalog/register", node).await.expect("registered");
                let session = format!(
                    r#"{{"Node": "client", "NodeChecks": [], "Behavior": "delete", "TTL": "{}s"}}"#,
                    LEASE.as_secs()
                );
                let created = ask_consul(first, "PUT /v1/session/create", &session).await.expect("a session");
                let id = created["ID"].as_str().expect("an id").to_owned();
                ask_consul(first, &format!("PUT /v1/kv/c/held?acquire={id}"), "").await.expect("held");
                Session::Consul(id)
            }
        }
    }

    async fn without_lease(system: &str, address: &str) -> Option<Session> {
        Some(match system {
            "etcd" => Session::Etcd(0),
            "zookeeper" => {
                let client = zookeeper_client::Client::connect(address).await.ok()?;
                // An ensemble without the data lacks the parent.
                let _ = client.create("/c", b"", &CreateMode::Persistent.with_acls(Acls::anyone_all())).await;
                Session::Zookeeper(client)
            }
            _ => Session::Consul(String::new()),
        })
    }

    async fn write(&self, address: &str, key: &str) -> Option<()> {
        let path = format!("/c/{key}");
        match self {
            Session::Etcd(_) => connect_etcd(address).await?.put(path, "", None).await.ok().map(drop),
            Session::Zookeeper(client) => reconnect(client, address)
                .await?
                .create(&path, b"", &CreateMode::Persistent.with_acls(Acls::anyone_all()))
                .await
                .ok()
                .map(drop),
            Session::Consul(_) => ask_consul(address, &format!("PUT /v1/kv{path}"), "").await.map(drop),
        }
    }

    async fn renew(&self, address: &str) -> Option<()> {
        match self {
            Session::Etcd(lease) => {
                connect_etcd(address).await?.lease_keep_alive(*lease).await.ok().map(drop)
            }
            Session::Zookeeper(_) => None,
            Session::Consul(id) => {
                ask_consul(address, &format!("PUT /v1/session/renew/{id}"), "").await.map(drop)
            }
        }
    }

    async fn list_keys(&self, address: &str) -> Option<BTreeSet<String>> {
        let name = |key: &str| key.rsplit('/').next().expect("a part").to_owned();
        Some(match self {
            Session::Etcd(_) => {
                let all = GetOptions::new().with_prefix().with_keys_only();
                let found = connect_etcd(address).await?.get("/c/", Some(all)).await.ok()?;
                found.kvs().iter().map(|pair| name(pair.key_str().expect("text"))).collect()
            }
            Session::Zookeeper(client) => {
                let client = reconnect(client, address).await?;
                client.sync("/c").await.ok()?;
                client.list_children("/c").await.ok()?.into_iter().collect()
            }
            Session::Consul(_) => {
                let keys = ask_consul(address, "GET /v1/kv/c/?keys&consistent", "").await?;
                keys.as_array()?.iter().map(|key| name(key.as_str().expect("text"))).collect()
            }
        })
    }
}
