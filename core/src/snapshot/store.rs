//! What lies in a directory of snapshots, and what may go.

use super::placement::is_snapshot_directory;
use super::server_files::describe_files;
use super::temporary::{TemporaryDirectory, sync_directory};
use crate::consent::Consent;
use crate::facts::BackendKind;
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::offline::{MANIFEST_SCHEMA, SnapshotManifest, manifest_path, read_manifest};
use crate::stored::NewerFormat;
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

/// A file that is, or looks like, a snapshot.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct StoredSnapshot {
    /// Name in the directory.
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
    for name in &names {
        if let Some(snapshot) = name.strip_suffix(".json") {
            let ours = || matches!(read_manifest(&dir.join(snapshot)), Ok(Some(_)));
            if !names.contains(snapshot) && ours() {
                store.orphans.push(name.clone());
            }
        } else if name.ends_with(".db") || names.contains(&format!("{name}.json")) {
            store.kept.extend(read_stored_snapshot(dir, name, now)?);
        }
    }
    store.kept.sort_by(|a, b| (sort_key(b), &a.file).cmp(&(sort_key(a), &b.file)));
    Ok(store)
}

/// When it was saved; within one second the revision tells.
fn sort_key(kept: &StoredSnapshot) -> Option<(&str, i64)> {
    kept.manifest.as_ref().map(|manifest| (manifest.taken_at.as_str(), manifest.content.revision))
}

fn read_stored_snapshot(dir: &Path, name: &str, now: Timestamp) -> io::Result<Option<StoredSnapshot>> {
    let path = dir.join(name);
    let size_bytes = match std::fs::symlink_metadata(&path) {
        Ok(about) if about.is_dir() => count_bytes(&path)?,
        Ok(about) => about.len(),
        // removed since it was listed
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let (manifest, mut trouble) = match read_manifest(&path) {
        Ok(manifest) => (manifest, None),
        Err(error) if NewerFormat::find_in(&error).is_some() => (None, Some(error.to_string())),
        Err(error) => (None, Some(format!("its manifest cannot be used: {error}"))),
    };
    if manifest.is_none() && trouble.is_none() && !name.ends_with(".db") {
        return Ok(None);
    }
    if let Some(manifest) = &manifest
        && manifest.content.size_bytes != size_bytes
    {
        trouble = Some(format!("{} bytes were saved", manifest.content.size_bytes));
    }
    let age = |manifest: &SnapshotManifest| Some(now.as_second() - taken_at(manifest)?.as_second());
    Ok(Some(StoredSnapshot {
        file: name.to_owned(),
        size_bytes,
        age_seconds: manifest.as_ref().and_then(age),
        verified: trouble.is_none() && manifest.as_ref().is_some_and(|manifest| manifest.verified),
        manifest,
        trouble,
    }))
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

fn taken_at(manifest: &SnapshotManifest) -> Option<Timestamp> {
    manifest.taken_at.parse().ok()
}

/// What to keep. Of both, what either keeps is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetentionRule {
    /// The newest so many of each cluster.
    pub keep: Option<usize>,
    /// Everything younger than so many days.
    pub keep_days: Option<u32>,
}

/// What becomes of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Retention {
    Keep(String),
    Delete(String),
}

/// Decides about each of `store.kept`, in their order. `intact` reads a snapshot again and says whether it is still what
/// was saved: nothing of a cluster goes unless a newer one that stays is.
pub fn plan_prune(
    store: &SnapshotStore,
    rule: RetentionRule,
    now: Timestamp,
    intact: &mut dyn FnMut(&StoredSnapshot) -> bool,
) -> Vec<Retention> {
    let mut clusters: BTreeMap<(BackendKind, &str), Vec<usize>> = BTreeMap::new();
    let mut fates: Vec<Retention> = store
        .kept
        .iter()
        .map(|_| Retention::Keep("not a snapshot that quorate saved: no manifest".into()))
        .collect();
    for (at, kept) in store.kept.iter().enumerate() {
        match (&kept.manifest, &kept.trouble) {
            (None, Some(trouble)) => fates[at] = Retention::Keep(trouble.clone()),
            (None, None) => {}
            (Some(_), Some(_)) => {
                fates[at] =
                    Retention::Keep("changed since it was saved: inspect it, and remove it yourself".into());
            }
            (Some(manifest), None) => clusters.entry(cluster_key(manifest)).or_default().push(at),
        }
    }
    for (_, newest_first) in clusters {
        let wanted = |place: usize, at: usize| reason_to_keep(rule, place, &store.kept[at], now);
        let goes = newest_first.iter().enumerate().any(|(place, at)| wanted(place, *at).is_none());
        let proven =
            if goes { newest_first.iter().copied().find(|at| intact(&store.kept[*at])) } else { None };
        for (place, at) in newest_first.iter().copied().enumerate() {
            fates[at] = match (wanted(place, at), proven) {
                (Some(why), _) => Retention::Keep(why),
                (None, None) => Retention::Keep("no snapshot of this cluster is intact".into()),
                (None, Some(proven)) if proven == at => Retention::Keep("the newest that is intact".into()),
                // the newer ones are damaged: this one is not what proves the others superfluous
                (None, Some(proven)) if at < proven => {
                    Retention::Keep("newer than the newest intact one: inspect it first".into())
                }
                (None, Some(_)) => Retention::Delete(reason_to_delete(rule)),
            };
        }
    }
    fates
}

