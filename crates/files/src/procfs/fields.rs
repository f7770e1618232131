//! Files with a name and its values on each line. `name` is the start of that line, such as `Uid:`.

use std::str::SplitWhitespace;

/// Other lines need not be UTF-8: a process chooses its own name.
fn find_values<'a>(file: &'a [u8], name: &str) -> Option<SplitWhitespace<'a>> {
    let values = file.split(|byte| *byte == b'\n').find_map(|line| line.strip_prefix(name.as_bytes()))?;
    Some(str::from_utf8(values).ok()?.split_whitespace())
}

/// The first value, which in `limits` is the soft limit.
pub fn find_number(file: &[u8], name: &str) -> Option<u64> {
    find_values(file, name)?.next()?.parse().ok()
}

/// Reads a field that is given in KiB, and returns it in bytes.
pub fn find_kibibytes(file: &[u8], name: &str) -> Option<u64> {
    find_number(file, name)?.checked_mul(1024)
}

/// Returns the effective id from the line `Uid:` or `Gid:` in `status`.
pub fn find_effective_id(status: &[u8], name: &str) -> Option<u32> {
    find_values(status, name)?.nth(1)?.parse().ok()
}

/// Signal n is bit n-1.
pub fn find_signal_mask(status: &[u8], name: &str) -> Option<u64> {
    u64::from_str_radix(find_values(status, name)?.next()?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use procfs_core::process::{Io, Status};
    use procfs_core::{FromRead, Meminfo};

    #[test]
    fn the_effective_id_is_the_second() {
        let status = b"Name:\tx\nUid:\t1\t2\t3\t4\nGid:\t5\t6\t7\t8\n";
        assert_eq!(
            (find_effective_id(status, "Uid:"), find_effective_id(status, "Gid:")),
            (Some(2), Some(6))
        );
    }

    #[test]
    fn the_ignored_signals_are_a_mask() {
        let status = b"SigBlk:\t0000000000000000\nSigIgn:\t0000000000001001\n";
        let ignored = find_signal_mask(status, "SigIgn:").expect("a mask");
        assert_eq!((ignored & 1, ignored >> 12 & 1, ignored >> 1 & 1), (1, 1, 0));
    }

    #[test]
    fn reads_total_memory() {
        assert_eq!(find_kibibytes(b"MemTotal:       16 kB\nMemFree: 1 kB\n", "MemTotal:"), Some(16_384));
        assert_eq!(find_kibibytes(b"MemFree: 1 kB\n", "MemTotal:"), None);
    }

    /// gVisor (pkg/sentry/fsimpl/proc) has written `SwapCache` and `char`, and left out `Slab` and the signals.
    #[test]
    fn the_library_refuses_the_files_of_a_sandbox() {
        let names = "MemTotal MemFree MemAvailable Buffers Cached SwapCache Active Inactive SwapTotal SwapFree Dirty Writeback Mapped";
        let meminfo = names.replace(' ', ": 2 kB\n") + ": 2 kB\n";
        assert!(Meminfo::from_read(meminfo.as_bytes()).is_err());
        assert_eq!(find_kibibytes(meminfo.as_bytes(), "MemTotal:"), Some(2048));

        let status = b"Name:\tetcd\nState:\tS (sleeping)\nTgid:\t7\nPid:\t7\nPPid:\t1\nTracerPid:\t0\nFDSize:\t9\nVmRSS:\t2 kB\nThreads:\t1\n";
        assert!(Status::from_read(&status[..]).is_err());
        assert_eq!(find_kibibytes(status, "VmRSS:"), Some(2048));

        let io = b"char: 1\nwchar: 1\nsyscr: 1\nsyscw: 1\nread_bytes: 1\nwrite_bytes: 5\ncancelled_write_bytes: 0\n";
        assert!(Io::from_read(&io[..]).is_err());
        assert_eq!(find_number(io, "write_bytes:"), Some(5));
    }
}
