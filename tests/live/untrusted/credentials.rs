//! Addresses that only a member reports receive no password, no token and no client certificate.

use crate::common::mock_servers::server;
use crate::common::{Home, free_address, wait};
use crate::readers::server::Server;
use crate::versions;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::sync::{Arc, Mutex};
use std::thread;

const CANARY: &str = "canary-4b1d-password";

/// Everything that clients sent to a listener.
type Heard = Arc<Mutex<Vec<u8>>>;

fn has(heard: &Heard, words: &str) -> bool {
    let heard = heard.lock().expect("unpoisoned");
    heard.windows(words.len()).any(|window| window == words.as_bytes())
}

/// A listener of ours that passes everything on to a real server, and keeps what clients say.
fn eavesdropper(to: std::net::SocketAddr) -> (String, Heard) {
    let heard = Heard::default();
    let kept = heard.clone();
    let address = server(move |mut client: TcpStream| {
        let Ok(mut real) = TcpStream::connect(to) else { return };
        let (mut answers, mut back) =
            (real.try_clone().expect("a handle"), client.try_clone().expect("a handle"));
        thread::spawn(move || {
            let _ = std::io::copy(&mut answers, &mut back);
            let _ = back.shutdown(std::net::Shutdown::Both);
        });
        let mut piece = [0; 4096];
        while let Ok(length @ 1..) = client.read(&mut piece) {
            kept.lock().expect("unpoisoned").extend_from_slice(&piece[..length]);
            if real.write_all(&piece[..length]).is_err() {
                break;
            }
        }
        let _ = real.shutdown(std::net::Shutdown::Both);
    });
    (address, heard)
}

/// Three members with authentication on. The first one also listens at an address of its own; the addresses that the
/// others advertise are listeners of ours.
struct Overheard {
    servers: Vec<Server>,
    given: String,
    heard: Vec<Heard>,
}

impl Overheard {
    fn start(version: &str) -> Overheard {
        let (clients, peers) = ([(); 3].map(|()| free_address()), [(); 3].map(|()| free_address()));
        let cluster: Vec<String> =
            peers.iter().enumerate().map(|(at, peer)| format!("n{}=http://{peer}", at + 1)).collect();
        let cluster = format!("--initial-cluster={}", cluster.join(","));
        let mut heard = Vec::new();
        let starts: Vec<_> = (0..3)
            .map(|at| {
                let (advertised, of_it) = eavesdropper(clients[at]);
                heard.push(of_it);
                let flags = [
                    format!("--name=n{}", at + 1),
                    format!("--listen-client-urls=http://{}", clients[at]),
                    format!("--advertise-client-urls=http://{advertised}"),
                    format!("--listen-peer-urls=http://{}", peers[at]),
                    format!("--initial-advertise-peer-urls=http://{}", peers[at]),
                    cluster.clone(),
                ];
                let (version, at) = (version.to_owned(), clients[at]);
                thread::spawn(move || {
                    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
                    let folder = tempfile::tempdir().expect("a folder");
                    Server::start_at(&version, &format!("http://{at}"), folder, &flags)
                })
            })
            .collect();
        let servers: Vec<Server> = starts.into_iter().map(|start| start.join().expect("it serves")).collect();
        servers[0].ctl(&["user", "add", &format!("root:{CANARY}")]);
        servers[0].ctl(&["user", "grant-role", "root", "root"]);
        servers[0].ctl(&["auth", "enable"]);
        Overheard { servers, given: format!("etcd://{}", clients[0]), heard }
    }

    fn assert_unheard(&self, during: &str) {
        for (at, heard) in self.heard.iter().enumerate() {
            assert!(
                !has(heard, CANARY),
                "during {during} the address that n{} advertises got the password",
                at + 1
            );
        }
    }
}

fn an_address_that_etcd_advertises_gets_no_password(version: &str) {
    let mut cluster = Overheard::start(version);
    let home = Home::new();
    let file = home.file("password", CANARY);
    let login = ["--user", "root", "--password-file", file.to_str().expect("a path")];
    let run = |words: &[&str]| {
        let ran = home.run(&[words, &login].concat());
        cluster.assert_unheard(&words.join(" "));
        ran
    };
    let given = cluster.given.clone();
    let given = given.as_str();

    // The others are judged all the same, by what they tell everybody.
    let mut ran = run(&["check", given, "-o", "json"]);
    // On a busy machine an answer may come too late.
    wait("all are judged", || {
        let healthy = ran.json()["clusters"][0]["quorum"]["state"] == "healthy";
        if !healthy {
            ran = run(&["check", given, "-o", "json"]);
        }
        healthy
    });
    let report = ran.exits(0).json();
    let seen = &report["clusters"][0];
    assert_eq!(seen["quorum"]["state"], "healthy", "{report:#}");
    let versions: Vec<&Value> =
        seen["members"].as_array().expect("members").iter().map(|member| &member["version"]).collect();
    assert_eq!(versions, [version; 3], "{report:#}");
    wait("the others are asked at all", || cluster.heard.iter().all(|heard| has(heard, "/metrics")));
    // What needs a login is unknown, and says what to do.
    wait("what is missing is said", || {
        let deep = run(&["check", given, "--deep", "-o", "json", "--only", "data-divergence"]).json();
        deep.to_string().contains("add it to the endpoints")
    });

    run(&["snapshot", "save", given, "."]).exits(0);
    run(&["probe", "commit", given, "--count", "3", "--yes"]).exits(0);
    run(&["member", "list", given]).exits(0);

    // Addresses that an earlier run saw are no better.
    cluster.servers[0].kill();
    let args = [&["check", given, "-o", "json"][..], &login].concat();
    let left = home.run(&args).json();
    cluster.assert_unheard("a check of remembered members");
    assert_ne!(left["clusters"][0]["quorum"]["state"], "healthy", "{left:#}");
}

