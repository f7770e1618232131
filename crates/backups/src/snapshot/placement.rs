//! Puts a verified snapshot and its manifest under their names. What is there already is renamed or stays; nothing is deleted.

use super::OpenedBackup;
use super::error::{SaveError, file_error};
use super::owner::Owner;
use super::temporary::{Placement, TemporaryFile, TemporaryItem, sync_directory};
use crate::facts::Landmarks;
use crate::failure::Failure;
use crate::offline::{
    SnapshotContent, SnapshotManifest, find_newer_manifest, format_file_timestamp, manifest_path,
    read_manifest,
};
use crate::profile::SnapshotFormat;
use crate::target::Target;
use jiff::Timestamp;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Snapshots of the same data that can get a name in one second.
const MAX_NAMES: usize = 1000;

/// A verified snapshot that has no name yet.
#[derive(Debug)]
pub struct UnnamedSnapshot {
    pub(super) temporary: TemporaryItem,
    pub content: SnapshotContent,
    pub(super) landmarks: Landmarks,
}

/// Where a snapshot is saved.
#[derive(Debug, Clone)]
pub enum SnapshotDestination {
    File(PathBuf),
    /// This directory, under a name made of the parts: `<cluster>[-<member>]-<time>-<position>`.
    Directory {
        dir: PathBuf,
        /// Name of the cluster, and of the member when each member's is saved.
        stem: String,
    },
}

impl SnapshotDestination {
    /// The directory in which the file is made.
    pub fn directory(&self) -> &Path {
        match self {
            SnapshotDestination::Directory { dir, .. } => dir,
            SnapshotDestination::File(path) => {
                path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
            }
        }
    }

    /// Refuses early what could not be put in place at the end.
    pub fn check_writable(&self, force: bool) -> Result<(), SaveError> {
        let SnapshotDestination::File(path) = self else { return Ok(()) };
        check_occupied(path, force)?;
        let manifest = manifest_path(path);
        match std::fs::symlink_metadata(&manifest) {
            Ok(about) if about.is_symlink() => Err(SaveError::Link(manifest)),
            _ => Ok(()),
        }
    }

    fn file_path(&self, taken_at: Timestamp, content: &SnapshotContent) -> PathBuf {
        match self {
            SnapshotDestination::File(path) => path.clone(),
            SnapshotDestination::Directory { dir, stem } => {
                let position = content.position();
                let ending = match content.backend.profile().backups.format {
                    SnapshotFormat::Database => format!("rev{position}.db"),
                    SnapshotFormat::RaftArchive => format!("index{position}.snap"),
                    SnapshotFormat::ServerFiles => format!("zxid{position}"),
                };
                let begin = format!("{}-{}", sanitise_name(stem), format_file_timestamp(taken_at));
                find_free_name(dir, &begin, &ending)
            }
        }
    }
}

/// Two snapshots of the same data may be taken in the same second. A manifest alone takes a name too: its snapshot may be about to arrive.
fn find_free_name(dir: &Path, begin: &str, ending: &str) -> PathBuf {
    let numbered = (2..MAX_NAMES).map(|number| format!("{begin}-{number}-{ending}"));
    let names = std::iter::once(format!("{begin}-{ending}")).chain(numbered);
    let is_free =
        |path: &PathBuf| path.symlink_metadata().is_err() && manifest_path(path).symlink_metadata().is_err();
    names.map(|name| dir.join(name)).find(is_free).unwrap_or_else(|| dir.join(format!("{begin}-{ending}")))
}

/// What a cluster's name looks like in a file name.
pub fn sanitise_name(name: &str) -> String {
    let name: String = name
        .replacen("://", "-", 1)
        .chars()
        .take(100)
        .map(|c| if c.is_ascii_alphanumeric() || "-_.".contains(c) { c } else { '_' })
        .collect();
    let name = name.trim_start_matches(['.', '-']);
    if name.is_empty() { "cluster".to_owned() } else { name.to_owned() }
}

/// Whether something is at the output; an error when it must stay.
fn check_occupied(path: &Path, force: bool) -> Result<bool, SaveError> {
    if let Some(newer) = find_newer_manifest(path) {
        return Err(SaveError::NewerManifest(manifest_path(path), newer));
    }
    match std::fs::symlink_metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(file_error("access", path, error)),
        Ok(about) if about.is_symlink() => Err(SaveError::Link(path.to_owned())),
        Ok(about) if !about.is_file() && !is_snapshot_directory(path) => {
            Err(SaveError::Strange(path.to_owned()))
        }
        Ok(_) if force => Ok(true),
        Ok(_) => Err(SaveError::Exists(path.to_owned())),
    }
}

