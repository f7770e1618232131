//! The manifest next to a snapshot: its source, and its content when it was saved.

use super::lineage::Lineage;
use super::origin::ClusterTraits;
use crate::advice::Advice;
use crate::facts::{BackendKind, EtcdDatabase, SalvageMark, SnapshotSeal};
use crate::format::sha256::Sha256;
use crate::hazard::{Hazard, HazardName};
use crate::profile::{Consensus, SnapshotFormat};
use crate::stored::{NewerFormat, StoredFormat};
use crate::trust;
use crate::value::{format_count, format_hex};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};

pub const MANIFEST_SCHEMA: &str = "quorate.snapshot/v3";
const MANIFEST_FORMAT: StoredFormat = StoredFormat::with_schema("the manifest", MANIFEST_SCHEMA);

pub const MAX_MANIFEST_BYTES: u64 = 1 << 20;

/// A saved snapshot. Ids are hex, times RFC 3339 UTC.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotManifest {
    /// `quorate.snapshot/v3`. Earlier releases also wrote `v1` and `v2`.
    pub schema: String,
    /// Name of the snapshot's file, without directory.
    pub file: String,
    /// Name of the target.
    pub cluster: String,
    /// Id of the cluster.
    pub cluster_id: String,
    /// What distinguishes the cluster from others with this name or id; `null` in older manifests.
    #[serde(default)]
    pub origin: Option<ClusterTraits>,
    /// The life of the cluster that it is from; absent in older manifests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<Lineage>,
    /// Whether the cluster had the data of its earlier backups; absent if none of them could be seen, and in older manifests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standing: Option<Standing>,
    /// Name of the member that sent it.
    pub member: String,
    /// Id of the member.
    pub member_id: String,
    /// Endpoint of the member.
    pub endpoint: String,
    /// `follower`, `leader`, `learner`, `leaderless`.
    pub role: String,
    /// Why this member was chosen.
    pub chosen: String,
    /// What is in the snapshot.
    #[serde(flatten)]
    pub content: SnapshotContent,
    /// Number of znodes that the ZooKeeper member reported; absent if it did not serve, and for other systems.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub znodes: Option<u64>,
    /// Number of entries that the most recent member had applied and that are not in the file.
    pub behind_entries: u64,
    /// State of the other members when the snapshot was saved.
    pub others: Vec<OtherMember>,
    /// `healthy`, `degraded`, `at-risk`, `lost`, `unknown` at that moment.
    pub quorum: String,
    /// Whether the members were known to have different data at that moment; absent if not. Any of them may have had the wrong data.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub diverged: bool,
    /// Version of the member's server.
    pub server_version: String,
    /// Whether digest, pages and records were verified.
    pub verified: bool,
    /// Start of the transfer.
    pub taken_at: String,
    /// Duration of transfer and verification.
    pub duration_ms: u64,
    /// Version of quorate.
    pub quorate: String,
    /// The file as it lies in a repository; absent for a plain snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored: Option<StoredFile>,
    /// The history of shipped changes in which it lies; absent unless `snapshot follow` has saved it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<String>,
    /// A hash of what `snapshot follow` cannot ship as changes: the users and members of etcd, the indexes of Consul.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    /// Absent unless `snapshot salvage` has made it from damaged files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub salvaged: Option<SalvageMark>,
}

/// What a snapshot carries on from the earlier ones of its cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Standing {
    /// The file of a backup whose data the cluster has lost; absent if there is none, or the loss is repaired or accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub behind: Option<String>,
    /// When an operator last accepted the data of the cluster, whatever the backups before had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub accepted_at: Option<Timestamp>,
}

/// A snapshot after zstd and age.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredFile {
    /// Its length.
    pub size_bytes: u64,
    /// Its SHA-256.
    pub sha256: String,
    /// Public keys to which it is encrypted; empty if it is only compressed.
    pub recipients: Vec<String>,
}

/// The members had different data when a snapshot was saved. Even a majority can have the wrong data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Divergence {
    /// The member that sent the snapshot.
    member: String,
}

impl Divergence {
    fn describe_evidence(&self) -> String {
        format!("the members had different data when the snapshot was saved from {}", self.member)
    }

    pub fn describe(&self) -> String {
        format!("Keys may be missing, or have wrong values: {}.", self.describe_evidence())
    }

