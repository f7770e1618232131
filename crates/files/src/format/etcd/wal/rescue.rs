//! What a damaged log still has. Each record stores the running checksum, so reading can go on after damage, and a record counts
//! as soon as it continues the checksum of the one before it.

use super::frame::{Frame, FrameReader};
use super::reader::LogSegment;
use super::record::{CRC_TYPE, EntryKind, LogIdentity, RaftEntry, RawRecord, WalRecord};
use super::unsynced::has_later_write;
use crate::format::source::{Damage, Source, read_exact};

/// Frames begin at multiples of this, with a word of this length.
const ALIGNMENT: u64 = 8;
/// A server allocates so much for a new file, and shortens it only when it begins the next one.
const SEGMENT_BYTES: u64 = 64_000_000;
/// This bound keeps arithmetic on indexes from overflowing.
const MAX_INDEX: u64 = 1 << 60;
/// Bytes of records that are tried in vain in one file. Only crafted bytes claim so many.
const MAX_TRIED_BYTES: u64 = 1 << 30;
/// So far into a frame that cannot be read, other records are looked for.
const MAX_SEARCHED_BYTES: u64 = 64 << 10;

/// An entry without its data.
#[derive(Clone, Copy)]
pub(in crate::format::etcd) struct RescuedEntry<'s> {
    pub(in crate::format::etcd) index: u64,
    pub(in crate::format::etcd) term: u64,
    pub(in crate::format::etcd) kind: EntryKind,
    source: &'s dyn Source,
    offset: u64,
    length: u32,
}

impl RescuedEntry<'_> {
    pub(in crate::format::etcd) fn read_data(&self) -> Result<Vec<u8>, Damage> {
        let mut data = vec![0; self.length as usize];
        read_exact(self.source, self.offset, &mut data).map(|()| data)
    }
}

#[derive(Default)]
pub(in crate::format::etcd) struct RescuedLog<'s> {
    pub(in crate::format::etcd) identity: Option<LogIdentity>,
    /// By index, without those that were overwritten. Some may be missing in between.
    pub(in crate::format::etcd) entries: Vec<RescuedEntry<'s>>,
    pub(in crate::format::etcd) commit: u64,
    /// The indexes of its snapshot records.
    pub(in crate::format::etcd) snapshots: Vec<u64>,
    /// Why entries may have followed the last one.
    pub(in crate::format::etcd) open_end: Option<&'static str>,
    /// Whether something was unreadable before its first request.
    pub(in crate::format::etcd) is_head_damaged: bool,
    /// Whether something was unreadable since the last entry.
    is_after_damage: bool,
}

/// The segments are in the order of their sequence numbers.
pub(in crate::format::etcd) fn rescue_log<'s>(segments: &[LogSegment<'s>]) -> RescuedLog<'s> {
    let mut log = RescuedLog::default();
    let mut previous = None;
    for (at, segment) in segments.iter().enumerate() {
        log.is_after_damage |= previous.is_some_and(|previous: u64| previous + 1 != segment.sequence);
        previous = Some(segment.sequence);
        log.read_segment(segment, at + 1 == segments.len());
    }
    if log.is_after_damage {
        log.open_end = Some("the end of the write-ahead log is damaged");
    }
    log
}

impl<'s> RescuedLog<'s> {
    fn read_segment(&mut self, segment: &LogSegment<'s>, is_last: bool) {
        let mut frames = FrameReader::new(segment.source, segment.sequence);
        // A record with a wrong checksum leaves two candidates: its data is damaged, or the checksum that it stores.
        let mut sums: Vec<u32> = Vec::new();
        let mut is_in_step = true;
        let mut tried_bytes = 0;
        let mut at = 0;
        while at < frames.file_length() && tried_bytes < MAX_TRIED_BYTES {
            frames.at = at;
            let frame = frames.next();
            tried_bytes += if is_in_step { 0 } else { frames.at - at };
            let raw =
                matches!(frame, Ok(Frame::Record { .. })).then(|| RawRecord::parse(frames.record_bytes()));
            let raw = raw.and_then(Result::ok).filter(|raw| (1..=5).contains(&raw.kind));
            let mut stored = Vec::new();
            if let Some(raw) = raw {
                let end = at + ALIGNMENT + frames.record_bytes().len() as u64;
                let computed: Vec<u32> =
                    sums.iter().map(|sum| crc32c::crc32c_append(*sum, raw.data)).collect();
                stored = [raw.crc].into_iter().chain(computed.first().copied()).collect();
                let is_opening = at == 0 && raw.kind == CRC_TYPE;
                let record = WalRecord::parse(&raw).ok().filter(|_| computed.contains(&raw.crc));
                if is_opening || record.is_some() {
                    record.into_iter().for_each(|record| self.add_record(&record, segment.source, end));
                    (sums, is_in_step, at) = (vec![raw.crc], true, frames.at);
                    continue;
                }
            }
            let is_zero = matches!(frame, Ok(Frame::End));
            let next = frames.at;
            let hides_records = is_in_step
                && matches!(frame, Ok(Frame::Record { .. }))
                && has_records_inside(segment, at, next);
            if is_in_step && at > 0 && !hides_records && self.is_end(&mut frames, at, &frame, is_last) {
                return;
            }
            if hides_records {
                stored.clear();
            }
            (self.is_after_damage, is_in_step) = (true, false);
            at = if !stored.is_empty() {
                next
            } else if is_zero {
                let Ok(Some(written)) = frames.find_nonzero(at) else { return };
                (written - written % ALIGNMENT).max(at + ALIGNMENT)
            } else {
                at + ALIGNMENT
            };
            sums = stored;
        }
        self.is_after_damage |= !is_in_step || at == 0;
        self.check_length(&frames, is_last);
    }

