//! Generated logs, written as raft-wal writes them. `tests/live/consul_wal.rs` holds the reader against a real server.

use super::super::log_entries::NewEntry;
use super::super::log_store::{LogStore, read_log_entries, read_log_store};
use super::frames::{INDEX_FRAME, WINDOW_BYTES, encode_header};
use super::meta::{LIST_BUCKET, LIST_KEY};
use super::writer::{describe_new_segment, encode_batch, encode_entry_frame, encode_frame};
use super::*;
use crate::facts::ConsulLog;
use crate::format::bbolt::build_database_file;
use crate::format::consul::append_key_write;
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::io::Read;

const SIZE_LIMIT: usize = 1024;

/// The term and the command of an entry.
type Entry = (u64, Vec<u8>);

#[derive(Debug, Clone)]
enum Change {
    /// The lengths of the commands.
    Append(Vec<usize>),
    /// Each keeps at least one entry.
    DeleteOldest(u64),
    DeleteNewest(u64),
}

#[derive(Debug, Clone, Default)]
struct TestWal {
    list: SegmentList,
    /// The content of each file, without its trailing zeros.
    files: BTreeMap<String, Vec<u8>>,
    /// The offsets of the entries in the last file.
    offsets: Vec<u32>,
    term: u64,
    /// The right answer, by index.
    entries: BTreeMap<u64, Entry>,
}

/// `wal-meta.db`, and the segments by name.
struct WalFiles(Vec<u8>, BTreeMap<String, Vec<u8>>);

impl SegmentFiles for WalFiles {
    fn open_segment(&self, name: &str) -> io::Result<Box<dyn Source + '_>> {
        Ok(Box::new(self.1.get(name).ok_or(io::ErrorKind::NotFound)?))
    }
}

impl WalFiles {
    fn open(&self) -> LogStore<'_> {
        LogStore::Wal(Wal::open(&self.0, self).expect("a list"))
    }

    fn read(&self) -> (Vec<Entry>, ConsulLog, Vec<String>) {
        let mut entries = Vec::new();
        let mut keep = |entry: &StoredEntry| entries.push((entry.term.unwrap_or(0), entry.command.clone()));
        let (log, damages) = read_log_entries(&self.open(), 0, &mut keep);
        (entries, log, damages.first.iter().map(ToString::to_string).collect())
    }
}

impl TestWal {
    fn new(first: u64, changes: &[Change]) -> TestWal {
        let mut wal = TestWal { term: 1, ..TestWal::default() };
        wal.start_segment(first);
        for change in changes {
            let ends = wal.entries.keys().next().copied().zip(wal.last_index());
            match (change, ends) {
                (Change::Append(lengths), _) => wal.append(lengths, true),
                (Change::DeleteOldest(count), Some((first, last))) => {
                    wal.delete_before(last.min(first + count))
                }
                (Change::DeleteNewest(count), Some((first, last))) if first < last => {
                    wal.delete_after(last.saturating_sub(*count).max(first));
                }
                _ => {}
            }
        }
        wal
    }

    fn last_index(&self) -> Option<u64> {
        self.entries.keys().next_back().copied()
    }

    fn tail(&mut self) -> &mut SegmentInfo {
        self.list.segments.last_mut().expect("a segment")
    }

    fn tail_bytes(&mut self) -> &mut Vec<u8> {
        let name = self.tail().file_name();
        self.files.entry(name).or_default()
    }

    fn start_segment(&mut self, index: u64) {
        let info =
            SegmentInfo { size_limit: SIZE_LIMIT as u64, ..describe_new_segment(self.list.next_id, index) };
        self.list.segments.push(info);
        self.list.next_id += 1;
        self.offsets.clear();
        self.tail_bytes();
    }

    /// Returns where the index starts, if `seals`.
    fn commit(&mut self, mut frames: Vec<u8>, seals: bool) -> u64 {
        let header = if self.tail_bytes().is_empty() { encode_header(self.tail()) } else { Vec::new() };
        let index_start = self.tail_bytes().len() + header.len() + frames.len() + 8;
        if seals {
            let offsets: Vec<u8> = self.offsets.iter().flat_map(|offset| offset.to_le_bytes()).collect();
            frames.extend(encode_frame(INDEX_FRAME, &offsets));
        }
        self.tail_bytes().extend(encode_batch(header, &frames));
        index_start as u64
    }

    fn rotate(&mut self, index_start: u64, max_index: u64) {
        let seal_time = "2026-01-01T00:00:00Z".to_owned();
        *self.tail() = SegmentInfo { index_start, max_index, seal_time, ..self.tail().clone() };
        self.start_segment(max_index + 1);
    }

