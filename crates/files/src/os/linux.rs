use super::DirectoryEntry;
use rustix::fs::{FileType, Mode, OFlags};
use rustix::io::{Errno, Result};
use rustix::net::{AddressFamily, RecvFlags, SocketFlags, SocketType};
use rustix::process::{Pid, Signal};
use rustix::time::{ClockId, Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec};
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};

pub const IS_LINUX: bool = true;

/// `sun_path`, without its NUL.
pub const SOCKET_PATH_BYTES: usize = 107;

/// Opens the entry of a directory, and not the file or device behind it.
pub const ENTRY_ONLY: OFlags = OFlags::PATH;

/// Goes on while the machine is suspended.
pub const BOOT_CLOCK: ClockId = ClockId::Boottime;

/// Programs that this process starts do not inherit a descriptor that it receives.
pub const RECEIVE_PRIVATELY: RecvFlags = RecvFlags::CMSG_CLOEXEC;

/// Opens a file that was opened with [`ENTRY_ONLY`] again, by its descriptor. `ENOENT` where only its name can be used.
pub fn reopen(entry: &OwnedFd, flags: OFlags) -> Result<OwnedFd> {
    rustix::fs::open(format!("/proc/self/fd/{}", entry.as_raw_fd()), flags, Mode::empty())
}

/// The owner and the target are those of the same link, even if it is replaced meanwhile.
pub fn read_entry(dir: &OwnedFd, name: &OsStr) -> Result<DirectoryEntry> {
    let entry =
        rustix::fs::openat(dir, name, ENTRY_ONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
    let about = rustix::fs::fstat(&entry)?;
    let is_link = FileType::from_raw_mode(about.st_mode) == FileType::Symlink;
    Ok(DirectoryEntry {
        about,
        link_target: is_link.then(|| rustix::fs::readlinkat(&entry, "", Vec::new())).transpose()?,
        is_link_of_proc: is_link && rustix::fs::fstatfs(&entry)?.f_type == rustix::fs::PROC_SUPER_MAGIC,
    })
}

/// Linux's usual limit is enough, and the commands of `lock exec` would inherit a higher one.
pub fn allow_enough_open_files() {}

/// Takes the file out of the page cache, from this offset on.
pub fn drop_cached(file: &File, offset: u64) -> Result<()> {
    rustix::fs::fadvise(file, offset, None, rustix::fs::Advice::DontNeed)
}

/// Writes all changes of the file system that has this file.
pub fn sync_file_system(file: &File) -> Result<()> {
    rustix::fs::syncfs(file)
}

/// A file that never reaches a disk.
pub fn create_memory_file(name: &str) -> Result<OwnedFd> {
    rustix::fs::memfd_create(name, rustix::fs::MemfdFlags::CLOEXEC)
}

pub fn total_memory_bytes() -> Option<u64> {
    let memory = rustix::system::sysinfo();
    (memory.totalram as u64).checked_mul(u64::from(memory.mem_unit))
}

/// The kernel kills this process when its parent ends.
pub fn die_with_parent() -> Result<()> {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))
}

/// Descendants whose parent has ended become children of this process.
pub fn adopt_orphans() -> Result<()> {
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))
}

/// The descriptor stays with this process even if its id is used again.
pub fn open_process(pid: Pid) -> Result<OwnedFd> {
    rustix::process::pidfd_open(pid, rustix::process::PidfdFlags::empty())
}

pub fn signal_process(process: &OwnedFd, signal: Signal) -> Result<()> {
    rustix::process::pidfd_send_signal(process, signal)
}

/// A timer on [`BOOT_CLOCK`]. Its descriptor is read like a pipe.
pub fn create_boot_timer() -> Result<OwnedFd> {
    rustix::time::timerfd_create(TimerfdClockId::Boottime, TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK)
}

/// It expires once. A time of zero switches it off.
pub fn set_boot_timer(timer: BorrowedFd<'_>, at: Timespec) -> Result<()> {
    let once = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: at };
    rustix::time::timerfd_settime(timer, TimerfdTimerFlags::ABSTIME, &once).map(drop)
}

/// `ip link set lo up`, without iproute2. The message is an `nlmsghdr` and an `ifinfomsg`: see rtnetlink(7).
pub fn start_loopback() -> io::Result<()> {
    const RTM_NEWLINK: u16 = 16;
    const REQUEST_WITH_ACK: u16 = 0x1 | 0x4;
    const LOOPBACK_INDEX: u32 = 1;
    const IFF_UP: u32 = 1;
    let mut request = [0; 32];
    request[..4].copy_from_slice(&32_u32.to_ne_bytes());
    request[4..6].copy_from_slice(&RTM_NEWLINK.to_ne_bytes());
    request[6..8].copy_from_slice(&REQUEST_WITH_ACK.to_ne_bytes());
    request[20..].copy_from_slice([LOOPBACK_INDEX, IFF_UP, IFF_UP].map(u32::to_ne_bytes).as_flattened());
    let socket = rustix::net::socket(AddressFamily::NETLINK, SocketType::RAW, None)?;
    rustix::io::write(&socket, &request)?;
    let mut answer = [0; 128];
    rustix::io::read(&socket, &mut answer)?;
    match i32::from_ne_bytes([answer[16], answer[17], answer[18], answer[19]]) {
        0 => Ok(()),
        negative => Err(io::Error::from_raw_os_error(negative.saturating_neg())),
    }
}

/// The user who has made the TCP connection between two ports of 127.0.0.1; `None` if it has ended. The message is an `nlmsghdr`
/// and an `inet_diag_req_v2`, and the answer has an `inet_diag_msg`: see sock_diag(7).
pub fn find_connection_user(from: u16, to: u16) -> Result<Option<u32>> {
    const SOCK_DIAG_BY_FAMILY: u16 = 20;
    const REQUEST: u16 = 1;
    const INET_AND_TCP: [u8; 2] = [2, 6];
    const LOOPBACK: [u8; 4] = [127, 0, 0, 1];
    let mut request = [0; 72];
    request[..4].copy_from_slice(&72_u32.to_ne_bytes());
    request[4..8].copy_from_slice([SOCK_DIAG_BY_FAMILY, REQUEST].map(u16::to_ne_bytes).as_flattened());
    request[16..18].copy_from_slice(&INET_AND_TCP);
    // Any state, and below any cookie.
    request[20..24].fill(0xff);
    request[24..28].copy_from_slice([from, to].map(u16::to_be_bytes).as_flattened());
    request[28..32].copy_from_slice(&LOOPBACK);
    request[44..48].copy_from_slice(&LOOPBACK);
    request[64..].fill(0xff);
    let socket = rustix::net::socket_with(
        AddressFamily::NETLINK,
        SocketType::RAW,
        SocketFlags::CLOEXEC | SocketFlags::NONBLOCK,
        Some(rustix::net::netlink::SOCK_DIAG),
    )?;
    rustix::io::write(&socket, &request)?;
    let mut answer = [0; 512];
    rustix::io::read(&socket, &mut answer)?;
    let number = |at: usize| u32::from_ne_bytes([answer[at], answer[at + 1], answer[at + 2], answer[at + 3]]);
    if answer[4..6] != request[4..6] {
        // A kernel without tcp_diag answers as for a connection that does not exist.
        return Err(Errno::NOENT);
    }
    let (user, inode) = (number(80), number(84));
    // Without the connection, a listener on that port is found. A closed socket has no inode, and the user 0.
    Ok((answer[20..24] == request[24..28] && inode != 0).then_some(user))
}
