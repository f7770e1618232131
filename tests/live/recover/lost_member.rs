//! A member cannot be started in the middle of a recovery. The command that is offered brings the others back without it.

use super::helpers::{config_with_command, lose_two, with};
use super::oracle::Ctl;
use super::reseed::{Store, filled};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;

/// Returns the config file.
fn stop_at_start_of(cluster: &Cluster, lost: usize) -> String {
    let name = format!("n{}", lost + 1);
    let config = config_with_command(cluster, "broken.toml", &name, "start", "false");
    // That command hides the zoo.cfg of ZooKeeper.
    let stopped = with(cluster, &config, &["recover", "run", "--yes", "--accept=unproven-start"]).exits(75);
    stopped.says(&["recover resume", &format!("--assume-dead={name}")]);
    config
}

/// `is_replaced`: whether it takes a new plan.
fn go_on_without(cluster: &Cluster, lost: usize, is_replaced: bool) {
    let config = stop_at_start_of(cluster, lost);
    let dead = format!("--assume-dead=n{}", lost + 1);
    let resumed = with(cluster, &config, &["recover", "resume", &dead, "--yes"]).exits(0);
    assert_eq!(resumed.stderr.contains("is abandoned"), is_replaced, "{}", resumed.stderr);
    with(cluster, &config, &["recover", "resume", "--yes"]).exits(64).says(&["no run is unfinished"]);
}

fn etcd_does_without_a_member(lost: usize, is_replaced: bool) {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let written = Ctl::new(&cluster, 0).puts("w/", 5);
    lose_two(&cluster);
    go_on_without(&cluster, lost, is_replaced);
    for member in (0..3).filter(|member| *member != lost) {
        let ctl = Ctl::new(&cluster, member);
        ctl.does(&["put", "after", "v"]);
        assert_eq!(ctl.keys("w/"), written);
        assert_eq!(ctl.does(&["member", "list"]).lines().count(), 2);
    }
}

cases!(etcd_does_without_a_member { the_survivor(0, true), a_learner(1, false) });

fn the_others_serve(backend: &str, version: &str, lost: usize, is_replaced: bool) {
    let (cluster, client) = filled(backend, version);
    let written = client.keys();
    lose_two(&cluster);
    go_on_without(&cluster, lost, is_replaced);
    for member in (0..3).filter(|member| *member != lost) {
        let store = Store::open(cluster.endpoints()[member]);
        wait("it takes a write", || store.put(&format!("after{member}")));
        let found = store.keys();
        assert!(written.iter().all(|key| found.contains(key)), "{found:?}");
    }
}

cases!(the_others_serve {
    zookeeper_before_its_quorum("zookeeper", versions::zookeeper(), 1, true),
    zookeeper_after_its_quorum("zookeeper", versions::zookeeper(), 2, false),
    consul_before_its_quorum("consul", versions::consul(), 1, true),
    consul_after_its_quorum("consul", versions::consul(), 2, false),
});

#[test]
fn an_abandoned_recovery_names_the_next_one() {
    let cluster = super::helpers::stuck(versions::etcd(), &[]);
    let config = stop_at_start_of(&cluster, 1);
    let end =
        |options: &[&str]| with(&cluster, &config, &[&["recover", "abandon", "--yes"], options].concat());
    end(&[]).exits(4).says(&["is a recovery", "--assume-dead=NAME"]);
    end(&["--assume-dead=n9"]).exits(64).says(&["has no member n9"]);
    end(&["--assume-dead=n1"]).exits(4).says(&["n1 answers"]);
    end(&["--assume-dead=n2"]).exits(0).prints(&["have their old data", "quorate recover run"]);
    cluster.run(&["recover", "run", "--assume-dead=n2", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}
