//! Any bytes as a segment of etcd's log, and as the data of an entry.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::etcd::wal::{EntryKind, EntryOperation, LogReplay, LogSegment, scan_segments};

fuzz_target!(|bytes: &[u8]| {
    let _ = EntryOperation::decode(EntryKind::Normal, bytes);
    let _ = EntryOperation::decode(EntryKind::ConfChange, bytes);
    let (first, second) = bytes.split_at(bytes.len() / 2);
    let files = [bytes.to_vec(), first.to_vec(), second.to_vec()];
    let one = [LogSegment { sequence: 0, first_index: 0, source: &files[0] }];
    let two = [
        LogSegment { sequence: 3, first_index: 7, source: &files[1] },
        LogSegment { sequence: 4, first_index: 9, source: &files[2] },
    ];
    for segments in [&one[..], &two[..]] {
        let found = scan_segments(segments);
        let _ = LogReplay::new(segments, &found, Some(3), 0).count();
    }
});
