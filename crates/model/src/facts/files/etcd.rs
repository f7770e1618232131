//! Content of etcd's files, as plain data: a data directory, a log, a snapshot or a database. Ids are lower-case hex, as
//! etcd's own tools print them. Fields that are not serialized are in the document of `snapshot verify` only.

use super::{EntryMark, EtcdDatabase, EtcdLog, FilesVerdict, IndexSpan, LogPosition};
use crate::facts::Reason;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Files of one etcd member, or one file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
pub struct EtcdFiles {
    /// Path as it was given.
    pub path: String,
    /// Type of the files.
    pub kind: EtcdFilesKind,
    /// Length of the file in bytes; 0 for a directory.
    #[serde(skip)]
    pub size_bytes: u64,
    /// Symbolic links in the path, with their targets.
    pub links: Vec<String>,
    /// The server process that uses the files; `null` if none was found.
    pub holder: Option<LockHolder>,
    /// Last change of the log or the database (modification time of the files), RFC 3339 UTC. A copy that was made without the
    /// times of the files has the time of the copy.
    pub written_at: Option<String>,
    /// Member and cluster that the log belongs to.
    pub identity: Option<EtcdIdentity>,
    /// Name of the member; `null` if it is unknown.
    pub name: Option<String>,
    /// Members of the cluster.
    pub membership: EtcdMembership,
    /// The write-ahead log; `null` without one.
    pub log: Option<EtcdLog>,
    /// The database; `null` without one.
    pub database: Option<EtcdDatabase>,
    /// `.snap` files, newest first.
    pub snaps: Vec<EtcdSnapFile>,
    /// Present if the database is older than the newest snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_ahead: Option<SnapshotAhead>,
    /// Files that a server leaves after a failure, such as `*.broken`.
    pub leftovers: Vec<String>,
    /// Comparison with the manifest next to a snapshot.
    #[serde(skip)]
    pub manifest: Option<ManifestAgreement>,
    /// Damage found, with its location; at most 64 entries.
    pub damage: Vec<FileDamage>,
    /// Number of further entries that are not listed.
    pub damage_more: u64,
    /// Notes to read before you use the files.
    pub notes: Vec<FileNote>,
    /// Data that could not be read.
    pub gaps: Vec<UnreadPart>,
}

/// Type of the files at a path.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EtcdFilesKind {
    /// A member's data directory.
    #[default]
    DataDirectory,
    /// Only a write-ahead log.
    LogDirectory,
    /// A snapshot: a database followed by its digest.
    Snapshot,
    /// Only a database.
    Database,
}

impl EtcdFilesKind {
    pub fn name_with_article(self) -> String {
        format!("an {}", self.name())
    }

    pub fn name(self) -> &'static str {
        match self {
            EtcdFilesKind::DataDirectory => "etcd data directory",
            EtcdFilesKind::LogDirectory => "etcd write-ahead log",
            EtcdFilesKind::Snapshot => "etcd snapshot",
            EtcdFilesKind::Database => "etcd database",
        }
    }
}

/// A process that has locked the files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LockHolder {
    /// Process id; `null` if the kernel does not report it.
    pub pid: Option<u32>,
    /// Name of the process.
    pub command: Option<String>,
}

/// Member and cluster that a log belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdIdentity {
    /// Hex member id.
    pub member: String,
    /// Hex cluster id.
    pub cluster: String,
}

/// Members of the cluster, as far as these files have applied the changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdMembership {
    /// Members.
    pub members: Vec<EtcdStoredMember>,
    /// Hex ids of removed members.
    pub removed: Vec<String>,
    /// Membership stored by raft; `null` before 3.5 and without a database.
    pub raft: Option<EtcdRaftMembers>,
    /// Differences between `members` and `raft`.
    #[serde(skip)]
    pub drifts: Vec<MembershipDrift>,
    /// Membership changes in the log, oldest first; at most 10000.
    pub history: Vec<LoggedMembershipChange>,
    /// Number of further changes that are not listed.
    pub history_more: u64,
}

/// A member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdStoredMember {
    /// Hex id.
    pub id: String,
    /// Name; empty if it never started.
    pub name: String,
    /// Whether it counts for the quorum.
    pub voter: bool,
    /// Peer URLs.
    pub peer_urls: Vec<String>,
    /// Client URLs.
    pub client_urls: Vec<String>,
}

/// Membership stored by raft.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdRaftMembers {
    /// Hex ids of voters.
    pub voters: Vec<String>,
    /// Hex ids of learners.
    pub learners: Vec<String>,
}

/// One kind of difference between raft's membership and the `members` bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MembershipDrift {
    /// Kind of difference.
    pub kind: MembershipDriftKind,
    /// Hex ids of the affected members.
    pub members: Vec<String>,
}

/// How raft's membership and the `members` bucket differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MembershipDriftKind {
    /// Members in raft that are missing from the bucket.
    Ghosts,
    /// Members in the bucket that are missing from raft: they reappear after an upgrade to 3.6.
    Zombies,
    /// Voters that are learners in the bucket.
    VotersCalledLearners,
    /// Learners that are voters in the bucket.
    LearnersCalledVoters,
    /// Members that are listed both as present and as removed.
    PresentAndRemoved,
    /// No common member, as in a restored database before its first start.
    FreshlyRestored,
}

