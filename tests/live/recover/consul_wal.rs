//! What only servers of Consul 1.15 and later have: the log store `wal`, and `server_metadata.json`. The other recoveries of
//! Consul have a case for the WAL.

use super::oracle::{data_dir, take_disks};
use super::reseed::{Store, filled, has_keys, lose_two, take_token};
use super::reseed_rollback::name_last_run;
use super::ssh::Ssh;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::consul::WITH_WAL;
use std::fs;

const NAMES: [&str; 3] = ["n1", "n2", "n3"];

/// As a server that was upgraded: it has a `raft.db`, and keeps it.
pub(super) fn switch_to_bolt_db(cluster: &Cluster, member: usize) {
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &[NAMES[member]]);
    let raft = data_dir(cluster, member).join("raft");
    fs::remove_dir_all(raft.join("wal")).expect("removed");
    fs::write(raft.join("raft.db"), "").expect("written");
    cluster.lab("start", &[NAMES[member]]);
    let client = Store::open(cluster.endpoints()[member]);
    cluster.wait_for_quorum_state("healthy");
    wait("it has the log again", || client.put("mixed") && client.keys().contains(&"mixed".to_owned()));
}

#[track_caller]
fn assert_stores(cluster: &Cluster, expected: [&str; 3]) {
    let stores = [0, 1, 2].map(|member| {
        let raft = data_dir(cluster, member).join("raft");
        ["raft.db", "wal"].into_iter().filter(|name| raft.join(name).exists()).collect::<String>()
    });
    assert_eq!(stores, expected);
}

#[test]
fn a_survivor_restarts_with_a_new_epoch_and_is_rolled_back() {
    let (cluster, client) = filled("consul", WITH_WAL);
    let old = take_token(&cluster, cluster.endpoints()[0]);
    lose_two(&cluster);
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    assert_eq!(
        (&plan["schema"], &plan["members"][0]["becomes"]),
        (&quorate::plan::PLAN_SCHEMA.into(), &"restarts".into())
    );
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    assert_stores(&cluster, ["wal"; 3]);
    has_keys(&cluster, &[]);
    let epoch = client.ask_consul("kv/quorate.lock/epoch?raw", None).parse::<u64>().expect("a number");
    assert!(epoch > old.0, "{epoch} after {old:?}");
    for member in 0..3 {
        cluster.home.run(&["inspect", data_dir(&cluster, member).to_str().expect("UTF-8")]).exits(0);
    }
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    cluster.wait_for_quorum_state("lost");
}

/// The lost servers have old files, which show their stores.
fn each_server_of_a_mixed_cluster_keeps_its_store(upgraded: usize) {
    let (cluster, client) = filled("consul", WITH_WAL);
    switch_to_bolt_db(&cluster, upgraded);
    has_keys(&cluster, &[]);
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    cluster.run(&["recover", "run", "--yes", "--assume-dead=n2,n3", "--restart-survivor"]).exits(0);
    assert_stores(&cluster, [0, 1, 2].map(|member| if member == upgraded { "raft.db" } else { "wal" }));
    wait("a client writes", || client.put("after"));
    let rollback = cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(4);
    rollback.says(&["a client has written after"]);
    has_keys(&cluster, &["after"]);
}

cases!(each_server_of_a_mixed_cluster_keeps_its_store {} matrix { survivor(0), lost(1) });

#[test]
fn servers_that_were_off_for_weeks_are_restored_into_their_wal() {
    const WEEKS_AGO: &str = r#"{"last_seen_unix":1700000000}"#;
    let (cluster, client) = filled("consul", WITH_WAL);
    cluster.run(&["snapshot", "save", "--to=backup.snap"]).exits(0);
    let old = take_token(&cluster, cluster.endpoints()[0]);
    cluster.lab("kill", &NAMES);
    let files = [0, 1, 2].map(|member| data_dir(&cluster, member).join("server_metadata.json"));
    files.iter().for_each(|file| fs::write(file, WEEKS_AGO).expect("written"));
    cluster.run(&["recover", "plan", "--snapshot=backup.snap"]).exits(4).says(&["server_rejoin_age_max"]);
    let restore = [
        "recover",
        "run",
        "--yes",
        "--snapshot=backup.snap",
        "--assume-dead=n1,n2,n3",
        "--accept=newer-disk",
    ];
    cluster.run(&restore).exits(0);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    assert!(files.iter().all(|file| fs::read_to_string(file).is_ok_and(|text| text == WEEKS_AGO)));
    cluster.run(&restore).exits(0);
    assert_stores(&cluster, ["wal"; 3]);
    wait("a client writes", || client.put("after"));
    has_keys(&cluster, &["after"]);
    assert!(take_token(&cluster, cluster.endpoints()[0]) > old);
}

#[test]
fn a_member_that_was_off_for_weeks_is_replaced() {
    let (cluster, _) = filled("consul", WITH_WAL);
    cluster.lab("kill", &["n3"]);
    fs::write(data_dir(&cluster, 2).join("server_metadata.json"), r#"{"last_seen_unix":1}"#)
        .expect("written");
    wait("it can be replaced", || cluster.run(&["member", "replace", "n3", "--dry-run"]).code == 0);
    cluster.run(&["member", "replace", "n3", "--yes"]).exits(0);
    has_keys(&cluster, &[]);
}

#[test]
fn a_survivor_on_another_machine_gets_its_old_files_back() {
    let (cluster, _) = filled("consul", WITH_WAL);
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    let read_end = || {
        let data = data_dir(&cluster, 0);
        let facts =
            cluster.home.run(&["inspect", "-o", "json", data.to_str().expect("UTF-8")]).exits(0).json();
        ["last_term", "last"].map(|key| facts["data_dir"]["log"][key].as_u64().expect("a number"))
    };
    let before = read_end();
    for way in ["--restart-survivor=no", "--restart-survivor"] {
        wait("n1 answers", || ssh.run(&cluster, &["recover", "plan"]).code == 0);
        ssh.run(&cluster, &["recover", "run", "--yes", way]).exits(0);
        assert!(read_end() > before);
        has_keys(&cluster, &[]);
        ssh.run(&cluster, &["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
        assert_eq!(read_end(), before, "{way}");
    }
}
