use super::super::state::handmade::{encode_key, encode_state};
use super::*;
use crate::facts::ConsulChecksum;
use crate::format::raft::snapshot::Crc64;
use crate::format::raft::tar::handmade::encode_file;
use crate::format::raft::{META_FILE, STATE_FILE, SUMS_FILE};
use crate::value::format_hex;
use flate2::bufread::MultiGzDecoder;
use sha2::{Digest, Sha256};
use std::io::{Read, Write};

const META_START: &str = r#"{"Version":1,"ID":"2-7-1000","Index":7,"Term":2,"Size":"#;

fn build_meta(size: usize) -> Vec<u8> {
    format!("{META_START}{size}}} \n").into_bytes()
}

fn build_sums(files: &[(&str, &[u8])]) -> Vec<u8> {
    let lines = files.iter().map(|(name, bytes)| format!("{}  {name}\n", format_hex(&Sha256::digest(bytes))));
    lines.collect::<String>().into_bytes()
}

fn build_archive(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut plain: Vec<u8> = files.iter().flat_map(|(name, bytes)| encode_file(name, b'0', bytes)).collect();
    plain.extend([0; 1024]);
    compress(&plain)
}

fn compress(plain: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(plain).and_then(|()| encoder.finish()).expect("memory")
}

fn sound_archive() -> Vec<u8> {
    let state = encode_state(&[encode_key("a/b/c", &[7; 3000])]);
    let about = build_meta(state.len());
    build_archive(&[
        (META_FILE, &about),
        (STATE_FILE, &state),
        (SUMS_FILE, &build_sums(&[(META_FILE, &about), (STATE_FILE, &state)])),
    ])
}

fn damage_texts(snapshot: &SnapshotContents) -> Vec<String> {
    snapshot.damages.first.iter().map(ToString::to_string).collect()
}

#[track_caller]
fn assert_damages(bytes: Vec<u8>, says: &[&str]) {
    let told = damage_texts(&read_archive(&bytes).expect("a snapshot"));
    assert_eq!(told.len(), says.len(), "{told:?}");
    told.iter().zip(says).for_each(|(told, says)| assert!(told.contains(says), "{told}: {says}"));
}

#[test]
fn a_complete_archive_is_sound_in_any_order() {
    let bytes = sound_archive();
    let snapshot = read_archive(&bytes).expect("a snapshot");
    assert_eq!((damage_texts(&snapshot), snapshot.facts.proof), (Vec::new(), ConsulChecksum::Sha256));
    assert_eq!((snapshot.facts.index, snapshot.facts.keys.count), (Some(7), 1));

    let (state, about) = (encode_state(&[]), build_meta(encode_state(&[]).len()));
    let sums = build_sums(&[(STATE_FILE, &state), (META_FILE, &about)]);
    let other = build_archive(&[(SUMS_FILE, &sums), (STATE_FILE, &state), (META_FILE, &about)]);
    assert!(read_archive(&other).expect("a snapshot").damages.is_empty());
    let mut plain = Vec::new();
    MultiGzDecoder::new(other.as_slice()).read_to_end(&mut plain).expect("memory");
    let unpacked = read_archive(&plain).expect("a snapshot");
    assert!(damage_texts(&unpacked)[0].contains("not compressed") && unpacked.damages.count() == 1);
}

#[test]
fn missing_and_extra_files_are_reported() {
    let state = encode_state(&[]);
    let about = build_meta(state.len());
    let right = build_sums(&[(META_FILE, &about), (STATE_FILE, &state)]);
    assert_damages(
        build_archive(&[(META_FILE, &about), (STATE_FILE, &state)]),
        &["it does not contain SHA256SUMS"],
    );
    let without_state = build_archive(&[(META_FILE, &about), (SUMS_FILE, &right)]);
    assert_damages(without_state, &["it does not contain state.bin"]);
    let more = [(META_FILE, &about[..]), (STATE_FILE, &state), (SUMS_FILE, &right), ("x", b"")];
    assert_damages(build_archive(&more), &["it contains x, which is not part of a snapshot"]);
    assert_damages(build_archive(&[more[0], more[1], more[1], more[2]]), &["it contains state.bin twice"]);
    let many = read_archive(&build_archive(&[more[0]; 100])).expect("a snapshot");
    assert!(
        damage_texts(&many).last().is_some_and(|told| told.contains("more than 64 files")),
        "{:?}",
        damage_texts(&many)
    );
    let wrong = build_sums(&[(META_FILE, b""), ("x", b"")]);
    assert_damages(
        build_archive(&[more[0], more[1], (SUMS_FILE, &wrong)]),
        &[
            "meta.json, offset 0: its SHA-256",
            "state.bin, offset 0: SHA256SUMS does not list it",
            "it lists x",
        ],
    );
    let short = super::tests::build_meta(state.len() + 1);
    assert_damages(
        build_archive(&[
            (META_FILE, &short),
            more[1],
            (SUMS_FILE, &build_sums(&[(META_FILE, &short), (STATE_FILE, &state)])),
        ]),
        &["offset 12: it has 12 bytes, but 13 according to meta.json"],
    );
    let mut plain = Vec::new();
    MultiGzDecoder::new(build_archive(&more[..3]).as_slice()).read_to_end(&mut plain).expect("memory");
    plain.extend([0; 6144]);
    assert_damages(compress(&plain), &["6144 bytes follow after the end"]);
}