/// Whether a directory is one snapshot, which has a manifest beside it, and not a place for several.
pub fn is_snapshot_directory(path: &Path) -> bool {
    path.is_dir() && (matches!(read_manifest(path), Ok(Some(_))) || find_newer_manifest(path).is_some())
}

/// Where a snapshot is now.
#[derive(Debug)]
pub struct SavedFile {
    pub path: PathBuf,
    /// What was there before, under its new name.
    pub set_aside: Option<PathBuf>,
}

impl UnnamedSnapshot {
    /// Puts the snapshot alone under a name that must be free.
    pub fn save_at(self, path: &Path) -> Result<(), SaveError> {
        rename_into_place(self.temporary, path)?;
        let dir = path.parent().unwrap_or(path);
        sync_directory(dir).map_err(|error| file_error("sync", dir, error))
    }

    /// If root saves into `snapshots` of the cluster, the snapshot and its manifest go to the owner of that directory.
    pub(super) fn hand_to_owner(&self, dir: &Path, cluster: &Target) {
        if let Some(owner) = Owner::find_for_backups(dir, cluster) {
            owner.take_over(self.temporary.handle());
        }
    }

    /// The manifest gets its name first, so that a snapshot is never without one. With `force`, an existing snapshot and its
    /// manifest are renamed. `describe` is called again if another run has taken the name.
    pub fn save_with_manifest(
        self,
        target: &SnapshotDestination,
        taken_at: Timestamp,
        force: bool,
        mut describe: impl FnMut(SnapshotContent, String) -> SnapshotManifest,
    ) -> Result<SavedFile, SaveError> {
        let dir = target.directory();
        let owner = self.temporary.handle().metadata().ok().as_ref().and_then(Owner::from_metadata);
        for _ in 0..MAX_NAMES {
            let path = target.file_path(taken_at, &self.content);
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let manifest = write_manifest(dir, &describe(self.content.clone(), name))?;
            if let Some(owner) = owner {
                owner.take_over(manifest.file());
            }
            // While its lock is held, a prune does not take the manifest for that of a snapshot that is gone.
            let _lock =
                manifest.file().try_clone().map_err(|error| file_error("lock", manifest.path(), error))?;
            let set_aside = match target {
                SnapshotDestination::File(_) => replace_manifest(manifest, &path, taken_at, force)?,
                // Of several runs, the one whose manifest arrives has the name.
                SnapshotDestination::Directory { .. } => {
                    match rename_into_place(manifest.into(), &manifest_path(&path)) {
                        Err(SaveError::Exists(_)) => continue,
                        placed => placed.map(|()| None)?,
                    }
                }
            };
            rename_into_place(self.temporary, &path)?;
            sync_directory(dir).map_err(|error| file_error("sync", dir, error))?;
            return Ok(SavedFile { path, set_aside });
        }
        Err(SaveError::Exists(target.file_path(taken_at, &self.content)))
    }
}

/// Replaces the manifest of a name that the user has chosen. Returns the new name of the snapshot that had it.
fn replace_manifest(
    manifest: TemporaryFile,
    snapshot: &Path,
    now: Timestamp,
    force: bool,
) -> Result<Option<PathBuf>, SaveError> {
    let set_aside =
        if check_occupied(snapshot, force)? { Some(set_snapshot_aside(snapshot, now)?) } else { None };
    place_manifest(manifest, snapshot, now)?;
    Ok(set_aside)
}

/// Gives a name to a backup that was fetched into the directory of `path`, and returns its manifest.
pub fn place_fetched(
    backup: &OpenedBackup,
    path: &Path,
    now: Timestamp,
) -> Result<SnapshotManifest, Failure> {
    let Some(mut manifest) = read_manifest(backup.path())? else {
        return Err(Failure::usage(format!("{} has no manifest", backup.name()))
            .hint("`age -d -i KEY FILE | zstd -d` gives the plain snapshot"));
    };
    manifest.file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let place = SnapshotDestination::File(path.to_owned());
    backup.sync_files().map_err(|error| file_error("sync", path, error))?;
    check_occupied(path, false)?;
    place_manifest(write_manifest(place.directory(), &manifest)?, path, now)?;
    rename_without_replacing(backup.path(), path)?;
    sync_directory(place.directory()).map_err(|error| file_error("sync", place.directory(), error))?;
    Ok(manifest)
}

fn place_manifest(manifest: TemporaryFile, snapshot: &Path, now: Timestamp) -> Result<(), SaveError> {
    let path = manifest_path(snapshot);
    if let Ok(about) = std::fs::symlink_metadata(&path) {
        if about.is_symlink() || !about.is_file() {
            return Err(SaveError::Link(path));
        }
        // of a snapshot that is no more, or of a run that was killed between the two names
        rename_aside(&path, now)?;
    }
    rename_into_place(manifest.into(), &path)
}

