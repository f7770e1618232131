//! A database copied out of a data directory: what is said of it, and a recovery from it.

use super::oracle::{Ctl, data_dir, signal, take_disks};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::path::Path;
use std::process::Command;

fn a_copied_database_is_named_and_recovered_from(version: &str) {
    let cluster = Cluster::etcd(version, 1);
    let wrote = Ctl::new(&cluster, 0).puts("w/", 30);
    let database = data_dir(&cluster, 0).join("member/snap/db");
    let run =
        |file: &Path| cluster.run(&["recover", "run", "--yes", "--snapshot", &file.display().to_string()]);
    run(&database).exits(4).says(&["is in use", "writes to it"]);
    signal(&cluster, "-TERM", &[0]);
    wait("the server stops", || !crate::cluster::alive(crate::cluster::pids(&cluster.lab)[0]));
    let copy = cluster.home.path("copy.db");
    std::fs::copy(&database, &copy).expect("copied");
    take_disks(&cluster, &[0]);

    let path = copy.display().to_string();
    let verified = cluster.home.run(&["snapshot", "verify", &path]).exits(0);
    for words in ["SOUND", "a database copied from a data directory", "--skip-hash-check"] {
        assert!(verified.stdout.contains(words), "{words}: {}", verified.stdout);
    }
    // That is how etcd's own tool takes it.
    let tool = Path::new(cluster.program()).with_file_name(if version.starts_with("3.4") {
        "etcdctl"
    } else {
        "etcdutl"
    });
    let restores = |name: &str, more: &[&str]| {
        let mut restore = Command::new(&tool);
        restore.env("ETCDCTL_API", "3").args(["snapshot", "restore", &path]).args(more);
        restore.arg("--data-dir").arg(cluster.home.path(name)).output().expect("it runs").status.success()
    };
    assert!(!restores("strict", &[]) && restores("lenient", &["--skip-hash-check"]), "{version}");

    let lost = data_dir(&cluster, 0).with_extension("lost");
    run(&lost).exits(4).says(&["is an etcd data directory, not a snapshot", "member/snap/db"]);
    let plan = cluster.run(&["recover", "plan", "--snapshot", &path, "-o", "json"]).exits(0).json();
    let notes = plan["notes"].to_string();
    assert!(notes.contains("it has no digest") && notes.contains("are missing"), "{notes}");
    run(&copy).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(Ctl::new(&cluster, 0).keys("w/"), wrote, "{version}");
}

for_each_etcd!(a_copied_database_is_named_and_recovered_from);

#[test]
fn a_database_that_was_cut_short_is_refused() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    Ctl::new(&cluster, 0).puts("w/", 30);
    signal(&cluster, "-KILL", &[0]);
    let bytes = std::fs::read(data_dir(&cluster, 0).join("member/snap/db")).expect("a database");
    let copy = cluster.home.path("copy.db");
    // The file is larger than what is in it: its first two pages say where the others are.
    std::fs::write(&copy, &bytes[..3 * 4096]).expect("written");
    take_disks(&cluster, &[0]);
    let path = copy.display().to_string();
    cluster.home.run(&["snapshot", "verify", &path]).exits(2);
    cluster.run(&["recover", "run", "--yes", "--snapshot", &path]).exits(4).says(&["is damaged"]);
}
