//! Puts a verified snapshot and its manifest under their names. What is there already is renamed or stays; nothing is deleted.

use super::OpenedBackup;
use super::error::{SaveError, file_error};
use super::temporary::{Placement, TemporaryFile, TemporaryItem, sync_directory};
use crate::facts::Landmarks;
use crate::failure::Failure;
use crate::offline::{
    SnapshotContent, SnapshotManifest, find_newer_manifest, format_file_timestamp, manifest_path,
    read_manifest,
};
use crate::profile::SnapshotFormat;

use jiff::Timestamp;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A verified snapshot that has no name yet.
#[derive(Debug)]
pub struct UnnamedSnapshot {
    pub(super) temporary: TemporaryItem,
    pub content: SnapshotContent,
    pub(super) landmarks: Landmarks,
}

/// Where it goes.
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

/// Two snapshots of the same data may be taken in the same second.
fn find_free_name(dir: &Path, begin: &str, ending: &str) -> PathBuf {
    let numbered = (2..1000).map(|number| format!("{begin}-{number}-{ending}"));
    let names = std::iter::once(format!("{begin}-{ending}")).chain(numbered);
    let is_free = |path: &PathBuf| std::fs::symlink_metadata(path).is_err();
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

    /// The manifest gets its name first, so that a snapshot is never without one. With `force`, an existing snapshot and its
    /// manifest are renamed.
    pub fn save_with_manifest(
        self,
        target: &SnapshotDestination,
        taken_at: Timestamp,
        force: bool,
        describe: impl FnOnce(SnapshotContent, String) -> SnapshotManifest,
    ) -> Result<SavedFile, SaveError> {
        let path = target.file_path(taken_at, &self.content);
        let dir = target.directory();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let beside = write_manifest(dir, &describe(self.content, name))?;
        let set_aside =
            if check_occupied(&path, force)? { Some(set_snapshot_aside(&path, taken_at)?) } else { None };
        place_manifest(beside, &path, taken_at)?;
        rename_into_place(self.temporary, &path)?;
        sync_directory(dir).map_err(|error| file_error("sync", dir, error))?;
        Ok(SavedFile { path, set_aside })
    }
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

    #[test]
    fn a_second_snapshot_in_the_same_second_has_a_name_too() {
        let dir = tempfile::tempdir().expect("a directory");
        for expected in ["c-t-rev5.db", "c-t-2-rev5.db", "c-t-3-rev5.db"] {
            let path = find_free_name(dir.path(), "c-t", "rev5.db");
            assert_eq!(path, dir.path().join(expected));
            std::fs::write(path, b"x").expect("written");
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