    pub fn to_hazard(&self) -> Hazard {
        Hazard::new(
            HazardName::DivergedBackup,
            "keys may be missing, or have wrong values",
            self.describe_evidence(),
            Advice::by_hand(
                "Compare it with an earlier backup, or with that of another member, and use the right one: \
                 `quorate snapshot diff FILE FILE`.",
            ),
        )
    }
}

impl SnapshotManifest {
    pub fn find_divergence(&self) -> Option<Divergence> {
        self.diverged.then(|| Divergence { member: self.member.clone() })
    }

    /// Length and SHA-256 of the file beside it.
    pub fn describe_file(&self) -> (u64, &str) {
        match &self.stored {
            Some(stored) => (stored.size_bytes, &stored.sha256),
            None => (self.content.size_bytes, &self.content.sha256),
        }
    }

    pub fn is_encrypted(&self) -> bool {
        self.stored.as_ref().is_some_and(|stored| !stored.recipients.is_empty())
    }

    /// # Errors
    /// It is not a manifest of a snapshot, or is newer: see [`NewerFormat::find_in`].
    pub fn parse(bytes: &[u8]) -> io::Result<SnapshotManifest> {
        let manifest: SnapshotManifest = MANIFEST_FORMAT.parse(bytes)?;
        if !MANIFEST_FORMAT.knows_schema(&manifest.schema) {
            let why = format!("schema {} instead of {MANIFEST_SCHEMA}", manifest.schema);
            return Err(io::Error::new(io::ErrorKind::InvalidData, why));
        }
        Ok(manifest)
    }

    /// In the current version, also if it was read from an earlier one.
    pub fn to_bytes(&self) -> io::Result<Vec<u8>> {
        let current = SnapshotManifest { schema: MANIFEST_SCHEMA.to_owned(), ..self.clone() };
        let mut bytes = serde_json::to_vec_pretty(&current)?;
        bytes.push(b'\n');
        Ok(bytes)
    }
}

/// What a manifest records of the content of a snapshot.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotContent {
    /// `etcd`, `zookeeper`, `consul` or `vault`.
    #[serde(default = "default_backend")]
    #[schemars(with = "String")]
    pub backend: BackendKind,
    /// Position of the data: the revision of etcd, the raft index of Consul and Vault, the last zxid of ZooKeeper.
    pub revision: i64,
    /// Revision of the last compaction; `null` when there was none.
    pub compacted: Option<i64>,
    /// Raft index of the last entry that is contained in the snapshot; `null` for ZooKeeper.
    pub raft_index: Option<u64>,
    /// Raft term of that index; before etcd 3.5 the current term of the member. The epoch of ZooKeeper.
    pub raft_term: u64,
    /// Version of the cluster in an etcd snapshot.
    pub cluster_version: Option<String>,
    /// Version of the storage in an etcd snapshot; 3.6 and later.
    pub storage_version: Option<String>,
    /// Minor versions of etcd that can restore it.
    pub restorable_by: Vec<String>,
    /// Number of current keys. ZooKeeper: of znodes in its snapshot file, before its logs.
    pub keys: u64,
    /// Names of the keys that encrypt Kubernetes values in the file. They are required after a restore.
    pub encryption_keys: Vec<String>,
    /// The seal of a snapshot of Vault; absent for other systems, and in older manifests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seal: Option<SnapshotSeal>,
    /// CRC-32C that `etcdutl snapshot status` prints; `null` for other systems.
    pub status_hash: Option<u32>,
    /// Length of the file, or of all files of a directory.
    pub size_bytes: u64,
    /// SHA-256 of the file. For a directory, that of the lines `SHA256  PATH` of its files, sorted by path.
    pub sha256: String,
    /// Files of a directory; empty for a single file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<SnapshotFile>,
}

/// The first manifests do not name the system.
fn default_backend() -> BackendKind {
    BackendKind::Etcd
}

/// A file of a snapshot that is a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotFile {
    /// Path in the directory.
    pub path: String,
    /// Length.
    pub size_bytes: u64,
    /// SHA-256.
    pub sha256: String,
}

/// A revision, raft index or zxid as the system writes it.
pub fn format_position(backend: BackendKind, position: i64) -> String {
    SnapshotContent::new(backend, position.cast_unsigned()).position()
}

