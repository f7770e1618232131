//! The snapshots in a directory: list them, and delete one.

use super::identify::Content;
use super::packed::{find_saved_name, strip_packing_suffixes};
use super::placement::is_snapshot_directory;
use super::scan::scan_directory;
use super::server_files::describe_files;
use super::temporary::{TemporaryDirectory, sync_directory};
use crate::consent::Consent;
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::format::signature::Signature;
use crate::offline::{SnapshotManifest, manifest_path, read_manifest, read_signature};
use crate::stored::NewerFormat;
use crate::trust;
use jiff::Timestamp;
use rustix::fs::{FlockOperation, flock};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

/// A file that is, or looks like, a snapshot.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct StoredSnapshot {
    /// Path below the directory.
    pub file: String,
    /// Length in bytes.
    pub size_bytes: u64,
    /// What was saved; `null` without a manifest.
    pub manifest: Option<SnapshotManifest>,
    /// Seconds since it was saved; `null` without a manifest.
    pub age_seconds: Option<i64>,
    /// It was verified when it was saved and still has the length it had then. `snapshot verify` reads it again.
    pub verified: bool,
    /// What is wrong with it or its manifest, without having read it.
    pub trouble: Option<String>,
}

/// A directory of snapshots.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SnapshotStore {
    pub dir: PathBuf,
    /// The newest first; those without manifest last.
    pub kept: Vec<StoredSnapshot>,
    /// Manifests whose snapshot is gone.
    pub orphans: Vec<String>,
}

/// What a directory has besides [`SnapshotStore::kept`]. None of it is ever pruned.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct OtherFiles {
    /// Recognised by their content, also in subdirectories; the newest first.
    pub snapshots: Vec<StoredSnapshot>,
    /// Each as `NAME (what it is)`.
    pub passed_over: Vec<String>,
}

/// What became of a manifest that was listed without its snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrphanFate {
    Deleted,
    /// A backup was between its two renames, so the manifest stays.
    InUse,
}

/// Looks at every file of `dir`, not below. Reads manifests, not the snapshots.
pub fn read_store(dir: &Path, now: Timestamp) -> io::Result<SnapshotStore> {
    let mut store = SnapshotStore { dir: dir.to_owned(), ..SnapshotStore::default() };
    let mut names = BTreeSet::new();
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        if (kind.is_file() || kind.is_dir() && is_snapshot_directory(&entry.path()))
            && let Ok(name) = entry.file_name().into_string()
            && !name.starts_with('.')
        {
            names.insert(name);
        }
    }
    // The manifest of a snapshot that was compressed still tells its cluster and its age.
    let unpacked: BTreeSet<&str> = names.iter().map(|name| strip_packing_suffixes(name)).collect();
    for name in &names {
        if let Some(snapshot) = name.strip_suffix(".json") {
            let ours = || matches!(read_manifest(&dir.join(snapshot)), Ok(Some(_)));
            if !names.contains(snapshot) && !unpacked.contains(snapshot) && ours() {
                store.orphans.push(name.clone());
            }
        } else if name.ends_with(".db") || names.contains(&format!("{name}.json")) {
            store.kept.extend(read_stored_snapshot(dir, name, now)?);
        }
    }
    store.sort_newest_first();
    Ok(store)
}

/// When it was saved; within one second the revision tells.
fn sort_key(kept: &StoredSnapshot) -> Option<(&str, i64)> {
    kept.manifest.as_ref().map(|manifest| (manifest.taken_at.as_str(), manifest.content.revision))
}

fn read_stored_snapshot(dir: &Path, name: &str, now: Timestamp) -> io::Result<Option<StoredSnapshot>> {
    let path = dir.join(name);
    // A prune removes the snapshot before its manifest. In this order, a snapshot that was found had its manifest.
    let manifest = read_manifest(&path);
    let size_bytes = match measure_snapshot(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        size_bytes => size_bytes?,
    };
    if matches!(manifest, Ok(None)) && read_signature(&path).is_ok_and(Signature::is_other_product) {
        return Ok(None);
    }
    Ok(StoredSnapshot::new(name, size_bytes, manifest, now))
}

impl StoredSnapshot {
    /// `None` for a file that has neither a manifest nor the name of a snapshot, and for a salvaged one: it is no backup, so nothing
    /// may be pruned or rebuilt for its sake.
    pub fn new(
        name: &str,
        size_bytes: u64,
        manifest: io::Result<Option<SnapshotManifest>>,
        now: Timestamp,
    ) -> Option<StoredSnapshot> {
        let (manifest, mut trouble) = match manifest {
            Ok(manifest) => (manifest, None),
            Err(error) if NewerFormat::find_in(&error).is_some() => (None, Some(error.to_string())),
            Err(error) => (None, Some(format!("its manifest cannot be used: {error}"))),
        };
        let is_salvaged = manifest.as_ref().is_some_and(|manifest| manifest.salvaged.is_some());
        if is_salvaged || manifest.is_none() && trouble.is_none() && !name.ends_with(".db") {
            return None;
        }
        if let Some((saved, _)) =
            manifest.as_ref().map(SnapshotManifest::describe_file).filter(|(saved, _)| *saved != size_bytes)
        {
            trouble = Some(format!("{saved} bytes were saved"));
        }
        let age = |manifest: &SnapshotManifest| Some(now.as_second() - taken_at(manifest)?.as_second());
        Some(StoredSnapshot {
            file: name.to_owned(),
            size_bytes,
            age_seconds: manifest.as_ref().and_then(age),
            verified: trouble.is_none() && manifest.as_ref().is_some_and(|manifest| manifest.verified),
            manifest,
            trouble,
        })
    }
}

