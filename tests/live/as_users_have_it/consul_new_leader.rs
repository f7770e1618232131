//! A Consul server that has won its election, and has not yet established its leadership.

use super::consul_agents::start_agent;
use super::run;
use crate::cluster::server_dir;
use crate::common::{Home, PATIENCE, free_address, wait};
use crate::versions;
use quorate::backend::consul::Consul;
use quorate::consent::{Consent, ConsentRequest};
use quorate::facts::BackendKind;
use quorate::target::Target;
use quorate::transport::Deadline;
use std::process::Command;
use std::time::Duration;

#[test]
fn a_restore_waits_until_the_leadership_is_established() {
    let home = Home::new();
    // The state usually lasts milliseconds. It lasts as long as the leader waits for its certificate authority.
    let authority = std::net::TcpListener::bind(free_address()).expect("a port");
    let address = format!("http://{}", authority.local_addr().expect("an address"));
    let settings = serde_json::json!({ "connect": { "enabled": true, "ca_provider": "vault", "ca_config": {
        "address": address, "token": "t", "root_pki_path": "root", "intermediate_pki_path": "intermediate",
    } } });
    home.file("ca.json", &settings.to_string());
    let start = |name: &str, options: &str| {
        let (gossip, raft) = (free_address().port(), free_address().port());
        let line = format!("-server -bootstrap -serf-lan-port={gossip} -server-port={raft} {options}");
        start_agent(&home, name, &line)
    };
    let kv = |socket: &str, line: &str| {
        let mut command = Command::new(server_dir("consul", versions::consul()).join("consul"));
        command.arg("kv").args(line.split(' ')).env("CONSUL_HTTP_ADDR", socket).output().expect("consul runs")
    };
    let (_source, at_source) = start("source", "");
    wait("a write", || kv(&at_source, "put key saved").status.success());
    run(&home, "snapshot save --timeout=20s saved.snap", &[("CONSUL_HTTP_ADDR", &at_source)]).exits(0);

    let (_server, socket) = start("server", "-config-file=ca.json");
    wait("a write", || kv(&socket, "put key present").status.success());
    let question = ConsentRequest { what: "", word: "", yes: true };
    let consent = Consent::obtain(question, |_| Ok(None)).expect("given");
    let restore = |limit: Duration| {
        crate::consul::run(async {
            let target = Target::new("server".into(), BackendKind::Consul, vec![socket.clone()]);
            let consul = Consul::open(target).expect("a client");
            let file = std::fs::File::open(home.path("saved.snap")).expect("the snapshot");
            consul.restore_snapshot(&consent, &socket, file, Deadline::after(limit)).await
        })
    };
    let read = || String::from_utf8_lossy(&kv(&socket, "get key").stdout).trim().to_owned();
    restore(Duration::from_secs(2)).expect_err("the leader is not ready");
    assert_eq!(read(), "present");
    drop(authority);
    restore(PATIENCE).expect("restored");
    assert_eq!(read(), "saved");
}
