//! Clusters behind a TCP load balancer: it is named as that, and no member gets the answers of another one.

use crate::cluster::Cluster;
use crate::common::{Home, free_address, url, wait};
use crate::consul::consul;
use crate::versions;
use crate::zookeeper::word;
use serde_json::Value;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;

fn authority(endpoint: &str) -> &str {
    endpoint.rsplit('/').next().expect("an authority")
}

/// Leads each connection to the next of these endpoints, until the test ends. Returns its own `HOST:PORT`.
fn start_balancer(endpoints: &[&str]) -> String {
    let servers: Vec<String> = endpoints.iter().map(|endpoint| authority(endpoint).to_owned()).collect();
    let mut turns = servers.into_iter().cycle();
    start_balancer_with(move |_| turns.next().expect("a server"))
}

/// `choose` returns the `HOST:PORT` for a connection.
fn start_balancer_with(mut choose: impl FnMut(&TcpStream) -> String + Send + 'static) -> String {
    let listener = TcpListener::bind(free_address()).expect("a free port");
    let address = listener.local_addr().expect("an address").to_string();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(choose(&client)) else { continue };
            for (from, to) in [(&client, &server), (&server, &client)] {
                let (mut from, mut to) =
                    (from.try_clone().expect("a socket"), to.try_clone().expect("a socket"));
                to.set_nodelay(true).expect("set");
                std::thread::spawn(move || {
                    let _ = std::io::copy(&mut from, &mut to);
                    let _ = to.shutdown(Shutdown::Write);
                });
            }
        }
    });
    address
}

fn failing<'a>(report: &'a Value, check: &str) -> Vec<&'a Value> {
    let findings = report["findings"].as_array().expect("findings").iter();
    findings.filter(|finding| finding["check"] == check && finding["status"] == "fail").collect()
}

fn check(target: &str) -> Value {
    Home::new().run(&["check", target, "-o", "json"]).json()["clusters"][0].take()
}

/// Each run begins at another server.
fn assert_healthy_behind(target: &str, balancer: &str) {
    for _ in 0..3 {
        let report = check(target);
        assert_eq!(report["quorum"]["state"], "healthy", "{report:#}");
        for slug in
            ["duplicate-identity", "split-brain", "membership-drift", "leader-agreement", "advertised-urls"]
        {
            assert!(failing(&report, slug).is_empty(), "{slug}: {report:#}");
        }
        let members = report["members"].as_array().expect("members");
        assert_eq!(members.len(), 3, "{report:#}");
        assert_eq!(members.iter().filter(|member| member["role"] == "leader").count(), 1, "{report:#}");
        assert!(
            members.iter().all(|member| !member["endpoint"].to_string().contains(balancer)),
            "{report:#}"
        );
        let named = failing(&report, "shared-endpoint");
        assert!(named.len() == 1 && named[0]["summary"].to_string().contains(balancer), "{report:#}");
    }
}

fn etcd_behind_a_balancer_has_no_copy_until_one_runs(version: &str) {
    let cluster = Cluster::etcd(version, 3);
    cluster.wait_for_quorum_state("healthy");
    let balancer = start_balancer(&cluster.endpoints());
    assert_healthy_behind(&format!("etcd://{balancer}"), &balancer);

    cluster.lab("kill", &["n3"]);
    let arguments = cluster.lab["members"][2]["spec"]["arguments"].as_array().expect("arguments");
    let data =
        arguments.iter().find_map(|word| word.as_str()?.strip_prefix("--data-dir=")).expect("a directory");
    let copy = cluster.home.path("copy");
    assert!(Command::new("cp").arg("-a").arg(data).arg(&copy).status().expect("cp runs").success());
    cluster.lab("start", &["n3", "--wait"]);
    let client = url();
    let mut command = Command::new(cluster.program());
    command.arg("--data-dir").arg(&copy).args([
        "--name=n3",
        "--force-new-cluster",
        "--listen-peer-urls",
        &url(),
    ]);
    command.args(["--listen-client-urls", &client, "--advertise-client-urls", cluster.endpoints()[2]]);
    // While it replays its log, the copy connects to the old members, and a heartbeat with a later index makes it panic.
    cluster.lab("pause", &["n1", "n2", "n3"]);
    let _copy = crate::etcd_trouble::Process::start(&mut command);
    wait("the copy serves alone", || {
        let alone = Command::new(std::path::Path::new(cluster.program()).with_file_name("etcdctl"))
            .args(["--endpoints", &client, "get", "k"])
            .output();
        alone.expect("etcdctl runs").status.success()
    });
    cluster.lab("resume", &["n1", "n2", "n3"]);
    let target = format!("etcd://{balancer},{}", authority(&client));
    wait("the copy is found", || !failing(&check(&target), "duplicate-identity").is_empty());
}

for_each_etcd!(etcd_behind_a_balancer_has_no_copy_until_one_runs);

