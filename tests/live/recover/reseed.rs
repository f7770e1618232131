//! ZooKeeper and Consul: two of three killed for good, with a client that stays connected.

use super::kill_helpers::{KilledRuns, Which, tell};
use super::oracle::{data_dir, runtime, take_disks};
use super::reseed_rollback::name_last_run;
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::consul::WITH_WAL;
use crate::versions;
use quorate::target::TlsFiles;
use quorate::transport::Deadline;
use quorate::transport::http::HttpClient;
use quorate::transport::tls::TlsMaterial;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use zookeeper_client::{Acl, Acls, AuthId, Client, CreateMode, Error, Permission};

/// How long one request may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

const SESSION_TIMEOUT: Duration = Duration::from_secs(240);

/// A session must not end because a recovery on a busy machine takes a minute: by default 40 s are the most.
/// The AdminServer takes a third of a start; recoveries without these options have one.
pub(crate) const LONG_SESSIONS: [&str; 2] =
    ["--server-arg=maxSessionTimeout=300000", "--server-arg=admin.enableServer=false"];

/// Keys that a test writes.
pub(super) const KEYS: usize = 200;

/// A client that is connected to one member, and stays.
pub(crate) enum Store {
    Zookeeper(Runtime, Client),
    Consul(Runtime, HttpClient, String),
}

impl Store {
    pub(crate) fn open(endpoint: &str) -> Store {
        Store::open_with_session(endpoint, SESSION_TIMEOUT)
    }

    fn open_with_session(endpoint: &str, timeout: Duration) -> Store {
        let runtime = runtime();
        if let Some(server) = endpoint.strip_prefix("zk://") {
            let connector = Client::connector().with_session_timeout(timeout);
            // The library's default is this share of the session, however long that is.
            let connector = connector.with_connection_timeout(SESSION_TIMEOUT * 2 / 5);
            let client = runtime.block_on(connector.connect(server)).expect("connects");
            return Store::Zookeeper(runtime, client);
        }
        let tls = TlsMaterial::load(&TlsFiles::default()).expect("no files");
        Store::Consul(runtime, HttpClient::new(&tls).expect("a client"), endpoint.to_owned())
    }

    /// Whether the write was acknowledged.
    pub(crate) fn put(&self, key: &str) -> bool {
        match self {
            Store::Zookeeper(runtime, client) => runtime.block_on(async {
                let (path, options) =
                    (format!("/{key}"), CreateMode::Persistent.with_acls(Acls::anyone_all()));
                let created = client.create(&path, b"v", &options);
                // One that was given up may have been carried out.
                matches!(
                    tokio::time::timeout(REQUEST_TIMEOUT, created).await,
                    Ok(Ok(_) | Err(Error::NodeExists))
                )
            }),
            Store::Consul(runtime, http, endpoint) => {
                let url = format!("{endpoint}/v1/kv/{key}");
                let put = http.put(&url, b"v", None, Deadline::after(REQUEST_TIMEOUT));
                runtime.block_on(put).is_ok_and(|answer| answer.status == 200)
            }
        }
    }

    /// The zxid or the index of the write, if it was acknowledged.
    pub(super) fn put_numbered(&self, key: &str) -> Option<u64> {
        match self {
            Store::Zookeeper(runtime, client) => runtime.block_on(async {
                let (path, options) =
                    (format!("/{key}"), CreateMode::Persistent.with_acls(Acls::anyone_all()));
                let created =
                    tokio::time::timeout(REQUEST_TIMEOUT, client.create(&path, b"v", &options)).await;
                Some(created.ok()?.ok()?.0.czxid.cast_unsigned())
            }),
            Store::Consul(runtime, http, endpoint) => {
                let body = serde_json::json!([{ "KV": { "Verb": "set", "Key": key } }]).to_string();
                let url = format!("{endpoint}/v1/txn");
                let put = http.put(&url, body.as_bytes(), None, Deadline::after(REQUEST_TIMEOUT));
                let answer: serde_json::Value =
                    serde_json::from_slice(&runtime.block_on(put).ok()?.body).ok()?;
                answer["Results"][0]["KV"]["ModifyIndex"].as_u64()
            }
        }
    }

