//! ZooKeeper and Consul: a finished recovery is rolled back, because the lost disks turn out to have newer data.

use super::helpers::{config_with_command, with};
use super::kill_helpers::KilledRuns;
use super::oracle::{data_dir, files};
use super::reseed::{Store, filled, has_keys, lose_two};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::consul::WITH_WAL;
use crate::versions;

/// The option that names the last run.
pub(crate) fn name_last_run(cluster: &Cluster) -> String {
    let status = cluster.run(&["recover", "status", "-o", "json"]).exits(0).json();
    let last = status["runs"].as_array().and_then(|runs| runs.last()).expect("a run");
    format!("--run={}", last["run"].as_str().expect("an id"))
}

fn roll_back_to_newer_disks(backend: &str, version: &str, part: &str, ways: &[&[&str]]) {
    let (cluster, _) = filled(backend, version);
    cluster.lab("kill", &["n1"]);
    wait("the others go on", || cluster.check(&[]).json()["clusters"][0]["quorum"]["serving"] == 2);
    let client = Store::open(cluster.endpoints()[1]);
    wait("they take a write", || client.put("newer"));
    cluster.lab("kill", &["n2", "n3"]);
    if backend == "consul" && version != WITH_WAL && !crate::versions::is_consul_from_1_20(version) {
        // A log never shrinks, so a server that was once busy has a large one.
        let log = std::fs::File::options().write(true).open(data_dir(&cluster, 0).join("raft/raft.db"));
        log.expect("a log").set_len(300 << 20).expect("extended");
    }
    cluster.lab("start", &["n1"]);
    let runs = KilledRuns { config: cluster.config().to_owned(), cluster };
    let cluster = &runs.cluster;
    let dead = ["--assume-dead=n2", "--assume-dead=n3", "--accept=newer-disk"];
    // A running Consul server notes each election in its log.
    let compared = usize::from(backend == "consul")..3;
    let read_disks =
        || compared.clone().map(|at| files(&data_dir(cluster, at).join(part))).collect::<Vec<_>>();
    let move_lost_logs = |from: &str, to: &str| {
        for dir in [1, 2].map(|at| data_dir(cluster, at)) {
            std::fs::rename(dir.join(from), dir.join(to)).expect("renamed");
        }
    };
    for &way in ways {
        wait("n1 answers", || cluster.run(&[&["recover", "plan"][..], &dead].concat()).code == 0);
        let before = read_disks();
        // A disk of Consul that is proven to have all data of the survivor would be the source. So these are found only later.
        let is_found_later = backend == "consul" && way != ["--alone"];
        if is_found_later {
            move_lost_logs("raft", "../raft.lost");
        }
        cluster.run(&[&["recover", "run", "--yes"], way, &dead].concat()).exits(0);
        // Only ZooKeeper's recovery of all members takes the data from a stopped server.
        let has_newer = Store::open(cluster.endpoints()[0]).keys().contains(&"newer".to_owned());
        assert!(!has_newer || backend == "zookeeper" && way.is_empty());
        roll_back_with_kills(&runs);
        if is_found_later {
            move_lost_logs("../raft.lost", "raft");
        }
        assert!(!cluster.run(&["recover", "status"]).stdout.contains("finished"));
        assert!(read_disks() == before, "{way:?}: the files are the old ones");
    }
    cluster.lab("start", &["n2"]);
    wait("n1 votes for n2", || cluster.check(&[]).json()["clusters"][0]["quorum"]["serving"] == 2);
    cluster.lab("start", &["n3"]);
    cluster.wait_for_quorum_state("healthy");
    has_keys(cluster, &["newer"]);
}

/// An attempt is killed at a later rename than the one before it, until a further step is undone. The copy of the journal needs some too.
fn roll_back_with_kills(runs: &KilledRuns) {
    let rollback = format!("rollback -v {}", name_last_run(&runs.cluster));
    let (mut nth, mut undone) = (2, std::collections::BTreeSet::new());
    for kills in 0..300 {
        let (status, said) = runs.recover(&rollback, Some(("renameat2", nth)));
        if status.code().is_some() {
            return assert!(status.success() && kills > 0, "after {kills} kills: {said}");
        }
        let before = undone.len();
        undone.extend(said.lines().filter_map(|line| Some(line.split_once(": undone")?.0.to_owned())));
        nth = if undone.len() > before { 2 } else { nth + 1 };
    }
    unreachable!("the rollback makes no progress");
}

#[test]
fn zookeeper_returns_to_its_old_disks() {
    roll_back_to_newer_disks("zookeeper", versions::zookeeper(), "version-2", &[&[], &["--alone"]]);
}

fn consul_returns_to_its_old_disks(version: &str) {
    roll_back_to_newer_disks(
        "consul",
        version,
        "raft",
        &[&["--restart-survivor=no"], &["--restart-survivor"], &["--alone"]],
    );
}

cases!(consul_returns_to_its_old_disks { bolt_db(versions::consul()), wal(WITH_WAL) });

#[test]
fn a_write_during_the_rollback_ends_it_and_is_kept() {
    let (cluster, _) = filled("consul", versions::consul());
    lose_two(&cluster);
    let armed = cluster.home.path("armed");
    let put = format!("{} kv put -http-addr={} late 1", cluster.program(), cluster.endpoints()[0]);
    let stop = format!("if [ -e {} ]; then {put}; fi; {{}}", armed.display());
    let config = config_with_command(&cluster, "late.toml", "n3", "stop", &stop);
    with(&cluster, &config, &["recover", "run", "--yes"]).exits(0);
    std::fs::write(armed, "").expect("written");
    let run = name_last_run(&cluster);
    let refused = with(&cluster, &config, &["recover", "rollback", "--yes", &run]).exits(4);
    refused.says(&["a client has written late", "recover resume"]);
    with(&cluster, &config, &["recover", "resume", "--yes"]).exits(0);
    has_keys(&cluster, &["late"]);
}

fn forbids_the_rollback(path: &str, body: &str, named: &str) {
    let (cluster, client) = filled("consul", versions::consul());
    lose_two(&cluster);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    client.ask_consul(path, Some(body.as_bytes()));
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(4).says(&[named]);
}

#[test]
fn a_service_of_consul_is_a_write_too() {
    let service = r#"{"Node": "n1", "SkipNodeUpdate": true, "Service": {"Service": "db"}}"#;
    forbids_the_rollback("catalog/register", service, "a service or check of n1");
}

#[test]
fn a_setting_of_consul_is_a_write_too() {
    let authority = r#"{"Provider": "consul", "Config": {"LeafCertTTL": "99h"}}"#;
    forbids_the_rollback("connect/ca/configuration", authority, "ConnectCA");
}