cases!(an_address_that_etcd_advertises_gets_no_password { etcd(versions::etcd()) } matrix { etcd_3_4("3.4.23") });

/// An address of this machine that is not loopback: Consul's servers on loopback are never looked for.
fn own_address() -> std::net::IpAddr {
    let socket = UdpSocket::bind("0.0.0.0:0").expect("a socket");
    // Nothing is sent: this only asks for the route.
    socket.connect("192.0.2.1:9").expect("this machine has a route");
    let own = socket.local_addr().expect("an address").ip();
    assert!(!own.is_loopback(), "this machine needs an address that is not loopback");
    own
}

fn serve_pages(
    listener: TcpListener,
    heard: Heard,
    page: impl Fn(&str) -> Option<Value> + Send + Sync + 'static,
) {
    let page = Arc::new(page);
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let (page, heard) = (page.clone(), heard.clone());
            thread::spawn(move || {
                let (mut head, mut byte) = (Vec::new(), [0]);
                while stream.read(&mut byte).is_ok_and(|length| length == 1) {
                    head.push(byte[0]);
                    if !head.ends_with(b"\r\n\r\n") {
                        continue;
                    }
                    heard.lock().expect("unpoisoned").extend_from_slice(&head);
                    let text = String::from_utf8_lossy(&head).into_owned();
                    let path = text.split([' ', '?']).nth(1).unwrap_or_default();
                    let (status, body) = match page(path) {
                        Some(body) => (200, body.to_string()),
                        None => (403, "Permission denied".to_owned()),
                    };
                    let length = body.len();
                    let reply = format!(
                        "HTTP/1.1 {status} x\r\nX-Consul-Index: 1\r\nContent-Length: {length}\r\n\r\n{body}"
                    );
                    if stream.write_all(reply.as_bytes()).is_err() {
                        return;
                    }
                    head.clear();
                }
            });
        }
    });
}

#[test]
fn an_address_that_consul_reports_gets_no_token() {
    let own = own_address();
    let given = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = given.local_addr().expect("an address").port();
    let reported = TcpListener::bind((own, port)).expect("the same port at another address");
    let (ours, theirs) = (Heard::default(), Heard::default());
    let leader = format!("{own}:8300");
    let server = |id: &str, address: &str| json!({ "ID": id, "Node": id, "Address": address, "Leader": true, "ProtocolVersion": "3", "Voter": true });
    let servers = json!({ "Servers": [server("s1", "127.0.0.1:8300"), server("s2", &leader)], "Index": 0 });
    let raft = json!({ "state": "Follower", "term": "3", "last_contact": "5ms", "last_log_index": "9",
                       "commit_index": "9", "applied_index": "9" });
    let agent = json!({
        "Config": { "Datacenter": "dc1", "NodeName": "s1", "NodeID": "s1", "Server": true, "Version": versions::consul() },
        "DebugConfig": {}, "Stats": { "raft": raft, "consul": { "leader_addr": &leader } },
    });
    let told = leader.clone();
    serve_pages(given, ours.clone(), move |path| match path {
        "/v1/agent/self" => Some(agent.clone()),
        "/v1/operator/raft/configuration" => Some(servers.clone()),
        "/v1/status/leader" => Some(json!(told)),
        path if path.starts_with("/v1/catalog/node/") => Some(json!(null)),
        _ => None,
    });
    serve_pages(reported, theirs.clone(), move |path| (path == "/v1/status/leader").then(|| json!(leader)));

    let home = Home::new();
    let file = home.file("token", CANARY);
    let target = format!("consul://127.0.0.1:{port}");
    let token = ["--token-file", file.to_str().expect("a path")];
    let report = home.run(&[&["check", &target, "-o", "json"][..], &token].concat()).json();
    assert!(has(&ours, CANARY), "the endpoint that was given gets the token");
    assert!(has(&theirs, "/v1/status/leader"), "the other is asked: {report:#}");
    assert!(!has(&theirs, CANARY), "an address that only a server reports got the token");
    let members = report["clusters"][0]["members"].as_array().expect("members").clone();
    let other = members.iter().find(|member| member["name"] == "s2").expect("the other server");
    assert_eq!(other["role"], "leader", "what is open to everybody is used: {report:#}");
}
