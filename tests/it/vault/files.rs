//! A snapshot and a data directory, whole and damaged.

use super::{PRODUCTS, copy_snapshot, find_recording, run};
use crate::common::Home;
use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::io::Read;

fn read_all(mut reader: impl Read) -> Vec<u8> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes).expect("it is in memory");
    bytes
}

#[test]
fn a_snapshot_is_sound_and_its_damage_is_named() {
    let home = Home::new();
    let whole = copy_snapshot(&home);
    run(&home, "snapshot inspect vault.snap", &[]).exits(0).shows(&["SOUND", "2 of its 3 unseal keys", "n3"]);
    let mut unpacked = read_all(GzDecoder::new(whole.as_slice()));
    let key = unpacked.windows(9).position(|bytes| bytes == b"core/lock").expect("a key of Vault");
    unpacked[key..key + 9].copy_from_slice(b"core/lack");
    let changed = read_all(GzEncoder::new(unpacked.as_slice(), Compression::fast()));
    for damaged in [&whole[..whole.len() - 20], &whole[..whole.len() / 2], &changed] {
        fs::write(home.path("a.snap"), damaged).expect("written");
        run(&home, "snapshot verify a.snap", &[]).exits(2).shows(&["Vault snapshot", "DAMAGED"]);
    }
}

#[test]
fn a_snapshot_of_openbao_is_sound() {
    let snapshot = find_recording("openbao", "vault.snap").display().to_string();
    Home::new().run(&["snapshot", "inspect", &snapshot]).exits(0).shows(&[
        "SOUND",
        "2 of its 3 unseal keys",
        "n3",
    ]);
}

#[test]
fn a_data_directory_is_read_and_its_damage_is_named() {
    PRODUCTS.into_iter().for_each(|(product, _)| read_and_damage_data(product));
}

fn read_and_damage_data(product: &str) {
    let home = Home::new();
    let archive = fs::File::open(find_recording(product, "data.tar.gz")).expect("the recorded directory");
    tar::Archive::new(GzDecoder::new(archive)).unpack(home.path("")).expect("unpacked");
    let files = run(&home, "inspect data -o json", &[]).exits(0).json();
    let servers = files["data"]["servers"].as_array().expect("servers").iter();
    assert_eq!(servers.map(|server| &server["id"]).collect::<Vec<_>>(), ["n1", "n2", "n3"]);
    assert_eq!(files["data"]["index"], files["log"]["last"]);
    run(&home, "inspect data --log --prefix logical/", &[]).exits(0).shows(&["put logical/"]);
    run(&home, "inspect --survivors data", &[]).exits(64).shows(&["is for etcd"]);

    let database = home.path("data/vault.db");
    let mut bytes = fs::read(&database).expect("the database");
    bytes[8192..].fill(0);
    fs::write(&database, &bytes).expect("written");
    let report = run(&home, "inspect data -o json", &[]).exits(2).json();
    let damages = report["damages"].as_array().expect("damages");
    assert_eq!(
        damages.iter().map(Value::to_string).collect::<BTreeSet<_>>().len(),
        damages.len(),
        "{report:#}"
    );
    fs::write(&database, &bytes[..9000]).expect("written");
    run(&home, "inspect data", &[]).exits(2).shows(&["vault.db"]);
}

#[test]
fn the_log_of_nomad_is_named() {
    let home = Home::new();
    home.file(
        "a.log",
        "2026-01-02T03:04:05.000Z [WARN]  nomad.raft: heartbeat timeout reached, starting election\n",
    );
    run(&home, "inspect a.log", &[]).exits(64).shows(&["log of Nomad"]);
}
