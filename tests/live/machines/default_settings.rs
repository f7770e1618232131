//! ZooKeeper and Consul as they are usually installed: the member list of ZooKeeper has no client ports, and Consul serves HTTP on
//! loopback only.

use super::{Machines, NAMES};
use crate::common::wait;
use std::process::Command;

const CONSUL_CONFIG: &str = "/etc/consul.d/consul.hcl";

struct System {
    unit: &'static str,
    version: &'static str,
    /// Names of the members on m2 and m3.
    lost: [&'static str; 2],
    write: &'static str,
    /// Succeeds if the server of this machine has that write, and there are `$voters` voters.
    verify: &'static str,
    /// Settings of a new machine with which its server would not join: file, command of sed, and words of the refusal.
    mistakes: &'static [[&'static str; 3]],
}

pub(super) fn share_installer(machines: &Machines) {
    std::fs::write(machines.path("share/install.sh"), include_str!("install.sh")).expect("written");
    let mut keygen = Command::new("ssh-keygen");
    keygen.args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(machines.path("share/key"));
    assert!(keygen.status().expect("runs").success());
}

pub(super) fn install_machine(machines: &Machines, name: &str) {
    machines.prepare_units(name);
    assert!(machines.boot(name).wait().expect("waits").success());
    let java = Command::new("sh").args(["-c", "realpath \"$(command -v java)\""]).output().expect("sh runs");
    let java = String::from_utf8_lossy(&java.stdout);
    machines.run(name, &format!("sh /opt/share/install.sh {} {java}", &name[1..])).exits(0);
}

fn start_cluster(machines: &Machines, system: &System) {
    machines.share_server(&format!("{}@{}", system.unit, system.version));
    share_installer(machines);
    for name in NAMES {
        install_machine(machines, name);
        machines.run(name, &format!("systemctl start --no-block {}", system.unit)).exits(0);
    }
    wait("a write succeeds", || machines.run("m1", system.write).code == 0);
    verify_members(machines, system, &NAMES);
}

fn verify_members(machines: &Machines, system: &System, names: &[&str]) {
    let verify = format!("voters={}; {}", names.len(), system.verify);
    names.iter().for_each(|name| wait(&verify, || machines.run(name, &verify).code == 0));
}

/// Nothing is remembered of earlier runs. `reaction`: what the operator types first.
fn lose_two_machines(machines: &Machines, reaction: &str) {
    for verb in ["cut", "wipe"] {
        NAMES[1..]
            .iter()
            .for_each(|name| assert!(machines.script(&[verb, name]).status().expect("runs").success()));
    }
    machines.run("m1", &format!("{reaction} && rm -r ~/.local/state/quorate")).exits(0);
    wait("the loss is seen", || {
        machines.run("m1", "quorate check --timeout 5s").stdout.contains("QUORUM LOST")
    });
}

/// The mistakes that a recovery refuses are found while the cluster is healthy.
fn assert_readiness(machines: &Machines, system: &System) {
    let drill = |config: &str| {
        machines.run(
            "m1",
            &format!("quorate drill run readiness --snapshot ~/backup --config /etc/{config}.toml"),
        )
    };
    machines.run("m1", "quorate snapshot save --to ~/backup --config /etc/prepared.toml").exits(0);
    let mut config = "cp /etc/prepared.toml /etc/drilled.toml";
    if system.unit == "consul" {
        drill("prepared").exits(2).prints(&["tunnel = true"]);
        config = r#"sed 's/ssh = "[^"]*"/&, tunnel = true/' /etc/prepared.toml >/etc/drilled.toml"#;
    }
    machines.run("m1", config).exits(0);
    drill("drilled").exits(0);
    for [file, change, refusal] in system.mistakes {
        machines.run("m3", &format!("sed -i.right '{change}' {file}")).exits(0);
        drill("drilled").exits(2).prints(&[refusal]);
        machines.run("m3", &format!("mv {file}.right {file}")).exits(0);
    }
    if system.unit == "consul" {
        NAMES[1..].iter().for_each(|name| {
            drop(machines.run(name, &format!("sed -i.right /retry_join/d {CONSUL_CONFIG}")).exits(0))
        });
        drill("drilled").exits(2).prints(&["m2, m3 have no `retry_join`"]);
        NAMES[1..].iter().for_each(|name| {
            drop(machines.run(name, &format!("mv {CONSUL_CONFIG}.right {CONSUL_CONFIG}")).exits(0))
        });
    }
    machines.run("m3", "useradd --create-home --password '*' operator1").exits(0);
    machines
        .run("m1", "sed 's/root@10.78.0.23/operator1@10.78.0.23/' /etc/prepared.toml >/etc/weak.toml")
        .exits(0);
    drill("weak").exits(2).prints(&["only root may"]);
}

