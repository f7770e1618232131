//! Logs written by hand for the tests, as etcd writes them.

use super::request::{Put, Request, WireConfChange};
use prost::Message;

/// walpb.Record
#[derive(Clone, PartialEq, prost::Message)]
struct WireRecord {
    #[prost(int64, optional, tag = "1")]
    kind: Option<i64>,
    #[prost(uint32, optional, tag = "2")]
    crc: Option<u32>,
    #[prost(bytes = "vec", optional, tag = "3")]
    data: Option<Vec<u8>>,
}

/// Metadata, HardState, and the first fields of an entry and of a snapshot record: numbers.
#[derive(Clone, PartialEq, prost::Message)]
struct Numbers {
    #[prost(uint64, optional, tag = "1")]
    first: Option<u64>,
    #[prost(uint64, optional, tag = "2")]
    second: Option<u64>,
    #[prost(uint64, optional, tag = "3")]
    third: Option<u64>,
    #[prost(bytes = "vec", optional, tag = "4")]
    data: Option<Vec<u8>>,
}

/// Writes a log: records with their checksums, cut into segments.
pub struct LogWriter {
    crc: u32,
    files: Vec<Vec<u8>>,
}

impl Default for LogWriter {
    fn default() -> LogWriter {
        LogWriter::new()
    }
}

impl LogWriter {
    /// A first segment as etcd opens it: checksum, identity, snapshot of nothing.
    pub fn new() -> LogWriter {
        let mut writer = LogWriter { crc: 0, files: Vec::new() };
        writer.start_segment();
        writer.write_snapshot(0, 0);
        writer
    }

    /// Starts the next segment.
    pub fn start_segment(&mut self) {
        self.files.push(Vec::new());
        self.write_frame(4, self.crc, None);
        self.write_record(1, Numbers { first: Some(7), second: Some(99), ..Numbers::default() });
    }

    pub fn write_snapshot(&mut self, index: u64, term: u64) {
        self.write_record(5, Numbers { first: Some(index), second: Some(term), ..Numbers::default() });
    }

    pub fn write_state(&mut self, term: u64, vote: u64, commit: u64) {
        self.write_record(
            3,
            Numbers { first: Some(term), second: Some(vote), third: Some(commit), data: None },
        );
    }

    /// An entry that puts a key.
    pub fn write_put(&mut self, index: u64, term: u64, key: &str) {
        let put = Put { key: key.as_bytes().to_vec(), value: vec![b'v'; 700], ..Put::default() };
        let data = Request { put: Some(put), ..Request::default() }.encode_to_vec();
        self.write_entry(index, term, 0, Some(data));
    }

    /// An entry that promotes member 8.
    pub fn write_promotion(&mut self, index: u64, term: u64) {
        let context = br#"{"id":8,"peerURLs":["http://a:1"],"isPromote":true}"#.to_vec();
        let change = WireConfChange { kind: 0, node: 8, context };
        self.write_entry(index, term, 1, Some(change.encode_to_vec()));
    }

    /// An entry that removes a member.
    pub fn write_removal(&mut self, index: u64, term: u64, member: u64) {
        let change = WireConfChange { kind: 1, node: member, context: Vec::new() };
        self.write_entry(index, term, 1, Some(change.encode_to_vec()));
    }

    pub fn write_entry(&mut self, index: u64, term: u64, kind: u64, data: Option<Vec<u8>>) {
        self.write_record(2, Numbers { first: Some(kind), second: Some(term), third: Some(index), data });
    }

    /// The files, each followed by zeros as etcd preallocates them.
    pub fn into_files(mut self) -> Vec<Vec<u8>> {
        if let Some(last) = self.files.last_mut() {
            last.resize(last.len() + 4096, 0);
        }
        self.files
    }

    fn write_record(&mut self, kind: i64, numbers: Numbers) {
        let data = numbers.encode_to_vec();
        self.crc = crc32c::crc32c_append(self.crc, &data);
        self.write_frame(kind, self.crc, Some(data));
    }

    fn write_frame(&mut self, kind: i64, crc: u32, data: Option<Vec<u8>>) {
        let bytes = WireRecord { kind: Some(kind), crc: Some(crc), data }.encode_to_vec();
        let padding = bytes.len().wrapping_neg() % 8;
        let mut word = bytes.len() as u64;
        if padding > 0 {
            word |= (0x80 | padding as u64) << 56;
        }
        let Some(file) = self.files.last_mut() else { return };
        file.extend(word.to_le_bytes());
        file.extend(bytes);
        file.resize(file.len() + padding, 0);
    }
}
