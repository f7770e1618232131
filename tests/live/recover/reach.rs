//! Members that are not where they say, and lists that are not what was remembered.

use super::oracle::{data_dir, take_disks};
use super::reseed::{filled, has_keys, lose_two};
use super::reseed_rollback::name_last_run;
use super::ssh::Ssh;
use super::stuck::{self, write_until_stuck, written};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::fs;

/// Members are known by an address on which they do not listen. Only a tunnel finds them, on the loopback of their hosts.
fn recover_through_tunnels(cluster: &Cluster) {
    let ssh = Ssh::to(cluster, |member| format!("box-{member}"));
    ssh.has(cluster.program());
    ssh.edit_config(|text| {
        text.replace("://127.0.0.1:", "://127.0.0.2:").replace("{ ssh =", "{ tunnel = true, ssh =")
    });
    let check = || ssh.run(cluster, &["check", "--timeout=30s", "-o", "json"]).json()["clusters"][0].clone();
    wait("the quorum is lost", || check()["quorum"]["state"] == "lost");
    let lost = check();
    assert!(lost["members"][1].to_string().contains("connection-refused"), "{lost}");
    let plan = ssh.run(cluster, &["recover", "plan", "-o", "json"]).exits(0).json();
    let advertised = cluster.endpoint_of("n2");
    for step in plan["steps"].as_array().expect("steps").iter().filter(|step| step["phase"] == "finish") {
        assert!(!step["effect"].to_string().contains(advertised.trim_start_matches("zk://")), "{step}");
    }
    ssh.run(cluster, &["recover", "run", "--yes"]).exits(0);
    wait("all members serve", || check()["quorum"]["state"] == "healthy");
    wait("no login is left", || ssh.count_connections() == 0);
}

#[test]
fn etcd_is_recovered_through_tunnels() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let acknowledged = write_until_stuck(&cluster, || stuck::lose_two(&cluster));
    recover_through_tunnels(&cluster);
    assert!(cluster.endpoints().iter().all(|endpoint| written(endpoint) >= acknowledged));
}

fn reseeded_through_tunnels(backend: &str, version: &str) {
    let (cluster, _client) = filled(backend, version);
    lose_two(&cluster);
    recover_through_tunnels(&cluster);
    has_keys(&cluster, &[]);
}

cases!(reseeded_through_tunnels { consul("consul", versions::consul()) } matrix { zookeeper("zookeeper", versions::zookeeper()) });

#[test]
fn lost_members_of_etcd_are_awaited_at_their_declared_endpoints() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    write_until_stuck(&cluster, || stuck::lose_two(&cluster));
    let config = fs::read_to_string(cluster.config()).expect("readable");
    let config = config.replace("endpoint = \"http://127.0.0.1:", "endpoint = \"http://localhost:");
    fs::write(cluster.config(), config).expect("written");
    cluster.wait_for_quorum_state("lost");
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();
    let steps = plan["steps"].as_array().expect("steps").iter();
    let effects: String = steps.map(|step| step["effect"].to_string()).collect();
    let advertised = cluster.endpoint_of("n2");
    assert!(
        effects.contains(&advertised.replace("127.0.0.1", "localhost")) && !effects.contains(&advertised)
    );
}

#[test]
fn consul_servers_whose_names_are_gone_can_be_called_dead() {
    let (cluster, client) = filled("consul", versions::consul());
    lose_two(&cluster);
    let mut config = fs::read_to_string(cluster.config()).expect("readable");
    for endpoint in &cluster.endpoints()[1..] {
        config = config.replace(endpoint, &endpoint.replace("127.0.0.1", "gone.invalid"));
    }
    let (survivor, others) = config.split_once(".members.n2]").expect("n2 is after n1");
    let others = others.replace("local = true", "ssh = \"gone.invalid\"");
    fs::write(cluster.config(), format!("{survivor}.members.n2]{others}")).expect("written");
    cluster.run(&["recover", "plan"]).exits(4).says(&["--assume-dead=n2,n3"]);
    cluster.run(&["recover", "run", "--yes", "--assume-dead=n2,n3"]).exits(0);
    wait("it takes writes", || client.put("after"));
}

#[test]
fn zookeeper_has_three_voters_again_after_a_rollback_of_alone() {
    let (cluster, client) = filled("zookeeper", versions::zookeeper());
    drop(client);
    lose_two(&cluster);
    cluster.run(&["recover", "run", "--yes", "--alone"]).exits(0);
    cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    assert_eq!(cluster.wait_for_quorum_state("lost").json()["clusters"][0]["quorum"]["voters"], 3);
    cluster.run(&["recover", "plan"]).exits(0);
}

#[test]
fn zookeeper_is_restored_from_a_machine_that_has_never_seen_it() {
    let (cluster, _client) = filled("zookeeper", versions::zookeeper());
    let backup = cluster.home.path("backup");
    let backup = backup.to_str().expect("UTF-8");
    cluster.run(&["snapshot", "save", backup]).exits(0);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    take_disks(&cluster, &[0, 1, 2]);
    for member in 0..3 {
        fs::create_dir_all(data_dir(&cluster, member)).expect("a directory");
        fs::write(data_dir(&cluster, member).join("myid"), format!("{}\n", member + 1)).expect("written");
    }
    let mut run = cluster.home.quorate();
    run.env("XDG_STATE_HOME", cluster.home.path("new-machine"));
    run.args(["recover", "run", "--yes", "--snapshot", backup, "--config", cluster.config()]);
    crate::common::CommandResult::new("recover run".into(), &run.output().expect("it starts")).exits(0);
    has_keys(&cluster, &[]);
}

#[test]
fn a_snapshot_of_zookeeper_without_its_files_names_the_admin_server() {
    let (cluster, _client) = filled("zookeeper", versions::zookeeper());
    let (endpoint, closed) = (cluster.endpoints()[0], crate::common::free_address());
    let text = format!(
        "[clusters.c]\nbackend = \"zookeeper\"\nendpoints = [\"{endpoint}\"]\n[clusters.c.members.n1]\n\
         endpoint = \"{endpoint}\"\nadmin = \"http://{closed}\"\nhost = {{ ssh = \"far.invalid\" }}\n"
    );
    let (config, to) = (cluster.home.file("far.toml", &text), cluster.home.path("backup"));
    let [config, to] = [&config, &to].map(|path| path.to_str().expect("UTF-8"));
    let saved = cluster.home.run(&["snapshot", "save", "c", to, "--member=n1", "--config", config]);
    saved.exits(2).says(&["AdminServer", &closed.to_string(), "`data_dir`"]);
}
