//! The log store of a server, which may be running.

use super::super::lock_holder;
use super::super::recognise::{
    Unrecognised, is_raft_log_store, list_names, unexpected_content, unreadable_path,
};
use super::super::vault::find_data_dir;
use crate::facts::{
    ConsulDataDir, ConsulFiles, ConsulFilesKind, ConsulLog, ConsulLogStore, Observed, Reason,
};
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::consul::{ConsulEntry, LogStore, is_segment_name, play_back_entries, read_log_store};
use crate::format::source::{Damage, Damages, Location, Source};
use crate::format::vault;
use std::io;
use std::path::Path;

/// How often the log of a running server is read until it does not change meanwhile.
const ATTEMPTS: usize = 5;

/// Reads a log store without its data directory. `database`: its `raft.db` or `wal-meta.db`.
pub(super) fn read_single_log(
    store: ConsulLogStore,
    database: &Path,
    facts: &mut ConsulFiles,
    damages: &mut Damages,
) {
    facts.kind = ConsulFilesKind::LogStore;
    let log = read_log(store, database, 0, facts, damages);
    let holder = name_lock_holder(database, facts);
    facts.data_dir = Some(ConsulDataDir { holder, log, ..ConsulDataDir::default() });
}

/// The first damage in the WAL of a server that may run. `raft`: that folder of its data directory.
pub fn find_wal_damage(raft: &Path) -> Observed<Option<String>> {
    let (store, mut facts, mut damages) = (ConsulLogStore::Wal, ConsulFiles::default(), Damages::default());
    read_log(store, &raft.join(store.database_path()), u64::MAX, &mut facts, &mut damages);
    match facts.unread.into_iter().next() {
        Some(why) => Observed::unknown(why),
        None => Observed::Known(damages.first.first().map(Damage::to_string)),
    }
}

/// What [`play_back_log`] could not read.
#[derive(Debug)]
pub struct PlaybackEnding {
    pub damages: Vec<String>,
    /// A server that writes can make a sound log look damaged.
    pub is_in_use: bool,
}

/// The entries from the index on, of the log at `path` or in the data directory there.
pub fn play_back_log(
    path: &Path,
    from: u64,
    each: &mut dyn FnMut(ConsulEntry),
) -> Result<PlaybackEnding, Unrecognised> {
    let find = |store: ConsulLogStore| {
        let inside = Path::new(store.database_path());
        let name = inside.file_name()?;
        let places = [path.join("raft").join(inside), path.join(inside), path.join(name), path.to_owned()];
        Some((store, places.into_iter().find(|place| place.is_file() && place.file_name() == Some(name))?))
    };
    let renamed = || FileSource::open(path).is_ok_and(|source| is_raft_log_store(&source));
    let found = ConsulLogStore::ALL.into_iter().find_map(find);
    let Some((store, database)) =
        found.or_else(|| renamed().then(|| (ConsulLogStore::BoltDb, path.to_owned())))
    else {
        return Err(unexpected_content(
            path,
            "a snapshot or a database, and has no log for --log",
            Some("the data directory of a server"),
        ));
    };
    let files = open_files(store, &database).map_err(|error| unreadable_path(&database, error))?;
    let damages = match files.open_store() {
        Ok(opened) if find_data_dir(&database).is_some() => {
            vault::play_back_entries(&opened, from.saturating_sub(1), each).first
        }
        Ok(opened) => play_back_entries(&opened, from.saturating_sub(1), each).first,
        Err(damage) => vec![damage],
    };
    let damages = damages.into_iter().map(|damage| place_in_log(store, damage).to_string()).collect();
    Ok(PlaybackEnding { damages, is_in_use: !is_unlocked(&database) })
}

pub(in crate::offline) fn is_unlocked(file: &Path) -> bool {
    matches!(lock_holder::find_lock_holder(&[file]), Ok(None))
}

pub(in crate::offline) fn name_lock_holder(file: &Path, facts: &mut ConsulFiles) -> Option<String> {
    let holder =
        lock_holder::find_lock_holder(&[file]).map_err(|why| facts.unread.push(why.into())).ok()??;
    let name = holder.command.unwrap_or_else(|| "a process".to_owned());
    Some(holder.pid.map_or_else(|| name.clone(), |pid| format!("{name} (pid {pid})")))
}

