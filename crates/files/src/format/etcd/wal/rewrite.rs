//! A log written again, with every entry in it decided: as a new leader with the longest log decides its own tail, but
//! without other voters. A server that starts on it applies all entries, also those that a majority may not
//! have had. It is written for another cluster id: no server of the old cluster speaks with one that has it, so
//! what is started on it stays alone, even if old servers return meanwhile.
//!
//! Entries, snapshot marks and hard states are copied as they stand; only whose log it is and the checksums differ, and
//! a hard state is added. A torn end is left out: what is torn was never acknowledged. So are the marks of snapshots that
//! the database is older than: a server would refuse to start with them.

use super::reader::{LogSegment, WalReader};
use super::record::{RawRecord, WalRecord};
use super::scan::LogScan;
use super::writer::{CHECKSUM_TYPE, IDENTITY_TYPE, encode_numbers, write_frame};

/// Type of a hard state record.
const HARD_STATE_TYPE: u64 = 3;

/// The files of such a log, one after the other: name and content.
pub struct RewrittenLog<'a, 's> {
    segments: &'a [LogSegment<'s>],
    reader: WalReader<'a, 's>,
    at: usize,
    checksum: u32,
    owner: Vec<u8>,
    /// Index of the newest snapshot whose mark is copied.
    newest_mark: u64,
    /// A hard state that is added at the end.
    last_state: Option<Vec<u8>>,
    /// The first record of the next file, which had to be read to see where this one ends.
    held: Option<(u64, Vec<u8>)>,
}

/// Writes a log again for `cluster`, decided up to its last entry. `applied` is the index up to which its database holds
/// everything. `None` when `scan` found damage, or no entry, or not whose log it is: there is nothing that could be decided.
pub fn rewrite_as_committed<'a, 's>(
    segments: &'a [LogSegment<'s>],
    scan: &LogScan,
    cluster: u64,
    applied: u64,
) -> Option<RewrittenLog<'a, 's>> {
    let own = scan.identity.filter(|_| scan.is_sound())?;
    let last = scan.last?;
    let state = scan.state.unwrap_or_default();
    let term = state.term.max(last.term);
    let vote = if term == state.term { state.vote } else { 0 };
    Some(RewrittenLog {
        segments,
        reader: WalReader::new(segments),
        at: 0,
        checksum: 0,
        owner: encode_numbers(&[own.member, cluster]),
        newest_mark: applied,
        last_state: Some(encode_numbers(&[term, vote, last.index.max(state.commit)])),
        held: None,
    })
}

/// Writes a log again for the same member of the same cluster, without the marks of snapshots that are newer than
/// `applied`, and decides nothing. `None` when `scan` found damage, or not whose log it is.
pub fn rewrite_without_newer_snapshots<'a, 's>(
    segments: &'a [LogSegment<'s>],
    scan: &LogScan,
    applied: u64,
) -> Option<RewrittenLog<'a, 's>> {
    let own = scan.identity.filter(|_| scan.is_sound())?;
    Some(RewrittenLog {
        segments,
        reader: WalReader::new(segments),
        at: 0,
        checksum: 0,
        owner: encode_numbers(&[own.member, own.cluster]),
        newest_mark: applied,
        last_state: None,
        held: None,
    })
}

impl RewrittenLog<'_, '_> {
    fn append_record(&mut self, bytes: &mut Vec<u8>, kind: u64, data: &[u8]) {
        self.checksum = crc32c::crc32c_append(self.checksum, data);
        write_frame(bytes, kind, self.checksum, Some(data));
    }

    fn is_newer_snapshot(&self, kind: u64, data: &[u8]) -> bool {
        let record = WalRecord::parse(&RawRecord { kind, crc: 0, data });
        matches!(record, Ok(WalRecord::Snapshot(mark)) if mark.index > self.newest_mark)
    }
}

impl Iterator for RewrittenLog<'_, '_> {
    type Item = (String, Vec<u8>);

