//! What Consul's files hold, as plain data. Secrets are counted; none is kept.

use crate::facts::{FilesVerdict, Landmarks, Reason, StoredDamage};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Files of one Consul server, or one snapshot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulFiles {
    /// Path as it was given.
    pub path: String,
    /// Type of the files.
    pub kind: ConsulFilesKind,
    /// `sound`, `damaged`, or `undecided` if some data could not be read.
    pub verdict: FilesVerdict,
    /// Damage found, with its location; only the first entries.
    pub damages: Vec<StoredDamage>,
    /// Number of further entries that are not listed.
    pub more_damages: u64,
    /// Data that could not be read, with the reason.
    #[serde(serialize_with = "crate::facts::serialize_all_words")]
    #[schemars(with = "Vec<String>")]
    pub unread: Vec<Reason>,
    /// Further notes, as sentences.
    pub notes: Vec<String>,
    /// The snapshot; for a data directory the newest undamaged one. `null` when there is none.
    pub snapshot: Option<ConsulSnapshot>,
    /// Other content of a data directory.
    pub data_dir: Option<ConsulDataDir>,
}

/// Type of the files at a path.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ConsulFilesKind {
    /// An archive created by `consul snapshot save`.
    #[default]
    Archive,
    /// A directory with a snapshot's files.
    SnapshotDirectory,
    /// Only a `state.bin`.
    State,
    /// A server's data directory, or the directory `raft` in it.
    DataDirectory,
    /// Only a `raft.db`, or the directory `wal`.
    LogStore,
}

impl ConsulFilesKind {
    /// The name that users know.
    pub fn name(self) -> &'static str {
        match self {
            ConsulFilesKind::Archive => "Consul snapshot",
            ConsulFilesKind::SnapshotDirectory => "unpacked Consul snapshot",
            ConsulFilesKind::State => "state file of a Consul snapshot",
            ConsulFilesKind::DataDirectory => "Consul data directory",
            ConsulFilesKind::LogStore => "Consul log store",
        }
    }
}

/// A snapshot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulSnapshot {
    /// The file, or the directory with its files.
    pub file: String,
    /// `TERM-INDEX-MILLISECONDS`; `null` without a `meta.json`.
    pub id: Option<String>,
    /// Version of the format.
    pub version: Option<u64>,
    /// Raft index of the last entry that is contained in it.
    pub index: Option<u64>,
    /// Term of that index.
    pub term: Option<u64>,
    /// When it was taken, RFC 3339 UTC (from its id).
    pub taken_at: Option<String>,
    /// Age in seconds.
    pub age_seconds: Option<f64>,
    /// Servers of the cluster.
    pub servers: Vec<ConsulStoredServer>,
    /// Raft index of this server configuration; also 1 after a recovery with peers.json.
    pub configuration_index: Option<u64>,
    /// Size of the state in bytes.
    pub state_bytes: u64,
    /// SHA-256 of the state, hex.
    pub sha256: String,
    /// Checksum that was verified.
    pub proof: ConsulChecksum,
    /// The last raft index that changed the state.
    pub last_index: Option<u64>,
    /// Records by kind, as `consul snapshot inspect` names and counts them.
    pub records: BTreeMap<String, ConsulRecords>,
    /// The key-value store.
    pub keys: ConsulKeys,
    /// The catalog.
    pub catalog: ConsulCatalog,
    /// The CA of the service mesh.
    pub mesh_ca: ConsulMeshCa,
    /// Number of secrets, by kind.
    pub secrets: ConsulSecrets,
    /// Vault storage in the key-value store.
    pub vaults: Vec<ConsulVaultStorage>,
    /// Number of Consul Enterprise records, by record type.
    pub enterprise: BTreeMap<u8, u64>,
    /// Number of records of unknown types (from a newer Consul), by record type.
    pub unknown: BTreeMap<u8, u64>,
    /// Who can read the file; `null` if this could not be checked.
    pub readers: Option<FileReaders>,
    #[serde(skip)]
    pub landmarks: Landmarks,
}

