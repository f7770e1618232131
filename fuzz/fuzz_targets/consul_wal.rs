//! Any bytes as a WAL of Consul: as `wal-meta.db`, as its list of segments, as a segment, and as frames with a right checksum.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::bbolt::build_database_file;
use quorate_files::format::consul::{
    LogStore, SegmentFiles, Wal, append_key_write, read_log_servers, read_log_store,
};
use quorate_files::format::source::Source;
use std::io;

/// The content of every segment.
struct Segment(Vec<u8>);

impl SegmentFiles for Segment {
    fn open_segment(&self, _: &str) -> io::Result<Box<dyn Source + '_>> {
        Ok(Box::new(&self.0))
    }
}

fn read(meta: Vec<u8>, segment: &Segment) {
    let Ok(wal) = Wal::open(&meta, segment) else { return };
    let store = LogStore::Wal(wal);
    let (log, damages) = read_log_store(&store, 0);
    let last = store.find_last_entry();
    if damages.is_empty() {
        assert_eq!(last, Ok(log.last_term.zip(log.last)));
    }
    let _ = read_log_servers(&store, 0, Vec::new());
    for mut file in append_key_write(&store, 0, None, "key", "value").into_iter().flat_map(|copy| copy.new) {
        let _ = io::copy(&mut file.content, &mut io::sink());
    }
}

fn build_meta(list: &[u8]) -> Vec<u8> {
    build_database_file(1024, &[(b"stable", &[]), (b"wal-meta", &[(b"m", list)])])
}

fuzz_target!(|bytes: &[u8]| {
    let mut batch = [0x58eb_6b0d, 1, 0, 1].map(u64::to_le_bytes).concat();
    batch.extend(bytes);
    batch.resize(batch.len().next_multiple_of(8), 0);
    batch.extend([3, crc32c::crc32c(&batch)].map(u32::to_le_bytes).concat());
    let segments = [Segment(batch), Segment(bytes.to_vec())];
    read(bytes.to_vec(), &segments[0]);
    read(build_meta(bytes), &segments[0]);
    for (max_index, year) in [(0, "0001"), (2, "2026")] {
        let list = format!(
            r#"{{"NextSegmentID":1,"Segments":[{{"ID":0,"BaseIndex":1,"MinIndex":1,"MaxIndex":{max_index},"Codec":1,
            "IndexStart":104,"CreateTime":"","SealTime":"{year}-01-01T00:00:00Z","SizeLimit":256}}]}}"#
        );
        segments.iter().for_each(|segment| read(build_meta(list.as_bytes()), segment));
    }
});
