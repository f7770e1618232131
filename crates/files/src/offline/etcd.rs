//! The files of one etcd member, read completely: `.snap` files, then the database and the log. A server can go on writing
//! meanwhile, and the log must not be older than the database that it is compared with.

mod completeness;
mod current_secrets;
mod database;
mod discrepancies;
mod entry;
pub(super) mod keys;
mod layout;
mod log;
mod membership;
mod rank;
mod remains;
mod seal;
mod snapshot_ahead;
mod startable;

pub use database::{ComputedDigest, read_applied_index, read_stored_members, verify_open_snapshot};
pub use entry::{EntryDetail, describe_entry, writes_prefix};
pub use log::Playback;
pub use rank::{EntryAtRisk, EntryFate, PossibleLoss, RankError, RankedCopy, Ranking, rank_copies};
pub use remains::EtcdMemberFiles;
pub use seal::seal_database;

use super::lock_holder::find_lock_holder;
use super::recognise::{Unrecognised, recognise_etcd_path};
use crate::facts::{EtcdFiles, EtcdFilesKind, EtcdSnapFile, WRITE_AHEAD_LOG};
use crate::format::etcd::wal::{LogScan, parse_segment_name};
use crate::format::etcd::{SnapFile, SystemRecords, parse_snap_name, read_snap_file};
use crate::value::format_rfc3339;
use database::read_database;
use jiff::Timestamp;
use layout::{EtcdLayout, open_regular_file};
use std::ffi::OsStr;
use std::fs::Metadata;
use std::io;
use std::path::{Path, PathBuf};

/// How often the files of a running server are read until they do not change meanwhile.
const MAX_ATTEMPTS: usize = 5;

/// Reads a data directory, a log, a snapshot or a database. `wal_dir` is the directory of the log if it is not in the data
/// directory, as with etcd's `--wal-dir`. Damaged files are read as far as possible; the facts contain the damage.
///
/// # Errors
/// The path contains nothing of etcd, or cannot be opened.
pub fn read_etcd_files(path: &Path, wal_dir: Option<&Path>) -> Result<EtcdFiles, Unrecognised> {
    let kind = recognise_etcd_path(path)?;
    let size_bytes = path.metadata().ok().filter(Metadata::is_file).map_or(0, |about| about.len());
    let mut facts = EtcdFiles { path: path.display().to_string(), size_bytes, ..EtcdFiles::default() };
    let parts = EtcdLayout::locate(&kind, wal_dir, &mut facts);
    let logs = list_log_files(&parts);
    let files: Vec<&Path> = parts.database.iter().chain(&logs).map(PathBuf::as_path).collect();
    let holder = find_lock_holder(&files);
    facts.holder = holder.clone().ok().flatten();
    facts.written_at = find_last_change(&files);
    let snap = parts.snap.as_deref().and_then(|folder| read_snap_files(folder, &mut facts));
    let (records, scan) = read_database_and_log(&parts, &mut facts);
    // Records that damage hides would look like contradictions between the parts.
    let is_complete = |name: &str| facts.database.as_ref().is_some_and(|database| database.is_complete(name));
    let records = records.filter(|_| is_complete("members") && is_complete("meta"));
    membership::fill_membership(records.as_ref(), scan.as_ref(), snap.as_ref(), &mut facts);
    discrepancies::record_discrepancies(records.as_ref(), scan.as_ref(), snap.as_ref(), &mut facts);
    snapshot_ahead::find_newer_snapshots(records.as_ref(), scan.as_ref(), &mut facts);
    completeness::check_log_start(records.as_ref(), scan.as_ref(), snap.as_ref(), &mut facts);
    completeness::compare_writes(&parts, &mut facts);
    startable::limit_versions(scan.as_ref(), &mut facts);
    if let Some((database, scan)) = facts.database.as_mut().zip(scan) {
        database.landmarks.trail = scan.trail.continuing(database.consistent_index.unwrap_or_default());
    }
    // No server runs on a snapshot.
    if let Err(why) = holder
        && facts.kind != EtcdFilesKind::Snapshot
    {
        facts.add_unread("the locks", why);
    }
    Ok(facts)
}

/// The log is read beside the database, which takes as long. Should the database turn out to be the newer of the two,
/// or not to hold still, the log is read again.
fn read_database_and_log(
    parts: &EtcdLayout,
    facts: &mut EtcdFiles,
) -> (Option<SystemRecords>, Option<LogScan>) {
    let moving = |facts: &EtcdFiles| facts.holder.is_some() || !facts.gaps.is_empty();
    let moved = moving(facts);
    let (records, scanned) = std::thread::scope(|scope| {
        let scan = parts.wal.as_deref().map(|folder| scope.spawn(move || log::scan_log(folder, moved)));
        let records = parts.database.as_deref().and_then(|file| read_database(file, facts));
        (records, scan.and_then(|thread| thread.join().ok()))
    });
    let applied = records.as_ref().and_then(|records| records.meta.consistent_index);
    let Some(folder) = &parts.wal else {
        if facts.kind == EtcdFilesKind::DataDirectory {
            let why = "there is no directory member/wal. If the server has --wal-dir, use `quorate inspect --wal-dir DIR`";
            facts.add_unread(WRITE_AHEAD_LOG, why);
        }
        return (records, None);
    };
    let scanned = match scanned {
        Some(Ok(scanned)) if !scanned.is_behind(applied) && moved == moving(facts) => Ok(scanned),
        _ => log::scan_log(folder, moving(facts)),
    };
    let scan = log::record_log(folder, scanned, applied, facts);
    (records, scan)
}

fn list_log_files(parts: &EtcdLayout) -> Vec<PathBuf> {
    let entries = parts.wal.iter().flat_map(std::fs::read_dir).flatten().flatten();
    // Beside them there may be a directory with a log that a recovery has set aside.
    let is_segment = |name: &OsStr| name.to_str().is_some_and(|name| parse_segment_name(name).is_some());
    entries.filter(|entry| is_segment(&entry.file_name())).map(|entry| entry.path()).collect()
}

fn find_last_change(files: &[&Path]) -> Option<String> {
    let times = files.iter().filter_map(|file| file.metadata().and_then(|about| about.modified()).ok());
    Timestamp::try_from(times.max()?).ok().map(format_rfc3339)
}

/// All `.snap` files; the newest that is whole is returned.
fn read_snap_files(folder: &Path, facts: &mut EtcdFiles) -> Option<SnapFile> {
    facts.leftovers = layout::list_leftovers(folder);
    let mut newest = None;
    for name in layout::list_snap_files(folder) {
        let Some((term, index)) = parse_snap_name(&name) else { continue };
        facts.snaps.push(EtcdSnapFile { file: name.clone(), index, term });
        let path = folder.join(&name);
        let source = match open_regular_file(&path) {
            Ok(source) => source,
            // a server that goes on removes old ones
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => {
                facts.add_unread(name, error);
                continue;
            }
        };
        match read_snap_file(&source) {
            Ok(snap) if newest.is_none() => newest = Some(snap),
            Ok(_) => {}
            Err(damage) => facts.add_damage(&path.display().to_string(), damage.at, damage.what),
        }
    }
    newest
}
