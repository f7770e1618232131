//! `/proc/locks`: finds the holder of a lock without taking the lock.

/// Whether any process holds an exclusive lock on the file with this device and inode.
///
/// The kernel lists the device of the super block. On btrfs, overlayfs and NFS, `stat` can report another one. Both are
/// anonymous devices (major 0), so for these only the inode is compared: a false lock is better than a torn copy.
pub(super) fn is_exclusively_locked(locks: &str, dev: u64, ino: u64) -> bool {
    exclusive_locks(locks, dev, ino).next().is_some()
}

/// Processes that hold an exclusive lock on the file. For a lock of an open file description, the process is not listed.
pub(super) fn exclusive_holders(locks: &str, dev: u64, ino: u64) -> Vec<u32> {
    exclusive_locks(locks, dev, ino).filter_map(|lock| lock.pid).collect()
}

fn exclusive_locks(locks: &str, dev: u64, ino: u64) -> impl Iterator<Item = FileLock> {
    let (major, minor) = crate::os::split_device(dev);
    locks.lines().filter_map(parse_lock).filter(move |lock| {
        let device = (lock.major, lock.minor) == (major, minor) || (lock.major == 0 && major == 0);
        lock.exclusive && lock.ino == ino && device
    })
}

struct FileLock {
    pid: Option<u32>,
    exclusive: bool,
    major: u64,
    minor: u64,
    ino: u64,
}

/// `1: FLOCK ADVISORY WRITE PID MAJOR:MINOR:INODE START END`. A waiting lock has `->` after its number.
fn parse_lock(line: &str) -> Option<FileLock> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    let [_, kind, _, access, pid, file, ..] = fields.as_slice() else { return None };
    if !matches!(*kind, "FLOCK" | "POSIX" | "OFDLCK") {
        return None;
    }
    let mut parts = file.split(':');
    let mut hex = || u64::from_str_radix(parts.next()?, 16).ok();
    let major = hex()?;
    let minor = hex()?;
    let ino = parts.next()?.parse().ok()?;
    Some(FileLock { pid: pid.parse().ok(), exclusive: *access == "WRITE", major, minor, ino })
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
