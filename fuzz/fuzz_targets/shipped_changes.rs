//! Any bytes as shipped changes: refused or read, never a crash.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::changes::ChangeReader;
use quorate_files::format::etcd::Row;
use sha2::{Digest, Sha256};

fuzz_target!(|bytes: &[u8]| {
    let _ = quorate_backups::repository::parse_segment(bytes);
    // Without a right digest, the header is never parsed.
    let _ = quorate_backups::repository::parse_segment(&[bytes, &Sha256::digest(bytes)[..]].concat());
    let mut reader = ChangeReader::new(bytes);
    while let Ok(Some(change)) = reader.next_change() {
        let _ = Row::parse(b"\0\0\0\0\0\0\0\x02_\0\0\0\0\0\0\0\0", change.body);
        let _ = (change.count_new_keys(), change.may_write_key());
    }
});