/// `after`: the last index in the snapshot.
pub(in crate::offline) fn read_log(
    store: ConsulLogStore,
    database: &Path,
    after: u64,
    facts: &mut ConsulFiles,
    damages: &mut Damages,
) -> Option<ConsulLog> {
    let mut why = String::new();
    let mut earlier = Damages::default();
    for _ in 0..ATTEMPTS {
        let files = match open_files(store, database) {
            Ok(files) => files,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                damages.push(describe_missing_database(database));
                return None;
            }
            Err(error) => {
                facts.unread.push(error.into());
                return None;
            }
        };
        let opened = match files.open_store() {
            Ok(opened) => opened,
            Err(damage) if is_unlocked(database) => {
                damages.push(place_in_log(store, damage));
                return None;
            }
            Err(damage) => {
                why = damage.to_string();
                continue;
            }
        };
        let (log, found) = read_log_store(&opened, after);
        let is_reliable = match &opened {
            LogStore::BoltDb(database) => database.is_current(),
            // Segments only grow, and have checksums. What a running server writes can look like damage once.
            LogStore::Wal(_) => found.is_empty() || found == earlier || is_unlocked(database),
        };
        if is_reliable {
            damages.more += found.more;
            found.first.into_iter().for_each(|damage| damages.push(place_in_log(store, damage)));
            facts.notes.extend(describe_wal_end(&log).filter(|_| is_unlocked(database)));
            facts.notes.extend(log.zeroed.map(|index| {
                format!(
                    "entry {index} of raft.db has a page of zeros. The file has no checksums, so this is either the value of \
                     a client or a write that the disk has lost"
                )
            }));
            return Some(ConsulLog { bytes: log.bytes.saturating_add(files.database.len()), ..log });
        }
        earlier = found;
        why = "a server changed it each time while it was read".to_owned();
    }
    facts.unread.push(Reason::about(store.entry_name().to_string(), why));
    None
}

/// A segment that this user may not open is not damaged. The error names the file.
fn open_files(store: ConsulLogStore, database: &Path) -> io::Result<ConsulLogFiles> {
    let name_file =
        |path: &Path, error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
    let files = ConsulLogFiles::open(store, database).map_err(|error| name_file(database, error))?;
    if let Ok(LogStore::Wal(wal)) = files.open_store() {
        for path in wal.segment_list().file_names().iter().map(|name| files.segment_path(name)) {
            match FileSource::open(&path) {
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                    return Err(name_file(&path, error));
                }
                _ => {}
            }
        }
    }
    Ok(files)
}

fn describe_missing_database(database: &Path) -> Damage {
    let names = database.parent().and_then(|dir| list_names(dir).ok()).unwrap_or_default();
    let what = if names.iter().any(|name| is_segment_name(name)) {
        "wal/wal-meta.db is missing: a server deletes all segments when it starts"
    } else {
        "there is no log: the directory raft contains neither raft.db nor wal/wal-meta.db"
    };
    Damage::new(Location::File, what)
}

/// What a crash leaves.
fn describe_wal_end(log: &ConsulLog) -> Option<String> {
    let wal = log.wal.as_ref()?;
    if let Some(name) = &wal.missing_tail {
        return Some(format!(
            "the last segment, wal/{name}, does not exist: the server crashed before it created the file, or the file was \
             deleted with its entries"
        ));
    }
    wal.is_torn.then(|| {
        "the log ends with a write that was not finished: a server drops it when it starts".to_owned()
    })
}

/// An offset in the database, with the name of the file.
fn place_in_log(store: ConsulLogStore, damage: Damage) -> Damage {
    match damage.at {
        Location::Offset(offset) => {
            Damage::new(Location::Inside { file: store.database_path().to_owned(), offset }, damage.what)
        }
        Location::File | Location::Page(_) | Location::Element { .. } => Damage::new(
            Location::Inside { file: store.database_path().to_owned(), offset: 0 },
            damage.to_string(),
        ),
        _ => damage,
    }
}

/// Whether anything is missing between the snapshot and the end of the log: with a hole there a server does not start ("failed
/// to get log at index").
pub(in crate::offline) fn check_log_continuity(
    log: &ConsulLog,
    index: u64,
    running: bool,
    damages: &mut Damages,
) {
    let Some((first, last)) = log.first.zip(log.last) else { return };
    if last <= index {
        return;
    }
    let before = (first > index.saturating_add(1)).then_some((index.saturating_add(1), first - 1));
    let within = log.holes.iter().find(|(_, to)| *to > index);
    let hole = before.or_else(|| within.map(|(from, to)| ((*from).max(index.saturating_add(1)), *to)));
    // a running server may have taken a newer snapshot since the directory was read
    if let Some(hole) = hole.filter(|_| !running) {
        let missing = match hole {
            (from, to) if from == to => format!("entry {from} is"),
            (from, to) => format!("entries {from} to {to} are"),
        };
        let what = match index {
            0 => format!("{missing} neither in a snapshot nor in the log: a server does not start"),
            _ => format!("{missing} missing after the snapshot at {index}: a server does not start"),
        };
        damages
            .push(Damage::new(Location::Inside { file: log.store.entry_name().to_owned(), offset: 0 }, what));
    }
}
