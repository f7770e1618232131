//! `zoo.cfg` is read as the server's own parser reads it.

use crate::cluster::server_dir;
use crate::common::Home;
use crate::versions;
use quorate::format::java::properties::{decode_properties, parse_properties};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

/// The same texts in each run, each of up to 24 of these pieces.
pub(super) fn generate(pieces: &[&[u8]], count: usize) -> Vec<Vec<u8>> {
    let mut state = 1_u64;
    let mut pick = |below: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % below
    };
    let mut make = || (0..pick(25)).flat_map(|_| pieces[pick(pieces.len())]).copied().collect();
    (0..count).map(|_| make()).collect()
}

#[test]
fn generated_files_mean_what_they_mean_to_zookeeper() {
    const PIECES: [&[u8]; 23] = [
        b"dataDir",
        b"server.1",
        b"t",
        b"n",
        b"=",
        b"=",
        b":",
        b" ",
        b"\t",
        b"\x0c",
        b"\\",
        b"\\",
        b"\n",
        b"\n",
        b"\r\n",
        b"\r",
        b"#",
        b"!",
        b"\xe9",
        b"\xef\xbb\xbf",
        b"x\\u00e9",
        b"x\\ud83d\\ude00",
        b"\xa0",
    ];
    let home = Home::new();
    let texts = generate(&PIECES, 5000);
    for (number, text) in texts.iter().enumerate() {
        std::fs::write(home.path(&number.to_string()), text).expect("is written");
    }
    let output = Command::new("java")
        .args(["-XX:TieredStopAtLevel=1", "-cp"])
        .arg(server_dir("zookeeper", versions::zookeeper()).join("*"))
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/live/as_users_have_it/PrintProperties.java"))
        .args((0..texts.len()).map(|number| format!("./{number}")))
        .current_dir(home.path(""))
        .output()
        .expect("java runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    let theirs: Vec<&str> = printed.lines().filter_map(|line| line.strip_prefix("read ")).collect();
    assert_eq!(theirs.len(), texts.len(), "{}", String::from_utf8_lossy(&output.stderr));
    let hex = |text: &str| text.bytes().map(|byte| format!("{byte:02x}")).collect::<String>();
    for (text, theirs) in texts.iter().zip(theirs) {
        let text = decode_properties(text);
        let read: BTreeMap<String, String> = parse_properties(&text).collect();
        let ours: BTreeSet<String> =
            read.iter().map(|(key, value)| format!("{}={}", hex(key), hex(value))).collect();
        assert_eq!(ours, theirs.split_whitespace().map(str::to_owned).collect(), "{text:?}");
    }
}
