//! Everything in a directory of backups and in its subdirectories, each with what it is. No link is followed.

use super::identify::{Content, Identifier, describe_unreadable, find_data_directory};
use super::packed::strip_packing_suffixes;
use crate::format::zookeeper::FileName;
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};
use std::fs::DirEntry;
use std::io;
use std::path::{Path, PathBuf};

/// Where a repository has the changes between its snapshots.
pub const CHANGES_DIR: &str = "quorate-changes";
/// Levels of subdirectories: `HOST/YEAR/MONTH/DAY`.
const MAX_DEPTH: usize = 4;
/// No further subdirectory is opened after so many entries.
const MAX_ENTRIES: usize = 20_000;
/// The suffixes of files that a program still writes: etcdctl, rclone, ZooKeeper.
const UNFINISHED_SUFFIXES: [&str; 3] = [".part", ".partial", ".tmp"];

#[derive(Debug)]
pub(super) struct FoundEntry {
    /// Path below the directory.
    pub(super) name: String,
    pub(super) path: PathBuf,
    pub(super) written_at: Option<Timestamp>,
    pub(super) content: Content,
}

impl FoundEntry {
    /// `NAME (what it is)`.
    pub(super) fn describe(&self) -> String {
        let name = &self.name;
        match &self.content {
            Content::Backup(backend) => format!("{name} (a backup of {})", backend.name()),
            Content::Other(what) | Content::Unknown(what) => format!("{name} ({what})"),
            Content::Excluded(what) => format!("{name} ({what})"),
        }
    }
}

/// What an entry is, as far as that shows without opening it.
enum EntryRole {
    Decided(Content),
    /// This file decides: the entry itself, or the newest snapshot in a data directory of ZooKeeper.
    File(PathBuf),
    Subdirectory,
}

/// The newest first. Manifests of the entries are left out.
pub(super) fn scan_directory(dir: &Path) -> io::Result<Vec<FoundEntry>> {
    let mut listed = Vec::new();
    let mut count = 0;
    let mut waiting = VecDeque::from([(PathBuf::new(), list_entries(dir)?)]);
    while let Some((above, entries)) = waiting.pop_front() {
        for entry in entries {
            let below = above.join(entry.file_name());
            let written_at = entry.metadata().and_then(|about| about.modified()).ok();
            let mut written_at = written_at.and_then(|time| Timestamp::try_from(time).ok());
            let role = match find_role(&entry, &below) {
                EntryRole::Subdirectory if count > MAX_ENTRIES => {
                    // Its own time says nothing of what is further down.
                    written_at = None;
                    EntryRole::Decided(Content::Unknown(format!(
                        "it is not searched, after {MAX_ENTRIES} entries"
                    )))
                }
                EntryRole::Subdirectory => match list_entries(&entry.path()) {
                    Ok(inside) => {
                        count += inside.len();
                        waiting.push_back((below, inside));
                        continue;
                    }
                    Err(error) => EntryRole::Decided(describe_unreadable(&error)),
                },
                role => role,
            };
            listed.push((below, written_at, role));
        }
    }
    // The newest archives matter most, so they are searched while the limit lasts.
    listed.sort_by_key(|(_, written_at, _)| Reverse(written_at.unwrap_or(Timestamp::MAX)));
    let mut identifier = Identifier::default();
    let found = listed.into_iter().filter_map(|(below, written_at, role)| {
        let content = match role {
            EntryRole::Decided(content) => content,
            EntryRole::File(path) => identifier.identify_file(&path),
            EntryRole::Subdirectory => return None,
        };
        Some(FoundEntry {
            name: below.to_string_lossy().into_owned(),
            path: dir.join(below),
            written_at,
            content,
        })
    });
    Ok(found.collect())
}

/// By name, descending: dated names are then the newest first.
fn list_entries(dir: &Path) -> io::Result<Vec<DirEntry>> {
    let mut entries = std::fs::read_dir(dir)?.collect::<io::Result<Vec<_>>>()?;
    let names: Vec<String> =
        entries.iter().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    let described: BTreeSet<&str> =
        names.iter().flat_map(|name| [name.as_str(), strip_packing_suffixes(name)]).collect();
    entries.retain(|entry| entry.file_name() != CHANGES_DIR);
    entries.retain(|entry| {
        !entry
            .file_name()
            .to_string_lossy()
            .strip_suffix(".json")
            .is_some_and(|name| described.contains(name))
    });
    entries.sort_by_cached_key(|entry| Reverse(entry.file_name()));
    Ok(entries)
}

fn find_role(entry: &DirEntry, below: &Path) -> EntryRole {
    let exclude = |why| EntryRole::Decided(Content::Excluded(why));
    let kind = match entry.file_type() {
        Ok(kind) => kind,
        Err(error) => return EntryRole::Decided(describe_unreadable(&error)),
    };
    let Ok(name) = entry.file_name().into_string() else { return exclude("its name is not UTF-8") };
    let path = entry.path();
    // `snapshot save` takes any name.
    let is_saved = || crate::offline::manifest_path(&path).exists();
    if UNFINISHED_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) && !is_saved() {
        return exclude("unfinished");
    }
    // rsync writes to a hidden name, and file systems keep their own history in hidden directories.
    if name.starts_with('.') && !is_saved() || name == "lost+found" {
        return exclude("hidden");
    }
    if let Some((_, what)) = find_data_directory(below) {
        return exclude(what);
    }
    if kind.is_file() {
        return EntryRole::File(path);
    }
    if !kind.is_dir() {
        return exclude("a link or a device");
    }
    match find_newest_snapshot(&path.join("version-2")) {
        Some(snapshot) => EntryRole::File(snapshot),
        None if name == "version-2" => exclude("a part of a data directory of ZooKeeper, or only its logs"),
        None if below.iter().count() > MAX_DEPTH => exclude("too deep to be searched"),
        None => EntryRole::Subdirectory,
    }
}

fn find_newest_snapshot(dir: &Path) -> Option<PathBuf> {
    let files = std::fs::read_dir(dir).ok()?.flatten().filter_map(|file| {
        match FileName::parse(file.file_name().to_str()?)? {
            FileName::Snapshot(zxid, _) => Some((zxid, file.path())),
            FileName::Log(_) => None,
        }
    });
    files.max().map(|(_, path)| path)
}
