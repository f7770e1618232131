//! Whatever a server announces or sends, a check ends, and takes little memory.

use super::run_measured;
use crate::common::mock_servers::server;
use crate::common::{Home, url};
use crate::readers::server::Server;
use crate::versions;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// A check of a healthy cluster takes 30 MB, and a debug build more.
const MOST: u64 = 250 << 20;

#[test]
fn a_member_list_beyond_any_cluster_is_not_followed() {
    let folder = tempfile::tempdir().expect("a folder");
    let urls: Vec<String> =
        (0..10_000).map(|at| format!("http://127.{}.{}.1:9", at / 250, at % 250)).collect();
    let (client, peer) = (url(), url());
    // One argument of a program is shorter than this list.
    let settings = format!(
        "name: n1\ndata-dir: {}\nlisten-client-urls: {client}\nadvertise-client-urls: {}\nlisten-peer-urls: {peer}\n\
         initial-advertise-peer-urls: {peer}\ninitial-cluster: n1={peer}\n",
        folder.path().join("data").display(),
        urls.join(",")
    );
    let file = folder.path().join("etcd.yaml");
    std::fs::write(&file, settings).expect("a file");
    let _server = Server::start_at(
        versions::etcd(),
        &client,
        folder,
        &["--config-file", file.to_str().expect("a path")],
    );

    let target = client.replace("http://", "etcd://");
    let (ran, most) = run_measured(&Home::new(), &["check", &target, "-o", "json"]);
    let report = ran.exits(3).json();
    let why = report["clusters"][0]["quorum"]["why"].as_str().expect("a reason").to_owned();
    assert!(why.contains("10001 addresses (limit 256)"), "{report:#}");
    assert!(most < MOST, "{most} bytes");
}

type Speech = fn(&mut TcpStream);

/// What a hostile server says to anybody, whatever it was asked.
const HOSTILE: [(&str, Speech); 7] = [
    ("endless bytes", |stream| endless(stream, &[b'a'; 65536])),
    ("an endless answer", |stream| {
        let _ =
            stream.write_all(b"HTTP/1.1 200 OK\r\nX-Consul-Index: 1\r\nTransfer-Encoding: chunked\r\n\r\n");
        let chunk = [b"10000\r\n".as_slice(), &[b'1'; 65536], b"\r\n"].concat();
        endless(stream, &chunk);
    }),
    ("endless metrics", |stream| {
        let _ = stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n");
        endless(stream, "process_open_fds 1\n".repeat(3000).as_bytes());
    }),
    ("endless headers", |stream| {
        let _ = stream.write_all(b"HTTP/1.1 200 OK\r\n");
        endless(stream, "X-More: and more\r\n".repeat(3000).as_bytes());
    }),
    ("a byte now and then", |stream| {
        for byte in b"HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n".iter().cycle() {
            std::thread::sleep(Duration::from_millis(100));
            if stream.write_all(&[*byte]).is_err() {
                return;
            }
        }
    }),
    ("endless frames of HTTP/2", |stream| {
        let settings = b"\0\0\0\x04\0\0\0\0\0";
        let ping = b"\0\0\x08\x06\0\0\0\0\0abcdefgh".repeat(3000);
        let _ = stream.write_all(settings);
        endless(stream, &ping);
    }),
    ("half a TLS handshake", |stream| {
        let _ = stream.write_all(b"\x16\x03\x03\x40\x00\x02\x00\x3f\xfc");
        std::thread::sleep(Duration::from_secs(60));
    }),
];

fn endless(stream: &mut TcpStream, piece: &[u8]) {
    while stream.write_all(piece).is_ok() {}
}

#[test]
fn a_check_ends_whatever_a_server_sends() {
    crate::needs::whole_machine();
    for system in ["etcd", "etcd+https", "consul", "consul+https", "zk", "zk+tls"] {
        for (what, say) in HOSTILE {
            let address = server(move |mut stream| {
                let mut asked = stream.try_clone().expect("a handle");
                std::thread::spawn(
                    move || while asked.read(&mut [0; 4096]).is_ok_and(|length| length > 0) {},
                );
                say(&mut stream);
            });
            let target = match system {
                "zk+tls" => format!("zookeeper+tls://{address}"),
                system => format!("{system}://{address}"),
            };
            let began = quorate::transport::Deadline::after(Duration::ZERO);
            let (ran, most) =
                run_measured(&Home::new(), &["check", &target, "--timeout", "1s", "-o", "json"]);
            let seconds = began.elapsed_ms() / 1000.0;
            assert_eq!(ran.code, 3, "{system}, {what}: {}{}", ran.stdout, ran.stderr);
            assert!(seconds < 10.0, "{system}, {what}: {seconds} s");
            assert!(most < MOST, "{system}, {what}: {most} bytes");
        }
    }
}

/// Answers words as a lone server does, and a session with a frame that is announced with 512 MB, and sent.
#[test]
fn a_frame_of_zookeeper_takes_no_more_memory_than_a_limit() {
    const SRVR: &[u8] = b"Zookeeper version: 3.9.5-293c895, built on 2026-02-11 20:18 UTC\nLatency min/avg/max: 0/0.0/0\n\
        Received: 4\nSent: 3\nConnections: 1\nOutstanding: 0\nZxid: 0x100000000\nMode: standalone\nNode count: 5\n";
    let address = server(|mut stream| {
        let mut asked = [0; 4];
        let _ = stream.read_exact(&mut asked);
        if asked.iter().all(u8::is_ascii_lowercase) {
            let _ = stream.write_all(if &asked == b"srvr" { SRVR } else { b"" });
            return;
        }
        let _ = stream.read(&mut [0; 4096]);
        let _ = stream.write_all(&(512u32 << 20).to_be_bytes());
        endless(&mut stream, &[0; 65536]);
    });
    let (ran, most) = run_measured(&Home::new(), &["check", &format!("zk://{address}"), "-o", "json"]);
    assert!(ran.stdout.contains("an answer of 536870912 bytes (limit 5242880)"), "{}", ran.stdout);
    assert!(most < MOST, "{most} bytes");
}
