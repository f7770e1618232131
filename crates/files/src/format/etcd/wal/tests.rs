//! The log's readers on logs made by hand.

use super::fixtures::LogWriter;
use super::*;
use crate::format::source::Source;
use proptest::prelude::*;

/// Five puts and a promotion over two segments; 3 to 5 were first written by another leader.
fn sample_log() -> Vec<Vec<u8>> {
    let mut writer = LogWriter::new();
    writer.write_state(1, 7, 0);
    writer.write_entry(1, 1, 0, None);
    for index in 2..=5 {
        writer.write_put(index, 1, &format!("old{index}"));
    }
    writer.write_state(1, 7, 2);
    writer.write_put(3, 2, "new3");
    writer.write_state(2, 7, 2);
    writer.start_segment();
    writer.write_state(2, 7, 2);
    writer.write_put(4, 2, "new4");
    writer.write_promotion(5, 2);
    writer.write_state(2, 7, 4);
    writer.write_put(6, 2, "new6");
    writer.into_files()
}

fn number_segments(files: &[Vec<u8>]) -> Vec<LogSegment<'_>> {
    let firsts = [0, 4];
    let numbered = files.iter().enumerate();
    numbered
        .map(|(at, file)| LogSegment { sequence: at as u64, first_index: firsts[at.min(1)], source: file })
        .collect()
}

#[test]
fn a_log_that_grows_is_read_as_it_was_when_it_was_opened() {
    struct Grown<'a>(&'a [u8], u64);
    impl Source for Grown<'_> {
        fn len(&self) -> u64 {
            self.1
        }
        fn read_at(&self, offset: u64, into: &mut [u8]) -> std::io::Result<usize> {
            self.0.read_at(offset, into)
        }
    }
    let file = sample_log().remove(0);
    let scan = |source: &dyn Source| {
        format!("{:?}", scan_segments(&[LogSegment { sequence: 0, first_index: 0, source }]))
    };
    for length in 0..file.len().min(400) {
        assert_eq!(scan(&Grown(&file, length as u64)), scan(&file[..length].to_vec()), "{length}");
    }
}

#[test]
fn a_sound_log_is_summarized() {
    let files = sample_log();
    let scan = scan_segments(&number_segments(&files));
    assert!(scan.is_sound(), "{:?}", scan.damages);
    assert_eq!(scan.identity, Some(LogIdentity { member: 7, cluster: 99 }));
    assert_eq!((scan.commit_index(), scan.first_index, scan.entries), (4, Some(1), 9));
    assert_eq!(scan.last, Some(EntryId { term: 2, index: 6 }));
    assert!(matches!(scan.ending, WalEnding::Clean { room: 4096, .. }));
}

#[test]
fn entries_are_decoded_and_marked() {
    let files = sample_log();
    let segments = number_segments(&files);
    let scan = scan_segments(&segments);
    let replayed: Vec<ReplayedEntry> = LogReplay::new(&segments, &scan, Some(2), 1).collect();
    let marks: Vec<(u64, EntryStatus, &str)> =
        replayed.iter().map(|e| (e.index, e.mark, e.operation.name())).collect();
    let expected = [
        (1, EntryStatus::Applied, "empty"),
        (2, EntryStatus::Applied, "put"),
        (3, EntryStatus::Overwritten, "put"),
        (4, EntryStatus::Overwritten, "put"),
        (5, EntryStatus::Overwritten, "put"),
        (3, EntryStatus::Committed, "put"),
        (4, EntryStatus::Committed, "put"),
        (5, EntryStatus::Uncertain, "conf-change"),
        (6, EntryStatus::Uncertain, "put"),
    ];
    assert_eq!(marks, expected);
    let promoted = |change: &ConfChange| change.change == ConfChangeKind::Promote && change.member == 8;
    assert!(
        matches!(&replayed[7].operation, EntryOperation::ConfChange { changes } if promoted(&changes[0]))
    );
    assert_eq!(replayed[8].operation.written_keys(), [(&b"new6"[..], &b""[..])]);
}

#[test]
fn v2_requests_are_decoded_bare_and_wrapped() {
    use super::request::{Request, V2Request};
    use prost::Message;
    let (method, path, value) = ("PUT".to_owned(), "/0/members/7/attributes".to_owned(), "{}".to_owned());
    let bare = V2Request { method, path, value }.encode_to_vec();
    let wrapped = Request { v2: Some(bare.clone()), ..Request::default() }.encode_to_vec();
    for data in [bare, wrapped] {
        let operation = EntryOperation::decode(EntryKind::Normal, &data);
        assert!(matches!(&operation, EntryOperation::V2 { method, .. } if method == "PUT"), "{operation:?}");
    }
}

#[test]
fn a_torn_end_is_distinguished_from_damage() {
    let files = sample_log();
    let end = files[1].len() - 4096;
    // the last record's later sectors were never written
    let mut torn = files.clone();
    torn[1][end - 500..end].fill(0);
    let found = scan_segments(&number_segments(&torn));
    assert!(matches!(&found.ending, WalEnding::Torn(tear) if tear.segment == 1), "{:?}", found.ending);
    assert!(found.is_sound());
    assert_eq!(found.last.map(|last| last.index), Some(5));
    // the same in the first file, which is not the last
    let mut middle = files.clone();
    let end = middle[0].len();
    middle[0][end - 900..end - 100].fill(0);
    assert!(!scan_segments(&number_segments(&middle)).is_sound());
    // a flipped bit is never a torn end
    let mut flipped = files;
    let end = flipped[1].len() - 4096;
    flipped[1][end - 300] ^= 1;
    let found = scan_segments(&number_segments(&flipped));
    assert!(matches!(&found.ending, WalEnding::Damaged(damage) if damage.what.contains("checksum")));
}

