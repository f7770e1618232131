//! Any bytes as a snapshot of Consul: as an archive, packed or not, and as the state of one.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::consul::{parse_meta, parse_settings, read_archive, read_snapshot_files};

fuzz_target!(|bytes: &[u8]| {
    let bytes = bytes.to_vec();
    let _ = read_archive(&bytes);
    let _ = read_snapshot_files(Some(&bytes), &bytes, Some(bytes.clone()));
    let _ = parse_meta(&bytes);
    let _ = parse_settings(&String::from_utf8_lossy(&bytes));
});
