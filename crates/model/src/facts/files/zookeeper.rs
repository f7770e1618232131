//! Content of ZooKeeper's files, as plain data. Zxids are hex with `0x` before them, as ZooKeeper prints them: the
//! epoch in the upper 32 bits, the counter in the lower.

use super::zookeeper_refusal::{SETTINGS_FILES, StartRefusal};
use crate::facts::{FilesVerdict, Landmarks, StoredDamage};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Files of one ZooKeeper server, or one file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperFiles {
    /// Path as it was given.
    pub path: String,
    /// Type of the files.
    pub kind: ZookeeperFilesKind,
    /// `sound`, `damaged`, or `undecided` if some data could not be read or a server may replay the log wrongly.
    pub verdict: FilesVerdict,
    /// Damage found, with its location; only the first entries.
    pub damages: Vec<StoredDamage>,
    /// Number of further entries that are not listed.
    pub more_damages: u64,
    /// Notes to read before you use the files.
    pub notes: Vec<String>,
    /// The `zoo.cfg` that named the directories and was checked too; `null` if the directory was given.
    #[serde(default)]
    pub config: Option<String>,
    /// Content of `myid`; `null` without this file.
    pub myid: Option<String>,
    /// Epochs from the epoch files; `null` if there are none, as for a standalone server.
    pub epochs: Option<ZookeeperEpochFiles>,
    /// Snapshots, newest first.
    pub snapshots: Vec<ZookeeperSnapshotFile>,
    /// Transaction logs, oldest first.
    pub logs: Vec<ZookeeperLogFile>,
    /// What a server loads and replays when it starts with these files; `null` for a single file.
    pub start: Option<ZookeeperReplay>,
    /// The tree of the snapshot that a start loads, or of the given snapshot.
    pub tree: Option<ZookeeperTree>,
    /// Of that tree, after the transactions that a start replays.
    #[serde(skip)]
    pub landmarks: Landmarks,
}

impl ZookeeperFiles {
    pub fn find_last_zxid(&self) -> Option<&str> {
        if let Some(start) = &self.start {
            return Some(&start.last_zxid);
        }
        let snapshot = self.snapshots.first()?;
        snapshot.ended_at.as_deref().or(snapshot.zxid.as_deref())
    }

    /// Damage in what a server loads. It skips a snapshot that it cannot read, and loses nothing if the logs after an older one
    /// are complete.
    pub fn find_harmful_damage(&self) -> Option<&StoredDamage> {
        let loaded = self.start.as_ref().filter(|start| {
            start.missing.is_empty()
                && start.more_missing == 0
                && start.refusals.is_empty()
                && self.more_damages == 0
        });
        let loaded = loaded.and_then(|start| start.snapshot.as_ref());
        let is_skipped = |damage: &&StoredDamage| {
            let file = damage.at.split(',').next();
            let is_snapshot = self.snapshots.iter().any(|snapshot| Some(snapshot.file.as_str()) == file);
            loaded.is_some_and(|loaded| is_snapshot && Some(loaded.as_str()) != file)
        };
        self.damages.iter().find(|damage| !is_skipped(damage))
    }

    /// Whether the data is undamaged, and only the settings keep a server from starting.
    pub fn has_only_wrong_settings(&self) -> bool {
        self.more_damages == 0
            && !self.damages.is_empty()
            && self.damages.iter().all(|damage| SETTINGS_FILES.contains(&damage.at.as_str()))
    }

    /// Whether the data is undamaged, and a copy of the snapshot needs a repair that the log allows.
    pub fn is_repairable(&self) -> bool {
        let risks = self.start.as_ref().map(|start| &start.risks);
        self.damages.is_empty() && risks.is_some_and(|risks| !risks.is_empty() && risks.unknown.is_none())
    }