fn measure_snapshot(path: &Path) -> io::Result<u64> {
    let about = path.symlink_metadata()?;
    if about.is_dir() { count_bytes(path) } else { Ok(about.len()) }
}

fn is_gone(path: &Path) -> bool {
    path.symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

/// Another prune may have removed it.
fn remove_if_present(path: &Path) -> io::Result<()> {
    std::fs::remove_file(path).or_else(|error| if is_gone(path) { Ok(()) } else { Err(error) })
}

/// Bytes of all files below a directory.
pub(super) fn count_bytes(dir: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        let about = entry.metadata()?;
        bytes += if about.is_dir() { count_bytes(&entry.path())? } else { about.len() };
    }
    Ok(bytes)
}

pub fn taken_at(manifest: &SnapshotManifest) -> Option<Timestamp> {
    manifest.taken_at.parse().ok()
}

impl SnapshotStore {
    pub(crate) fn sort_newest_first(&mut self) {
        self.kept.sort_by(|a, b| (sort_key(b), &a.file).cmp(&(sort_key(a), &b.file)));
    }

    pub fn find_other_files(&self, now: Timestamp) -> io::Result<OtherFiles> {
        let kept = self.kept.iter().map(|kept| &kept.file);
        let listed: BTreeSet<&String> = kept.chain(&self.orphans).collect();
        let mut others = OtherFiles::default();
        for entry in scan_directory(&self.dir)?.into_iter().filter(|entry| !listed.contains(&entry.name)) {
            if !matches!(entry.content, Content::Backup(_)) {
                others.passed_over.push(entry.describe());
                continue;
            }
            let saved = find_saved_name(&entry.path);
            if saved == entry.path
                && let Some(snapshot) = read_stored_snapshot(&self.dir, &entry.name, now)?
            {
                others.snapshots.push(snapshot);
                continue;
            }
            // Gone since it was listed.
            let Ok(about) = entry.path.symlink_metadata() else { continue };
            let manifest = read_manifest(&saved).ok().flatten();
            others.snapshots.push(StoredSnapshot {
                size_bytes: if about.is_dir() { count_bytes(&entry.path)? } else { about.len() },
                file: entry.name,
                age_seconds: manifest
                    .as_ref()
                    .and_then(taken_at)
                    .map(|then| now.as_second() - then.as_second()),
                manifest,
                verified: false,
                trouble: None,
            });
        }
        Ok(others)
    }

    /// The snapshots of this store and others, in the order of [`SnapshotStore::kept`].
    pub fn list_with(&self, others: Vec<StoredSnapshot>) -> Vec<StoredSnapshot> {
        let mut all = [self.kept.clone(), others].concat();
        all.sort_by(|a, b| sort_key(b).cmp(&sort_key(a)));
        all
    }

    /// Whether a snapshot is still byte for byte what was saved.
    pub fn is_intact(&self, kept: &StoredSnapshot) -> bool {
        let Some(manifest) = &kept.manifest else { return false };
        if manifest.stored.is_none() && !manifest.content.files.is_empty() {
            return describe_files(&self.dir.join(&kept.file))
                .is_ok_and(|files| files == manifest.content.files);
        }
        let read = FileSource::open(&self.dir.join(&kept.file)).map(|source| read_digest(&source));
        matches!(read, Ok(Ok((_, sha256))) if sha256 == manifest.describe_file().1)
    }

    /// Removes a snapshot and then its manifest: a run that is killed between leaves a manifest, which the next one
    /// removes. A snapshot that another prune has removed is no error.
    pub fn delete_snapshot(&self, _: &Consent, kept: &StoredSnapshot) -> io::Result<()> {
        let path = self.dir.join(&kept.file);
        match self.remove_unchanged(kept, &path) {
            Err(_) if is_gone(&path) => return Ok(()),
            removed => removed?,
        }
        remove_if_present(&manifest_path(&path))?;
        sync_directory(&self.dir)
    }