#[test]
fn zeros_before_further_records_are_damage() {
    let mut files = sample_log();
    files[1][..64].fill(0);
    let found = scan_segments(&number_segments(&files));
    assert!(
        found.damages.first.iter().any(|d| d.what.contains("continues at offset 64")),
        "{:?}",
        found.damages
    );
}

#[test]
fn missing_segments_and_missing_entries_are_damage() {
    let files = sample_log();
    let mut gap = number_segments(&files);
    gap[1].sequence = 2;
    assert!(scan_segments(&gap).damages.first[0].what.contains("gap in the log"));
    let mut writer = LogWriter::new();
    writer.write_state(1, 7, 0);
    writer.write_put(1, 1, "a");
    writer.write_put(3, 1, "c");
    let files = writer.into_files();
    assert!(scan_segments(&number_segments(&files)).damages.first[0].what.contains("entries are missing"));
}

#[test]
fn a_snapshot_record_allows_a_jump() {
    let mut writer = LogWriter::new();
    writer.write_state(1, 7, 0);
    writer.write_put(1, 1, "a");
    writer.write_snapshot(50, 3);
    writer.write_state(3, 7, 50);
    writer.write_put(51, 3, "b");
    let files = writer.into_files();
    let scan = scan_segments(&number_segments(&files));
    assert!(scan.is_sound(), "{:?}", scan.damages);
    assert_eq!(scan.newest_snapshot().map(|mark| mark.index), Some(50));
}

#[test]
fn snapshot_records_may_be_out_of_order() {
    let mut writer = LogWriter::new();
    writer.write_state(2, 7, 0);
    (1..4).for_each(|index| writer.write_put(index, 2, "/a"));
    writer.write_state(2, 7, 3);
    writer.write_snapshot(3, 2);
    writer.write_snapshot(2, 2);
    let files = writer.into_files();
    let scan = scan_segments(&[LogSegment { sequence: 0, first_index: 0, source: &files[0] }]);
    assert!(scan.is_sound(), "{:?}", scan.damages);
    assert_eq!(scan.newest_snapshot().map(|mark| mark.index), Some(3));
}

/// Several files, some written over by later leaders, one with a change of the membership.
fn overwritten_log() -> Vec<Vec<u8>> {
    let mut writer = LogWriter::new();
    writer.write_state(1, 7, 0);
    let mut index = 0;
    for term in 1..8 {
        for _ in 0..4 {
            index += 1;
            match (term, index % 5) {
                (3, 0) => writer.write_promotion(index, term),
                _ => writer.write_put(index, term, "k"),
            }
        }
        writer.write_state(term, 7, index - 3);
        if term % 3 != 0 {
            writer.start_segment();
            writer.write_state(term, 7, index - 3);
        }
        index -= 2;
    }
    writer.into_files()
}

fn segments_with_first_indexes(files: &[Vec<u8>]) -> Vec<LogSegment<'_>> {
    let mut first_index = 0;
    let mut placed = Vec::new();
    for (at, file) in files.iter().enumerate() {
        placed.push(LogSegment { sequence: at as u64, first_index, source: file });
        first_index = scan_segments(&placed).last.map_or(0, |last| last.index + 1);
    }
    placed
}

#[test]
fn skipped_segments_hold_no_requested_entries() {
    let files = overwritten_log();
    let segments = segments_with_first_indexes(&files);
    let scan = scan_segments(&segments);
    assert!(scan.is_sound() && files.len() > 4, "{:?}", scan.damages);
    let whole: Vec<ReplayedEntry> = LogReplay::new(&segments, &scan, Some(5), 0).collect();
    assert_eq!(whole.len() as u64, scan.entries);
    let last = scan.last.expect("an entry").index;
    for from in 0..=last + 1 {
        let asked: Vec<ReplayedEntry> = LogReplay::new(&segments, &scan, Some(5), from).collect();
        let expected: Vec<ReplayedEntry> =
            whole.iter().filter(|entry| entry.index >= from).cloned().collect();
        assert_eq!(asked, expected, "from {from}");
        let told = |entry: &ReplayedEntry| entry.index >= from || entry.kind != EntryKind::Normal;
        let notable: Vec<ReplayedEntry> =
            LogReplay::with_membership_changes(&segments, &scan, Some(5), from).filter(told).collect();
        let expected: Vec<ReplayedEntry> = whole.iter().filter(|entry| told(entry)).cloned().collect();
        assert_eq!(notable, expected, "from {from}");
    }
    let mut runs: Vec<EntryId> = Vec::new();
    for entry in whole.iter().filter(|entry| entry.mark != EntryStatus::Overwritten) {
        if runs.last().is_none_or(|run| run.term != entry.term) {
            runs.push(EntryId { term: entry.term, index: entry.index });
        }
    }
    assert_eq!(scan.terms, runs);
}

#[test]
fn every_flipped_bit_of_a_record_is_detected() {
    let mut files = sample_log();
    let mut missed = Vec::new();
    for (file, length) in [files[0].len(), files[1].len() - 4096].into_iter().enumerate() {
        for (at, bit) in (0..length).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
            files[file][at] ^= 1 << bit;
            let found = scan_segments(&number_segments(&files));
            if found.is_sound() && !matches!(found.ending, WalEnding::Torn(_)) {
                missed.push((file, at, bit));
            }
            files[file][at] ^= 1 << bit;
        }
    }
    assert_eq!(missed, []);
}

proptest! {
    #[test]
    fn never_panics_on_any_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
        let files = [bytes];
        let segments = number_segments(&files);
        let scan = scan_segments(&segments);
        prop_assert!(LogReplay::new(&segments, &scan, Some(1), 0).count() <= 300);
    }
}
