//! A lab whose writer records what was acknowledged, and what operators do to its data.

use super::client::{Api, Change, Client, MOUNT, Verb};
use super::files::Files;
use super::judge::{KnownCopy, Record};
use crate::cluster::{Cluster, PATIENT_ETCDCTL};
use crate::common::{Finish, wait};
use crate::versions;
use quorate::facts::BackendKind;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use tokio::runtime::Runtime;

/// Consul takes 64 operations in a transaction.
const BATCH: usize = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Logs {
    Whole,
    /// Servers keep little of their logs, and etcd is compacted before each copy.
    Cut,
}

/// A data directory or a backup to return to.
pub(super) struct Saved {
    pub(super) path: PathBuf,
    record: Record,
}

pub(super) struct History {
    pub(super) cluster: Cluster,
    pub(super) record: Record,
    pub(super) copies: Vec<KnownCopy>,
    /// The member that the writer uses.
    pub(super) member: usize,
    backend: BackendKind,
    logs: Logs,
    next_write: usize,
    /// The keys that are read back to confirm the record.
    watched: BTreeSet<String>,
    client: Option<Client>,
    runtime: Runtime,
}

fn start_cluster(backend: BackendKind, nodes: usize, logs: Logs) -> Cluster {
    let (version, always, to_cut): (_, &[&str], &[&str]) = match backend {
        BackendKind::Etcd => (versions::etcd(), &[], &["--server-arg=--snapshot-count=5"]),
        BackendKind::Zookeeper => (
            versions::zookeeper(),
            // A standalone server has no epochs.
            &[
                "--server-arg=standaloneEnabled=false",
                "--server-arg=-Dzookeeper.admin.rateLimiterIntervalInMS=0",
            ],
            &["--server-arg=snapCount=6"],
        ),
        BackendKind::Consul => (versions::consul(), &[], &["--server-arg=-hcl=raft_trailing_logs=1"]),
        BackendKind::Vault => ("2.0.1", &[], &[]),
    };
    let options = [always, if logs == Logs::Cut { to_cut } else { &[] }].concat();
    Cluster::of(backend.name(), version, nodes, &options)
}

fn copy_directory(from: &Path, to: &Path) {
    Command::new("cp").args(["-a", "--sparse=always"]).args([from, to]).finish().exits(0);
}

impl History {
    pub(super) fn begin(backend: BackendKind, nodes: usize, logs: Logs) -> History {
        let mut history = History {
            cluster: start_cluster(backend, nodes, logs),
            record: Record::default(),
            copies: Vec::new(),
            member: 0,
            backend,
            logs,
            next_write: 0,
            watched: ["never-written".to_owned()].into(),
            client: None,
            runtime: crate::keys::start_runtime(),
        };
        if backend == BackendKind::Vault && logs == Logs::Cut {
            let file = history.data_dir(0).with_file_name("vault.json");
            let mut settings: Value =
                serde_json::from_slice(&std::fs::read(&file).expect("its settings")).expect("JSON");
            settings["storage"]["raft"]["trailing_logs"] = "1".into();
            history.stop("TERM");
            std::fs::write(file, settings.to_string()).expect("written");
            history.start();
        }
        history.set_up();
        history
    }

    /// Goes on in a new lab, with other addresses.
    pub(super) fn move_to_foreign_cluster(&mut self) -> Cluster {
        self.stop("KILL");
        let old = std::mem::replace(&mut self.cluster, start_cluster(self.backend, 1, self.logs));
        self.record = Record { birth: self.record.birth + 1, ..Record::default() };
        self.set_up();
        old
    }

    /// Begins again without data, with the same settings.
    pub(super) fn wipe(&mut self) {
        self.stop("KILL");
        self.empty_data_dir();
        self.record = Record { birth: self.record.birth + 1, ..Record::default() };
        self.cluster.lab("start", &["n1"]);
        if self.backend == BackendKind::Vault {
            let api = self.open_api(0);
            wait("Vault answers", || {
                self.runtime.block_on(api.call(Method::GET, "sys/init", vec![])).is_some()
            });
            let made: Value = self.runtime.block_on(async {
                let answer = api.put("sys/init", json!({ "secret_shares": 1, "secret_threshold": 1 })).await;
                answer.expect("Vault is initialised").json().await.expect("JSON")
            });
            for (file, secret) in [("unseal-key", &made["keys"][0]), ("token", &made["root_token"])] {
                std::fs::write(self.lab_file(file), secret.as_str().expect("a secret")).expect("written");
            }
        }
        self.set_up();
    }

