//! A database that is older than the newest snapshot of its log, as after a power failure of a disk that loses written data.
//! The server refuses to start ("failed to find database snapshot file"), but the log can still contain every entry that
//! is missing in the database.

use crate::facts::{EtcdFiles, EtcdFilesKind, IndexSpan, PARTS_TOGETHER, SnapshotAhead};
use crate::format::etcd::SystemRecords;
use crate::format::etcd::wal::{LogScan, SnapshotRecord};

/// From this minor version on a server uses the snapshot records in the log, not the `.snap` files.
const FIRST_MINOR_WITH_LOG_MARKS: u32 = 7;

/// Records snapshots that are newer than the database.
pub(super) fn find_newer_snapshots(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    facts: &mut EtcdFiles,
) {
    let (Some(records), Some(scan)) = (records, scan) else { return };
    let Some(applied) = records.meta.consistent_index else { return };
    let commit = scan.commit_index();
    let marks = || scan.snapshots.iter().filter(|mark| mark.index <= commit);
    let newest_mark = marks().map(|mark| mark.index).max().unwrap_or(0);
    let newer = facts.snaps.iter().filter(|snap| snap.index > applied);
    let files: Vec<String> = newer.map(|snap| snap.file.clone()).collect();
    // A running server can have written its record after its database was read.
    let by_marks = uses_log_marks(records) && newest_mark > applied && facts.holder.is_none();
    let received = facts.leftovers.iter().any(|name| name.ends_with(".snap.db"));
    if facts.kind != EtcdFilesKind::DataDirectory || received || (files.is_empty() && !by_marks) {
        return;
    }
    if files.is_empty() {
        let says = format!(
            "the log has a snapshot of entry {newest_mark}, but the database only entry {applied}: the database is older, or from \
             another member"
        );
        let file = facts.path.clone();
        facts.add_damage(&file, PARTS_TOGETHER, says);
    }
    let snapshot = facts.snaps.iter().map(|snap| snap.index).chain([newest_mark]).max().unwrap_or(0);
    let has_file = |mark: &SnapshotRecord| {
        mark.index == 0 || by_marks || facts.snaps.iter().any(|snap| snap.index == mark.index)
    };
    // A server starts from a snapshot that the database contains, and reads every entry after it.
    let first = scan.first_index.unwrap_or(u64::MAX);
    let base = marks()
        .filter(|mark| mark.index <= applied && has_file(mark) && first <= mark.index + 1)
        .map(|mark| mark.index)
        .max();
    let last = scan.last.map_or(0, |last| last.index);
    let missing = match () {
        () if first > applied + 1 => {
            Some(IndexSpan { first: applied + 1, last: (first - 1).min(snapshot.max(last)) })
        }
        () if last < snapshot => Some(IndexSpan { first: last.max(applied) + 1, last: snapshot }),
        () => None,
    };
    facts.snapshot_ahead = Some(SnapshotAhead { applied, snapshot, files, base, missing });
}

pub(super) fn uses_log_marks(records: &SystemRecords) -> bool {
    stored_minor(records).is_some_and(|minor| minor >= FIRST_MINOR_WITH_LOG_MARKS)
}

fn stored_minor(records: &SystemRecords) -> Option<u32> {
    let versions = [&records.cluster_version, &records.meta.storage_version];
    versions.into_iter().flatten().filter_map(|version| version.split('.').nth(1)?.parse().ok()).max()
}
