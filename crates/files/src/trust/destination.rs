//! Where a file is written that the user names. Its directory may belong to another user, as that of the node exporter does. A link
//! of that user must not lead the write to a place where that user cannot write.

use super::config::path_components;
use super::ownership::TrustedUsers;
use crate::os;
use rustix::fs::{FileType, Mode, OFlags, Stat, fstat, open, openat};
use rustix::io::Errno;
use std::collections::VecDeque;
use std::ffi::{OsStr, OsString};
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// The kernel follows the same number of symbolic links.
const MOST_LINKS: usize = 40;

const ENTRY: OFlags = os::ENTRY_ONLY.union(OFlags::CLOEXEC);

/// A name in a directory that is open: links that appear after the path was followed have no effect.
pub struct Destination {
    dir: OwnedFd,
    name: OsString,
    /// What has this name now. A link only if it is one of `/proc` to an open pipe.
    found: Option<Stat>,
    /// Whether `name` is a directory on the way that does not exist.
    lacks_directory: bool,
}

impl Destination {
    /// Follows the path as the kernel does. `sudo_uid`: the user who called `sudo`, whose links are trusted too.
    pub fn resolve(path: &Path, sudo_uid: Option<u32>) -> io::Result<Destination> {
        let users = TrustedUsers::of_this_process(sudo_uid);
        let (destination, links) = follow_path(path)?;
        // Every user may decide where files go within their own directories.
        let owner = match &destination.found {
            Some(found) if file_type(found) == FileType::Directory => found.st_uid,
            _ => fstat(&destination.dir)?.st_uid,
        };
        if let Some((link, uid)) = links.iter().find(|(_, uid)| !users.contains(*uid) && *uid != owner) {
            return Err(refusal(format!(
                "`{}` is a link of user {uid} that leads out of that user's directories: remove it, or give the path that it leads to",
                link.display()
            )));
        }
        match &destination.found {
            Some(found) if file_type(found) == FileType::Fifo && !users.contains(found.st_uid) => {
                Err(refusal(format!("it is a named pipe of user {}, and might never be read", found.st_uid)))
            }
            _ => Ok(destination),
        }
    }

    /// Replaces a file in one step, and writes to a pipe or a device. Without `mode`, an old file keeps its own, and a new one is
    /// readable as the umask allows.
    pub fn write(&self, bytes: &[u8], mode: Option<u32>) -> io::Result<()> {
        if self.lacks_directory {
            return Err(Errno::NOENT.into());
        }
        let Some(found) = &self.found else { return self.replace(bytes, mode) };
        let follow = match file_type(found) {
            FileType::RegularFile => return self.replace(bytes, mode.or(Some(os::read_mode(found) & 0o777))),
            FileType::Symlink => OFlags::empty(),
            _ => OFlags::NOFOLLOW,
        };
        let flags = OFlags::WRONLY | OFlags::NOCTTY | OFlags::CLOEXEC | follow;
        let mut file = File::from(openat(&self.dir, &self.name, flags, Mode::empty())?);
        if file_type(found) != FileType::Symlink && file.metadata()?.is_file() {
            return Err(refusal("it was replaced while it was opened".to_owned()));
        }
        file.write_all(bytes)
    }

    fn replace(&self, bytes: &[u8], mode: Option<u32>) -> io::Result<()> {
        let temporary = format!(".quorate-{}", super::random_hex::<8>()?);
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let mut file = File::from(openat(&self.dir, &temporary, flags, os::to_mode(mode.unwrap_or(0o666)))?);
        let mut finish = || -> io::Result<()> {
            file.write_all(bytes)?;
            if let Some(mode) = mode {
                file.set_permissions(Permissions::from_mode(mode))?;
            }
            Ok(rustix::fs::renameat(&self.dir, &temporary, &self.dir, &self.name)?)
        };
        finish()
            .inspect_err(|_| _ = rustix::fs::unlinkat(&self.dir, &temporary, rustix::fs::AtFlags::empty()))
    }
}

/// Also returns the name and the owner of each link on the way.
fn follow_path(path: &Path) -> io::Result<(Destination, Vec<(PathBuf, u32)>)> {
    let mut dir = open(if path.is_absolute() { "/" } else { "." }, ENTRY, Mode::empty())?;
    let mut rest: VecDeque<OsString> = path_components(path);
    if path.as_os_str().as_bytes().ends_with(b"/") {
        rest.push_back(".".into());
    }
    let mut links = Vec::new();
    loop {
        let name = rest.pop_front().unwrap_or_else(|| ".".into());
        let is_last = rest.is_empty();
        let entry = match os::read_entry(&dir, &name) {
            Err(Errno::NOENT) => {
                return Ok((Destination { dir, name, found: None, lacks_directory: !is_last }, links));
            }
            entry => entry?,
        };
        let found = entry.about;
        if let Some(target) = &entry.link_target {
            links.push((PathBuf::from(&name), found.st_uid));
            if links.len() > MOST_LINKS {
                return Err(Errno::LOOP.into());
            }
            let target = Path::new(OsStr::from_bytes(target.as_bytes()));
            if !entry.is_link_of_proc || is_last && target.is_absolute() {
                if target.is_absolute() {
                    dir = open("/", ENTRY, Mode::empty())?;
                }
                rest = path_components(target).into_iter().chain(rest).collect();
                continue;
            }
            if !is_last {
                dir = openat(&dir, &name, ENTRY, Mode::empty())?;
                continue;
            }
        }
        if is_last {
            return Ok((Destination { dir, name, found: Some(found), lacks_directory: false }, links));
        }
        dir = openat(&dir, &name, ENTRY | OFlags::DIRECTORY | OFlags::NOFOLLOW, Mode::empty())?;
    }
}

fn file_type(about: &Stat) -> FileType {
    FileType::from_raw_mode(about.st_mode)
}

fn refusal(why: String) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, why)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::io::Read;
    use std::os::fd::AsRawFd;
    use std::os::unix::fs::symlink;

    fn write(path: &Path, bytes: &[u8], mode: Option<u32>) -> io::Result<()> {
        Destination::resolve(path, None)?.write(bytes, mode)
    }

    #[test]
    fn replaces_in_one_step_and_leaves_nothing_else() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("check.prom");
        let mode = || fs::metadata(&path).expect("is there").permissions().mode() & 0o7777;
        write(&path, b"one", None).expect("creates");
        fs::set_permissions(&path, Permissions::from_mode(0o4640)).expect("chmod");
        let link = dir.path().join("link");
        symlink(&path, &link).expect("a link");
        write(&link, b"two", None).expect("replaces what our own link names");
        assert_eq!((fs::read(&path).expect("is there"), mode()), (b"two".to_vec(), 0o640));
        assert!(link.is_symlink());
        write(&path, b"three", Some(0o600)).expect("replaces");
        assert_eq!(mode(), 0o600);
        symlink("loop", dir.path().join("loop")).expect("a link");
        for wrong in ["no/such", "missing/", "check.prom/", "loop", ""] {
            assert!(write(&dir.path().join(wrong), b"x", None).is_err(), "{wrong}");
        }
        assert_eq!(fs::read_dir(dir.path()).expect("readable").count(), 3);
    }

    #[test]
    fn a_pipe_of_the_shell_and_a_device_are_written_to() {
        let (mut reader, writer) = io::pipe().expect("a pipe");
        write(Path::new(&format!("/dev/fd/{}", writer.as_raw_fd())), b"report", None).expect("written");
        let mut text = [0; 6];
        reader.read_exact(&mut text).expect("read");
        assert_eq!(&text, b"report");
        write(Path::new("/dev/null"), b"report", None).expect("written");
    }
}