    fn set_up(&mut self) {
        self.connect();
        if self.backend == BackendKind::Vault {
            let (api, path) = (self.open_api(0), format!("sys/mounts/{MOUNT}"));
            wait("a mount", || self.runtime.block_on(api.put(&path, json!({ "type": "kv" }))).is_some());
            self.count_write();
        }
    }

    fn count_write(&mut self) {
        self.next_write += 1;
        self.record.writes.insert(self.next_write);
    }

    fn describe_member(&self, member: usize) -> &Value {
        &self.cluster.lab["members"][member]
    }

    pub(super) fn data_dir(&self, member: usize) -> PathBuf {
        self.describe_member(member)["data_dir"].as_str().expect("a directory").into()
    }

    fn lab_file(&self, name: &str) -> PathBuf {
        Path::new(self.cluster.lab["dir"].as_str().expect("a directory")).join(name)
    }

    fn read_lab_file(&self, name: &str) -> String {
        std::fs::read_to_string(self.lab_file(name)).expect("a file of the lab").trim().to_owned()
    }

    fn list_arguments(&self) -> Vec<&str> {
        let arguments = self.describe_member(0)["spec"]["arguments"].as_array().expect("arguments");
        arguments.iter().filter_map(Value::as_str).collect()
    }

    fn open_api(&self, member: usize) -> Api {
        let base = format!("{}/v1", self.cluster.endpoints()[member]);
        match self.backend {
            BackendKind::Zookeeper => Api::new(
                format!("http://127.0.0.1:{}/commands", self.describe_member(member)["ports"]["admin"]),
                // The root node is open to any user.
                Some(("Authorization", "digest operator:secret".to_owned())),
            ),
            BackendKind::Vault => Api::new(base, Some(("X-Vault-Token", self.read_lab_file("token")))),
            BackendKind::Etcd | BackendKind::Consul => Api::new(base, None),
        }
    }

    /// A server that is down or unsealed ignores it.
    fn unseal(&self) {
        if self.backend == BackendKind::Vault {
            for member in 0..self.cluster.endpoints().len() {
                let key = json!({ "key": self.read_lab_file("unseal-key") });
                self.runtime.block_on(self.open_api(member).put("sys/unseal", key));
            }
        }
    }

    /// Waits until the member serves what the record says.
    pub(super) fn connect(&mut self) {
        self.client = None;
        let mut client = None;
        wait("the server has the recorded values", || {
            self.unseal();
            let (endpoint, api) = (self.cluster.endpoints()[self.member], self.open_api(self.member));
            let attempt = async {
                let client = Client::connect(self.backend, endpoint, api).await?;
                // A server that is not ready may deny a key, so one that exists comes first.
                for key in self.record.values.keys().take(1).chain(&self.watched) {
                    (client.read(key).await?.as_ref() == self.record.values.get(key)).then_some(())?;
                }
                Some(client)
            };
            let limited = async { tokio::time::timeout(Duration::from_secs(20), attempt).await.ok()? };
            client = self.runtime.block_on(limited);
            client.is_some()
        });
        self.client = client;
    }

    fn client(&self) -> &Client {
        self.client.as_ref().expect("the server runs")
    }

    pub(super) fn stop(&mut self, signal: &str) {
        self.cluster.lab("kill", &["n1", "--signal", signal]);
        self.client = None;
    }

    pub(super) fn start(&mut self) {
        self.cluster.lab("start", &["n1"]);
        self.connect();
    }

    /// A value is `head` and the number of its write.
    fn commit(&mut self, verb: Verb, keys: &[String], head: &str) {
        let numbered = keys.iter().zip(self.next_write + 1..);
        let changes: Vec<Change> = numbered
            .map(|(key, number)| Change { verb, key: key.clone(), value: format!("{head}{number:06}") })
            .collect();
        self.runtime.block_on(self.client().write(&changes)).expect("the write is acknowledged");
        for Change { key, value, .. } in changes {
            self.count_write();
            let old = match verb {
                Verb::Delete => self.record.values.remove(&key),
                Verb::Create | Verb::Overwrite => self.record.values.insert(key, value),
            };
            assert_eq!(old.is_none(), verb == Verb::Create, "each write has an effect");
        }
    }

    /// One request for each key.
    pub(super) fn change(&mut self, verb: Verb, keys: impl IntoIterator<Item = String>) {
        for key in keys {
            self.watched.insert(key.clone());
            self.commit(verb, &[key], "v");
        }
    }