impl SnapshotContent {
    /// Its position and the number of its keys, in the words of its system.
    pub fn describe_position(&self) -> String {
        let position = self.position();
        let keys = self.keys;
        match self.backend.profile().backups.format {
            SnapshotFormat::Database => {
                let index = self.raft_index.map_or_else(|| "unknown".to_owned(), |index| index.to_string());
                format!("revision {position}, raft index {index}, {}", format_count(keys, "key"))
            }
            SnapshotFormat::ServerFiles => {
                format!("zxid {position}, {} before its logs", format_count(keys, "node"))
            }
            SnapshotFormat::RaftArchive => format!("raft index {position}, {}", format_count(keys, "key")),
        }
    }

    pub fn from_etcd(database: &EtcdDatabase) -> SnapshotContent {
        SnapshotContent {
            backend: BackendKind::Etcd,
            revision: database.revision,
            compacted: database.compacted,
            raft_index: database.consistent_index,
            raft_term: database.term.unwrap_or_default(),
            cluster_version: database.cluster_version.clone(),
            storage_version: database.storage_version.clone(),
            restorable_by: database.startable_by.clone(),
            keys: database.keys,
            encryption_keys: database.encryption_keys().into_iter().map(str::to_owned).collect(),
            seal: None,
            status_hash: Some(database.status_hash),
            size_bytes: database.file_bytes,
            sha256: database.sha256.clone().unwrap_or_default(),
            files: Vec::new(),
        }
    }

    /// A snapshot without what only etcd has.
    pub fn new(backend: BackendKind, position: u64) -> SnapshotContent {
        SnapshotContent {
            backend,
            revision: i64::try_from(position).unwrap_or(i64::MAX),
            compacted: None,
            raft_index: None,
            raft_term: 0,
            cluster_version: None,
            storage_version: None,
            restorable_by: Vec::new(),
            keys: 0,
            encryption_keys: Vec::new(),
            seal: None,
            status_hash: None,
            size_bytes: 0,
            sha256: String::new(),
            files: Vec::new(),
        }
    }

    /// The position as the system writes it.
    pub fn position(&self) -> String {
        match self.backend.profile().consensus {
            Consensus::Zab => format!("0x{:x}", self.revision),
            Consensus::Raft => self.revision.to_string(),
        }
    }
}

/// Another member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OtherMember {
    /// Name.
    pub member: String,
    /// Id of the member.
    pub member_id: String,
    /// Index of its last applied entry.
    pub raft_applied: u64,
    /// Its revision.
    pub revision: u64,
}

pub fn manifest_path(snapshot: &Path) -> PathBuf {
    let mut name = snapshot.file_name().unwrap_or_default().to_owned();
    name.push(".json");
    snapshot.with_file_name(name)
}

/// Reads the manifest next to a snapshot; `None` when there is none.
///
/// # Errors
/// It cannot be read, is not a manifest of a snapshot, or is newer: see [`NewerFormat::find_in`].
pub fn read_manifest(snapshot: &Path) -> io::Result<Option<SnapshotManifest>> {
    read_manifest_bytes(snapshot)?.map(|bytes| SnapshotManifest::parse(&bytes)).transpose()
}

/// `Some` if a newer quorate wrote the manifest next to a snapshot.
pub fn find_newer_manifest(snapshot: &Path) -> Option<NewerFormat> {
    MANIFEST_FORMAT.check_version(&read_manifest_bytes(snapshot).ok()??).err()
}

/// When a snapshot was saved. The manifests of all versions have this field.
pub fn read_taken_at(snapshot: &Path) -> Option<Timestamp> {
    let manifest: serde_json::Value = serde_json::from_slice(&read_manifest_bytes(snapshot).ok()??).ok()?;
    manifest["taken_at"].as_str()?.parse().ok()
}

fn read_manifest_bytes(snapshot: &Path) -> io::Result<Option<Vec<u8>>> {
    let path = manifest_path(snapshot);
    let about = match std::fs::symlink_metadata(&path) {
        Ok(about) => about,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    if !about.is_file() || about.len() > MAX_MANIFEST_BYTES {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "not a manifest of a snapshot"));
    }
    trust::read_limited(&path, trust::SETTINGS_LIMIT).map(Some)
}

pub fn format_file_timestamp(moment: Timestamp) -> String {
    moment.strftime("%Y%m%dT%H%M%SZ").to_string()
}

/// As `sha256sum` prints them: `find -type f -printf '%P\n' | LC_ALL=C sort | xargs sha256sum | sha256sum` gives the same.
pub fn hash_listing(files: &[SnapshotFile]) -> String {
    let mut hasher = Sha256::new();
    files.iter().for_each(|file| hasher.update(format!("{}  {}\n", file.sha256, file.path)));
    format_hex(&hasher.finalize())
}
