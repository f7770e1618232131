//! Lists of endpoints as people type them, and Unix sockets.

use super::certificates::MAKE_CERTIFICATES;
use super::{Server, run, shell};
use crate::cluster::{Cluster, server_dir};
use crate::common::{Home, free_address, wait};
use crate::versions;

#[test]
fn a_list_of_endpoints_is_read_in_every_usual_spelling() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let one = cluster.endpoints()[0].trim_start_matches("http://").to_owned();
    let other = one.replace("127.0.0.1", "localhost");
    let home = Home::new();
    for words in [
        vec![format!("etcd://{one},")],
        vec![format!("ETCD://{one}, {other}")],
        vec![format!("etcd://{one},"), other.clone()],
        vec![format!("etcd://{one},etcd://{other}")],
        vec![format!("etcd://http://{one}/,HTTP://{other}")],
        vec![format!("--endpoints=http://{one}, http://{other},")],
        vec![format!("--endpoints=etcd://{one} {other}")],
        vec![format!("--endpoints=[http://{one} http://{other}]")],
        vec!["--backend=etcd".to_owned(), one.clone()],
    ] {
        home.run(&[&["status".to_owned()], &words[..]].concat()).exits(0);
    }
    run(&home, "status --timeout=20s", &[("ETCDCTL_ENDPOINTS", &format!("HTTP://{one},"))]).exits(0);
    run(&home, &format!("status etcd://{one},zk://{other}"), &[]).exits(64).shows(&["etcd", "zookeeper"]);
    run(&home, &format!("status {one}"), &[]).exits(64).shows(&["which backend", "zk, consul or vault"]);
    run(&home, "status zk://a.invalid/x,b.invalid/y", &[]).exits(64).shows(&["two chroots"]);
}

#[test]
fn a_default_port_names_the_system() {
    let home = Home::new();
    for (target, backend) in [
        ("a.invalid:2181/kafka", "zookeeper"),
        ("http://a.invalid:8500", "consul"),
        ("a.invalid:2379", "etcd"),
    ] {
        let report = run(&home, &format!("check {target} -o json"), &[]).exits(3).json();
        assert_eq!(report["clusters"][0]["backend"], backend);
    }
}

fn etcd_is_reached_at_a_socket(scheme: &str, tls: &str) {
    let home = Home::new();
    shell(&home, MAKE_CERTIFICATES);
    let url = format!("{scheme}://{}", home.path("Etcd.sock").display());
    let dir = server_dir("etcd", versions::etcd());
    let files = if tls.is_empty() { "" } else { "--cert-file=server.pem --key-file=server.key" };
    let line = format!(
        "--listen-client-urls={url} --advertise-client-urls={scheme}://localhost:1 --listen-peer-urls=http://{} {files}",
        free_address()
    );
    let server = Server::start(&home, dir.join("etcd"), &line);
    let quorate = |line: &str| run(&home, &line.replace(" TLS", tls), &[("ETCDCTL_ENDPOINTS", &url)]);
    wait("it serves", || quorate("status --timeout=20s TLS").code == 0);
    let report = quorate("check --timeout=20s --only=quorum-lost,db-quota -o json TLS").exits(0).json();
    assert_eq!(report["clusters"][0]["quorum"]["state"], "healthy", "{report:#}");
    quorate(&format!("lock exec etcd+{url} job TLS -- true")).exits(0);
    quorate("snapshot save saved.db TLS").exits(0);
    drop(server);
    quorate("check --timeout=20s TLS").shows(&["Etcd.sock connection-refused"]);
}

cases!(etcd_is_reached_at_a_socket { plain("unix", ""), with_tls("unixs", " --cacert=ca.pem") });

#[test]
fn members_whose_ca_we_lack_are_not_called_missing() {
    let home = Home::new();
    shell(&home, MAKE_CERTIFICATES);
    let members: Vec<_> = (0..2).map(|number| (number, free_address(), free_address())).collect();
    let list: Vec<String> =
        members.iter().map(|(number, _, peer)| format!("n{number}=http://{peer}")).collect();
    let start = |(number, client, peer): &(i32, _, _)| {
        let line = format!(
            "--name=n{number} --listen-client-urls=https://{client},unix://n{number}:1 --advertise-client-urls=https://{client} \
             --listen-peer-urls=http://{peer} --initial-advertise-peer-urls=http://{peer} --initial-cluster={} \
             --cert-file=server.pem --key-file=server.key",
            list.join(",")
        );
        Server::start(&home, server_dir("etcd", versions::etcd()).join("etcd"), &line)
    };
    let _servers: Vec<Server> = members.iter().map(start).collect();
    let check = |more: &str| {
        run(&home, &format!("check etcd+unix://n0:1 --timeout=20s --only=quorum-margin{more}"), &[])
    };
    wait("both serve", || check(" --cacert=ca.pem").stdout.contains("all 2 voters are serving"));
    let without = check("").shows(&["wrong-ca"]);
    assert!(!without.stdout.contains("Start the missing voter"), "{}", without.stdout);
}

#[test]
fn a_relay_works_without_proc_as_root() {
    let home = Home::new();
    let url = format!("unix://{}", home.path("etcd.sock").display());
    let line = format!(
        "--listen-client-urls={url} --advertise-client-urls=unix://localhost:1 --listen-peer-urls=http://{}",
        free_address()
    );
    let _server = Server::start(&home, server_dir("etcd", versions::etcd()).join("etcd"), &line);
    let status = ["status", &format!("etcd+{url}"), "--timeout=20s"];
    wait("it serves", || home.run(&status).code == 0);
    crate::without_proc::run_without_proc(&home, &status).exits(0);
}
