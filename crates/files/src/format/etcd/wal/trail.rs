//! An entry as the comparison of logs needs it. It is not decoded, because every entry of a log passes here.

use super::operation::is_custom_v2_request;
use super::record::{EntryKind, RaftEntry};
use crate::facts::{LogPosition, TrailContent, TrailEntry};
use prost::encoding::{DecodeContext, decode_key, skip_field};

/// Fields of `InternalRaftRequest` that come before the request itself: its id and its header.
const ENVELOPE: [u32; 2] = [1, 100];
/// Reads, compactions, the life of leases, alarms, logins, and what members announce.
const HOUSEKEEPING: [u32; 16] =
    [3, 7, 8, 9, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302, 9900];

/// Each request has an id that is made of its member and the time, so no other cluster has the same hash.
pub(super) fn to_trail_entry(entry: &RaftEntry<'_>) -> TrailEntry {
    let content = match entry.kind {
        EntryKind::Normal if !entry.data.is_empty() => {
            let hash = crc32c::crc32c(entry.data);
            let is_write = is_custom_v2_request(entry).unwrap_or_else(|| {
                find_request_field(entry.data).is_none_or(|field| !HOUSEKEEPING.contains(&field))
            });
            if is_write { TrailContent::Write(hash) } else { TrailContent::Housekeeping(hash) }
        }
        _ => TrailContent::Consensus,
    };
    TrailEntry { at: LogPosition { term: entry.term, index: entry.index }, content }
}

fn find_request_field(mut data: &[u8]) -> Option<u32> {
    loop {
        let (field, wire_type) = decode_key(&mut data).ok()?;
        if !ENVELOPE.contains(&field) {
            return Some(field);
        }
        skip_field(wire_type, field, &mut data, DecodeContext::default()).ok()?;
    }
}
