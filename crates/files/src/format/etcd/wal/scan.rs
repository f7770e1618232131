//! A first pass over the log: proven, summed up, and with what later entries overwrite.

use super::operation::is_custom_v2_request;
use super::reader::{LogSegment, RecordPosition, WalEnding, WalReader};
use super::record::{EntryKind, HardState, LogIdentity, RaftEntry, SnapshotRecord, WalRecord};
use super::trail::to_trail_entry;
use crate::facts::LogTrail;
use crate::format::source::{Damage, Damages, Location};
use serde::Serialize;
use std::collections::VecDeque;

/// Most snapshot records and overwrites that are kept; a log that has more is damaged.
const MAX_RECORDS: usize = 100_000;
/// Changes of term that are kept, the last ones.
const MAX_TERM_RUNS: usize = 4096;

/// What a log holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LogScan {
    pub identity: Option<LogIdentity>,
    pub state: Option<HardState>,
    /// Index of the first entry that is there.
    pub first_index: Option<u64>,
    /// Term and index of the last entry that counts, or of the snapshot that the log starts from.
    pub last: Option<EntryId>,
    /// Entries read, overwritten ones included.
    pub entries: u64,
    /// Snapshot records in the order in which they were written. Those above the commit do not count.
    pub snapshots: Vec<SnapshotRecord>,
    pub segments: Vec<SegmentInfo>,
    pub ending: WalEnding,
    /// Everything that is wrong, the ending included when it is damage.
    pub damages: Damages,
    pub v2_requests: V2Requests,
    /// Entries that count, as runs of one term: the index of each run's first entry. The last 4096 runs.
    #[serde(skip)]
    pub terms: VecDeque<EntryId>,
    #[serde(skip)]
    pub trail: LogTrail,
    #[serde(skip)]
    pub(super) overwrites: Overwrites,
    /// What there is in each file that was read.
    #[serde(skip)]
    pub(super) contents: Vec<SegmentContents>,
}

/// Entries with requests of the v2 API. Newer servers panic if they read them again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct V2Requests {
    /// Index of the last one that does more than etcd 3.5 itself does: name a member, or set the version of the cluster. 0
    /// without any.
    pub last_custom: u64,
}

/// What there is in a file of the log: whether it is worth reading again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SegmentContents {
    /// Ordinal of its first record.
    pub(super) first_ordinal: u64,
    /// The highest index of an entry in it, overwritten ones included; 0 without any.
    pub(super) highest: u64,
    /// Whether an entry in it changes the membership.
    pub(super) changes_members: bool,
}

/// Term and index of an entry. Ordered as raft compares logs: by term, then by index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct EntryId {
    pub term: u64,
    pub index: u64,
}

/// A file of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct SegmentInfo {
    pub sequence: u64,
    /// Index of its first entry, by its name.
    pub first_index: u64,
    pub length: u64,
}

impl LogScan {
    /// Index known to be committed: the hard state's, and no snapshot is above it.
    pub fn commit_index(&self) -> u64 {
        self.state.map_or(0, |state| state.commit)
    }

    /// The newest snapshot record that counts: not above the commit.
    pub fn newest_snapshot(&self) -> Option<&SnapshotRecord> {
        let commit = self.commit_index();
        self.snapshots.iter().filter(|mark| mark.index <= commit).max_by_key(|mark| mark.index)
    }

    /// Term of the entry at an index; `None` where there is none, or it is too old to tell.
    pub fn find_term(&self, index: u64) -> Option<u64> {
        let last = self.last.filter(|last| index <= last.index)?;
        let run = self.terms.iter().rev().find(|run| run.index <= index);
        run.map(|run| run.term).or_else(|| (last.index == index).then_some(last.term))
    }

    /// Whether the log is whole, a torn end allowed: a server starts on it.
    pub fn is_sound(&self) -> bool {
        self.damages.is_empty()
    }
}

