//! Why a server does not start: the catalogue against real servers, `inspect` with a log, and `check` on a member's machine.

use crate::cluster::{Cluster, server_dir};
use crate::common::{CommandResult, Home, variable, wait};
use crate::{needs, versions};
use quorate::causes::catalogue;
use quorate::facts::BackendKind;
use serde_json::Value;
use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// Runs a program of `tests/` that is written in Python, and returns its output.
pub(crate) fn run_python(script: &str, arguments: &[&str]) -> String {
    let mut python = Command::new("python3");
    python.arg("-B").arg(format!("{}/tests/{script}", env!("CARGO_MANIFEST_DIR"))).args(arguments);
    let output = python.args(["--program", env!("CARGO_BIN_EXE_quorate")]).output().expect("python3 runs");
    CommandResult::new(arguments.join(" "), &output).exits(0).stdout
}

/// The directory that is named after the version. The jars of ZooKeeper are below it.
pub(crate) fn find_installation(system: &str, version: &str) -> PathBuf {
    let programs = server_dir(system, version);
    programs.ancestors().find(|dir| dir.ends_with(version)).unwrap_or(&programs).to_owned()
}

pub(crate) fn read_seed() -> u32 {
    variable("QUORATE_SEED").map_or(1, |seed| seed.parse().expect("QUORATE_SEED is a decimal u32"))
}

pub(crate) fn is_whole_matrix() -> bool {
    variable("QUORATE_SHARE").as_deref() == Some("all")
}

/// The value of `--part`: this part, or the third of it that the seed chooses.
fn choose_part(part: u32, parts: u32) -> String {
    if is_whole_matrix() {
        return format!("{part}/{parts}");
    }
    format!("{}/{}", part + parts * (read_seed() % 3), parts * 3)
}

#[test]
fn a_program_that_knows_nothing_or_crashes_fails() {
    run_python("causes/grading_test.py", &[]);
}

fn recordings_hold(system: &str) {
    run_python("causes/replay.py", &[system]);
}

cases!(recordings_hold { etcd("etcd"), zookeeper("zookeeper"), consul("consul"), vault("vault") });

#[test]
fn every_cause_has_a_provocation() {
    for backend in BackendKind::ALL {
        let mut ids: Vec<&str> =
            catalogue(backend).expect("a catalogue").causes.iter().map(|cause| cause.id.as_str()).collect();
        ids.sort_unstable();
        assert_eq!(run_python("causes/run.py", &["--list", backend.name()]).lines().collect::<Vec<_>>(), ids);
    }
}

fn provoked_as_root(system: &str, version: &str, part: &str) {
    needs::root();
    let server = find_installation(system, version);
    run_python("causes/run.py", &[system, "--part", part, "--server", server.to_str().expect("UTF-8")]);
}

cases!(provoked_as_root { some_of_etcd("etcd", "3.6.18", "0/30"), one_of_zookeeper("zookeeper", "3.9.5", "0/100") } matrix {
    etcd_0("etcd", "3.6.18", &choose_part(0, 3)),
    etcd_1("etcd", "3.6.18", &choose_part(1, 3)),
    etcd_2("etcd", "3.6.18", &choose_part(2, 3)),
    zookeeper_0("zookeeper", "3.9.5", &choose_part(0, 6)),
    zookeeper_1("zookeeper", "3.9.5", &choose_part(1, 6)),
    zookeeper_2("zookeeper", "3.9.5", &choose_part(2, 6)),
    zookeeper_3("zookeeper", "3.9.5", &choose_part(3, 6)),
    zookeeper_4("zookeeper", "3.9.5", &choose_part(4, 6)),
    zookeeper_5("zookeeper", "3.9.5", &choose_part(5, 6)),
    consul_0("consul", crate::versions::consul(), &choose_part(0, 3)),
    consul_1("consul", crate::versions::consul(), &choose_part(1, 3)),
    consul_2("consul", crate::versions::consul(), &choose_part(2, 3)),
    vault("vault", crate::versions::vault(), &choose_part(0, 1)),
} sweep {
    etcd_3_4("etcd", "3.4.23", "0/1"),
    etcd_3_5("etcd", "3.5.37", "0/1"),
    etcd_3_7("etcd", "3.7.5", "0/1"),
    zookeeper_3_8("zookeeper", "3.8.3", "0/1"),
    consul_1_13("consul", "1.13.9", "0/1"),
    consul_wal("consul", crate::consul::WITH_WAL, "0/1"),
});

#[test]
fn causes_of_a_wal_are_provoked_as_root() {
    needs::root();
    let server = find_installation("consul", crate::consul::WITH_WAL);
    let names = [
        "wal_of_root",
        "wal_meta_overwritten",
        "wal_segment_missing",
        "wal_segment_emptied",
        "off_for_weeks",
        "metadata_emptied",
    ];
    let options = ["--server", server.to_str().expect("UTF-8"), "consul"];
    run_python("causes/run.py", &[&options[..], &names].concat());
}

