//! An empty WAL, and a copy of one with one more entry.

use super::super::log_entries::{CURRENT_TERM, NewEntry};
use super::super::log_store::{LogCopy, NewFile};
use super::Wal;
use super::frames::{COMMIT_FRAME, ENTRY_FRAME, FRAME_BYTES, encode_header};
use super::meta::{
    BINARY_CODEC, LIST_BUCKET, LIST_KEY, NOT_SEALED, SEGMENT_BYTES, STABLE_BUCKET, SegmentInfo,
};
use super::segment::SegmentEnd;
use crate::facts::ConsulLogStore;
use crate::format::bbolt::{EditedDatabase, build_database_file};
use crate::format::source::{Damage, Location, SourceReader};
use std::io::{self, Read};

/// Go's zero time, as `MarshalBinary` writes it. raft takes it for "not known".
const NO_TIME: [u8; 15] = [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];
/// A server uses the times of a segment only for a metric, and to see that it is sealed.
const ANY_TIME: &str = "1970-01-01T00:00:00Z";

/// A `wal-meta.db` with a term. The server creates the first segment.
pub(in crate::format::raft) fn build_empty_wal(term: u64) -> Vec<u8> {
    build_database_file(4096, &[(STABLE_BUCKET, &[(CURRENT_TERM, &term.to_le_bytes())]), (LIST_BUCKET, &[])])
}

impl<'s> Wal<'s> {
    /// The log must be undamaged, and `last` the index of its last entry.
    pub(in crate::format::raft) fn copy_with_entry(
        &self,
        last: Option<u64>,
        entry: &NewEntry,
    ) -> Result<LogCopy<'s>, Damage> {
        let mut list = self.list.clone();
        // A WAL has no gaps. The entries before one are in the snapshot.
        if last != Some(entry.index - 1) {
            list.segments.clear();
        }
        let mut continued = None;
        if let Some(mut tail) = list.segments.pop_if(|last| !last.is_sealed()) {
            match self.read_end(&tail)? {
                (None, _) => {}
                (_, SegmentEnd { index_start: Some(index_start), .. }) => {
                    tail.seal_time = ANY_TIME.to_owned();
                    list.segments.push(SegmentInfo { max_index: entry.index - 1, index_start, ..tail });
                }
                (_, end) => continued = self.open_segment(&tail)?.map(|source| (tail, source, end.bytes)),
            }
        }
        let unchanged = list.file_names().iter().map(|name| format!("wal/{name}")).collect();
        let (tail, content): (_, Box<dyn Read + 's>) = match continued {
            Some((tail, source, bytes)) => {
                let batch = encode_batch(Vec::new(), &encode_entry_frame(entry));
                (tail, Box::new(SourceReader::new(source).take(bytes).chain(io::Cursor::new(batch))))
            }
            None => {
                let tail = describe_new_segment(list.next_id, entry.index);
                list.next_id = list.next_id.saturating_add(1);
                let batch = encode_batch(encode_header(&tail), &encode_entry_frame(entry));
                (tail, Box::new(io::Cursor::new(batch)))
            }
        };
        let path = format!("wal/{}", tail.file_name());
        let segment = NewFile { path, content, min_bytes: tail.allocated_bytes() };
        list.segments.push(tail);
        let json =
            serde_json::to_vec(&list).map_err(|error| Damage::new(Location::File, error.to_string()))?;
        let mut meta = EditedDatabase::new(&self.database);
        meta.put_record(LIST_BUCKET, LIST_KEY, &json)?;
        meta.put_record(STABLE_BUCKET, CURRENT_TERM, &entry.term.to_le_bytes())?;
        Ok(LogCopy { unchanged, new: vec![segment, NewFile::from_database(ConsulLogStore::Wal, meta)] })
    }
}

pub(super) fn describe_new_segment(id: u64, index: u64) -> SegmentInfo {
    SegmentInfo {
        id,
        base_index: index,
        min_index: index,
        max_index: 0,
        codec: BINARY_CODEC,
        index_start: 0,
        create_time: ANY_TIME.to_owned(),
        seal_time: NOT_SEALED.to_owned(),
        size_limit: SEGMENT_BYTES,
    }
}

/// `header`: that of the file, for its first batch.
pub(super) fn encode_batch(header: Vec<u8>, frames: &[u8]) -> Vec<u8> {
    let mut bytes = header;
    bytes.extend(frames);
    let checksum = crc32c::crc32c(&bytes);
    bytes.extend([u32::from(COMMIT_FRAME), checksum].map(u32::to_le_bytes).concat());
    bytes
}

pub(super) fn encode_entry_frame(entry: &NewEntry) -> Vec<u8> {
    // The type 0 is a command, and it has no extensions.
    let numbers = [entry.index, entry.term, 0, entry.command.len() as u64].map(encode_varint).concat();
    encode_frame(ENTRY_FRAME, &[&numbers[..], &entry.command, &[0], &NO_TIME].concat())
}

pub(super) fn encode_frame(kind: u8, payload: &[u8]) -> Vec<u8> {
    let mut bytes = [u32::from(kind), payload.len() as u32].map(u32::to_le_bytes).concat();
    bytes.extend(payload);
    bytes.resize(bytes.len().next_multiple_of(FRAME_BYTES as usize), 0);
    bytes
}

fn encode_varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}
