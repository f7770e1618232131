//! An answer of a gateway says nothing about a lock: the request is repeated, and the job goes on.

use super::mock_servers::{LeaseStore, Request, forward, lease_target, response, serve_http};
use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, wait};
use crate::versions;
use std::collections::BTreeMap;
use std::process::Stdio;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

pub(super) const VERBS: [[&str; 2]; 2] = [["lock", "exec"], ["elect", "run"]];

const FAULTS: [(u16, &str); 6] = [
    (429, "slow down"),
    (404, "default backend - 404"),
    (404, ""),
    (200, "<html>"),
    (503, ""),
    (504, "<html>"),
];

/// Gives a fault instead of every second answer to the same request. With 504, the server has done its work.
fn start_faulty_gateway(
    server: impl Fn(&Request) -> Vec<u8> + Send + Sync + 'static,
) -> (String, Arc<AtomicUsize>) {
    let faults = Arc::new(AtomicUsize::new(0));
    let given = faults.clone();
    let has_failed = Mutex::new(BTreeMap::<String, bool>::new());
    let address = serve_http(move |request| {
        let key = format!("{} {}", request.method, request.path);
        if !*has_failed
            .lock()
            .expect("no panic")
            .entry(key)
            .and_modify(|failed| *failed ^= true)
            .or_insert(true)
        {
            return server(request);
        }
        let (status, body) = FAULTS[given.fetch_add(1, Ordering::Relaxed) % FAULTS.len()];
        if status == 504 {
            server(request);
        }
        response(status, "", body)
    });
    (address, faults)
}

fn run_through_faults(home: &Home, verb: [&str; 2], target: &[String], faults: &AtomicUsize) {
    let mut quorate = home.quorate();
    let script = format!("echo >> {0}.runs; until [ -e {0}.ends ]; do sleep 0.1; done; exit 7", verb[0]);
    quorate.args(verb).args(target).args(["job", "--ttl=60s", "--", "sh", "-c", &script]);
    quorate.env("QUORATE_RENEWAL_PAUSE", "10ms").stderr(Stdio::piped());
    let mut job = quorate.spawn().expect("quorate starts");
    let runs = home.path(&format!("{}.runs", verb[0]));
    let mut has_ended = || job.try_wait().expect("our child").is_some();
    wait("the job runs", || runs.exists() || has_ended());
    let before = faults.load(Ordering::Relaxed);
    wait("it has met each fault", || faults.load(Ordering::Relaxed) > before + FAULTS.len() || has_ended());
    home.file(&format!("{}.ends", verb[0]), "");
    let ran = CommandResult::new(verb.join(" "), &job.wait_with_output().expect("it ends")).exits(7);
    assert!(super::read_lines(&runs).len() == 1 && !ran.stderr.contains("warning"), "{}", ran.stderr);
}

fn a_lease_outlasts_a_gateway(verb: [&str; 2]) {
    let home = Home::new();
    let store = Arc::new(LeaseStore::default());
    let served = store.clone();
    let (address, faults) = start_faulty_gateway(move |request| served.answer(request));
    run_through_faults(&home, verb, &lease_target(&home, &address), &faults);
    assert!(store.is_released());
}

cases!(a_lease_outlasts_a_gateway { lock_exec(VERBS[0]), elect_run(VERBS[1]) });

#[test]
fn a_lock_of_consul_outlasts_a_gateway() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &[]);
    let url = cluster.endpoints()[0].to_owned();
    let (address, faults) = start_faulty_gateway(move |request| forward(request, &url));
    for verb in VERBS {
        run_through_faults(&cluster.home, verb, &[format!("consul://{address}")], &faults);
        let next = super::lock_exec(&cluster, &["--max-wait=0", "job"], &["true"]).output();
        CommandResult::new("lock exec".into(), &next.expect("quorate runs")).exits(0);
    }
}

/// A pause beyond the time limit ends the attempts at once.
#[test]
fn a_gateway_that_keeps_refusing_is_named_as_the_cause() {
    let home = Home::new();
    for (status, cause) in [(429, "limits requests"), (404, "gateway"), (503, "gateway")] {
        let address = serve_http(move |_| response(status, "Retry-After: 3600\r\n", "not now"));
        for target in [lease_target(&home, &address), vec![format!("consul://{address}")]] {
            let mut quorate = home.quorate();
            let output = quorate.args(VERBS[0]).args(&target).args(["job", "--", "true"]).output();
            let ran = CommandResult::new(target.join(" "), &output.expect("quorate runs"));
            let ran = ran.exits(125).says(&[cause, &status.to_string(), "not now"]);
            assert!(!ran.stderr.contains("quorum"), "{}", ran.stderr);
        }
    }
}

#[test]
fn an_api_server_that_restarts_as_the_job_ends_gets_the_lease_back() {
    for verb in VERBS {
        let home = Home::new();
        let store = Arc::new(LeaseStore::default());
        let served = store.clone();
        let ended = home.path("ended");
        let dropped = AtomicUsize::new(0);
        let address = serve_http(move |request| {
            let is_down = ended.exists() && dropped.fetch_add(1, Ordering::Relaxed) < 3;
            if is_down { Vec::new() } else { served.answer(request) }
        });
        let mut quorate = home.quorate();
        quorate.args(verb).args(lease_target(&home, &address));
        let output = quorate.args(["job", "--", "sh", "-c", "touch ended; exit 7"]).output();
        CommandResult::new(verb.join(" "), &output.expect("quorate runs")).exits(7);
        assert!(store.is_released());
    }
}
