//! Whether a file is a backup, and of which system. Its content decides, also inside gzip, zstd, zip and tar. Nothing is
//! written, and no more is read than that takes.

use super::packed::MAX_NESTING;
use super::packed::walk::{Budget, Entry, EntryKind, Walk, WalkError, describe_input_error};
use crate::facts::BackendKind;
use crate::format::consul::RaftProduct;
use crate::format::signature::{Packing, Signature};
use crate::offline::{Unrecognised, detect_backend, read_manifest, read_signature, recognise_etcd_path};
use crate::trust;
use std::ffi::OsStr;
use std::io;
use std::path::{Path, PathBuf};

/// Unpacked bytes that all archives of a directory may have before their backups: about two seconds of gzip.
const SEARCH_BYTES: u64 = 512 << 20;
/// What each archive gets after that.
const MIN_SEARCH_BYTES: u64 = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Backup(BackendKind),
    /// What it is instead, as a phrase.
    Other(String),
    /// Why it does not count whatever it contains, as a phrase.
    Excluded(&'static str),
    /// Why it may be a backup or not, as a phrase.
    Unknown(String),
}

/// The system of the backup at a path; `None` if it is unknown.
pub fn identify_backend(path: &Path) -> Option<BackendKind> {
    let mut identifier = Identifier { search_bytes: 8 * SEARCH_BYTES };
    match (identifier.identify_file(path), read_signature(path)) {
        (Content::Backup(backend), _) => Some(backend),
        (_, Ok(Signature::Packed(_))) => None,
        _ => detect_backend(path),
    }
}

/// Has one limit for all files that it looks at.
pub(super) struct Identifier {
    search_bytes: u64,
}

impl Default for Identifier {
    fn default() -> Identifier {
        Identifier { search_bytes: SEARCH_BYTES }
    }
}

impl Identifier {
    pub(super) fn identify_file(&mut self, path: &Path) -> Content {
        match read_signature(path) {
            Ok(Signature::Packed(_)) => self.search_packed_file(path),
            Ok(Signature::Encrypted) => identify_encrypted(path),
            Ok(Signature::Bbolt) => match recognise_etcd_path(path) {
                Ok(_) => Content::Backup(BackendKind::Etcd),
                Err(Unrecognised::Other { what, .. }) => Content::Other(what),
                Err(error) => Content::Unknown(error.to_string()),
            },
            Ok(signature) => identify_plain(signature),
            Err(error) => describe_unreadable(&error),
        }
    }

    fn search_packed_file(&mut self, path: &Path) -> Content {
        let file = match trust::open_regular(path) {
            Ok(file) => file,
            Err(error) => return describe_unreadable(&error),
        };
        let allowed = self.search_bytes.max(MIN_SEARCH_BYTES);
        let budget = Budget::new(allowed);
        let mut found = Content::Other("an archive without a backup".to_owned());
        let walked =
            Walk::new(&budget).visit_file(file, &mut |entry| search_entry(entry, &budget, 1, &mut found));
        self.search_bytes = self.search_bytes.saturating_sub(allowed - budget.left());
        match walked {
            Ok(()) | Err(WalkError::Stopped) => found,
            Err(WalkError::TooLarge) => {
                Content::Unknown("no backup is in the part of it that was searched".to_owned())
            }
            Err(WalkError::Refused(why)) => Content::Other(why),
            Err(WalkError::Input(error)) if error.raw_os_error().is_none() => {
                Content::Other(format!("a damaged archive: {}", describe_input_error(&error)))
            }
            Err(WalkError::Input(error) | WalkError::Output(error)) => describe_unreadable(&error),
        }
    }
}

/// Stops the walk at the first backup.
fn search_entry(
    entry: Entry<'_>,
    budget: &Budget,
    level: usize,
    found: &mut Content,
) -> Result<(), WalkError> {
    if let Some((_, what)) = entry.path.as_deref().and_then(find_data_directory) {
        *found = Content::Excluded(what);
        return Ok(());
    }
    match entry.signature {
        _ if entry.kind != EntryKind::File => Ok(()),
        Signature::Packed(Packing::Zip) => {
            *found = Content::Unknown("it has a zip archive in it, which is not searched".to_owned());
            Ok(())
        }
        Signature::Packed(_) if level < MAX_NESTING => Walk::new(budget)
            .visit_stream(entry.content, &mut |inner| search_entry(inner, budget, level + 1, found)),
        signature => match identify_plain(signature) {
            backup @ Content::Backup(_) => {
                *found = backup;
                Err(WalkError::Stopped)
            }
            other if signature.is_other_product() => {
                *found = other;
                Ok(())
            }
            _ if entry.path.is_none() && level == 1 => {
                *found = Content::Other(format!("{signature}, compressed"));
                Ok(())
            }
            _ => Ok(()),
        },
    }
}

/// Only the manifest shows what an encrypted file contains.
fn identify_encrypted(path: &Path) -> Content {
    let length = path.metadata().map_or(0, |about| about.len());
    match read_manifest(path).ok().flatten().filter(|manifest| manifest.is_encrypted()) {
        Some(manifest) if manifest.describe_file().0 == length => Content::Backup(manifest.content.backend),
        Some(_) => Content::Other("it has not the length that was saved".to_owned()),
        None => Content::Excluded("encrypted with age, and without a manifest"),
    }
}

fn identify_plain(signature: Signature) -> Content {
    match signature {
        Signature::Bbolt => Content::Backup(BackendKind::Etcd),
        Signature::RaftSnapshot(RaftProduct::Consul) => Content::Backup(BackendKind::Consul),
        Signature::RaftSnapshot(RaftProduct::Vault) => Content::Backup(BackendKind::Vault),
        Signature::RaftSnapshot(RaftProduct::Nomad) | Signature::RaftTar(RaftProduct::Nomad) => {
            Content::Excluded("a snapshot of Nomad")
        }
        Signature::ZookeeperSnapshot(_) => Content::Backup(BackendKind::Zookeeper),
        Signature::Unsupported(what) => Content::Other(format!("{what}, which quorate does not read")),
        other => Content::Other(other.to_string()),
    }
}

pub(super) fn describe_unreadable(error: &io::Error) -> Content {
    match error.kind() {
        io::ErrorKind::NotFound => Content::Excluded("removed meanwhile"),
        _ => Content::Unknown(format!("it cannot be read: {error}")),
    }
}

/// The data directory that a relative path is in, and what it is. Its database is not a snapshot: that of a
/// running server would always look fresh.
pub(super) fn find_data_directory(path: &Path) -> Option<(PathBuf, &'static str)> {
    let parts: Vec<&OsStr> = path.iter().collect();
    (0..parts.len()).find_map(|at| {
        let what = match (parts[at].to_str()?, parts.get(at + 1).and_then(|part| part.to_str())) {
            ("member", Some("snap" | "wal")) => "a data directory of etcd, not a snapshot",
            ("raft", Some("raft.db" | "snapshots" | "wal")) | ("raft.db", None) => {
                "a data directory of Consul, not a snapshot"
            }
            ("vault.db", None) => "a data directory of Vault, not a snapshot",
            _ => return None,
        };
        Some((parts[..at].iter().collect(), what))
    })
}
