//! `--replace-data`: back to a snapshot after a mistake, while the cluster serves.

use super::helpers::{config_without, with};
use super::interrupt::{kill_when_it_says, runs_until};
use super::oracle::{Ctl, Writers};
use super::reseed::{LONG_SESSIONS, Store};
use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, wait};
use crate::versions;

pub(super) fn start(backend: &str, version: &str, members: usize) -> Cluster {
    let options: &[&str] = if backend == "zookeeper" { &LONG_SESSIONS } else { &[] };
    let cluster = Cluster::of(backend, version, members, options);
    wait("a write", || put(&cluster, "m-old"));
    cluster
}

pub(super) fn put(cluster: &Cluster, key: &str) -> bool {
    match cluster.lab["backend"] == "etcd" {
        true => Ctl::new(cluster, 0).run(&["put", key, "v"]).status.success(),
        false => Store::open(cluster.endpoints()[0]).put(key),
    }
}

/// On every member.
#[track_caller]
fn has_exactly(cluster: &Cluster, wanted: &[&str]) {
    cluster.wait_for_quorum_state("healthy");
    for (at, endpoint) in cluster.endpoints().into_iter().enumerate() {
        wait(&format!("{endpoint} has {wanted:?}"), || {
            let mut keys = match cluster.lab["backend"] == "etcd" {
                true => Ctl::new(cluster, at).keys("m-").into_iter().collect(),
                false => Store::open(endpoint).keys(),
            };
            keys.retain(|key| key.starts_with("m-"));
            keys.sort();
            keys == wanted
        });
    }
}

/// Returns the snapshot from before the mistake.
fn make_mistake(cluster: &Cluster) -> String {
    cluster.wait_for_quorum_state("healthy");
    let path = cluster.home.path("good").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &path]).exits(0);
    wait("a write", || put(cluster, "m-wrong"));
    path
}

fn go_back(cluster: &Cluster, snapshot: &str, option: &str) -> CommandResult {
    cluster.run(&["recover", "run", "--snapshot", snapshot, "--replace-data", option])
}

#[test]
fn the_plan_names_a_vault_that_goes_back_too() {
    let cluster = start("consul", versions::consul(), 1);
    assert!(put(&cluster, "vault/core/keyring") && put(&cluster, "vault/core/seal-config"));
    let good = make_mistake(&cluster);
    cluster
        .run(&["recover", "plan", "--snapshot", &good, "--replace-data"])
        .exits(4)
        .says(&["hazard running-application"])
        .prints_phrase("Stop every Vault server first");
}

fn a_mistake_is_undone_and_so_is_that(backend: &str, version: &str, members: usize) {
    let cluster = start(backend, version, members);
    let good = make_mistake(&cluster);
    cluster.run(&["recover", "run", "--yes", "--snapshot", &good]).exits(4).says(&["--replace-data"]);
    go_back(&cluster, &good, "--dry-run").exits(0);
    go_back(&cluster, &good, "-v").exits(4).prints(&["LOSS: certain", "save-present"]);
    has_exactly(&cluster, &["m-old", "m-wrong"]);

    let mut kept = good;
    for wanted in [&["m-old"][..], &["m-old", "m-wrong"], &["m-old"]] {
        let said = go_back(&cluster, &kept, "--yes").exits(0).stdout;
        assert!(!said.contains("unknown name"), "{said}");
        has_exactly(&cluster, wanted);
        kept =
            said.lines().find_map(|line| line.strip_prefix("Its data from before: ")).expect("a path").into();
    }
}

cases!(a_mistake_is_undone_and_so_is_that {
    etcd("etcd", versions::etcd(), 1),
} matrix {
    etcd_3_4("etcd", "3.4.23", 3),
    zookeeper("zookeeper", versions::zookeeper(), 3),
    consul("consul", versions::consul(), 3),
    consul_alone("consul", versions::consul(), 1),
});

/// Then once more, with a kill and a resume.
fn a_rollback_gives_the_present_data_back(backend: &str, version: &str, stops: &[&str]) {
    let cluster = start(backend, version, 3);
    let good = make_mistake(&cluster);
    let options = ["--snapshot", &good, "--replace-data"];
    for words in stops {
        runs_until(&cluster, words, &options);
        cluster.run(&["recover", "rollback", "--yes"]).exits(0);
        has_exactly(&cluster, &["m-old", "m-wrong"]);
    }
    runs_until(&cluster, "save-present", &options);
    for words in ["fence-n2", "aside-data-n2"] {
        let mut resume = cluster.home.quorate();
        resume.args(["recover", "resume", "--yes", "--config", cluster.config()]);
        kill_when_it_says(resume, words);
    }
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    has_exactly(&cluster, &["m-old"]);
}

