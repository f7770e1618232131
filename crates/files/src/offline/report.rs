//! The documents of `quorate inspect`.

use super::{Ranking, SnapshotReport};
use crate::facts::{ConsulFiles, EtcdFiles, FileFacts, FilesVerdict, LogEntry, VaultFiles, ZookeeperFiles};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// Result of `quorate inspect`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct InspectReport<'a> {
    /// `quorate.inspect/v1`.
    pub schema: &'static str,
    /// When it was read, RFC 3339 UTC.
    pub taken_at: String,
    /// `sound`, `damaged`, or `undecided` if some data could not be read.
    pub verdict: FilesVerdict,
    /// Content of the files.
    #[serde(flatten)]
    pub files: &'a EtcdFiles,
}

impl InspectReport<'_> {
    pub fn new(files: &EtcdFiles, taken_at: Timestamp) -> InspectReport<'_> {
        InspectReport {
            schema: "quorate.inspect/v1",
            taken_at: crate::value::format_rfc3339(taken_at),
            verdict: files.verdict(),
            files,
        }
    }
}

/// A line of `quorate inspect --log -o json`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LogLine {
    /// `quorate.inspect-log/v1`.
    pub schema: &'static str,
    /// The entry.
    #[serde(flatten)]
    pub entry: LogEntry,
    /// Number of the log file that contains the entry, hex.
    pub segment: String,
    /// Offset in that file.
    pub offset: u64,
}

/// Result of `quorate inspect --survivors`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SurvivorsReport {
    /// `quorate.inspect-survivors/v1`.
    pub schema: &'static str,
    /// When the copies were read, RFC 3339 UTC.
    pub taken_at: String,
    /// The ranking.
    #[serde(flatten)]
    pub ranking: Ranking,
    /// Content of each copy, in the order in which they were given.
    pub copies: Vec<EtcdFiles>,
}

impl SurvivorsReport {
    pub fn new(ranking: Ranking, copies: Vec<EtcdFiles>, taken_at: Timestamp) -> SurvivorsReport {
        let schema = "quorate.inspect-survivors/v1";
        SurvivorsReport { schema, taken_at: crate::value::format_rfc3339(taken_at), ranking, copies }
    }
}

/// Result of `quorate inspect` on files of ZooKeeper.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ZookeeperFilesReport<'a> {
    /// `quorate.inspect-zookeeper/v1`.
    pub schema: &'static str,
    /// Content of the files.
    #[serde(flatten)]
    pub files: &'a ZookeeperFiles,
}

/// Result of `quorate inspect` on files of Consul.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ConsulFilesReport<'a> {
    /// `quorate.inspect-consul/v1`.
    pub schema: &'static str,
    /// Content of the files.
    #[serde(flatten)]
    pub files: &'a ConsulFiles,
}

/// Result of `quorate inspect` on files of Vault.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct VaultFilesReport<'a> {
    /// `quorate.inspect-vault/v1`.
    pub schema: &'static str,
    /// Content of the files.
    #[serde(flatten)]
    pub files: &'a VaultFiles,
}

/// The document for files of any system.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub enum FilesReport<'a> {
    Etcd(InspectReport<'a>),
    Snapshot(Box<SnapshotReport>),
    Zookeeper(ZookeeperFilesReport<'a>),
    Consul(ConsulFilesReport<'a>),
    Vault(VaultFilesReport<'a>),
}

impl FilesReport<'_> {
    /// The document of `quorate inspect`.
    pub fn new(files: &FileFacts, taken_at: Timestamp) -> FilesReport<'_> {
        match files {
            FileFacts::Etcd(files) => FilesReport::Etcd(InspectReport::new(files, taken_at)),
            FileFacts::Zookeeper(files) => {
                FilesReport::Zookeeper(ZookeeperFilesReport { schema: "quorate.inspect-zookeeper/v1", files })
            }
            FileFacts::Consul(files) => {
                FilesReport::Consul(ConsulFilesReport { schema: "quorate.inspect-consul/v1", files })
            }
            FileFacts::Vault(files) => {
                FilesReport::Vault(VaultFilesReport { schema: "quorate.inspect-vault/v1", files })
            }
        }
    }
}
