//! The examples of `runbooks/fencing.md`, as they are written there: a holder writes, and a former holder gets an error.

use super::lock_exec;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use std::path::Path;

fn read_example(heading: &str) -> &'static str {
    let page = include_str!("../../../runbooks/fencing.md");
    let (_, rest) = page.split_once(&format!("\n{heading}")).expect("the heading");
    rest.split("```").nth(1).expect("an example")
}

fn assert_fences(cluster: &Cluster, script: &str) {
    cluster.home.file("write.sh", script);
    let run = |script| {
        let output = lock_exec(cluster, &["deploy"], &["sh", "-c", script]).output();
        CommandResult::new("lock exec".into(), &output.expect("quorate runs")).exits(0)
    };
    run("export -p | grep -E ' (FENCE|LOCK)_' > former && sh write.sh");
    run("sh write.sh && . ./former && ! sh write.sh");
}

#[test]
fn the_example_for_etcd_refuses_a_former_holder() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let programs = Path::new(cluster.program()).parent().expect("a directory").display();
    let setup = format!("export PATH={programs}:$PATH ETCDCTL_ENDPOINTS={}", cluster.endpoints()[0]);
    assert_fences(&cluster, &(setup + read_example("etcd:")));
}

#[test]
fn the_example_for_consul_refuses_a_former_holder() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &[]);
    let setup = format!("CONSUL_HTTP_ADDR={}", cluster.endpoints()[0]);
    assert_fences(&cluster, &(setup + read_example("Consul (")));
}

#[test]
fn the_example_for_zookeeper_refuses_a_former_holder() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    let address = cluster.endpoints()[0].trim_start_matches("zk://");
    let setup = format!(
        "import os, sys, kazoo.client\nclient = kazoo.client.KazooClient('{address}')\nclient.start()\nclient.ensure_path('/settings')"
    );
    cluster.home.file("write.py", &(setup + read_example("ZooKeeper, with kazoo:")));
    assert_fences(&cluster, "/usr/bin/python3 write.py");
}
