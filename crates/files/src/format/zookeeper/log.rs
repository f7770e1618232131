//! A transaction log, record by record: each is proven by its own checksum. Where servers stop in silence, this one looks
//! at the data after it.

use super::txn::{TXN_HEADER_BYTES, Txn, TxnHeader, decode_txn, parse_header};
use crate::format::source::{Damage, Location, Source, position_of_nonzero, read_available};
use simd_adler32::Adler32;

/// `ZKLG`.
const MAGIC: [u8; 4] = *b"ZKLG";
/// Length of a file's head.
pub const FILE_HEADER_BYTES: u64 = 16;
/// The head of a new file: the magic number, version 2, and no id of a database.
pub const LOG_HEADER: [u8; FILE_HEADER_BYTES as usize] = *b"ZKLG\0\0\0\x02\0\0\0\0\0\0\0\0";
/// Checksum and length before a record.
pub(super) const RECORD_HEADER_BYTES: usize = 12;
/// The last byte of every record.
pub(super) const END_MARK: u8 = b'B';
/// The longest record that is decoded; of a longer one only the checksum and the header are read.
const MAX_DECODED_BYTES: usize = 4 << 20;
/// How much is read at once.
const CHUNK: usize = 64 << 10;
/// Bytes per file that are read to find records after damage.
const MAX_SEARCHED_BYTES: u64 = 256 << 20;

/// The longest record that a server with default settings takes: `jute.maxbuffer` and as much again (extrasize).
pub const MAX_SERVER_RECORD_BYTES: u64 = 2 * 0xf_ffff;

/// Whether a file is a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogHeader {
    /// The file has a complete header.
    Whole,
    /// The file is empty.
    Empty,
}

/// A complete record of the transaction log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogRecord {
    pub offset: u64,
    /// Length of the transaction in bytes.
    pub length: u64,
    pub header: TxnHeader,
    /// `None` when the transaction is too long to be decoded.
    pub txn: Option<Txn>,
}

impl LogRecord {
    /// The offset after its last byte.
    pub fn end(&self) -> u64 {
        self.offset + RECORD_HEADER_BYTES as u64 + self.length + 1
    }
}

/// The end of a log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogFileEnd {
    /// End of the last complete record.
    pub at: u64,
    /// Offset of an incomplete record at the end; servers ignore it.
    pub torn: Option<u64>,
}

/// Reads records in order. After damage it continues with the next complete record.
pub struct LogReader<'a> {
    source: &'a dyn Source,
    at: u64,
    held: Vec<u8>,
    held_from: u64,
    torn: Option<u64>,
    over: bool,
    /// What of [`SEARCH`] is left.
    search: u64,
    refused: bool,
}

impl<'a> LogReader<'a> {
    /// Looks at the head of a file.
    ///
    /// # Errors
    /// It is no log.
    pub fn open(source: &'a dyn Source) -> Result<(LogReader<'a>, LogHeader), Damage> {
        let mut head = [0; FILE_HEADER_BYTES as usize];
        let read = read_available(source, 0, &mut head)?;
        let mut reader = LogReader::open_at_records(source);
        if read == 0 {
            reader.over = true;
            return Ok((reader, LogHeader::Empty));
        }
        if head[..4] != MAGIC {
            return Err(Damage::new(
                Location::Offset(0),
                "it does not begin with ZKLG: it is not a transaction log",
            ));
        }
        if read < head.len() {
            return Err(Damage::new(Location::Offset(read as u64), "the file ends in its header"));
        }
        if head[4..8] != [0, 0, 0, 2] {
            return Err(Damage::new(Location::Offset(4), "the version of the format is unknown"));
        }
        Ok((reader, LogHeader::Whole))
    }

