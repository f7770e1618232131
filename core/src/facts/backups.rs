//! Snapshots that are kept for a cluster, as the directory shows them.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A directory of snapshots.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Backups {
    pub dir: String,
    /// How many files in it are snapshots of this system by their content, without those of other clusters.
    pub snapshots: u64,
    /// The newest of this cluster. A file without a manifest counts as that.
    pub newest: Option<Backup>,
    /// The newest whose manifest does not show whether it is of this cluster, or whose content could not be recognised.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubtful: Option<OtherBackup>,
    /// The newest that is of another cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub foreign: Option<OtherBackup>,
    /// Files with a snapshot name that are not valid snapshots: empty, truncated or in another format; the first few.
    pub broken: Vec<String>,
    /// Other entries of the directory, each as `NAME (what it is)`; the first few, then their number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub passed_over: Vec<String>,
    /// The newest few of this cluster that are not encrypted; `None` in older facts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_clear_text: Option<Vec<String>>,
}

/// One snapshot.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Backup {
    /// Its path below the directory.
    pub file: String,
    /// When it was taken: by its manifest, else when the file was last written.
    pub taken_at: Timestamp,
    /// Length in bytes.
    pub bytes: u64,
    /// Length of the one before it; `None` where it is the only one.
    pub bytes_before: Option<u64>,
    /// What fell sharply since the one before it, by their manifests, as a phrase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fall: Option<String>,
}

/// A snapshot that does not count for the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OtherBackup {
    /// Its path below the directory.
    pub file: String,
    pub taken_at: Timestamp,
    /// Description of the cluster in its manifest.
    pub cluster: String,
    /// Why it does not count, as a phrase.
    pub why: String,
}
