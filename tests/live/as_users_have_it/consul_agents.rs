//! Consul as its own client finds it: through a client agent, a socket, and variables.

use super::{Server, run};
use crate::cluster::server_dir;
use crate::common::mock_servers::server;
use crate::common::report::quorum;
use crate::common::{Home, free_address, wait};
use crate::consul::consul;
use crate::versions;
use std::io::{Read, Write};
use std::sync::{Arc, Mutex};

/// It serves HTTP only at the socket `NAME.sock`.
pub(super) fn start_agent(home: &Home, name: &str, options: &str) -> (Server, String) {
    let socket = format!("unix://{}", home.path(&format!("{name}.sock")).display());
    let settings = serde_json::json!({
        "addresses": { "http": socket }, "ports": { "dns": -1, "grpc": -1, "grpc_tls": -1, "serf_wan": -1 },
        "retry_interval": "1s", "disable_update_check": true, "performance": { "raft_multiplier": 1 },
    });
    home.file(&format!("{name}.json"), &settings.to_string());
    let line =
        format!("agent -node={name} -data-dir={name} -config-file={name}.json -bind=127.0.0.1 {options}");
    (Server::start(home, server_dir("consul", versions::consul()).join("consul"), &line), socket)
}

#[test]
fn a_client_agent_gives_the_verdict_on_its_servers_or_says_that_it_is_cut_off() {
    let home = Home::new();
    let gossip = free_address();
    let client = format!("-serf-lan-port={} -retry-join={gossip}", free_address().port());
    let (_client, at_client) = start_agent(&home, "client", &client);
    let ask = |socket: &str, line: &str| run(&home, line, &[("CONSUL_HTTP_ADDR", socket)]);
    let check = |socket: &str| ask(socket, "check --timeout=20s --only=quorum-lost,quorum-margin -o json");
    wait("the client answers", || check(&at_client).stdout.contains("a client agent (client)"));
    check(&at_client).exits(3).shows(&["cut off"]);
    let options =
        format!("-server -bootstrap -serf-lan-port={} -server-port={}", gossip.port(), free_address().port());
    let (server, at_server) = start_agent(&home, "server", &options);
    for socket in [&at_server, &at_client] {
        wait("it is healthy", || quorum(&check(socket).json())["state"] == "healthy");
        ask(socket, "status --timeout=20s").exits(0).shows(&["server"]);
        ask(socket, "lock exec job -- true").exits(0);
        let saved =
            ask(socket, &format!("snapshot save {}.snap", socket.len() + usize::from(*socket == at_client)))
                .exits(0);
        assert!(!saved.stdout.contains("while it was saved"), "{}", saved.stdout);
    }
    drop(server);
    assert_ne!(quorum(&check(&at_client).json())["state"], "healthy");
}

#[test]
fn the_token_file_of_the_environment_comes_before_its_token() {
    const TOKEN: &str = "11111111-2222-3333-4444-555555555555";
    let home = Home::new();
    let acl = serde_json::json!({ "acl": { "enabled": true, "default_policy": "deny", "tokens": { "initial_management": TOKEN, "agent": TOKEN } } });
    home.file("acl.json", &acl.to_string());
    let ports = format!("-serf-lan-port={} -server-port={}", free_address().port(), free_address().port());
    let (_server, socket) =
        start_agent(&home, "server", &format!("-server -bootstrap -config-file=acl.json {ports}"));
    let lock = |in_file: &str, token: &str| {
        home.file("token", in_file);
        let variables = [
            ("CONSUL_HTTP_ADDR", socket.as_str()),
            ("CONSUL_HTTP_TOKEN_FILE", "token"),
            ("CONSUL_HTTP_TOKEN", token),
        ];
        run(&home, "lock exec job -- true", &variables)
    };
    wait("the token is known", || lock(TOKEN, TOKEN).code == 0);
    let other = TOKEN.replace('1', "9");
    lock(TOKEN, &other).exits(0);
    lock("\n", TOKEN).exits(0);
    lock(&other, TOKEN).shows(&["ACL not found"]);
}

/// The Community edition refuses both, and that shows that they were sent.
#[test]
fn a_lock_is_taken_in_the_namespace_and_the_partition() {
    let cluster = consul(versions::consul(), 1, &[]);
    let home = Home::new();
    for (variable, word) in [("CONSUL_NAMESPACE", "Namespaces"), ("CONSUL_PARTITION", "Partitions")] {
        let variables = [("CONSUL_HTTP_ADDR", cluster.endpoints()[0]), (variable, "team")];
        let ran = run(&home, "lock exec job -- touch ran", &variables).shows(&[word]);
        assert!(ran.code != 0 && !home.path("ran").exists());
    }
}

#[test]
fn the_port_of_vault_is_named_and_gets_no_token_for_that() {
    let seal_requests = Arc::new(Mutex::new(String::new()));
    let seen = seal_requests.clone();
    let address = server(move |mut stream| {
        let mut request = [0; 4096];
        let length = stream.read(&mut request).unwrap_or_default();
        let request = String::from_utf8_lossy(&request[..length]);
        let (status, body) = match request.contains("/v1/sys/seal-status") {
            true => {
                seen.lock().expect("a lock").push_str(&request);
                ("200 OK", r#"{"type":"shamir","sealed":false}"#)
            }
            false => ("403 Forbidden", r#"{"errors":["permission denied"]}"#),
        };
        let _ = write!(
            stream,
            "HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
    });
    let line = format!("check consul://{address} --timeout=20s");
    run(&Home::new(), &line, &[("CONSUL_HTTP_TOKEN", "canary")]).exits(3).shows(&["Vault answers there"]);
    assert!(!seal_requests.lock().expect("a lock").contains("canary"));
}

#[test]
fn a_proxy_gets_the_login_of_the_environment() {
    let requests = Arc::new(Mutex::new(String::new()));
    let seen = requests.clone();
    let address = server(move |mut stream| {
        let mut request = [0; 4096];
        let length = stream.read(&mut request).unwrap_or_default();
        seen.lock().expect("a lock").push_str(&String::from_utf8_lossy(&request[..length]));
        let _ =
            stream.write_all(b"HTTP/1.1 502 Bad Gateway\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    });
    run(&Home::new(), "status --timeout=20s", &[("CONSUL_HTTP_ADDR", &address), ("CONSUL_HTTP_AUTH", "a:b")])
        .exits(3);
    assert!(requests.lock().expect("a lock").contains("authorization: Basic YTpi"));
}
