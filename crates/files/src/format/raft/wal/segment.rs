//! The entries that a server finds in one segment (raft-wal segment/writer.go recoverTail). A server checks only the last
//! checksum of its log. All are checked here.

use super::super::log_entries::StoredEntry;
use super::frames::{
    Batch, BatchScan, COMMIT_FRAME, ENTRY_FRAME, FRAME_BYTES, FrameReader, HEADER_BYTES, WINDOW_BYTES,
    encode_header,
};
use super::meta::SegmentInfo;
use crate::format::source::{Damage, Damages, Location, Source, position_of_nonzero};

/// Each try can read the rest of the file.
const MAX_LATER_BATCH_TRIES: usize = 16;

/// Where the committed part of a segment ends.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SegmentEnd {
    /// 0 without a commit.
    pub(super) bytes: u64,
    /// The number of entries, including deleted ones.
    pub(super) entries: u64,
    /// A server writes this before it notes in the list that the segment is sealed.
    pub(super) index_start: Option<u64>,
    /// Whether a write that was not finished follows. It was not acknowledged, and a server drops it.
    pub(super) is_torn: bool,
}

/// `each` sees the entries of the log, and the commands of those after the index `after`.
pub(super) fn read_segment(
    info: &SegmentInfo,
    source: &dyn Source,
    after: u64,
    each: &mut dyn FnMut(u64, StoredEntry),
    damages: &mut Damages,
) -> SegmentEnd {
    let frames = FrameReader::new(source);
    let mut reader = SegmentReader { info, frames, after, each, damages, end: SegmentEnd::default() };
    if let Err(damage) = reader.read_batches() {
        reader.report(damage);
    }
    reader.end
}

/// Without the list of segments: each entry of a batch with a right checksum, with the offset and the length of its frame.
/// Returns whether the file is cut short: a server allocates a segment beyond its last batch, until it seals it.
pub(in crate::format::raft) fn scan_segment(
    source: &dyn Source,
    each: &mut dyn FnMut(&StoredEntry, u64, u32),
) -> bool {
    let mut frames = FrameReader::new(source);
    let (mut offset, mut is_sealed) = (HEADER_BYTES, false);
    while let Ok(BatchScan::Committed(batch)) = frames.scan_batch(offset) {
        while batch.has_right_checksum
            && offset < batch.end
            && let Ok(Some(frame)) = frames.read_frame(offset)
        {
            if let Some(Ok(entry)) =
                (frame.kind == ENTRY_FRAME).then(|| frames.read_entry(offset, frame.value, false))
            {
                each(&entry, offset, frame.value);
            }
            offset += frame.total_bytes();
        }
        (offset, is_sealed) = (batch.end, batch.index_start.is_some());
    }
    !is_sealed && offset >= source.len()
}

pub(in crate::format::raft) fn read_entry_at(
    source: &dyn Source,
    offset: u64,
    length: u32,
) -> Result<StoredEntry, Damage> {
    FrameReader::new(source).read_entry(offset, length, true)
}

struct SegmentReader<'a> {
    info: &'a SegmentInfo,
    frames: FrameReader<'a>,
    after: u64,
    each: &'a mut dyn FnMut(u64, StoredEntry),
    damages: &'a mut Damages,
    end: SegmentEnd,
}

fn damage_at(offset: u64, what: impl Into<String>) -> Damage {
    Damage::new(Location::Offset(offset), what)
}

