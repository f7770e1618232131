//! What the machine of a Consul server shows in addition to its answers. Secrets in its files are not kept.

use super::Observed;
use crate::facts::{Certificate, ConsulPeersFile};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A server's data directory, its files of configuration and its machine. Looked at only where the config file says that
/// the member's host is this machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulLocalFacts {
    /// Bytes of `raft/raft.db`; `None` where there is none.
    pub raft_db: Option<u64>,
    /// Segments in `raft/wal/`; `None` where there is no such directory.
    pub wal: Option<ConsulWalDir>,
    /// `raft/peers.json`; `None` without it.
    pub peers: Option<ConsulPeersFile>,
    /// What lies in `raft/snapshots/`.
    pub snapshots: Observed<RaftSnapshotsDir>,
    /// `serf/local.keyring`; `None` where there is none.
    pub keyring: Option<KeyringFile>,
    /// What it was started with.
    pub config: Observed<ConsulConfigFiles>,
    /// Bytes of memory that the machine has.
    pub memory: Observed<u64>,
}

/// The directory of the log's other store (1.15+).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulWalDir {
    pub segments: u64,
    /// The number of segments in which something was written.
    pub written: u64,
    /// Bytes that they take; each is allocated ahead.
    pub bytes: u64,
    /// What is wrong with the segments; `None` if the server does not use them, and in a poll.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Observed<Option<String>>>,
}

/// Raft's own snapshots, of which it keeps two.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RaftSnapshotsDir {
    /// The finished ones, the newest first.
    pub finished: Vec<RaftSnapshot>,
    pub begun: Vec<UnfinishedSnapshot>,
}

/// A snapshot as it lies on the disk.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RaftSnapshot {
    /// Name of its directory: term, index and time.
    pub name: String,
    /// The last log entry in it.
    pub index: u64,
    /// When it was taken, by its name.
    pub taken: Option<Timestamp>,
    /// Bytes of its `state.bin`.
    pub bytes: u64,
    /// What is wrong with it; `Known(None)` when its checksum is right.
    pub damage: Observed<Option<String>>,
}

/// A snapshot that is being written, or was when the server stopped.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct UnfinishedSnapshot {
    /// Name of its directory, which ends with `.tmp`.
    pub name: String,
    pub bytes: u64,
    /// Seconds since it was last written.
    pub idle_seconds: f64,
}

/// The file from which a server takes its gossip keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct KeyringFile {
    /// Days since it was last written.
    pub age_days: f64,
    /// How many keys it holds.
    pub keys: u64,
    /// The role of the configured key in the keyring.
    pub configured: Observed<ConfiguredKey>,
}

/// The role of the configured `encrypt` key in the keyring.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConfiguredKey {
    Unset,
    /// It is the primary key.
    Primary,
    /// It is another key of the keyring.
    Secondary,
    /// It is not in the keyring.
    Absent,
}

/// A server's files of configuration, and those that they name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulConfigFiles {
    /// Files with secrets that every user of the machine can read: private keys, and settings with keys or tokens.
    pub exposed: Vec<String>,
    pub pairs: Vec<TlsKeyPair>,
    /// Set for a server on this machine that verifies its peers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_files: Option<crate::facts::PeerFiles>,
}

/// A certificate and the key that is used with it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct TlsKeyPair {
    /// Where it is used, such as `internal_rpc`; `defaults` for all that have none of their own.
    pub of: String,
    pub cert_file: String,
    pub key_file: String,
    /// The first certificate of the file.
    pub leaf: Observed<Certificate>,
    /// Why a server could not start with the two; `Known(None)` when it could.
    pub unfit: Observed<Option<String>>,
    /// Whether `leaf` had expired, or was not valid yet, when it was read.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub outside_validity: bool,
}
