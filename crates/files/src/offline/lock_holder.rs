//! The process that has locked a file, found without taking a lock: `/proc/locks` lists every lock by device and inode.

use crate::error::{ErrorChain, ErrorContext};
use crate::facts::LockHolder;
use crate::{os, trust};
use std::fs::{self, TryLockError};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The process that has locked one of these files, as a server does with its database and its log. Processes in another
/// PID namespace or on other machines are not found. The error says why it is not known.
pub(super) fn find_lock_holder(files: &[&Path]) -> Result<Option<LockHolder>, ErrorChain> {
    if !os::IS_LINUX {
        return try_locks(files);
    }
    let table = trust::read_record(Path::new("/proc/locks"))
        .context("a server may be using the files: /proc/locks cannot be read")?;
    let locks: Vec<Lock> = String::from_utf8_lossy(&table).lines().filter_map(Lock::parse).collect();
    Ok(find_among_locks(&locks, files))
}

/// macOS has no list of locks. There, flock(2) also meets the locks of fcntl(2).
fn try_locks(files: &[&Path]) -> Result<Option<LockHolder>, ErrorChain> {
    for path in files {
        match trust::open_regular(path).map_err(TryLockError::Error).and_then(|file| file.try_lock_shared()) {
            Err(TryLockError::WouldBlock) => return Ok(Some(LockHolder { pid: None, command: None })),
            Err(TryLockError::Error(error)) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(
                    ErrorChain::from(error).context(format!("a server may be using {}", path.display()))
                );
            }
            _ => {}
        }
    }
    Ok(None)
}

fn find_among_locks(locks: &[Lock], files: &[&Path]) -> Option<LockHolder> {
    files.iter().find_map(|file| {
        let about = file.metadata().ok()?;
        let of_file = |lock: &&Lock| lock.inode == about.ino() && lock.may_be_on(about.dev());
        let lock = locks.iter().find(|lock| of_file(lock) && lock.device == about.dev());
        let lock = lock.or_else(|| locks.iter().find(|lock| of_file(lock)))?;
        let opened = || {
            find_process_with_open_file(file, &locks.iter().filter_map(|lock| lock.pid).collect::<Vec<_>>())
        };
        // An overlay or btrfs shows another device: then the process must have this file open.
        if lock.device != about.dev() {
            return opened().map(lock_holder_with_name);
        }
        Some(match lock.pid.or_else(opened) {
            Some(pid) => lock_holder_with_name(pid),
            None => LockHolder { pid: None, command: None },
        })
    })
}

/// A lock of `/proc/locks`.
#[derive(Debug, PartialEq, Eq)]
struct Lock {
    /// `None` for a lock of an open file description, which has no process.
    pid: Option<u32>,
    device: u64,
    inode: u64,
}

impl Lock {
    /// `1: FLOCK  ADVISORY  WRITE 1234 fe:01:5678 0 EOF`; waiting locks have `->` behind the number.
    fn parse(line: &str) -> Option<Lock> {
        let words: Vec<&str> = line.split_whitespace().collect();
        if words.get(1) == Some(&"->") || !matches!(words.get(1), Some(&"FLOCK" | &"OFDLCK" | &"POSIX")) {
            return None;
        }
        let pid = words.get(4)?.parse().ok();
        let mut place = words.get(5)?.split(':');
        let mut hex = || u32::from_str_radix(place.next()?, 16).ok();
        let device = os::join_device(hex()?, hex()?);
        let inode = place.next()?.parse().ok()?;
        Some(Lock { pid, device, inode })
    }

    fn may_be_on(&self, device: u64) -> bool {
        self.device == device || os::split_device(device).0 == 0
    }
}

/// A process that has this very file open: those in `first` are asked first, then all.
fn find_process_with_open_file(file: &Path, first: &[u32]) -> Option<u32> {
    let wanted = file.canonicalize().ok()?;
    let all =
        fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    first.iter().copied().chain(all).find(|pid| {
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).any(|target| target == wanted)
    })
}

fn lock_holder_with_name(pid: u32) -> LockHolder {
    let command = trust::read_text(format!("/proc/{pid}/comm")).ok().map(|name| name.trim().to_owned());
    LockHolder { pid: Some(pid), command }
}

/// The process that has locked a database at or below this path, such as `etcd (pid 7)`. ZooKeeper takes no lock.
pub fn find_server_on(path: &Path) -> Option<String> {
    let databases =
        ["member/snap/db", "snap/db", "vault.db", "raft/raft.db", "raft/wal/wal-meta.db", "raft.db"];
    let files: Vec<_> = databases.iter().map(|below| path.join(below)).chain([path.to_owned()]).collect();
    let files: Vec<&Path> = files.iter().map(|file| file.as_path()).filter(|file| file.is_file()).collect();
    let holder = find_lock_holder(&files).ok()??;
    let name = holder.command.unwrap_or_else(|| "a process".to_owned());
    Some(holder.pid.map_or_else(|| name.clone(), |pid| format!("{name} (pid {pid})")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_lines_are_parsed() {
        let parsed = Lock::parse("1: FLOCK  ADVISORY  WRITE 1234 fe:01:5678 0 EOF").expect("a lock");
        assert_eq!((parsed.pid, parsed.inode), (Some(1234), 5678));
        assert_eq!(parsed.device, rustix::fs::makedev(0xfe, 1));
        assert_eq!(Lock::parse("3: OFDLCK ADVISORY  WRITE -1 08:02:9 0 EOF").expect("a lock").pid, None);
        assert_eq!(Lock::parse("3: -> FLOCK  ADVISORY  WRITE 9 08:02:9 0 EOF"), None);
        assert_eq!(Lock::parse("nonsense"), None);
    }

    #[test]
    fn locks_are_detected() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("db");
        let file = fs::File::create(&path).expect("a file");
        assert_eq!(find_lock_holder(&[&path]).expect("known"), None);
        assert_eq!(try_locks(&[&path]), Ok(None));
        file.lock().expect("a lock");
        assert!(matches!(try_locks(&[&folder.path().join("none"), &path]), Ok(Some(_))));
        let holder = find_lock_holder(&[&folder.path().join("none"), &path]).expect("known").expect("held");
        assert_eq!(holder.pid, Some(std::process::id()));
    }
}
