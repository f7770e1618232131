//! Files with the answer of the real servers: `inspect`, `snapshot verify` and `check --snapshot` agree on each.

use crate::common::{CommandResult, Home};
use serde_json::Value;
use std::fs;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const ETCD_SNAPSHOT: &[u8] = include_bytes!("../data/etcd/saved.db");
const CONSUL_SNAPSHOT: &[u8] = include_bytes!("../data/consul/saved.snap");
const ZOOKEEPER_SNAPSHOT: &[u8] = include_bytes!("../data/zookeeper/snapshot.8e");
const ZOOKEEPER_LOG: &[u8] = include_bytes!("../data/zookeeper/log.1");

/// What the three commands print, as one text, and the JSON of `snapshot verify`.
struct Answers {
    text: String,
    verified: Value,
}

/// Asserts that all commands say the same of a path.
#[track_caller]
fn assert_verdict(home: &Home, verdict: &str, path: &Path, log_dir: Option<&Path>) -> Answers {
    let path = path.to_str().expect("text");
    let mut more = Vec::new();
    if let Some(dir) = log_dir {
        more = vec!["--wal-dir", dir.to_str().expect("text")];
    }
    let run = |command: &[&str]| -> CommandResult { home.run(&[command, &[path], &more].concat()) };
    let code = match verdict {
        "sound" => 0,
        "damaged" => 2,
        _ => 3,
    };
    let inspected = run(&["inspect"]).exits(code);
    let verified = run(&["snapshot", "verify", "-o", "json"]).exits(code).json();
    assert_eq!(verified["verdict"], verdict, "{verified:#}");
    assert_eq!(run(&["inspect", "-o", "json"]).json()["verdict"], verdict);
    let checked = run(&["check", "--snapshot"]);
    assert_eq!(checked.code == 0, code == 0, "{path}: {}{}", checked.stdout, checked.stderr);
    assert!(
        !checked.stdout.contains("QUORUM") && !checked.stdout.contains("serving ok"),
        "{}",
        checked.stdout
    );
    Answers { text: [inspected.stdout, checked.stdout, checked.stderr].concat(), verified }
}

fn write(path: PathBuf, bytes: &[u8]) -> PathBuf {
    fs::create_dir_all(path.parent().expect("has one")).expect("a directory");
    fs::write(&path, bytes).expect("written");
    // Snapshots contain secrets.
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("changed");
    path
}

fn unpack(home: &Home, name: &str) -> PathBuf {
    let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/etcd/{name}.tgz"));
    let done = Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(home.path(".")).status();
    assert!(done.expect("tar runs").success());
    home.path(name)
}

#[test]
fn etcd_directories_after_a_crash_and_after_a_restore() {
    let home = Home::new();
    let crashed = assert_verdict(&home, "sound", &unpack(&home, "crash-term"), None);
    assert!(!crashed.text.contains("no hard state"), "{}", crashed.text);
    let restored = assert_verdict(&home, "sound", &unpack(&home, "restored-and-used"), None);
    assert!(!restored.text.contains("not started"), "{}", restored.text);
    assert!(restored.text.contains("started since"), "{}", restored.text);

    let cut = unpack(&home, "torn-mid");
    let answers = assert_verdict(&home, "damaged", &cut, None);
    assert!(!answers.text.contains("no acknowledged write"), "{}", answers.text);
    assert!(!answers.text.contains("starts with"), "no server has all entries: {}", answers.text);
    home.run(&["inspect", "--log", cut.to_str().expect("text")]).exits(2).says(&["entries are missing"]);
}

/// Nothing is known of what could not be read: no revision 0, no empty list of members.
#[test]
fn a_snapshot_that_was_cut_has_no_defaults_as_facts() {
    let home = Home::new();
    assert_verdict(&home, "sound", &write(home.path("saved.db"), ETCD_SNAPSHOT), None);
    for part in [8, 4, 2] {
        let half = write(home.path("half.db"), &ETCD_SNAPSHOT[..ETCD_SNAPSHOT.len() / part]);
        let Answers { text, verified } = assert_verdict(&home, "damaged", &half, None);
        for field in ["revision", "keys", "status_hash", "members"] {
            assert_eq!(verified[field], Value::Null, "1/{part}: {verified:#}");
        }
        assert!(!text.contains("auth off") && !text.contains("restore by"), "1/{part}: {text}");
    }
}

