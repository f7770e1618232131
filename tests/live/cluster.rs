//! Real clusters made with `quorate lab`, gone when dropped. A server that is not there fails the test, and the message says
//! how to get it.

use crate::common::{CommandResult, Home, PATIENCE, pause_since};
use crate::needs;
use quorate::host::ProcessStat;
use quorate::transport::Deadline;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Instant;

/// The versions of etcd that are promised.
pub(crate) const VERSIONS: [&str; 4] = ["3.4.23", "3.5.37", "3.6.18", "3.7.5"];

/// Options of etcdctl for a request that must succeed. Its defaults are 2 s and 5 s.
pub(crate) const PATIENT_ETCDCTL: [&str; 2] = ["--dial-timeout=60s", "--command-timeout=60s"];

/// A cluster of real servers in a home of its own.
pub(crate) struct Cluster {
    /// Its home.
    pub(crate) home: Home,
    /// What `lab up -o json` said.
    pub(crate) lab: Value,
}

impl Cluster {
    /// etcd of exactly this version, plain, on loopback.
    pub(crate) fn etcd(version: &str, nodes: usize) -> Cluster {
        Cluster::etcd_with(version, nodes, &[])
    }

    /// The same with more options of `lab up`.
    pub(crate) fn etcd_with(version: &str, nodes: usize, options: &[&str]) -> Cluster {
        Cluster::of("etcd", version, nodes, options)
    }

    /// ZooKeeper of exactly this version, on loopback.
    pub(crate) fn zookeeper(version: &str, nodes: usize, options: &[&str]) -> Cluster {
        Cluster::of("zookeeper", version, nodes, options)
    }

    /// Servers of any system, of exactly this version, with more options of `lab up`.
    pub(crate) fn of(backend: &str, version: &str, nodes: usize, options: &[&str]) -> Cluster {
        needs::server(backend, version);
        if backend == "zookeeper" {
            needs::group(&["zookeeper", "alone"]);
        }
        let home = Home::new();
        let nodes = nodes.to_string();
        let mut args =
            vec!["lab", "up", backend, "-o", "json", "--server-version", version, "--nodes", &nodes];
        args.extend(options);
        let up = home.run(&args);
        assert_eq!(up.code, 0, "a server is missing or does not start: {}", up.describe());
        let cluster = Cluster { lab: up.json(), home };
        cluster.accept_a_nearly_full_machine();
        cluster
    }

    /// `disk-space` warns below 5% free, which says nothing about a test's cluster. A disk that a test fills is still critical.
    fn accept_a_nearly_full_machine(&self) {
        let disk = rustix::fs::statvfs(self.config()).expect("the disk of the lab");
        // The margin is for what other tests write meanwhile.
        if disk.f_bavail * 100 < disk.f_blocks * 7 {
            let limits = "\npolicy.disk_free_warn = 0.001\npolicy.disk_free_critical = 0.001\nbackend =";
            let config = std::fs::read_to_string(self.config()).expect("a config file");
            std::fs::write(self.config(), config.replacen("\nbackend =", limits, 1)).expect("written");
        }
    }

    /// Its config file.
    pub(crate) fn config(&self) -> &str {
        self.lab["config"].as_str().expect("a config path")
    }

    /// What clients connect to, by position.
    pub(crate) fn endpoints(&self) -> Vec<&str> {
        let members = self.lab["members"].as_array().expect("members");
        members.iter().map(|m| m["endpoint"].as_str().expect("an endpoint")).collect()
    }

    /// Its first member as a target of the command line.
    pub(crate) fn target(&self) -> String {
        self.endpoints()[0].replace("http://", "etcd://")
    }

    /// The server program its members run.
    pub(crate) fn program(&self) -> &str {
        self.lab["members"][0]["spec"]["program"].as_str().expect("a program")
    }

    /// A client of our own to the first member, to put things in and to look.
    pub(crate) async fn client(&self) -> etcd_client::Client {
        quorate::transport::tls::install_provider();
        etcd_client::Client::connect([self.endpoints()[0]], None).await.expect("connects")
    }

    /// Runs a command with its config file.
    pub(crate) fn run(&self, args: &[&str]) -> CommandResult {
        let mut all = args.to_vec();
        all.extend(["--config", self.config()]);
        self.home.run(&all)
    }

    /// `check -o json` with more options.
    pub(crate) fn check(&self, options: &[&str]) -> CommandResult {
        let mut args = vec!["check", "-o", "json"];
        args.extend(options);
        self.run(&args)
    }

