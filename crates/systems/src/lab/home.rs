//! The registry of labs. The entry of a lab is created first and removed last, so that all its files can be found.

use super::servers::ServerSearch;
use super::{LabError, io_error};
use crate::private;
use crate::stored::{NewerFormat, ParseError, StoredFormat};
use crate::transport::Deadline;
use crate::trust;
use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// File that marks the directory of a lab. It is a copy of the registry entry, and commands lock it.
pub(super) const MARKER_FILE: &str = ".quorate-lab";

/// The format of the registry entry and of the marker.
const ENTRY_FORMAT: StoredFormat = StoredFormat::with_number("the lab", 1);

/// Prefix of an entry while it is written, before the process id of the writer.
const DRAFT: &str = ".claim-";

/// How long a command waits for another one that works on the same lab.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);

/// Where labs are stored, and the environment of their servers.
#[derive(Debug)]
pub struct LabHome<'a> {
    pub state_dir: PathBuf,
    /// Only PATH and HOME are passed on to servers.
    pub env: &'a BTreeMap<String, String>,
    pub cwd: &'a Path,
}

/// A registered lab.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct LabEntry {
    /// The lab's name.
    pub name: String,
    /// Its directory, absolute.
    pub dir: PathBuf,
    /// Whether the lab made the directory and so removes it.
    pub made_dir: bool,
    /// Set if a newer quorate wrote the entry.
    #[serde(skip)]
    pub(super) newer: Option<NewerFormat>,
}

/// The fields of an entry that every version keeps.
#[derive(Deserialize)]
struct EntryOutline {
    name: String,
    dir: PathBuf,
}

impl LabEntry {
    /// `None` if the file is missing or damaged.
    fn read(path: &Path) -> Option<LabEntry> {
        let bytes = trust::read_record(path).ok()?;
        match ENTRY_FORMAT.parse(&bytes) {
            Err(ParseError::Newer(newer)) => {
                let EntryOutline { name, dir } = serde_json::from_slice(&bytes).ok()?;
                Some(LabEntry { name, dir, made_dir: false, newer: Some(newer) })
            }
            parsed => parsed.ok(),
        }
    }

    /// Fails if a newer quorate wrote the entry, or the marker in its directory.
    pub(super) fn check_version(&self) -> Result<(), LabError> {
        let marker = trust::read_record(&self.dir.join(MARKER_FILE)).unwrap_or_default();
        match self.newer.clone().or_else(|| ENTRY_FORMAT.check_version(&marker).err()) {
            Some(newer) => Err(LabError::Newer { dir: self.dir.clone(), newer }),
            None => Ok(()),
        }
    }
}

/// Locks a lab until it is dropped.
#[derive(Debug)]
pub(super) struct LabLock(#[expect(dead_code, reason = "held, not used: closing the file unlocks")] File);

impl LabHome<'_> {
    pub(super) fn server_search(&self) -> ServerSearch<'_> {
        ServerSearch { env: self.env, cwd: self.cwd }
    }

    fn labs_dir(&self) -> PathBuf {
        self.state_dir.join("labs")
    }

    fn entry_path(&self, name: &str) -> PathBuf {
        self.labs_dir().join(format!("{name}.json"))
    }

    pub(super) fn default_dir(&self, name: &str) -> PathBuf {
        self.labs_dir().join(name)
    }

    /// All labs, sorted by name.
    pub fn entries(&self) -> Result<Vec<LabEntry>, LabError> {
        let labs = self.labs_dir();
        let files = match std::fs::read_dir(&labs) {
            Ok(files) => files,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(io_error("cannot read", &labs)(error)),
        };
        let mut entries: Vec<LabEntry> = files
            .flatten()
            .map(|file| file.path())
            .filter(|path| path.extension().is_some_and(|e| e == "json"))
            .filter_map(|path| LabEntry::read(&path))
            .collect();
        entries.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    }

    /// The lab with this name. Without a name, the only lab.
    pub fn find_entry(&self, name: Option<&str>) -> Result<LabEntry, LabError> {
        let entries = self.entries()?;
        let known = || entries.iter().map(|e| e.name.clone()).collect();
        match (name, entries.as_slice()) {
            (Some(name), _) => entries
                .iter()
                .find(|e| e.name == name)
                .cloned()
                .ok_or_else(|| LabError::NoSuchLab { name: name.to_owned(), known: known() }),
            (None, [only]) => Ok(only.clone()),
            (None, _) => Err(LabError::WhichLab { known: known() }),
        }
    }

    /// The lab in this directory, even if another registry has its entry.
    pub fn find_entry_in(&self, dir: &Path) -> Result<LabEntry, LabError> {
        if let Some(entry) = self.entries()?.into_iter().find(|e| e.dir == dir) {
            return Ok(entry);
        }
        match LabEntry::read(&dir.join(MARKER_FILE)) {
            Some(entry) => Ok(LabEntry { dir: dir.to_owned(), ..entry }),
            None => Err(LabError::NotALab(dir.to_owned())),
        }
    }

    /// Registers a lab. If two commands use the same name at the same time, one of them fails.
    pub(super) fn claim_name(&self, entry: &LabEntry) -> Result<(), LabError> {
        let labs = self.labs_dir();
        let path = self.entry_path(&entry.name);
        let draft = labs.join(format!("{DRAFT}{}", std::process::id()));
        let write = || {
            private::create_private_dir(&labs)?;
            private::write_private_file(
                &draft,
                &serde_json::to_vec_pretty(&ENTRY_FORMAT.add_version(entry))?,
            )?;
            // A rename could replace an entry, and a new file could be read before it is complete.
            let linked = std::fs::hard_link(&draft, &path);
            std::fs::remove_file(&draft)?;
            linked
        };
        // Another command may have removed the directory with the last lab.
        let gone = |error: &io::Error| error.kind() == io::ErrorKind::NotFound;
        match write().or_else(|error| if gone(&error) { write() } else { Err(error) }) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                let dir = self.find_entry(Some(&entry.name)).map_or_else(|_| labs.clone(), |taken| taken.dir);
                Err(LabError::Exists { name: entry.name.clone(), dir })
            }
            other => other.map_err(io_error("cannot write", &path)),
        }
    }

    pub(super) fn release_name(&self, name: &str) -> Result<(), LabError> {
        let path = self.entry_path(name);
        match std::fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(io_error("cannot remove", &path)(error));
            }
            _ => {}
        }
        self.remove_leftovers();
        Ok(())
    }

    /// Removes incomplete entries of killed commands, and the directory of labs if it is empty.
    pub fn remove_leftovers(&self) {
        let files = std::fs::read_dir(self.labs_dir()).into_iter().flatten().flatten();
        for file in files {
            let name = file.file_name();
            let writer = name.to_str().and_then(|name| name.strip_prefix(DRAFT));
            if writer.is_some_and(|pid| !Path::new("/proc").join(pid).exists()) {
                let _ = std::fs::remove_file(file.path());
            }
        }
        // Fails if there are labs, as it should.
        let _ = std::fs::remove_dir(self.labs_dir());
    }
}

