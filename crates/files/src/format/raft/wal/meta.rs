//! `wal-meta.db`: which segments belong to the log, and which of their entries (raft-wal metadb/metadb.go, types/segment.go).

use crate::format::bbolt::{Cursor, Database};
use crate::format::source::{Damage, Location};
use serde::{Deserialize, Serialize};

pub const WAL_META_FILE: &str = "wal-meta.db";
/// The bucket and the key of the list. The library's README has another name for the bucket.
pub(super) const LIST_BUCKET: &[u8] = b"wal-meta";
pub(super) const LIST_KEY: &[u8] = b"m";
/// The bucket with the term and the vote. Its numbers are little-endian, unlike those of `raft.db`.
pub(super) const STABLE_BUCKET: &[u8] = b"stable";
/// The only codec that Consul uses.
pub(super) const BINARY_CODEC: u64 = 1;
/// Go's zero time, which a segment has until it is sealed.
pub(super) const NOT_SEALED: &str = "0001-01-01T00:00:00Z";
/// Consul's default and largest size of a segment.
pub(super) const SEGMENT_BYTES: u64 = 64 << 20;
/// This size is enough for about 20,000 segments.
const MAX_LIST_BYTES: usize = 4 << 20;

/// The segments of a log, the oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentList {
    #[serde(rename = "NextSegmentID")]
    pub(super) next_id: u64,
    #[serde(rename = "Segments", deserialize_with = "read_nullable")]
    pub(super) segments: Vec<SegmentInfo>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct SegmentInfo {
    #[serde(rename = "ID")]
    pub(super) id: u64,
    /// The index of the first entry in the file.
    pub(super) base_index: u64,
    /// Entries outside of these two were deleted, and are still in the file.
    pub(super) min_index: u64,
    /// 0 until it is sealed.
    pub(super) max_index: u64,
    pub(super) codec: u64,
    /// Where a sealed segment has the offsets of its entries.
    pub(super) index_start: u64,
    pub(super) create_time: String,
    pub(super) seal_time: String,
    pub(super) size_limit: u64,
}

fn read_nullable<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Vec<SegmentInfo>, D::Error> {
    Ok(Option::deserialize(from)?.unwrap_or_default())
}

impl SegmentInfo {
    pub(super) fn is_sealed(&self) -> bool {
        self.seal_time != NOT_SEALED
    }

    pub(super) fn file_name(&self) -> String {
        format!("{:020}-{:016x}.wal", self.base_index, self.id)
    }

    /// The length that a server gives the file when it creates it.
    pub(super) fn allocated_bytes(&self) -> u64 {
        self.size_limit.min(SEGMENT_BYTES)
    }

    pub(super) fn contains(&self, index: u64) -> bool {
        index >= self.min_index && (!self.is_sealed() || index <= self.max_index)
    }

    pub(super) fn damage_at(&self, offset: u64, what: impl Into<String>) -> Damage {
        Damage::new(Location::Inside { file: format!("wal/{}", self.file_name()), offset }, what)
    }
}

/// Whether a file has the name of a segment.
pub fn is_segment_name(name: &str) -> bool {
    let Some((index, id)) = name.strip_suffix(".wal").and_then(|stem| stem.split_once('-')) else {
        return false;
    };
    (index.len(), id.len()) == (20, 16) && index.parse::<u64>().is_ok() && u64::from_str_radix(id, 16).is_ok()
}

impl SegmentList {
    pub(super) fn read(database: &Database<'_>) -> Result<SegmentList, Damage> {
        let invalid = |what: String| Damage::new(Location::Offset(0), what);
        let bucket = Cursor::open_bucket(database, LIST_BUCKET)?;
        let mut bucket = bucket.ok_or_else(|| invalid("it has no bucket `wal-meta`".to_owned()))?;
        bucket.seek(LIST_KEY)?;
        // No server has opened this log yet.
        let Some(item) = bucket.next()?.filter(|item| item.key == LIST_KEY) else {
            return Ok(SegmentList::default());
        };
        if item.value.len() > MAX_LIST_BYTES {
            return Err(invalid("the list of segments is too long".to_owned()));
        }
        let list: SegmentList = serde_json::from_slice(item.value)
            .map_err(|_| invalid("the list of segments is not valid JSON of that form".to_owned()))?;
        list.find_contradiction().map_or(Ok(list), |what| Err(invalid(what)))
    }

    /// Names of the files, the oldest first.
    pub fn file_names(&self) -> Vec<String> {
        self.segments.iter().map(SegmentInfo::file_name).collect()
    }

    fn find_contradiction(&self) -> Option<String> {
        let mut before: Option<&SegmentInfo> = None;
        for segment in &self.segments {
            let what = if segment.codec != BINARY_CODEC {
                "has an unknown codec"
            } else if segment.base_index == 0
                || segment.base_index > i64::MAX.unsigned_abs()
                || segment.min_index < segment.base_index
                || segment.is_sealed() && segment.max_index < segment.min_index
            {
                "has an impossible range of entries"
            } else if before.is_some_and(|before| !before.is_sealed()) {
                "follows one that is not sealed"
            } else if before.is_some_and(|before| before.max_index >= segment.base_index) {
                "overlaps the one before it"
            } else {
                before = Some(segment);
                continue;
            };
            return Some(format!("the segment {} {what}", segment.file_name()));
        }
        None
    }
}
