//! `recover clean` deletes the old data of a run, and nothing else.

use super::interrupt::runs_until;
use super::oracle::{data_dir, files};
use super::reseed::{filled, has_keys};
use super::reseed_rollback::name_last_run;
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::versions;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

const RECOVER: [&str; 4] = ["recover", "run", "--yes", "--assume-dead=n2,n3"];
const CLEAN: [&str; 3] = ["recover", "clean", "--yes"];

/// n2 and n3 keep their disks, so there is old data to set aside.
fn lose_two_with_disks(cluster: &Cluster) {
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
}

fn list_paths(report: &serde_json::Value) -> Vec<PathBuf> {
    let paths = report["paths"].as_array().expect("paths");
    paths.iter().map(|one| one["path"].as_str().expect("a path").into()).collect()
}

fn list_old_data(cluster: &Cluster) -> Vec<PathBuf> {
    list_paths(&cluster.run(&["recover", "clean", "--dry-run", "-o", "json"]).exits(0).json())
}

/// The ends of the names that runs have left in and beside the data directories.
fn list_suffixes(cluster: &Cluster) -> Vec<String> {
    let dirs = (0..3).map(|member| data_dir(cluster, member));
    let dirs = dirs.flat_map(|dir| [dir.parent().expect("a parent").to_owned(), dir]);
    let names = dirs.flat_map(|dir| fs::read_dir(dir).expect("a directory").flatten());
    let mut suffixes: Vec<String> = names
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            Some(name.split_once(".quorate-")?.1.split_once('.').map_or("", |(_, end)| end).to_owned())
        })
        .collect();
    suffixes.sort();
    suffixes.dedup();
    suffixes
}

fn only_the_old_data_of_a_whole_cluster_is_deleted(backend: &str, version: &str) {
    let (cluster, _) = filled(backend, version);
    lose_two_with_disks(&cluster);
    let run = cluster.run(&RECOVER).exits(0).prints(&["`quorate recover clean --run="]);
    assert!(
        run.stderr.contains("] Start the cluster: done in ") && !run.stderr.contains("-start-n2: "),
        "{}",
        run.stderr
    );
    let old = list_old_data(&cluster);
    assert!(old.len() >= 2 && old.iter().all(|path| path.exists()), "{old:?}");
    cluster.run(&["recover", "clean"]).exits(4).says(&["--yes"]);

    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    cluster.run(&CLEAN).exits(4).says(&["not all voters", "quorate check"]);
    assert!(old.iter().all(|path| path.exists()));
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");

    let deleted = cluster.run(&[&CLEAN[..], &["-o", "json"]].concat()).exits(0).json();
    assert_eq!(list_paths(&deleted), old);
    assert_eq!(list_suffixes(&cluster), ["begun", "finished", "journal", "rejoined"]);
    cluster.run(&CLEAN).exits(0).prints(&["No run of"]);
    cluster
        .run(&["recover", "rollback", "--yes", &name_last_run(&cluster)])
        .exits(4)
        .says(&["old data was deleted"]);
    has_keys(&cluster, &[]);

    lose_two_with_disks(&cluster);
    cluster.run(&RECOVER).exits(0);
    has_keys(&cluster, &[]);
}

cases!(only_the_old_data_of_a_whole_cluster_is_deleted {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn the_old_data_of_a_wiped_zookeeper_stays() {
    let (cluster, _) = filled("zookeeper", versions::zookeeper());
    lose_two_with_disks(&cluster);
    cluster.run(&RECOVER).exits(0);
    let old = list_old_data(&cluster);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    for member in 0..3 {
        fs::remove_dir_all(data_dir(&cluster, member).join("version-2")).expect("wiped");
    }
    cluster.lab("start", &["n1", "n2", "n3"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&CLEAN).exits(4).says(&["may be the only copy", "its term or epoch is"]);
    assert!(!old.is_empty() && old.iter().all(|path| path.exists()), "{old:?}");
}

#[test]
fn an_unfinished_run_and_data_in_use_are_refused_and_missing_data_stops_a_rollback() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    lose_two_with_disks(&cluster);
    runs_until(&cluster, "promote-n3: done", &RECOVER[3..]);
    let run = name_last_run(&cluster);
    cluster.run(&[&CLEAN[..], &[&run]].concat()).exits(4).says(&["is not finished", "recover resume"]);
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    let old = list_old_data(&cluster);
    assert_eq!(old.len(), 3, "{old:?}");

    let database = File::open(old[1].join("member/snap/db")).expect("the old database");
    database.lock().expect("locked");
    cluster.run(&CLEAN).exits(4).says(&["is in use: a server has locked"]);
    drop(database);

    let (live, moved) = (data_dir(&cluster, 2), old[2].join("live"));
    fs::rename(&live, &moved).and_then(|()| std::os::unix::fs::symlink(&moved, &live)).expect("linked");
    cluster.run(&CLEAN).exits(4).says(&["it has the data directory of n3"]);
    fs::remove_file(&live).and_then(|()| fs::rename(&moved, &live)).expect("moved back");
    assert!(old.iter().all(|path| path.exists()));

    fs::remove_dir_all(&old[0]).expect("deleted by hand");
    let pids = || crate::cluster::pids(&cluster.home.run(&["lab", "status", "-o", "json"]).json()["labs"][0]);
    let before = pids();
    cluster.run(&["recover", "rollback", "--yes", &run]).exits(4).says(&["the old data is gone"]);
    assert!(before.len() == 3 && pids() == before, "no server was stopped");
    cluster.run(&CLEAN).exits(0).prints(&["Deleted 2 paths"]);
}

#[test]
fn a_silent_host_is_named_and_an_interrupted_deletion_is_finished() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    ssh.has(cluster.program());
    lose_two_with_disks(&cluster);
    ssh.run(&cluster, &RECOVER).exits(0);
    let old =
        list_paths(&ssh.run(&cluster, &["recover", "clean", "--dry-run", "-o", "json"]).exits(0).json());
    let of_member = |member: usize| {
        let aside = |path: &&PathBuf| path.parent() == data_dir(&cluster, member).parent() && path.is_dir();
        old.iter().find(aside).expect("its old data").clone()
    };
    let (second, third) = (of_member(1), of_member(2));
    let kept = files(&third);
    // As a kill after the rename leaves it.
    let half_deleted = second.with_added_extension("deleting");
    fs::rename(&second, &half_deleted).expect("renamed");

    let program = cluster.home.path("bin/ssh");
    let working = fs::read_to_string(&program).expect("a script");
    let failing = working.replacen(
        '\n',
        "\ncase \"$*\" in *box-n3*) echo 'No route to host' >&2; exit 255 ;; esac\n",
        1,
    );
    fs::write(&program, failing).expect("written");
    ssh.run(&cluster, &CLEAN).exits(75).says(&["old data is left on box-n3", "quorate recover clean --run="]);
    let left: Vec<&Path> = old.iter().map(PathBuf::as_path).filter(|path| path.exists()).collect();
    assert!(left == [third.as_path()] && !half_deleted.exists() && files(&third) == kept, "{left:?}");

    fs::write(&program, working).expect("written");
    ssh.run(&cluster, &CLEAN).exits(0).prints(&["Deleted 1 path"]);
    assert_eq!(list_suffixes(&cluster), ["begun", "finished", "journal", "rejoined"]);
    cluster.wait_for_quorum_state("healthy");
}