/// ZooKeeper has no id, and Consul none without its service mesh: there the name of the target must do.
fn cluster_key(manifest: &SnapshotManifest) -> (BackendKind, &str) {
    let id = if manifest.cluster_id.is_empty() { &manifest.cluster } else { &manifest.cluster_id };
    (manifest.content.backend, id)
}

fn reason_to_keep(
    rule: RetentionRule,
    place: usize,
    kept: &StoredSnapshot,
    now: Timestamp,
) -> Option<String> {
    if let Some(keep) = rule.keep
        && place < keep
    {
        return Some(format!("among the newest {keep} of its cluster"));
    }
    let days = rule.keep_days?;
    let oldest =
        now.saturating_sub(SignedDuration::from_hours(i64::from(days) * 24)).unwrap_or(Timestamp::MIN);
    match kept.manifest.as_ref().and_then(taken_at) {
        None => Some("the time when it was saved is unknown".into()),
        Some(taken) if taken >= oldest => Some(format!("younger than {days} days")),
        Some(_) => None,
    }
}

fn reason_to_delete(rule: RetentionRule) -> String {
    match (rule.keep, rule.keep_days) {
        (Some(keep), Some(days)) => {
            format!("not among the newest {keep} of its cluster, and older than {days} days")
        }
        (Some(keep), None) => format!("not among the newest {keep} of its cluster"),
        (_, days) => format!("older than {} days", days.unwrap_or_default()),
    }
}

impl SnapshotStore {
    /// Whether a snapshot is still byte for byte what was saved.
    pub fn is_intact(&self, kept: &StoredSnapshot) -> bool {
        let Some(manifest) = &kept.manifest else { return false };
        if !manifest.content.files.is_empty() {
            return describe_files(&self.dir.join(&kept.file))
                .is_ok_and(|files| files == manifest.content.files);
        }
        let read = FileSource::open(&self.dir.join(&kept.file)).map(|source| read_digest(&source));
        matches!(read, Ok(Ok((_, sha256))) if sha256 == manifest.content.sha256)
    }

    /// Removes a snapshot and then its manifest: a run that is killed between leaves a manifest, which the next one
    /// removes.
    pub fn delete_snapshot(&self, _: &Consent, kept: &StoredSnapshot) -> io::Result<()> {
        let path = self.dir.join(&kept.file);
        let about = std::fs::symlink_metadata(&path)?;
        let manifest = read_manifest(&path)?;
        let size = if about.is_dir() { count_bytes(&path)? } else { about.len() };
        let expected = about.is_file() || about.is_dir() && self.is_intact(kept);
        if !expected || size != kept.size_bytes || manifest != kept.manifest || manifest.is_none() {
            return Err(io::Error::other("it changed since it was read"));
        }
        if about.is_dir() {
            // One rename takes it away: a run that is killed leaves no half of it under its name.
            let trash = TemporaryDirectory::create(&self.dir)?;
            std::fs::rename(&path, trash.path().join("snapshot"))?;
        } else {
            std::fs::remove_file(&path)?;
        }
        std::fs::remove_file(manifest_path(&path))?;
        sync_directory(&self.dir)
    }

