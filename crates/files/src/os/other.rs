//! macOS. What has no safe substitute fails; the commands that need it call [`super::require_linux`] first.

use super::DirectoryEntry;
use rustix::fs::{AtFlags, FileType, Mode, OFlags};
use rustix::io::{Errno, Result};
use rustix::net::RecvFlags;
use rustix::process::{Pid, Resource, Rlimit, Signal};
use rustix::time::{ClockId, Timespec};
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::fs::FileTypeExt;

pub const IS_LINUX: bool = false;

pub const SOCKET_PATH_BYTES: usize = 103;

pub const ENTRY_ONLY: OFlags = OFlags::RDONLY.union(OFlags::NONBLOCK).union(OFlags::NOCTTY);

/// On macOS this clock keeps running during sleep: see clock_gettime(3).
pub const BOOT_CLOCK: ClockId = ClockId::Monotonic;

pub const RECEIVE_PRIVATELY: RecvFlags = RecvFlags::empty();

pub fn reopen(_: &OwnedFd, _: OFlags) -> Result<OwnedFd> {
    Err(Errno::NOENT)
}

/// A link cannot be held open, so it must be the same one after its target was read. A rename changes its `ctime`.
pub fn read_entry(dir: &OwnedFd, name: &OsStr) -> Result<DirectoryEntry> {
    let about = rustix::fs::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW)?;
    let mut link_target = None;
    if FileType::from_raw_mode(about.st_mode) == FileType::Symlink {
        link_target = Some(rustix::fs::readlinkat(dir, name, Vec::new())?);
        let after = rustix::fs::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW)?;
        if (after.st_ino, after.st_ctime, after.st_ctime_nsec)
            != (about.st_ino, about.st_ctime, about.st_ctime_nsec)
        {
            return Err(Errno::AGAIN);
        }
    }
    Ok(DirectoryEntry { about, link_target, is_link_of_proc: false })
}

/// A terminal starts with 256, and each connection through a relay takes three.
pub fn allow_enough_open_files() {
    // macOS refuses more than this, although its hard limit is infinite.
    const OPEN_MAX: u64 = 10_240;
    let limit = rustix::process::getrlimit(Resource::Nofile);
    let wanted = limit.maximum.map_or(OPEN_MAX, |most| most.min(OPEN_MAX));
    let current = limit.current.map(|current| current.max(wanted));
    let _ = rustix::process::setrlimit(Resource::Nofile, Rlimit { current, ..limit });
}

pub fn drop_cached(_: &File, _: u64) -> Result<()> {
    Err(Errno::NOTSUP)
}

pub fn sync_file_system(_: &File) -> Result<()> {
    rustix::fs::sync();
    Ok(())
}

/// It has no name and is only for this user, but may reach the disk.
pub fn create_memory_file(_: &str) -> Result<OwnedFd> {
    tempfile::tempfile().map(OwnedFd::from).map_err(to_errno)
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

/// Knows only the connections of this process, which is the only client of its relays.
pub fn find_connection_user(from: u16, to: u16) -> Result<Option<u32>> {
    let mut sockets = list_own_sockets().map_err(to_errno)?.peekable();
    // The caller listens, so it has at least one.
    sockets.peek().ok_or(Errno::NOTSUP)?;
    Ok(sockets.any(|socket| connects_ports(&socket, from, to)).then(|| rustix::process::geteuid().as_raw()))
}

/// Opening an entry of `/dev/fd` duplicates the descriptor, also that of a socket (XNU's devfs_fdesc_support.c).
fn list_own_sockets() -> io::Result<impl Iterator<Item = TcpStream>> {
    let paths = std::fs::read_dir("/dev/fd")?.flatten().map(|entry| entry.path());
    let sockets = paths.filter(|path| path.metadata().is_ok_and(|about| about.file_type().is_socket()));
    let copies =
        sockets.flat_map(|path| rustix::fs::open(path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty()));
    Ok(copies.map(TcpStream::from))
}

fn connects_ports(socket: &TcpStream, from: u16, to: u16) -> bool {
    [socket.local_addr().ok(), socket.peer_addr().ok()]
        == [from, to].map(|port| Some(SocketAddr::from((Ipv4Addr::LOCALHOST, port))))
}

fn to_errno(error: io::Error) -> Errno {
    Errno::from_io_error(&error).unwrap_or(Errno::IO)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// On macOS, `/tmp` and `/var` are links.
    #[test]
    fn entries_are_read_as_on_linux() {
        let top = tempfile::tempdir().expect("a directory");
        std::fs::write(top.path().join("file"), "").expect("written");
        std::os::unix::fs::symlink("private/tmp", top.path().join("link")).expect("linked");
        let dir = rustix::fs::open(top.path(), ENTRY_ONLY, Mode::empty()).expect("opened");
        for name in [".", "file", "link", "missing"].map(OsStr::new) {
            let [portable, native] = [read_entry(&dir, name), crate::os::read_entry(&dir, name)]
                .map(|entry| entry.map(|entry| (entry.about.st_ino, entry.link_target)));
            assert_eq!(portable, native, "{name:?}");
        }
    }

    /// A relay has the accepted end of every connection, also of one that another user has made.
    #[test]
    fn only_the_calling_end_makes_a_connection_our_own() {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
        let address = listener.local_addr().expect("bound");
        let client = TcpStream::connect(address).expect("connected");
        let (accepted, from) = listener.accept().expect("accepted");
        assert!(connects_ports(&client, from.port(), address.port()));
        assert!(!connects_ports(&accepted, from.port(), address.port()));
    }
}