    /// Only an administrator may create nodes below the root.
    pub(super) fn forbid_new_nodes(&self) {
        let Store::Zookeeper(runtime, client) = self else { return };
        let read_only = [Acl::new(Permission::READ, AuthId::anyone())];
        runtime.block_on(client.set_acl("/", &read_only, None)).expect("is set");
    }

    pub(crate) fn fill(&self, prefix: &str) {
        for number in 0..KEYS {
            wait("a write succeeds", || self.put(&format!("{prefix}{number}")));
        }
    }

    /// What Consul answers to a PUT, or without a body to a GET.
    pub(crate) fn ask_consul(&self, path: &str, body: Option<&[u8]>) -> String {
        let Store::Consul(runtime, http, endpoint) = self else { return String::new() };
        let (url, deadline) = (format!("{endpoint}/v1/{path}"), Deadline::after(REQUEST_TIMEOUT));
        let answer = runtime.block_on(async {
            match body {
                Some(body) => http.put(&url, body, None, deadline).await,
                None => http.get(&url, deadline).await,
            }
        });
        String::from_utf8_lossy(&answer.expect("an answer").body).into_owned()
    }

    /// Keys that the member has itself.
    pub(crate) fn keys(&self) -> Vec<String> {
        match self {
            Store::Zookeeper(runtime, client) => {
                runtime.block_on(client.list_children("/")).expect("a list").into_iter().collect()
            }
            Store::Consul(runtime, http, endpoint) => {
                let url = format!("{endpoint}/v1/kv/?keys&stale");
                let answer = runtime.block_on(http.get(&url, Deadline::after(REQUEST_TIMEOUT)));
                serde_json::from_slice(&answer.expect("an answer").body).expect("a list")
            }
        }
    }
}

/// A cluster of three with some keys, and a client of its first member.
pub(super) fn filled(backend: &str, version: &str) -> (Cluster, Store) {
    filled_with_session(backend, version, SESSION_TIMEOUT)
}

fn filled_with_session(backend: &str, version: &str, session: Duration) -> (Cluster, Store) {
    let longest = format!("--server-arg=maxSessionTimeout={}", session.as_millis());
    let options: &[&str] = if backend == "zookeeper" { &[&longest, LONG_SESSIONS[1]] } else { &[] };
    let cluster = Cluster::of(backend, version, 3, options);
    cluster.wait_for_quorum_state("healthy");
    let store = Store::open_with_session(cluster.endpoints()[0], session);
    store.fill("w");
    (cluster, store)
}

pub(crate) fn lose_two(cluster: &Cluster) {
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
}

/// Epoch and token of the next holder of a lock.
pub(super) fn take_token(cluster: &Cluster, endpoint: &str) -> (u64, u64) {
    let scheme = format!("{}://", cluster.lab["backend"].as_str().expect("a system"));
    let target = endpoint.replace("http://", &scheme);
    let script = "echo $FENCE_EPOCH $FENCE_TOKEN";
    let ran =
        cluster.home.run(&["lock", "exec", "--ttl=30s", &target, "token", "--", "sh", "-c", script]).exits(0);
    let (epoch, token) = ran.stdout.trim().split_once(' ').expect("two numbers");
    (epoch.parse().expect("a number"), token.parse().expect("a number"))
}

/// Every member has all keys of the test, and these.
pub(super) fn has_keys(cluster: &Cluster, more: &[&str]) {
    let expected =
        (0..KEYS).map(|number| format!("w{number}")).chain(more.iter().map(|key| (*key).to_owned()));
    let expected: Vec<String> = expected.collect();
    for endpoint in cluster.endpoints() {
        let store = Store::open(endpoint);
        wait("the member has all keys", || {
            let found = store.keys();
            expected.iter().all(|key| found.contains(key))
        });
    }
}

