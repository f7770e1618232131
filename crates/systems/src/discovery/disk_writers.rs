//! The other programs of this machine that write to the device of a data directory.

use crate::facts::DiskWriter;
use crate::{procfs, trust};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Between the two readings of the counters.
const WINDOW: Duration = Duration::from_millis(300);

/// Descriptors that are looked at in one process.
const MAX_FILES: usize = 4096;

/// For each directory, the busiest first. Only root sees the processes of other users.
pub(super) fn find_disk_writers(dirs: &[PathBuf]) -> Vec<Vec<DiskWriter>> {
    let before = read_written_bytes();
    std::thread::sleep(WINDOW);
    let mut writers = vec![Vec::new(); dirs.len()];
    for (pid, bytes) in read_written_bytes() {
        let written = bytes.saturating_sub(before.get(&pid).copied().unwrap_or(bytes));
        if written == 0 {
            continue;
        }
        let files = list_written_files(pid);
        for (dir, writers) in dirs.iter().zip(&mut writers) {
            let Ok(own) = std::fs::metadata(dir) else { continue };
            let disks = list_disks(own.dev());
            let is_server = files.iter().any(|(path, _)| path.starts_with(dir));
            let shared =
                files.iter().find(|(_, device)| list_disks(*device).iter().any(|disk| disks.contains(disk)));
            if let Some((path, _)) = shared.filter(|_| !is_server) {
                writers.push(DiskWriter {
                    pid,
                    program: trust::read_text(format!("/proc/{pid}/comm"))
                        .unwrap_or_default()
                        .trim()
                        .to_owned(),
                    file: path.display().to_string(),
                    bytes_per_second: (written as f64 / WINDOW.as_secs_f64()) as u64,
                });
            }
        }
    }
    for writers in &mut writers {
        writers.sort_by_key(|writer| std::cmp::Reverse(writer.bytes_per_second));
    }
    writers
}

/// `write_bytes` of proc_pid_io(5): what a process has caused to be sent to a device.
fn read_written_bytes() -> BTreeMap<u32, u64> {
    let read = |entry: std::fs::DirEntry| {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        let counters = trust::read_text(entry.path().join("io")).ok()?;
        Some((pid, procfs::find_number(counters.as_bytes(), "write_bytes:")?))
    };
    std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(read).collect()
}

/// The regular files that a process has open for writing, with their devices. Its output does not count.
fn list_written_files(pid: u32) -> Vec<(PathBuf, u64)> {
    let describe = |entry: std::fs::DirEntry| {
        // The mode of the link is that in which the file was opened.
        let is_written = entry.metadata().ok()?.mode() & 0o200 != 0 && entry.file_name() != "2";
        let about = std::fs::metadata(entry.path()).ok().filter(|about| is_written && about.is_file())?;
        Some((std::fs::read_link(entry.path()).ok()?, about.dev()))
    };
    let descriptors = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    descriptors.take(MAX_FILES).filter_map(describe).collect()
}

/// The disks below a device: partitions, LVM and RAID share them. A device that sysfs lacks is its own.
fn list_disks(device: u64) -> Vec<PathBuf> {
    let (major, minor) = crate::os::split_device(device);
    let link = format!("/sys/dev/block/{major}:{minor}");
    list_disks_below(Path::new(&link))
}

fn list_disks_below(link: &Path) -> Vec<PathBuf> {
    let Ok(mut device) = link.canonicalize() else { return vec![link.to_owned()] };
    if device.join("partition").exists() {
        device.pop();
    }
    let lower = std::fs::read_dir(device.join("slaves")).into_iter().flatten().flatten();
    let disks: Vec<PathBuf> = lower.flat_map(|entry| list_disks_below(&entry.path())).collect();
    if disks.is_empty() { vec![device] } else { disks }
}
