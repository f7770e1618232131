//! kill -9 of quorate at its write-type system calls, by strace, on real clusters.
//!
//! A recovery that is killed once takes as long as a whole one. So kills are chained: a process is killed at its first
//! call of a kind, the next one, which resumes, at its second, and so on until one has finished a step; then again from
//! the first. Each call is a kill in the middle of what all the kills before it left, and one recovery is enough for one
//! kind of call. strace counts the calls of each thread, and each process begins to count again.
//!
//! By default only some calls are taken, always the same. `make test-sweep` takes every one (`QUORATE_SWEEP=all`);
//! `QUORATE_SWEEP_SEED=N` takes others.

use super::kill_helpers::{KilledRuns, Which, is_all, tell};
use super::mounts::{Disks, SEPARATE_LOGS, data_dirs, declare_logs, empty_dir, wal_dirs};
use super::oracle::{data_dir, runtime};
use super::stuck::written;
use crate::cluster::{Cluster, alive};
use crate::common::PATIENCE;
use crate::versions;
use quorate::transport::Deadline;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

pub(super) const KEYS: usize = 40;
/// Members that start together wait up to 7 s for each other's hashes without it.
const QUICK: &str = "--server-arg=--feature-gates=InitialCorruptCheck=false";

/// A cluster that can be made stuck again and again.
pub(super) struct Stuck {
    /// Where its data directories and those of its logs are mount points; unmounted first.
    disks: Option<Disks>,
    runs: KilledRuns,
    template: PathBuf,
    /// Where the survivor's files are listed with their hashes, each time it was stopped or is started.
    listed: [PathBuf; 2],
    /// The survivor's process.
    pub(super) pid: u64,
}

impl std::ops::Deref for Stuck {
    type Target = KilledRuns;

    fn deref(&self) -> &KilledRuns {
        &self.runs
    }
}

impl Stuck {
    pub(super) fn new() -> Stuck {
        let cluster = Cluster::etcd_with(versions::etcd(), 3, &[QUICK]);
        Stuck::of(cluster, None)
    }

    /// With data directories and logs on mount points.
    fn in_mounts() -> Stuck {
        let cluster = Cluster::etcd_with(versions::etcd(), 3, &[QUICK, SEPARATE_LOGS[0]]);
        declare_logs(&cluster);
        let dirs = [data_dirs(&cluster), wal_dirs(&cluster)].concat();
        let disks = Disks::mount(&cluster, &dirs);
        Stuck::of(cluster, Some(disks))
    }

    fn of(cluster: Cluster, disks: Option<Disks>) -> Stuck {
        cluster.wait_for_quorum_state("healthy");
        let runtime = runtime();
        runtime.block_on(async {
            let mut client = cluster.client().await;
            for key in 0..KEYS {
                client.put(format!("w{key}"), vec![b'v'; 2000], None).await.expect("acknowledged");
            }
        });
        let home = &cluster.home;
        home.run(&["lab", "kill", "--signal", "TERM", "n1", "n2", "n3"]).exits(0);
        let template = home.path("template");
        std::fs::create_dir(&template).expect("a directory");
        let dirs = match &disks {
            Some(disks) => disks.mounted.clone(),
            None => data_dirs(&cluster),
        };
        for (at, dir) in dirs.iter().enumerate() {
            copy(dir, &template.join(at.to_string()));
        }
        let listed = ["stopped", "started"].map(|name| home.path(name));
        let config = home.path("sweep.toml");
        let runs = KilledRuns { cluster, config: config.display().to_string() };
        let mut stuck = Stuck { disks, runs, template, listed, pid: 0 };
        std::fs::write(config, stuck.config()).expect("written");
        stuck.reset();
        stuck
    }

    /// The lab's own config file, but the survivor's files are listed after it stops and before it starts.
    fn config(&self) -> String {
        let text = std::fs::read_to_string(self.cluster.config()).expect("the lab's config file");
        let list = |file: &Path| {
            let dir = data_dir(&self.cluster, 0).join("member");
            let log = &wal_dirs(&self.cluster)[0];
            let log = if self.disks.is_some() { log.display().to_string() } else { String::new() };
            // What a run leaves in a mounted directory is not the server's.
            format!(
                "(find {} {log} -type f ! -path '*.quorate-*' -exec sha256sum {{}} + | sort -k2 >'{}')",
                dir.display(),
                file.display()
            )
        };
        let lines = text.lines().map(|line| {
            if !line.starts_with("service") || !line.contains(" n1\"") {
                return line.to_owned();
            }
            let [stopped, started] = &self.listed;
            let line = line.replacen("start = \"", &format!("start = \"{} && ", list(started)), 1);
            line.replacen("--signal TERM n1\"", &format!("--signal TERM n1 && {}\"", list(stopped)), 1)
        });
        lines.map(|line| line + "\n").collect()
    }