    /// Without `rotates`, the server crashes before it notes that the segment is full.
    fn append(&mut self, lengths: &[usize], rotates: bool) {
        let start = self.tail_bytes().len().max(32);
        let mut frames = Vec::new();
        let mut index = 0;
        for length in lengths {
            index = self.tail().base_index + self.offsets.len() as u64;
            let command: Vec<u8> = (0..*length).map(|at| (at as u64 * 7 + index) as u8).collect();
            self.offsets.push((start + frames.len()) as u32);
            frames.extend(encode_entry_frame(&NewEntry { index, term: self.term, command: command.clone() }));
            self.entries.insert(index, (self.term, command));
        }
        let is_full = start + frames.len() > SIZE_LIMIT;
        let index_start = self.commit(frames, is_full);
        if is_full && rotates {
            self.rotate(index_start, index);
        }
    }

    fn delete_before(&mut self, first: u64) {
        self.entries.retain(|index, _| *index >= first);
        self.list.segments.retain(|info| !info.is_sealed() || info.max_index >= first);
        self.list.segments[0].min_index = first;
    }

    /// The files of dropped segments stay, as after a crash.
    fn delete_after(&mut self, last: u64) {
        self.entries.retain(|index, _| *index <= last);
        self.list.segments.retain(|info| info.base_index <= last);
        let index_start =
            if self.tail().is_sealed() { self.tail().index_start } else { self.commit(Vec::new(), true) };
        self.rotate(index_start, last);
        self.term += 1;
    }

    fn write(&self) -> WalFiles {
        let list = serde_json::to_vec(&self.list).expect("JSON");
        let term = self.term.to_le_bytes();
        let stable: [(&[u8], &[u8]); 2] = [(b"CurrentTerm", &term), (b"LastVoteCand", b"10.0.0.1:8300")];
        let meta =
            build_database_file(4096, &[(STABLE_BUCKET, &stable), (LIST_BUCKET, &[(LIST_KEY, &list)])]);
        let mut files = self.files.clone();
        files.values_mut().for_each(|bytes| bytes.resize(bytes.len().max(SIZE_LIMIT), 0));
        WalFiles(meta, files)
    }

    fn expected(&self) -> Vec<Entry> {
        self.entries.values().cloned().collect()
    }
}

fn any_batch() -> impl Strategy<Value = Vec<usize>> {
    prop::collection::vec(0..150usize, 1..4)
}

fn any_wal() -> impl Strategy<Value = TestWal> {
    let change = prop_oneof![
        6 => any_batch().prop_map(Change::Append),
        1 => (1..12u64).prop_map(Change::DeleteOldest),
        1 => (1..12u64).prop_map(Change::DeleteNewest),
    ];
    (prop_oneof![Just(1), 1..1u64 << 50], prop::collection::vec(change, 0..24))
        .prop_map(|(first, changes)| TestWal::new(first, &changes))
}

