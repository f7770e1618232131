//! Chosen keys of an archive, or of the newest snapshot and the log in a data directory.

use super::read_consul_files;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, ConsulFiles, ConsulFilesKind};
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::consul::{KeyReplay, STATE_FILE, load_archive};
use crate::format::keys::{KeyQuery, KeyTable, Selector, name_key};
use crate::offline::as_saved::compare_consul_archive;
use crate::offline::keys::{KeysError, ReadKeys, verify_beside};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::path::Path;

pub(in crate::offline) fn read_keys(
    path: &Path,
    now: Timestamp,
    query: &KeyQuery,
) -> Result<ReadKeys, KeysError> {
    let mut table = KeyTable::new(BackendKind::Consul, query);
    let load = || Ok::<_, KeysError>(load_archive(&FileSource::open(path)?, &mut table)?);
    let (files, loaded) = verify_beside(|| verify_files(path, now), load)?;
    let files = files?;
    let index = files.snapshot.as_ref().and_then(|snapshot| snapshot.index).unwrap_or(0);
    let mut warnings = Vec::new();
    match files.kind {
        ConsulFilesKind::Archive => loaded.map(|()| table.begin_at(index.cast_signed()))?,
        ConsulFilesKind::LogStore | ConsulFilesKind::State => {
            return Err(KeysError::Insufficient(format_err!(
                "it is only one part of a snapshot or a data directory"
            )));
        }
        ConsulFilesKind::SnapshotDirectory | ConsulFilesKind::DataDirectory => {
            let mut replay = KeyReplay::new(&mut table);
            if let Some(snapshot) = &files.snapshot {
                replay.load_state(&FileSource::open(&Path::new(&snapshot.file).join(STATE_FILE))?, index)?;
            }
            if let Some(log) = files.data_dir.and_then(|dir| dir.log) {
                let raft =
                    Some(path.join("raft")).filter(|raft| raft.is_dir()).unwrap_or_else(|| path.to_owned());
                let log = ConsulLogFiles::open(log.store, &raft.join(log.store.database_path()))?;
                let locks = replay.replay_log(&log.open_store()?).map_err(KeysError::Insufficient)?;
                warnings.extend(describe_unsure_locks(&locks, query)?);
            }
        }
    }
    Ok(ReadKeys { table, warnings })
}

/// A lock in a prefix does not keep the other keys from being read.
fn describe_unsure_locks(locks: &BTreeSet<Vec<u8>>, query: &KeyQuery) -> Result<Option<String>, KeysError> {
    let describe = |key: &[u8]| {
        format!("its log does not show whether the last write to the lock {} has succeeded", name_key(key))
    };
    if let Some(key) = locks.iter().find(|key| query.selectors.contains(&Selector::Key(key.to_vec()))) {
        return Err(KeysError::Insufficient(ErrorChain::msg(describe(key))));
    }
    let others = if locks.len() > 1 { format!(", nor for {} more", locks.len() - 1) } else { String::new() };
    Ok(locks.first().map(|key| describe(key) + &others))
}

fn verify_files(path: &Path, now: Timestamp) -> Result<ConsulFiles, KeysError> {
    let mut files = read_consul_files(path, now)?;
    compare_consul_archive(path, &mut files);
    if let Some(damage) = files.damages.first() {
        return Err(KeysError::Damaged(format_err!("{}: {}", damage.at, damage.what)));
    }
    if files.snapshot.as_ref().is_some_and(|snapshot| !snapshot.enterprise.is_empty()) {
        return Err(KeysError::Unsupported(
            "it is of Consul Enterprise, whose namespaces quorate does not tell apart",
        ));
    }
    files.unread.first().cloned().map_or(Ok(files), |why| Err(KeysError::Insufficient(why.into())))
}
