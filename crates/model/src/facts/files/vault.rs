//! What Vault's files hold, as plain data. Their values are encrypted, and only the beginnings of their paths are kept.

use crate::facts::activity::KeyUse;
use crate::facts::{ConsulLogStore, ConsulStoredServer, FilesVerdict, Landmarks, Reason, StoredDamage};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The data directory of one Vault server, or one snapshot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
pub struct VaultFiles {
    /// Path as it was given.
    pub path: String,
    /// Whether it is an archive, as `vault operator raft snapshot save` writes it.
    pub is_snapshot: bool,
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
    /// That of the snapshot, or of `vault.db`; `null` if it cannot be read.
    pub data: Option<VaultData>,
    /// `null` for a snapshot, and if it cannot be read.
    pub log: Option<VaultLog>,
    /// Whether there is a `raft/peers.json`.
    pub has_peers_file: bool,
}

/// The entries that a server has applied.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
pub struct VaultData {
    /// Raft index of the last one; 0 for a server that was never initialized.
    pub index: u64,
    /// Term of that index.
    pub term: u64,
    /// Servers of the cluster; in a data directory, by its log.
    pub servers: Vec<ConsulStoredServer>,
    /// Stored entries by prefix. A secret can have several.
    pub entries: KeyUse,
    /// Number of leases, with those of tokens. After a restore, Vault revokes the ones that have expired.
    pub leases: u64,
    /// What opens the data; `null` if that is not stored.
    pub seal: Option<StoredSeal>,
    /// Entries without which it cannot be unsealed, and that are missing.
    pub missing: Vec<String>,
    /// SHA-256 of the state in a snapshot, hex; empty for a data directory.
    pub sha256: String,
    /// A hash of the encrypted root key. A rekey changes it.
    #[serde(skip)]
    pub root_key_hash: Option<[u8; 32]>,
    /// A hash of the encrypted copy of the unseal key. Only a rekey changes it.
    #[serde(skip)]
    pub unseal_key_hash: Option<[u8; 32]>,
    /// Whether OpenBao has written it.
    #[serde(skip)]
    pub is_of_openbao: bool,
    /// A hash of all but the entries that servers write by themselves.
    #[serde(skip)]
    pub fingerprint: [u8; 32],
    #[serde(skip)]
    pub landmarks: Landmarks,
}

/// The settings of the seal, which are stored in clear text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredSeal {
    /// `shamir`, or the service that unseals it, such as `transit`.
    pub kind: String,
    /// Number of unseal keys.
    pub shares: u64,
    /// How many of them it takes.
    pub threshold: u64,
}

/// Which keys open a snapshot of Vault.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotSeal {
    #[serde(flatten)]
    pub settings: StoredSeal,
    /// SHA-256 of the encrypted root key, hex. A rekey changes it.
    pub root_key_sha256: Option<String>,
    /// SHA-256 of the encrypted copy of the unseal key, hex. It stays if OpenBao rotates only its root key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unseal_key_sha256: Option<String>,
}

/// Whether the present keys open a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyMatch {
    Same,
    /// After a rotation of the service's key, Vault encrypts its root key again. The service keeps the older versions.
    SameService,
    Other,
}

impl SnapshotSeal {
    pub fn compare_keys(&self, present: &SnapshotSeal) -> KeyMatch {
        let has_same_unseal_key = !self.settings.is_automatic()
            && self.settings == present.settings
            && self.unseal_key_sha256.is_some()
            && self.unseal_key_sha256 == present.unseal_key_sha256;
        if has_same_unseal_key
            || self.root_key_sha256.is_some() && self.root_key_sha256 == present.root_key_sha256
        {
            KeyMatch::Same
        } else if self.settings.is_automatic() && self.settings.kind == present.settings.kind {
            KeyMatch::SameService
        } else {
            KeyMatch::Other
        }
    }
}

impl StoredSeal {
    pub fn is_automatic(&self) -> bool {
        self.kind != "shamir"
    }

    /// What it takes to unseal the data, as a noun phrase.
    pub fn describe_keys(&self) -> String {
        match (self.is_automatic(), self.shares) {
            (true, _) => format!("the key of its {} seal", self.kind),
            (false, 1) => "its unseal key".to_owned(),
            (false, shares) => format!("{} of its {shares} unseal keys", self.threshold),
        }
    }
}

/// Raft's log in a data directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct VaultLog {
    /// Type of the store.
    pub store: ConsulLogStore,
    /// Current term of the server.
    pub current_term: Option<u64>,
    /// Index of the first entry.
    pub first: Option<u64>,
    /// Index of the last entry.
    pub last: Option<u64>,
    /// Term of the last entry.
    pub last_term: Option<u64>,
    /// Number of entries that are not in `vault.db`. One copy cannot show which of them were committed.
    pub unapplied: u64,
}
