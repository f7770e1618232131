//! Answers that a real API server does not give on demand.

use super::*;
use crate::lock::held::HeldLock;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener};
use std::thread::{JoinHandle, spawn};

const TTL: Duration = Duration::from_secs(15);

/// An API server that gives each request the next answer. Returns the methods of the requests.
fn serve(answers: Vec<(u16, Value)>) -> (KubernetesLocks, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let server = format!("http://{}", listener.local_addr().expect("an address"));
    let answer = move |(status, lease): (u16, Value)| {
        let (mut client, _) = listener.accept().expect("a client");
        let (mut request, lease) = ([0; 4096], lease.to_string());
        let count = client.read(&mut request).expect("a request");
        let head = format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\nconnection: close", lease.len());
        write!(client, "{head}\r\n\r\n{lease}").expect("sent");
        // The rest of the request must be read before the connection is closed.
        let _ = client.shutdown(Shutdown::Write);
        let _ = std::io::copy(&mut client, &mut std::io::sink());
        String::from_utf8_lossy(&request[..count]).split(' ').next().unwrap_or_default().to_owned()
    };
    let requests = spawn(move || answers.into_iter().map(answer).collect());
    let api = ApiServer::without_login(&server).expect("a client");
    (KubernetesLocks::new(api, "default".into(), Timestamp::UNIX_EPOCH), requests)
}

fn lease(holder: &str, version: &str) -> Value {
    json!({
        "metadata": { "name": "job", "resourceVersion": version },
        "spec": { "holderIdentity": holder, "leaseDurationSeconds": TTL.as_secs() },
    })
}

fn request() -> LockRequest {
    LockRequest { name: "job".parse().expect("a name"), holder: "us".into(), ttl: TTL }
}

#[tokio::test]
async fn a_lease_with_our_name_counts_from_another_write() {
    let (locks, requests) = serve(vec![(200, lease("us", "7")), (200, lease("us", "8"))]);
    let (request, began) = (request(), boot_time());
    let entry = KubernetesEntry::new(&locks, &request);
    let taken = entry.try_take(Deadline::after(TTL)).await.expect("an answer");
    let (token, renewal) = taken.expect("it is ours");
    assert!(token == 8 && renewal.sent > began, "{token} {renewal:?}");
    assert_eq!(requests.join().expect("no panic"), ["GET", "PUT"]);
}

#[tokio::test]
async fn no_command_is_started_under_a_lease_that_another_client_has() {
    let (locks, requests) = serve(vec![(409, json!({ "kind": "Status" })), (200, lease("another", "9"))]);
    let request = request();
    let entry = KubernetesEntry::new(&locks, &request);
    entry.store_held_lease(parse_object(lease("us", "7")).expect("a Lease")).expect("a version");
    // The lease is so old that it is renewed before a command starts.
    let renewal = Renewal { sent: boot_time().before(TTL / 2), ttl: TTL };
    let mut held = HeldLock::new(Box::new(entry), 7, 0, renewal);
    let renewed = held.renew_before_start(Duration::ZERO).await;
    assert!(matches!(renewed, Err(LockError::Lost(_))), "{renewed:?}");
    assert_eq!(requests.join().expect("no panic"), ["PUT", "GET"]);
}

#[tokio::test]
async fn only_a_holder_that_is_overdue_makes_a_client_wait_longer() {
    for (renewed, is_overdue) in [("1969-12-31T23:59:00Z", true), ("1970-01-01T00:10:00Z", false)] {
        let mut lease = lease("another", "7");
        lease["spec"]["renewTime"] = renewed.into();
        let (locks, _) = serve(vec![(200, lease)]);
        let request = request();
        let entry = KubernetesEntry::new(&locks, &request);
        assert_eq!(entry.join(Deadline::after(TTL)).await, Ok(None));
        assert_eq!(entry.succeed_dead_holder().is_some(), is_overdue);
    }
}