/// Its member list has only the proxy, at the address that it advertises.
#[test]
fn the_grpc_proxy_of_etcd_is_not_a_member() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let proxy = free_address().to_string();
    let mut command = Command::new(cluster.program());
    command.args(["grpc-proxy", "start", "--endpoints", &cluster.endpoints().join(",")]);
    command.args(["--listen-addr", &proxy, "--advertise-client-url", &proxy]);
    let _proxy =
        crate::etcd_trouble::Process::start(command.arg("--data-dir").arg(cluster.home.path("proxy")));
    let mut alone = Value::Null;
    wait("the proxy answers", || {
        alone = check(&format!("etcd://{proxy}"));
        !alone["cluster_id"].is_null()
    });
    assert_eq!(alone["quorum"]["state"], "unknown", "{alone:#}");
    assert!(alone["quorum"]["why"].to_string().contains("a gRPC proxy answers there"), "{alone:#}");
    assert_healthy_behind(&format!("etcd://{proxy},{}", authority(cluster.endpoints()[0])), &proxy);
}

#[test]
fn zookeeper_behind_a_balancer() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=admin.enableServer=false"]);
    cluster.wait_for_quorum_state("healthy");
    let balancer = start_balancer(&cluster.endpoints());
    assert_healthy_behind(&format!("zk://{balancer}"), &balancer);
}

#[test]
fn zookeeper_is_judged_if_the_balancer_begins_at_a_server_without_a_leader_as_root() {
    crate::needs::root();
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--isolated", "--server-arg=tickTime=500"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("partition", &["n1|n2,n3"]);
    let endpoints = cluster.endpoints();
    wait("n1 has no leader", || word(endpoints[0], "srvr").contains("not currently serving"));
    cluster.wait_for_quorum_state("at-risk");

    let report = check(&format!("zk://{}", start_balancer(&endpoints)));
    assert_eq!(report["quorum"]["state"], "at-risk", "{report:#}");
    assert_eq!(failing(&report, "shared-endpoint").len(), 1, "{report:#}");
}

/// A server in `shared_by` counts as serving, but one that was just cut off still answers `conf`.
#[test]
fn only_a_session_speaks_for_a_zookeeper_server_behind_a_balancer() {
    let arguments = ["--server-arg=admin.enableServer=false", "--server-arg=4lw.commands.whitelist=*"];
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &arguments);
    cluster.wait_for_quorum_state("healthy");
    let [first, second] = [0, 1].map(|index| authority(cluster.endpoints()[index]).to_owned());
    let balancer = start_balancer_with(move |client| {
        let mut word = [0; 4];
        let is_conf = client.peek(&mut word).is_ok() && &word == b"conf";
        if is_conf { second.clone() } else { first.clone() }
    });
    assert_eq!(find_zookeeper_servers_behind(&balancer), serde_json::json!(["1"]));
}

/// Else the words of any server there would count as those of the server with the first session.
#[test]
fn a_zookeeper_session_that_hangs_does_not_hide_the_balancer() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &["--server-arg=admin.enableServer=false"]);
    cluster.wait_for_quorum_state("healthy");
    let [first, second] = [0, 1].map(|index| authority(cluster.endpoints()[index]).to_owned());
    let silent = TcpListener::bind(free_address()).expect("a free port");
    let hanging = silent.local_addr().expect("an address").to_string();
    let mut sessions = [first.clone(), hanging, first.clone(), first.clone()].into_iter();
    let balancer = start_balancer_with(move |client| {
        // A session begins with a length, and a word with a letter.
        let mut start = [1];
        let is_session = client.peek(&mut start).is_ok() && start == [0];
        if is_session { sessions.next().unwrap_or_else(|| second.clone()) } else { first.clone() }
    });
    assert_eq!(find_zookeeper_servers_behind(&balancer), serde_json::json!(["1", "2"]));
}

fn find_zookeeper_servers_behind(balancer: &str) -> Value {
    let home = Home::new();
    let file = home.path("facts.json");
    home.run(&["check", &format!("zk://{balancer}"), &format!("--save-facts={}", file.display())]);
    let facts: Value = serde_json::from_slice(&std::fs::read(file).expect("saved")).expect("JSON");
    let endpoints = facts[0]["common"]["endpoints"].as_array().expect("endpoints");
    let shared = endpoints.iter().find(|endpoint| endpoint["url"].to_string().contains(balancer));
    shared.expect("the balancer")["shared_by"].clone()
}

#[test]
fn consul_behind_a_balancer() {
    let cluster = consul(versions::consul(), 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    let balancer = start_balancer(&cluster.endpoints());
    let servers: Vec<&str> = cluster.endpoints().into_iter().map(authority).collect();
    assert_healthy_behind(&format!("consul://{balancer},{}", servers.join(",")), &balancer);
}
