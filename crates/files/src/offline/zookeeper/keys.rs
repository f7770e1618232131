//! Chosen znodes of the tree that a server would load.

use super::layout::ZookeeperLayout;
use super::snapshots::detect_compression;
use super::start_files::ServerConfig;
use super::{parse_file_name, read_zookeeper_files};
use crate::error::format_err;
use crate::facts::{BackendKind, ZookeeperFilesKind};
use crate::files::FileSource;
use crate::format::keys::{KeyQuery, KeyTable};
use crate::format::zookeeper::{FileName, Zxid, load_snapshot, replay_log};
use crate::offline::as_saved::compare_zookeeper_directory;
use crate::offline::keys::{KeysError, ReadKeys, verify_beside};
use std::path::Path;

pub(in crate::offline) fn read_keys(
    path: &Path,
    log_dir: Option<&Path>,
    query: &KeyQuery,
) -> Result<ReadKeys, KeysError> {
    let verify = || {
        let mut files = read_zookeeper_files(path, log_dir)?;
        compare_zookeeper_directory(path, &mut files);
        Ok::<_, KeysError>(files)
    };
    let (files, table) = verify_beside(verify, || replay_files(&locate_files(path, log_dir)?, query))?;
    let files = files?;
    if let Some(damage) = files.find_harmful_damage().filter(|_| !files.has_only_wrong_settings()) {
        return Err(KeysError::Damaged(format_err!("{}: {}", damage.at, damage.what)));
    }
    if matches!(files.kind, ZookeeperFilesKind::Log | ZookeeperFilesKind::LogDirectory) {
        return Err(KeysError::Insufficient(format_err!("it has no snapshot")));
    }
    let lacks_log = files.start.as_ref().is_some_and(|start| !start.log_seen);
    let warning = "it has no transaction log, so only its snapshot is read; give a dataLogDir with --wal-dir";
    Ok(ReadKeys { table: table?, warnings: lacks_log.then(|| warning.to_owned()).into_iter().collect() })
}

fn locate_files(path: &Path, log_dir: Option<&Path>) -> Result<ZookeeperLayout, KeysError> {
    if path.is_dir() {
        return Ok(ZookeeperLayout::locate(path, log_dir)?);
    }
    if let Some(config) = ServerConfig::read(path)? {
        return Ok(ZookeeperLayout::locate(&config.data_dir, log_dir.or(config.log_dir.as_deref()))?);
    }
    let zxid = match parse_file_name(path) {
        Some(FileName::Snapshot(zxid, _)) => zxid,
        _ => Zxid(0),
    };
    Ok(ZookeeperLayout { snapshots: vec![(zxid, path.to_owned())], ..ZookeeperLayout::default() })
}

/// Like a server, it passes over snapshots that it cannot load.
fn replay_files(layout: &ZookeeperLayout, query: &KeyQuery) -> Result<KeyTable, KeysError> {
    let mut failure = KeysError::Insufficient(format_err!("it has no snapshot"));
    for (zxid, path) in &layout.snapshots {
        let mut table = KeyTable::new(BackendKind::Zookeeper, query);
        if let Err(damage) =
            load_snapshot(&FileSource::open(path)?, detect_compression(path), zxid.0, &mut table)
        {
            failure = damage.into();
            continue;
        }
        let mut applied = zxid.0;
        let first = layout.logs.iter().rposition(|(begins, _)| begins <= zxid).unwrap_or(0);
        for (_, log) in &layout.logs[first..] {
            replay_log(&FileSource::open(log)?, &mut applied, &mut table)?;
        }
        return Ok(table);
    }
    Err(failure)
}