    fn remove_unchanged(&self, kept: &StoredSnapshot, path: &Path) -> io::Result<()> {
        let about = std::fs::symlink_metadata(path)?;
        let manifest = read_manifest(path)?;
        let size = measure_snapshot(path)?;
        let expected = about.is_file() || about.is_dir() && self.is_intact(kept);
        if !expected || size != kept.size_bytes || manifest != kept.manifest || manifest.is_none() {
            return Err(io::Error::other("it changed since it was read"));
        }
        if !about.is_dir() {
            return std::fs::remove_file(path);
        }
        // One rename takes it away: a run that is killed leaves no half of it under its name.
        let trash = TemporaryDirectory::create(&self.dir)?;
        std::fs::rename(path, trash.path().join("snapshot"))
    }

    /// Removes a manifest whose snapshot is gone.
    pub fn delete_orphan(&self, _: &Consent, name: &str) -> io::Result<OrphanFate> {
        let path = self.dir.join(name);
        let snapshot = self.dir.join(name.strip_suffix(".json").unwrap_or(name));
        let file = match trust::open_regular(&path) {
            Err(_) if is_gone(&path) => return Ok(OrphanFate::Deleted),
            file => file?,
        };
        // A backup holds the lock of its manifest until the snapshot has its name.
        let is_locked =
            flock(&file, FlockOperation::NonBlockingLockShared) == Err(rustix::io::Errno::WOULDBLOCK);
        if is_locked || !is_gone(&snapshot) {
            return Ok(OrphanFate::InUse);
        }
        if read_manifest(&snapshot)?.is_none() && !is_gone(&path) {
            return Err(io::Error::other("it changed since it was read"));
        }
        remove_if_present(&path).map(|()| OrphanFate::Deleted)
    }
}

#[cfg(test)]
pub(crate) mod testing {
    use super::*;

    pub(crate) fn sample_manifest(revision: i64, keys: u64) -> SnapshotManifest {
        let manifest = serde_json::json!({
            "schema": "quorate.snapshot/v1", "file": "f", "cluster": "c", "cluster_id": "a", "member": "n1",
            "member_id": "1", "endpoint": "http://n1:2379", "role": "follower", "chosen": "", "revision": revision,
            "compacted": null, "raft_index": 9, "raft_term": 2, "behind_entries": 0, "others": [],
            "quorum": "healthy", "server_version": "3.6.16", "cluster_version": null, "storage_version": null,
            "restorable_by": [], "keys": keys, "encryption_keys": [], "status_hash": 1, "size_bytes": 10,
            "sha256": "00", "verified": true, "taken_at": "2026-11-24T12:00:00Z", "duration_ms": 1, "quorate": "0",
        });
        serde_json::from_value(manifest).expect("a manifest")
    }

    /// A snapshot of `cluster` that is `days` old.
    pub(crate) fn stored_snapshot(file: &str, cluster: &str, days: i64, now: Timestamp) -> StoredSnapshot {
        let taken_at = (now - jiff::SignedDuration::from_hours(days * 24)).to_string();
        let manifest =
            Some(SnapshotManifest { cluster_id: cluster.into(), taken_at, ..sample_manifest(5, 1) });
        let age_seconds = Some(days * 86_400);
        StoredSnapshot {
            file: file.into(),
            size_bytes: 10,
            manifest,
            age_seconds,
            verified: true,
            trouble: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::testing::sample_manifest;
    use super::*;
    use crate::consent::ConsentRequest;

    fn obtain_consent() -> Consent {
        Consent::obtain(ConsentRequest { what: "deletes snapshots", word: "", yes: true }, |_| Ok(None))
            .expect("given")
    }

    fn write_manifest(dir: &Path, name: &str) -> PathBuf {
        let path = manifest_path(&dir.join(name));
        std::fs::write(&path, sample_manifest(5, 1).to_bytes().expect("JSON")).expect("written");
        path
    }

    #[test]
    fn what_another_prune_has_deleted_is_no_error() {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::write(dir.path().join("a.db"), [0; 10]).expect("written");
        write_manifest(dir.path(), "a.db");
        write_manifest(dir.path(), "gone.db");
        let store = read_store(dir.path(), Timestamp::UNIX_EPOCH).expect("read");
        for _ in 0..2 {
            store.delete_snapshot(&obtain_consent(), &store.kept[0]).expect("deleted");
            let fate = store.delete_orphan(&obtain_consent(), &store.orphans[0]).expect("deleted");
            assert_eq!(fate, OrphanFate::Deleted);
        }
        assert_eq!(std::fs::read_dir(dir.path()).expect("listed").count(), 0);
    }

    #[test]
    fn the_manifest_of_a_running_backup_stays() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = write_manifest(dir.path(), "a.db");
        let store = read_store(dir.path(), Timestamp::UNIX_EPOCH).expect("read");
        let delete = || store.delete_orphan(&obtain_consent(), &store.orphans[0]).expect("no error");
        let held = std::fs::File::open(&path).expect("opened");
        flock(&held, FlockOperation::LockExclusive).expect("locked");
        assert_eq!(delete(), OrphanFate::InUse);
        std::fs::write(dir.path().join("a.db"), [0; 10]).expect("written");
        drop(held);
        assert_eq!(delete(), OrphanFate::InUse);
        assert!(path.exists());
    }
}
