//! A directory whose parts are each well-formed can still lack writes, or be one on which no server starts.

use super::database::SURGERY;
use super::layout::{EtcdLayout, as_segments, open_log_files, open_regular_file};
use super::snapshot_ahead::uses_log_marks;
use crate::facts::{DATABASE, EtcdFiles, EtcdFilesKind, PARTS_TOGETHER, Reason};
use crate::format::etcd::salvage::find_disputed_write;
use crate::format::etcd::wal::LogScan;
use crate::format::etcd::{SnapFile, SystemRecords};

/// Replays the end of the log beside the rows. A running server changes both meanwhile.
pub(super) fn compare_writes(parts: &EtcdLayout, facts: &mut EtcdFiles) {
    let is_edited = facts.notes.iter().any(|note| note.kind == SURGERY);
    let is_quiet = facts.holder.is_none() && facts.gaps.is_empty() && facts.damage.is_empty();
    let Some((path, wal)) =
        parts.database.as_ref().zip(parts.wal.as_ref()).filter(|_| is_quiet && !is_edited)
    else {
        return;
    };
    let found = open_regular_file(path).and_then(|database| {
        let log = open_log_files(wal)?;
        find_disputed_write(&database, &as_segments(&log)).map_err(std::io::Error::other)
    });
    match found {
        Ok(None) => {}
        Ok(Some(revision)) => {
            let what = format!(
                "its rows disagree with the log or with earlier commits about revision {revision}: a lost \
                 write has left a page of another time, and a server would serve wrong data"
            );
            facts.add_damage(&path.display().to_string(), PARTS_TOGETHER, what);
        }
        Err(error) => facts.add_unread(DATABASE, Reason::about("it was not compared with the log", error)),
    }
}

/// A server reads its log from its newest snapshot on, and without one from the first entry.
pub(super) fn check_log_start(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    snap: Option<&SnapFile>,
    facts: &mut EtcdFiles,
) {
    let Some((records, scan)) = records.zip(scan) else { return };
    let Some(first) = scan.segments.first().filter(|first| first.first_index > 0) else { return };
    let is_marked = |index: &u64| scan.snapshots.iter().any(|mark| mark.index == *index);
    let from_file =
        snap.into_iter().flat_map(|_| &facts.snaps).map(|file| file.index).filter(is_marked).max();
    let from_mark = scan.newest_snapshot().map(|mark| mark.index).filter(|_| uses_log_marks(records));
    let is_stopped =
        facts.holder.is_none() && facts.gaps.is_empty() && facts.kind == EtcdFilesKind::DataDirectory;
    if is_stopped && from_file.max(from_mark).unwrap_or(0) < first.first_index {
        let what = format!(
            "the log begins with entry {}, and no usable .snap file is that new: a server does not start (\"wal: file not \
             found\")",
            first.first_index
        );
        let file = facts.path.clone();
        facts.add_damage(&file, PARTS_TOGETHER, what);
    }
}