    /// Whatever the head of the file has: each record has its own checksum.
    pub fn open_at_records(source: &'a dyn Source) -> LogReader<'a> {
        LogReader {
            source,
            at: FILE_HEADER_BYTES,
            held: Vec::new(),
            held_from: 0,
            torn: None,
            over: false,
            search: MAX_SEARCHED_BYTES,
            refused: false,
        }
    }

    /// How it ends; complete once all was read.
    pub fn ending(&self) -> LogFileEnd {
        LogFileEnd { at: self.at, torn: self.torn }
    }

    /// Whether servers do not start because of the damage so far, instead of treating it as the end.
    pub fn is_refused_by_servers(&self) -> bool {
        self.refused
    }

    /// The next record, or damage; `None` at the end.
    pub fn next_record(&mut self) -> Option<Result<LogRecord, Damage>> {
        if self.over {
            return None;
        }
        match self.read_next() {
            Ok(next) => next,
            Err(damage) => self.end_with_damage(damage),
        }
    }

    fn read_next(&mut self) -> Result<Option<Result<LogRecord, Damage>>, Damage> {
        if let RecordResult::Whole(record, end) = self.read_record(self.at)? {
            self.at = end;
            return Ok(Some(Ok(*record)));
        }
        let behind = self.find_following_data()?;
        // A server may have completed the record in the meantime.
        self.held.clear();
        Ok(match self.read_record(self.at)? {
            RecordResult::Whole(record, end) => {
                self.at = end;
                Some(Ok(*record))
            }
            RecordResult::Bad(what, refused) => self.judge_bad_record(what, refused, behind),
        })
    }

    fn end_with_damage(&mut self, damage: Damage) -> Option<Result<LogRecord, Damage>> {
        self.over = true;
        Some(Err(damage))
    }

    /// Decides what an invalid record means from the data after it.
    fn judge_bad_record(
        &mut self,
        what: String,
        refused: bool,
        behind: FollowingData,
    ) -> Option<Result<LogRecord, Damage>> {
        let offset = self.at;
        let before = self.refused;
        self.refused |= refused;
        match behind {
            FollowingData::Record(next) => {
                self.at = next;
                let server = if refused { "does not start on it" } else { "treats it as the end of the log" };
                let what =
                    format!("{what}: a server {server}, although complete records follow from offset {next}");
                Some(Err(Damage::new(Location::Offset(offset), what)))
            }
            FollowingData::Bytes if refused => self.end_with_damage(Damage::new(
                Location::Offset(offset),
                format!("{what}: a server does not start on it"),
            )),
            FollowingData::Bytes => {
                self.torn = Some(offset);
                self.over = true;
                None
            }
            FollowingData::Nothing => {
                self.refused = before;
                self.over = true;
                None
            }
        }
    }

    /// Bytes from `offset` on, fewer at the end of the file.
    fn read_bytes(&mut self, offset: u64, length: usize) -> Result<&[u8], Damage> {
        let from = offset.checked_sub(self.held_from).and_then(|from| usize::try_from(from).ok());
        let there = from.is_some_and(|from| from + length <= self.held.len());
        if !there {
            self.held = vec![0; length.max(CHUNK)];
            let read = read_available(self.source, offset, &mut self.held)?;
            self.held.truncate(read);
            self.held_from = offset;
        }
        let from = usize::try_from(offset - self.held_from).unwrap_or(usize::MAX);
        let all = self.held.get(from..).unwrap_or_default();
        Ok(&all[..all.len().min(length)])
    }

    fn read_record(&mut self, offset: u64) -> Result<RecordResult, Damage> {
        let size = self.source.len();
        let before = self.read_bytes(offset, RECORD_HEADER_BYTES)?;
        let Some((stored, length)) = parse_record_header(before) else {
            return Ok(RecordResult::Bad("the file ends in the header of a record".to_owned(), false));
        };
        if length <= 0 {
            return Ok(RecordResult::Bad(format!("the length of the record is {length}"), length < -1));
        }
        let length = length as u64;
        let end = offset + RECORD_HEADER_BYTES as u64 + length + 1;
        if end > size {
            let what = format!("a record of {length} bytes extends beyond the end of the file");
            return Ok(RecordResult::Bad(what, length > MAX_SERVER_RECORD_BYTES));
        }
        let (computed, last) = self.sum_payload(offset + RECORD_HEADER_BYTES as u64, length)?;
        if last != Some(END_MARK) {
            return Ok(RecordResult::Bad("the record does not end with its mark".to_owned(), false));
        }
        if stored != i64::from(computed) {
            let what = format!("the checksum of the record is {stored:x}, but its bytes give {computed:x}");
            return Ok(RecordResult::Bad(what, true));
        }
        let payload =
            self.read_bytes(offset + RECORD_HEADER_BYTES as u64, (length as usize).min(MAX_DECODED_BYTES))?;
        let whole = payload.len() as u64 == length;
        let Some(header) = parse_header(payload) else {
            return Ok(RecordResult::Bad("the record is too short to be a transaction".to_owned(), true));
        };
        let txn = if whole { decode_txn(payload) } else { None };
        if whole && txn.is_none() {
            let what = format!("the transaction does not match its type {}", header.kind);
            return Ok(RecordResult::Bad(what, true));
        }
        Ok(RecordResult::Whole(Box::new(LogRecord { offset, length, header, txn }), end))
    }

    /// Checksum of a payload, and the byte after it.
    fn sum_payload(&mut self, offset: u64, length: u64) -> Result<(u32, Option<u8>), Damage> {
        let mut sum = Adler32::new();
        if length < MAX_DECODED_BYTES as u64 {
            let bytes = self.read_bytes(offset, length as usize + 1)?;
            sum.write(&bytes[..bytes.len().min(length as usize)]);
            return Ok((sum.finish(), bytes.get(length as usize).copied()));
        }
        let mut at = offset;
        let mut left = length;
        while left > 0 {
            let piece = left.min(CHUNK as u64) as usize;
            let bytes = self.read_bytes(at, piece)?;
            if bytes.is_empty() {
                return Ok((0, None));
            }
            sum.write(bytes);
            let read = bytes.len() as u64;
            (at, left) = (at + read, left - read);
        }
        let last = self.read_bytes(at, 1)?.first().copied();
        Ok((sum.finish(), last))
    }

    /// Finds out what follows an invalid record.
    fn find_following_data(&mut self) -> Result<FollowingData, Damage> {
        let mut window = vec![0; CHUNK];
        let mut at = self.at;
        let mut anything = false;
        loop {
            let read = read_available(self.source, at, &mut window)?;
            if read == 0 {
                return Ok(if anything { FollowingData::Bytes } else { FollowingData::Nothing });
            }
            let piece = &window[..read];
            let has_data = position_of_nonzero(piece).is_some();
            if has_data {
                anything = true;
                for begin in find_record_headers(piece).map(|place| at + place as u64) {
                    if begin > self.at && self.is_whole_record(begin)? {
                        return Ok(FollowingData::Record(begin));
                    }
                }
            }
            // A head may lie across the border of two windows.
            if read < window.len() {
                at += read as u64;
            } else {
                at += (read - RECORD_HEADER_BYTES) as u64;
                if !has_data {
                    at = self.source.skip_hole(at) - RECORD_HEADER_BYTES as u64;
                }
            }
        }
    }

    /// Whether a complete record with a valid checksum begins there.
    fn is_whole_record(&mut self, offset: u64) -> Result<bool, Damage> {
        let mut before = [0; RECORD_HEADER_BYTES];
        let read = read_available(self.source, offset, &mut before)?;
        let Some((stored, length)) = parse_record_header(&before[..read]) else { return Ok(false) };
        let fits = length as i64 >= TXN_HEADER_BYTES as i64
            && offset + (RECORD_HEADER_BYTES as u64) + (length as u64) < self.source.len();
        if !fits || self.search < length as u64 {
            return Ok(false);
        }
        self.search -= length as u64;
        let (computed, last) = self.sum_payload(offset + RECORD_HEADER_BYTES as u64, length as u64)?;
        Ok(last == Some(END_MARK) && i64::from(computed) == stored)
    }
}

enum RecordResult {
    /// A record, and where it ends.
    Whole(Box<LogRecord>, u64),
    /// Not a valid record: the reason, and whether servers do not start because of it.
    Bad(String, bool),
}

enum FollowingData {
    Record(u64),
    Bytes,
    Nothing,
}

fn parse_record_header(bytes: &[u8]) -> Option<(i64, i32)> {
    let sum = i64::from_be_bytes(bytes.get(..8)?.try_into().ok()?);
    Some((sum, i32::from_be_bytes(bytes.get(8..RECORD_HEADER_BYTES)?.try_into().ok()?)))
}

/// Places where the head of a record may stand: the upper half of its checksum is zero, and so is the first byte of its
/// length; the rest is not.
fn find_record_headers(piece: &[u8]) -> impl Iterator<Item = usize> + '_ {
    piece.windows(RECORD_HEADER_BYTES).enumerate().filter_map(|(at, head)| {
        let plausible = head[..4] == [0; 4] && head[4..8] != [0; 4] && head[8] == 0 && head[9..] != [0; 3];
        plausible.then_some(at)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    fn build_file_header() -> Vec<u8> {
        [&MAGIC[..], &[0, 0, 0, 2], &[0; 8]].concat()
    }

    /// A record that sets a value of so many bytes.
    fn build_record(zxid: u64, value: usize) -> Vec<u8> {
        let lengths = [2u32.to_be_bytes(), (value as u32).to_be_bytes()];
        let body = [&lengths[0][..], b"/a", &lengths[1], &vec![b'v'; value], &[0; 4]].concat();
        let payload = [&[0; 12][..], &zxid.to_be_bytes(), &[0; 8], &5i32.to_be_bytes(), &body].concat();
        let mut sum = Adler32::new();
        sum.write(&payload);
        let before =
            [u64::from(sum.finish()).to_be_bytes().to_vec(), (payload.len() as u32).to_be_bytes().to_vec()];
        [before.concat(), payload, vec![END_MARK]].concat()
    }

    type LogReport = (Vec<u64>, Vec<String>, Option<u64>, bool);

    /// Zxids, damages, where it is torn, whether servers refuse it.
    fn read_log(source: &dyn Source) -> LogReport {
        let (mut reader, _) = LogReader::open(source).expect("a log");
        let (mut zxids, mut damages) = (Vec::new(), Vec::new());
        while let Some(next) = reader.next_record() {
            match next {
                Ok(record) => zxids.push(record.header.zxid.0),
                Err(damage) => damages.push(damage.to_string()),
            }
        }
        (zxids, damages, reader.ending().torn, reader.is_refused_by_servers())
    }

    #[test]
    fn following_data_decides_between_torn_and_damaged() {
        let [one, two, three] = [1, 2, 3].map(|zxid| build_record(zxid, 40));
        let whole = [build_file_header(), one.clone(), two.clone(), three.clone(), vec![0; 5000]].concat();
        assert_eq!(read_log(&whole), (vec![1, 2, 3], vec![], None, false));
        let second = 16 + one.len();
        let last = second + two.len();
        assert_eq!(read_log(&whole[..last + 20].to_vec()), (vec![1, 2], vec![], Some(last as u64), false));
        let mut wrong = whole.clone();
        wrong[second + 30] ^= 1;
        let (zxids, damages, torn, refused) = read_log(&wrong);
        assert_eq!((zxids, torn, refused), (vec![1, 3], None, true));
        assert!(
            damages[0].contains(&format!("offset {second}")) && damages[0].contains("does not start"),
            "{damages:?}"
        );
        let mut zeroed = whole.clone();
        zeroed[second..second + 12].fill(0);
        let (zxids, damages, _, refused) = read_log(&zeroed);
        assert_eq!((zxids, refused), (vec![1, 3], false));
        assert!(damages[0].contains("treats it as the end of the log"), "{damages:?}");
        let mut last_wrong = whole.clone();
        last_wrong[last + 40] ^= 1;
        assert!(read_log(&last_wrong).3 && read_log(&last_wrong).2.is_none());
    }

    #[test]
    fn a_record_too_long_to_decode_is_still_verified() {
        let mut file =
            [build_file_header(), build_record(1, MAX_DECODED_BYTES + 5), build_record(2, 1)].concat();
        assert_eq!(read_log(&file), (vec![1, 2], vec![], None, false));
        file[MAX_DECODED_BYTES / 2] ^= 1;
        assert_eq!(read_log(&file).0, [2]);
    }

    /// A file to which a server writes its last record while it is read.
    struct GrowingFile {
        bytes: Vec<u8>,
        late: usize,
        asked: Cell<u32>,
    }

    impl Source for GrowingFile {
        fn len(&self) -> u64 {
            self.bytes.len() as u64
        }

        fn read_at(&self, offset: u64, into: &mut [u8]) -> std::io::Result<usize> {
            self.asked.set(self.asked.get() + 1);
            let mut seen = self.bytes.clone();
            if self.asked.get() <= 3 {
                seen[self.late..].fill(0);
            }
            seen.as_slice().read_at(offset, into)
        }
    }

    #[test]
    fn records_written_during_the_read_are_not_damage() {
        let first = [build_file_header(), build_record(1, 40)].concat();
        for cut in [0, 5, 30] {
            let bytes = [first.clone(), build_record(2, 40), vec![0; 100]].concat();
            let source = GrowingFile { bytes, late: first.len() + cut, asked: Cell::new(0) };
            let (zxids, damages, torn, _) = read_log(&source);
            assert_eq!((zxids, damages, torn), (vec![1, 2], vec![], None), "{cut}");
        }
    }

    #[test]
    fn file_headers_are_checked() {
        let open =
            |bytes: &[u8]| LogReader::open(&bytes.to_vec()).map(|(_, head)| head).map_err(|damage| damage.at);
        assert_eq!(open(b""), Ok(LogHeader::Empty));
        assert_eq!(open(&build_file_header()), Ok(LogHeader::Whole));
        assert_eq!(open(&build_file_header()[..7]), Err(Location::Offset(7)));
        assert_eq!(open(b"ZKSN\0\0\0\x02\0\0\0\0\0\0\0\0"), Err(Location::Offset(0)));
        assert_eq!(open(b"ZKLG\0\0\0\x03\0\0\0\0\0\0\0\0"), Err(Location::Offset(4)));
    }
}