cases!(a_rollback_gives_the_present_data_back {} matrix {
    etcd("etcd", versions::etcd(), &["fence-n2", "swap-in-", "verify-whole"]),
    zookeeper("zookeeper", versions::zookeeper(), &["fence-n2", "seed-n2", "snapshot-new"]),
    consul("consul", versions::consul(), &["fence-n2", "prepare-n2", "snapshot-new"]),
});

#[test]
fn writes_until_the_stop_are_kept_aside_and_every_member_must_be_known() {
    let cluster = start("etcd", versions::etcd(), 3);
    let good = make_mistake(&cluster);
    let unknown = config_without(&cluster, &["n3"]);
    let plan = ["recover", "plan", "--snapshot", &good, "--replace-data"];
    with(&cluster, &unknown, &plan).exits(4).says(&["how to stop n3"]);
    cluster.run(&[&plan[..], &["-o", "script"]].concat()).exits(64);
    cluster.run(&["recover", "plan", "--replace-data"]).exits(64).says(&["--snapshot"]);
    let other = start("etcd", versions::etcd(), 1);
    go_back(&other, &good, "--yes").exits(4).says(&["is from cluster", "--allow-foreign-snapshot"]);

    let writers = Writers::start(cluster.endpoints()[0], 2);
    writers.reach(20);
    runs_until(&cluster, "swap-in-", &["--snapshot", &good, "--replace-data"]);
    let oracle = writers.end();
    cluster.run(&["recover", "rollback", "--yes"]).exits(0);
    has_exactly(&cluster, &["m-old", "m-wrong"]);
    oracle.judges(cluster.endpoints()[0]);
}

#[test]
fn check_names_the_unfinished_run_and_resume_the_server_that_was_started() {
    let cluster = start("etcd", versions::etcd(), 3);
    let good = make_mistake(&cluster);
    runs_until(&cluster, "verify-online", &["--snapshot", &good, "--replace-data"]);
    let said = cluster.run(&["check", "-v"]).prints(&["is not finished", "recover resume"]).stdout;
    assert!(!said.contains("lab start"), "{said}");
    let stopped = ["n1", "n2", "n3"].into_iter().rev().find(|name| {
        let at = cluster.endpoint_of(name);
        std::net::TcpStream::connect(at.trim_start_matches("http://")).is_err()
    });
    let stopped = stopped.expect("two are stopped");
    cluster.lab("start", &[stopped]);
    wait("the old server is seen", || {
        let address = cluster.endpoint_of(stopped);
        std::net::TcpStream::connect(address.trim_start_matches("http://")).is_ok()
    });
    cluster
        .run(&["recover", "resume", "--yes"])
        .exits(75)
        .says(&["an old server runs again", "stop it with"]);
}

#[test]
fn a_declared_member_that_the_backup_lacks_is_named() {
    let cluster = start("etcd", versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let ctl = Ctl::new(&cluster, 0);
    let members = ctl.does(&["member", "list"]);
    let id = members
        .lines()
        .find(|line| line.contains(", n3,"))
        .and_then(|line| line.split(',').next())
        .expect("n3");
    cluster.lab("kill", &["n3"]);
    wait("n3 is removed", || ctl.run(&["member", "remove", id]).status.success());
    let path = cluster.home.path("two").display().to_string();
    cluster.run(&["snapshot", "save", "--to", &path]).exits(0);
    cluster.lab("kill", &["n1", "n2"]);
    super::oracle::take_disks(&cluster, &[0, 1, 2]);
    let plan = Home::new().run(&["recover", "plan", "--config", cluster.config(), "--snapshot", &path]);
    plan.exits(0).prints(&["n3: is left out", "n3 is not used", "`peer_url`", "member add"]);
}

#[test]
fn the_election_of_zookeeper_is_waited_for() {
    let cluster = start("zookeeper", versions::zookeeper(), 3);
    let good = make_mistake(&cluster);
    cluster.lab("kill", &["n2", "n3"]);
    cluster.lab("start", &["n2"]);
    cluster
        .run(&["recover", "plan", "--snapshot", &good, "--replace-data"])
        .exits(0)
        .prints(&["is saved first"]);
}