/// Reads the whole log once. The segments are in the order of their sequence numbers.
pub fn scan_segments(segments: &[LogSegment<'_>]) -> LogScan {
    let mut scanner = LogScanner::new(segments);
    let mut reader = WalReader::new(segments);
    let mut sequence = None;
    loop {
        let next = reader.next_record();
        let Some((position, record)) = next else { break };
        if sequence != Some(position.segment) {
            sequence = Some(position.segment);
            scanner.open_segment(segments, &position);
            // The CRC does not cover the type of a record, and an identity can be read as a snapshot.
            if scanner.scan.identity.is_some() && !matches!(record, WalRecord::Identity(_)) {
                scanner.report_damage(&position, "the segment does not begin with the identity".to_owned());
            }
        }
        scanner.add_record(&position, &record);
    }
    let ending = reader.ending.take().unwrap_or(WalEnding::Clean { at: 0, room: 0 });
    scanner.into_scan(ending)
}

struct LogScanner {
    scan: LogScan,
    written_term: u64,
}

impl LogScanner {
    fn new(segments: &[LogSegment<'_>]) -> LogScanner {
        let files = segments.iter().map(|segment| SegmentInfo {
            sequence: segment.sequence,
            first_index: segment.first_index,
            length: segment.source.len(),
        });
        let scan = LogScan {
            identity: None,
            state: None,
            first_index: None,
            last: None,
            entries: 0,
            snapshots: Vec::new(),
            segments: files.collect(),
            ending: WalEnding::Clean { at: 0, room: 0 },
            damages: Damages::default(),
            v2_requests: V2Requests::default(),
            terms: VecDeque::new(),
            trail: LogTrail::default(),
            overwrites: Overwrites::default(),
            contents: Vec::new(),
        };
        LogScanner { scan, written_term: 0 }
    }

    fn open_segment(&mut self, segments: &[LogSegment<'_>], position: &RecordPosition) {
        let Some(at) = segments.iter().position(|segment| segment.sequence == position.segment) else {
            return;
        };
        let segment = &segments[at];
        // a file without a record has a place too
        let nothing = SegmentContents { first_ordinal: position.ordinal, highest: 0, changes_members: false };
        self.scan.contents.resize(at + 1, nothing);
        let last = self.scan.last.map_or(0, |last| last.index);
        if self.scan.entries > 0 && last.checked_add(1) != Some(segment.first_index) {
            let named = segment.first_index;
            self.report_damage(
                position,
                format!("the segment is named for index {named}, but the previous one ends with {last}"),
            );
        }
    }

    fn add_record(&mut self, position: &RecordPosition, record: &WalRecord<'_>) {
        match record {
            WalRecord::Identity(identity) => match self.scan.identity {
                Some(known) if known != *identity => {
                    self.report_damage(
                        position,
                        "it has another identity than the files before it".to_owned(),
                    );
                }
                _ => self.scan.identity = Some(*identity),
            },
            _ if self.scan.identity.is_none() => {
                self.report_damage(position, "a record before the identity of the log".to_owned());
            }
            WalRecord::Entry(entry) => self.add_entry(position, entry),
            WalRecord::State(state) => self.add_state(position, *state),
            WalRecord::Snapshot(mark) => self.add_snapshot(position, mark),
        }
    }

    fn add_entry(&mut self, position: &RecordPosition, entry: &RaftEntry<'_>) {
        self.scan.entries += 1;
        if let Some(contents) = self.scan.contents.last_mut() {
            contents.highest = contents.highest.max(entry.index);
            contents.changes_members |= entry.kind != EntryKind::Normal;
        }
        if entry.term < self.written_term {
            let what =
                format!("entry {} is of term {} after one of {}", entry.index, entry.term, self.written_term);
            self.report_damage(position, what);
        }
        self.written_term = self.written_term.max(entry.term);
        if is_custom_v2_request(entry) == Some(true) {
            self.scan.v2_requests.last_custom = entry.index;
        }
        let last = self.scan.last.map(|last| last.index);
        if let Some(last) = last.filter(|last| entry.index > last.saturating_add(1)) {
            let from_snapshot =
                self.scan.snapshots.iter().any(|mark| mark.index.checked_add(1) == Some(entry.index));
            if !from_snapshot {
                self.report_damage(
                    position,
                    format!("entry {} follows entry {last}: entries are missing", entry.index),
                );
            }
        }
        if last.is_some_and(|last| entry.index <= last) {
            if entry.index <= self.scan.commit_index() {
                self.report_damage(position, format!("entry {} overwrites a committed one", entry.index));
            }
            if !self.scan.overwrites.add_overwrite(position.ordinal, entry.index) {
                self.report_damage(position, format!("more than {MAX_RECORDS} entries overwrite others"));
            }
        }
        self.add_term(EntryId { term: entry.term, index: entry.index });
        self.scan.trail.add_raft_entry(to_trail_entry(entry));
        let first = self.scan.first_index.get_or_insert(entry.index);
        *first = (*first).min(entry.index);
        self.scan.last = Some(EntryId { term: entry.term, index: entry.index });
    }

    /// An entry drops all that stand at its index or above.
    fn add_term(&mut self, entry: EntryId) {
        let terms = &mut self.scan.terms;
        while terms.back().is_some_and(|run| run.index >= entry.index) {
            terms.pop_back();
        }
        if terms.back().is_none_or(|run| run.term != entry.term) {
            terms.push_back(entry);
        }
        if terms.len() > MAX_TERM_RUNS {
            terms.pop_front();
        }
    }

    fn add_state(&mut self, position: &RecordPosition, state: HardState) {
        let before = self.scan.state.unwrap_or_default();
        if state.term < before.term || state.commit < before.commit {
            self.report_damage(position, "the hard state has a lower term or commit than before".to_owned());
        }
        if state.term == before.term && before.vote != 0 && state.vote != before.vote {
            self.report_damage(position, format!("a second vote in term {}", state.term));
        }
        if state.term < self.written_term {
            let what =
                format!("hard state of term {} after an entry of term {}", state.term, self.written_term);
            self.report_damage(position, what);
        }
        let reached = self.scan.snapshots.iter().map(|mark| mark.index);
        let reached = reached.chain(self.scan.last.map(|last| last.index)).max();
        // a log whose beginning was purged opens with a state, before its first entry
        if self.scan.entries > 0 && reached.is_some_and(|reached| state.commit > reached) {
            self.report_damage(position, format!("commit {} is beyond the last entry", state.commit));
        }
        self.scan.state = Some(state);
    }

    fn add_snapshot(&mut self, position: &RecordPosition, mark: &SnapshotRecord) {
        if self.scan.snapshots.len() >= MAX_RECORDS {
            return self.report_damage(position, format!("more than {MAX_RECORDS} snapshot records"));
        }
        let newer = self.scan.last.is_none_or(|last| last.index < mark.index);
        if newer && mark.index > 0 {
            self.scan.last = Some(EntryId { term: mark.term, index: mark.index });
        }
        // etcd saves snapshots side by side with each other, so a mark may come after that of a newer one
        // (server/etcdserver/server.go, `snapshot`). Here they are in the order of their indexes.
        let at = self.scan.snapshots.partition_point(|earlier| earlier.index <= mark.index);
        self.scan.snapshots.insert(at, mark.clone());
    }

    fn report_damage(&mut self, position: &RecordPosition, what: String) {
        let place = Location::Log { segment: position.segment, offset: position.offset };
        self.scan.damages.push(Damage::new(place, what));
    }

    fn into_scan(mut self, ending: WalEnding) -> LogScan {
        if let WalEnding::Damaged(damage) = &ending {
            self.scan.damages.push(damage.clone());
        }
        // The last entries may be of a later term than the last hard state: etcd writes the entries first (`WAL.Save`), and a
        // crash can come in between.
        if matches!(ending, WalEnding::Clean { .. }) && self.scan.identity.is_none() {
            self.scan.damages.push(Damage::new(Location::File, "the log has no identity"));
        }
        self.scan.ending = ending;
        self.scan.trail.committed = self.scan.commit_index();
        self.scan.overwrites.compute_smallest();
        self.scan
    }
}

/// Which entries later ones overwrite: an entry at index i drops every earlier-written entry at i or above.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Overwrites {
    /// Ordinal of the overwriting entry, and the smallest index that it or a later one overwrites.
    events: Vec<(u64, u64)>,
}

impl Overwrites {
    fn add_overwrite(&mut self, ordinal: u64, index: u64) -> bool {
        if self.events.len() < MAX_RECORDS {
            self.events.push((ordinal, index));
        }
        self.events.len() < MAX_RECORDS
    }

    fn compute_smallest(&mut self) {
        let mut smallest = u64::MAX;
        for (_, index) in self.events.iter_mut().rev() {
            smallest = smallest.min(*index);
            *index = smallest;
        }
    }

    /// Whether an entry is overwritten by a later one.
    pub(super) fn is_overwritten(&self, ordinal: u64, index: u64) -> bool {
        let next = self.events.partition_point(|(at, _)| *at <= ordinal);
        self.events.get(next).is_some_and(|(_, smallest)| *smallest <= index)
    }
}
