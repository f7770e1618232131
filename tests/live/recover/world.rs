//! A stuck cluster of any system, and what can happen around its recovery. Every write goes through n1, so n1 has them all.

use super::consul_wal::switch_to_bolt_db;
use super::helpers::{with, with_command};
use super::interrupt::kill_when_it_says;
use super::kill_helpers::tell;
use super::oracle::{Ctl, data_dir, take_disks};
use super::reseed::{LONG_SESSIONS, Store};
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::consul::WITH_WAL;
use crate::versions;
use std::path::PathBuf;
use std::process::Command;

pub(super) const NAMES: [&str; 3] = ["n1", "n2", "n3"];

pub(super) struct World {
    pub(super) cluster: Cluster,
    backend: &'static str,
    /// As the lab's, but n2 does not start while `broken()` exists, and its status is unknown while `silent()` does.
    pub(super) config: String,
    /// Options of every new plan.
    pub(super) options: Vec<&'static str>,
    /// Of the keys that it writes. It begins with `w`.
    prefix: &'static str,
    acknowledged: Vec<String>,
}

impl World {
    /// Besides the systems, `backend` can be `consul_wal`, or `consul_mixed`: there n3 has BoltDB.
    pub(super) fn healthy(backend: &'static str) -> World {
        World::healthy_with_prefix(backend, "w")
    }

    pub(super) fn healthy_with_prefix(backend: &'static str, prefix: &'static str) -> World {
        let cluster = match backend {
            "etcd" => Cluster::etcd(versions::etcd(), 3),
            "zookeeper" => Cluster::zookeeper(versions::zookeeper(), 3, &LONG_SESSIONS),
            "consul" => Cluster::of(backend, versions::consul(), 3, &[]),
            _ => Cluster::of("consul", WITH_WAL, 3, &[]),
        };
        if backend == "consul_mixed" {
            switch_to_bolt_db(&cluster, 2);
        }
        let backend = backend.split('_').next().unwrap_or(backend);
        cluster.wait_for_quorum_state("healthy");
        let mut world = World {
            config: String::new(),
            cluster,
            backend,
            options: Vec::new(),
            prefix,
            acknowledged: Vec::new(),
        };
        let text = std::fs::read_to_string(world.cluster.config()).expect("readable");
        let text =
            with_command(&text, "n2", "start", &format!("[ ! -e {} ] && {{}}", world.broken().display()));
        let text = with_command(
            &text,
            "n2",
            "status",
            &format!("[ ! -e {} ] || exit 127; {{}}", world.silent().display()),
        );
        world.config = world.cluster.home.file("world.toml", &text).display().to_string();
        world.write();
        world
    }

    pub(super) fn stuck(backend: &'static str) -> World {
        let world = World::healthy(backend);
        world.lose(&[1, 2]);
        world
    }

    pub(super) fn broken(&self) -> PathBuf {
        self.cluster.home.path("n2-does-not-start")
    }

    pub(super) fn silent(&self) -> PathBuf {
        self.cluster.home.path("n2-has-no-status")
    }

    /// quorate no longer knows the host of n3, and the operator says that it is dead.
    pub(super) fn leave_out_n3(&mut self) {
        let text = std::fs::read_to_string(&self.config).expect("readable");
        let (known, of_n3) = text.split_once(".members.n3]").expect("n3 is last");
        let without_host: Vec<&str> = of_n3.lines().filter(|line| !line.starts_with("host")).collect();
        std::fs::write(&self.config, format!("{known}.members.n3]{}\n", without_host.join("\n")))
            .expect("written");
        self.options.push("--assume-dead=n3");
    }

    /// Kills them and takes their disks away.
    pub(super) fn lose(&self, members: &[usize]) {
        self.cluster.lab("kill", &members.iter().map(|at| NAMES[*at]).collect::<Vec<_>>());
        take_disks(&self.cluster, members);
        self.cluster.wait_for_quorum_state("lost");
    }

    /// Starts it with the disk that it has lost.
    pub(super) fn bring_back(&self, member: usize) {
        let dir = data_dir(&self.cluster, member);
        std::fs::rename(dir.with_extension("lost"), &dir).expect("nothing is in its place");
        self.cluster.lab("start", &[NAMES[member]]);
    }

    /// The old cluster has a quorum again, takes writes, and is stuck again.
    pub(super) fn serve_for_a_while(&mut self, member: usize) {
        self.bring_back(member);
        self.write();
        self.lose(&[member]);
    }

    pub(super) fn write(&mut self) {
        self.write_through(0);
    }

    pub(super) fn write_through(&mut self, member: usize) {
        let keys: Vec<String> =
            (0..5).map(|number| format!("{}{}", self.prefix, self.acknowledged.len() + number)).collect();
        if self.backend == "etcd" {
            let client = Ctl::new(&self.cluster, member);
            keys.iter()
                .for_each(|key| wait("a write succeeds", || client.run(&["put", key, "v"]).status.success()));
        } else {
            let client = self.connect(member);
            keys.iter().for_each(|key| wait("a write succeeds", || client.put(key)));
        }
        self.acknowledged.extend(keys);
    }

    /// ZooKeeper gives no session without a quorum.
    fn connect(&self, member: usize) -> Store {
        wait("the member follows a leader", || {
            let report = self.cluster.check(&[]).json()["clusters"][0].take();
            let writes = self.acknowledged.len();
            tell(&format!("after {writes} writes: {} {}", report["quorum"], report["members"][member]));
            let role = &report["members"][member]["role"];
            role == "leader" || role == "follower"
        });
        Store::open(self.cluster.endpoints()[member])
    }

    /// `recover VERB --yes`; `run` and `plan` with the options.
    pub(super) fn recover(&self, verb: &str) -> CommandResult {
        with(&self.cluster, &self.config, &self.list_arguments(verb))
    }

    pub(super) fn command(&self, verb: &str) -> Command {
        let mut command = self.cluster.home.quorate();
        command.args(self.list_arguments(verb)).args(["--config", &self.config]);
        command
    }

    fn list_arguments<'a>(&self, verb: &'a str) -> Vec<&'a str> {
        let mut arguments = vec!["recover", verb];
        arguments.extend(if verb == "plan" { ["--output=json"] } else { ["--yes"] });
        arguments.extend(self.options.iter().filter(|_| verb == "run" || verb == "plan"));
        arguments
    }

    pub(super) fn run_until(&self, words: &str) {
        kill_when_it_says(self.command("run"), words);
        // A stop command outlives the run, and would kill a member that is brought back.
        let ours = format!(
            "lab kill --dir {}|--config {}",
            self.cluster.lab["dir"].as_str().expect("a path"),
            self.config
        );
        let find = || Command::new("pgrep").args(["-f", &ours]).output().expect("pgrep runs");
        wait("its commands have ended", || !find().status.success());
    }

    #[track_caller]
    pub(super) fn assert_no_write_is_lost(&mut self) {
        // A member that acknowledges a write has all earlier ones of its cluster.
        self.write();
        let list_keys = || match self.backend {
            "etcd" => Ctl::new(&self.cluster, 0).keys("w").into_iter().collect(),
            _ => self.connect(0).keys(),
        };
        let mut found: Vec<String> = Vec::new();
        wait("n1 has applied the last write", || {
            found = list_keys();
            self.acknowledged.last().is_some_and(|last| found.contains(last))
        });
        let lost: Vec<&String> = self.acknowledged.iter().filter(|key| !found.contains(key)).collect();
        assert!(lost.is_empty(), "acknowledged and lost: {lost:?}");
    }
}
