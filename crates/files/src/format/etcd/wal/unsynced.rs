//! Records after the place where a server stops reading the last file of a log.
//!
//! A power failure can leave some sectors of the last write and lose others, so records can follow a hole. The server
//! overwrites them (`WAL.ReadAll`): the write was not synced, so nothing in it was acknowledged. But etcd syncs each write
//! that has entries before it writes more. Records of a second write after the hole prove that the hole is damage.

use super::frame::{Frame, FrameReader};
use super::record::{RawRecord, WalRecord};
use crate::format::source::Damage;

/// Frames begin at multiples of this.
const ALIGNMENT: u64 = 8;
/// Places where a record is looked for, and holes that are passed: no last write is larger or has more.
const MAX_PLACES: usize = 1 << 20;
const MAX_HOLES: usize = 256;

/// Whether the records from `from` on belong to more than one synced write.
pub(super) fn has_later_write(frames: &mut FrameReader<'_>, from: u64) -> Result<bool, Damage> {
    let mut write = LastWrite::default();
    let mut at = from - from % ALIGNMENT;
    let mut crc = None;
    let mut holes = 0;
    for _ in 0..MAX_PLACES {
        frames.at = at;
        match frames.next() {
            Ok(Frame::End) => {
                holes += 1;
                let Some(next) = frames.find_nonzero(at)? else { return Ok(false) };
                (at, crc) = (next - next % ALIGNMENT, None);
                if holes > MAX_HOLES {
                    break;
                }
            }
            Ok(Frame::Record { .. }) => match parse_record(frames.record_bytes(), crc) {
                Some((record, sum)) => {
                    if write.is_ended_before(&record) {
                        return Ok(true);
                    }
                    (at, crc) = (frames.at, Some(sum));
                }
                None => (at, crc) = (at + ALIGNMENT, None),
            },
            Ok(Frame::Cut { .. }) | Err(_) => (at, crc) = (at + ALIGNMENT, None),
        }
    }
    Ok(true)
}

/// A record and its checksum, which continues that of the record before it.
fn parse_record(bytes: &[u8], before: Option<u32>) -> Option<(WalRecord<'_>, u32)> {
    let raw = RawRecord::parse(bytes).ok()?;
    let continues = before.is_none_or(|before| crc32c::crc32c_append(before, raw.data) == raw.crc);
    let record = WalRecord::parse(&raw).ok().filter(|_| continues)?;
    Some((record, raw.crc))
}

/// One write: entries, then at most one hard state. A hard state alone is not synced.
#[derive(Default)]
struct LastWrite {
    has_entry: bool,
    is_ended: bool,
}

impl LastWrite {
    fn is_ended_before(&mut self, record: &WalRecord<'_>) -> bool {
        match record {
            WalRecord::Entry(_) if self.is_ended => return true,
            WalRecord::Entry(_) => self.has_entry = true,
            WalRecord::State(_) => self.is_ended |= self.has_entry,
            WalRecord::Snapshot(_) => self.is_ended = true,
            WalRecord::Identity(_) => {}
        }
        false
    }
}
