//! The newest state that a sound snapshot and an unbroken run of transactions give. A damaged record is never passed over: later
//! transactions build on it, and servers from 3.9.4 on refuse the gap.

use super::layout::ZookeeperLayout;
use super::replay::{find_first_of_root, first_opened_log};
use super::snapshots::read_snapshot;
use crate::facts::{KeyDoubt, SalvageLoss};
use crate::files::FileSource;
use crate::format::source::Source;
use crate::format::zookeeper::{LogReader, LogRecord, TxnKind, TxnOperation, Zxid, can_follow};
use crate::offline::recognise::{Unrecognised, unreadable_path};
use std::collections::BTreeSet;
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
    pub loss: SalvageLoss,
}

/// `None` if no snapshot is usable, and the logs do not begin with the first transaction.
pub fn find_zookeeper_remains(
    dir: &Path,
    log_dir: Option<&Path>,
) -> Result<Option<ZookeeperRemains>, Unrecognised> {
    let layout = ZookeeperLayout::locate(dir, log_dir)?;
    let mut best: Option<ZookeeperRemains> = None;
    let mut newest = layout.snapshots.first().map(|(zxid, _)| *zxid).unwrap_or_default();
    for snapshot in layout.snapshots.iter().map(Some).chain([None]) {
        let mut ended_at = None;
        if let Some((_, path)) = snapshot {
            let read = read_snapshot(path).map_err(|error| unreadable_path(path, error))?;
            if read.summary.damage.is_some() {
                continue;
            }
            ended_at = read.ended_at();
            newest = newest.max(ended_at.unwrap_or_default());
        }
        let run = Run::follow(&layout, snapshot)?;
        // A snapshot has parts of the transactions that came while it was written.
        let is_usable = if snapshot.is_some() {
            ended_at <= Some(run.remains.last)
        } else {
            run.first_of_root == Some(1)
        };
        if is_usable {
            // An older snapshot meets the same end.
            best = Some(run.finish(&layout));
            break;
        }
    }
    if let Some(best) = best.as_mut().filter(|best| best.last < newest) {
        best.loss
            .later_writes
            .get_or_insert_with(|| format!("a snapshot that cannot be used had reached {newest}"));
    }
    Ok(best)
}

#[derive(Default)]
struct Run {
    remains: ZookeeperRemains,
    first_of_root: Option<i32>,
    /// What was unreadable since the last record.
    trouble: Option<String>,
    /// The last record after the end of the run.
    later: Option<Zxid>,
    later_paths: BTreeSet<Vec<u8>>,
}

impl Run {
    fn follow(layout: &ZookeeperLayout, snapshot: Option<&(Zxid, PathBuf)>) -> Result<Run, Unrecognised> {
        let last = snapshot.map(|(zxid, _)| *zxid).unwrap_or_default();
        let remains = ZookeeperRemains { snapshot: snapshot.cloned(), last, ..ZookeeperRemains::default() };
        let mut run = Run { remains, ..Run::default() };
        let logs = &layout.logs[first_opened_log(&layout.logs, last)..];
        for (at, (_, path)) in logs.iter().enumerate() {
            let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
            let name = super::file_name(path);
            let mut reader = LogReader::open_at_records(&source);
            let mut has_records = false;
            while let Some(next) = reader.next_record() {
                match next {
                    Ok(record) => run.add_record(&record, path),
                    Err(damage) => {
                        run.trouble = run.trouble.or(Some(format!("{name} is damaged at {}", damage.at)))
                    }
                }
                has_records = true;
            }
            // A server keeps zeros after the last record.
            let is_cut = reader.ending().torn.is_some() && !ends_with_zero(&source)
                || reader.ending().at == source.len();
            if !has_records {
                run.trouble = run.trouble.or(Some(format!("{name} has no record")));
            } else if is_cut && at + 1 == logs.len() {
                run.trouble = run.trouble.or(Some(format!("{name} may be cut short")));
            }
        }
        Ok(run)
    }

    fn add_record(&mut self, record: &LogRecord, path: &Path) {
        let (zxid, remains) = (record.header.zxid, &mut self.remains);
        // Across an election, the numbers do not show whether a transaction was lost.
        let follows = can_follow(remains.last, zxid)
            && (self.trouble.is_none() || zxid.epoch() == remains.last.epoch());
        if self.later.is_none() && (follows || zxid <= remains.last) {
            self.trouble = None;
        }
        if zxid <= remains.last {
            return;
        }
        if self.later.is_some() || !follows {
            self.later = self.later.max(Some(zxid));
            record.txn.iter().for_each(|txn| collect_paths(&txn.operation, &mut self.later_paths));
            return;
        }
        (remains.first, remains.last) = (remains.first.or(Some(zxid)), zxid);
        match remains.records.last_mut() {
            Some((file, bytes)) if file == path && bytes.end == record.offset => bytes.end = record.end(),
            _ => remains.records.push((path.to_owned(), record.offset..record.end())),
        }
        self.first_of_root =
            self.first_of_root.or_else(|| find_first_of_root(&record.txn.as_ref()?.operation));
    }

    fn finish(mut self, layout: &ZookeeperLayout) -> ZookeeperRemains {
        let loss = &mut self.remains.loss;
        loss.later_writes = match (self.trouble, self.later) {
            (trouble, Some(later)) => Some(format!(
                "{}, and the logs went on to {later}",
                trouble.unwrap_or_else(|| "the next transaction is in no log".to_owned())
            )),
            (None, None) if layout.logs.is_empty() => Some(
                "there is no transaction log; if the server has a dataLogDir, name it with --wal-dir"
                    .to_owned(),
            ),
            (trouble, None) => trouble,
        };
        self.later_paths.iter().for_each(|path| loss.add_key(path, None, KeyDoubt::LaterWrite));
        self.remains
    }
}

fn ends_with_zero(source: &FileSource) -> bool {
    let mut end = [1; 64];
    source.read_at(source.len().saturating_sub(64), &mut end).is_ok() && end == [0; 64]
}

fn collect_paths(operation: &TxnOperation, paths: &mut BTreeSet<Vec<u8>>) {
    if !operation.path.is_empty() && operation.kind != TxnKind::Check {
        paths.insert(operation.path.clone());
    }
    operation.parts.iter().for_each(|part| collect_paths(part, paths));
}