    /// The part of the tree that could not be read because of damage; `None` if it was read completely or there is no
    /// snapshot.
    pub fn describe_unread_nodes(&self) -> Option<String> {
        let Some(tree) = &self.tree else {
            return (!self.snapshots.is_empty()).then(|| "the nodes: no snapshot can be loaded".to_owned());
        };
        let of = self.snapshots.iter().find(|snapshot| snapshot.file == tree.file)?;
        (of.state != ZookeeperFileState::Whole).then(|| format!("the nodes after the damage in {}", of.file))
    }
}

/// Type of the files at a path.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ZookeeperFilesKind {
    /// A server's `dataDir`, with or without its log.
    #[default]
    DataDirectory,
    /// Only a `dataLogDir`.
    LogDirectory,
    /// One snapshot.
    Snapshot,
    /// One transaction log.
    Log,
}

impl ZookeeperFilesKind {
    /// The name that users know.
    pub fn name(self) -> &'static str {
        match self {
            ZookeeperFilesKind::DataDirectory => "ZooKeeper data directory",
            ZookeeperFilesKind::LogDirectory => "ZooKeeper log directory",
            ZookeeperFilesKind::Snapshot => "ZooKeeper snapshot",
            ZookeeperFilesKind::Log => "ZooKeeper transaction log",
        }
    }
}

/// Epochs that a server stores next to its snapshots; `null` if the file is missing or contains no number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperEpochFiles {
    /// `acceptedEpoch`: the last epoch that the server accepted from a leader.
    pub accepted: Option<u64>,
    /// `currentEpoch`: the epoch of the last leader that it followed.
    pub current: Option<u64>,
    /// `currentEpoch.tmp`: left over from a crash; the next start uses it.
    pub current_tmp: Option<u64>,
    /// Whether `updatingEpoch` exists (3.4 leaves it after a crash).
    pub updating: bool,
}

/// Compression of a snapshot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ZookeeperCompression {
    /// Not compressed.
    #[default]
    Plain,
    /// gzip.
    Gz,
    /// snappy (snappy-java format).
    Snappy,
}

/// Result of reading a file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ZookeeperFileState {
    /// Complete and undamaged.
    Whole,
    /// Damaged; see the list of damages.
    Damaged,
    /// Not read, because it is too old to be used by a start.
    #[default]
    NotRead,
}

/// A snapshot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperSnapshotFile {
    /// Its name.
    pub file: String,
    /// The zxid in its name: the last transaction that was applied before the snapshot started. `null` if the name has
    /// none.
    pub zxid: Option<String>,
    /// File size in bytes.
    pub size_bytes: u64,
    /// When it was written, RFC 3339 UTC.
    pub written_at: Option<String>,
    /// Its compression.
    pub packing: ZookeeperCompression,
    /// Whether it can be loaded.
    pub state: ZookeeperFileState,
    /// Number of nodes that were read.
    pub nodes: u64,
    /// Whether it contains the digest of the tree (`zookeeper.digest.enabled`); `null` if it was not read to the end.
    pub has_digest: Option<bool>,
    /// Whether it contains the last zxid (`zookeeper.serializeLastProcessedZxid.enabled`, 3.9).
    pub has_last_zxid: Option<bool>,
    /// The last transaction that was applied before the snapshot was finished, if known. Transactions between `zxid`
    /// and this one are only partly in the snapshot: the log must contain them.
    pub ended_at: Option<String>,
    /// Whether the digest matches the nodes; `null` if this cannot be checked.
    pub digest_matches: Option<bool>,
}

/// A transaction log.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperLogFile {
    /// Its name.
    pub file: String,
    /// File size in bytes, including preallocated space.
    pub size_bytes: u64,
    /// Bytes up to the end of the last complete record.
    pub used_bytes: u64,
    /// Whether it was read and is undamaged.
    pub state: ZookeeperFileState,
    /// Number of transactions.
    pub transactions: u64,
    /// First transaction; `null` without any.
    pub first_zxid: Option<String>,
    /// Last transaction.
    pub last_zxid: Option<String>,
    /// Time of the last transaction, RFC 3339 UTC.
    pub last_time: Option<String>,
    /// The last transactions, oldest first: zxid, time, type, node.
    #[serde(default)]
    pub last_transactions: Vec<String>,
    /// Offset of an incomplete record at the end, left over from a crash. No acknowledged transaction is lost.
    pub torn_at: Option<u64>,
    /// Number of transactions by type.
    pub types: BTreeMap<String, u64>,
    /// Size of the longest transaction in bytes: `jute.maxbuffer` must allow it.
    pub longest_bytes: u64,
}