    pub(super) fn fill(&mut self, keys: &[String]) {
        let batch = if keys.len() > BATCH { BATCH } else { 1 };
        keys.chunks(batch).for_each(|keys| self.commit(Verb::Create, keys, "v"));
    }

    /// As a document of which only the last line changes.
    pub(super) fn overwrite_with_long_value(&mut self, key: &str) {
        self.watched.insert(key.to_owned());
        self.commit(Verb::Overwrite, &[key.to_owned()], &"line ".repeat(400));
    }

    pub(super) fn write_beside_values(&mut self, key: &str) {
        self.runtime.block_on(self.client().write_beside_values(key)).expect("the write is acknowledged");
        self.count_write();
    }

    pub(super) fn delete_all_keys(&mut self) {
        let keys: Vec<String> = self.record.values.keys().cloned().collect();
        keys.chunks(BATCH).for_each(|keys| self.commit(Verb::Delete, keys, ""));
    }

    /// For a leader without its followers.
    pub(super) fn write_in_vain(&self, key: &str) {
        let changes =
            [Change { verb: Verb::Create, key: key.to_owned(), value: "unacknowledged".to_owned() }];
        let write =
            async { tokio::time::timeout(Duration::from_secs(3), self.client().write(&changes)).await.ok()? };
        assert!(self.runtime.block_on(write).is_none(), "a write without a quorum is acknowledged");
    }

    fn note(&mut self, name: String, files: Files) {
        self.copies.push(KnownCopy { name, record: self.record.clone(), files });
    }

    pub(super) fn note_disk(&mut self, name: &str, member: usize) {
        let mut files = None;
        wait("a sound disk", || {
            files = Files::read_disk(self.backend, &self.data_dir(member));
            files.is_some()
        });
        self.note(name.to_owned(), files.expect("it was read"));
    }

    /// The disk of the running server and a backup. For a backup, a server takes a snapshot, and that cuts its log.
    pub(super) fn note_copies(&mut self, name: &str) -> Saved {
        let running = format!("{name}, running");
        match self.logs {
            Logs::Whole => self.note_disk(&running, self.member),
            Logs::Cut => self.runtime.block_on(self.client().compact()),
        }
        let path = self.back_up();
        self.note(format!("{name}, backup"), Files::read_backup(&path));
        if self.logs == Logs::Cut {
            self.note_disk(&running, self.member);
        }
        Saved { path, record: self.record.clone() }
    }

    pub(super) fn note_stopped(&mut self, name: &str) {
        self.stop("TERM");
        self.note_disk(&format!("{name}, stopped"), 0);
    }