    /// Removes a manifest whose snapshot is gone.
    pub fn delete_orphan(&self, _: &Consent, name: &str) -> io::Result<()> {
        let path = self.dir.join(name);
        let snapshot = self.dir.join(name.strip_suffix(".json").unwrap_or(name));
        let ours = read_manifest(&snapshot)?.is_some_and(|manifest| manifest.schema == MANIFEST_SCHEMA);
        if !ours || std::fs::symlink_metadata(&snapshot).is_ok() {
            return Err(io::Error::other("it changed since it was read"));
        }
        std::fs::remove_file(path)
    }
}

#[cfg(test)]
pub(super) mod testing {
    use super::*;

    /// A snapshot of `cluster` that is `days` old.
    pub(in crate::snapshot) fn stored_snapshot(
        file: &str,
        cluster: &str,
        days: i64,
        now: Timestamp,
    ) -> StoredSnapshot {
        let taken = now - SignedDuration::from_hours(days * 24);
        let manifest = serde_json::json!({
            "schema": MANIFEST_SCHEMA, "file": file, "cluster": "c", "cluster_id": cluster, "member": "n1",
            "member_id": "1", "endpoint": "http://n1", "role": "follower", "chosen": "", "revision": 5,
            "compacted": null, "raft_index": 9, "raft_term": 2, "behind_entries": 0, "others": [],
            "quorum": "healthy", "server_version": "3.6.16", "cluster_version": null, "storage_version": null,
            "restorable_by": [], "keys": 1, "encryption_keys": [], "status_hash": 1, "size_bytes": 10,
            "sha256": "00", "verified": true, "taken_at": taken.to_string(), "duration_ms": 1, "quorate": "0",
        });
        let manifest = Some(serde_json::from_value(manifest).expect("a manifest"));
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
    use super::testing::stored_snapshot;
    use super::*;

    fn deleted_files(
        kept: Vec<StoredSnapshot>,
        rule: RetentionRule,
        intact: impl Fn(&str) -> bool,
    ) -> Vec<String> {
        let now: Timestamp = "2026-11-24T12:00:00Z".parse().expect("a time");
        let store = SnapshotStore { kept, ..SnapshotStore::default() };
        let fates = plan_prune(&store, rule, now, &mut |kept| intact(&kept.file));
        let goes = store.kept.iter().zip(fates).filter(|(_, fate)| matches!(fate, Retention::Delete(_)));
        goes.map(|(kept, _)| kept.file.clone()).collect()
    }

    #[test]
    fn rules_apply_per_cluster_and_keep_what_either_keeps() {
        let now: Timestamp = "2026-11-24T12:00:00Z".parse().expect("a time");
        let all = || {
            vec![
                stored_snapshot("a0", "a", 0, now),
                stored_snapshot("a1", "a", 1, now),
                stored_snapshot("b3", "b", 3, now),
                stored_snapshot("a9", "a", 9, now),
                stored_snapshot("b20", "b", 20, now),
            ]
        };
        let rule = |keep, keep_days| RetentionRule { keep, keep_days };
        assert_eq!(deleted_files(all(), rule(Some(1), None), |_| true), ["a1", "a9", "b20"]);
        assert_eq!(deleted_files(all(), rule(None, Some(7)), |_| true), ["a9", "b20"]);
        assert_eq!(deleted_files(all(), rule(Some(2), Some(7)), |_| true), ["a9"]);
        assert_eq!(
            deleted_files(all(), rule(None, Some(1)), |_| true),
            ["a9", "b20"],
            "b3 is the newest of its cluster"
        );
    }

    #[test]
    fn nothing_is_deleted_unless_a_newer_one_is_intact() {
        let now: Timestamp = "2026-11-24T12:00:00Z".parse().expect("a time");
        let all = || {
            vec![
                stored_snapshot("a0", "a", 0, now),
                stored_snapshot("a1", "a", 1, now),
                stored_snapshot("a2", "a", 2, now),
            ]
        };
        let one = RetentionRule { keep: Some(1), keep_days: None };
        assert!(deleted_files(all(), one, |_| false).is_empty());
        assert_eq!(deleted_files(all(), one, |name| name != "a0"), ["a2"], "a1 is the newest intact one");
        let mut changed = all();
        changed[2].trouble = Some("other length".into());
        changed[1].manifest = None;
        assert!(
            deleted_files(changed, one, |_| true).is_empty(),
            "what is not ours, or not what was saved, stays"
        );
    }
}
