//! A write-ahead log of etcd, as plain data.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A write-ahead log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdLog {
    /// Path of its directory.
    pub path: String,
    /// Number of files.
    pub files: usize,
    /// Size of the files in bytes, including preallocated space.
    pub bytes: u64,
    /// Raft term of the last hard state.
    pub term: u64,
    /// Index known to be committed when the last hard state was written; later entries can be committed too.
    pub commit: u64,
    /// Index of the first entry in the log.
    pub first: Option<u64>,
    /// The last entry, or the snapshot that the log starts from.
    pub last: Option<LogPosition>,
    /// Number of entries, including overwritten ones.
    pub entries: u64,
    /// Why the last record is incomplete; `null` if it is not. After a power failure it contains no acknowledged write.
    pub torn: Option<String>,
    /// Terms of the entries, oldest first: at most the last 4096 changes of term.
    pub terms: Vec<TermRun>,
    /// Entries that are not in the database.
    pub tail: EtcdLogTail,
}

/// Consecutive entries of one term.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TermRun {
    /// Index of the first entry.
    pub first: u64,
    /// Term of the entries.
    pub term: u64,
}

/// Entries from `first` to `last`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IndexSpan {
    /// First index.
    pub first: u64,
    /// Last index.
    pub last: u64,
}

impl IndexSpan {
    pub fn count(self) -> u64 {
        (self.last + 1).saturating_sub(self.first)
    }
}

/// Entries that are lost if only the database is copied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdLogTail {
    /// Committed entries: a server that starts on this directory applies them.
    pub committed: Option<IndexSpan>,
    /// Entries that are not known to be committed. They can be acknowledged writes.
    pub uncertain: Option<IndexSpan>,
    /// These entries, oldest first; at most 1000.
    pub entries: Vec<LogEntry>,
    /// Number of further entries that are not listed.
    pub more: u64,
}

/// An entry of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LogEntry {
    /// Raft index.
    pub index: u64,
    /// Raft term.
    pub term: u64,
    /// State of the entry.
    pub mark: EntryMark,
    /// Type of the operation, such as `put` or `conf-change`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The operation as text.
    pub says: String,
    /// Keys that it can write; for a transaction, those of both branches.
    pub keys: Vec<KeyChange>,
    /// Size of its data in bytes.
    pub bytes: u64,
}

/// A key that an entry can write.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyChange {
    /// `put` or `delete`.
    pub change: String,
    /// The key, or the first key of a range. Binary keys as `0x` and hex; truncated after 1024 bytes.
    pub key: String,
    /// The first key after the range; absent for a single key.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub range_end: Option<String>,
    /// Size of the new value in bytes.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub value_bytes: Option<u64>,
    /// The first 256 bytes of the new value; only with `--values`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub value: Option<String>,
}

/// State of an entry on this member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EntryMark {
    /// In the database.
    Applied,
    /// Committed, but not in the database: a server that starts on this directory applies it.
    Committed,
    /// Only in the log: these files do not show whether a majority has it.
    Uncertain,
    /// A later leader wrote another entry with this index.
    Overwritten,
}

impl EntryMark {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            EntryMark::Applied => "applied",
            EntryMark::Committed => "committed",
            EntryMark::Uncertain => "uncertain",
            EntryMark::Overwritten => "overwritten",
        }
    }
}

/// Term and index of an entry. Ordered as raft compares logs: by term, then by index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct LogPosition {
    /// Raft term.
    pub term: u64,
    /// Raft index.
    pub index: u64,
}