/// A membership change in the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LoggedMembershipChange {
    /// Raft index.
    pub index: u64,
    /// Raft term.
    pub term: u64,
    /// State of the entry.
    pub mark: EntryMark,
    /// `add`, `add-learner`, `promote`, `remove`, `update`, `other`.
    pub change: String,
    /// Hex id of the member.
    pub member: String,
    /// Name of the member, if the change contains it.
    pub name: Option<String>,
    /// Peer URLs of the member, if the change contains them.
    pub peer_urls: Vec<String>,
}

/// Comparison of the file with its manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ManifestAgreement {
    /// Whether length and SHA-256 match the manifest.
    pub matches: bool,
    /// Cluster id from the manifest, hex.
    pub cluster_id: String,
    /// When the snapshot was saved, RFC 3339 UTC.
    pub taken_at: String,
}

/// A `.snap` file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EtcdSnapFile {
    /// File name.
    pub file: String,
    /// Raft index of the snapshot.
    pub index: u64,
    /// Term of that index.
    pub term: u64,
}

/// A database that is older than the newest snapshot: no server starts on it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SnapshotAhead {
    /// Index of the last entry in the database.
    pub applied: u64,
    /// Index of the newest snapshot.
    pub snapshot: u64,
    /// `.snap` files that are newer than the database.
    pub files: Vec<String>,
    /// Index of the snapshot from which a server can start without these files; `null` when there is none.
    pub base: Option<u64>,
    /// Entries that are neither in the database nor in the log.
    pub missing: Option<IndexSpan>,
}

/// Damage in a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FileDamage {
    /// Path of the file.
    pub file: String,
    /// Location in the file.
    pub place: String,
    /// Description.
    pub what: String,
}

/// A note about the files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FileNote {
    /// A stable name, such as `ghosts` or `committed-not-applied`.
    pub kind: String,
    /// Severity.
    pub weight: NoteSeverity,
    /// The note, as a sentence.
    pub says: String,
}

/// Severity of a note.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NoteSeverity {
    /// Normal for a healthy member, or after a crash.
    Info,
    /// Check this before you use the files.
    Warning,
}

/// The kind of the note on files that were inside gzip, zstd, zip or tar.
pub const UNPACKED_NOTE: &str = "unpacked";

/// The name of the database among the unread parts.
pub const DATABASE: &str = "the database";

/// The name of the log among the unread parts.
pub const WRITE_AHEAD_LOG: &str = "the write-ahead log";

/// The location of damage that is not in a single file.
pub const PARTS_TOGETHER: &str = "comparison of the parts";

/// Data that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UnreadPart {
    /// What could not be read.
    pub what: String,
    /// The reason.
    #[serde(serialize_with = "crate::facts::serialize_words")]
    #[schemars(with = "String")]
    pub why: Reason,
}

impl EtcdFiles {
    pub fn verdict(&self) -> FilesVerdict {
        FilesVerdict::new(!self.damage.is_empty(), !self.gaps.is_empty())
    }

    pub fn add_damage(&mut self, file: &str, place: impl ToString, what: impl Into<String>) {
        const MAX_DAMAGES: usize = 64;
        if self.damage.len() < MAX_DAMAGES {
            let place = place.to_string();
            let what = what.into();
            self.damage.push(FileDamage { file: file.to_owned(), place, what });
        } else {
            self.damage_more += 1;
        }
    }

    pub fn add_unread(&mut self, what: impl Into<String>, why: impl Into<Reason>) {
        self.gaps.push(UnreadPart { what: what.into(), why: why.into() });
    }

    /// Whether there is a database that was read completely.
    pub fn has_readable_database(&self) -> bool {
        self.database.is_some() && !self.gaps.iter().any(|gap| gap.what == DATABASE)
    }

    /// The newer snapshots, if they are the only damage and the log contains every entry that is missing in the database:
    /// a server starts without these snapshots.
    pub fn restartable_without_snapshots(&self) -> Option<&SnapshotAhead> {
        let ahead = self.snapshot_ahead.as_ref()?;
        let only = self.damage.len() == 1
            && self.damage_more == 0
            && self.damage.iter().all(|one| one.place == PARTS_TOGETHER);
        (only && ahead.base.is_some() && ahead.missing.is_none()).then_some(ahead)
    }

    /// A member's name, else its id.
    pub fn member_label(&self, id: &str) -> String {
        let named = self.membership.members.iter().find(|member| member.id == id && !member.name.is_empty());
        named.map_or_else(|| id.to_owned(), |member| member.name.clone())
    }

    /// Hex ids of the voters. Raft's own list counts if it has a common member with the member list: a restored database
    /// keeps the voters of its old cluster until the first membership change.
    pub fn voters(&self) -> Vec<String> {
        let known = |id: &String| self.membership.members.iter().any(|member| member.id == *id);
        match &self.membership.raft {
            Some(raft) if raft.voters.iter().any(known) || self.membership.members.is_empty() => {
                raft.voters.clone()
            }
            _ => self.membership.members.iter().filter(|m| m.voter).map(|m| m.id.clone()).collect(),
        }
    }

    /// The last entry in the log, else the last entry in the database. `None` if neither is known, as for a database of
    /// 3.4 alone.
    pub fn last_entry(&self) -> Option<LogPosition> {
        if let Some(log) = &self.log {
            return log.last;
        }
        let database = self.database.as_ref()?;
        Some(LogPosition { term: database.term?, index: database.consistent_index? })
    }

    /// Term of the entry at `index`, if it is in the log.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        let log = self.log.as_ref()?;
        if log.last.is_none_or(|last| index > last.index) {
            return None;
        }
        log.terms.iter().rev().find(|run| run.first <= index).map(|run| run.term)
    }
}