pub(super) fn has_files(dir: &Path) -> bool {
    std::fs::read_dir(dir).is_ok_and(|mut files| files.next().is_some())
}

/// A name that is safe as a file name, a config key and a part of an interface's name.
pub(super) fn check_name(name: &str) -> Result<(), LabError> {
    let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let first = name.chars().next().is_some_and(|c| c.is_ascii_alphanumeric());
    // `lab kill n1 n2` must not be read as member n2 of lab n1.
    let member = name.strip_prefix('n').is_some_and(|rest| rest.chars().all(|c| c.is_ascii_digit()));
    if first && !member && name.len() <= 30 && name.chars().all(fits) {
        Ok(())
    } else {
        Err(LabError::Name(name.to_owned()))
    }
}

/// Marks a directory as a lab and locks it. It must be missing or empty; `entry.made_dir` records which.
pub(super) fn mark_directory(entry: &mut LabEntry) -> Result<LabLock, LabError> {
    let dir = &entry.dir;
    match std::fs::read_dir(dir) {
        Ok(mut files) => {
            if files.next().is_some() {
                return Err(LabError::NotEmpty(dir.clone()));
            }
            entry.made_dir = false;
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            private::create_private_dir(dir).map_err(io_error("cannot create", dir))?;
            entry.made_dir = true;
        }
        Err(error) => return Err(io_error("cannot read", dir)(error)),
    }
    let path = dir.join(MARKER_FILE);
    File::create_new(&path)
        .and_then(|mut file| file.write_all(&serde_json::to_vec_pretty(&ENTRY_FORMAT.add_version(&*entry))?))
        .map_err(io_error("cannot write", &path))?;
    lock_lab(&entry.name, dir)
}

pub(super) fn lock_lab(name: &str, dir: &Path) -> Result<LabLock, LabError> {
    let path = dir.join(MARKER_FILE);
    let file = trust::open_regular(&path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => LabError::NotALab(dir.to_owned()),
        _ => io_error("cannot open", &path)(error),
    })?;
    let deadline = Deadline::after(LOCK_TIMEOUT);
    loop {
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => return Ok(LabLock(file)),
            Err(rustix::io::Errno::WOULDBLOCK) if !deadline.remaining().is_zero() => {
                std::thread::sleep(Duration::from_millis(20));
            }
            Err(rustix::io::Errno::WOULDBLOCK) => return Err(LabError::Busy(name.to_owned())),
            Err(error) => return Err(io_error("cannot lock", &path)(error.into())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_safe_everywhere() {
        for good in ["etcd", "etcd-2", "3nodes"] {
            assert!(check_name(good).is_ok(), "{good}");
        }
        for bad in ["", "-x", "Etcd", "a/b", "..", "a.b", "a b", "n1", "n", &"x".repeat(31)] {
            assert!(check_name(bad).is_err(), "{bad}");
        }
    }
}
