//! Files and directories under construction: a random name beside the final one, readable only by this user, gone when given up, and put in
//! place by a rename that never replaces.
//!
//! After kill -9 one may stay behind. It is ours to remove only if its name is of our pattern, it is a regular file or a directory of
//! this user, and its lock is free: a process that writes one holds its lock.

use crate::trust;
use rustix::fs::{FlockOperation, RenameFlags, flock};
use std::fs::{File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use tempfile::{NamedTempFile, TempDir};

const PREFIX: &str = ".quorate-snapshot-";
const SUFFIX: &str = ".part";
const RANDOM_CHARS: usize = 16;
/// Tries to make one that no sweep of another run takes away before it is locked.
const MAX_ATTEMPTS: usize = 16;

/// A file under construction.
#[derive(Debug)]
pub struct TemporaryFile {
    file: NamedTempFile,
}

/// What became of putting it in place.
#[derive(Debug)]
pub enum Placement {
    Done,
    /// Something was there already, and stays; the file under construction is gone.
    Occupied,
}

impl TemporaryFile {
    /// An empty one in `dir`, mode 0600, locked.
    pub fn create(dir: &Path) -> io::Result<TemporaryFile> {
        for _ in 0..MAX_ATTEMPTS {
            // O_CREAT | O_EXCL: never opens what is there, never follows a link
            let file = tempfile::Builder::new()
                .prefix(PREFIX)
                .suffix(SUFFIX)
                .rand_bytes(RANDOM_CHARS)
                .make_in(dir, |path| {
                    File::options().read(true).write(true).create_new(true).mode(0o600).open(path)
                })
                // Without the random name: a shipper logs an error again only when its text changes.
                .map_err(|error| io::Error::new(error.kind(), format!("{error} in {}", dir.display())))?;
            flock(file.as_file(), FlockOperation::LockExclusive)?;
            if file.as_file().metadata()?.nlink() > 0 {
                return Ok(TemporaryFile { file });
            }
        }
        Err(io::Error::other("files are removed from the directory as fast as they are made"))
    }

    pub fn file(&self) -> &File {
        self.file.as_file()
    }

    /// Where it is for now.
    pub fn path(&self) -> &Path {
        self.file.path()
    }

    /// Renames it to `target` in the same directory. What is there is never replaced, a link never followed.
    pub fn rename_to(self, target: &Path) -> io::Result<Placement> {
        match self.file.persist_noclobber(target) {
            Ok(_) => Ok(Placement::Done),
            Err(error) if error.error.kind() == io::ErrorKind::AlreadyExists => Ok(Placement::Occupied),
            Err(error) => Err(error.error),
        }
    }
}

/// A directory under construction, for a snapshot of several files.
#[derive(Debug)]
pub(super) struct TemporaryDirectory {
    dir: TempDir,
    /// Open as long as the directory is under construction, because it has the lock.
    lock: File,
}

impl TemporaryDirectory {
    /// An empty one in `dir`, mode 0700, locked.
    pub(super) fn create(dir: &Path) -> io::Result<TemporaryDirectory> {
        for _ in 0..MAX_ATTEMPTS {
            let made = tempfile::Builder::new()
                .prefix(PREFIX)
                .suffix(SUFFIX)
                .rand_bytes(RANDOM_CHARS)
                .permissions(Permissions::from_mode(0o700))
                .tempdir_in(dir)?;
            // Until it is locked, another process takes it for abandoned.
            let lock = match trust::open_directory(made.path()) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            flock(&lock, FlockOperation::LockExclusive)?;
            if made.path().exists() {
                return Ok(TemporaryDirectory { dir: made, lock });
            }
        }
        Err(io::Error::other("directories are removed as fast as they are made"))
    }

    pub(super) fn path(&self) -> &Path {
        self.dir.path()
    }

    /// It then stays until abandoned files are removed beside it.
    pub(super) fn disable_removal(&mut self) {
        self.dir.disable_cleanup(true);
    }
}

/// What gets its name by a rename.
#[derive(Debug)]
pub(super) enum TemporaryItem {
    File(TemporaryFile),
    Directory(TemporaryDirectory),
}

impl From<TemporaryFile> for TemporaryItem {
    fn from(file: TemporaryFile) -> TemporaryItem {
        TemporaryItem::File(file)
    }
}

impl TemporaryItem {
    pub(super) fn handle(&self) -> &File {
        match self {
            TemporaryItem::File(file) => file.file(),
            TemporaryItem::Directory(made) => &made.lock,
        }
    }

    /// Renames it to `target` in the same directory. What is there is never replaced, a link never followed.
    pub(super) fn rename_to(self, target: &Path) -> io::Result<Placement> {
        let dir = match self {
            TemporaryItem::File(file) => return file.rename_to(target),
            TemporaryItem::Directory(made) => made.dir,
        };
        let here = rustix::fs::CWD;
        match rustix::fs::renameat_with(here, dir.path(), here, target, RenameFlags::NOREPLACE) {
            Ok(()) => {
                let _ = dir.keep();
                Ok(Placement::Done)
            }
            Err(rustix::io::Errno::EXIST) => Ok(Placement::Occupied),
            Err(error) => Err(error.into()),
        }
    }
}

/// Makes what was renamed in `dir` durable.
pub(crate) fn sync_directory(dir: &Path) -> io::Result<()> {
    trust::open_directory(dir)?.sync_all()
}

/// Removes what killed runs left in `dir`; returns what was removed. Never an error: it is not what was asked for.
pub fn remove_abandoned_files(dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
    entries
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| has_own_name(path) && remove_if_abandoned(path))
        .collect()
}