impl SegmentReader<'_> {
    fn report(&mut self, damage: Damage) {
        let offset = if let Location::Offset(offset) = damage.at { offset } else { 0 };
        self.damages.push(self.info.damage_at(offset, damage.what));
    }

    fn next_index(&self) -> u64 {
        self.info.base_index + self.end.entries
    }

    fn read_batches(&mut self) -> Result<(), Damage> {
        while self.end.index_start.is_none() {
            let start = self.end.bytes.max(HEADER_BYTES);
            let batch = match self.frames.scan_batch(start)? {
                BatchScan::Committed(batch) => batch,
                BatchScan::Ended(offset) => return self.judge_end(start, offset),
            };
            if !batch.has_right_checksum {
                if !self.info.is_sealed() && self.frames.read_frame(batch.end)?.is_none() {
                    return self.judge_end(start, batch.end);
                }
                let what =
                    format!("the batch that begins with entry {} has a wrong checksum", self.next_index());
                self.report(damage_at(start, what));
            }
            if start == HEADER_BYTES && self.frames.read_bytes(0, HEADER_BYTES)? != encode_header(self.info) {
                return Err(damage_at(0, "the header is not that of this segment: a server does not start"));
            }
            self.read_entries(start, &batch)?;
        }
        let is_as_listed =
            self.end.index_start == Some(self.info.index_start) && self.next_index() > self.info.max_index;
        if self.info.is_sealed() && !is_as_listed {
            return Err(damage_at(self.end.bytes, "the segment does not end where wal-meta.db says"));
        }
        Ok(())
    }

    fn read_entries(&mut self, mut offset: u64, batch: &Batch) -> Result<(), Damage> {
        while offset < batch.end
            && let Some(frame) = self.frames.read_frame(offset)?
        {
            let index = self.next_index();
            if frame.kind == ENTRY_FRAME && self.info.contains(index) {
                match self.frames.read_entry(offset, frame.value, index > self.after) {
                    Ok(entry) if entry.index == Some(index) => (self.each)(index, entry),
                    Ok(_) => {
                        self.report(damage_at(offset, format!("the entry stored as {index} is another")))
                    }
                    Err(damage) => self.report(damage),
                }
            }
            self.end.entries += u64::from(frame.kind == ENTRY_FRAME);
            offset += frame.total_bytes();
        }
        self.end.bytes = batch.end;
        self.end.index_start = batch.index_start;
        Ok(())
    }

    /// No batch begins at `start`, and the frames there end at `stop`.
    fn judge_end(&mut self, start: u64, stop: u64) -> Result<(), Damage> {
        let next = self.next_index();
        let length = self.frames.source.len();
        if self.info.is_sealed() {
            return Err(damage_at(
                start,
                format!("the segment is sealed, but cannot be read from entry {next} on"),
            ));
        }
        if start < length && stop + FRAME_BYTES > length && length < self.info.allocated_bytes() {
            return Err(damage_at(start, format!("the file ends early: entries from {next} on may be lost")));
        }
        if let Some(later) = self.find_later_batch(start)? {
            let what = format!(
                "entry {next} cannot be read, but entry {later} follows: a server drops all entries from {next} on"
            );
            return Err(damage_at(start, what));
        }
        self.end.is_torn = stop > start;
        Ok(())
    }

    /// A crash tears only the last batch, so a whole one after it shows damage. Returns the index with which that begins.
    fn find_later_batch(&mut self, mut offset: u64) -> Result<Option<u64>, Damage> {
        for _ in 0..MAX_LATER_BATCH_TRIES {
            let Some(start) = self.find_entry_after_commit(offset)? else { break };
            if let BatchScan::Committed(Batch { has_right_checksum: true, .. }) =
                self.frames.scan_batch(start)?
                && let Some(frame) = self.frames.read_frame(start)?
                && let Ok(StoredEntry { index: Some(index), .. }) =
                    self.frames.read_entry(start, frame.value, false)
                && index > self.next_index()
            {
                return Ok(Some(index));
            }
            offset = start;
        }
        Ok(None)
    }

    fn find_entry_after_commit(&mut self, mut offset: u64) -> Result<Option<u64>, Damage> {
        const FRAME: usize = FRAME_BYTES as usize;
        loop {
            let bytes = self.frames.read_bytes(offset, WINDOW_BYTES)?;
            // The last frame is looked at again with the next window.
            let frames = (bytes.len() / FRAME).saturating_sub(1);
            if frames == 0 {
                return Ok(None);
            }
            let next = offset + frames as u64 * FRAME_BYTES;
            if position_of_nonzero(bytes).is_none() {
                offset = self.frames.source.skip_hole(next).next_multiple_of(FRAME_BYTES);
                continue;
            }
            let is_frame = |number: usize, kind| bytes[number * FRAME..][..4] == [kind, 0, 0, 0];
            if let Some(found) =
                (0..frames).find(|at| is_frame(*at, COMMIT_FRAME) && is_frame(at + 1, ENTRY_FRAME))
            {
                return Ok(Some(offset + (found as u64 + 1) * FRAME_BYTES));
            }
            offset = next;
        }
    }
}
