//! The document of `quorate snapshot verify` and `snapshot inspect` for etcd.

use crate::facts::{
    EtcdAlarm, EtcdDatabase, EtcdFiles, EtcdPrefix, EtcdRaftMembers, EtcdStoredMember, FilesVerdict,
    ManifestAgreement, MembershipDrift, ResourceStorage, StoredDamage, StoredDigest, StoredPages,
    UNPACKED_NOTE,
};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// Content of an etcd snapshot, database or data directory.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SnapshotReport {
    /// `quorate.snapshot-verify/v1` or `quorate.snapshot-inspect/v1`.
    pub schema: &'static str,
    /// Path as it was given.
    pub file: String,
    /// For a snapshot inside gzip, zstd, zip or tar: what was unpacked and what was passed over. All else describes the
    /// unpacked file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unpacked: Option<String>,
    /// Length of the file in bytes.
    pub size_bytes: u64,
    /// SHA-256 of the whole file, hex; empty if the database cannot be read.
    pub sha256: String,
    /// `sound`, `damaged`, or `undecided` if some data could not be read.
    pub verdict: FilesVerdict,
    /// Result of the SHA-256 check at the end of the file. This and everything below is `null` if damage hides it.
    pub digest: Option<StoredDigest>,
    /// Comparison with the manifest next to the file; `null` without a manifest.
    pub manifest: Option<ManifestAgreement>,
    /// Damage found, with its location; only the first entries.
    pub damages: Vec<StoredDamage>,
    /// Number of further entries that are not listed.
    pub more_damages: u64,
    /// Page counts of the database.
    pub pages: Option<StoredPages>,
    /// The CRC-32C that `etcdutl snapshot status` prints as hash.
    pub status_hash: Option<u32>,
    /// CRC-32C over keys and values of all revisions. A restore must not change it.
    pub rows_hash: Option<u32>,
    /// Revision that a server has after starting from this file.
    pub revision: Option<i64>,
    /// The revision that `etcdutl snapshot status` prints: the last row's.
    pub last_row_revision: Option<i64>,
    /// Revision of the last compaction; `null` when there was none.
    pub compacted: Option<i64>,
    /// Number of current keys. `etcdutl` 3.6 and later prints this as total keys.
    pub keys: Option<u64>,
    /// Number of stored key revisions.
    pub key_revisions: Option<u64>,
    /// Number of records in all buckets. `etcdutl` 3.5 and earlier prints this as total keys.
    pub records: Option<u64>,
    /// Keys and bytes by prefix.
    pub prefixes: Option<BTreeMap<String, StoredPrefix>>,
    /// Raft index of the last entry that is contained in the file.
    pub consistent_index: Option<u64>,
    /// Raft term of that index (3.5 and later).
    pub term: Option<u64>,
    /// Cluster version, for example `3.5.0`.
    pub cluster_version: Option<String>,
    /// Storage version (3.6 and later).
    pub storage_version: Option<String>,
    /// Minor versions of etcd that can restore the file; empty if it is damaged or the cluster version is unknown.
    pub restorable_by: Vec<String>,
    /// Members of the cluster.
    pub members: Option<Vec<StoredMember>>,
    /// Ids of members that were removed.
    pub removed_members: Option<Vec<String>>,
    /// Membership stored by raft; `null` before 3.5.
    pub conf_state: Option<EtcdRaftMembers>,
    /// Differences between `members` and `conf_state`.
    pub membership: Vec<MembershipDrift>,
    /// Data other than keys that a restore brings back.
    pub leftovers: Option<RestoredExtras>,
    /// Kubernetes objects by resource, over all revisions; empty when there are none.
    pub kubernetes: Option<BTreeMap<String, StoredResource>>,
}

/// Keys under a prefix.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StoredPrefix {
    /// Number of current keys.
    pub keys: u64,
    /// Size of the current keys and values in bytes.
    pub bytes: u64,
    /// Number of stored key revisions.
    pub revisions: u64,
    /// Size of all revisions in bytes.
    pub revision_bytes: u64,
}

/// A member of the `members` bucket.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StoredMember {
    /// Hex id.
    pub id: String,
    /// Name; empty if it never started.
    pub name: String,
    /// Whether it is a learner.
    pub learner: bool,
    /// Peer URLs.
    pub peer_urls: Vec<String>,
    /// Client URLs.
    pub client_urls: Vec<String>,
}

/// Data other than keys that a restore brings back.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RestoredExtras {
    /// Active alarms: with a NOSPACE alarm the restored cluster refuses writes.
    pub alarms: Option<Vec<StoredAlarm>>,
    /// Whether authentication is on; `null` if it was never configured.
    pub auth_enabled: Option<bool>,
    /// Users.
    pub users: Option<Vec<String>>,
    /// Roles.
    pub roles: Option<Vec<String>>,
    /// Number of leases. After a restore each starts again with its full TTL.
    pub leases: Option<u64>,
    /// Number of keys with a lease that does not exist.
    pub keys_without_lease: Option<u64>,
    /// Target version of an unfinished downgrade.
    pub downgrade_target: Option<String>,
}

/// An active alarm.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StoredAlarm {
    /// Hex id of the member that raised it.
    pub member: String,
    /// `NOSPACE`, `CORRUPT`.
    pub kind: String,
}