fn recover(cluster: &Cluster, verb: &str) -> CommandResult {
    cluster.run(&["recover", verb, "--yes"])
}

fn two_lost_disks(backend: &str, version: &str) {
    let (cluster, client) = filled(backend, version);
    lose_two(&cluster);
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    assert_eq!((&plan["backend"], &plan["loss"]["kind"]), (&backend.into(), &"at-risk".into()));
    let script = cluster.run(&["recover", "plan", "-o", "script"]).exits(4);
    script.says(&["cannot be written as scripts", &format!("{backend}-stuck-quorum")]);
    assert_eq!(plan["members"][0]["becomes"], "unchanged");
    cluster.run(&["recover", "run", "--dry-run"]).exits(0);
    recover(&cluster, "run").exits(0);
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_eq!(report["clusters"][0]["quorum"]["voters"], 3);
    wait("the client that stayed writes again", || client.put("after"));
    let rollback = cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(4);
    rollback.says(&["a client has written", "after"]);
    has_keys(&cluster, &["after"]);
}

cases!(two_lost_disks {
    zookeeper_3_8("zookeeper", "3.8.0"),
    consul("consul", versions::consul()),
} matrix {
    consul_1_13("consul", "1.13.9"),
    consul_wal("consul", WITH_WAL),
});

/// Before there is a quorum again, the way back gives the old files.
fn rolled_back(backend: &str, part: &str) {
    let (cluster, _client) =
        filled(backend, if backend == "consul" { versions::consul() } else { versions::zookeeper() });
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    let refused = cluster.run(&["recover", "plan"]).exits(4);
    refused.says(&["n2 and n3 are stopped", "--assume-dead"]);
    let old = data_dir(&cluster, 1).join(part);
    let listed = || {
        // Consul's server makes its new files itself: without one, there are none.
        let mut names: Vec<_> = std::fs::read_dir(&old)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| (entry.file_name(), entry.metadata().map(|about| about.len()).ok()))
            .collect();
        names.sort();
        names
    };
    let before = listed();
    let config = std::fs::read_to_string(cluster.config()).expect("readable");
    // Declared one directory too deep, its whole data would count as lost.
    let dir = data_dir(&cluster, 1);
    let [right, deep] =
        [dir.clone(), dir.join(part)].map(|dir| format!("data_dir = {:?}", dir.display().to_string()));
    let wrong = cluster.home.file("deep.toml", &config.replace(&right, &deep));
    let wrong = [
        "recover",
        "plan",
        "--assume-dead",
        "n2",
        "--assume-dead",
        "n3",
        "--config",
        wrong.to_str().expect("a path"),
    ];
    cluster.home.run(&wrong).exits(4).says(&[&right]);
    // n2 cannot start: its program is not there.
    let dead = ["--assume-dead", "n2", "--assume-dead", "n3"];
    let broken = cluster.home.file("broken.toml", &config.replace("lab start --dir", "lab no-start --dir"));
    let broken = broken.to_str().expect("a path");
    let mut args = vec!["recover", "run", "--yes", "--config", broken];
    args.extend(dead);
    cluster.home.run(&args).exits(75).says(&["start-n2 failed", "recover rollback"]);
    assert_ne!(listed(), before, "the old data is aside");
    cluster.home.run(&["recover", "rollback", "--yes", "--config", broken]).exits(0);
    assert_eq!(listed(), before);
    cluster.lab("start", &["n2", "n3"]);
    cluster.wait_for_quorum_state("healthy");
    has_keys(&cluster, &[]);
}

#[test]
fn a_zookeeper_server_that_does_not_start_gets_its_old_files_back() {
    rolled_back("zookeeper", "version-2");
}

#[test]
fn a_consul_server_that_does_not_start_gets_its_old_files_back() {
    rolled_back("consul", "raft");
}

