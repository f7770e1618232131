//! The checker for a salvage of ZooKeeper. It reads the log that was written, and searches the damaged files for anything later.

use super::layout::ZookeeperLayout;
use super::replay::{find_first_of_root, first_opened_log};
use super::snapshots::read_snapshot;
use crate::facts::{KeyDoubt, ProofRule, SalvageVerdict, UnconfirmedEntries};
use crate::files::FileSource;
use crate::format::source::Source;
use crate::format::zookeeper::{
    LONGEST_UNCOMMITTED_MS, LogReader, LogRecord, TxnKind, TxnOperation, Zxid, can_follow,
};
use crate::offline::recognise::{Unrecognised, unreadable_path};
use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

/// The state after the transactions so far.
#[derive(Default)]
struct Chain {
    last: Zxid,
    /// The digest of the whole tree, as the server has recorded it.
    digest: Option<u64>,
    /// The snapshot has parts of the transactions up to this one, so all of them are needed, and all were committed.
    applied: Zxid,
    confirmed: Zxid,
    is_alone: bool,
    first_of_root: Option<i32>,
    /// Whether it has begun at zxid 0 and jumped to a later epoch, or has no snapshot.
    needs_first_node: bool,
    /// The last transaction before an election and the first one after it, where one file has both side by side.
    elections: BTreeSet<(Zxid, Zxid)>,
    /// The transactions of the last seconds, each with the zxid before it.
    recent: VecDeque<(Zxid, LogRecord)>,
    verdict: SalvageVerdict,
}

/// `snapshot` is the damaged directory's file that the result builds on, and `written` is the log of the result. `confirmed` is what a
/// check of a longer log has found to have had a majority.
pub fn check_zookeeper_salvage(
    dir: &Path,
    log_dir: Option<&Path>,
    snapshot: Option<&(Zxid, PathBuf)>,
    written: Option<&Path>,
    confirmed: Zxid,
) -> Result<SalvageVerdict, Unrecognised> {
    let layout = ZookeeperLayout::locate(dir, log_dir)?;
    let mut chain = Chain { needs_first_node: snapshot.is_none(), ..Chain::default() };
    if let Some((zxid, path)) = snapshot {
        let read = read_snapshot(path).map_err(|error| unreadable_path(path, error))?;
        if read.summary.damage.is_none() {
            chain.verdict.prove(ProofRule::Checksum);
        }
        let digest =
            read.summary.trailer.and_then(|trailer| trailer.digest).filter(|digest| digest.zxid <= *zxid);
        let voters = read
            .summary
            .tree
            .config
            .iter()
            .filter(|line| line.starts_with("server.") && !line.contains(":observer"));
        (chain.last, chain.digest, chain.is_alone) =
            (*zxid, digest.and_then(|digest| digest.value), voters.count() == 1);
        chain.applied = read.ended_at().unwrap_or_default().max(*zxid);
    }
    (chain.confirmed, chain.elections) = (confirmed, list_elections(&layout, chain.last)?);
    if let Some(path) = written {
        let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
        let mut reader = LogReader::open_at_records(&source);
        while let Some(Ok(record)) = reader.next_record() {
            chain.add_record(record);
        }
    }
    chain.finish(&layout)
}

impl Chain {
    fn add_record(&mut self, record: LogRecord) {
        let (before, zxid) = (self.last, record.header.zxid);
        let digest = record.txn.as_ref().and_then(|txn| txn.digest).map(|digest| digest.value);
        let is_election = zxid.epoch() != before.epoch();
        // Across an election, the numbers do not show whether a transaction was lost. A file that goes on does, or a digest that
        // has not changed.
        if is_election && before.0 == 0 {
            self.needs_first_node |= zxid.epoch() > 1;
        } else if is_election && digest.is_some() && digest == self.digest {
            self.verdict.prove(ProofRule::Digest);
        } else if is_election && !self.elections.contains(&(before, zxid)) || !can_follow(before, zxid) {
            self.verdict.loss.other.push(format!(
                "Transactions between {before} and {zxid} may be missing: neither their numbers nor a digest prove that there were none."
            ));
        }
        if let Some(txn) = &record.txn {
            self.first_of_root = self.first_of_root.or_else(|| find_first_of_root(&txn.operation));
            self.is_alone &= txn.operation.kind != TxnKind::Reconfig;
        }
        // No file records how far the log is committed. But a leader without a majority steps down, and the next one begins its
        // epoch only when a majority has its history.
        let is_confirmed = |(_, earlier): &mut (Zxid, LogRecord)| {
            is_election
                || record.header.time_ms.saturating_sub(earlier.header.time_ms) >= LONGEST_UNCOMMITTED_MS
        };
        while self.recent.pop_front_if(is_confirmed).is_some() {}
        self.recent.extend(
            (zxid > self.applied.max(self.confirmed) && zxid.epoch() > 0).then_some((before, record)),
        );
        self.verdict.prove(ProofRule::Log);
        (self.last, self.digest) = (zxid, digest);
    }