/// How the values of one Kubernetes resource are stored, over all revisions.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StoredResource {
    /// Number of values.
    pub values: u64,
    /// Number of unencrypted values.
    pub plaintext: u64,
    /// Number of encrypted values by provider and key name, for example `aescbc:v1:key1`.
    pub encrypted: BTreeMap<String, u64>,
    /// Number of values in an unknown format.
    pub unrecognised: u64,
}

impl SnapshotReport {
    pub fn new(schema: &'static str, files: &EtcdFiles) -> SnapshotReport {
        let database = files.database.as_ref();
        // A count over a bucket that damage hides in part is no fact.
        let complete = |bucket: &str| database.filter(|database| database.is_complete(bucket));
        let keys = complete("key");
        let members = complete("members");
        let whole = database.filter(|database| database.incomplete.is_empty());
        SnapshotReport {
            schema,
            file: files.path.clone(),
            unpacked: files
                .notes
                .iter()
                .find(|note| note.kind == UNPACKED_NOTE)
                .map(|note| note.says.clone()),
            size_bytes: files.size_bytes.max(database.map_or(0, |database| database.file_bytes)),
            sha256: database.and_then(|database| database.sha256.clone()).unwrap_or_default(),
            verdict: files.verdict(),
            digest: database.and_then(|database| database.digest.clone()),
            manifest: files.manifest.clone(),
            damages: list_damages(files),
            more_damages: files.damage_more,
            pages: database.map(|database| database.pages),
            status_hash: whole.map(|database| database.status_hash),
            rows_hash: keys.map(|database| database.rows_hash),
            revision: keys.map(|database| database.revision),
            last_row_revision: keys.map(|database| database.last_row_revision),
            compacted: database.and_then(|database| database.compacted),
            keys: keys.map(|database| database.keys),
            key_revisions: keys.map(|database| database.rows),
            records: whole.map(|database| database.records),
            prefixes: keys.map(|database| convert_prefixes(&database.prefixes)),
            consistent_index: database.and_then(|database| database.consistent_index),
            term: database.and_then(|database| database.term),
            cluster_version: database.and_then(|database| database.cluster_version.clone()),
            storage_version: database.and_then(|database| database.storage_version.clone()),
            restorable_by: database.map(|database| database.startable_by.clone()).unwrap_or_default(),
            members: members
                .map(|_| files.membership.members.iter().cloned().map(StoredMember::from).collect()),
            removed_members: members.map(|_| files.membership.removed.clone()),
            conf_state: files.membership.raft.clone(),
            membership: files.membership.drifts.clone(),
            leftovers: database.map(RestoredExtras::new),
            kubernetes: keys.map(|database| {
                let resources = database.kubernetes.iter();
                resources.map(|(name, stored)| (name.clone(), stored.clone().into())).collect()
            }),
        }
    }
}

/// Damage, and what could not be read: neither is a verified snapshot.
fn list_damages(files: &EtcdFiles) -> Vec<StoredDamage> {
    let damages = files.damage.iter().map(|damage| {
        let inside = damage.file != files.path;
        let at = if inside { format!("{}, {}", damage.file, damage.place) } else { damage.place.clone() };
        StoredDamage { at, what: damage.what.clone() }
    });
    let unread =
        files.gaps.iter().map(|gap| StoredDamage { at: gap.what.clone(), what: gap.why.to_string() });
    damages.chain(unread).collect()
}

fn convert_prefixes(prefixes: &BTreeMap<String, EtcdPrefix>) -> BTreeMap<String, StoredPrefix> {
    let converted = prefixes.iter().map(|(name, prefix)| {
        let EtcdPrefix { keys, bytes, rows: revisions, row_bytes: revision_bytes } = *prefix;
        (name.clone(), StoredPrefix { keys, bytes, revisions, revision_bytes })
    });
    converted.collect()
}

impl From<EtcdStoredMember> for StoredMember {
    fn from(member: EtcdStoredMember) -> StoredMember {
        let EtcdStoredMember { id, name, voter, peer_urls, client_urls } = member;
        StoredMember { id, name, learner: !voter, peer_urls, client_urls }
    }
}

impl RestoredExtras {
    fn new(database: &EtcdDatabase) -> RestoredExtras {
        let complete = |bucket: &str| Some(database).filter(|database| database.is_complete(bucket));
        let convert_alarm =
            |alarm: &EtcdAlarm| StoredAlarm { member: alarm.member.clone(), kind: alarm.alarm.clone() };
        RestoredExtras {
            alarms: complete("alarm").map(|database| database.alarms.iter().map(convert_alarm).collect()),
            auth_enabled: complete("auth").and_then(|database| database.auth.enabled),
            users: complete("authUsers").map(|database| database.auth.users.keys().cloned().collect()),
            roles: complete("authRoles").map(|database| database.auth.roles.clone()),
            leases: complete("lease").map(|database| database.leases),
            keys_without_lease: complete("lease").map(|database| database.keys_without_lease),
            downgrade_target: database.downgrade.clone(),
        }
    }
}

impl From<ResourceStorage> for StoredResource {
    fn from(storage: ResourceStorage) -> StoredResource {
        let ResourceStorage { looked_at: values, plaintext, encrypted, unrecognised, .. } = storage;
        StoredResource { values, plaintext, encrypted, unrecognised }
    }
}
