//! How long a disk takes to make a write durable, measured as etcd's documentation measures it with fio:
//! `fio --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m`.
//!
//! Like fio (and like etcd with its WAL) the file's space is reserved first, so that what is timed is the write and
//! not the growth of the file.

use super::samples::{Bucket, Latency, Samples};
use crate::failure::Failure;
pub use crate::policy::FSYNC_P99_WARN;
use crate::transport::Deadline;
use crate::value::format_rfc3339;
use rustix::fs::{FallocateFlags, fallocate, statfs};
use rustix::io::Errno;
use schemars::JsonSchema;
use serde::Serialize;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::NamedTempFile;

/// What to write.
#[derive(Debug, Clone)]
pub struct DiskPlan {
    /// Where the temporary file is created.
    pub directory: PathBuf,
    pub block: usize,
    /// Bytes in all; a last piece smaller than `block` is not written.
    pub size: u64,
    /// No new write starts after this time.
    pub timeout: Duration,
}

impl DiskPlan {
    /// How many writes it is.
    pub fn write_count(&self) -> u64 {
        self.size / self.block as u64
    }
}

/// Why the measurement ended early.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiskStopReason {
    /// The timeout was reached.
    Timeout,
    /// The user interrupted it.
    Interrupted,
}

/// Result of the measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiskVerdict {
    /// The 99th percentile is within the limit.
    Ok,
    /// The 99th percentile is above the limit.
    Slow,
    /// The directory is in memory: no disk was measured.
    NoDisk,
}

/// Result of `quorate probe disk`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DiskReport {
    /// `quorate.probe-disk/v1`.
    pub schema: &'static str,
    /// When it began, RFC 3339 UTC.
    pub taken_at: String,
    /// Where the temporary file was.
    pub directory: String,
    /// Type of the file system, for example `ext4`; `null` if unknown.
    pub filesystem: Option<&'static str>,
    /// How the file system limits the measurement; `null` if it does not.
    pub caution: Option<&'static str>,
    /// Whether the file's space was reserved first, as fio and etcd do.
    pub preallocated: bool,
    /// Whether the temporary file had no name, so that it is always removed.
    pub unnamed: bool,
    /// Bytes of each write.
    pub block_bytes: u64,
    /// Number of planned writes.
    pub planned: u64,
    /// Number of writes, each followed by an fdatasync.
    pub samples: u64,
    /// Why the measurement ended early; `null` if it did not.
    pub stopped: Option<DiskStopReason>,
    /// Total duration in milliseconds.
    pub duration_ms: f64,
    /// Pairs of write and fdatasync per second.
    pub iops: f64,
    /// Duration of the fdatasync.
    pub fdatasync: Latency,
    /// Duration of the write before it.
    pub write: Latency,
    /// Latency histogram of the fdatasync calls.
    pub histogram: Vec<Bucket>,
    /// Limit for the 99th percentile, in milliseconds.
    pub limit_ms: f64,
    /// Where the limit comes from.
    pub limit_source: String,
    /// `ok`, `slow`, `no-disk`.
    pub verdict: DiskVerdict,
}

/// The measurement, before it is compared with a limit.
#[derive(Debug, Clone)]
pub struct DiskMeasurement {
    filesystem: Option<&'static Filesystem>,
    preallocated: bool,
    unnamed: bool,
    planned: u64,
    block: usize,
    stopped: Option<DiskStopReason>,
    duration_ms: f64,
    syncs: Samples,
    writes: Samples,
}

#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    /// The directory cannot be used.
    #[error("cannot create a temporary file in {}: {reason}", directory.display())]
    Directory { directory: PathBuf, reason: String },
    /// The device is full, or the user's quota is.
    #[error("not enough free space for {bytes} bytes in {}: {source}", directory.display())]
    NoSpace {
        directory: PathBuf,
        /// Size of the temporary file.
        bytes: u64,
        source: io::Error,
    },
    /// A write or a sync failed.
    #[error("{call} failed after {samples} samples: {source}")]
    Call {
        /// `write`, `fdatasync` or `fallocate`.
        call: &'static str,
        /// How many went well before.
        samples: u64,
        source: io::Error,
    },
}

impl From<DiskError> for Failure {
    fn from(error: DiskError) -> Self {
        match &error {
            DiskError::Directory { .. } => {
                Failure::usage(error.to_string()).hint("give a writable directory on the disk to measure")
            }
            DiskError::NoSpace { .. } => Failure::failed(error.to_string())
                .hint("free some disk space, or use a smaller --size (1MiB gives 455 samples)"),
            DiskError::Call { .. } => Failure::failed(error.to_string()),
        }
    }
}

