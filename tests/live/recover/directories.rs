//! Config files that name another directory than the server's own.

use super::helpers::{Running, config_with, stuck, with};
use super::oracle::{Ctl, data_dir, files};
use crate::cluster::Cluster;
use crate::versions;
use std::path::Path;

/// A config file in which a member has another data directory.
fn misplaced(cluster: &Cluster, member: usize, dir: &Path) -> String {
    let line = |dir: &Path| format!("data_dir = {:?}\n", dir.display().to_string());
    config_with(cluster, "misplaced.toml", &[(&line(&data_dir(cluster, member)), &line(dir))])
}

#[test]
fn a_directory_that_is_not_the_servers_own_is_refused_with_the_line_to_write() {
    let cluster = stuck(versions::etcd(), &[]);
    let own = data_dir(&cluster, 0);
    let before = files(own.parent().expect("a parent"));
    let line = format!("data_dir = {:?}", own.display().to_string());
    let copy = cluster.home.path("copy");
    let copied = std::process::Command::new("cp").arg("-a").args([&own, &copy]).status();
    assert!(copied.expect("cp runs").success());
    let refused = |dir: &Path| {
        let config = misplaced(&cluster, 0, dir);
        for verb in [&["recover", "plan"][..], &["recover", "run", "--yes"]] {
            with(&cluster, &config, verb).exits(4).says(&["n1", &dir.display().to_string(), &line]);
        }
    };
    refused(&own.join("member"));
    refused(own.parent().expect("a parent"));
    refused(&copy);
    refused(&cluster.home.path("nowhere"));
    let names = |all: &[(std::path::PathBuf, Vec<u8>)]| -> Vec<std::path::PathBuf> {
        all.iter().map(|(path, _)| path.clone()).collect()
    };
    assert_eq!(names(&files(own.parent().expect("a parent"))), names(&before), "nothing was made or renamed");
}

#[test]
fn what_is_no_data_directory_is_never_renamed_for_a_member_that_is_lost() {
    let cluster = stuck(versions::etcd(), &[]);
    let lost = data_dir(&cluster, 1);
    let above = lost.parent().expect("a parent");
    with(&cluster, &misplaced(&cluster, 1, above), &["recover", "run", "--yes"]).exits(4).says(&[
        "n2",
        &above.display().to_string(),
        "none of the files of etcd",
    ]);
    with(&cluster, &misplaced(&cluster, 1, &data_dir(&cluster, 0)), &["recover", "run", "--yes"])
        .exits(4)
        .says(&["n1", "n2", "belongs to n1"]);
}

#[test]
fn a_link_to_the_data_directory_is_followed() {
    let cluster = stuck(versions::etcd(), &[]);
    let own = data_dir(&cluster, 0);
    let link = cluster.home.path("link");
    std::os::unix::fs::symlink(&own, &link).expect("a link");
    let config = misplaced(&cluster, 0, &link);
    with(&cluster, &config, &["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert!(std::fs::symlink_metadata(&link).expect("it is there").is_symlink(), "the link is left alone");
    assert!(own.join("member/snap/db").exists());
}

/// The service starts a server on another directory than the one that ran: an empty cluster answers.
struct EmptyStart {
    cluster: Cluster,
    old: String,
    lab: std::path::PathBuf,
    own: String,
    other: String,
}

impl EmptyStart {
    fn new() -> EmptyStart {
        let cluster = stuck(versions::etcd(), &[]);
        let old = super::oracle::cluster_id(&cluster.wait_for_quorum_state("lost").json());
        let lab = data_dir(&cluster, 0).ancestors().nth(2).expect("the lab").join("lab.json");
        let own = format!("--data-dir={}", data_dir(&cluster, 0).display());
        let other = format!("--data-dir={}", cluster.home.path("other").display());
        let text = std::fs::read_to_string(&lab).expect("readable").replacen(&own, &other, 1);
        // Alone, it has a quorum at once.
        let lines = text.lines().map(|line| match line.split_once("--initial-cluster=n1=") {
            Some((before, rest)) => {
                let url = rest.split(',').next().unwrap_or_default();
                format!("{before}--initial-cluster=n1={url}\",")
            }
            None => line.to_owned(),
        });
        std::fs::write(&lab, lines.collect::<Vec<_>>().join("\n")).expect("written");
        let (code, said) =
            Running::start(&cluster, &["recover", "run", "--yes", "--config", cluster.config()]).ends();
        assert_eq!(code, 75, "{said}");
        EmptyStart { cluster, old, lab, own, other }
    }

    fn stop_and_correct(&self) {
        self.cluster.home.run(&["lab", "kill", "n1"]).exits(0);
        let text = std::fs::read_to_string(&self.lab).expect("readable");
        std::fs::write(&self.lab, text.replacen(&self.other, &self.own, 1)).expect("written");
    }

    fn is_back(&self) {
        let dir = data_dir(&self.cluster, 0).display().to_string();
        let found = self.cluster.home.run(&["inspect", &dir, "-o", "json"]).stdout;
        assert!(found.contains(&self.old), "the old data is in place: {found}");
        self.cluster.home.run(&["lab", "status", "--member", "n1"]).exits(0);
    }
}

const BACK: [&str; 3] = ["recover", "rollback", "--yes"];

#[test]
fn an_empty_cluster_that_clients_have_begun_to_use_is_not_stopped_by_a_rollback() {
    let started = EmptyStart::new();
    Ctl::new(&started.cluster, 0).does(&["put", "x", "v"]);
    started.cluster.run(&BACK).exits(4).says(&["does not use", "clients have written", "stop it"]);
    started.stop_and_correct();
    started.cluster.run(&BACK).exits(0);
    started.is_back();
}

#[test]
fn a_rollback_does_not_claim_that_a_server_runs_as_before_while_it_uses_other_data() {
    let started = EmptyStart::new();
    let database = data_dir(&started.cluster, 0).join("member/snap/db").display().to_string();
    started.cluster.run(&BACK).exits(75).says(&["no server uses", &database]);
    started.stop_and_correct();
    started.cluster.run(&BACK).exits(0);
    started.is_back();
}
