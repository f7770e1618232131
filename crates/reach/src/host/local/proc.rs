//! Processes of this machine.

use super::super::error::PathError;
use super::super::process::{self, Process, ProcessId, Signal};
use crate::os;
use crate::procfs::{ProcessStat, find_effective_id};
use rustix::io::Errno;
use rustix::process::Pid;
use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Linux allows 6 MiB for the arguments and the environment of a process.
const MAX_FILE_BYTES: u64 = 16 << 20;

pub(in crate::host) fn list_processes(prefixes: &[&str]) -> Result<Vec<Process>, PathError> {
    if !os::IS_LINUX {
        return Err(std::io::Error::other(os::NO_LOCAL_SERVERS).into());
    }
    let mut found: Vec<Process> = list_user_pids()?.filter_map(|pid| read_process(pid, prefixes)).collect();
    found.sort_by_key(|process| process.id.pid);
    Ok(found)
}

/// State and parent of every process, also of those that have exited and were not waited for.
pub fn list_stats() -> Vec<(u32, ProcessStat)> {
    let Ok(pids) = list_user_pids() else { return Vec::new() };
    pids.filter_map(|pid: u32| Some((pid, read_stat_line(&PathBuf::from(format!("/proc/{pid}")))?))).collect()
}

/// Most entries of `/proc` are kernel threads. They are children of `kthreadd`, which is process 2 outside of containers.
fn list_user_pids() -> std::io::Result<impl Iterator<Item = u32>> {
    let parent = Path::new("/proc/2/task/2");
    let is_kthreadd = read_stat_line(parent).is_some_and(|stat| stat.is_kernel_thread());
    let children = is_kthreadd.then(|| read_proc_file(parent, "children")).flatten().unwrap_or_default();
    let kernel: BTreeSet<u32> =
        String::from_utf8_lossy(&children).split(' ').filter_map(|pid| pid.parse().ok()).collect();
    let pids = fs::read_dir("/proc")?.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    Ok(pids.filter(move |pid| !kernel.contains(pid)))
}

/// `None` for a kernel thread, and for a process that has exited.
pub fn read_process(pid: u32, prefixes: &[&str]) -> Option<Process> {
    let dir = PathBuf::from(format!("/proc/{pid}"));
    let before = read_stat_line(&dir).filter(|stat| stat.is_user_process())?;
    let status = read_proc_file(&dir, "status")?;
    let found = Process {
        id: ProcessId { pid, start_ticks: before.start_ticks },
        argv: process::split_arguments(&read_proc_file(&dir, "cmdline")?),
        env: read_environment(&dir, prefixes),
        uid: find_effective_id(&status, "Uid:")?,
        gid: find_effective_id(&status, "Gid:")?,
        cwd: fs::read_link(dir.join("cwd")).ok(),
        exe: fs::read_link(dir.join("exe")).ok(),
    };
    // If the process id was reused in the meantime, the files belong to different processes.
    let after = read_stat_line(&dir)?;
    (after.start_ticks == before.start_ticks && !after.is_dead()).then_some(found)
}

fn read_environment(dir: &Path, prefixes: &[&str]) -> Option<Vec<(std::ffi::OsString, std::ffi::OsString)>> {
    if prefixes.is_empty() {
        return Some(Vec::new());
    }
    Some(process::filter_variables(&read_proc_file(dir, "environ")?, prefixes))
}

/// Files in `/proc` have size 0, so without this capacity they would be read in pieces of a few bytes.
#[expect(clippy::disallowed_methods, reason = "files of /proc/PID are the kernel's, and there are thousands")]
fn read_proc_file(dir: &Path, name: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(4096);
    fs::File::open(dir.join(name)).ok()?.take(MAX_FILE_BYTES).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

fn read_stat_line(dir: &Path) -> Option<ProcessStat> {
    ProcessStat::parse(&read_proc_file(dir, "stat")?)
}

/// Uses a descriptor of the process, so that its id cannot be reused between the check of the start time and the signal.
pub(in crate::host) fn send_signal(process: ProcessId, signal: Signal) -> Result<(), PathError> {
    let pid = i32::try_from(process.pid).ok().and_then(Pid::from_raw).ok_or(Errno::SRCH)?;
    let descriptor = os::open_process(pid)?;
    let stat = read_stat_line(&PathBuf::from(format!("/proc/{}", process.pid)));
    if !stat.is_some_and(|stat| stat.start_ticks == process.start_ticks && !stat.is_dead()) {
        return Err(Errno::SRCH.into());
    }
    Ok(os::signal_process(&descriptor, signal.to_rustix())?)
}