/// Writes and syncs until the plan is done, `stop` says so or the time is up. At least one sample is taken. `progress`
/// is told after each how many there are; what it takes is not measured.
pub fn run_disk_probe(
    plan: &DiskPlan,
    stop: impl Fn() -> bool,
    mut progress: impl FnMut(u64),
) -> Result<DiskMeasurement, DiskError> {
    let filesystem = find_filesystem(&plan.directory);
    let unnamed = filesystem.is_some_and(|f| f.syncs_unnamed);
    let scratch = ScratchFile::create(plan, unnamed)?;
    let preallocated = reserve_space(scratch.file(), plan)?;
    let block = random_block(plan.block);
    let planned = plan.write_count();
    let mut times = SampleTimes::with_capacity(planned);
    let deadline = Deadline::after(plan.timeout);
    let mut stopped = None;
    while (times.syncs.len() as u64) < planned {
        times
            .time_write_and_sync(scratch.file(), &block, deadline)
            .map_err(|error| error.into_disk_error(plan, times.syncs.len()))?;
        progress(times.syncs.len() as u64);
        stopped = match (stop(), deadline.remaining().is_zero()) {
            (true, _) => Some(DiskStopReason::Interrupted),
            (_, true) => Some(DiskStopReason::Timeout),
            _ => continue,
        };
        break;
    }
    let duration_ms = deadline.elapsed_ms();
    // The last write may have used up the time.
    let stopped = stopped.filter(|_| (times.syncs.len() as u64) < planned);
    match (Samples::new(times.syncs), Samples::new(times.writes)) {
        (Some(syncs), Some(writes)) => Ok(DiskMeasurement {
            filesystem,
            preallocated,
            unnamed: scratch.is_unnamed(),
            planned,
            block: plan.block,
            stopped,
            duration_ms,
            syncs,
            writes,
        }),
        _ => Err(CallError("write", io::ErrorKind::InvalidInput.into()).into_disk_error(plan, 0)),
    }
}

impl DiskMeasurement {
    /// The document. `limit` is in milliseconds.
    pub fn to_report(
        &self,
        plan: &DiskPlan,
        taken_at: jiff::Timestamp,
        limit: f64,
        source: String,
    ) -> DiskReport {
        let fdatasync = self.syncs.summarize_latency();
        let verdict = match self.filesystem {
            Some(filesystem) if filesystem.in_memory => DiskVerdict::NoDisk,
            _ if fdatasync.p99_ms <= limit => DiskVerdict::Ok,
            _ => DiskVerdict::Slow,
        };
        DiskReport {
            schema: "quorate.probe-disk/v1",
            taken_at: format_rfc3339(taken_at),
            directory: plan.directory.display().to_string(),
            filesystem: self.filesystem.map(|f| f.name),
            caution: self.filesystem.and_then(|f| f.caution),
            preallocated: self.preallocated,
            unnamed: self.unnamed,
            block_bytes: self.block as u64,
            planned: self.planned,
            samples: self.syncs.count(),
            stopped: self.stopped,
            duration_ms: self.duration_ms,
            iops: self.syncs.count() as f64 / (self.duration_ms / 1000.0),
            fdatasync,
            write: self.writes.summarize_latency(),
            histogram: self.syncs.count_buckets(),
            limit_ms: limit,
            limit_source: source,
            verdict,
        }
    }
}

struct SampleTimes {
    writes: Vec<f64>,
    syncs: Vec<f64>,
}

impl SampleTimes {
    /// Room is bounded: a plan of a terabyte is not memory reserved.
    fn with_capacity(planned: u64) -> SampleTimes {
        let room = planned.min(1 << 20) as usize;
        SampleTimes { writes: Vec::with_capacity(room), syncs: Vec::with_capacity(room) }
    }

    fn time_write_and_sync(
        &mut self,
        mut file: &File,
        block: &[u8],
        clock: Deadline,
    ) -> Result<(), CallError> {
        let began = clock.elapsed_ms();
        file.write_all(block).map_err(|error| CallError("write", error))?;
        let written = clock.elapsed_ms();
        // fdatasync(2): what etcd calls after each append to its WAL.
        file.sync_data().map_err(|error| CallError("fdatasync", error))?;
        let synced = clock.elapsed_ms();
        self.writes.push(written - began);
        self.syncs.push(synced - written);
        Ok(())
    }
}

