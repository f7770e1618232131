//! A client with wrong TLS settings is told so, and not that the cluster may have lost its quorum.

use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;

fn assert_diagnosed(backend: &str, version: &str) {
    let cluster = Cluster::of(backend, version, 1, &["--tls"]);
    let endpoint = cluster.endpoints()[0];
    let (_, plaintext) = endpoint.split_once("://").expect("a scheme");
    let ca = cluster.lab["tls"]["ca"].as_str().expect("a path");
    let cases: [(&[&str], &str); 2] = [
        (&["--endpoints", endpoint, "--cacert", ca], "client-certificate: "),
        (&["--endpoints", plaintext], "plaintext-on-tls: "),
    ];
    for (options, cause) in cases {
        let lock = [&["lock", "exec", "--backend", backend], options, &["job", "--", "true"]].concat();
        // On a busy machine, the diagnosis can take too long.
        wait(cause, || cluster.home.run(&lock).exits(125).stderr.contains(cause));
    }
}

#[test]
fn wrong_tls_settings_for_etcd_are_named() {
    assert_diagnosed("etcd", versions::etcd());
}

#[test]
fn wrong_tls_settings_for_consul_are_named() {
    assert_diagnosed("consul", versions::consul());
}

#[test]
fn wrong_tls_settings_for_zookeeper_are_named() {
    assert_diagnosed("zookeeper", versions::zookeeper());
}
