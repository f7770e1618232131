//! A member's data directory as the machine on which it is shows it.

use serde::{Deserialize, Serialize};

/// One data directory. Looked at only where the config file says that the member's host is this machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DataDir {
    pub path: String,
    /// Bytes that the file system has left for a user without privileges.
    pub free_bytes: u64,
    /// Its size in bytes.
    pub total_bytes: u64,
    /// Bytes that the files in it take.
    pub used_bytes: u64,
    /// Files in it that other users of the machine can read: their own mode and that of every directory above allow it. Relative
    /// to `path`, the largest first.
    pub readable_by_others: Vec<String>,
    /// Directories in it in which other users could replace files, as above.
    pub writable_by_others: Vec<String>,
    /// Why not all of it was seen; `None` when it was.
    pub not_all_seen: Option<String>,
    #[serde(skip_serializing_if = "DirAccess::is_open")]
    pub access: DirAccess,
    /// Other programs that write to its disk, the busiest first; `None` if that was not measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_writers: Option<Vec<DiskWriter>>,
}

/// How much of a data directory this user may see. A healthy server keeps other users out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(rename_all = "kebab-case")]
pub enum DirAccess {
    #[default]
    Open,
    /// Only the free space is known. If a directory above is the closed one, `path` names that directory.
    Closed,
    /// Its disk is mounted below a closed directory, so not even the free space is known.
    Hidden,
}

impl DirAccess {
    pub fn is_open(&self) -> bool {
        *self == DirAccess::Open
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskWriter {
    pub pid: u32,
    pub program: String,
    /// One that it has open on that disk.
    pub file: String,
    /// The process's writes to all disks, because the kernel does not count them apart.
    pub bytes_per_second: u64,
}