fn recover_twice(machines: &Machines, system: &System) {
    start_cluster(machines, system);
    let init = "quorate config init --ssh root --to - >/etc/prepared.toml; grep -c '^endpoint =\\|^service' /etc/prepared.toml";
    wait("all members are found", || machines.run("m1", init).stdout.trim() == "6");
    assert_readiness(machines, system);
    lose_two_machines(machines, &format!("systemctl restart {}", system.unit));
    NAMES[1..].iter().for_each(|name| install_machine(machines, name));
    machines.run("m1", "ip neighbour flush all").exits(0);
    let recover = "quorate recover run --yes --config /etc/prepared.toml";
    for [file, change, refusal] in system.mistakes {
        machines.run("m3", &format!("sed -i.right '{change}' {file}")).exits(0);
        machines.run("m1", recover).exits(4).says(&[system.lost[1], refusal]);
        machines.run("m3", &format!("mv {file}.right {file}")).exits(0);
    }
    machines.run("m1", recover).exits(0);
    verify_members(machines, system, &NAMES);

    // Now without a config file, and without new machines.
    lose_two_machines(machines, "true");
    let dead = system.lost.map(|name| format!("--assume-dead={name}")).join(" ");
    machines.run("m1", "quorate recover plan").exits(4).says(&system.lost);
    machines.run("m1", &format!("quorate recover run --yes {dead}")).exits(0);
    verify_members(machines, system, &NAMES[..1]);
}

#[test]
fn zookeeper_is_found_and_recovered_as_root() {
    crate::needs::root();
    let system = System {
        unit: "zookeeper",
        version: "3.9.5",
        lost: ["server.2", "server.3"],
        write: "kazoo ensure_path /kept",
        verify: r#"kazoo get /kept && quorate check --timeout 5s -o json | grep "\"serving\": $voters""#,
        mistakes: &[
            ["/etc/zookeeper/zoo.cfg", "/^server/d", "other voters"],
            ["/etc/zookeeper/zoo.cfg", "$a digest.enabled=false", "digest.enabled=false"],
            ["/etc/zookeeper/java.env", "s/=/=-Djute.maxbuffer=4096/", "jute.maxbuffer=4096"],
        ],
    };
    recover_twice(&Machines::new(), &system);
}

#[test]
fn consul_is_found_and_recovered_as_root() {
    crate::needs::root();
    let system = System {
        unit: "consul",
        version: "1.14.11",
        lost: ["m2", "m3"],
        write: "consul kv put kept 1",
        verify: "consul kv get -stale kept && [ $(consul operator raft list-peers | grep -c true) = $voters ]",
        mistakes: &[
            [CONSUL_CONFIG, "s/MDEy/MTEy/", "gossip key"],
            [CONSUL_CONFIG, "s/expect = 3/expect = 1/", "bootstrap_expect = 3"],
            [CONSUL_CONFIG, r#"$a datacenter = "dc2""#, "datacenter dc2"],
            [CONSUL_CONFIG, r#"$a node_id = "00000000-0000-0000-0000-000000000007""#, "node id"],
            [CONSUL_CONFIG, "s/cluster-ca/other-ca/", "another CA"],
        ],
    };
    recover_twice(&Machines::new(), &system);
}