    /// Whether the file ends at this frame as a server or a crash leaves it: in zeros, or in a write that was never synced.
    fn is_end(
        &mut self,
        frames: &mut FrameReader<'_>,
        at: u64,
        frame: &Result<Frame, Damage>,
        is_last: bool,
    ) -> bool {
        let rest = match frame {
            Ok(Frame::End) => at,
            Ok(Frame::Record { .. }) if is_last && frames.has_zero_sector(at) => frames.at,
            _ => return false,
        };
        let is_end = match frames.find_nonzero(rest) {
            Ok(None) => true,
            Ok(Some(written)) => is_last && has_later_write(frames, written) == Ok(false),
            Err(_) => false,
        };
        if is_end {
            self.check_length(frames, is_last);
        }
        is_end
    }

    fn check_length(&mut self, frames: &FrameReader<'_>, is_last: bool) {
        if is_last && frames.file_length() < SEGMENT_BYTES {
            self.open_end = Some("the last file of the write-ahead log is cut short");
        }
    }

    /// The record ends at `end` of its file, and the data of an entry is its last field.
    fn add_record(&mut self, record: &WalRecord<'_>, source: &'s dyn Source, end: u64) {
        match record {
            WalRecord::Identity(identity) => self.identity = self.identity.or(Some(*identity)),
            WalRecord::State(state) => self.commit = self.commit.max(state.commit),
            WalRecord::Snapshot(mark) => self.snapshots.push(mark.index),
            WalRecord::Entry(entry) if entry.index > MAX_INDEX => {}
            WalRecord::Entry(RaftEntry { term, index, kind, data }) => {
                // What was unreadable may have overwritten entries of an earlier leader.
                let (is_after_damage, commit) = (std::mem::take(&mut self.is_after_damage), self.commit);
                let is_in_head = self.entries.iter().all(|earlier| earlier.kind == EntryKind::ConfChange);
                self.is_head_damaged |= is_after_damage && is_in_head;
                let is_replaced = |last: &mut RescuedEntry<'_>| {
                    last.index >= *index || is_after_damage && last.index > commit && last.term < *term
                };
                while self.entries.pop_if(is_replaced).is_some() {}
                let (offset, length) = (end - Source::len(data), Source::len(data) as u32);
                self.entries.push(RescuedEntry {
                    index: *index,
                    term: *term,
                    kind: *kind,
                    source,
                    offset,
                    length,
                });
            }
        }
    }
}

/// A damaged length makes a frame reach over later records, and into the zeros after them: like a write that a crash has torn.
fn has_records_inside(segment: &LogSegment<'_>, start: u64, end: u64) -> bool {
    let mut frames = FrameReader::new(segment.source, segment.sequence);
    let mut read = |at: u64| {
        frames.at = at;
        let is_record = matches!(frames.next(), Ok(Frame::Record { .. }));
        let raw = RawRecord::parse(frames.record_bytes()).ok().filter(|_| is_record)?;
        Some((raw.crc, raw.data.to_vec(), frames.at))
    };
    let starts = (start + ALIGNMENT..end.min(start + MAX_SEARCHED_BYTES)).step_by(ALIGNMENT as usize);
    starts.into_iter().any(|at| {
        let Some((sum, _, next)) = read(at) else { return false };
        read(next).is_some_and(|(crc, data, _)| !data.is_empty() && crc32c::crc32c_append(sum, &data) == crc)
    })
}
