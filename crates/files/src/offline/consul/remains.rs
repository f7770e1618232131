//! Opens whatever is left of the directory `raft` of Consul or Vault, without judging it.

use super::super::recognise::{Unrecognised, list_names, unreadable_path};
use super::{read_small_file, read_snapshot_parts};
use crate::facts::ConsulLogStore;
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::consul::{
    META_FILE, RescuedRaftLog, SnapshotMeta, SnapshotName, is_segment_name, parse_meta,
};
use crate::format::source::Source;
use std::io;
use std::path::{Path, PathBuf};

pub struct RaftLogFiles {
    store: ConsulLogStore,
    listed: Option<ConsulLogFiles>,
    segments: Vec<FileSource>,
}

impl RaftLogFiles {
    pub fn open(raft: &Path) -> Result<RaftLogFiles, Unrecognised> {
        let store =
            ConsulLogStore::find_used(|name| raft.join(name).symlink_metadata().is_ok()).unwrap_or_default();
        let database = raft.join(store.database_path());
        let listed = match ConsulLogFiles::open(store, &database) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            opened => Some(opened.map_err(|error| unreadable_path(&database, error))?),
        };
        let mut segments = Vec::new();
        if store == ConsulLogStore::Wal {
            let dir = raft.join(store.entry_name());
            for path in
                list_names(&dir)?.iter().filter(|name| is_segment_name(name)).map(|name| dir.join(name))
            {
                segments.push(FileSource::open(&path).map_err(|error| unreadable_path(&path, error))?);
            }
        }
        Ok(RaftLogFiles { store, listed, segments })
    }

    pub fn rescue(&self) -> RescuedRaftLog<'_> {
        match (self.store, &self.listed) {
            (ConsulLogStore::BoltDb, Some(files)) => RescuedRaftLog::from_raft_db(&files.database),
            (ConsulLogStore::BoltDb, None) => RescuedRaftLog::default(),
            (ConsulLogStore::Wal, listed) => {
                let segments: Vec<&dyn Source> =
                    self.segments.iter().map(|file| file as &dyn Source).collect();
                RescuedRaftLog::from_segments(
                    &segments,
                    listed.as_ref().and_then(|files| files.open_store().ok()).as_ref(),
                )
            }
        }
    }
}

/// The newest sound snapshot in `raft/snapshots`, and the highest index of any.
pub fn find_sound_snapshot(raft: &Path) -> Result<(Option<(PathBuf, SnapshotMeta)>, u64), Unrecognised> {
    let dir = raft.join("snapshots");
    let names = if dir.exists() { list_names(&dir)? } else { Vec::new() };
    let mut named: Vec<(SnapshotName, PathBuf)> =
        names.iter().filter_map(|name| Some((SnapshotName::parse(name)?, dir.join(name)))).collect();
    named.sort_by(|one, other| other.cmp(one));
    let newest = named.iter().map(|(name, _)| name.index).max().unwrap_or(0);
    for (_, path) in named {
        let unreadable = |(file, error)| unreadable_path(&path.join(file), error);
        let (contents, missing) = read_snapshot_parts(&path).map_err(unreadable)?;
        let meta = read_small_file(&path.join(META_FILE)).map_err(|error| unreadable((META_FILE, error)))?;
        let meta = meta.and_then(|bytes| parse_meta(&bytes).ok());
        if let Some(meta) = meta.filter(|_| missing.is_empty() && contents.damages.is_empty()) {
            return Ok((Some((path, meta)), newest));
        }
    }
    Ok((None, newest))
}
