//! Locks of `etcdctl lock`, `consul lock` and kazoo are the same locks.

use super::lock_exec;
use crate::cluster::Cluster;
use crate::common::{PATIENCE, wait};
use crate::versions;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use zookeeper_client::{Acls, Client, CreateMode, LockOptions, LockPrefix};

/// `others` runs `sh -c SCRIPT` under the lock `shared` of another program.
fn exclude_another_program(cluster: &Cluster, others: impl Fn(&str) -> Command) {
    let hold = |name: &str| {
        format!("touch {name}; while [ ! -e {name}-ends ]; do sleep 0.05; done; touch {name}-ended")
    };
    let at = |name: &str| cluster.home.path(name);
    let start = |mut command: Command| {
        command.current_dir(at("")).stdin(Stdio::null()).stdout(Stdio::null()).spawn().expect("it starts")
    };
    let mut theirs = start(others(&hold("theirs")));
    wait("the other program has the lock", || at("theirs").exists());
    let busy = lock_exec(cluster, &["--max-wait", "1s", "shared"], &["true"]).output().expect("quorate runs");
    assert_eq!(busy.status.code(), Some(124), "{}", String::from_utf8_lossy(&busy.stderr));

    let mut ours = start(lock_exec(
        cluster,
        &["shared"],
        &["sh", "-c", &format!("test -e theirs-ended && {}", hold("ours"))],
    ));
    std::thread::sleep(std::time::Duration::from_secs(1));
    assert!(!at("ours").exists(), "quorate waits");
    std::fs::write(at("theirs-ends"), "").expect("written");
    assert!(theirs.wait().expect("it ends").success());
    wait("quorate has the lock", || at("ours").exists());

    let mut again = start(others("test -e ours-ended && touch again"));
    std::thread::sleep(std::time::Duration::from_secs(1));
    assert!(!at("again").exists(), "the other program waits");
    std::fs::write(at("ours-ends"), "").expect("written");
    assert!(ours.wait().expect("it ends").success());
    wait("the other program has the lock again", || at("again").exists());
    assert!(again.wait().expect("it ends").success());
}

#[test]
fn etcdctl_lock_is_the_same_lock() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let etcdctl = Path::new(cluster.program()).with_file_name("etcdctl");
    exclude_another_program(&cluster, |script| {
        let mut command = Command::new(&etcdctl);
        command.args(["--endpoints", cluster.endpoints()[0], "lock", "shared", "sh", "--", "-c", script]);
        command
    });
}

#[test]
fn consul_lock_is_the_same_lock() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &[]);
    exclude_another_program(&cluster, |script| {
        let mut command = Command::new(cluster.program());
        let address = format!("-http-addr={}", cluster.endpoints()[0]);
        command.args(["lock", &address, "-child-exit-code", "-shell=false", "shared", "sh", "-c", script]);
        command
    });
}

const KAZOO: &str = "
import subprocess, sys
from kazoo.client import KazooClient
client = KazooClient(hosts=sys.argv[1])
client.start()
with client.Lock('/shared', 'kazoo'):
    code = subprocess.call(['sh', '-c', sys.argv[2]])
client.stop()
sys.exit(code)
";

#[test]
fn a_lock_of_kazoo_is_the_same_lock() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    exclude_another_program(&cluster, |script| {
        // Debian's package belongs to Debian's Python, which may not be the first in the PATH.
        let mut command = Command::new("/usr/bin/python3");
        let address = cluster.endpoints()[0].trim_start_matches("zk://");
        command.args(["-c", KAZOO, address, script]);
        command
    });
}

/// zookeeper-client has the recipe of Curator, with its names.
#[test]
fn a_lock_of_curator_is_the_same_lock() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    // A lock that is dropped is deleted by a task.
    let _context = runtime.enter();
    let address = cluster.endpoints()[0].trim_start_matches("zk://").to_owned();
    let client = runtime.block_on(Client::connect(&address)).expect("connects");
    let parents = CreateMode::Persistent.with_acls(Acls::anyone_all());
    let options = LockOptions::new(Acls::anyone_all()).with_ancestor_options(parents).expect("valid");
    let lock = |limit| {
        let prefix = LockPrefix::new_curator("/shared", "lock-").expect("valid");
        let lock = async { tokio::time::timeout(limit, client.lock(prefix, b"", options.clone())).await };
        runtime.block_on(lock).ok().map(|lock| lock.expect("a lock"))
    };
    let theirs = lock(PATIENCE).expect("it is free");
    let busy =
        lock_exec(&cluster, &["--max-wait", "1s", "shared"], &["true"]).output().expect("quorate runs");
    assert_eq!(busy.status.code(), Some(124), "{}", String::from_utf8_lossy(&busy.stderr));
    drop(theirs);
    let script = "touch ours; while [ ! -e ours-ends ]; do sleep 0.05; done";
    let mut ours = lock_exec(&cluster, &["shared"], &["sh", "-c", script]).spawn().expect("quorate starts");
    wait("quorate has the lock", || cluster.home.path("ours").exists());
    assert!(lock(Duration::from_secs(1)).is_none(), "Curator waits");
    cluster.home.file("ours-ends", "");
    assert!(ours.wait().expect("it ends").success());
    assert!(lock(PATIENCE).is_some());
}