/// What a server does when it starts with this directory.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperReplay {
    /// The snapshot that it loads; `null` if it can load none.
    pub snapshot: Option<String>,
    /// Newer snapshots that it skips with only a warning in its log.
    pub passed_over: Vec<String>,
    /// The first log that it replays; `null` without a log.
    pub first_log: Option<String>,
    /// Number of transactions that it replays.
    pub transactions: u64,
    /// The last transaction that it has after the start.
    pub last_zxid: String,
    /// Gaps with missing transactions, which are lost after a start; only the first ones.
    pub missing: Vec<ZookeeperLogGap>,
    /// Number of further gaps that are not listed.
    pub more_missing: u64,
    /// Reasons why it does not start; empty if it starts.
    #[schemars(with = "Vec<String>")]
    pub refusals: Vec<StartRefusal>,
    /// Reasons why servers of some versions do not start, each with the versions.
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    pub version_refusals: Vec<StartRefusal>,
    /// Why a server may replay the log wrongly although all files are undamaged.
    #[serde(default)]
    pub risks: ZookeeperReplayRisks,
    /// Whether it starts with an empty tree although there are files.
    pub starts_empty: bool,
    /// Why it starts with an empty tree; `null` if it does not.
    #[serde(default)]
    pub empty_because: Option<String>,
    /// A log with nodes that the tree lacks although nothing deleted them: a leader has replaced the tree with its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced_log: Option<String>,
    /// Whether a log was found; with a `dataLogDir` it is in another directory.
    pub log_seen: bool,
}

/// Effects of changes that were made while the snapshot was written.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperReplayRisks {
    /// Number of ACLs that nodes of the snapshot have and that only the log contains. A server may not start, or may give
    /// these nodes a wrong ACL.
    pub missing_acls: u64,
    /// Number of nodes with children that were deleted and created again. Servers from 3.8.5 and 3.9.4 on may lose the
    /// children.
    pub recreated_parents: u64,
    /// Why the snapshot could not be compared with the log; `null` if the numbers are known.
    pub unknown: Option<String>,
}

impl ZookeeperReplayRisks {
    pub fn is_empty(&self) -> bool {
        *self == ZookeeperReplayRisks::default()
    }

    /// One sentence for each risk.
    pub fn describe(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.missing_acls > 0 {
            sentences.push(format!(
                "ACLs are newer than the snapshot's table of ACLs ({}): a server may end with \"Failed to fetch acls\", or \
                 give nodes a wrong ACL",
                self.missing_acls
            ));
        }
        if self.recreated_parents > 0 {
            sentences.push(format!(
                "nodes were deleted and created again while the snapshot was written ({}): servers from 3.8.5 and 3.9.4 \
                 on may start without their children",
                self.recreated_parents
            ));
        }
        if let Some(why) = &self.unknown {
            sentences.push(format!("the snapshot was not compared with the log: {why}"));
        }
        sentences
    }
}

/// A gap of missing transactions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperLogGap {
    /// The last transaction before the gap.
    pub after: String,
    /// The first transaction after the gap; `null` if the log ends too early.
    pub next: Option<String>,
    /// The file with the first transaction after the gap, or the last file.
    pub file: String,
    /// Whether transactions are replayed before and after the gap. Servers from 3.9.4 on detect this and do not start
    /// ("out of order"). No server detects a gap directly after the snapshot or at the end.
    pub within_log: bool,
}

