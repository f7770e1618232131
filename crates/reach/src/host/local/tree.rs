//! Copies directory trees and changes their owner. Every entry is opened by name from its open directory without following
//! links, so that replacing a directory with a link in the meantime has no effect.

use super::super::error::PathError;
use super::super::{FileKind, Owner, parent_dir};
use super::files::{check_deadline, copy_stream, sync_dir};
use crate::deadline::Deadline;
use crate::os;
use crate::trust;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::fs::{
    AtFlags, CWD, Dir, Gid, Mode, OFlags, SeekFrom, Stat, Timespec, Timestamps, Uid, XattrFlags, chownat,
    fchmod, fchown, fgetxattr, flistxattr, fsetxattr, fsync, ftruncate, futimens, mkdirat, openat,
    readlinkat, seek, statat, symlinkat, utimensat,
};
use rustix::io::Errno;
use std::ffi::{CStr, CString, OsStr};
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Deeper than any data directory. Each level needs two file descriptors.
const DEPTH_LIMIT: usize = 100;

/// The kernel's limit for the size of one extended attribute, and of the list of their names.
const ATTRIBUTE_LIMIT: usize = 64 << 10;

pub(super) fn copy_tree(from: &Path, to: &Path, deadline: Deadline) -> Result<(), PathError> {
    if parent_dir(to).canonicalize()?.starts_with(from.canonicalize()?) {
        return Err(io::Error::other("a directory cannot be copied into itself").into());
    }
    if statat(CWD, from, AtFlags::SYMLINK_NOFOLLOW).map(|stat| file_kind(&stat))? == FileKind::Link {
        return Err(io::Error::other("it is a symbolic link: name what it points to").into());
    }
    let source = path_to_cstring(from)?;
    let target = path_to_cstring(to)?;
    let copying = TreeCopy { from: from.to_owned(), deadline };
    copying.copy_entry(CWD, &source, CWD, &target, Path::new(""), 0)?;
    sync_dir(parent_dir(to))
}

struct TreeCopy {
    from: PathBuf,
    deadline: Deadline,
}

impl TreeCopy {
    /// Copies one entry with everything in it. `below`: its path relative to the top.
    fn copy_entry(
        &self,
        from: BorrowedFd<'_>,
        name: &CStr,
        to: BorrowedFd<'_>,
        new: &CStr,
        below: &Path,
        depth: usize,
    ) -> Result<(), PathError> {
        check_deadline(self.deadline)?;
        let here = |error: Errno| self.error_at(below, error);
        let stat = statat(from, name, AtFlags::SYMLINK_NOFOLLOW).map_err(here)?;
        let open = |flags: OFlags| {
            let flags = flags | OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
            openat(from, name, flags, Mode::empty()).map_err(here)
        };
        match file_kind(&stat) {
            FileKind::File => {
                let source = File::from(open(OFlags::NONBLOCK)?);
                let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
                let target = openat(to, new, flags, Mode::RUSR | Mode::WUSR).map_err(here)?;
                let target = File::from(target);
                copy_data(&source, &target, self.deadline)
                    .map_err(|trouble| trouble.or_at_path(&self.source_path(below)))?;
                copy_metadata(source.as_fd(), target.as_fd(), &stat).map_err(here)
            }
            FileKind::Directory if depth > DEPTH_LIMIT => Err(PathError::at_path(
                &self.source_path(below),
                io::Error::other("directories are nested too deep"),
            )),
            FileKind::Directory => {
                let source = open(OFlags::DIRECTORY)?;
                mkdirat(to, new, Mode::RWXU).map_err(here)?;
                let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
                let target = openat(to, new, flags, Mode::empty()).map_err(here)?;
                for child in entry_names(&source).map_err(here)? {
                    let below = below.join(OsStr::from_bytes(child.to_bytes()));
                    self.copy_entry(source.as_fd(), &child, target.as_fd(), &child, &below, depth + 1)?;
                }
                copy_metadata(source.as_fd(), target.as_fd(), &stat).map_err(here)
            }
            FileKind::Link => copy_link(from, name, to, new, &stat).map_err(here),
            FileKind::Other => Err(PathError::at_path(
                &self.source_path(below),
                io::Error::other("it is neither a file, a directory nor a link"),
            )),
        }
    }

    fn source_path(&self, below: &Path) -> PathBuf {
        if below.as_os_str().is_empty() { self.from.clone() } else { self.from.join(below) }
    }

    fn error_at(&self, below: &Path, error: Errno) -> PathError {
        // The message of the operation already contains the top.
        if below.as_os_str().is_empty() {
            error.into()
        } else {
            PathError::at_path(&self.source_path(below), error)
        }
    }
}

pub(super) fn chown_tree(path: &Path, owner: Owner, deadline: Deadline) -> Result<(), PathError> {
    let name = path_to_cstring(path)?;
    let stat = statat(CWD, &name, AtFlags::SYMLINK_NOFOLLOW)?;
    chown_entry(CWD, &name, path, owner, deadline, 0)?;
    // One sync of the file system instead of one for each file. A link cannot be opened.
    let synced = if file_kind(&stat) == FileKind::Directory { path } else { parent_dir(path) };
    Ok(os::sync_file_system(&trust::open_directory(synced)?)?)
}

