//! `/proc/locks`: finds the holder of a lock without taking the lock.

use crate::procfs::{Lock, LockKind, list_held_locks};

/// Whether any process holds an exclusive lock on the file with this device and inode.
///
/// The kernel lists the device of the super block. On btrfs, overlayfs and NFS, `stat` can report another one. Both are
/// anonymous devices (major 0), so for these only the inode is compared: a false lock is better than a torn copy.
pub(super) fn is_exclusively_locked(locks: &str, dev: u64, ino: u64) -> bool {
    exclusive_locks(locks, dev, ino).next().is_some()
}

/// Processes that hold an exclusive lock on the file. For a lock of an open file description, the process is not listed.
pub(super) fn exclusive_holders(locks: &str, dev: u64, ino: u64) -> Vec<u32> {
    exclusive_locks(locks, dev, ino).filter_map(|lock| lock.pid?.try_into().ok()).collect()
}

fn exclusive_locks(locks: &str, dev: u64, ino: u64) -> impl Iterator<Item = Lock> {
    let (major, minor) = crate::os::split_device(dev);
    list_held_locks(locks.as_bytes()).filter(move |lock| {
        let device =
            (lock.devmaj.into(), lock.devmin.into()) == (major, minor) || (lock.devmaj == 0 && major == 0);
        matches!(lock.kind, LockKind::Write) && lock.inode == ino && device
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCKS: &str = "1: FLOCK  ADVISORY  WRITE 5892 fe:00:5595389 0 EOF\n\
        2: FLOCK  ADVISORY  READ 5892 fe:00:10 0 EOF\n\
        3: OFDLCK ADVISORY  WRITE -1 fe:00:11 0 EOF\n\
        4: -> POSIX  ADVISORY  WRITE 7 fe:00:12 0 EOF\n\
        5: LEASE  ACTIVE    WRITE 7 fe:00:13 0 EOF\n\
        6: POSIX  ADVISORY  WRITE 7 00:2b:14 0 EOF\n";

    #[test]
    fn only_a_held_exclusive_lock_counts() {
        let on = |major, minor, ino| is_exclusively_locked(LOCKS, rustix::fs::makedev(major, minor), ino);
        assert!(on(0xfe, 0, 5_595_389) && on(0xfe, 0, 11));
        for (ino, why) in [(10, "shared"), (12, "waits"), (13, "no lock"), (15, "no such file")] {
            assert!(!on(0xfe, 0, ino), "{why}");
        }
        assert!(!on(0xfd, 0, 11), "another device");
        assert_eq!(exclusive_holders(LOCKS, rustix::fs::makedev(0xfe, 0), 5_595_389), [5892]);
        assert!(exclusive_holders(LOCKS, rustix::fs::makedev(0xfe, 0), 11).is_empty(), "no process is named");
        assert!(on(0, 0x2b, 14) && on(0, 0x99, 14), "anonymous devices differ");
    }
}
