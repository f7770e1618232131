//! Members whose write-ahead log is on a disk of its own (`--wal-dir`), which the config file does not name.

use super::oracle::{Ctl, data_dir, roles, take_disks};
use crate::cluster::Cluster;
use crate::versions;
use std::path::PathBuf;

const OPTIONS: [&str; 1] = ["--server-arg=--wal-dir=wal-{member}"];

fn wal_dir(cluster: &Cluster, member: usize) -> PathBuf {
    let data = data_dir(cluster, member);
    data.ancestors().nth(2).expect("the lab's directory").join(format!("wal-n{}", member + 1))
}

#[test]
fn whole_disks_with_a_log_elsewhere_are_not_counted_as_lost() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &OPTIONS);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    cluster
        .run(&["recover", "plan"])
        .exits(4)
        .says(&["data is intact", "first: then the cluster may have a quorum"]);

    // Nothing says where the log is now: that is not a lost disk either.
    for member in [1, 2] {
        let dir = wal_dir(&cluster, member);
        std::fs::rename(&dir, cluster.home.path(&format!("elsewhere-{member}"))).expect("moved");
    }
    cluster.run(&["recover", "plan"]).exits(4).says(&["write-ahead log", "wal_dir"]);

    // As it is declared.
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let elsewhere = cluster.home.path("elsewhere-1").display().to_string();
    let head = "[clusters.etcd.members.n2]";
    let text = text.replacen(head, &format!("{head}\nwal_dir = {elsewhere:?}"), 1);
    let declared = cluster.home.file("declared.toml", &text).display().to_string();
    cluster
        .home
        .run(&["recover", "plan", "--config", &declared])
        .exits(4)
        .says(&["n2 is stopped, but its data is intact"]);
}

#[test]
fn logs_that_are_left_of_lost_members_are_set_aside_before_they_join() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &OPTIONS);
    let (leader, _) = roles(&cluster);
    let wrote = Ctl::new(&cluster, leader).puts("w/", 10);
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    for member in 0..3 {
        assert_eq!(Ctl::new(&cluster, member).keys("w/"), wrote, "member {member}");
        let dir = wal_dir(&cluster, member);
        let name = dir.file_name().expect("a name").to_string_lossy().into_owned() + ".quorate-";
        let beside = std::fs::read_dir(dir.parent().expect("a parent")).expect("readable").flatten();
        let kept = beside.filter(|entry| entry.file_name().to_string_lossy().starts_with(&name)).count();
        assert_eq!(kept, 1, "the old log of member {member} is kept beside the new one");
    }
}
