//! What a server does when it starts: the logs that it replays after its snapshot, and reasons why it does not start.

use super::layout::ZookeeperLayout;
use super::logs::{self, ReadLog};
use super::snapshots::LoadedSnapshot;
use super::{FileReader, file_name, format_zxid};
use crate::facts::{StartRefusal, ZookeeperLogFile, ZookeeperLogGap, ZookeeperReplay};
use crate::format::landmarks::LandmarkSampler;
use crate::format::zookeeper::{
    LogRecord, TxnKind, TxnOperation, Zxid, can_follow, sample_transaction, trace_old_transaction,
};
use crate::offline::recognise::{Unrecognised, unreadable_path};
use crate::start::zookeeper::settings as start_settings;
use std::io;
use std::path::{Path, PathBuf};

/// A directory with logs alone may be a `dataLogDir`, or a `dataDir` that lost its snapshots.
const ONLY_COMPLETE_LOGS: &str = "if this is also the dataDir, a server does not start, because there is no snapshot. The logs are \
                                  complete from the first transaction: one start with -Dzookeeper.snapshot.trust.empty=true \
                                  restores all data";
const ONLY_LOGS: &str = "if this is also the dataDir, a server does not start, because there is no snapshot. These logs alone do \
                         not have all data: do not start it with snapshot.trust.empty=true";
/// Gaps that are listed.
const MAX_GAPS: usize = 16;

/// Reads the logs that could be needed, and follows a start through them.
pub(super) fn replay_logs(
    layout: &ZookeeperLayout,
    loaded: Option<&LoadedSnapshot>,
    reading: &mut FileReader,
) -> Result<(), Unrecognised> {
    let logs = if layout.logs_ignored { &[] } else { layout.logs.as_slice() };
    let needed = loaded.map_or(0, |loaded| first_opened_log(logs, loaded.oldest));
    let from = loaded.map_or(0, |loaded| first_opened_log(logs, loaded.zxid));
    let is_data_dir = reading.facts.start.is_some();
    let start = reading.facts.start.take().unwrap_or_default();
    let mut replay = StartReplay::new(start, loaded);
    for (at, (zxid, path)) in logs.iter().enumerate() {
        if at < needed {
            reading.facts.logs.extend(list_unread_log(path));
            continue;
        }
        let is_replayed = at >= from;
        let file = file_name(path);
        let read = logs::read_log(path, at + 1 == logs.len(), &mut |record| {
            if loaded.is_some_and(|loaded| is_dropped(record, loaded)) {
                replay.start.replaced_log = Some(file.clone());
            }
            if is_replayed {
                replay.add_transaction(record, &file);
            }
        });
        let read = match read {
            Ok(read) => read,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(unreadable_path(path, error)),
        };
        if is_replayed {
            replay.finish_log(&read);
        }
        record_log(*zxid, &read, reading);
        reading.facts.logs.push(read.facts);
    }
    if let Some(log) = &replay.start.replaced_log {
        reading.add_note(format!(
            "{log} creates nodes that a later snapshot never had: a leader has replaced this server's tree with its own. \
             Copy this directory now: a purge deletes that log"
        ));
    }
    if is_data_dir {
        replay.finish(layout, reading);
    } else {
        reading.add_note(if replay.has_all_transactions() { ONLY_COMPLETE_LOGS } else { ONLY_LOGS });
    }
    Ok(())
}

/// Position of the first log that a server opens when it has everything up to `zxid`: the newest that begins before the
/// next transaction, also when a later one begins with exactly that transaction (FileTxnIterator.init). It reads this log
/// from the start, so damage anywhere in it stops the server.
pub(super) fn first_opened_log(logs: &[(Zxid, PathBuf)], zxid: Zxid) -> usize {
    let next = Zxid(zxid.0.saturating_add(1));
    logs.iter().rposition(|(first, _)| *first < next).unwrap_or(0)
}

/// Whether the transaction creates a node below the root that a later snapshot has not counted. A deletion does not lower that count.
fn is_dropped(record: &LogRecord, loaded: &LoadedSnapshot) -> bool {
    let nth = record.txn.as_ref().and_then(|txn| find_first_of_root(&txn.operation));
    nth.is_some_and(|nth| loaded.roots.iter().any(|(zxid, made)| *zxid >= record.header.zxid && *made < nth))
}

/// An older file, which is not read.
fn list_unread_log(path: &Path) -> Option<ZookeeperLogFile> {
    let size_bytes = path.metadata().ok()?.len();
    Some(ZookeeperLogFile { file: file_name(path), size_bytes, ..ZookeeperLogFile::default() })
}

fn record_log(named: Zxid, read: &ReadLog, reading: &mut FileReader) {
    let file = &read.facts.file;
    reading.add_file_damages(file, &read.damages);
    if let Some(first) = read.first.filter(|first| *first != named) {
        let what = format!("its first transaction is {first}: servers choose logs by name and skip it");
        reading.add_damage(file.clone(), what);
    }
    logs::add_log_notes(read, reading);
}