struct CallError(&'static str, io::Error);

impl CallError {
    fn into_disk_error(self, plan: &DiskPlan, samples: usize) -> DiskError {
        let CallError(call, source) = self;
        let full = matches!(
            source.kind(),
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge
        );
        if full {
            DiskError::NoSpace { directory: plan.directory.clone(), bytes: plan.size, source }
        } else {
            DiskError::Call { call, samples: samples as u64, source }
        }
    }
}

/// A temporary file that goes away: without a name by itself, with one when it is dropped.
enum ScratchFile {
    Unnamed(File),
    Named(NamedTempFile),
}

impl ScratchFile {
    fn create(plan: &DiskPlan, unnamed: bool) -> Result<ScratchFile, DiskError> {
        let made = if unnamed {
            // O_TMPFILE, so that not even kill -9 leaves anything.
            tempfile::tempfile_in(&plan.directory).map(ScratchFile::Unnamed)
        } else {
            tempfile::Builder::new()
                .prefix(".quorate-probe-")
                .tempfile_in(&plan.directory)
                .map(ScratchFile::Named)
        };
        made.map_err(|error| DiskError::Directory {
            directory: plan.directory.clone(),
            reason: system_reason(&error),
        })
    }

    fn file(&self) -> &File {
        match self {
            ScratchFile::Unnamed(file) => file,
            ScratchFile::Named(file) => file.as_file(),
        }
    }

    fn is_unnamed(&self) -> bool {
        matches!(self, ScratchFile::Unnamed(_))
    }
}

/// The operating system's message only: tempfile appends the path of the temporary file.
fn system_reason(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" at path ").next().unwrap_or(&text).to_owned()
}

/// Reserves the file's space; `false` where the file system cannot.
fn reserve_space(file: &File, plan: &DiskPlan) -> Result<bool, DiskError> {
    match fallocate(file, FallocateFlags::empty(), 0, plan.write_count() * plan.block as u64) {
        Ok(()) => Ok(true),
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(false),
        Err(errno) => Err(CallError("fallocate", errno.into()).into_disk_error(plan, 0)),
    }
}

/// Bytes that no device compresses or stores as a hole.
fn random_block(length: usize) -> Vec<u8> {
    let mut state = 0x9e37_79b9_7f4a_7c15_u64;
    let mut next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state as u8
    };
    (0..length).map(|_| next()).collect()
}

/// A file system as far as it matters here.
#[derive(Debug)]
struct Filesystem {
    /// `f_type` of statfs(2).
    magic: u64,
    name: &'static str,
    in_memory: bool,
    /// Whether fdatasync does the same work for a file without a name. btrfs and ZFS do not log such a file, and f2fs
    /// writes a whole checkpoint for it.
    syncs_unnamed: bool,
    caution: Option<&'static str>,
}

const IN_MEMORY_CAUTION: Option<&str> =
    Some("the directory is in memory: fdatasync does nothing there, so the result does not describe a disk");
const OVERLAY_CAUTION: Option<&str> = Some(
    "the directory is in a container's writable layer: the result is for the disk below it, not for the volume of the \
     server",
);
const NETWORK_CAUTION: Option<&str> =
    Some("the directory is on a network file system: its server may answer before the data is on disk");

const FILESYSTEMS: [Filesystem; 13] = [
    disk_filesystem(0xef53, "ext4", true),
    disk_filesystem(0x5846_5342, "xfs", true),
    disk_filesystem(0x9123_683e, "btrfs", false),
    disk_filesystem(0xf2f5_2010, "f2fs", false),
    disk_filesystem(0x2fc1_2fc1, "zfs", false),
    Filesystem { caution: IN_MEMORY_CAUTION, in_memory: true, ..disk_filesystem(0x0102_1994, "tmpfs", true) },
    Filesystem { caution: IN_MEMORY_CAUTION, in_memory: true, ..disk_filesystem(0x8584_58f6, "ramfs", true) },
    Filesystem { caution: OVERLAY_CAUTION, ..disk_filesystem(0x794c_7630, "overlay", false) },
    Filesystem { caution: NETWORK_CAUTION, ..disk_filesystem(0x6969, "nfs", false) },
    Filesystem { caution: NETWORK_CAUTION, ..disk_filesystem(0xff53_4d42, "cifs", false) },
    Filesystem { caution: NETWORK_CAUTION, ..disk_filesystem(0xfe53_4d42, "smb2", false) },
    Filesystem { caution: NETWORK_CAUTION, ..disk_filesystem(0x00c3_6400, "ceph", false) },
    Filesystem { caution: NETWORK_CAUTION, ..disk_filesystem(0x0102_1997, "9p", false) },
];

