//! Content of an etcd database, as plain data. Fields that are not serialized are in the document of `snapshot verify` only.

use crate::facts::{KubernetesStore, Landmarks, ResourceStorage};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// A database.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
pub struct EtcdDatabase {
    /// Path of the file.
    pub path: String,
    /// Size of the file in bytes.
    pub file_bytes: u64,
    /// Used bytes; the rest is free.
    pub used_bytes: u64,
    /// SHA-256 of the whole file; `null` if a server is writing to it.
    pub sha256: Option<String>,
    /// `matches`, `differs` or `absent`: the digest that `snapshot save` writes after the database.
    #[serde(serialize_with = "serialize_digest_state")]
    #[schemars(with = "Option<String>")]
    pub digest: Option<StoredDigest>,
    /// Names of etcd's buckets that damage hides, wholly or in part: what is missing here can be in them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub incomplete: Vec<String>,
    /// Page counts.
    #[serde(skip)]
    pub pages: StoredPages,
    /// The CRC-32C that `etcdutl snapshot status` prints as hash, hex.
    #[serde(serialize_with = "serialize_hex")]
    #[schemars(with = "String")]
    pub status_hash: u32,
    /// CRC-32C over keys and values of all revisions, hex. A restore must not change it.
    #[serde(serialize_with = "serialize_hex")]
    #[schemars(with = "String")]
    pub rows_hash: u32,
    /// Raft index of the last entry that is contained in the database.
    pub consistent_index: Option<u64>,
    /// Raft term of that index (3.5 and later).
    pub term: Option<u64>,
    /// Current revision.
    pub revision: i64,
    /// The revision that `etcdutl snapshot status` prints: the last row's.
    #[serde(skip)]
    pub last_row_revision: i64,
    /// Revision of the last compaction; `null` when there was none.
    pub compacted: Option<i64>,
    /// Number of current keys.
    pub keys: u64,
    /// Number of stored key revisions.
    pub rows: u64,
    /// Number of these revisions that are deletions.
    pub tombstones: u64,
    /// Number of records in all buckets.
    #[serde(skip)]
    pub records: u64,
    /// Keys and bytes by prefix, up to the second `/`.
    pub prefixes: BTreeMap<String, EtcdPrefix>,
    /// Active alarms.
    pub alarms: Vec<EtcdAlarm>,
    /// Users and roles.
    pub auth: EtcdAuth,
    /// Number of leases.
    pub leases: u64,
    /// Number of current keys with a lease that does not exist.
    pub keys_without_lease: u64,
    /// Cluster version, for example `3.6.0`.
    pub cluster_version: Option<String>,
    /// Storage version (3.6 and later).
    pub storage_version: Option<String>,
    /// Target version of an unfinished downgrade.
    pub downgrade: Option<String>,
    /// Minor versions of etcd that can start with this database; empty if the cluster version is unknown.
    pub startable_by: Vec<String>,
    /// Kubernetes objects by resource, over all revisions.
    #[serde(skip)]
    pub kubernetes: BTreeMap<String, ResourceStorage>,
    /// Only the last revision of each Secret that still exists; `None` if there are too many to follow.
    #[serde(skip)]
    pub current_secrets: Option<ResourceStorage>,
    #[serde(skip)]
    pub landmarks: Landmarks,
}

/// Keys under a prefix. Bytes are of keys and values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdPrefix {
    /// Number of current keys.
    pub keys: u64,
    /// Size of the current keys and values.
    pub bytes: u64,
    /// Number of stored key revisions.
    pub rows: u64,
    /// Size of all revisions.
    pub row_bytes: u64,
}

/// An active alarm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdAlarm {
    /// Hex id of the member that raised it.
    pub member: String,
    /// `NOSPACE`, `CORRUPT`.
    pub alarm: String,
}

/// Users and roles, without passwords.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdAuth {
    /// Whether authentication is on. Unset if it was never switched on or off.
    #[serde(serialize_with = "serialize_enabled")]
    #[schemars(with = "bool")]
    pub enabled: Option<bool>,
    /// Users with their roles.
    pub users: BTreeMap<String, Vec<String>>,
    /// Names of roles.
    pub roles: Vec<String>,
}

/// The SHA-256 that is stored after the database.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum StoredDigest {
    /// The stored digest matches the content.
    Matches {
        /// The digest, hex.
        sha256: String,
    },
    /// The stored digest does not match the content.
    Differs {
        /// Digest stored in the file, hex.
        stored: String,
        /// Digest computed from the content, hex.
        computed: String,
    },
    /// The file has no digest, for example because it is a copied database: a changed byte inside a value cannot be
    /// detected.
    #[default]
    Absent,
}

/// Page counts of a bbolt database.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StoredPages {
    /// Page size in bytes.
    pub page_size: u32,
    /// All pages.
    pub total: u64,
    /// Used pages.
    pub used: u64,
    /// Free pages.
    pub free: u64,
}

fn serialize_hex<S: Serializer>(hash: &u32, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("{hash:08x}"))
}

fn serialize_enabled<S: Serializer>(enabled: &Option<bool>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(*enabled == Some(true))
}

fn serialize_digest_state<S: Serializer>(
    digest: &Option<StoredDigest>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    digest.as_ref().map(StoredDigest::state).serialize(serializer)
}

impl StoredDigest {
    /// The word of the JSON contract.
    pub fn state(&self) -> &'static str {
        match self {
            StoredDigest::Matches { .. } => "matches",
            StoredDigest::Differs { .. } => "differs",
            StoredDigest::Absent => "absent",
        }
    }
}

impl EtcdDatabase {
    /// Whether a bucket was read completely.
    pub fn is_complete(&self, bucket: &str) -> bool {
        !self.incomplete.iter().any(|name| name == bucket)
    }

    /// Kubernetes objects in the form in which a running cluster reports them.
    pub fn kubernetes_store(&self) -> KubernetesStore {
        let prefix = (!self.kubernetes.is_empty()).then(|| "the file".to_owned());
        KubernetesStore { prefix, resources: self.kubernetes.clone(), unfinished: None }
    }

    /// Names of all keys with which a Kubernetes value is encrypted.
    pub fn encryption_keys(&self) -> BTreeSet<&str> {
        self.kubernetes.values().flat_map(|resource| resource.encrypted.keys()).map(String::as_str).collect()
    }
}