#[test]
fn truncation_and_changes_are_reported_with_their_location() {
    let bytes = sound_archive();
    for end in 1..bytes.len() {
        let snapshot = read_archive(&bytes[..end].to_vec());
        let told = match snapshot {
            Ok(snapshot) => damage_texts(&snapshot).join("; "),
            Err(NotASnapshot::Unpackable(damage)) => damage.to_string(),
            Err(foreign) => format!("{foreign:?}"),
        };
        assert!(told.contains("offset") || end < 2, "{end}: {told}");
    }
    assert_damages([bytes.clone(), b"junk".to_vec()].concat(), &["the compressed data end early"]);
    assert_damages([bytes, vec![0; 100]].concat(), &["damaged, at or before this offset"]);
}

#[test]
fn other_archives_are_recognised() {
    assert_eq!(read_archive(&compress(b"a database")).err(), Some(NotASnapshot::NoArchive));
    assert_eq!(read_archive(&compress(b"")).err(), Some(NotASnapshot::NoArchive));
    assert_eq!(read_archive(&compress(&[7; 4096])).err(), Some(NotASnapshot::NoArchive));
    let other = build_archive(&[("etc/passwd", b"x")]);
    assert_eq!(read_archive(&other).err(), Some(NotASnapshot::OtherArchive("etc/passwd".into())));
    assert_damages(
        build_archive(&[("./meta.json", b"x")]),
        &["contains ./meta.json", "not contain meta.json", "not contain state.bin", "not contain SHA256SUMS"],
    );
    let vault =
        read_archive(&build_archive(&[(META_FILE, b"{}"), ("SHA256SUMS.sealed", b"x")])).expect("a snapshot");
    assert_eq!(vault.other_product, Some("Vault"));
    let nomad = read_archive(&build_archive(&[(STATE_FILE, b"\x80\x01")])).expect("a snapshot");
    assert_eq!(nomad.other_product, Some("Nomad"));
}

#[test]
fn unpacked_files_are_verified_by_their_checksum() {
    let state = encode_state(&[encode_key("a", b"b")]);
    let mut crc = Crc64::default();
    crc.update(&state);
    let with = |crc: u64| {
        let text = encode_base64(&crc.to_be_bytes());
        format!("{META_START}{},\"CRC\":\"{text}\"}}", state.len()).into_bytes()
    };
    let sound = read_snapshot_files(Some(&with(crc.sum())), &state, None);
    assert_eq!((damage_texts(&sound), sound.facts.proof), (Vec::new(), ConsulChecksum::Crc64));
    let changed = read_snapshot_files(Some(&with(crc.sum() ^ 1)), &state, None);
    assert!(
        damage_texts(&changed)[0].contains("state.bin, offset 0: its CRC-64"),
        "{:?}",
        damage_texts(&changed)
    );
    let alone = read_snapshot_files(None, &state, None);
    assert_eq!((damage_texts(&alone), alone.facts.proof), (Vec::new(), ConsulChecksum::None));
    let (meta, sums) =
        (build_meta(state.len()), build_sums(&[(META_FILE, &build_meta(state.len())), (STATE_FILE, &state)]));
    assert_eq!(read_snapshot_files(Some(&meta), &state, Some(sums)).facts.proof, ConsulChecksum::Sha256);
}

fn encode_base64(bytes: &[u8; 8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let bits = u128::from(u64::from_be_bytes(*bytes)) << 2;
    let digit = |at: u32| char::from(DIGITS[(bits >> (6 * (10 - at))) as usize & 63]);
    (0..11).map(digit).chain(['=']).collect()
}
