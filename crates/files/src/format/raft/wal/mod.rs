//! `raft/wal`, the log store of hashicorp/raft-wal: segments with the entries, and a small bbolt file with the rest.

mod frames;
mod meta;
mod segment;
#[cfg(test)]
mod tests;
mod writer;

pub use meta::{SegmentList, WAL_META_FILE, is_segment_name};
pub(super) use segment::{read_entry_at, scan_segment};
pub(super) use writer::build_empty_wal;

use super::log_entries::{LogCollector, StoredEntry};
use crate::facts::ConsulWal;
use crate::format::bbolt::{BucketVisitor, Database, TreeItem};
use crate::format::source::{Damage, Damages, Source};
use meta::{STABLE_BUCKET, SegmentInfo};
use segment::{SegmentEnd, read_segment};
use std::io;

/// The directory of a WAL. One segment is open at a time.
pub trait SegmentFiles {
    fn open_segment(&self, name: &str) -> io::Result<Box<dyn Source + '_>>;
}

/// A log in the state in which its `wal-meta.db` was opened.
pub struct Wal<'s> {
    database: Database<'s>,
    list: SegmentList,
    files: &'s dyn SegmentFiles,
}

impl<'s> Wal<'s> {
    pub fn open(meta: &'s dyn Source, files: &'s dyn SegmentFiles) -> Result<Wal<'s>, Damage> {
        let database = Database::open(meta)?;
        Ok(Wal { list: SegmentList::read(&database)?, database, files })
    }

    pub fn segment_list(&self) -> &SegmentList {
        &self.list
    }

    pub(super) fn collect_entries(&self, collector: &mut LogCollector<'_>) {
        let walked = self.database.walk_buckets(&mut StableReader(collector));
        collector.damages.merge(walked.damages);
        let mut wal = ConsulWal::default();
        let mut damages = Damages::default();
        for info in &self.list.segments {
            match self.open_segment(info) {
                Ok(Some(source)) => {
                    wal.segments += 1;
                    collector.log.bytes = collector.log.bytes.saturating_add(source.len());
                    let after = collector.snapshot_index;
                    let mut add = |index, entry: StoredEntry| collector.add_entry(index, &entry);
                    wal.is_torn = read_segment(info, &*source, after, &mut add, &mut damages).is_torn;
                }
                Ok(None) => wal.missing_tail = Some(info.file_name()),
                Err(damage) => damages.push(damage),
            }
        }
        collector.damages.merge(damages);
        collector.log.wal = Some(wal);
    }

    /// Reads the last segment, and the one before it if that is empty.
    pub(super) fn find_last_entry(&self) -> Result<Option<(u64, u64)>, Damage> {
        for info in self.list.segments.iter().rev() {
            if let (Some(last), _) = self.read_end(info)? {
                return Ok(Some(last));
            }
        }
        Ok(None)
    }

    /// Returns the term and index of the last entry, and the end of the segment.
    fn read_end(&self, info: &SegmentInfo) -> Result<(Option<(u64, u64)>, SegmentEnd), Damage> {
        let Some(source) = self.open_segment(info)? else { return Ok((None, SegmentEnd::default())) };
        let mut last = None;
        let mut damages = Damages::default();
        let mut keep = |index, entry: StoredEntry| last = entry.term.zip(Some(index));
        let end = read_segment(info, &*source, u64::MAX, &mut keep, &mut damages);
        damages.first.into_iter().next().map_or(Ok((last, end)), Err)
    }

    /// `None` for a last segment without a file: a server lists it before it creates it.
    fn open_segment(&self, info: &SegmentInfo) -> Result<Option<Box<dyn Source + 's>>, Damage> {
        match self.files.open_segment(&info.file_name()) {
            Ok(source) => Ok(Some(source)),
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(info.damage_at(0, format!("cannot be read: {error}")))
            }
            // A running server may have deleted it since the list was read.
            Err(_) if !info.is_sealed() && self.database.is_current() => Ok(None),
            Err(_) => Err(info.damage_at(0, "the segment is missing: a server does not start")),
        }
    }
}

struct StableReader<'c, 'e>(&'c mut LogCollector<'e>);

impl BucketVisitor for StableReader<'_, '_> {
    fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        if path.first().is_some_and(|bucket| bucket == STABLE_BUCKET) {
            self.0.add_setting(item.key, item.value, u64::from_le_bytes);
        }
    }
}