/// A member that quorate could not reach comes back with its old disk: it takes the data that was written since.
fn left_out_and_back(backend: &str, version: &str) {
    let (cluster, client) = filled(backend, version);
    cluster.lab("kill", &["n3"]);
    // It may have been the leader.
    wait("the others go on without n3", || client.put("n3-has-not"));
    cluster.lab("kill", &["n2"]);
    take_disks(&cluster, &[1]);
    cluster.wait_for_quorum_state("lost");
    let config = std::fs::read_to_string(cluster.config()).expect("readable");
    let (known, of_n3) = config.split_once(".members.n3]").expect("n3 is last");
    let without_host: Vec<&str> = of_n3.lines().filter(|line| !line.starts_with("host")).collect();
    let text = format!("{known}.members.n3]{}", without_host.join("\n"));
    let config = cluster.home.file("far.toml", &text);
    let config = config.to_str().expect("a path");
    cluster.home.run(&["recover", "plan", "--config", config]).exits(4).says(&["--assume-dead=n3"]);
    let run = ["recover", "run", "--yes", "--config", config, "--assume-dead", "n3"];
    cluster.home.run(&run).exits(0);
    wait("the client that stayed writes again", || client.put("after"));
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
    has_keys(&cluster, &["n3-has-not", "after"]);
}

#[test]
fn a_zookeeper_server_that_was_left_out_comes_back() {
    left_out_and_back("zookeeper", versions::zookeeper());
}

#[test]
fn a_consul_server_that_was_left_out_comes_back() {
    left_out_and_back("consul", versions::consul());
}

/// All members are on other machines.
fn from_another_machine(backend: &str, version: &str) {
    let (cluster, client) = filled(backend, version);
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    lose_two(&cluster);
    ssh.run(&cluster, &["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    wait("the client that stayed writes again", || client.put("after"));
    has_keys(&cluster, &["after"]);
}

#[test]
fn zookeeper_is_recovered_from_another_machine() {
    from_another_machine("zookeeper", versions::zookeeper());
}

#[test]
fn consul_is_recovered_from_another_machine() {
    from_another_machine("consul", versions::consul());
}

/// The servers have their logs on disks of their own, and the lost disks are only those of the data.
#[test]
fn zookeeper_with_separate_logs() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["--signal", "TERM", "n1", "n2", "n3"]);
    let mut config = std::fs::read_to_string(cluster.config()).expect("readable");
    for member in 0..3 {
        let data = data_dir(&cluster, member);
        let log = data.with_extension("log");
        std::fs::create_dir(&log).expect("a directory");
        std::fs::remove_dir_all(data.join("version-2")).expect("removed");
        let settings = data.with_file_name("zoo.cfg");
        let text = std::fs::read_to_string(&settings).expect("readable");
        std::fs::write(&settings, format!("{text}dataLogDir={}\n", log.display())).expect("written");
        let line = format!("data_dir = {:?}\n", data.display().to_string());
        config = config.replace(&line, &format!("{line}wal_dir = {:?}\n", log.display().to_string()));
    }
    cluster.lab("start", &["n1", "n2", "n3"]);
    cluster.wait_for_quorum_state("healthy");
    let client = Store::open(cluster.endpoints()[0]);
    client.fill("w");
    client.forbid_new_nodes();
    lose_two(&cluster);
    cluster.run(&["recover", "plan"]).exits(4).says(&["`dataLogDir` of n2 is unknown", "`wal_dir`"]);
    let config = cluster.home.file("logs.toml", &config);
    cluster.home.run(&["recover", "run", "--yes", "--config", config.to_str().expect("a path")]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    has_keys(&cluster, &[]);
}

#[test]
fn zookeeper_with_tls() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--tls"]);
    let take_lock = || {
        let lock = [
            "lock",
            "exec",
            "--config",
            cluster.config(),
            "--ttl=30s",
            "job",
            "--",
            "printenv",
            "FENCE_TOKEN",
        ];
        cluster.home.run(&lock).exits(0).stdout.trim().parse::<u64>().expect("a token")
    };
    cluster.wait_until_warm();
    let before = take_lock();
    lose_two(&cluster);
    recover(&cluster, "run").exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert!(take_lock() >> 32 > (before >> 32) + 1000, "the epoch was raised");
}