impl ConsulSnapshot {
    /// Records that Consul 1.14 does not know, by type, without those of Enterprise.
    pub fn count_newer_records(&self) -> BTreeMap<u8, u64> {
        let known = self.records.values().map(|records| (records.kind, records.count));
        let newer = known.filter(|(kind, _)| *kind > 40 && !self.enterprise.contains_key(kind));
        newer.chain(self.unknown.clone()).collect()
    }

    /// The oldest Consul that may know all its records, if that is later than 1.14. Types from 42 on came with 1.16 or later.
    pub fn oldest_reader(&self) -> Option<[u64; 2]> {
        self.count_newer_records().into_keys().max().map(|kind| if kind >= 42 { [1, 16] } else { [1, 15] })
    }
}

/// A server in raft's configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulStoredServer {
    /// Node id.
    pub id: String,
    /// Name of the node with that id, if it is in the catalog.
    pub name: Option<String>,
    /// `HOST:PORT` of its RPC port.
    pub address: String,
    /// Whether it votes.
    pub voter: bool,
}

/// Checksum that proves that the state is unchanged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ConsulChecksum {
    /// The SHA-256 in `SHA256SUMS`.
    Sha256,
    /// The CRC-64 in `meta.json`.
    Crc64,
    /// No checksum: a changed byte inside a value cannot be detected.
    #[default]
    None,
}

/// Records of one type.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulRecords {
    /// Record type.
    pub kind: u8,
    /// How many.
    pub count: u64,
    /// Size in bytes. As in Consul, the first record includes the header.
    pub bytes: u64,
}

/// The key-value store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulKeys {
    /// Keys.
    pub count: u64,
    /// Size of their records in bytes.
    pub bytes: u64,
    /// Keys by prefix up to the second `/`, as in `consul snapshot inspect -kvdetails`.
    pub prefixes: BTreeMap<String, ConsulPrefix>,
    /// Number of values that contain a private key in PEM format.
    pub private_keys: u64,
    /// Names of some of those keys.
    pub private_key_names: Vec<String>,
}

/// Keys under a prefix.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulPrefix {
    /// Keys.
    pub count: u64,
    /// Size of their records in bytes.
    pub bytes: u64,
}

/// The catalog.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulCatalog {
    /// Nodes.
    pub nodes: u64,
    /// Service instances.
    pub services: u64,
    /// Checks.
    pub checks: u64,
}

/// The CA of the service mesh.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulMeshCa {
    /// `consul`, `vault`, …; `null` when it is not configured.
    pub provider: Option<String>,
    /// Root certificates.
    pub roots: u64,
}

/// Number of secrets, by kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulSecrets {
    /// Private keys of the mesh CA.
    pub ca_private_keys: u64,
    /// Credentials for an external CA.
    pub ca_credentials: u64,
    /// ACL tokens, without the anonymous one.
    pub acl_tokens: u64,
    /// ACL tokens with the global-management policy.
    pub management_tokens: u64,
    /// Auth methods with a credential in their configuration.
    pub auth_methods: u64,
    /// Secrets between peered clusters.
    pub peering_secrets: u64,
}

/// Vault storage in the key-value store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulVaultStorage {
    /// The prefix.
    pub prefix: String,
    /// Keys below it.
    pub keys: u64,
    /// Missing keys that Vault needs to unseal.
    pub missing: Vec<String>,
}

/// Who can read a file, from its mode and the modes of all directories above it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FileReaders {
    /// Its mode, octal.
    pub mode: String,
    /// Whether its group can read it.
    pub group: bool,
    /// Whether every user of the machine can read it.
    pub others: bool,
}

/// Content of a data directory other than the newest snapshot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulDataDir {
    /// The server's node id.
    pub node_id: Option<String>,
    /// The process that uses the log now.
    pub holder: Option<String>,
    /// Raft's snapshots, the newest first.
    pub snapshots: Vec<ConsulRaftSnapshot>,
    /// The log; `null` if there is none, or it cannot be read.
    pub log: Option<ConsulLog>,
    /// Whether there is a `peers.json`.
    pub peers_json: bool,
    /// Its content; `null` without it.
    #[serde(default)]
    pub peers: Option<ConsulPeersFile>,
    /// When the server last ran, by `server_metadata.json`, RFC 3339 UTC; `null` without that file.
    #[serde(default)]
    pub last_seen: Option<String>,
}

