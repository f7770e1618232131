//! Snapshots that are kept for a cluster, as the directory shows them.

use super::{Observed, SnapshotSeal};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A directory of snapshots.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Backups {
    pub dir: String,
    /// How many files in it are snapshots of this system by their content, without those of other clusters.
    pub snapshots: u64,
    /// The newest of this cluster. A file without a manifest counts as that until its content shows otherwise.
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
    /// `None` without a snapshot of this cluster that quorate has saved, and in older facts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovery_point: Option<Observed<RecoveryPoint>>,
    /// What is wrong with the newest one, as a phrase. `None` also if it was not read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<String>,
    /// Set if the newest one was not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unread: Option<UnreadBackup>,
    /// When the newest one was taken that is known to be sound and of this cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_sound_at: Option<Timestamp>,
    /// The path of the newest one, if it is encrypted, and no private key for it was ever used on this machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub never_decrypted: Option<String>,
    /// Set if the cluster lacks data of one of its backups, and that is neither repaired nor accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loss: Option<LostBackup>,
    /// Set if the cluster serves, and has not shown what would reveal such a loss.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uncompared: Option<UnreadEvidence>,
    /// When an operator last accepted the data of the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loss_accepted_at: Option<Timestamp>,
    /// The member in whose data directory they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_with: Option<String>,
    /// The newest in the same directory on the host of another member. It is looked for only if no recent one is here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote: Option<RemoteBackup>,
    /// The keys of Kubernetes that encrypt values in the newest one, old revisions included. `None` if it has no manifest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubernetes_keys: Option<Vec<String>>,
    /// `None` if no API server is known to lack a key that the newest one needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_key: Option<Observed<MissingKey>>,
    /// The seal of the newest one. `None` for other systems than Vault, and if its manifest does not record the seal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seal: Option<SnapshotSeal>,
    /// Whether Vault has got other keys since the newest one. `None` if its settings are the same, and its root key was not asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_rekeyed: Option<Observed<bool>>,
    /// The revision, raft index or zxid of the newest one. `None` if it has no manifest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<i64>,
    /// Whether the newest one was saved after a recovery, and the cluster has since gone back to other data.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_of_other_history: bool,
    /// Whether the members had different data when the newest one was saved.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_diverged: bool,
    /// The public keys of `encrypt_to` in the config file; `None` without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub configured_keys: Option<Observed<Vec<String>>>,
}

/// What a cluster has not shown, and what its comparison with a backup needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnreadEvidence {
    /// The keys are needed, because the cluster's ids would be the same after a wipe.
    Keys,
    /// The backup is from after a recovery, and old servers can pass its position.
    Term,
}

/// The newest moment that a repository can give back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecoveryPoint {
    /// When the repository was read and compared with the cluster.
    pub observed_at: Timestamp,
    /// The moment has every change that was made before this time.
    pub time: Timestamp,
    /// The revision, Raft index or zxid of this point.
    pub position: i64,
    /// How many more the cluster had; `None` if they cannot be compared.
    pub changes_behind: Option<u64>,
    /// The last sign of a shipper; `None` if no changes were shipped.
    pub shipped_until: Option<Timestamp>,
    /// The newest few, each as a clause.
    pub holes: Vec<String>,
    /// Older holes were not looked for.
    pub searched_from: Timestamp,
    /// What the cluster had lost before that moment, as a phrase.
    pub fall: Option<String>,
    /// The public keys to which it is encrypted.
    pub recipients: Vec<String>,
}

impl RecoveryPoint {
    /// For how long the cluster may have had changes that the repository lacks.
    pub fn count_seconds_behind(&self) -> u64 {
        match self.changes_behind {
            Some(0) => 0,
            _ => self.observed_at.duration_since(self.time).as_secs().max(0).cast_unsigned(),
        }
    }
}

/// One snapshot.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Backup {
    /// The path of the snapshot below the directory.
    pub file: String,
    /// When it was taken: by its manifest; else when the file was last written, unless its content is known to be older.
    pub taken_at: Timestamp,
    /// Length in bytes.
    pub bytes: u64,
    /// Length of the one before it; `None` where it is the only one.
    pub bytes_before: Option<u64>,
    /// What fell sharply since the one before it, by their manifests, as a phrase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fall: Option<String>,
}

/// A backup that may be damaged.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnreadBackup {
    /// The path includes the directory or bucket.
    pub path: String,
    /// The reason, as a phrase.
    pub why: String,
    pub is_encrypted: bool,
}

/// The last backup from before a cluster lost data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LostBackup {
    /// The path of the snapshot below the directory.
    pub file: String,
    pub taken_at: Timestamp,
}

/// A key that is not in the EncryptionConfiguration of an API server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MissingKey {
    /// A key name such as `aescbc:v1:key1`.
    pub key: String,
    /// The member on whose host that API server runs.
    pub member: String,
}

/// A snapshot of this cluster on another host.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemoteBackup {
    /// The member whose host has it.
    pub member: String,
    pub file: String,
    pub taken_at: Timestamp,
}

/// A snapshot that does not count for the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OtherBackup {
    /// The path of the snapshot below the directory.
    pub file: String,
    pub taken_at: Timestamp,
    /// Description of the cluster in its manifest.
    pub cluster: String,
    /// Why it does not count, as a phrase.
    pub why: String,
}
