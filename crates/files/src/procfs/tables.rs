//! procfs-core refuses a whole table for one odd row, so it gets one row at a time.

use super::TICKS_PER_SECOND;
use procfs_core::net::{TcpNetEntries, TcpNetEntry};
use procfs_core::{
    ExplicitSystemInfo, FromBufRead, FromBufReadSI, FromRead, KernelStats, Lock, LockType, Locks,
    ProcessCGroup, ProcessCGroups, Uptime,
};
use std::io::Read;

/// The parsers here use neither the boot time nor the page size.
const MACHINE: ExplicitSystemInfo = ExplicitSystemInfo {
    boot_time_secs: 0,
    ticks_per_second: TICKS_PER_SECOND,
    page_size: 0,
    is_little_endian: true,
};

fn split_rows(table: &[u8]) -> impl Iterator<Item = &[u8]> {
    table.split(|byte| *byte == b'\n')
}

/// Parses `net/tcp` or `net/tcp6`. An IPv4 address on an IPv6 socket is returned as IPv4.
pub fn list_tcp_sockets(table: &[u8]) -> impl Iterator<Item = TcpNetEntry> {
    // The library skips the first line as the heading.
    let parsed = split_rows(table).flat_map(|row| TcpNetEntries::from_buf_read(b"\n".chain(row), &MACHINE));
    parsed.flat_map(|sockets| sockets.0).map(|mut socket| {
        for address in [&mut socket.local_address, &mut socket.remote_address] {
            address.set_ip(address.ip().to_canonical());
        }
        socket
    })
}

/// Parses `/proc/locks`, without leases. A lock of an open file description has no process.
pub fn list_held_locks(table: &[u8]) -> impl Iterator<Item = Lock> {
    // `->` marks a process that waits for the lock. The library drops that mark.
    let held = split_rows(table).filter(|row| memchr::memmem::find(row, b"->").is_none());
    let locks = held.flat_map(Locks::from_buf_read).flat_map(|locks| locks.0);
    locks.filter(|lock| !matches!(lock.lock_type, LockType::Other(_)))
}

/// Parses `/proc/PID/cgroup`. The group of version 2 has no controllers.
pub fn list_control_groups(table: &str) -> impl Iterator<Item = ProcessCGroup> {
    split_rows(table.as_bytes()).flat_map(ProcessCGroups::from_buf_read).flatten()
}

/// Parses `/proc/stat`.
pub fn parse_kernel_stats(text: &str) -> Option<KernelStats> {
    KernelStats::from_buf_read(text.as_bytes(), &MACHINE).ok()
}

/// Parses `/proc/uptime`, and returns seconds.
pub fn parse_uptime(text: &[u8]) -> Option<f64> {
    Some(Uptime::from_read(text).ok()?.uptime)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_lines_are_parsed() {
        let parse = |row: &str| list_held_locks(row.as_bytes()).next();
        let parsed = parse("1: FLOCK  ADVISORY  WRITE 1234 fe:01:5678 0 EOF").expect("a lock");
        assert_eq!((parsed.pid, parsed.inode), (Some(1234), 5678));
        assert_eq!(crate::os::join_device(parsed.devmaj, parsed.devmin), rustix::fs::makedev(0xfe, 1));
        assert_eq!(parse("3: OFDLCK ADVISORY  WRITE -1 08:02:9 0 EOF").expect("a lock").pid, None);
        assert!(parse("3: -> FLOCK  ADVISORY  WRITE 9 08:02:9 0 EOF").is_none());
        assert!(parse("nonsense").is_none());
    }

    #[test]
    fn an_odd_row_costs_only_itself() {
        let locks =
            b"1: POSIX  *NOINODE* WRITE 7 <none>:0 0 EOF\n2: POSIX  ADVISORY  WRITE 7 00:2b:14 0 EOF\n";
        assert_eq!(list_held_locks(locks).map(|lock| lock.inode).collect::<Vec<_>>(), [14]);
        let sockets = b"0: \xff\n1: 0100007F:0885 00000000:0000 0A 0:0 0:0 0 1000 0 5\n2: 0100";
        assert_eq!(list_tcp_sockets(sockets).map(|socket| socket.inode).collect::<Vec<_>>(), [5]);
        assert_eq!(
            list_control_groups("odd\n0::/a:b c\n").map(|group| group.pathname).collect::<Vec<_>>(),
            ["/a:b c"]
        );
    }

    #[test]
    fn the_times_of_the_machine_are_read() {
        let stats = parse_kernel_stats("cpu  1 2 3 4\nctxt 0\nbtime 1795600000\nprocesses 0\n");
        assert_eq!(stats.map(|stats| stats.btime), Some(1_795_600_000));
        assert_eq!(parse_uptime(b"12.50 0.00\n"), Some(12.5));
    }
}
