//! The bytes of a segment (raft-wal segment/format.go, codec.go). After the header come batches: entries, and a commit with the
//! CRC-32C of all bytes since the commit before. The last batch of a sealed segment also has the offsets of all entries.

use super::super::log_entries::{MAX_COMMAND_BYTES, MAX_EXTENSION_BYTES, StoredEntry, is_command_part};
use super::meta::SegmentInfo;
use crate::format::source::{Damage, Location, Source, read_available, read_exact, u32_at};

pub(super) const HEADER_BYTES: u64 = 32;
/// The header of a frame. Frames are aligned to it.
pub(super) const FRAME_BYTES: u64 = 8;
pub(super) const ENTRY_FRAME: u8 = 1;
pub(super) const INDEX_FRAME: u8 = 2;
pub(super) const COMMIT_FRAME: u8 = 3;
pub(super) const WINDOW_BYTES: u64 = 256 << 10;
const MAGIC: u64 = 0x58eb_6b0d;
const MAX_VARINT_BYTES: u64 = 10;

pub(super) fn encode_header(info: &SegmentInfo) -> Vec<u8> {
    [MAGIC, info.base_index, info.id, info.codec].map(u64::to_le_bytes).concat()
}

pub(super) struct Frame {
    pub(super) kind: u8,
    /// The length of the payload; of a commit, the checksum.
    pub(super) value: u32,
}

impl Frame {
    pub(super) fn total_bytes(&self) -> u64 {
        let payload = if self.kind == COMMIT_FRAME { 0 } else { u64::from(self.value) };
        FRAME_BYTES + payload.next_multiple_of(FRAME_BYTES)
    }
}

/// Frames up to and with a commit.
pub(super) struct Batch {
    pub(super) end: u64,
    pub(super) has_right_checksum: bool,
    pub(super) index_start: Option<u64>,
}

pub(super) enum BatchScan {
    Committed(Batch),
    /// No frame begins at this offset.
    Ended(u64),
}

/// Reads a segment through a buffer of a fixed size.
pub(super) struct FrameReader<'s> {
    pub(super) source: &'s dyn Source,
    start: u64,
    window: Vec<u8>,
}

impl<'s> FrameReader<'s> {
    pub(super) fn new(source: &'s dyn Source) -> FrameReader<'s> {
        FrameReader { source, start: 0, window: Vec::new() }
    }

    /// At most [`WINDOW_BYTES`], and fewer at the end of the file.
    pub(super) fn read_bytes(&mut self, offset: u64, length: u64) -> Result<&[u8], Damage> {
        let rest = self.source.len().saturating_sub(offset);
        let length = length.min(WINDOW_BYTES).min(rest);
        if offset < self.start || offset + length > self.start + self.window.len() as u64 {
            self.window.resize(WINDOW_BYTES.min(rest) as usize, 0);
            self.start = offset;
            let read = read_available(self.source, offset, &mut self.window);
            self.window.truncate(*read.as_ref().unwrap_or(&0));
            read?;
        }
        let from = &self.window[(offset - self.start) as usize..];
        Ok(&from[..from.len().min(length as usize)])
    }

    /// `None` for zeros, an unknown type, or the end of the file: a server stops there.
    pub(super) fn read_frame(&mut self, offset: u64) -> Result<Option<Frame>, Damage> {
        let bytes = self.read_bytes(offset, FRAME_BYTES)?;
        let frame = u32_at(bytes, 4).map(|value| Frame { kind: bytes[0], value });
        Ok(frame.filter(|frame| (ENTRY_FRAME..=COMMIT_FRAME).contains(&frame.kind)))
    }

    pub(super) fn scan_batch(&mut self, start: u64) -> Result<BatchScan, Damage> {
        let mut offset = start;
        let mut index_start = None;
        while let Some(frame) = self.read_frame(offset)? {
            if frame.kind == COMMIT_FRAME {
                // The first checksum includes the header of the file.
                let checksum = self.sum_bytes(if start == HEADER_BYTES { 0 } else { start }, offset)?;
                let has_right_checksum = checksum == frame.value;
                let end = offset + FRAME_BYTES;
                return Ok(BatchScan::Committed(Batch { end, has_right_checksum, index_start }));
            }
            if frame.kind == INDEX_FRAME {
                index_start = Some(offset + FRAME_BYTES);
            }
            offset += frame.total_bytes();
        }
        Ok(BatchScan::Ended(offset))
    }

    fn sum_bytes(&mut self, mut from: u64, to: u64) -> Result<u32, Damage> {
        let mut checksum = 0;
        while from < to {
            let bytes = self.read_bytes(from, to - from)?;
            if bytes.is_empty() {
                return Err(Damage::new(Location::Offset(from), "the file ends early"));
            }
            checksum = crc32c::crc32c_append(checksum, bytes);
            from += bytes.len() as u64;
        }
        Ok(checksum)
    }

    /// The entry in the frame at `offset`, whose payload has `length` bytes.
    pub(super) fn read_entry(
        &mut self,
        offset: u64,
        length: u32,
        with_command: bool,
    ) -> Result<StoredEntry, Damage> {
        let mut at = offset + FRAME_BYTES;
        let end = at + u64::from(length);
        let index = self.read_varint(&mut at, end)?;
        let term = self.read_varint(&mut at, end)?;
        let kind = self.read_varint(&mut at, end)?;
        let (data, data_bytes) = self.skip_field(&mut at, end)?;
        let mut command = Vec::new();
        if with_command && data_bytes <= WINDOW_BYTES {
            command.extend(self.read_bytes(data, data_bytes)?);
        } else if with_command {
            command.resize(MAX_COMMAND_BYTES.min(data_bytes as usize), 0);
            read_exact(self.source, data, &mut command)?;
        }
        let (extensions, extension_bytes) = self.skip_field(&mut at, end)?;
        let extensions =
            self.read_bytes(extensions, extension_bytes.min(MAX_EXTENSION_BYTES as u64))?.to_vec();
        let chunk = is_command_part(&extensions);
        Ok(StoredEntry { index: Some(index), term: Some(term), kind, command, chunk, extensions })
    }

    /// Returns offset and length of the bytes.
    fn skip_field(&mut self, at: &mut u64, end: u64) -> Result<(u64, u64), Damage> {
        let length = self.read_varint(at, end)?;
        if length > end - *at {
            return Err(Damage::new(Location::Offset(*at), "a field is longer than its entry"));
        }
        *at += length;
        Ok((*at - length, length))
    }

    fn read_varint(&mut self, at: &mut u64, end: u64) -> Result<u64, Damage> {
        let bytes = self.read_bytes(*at, MAX_VARINT_BYTES.min(end - *at))?;
        let Some(last) = bytes.iter().position(|byte| *byte < 0x80) else {
            return Err(Damage::new(Location::Offset(*at), "a number in an entry has no end"));
        };
        *at += last as u64 + 1;
        Ok(bytes[..=last].iter().rev().fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
    }
}
