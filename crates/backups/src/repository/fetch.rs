//! Brings what a user names as a backup to this machine, decrypted and unpacked: a file, standard input, an object, or a moment of a
//! repository.

use super::clusters::ClusterFilter;
use super::coverage::Moment;
use super::moment::{MomentRequest, RebuiltMoment, Tolerance};
use super::rebuild::Rebuild;
use super::replay::{AddedChanges, RebuildError, Recipe};
use super::{
    Access, HashingWriter, Identities, Repository, SCRATCH_HINT, StoreErrorKind, create_scratch_dir,
    is_bucket,
};
use crate::failure::Failure;
use crate::format::signature::Signature;
use crate::offline::{SnapshotManifest, detect_backend, manifest_path, read_manifest, read_signature};
use crate::profile::ChangeFeed;
use crate::snapshot::{
    BackupDamage, CHANGES_DIR, ClearTextDir, OpenedBackup, Reading, SnapshotStore, check_free_space,
    is_snapshot_directory, read_store, strip_packing_suffixes,
};
use crate::value::{format_count, format_rfc3339};
use crate::{input, private, trust};
use jiff::Timestamp;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

const BUFFER_BYTES: usize = 1 << 20;

#[derive(Clone, Copy)]
pub struct BackupRequest<'a> {
    pub access: &'a Access,
    pub identities: &'a Identities,
    pub moment: Moment,
    pub cluster: ClusterFilter<'a>,
    pub tolerance: Tolerance,
    pub now: Timestamp,
    /// Where the plain files are made, instead of `$TMPDIR`.
    pub scratch: Option<&'a Path>,
    /// The callback that receives warnings.
    pub notify: &'a dyn Fn(&str),
}

pub struct FetchedBackup {
    pub backup: OpenedBackup,
    /// `None` unless a repository was given.
    pub rebuilt: Option<RebuiltMoment>,
}

/// Whether a directory has snapshots or changes that quorate has saved, and is no data of a server itself.
fn is_repository(path: &Path, now: Timestamp) -> bool {
    let has_manifests = |store: SnapshotStore| {
        !store.orphans.is_empty() || store.kept.iter().any(|kept| kept.manifest.is_some())
    };
    let has_backups = || path.join(CHANGES_DIR).is_dir() || read_store(path, now).is_ok_and(has_manifests);
    path.is_dir() && !is_snapshot_directory(path) && has_backups() && detect_backend(path).is_none()
}

/// Whether [`open_backup`] makes a copy that the given path does not lead to.
pub fn needs_fetching(given: &Path, now: Timestamp) -> bool {
    is_bucket(given)
        || is_stdin(given)
        || matches!(read_signature(given), Ok(Signature::Encrypted))
        || is_repository(given, now)
}

fn is_stdin(given: &Path) -> bool {
    input::is_stdin(given) && !given.is_file()
}

pub fn open_backup(given: &Path, request: &BackupRequest<'_>) -> Result<FetchedBackup, Failure> {
    let label = given.display().to_string();
    let one = |backup| FetchedBackup { backup, rebuilt: None };
    let object = find_object(given, request)?;
    if object.is_none() && (is_bucket(given) || is_repository(given, request.now)) {
        return Repository::open(given, request.access)?.rebuild_moment(request);
    }
    if request.moment != Moment::Newest {
        return Err(Failure::usage(format!("{label} is no repository, so it has only one moment"))
            .hint("give the directory or the prefix"));
    }
    if let Some((repository, name)) = object {
        let manifest = repository
            .read_manifest(&name)?
            .map_err(|error| Failure::failed(error).context(format!("{label}.json")))?;
        return Ok(one(repository
            .fetch_snapshot(&name, manifest.as_ref(), request)
            .map_err(RebuildError::into_failure)?));
    }
    if is_stdin(given) {
        let scratch = request.create_scratch_dir()?;
        let path = scratch.path().join("backup");
        write_file(&path, |into| {
            io::copy(&mut io::stdin().lock(), into).map(drop).map_err(describe_scratch_error)
        })?;
        return Ok(one(request.unpack(scratch, &path, "standard input", None)?));
    }
    if !matches!(read_signature(given), Ok(Signature::Encrypted)) {
        return Ok(one(OpenedBackup::open(given)?));
    }
    let name = given.file_name().unwrap_or_default().to_string_lossy();
    let dir = Repository::open(
        given.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(".".as_ref()),
        request.access,
    )?;
    let manifest =
        read_manifest(given).map_err(|error| Failure::failed(error).context(format!("{label}.json")))?;
    Ok(one(dir.fetch_snapshot(&name, manifest.as_ref(), request).map_err(RebuildError::into_failure)?))
}