pub(super) fn rename_into_place(temporary: TemporaryItem, path: &Path) -> Result<(), SaveError> {
    match temporary.rename_to(path).map_err(|error| file_error("rename to", path, error))? {
        Placement::Done => Ok(()),
        Placement::Occupied => Err(SaveError::Exists(path.to_owned())),
    }
}

fn write_manifest(dir: &Path, manifest: &SnapshotManifest) -> Result<TemporaryFile, SaveError> {
    let temporary = TemporaryFile::create(dir).map_err(|error| file_error("create a file in", dir, error))?;
    let written = manifest.to_bytes().and_then(|bytes| {
        temporary.file().write_all(&bytes)?;
        temporary.file().sync_all()
    });
    written.map_err(|error| file_error("write to", temporary.path(), error))?;
    Ok(temporary)
}

/// Renames a snapshot and its manifest; the manifest follows its snapshot's new name.
fn set_snapshot_aside(path: &Path, now: Timestamp) -> Result<PathBuf, SaveError> {
    let beside = manifest_path(path);
    let aside = rename_aside(path, now)?;
    if std::fs::symlink_metadata(&beside).is_ok_and(|about| about.is_file()) {
        rename_without_replacing(&beside, &manifest_path(&aside))?;
    }
    Ok(aside)
}

fn rename_aside(path: &Path, now: Timestamp) -> Result<PathBuf, SaveError> {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".quorate-{}", format_file_timestamp(now)));
    let mut aside = path.with_file_name(&name);
    let mut number = 1;
    while std::fs::symlink_metadata(&aside).is_ok() && number < 1000 {
        number += 1;
        let mut numbered = name.clone();
        numbered.push(format!("-{number}"));
        aside = path.with_file_name(numbered);
    }
    rename_without_replacing(path, &aside)?;
    Ok(aside)
}

/// Renames without ever replacing.
fn rename_without_replacing(from: &Path, to: &Path) -> Result<(), SaveError> {
    let dir = rustix::fs::CWD;
    rustix::fs::renameat_with(dir, from, dir, to, rustix::fs::RenameFlags::NOREPLACE)
        .map_err(|error| file_error("rename", from, error.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::store::{read_store, testing::sample_manifest};

    #[test]
    fn a_second_snapshot_in_the_same_second_has_a_name_too() {
        let dir = tempfile::tempdir().expect("a directory");
        for expected in ["c-t-rev5.db", "c-t-2-rev5.db", "c-t-3-rev5.db"] {
            let path = find_free_name(dir.path(), "c-t", "rev5.db");
            assert_eq!(path, dir.path().join(expected));
            std::fs::write(path, b"x").expect("written");
        }
    }

    fn write_unnamed(dir: &Path) -> UnnamedSnapshot {
        let temporary = TemporaryFile::create(dir).expect("made");
        temporary.file().write_all(&[0; 10]).expect("written");
        let content = sample_manifest(5, 1).content;
        UnnamedSnapshot { temporary: temporary.into(), content, landmarks: Landmarks::default() }
    }

    #[test]
    fn runs_at_the_same_time_each_get_a_name_and_keep_their_manifest() {
        let dir = tempfile::tempdir().expect("a directory");
        let place = SnapshotDestination::Directory { dir: dir.path().to_owned(), stem: "c".into() };
        let now = Timestamp::UNIX_EPOCH;
        let describe = |_, file| SnapshotManifest { file, ..sample_manifest(5, 1) };
        let mut is_first = true;
        let overtaken = |content, file| {
            if std::mem::take(&mut is_first) {
                write_unnamed(dir.path()).save_with_manifest(&place, now, false, describe).expect("saved");
            }
            describe(content, file)
        };
        write_unnamed(dir.path()).save_with_manifest(&place, now, false, overtaken).expect("saved too");
        let store = read_store(dir.path(), now).expect("read");
        assert_eq!(std::fs::read_dir(dir.path()).expect("listed").count(), 4, "{store:?}");
        assert_eq!(store.kept.len(), 2);
        for kept in store.kept {
            assert_eq!(kept.manifest.map(|manifest| manifest.file), Some(kept.file));
        }
    }

    #[test]
    fn names_are_plain() {
        assert_eq!(sanitise_name("prod-etcd"), "prod-etcd");
        assert_eq!(sanitise_name("k8s://prod/etcd"), "k8s-prod_etcd");
        assert_eq!(sanitise_name("127.0.0.1:2379+2"), "127.0.0.1_2379_2");
        assert_eq!(
            (sanitise_name("../../x").as_str(), sanitise_name("-rf").as_str(), sanitise_name("").as_str()),
            ("_.._x", "rf", "cluster")
        );
    }
}
