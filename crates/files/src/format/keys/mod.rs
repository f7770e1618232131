//! Chosen keys with their values, in the same form for every system. The readers of each system fill a [`KeyTable`].

mod deletions;
mod namespace_deletions;
mod selection;
mod table;
#[cfg(test)]
mod tests;

pub use deletions::{Deletion, DeletionChoice, choose_deletion};
pub use namespace_deletions::{Burst, find_last_burst};
pub use selection::{KeyQuery, Selector, find_parent};
pub use table::{KeyEvent, KeyEventKind, KeyMap, KeyTable, Stamp};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt::Write;
use std::hash::{DefaultHasher, Hasher};

/// What a client can write of a key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyContent {
    #[serde(with = "super::base64::as_text")]
    pub value: Vec<u8>,
    /// Only Consul has flags.
    pub flags: u64,
    /// Only ZooKeeper has an ACL for each key.
    pub acl: Vec<AclEntry>,
    pub lifetime: Lifetime,
}

/// One entry in the ACL of a znode.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AclEntry {
    /// Such as `world`, `digest` or `sasl`.
    pub scheme: String,
    /// Who has the rights.
    pub id: String,
    /// The sum of 1 read, 2 write, 4 create, 8 delete and 16 admin.
    pub rights: u8,
}

/// What ends a key, apart from a client that deletes it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lifetime {
    #[default]
    Persistent,
    /// A znode that the servers delete after its last child.
    Container,
    /// A znode that the servers delete after so many milliseconds without a change.
    Ttl(u64),
    Lease(i64),
    Session(i64),
    /// Consul: a session holds it, or its flags are those of a lock or a semaphore.
    Lock,
}

/// A key at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyState {
    /// Without the value, unless that was asked for.
    pub content: KeyContent,
    /// Bytes of the value.
    pub size: u64,
    /// The digest of the value. It differs between releases, so no lasting file has it.
    pub digest: u64,
    /// Revision, raft index or zxid.
    pub created: i64,
    pub modified: i64,
    /// `None` for Consul.
    pub version: Option<i64>,
    /// Since 1970. Only ZooKeeper records times.
    pub created_ms: Option<i64>,
    pub modified_ms: Option<i64>,
    /// How many children of this znode were ever created. It is the number of its next sequential child.
    pub children_made: i64,
    /// Whether it is an object of Kubernetes whose deletion has begun. A [`KeyTable`] sets it.
    pub is_terminating: bool,
    /// Whether it is an object of Kubernetes without an owner. A [`KeyTable`] sets it.
    pub is_standalone: bool,
}

impl KeyState {
    pub fn new(content: KeyContent, created: i64, modified: i64) -> KeyState {
        let (size, digest) = (content.value.len() as u64, hash_bytes(&content.value));
        KeyState { content, size, digest, created, modified, ..KeyState::default() }
    }

    pub(super) fn set_value(&mut self, value: &[u8]) {
        (self.content.value, self.size, self.digest) =
            (value.to_vec(), value.len() as u64, hash_bytes(value));
    }

    /// Compares digests, so it also works for states without their values.
    pub fn has_content_of(&self, other: &KeyState) -> bool {
        (self.size, self.digest, self.content.flags) == (other.size, other.digest, other.content.flags)
            && is_same_acl(&self.content.acl, &other.content.acl)
    }
}

impl KeyContent {
    pub fn has_value_of(&self, other: &KeyContent) -> bool {
        self.flags == other.flags && self.value == other.value
    }

    /// Whether the ACL may keep a client from creating and deleting children.
    pub fn restricts_children(&self) -> bool {
        const RIGHTS: u8 = 4 | 8;
        !self.acl.is_empty()
            && !self.acl.iter().any(|entry| entry.scheme == "world" && entry.rights & RIGHTS == RIGHTS)
    }
}

impl Lifetime {
    /// Whether the key stands for a client that is alive.
    pub fn has_owner(self) -> bool {
        matches!(self, Lifetime::Lease(_) | Lifetime::Session(_) | Lifetime::Lock)
    }

    pub fn name(self) -> &'static str {
        match self {
            Lifetime::Persistent => "persistent",
            Lifetime::Container => "container",
            Lifetime::Ttl(_) => "ttl",
            Lifetime::Lease(_) => "lease",
            Lifetime::Session(_) => "session",
            Lifetime::Lock => "lock",
        }
    }
}

/// A server shows `USER:x` in the place of a password's hash, unless the client has the right admin.
pub fn is_same_acl(one: &[AclEntry], other: &[AclEntry]) -> bool {
    let masks = |shown: &AclEntry, stored: &AclEntry| {
        let user = shown.id.strip_suffix(":x").filter(|_| shown.scheme == "digest");
        user.is_some() && user == stored.id.split(':').next()
    };
    let is_same = |(one, other): (&AclEntry, &AclEntry)| {
        (&one.scheme, one.rights) == (&other.scheme, other.rights)
            && (one.id == other.id || masks(one, other) || masks(other, one))
    };
    one.len() == other.len() && one.iter().zip(other).all(is_same)
}

/// Bytes that are not UTF-8 become `\xNN`. Control characters are left to the renderer.
pub fn decode_text(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        chunk.invalid().iter().for_each(|byte| _ = write!(text, "\\x{byte:02x}"));
    }
    text
}

/// Formats a key so that it fits on one line of a message.
pub fn name_key(key: &[u8]) -> String {
    decode_text(key).replace('\n', "\\x0a")
}

fn hash_bytes(bytes: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(bytes);
    hasher.finish()
}