    fn snapshot_route(&self) -> &'static str {
        if self.backend == BackendKind::Vault { "sys/storage/raft/snapshot" } else { "snapshot" }
    }

    /// In the vendor's way.
    fn back_up(&self) -> PathBuf {
        let dir = self.cluster.home.path(&format!("backup-{}", self.copies.len()));
        std::fs::create_dir(&dir).expect("a directory");
        if self.backend == BackendKind::Etcd {
            let mut etcdctl = Command::new(Path::new(self.cluster.program()).with_file_name("etcdctl"));
            etcdctl.args(PATIENT_ETCDCTL).args(["--endpoints", self.cluster.endpoints()[self.member]]);
            etcdctl.args(["snapshot", "save"]).arg(dir.join("snapshot")).finish().exits(0);
            return dir.join("snapshot");
        }
        self.runtime.block_on(async {
            let answer = self.open_api(self.member).call(Method::GET, self.snapshot_route(), vec![]).await;
            let answer = answer.expect("a snapshot");
            let zxid =
                answer.headers().get("last_zxid").and_then(|zxid| zxid.to_str().ok()?.strip_prefix("0x"));
            let path = dir.join(zxid.map_or("snapshot".to_owned(), |zxid| format!("snapshot.{zxid}")));
            std::fs::write(&path, answer.bytes().await.expect("all of it")).expect("written");
            path
        })
    }

    /// In the vendor's way, and outside of `snapshots`.
    pub(super) fn save_backup(&mut self) -> Saved {
        let path = self.back_up();
        self.note("backup".to_owned(), Files::read_backup(&path));
        Saved { path, record: self.record.clone() }
    }

    pub(super) fn compact(&self) {
        self.runtime.block_on(self.client().compact());
    }

    pub(super) fn back_up_with_quorate(&mut self, name: &str) -> Saved {
        self.cluster.run(&["snapshot", "save", "--to", name]).exits(0);
        let path = self.cluster.home.path(name);
        self.note(format!("{name}, backup of quorate"), Files::read_backup(&path));
        Saved { path, record: self.record.clone() }
    }

    /// The disk as a follower would have it. The server goes on in the same term.
    pub(super) fn save_disk(&self, name: &str) -> Saved {
        let path = self.cluster.home.path(name);
        self.runtime.block_on(self.client().store_commit_index());
        self.cluster.lab("pause", &["n1"]);
        copy_directory(&self.data_dir(0), &path);
        self.cluster.lab("resume", &["n1"]);
        Saved { path, record: self.record.clone() }
    }

    /// The id of a ZooKeeper server is a setting.
    fn empty_data_dir(&self) {
        for entry in std::fs::read_dir(self.data_dir(0)).expect("a directory").flatten() {
            let path = entry.path();
            if entry.file_name() != "myid" {
                let removed =
                    if path.is_dir() { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) };
                removed.expect("removed");
            }
        }
    }

    /// Leaves the server stopped.
    pub(super) fn return_to(&mut self, disk: &Saved) {
        self.stop("KILL");
        std::fs::remove_dir_all(self.data_dir(0)).expect("removed");
        copy_directory(&disk.path, &self.data_dir(0));
        self.record = disk.record.clone();
    }

    /// The vendor's recovery from one survivor.
    pub(super) fn recover_by_hand(&mut self, disk: &Saved) {
        self.return_to(disk);
        let write_peers = |id: &str, port: &str| {
            let address = format!("127.0.0.1:{}", self.describe_member(0)["ports"][port]);
            let peers = json!([{ "id": id, "address": address, "non_voter": false }]);
            std::fs::write(self.data_dir(0).join("raft/peers.json"), peers.to_string()).expect("written");
        };
        match self.backend {
            BackendKind::Etcd => {
                let mut etcd = Command::new(self.cluster.program());
                etcd.args(self.list_arguments()).arg("--force-new-cluster").stderr(Stdio::null());
                let _forced = KilledOnDrop(etcd.spawn().expect("etcd starts"));
                self.connect();
            }
            BackendKind::Zookeeper => {}
            BackendKind::Consul => write_peers(&self.read_lab_file("n1/data/node-id"), "server"),
            BackendKind::Vault => write_peers("n1", "cluster"),
        }
        self.start();
    }

    /// Over the data of the running server.
    pub(super) fn restore_by_hand(&mut self, backup: &Saved) {
        self.record = backup.record.clone();
        if self.backend == BackendKind::Etcd {
            self.stop("KILL");
            std::fs::remove_dir_all(self.data_dir(0)).expect("removed");
            let wanted =
                ["--name=", "--data-dir=", "--initial-cluster=", "--initial-cluster-token=", "--initial-adv"];
            let mut flags = self.list_arguments();
            flags.retain(|flag| wanted.iter().any(|start| flag.starts_with(start)));
            let mut etcdutl = Command::new(Path::new(self.cluster.program()).with_file_name("etcdutl"));
            etcdutl.args(["snapshot", "restore"]).arg(&backup.path).args(flags).finish().exits(0);
            return self.start();
        }
        let (method, route) = match self.backend {
            BackendKind::Zookeeper => (Method::POST, "restore"),
            _ => (Method::PUT, self.snapshot_route()),
        };
        let archive = std::fs::read(&backup.path).expect("the backup");
        self.runtime.block_on(self.open_api(0).call(method, route, archive)).expect("it is restored");
        self.connect();
        // ZooKeeper restores only its memory. Without a snapshot, its next start would replay the undone transactions.
        if self.backend == BackendKind::Zookeeper {
            let api = self.open_api(0);
            self.runtime
                .block_on(api.call(Method::GET, "snapshot?streaming=false", vec![]))
                .expect("a snapshot");
        }
    }

    /// Over the data of the running server.
    pub(super) fn restore_with_quorate(&mut self, backup: &Saved) {
        self.client = None;
        let mut quorate = self.cluster.home.quorate();
        quorate.args(["recover", "run", "--yes", "--replace-data", "--config", self.cluster.config()]);
        quorate.arg("--snapshot").arg(&backup.path);
        std::thread::scope(|scope| {
            let run = scope.spawn(|| quorate.finish());
            while !run.is_finished() {
                self.unseal();
                std::thread::sleep(Duration::from_millis(300));
            }
            run.join().expect("it ends").exits(0);
        });
        self.record = backup.record.clone();
        self.connect();
    }
}

struct KilledOnDrop(std::process::Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