    fn finish(mut self, layout: &ZookeeperLayout) -> Result<SalvageVerdict, Unrecognised> {
        match (self.needs_first_node, self.first_of_root) {
            (false, _) => {}
            (true, Some(1)) => self.verdict.prove(ProofRule::EmptyStore),
            (true, _) => self
                .verdict
                .loss
                .other
                .push("Nothing proves that the logs begin with the first node.".to_owned()),
        }
        let (mut unconfirmed, mut later) = (BTreeSet::new(), BTreeSet::new());
        self.recent.retain(|_| !self.is_alone);
        let count =
            self.recent.iter().map(|(_, record)| u64::from(collect_paths(record, &mut unconfirmed))).sum();
        let first = self.recent.front().filter(|_| count > 0);
        self.verdict.loss.unconfirmed =
            first.map(|(before, _)| UnconfirmedEntries { count, after: before.0 });
        // A new leader names its snapshot by its epoch, before any transaction of that.
        let named = layout.snapshots.iter().map(|(zxid, _)| *zxid).filter(|zxid| zxid.counter() > 0);
        let reached = named.chain([self.applied]).max().filter(|zxid| *zxid > self.last);
        let why = explain_open_end(layout, self.last, &mut later)?
            .or(reached.map(|zxid| format!("a snapshot had reached {zxid}")));
        if why.is_none() {
            self.verdict.prove(ProofRule::End);
        }
        let loss = &mut self.verdict.loss;
        loss.later_writes = why;
        unconfirmed.difference(&later).for_each(|path| loss.add_key(path, None, KeyDoubt::Unconfirmed));
        later.iter().for_each(|path| loss.add_key(path, None, KeyDoubt::LaterWrite));
        Ok(self.verdict)
    }
}

fn list_elections(layout: &ZookeeperLayout, from: Zxid) -> Result<BTreeSet<(Zxid, Zxid)>, Unrecognised> {
    let mut elections = BTreeSet::new();
    for (_, path) in &layout.logs[first_opened_log(&layout.logs, from)..] {
        let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
        let (mut reader, mut before) = (LogReader::open_at_records(&source), None::<Zxid>);
        while let Some(next) = reader.next_record() {
            let zxid = next.ok().map(|record| record.header.zxid);
            elections.extend(before.zip(zxid).filter(|(before, zxid)| before.epoch() != zxid.epoch()));
            before = zxid;
        }
    }
    Ok(elections)
}

/// The end is proven if no record and no damage follows the last transaction. `paths` gets those of later transactions.
fn explain_open_end(
    layout: &ZookeeperLayout,
    last: Zxid,
    paths: &mut BTreeSet<Vec<u8>>,
) -> Result<Option<String>, Unrecognised> {
    let logs = &layout.logs[first_opened_log(&layout.logs, last)..];
    let (mut trouble, mut later) = (None, None);
    for (at, (_, path)) in logs.iter().enumerate() {
        let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
        let (name, mut reader, mut is_empty) =
            (super::file_name(path), LogReader::open_at_records(&source), true);
        while let Some(next) = reader.next_record() {
            is_empty = false;
            match next {
                Ok(record) if record.header.zxid <= last => trouble = trouble.filter(|_| later.is_some()),
                Ok(record) => {
                    (later, _) = (later.max(Some(record.header.zxid)), collect_paths(&record, paths))
                }
                Err(damage) => trouble = trouble.or(Some(format!("{name} is damaged at {}", damage.at))),
            }
        }
        // A server keeps zeros after the last record.
        let is_cut =
            reader.ending().torn.is_some() && !ends_with_zero(&source) || reader.ending().at == source.len();
        if is_empty {
            trouble = trouble.or(Some(format!("{name} has no record")));
        } else if is_cut && at + 1 == logs.len() {
            trouble = trouble.or(Some(format!("{name} may be cut short")));
        }
    }
    Ok(match (trouble, later) {
        (Some(trouble), Some(later)) => Some(format!("{trouble}, and the logs went on to {later}")),
        (None, Some(later)) => {
            Some(format!("the next transaction is in no log or is left out, and the logs went on to {later}"))
        }
        (None, None) if layout.logs.is_empty() => Some(
            "there is no transaction log; if the server has a dataLogDir, name it with --wal-dir".to_owned(),
        ),
        (trouble, None) => trouble,
    })
}

fn ends_with_zero(source: &FileSource) -> bool {
    let mut end = [1; 64];
    source.read_at(source.len().saturating_sub(64), &mut end).is_ok() && end == [0; 64]
}

/// Returns whether the transaction names any.
fn collect_paths(record: &LogRecord, paths: &mut BTreeSet<Vec<u8>>) -> bool {
    let mut waiting: Vec<&TxnOperation> = record.txn.iter().map(|txn| &txn.operation).collect();
    let mut has_path = record.txn.is_none();
    while let Some(operation) = waiting.pop() {
        if !operation.path.is_empty() && operation.kind != TxnKind::Check {
            paths.insert(operation.path.clone());
            has_path = true;
        }
        waiting.extend(&operation.parts);
    }
    has_path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_file_that_goes_on_across_an_election_proves_that_nothing_was_lost_there() {
        const LOG: &[u8] = include_bytes!("../../../../../tests/data/zookeeper/log.100000001");
        let home = tempfile::tempdir().expect("a directory");
        let (dir, written) = (home.path().join("version-2"), home.path().join("written"));
        std::fs::create_dir(&dir).and_then(|()| std::fs::write(&written, LOG)).expect("it is written");
        let last_before =
            LOG.windows(3).position(|path| path == b"/a4").expect("the last node of the first epoch");
        for (length, is_doubted) in [(LOG.len(), false), (last_before, true)] {
            std::fs::write(dir.join("log.100000001"), &LOG[..length]).expect("it is written");
            let verdict = check_zookeeper_salvage(home.path(), None, None, Some(&written), Zxid::default());
            let other = verdict.expect("the files are read").loss.other;
            assert_eq!(!other.is_empty(), is_doubted, "{other:?}");
        }
    }
}
