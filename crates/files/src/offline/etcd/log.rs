//! The write-ahead log: summarised, and played back entry by entry.

use super::MAX_ATTEMPTS;
use super::database::read_applied_index;
use super::entry::{self, EntryDetail, describe_entry};
use super::layout::{self, EtcdLayout, LogFile, as_segments};
use crate::facts::{
    EntryMark, EtcdFiles, EtcdLog, EtcdLogTail, IndexSpan, LogPosition, LoggedMembershipChange, TermRun,
    WRITE_AHEAD_LOG,
};
use crate::format::etcd::wal::{
    self, ConfChange, EntryOperation, LogReplay, LogScan, ReplayedEntry, WalEnding,
};
use crate::format::source::{Location, Source};
use crate::offline::recognise::{Unrecognised, recognise_etcd_path};
use std::io;
use std::path::Path;
use std::time::Duration;

/// Listed entries that are not in the database.
const MAX_TAIL_ENTRIES: usize = 1000;
/// The size limit of those listed entries together.
const MAX_TAIL_BYTES: usize = 4 << 20;
/// At most this many membership changes are listed.
const MAX_MEMBERSHIP_CHANGES: usize = 10_000;
/// Between two reads of the log of a running server, which has finished its write by then.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// The files of a log and their content.
pub(super) struct ScannedLog {
    files: Vec<LogFile>,
    scan: LogScan,
}

/// Reads a log. If it is `live`, a server can write to it meanwhile.
pub(super) fn scan_log(folder: &Path, live: bool) -> io::Result<ScannedLog> {
    scan_until_stable(folder, live).map(|(files, scan)| ScannedLog { files, scan })
}

impl ScannedLog {
    /// Whether a database that was read meanwhile has applied entries that are missing here.
    pub(super) fn is_behind(&self, applied: Option<u64>) -> bool {
        self.scan.last.map(|last| last.index) < applied
    }
}

/// Records the content of a log in `facts`. `applied` is the consistent index of the database.
pub(super) fn record_log(
    folder: &Path,
    scanned: io::Result<ScannedLog>,
    applied: Option<u64>,
    facts: &mut EtcdFiles,
) -> Option<LogScan> {
    let ScannedLog { files, scan } = match scanned {
        Ok(scanned) => scanned,
        Err(error) => {
            facts.add_unread(WRITE_AHEAD_LOG, error);
            return None;
        }
    };
    let name = folder.display().to_string();
    facts.leftovers.extend(layout::list_leftovers(folder));
    if files.is_empty() {
        facts.add_damage(&name, "the folder", "there are no log files");
        return None;
    }
    for damage in &scan.damages.first {
        facts.add_damage(&damaged_file(&name, &damage.at, &files), &damage.at, damage.what.clone());
    }
    facts.damage_more += scan.damages.more;
    let mut log = EtcdLog {
        path: name,
        files: files.len(),
        bytes: files.iter().map(|file| file.source.len()).sum(),
        term: scan.state.map_or(0, |state| state.term),
        commit: scan.commit_index(),
        first: scan.first_index,
        last: scan.last.map(|last| LogPosition { term: last.term, index: last.index }),
        entries: scan.entries,
        torn: match &scan.ending {
            WalEnding::Torn(tear) => Some(tear.what.clone()),
            _ => None,
        },
        ..EtcdLog::default()
    };
    (log.tail.committed, log.tail.uncertain) = unapplied_spans(&scan, applied);
    let mut summary = TailSummary::new(first_unapplied(&scan, applied));
    log.terms = scan.terms.iter().map(|run| TermRun { first: run.index, term: run.term }).collect();
    let segments = as_segments(&files);
    LogReplay::with_membership_changes(&segments, &scan, applied, summary.tail_start)
        .for_each(|entry| summary.add_entry(&entry));
    summary.finish(&mut log, facts);
    facts.log = Some(log);
    Some(scan)
}

