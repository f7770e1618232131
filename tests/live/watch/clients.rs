//! One client cannot harm another, and a web site cannot read the page.

use super::*;
use crate::common::url;
use crate::readers::server::Server;
use std::io::Write;

#[test]
fn a_hasty_probe_changes_neither_the_page_nor_another_probe() {
    let (home, server) = (Home::new(), Server::start(versions::etcd(), &[]));
    let exporter =
        Exporter::start(&home, &home.file("fleet.toml", &list_clusters(["a"], server.endpoint())), &[]);
    exporter.wait_for_state("a", "healthy");
    let probe = format!("{}/probe?target=a", exporter.url);
    let hurry = || fetch(&probe, &["-H", "X-Prometheus-Scrape-Timeout-Seconds: 0.001"]).1;
    let is_healthy =
        |metrics: &str| find_value(metrics, &["quorate_quorum_state", "\"healthy\""]) == Some(1.0);
    assert!(!is_healthy(&hurry()));
    assert!(exporter.get("/").contains("quorum healthy"));
    std::thread::scope(|scope| {
        scope.spawn(|| (0..50).for_each(|_| drop(hurry())));
        assert!((0..5).all(|_| is_healthy(&exporter.get("/probe?target=a"))));
    });
}

#[test]
fn check_now_shows_a_loss_at_once() {
    let (home, server) = (Home::new(), Server::start(versions::etcd(), &[]));
    let exporter =
        Exporter::start(&home, &home.file("fleet.toml", &list_clusters(["a"], server.endpoint())), &[]);
    wait("it is healthy", || exporter.get("/?check=now").contains("quorum healthy"));
    let page = exporter.get("/");
    assert!(page.contains("cluster?target=a&amp;check=now") && page.contains("limit 10 ms"), "{page}");
    let runbook = exporter.get("/runbooks/etcd-hardening?target=a");
    assert!(runbook.contains("quorate check a") && !runbook.contains("{cluster}"), "{runbook}");
    drop(server);
    assert!(!exporter.get("/cluster?target=a&check=now").contains("quorum healthy"));
}

#[test]
fn unfinished_requests_do_not_block_others() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let most = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most }).expect("the soft limit rises");
    let home = Home::new();
    let exporter = Exporter::start(
        &home,
        &home.file("fleet.toml", &list_clusters(["a"], &url())),
        &["--max-requests=1"],
    );
    let begin = |_| {
        let mut client =
            std::net::TcpStream::connect(exporter.url.trim_start_matches("http://")).expect("it listens");
        client.write_all(b"GET / HT").expect("written");
        client
    };
    let _held: Vec<_> = (0..1100).map(begin).collect();
    assert_eq!(exporter.ask("/healthz", &[]).0, 200);
    assert!(find_value(&exporter.get("/metrics"), &["requests_refused_total"]) > Some(0.0));
}

#[test]
fn on_loopback_a_foreign_name_is_refused_unless_it_is_allowed() {
    let home = Home::new();
    let config = home.file("fleet.toml", &list_clusters(["a"], &url()));
    let exporter = Exporter::start(&home, &config, &["--allow-host=proxy.example"]);
    let status = |path, host| exporter.ask(path, &["-H", &format!("Host: {host}")]).0;
    let hosts = [
        "localhost:1",
        "[::1]:1",
        "10.0.0.1",
        "Proxy.Example:443",
        "other.example:1",
        "localhost.example",
        "a b",
    ];
    assert_eq!(hosts.map(|host| status("/targets", host)), [200, 200, 200, 200, 403, 403, 403]);
    assert_eq!(status("/healthz", "other.example"), 200);
}