/// A start, followed through the logs.
struct StartReplay {
    start: ZookeeperReplay,
    /// The last transaction that the server has.
    last: Zxid,
    /// The last transaction that may be partly in the snapshot.
    ended_at: Option<Zxid>,
    /// The last file that was read.
    file: String,
    /// For the first node that was created directly below the root: how many there have been, including this one.
    first_of_root: Option<i32>,
    /// Whether a server stops at the damage of a log, and so never reaches a gap.
    has_refused_log: bool,
    sampler: LandmarkSampler,
}

impl StartReplay {
    fn new(start: ZookeeperReplay, loaded: Option<&LoadedSnapshot>) -> StartReplay {
        let last = loaded.map_or(Zxid(0), |loaded| loaded.zxid);
        let file = start.snapshot.clone().unwrap_or_default();
        let ended_at = loaded.and_then(|loaded| loaded.ended_at);
        let sampler = loaded.map(|loaded| loaded.sampler.clone()).unwrap_or_default();
        StartReplay { start, last, ended_at, file, first_of_root: None, has_refused_log: false, sampler }
    }

    fn add_transaction(&mut self, record: &LogRecord, file: &str) {
        let zxid = record.header.zxid;
        // The log may begin before the snapshot.
        if self.start.transactions == 0 && zxid <= self.last {
            return trace_old_transaction(&mut self.sampler, record);
        }
        if !can_follow(self.last, zxid) {
            self.add_gap(Some(zxid), file);
        }
        self.start.first_log.get_or_insert_with(|| file.to_owned());
        self.start.transactions += 1;
        self.last = zxid;
        sample_transaction(&mut self.sampler, record);
        if self.first_of_root.is_none() {
            self.first_of_root = record.txn.as_ref().and_then(|txn| find_first_of_root(&txn.operation));
        }
    }

    fn add_gap(&mut self, next: Option<Zxid>, file: &str) {
        if self.start.missing.len() < MAX_GAPS {
            let within_log = next.is_some() && self.start.transactions > 0;
            self.start.missing.push(ZookeeperLogGap {
                after: format_zxid(self.last),
                next: next.map(format_zxid),
                file: file.to_owned(),
                within_log,
            });
        } else {
            self.start.more_missing += 1;
        }
    }

    fn finish_log(&mut self, read: &ReadLog) {
        let file = &read.facts.file;
        self.file.clone_from(file);
        if read.refused {
            self.has_refused_log = true;
            self.start
                .refusals
                .push(StartRefusal::new(file, "it is damaged, and a server reads it when it starts"));
        } else if read.cut && read.last > Some(self.last) {
            self.add_gap(None, file);
        }
        if read.refused_before_3_9_3 {
            self.start
                .version_refusals
                .push(StartRefusal::new(file, "it is empty, so servers before 3.9.3 do not start"));
        }
    }

    fn finish(mut self, layout: &ZookeeperLayout, reading: &mut FileReader) {
        self.start.log_seen = !reading.facts.logs.is_empty();
        if self.start.log_seen && self.start.first_log.is_none() {
            self.start.first_log = Some(self.file.clone());
        }
        let misses_end = self.start.log_seen && self.ended_at.is_some_and(|ended| ended > self.last);
        if misses_end || layout.logs_ignored {
            let file = self.file.clone();
            self.add_gap(None, &file);
        }
        reading.facts.landmarks = std::mem::take(&mut self.sampler).into_landmarks(self.last.0);
        self.check_snapshots(layout, reading);
        self.start.last_zxid = format_zxid(self.last);
        if let Some(files) = &reading.start_files {
            self.start.version_refusals.extend(start_settings::find_version_refusals(files));
        }
        report_copied_logs(layout, reading);
        for StartRefusal { at, what } in self.find_refusals(layout, reading) {
            self.refuse(&at, &what, reading);
        }
        self.report_gaps(reading);
        if layout.logs_ignored {
            let what = "the logs are not in its directory version-2: a server does not read them";
            reading.add_damage("dataLogDir".to_owned(), what.to_owned());
        } else if !self.start.log_seen && self.start.snapshot.is_some() && !reading.was_saved_without_log {
            reading.add_note(match layout.has_log_dir {
                true => "the dataLogDir contains no transaction log: a server starts without the transactions after the snapshot",
                false => "there is no transaction log; if the server has a dataLogDir, name it with --wal-dir DIR",
            });
        }
        if layout.data_ignored {
            self.start = describe_ignored_files(self.start.log_seen, reading);
        }
        reading.facts.start = Some(self.start);
    }

    fn find_refusals(&self, layout: &ZookeeperLayout, reading: &mut FileReader) -> Vec<StartRefusal> {
        let mut refusals = layout.refusals.clone();
        let Some(files) = &reading.start_files else {
            refusals.extend(layout.epochs.check(self.last.epoch()));
            if layout.myid.is_none() && layout.epochs.to_facts().is_some() {
                reading.add_note("there is no file myid: a member of an ensemble does not start without it");
            }
            return refusals;
        };
        // A wrong myid is found by both.
        let found = start_settings::find_start_refusals(files).into_iter();
        refusals.extend(found.filter(|refusal| !layout.refusals.contains(refusal)));
        if start_settings::is_ensemble(files) {
            refusals.extend(layout.epochs.check(self.last.epoch()));
        }
        refusals
    }