/// The file that contains the damage.
fn damaged_file(folder: &str, at: &Location, files: &[LogFile]) -> String {
    let Location::Log { segment, .. } = at else { return folder.to_owned() };
    let file = files.iter().find(|file| file.sequence == *segment);
    file.map_or_else(
        || folder.to_owned(),
        |file| format!("{folder}/{:016x}-{:016x}.wal", file.sequence, file.first_index),
    )
}

/// Scans a log. Repeats this for a running server if the log ends in the middle of a write or files were removed.
fn scan_until_stable(folder: &Path, live: bool) -> io::Result<(Vec<LogFile>, LogScan)> {
    let mut attempt = 1;
    loop {
        match layout::open_log_files(folder) {
            Ok(files) => {
                let scan = wal::scan_segments(&as_segments(&files));
                let quiet = scan.is_sound() && !matches!(scan.ending, WalEnding::Torn(_));
                if quiet || !live || attempt >= MAX_ATTEMPTS {
                    return Ok((files, scan));
                }
            }
            Err(error) if live && error.kind() == io::ErrorKind::NotFound && attempt < MAX_ATTEMPTS => {}
            Err(error) => return Err(error),
        }
        attempt += 1;
        std::thread::sleep(RETRY_PAUSE);
    }
}

/// Entries that are committed but not applied, and entries that are not known to be committed.
fn unapplied_spans(scan: &LogScan, applied: Option<u64>) -> (Option<IndexSpan>, Option<IndexSpan>) {
    let Some(last) = scan.last.map(|last| last.index) else { return (None, None) };
    let known = scan.commit_index().min(last);
    let span = |first: u64, last: u64| (first <= last).then_some(IndexSpan { first, last });
    let committed = applied.and_then(|applied| span(applied + 1, known));
    (committed, span(known.max(applied.unwrap_or(0)) + 1, last))
}

/// The first entry to list. Without a database it is unknown which entries are applied: then the uncertain entries.
fn first_unapplied(scan: &LogScan, applied: Option<u64>) -> u64 {
    applied.unwrap_or_else(|| scan.commit_index()).saturating_add(1)
}

/// Listed entries and membership changes.
struct TailSummary {
    tail_start: u64,
    tail: EtcdLogTail,
    tail_bytes: usize,
    history: Vec<LoggedMembershipChange>,
    history_more: u64,
}

impl TailSummary {
    fn new(tail_start: u64) -> TailSummary {
        TailSummary {
            tail_start,
            tail: EtcdLogTail::default(),
            tail_bytes: 0,
            history: Vec::new(),
            history_more: 0,
        }
    }

    fn add_entry(&mut self, entry: &ReplayedEntry) {
        if let EntryOperation::ConfChange { changes } = &entry.operation {
            changes.iter().for_each(|change| self.add_membership_change(entry, change));
        }
        if entry.index < self.tail_start || entry::convert_mark(entry.mark) == EntryMark::Overwritten {
            return;
        }
        let described = describe_entry(entry, EntryDetail::Keys);
        let keys = described
            .keys
            .iter()
            .map(|key| key.key.len() + key.range_end.as_ref().map_or(0, String::len) + 96);
        let bytes = described.says.len() + 96 + keys.sum::<usize>();
        if self.tail.entries.len() >= MAX_TAIL_ENTRIES || self.tail_bytes + bytes > MAX_TAIL_BYTES {
            self.tail.more += 1;
        } else {
            self.tail_bytes += bytes;
            self.tail.entries.push(described);
        }
    }

    fn add_membership_change(&mut self, entry: &ReplayedEntry, change: &ConfChange) {
        if self.history.len() >= MAX_MEMBERSHIP_CHANGES {
            self.history_more += 1;
            return;
        }
        let about = change.about.as_ref();
        self.history.push(LoggedMembershipChange {
            index: entry.index,
            term: entry.term,
            mark: entry::convert_mark(entry.mark),
            change: entry::change_name(change.change).to_owned(),
            member: format!("{:x}", change.member),
            name: about.map(|about| about.name.clone()).filter(|name| !name.is_empty()),
            peer_urls: about.map(|about| about.peer_urls.clone()).unwrap_or_default(),
        });
    }

