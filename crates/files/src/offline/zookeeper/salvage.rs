//! The newest state that a sound snapshot and an unbroken run of transactions give. A damaged record is never passed over: later
//! transactions build on it, and servers from 3.9.4 on refuse the gap. `salvage_proof.rs` decides what is proven.

use super::layout::ZookeeperLayout;
use super::replay::{find_first_of_root, first_opened_log};
use super::snapshots::read_snapshot;
use crate::files::FileSource;
use crate::format::zookeeper::{LogReader, LogRecord, TxnDigest, TxnKind, Zxid, can_follow};
use crate::offline::recognise::{Unrecognised, unreadable_path};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Which parts of which files make the result.
#[derive(Debug, Default)]
pub struct ZookeeperRemains {
    /// `None` for the empty tree.
    pub snapshot: Option<(Zxid, PathBuf)>,
    pub records: Vec<(PathBuf, Range<u64>)>,
    pub first: Option<Zxid>,
    pub last: Zxid,
}

/// `None` if no snapshot is usable, and the logs do not begin with the first transaction. None after `until` is taken.
pub fn find_zookeeper_remains(
    dir: &Path,
    log_dir: Option<&Path>,
    until: Zxid,
) -> Result<Option<ZookeeperRemains>, Unrecognised> {
    let layout = ZookeeperLayout::locate(dir, log_dir)?;
    for snapshot in layout.snapshots.iter().map(Some).chain([None]) {
        let mut ended_at = None;
        if let Some((_, path)) = snapshot {
            let read = read_snapshot(path).map_err(|error| unreadable_path(path, error))?;
            if read.summary.damage.is_some() {
                continue;
            }
            ended_at = read.ended_at();
        }
        let run = Run::follow(&layout, snapshot, until)?;
        // A snapshot has parts of the transactions that came while it was written. An older one meets the same end.
        if snapshot.map_or(run.first_of_root == Some(1), |_| ended_at <= Some(run.remains.last)) {
            return Ok(Some(run.remains));
        }
    }
    Ok(None)
}

#[derive(Default)]
struct Run {
    remains: ZookeeperRemains,
    first_of_root: Option<i32>,
    /// The digest of the tree after the last record.
    digest: Option<TxnDigest>,
    /// Whether something was unreadable since the last record.
    is_after_damage: bool,
}

impl Run {
    fn follow(
        layout: &ZookeeperLayout,
        snapshot: Option<&(Zxid, PathBuf)>,
        until: Zxid,
    ) -> Result<Run, Unrecognised> {
        let last = snapshot.map(|(zxid, _)| *zxid).unwrap_or_default();
        let remains = ZookeeperRemains { snapshot: snapshot.cloned(), last, ..ZookeeperRemains::default() };
        let mut run = Run { remains, ..Run::default() };
        for (_, path) in &layout.logs[first_opened_log(&layout.logs, last)..] {
            let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
            let mut reader = LogReader::open_at_records(&source);
            let mut is_empty = true;
            while let Some(next) = reader.next_record() {
                is_empty = false;
                match next {
                    Ok(record) if record.header.zxid <= run.remains.last => run.is_after_damage = false,
                    Ok(record) if record.header.zxid <= until && run.is_next(&record, layout) => {
                        run.add_record(&record, path)
                    }
                    Ok(_) => return Ok(run),
                    Err(_) => run.is_after_damage = true,
                }
            }
            run.is_after_damage |= is_empty;
        }
        Ok(run)
    }

    /// Across an election, the numbers do not show whether a transaction was lost. Damage, the name of a snapshot or a digest can.
    fn is_next(&self, record: &LogRecord, layout: &ZookeeperLayout) -> bool {
        let (last, zxid) = (self.remains.last, record.header.zxid);
        let is_named =
            layout.snapshots.iter().any(|(name, _)| last < *name && *name < zxid && name.counter() > 0);
        let unchanged = record.txn.as_ref().filter(|txn| txn.operation.kind == TxnKind::CreateSession);
        let has_other_digest =
            unchanged.and_then(|txn| txn.digest).zip(self.digest).is_some_and(|(own, before)| own != before);
        can_follow(last, zxid)
            && (zxid.epoch() == last.epoch() || !(self.is_after_damage || is_named || has_other_digest))
    }

    fn add_record(&mut self, record: &LogRecord, path: &Path) {
        let (zxid, remains) = (record.header.zxid, &mut self.remains);
        (remains.first, remains.last) = (remains.first.or(Some(zxid)), zxid);
        match remains.records.last_mut() {
            Some((file, bytes)) if file == path && bytes.end == record.offset => bytes.end = record.end(),
            _ => remains.records.push((path.to_owned(), record.offset..record.end())),
        }
        (self.digest, self.is_after_damage) = (record.txn.as_ref().and_then(|txn| txn.digest), false);
        self.first_of_root =
            self.first_of_root.or_else(|| find_first_of_root(&record.txn.as_ref()?.operation));
    }
}
