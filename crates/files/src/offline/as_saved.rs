//! Compares a snapshot with the manifest next to it, if there is one. Its own checksums do not show that it is the file
//! that was saved.

use super::manifest::{SnapshotContent, SnapshotFile, SnapshotManifest, hash_listing, read_manifest};
use crate::facts::{
    ConsulFiles, ConsulFilesKind, EtcdFiles, EtcdFilesKind, FileNote, FilesVerdict, ManifestAgreement,
    NoteSeverity, StoredDamage, VaultFiles, ZookeeperFiles,
};
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::format::source::{Location, Source};
use crate::stored::NewerFormat;
use std::path::Path;

pub(super) fn compare_etcd_file(path: &Path, files: &mut EtcdFiles) {
    if !matches!(files.kind, EtcdFilesKind::Snapshot | EtcdFilesKind::Database) {
        return;
    }
    let damage = match read_manifest(path) {
        Ok(None) => return,
        Ok(Some(manifest)) => {
            files.notes.extend(manifest.find_divergence().map(|divergence| FileNote {
                kind: "diverged".to_owned(),
                weight: NoteSeverity::Warning,
                says: divergence.describe(),
            }));
            let SnapshotManifest { content, cluster_id, taken_at, salvaged, .. } = manifest;
            files.notes.extend(salvaged.map(|mark| FileNote {
                kind: "salvaged".to_owned(),
                weight: if mark.loss.is_empty() { NoteSeverity::Info } else { NoteSeverity::Warning },
                says: mark.describe(),
            }));
            let stored = files.database.as_ref().and_then(|database| database.sha256.as_ref());
            let matches = content.size_bytes == files.size_bytes && stored == Some(&content.sha256);
            files.manifest = Some(ManifestAgreement { matches, cluster_id, taken_at });
            if matches {
                return;
            }
            describe_other_file(content.size_bytes, &content.sha256)
        }
        Err(error) if NewerFormat::find_in(&error).is_some() => {
            return files.add_unread("its manifest", error);
        }
        Err(error) => format!("its manifest cannot be used: {error}"),
    };
    let file = files.path.clone();
    files.add_damage(&file, Location::File, damage);
}

pub(super) fn compare_consul_archive(path: &Path, files: &mut ConsulFiles) {
    if files.kind == ConsulFilesKind::Archive {
        files.damages.extend(compare_archive(path, &mut files.notes, &mut files.verdict));
    }
}

pub(super) fn compare_vault_archive(path: &Path, files: &mut VaultFiles) {
    if files.is_snapshot {
        files.damages.extend(compare_archive(path, &mut files.notes, &mut files.verdict));
    }
}

fn compare_archive(path: &Path, notes: &mut Vec<String>, verdict: &mut FilesVerdict) -> Option<StoredDamage> {
    let saved = read_saved_content(path, notes, verdict)?;
    let what = find_change(path, saved.size_bytes, &saved.sha256)?;
    *verdict = FilesVerdict::Damaged;
    Some(StoredDamage { at: Location::File.to_string(), what })
}

/// Without a manifest, a log that is missing or shorter at the end is no damage.
pub(super) fn compare_zookeeper_directory(path: &Path, files: &mut ZookeeperFiles) {
    if !path.is_dir() {
        return;
    }
    let Some(saved) = read_saved_content(path, &mut files.notes, &mut files.verdict) else { return };
    // `myid` and the settings are edited for a restore.
    let data = saved.files.iter().filter(|file| file.path.contains('/'));
    let changed = data.filter_map(|SnapshotFile { path: below, size_bytes, sha256 }| {
        let what = find_change(&path.join(below), *size_bytes, sha256)?;
        Some(StoredDamage { at: below.clone(), what })
    });
    let mut damages: Vec<StoredDamage> = changed.collect();
    if hash_listing(&saved.files) != saved.sha256 {
        let what = format!("its sha256 {} is not that of the files that it lists", saved.sha256);
        damages.push(StoredDamage { at: "the manifest".into(), what });
    }
    if !damages.is_empty() {
        files.damages.append(&mut damages);
        files.verdict = FilesVerdict::Damaged;
    }
}

/// Another program can have a file of this name, such as `zookeeper.json` next to a data directory: that is no damage.
fn read_saved_content(
    path: &Path,
    notes: &mut Vec<String>,
    verdict: &mut FilesVerdict,
) -> Option<SnapshotContent> {
    let why = match read_manifest(path) {
        Ok(manifest) => {
            let manifest = manifest?;
            notes.extend(manifest.find_divergence().map(|divergence| divergence.describe()));
            notes.extend(manifest.salvaged.map(|mark| mark.describe()));
            return Some(manifest.content);
        }
        Err(error) if NewerFormat::find_in(&error).is_some() => {
            *verdict = FilesVerdict::new(*verdict == FilesVerdict::Damaged, true);
            error.to_string()
        }
        Err(error) => format!("the manifest cannot be used: {error}"),
    };
    notes.push(format!("The files are not compared with what was saved, because {why}."));
    None
}

fn find_change(path: &Path, size_bytes: u64, sha256: &str) -> Option<String> {
    let source = match FileSource::open(path) {
        Ok(source) => source,
        Err(error) => return Some(format!("it was saved, but cannot be read now: {error}")),
    };
    if source.len() != size_bytes {
        return Some(format!("it has {} bytes, but {size_bytes} were saved", source.len()));
    }
    match read_digest(&source) {
        Ok((_, found)) => (found != sha256).then(|| describe_other_file(size_bytes, sha256)),
        Err(damage) => Some(damage.to_string()),
    }
}

pub(super) fn describe_other_file(size_bytes: u64, sha256: &str) -> String {
    format!("it is not the file that was saved: its manifest says {size_bytes} bytes, sha256 {sha256}")
}