    fn data(&self) -> PathBuf {
        data_dir(&self.cluster, 0)
    }

    /// Everything as it was when two of three were lost.
    pub(super) fn reset(&mut self) {
        let home = &self.cluster.home;
        home.run(&["lab", "kill", "n1", "n2", "n3"]);
        for (at, dir) in self.disks.iter().flat_map(|disks| &disks.mounted).enumerate() {
            empty_dir(dir);
            let whole = self.template.join(at.to_string()).join(".");
            let copied = Command::new("cp").arg("-a").arg(whole).arg(dir).status();
            assert!(copied.expect("cp runs").success());
        }
        for member in (0..3).filter(|_| self.disks.is_none()) {
            let dir = data_dir(&self.cluster, member);
            for entry in std::fs::read_dir(dir.parent().expect("a parent")).expect("readable").flatten() {
                if entry.file_name().to_string_lossy().starts_with("data") {
                    // A run leaves directories, and files that mark them.
                    let path = entry.path();
                    let removed = match path.is_dir() {
                        true => std::fs::remove_dir_all(&path),
                        false => std::fs::remove_file(&path),
                    };
                    removed.expect("removed");
                }
            }
            copy(&self.template.join(member.to_string()), &dir);
        }
        for gone in [home.path("state/quorate/recover"), self.listed[0].clone(), self.listed[1].clone()] {
            let _ = std::fs::remove_dir_all(&gone).or_else(|_| std::fs::remove_file(&gone));
        }
        self.cluster.lab("start", &["n1", "n2", "n3"]);
        self.cluster.wait_for_quorum_state("healthy");
        self.cluster.lab("kill", &["n2", "n3"]);
        for member in [1, 2] {
            match &self.disks {
                Some(disks) => [member, member + 3].iter().for_each(|at| empty_dir(&disks.mounted[*at])),
                None => std::fs::remove_dir_all(data_dir(&self.cluster, member)).expect("the disk is gone"),
            }
        }
        self.cluster.wait_for_quorum_state("lost");
        let status = home.run(&["lab", "status", "-o", "json"]).json();
        self.pid = find_pid(&status, "n1").expect("the survivor runs");
    }

    /// As the undisturbed run leaves it.
    pub(super) fn is_recovered(&self, when: &str) {
        let plan = self.journal()[0]["plan"].clone();
        let report = self.cluster.wait_for_quorum_state("healthy").json();
        let cluster = &report["clusters"][0];
        assert_eq!(cluster["cluster_id"], plan["new_cluster_id"], "{when}");
        assert_eq!(cluster["quorum"]["voters"], 3, "{when}");
        for endpoint in self.cluster.endpoints() {
            assert_eq!(written(endpoint), KEYS, "{when}");
        }
        let run = plan["run_id"].as_str().expect("a run id");
        let (above, aside) = match &self.disks {
            Some(disks) => (disks.mounted[0].clone(), format!("member.quorate-{run}")),
            None => (self.data().parent().expect("a parent").to_owned(), format!("data.quorate-{run}")),
        };
        let kept = std::fs::read_dir(above).expect("readable");
        let kept: Vec<String> =
            kept.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        assert!(kept.contains(&aside), "{when}: the old data is kept: {kept:?}");
    }

    /// The survivor is what it was: never stopped, or started on the very bytes it was stopped on.
    fn is_back(&self, when: &str) {
        let [stopped, started] = &self.listed;
        let deadline = Deadline::after(PATIENCE);
        let runs = || {
            let status = self.cluster.home.run(&["lab", "status", "-o", "json"]).json();
            find_pid(&status, "n1").filter(|pid| alive(*pid))
        };
        while runs().is_none() {
            assert!(!deadline.remaining().is_zero(), "{when}: the survivor does not run");
            std::thread::sleep(Duration::from_millis(50));
        }
        if !stopped.exists() {
            assert_eq!(runs(), Some(self.pid), "{when}: it was never stopped");
            return;
        }
        let text = |path: &Path| std::fs::read_to_string(path).expect("a list of files");
        assert_eq!(text(stopped), text(started), "{when}: the bytes are those that were there");
        assert!(text(stopped).contains("member/snap/db"), "{when}");
    }
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().expect("cp runs").success());
}