pub(crate) fn find_failure<'a>(report: &'a Value, slug: &str) -> Option<&'a Value> {
    let findings = report["clusters"][0]["findings"].as_array().expect("findings");
    findings.iter().find(|finding| finding["check"] == slug && finding["status"] == "fail")
}

fn inspect_stdin(home: &Home, log: &[u8]) -> CommandResult {
    let mut command = home.quorate();
    command.args(["inspect", "-"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("quorate starts");
    child.stdin.take().expect("a pipe").write_all(log).expect("written");
    CommandResult::new("inspect -".into(), &child.wait_with_output().expect("it ends"))
}

#[test]
fn a_port_in_use_is_named_on_the_machine_and_in_the_log() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let log = cluster.lab["members"][1]["log"].as_str().expect("a log");
    cluster.lab("kill", &["n2"]);
    let stopped = cluster.wait_for_quorum_state("at-risk").json();
    assert_eq!(find_failure(&stopped, "start-failure").expect("a finding")["evidence"]["cause"], "stopped");

    let squatter =
        std::net::TcpListener::bind(cluster.endpoint_of("n2").trim_start_matches("http://")).expect("free");
    cluster.home.run(&["lab", "start", "n2"]);
    wait("the server fails", || fs::read_to_string(log).expect("a log").contains("address already in use"));
    drop(squatter);
    let report = cluster.check(&[]).json();
    let finding = find_failure(&report, "start-failure").expect("a finding");
    assert_eq!((&finding["member"], &finding["evidence"]["cause"]), (&"n2".into(), &"port-in-use".into()));
    assert_eq!(
        find_failure(&report, "quorum-margin").expect("a finding")["evidence"]["follows_from"],
        "start-failure"
    );

    assert_eq!(
        cluster.home.run(&["inspect", log, "-o", "json"]).exits(2).json()["causes"][0]["id"],
        "port-in-use"
    );
    let text = fs::read_to_string(log).expect("a log");
    let journal: String =
        text.lines().map(|line| format!("Jan 02 03:04:05 cp1 etcd[7]: {line}\r\n")).collect();
    let utf16: Vec<u8> = format!("\u{feff}{journal}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for pasted in [journal.as_bytes(), &utf16] {
        assert!(inspect_stdin(&cluster.home, pasted).exits(2).stdout.contains("port-in-use"));
    }

    cluster.lab("start", &["n2"]);
    assert!(find_failure(&cluster.wait_for_quorum_state("healthy").json(), "start-failure").is_none());
    assert_ne!(cluster.home.run(&["inspect", log, "-o", "json"]).json()["verdict"], "cause");
}

#[test]
fn only_the_end_of_a_log_names_a_cause_and_its_text_stays_text() {
    let home = Home::new();
    let old = r#"{"level":"fatal","msg":"discovery failed","error":"listen tcp 10.0.0.1:2380: bind: address already in use"}"#;
    let new = r#"{"level":"fatal","msg":"new\u001b[2J","local-member-id":"1","token":"hunter2"}"#;
    let log = format!("{old}\n{}\n{new}\n", "x".repeat(17 << 20));
    let file = home.file("etcd.log", &log);
    for ran in [home.run(&["inspect", file.to_str().expect("UTF-8")]), inspect_stdin(&home, log.as_bytes())] {
        let shown = ran.exits(3).stdout;
        assert!(
            shown.contains("its end") && shown.contains("token=REDACTED") && !shown.contains('\x1b'),
            "{shown}"
        );
    }
    inspect_stdin(&home, b"").exits(64).says(&["2>&1"]);
}

#[test]
fn any_text_log_is_read_and_shows_its_warnings() {
    let home = Home::new();
    for (log, telling) in [
        ("2025-03-01 08:00:01,000 [myid:2] - WARN  [A@1] - fsync-ing the log took 6200ms", "6200ms"),
        ("Mar 01 08:00:01 c1 consul[70]: agent.server.raft: failed to restore snapshot", "failed to restore"),
        ("2025-03-01T08:00:01Z [error] something new", "something new"),
        (r#"{"level":"WARN","ts":1740816001.5,"msg":"something odd"}"#, "something odd"),
        (r#"{"level":"info","msg":"finished scheduled compaction"}"#, "1 line"),
    ] {
        let shown = inspect_stdin(&home, log.as_bytes()).exits(3).stdout;
        assert!(shown.contains(telling) && shown.contains("no error") == (telling == "1 line"), "{shown}");
    }
}

#[test]
fn rotated_logs_are_joined_and_the_newest_has_the_last_run() {
    let home = Home::new();
    let line = |day: u8, rest: &str| format!("2026-01-0{day} 03:04:05.000000 {rest}\n");
    let failed = line(1, "C | etcdmain: listen tcp 10.0.0.1:2380: bind: address already in use");
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    gzip.write_all(failed.as_bytes()).expect("compressed");
    let gzip = gzip.finish().expect("compressed");
    let served = line(3, "I | embed: ready to serve client requests");
    let zstd = zstd::encode_all(served.as_bytes(), 0).expect("compressed");
    for (name, bytes) in [
        ("a.log.2.gz", &gzip[..]),
        ("a.log.1.zst", &zstd),
        ("a.log", b""),
        ("cut.gz", &gzip[..gzip.len() - 4]),
    ] {
        fs::write(home.path(name), bytes).expect("written");
    }
    let inspect = |names: &[&str]| {
        let paths: Vec<_> = names.iter().map(|name| home.path(name).display().to_string()).collect();
        let paths = paths.iter().map(String::as_str);
        home.run(&["inspect", "-o", "json"].into_iter().chain(paths).collect::<Vec<_>>())
    };
    assert_eq!(inspect(&["a.log.2.gz"]).exits(2).json()["causes"][0]["id"], "port-in-use");
    let history = inspect(&["a.log", "a.log.1.zst", "a.log.2.gz"]).exits(0).json()["history"].take();
    assert_eq!(
        (&history["members"][0]["lines"], &history["messages"][0]["level"]),
        (&2.into(), &"fatal".into())
    );
    assert_eq!(inspect(&["cut.gz"]).exits(2).says(&["only in part"]).json()["incomplete"], true);
    home.file("b.log", "");
    inspect(&["a.log.1.zst", "b.log"]).exits(3).says(&["b.log is empty"]);
    home.file("a.log", "flag provided but not defined: -x\nUsage:\n\n  etcd [flags]\n");
    assert_eq!(inspect(&["a.log", "a.log.1.zst"]).exits(2).json()["causes"][0]["id"], "flag-unknown");
    home.file("notes", "the login failed with hunter2\n");
    inspect(&["notes"]).exits(64);
    inspect(&["a.log.1.zst", "missing.log"]).exits(64).says(&["missing.log does not exist"]);
}

#[test]
fn a_program_that_writes_to_the_same_disk_is_named() {
    let cluster = Cluster::etcd("3.6.18", 1);
    let mut dd = Command::new("sh");
    dd.args(["-c", "exec 3>\"$0\"; exec python3 -c \"$1\""]).arg(cluster.home.path("busy"));
    dd.arg("import os\nwhile os.getppid() != 1: os.pwrite(3, bytes(1 << 20), 0); os.fsync(3)");
    let mut writer = dd.spawn().expect("sh runs");
    wait("the writer is named", || {
        let report = cluster.check(&["--deep", "--only", "shared-disk"]).json();
        find_failure(&report, "shared-disk")
            .is_some_and(|finding| finding["evidence"]["writers"].to_string().contains("/busy"))
    });
    writer.kill().expect("killed");
    writer.wait().expect("ended");
}

#[test]
fn memory_watchers_and_leases_of_etcd_are_read() {
    let cluster = Cluster::etcd("3.6.18", 1);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let _held = runtime.block_on(async {
        let mut client = cluster.client().await;
        client.lease_grant(600, None).await.expect("a lease");
        client.watch("key", None).await.expect("a watch")
    });
    let config = fs::read_to_string(cluster.config()).expect("a config file");
    let policy = "[policy]\nwatchers_warn = 0\nleases_warn = 0\nmemory_used_warn = 0.0001\n";
    fs::write(cluster.config(), format!("{config}\n{policy}")).expect("written");
    wait("all three are above their limits", || {
        let report = cluster.check(&["--only", "memory,watchers,leases"]).json();
        ["memory", "watchers", "leases"].iter().all(|slug| find_failure(&report, slug).is_some())
    });
}

/// A leader that never had the nodes sends its tree, under a later zxid.
#[test]
fn nodes_of_zookeeper_that_a_leader_has_dropped_are_reported() {
    let cluster = Cluster::zookeeper("3.9.5", 1, &[]);
    cluster.wait_for_quorum_state("healthy");
    crate::recover::reseed::Store::open(cluster.endpoints()[0]).fill("topic");
    cluster.lab("kill", &["n1"]);
    let dir = cluster.lab["members"][0]["data_dir"].as_str().expect("a directory");
    let find_log =
        || cluster.home.run(&["inspect", dir, "-o", "json"]).json()["start"]["replaced_log"].clone();
    assert!(find_log().is_null());
    fs::copy(format!("{dir}/version-2/snapshot.0"), format!("{dir}/version-2/snapshot.500000000"))
        .expect("copied");
    assert!(find_log().is_string());
    let report = cluster.home.run(&["check", "--snapshot", dir, "--only", "server-snapshots", "-v"]);
    assert!(report.stdout.contains("never had"), "{}", report.stdout);
}
