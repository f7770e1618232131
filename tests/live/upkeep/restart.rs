use super::*;
use crate::cluster::pids;
use crate::recover::helpers::{Running, config_with, config_with_command, with};
use crate::recover::ssh::Ssh;

fn current_pids(cluster: &Cluster) -> Vec<u64> {
    let state = std::path::Path::new(cluster.config()).with_file_name("lab.json");
    pids(&serde_json::from_slice(&std::fs::read(state).expect("readable")).expect("JSON"))
}

/// A command that notes its member, and fails if that one runs or another one does not.
fn noting_command(cluster: &Cluster) -> String {
    let lab = format!(
        "{} lab status --dir {}",
        env!("CARGO_BIN_EXE_quorate"),
        cluster.lab["dir"].as_str().expect("a path")
    );
    format!(
        "for m in n1 n2 n3; do if {lab} --member $m >/dev/null; then [ $m != $QUORATE_MEMBER ]; else [ $m = $QUORATE_MEMBER ]; \
         fi || exit 9; done; test -d \"$QUORATE_DATA_DIR\" && echo $QUORATE_MEMBER >> {}",
        cluster.home.path("noted").display()
    )
}

fn read_noted(cluster: &Cluster) -> Vec<String> {
    std::fs::read_to_string(cluster.home.path("noted"))
        .unwrap_or_default()
        .lines()
        .map(str::to_owned)
        .collect()
}

fn start_cluster(system: &str, version: &str) -> Cluster {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    cluster
}

fn members_restart_one_at_a_time(system: &str, version: &str) {
    let cluster = start_cluster(system, version);
    let clients = start_clients(&cluster);
    let before = current_pids(&cluster);
    let restart = ["restart", "--command", &noting_command(&cluster), "-o", "json"];
    cluster.run(&[&restart[..], &["--dry-run"]].concat()).exits(0);
    assert_eq!(current_pids(&cluster), before);
    let report = cluster.run(&[&restart[..], &["--yes"]].concat()).exits(0).json();
    assert_eq!(report["members"][2]["before"]["role"], "leader", "{report:#}");
    assert_eq!(read_noted(&cluster), list_planned(&report));
    assert!(current_pids(&cluster).iter().zip(before).all(|(now, then)| *now != then));
    assert_eq!(cluster.check(&[]).json()["clusters"][0]["quorum"]["serving"], 3);
    clients.verify();
}
cases!(members_restart_one_at_a_time {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
} matrix {
    etcd_3_4("etcd", "3.4.23"), etcd_3_5("etcd", "3.5.37"), etcd_3_7("etcd", "3.7.5"),
    zookeeper_3_8("zookeeper", "3.8.3"), zookeeper_3_10("zookeeper", "3.10.0"),
    consul_1_13("consul", "1.13.9"), consul_wal("consul", "1.14.11-wal")
});

/// After an election, the leader reports the new epoch, and its followers the old one until a client writes.
#[test]
fn an_idle_zookeeper_ensemble_is_not_taken_for_behind() {
    let cluster = start_cluster("zookeeper", versions::zookeeper());
    for _ in 0..2 {
        let leader = cluster.with_role("leader").remove(0);
        cluster.run(&["restart", "--members", &leader, "--yes"]).exits(0);
    }
}

