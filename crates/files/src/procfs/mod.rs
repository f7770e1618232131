//! Parsers of the files in `/proc`. They take text, so they also serve for what comes over SSH.
//!
//! - `tables.rs`: `net/tcp`, `locks`, `cgroup`, `uptime` and `/proc/stat`, by procfs-core
//! - `fields.rs`: `status`, `meminfo`, `io` and `limits`, which procfs-core refuses if one field is missing
//! - `stat.rs`: `/proc/PID/stat`, on which procfs-core can panic
//!
//! `mountinfo` (`host/mounts.rs`) and `net/unix` (`lab/sandbox/unix_sockets.rs`) have paths that procfs-core changes. Each parser of
//! our own has a test with the input on which the library fails.

mod fields;
mod stat;
mod tables;

pub use fields::{find_effective_id, find_kibibytes, find_number, find_signal_mask};
pub use procfs_core::net::{TcpNetEntry, TcpState};
pub use procfs_core::{KernelStats, Lock, LockKind, ProcessCGroup};
pub use stat::ProcessStat;
pub use tables::{list_control_groups, list_held_locks, list_tcp_sockets, parse_kernel_stats, parse_uptime};

/// `USER_HZ`, on all architectures of today.
pub const TICKS_PER_SECOND: u64 = 100;
