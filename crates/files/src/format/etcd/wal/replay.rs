//! The log entry by entry, each decoded and marked.

use super::operation::EntryOperation;
use super::reader::{LogSegment, RecordPosition, WalReader};
use super::record::{EntryKind, WalRecord};
use super::scan::{LogScan, SegmentContents};
use serde::Serialize;

/// What is known of an entry's fate on this member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EntryStatus {
    Applied,
    /// Committed: a server that starts on this directory applies it.
    Committed,
    /// In the log only: nothing here says whether a majority had it.
    Uncertain,
    /// A later leader wrote another entry at its index.
    Overwritten,
}

/// An entry of the log.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ReplayedEntry {
    pub index: u64,
    pub term: u64,
    pub kind: EntryKind,
    pub mark: EntryStatus,
    pub operation: EntryOperation,
    pub position: RecordPosition,
    pub bytes: u64,
}

/// Reads entries in the order in which they were written; memory is that of one entry.
pub struct LogReplay<'a, 's> {
    reader: WalReader<'a, 's>,
    scan: &'a LogScan,
    applied: Option<u64>,
    from: u64,
}

impl<'a, 's> LogReplay<'a, 's> {
    /// Replays the segments that `scan` is of. `applied` is the database's consistent index; `None` when it is not known,
    /// and then nothing is marked applied. Entries below index `from` are passed over undecoded.
    pub fn new(
        segments: &'a [LogSegment<'s>],
        scan: &'a LogScan,
        applied: Option<u64>,
        from: u64,
    ) -> LogReplay<'a, 's> {
        let reader = open_reader(segments, scan, |contents| contents.highest >= from);
        LogReplay { reader, scan, applied, from }
    }

    /// The same, and of the files that have only entries below `from` those that tell of changes of the membership: what
    /// they hold is shown whole.
    pub fn with_membership_changes(
        segments: &'a [LogSegment<'s>],
        scan: &'a LogScan,
        applied: Option<u64>,
        from: u64,
    ) -> LogReplay<'a, 's> {
        let wanted = |contents: &SegmentContents| contents.highest >= from || contents.changes_members;
        LogReplay { reader: open_reader(segments, scan, wanted), scan, applied, from: 0 }
    }
}

/// Files that the scan did not come to are not read here either.
fn open_reader<'a, 's>(
    segments: &'a [LogSegment<'s>],
    scan: &LogScan,
    wanted: impl Fn(&SegmentContents) -> bool,
) -> WalReader<'a, 's> {
    WalReader::with_selected_segments(
        segments,
        scan.contents.iter().map(|contents| wanted(contents).then_some(contents.first_ordinal)).collect(),
    )
}

impl Iterator for LogReplay<'_, '_> {
    type Item = ReplayedEntry;

    fn next(&mut self) -> Option<ReplayedEntry> {
        loop {
            let (position, record) = self.reader.next_record()?;
            let WalRecord::Entry(entry) = record else { continue };
            if entry.index < self.from {
                continue;
            }
            let mark = if self.scan.overwrites.is_overwritten(position.ordinal, entry.index) {
                EntryStatus::Overwritten
            } else if self.applied.is_some_and(|applied| entry.index <= applied) {
                EntryStatus::Applied
            } else if entry.index <= self.scan.commit_index() {
                EntryStatus::Committed
            } else {
                EntryStatus::Uncertain
            };
            return Some(ReplayedEntry {
                index: entry.index,
                term: entry.term,
                kind: entry.kind,
                mark,
                operation: EntryOperation::decode(entry.kind, entry.data),
                position,
                bytes: entry.data.len() as u64,
            });
        }
    }
}
