//! The snapshots of a repository, by their manifests: no private key is needed.

use super::clusters::find_own_backups;
use super::{HashingWriter, ObjectEntry, Repository, StoreError, StoreErrorKind, map_in_parallel};
use crate::consent::Consent;
use crate::facts::Backups;
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, MAX_MANIFEST_BYTES, SnapshotManifest};
use crate::snapshot::backups::FoundBackup;
use crate::snapshot::store::taken_at;
use crate::snapshot::{
    BackupPlace, CHANGES_DIR, OrphanFate, OtherFiles, SnapshotStore, StoredSnapshot, read_store,
};
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::io;

/// How many manifests are read from a bucket when only the newest snapshots matter. Each costs a request.
const RECENT_MANIFESTS: usize = 48;

/// The facts of the files that are no backups, the backups, and the manifests that were read.
type Listing = (Backups, Vec<FoundBackup>, SnapshotStore);

impl Repository {
    pub fn read_snapshots(&self, now: Timestamp) -> Result<SnapshotStore, Failure> {
        match &self.dir {
            Some(dir) => read_store(dir, now).map_err(|error| self.describe_unreadable(&error)),
            None => Ok(self.read_bucket(usize::MAX, now)?.0),
        }
    }

    /// Reads the snapshots, and lists the other files of the repository.
    pub fn read_all(&self, now: Timestamp) -> Result<(SnapshotStore, Result<OtherFiles, Failure>), Failure> {
        if self.dir.is_none() {
            return Ok(self.read_bucket(usize::MAX, now).map(|(store, others)| (store, Ok(others)))?);
        }
        let store = self.read_snapshots(now)?;
        let others = store.find_other_files(now).map_err(|error| self.describe_unreadable(&error));
        Ok((store, others))
    }