    fn next(&mut self) -> Option<(String, Vec<u8>)> {
        let segment = *self.segments.get(self.at)?;
        let mut bytes = Vec::new();
        write_frame(&mut bytes, CHECKSUM_TYPE, self.checksum, None);
        let mut next = self.held.take();
        loop {
            if let Some((kind, data)) =
                next.take().filter(|(kind, data)| !self.is_newer_snapshot(*kind, data))
            {
                let data = if kind == IDENTITY_TYPE { self.owner.clone() } else { data };
                self.append_record(&mut bytes, kind, &data);
            }
            let read =
                self.reader.next_raw_record().map(|(at, raw)| (at.segment, raw.kind, raw.data.to_vec()));
            match read {
                Some((at, kind, data)) if at == segment.sequence => next = Some((kind, data)),
                Some((_, kind, data)) => {
                    self.held = Some((kind, data));
                    break;
                }
                None => break,
            }
        }
        self.at += 1;
        if self.at == self.segments.len()
            && let Some(state) = self.last_state.take()
        {
            self.append_record(&mut bytes, HARD_STATE_TYPE, &state);
        }
        Some((format!("{:016x}-{:016x}.wal", segment.sequence, segment.first_index), bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::super::fixtures::LogWriter;
    use super::super::{parse_segment_name, scan_segments};
    use super::*;

    #[test]
    fn every_entry_is_committed_and_nothing_else_changes() {
        let mut log = LogWriter::new();
        log.write_state(2, 7, 0);
        (1..4).for_each(|index| log.write_put(index, 2, "/a"));
        log.start_segment();
        log.write_state(2, 7, 2);
        (4..6).for_each(|index| log.write_put(index, 2, "/b"));
        let files = log.into_files();
        let segments = [(0, 0), (1, 4)].into_iter().zip(&files);
        let before: Vec<LogSegment<'_>> = segments
            .map(|((sequence, first_index), source)| LogSegment { sequence, first_index, source })
            .collect();
        let seen = scan_segments(&before);
        assert!(seen.is_sound() && seen.commit_index() == 2, "{:?}", seen.damages);
        let written: Vec<(String, Vec<u8>)> =
            rewrite_as_committed(&before, &seen, 77, 5).expect("whole").collect();
        assert_eq!(written.len(), 2);
        let after: Vec<LogSegment<'_>> = written
            .iter()
            .map(|(name, bytes)| {
                let (sequence, first_index) = parse_segment_name(name).expect("a name");
                LogSegment { sequence, first_index, source: bytes }
            })
            .collect();
        let now = scan_segments(&after);
        assert!(now.is_sound(), "{:?}", now.damages);
        assert_eq!((now.commit_index(), now.last, now.entries), (5, seen.last, seen.entries));
        assert_eq!(now.snapshots, seen.snapshots);
        let (was, is) = (seen.identity.expect("an owner"), now.identity.expect("an owner"));
        assert_eq!((is.member, is.cluster), (was.member, 77));
    }

    #[test]
    fn newer_snapshot_records_are_removed_and_nothing_is_committed() {
        let mut log = LogWriter::new();
        log.write_state(2, 7, 0);
        (1..4).for_each(|index| log.write_put(index, 2, "/a"));
        log.write_state(2, 7, 3);
        log.write_snapshot(2, 2);
        log.write_snapshot(3, 2);
        log.write_put(4, 2, "/a");
        let files = log.into_files();
        let before = [LogSegment { sequence: 0, first_index: 0, source: &files[0] }];
        let seen = scan_segments(&before);
        let written: Vec<(String, Vec<u8>)> =
            rewrite_without_newer_snapshots(&before, &seen, 2).expect("whole").collect();
        let now = scan_segments(&[LogSegment { sequence: 0, first_index: 0, source: &written[0].1 }]);
        assert!(now.is_sound(), "{:?}", now.damages);
        let marks: Vec<u64> = now.snapshots.iter().map(|mark| mark.index).collect();
        assert_eq!(marks, [0, 2]);
        assert_eq!((now.identity, now.state, now.last), (seen.identity, seen.state, seen.last));
    }

    #[test]
    fn a_damaged_log_is_not_rewritten() {
        let mut log = LogWriter::new();
        log.write_state(2, 7, 0);
        (1..4).for_each(|index| log.write_put(index, 2, "/a"));
        let mut files = log.into_files();
        let middle = files[0].len() / 4;
        files[0][middle] ^= 1;
        let segments = [LogSegment { sequence: 0, first_index: 0, source: &files[0] }];
        assert!(rewrite_as_committed(&segments, &scan_segments(&segments), 77, 3).is_none());
    }
}