fn chown_entry(
    dir: BorrowedFd<'_>,
    name: &CStr,
    path: &Path,
    owner: Owner,
    deadline: Deadline,
    depth: usize,
) -> Result<(), PathError> {
    check_deadline(deadline)?;
    let here = |error: Errno| PathError::at_path(path, error);
    let stat = statat(dir, name, AtFlags::SYMLINK_NOFOLLOW).map_err(here)?;
    if file_kind(&stat) == FileKind::Directory {
        if depth > DEPTH_LIMIT {
            return Err(PathError::at_path(path, io::Error::other("directories are nested too deep")));
        }
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let opened = openat(dir, name, flags, Mode::empty()).map_err(here)?;
        for child in entry_names(&opened).map_err(here)? {
            let below = path.join(OsStr::from_bytes(child.to_bytes()));
            chown_entry(opened.as_fd(), &child, &below, owner, deadline, depth + 1)?;
        }
    }
    let uid = Uid::from_raw(owner.uid);
    let gid = Gid::from_raw(owner.gid);
    chownat(dir, name, Some(uid), Some(gid), AtFlags::SYMLINK_NOFOLLOW).map_err(here)
}

fn file_kind(stat: &Stat) -> FileKind {
    FileKind::from_mode(os::read_mode(stat))
}

fn path_to_cstring(path: &Path) -> Result<CString, PathError> {
    Ok(CString::new(path.as_os_str().as_bytes()).map_err(io::Error::from)?)
}

fn entry_names(dir: &OwnedFd) -> Result<Vec<CString>, Errno> {
    let mut names = Vec::new();
    for entry in Dir::read_from(dir)? {
        let name = entry?.file_name().to_owned();
        if !matches!(name.to_bytes(), b"." | b"..") {
            names.push(name);
        }
    }
    Ok(names)
}

/// Keeps the holes of a file: a database that has shrunk has many.
pub(super) fn copy_data(from: &File, to: &File, deadline: Deadline) -> Result<(), PathError> {
    let size = from.metadata()?.len();
    // All are found before any is read: a log that grows meanwhile must not get a gap in its copy.
    let mut extents = Vec::new();
    let mut at = 0;
    while at < size {
        let begin = match seek(from, SeekFrom::Data(at)) {
            Err(Errno::NXIO) => break,
            // The file system does not support holes.
            Err(Errno::INVAL) => at,
            other => other?,
        };
        let end = seek(from, SeekFrom::Hole(begin)).unwrap_or(size).min(size);
        if end <= begin {
            break;
        }
        extents.push((begin, end));
        at = end;
    }
    for (begin, end) in extents {
        seek(from, SeekFrom::Start(begin))?;
        seek(to, SeekFrom::Start(begin))?;
        copy_stream(from.take(end - begin), to, deadline)?;
    }
    Ok(ftruncate(to, size)?)
}

/// Owner before mode, because changing the owner clears the setuid bits. Times last, because every other change sets them.
fn copy_metadata(from: BorrowedFd<'_>, to: BorrowedFd<'_>, stat: &Stat) -> Result<(), Errno> {
    match fchown(to, Some(Uid::from_raw(stat.st_uid)), Some(Gid::from_raw(stat.st_gid))) {
        // On macOS only backups are copied, and a user's file has the group of its directory, such as `wheel` in /tmp.
        Err(Errno::PERM) if !os::IS_LINUX => {}
        changed => changed?,
    }
    fchmod(to, Mode::from_raw_mode(stat.st_mode & 0o7777))?;
    copy_attributes(from, to);
    futimens(to, &timestamps(stat))?;
    fsync(to)
}

/// Copies labels and ACLs if the file system and the user's permissions allow it, as `cp -a` does.
fn copy_attributes(from: BorrowedFd<'_>, to: BorrowedFd<'_>) {
    let mut list = vec![0; ATTRIBUTE_LIMIT];
    let Ok(length) = flistxattr(from, &mut list) else { return };
    let mut value = vec![0; ATTRIBUTE_LIMIT];
    for name in list[..length].split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
        if let Ok(size) = fgetxattr(from, name, &mut value) {
            let _ = fsetxattr(to, name, &value[..size], XattrFlags::empty());
        }
    }
}

fn copy_link(
    from: BorrowedFd<'_>,
    name: &CStr,
    to: BorrowedFd<'_>,
    new: &CStr,
    stat: &Stat,
) -> Result<(), Errno> {
    symlinkat(readlinkat(from, name, Vec::new())?, to, new)?;
    let uid = Uid::from_raw(stat.st_uid);
    let gid = Gid::from_raw(stat.st_gid);
    chownat(to, new, Some(uid), Some(gid), AtFlags::SYMLINK_NOFOLLOW)?;
    utimensat(to, new, &timestamps(stat), AtFlags::SYMLINK_NOFOLLOW)
}

fn timestamps(stat: &Stat) -> Timestamps {
    let time = |seconds, nanos| Timespec { tv_sec: seconds, tv_nsec: nanos };
    Timestamps {
        last_access: time(stat.st_atime as _, stat.st_atime_nsec as _),
        last_modification: time(stat.st_mtime as _, stat.st_mtime_nsec as _),
    }
}
