//! The process that has locked a file, found without taking a lock: `/proc/locks` lists every lock by device and inode.

use crate::error::{ErrorChain, ErrorContext};
use crate::facts::LockHolder;
use crate::procfs::{Lock, list_held_locks};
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
    let locks: Vec<Lock> = list_held_locks(&table).collect();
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
        let is_anonymous = os::split_device(about.dev()).0 == 0;
        let of_file =
            |lock: &&Lock| lock.inode == about.ino() && (is_anonymous || find_device(lock) == about.dev());
        let lock = locks.iter().find(|lock| of_file(lock) && find_device(lock) == about.dev());
        let lock = lock.or_else(|| locks.iter().find(|lock| of_file(lock)))?;
        let opened =
            || find_process_with_open_file(file, &locks.iter().filter_map(find_pid).collect::<Vec<_>>());
        // An overlay or btrfs shows another device: then the process must have this file open.
        if find_device(lock) != about.dev() {
            return opened().map(lock_holder_with_name);
        }
        Some(match find_pid(lock).or_else(opened) {
            Some(pid) => lock_holder_with_name(pid),
            None => LockHolder { pid: None, command: None },
        })
    })
}

fn find_device(lock: &Lock) -> u64 {
    os::join_device(lock.devmaj, lock.devmin)
}

/// The holder on another machine, as with NFS, has a negative number.
fn find_pid(lock: &Lock) -> Option<u32> {
    lock.pid?.try_into().ok()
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
