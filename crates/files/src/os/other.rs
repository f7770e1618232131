//! Other Unix systems. What has no safe substitute fails, and with it labs in a sandbox and commands under a lock.

use rustix::fs::OFlags;
use rustix::io::{Errno, Result};
use rustix::net::RecvFlags;
use rustix::process::{Pid, Signal};
use rustix::time::{ClockId, Timespec};
use std::fs::File;
use std::io;
use std::os::fd::{BorrowedFd, OwnedFd};

pub const ENTRY_ONLY: OFlags = OFlags::RDONLY.union(OFlags::NONBLOCK).union(OFlags::NOCTTY);

/// On macOS it goes on during sleep: see clock_gettime(3).
pub const BOOT_CLOCK: ClockId = ClockId::Monotonic;

pub const RECEIVE_PRIVATELY: RecvFlags = RecvFlags::empty();

pub fn reopen(_: &OwnedFd, _: OFlags) -> Result<OwnedFd> {
    Err(Errno::NOENT)
}

pub fn is_in_proc(_: &OwnedFd) -> Result<bool> {
    Ok(false)
}

pub fn drop_cached(_: &File, _: u64) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn sync_file_system(_: &File) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn create_memory_file(_: &str) -> Result<OwnedFd> {
    Err(Errno::NOTSUP)
}

pub fn total_memory_bytes() -> Option<u64> {
    None
}

pub fn die_with_parent() -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn adopt_orphans() -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn open_process(_: Pid) -> Result<OwnedFd> {
    Err(Errno::NOTSUP)
}

pub fn signal_process(_: &OwnedFd, _: Signal) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn create_boot_timer() -> Result<OwnedFd> {
    Err(Errno::NOTSUP)
}

pub fn set_boot_timer(_: BorrowedFd<'_>, _: Timespec) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn start_loopback() -> io::Result<()> {
    Err(Errno::NOTSUP.into())
}

pub fn find_connection_user(_: u16, _: u16) -> Result<Option<u32>> {
    Err(Errno::NOTSUP)
}
