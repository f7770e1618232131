//! Operations on one file or directory.

use super::super::error::PathError;
use super::super::{FileKind, FileStat, locks, mounts, parent_dir};
use crate::deadline::Deadline;
use crate::{os, trust};
use rustix::fs::{CWD, Mode, OFlags, RenameFlags, fchmod, mkdir, open, renameat_with};
use std::ffi::OsString;
use std::fs::{self, File, Permissions, TryLockError};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

pub(super) fn read_stat(path: &Path) -> Result<Option<FileStat>, PathError> {
    let meta = match path.symlink_metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        other => other?,
    };
    let nanos = i32::try_from(meta.mtime_nsec()).unwrap_or_default();
    Ok(Some(FileStat {
        kind: FileKind::from_mode(meta.mode()),
        size: meta.size(),
        mode: meta.mode() & 0o7777,
        uid: meta.uid(),
        gid: meta.gid(),
        dev: meta.dev(),
        ino: meta.ino(),
        mtime: jiff::Timestamp::new(meta.mtime(), nanos).map_err(io::Error::other)?,
    }))
}

pub(super) fn list_dir(path: &Path) -> Result<Vec<OsString>, PathError> {
    let mut names =
        fs::read_dir(path)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
    names.sort();
    Ok(names)
}

pub(super) fn read_file(path: &Path, limit: u64) -> Result<Vec<u8>, PathError> {
    let mut bytes = Vec::new();
    open_regular(path)?.take(limit.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        return Err(io::Error::other(format!("larger than {limit} bytes")).into());
    }
    Ok(bytes)
}

pub(super) fn free_space(path: &Path) -> Result<u64, PathError> {
    let space = rustix::fs::statvfs(path)?;
    Ok(space.f_bavail.saturating_mul(space.f_frsize))
}

pub(super) fn same_filesystem(a: &Path, b: &Path) -> Result<bool, PathError> {
    if a.metadata()?.dev() != b.metadata()?.dev() {
        return Ok(false);
    }
    // Only Linux has bind mounts.
    if !os::IS_LINUX {
        return Ok(true);
    }
    let info = trust::read_record(Path::new("/proc/self/mountinfo"))?;
    let id = |path: &Path| Ok::<_, io::Error>(mounts::find_mount_id(&info, &path.canonicalize()?));
    Ok(id(a)? == id(b)?)
}

/// Compares only the paths, so it needs no permission to enter `above`.
pub fn has_mount_between(above: &Path, below: &Path) -> io::Result<bool> {
    let info = trust::read_record(Path::new("/proc/self/mountinfo"))?;
    Ok(mounts::find_mount_id(&info, above) != mounts::find_mount_id(&info, below))
}

pub(super) fn is_locked(path: &Path) -> Result<bool, PathError> {
    let file = open_regular(path)?;
    match file.try_lock_shared() {
        Err(TryLockError::WouldBlock) => return Ok(true),
        Err(TryLockError::Error(error)) => return Err(error.into()),
        Ok(()) => file.unlock()?,
    }
    let meta = file.metadata()?;
    // On macOS, flock(2) has also met the locks of fcntl(2).
    Ok(os::IS_LINUX && locks::is_exclusively_locked(&read_locks_table()?, meta.dev(), meta.ino()))
}

pub(super) fn lock_holders(path: &Path) -> Result<Vec<u32>, PathError> {
    let meta = path.metadata()?;
    Ok(locks::exclusive_holders(&read_locks_table()?, meta.dev(), meta.ino()))
}

fn read_locks_table() -> io::Result<String> {
    trust::read_record(Path::new("/proc/locks")).and_then(trust::parse_utf8)
}

pub(super) enum NewFileContent {
    Bytes(Vec<u8>),
    File(PathBuf),
}

pub(super) fn write_new_file(
    path: &Path,
    source: NewFileContent,
    mode: u32,
    deadline: Deadline,
) -> Result<(), PathError> {
    let mut temporary = tempfile::Builder::new().prefix(".quorate-").tempfile_in(parent_dir(path))?;
    match source {
        NewFileContent::Bytes(bytes) => temporary.write_all(&bytes)?,
        NewFileContent::File(from) => {
            let from = open_regular(&from).map_err(|error| error.or_at_path(&from))?;
            copy_stream(from, temporary.as_file(), deadline)?;
        }
    }
    temporary.as_file().set_permissions(Permissions::from_mode(mode))?;
    temporary.as_file().sync_all()?;
    check_deadline(deadline)?;
    temporary.persist_noclobber(path).map_err(|error| error.error)?;
    sync_dir(parent_dir(path))
}

pub(super) fn rename(from: &Path, to: &Path) -> Result<(), PathError> {
    renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE)?;
    sync_dir(parent_dir(from))?;
    sync_dir(parent_dir(to))
}

pub(super) fn make_dir(path: &Path, mode: u32) -> Result<(), PathError> {
    let mode = os::to_mode(mode);
    mkdir(path, Mode::RWXU)?;
    // mkdir applies the umask.
    let dir =
        open(path, OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
    fchmod(&dir, mode)?;
    rustix::fs::fsync(&dir)?;
    sync_dir(parent_dir(path))
}

pub(super) fn remove_empty_dir(path: &Path) -> Result<(), PathError> {
    fs::remove_dir(path)?;
    sync_dir(parent_dir(path))
}

pub(super) fn chmod(path: &Path, mode: u32) -> Result<(), PathError> {
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = open(path, flags, Mode::empty())?;
    fchmod(&file, os::to_mode(mode))?;
    Ok(rustix::fs::fsync(&file)?)
}

pub(super) fn open_regular(path: &Path) -> Result<File, PathError> {
    Ok(trust::open_regular(path)?)
}

/// Copies the rest of a file, and checks the deadline between pieces.
pub(super) fn copy_stream(
    mut from: impl Read,
    mut to: impl Write,
    deadline: Deadline,
) -> Result<(), PathError> {
    loop {
        check_deadline(deadline)?;
        // Between two files, the kernel copies.
        if io::copy(&mut from.by_ref().take(16 << 20), &mut to)? == 0 {
            return Ok(());
        }
    }
}

pub(super) fn sync_dir(path: &Path) -> Result<(), PathError> {
    trust::open_directory(path)
        .and_then(|dir| dir.sync_all())
        .map_err(|error| PathError::at_path(path, error))
}

pub(super) fn check_deadline(deadline: Deadline) -> Result<(), PathError> {
    if deadline.remaining().is_zero() {
        return Err(PathError::timed_out());
    }
    Ok(())
}