/// The tree of one snapshot, as far as it could be read.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperTree {
    /// The snapshot.
    pub file: String,
    /// Number of nodes, including the root and `/zookeeper`. A server's `zk_znode_count` is higher by one, because it
    /// counts the root twice.
    pub nodes: u64,
    /// Size of all paths and values in bytes: `zk_approximate_data_size` minus 1.
    pub bytes: u64,
    /// Ephemeral nodes.
    pub ephemerals: u64,
    /// Container nodes.
    pub containers: u64,
    /// Nodes with a time to live.
    pub ttl_nodes: u64,
    /// Open sessions.
    pub sessions: u64,
    /// The shortest of their timeouts in milliseconds.
    pub shortest_timeout_ms: Option<i64>,
    /// The longest of them.
    pub longest_timeout_ms: Option<i64>,
    /// Number of different ACLs, without `world:anyone` with all permissions.
    pub acls: u64,
    /// Number of nodes whose ACL is missing from the file. Clients cannot use these nodes unless the log has the ACL.
    pub nodes_without_acl: u64,
    /// Totals by top-level node; `/` is only the root node.
    pub prefixes: BTreeMap<String, ZookeeperPrefix>,
    /// The largest values, largest first.
    pub biggest_values: Vec<ZookeeperLargeItem>,
    /// Nodes with the longest lists of children, by reply size.
    pub longest_lists: Vec<ZookeeperLargeItem>,
    /// Sessions with the most ephemeral nodes, by size of the transaction that closes them.
    pub biggest_sessions: Vec<ZookeeperLargeItem>,
    /// Digest (version 2) computed from the nodes, hex.
    pub digest: String,
    /// Lines of `/zookeeper/config`, the members of the ensemble. Empty without a dynamic configuration.
    pub config: Vec<String>,
}

/// A top-level node and all nodes below it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperPrefix {
    /// Number of nodes.
    pub nodes: u64,
    /// Size of paths and values in bytes.
    pub bytes: u64,
    /// Number of ephemeral nodes.
    pub ephemerals: u64,
    /// Number of nodes that anyone can read.
    pub readable: u64,
    /// Number of nodes that anyone can change or delete, whose ACL anyone can change, or below which anyone can create
    /// nodes.
    pub writable: u64,
}

/// A large node or session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ZookeeperLargeItem {
    /// The path of the node, or the session id in hex.
    pub name: String,
    /// Bytes.
    pub bytes: u64,
    /// Number of children or ephemeral nodes; 1 for a value.
    pub count: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_damage_in_what_a_server_loads_is_harmful() {
        let snapshot =
            |file: &str| ZookeeperSnapshotFile { file: file.into(), ..ZookeeperSnapshotFile::default() };
        let damage = |at: &str| StoredDamage { at: at.into(), what: "it ends early".into() };
        let start = ZookeeperReplay { snapshot: Some("snapshot.5".into()), ..ZookeeperReplay::default() };
        let files = |at: &str, start: ZookeeperReplay| ZookeeperFiles {
            damages: vec![damage(at)],
            snapshots: vec![snapshot("snapshot.9"), snapshot("snapshot.5")],
            start: Some(start),
            ..ZookeeperFiles::default()
        };
        let is_harmful = |files: ZookeeperFiles| files.find_harmful_damage().is_some();
        assert!(!is_harmful(files("snapshot.9, byte 12", start.clone())), "it is skipped");
        assert!(is_harmful(files("snapshot.5, byte 12", start.clone())));
        assert!(is_harmful(files("log.6, byte 12", start.clone())));
        let gap =
            ZookeeperLogGap { after: "0x5".into(), next: None, file: "log.6".into(), within_log: false };
        assert!(is_harmful(files("snapshot.9", ZookeeperReplay { missing: vec![gap], ..start })));
        assert!(is_harmful(files("snapshot.9", ZookeeperReplay::default())), "nothing can be loaded");
    }
}