fn a_kill_in_each_step_is_resumed(system: &str, version: &str) {
    let cluster = start_cluster(system, version);
    let clients = start_clients(&cluster);
    let restart = ["restart", "--command", &noting_command(&cluster)];
    let planned = cluster.run(&[&restart[..], &["--dry-run", "-o", "json"]].concat()).exits(0).json();
    kill_in_each_step(&cluster, &restart, &planned["steps"]);
    let mut noted = read_noted(&cluster);
    noted.dedup();
    assert_eq!(noted, list_planned(&planned));
    clients.verify();
}
cases!(a_kill_in_each_step_is_resumed { etcd("etcd", versions::etcd()) } matrix {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

fn a_member_that_is_lost_meanwhile_stops_the_run(system: &str, version: &str) {
    let cluster = start_cluster(system, version);
    let clients = start_clients(&cluster);
    let planned = cluster.run(&["restart", "--dry-run", "-o", "json"]).exits(0).json();
    let [first, ..] = list_planned(&planned)[..] else { unreachable!("{planned}") };
    kill_at(&cluster, &["restart"], &format!("03-wait-{first}: done"));
    cluster.run(&["restart", "--yes"]).exits(4).says(&["is not finished", "recover resume"]);
    // The killed process may have begun to stop the second member.
    cluster.run(&["recover", "rollback", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");

    let lose = format!(
        "{} lab kill --dir {} {first}",
        env!("CARGO_BIN_EXE_quorate"),
        cluster.lab["dir"].as_str().expect("a path")
    );
    let others: Vec<&str> = list_planned(&planned).into_iter().filter(|name| *name != first).collect();
    let second = others
        .iter()
        .find(|name| !cluster.with_role("leader").contains(&(**name).to_owned()))
        .expect("a follower");
    let config =
        config_with_command(&cluster, "losing.toml", second, "start", &format!("{{}} --wait && {lose}"));
    let members = format!("--members={}", others.join(","));
    with(&cluster, &config, &["restart", &members, "--yes"]).exits(75).says(&[first, "not started"]);
    assert_eq!(cluster.wait_for_quorum_state("at-risk").json()["clusters"][0]["quorum"]["serving"], 2);
    cluster.lab("start", &[first]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    clients.verify();
}
cases!(a_member_that_is_lost_meanwhile_stops_the_run { etcd("etcd", versions::etcd()) } matrix {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn a_failed_command_leaves_one_member_stopped_and_says_how_to_go_on() {
    let cluster = start_cluster("etcd", versions::etcd());
    let failing = ["restart", "--yes", "--members=n2,n3", "--command", "echo no such package; exit 3"];
    let stopped = cluster.run(&failing).exits(75);
    stopped.says(&["| no such package", "exited with 3", "and has not started it", "recover rollback"]);
    cluster.run(&["recover", "plan"]).exits(4).says(&["the restart", "is not finished"]);
    cluster.run(&["recover", "rollback", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");

    cluster
        .run(&["restart", "--yes", "--members=n2", "--command", "sleep 600", "--command-timeout=1s"])
        .exits(75)
        .says(&["has not ended"]);
    let mut asked = Running::at_a_terminal(&cluster, &["recover", "resume", "--config", cluster.config()]);
    asked.says("Type `etcd`");
    assert!(
        asked.text().contains("Run the command for n2") && !asked.text().contains("Stop n2"),
        "{}",
        asked.text()
    );
    asked.types("no");
    assert_eq!(asked.ends().0, 4);
    cluster.run(&["recover", "abandon"]).exits(4).says(&["no terminal"]);
    assert!(cluster.run(&["recover", "abandon", "--yes"]).exits(0).stdout.contains("restart --members=n2"));
    cluster.run(&["restart", "--yes"]).exits(4).says(&["n2 does not answer", "--members"]);
    cluster.run(&["restart", "--yes", "--members=n1"]).exits(4).says(&["all writes would stop"]);
    cluster.run(&["restart", "--yes", "--members=n2"]).exits(0);
    assert_eq!(list_run_states(&cluster), ["abandoned", "finished", "rolled back"]);
}

#[test]
fn over_ssh_a_command_outlives_a_kill_and_is_waited_for() {
    let cluster = start_cluster("etcd", "3.5.37");
    let clients = start_clients(&cluster);
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    let [begun, gate] = ["begun", "gate"].map(|name| cluster.home.path(name));
    let command = format!(
        "mkdir {0} || exit 7; until [ -e {1} ]; do sleep 0.1; done; rmdir {0}",
        begun.display(),
        gate.display()
    );
    let mut run = Running::of(
        &cluster,
        ssh.quorate(&cluster, &["restart", "--members=n2", "--command", &command, "--yes"]),
    );
    run.says("upgrade-gate: reading the data of n2");
    crate::common::wait("the command runs", || begun.exists());
    run.kill();
    let resumed = Running::of(&cluster, ssh.quorate(&cluster, &["recover", "resume", "--yes"]));
    clients.wait_for_writes();
    std::fs::write(&gate, "").expect("written");
    let (code, said) = resumed.ends();
    assert_eq!(code, 0, "{said}");
    clients.verify();
}

#[test]
fn what_is_not_safe_is_refused_before_the_first_stop() {
    let cluster = Cluster::etcd_with("3.5.37", 3, &["--server-arg=--enable-v2"]);
    let etcdctl = crate::cluster::server_dir("etcd", "3.5.37").join("etcdctl");
    let mut put = std::process::Command::new(etcdctl);
    put.env("ETCDCTL_API", "2").args(["--endpoints", cluster.endpoints()[0], "set", "/old", "1"]);
    assert!(put.output().expect("etcdctl runs").status.success());
    let before = current_pids(&cluster);
    cluster.run(&["restart", "--yes", "--command", "true"]).exits(4).says(&[
        "upgrade-gate",
        "v2",
        "--skip upgrade-gate",
    ]);
    cluster.run(&["restart", "--dry-run", "--command", "true", "--skip", "upgrade-gate"]).exits(0);
    cluster.run(&["restart", "--members", "n9"]).exits(64);
    cluster.run(&["restart", "--skip", "before-restart"]).exits(64);
    cluster
        .home
        .run(&["restart", &cluster.target(), "--yes"])
        .exits(4)
        .says(&["not known how to restart", "config init"]);
    assert_eq!(current_pids(&cluster), before);
}

#[test]
fn the_service_of_another_member_is_not_left_stopped() {
    let cluster = start_cluster("etcd", versions::etcd());
    let clients = start_clients(&cluster);
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let services: Vec<&str> = text.lines().filter(|line| line.starts_with("service")).collect();
    let copied = config_with(&cluster, "copied.toml", &[(services[2], services[1])]);
    // Other words for the same service.
    let hidden =
        config_with(&cluster, "hidden.toml", &[(services[2], &services[1].replace(" n2\"", " n2 \""))]);
    let restart = ["restart", "--members=n3", "--yes"];
    with(&cluster, &copied, &restart).exits(4).says(&["n3 and n2 have the same"]);
    with(&cluster, &hidden, &restart)
        .exits(75)
        .says(&["n2 went down when the service of n3 was stopped", "started again"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["recover", "abandon", "--yes"]).exits(0);

    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    let before = current_pids(&cluster)[..2].to_vec();
    for command in [&restart[..], &["member", "replace", "n3", "--yes"]] {
        with(&cluster, &copied, command).exits(4).says(&["n3 and n2 have the same"]);
        with(&cluster, &hidden, command).exits(4).says(&["says that it runs, but no server uses"]);
    }
    assert_eq!(current_pids(&cluster)[..2], before);
    clients.verify();
}

#[test]
fn a_server_that_runs_and_does_not_serve_is_not_taken_for_back() {
    let cluster = start_cluster("etcd", versions::etcd());
    let config = config_with_command(
        &cluster,
        "paused.toml",
        "n2",
        "start",
        &format!(
            "{{}} --wait && {} lab pause --dir {} n2",
            env!("CARGO_BIN_EXE_quorate"),
            cluster.lab["dir"].as_str().expect("a path")
        ),
    );
    // The short limit is not meant for a handover.
    with(&cluster, &config, &["member", "lead", "n1", "--yes"]).exits(0);
    with(&cluster, &config, &["restart", "--members=n2", "--yes", "--timeout=1s"])
        .exits(75)
        .says(&["n2 has not come back"]);
    with(&cluster, &config, &["recover", "rollback", "--yes", "--timeout=1s"])
        .exits(75)
        .says(&["n2 does not answer"]);
    cluster.lab("resume", &["n2"]);
    with(&cluster, &config, &["recover", "rollback", "--yes"]).exits(0);
}