fn has_own_name(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let random = name.strip_prefix(PREFIX).and_then(|rest| rest.strip_suffix(SUFFIX)).unwrap_or_default();
    random.len() == RANDOM_CHARS && random.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

fn remove_if_abandoned(path: &Path) -> bool {
    let no_follow = rustix::fs::OFlags::NOFOLLOW.bits() as i32 | rustix::fs::OFlags::NONBLOCK.bits() as i32;
    let Ok(file) = File::options().read(true).custom_flags(no_follow).open(path) else { return false };
    let Ok(about) = file.metadata() else { return false };
    let own = (about.is_file() || about.is_dir()) && about.uid() == rustix::process::geteuid().as_raw();
    if !own || flock(&file, FlockOperation::NonBlockingLockExclusive).is_err() {
        return false;
    }
    // still the file that was locked, not another that took its name
    let same =
        std::fs::symlink_metadata(path).is_ok_and(|now| (now.dev(), now.ino()) == (about.dev(), about.ino()));
    let remove = if about.is_dir() { std::fs::remove_dir_all } else { std::fs::remove_file };
    same && remove(path).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_private_and_never_replaces() {
        let dir = tempfile::tempdir().expect("a directory");
        let target = dir.path().join("a.db");
        let temporary = TemporaryFile::create(dir.path()).expect("made");
        assert_eq!(temporary.file().metadata().expect("there").permissions().mode() & 0o777, 0o600);
        assert!(matches!(temporary.rename_to(&target), Ok(Placement::Done)));
        let second = TemporaryFile::create(dir.path()).expect("made");
        assert!(matches!(second.rename_to(&target), Ok(Placement::Occupied)));
        let link = dir.path().join("link");
        std::os::unix::fs::symlink("elsewhere", &link).expect("a link");
        let third = TemporaryFile::create(dir.path()).expect("made");
        assert!(matches!(third.rename_to(&link), Ok(Placement::Occupied)));
        assert_eq!(std::fs::read_dir(dir.path()).expect("listed").count(), 2, "nothing else is left");
    }

    #[test]
    fn a_directory_is_made_while_another_process_cleans_up() {
        let dir = tempfile::tempdir().expect("a directory");
        std::thread::scope(|scope| {
            let maker = scope.spawn(|| {
                let results = (0..2000).map(|_| TemporaryDirectory::create(dir.path()).map(drop));
                results.filter_map(Result::err).find(|error| error.kind() == io::ErrorKind::NotFound)
            });
            while !maker.is_finished() {
                remove_abandoned_files(dir.path());
            }
            let error = maker.join().expect("no panic");
            assert!(error.is_none(), "{error:?}");
        });
    }

    #[test]
    fn only_own_abandoned_files_are_removed() {
        let dir = tempfile::tempdir().expect("a directory");
        let alive = TemporaryFile::create(dir.path()).expect("made");
        let dead = dir.path().join(format!("{PREFIX}0123456789abcdef{SUFFIX}"));
        std::fs::write(&dead, b"x").expect("written");
        let others =
            ["0123456789abcdef.part", ".quorate-snapshot-short.part", ".quorate-snapshot-.part", "a.part"];
        others.iter().for_each(|name| std::fs::write(dir.path().join(name), b"x").expect("written"));
        let link = dir.path().join(format!("{PREFIX}fedcba9876543210{SUFFIX}"));
        std::os::unix::fs::symlink(dir.path().join("a.part"), &link).expect("a link");
        let building = TemporaryDirectory::create(dir.path()).expect("made");
        let dead_directory = dir.path().join(format!("{PREFIX}1123456789abcdef{SUFFIX}"));
        std::fs::create_dir_all(dead_directory.join("version-2")).expect("made");
        let mut removed = remove_abandoned_files(dir.path());
        removed.sort();
        assert_eq!(removed, [dead, dead_directory]);
        assert!(alive.path().exists() && building.path().exists() && link.is_symlink());
        others.iter().for_each(|name| assert!(dir.path().join(name).exists()));
    }
}