fn find_pid(status: &Value, member: &str) -> Option<u64> {
    let labs = status["labs"].as_array().into_iter().flatten().chain([status, &status["lab"]]);
    let members = labs.flat_map(|lab| lab["members"].as_array().into_iter().flatten());
    members.filter(|m| m["name"] == member).find_map(|m| m["pid"].as_u64())
}

fn count_kills(call: &str, kills: usize) {
    tell(&format!("{call}: {kills} kills"));
    assert!(kills > 0 || is_all(), "{call} is never called");
}

fn killed_at_any_call_it_resumes_to_the_same_end(call: &str, step: usize) {
    let stuck = Stuck::new();
    count_kills(call, stuck.chain("run", call, Which::of(step), usize::MAX));
    stuck.is_recovered(call);
}

// Calls by which something on the disk changes, and those that carry requests to servers. Files are made by `openat`, of
// which nearly all only read: each that makes one is between two calls of these.
cases!(killed_at_any_call_it_resumes_to_the_same_end {
    renameat2("renameat2", 1),
} matrix {
    fsync("fsync", 4),
} sweep {
    mkdirat("mkdirat", 1),
    fchmod("fchmod", 1),
    mkdir("mkdir", 1),
    flock("flock", 1),
    renameat("renameat", 1),
    unlink("unlink", 1),
    write("write", 1),
    writev("writev", 1),
});

fn killed_before_the_new_cluster_starts_it_goes_back_to_the_same_bytes(call: &str, step: usize) {
    count_kills(call, goes_back(Stuck::new(), call, Which::of(step)));
}

cases!(killed_before_the_new_cluster_starts_it_goes_back_to_the_same_bytes {} matrix {
    renameat2("renameat2", 2),
    fsync("fsync", 7),
} sweep {
    mkdirat("mkdirat", 1),
    fchmod("fchmod", 1),
});

fn on_mount_points_it_resumes_after_kills_as_root(call: &str) {
    let stuck = Stuck::in_mounts();
    assert!(stuck.chain("run", call, Which::of(2), usize::MAX) > 0);
    stuck.is_recovered("in mounts");
}

cases!(on_mount_points_it_resumes_after_kills_as_root {} matrix { renameat2("renameat2") });

fn on_mount_points_it_goes_back_after_kills_as_root(call: &str) {
    assert!(goes_back(Stuck::in_mounts(), call, Which::of(5)) > 0);
}

cases!(on_mount_points_it_goes_back_after_kills_as_root {} matrix { renameat2("renameat2") });

/// The new log has its name and the new data has not: the old data beside it must not count as restored.
#[test]
fn killed_between_the_restored_log_and_its_data_it_restores_again_as_root() {
    let stuck = Stuck::in_mounts();
    stuck.recover("run", Some(("renameat2", 1)));
    let run = stuck.journal()[0]["plan"]["run_id"].as_str().expect("a run id").to_owned();
    let restored = format!("--trace-path={}/member.quorate-{run}.new", stuck.data().display());
    let (status, said) =
        stuck.trace_recovery("resume", &["--trace=renameat2", "--inject=renameat2:signal=KILL", &restored]);
    assert!(status.code().is_none() && !stuck.begun("-verify-offline"), "{said}");
    let (status, said) = stuck.recover("resume", None);
    assert!(status.success(), "{said}");
    stuck.is_recovered("after the second restore");
}

/// Goes back after one kill, after two, and so on, until the kills get so far that the new cluster is started. The way
/// back is killed at each such call as well.
fn goes_back(mut stuck: Stuck, call: &str, which: Which) -> usize {
    let mut kills = 0;
    for killed in (which.first..2000).step_by(which.step) {
        let reached =
            stuck.chain("run", call, Which { first: 1, step: if which.step > 4 { 4 } else { 1 } }, killed);
        if stuck.begun("-start-n1") || reached < killed {
            break;
        }
        kills += reached;
        let when = format!("{call}, {killed} kills");
        if stuck.journal().is_empty() {
            assert!(alive(stuck.pid) && !stuck.listed[0].exists(), "{when}: nothing was begun");
        } else {
            kills += stuck.chain("rollback", call, Which { first: 1, step: 1 }, usize::MAX);
            stuck.is_back(&when);
        }
        stuck.reset();
    }
    kills
}