/// What people try first: the survivor is started again. With access control it then knows no token.
fn a_consul_server_that_was_restarted_without_a_leader(version: &str) {
    let cluster = Cluster::of("consul", version, 3, &["--tls"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.lab("start", &["n1"]);
    wait("n1 answers", || {
        cluster.wait_for_quorum_state("lost").json()["clusters"][0]["members"][0]["reachable"] == true
    });
    // As if quorate had never seen this cluster.
    for file in std::fs::read_dir(cluster.home.path("state/quorate")).expect("readable").flatten() {
        if file.file_name().to_string_lossy().starts_with("last-run-") {
            std::fs::remove_file(file.path()).expect("removed");
        }
    }
    cluster.wait_for_quorum_state("unknown");
    recover(&cluster, "run").exits(0);
    cluster.wait_for_quorum_state("healthy");
    // What a leader writes for access control is not taken for the write of a client.
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
}

cases!(a_consul_server_that_was_restarted_without_a_leader { bolt_db(versions::consul()), wal(WITH_WAL) });

/// Killed at every call of a kind, it comes to the same end.
fn killed_again_and_again(backend: &str, version: &str, has_locks: bool, call: &str) {
    // Hundreds of killed runs take over ten minutes on a busy machine, and the session has to outlast them.
    let (cluster, client) = filled_with_session(backend, version, Duration::from_secs(4 * 3600));
    if has_locks {
        take_token(&cluster, cluster.endpoints()[0]);
    }
    let outage = Instant::now();
    lose_two(&cluster);
    let config = cluster.config().to_owned();
    let runs = KilledRuns { cluster, config };
    let kills = runs.chain("run", call, Which::of(1), usize::MAX);
    assert!(kills > 0, "{call} is never called");
    tell(&format!("{backend}: killed {kills} times at {call}"));
    runs.cluster.wait_for_quorum_state("healthy");
    // ZooKeeper's client doubles its pause after each failed connection, so its last pause can be as long as the outage.
    let next_connection = Deadline::after(outage.elapsed());
    while backend == "zookeeper" && !client.put("after") && !next_connection.remaining().is_zero() {
        std::thread::sleep(Duration::from_secs(1));
    }
    wait("the client that stayed writes again", || client.put("after"));
    has_keys(&runs.cluster, &["after"]);
}

fn zookeeper_is_recovered_after_kills(call: &str) {
    killed_again_and_again("zookeeper", versions::zookeeper(), false, call);
}

fn consul_is_recovered_after_kills(call: &str) {
    killed_again_and_again("consul", versions::consul(), false, call);
}

fn consul_is_recovered_with_a_restart_after_kills(call: &str) {
    killed_again_and_again("consul", versions::consul(), true, call);
}

fn a_wal_is_recovered_after_kills(call: &str) {
    killed_again_and_again("consul", WITH_WAL, true, call);
}

/// The renames, in the group that is given, and in a sweep every other call that writes.
macro_rules! for_each_call {
    ($function:ident $($renames:tt)*) => {
        cases!($function $($renames)* sweep {
            fsync("fsync"),
            fchmod("fchmod"),
            other_changes("mkdir,mkdirat,renameat,ftruncate,copy_file_range"),
            requests("writev,sendto"),
            write("write"),
        });
    };
}

for_each_call!(zookeeper_is_recovered_after_kills { renameat2("renameat2") });
for_each_call!(consul_is_recovered_after_kills { renameat2("renameat2") });
for_each_call!(consul_is_recovered_with_a_restart_after_kills {} matrix { renameat2("renameat2") });
for_each_call!(a_wal_is_recovered_after_kills {} matrix { renameat2("renameat2") });