    /// The newest first. None for a writer that may not read: only a place that takes no snapshot either is an error.
    pub fn read_recent(&self, now: Timestamp) -> Result<Vec<StoredSnapshot>, Failure> {
        if let Some(dir) = &self.dir {
            return match read_store(dir, now) {
                Ok(store) => Ok(store.kept),
                Err(error)
                    if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied) =>
                {
                    Ok(Vec::new())
                }
                Err(error) => Err(self.describe_unreadable(&error)),
            };
        }
        match self.read_bucket(RECENT_MANIFESTS, now) {
            Err(error) if error.kind == StoreErrorKind::Denied => Ok(Vec::new()),
            read => Ok(read?.0.kept),
        }
    }

    fn describe_unreadable(&self, error: &io::Error) -> Failure {
        Failure::failed(format!("cannot read {}: {error}", self.place))
    }

    /// The inner error is a file that is no manifest, a newer one, or one that is archived.
    pub(super) fn read_manifest(
        &self,
        name: &str,
    ) -> Result<io::Result<Option<SnapshotManifest>>, StoreError> {
        match self.read_object(&format!("{name}.json"), MAX_MANIFEST_BYTES) {
            Err(error) if error.kind == StoreErrorKind::Absent => Ok(Ok(None)),
            Err(error) if error.is_of_one_object() => Ok(Err(io::Error::other(error.failure.to_string()))),
            bytes => Ok(SnapshotManifest::parse(&bytes?).map(Some)),
        }
    }

    fn read_described(
        &self,
        files: &[&ObjectEntry],
        now: Timestamp,
    ) -> Result<Vec<StoredSnapshot>, StoreError> {
        let mut kept = Vec::new();
        for (file, manifest) in
            files.iter().zip(map_in_parallel(files, |file| self.read_manifest(&file.name)))
        {
            let gone = || io::Error::other("it was listed, and cannot be found");
            let manifest = manifest?.and_then(|manifest| manifest.ok_or_else(gone)).map(Some);
            kept.extend(StoredSnapshot::new(&file.name, file.bytes, manifest, now));
        }
        Ok(kept)
    }

    /// Reads only the `most` manifests that were written last, and those of the backups that these have fallen behind.
    fn read_bucket(&self, most: usize, now: Timestamp) -> Result<(SnapshotStore, OtherFiles), StoreError> {
        let mut list = self.objects.list("")?;
        list.files.sort_by_key(|file| Reverse(file.written_at));
        let names: BTreeSet<&str> = list.files.iter().map(|file| file.name.as_str()).collect();
        let has_manifest = |file: &&ObjectEntry| names.contains(format!("{}.json", file.name).as_str());
        let (mut described, rest): (Vec<_>, Vec<_>) = list.files.iter().partition(has_manifest);
        let mut older = described.split_off(most.min(described.len()));
        let mut store = SnapshotStore { dir: self.place.clone().into(), ..SnapshotStore::default() };
        store.kept = self.read_described(&described, now)?;
        let standings = store.kept.iter().filter_map(|kept| kept.manifest.as_ref()?.standing.as_ref());
        let lost: BTreeSet<&String> = standings.filter_map(|standing| standing.behind.as_ref()).collect();
        older.retain(|file| lost.contains(&file.name));
        store.kept.extend(self.read_described(&older, now)?);
        store.sort_newest_first();
        let mut others = OtherFiles::default();
        for file in rest {
            match file.name.strip_suffix(".json") {
                Some(snapshot) if names.contains(snapshot) => {}
                Some(snapshot)
                    if most == usize::MAX && matches!(self.read_manifest(snapshot)?, Ok(Some(_))) =>
                {
                    store.orphans.push(file.name.clone())
                }
                _ => others.passed_over.push(format!("{} (it has no manifest)", file.name)),
            }
        }
        others.passed_over.extend(
            list.dirs.iter().filter(|dir| *dir != CHANGES_DIR).map(|dir| format!("{dir}/ (another prefix)")),
        );
        Ok((store, others))
    }

    /// Finds the backups of `cluster` in a bucket.
    pub(super) fn find_backups(&self, cluster: &ClusterOrigin, now: Timestamp) -> Result<Listing, Failure> {
        let (backups, found, store) = self.summarise_backups(RECENT_MANIFESTS, cluster, now)?;
        let has_own = found.iter().any(|one| one.locate(cluster, None) == BackupPlace::Same);
        // Other clusters may share the prefix, and `snapshot save` may run far more often than a shipper saves.
        let is_enough =
            store.kept.len() < RECENT_MANIFESTS || has_own && !self.may_have_older_base(&store, cluster)?;
        if is_enough { Ok((backups, found, store)) } else { self.summarise_backups(usize::MAX, cluster, now) }
    }

    fn may_have_older_base(&self, store: &SnapshotStore, cluster: &ClusterOrigin) -> Result<bool, Failure> {
        match find_own_backups(store, cluster) {
            Some(backups) => Ok(!self.list_new_histories_without_base(store, &backups)?.is_empty()),
            None => Ok(true),
        }
    }

    fn summarise_backups(
        &self,
        most: usize,
        cluster: &ClusterOrigin,
        now: Timestamp,
    ) -> Result<Listing, Failure> {
        let (store, others) = self.read_bucket(most, now)?;
        let mut backups =
            Backups { dir: self.place.clone(), passed_over: others.passed_over, ..Backups::default() };
        let mut found = Vec::new();
        for StoredSnapshot { file, size_bytes, manifest, trouble, .. } in store.kept.clone() {
            match (manifest, trouble) {
                (Some(manifest), _) if manifest.content.backend != cluster.backend => {}
                (Some(manifest), None) => {
                    let taken_at = taken_at(&manifest).unwrap_or(Timestamp::UNIX_EPOCH);
                    found.push(FoundBackup::new(file, taken_at, size_bytes, Some(manifest)));
                }
                (Some(_), Some(_)) => backups.broken.push(file),
                (None, trouble) => {
                    backups.passed_over.push(format!("{file} ({})", trouble.unwrap_or_default()))
                }
            }
        }
        Ok((backups, found, store))
    }

    /// Whether a snapshot is still byte for byte what was saved. It is read whole.
    pub fn is_intact(&self, store: &SnapshotStore, kept: &StoredSnapshot) -> bool {
        if self.dir.is_some() {
            return store.is_intact(kept);
        }
        let mut hashed = HashingWriter::new(io::sink());
        let is_read = self.objects.fetch(&kept.file, None, &mut hashed).is_ok();
        let (bytes, sha256) = hashed.finish();
        is_read && kept.manifest.as_ref().is_some_and(|manifest| manifest.describe_file() == (bytes, &sha256))
    }

    /// The snapshot, and then its manifest: a run that is killed between leaves a manifest, which the next one removes.
    pub fn delete_snapshot(
        &self,
        consent: &Consent,
        store: &SnapshotStore,
        kept: &StoredSnapshot,
    ) -> Result<(), Failure> {
        if self.dir.is_some() {
            return Ok(store.delete_snapshot(consent, kept)?);
        }
        [kept.file.clone(), format!("{}.json", kept.file)]
            .into_iter()
            .try_for_each(|name| self.delete_objects(consent, &[name]))
    }

    pub fn delete_orphan(
        &self,
        consent: &Consent,
        store: &SnapshotStore,
        name: &str,
    ) -> Result<OrphanFate, Failure> {
        match self.dir {
            Some(_) => Ok(store.delete_orphan(consent, name)?),
            None => self.delete_objects(consent, &[name.to_owned()]).map(|()| OrphanFate::Deleted),
        }
    }
}
