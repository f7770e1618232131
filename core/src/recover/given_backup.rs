//! The backup that `--snapshot` names.

use super::backup_origin::BackupOrigin;
use super::etcd;
use super::planning::Surroundings;
use super::situation::{GivenBackup, Situation};
use crate::facts::{BackendKind, FileFacts, FilesVerdict};
use crate::failure::Failure;
use crate::offline::{self, ClusterOrigin};
use crate::quote;
use std::path::Path;

#[derive(Default)]
pub(super) struct ReadBackup {
    etcd: Option<etcd::GivenSnapshot>,
    files: Option<GivenBackup>,
    origin: Option<BackupOrigin>,
}

impl ReadBackup {
    pub(super) fn read(
        path: &Path,
        backend: BackendKind,
        may_be_foreign: bool,
        here: &Surroundings<'_>,
    ) -> Result<ReadBackup, Failure> {
        let mut backup = ReadBackup::default();
        let (path, files) = match backend {
            BackendKind::Etcd => {
                let given = backup.etcd.insert(read_backup(path, here)?);
                (&given.path, &FileFacts::Etcd(Box::new(given.copy.clone())))
            }
            BackendKind::Zookeeper | BackendKind::Consul => {
                let given = backup.files.insert(read_files_backup(path, backend, here)?);
                (&given.path, &given.files)
            }
        };
        // The manifest is beside the directory that contains `version-2`.
        let saved = path.parent().filter(|_| path.ends_with("version-2")).unwrap_or(path);
        let (cluster, time) = match offline::read_manifest(saved).ok().flatten() {
            Some(manifest) => (ClusterOrigin::from_manifest(&manifest), Some(manifest.taken_at)),
            None => (ClusterOrigin::from_files(files), find_last_time(files)),
        };
        backup.origin =
            Some(BackupOrigin { cluster, taken_at: time.and_then(|text| text.parse().ok()), may_be_foreign });
        Ok(backup)
    }

    pub(super) fn add_to(&self, situation: Situation) -> Situation {
        Situation {
            backup: self.etcd.clone(),
            files_backup: self.files.clone(),
            backup_origin: self.origin.clone(),
            ..situation
        }
    }
}

/// The latest time that the files themselves contain.
fn find_last_time(files: &FileFacts) -> Option<String> {
    match files {
        FileFacts::Consul(files) => files.snapshot.as_ref()?.taken_at.clone(),
        FileFacts::Zookeeper(files) => files.logs.iter().rev().find_map(|log| log.last_time.clone()),
        FileFacts::Etcd(_) => None,
    }
}

/// The snapshot that is given, read down to every record, with what the manifest beside it says.
fn read_backup(path: &Path, here: &Surroundings<'_>) -> Result<etcd::GivenSnapshot, Failure> {
    let refused = |why: String| Failure::refused(format!("{}: {why}", path.display()));
    let path = here.cwd.join(path).canonicalize().map_err(|error| refused(error.to_string()))?;
    let copy = offline::read_etcd_files(&path, None).map_err(|error| refused(error.to_string()))?;
    // A manifest that cannot be read says nothing; the snapshot itself is what counts.
    let manifest = offline::read_manifest(&path).ok().flatten();
    Ok(etcd::GivenSnapshot { path, copy, cluster_id: manifest.map(|manifest| manifest.cluster_id) })
}

/// A backup of ZooKeeper or Consul, read completely.
fn read_files_backup(
    path: &Path,
    backend: BackendKind,
    here: &Surroundings<'_>,
) -> Result<GivenBackup, Failure> {
    let refused = |why: String| Failure::refused(format!("{}: {why}", path.display()));
    let full = here.cwd.join(path).canonicalize().map_err(|error| refused(error.to_string()))?;
    let options = offline::ReadOptions { log_dir: None, now: (here.clock)() };
    let files = offline::read_files(&full, options).map_err(|error| refused(error.to_string()))?;
    let is_its = matches!(
        (&files, backend),
        (FileFacts::Zookeeper(_), BackendKind::Zookeeper) | (FileFacts::Consul(_), BackendKind::Consul)
    );
    if !is_its {
        return Err(refused(format!("this is not a backup of {}", backend.name())));
    }
    let is_repairable = matches!(&files, FileFacts::Zookeeper(files) if files.is_repairable());
    if files.verdict() != FilesVerdict::Sound && !is_repairable {
        let details = quote::command_line("quorate inspect", &[&full.display().to_string()]);
        return Err(refused("it is damaged or incomplete".to_owned()).hint(format!("see `{details}`")));
    }
    let is_unpacked =
        full.is_dir() || ["state.bin", "meta.json", "raft.db"].iter().any(|name| full.ends_with(name));
    if backend == BackendKind::Consul && is_unpacked {
        return Err(refused("this is not a snapshot archive".to_owned())
            .hint("give a file from `quorate snapshot save` or `consul snapshot save`"));
    }
    Ok(GivenBackup { path: full, files })
}
