//! The log store `wal` as a real server leaves it. The right values are those that the server reports after its next start.

use crate::cluster::Cluster;
use crate::common::report::found;
use crate::common::{Home, wait};
use crate::consul::{WITH_WAL, consul};
use crate::recover::oracle::data_dir;
use crate::recover::reseed::Store;
use serde_json::{Value, json};
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

fn inspect(home: &Home, path: &Path, code: i32) -> Value {
    home.run(&["inspect", "-o", "json", path.to_str().expect("UTF-8")]).exits(code).json()
}

fn list_segments(data: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(data.join("raft/wal")).expect("a WAL").flatten().map(|entry| entry.path());
    let mut segments: Vec<_> =
        files.filter(|path| path.extension().is_some_and(|end| end == "wal")).collect();
    segments.sort();
    segments
}

/// Term and index of the last entry, and the current term.
fn ask_position(cluster: &Cluster, member: usize) -> [u64; 3] {
    let url = cluster.endpoints()[member];
    wait("it answers", || std::net::TcpStream::connect(url.trim_start_matches("http://")).is_ok());
    let agent: Value = serde_json::from_str(&Store::open(url).ask_consul("agent/self", None)).expect("JSON");
    ["last_log_term", "last_log_index", "term"]
        .map(|key| agent["Stats"]["raft"][key].as_str().and_then(|text| text.parse().ok()).expect("a number"))
}

/// The others must be stopped, so that the server gets no entry. Returns the facts.
#[track_caller]
fn compare_with_server(cluster: &Cluster, member: usize) -> Value {
    let name = format!("n{}", member + 1);
    let facts = inspect(&cluster.home, &data_dir(cluster, member), 0);
    let log = &facts["data_dir"]["log"];
    cluster.lab("start", &[&name]);
    let [last_term, last, term] = ask_position(cluster, member);
    cluster.lab("kill", &[&name]);
    assert_eq!((&log["last_term"], &log["last"]), (&last_term.into(), &last.into()), "{log}");
    // It may have begun elections since.
    assert!((last_term..=term).contains(&log["current_term"].as_u64().expect("a term")), "{log}");
    facts
}

/// Returns the old content.
fn change_file(path: &Path, change: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let old = fs::read(path).expect("readable");
    let mut bytes = old.clone();
    change(&mut bytes);
    fs::write(path, bytes).expect("written");
    old
}

fn find_last(bytes: &[u8], text: &str) -> Option<usize> {
    bytes.windows(text.len()).rposition(|window| window == text.as_bytes())
}

