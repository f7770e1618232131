//! Files of a cluster on disk, read without a server and without disturbing one: what is at a path, and its content as
//! plain facts. Nothing is written or locked.
//!
//! - `origin.rs`: which cluster a backup names, by its ids and addresses.
//! - `etcd/completeness.rs`: whether well-formed pages lack writes.
//! - Each system's `remains.rs`, and `zookeeper/salvage.rs`, open damaged files for a salvage.

mod as_saved;
mod etcd;
mod keys;
mod lock_holder;
mod lineage;
mod manifest;
mod origin;
mod recognise;
mod report;
mod snapshot_report;

pub mod consul;
pub mod vault;
pub mod zookeeper;

pub use etcd::{
    ComputedDigest, EntryAtRisk, EntryDetail, EntryFate, EtcdMemberFiles, Playback, PossibleLoss, RankError,
    RankedCopy, Ranking, describe_entry, rank_copies, read_applied_index, read_etcd_files,
    read_stored_members, seal_database, verify_open_snapshot, writes_prefix,
};
pub use keys::{KeysError, ReadKeys};
pub use lineage::{Lineage, StoredLandmarks};
pub use lock_holder::find_server_on;
pub use manifest::{
    Divergence, MANIFEST_SCHEMA, MAX_MANIFEST_BYTES, OtherMember, SnapshotContent, SnapshotFile,
    SnapshotManifest, Standing, StoredFile, find_newer_manifest, format_file_timestamp, format_position,
    hash_listing, manifest_path, read_manifest, read_taken_at,
};
pub use origin::{ClusterOrigin, ClusterTraits, Declaration, OriginMatch};
pub use recognise::{EtcdPath, Unrecognised, detect_backend, read_signature, recognise_etcd_path};
pub use report::{
    ConsulFilesReport, FilesReport, InspectReport, LogLine, SurvivorsReport, VaultFilesReport,
    ZookeeperFilesReport,
};
pub use snapshot_report::SnapshotReport;

pub use crate::facts::{
    EntryMark, EtcdDatabase, EtcdFiles, EtcdFilesKind, EtcdStoredMember, FileDamage, IndexSpan, LogEntry,
    LogPosition, SnapshotAhead,
};

use crate::error::{ErrorChain, bail};
use crate::facts::{BackendKind, FileFacts, Landmarks};
use crate::format::keys::KeyQuery;
use crate::format::source::Source;
use jiff::Timestamp;
use std::path::Path;

/// How to read files.
#[derive(Debug, Clone, Copy)]
pub struct ReadOptions<'a> {
    /// The directory of the log if it is not in the data directory: `--wal-dir` of etcd, `dataLogDir` of ZooKeeper.
    pub log_dir: Option<&'a Path>,
    /// The moment from which ages are computed.
    pub now: Timestamp,
}

/// Reads the files of any system completely: a data directory, a log or a snapshot. Damaged files are read as
/// far as possible; the facts contain the damage.
///
/// # Errors
/// The path contains no such files, or cannot be opened.
pub fn read_files(path: &Path, options: ReadOptions<'_>) -> Result<FileFacts, Unrecognised> {
    Ok(match detect_backend(path) {
        Some(BackendKind::Zookeeper) => {
            let mut files = zookeeper::read_zookeeper_files(path, options.log_dir)?;
            as_saved::compare_zookeeper_directory(path, &mut files);
            FileFacts::Zookeeper(Box::new(files))
        }
        Some(BackendKind::Consul) => {
            let mut files = consul::read_consul_files(path, options.now)?;
            as_saved::compare_consul_archive(path, &mut files);
            FileFacts::Consul(Box::new(files))
        }
        Some(BackendKind::Vault) => {
            let mut files = vault::read_vault_files(path)?;
            as_saved::compare_vault_archive(path, &mut files);
            FileFacts::Vault(Box::new(files))
        }
        Some(BackendKind::Etcd) | None => {
            let mut files = read_etcd_files(path, options.log_dir)?;
            as_saved::compare_etcd_file(path, &mut files);
            FileFacts::Etcd(Box::new(files))
        }
    })
}

/// Verifies a snapshot or a data directory, and reads the keys that the query selects.
pub fn read_keys(path: &Path, options: ReadOptions<'_>, query: &KeyQuery) -> Result<ReadKeys, KeysError> {
    let read = match detect_backend(path) {
        Some(BackendKind::Zookeeper) => zookeeper::keys::read_keys(path, options.log_dir, query),
        Some(BackendKind::Consul) => consul::keys::read_keys(path, options.now, query),
        Some(BackendKind::Vault) => Err(KeysError::Unsupported(vault::NO_SINGLE_KEYS)),
        Some(BackendKind::Etcd) | None => etcd::keys::read_keys(path, options.log_dir, query),
    };
    read?.finish(query)
}

/// Verifies an archive of HashiCorp's Raft that is received from a server. The content lacks the length and the hash of the file.
/// The error is the reason why it is not whole, as a phrase.
pub fn verify_archive(
    backend: BackendKind,
    source: &dyn Source,
) -> Result<(SnapshotContent, Landmarks), ErrorChain> {
    let (raft_index, raft_term, keys, seal, landmarks) = match backend {
        BackendKind::Consul => consul::verify_archive(source)
            .map(|read| (read.index, read.term.unwrap_or_default(), read.keys.count, None, read.landmarks))?,
        BackendKind::Vault => vault::verify_archive(source).map(|read| {
            (Some(read.index), read.term, read.entries.total.count, describe_seal(&read), read.landmarks)
        })?,
        BackendKind::Etcd | BackendKind::Zookeeper => {
            bail!("this system has no such archives");
        }
    };
    Ok((
        SnapshotContent {
            raft_index,
            raft_term,
            keys,
            seal,
            ..SnapshotContent::new(backend, raft_index.unwrap_or_default())
        },
        landmarks,
    ))
}

pub fn describe_seal(data: &crate::facts::VaultData) -> Option<crate::facts::SnapshotSeal> {
    let [root_key_sha256, unseal_key_sha256] =
        [data.root_key_hash, data.unseal_key_hash].map(|hash| Some(crate::value::format_hex(&hash?)));
    Some(crate::facts::SnapshotSeal { settings: data.seal.clone()?, root_key_sha256, unseal_key_sha256 })
}

/// The fingerprint is the same for two archives between which no client has changed anything; `None` if it cannot be read.
pub fn read_archive_fingerprint(backend: BackendKind, source: &dyn Source) -> Option<[u8; 32]> {
    match backend {
        BackendKind::Consul => crate::format::consul::read_archive_fingerprint(source).ok(),
        BackendKind::Vault => vault::verify_archive(source).ok().map(|read| read.fingerprint),
        BackendKind::Etcd | BackendKind::Zookeeper => None,
    }
}