proptest! {
    #[test]
    fn every_history_is_read_as_it_was_written(wal in any_wal()) {
        let files = wal.write();
        let (entries, log, damages) = files.read();
        prop_assert_eq!((entries, damages), (wal.expected(), vec![]));
        prop_assert_eq!((log.first, log.last), (wal.entries.keys().next().copied(), wal.last_index()));
        prop_assert_eq!((log.current_term, log.holes), (Some(wal.term), vec![]));
        let segments = wal.list.segments.len() as u64;
        prop_assert_eq!(log.wal, Some(ConsulWal { segments, is_torn: false, missing_tail: None }));
        prop_assert_eq!(files.open().find_last_entry(), Ok(log.last_term.zip(log.last)));
    }

    /// Any of its sectors may be missing.
    #[test]
    fn a_torn_batch_is_dropped_and_is_no_damage(wal in any_wal(), batch in any_batch(), lost in 1..u64::MAX) {
        let mut torn = wal.clone();
        let start = torn.tail_bytes().len();
        torn.append(&batch, false);
        let whole = torn.tail_bytes().clone();
        for (number, sector) in torn.tail_bytes()[start..].chunks_mut(64).enumerate() {
            if lost >> number & 1 == 1 {
                sector.fill(0);
            }
        }
        let expected = if *torn.tail_bytes() == whole { torn.expected() } else { wal.expected() };
        // Space that was allocated beforehand follows.
        torn.tail_bytes().extend([0; 8]);
        let (entries, _, damages) = torn.write().read();
        prop_assert_eq!((entries, damages), (expected, vec![]));
    }

    /// Only damage near the end looks like a torn write: a frame that hides one commit also hides the batch after it.
    #[test]
    fn a_changed_bit_is_reported_or_changes_nothing(wal in any_wal(), file: usize, at: usize, bit in 0..8u8) {
        let mut changed = wal.clone();
        let names = wal.list.file_names();
        let name = &names[file % names.len()];
        let length = wal.files[name].len();
        prop_assume!(length > 0);
        changed.append(&[1], true);
        changed.append(&[1], true);
        changed.files.get_mut(name).expect("a file")[at % length] ^= 1u8 << bit;
        let (entries, _, damages) = changed.write().read();
        prop_assert!(!damages.is_empty() || entries == changed.expected());
    }

    #[test]
    fn any_bytes_are_read_to_an_end(wal in any_wal(), changes: Vec<(usize, u8)>, cut: usize) {
        let mut files = wal.write();
        for bytes in files.1.values_mut() {
            let length = bytes.len();
            changes.iter().for_each(|(at, byte)| bytes[at % length] = *byte);
            bytes.truncate(cut % (2 * length));
        }
        let (log, _) = read_log_store(&files.open(), 0);
        prop_assert!(log.entries <= files.1.values().map(|bytes| bytes.len() as u64 / 8).sum());
    }

    #[test]
    fn a_copy_has_one_more_entry(mut wal in any_wal(), batch in prop::option::of(any_batch()), ahead in 0..3u64) {
        if let Some(batch) = batch {
            wal.append(&batch, false);
        }
        let files = wal.write();
        let last = wal.last_index().unwrap_or(0);
        let copy = append_key_write(&files.open(), last + ahead, Some(900), "epoch", "7").expect("a copy");
        let name = |path: &str| path.strip_prefix("wal/").expect("in wal").to_owned();
        let mut copied: BTreeMap<_, _> =
            copy.unchanged.iter().map(|path| (name(path), files.1[&name(path)].clone())).collect();
        for mut file in copy.new {
            file.content.read_to_end(copied.entry(name(&file.path)).or_default()).expect("read");
        }
        let copied = WalFiles(copied.remove(WAL_META_FILE).expect("a list"), copied);
        let (mut entries, log, damages) = copied.read();
        entries.pop();
        // A snapshot that is ahead of the log has all its entries.
        prop_assert_eq!((entries, damages), (if ahead == 0 { wal.expected() } else { vec![] }, vec![]));
        prop_assert_eq!((log.last, log.last_term, log.current_term), (Some(last + ahead + 1), Some(900), Some(900)));
        prop_assert_eq!((log.vote.as_deref(), log.holes), (Some("10.0.0.1:8300"), vec![]));
        let (new, _) = read_log_store(&copied.open(), last + ahead);
        prop_assert_eq!(new.behind_changes, ["set epoch"]);
    }
}

fn three_segments() -> TestWal {
    TestWal::new(1, &[1100, 1100, 100, 100, 100].map(|length| Change::Append(vec![length])))
}

#[test]
fn entries_that_are_larger_than_the_buffer_are_read() {
    let window = WINDOW_BYTES as usize;
    let wal = TestWal::new(1, &[Change::Append(vec![window - 60, 40, window, 2 * window + 1, 3])]);
    let (entries, _, damages) = wal.write().read();
    assert!(entries == wal.expected() && damages.is_empty(), "{damages:?}");
}

#[test]
fn only_the_last_segment_may_be_missing() {
    let wal = three_segments();
    let names = wal.list.file_names();
    let mut files = wal.write();
    files.1.remove(&names[2]);
    let (_, log, damages) = files.read();
    assert_eq!((log.last, damages.len()), (Some(2), 0));
    assert_eq!(log.wal.and_then(|wal| wal.missing_tail).as_ref(), Some(&names[2]));
    files.1.remove(&names[0]);
    assert!(files.read().2[0].contains("the segment is missing"));
}

#[test]
fn damage_is_named() {
    for (segment, change, says) in [
        (0, (|bytes| bytes.truncate(500)) as fn(&mut Vec<u8>), "sealed, but cannot be read from entry 1 on"),
        (1, |bytes| bytes[100] ^= 1, "begins with entry 2 has a wrong checksum"),
        (2, |bytes| bytes.truncate(200), "ends early: entries from 4 on"),
        (2, |bytes| bytes[32..40].fill(0), "entry 3 cannot be read, but entry 4 follows"),
    ] {
        let wal = three_segments();
        let name = &wal.list.file_names()[segment];
        let mut files = wal.write();
        change(files.1.get_mut(name).expect("a file"));
        let damages = files.read().2;
        assert!(damages.len() == 1 && damages[0].contains(name) && damages[0].contains(says), "{damages:?}");
        assert_eq!(files.open().find_last_entry().is_err(), segment == 2, "{says}");
    }
}

#[test]
fn a_list_that_contradicts_itself_is_refused() {
    for (change, says) in [
        ((|list| list[0].codec = 7) as fn(&mut [SegmentInfo]), "unknown codec"),
        (|list| list[2].base_index = u64::MAX, "impossible range"),
        (|list| list.swap(1, 2), "not sealed"),
        (|list| list[0].max_index = 2, "overlaps"),
    ] {
        let mut wal = three_segments();
        change(&mut wal.list.segments);
        let files = wal.write();
        let refused = Wal::open(&files.0, &files).err().expect("refused");
        assert!(refused.what.contains(says), "{refused}");
    }
}