#[test]
fn a_consul_snapshot_without_compression_is_refused() {
    let home = Home::new();
    let packed = write(home.path("saved.snap"), CONSUL_SNAPSHOT);
    assert_verdict(&home, "sound", &packed, None);
    let mut plain = Vec::new();
    flate2::read::GzDecoder::new(CONSUL_SNAPSHOT).read_to_end(&mut plain).expect("gzip");
    let plain = write(home.path("plain.snap"), &plain);
    let answers = assert_verdict(&home, "damaged", &plain, None);
    assert!(answers.text.contains("gzip"), "{}", answers.text);
    home.run(&["check", "--snapshot", packed.to_str().expect("text"), "--wal-dir", "x"])
        .exits(64)
        .says(&["--wal-dir", "Consul"]);
}

#[test]
fn zookeeper_directories_that_no_server_starts_with() {
    let home = Home::new();
    let dir = |name: &str, files: &[(&str, &[u8])]| {
        files.iter().for_each(|(file, bytes)| _ = write(home.path(name).join(file), bytes));
        home.path(name)
    };
    let snapshot = ("version-2/snapshot.8e", ZOOKEEPER_SNAPSHOT);
    let log = ("version-2/log.1", ZOOKEEPER_LOG);
    assert_verdict(&home, "sound", &dir("whole", &[snapshot, log]), None);
    let epoch = dir("epoch", &[snapshot, log, ("version-2/currentEpoch", b"")]);
    assert_verdict(&home, "damaged", &epoch, None);
    let flat = dir("flat", &[("snapshot.8e", ZOOKEEPER_SNAPSHOT), ("log.1", ZOOKEEPER_LOG)]);
    assert!(assert_verdict(&home, "damaged", &flat, None).text.contains("empty tree"));
    let mut flipped = ZOOKEEPER_LOG.to_vec();
    flipped[100] ^= 1;
    // The newest log begins after the snapshot; a server reads the one before it, too.
    let second = ("version-2/log.8f", &[&ZOOKEEPER_LOG[..16], &[0; 64]].concat()[..]);
    let checksum = dir("checksum", &[snapshot, ("version-2/log.1", &flipped), second]);
    assert_verdict(&home, "damaged", &checksum, None);
    let logs = dir("logs-only", &[log, ("version-2/currentEpoch", b"0")]);
    assert!(assert_verdict(&home, "damaged", &logs, None).text.contains("snapshot.trust.empty=true"));
}

#[test]
fn a_separate_log_directory_belongs_to_the_files() {
    let home = Home::new();
    let (data, logs) = (home.path("zk"), home.path("zk-log"));
    write(data.join("version-2/snapshot.8e"), ZOOKEEPER_SNAPSHOT);
    write(logs.join("version-2/log.1"), ZOOKEEPER_LOG);
    assert_verdict(&home, "undecided", &data, None);
    assert_verdict(&home, "sound", &data, Some(&logs));
    let swapped = assert_verdict(&home, "damaged", &logs, Some(&data));
    assert!(swapped.text.contains("does not start"), "{}", swapped.text);
    let new = home.path("new");
    fs::create_dir(&new).expect("a directory");
    assert_verdict(&home, "undecided", &data, Some(&new));

    let member = unpack(&home, "restored-and-used");
    fs::rename(member.join("member/wal"), home.path("wal")).expect("moved");
    let answers = assert_verdict(&home, "undecided", &member, None);
    assert!(answers.text.contains("--wal-dir"), "{}", answers.text);
    assert_verdict(&home, "sound", &member, Some(&home.path("wal")));
}
