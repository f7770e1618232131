//! Disks and backups, read with the readers that a recovery uses.

use quorate::copies::DataCopy;
use quorate::facts::{
    BackendKind, ConsulLogStore, EtcdFiles, FileFacts, KeyWrites, Landmarks, ZookeeperFiles,
};
use quorate::files::{ConsulLogFiles, FileSource};
use quorate::format::bbolt::Database;
use quorate::format::consul::{META_FILE, STATE_FILE, SnapshotName, read_log_keys, read_snapshot_files};
use quorate::format::etcd::read_old_revisions;
use quorate::format::landmarks::LandmarkSampler;
use quorate::format::vault::{DATABASE_FILE, add_log_trail, read_database};
use quorate::offline::{self, ReadOptions};
use std::path::{Path, PathBuf};

pub(super) enum Files {
    EtcdDisk(Box<EtcdFiles>),
    EtcdBackup(Box<EtcdFiles>, PathBuf),
    ZookeeperDisk(Box<ZookeeperFiles>),
    RaftDisk(BackendKind, Box<Landmarks>, KeyWrites),
    Backup(FileFacts),
}

impl Files {
    /// `None` for damage, which a running server can feign for a moment.
    pub(super) fn read_disk(backend: BackendKind, dir: &Path) -> Option<Files> {
        let open = |store: ConsulLogStore| {
            ConsulLogFiles::open(store, &dir.join("raft").join(store.database_path())).ok()
        };
        let open_log = || open(ConsulLogStore::BoltDb).or_else(|| open(ConsulLogStore::Wal));
        match backend {
            BackendKind::Etcd => {
                let files = offline::read_etcd_files(dir, None).ok()?;
                (files.has_readable_database() && files.log.is_some())
                    .then(|| Files::EtcdDisk(Box::new(files)))
            }
            BackendKind::Zookeeper => {
                let files = offline::zookeeper::read_zookeeper_files(dir, None).ok()?;
                files.find_harmful_damage().is_none().then(|| Files::ZookeeperDisk(Box::new(files)))
            }
            BackendKind::Consul => {
                let mut state = read_consul_state(&dir.join("raft/snapshots"))?;
                let log = read_log_keys(&open_log()?.open_store().ok()?, &mut state).ok()?;
                Some(Files::RaftDisk(backend, Box::new(state), log))
            }
            BackendKind::Vault => {
                let source = FileSource::open(&dir.join(DATABASE_FILE)).ok()?;
                let (data, damages) = read_database(&Database::open(&source).ok()?);
                let mut state = data.landmarks;
                let log = add_log_trail(&open_log()?.open_store().ok()?, &mut state);
                damages.first.is_empty().then(|| Files::RaftDisk(backend, Box::new(state), log))
            }
        }
    }

    pub(super) fn read_backup(path: &Path) -> Files {
        let options = ReadOptions { log_dir: None, now: jiff::Timestamp::now() };
        match offline::read_files(path, options).expect("a backup") {
            FileFacts::Etcd(files) => Files::EtcdBackup(files, path.to_owned()),
            files => Files::Backup(files),
        }
    }

    /// What a backup of etcd has at the revisions of a copy that does not go further.
    pub(super) fn read_old_revisions(&self, other: &Files) -> Option<KeyWrites> {
        let (Files::EtcdBackup(own, path), Files::EtcdDisk(other) | Files::EtcdBackup(other, _)) =
            (self, other)
        else {
            return None;
        };
        let (own, other) = own.database.as_ref().zip(other.database.as_ref())?;
        (other.revision <= own.revision).then(|| {
            let source = FileSource::open(path).expect("the backup");
            let compacted = own.compacted.unwrap_or(0).cast_unsigned();
            read_old_revisions(&source, compacted, &[&other.landmarks]).expect("a sound backup")
        })
    }

    pub(super) fn to_copy(&self) -> DataCopy<'_> {
        match self {
            Files::EtcdDisk(files) | Files::EtcdBackup(files, _) => DataCopy::from_etcd_files(files),
            Files::ZookeeperDisk(files) => DataCopy::from_zookeeper_disk(files),
            Files::RaftDisk(backend, state, log) => DataCopy::from_raft_disk(*backend, state, log),
            Files::Backup(files) => DataCopy::from_backup(files),
        }
    }
}

fn read_consul_state(snapshots: &Path) -> Option<Landmarks> {
    let entries = std::fs::read_dir(snapshots).ok()?.flatten();
    let named =
        entries.filter_map(|entry| Some((SnapshotName::parse(entry.file_name().to_str()?)?, entry.path())));
    let Some((_, dir)) = named.max() else { return Some(LandmarkSampler::default().into_landmarks(0)) };
    let meta = std::fs::read(dir.join(META_FILE)).ok()?;
    let snapshot = read_snapshot_files(Some(&meta), &FileSource::open(&dir.join(STATE_FILE)).ok()?, None);
    snapshot.damages.first.is_empty().then_some(snapshot.facts.landmarks)
}