/// `None` if it is one backup.
pub(super) fn find_repository(
    given: &Path,
    request: &BackupRequest<'_>,
) -> Result<Option<Repository>, Failure> {
    let is_one =
        find_object(given, request)?.is_some() || !(is_bucket(given) || is_repository(given, request.now));
    Ok(if is_one { None } else { Some(Repository::open(given, request.access)?) })
}

/// `None` unless it is the URL of an object.
fn find_object(given: &Path, request: &BackupRequest<'_>) -> Result<Option<(Repository, String)>, Failure> {
    let parts = given.to_str().filter(|_| is_bucket(given)).and_then(|url| url.rsplit_once('/'));
    let Some((above, name)) = parts.filter(|(above, name)| !above.ends_with('/') && !name.is_empty()) else {
        return Ok(None);
    };
    let repository = Repository::open(above.as_ref(), request.access)?;
    match repository.read_object(name, 1) {
        // Some stores and consoles make an empty object for a folder.
        Ok(bytes) if bytes.is_empty() && strip_packing_suffixes(name) == name => Ok(None),
        Ok(_) => Ok(Some((repository, name.to_owned()))),
        // A key may have its rights only below the prefix.
        Err(error)
            if matches!(error.kind, StoreErrorKind::Absent | StoreErrorKind::Denied)
                && strip_packing_suffixes(name) == name =>
        {
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

fn describe_scratch_error(error: io::Error) -> Failure {
    Failure::failed(format!("cannot write the backup to a temporary file: {error}")).hint(SCRATCH_HINT)
}

fn write_file<T>(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let file = File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)
        .map_err(describe_scratch_error)?;
    let mut into = BufWriter::with_capacity(BUFFER_BYTES, file);
    let written = write(&mut into)?;
    into.flush().map(|()| written).map_err(describe_scratch_error)
}

impl BackupRequest<'_> {
    fn create_scratch_dir(&self) -> Result<ClearTextDir, Failure> {
        self.scratch.map_or_else(create_scratch_dir, |parent| {
            ClearTextDir::create_in(parent).map_err(describe_scratch_error)
        })
    }

    /// `path` is in `scratch`.
    fn unpack(
        &self,
        scratch: ClearTextDir,
        path: &Path,
        label: &str,
        manifest: Option<&SnapshotManifest>,
    ) -> Result<OpenedBackup, Failure> {
        let mut path = path.to_owned();
        if matches!(read_signature(&path), Ok(Signature::Encrypted)) {
            let recipients = manifest
                .and_then(|manifest| manifest.stored.as_ref())
                .map_or(&[][..], |stored| &stored.recipients);
            let mut plain = self.identities.decrypt(
                label,
                recipients,
                BufReader::with_capacity(BUFFER_BYTES, trust::open_regular(&path)?),
            )?;
            let name =
                path.file_name().unwrap_or_default().to_string_lossy().trim_end_matches(".age").to_owned();
            private::create_private_dir(&scratch.path().join("decrypted"))?;
            let encrypted = std::mem::replace(&mut path, scratch.path().join("decrypted").join(name));
            let explain = |error: io::Error| match error.raw_os_error() {
                Some(_) => describe_scratch_error(error),
                None => Failure::failed(format!(
                    "{label} is damaged, and cannot be decrypted: it has changed, or is cut"
                )),
            };
            write_file(&path, |into| io::copy(&mut plain, into).map_err(explain))?;
            std::fs::remove_file(encrypted)?;
        }
        if let Some(manifest) = manifest {
            let plain = SnapshotManifest { stored: None, ..manifest.clone() };
            private::write_private_file(&manifest_path(&path), &plain.to_bytes()?)?;
        }
        let opened = OpenedBackup::open_in(&path, scratch.path()).map_err(|error| {
            let failure = Failure::from(error);
            let message = failure.to_string().replace(&*path.to_string_lossy(), label);
            failure.with_error(message)
        })?;
        if opened.path() != path {
            std::fs::remove_file(&path)?;
        }
        Ok(opened.keep_with(scratch, label))
    }
}

impl Repository {
    /// Remembers for the checks whether it is as it was saved, and which key has opened it.
    pub(super) fn fetch_snapshot(
        &self,
        name: &str,
        manifest: Option<&SnapshotManifest>,
        request: &BackupRequest<'_>,
    ) -> Result<OpenedBackup, RebuildError> {
        let stamp = manifest.and_then(|_| self.find_lasting_stamp(name));
        let opened = self.fetch_unchanged(name, manifest, request)?;
        if let Some(stamp) = stamp {
            let reading =
                if opened.is_some() { Reading::Sound(None) } else { Reading::Damaged(BackupDamage::Changed) };
            self.remember_reading(name, stamp, reading);
        }
        let opened = opened.ok_or_else(|| {
            let label = self.name_file(name);
            let label = label.strip_prefix("./").unwrap_or(&label);
            RebuildError::Snapshot(format!(
                "{label} has changed since it was saved: its SHA-256 differs from its manifest"
            ))
        })?;
        if let Some(stored) = manifest.and_then(|manifest| manifest.stored.as_ref()) {
            self.remember_used_keys(&stored.recipients, request.identities, request.now);
        }
        Ok(opened)
    }

    /// `None` if it differs from its manifest.
    pub(super) fn fetch_unchanged(
        &self,
        name: &str,
        manifest: Option<&SnapshotManifest>,
        request: &BackupRequest<'_>,
    ) -> Result<Option<OpenedBackup>, RebuildError> {
        let label = self.name_file(name);
        let label = label.strip_prefix("./").unwrap_or(&label);
        let scratch = request.create_scratch_dir()?;
        let path = scratch.path().join(name);
        if let Some(manifest) = manifest {
            if let Some(stored) = manifest.stored.as_ref().filter(|_| manifest.is_encrypted()) {
                request.identities.require_any(label, &stored.recipients)?;
            }
            let needed = manifest.content.size_bytes.saturating_add(manifest.describe_file().0);
            check_free_space(scratch.path(), needed)
                .map_err(|error| Failure::failed(error.to_string()).hint(SCRATCH_HINT))?;
        }
        let is_unchanged = match manifest
            .filter(|manifest| manifest.stored.is_none() && !manifest.content.files.is_empty())
        {
            Some(manifest) => self.fetch_directory(name, manifest, &path)?,
            None => {
                let (bytes, sha256) = self.fetch_file(name, &path)?;
                manifest.is_none_or(|manifest| manifest.describe_file() == (bytes, &sha256))
            }
        };
        if !is_unchanged {
            return Ok(None);
        }
        Ok(Some(request.unpack(scratch, &path, label, manifest)?.with_note(format!("Read from {label}."))))
    }

    /// Returns its length and its SHA-256.
    fn fetch_file(&self, name: &str, to: &Path) -> Result<(u64, String), RebuildError> {
        let fetched = write_file(to, |into| {
            let mut hashed = HashingWriter::new(into);
            Ok(self.objects.fetch(name, None, &mut hashed).map(|()| hashed.finish()))
        })?;
        fetched.map_err(|error| match error.is_of_one_object() {
            true => RebuildError::Snapshot(error.failure.to_string()),
            false => RebuildError::Other(error.failure),
        })
    }

    /// A plain snapshot of ZooKeeper. Returns whether it is as it was saved.
    fn fetch_directory(
        &self,
        name: &str,
        manifest: &SnapshotManifest,
        to: &Path,
    ) -> Result<bool, RebuildError> {
        for file in &manifest.content.files {
            if !Path::new(&file.path).components().all(|part| matches!(part, std::path::Component::Normal(_)))
            {
                return Ok(false);
            }
            let path: PathBuf = to.join(&file.path);
            private::create_private_dir(path.parent().unwrap_or(to))?;
            if self.fetch_file(&format!("{name}/{}", file.path), &path)?
                != (file.size_bytes, file.sha256.clone())
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(super) fn rebuild_moment(&self, request: &BackupRequest<'_>) -> Result<FetchedBackup, Failure> {
        let BackupRequest { cluster, moment, tolerance, now, notify, .. } = *request;
        let wanted = MomentRequest { cluster, moment, tolerance, now, notify };
        let store = self.read_snapshots(now)?;
        if store.kept.is_empty() {
            self.check_nothing_is_lost(&store)?;
        }
        let (backup, rebuilt) = self.deliver_moment(&store, &wanted, |recipe| {
            let backup = self.fetch_snapshot(recipe.base.file, Some(recipe.base.manifest), request)?;
            let added = self.add_changes(backup.path(), recipe, request.identities)?;
            Ok((backup, added))
        })?;
        let mut note = format!("It is {}", rebuilt.base);
        if rebuilt.changes > 0 {
            let changes = format_count(rebuilt.changes, "change");
            note = format!("{note}, with {changes} up to {}", format_rfc3339(rebuilt.moment.time));
        }
        let label = format!("{} at {}", self.place, rebuilt.moment.position);
        note = format!("{note}. That is {}", rebuilt.distance);
        rebuilt.earlier_because.iter().for_each(|why| note = format!("{note}: {why}"));
        rebuilt.fall.iter().for_each(|what| note = format!("{note}. It is after a loss of data: {what}"));
        let backup = backup.rename(&label).with_note(format!("{note}."));
        Ok(FetchedBackup { backup, rebuilt: Some(rebuilt) })
    }

    /// Fails if a repository without a whole snapshot has one half of a snapshot.
    fn check_nothing_is_lost(&self, store: &SnapshotStore) -> Result<(), Failure> {
        let fail = |name: &str| {
            Failure::failed(format!("{} has no snapshot that can be used: {name} is missing", self.place))
                .hint("restore that object, if the store keeps old versions")
        };
        if let Some(name) = store.orphans.iter().max().and_then(|name| name.strip_suffix(".json")) {
            return Err(fail(name));
        }
        let list = self.objects.list("")?;
        let packed =
            list.files.iter().map(|file| &file.name).filter(|name| strip_packing_suffixes(name) != *name);
        // Elsewhere, it may be the file of another tool.
        match packed.max().filter(|_| list.dirs.iter().any(|dir| dir == CHANGES_DIR)) {
            Some(name) => Err(fail(&format!("{name}.json"))
                .hint(format!("or use the snapshot without its changes: give {}", self.name_file(name)))),
            None => Ok(()),
        }
    }

    /// To the plain snapshot at `path`, and to its manifest.
    fn add_changes(
        &self,
        path: &Path,
        recipe: &Recipe<'_>,
        identities: &Identities,
    ) -> Result<AddedChanges, RebuildError> {
        let base = recipe.base.manifest;
        let rebuild = Rebuild { repository: self, identities, recipe };
        // It no longer describes the files.
        std::fs::remove_file(manifest_path(path))?;
        let (added, content) = match base.content.backend.profile().backups.feed {
            ChangeFeed::Watch if !recipe.segments.is_empty() => rebuild.extend_database(path)?,
            ChangeFeed::TransactionLog if !recipe.segments.is_empty() => rebuild.extend_directory(path)?,
            ChangeFeed::Watch | ChangeFeed::TransactionLog | ChangeFeed::None => {
                (AddedChanges::new(recipe.base), base.content.clone())
            }
        };
        let mut manifest =
            SnapshotManifest { content, stored: None, history: None, fingerprint: None, ..base.clone() };
        manifest.file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if let Some(time) = added.time_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok()) {
            manifest.taken_at = format_rfc3339(time);
            manifest.chosen = format!("rebuilt from {}", recipe.base.file);
            (manifest.behind_entries, manifest.znodes) = (0, None);
        }
        private::write_private_file(&manifest_path(path), &manifest.to_bytes()?)?;
        Ok(added)
    }
}
