//! What a backup holds, by the programs of its system.

use super::{Entry, Keys, read_etcd, start_runtime};
use crate::cluster::{Cluster, server_dir};
use crate::common::{CommandResult, url, wait};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

#[derive(Debug, Clone, Default)]
pub(crate) struct BackupContent {
    /// Revision or zxid; 0 for Consul.
    pub(crate) position: i64,
    pub(crate) keys: Keys,
    /// In seconds, as granted, for each lease of etcd that a key has.
    pub(crate) ttls: BTreeMap<i64, i64>,
}

pub(crate) struct BackupLoader(Loader);

enum Loader {
    /// With the content of each file by its hash: a server starts only once for it.
    Etcd(PathBuf, BTreeMap<u64, BackupContent>),
    /// One JVM for all backups.
    Zookeeper(Process),
    /// One server, to which each backup is restored.
    Consul(Box<Cluster>),
}

/// It is killed with the test.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

impl BackupLoader {
    pub(crate) fn new(backend: &str, version: &str) -> BackupLoader {
        BackupLoader(match backend {
            "etcd" => Loader::Etcd(server_dir(backend, version), BTreeMap::new()),
            "consul" => Loader::Consul(Box::new(Cluster::of(backend, version, 1, &[]))),
            _ => {
                let mut java = Command::new("java");
                java.args(["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp"]);
                java.arg(server_dir(backend, version).join("*"));
                java.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/live/keys/LoadTree.java"));
                java.stdin(Stdio::piped()).stdout(Stdio::piped());
                Loader::Zookeeper(Process(java.spawn().expect("java starts")))
            }
        })
    }

    pub(crate) fn load(&mut self, backup: &Path) -> BackupContent {
        match &mut self.0 {
            Loader::Etcd(programs, known) => {
                let mut hasher = DefaultHasher::new();
                std::fs::read(backup).expect("a snapshot").hash(&mut hasher);
                known.entry(hasher.finish()).or_insert_with(|| load_etcd(programs, backup)).clone()
            }
            Loader::Zookeeper(java) => load_zookeeper(&mut java.0, backup),
            Loader::Consul(cluster) => load_consul(cluster, backup),
        }
    }
}

fn finish(command: &mut Command) -> CommandResult {
    CommandResult::new(format!("{command:?}"), &command.output().expect("it starts"))
}

fn load_etcd(programs: &Path, backup: &Path) -> BackupContent {
    let dir = tempfile::tempdir().expect("a directory");
    let (data, endpoint) = (dir.path().join("data"), url());
    let mut restore = Command::new(programs.join("etcdutl"));
    finish(restore.args(["snapshot", "restore"]).arg(backup).arg("--data-dir").arg(&data)).exits(0);
    let mut server = Command::new(programs.join("etcd"));
    server.arg("--data-dir").arg(&data).args(["--listen-peer-urls", &url(), "--unsafe-no-fsync"]);
    server.args(["--listen-client-urls", &endpoint, "--advertise-client-urls", &endpoint]);
    server.args(["--heartbeat-interval=10", "--election-timeout=100"]).stderr(Stdio::null());
    let _server = Process(server.spawn().expect("etcd starts"));
    let runtime = start_runtime();
    let mut content = None;
    wait("the restored server", || {
        content = runtime.block_on(async {
            let mut client = etcd_client::Client::connect([&endpoint], None).await.ok()?;
            let (position, keys) = read_etcd(&mut client).await?;
            let mut ttls = BTreeMap::new();
            for lease in keys.values().map(|entry| entry.owner).filter(|owner| *owner != 0) {
                ttls.insert(lease, client.lease_time_to_live(lease, None).await.ok()?.granted_ttl());
            }
            Some(BackupContent { position, keys, ttls })
        });
        content.is_some()
    });
    content.expect("it is there")
}

fn load_zookeeper(java: &mut Child, backup: &Path) -> BackupContent {
    writeln!(java.stdin.as_mut().expect("a pipe"), "{}", backup.display()).expect("the JVM runs");
    let mut line = String::new();
    BufReader::new(java.stdout.as_mut().expect("a pipe")).read_line(&mut line).expect("an answer");
    let words: Vec<&str> = line.split_whitespace().collect();
    let (zxid, nodes) = words.split_first().expect("ZooKeeper loads the backup");
    let keys = nodes.chunks(3).map(|node| {
        (node[0].to_owned(), Entry { value: node[1].to_owned(), owner: node[2].parse().expect("a session") })
    });
    BackupContent { position: zxid.parse().expect("a zxid"), keys: keys.collect(), ttls: BTreeMap::new() }
}

fn load_consul(cluster: &Cluster, backup: &Path) -> BackupContent {
    let run = |args: &[&str]| {
        let mut consul = Command::new(cluster.program());
        finish(consul.env_clear().env("CONSUL_HTTP_ADDR", cluster.endpoints()[0]).args(args))
    };
    wait("the restore", || run(&["snapshot", "restore", &backup.display().to_string()]).code == 0);
    let listing = run(&["kv", "get", "-recurse", "w/"]).exits(0).stdout;
    let pairs = listing.lines().filter_map(|line| line.strip_prefix("w/")?.split_once(':'));
    let keys = pairs.map(|(name, value)| (name.to_owned(), Entry { value: value.to_owned(), owner: 0 }));
    BackupContent { keys: keys.collect(), ..BackupContent::default() }
}
