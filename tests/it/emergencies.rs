//! The first fix of `check` in an emergency. The facts were saved from real clusters of three, which moved from 10.7.0.x to 10.8.0.x
//! or lost their data.

use crate::common::Home;
use crate::common::report::{findings, found, quorum};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

fn read_facts(name: &str) -> String {
    let path = format!("{}/tests/facts/emergencies/{name}.json", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("a recording")
}

/// The report, and the first fix on the screen.
fn judge(facts: &str) -> (Value, String) {
    let home = Home::new();
    home.file("facts.json", facts);
    let file = home.path("facts.json").display().to_string();
    let screen = home.run(&["check", "--facts", &file]).stdout;
    let fix = screen.split("fix: ").nth(1).and_then(|rest| rest.split("more: ").next()).unwrap_or_default();
    (
        home.run(&["check", "--facts", &file, "-o=json"]).json(),
        fix.split_whitespace().collect::<Vec<_>>().join(" "),
    )
}

fn find_failure(report: &Value, check: &str) -> String {
    let failure = findings(report, "fail").find(|finding| finding["check"] == check);
    failure.map(|finding| format!("{} {}", finding["summary"], finding["remedy"])).unwrap_or_default()
}

#[test]
fn the_first_command_is_the_way_out() {
    for (name, command) in [
        ("etcd-all-moved", "quorate recover run"),
        ("etcd-all-damaged", "quorate recover run --snapshot FILE"),
        ("zookeeper-all-moved", "quorate recover run"),
        ("zookeeper-old-peer-lines", "quorate recover run"),
        ("zookeeper-outvoted", "quorate recover run --assume-dead=NAMES"),
        ("consul-all-moved", "consul join ADDRESS"),
        ("consul-two-damaged", "quorate recover run"),
        ("consul-two-empty", "quorate member remove cca8925a-0eb9-85ca-c2cc-d0e51a554ce9"),
        ("consul-all-empty", "quorate recover run --assume-dead=NAMES"),
        ("vault-all-moved", "quorate recover run"),
        ("vault-two-empty", "quorate recover run"),
        ("vault-all-empty", "quorate recover run --snapshot FILE"),
        ("vault-maybe-new", "quorate recover run --snapshot FILE"),
    ] {
        let (_, fix) = judge(&read_facts(name));
        assert_eq!(fix.split('`').nth(1), Some(command), "{name}: {fix}");
        assert_eq!(fix.contains("vault operator init"), name == "vault-maybe-new", "{name}: {fix}");
    }
}

const MOVED: [&str; 5] = [
    "etcd-all-moved",
    "zookeeper-all-moved",
    "zookeeper-old-peer-lines",
    "consul-all-moved",
    "vault-all-moved",
];

#[test]
fn changed_addresses_are_named() {
    for name in MOVED.into_iter().chain(["etcd-one-moved"]) {
        let failure = find_failure(&judge(&read_facts(name)).0, "peer-urls");
        assert!(failure.contains("10.7.0.3") && failure.contains("10.8.0.3"), "{name}: {failure}");
    }
}

#[test]
fn an_address_is_also_read_as_java_writes_it() {
    let facts = read_facts("zookeeper-all-moved").replace(r#""address":"10.7"#, r#""address":"/10.7"#);
    assert!(find_failure(&judge(&facts).0, "peer-urls").contains("10.7.0.3"));
}

/// As behind NAT, or if the peers have a network of their own.
#[test]
fn an_address_that_a_machine_still_has_has_not_changed() {
    for name in MOVED {
        let facts =
            read_facts(name).replace(r#""addresses":["#, r#""addresses":["10.7.0.1","10.7.0.2","10.7.0.3","#);
        let (report, fix) = judge(&facts);
        assert!(found(&report, "peer-urls").iter().all(|found| found != "critical"), "{name}");
        assert!(!fix.contains("see peer-urls"), "{name}: {fix}");
    }
}

/// A member that has started without a leader: its client port accepts and never answers. Returns both ports.
fn start_waiting_etcd() -> (TcpListener, TcpListener) {
    let bind_pair = |_| {
        let client = TcpListener::bind("127.0.0.1:0").ok()?;
        let peer = TcpListener::bind(("127.0.0.1", client.local_addr().ok()?.port().checked_add(1)?)).ok()?;
        Some((client, peer))
    };
    (0..50).find_map(bind_pair).expect("two free ports")
}

fn serve_members(peer: TcpListener, members: String) {
    for mut stream in peer.incoming().flatten() {
        let mut reader = BufReader::new(&stream);
        // An attempt at TLS has no line end.
        if reader.fill_buf().is_ok_and(|start| start.starts_with(b"GET")) {
            reader.lines().map_while(Result::ok).take_while(|line| !line.is_empty()).for_each(drop);
            let head =
                format!("HTTP/1.0 200 OK\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: {}", members.len());
            let _ = write!(stream, "{head}\r\n\r\n{members}");
        }
    }
}

#[test]
fn etcd_is_asked_at_the_peer_ports_of_its_new_addresses() {
    let servers = [(); 3].map(|()| start_waiting_etcd());
    let ports = servers.each_ref().map(|(client, _)| client.local_addr().expect("an address").port());
    let members = ports.iter().enumerate().map(|(at, port)| {
        let url = |port: u16| format!("http://127.0.7.1:{port}");
        json!({ "id": at + 1, "name": format!("m{at}"), "peerURLs": [url(port + 1)], "clientURLs": [url(*port)] })
    });
    let members = Value::from_iter(members).to_string();
    let urls = ports.map(|port| format!("http://127.0.0.1:{port}"));
    let mut config = format!("[clusters.c]\nbackend = \"etcd\"\nendpoints = {}\n", json!(urls));
    for (at, (_, peer)) in servers.iter().enumerate() {
        let (peer, members) = (peer.try_clone().expect("a socket"), members.clone());
        std::thread::spawn(move || serve_members(peer, members));
        config.push_str(&format!("[clusters.c.members.m{at}]\nendpoint = \"{}\"\n", urls[at]));
    }
    let home = Home::new();
    home.file("quorate.toml", &config);
    let config = home.path("quorate.toml").display().to_string();
    let report = home.run(&["check", "--config", &config, "--timeout=3s", "-o=json"]).exits(2).json();
    assert_eq!(quorum(&report)["state"], "lost");
    assert!(
        find_failure(&report, "peer-urls").contains(&format!("127.0.7.1:{}", ports[0] + 1)),
        "{report:#}"
    );
    assert!(find_failure(&report, "quorum-lost").contains("quorate recover run c"), "{report:#}");
}