#[test]
fn sealed_shortened_torn_and_damaged_segments_are_read() {
    let options = "--server-arg=-hcl=raft_snapshot_threshold = 150 raft_snapshot_interval = \"1s\" raft_trailing_logs = 120";
    let cluster = consul(WITH_WAL, 2, &[options]);
    let data = data_dir(&cluster, 0);
    let client = Store::open(cluster.endpoints()[0]);
    client.fill("first");
    client.fill("second");
    wait("old entries are deleted", || inspect(&cluster.home, &data, 0)["data_dir"]["log"]["first"] != 1);
    let running = inspect(&cluster.home, &data, 0);
    assert!(running["data_dir"]["holder"].as_str().is_some_and(|holder| holder.starts_with("consul")));
    cluster.lab("kill", &["n1", "n2"]);

    let facts = compare_with_server(&cluster, 0);
    let log = &facts["data_dir"]["log"];
    let segments = list_segments(&data);
    assert!(segments.len() > 1 && facts["data_dir"]["last_seen"].is_string(), "{facts:#}");
    assert_eq!((&log["store"], &log["wal"]["segments"]), (&"wal".into(), &segments.len().into()));
    let [first, last] = ["first", "last"].map(|key| log[key].as_u64().expect("an index"));
    assert_eq!((&log["entries"], &log["holes"]), (&(last - first + 1).into(), &json!([])));
    for part in ["raft", "raft/wal", "raft/wal/wal-meta.db"] {
        assert_eq!(inspect(&cluster.home, &data.join(part), 0)["data_dir"]["log"]["last"], last, "{part}");
    }
    let alone = segments[0].to_str().expect("UTF-8");
    cluster.home.run(&["inspect", alone]).exits(64).says(&["one segment of a WAL"]);

    // The server does not check this checksum.
    let old = change_file(&segments[0], |bytes| bytes[60] ^= 1);
    assert!(inspect(&cluster.home, &data, 2)["damages"].to_string().contains("wrong checksum"));
    fs::write(&segments[0], old).expect("written");
    let meta = data.join("raft/wal/wal-meta.db");
    fs::rename(&meta, data.join("moved")).expect("renamed");
    assert!(inspect(&cluster.home, &data, 2)["damages"].to_string().contains("wal-meta.db is missing"));
    fs::rename(data.join("moved"), &meta).expect("renamed");

    tear_last_write(&cluster);
    fs::write(data.join("server_metadata.json"), r#"{"last_seen_unix":1700000000}"#).expect("written");
    assert!(inspect(&cluster.home, &data, 0)["notes"].to_string().contains("server_rejoin_age_max"));
}

/// One byte of the last batch has not reached the disk.
fn tear_last_write(cluster: &Cluster) {
    let data = data_dir(cluster, 0);
    let read_tail = || fs::read(list_segments(&data).pop().expect("a segment")).expect("readable");
    cluster.lab("start", &["n1", "n2"]);
    let client = Store::open(cluster.endpoints()[0]);
    // A write that fills a segment leaves an empty one.
    wait("the last segment has a write", || client.put("torn") && find_last(&read_tail(), "torn").is_some());
    cluster.lab("kill", &["n1", "n2"]);
    let whole = inspect(&cluster.home, &data, 0)["data_dir"]["log"]["last"].as_u64();
    change_file(&list_segments(&data).pop().expect("a segment"), |bytes| {
        let end = bytes.iter().rposition(|byte| *byte != 0).expect("a commit");
        bytes[end - 16] ^= 1;
    });
    let facts = compare_with_server(cluster, 0);
    let log = &facts["data_dir"]["log"];
    assert!(log["last"].as_u64() < whole && log["wal"]["is_torn"] == true, "{log}");
    assert!(facts["notes"].to_string().contains("not finished"), "{facts:#}");
}

/// A leader without a majority writes entries. The next leader replaces them, and they stay in the file.
#[test]
fn entries_that_a_new_leader_has_replaced_are_left_out() {
    // A lease of 2.5 s.
    let cluster = consul(WITH_WAL, 3, &["--server-arg=-hcl=performance { raft_multiplier = 5 }"]);
    let followers = cluster.with_role("follower");
    let followers: Vec<&str> = followers.iter().map(String::as_str).collect();
    let names = ["n1", "n2", "n3"];
    let leader = names.iter().position(|name| !followers.contains(name)).expect("a leader");
    let data = data_dir(&cluster, leader);
    let client = Store::open(cluster.endpoints()[leader]);
    wait("it writes", || client.put("kept"));
    // Faster than the lab: the write must come before its lease is over.
    crate::recover::oracle::signal(&cluster, "-KILL", &Vec::from_iter((0..3).filter(|at| *at != leader)));
    assert!(!client.put("replaced"));
    cluster.lab("pause", &[names[leader]]);
    let list_changes = || {
        let changes = inspect(&cluster.home, &data, 0)["data_dir"]["log"]["behind_changes"].take();
        let mut changes: Vec<String> = serde_json::from_value(changes).expect("a list");
        // A write that was tried again may be there twice.
        changes.dedup();
        changes
    };
    assert_eq!(list_changes(), ["set kept", "set replaced"]);
    cluster.lab("start", &followers);
    let other = Store::open(&cluster.endpoint_of(followers[0]));
    wait("the others write", || other.put("later"));
    cluster.lab("resume", &[names[leader]]);
    wait("it follows", || client.keys().contains(&"later".to_owned()));
    cluster.lab("kill", &names);
    compare_with_server(&cluster, leader);
    assert_eq!(list_changes(), ["set kept", "set later"]);
    let has_old_entry = |path: &PathBuf| find_last(&fs::read(path).expect("readable"), "replaced").is_some();
    assert!(list_segments(&data).iter().any(has_old_entry));
}

/// A server checks only the last batch of its log when it starts, and applies the others as they are.
#[test]
fn a_running_server_that_has_applied_a_damaged_entry_is_found() {
    let cluster = consul(WITH_WAL, 3, &[]);
    let judge = |options: &[&str]| {
        let report = cluster.check(&[&["--only=log-store,data-divergence"], options].concat()).json();
        ["log-store", "data-divergence"].map(|check| found(&report, check).join(","))
    };
    let client = Store::open(cluster.endpoints()[0]);
    client.ask_consul("kv/limit", Some(b"amount-1000"));
    client.fill("later");
    assert_eq!(judge(&["--deep"]), ["", ""]);
    let name = cluster.with_role("follower").remove(0);
    let member =
        cluster.endpoints().iter().position(|url| *url == cluster.endpoint_of(&name)).expect("a member");
    cluster.lab("kill", &[&name]);
    let segments = list_segments(&data_dir(&cluster, member));
    let find_value = |path: &PathBuf| find_last(&fs::read(path).expect("readable"), "amount-1000");
    let (segment, at) = segments.iter().find_map(|path| Some((path, find_value(path)?))).expect("the write");
    change_file(segment, |bytes| bytes[at + 7] = b'9');
    cluster.lab("start", &[&name]);
    wait("the damage and its effect are found", || judge(&[]) == ["critical", "critical"]);

    // The log no longer shows it, as after a snapshot.
    change_file(segment, |bytes| bytes[at + 7] = b'1');
    assert_eq!(judge(&["--deep"]), ["", "critical"]);
    cluster.check(&["--deep", "--only=data-divergence"]).exits(2).prints(&[&name, "1 of its keys"]);
    change_file(segment, |bytes| bytes[at + 7] = b'9');
    // Consul 1.14 cannot hand over, so elections are repeated until it wins one.
    while let Some(leader) = cluster.with_role("leader").pop().filter(|leader| *leader != name) {
        cluster.lab("kill", &[&leader]);
        cluster.wait_for_quorum_state("at-risk");
        cluster.lab("start", &[&leader]);
        cluster.wait_for_quorum_state("healthy");
    }
    let save_right_value = |name: &str| {
        let dir = cluster.home.path(name);
        fs::create_dir(&dir).expect("created");
        cluster
            .run(&["snapshot", "save", "--to", dir.to_str().expect("UTF-8")])
            .exits(0)
            .says(&["different data"]);
        let mut files = fs::read_dir(dir).expect("readable").map(|entry| entry.expect("an entry").path());
        let file = files.find(|path| path.extension().is_some_and(|end| end == "snap")).expect("a snapshot");
        let mut saved = Vec::new();
        flate2::read::GzDecoder::new(fs::File::open(&file).expect("readable"))
            .read_to_end(&mut saved)
            .expect("an archive");
        assert!(find_last(&saved, "amount-1000").is_some() && find_last(&saved, "amount-9000").is_none());
        let verify = ["snapshot", "verify", file.to_str().expect("UTF-8")];
        cluster.home.run(&verify).exits(0).prints(&["different data"]);
    };
    save_right_value("saved");
    // No log shows the damage, as if the server were on another host.
    change_file(segment, |bytes| bytes[at + 7] = b'1');
    let settings = fs::read_to_string(cluster.config()).expect("readable");
    let declared = format!("snapshots = {:?}\nendpoints =", cluster.home.path("backups"));
    fs::write(cluster.config(), settings.replacen("endpoints =", &declared, 1)).expect("written");
    save_right_value("backups");
    cluster.run(&["member", "replace", &name, "--even-if-alive", "--yes"]).exits(0);
    assert_eq!(judge(&["--deep"]), ["", ""]);
}

#[test]
fn the_batches_of_a_wal_are_measured() {
    let cluster = consul(WITH_WAL, 1, &[]);
    let client = Store::open(cluster.endpoints()[0]);
    let settings = fs::read_to_string(cluster.config()).expect("readable");
    let config = cluster.home.file("batch.toml", &format!("{settings}\n[policy]\nlog_batch_warn = 1\n"));
    let check = ["check", "--only=log-store", "-o", "json", "--config", config.to_str().expect("UTF-8")];
    wait("a batch of one entry is reported", || {
        client.put("key") && found(&cluster.home.run(&check).json(), "log-store") == ["warning"]
    });
    assert_eq!(found(&cluster.check(&["--only=log-store"]).json(), "log-store"), [""; 0]);
}

/// Its directory `raft` is sound, and shows nothing about its data.
#[test]
fn a_data_directory_of_vault_is_not_taken_for_that_of_consul() {
    let home = Home::new();
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/consul");
    fs::create_dir_all(home.path("data/raft/wal")).expect("a directory");
    for name in ["wal-meta.db", "00000000000000000001-0000000000000000.wal"] {
        fs::copy(samples.join(name), home.path("data/raft/wal").join(name)).expect("copied");
    }
    assert_eq!(inspect(&home, &home.path("data"), 0)["data_dir"]["log"]["first"], 1);
    home.file("data/vault.db", "destroyed");
    for path in ["data", "data/vault.db", "data/raft", "data/raft/wal", "data/raft/wal/wal-meta.db"] {
        home.run(&["inspect", path]).exits(2).prints(&["Vault data", "vault.db"]);
        home.run(&["snapshot", "verify", path]).exits(2).prints(&["Vault data", "vault.db"]);
    }
}