const fn disk_filesystem(magic: u64, name: &'static str, syncs_unnamed: bool) -> Filesystem {
    Filesystem { magic, name, in_memory: false, syncs_unnamed, caution: None }
}

fn find_filesystem(directory: &Path) -> Option<&'static Filesystem> {
    // The magic is 32 bits wide; on some machines the field is a signed word.
    let magic = statfs(directory).ok()?.f_type as u64 & 0xffff_ffff;
    FILESYSTEMS.iter().find(|f| f.magic == magic)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    fn small_plan(directory: &Path) -> DiskPlan {
        DiskPlan {
            directory: directory.into(),
            block: 512,
            size: 5 * 512 + 100,
            timeout: Duration::from_secs(30),
        }
    }

    #[test]
    fn writes_whole_blocks_and_leaves_nothing() {
        let dir = tempfile::tempdir().expect("a directory");
        let told = Cell::new(0);
        let plan = small_plan(dir.path());
        let measured = run_disk_probe(&plan, || false, |n| told.set(n)).expect("measures");
        let report = measured.to_report(&plan, jiff::Timestamp::UNIX_EPOCH, f64::MAX, "a test".into());
        assert_eq!((report.samples, report.planned, report.stopped, told.get()), (5, 5, None, 5));
        assert_eq!(report.histogram.iter().map(|b| b.count).sum::<u64>(), 5);
        assert!(report.fdatasync.min_ms > 0.0 && report.fdatasync.p50_ms <= report.fdatasync.max_ms);
        assert_eq!(std::fs::read_dir(dir.path()).expect("readable").count(), 0);
    }

    #[test]
    fn the_limit_decides_unless_there_is_no_disk() {
        let dir = tempfile::tempdir().expect("a directory");
        let plan = small_plan(dir.path());
        let mut measured = run_disk_probe(&plan, || false, |_| {}).expect("measures");
        let verdict = |measured: &DiskMeasurement, limit| {
            measured.to_report(&plan, jiff::Timestamp::UNIX_EPOCH, limit, "a test".into()).verdict
        };
        let find = |name| FILESYSTEMS.iter().find(|f| f.name == name);
        measured.filesystem = find("ext4");
        assert_eq!(verdict(&measured, f64::MAX), DiskVerdict::Ok);
        assert_eq!(verdict(&measured, 0.0), DiskVerdict::Slow);
        measured.filesystem = find("tmpfs");
        assert_eq!(verdict(&measured, f64::MAX), DiskVerdict::NoDisk);
    }

    #[test]
    fn a_stop_keeps_what_was_measured() {
        let dir = tempfile::tempdir().expect("a directory");
        let plan = DiskPlan { timeout: Duration::ZERO, ..small_plan(dir.path()) };
        let measured = run_disk_probe(&plan, || false, |_| {}).expect("measures");
        assert_eq!((measured.syncs.count(), measured.stopped), (1, Some(DiskStopReason::Timeout)));
        let measured = run_disk_probe(&plan, || true, |_| {}).expect("measures");
        assert_eq!(measured.stopped, Some(DiskStopReason::Interrupted));
    }

    #[test]
    fn a_named_file_is_removed_too() {
        let dir = tempfile::tempdir().expect("a directory");
        let scratch = ScratchFile::create(&small_plan(dir.path()), false).expect("is made");
        let entries = || std::fs::read_dir(dir.path()).expect("readable").count();
        assert_eq!((entries(), scratch.is_unnamed()), (1, false));
        drop(scratch);
        assert_eq!(entries(), 0);
    }

    #[test]
    fn a_missing_directory_is_an_error() {
        let dir = tempfile::tempdir().expect("a directory");
        let error = run_disk_probe(&small_plan(&dir.path().join("absent")), || false, |_| {})
            .expect_err("there is none");
        assert!(error.to_string().ends_with("No such file or directory (os error 2)"), "{error}");
    }

    #[test]
    fn a_plan_larger_than_the_disk_writes_nothing() {
        let dir = tempfile::tempdir().expect("a directory");
        let error = run_disk_probe(&DiskPlan { size: 1 << 50, ..small_plan(dir.path()) }, || false, |_| {})
            .expect_err("not enough free space");
        assert!(matches!(error, DiskError::NoSpace { .. }), "{error}");
    }
}
