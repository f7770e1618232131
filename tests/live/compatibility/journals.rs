//! A release was killed in a recovery from n1, after it had renamed the old data of the other members and made new
//! data for them. Today's program finishes that recovery, or undoes it.

use super::clients::{assert_serves, read_etcd_cluster_id};
use super::site::Site;
use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, items, text};
use crate::common::compatibility::release::{Release, list_releases, list_releases_since};
use crate::common::{CommandResult, wait};
use serde_json::Value;

/// As the release left it: the run is unfinished, and the members that were running are running.
pub(super) fn open_killed_run(release: &Release, backend: &str) -> Site {
    let site = Site::open_recovery(release, backend);
    let status = site.files.list_invocations("recover status").remove(0);
    let today = site.files.replay(&status).exits(status.code).json();
    assert_nothing_lost(release, &find_changed_values(&status.json(), &today, "recover status ", &[]));
    assert_eq!(today["runs"][0]["state"], "unfinished");
    for member in &site.expected.running {
        site.files.run(&["lab", "start", member]).exits(0);
    }
    // A recovery waits only some seconds for a server that it has seen before.
    wait("the members that were running answer", || {
        let report = site.files.run(&["check", "--config=lab/quorate.toml", "-o", "json"]).json();
        let answering = items(&report["clusters"][0]["members"]).filter(|member| member["reachable"] == true);
        answering.count() == site.expected.running.len()
    });
    site
}

pub(super) fn recover(site: &Site, verb: &str) -> CommandResult {
    site.files.run(&["recover", verb, "--yes", "--config=lab/quorate.toml"])
}

pub(super) fn read_run(site: &Site) -> Value {
    site.files.run(&["recover", "status", "--with-ended", "-o", "json"]).exits(0).json()["runs"][0].take()
}

/// Returns the run.
#[track_caller]
pub(super) fn assert_finished(site: &Site) -> Value {
    let run = read_run(site);
    assert_eq!(run["state"], "finished");
    assert!(items(&run["steps"]).all(|step| step["state"] == "done"), "{run}");
    run
}

/// As on the machine of another operator.
pub(super) fn forget_runs(site: &Site) {
    std::fs::remove_dir_all(site.files.dir.join("state/quorate/recover")).expect("removed");
}

/// ZooKeeper has no id, and Consul keeps its own.
#[track_caller]
fn assert_etcd_cluster_id(site: &Site, id: &Value) {
    for endpoint in site.endpoints().into_iter().filter(|_| site.backend() == "etcd") {
        wait("the member is in that cluster", || {
            read_etcd_cluster_id(endpoint).is_some_and(|found| found == text(id).trim_start_matches('0'))
        });
    }
}

fn resume(backend: &str) {
    for release in list_releases() {
        let site = open_killed_run(&release, backend);
        recover(&site, "resume").exits(0);
        let run = assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &site.expected.late_keys);
        assert_etcd_cluster_id(&site, &run["new_cluster_id"]);
        recover(&site, "clean").exits(0).prints(&["Deleted "]);
        assert_serves(&site, &site.expected.keys, &site.expected.late_keys);
    }
}

fn roll_back(backend: &str) {
    for release in list_releases() {
        let site = open_killed_run(&release, backend);
        recover(&site, "rollback").exits(0);
        let run = read_run(&site);
        assert_eq!(run["state"], "rolled back");
        let members = items(&site.lab["members"]).map(|member| text(&member["name"]));
        site.files.run(&["lab", "start"].into_iter().chain(members).collect::<Vec<_>>()).exits(0);
        let keys = [site.expected.keys.as_slice(), &site.expected.late_keys].concat();
        assert_serves(&site, &keys, &[]);
        assert_etcd_cluster_id(&site, &run["cluster_id"]);
    }
}

#[test]
fn a_recovery_of_etcd_is_resumed() {
    resume("etcd");
}

#[test]
fn a_recovery_of_etcd_is_rolled_back() {
    roll_back("etcd");
}

#[test]
fn a_recovery_of_zookeeper_is_resumed() {
    resume("zookeeper");
}

#[test]
fn a_recovery_of_zookeeper_is_rolled_back() {
    roll_back("zookeeper");
}

#[test]
fn a_recovery_of_consul_is_resumed() {
    resume("consul");
}

#[test]
fn a_recovery_of_consul_is_rolled_back() {
    roll_back("consul");
}

#[test]
fn a_member_that_does_not_start_still_gives_exit_code_75() {
    for release in list_releases() {
        let site = open_killed_run(&release, "etcd");
        std::fs::remove_dir_all(site.server_dir()).expect("only a link is in it");
        recover(&site, "resume").exits(75).says(&["start-n2"]);
    }
}

/// Another machine has no journal, and knows of the run only by the files beside the data directories.
#[test]
fn markers_stop_a_second_recovery() {
    for release in list_releases() {
        let site = open_killed_run(&release, "consul");
        let run = read_run(&site);
        forget_runs(&site);
        let plan = ["recover", "plan", "--assume-dead=n2", "--assume-dead=n3", "--config=lab/quorate.toml"];
        site.files.run(&plan).exits(4).says(&[text(&run["run"])]);
    }
}

/// By the copy of its journal beside the data of the members.
fn a_recovery_is_taken_over(backend: &str) {
    for release in list_releases_since("0.3.0") {
        let site = open_killed_run(&release, backend);
        let released = read_run(&site);
        forget_runs(&site);
        let status = ["recover", "status", backend, "--config=lab/quorate.toml", "-o", "json"];
        let found = site.files.run(&status).exits(0).json()["runs"][0].take();
        assert_nothing_lost(&release, &find_changed_values(&released, &found, "", &["begun_by", "held_by"]));
        assert_eq!(found["begun_by"], "uid 0@localhost");
        site.files.run(&["recover", "resume", backend, "--yes", "--config=lab/quorate.toml"]).exits(0);
        let run = assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &site.expected.late_keys);
        assert_etcd_cluster_id(&site, &run["new_cluster_id"]);
    }
}

cases!(a_recovery_is_taken_over { etcd("etcd") } matrix { zookeeper("zookeeper"), consul("consul") });