    fn finish(self, log: &mut EtcdLog, facts: &mut EtcdFiles) {
        log.tail.entries = self.tail.entries;
        log.tail.more = self.tail.more;
        facts.membership.history = self.history;
        facts.membership.history_more = self.history_more;
    }
}

/// An open log, to be played back.
pub struct Playback {
    files: Vec<LogFile>,
    scan: LogScan,
    applied: Option<u64>,
    /// Why it is unknown which entries are applied; `None` if it is known.
    pub applied_unknown: Option<String>,
}

impl Playback {
    /// Opens the log at `path`.
    ///
    /// # Errors
    /// The path has no log, or it cannot be read.
    pub fn open(path: &Path, wal_dir: Option<&Path>) -> Result<Playback, Unrecognised> {
        let kind = recognise_etcd_path(path)?;
        let mut facts = EtcdFiles { path: path.display().to_string(), ..EtcdFiles::default() };
        let parts = EtcdLayout::locate(&kind, wal_dir, &mut facts);
        let Some(folder) = &parts.wal else {
            let what = format!("{} without its write-ahead log", facts.kind.name_with_article());
            let instead = Some("a data directory, or --wal-dir DIR".to_owned());
            return Err(Unrecognised::Other { path: path.to_owned(), what, instead });
        };
        let (applied, applied_unknown) = match parts.database.as_deref().map(read_applied_index) {
            Some(Ok(Some(index))) => (Some(index), None),
            Some(Ok(None)) => (None, Some("the database has no consistent index".to_owned())),
            Some(Err(why)) => (None, Some(format!("the database cannot be read: {why}"))),
            None => (None, Some("there is only a log, no database".to_owned())),
        };
        let unreadable = |error| Unrecognised::Unreadable { path: folder.clone(), error };
        // Always as if a server were running: reading the end of a log again costs little.
        let (files, scan) = scan_until_stable(folder, true).map_err(unreadable)?;
        if files.is_empty() {
            let what = "a log directory without log files".to_owned();
            return Err(Unrecognised::Other { path: folder.clone(), what, instead: None });
        }
        Ok(Playback { files, scan, applied, applied_unknown })
    }

    /// Passes the entries from index `from` on to `each`, in the order in which they were written, until it returns false.
    pub fn for_each_entry(
        &self,
        from: u64,
        each: &mut dyn FnMut(&ReplayedEntry) -> io::Result<bool>,
    ) -> io::Result<()> {
        let segments = as_segments(&self.files);
        for entry in LogReplay::new(&segments, &self.scan, self.applied, from) {
            if !each(&entry)? {
                break;
            }
        }
        Ok(())
    }

    /// Damage or a torn record at the end of the log: a sentence, and whether it is damage.
    pub fn describe_ending(&self) -> Option<(String, bool)> {
        if let Some(damage) = self.scan.damages.first.first() {
            return Some((damage.to_string(), true));
        }
        let last = self.scan.last.map_or(0, |last| last.index);
        if let Some(applied) = self.applied.filter(|applied| *applied > last) {
            let what = format!(
                "it ends with entry {last}, but the database has applied entry {applied}: entries are missing"
            );
            return Some((what, true));
        }
        let WalEnding::Torn(end) = &self.scan.ending else { return None };
        let meaning = match end.cut {
            true => {
                "after a power failure it contains no acknowledged write; if the log was copied, the copy can be incomplete, and \
                 later entries are missing"
            }
            false => "it contains no acknowledged write",
        };
        let place = format!("segment {:016x}, offset {}", end.segment, end.offset);
        Some((format!("the last record of the log is incomplete ({place}: {}); {meaning}", end.what), false))
    }
}