/// `raft/peers.json`, a member list for the next start of the server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulPeersFile {
    /// Whether the next start reads the file. Without a `peers.info` next to it, the start only deletes it.
    pub used: bool,
    /// Servers in it; empty if it is invalid.
    pub servers: Vec<ConsulStoredServer>,
    /// Why the cluster does not get a leader with this list.
    pub problems: Vec<String>,
}

/// One of raft's snapshots.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulRaftSnapshot {
    /// Name of its directory.
    pub name: String,
    /// Size of its state in bytes.
    pub bytes: u64,
    /// Description of the damage; `null` when undamaged.
    pub damage: Option<String>,
}

/// A log store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulLog {
    /// Current term of the server.
    pub current_term: Option<u64>,
    /// Term of its last vote.
    pub vote_term: Option<u64>,
    /// Server that it voted for.
    pub vote: Option<String>,
    /// Number of entries.
    pub entries: u64,
    /// Index of the first entry.
    pub first: Option<u64>,
    /// Index of the last entry.
    pub last: Option<u64>,
    /// Term of the last entry.
    pub last_term: Option<u64>,
    /// Missing index ranges between the first and the last entry (from, to).
    pub holes: Vec<(u64, u64)>,
    /// Number of entries after the newest undamaged snapshot, which are only in the log. One copy cannot show which of
    /// the last entries were committed.
    pub behind_snapshot: u64,
    /// These entries by type, including raft's own types such as `noop`.
    pub behind_by_kind: BTreeMap<String, u64>,
    /// Key changes in these entries, without values; only the first ones.
    pub behind_changes: Vec<String>,
    /// Number of further entries that are not listed.
    pub more_behind_changes: u64,
    /// Size of its files in bytes.
    pub bytes: u64,
    /// Type of the store.
    #[serde(default)]
    pub store: ConsulLogStore,
    /// What only a WAL has; `null` for BoltDB.
    #[serde(default)]
    pub wal: Option<ConsulWal>,
    /// The last entry of `raft.db` that has a page of zeros.
    #[serde(skip)]
    pub zeroed: Option<u64>,
}

/// Type of a log store, as the setting `raft_logstore.backend` names it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ConsulLogStore {
    /// `raft/raft.db`.
    #[default]
    BoltDb,
    /// `raft/wal`, from Consul 1.15 on.
    Wal,
}

impl ConsulLogStore {
    /// In the order of a server: it uses a `raft.db` whatever its settings say (agent/consul/server.go setupRaft).
    pub const ALL: [ConsulLogStore; 2] = [ConsulLogStore::BoltDb, ConsulLogStore::Wal];

    /// The store that a server uses, by the names in its directory `raft`.
    pub fn find_used(has_entry: impl Fn(&str) -> bool) -> Option<ConsulLogStore> {
        ConsulLogStore::ALL.into_iter().find(|store| has_entry(store.entry_name()))
    }

    /// The name that users know.
    pub fn name(self) -> &'static str {
        match self {
            ConsulLogStore::BoltDb => "BoltDB",
            ConsulLogStore::Wal => "WAL",
        }
    }

    /// The log store's file or directory in `raft`.
    pub fn entry_name(self) -> &'static str {
        match self {
            ConsulLogStore::BoltDb => "raft.db",
            ConsulLogStore::Wal => "wal",
        }
    }

    /// The bbolt file below `raft` that has the term, and that a server locks.
    pub fn database_path(self) -> &'static str {
        match self {
            ConsulLogStore::BoltDb => "raft.db",
            ConsulLogStore::Wal => "wal/wal-meta.db",
        }
    }

    /// Whether it is the store that every version has.
    pub fn is_bolt_db(&self) -> bool {
        *self == ConsulLogStore::BoltDb
    }
}

/// The segments of a WAL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConsulWal {
    /// Number of files that belong to the log.
    pub segments: u64,
    /// Whether the log ends with a write that was not finished. A server drops it.
    pub is_torn: bool,
    /// Name of the last segment, if its file does not exist. A server creates it empty.
    pub missing_tail: Option<String>,
}