    /// `lab VERB MEMBER…`.
    #[track_caller]
    pub(crate) fn lab(&self, verb: &str, members: &[&str]) {
        let mut args = vec!["lab", verb];
        args.extend(members);
        self.home.run(&args).exits(0);
    }

    /// Checks until quorum is in this state, for it takes a moment until a cluster has noticed; the last check.
    #[track_caller]
    pub(crate) fn wait_for_quorum_state(&self, state: &str) -> CommandResult {
        let deadline = Deadline::after(PATIENCE);
        loop {
            let asked = Instant::now();
            let ran = self.check(&[]);
            let cluster = ran.json()["clusters"][0].take();
            if cluster["quorum"]["state"] == state {
                return ran;
            }
            let facts = ["quorum", "members", "unreachable"].map(|key| format!("{key}: {}", cluster[key]));
            assert!(!deadline.remaining().is_zero(), "quorum is not {state}:\n{}", facts.join("\n"));
            pause_since(asked);
        }
    }

    /// What clients of this member connect to.
    pub(crate) fn endpoint_of(&self, name: &str) -> String {
        let members = self.lab["members"].as_array().expect("members");
        let member = members.iter().find(|m| m["name"] == name).expect("a member of that name");
        member["endpoint"].as_str().expect("an endpoint").to_owned()
    }

    /// Checks until the cluster is healthy and answers in time: a Java server's first answers are slow. A warning about a
    /// slow read can stay.
    #[track_caller]
    pub(crate) fn wait_until_warm(&self) -> CommandResult {
        let deadline = Deadline::after(PATIENCE * 2);

        loop {
            let asked = Instant::now();
            let ran = self.wait_for_quorum_state("healthy");
            let report = ran.json();
            let findings = report["clusters"][0]["findings"].as_array().expect("findings").clone();
            let slow = |f: &Value| {
                f["status"] != "pass"
                    && f["check"] == "linearizable-read"
                    && (f["severity"] == "critical" || f["status"] == "unknown")
                    || f["status"] == "unknown" && f["severity"] == "critical"
            };
            if !findings.iter().any(slow) || deadline.remaining().is_zero() {
                return ran;
            }
            pause_since(asked);
        }
    }

    /// Names of members with this role.
    pub(crate) fn with_role(&self, role: &str) -> Vec<String> {
        let report = self.wait_for_quorum_state("healthy").json();
        let members = report["clusters"][0]["members"].as_array().expect("members").clone();
        let of_role = members.iter().filter(|m| m["role"] == role);
        of_role.map(|m| m["name"].as_str().expect("a name").to_owned()).collect()
    }
}

/// The directory with the programs or jars of a server.
pub(crate) fn server_dir(server: &str, version: &str) -> PathBuf {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/servers");
    let output =
        Command::new(script).args(["--list", &format!("{server}@{version}")]).output().expect("it runs");
    let line = String::from_utf8_lossy(&output.stdout).into_owned();
    let directory = line.split('\t').nth(2).unwrap_or("-").trim();
    assert_ne!(directory, "-", "{server} {version} is missing: scripts/servers --all");
    PathBuf::from(directory)
}

/// Whether anything of a process is left that holds files or ports.
pub(crate) fn alive(pid: u64) -> bool {
    let stat = std::fs::read(Path::new("/proc").join(pid.to_string()).join("stat"));
    stat.is_ok_and(|stat| !ProcessStat::parse(&stat).expect("a stat line").is_dead())
}

/// Process ids of a lab's members.
pub(crate) fn pids(lab: &Value) -> Vec<u64> {
    lab["members"].as_array().into_iter().flatten().filter_map(|m| m["pid"].as_u64()).collect()
}

/// Processes that use all idle time of the processors until dropped.
pub(crate) struct BusyMachine(Vec<Child>);

impl BusyMachine {
    pub(crate) fn new() -> BusyMachine {
        needs::whole_machine();
        let loops = std::iter::repeat_with(|| {
            Command::new("nice").args(["-n19", "sh", "-c", "while :; do :; done"]).spawn().expect("sh runs")
        });
        BusyMachine(loops.take(2 * std::thread::available_parallelism().map_or(2, usize::from)).collect())
    }
}

impl Drop for BusyMachine {
    fn drop(&mut self) {
        for process in &mut self.0 {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