    /// Whether the logs that were followed have everything from the first transaction on. The number of the first log does
    /// not show it: an ensemble may have had several elections before its first transaction, or have been one standalone
    /// server. The first node below the root does.
    fn has_all_transactions(&self) -> bool {
        self.first_of_root == Some(1)
            && self.start.missing.is_empty()
            && self.start.refusals.is_empty()
            && self.start.version_refusals.is_empty()
    }

    fn refuse(&mut self, at: &str, what: &str, reading: &mut FileReader) {
        self.start.refusals.push(StartRefusal::new(at, what));
        reading.add_damage(at.to_owned(), format!("{what}: a server does not start"));
    }

    /// Decides what a server does when it can load no snapshot (FileTxnSnapLog.restore).
    fn check_snapshots(&mut self, layout: &ZookeeperLayout, reading: &mut FileReader) {
        if self.start.snapshot.is_some() {
            return;
        }
        // Without a snapshot nothing is replayed. What was followed shows whether the logs alone have all data.
        let complete = self.has_all_transactions();
        let has_valid_snapshot = !layout.snapshots.is_empty() && self.start.empty_because.is_none();
        let trusts_logs = reading.start_files.as_ref().is_some_and(start_settings::trusts_logs_alone);
        if trusts_logs && self.start.log_seen && !has_valid_snapshot {
            self.start.empty_because = None;
            if !complete {
                let what = "there is no snapshot: with snapshot.trust.empty=true, a server starts with the logs alone, \
                            which do not have all data";
                reading.add_damage("snapshots".to_owned(), what.to_owned());
            }
            return;
        }
        self.start.missing.clear();
        self.start.more_missing = 0;
        self.start.transactions = 0;
        self.last = Zxid(0);
        if has_valid_snapshot {
            self.refuse("snapshots", "no snapshot can be loaded", reading);
        } else if self.start.log_seen {
            let what = match complete {
                true => {
                    "there is no valid snapshot, but there are logs (they are complete: one start with \
                     -Dzookeeper.snapshot.trust.empty=true restores all data)"
                }
                false => "there is no valid snapshot, but there are logs",
            };
            self.refuse("snapshots", what, reading);
        } else if let Some(why) = &self.start.empty_because {
            reading.add_damage("snapshots".to_owned(), format!("{why}: a server starts with an empty tree"));
            self.start.starts_empty = true;
        }
        if !self.start.starts_empty {
            self.start.empty_because = None;
        }
    }

    fn report_gaps(&self, reading: &mut FileReader) {
        for missing in &self.start.missing {
            let what = match &missing.next {
                Some(next) => format!("transactions between {} and {next} are missing", missing.after),
                None => format!("transactions after {} are missing", missing.after),
            };
            let server = match missing.within_log {
                _ if self.has_refused_log => "they may be in the damaged part of a log",
                true => "a server before 3.9.4 starts without them, a later one does not start",
                false => "a server starts without them",
            };
            reading.add_damage(missing.file.clone(), format!("{what}: {server}"));
        }
        reading.more += self.start.more_missing;
    }
}

/// If two logs have the same number, a server reads either or both: it ignores what follows the number in the name.
fn report_copied_logs(layout: &ZookeeperLayout, reading: &mut FileReader) {
    for pair in layout.logs.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
        let log = file_name(&pair[0].1);
        let copy = file_name(&pair[1].1);
        let what = format!("servers read it as they read {log}: move one of them to another directory");
        reading.add_damage(copy, what);
    }
}

pub(super) fn find_first_of_root(operation: &TxnOperation) -> Option<i32> {
    // A multi that failed is logged with the parts before the error, and none is applied.
    if operation.parts.iter().any(|part| part.kind == TxnKind::Error) {
        return None;
    }
    let is_below_root = operation.path.len() > 1 && !operation.path[1..].contains(&b'/');
    let own = operation.nth_child.filter(|_| is_below_root);
    own.or_else(|| operation.parts.iter().find_map(find_first_of_root))
}

/// The start of a server whose data directory has the files, but not in `version-2`.
fn describe_ignored_files(log_seen: bool, reading: &mut FileReader) -> ZookeeperReplay {
    let why = "the files are not in the directory version-2 of the data directory";
    reading.add_damage(
        "version-2".to_owned(),
        format!("{why}: a server ignores them and starts with an empty tree"),
    );
    ZookeeperReplay {
        last_zxid: format_zxid(Zxid(0)),
        starts_empty: true,
        empty_because: Some(why.to_owned()),
        log_seen,
        ..ZookeeperReplay::default()
    }
}

#[cfg(test)]
mod tests;
