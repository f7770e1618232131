//! Chosen keys of a snapshot, or of the database in a data directory.

use super::{MAX_ATTEMPTS, read_etcd_files};
use crate::error::{ErrorChain, format_err};
use crate::facts::BackendKind;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::{SnapshotDigest, read_digest, replay_database};
use crate::format::keys::{KeyQuery, KeyTable};
use crate::offline::as_saved::{compare_etcd_file, describe_other_file};
use crate::offline::keys::{KeysError, ReadKeys, verify_beside};
use crate::offline::{EtcdPath, read_manifest, recognise_etcd_path};
use crate::value::format_count;
use std::path::Path;

pub(in crate::offline) fn read_keys(
    path: &Path,
    log_dir: Option<&Path>,
    query: &KeyQuery,
) -> Result<ReadKeys, KeysError> {
    if let EtcdPath::Snapshot(file) = recognise_etcd_path(path)? {
        let (verified, table) = verify_beside(|| verify_digest(&file), || read_database(&file, query))?;
        return verified.and(table).map(|table| ReadKeys { table, warnings: Vec::new() });
    }
    let mut files = read_etcd_files(path, log_dir)?;
    compare_etcd_file(path, &mut files);
    if let Some(damage) = files.damage.first() {
        return Err(KeysError::Damaged(ErrorChain::msg(&damage.what)));
    }
    let mut warnings: Vec<String> =
        files.gaps.iter().map(|gap| format!("{} was not read: {}", gap.what, gap.why)).collect();
    let Some(database) = &files.database else {
        return Err(KeysError::Insufficient(ErrorChain::msg(
            warnings.into_iter().next().unwrap_or_else(|| "it has no database".to_owned()),
        )));
    };
    let has_keys = |log: &&crate::facts::EtcdLog| {
        log.tail.more > 0 || log.tail.entries.iter().any(|entry| !entry.keys.is_empty())
    };
    warnings.extend(files.log.as_ref().filter(has_keys).map(|log| {
        let entries = format_count(log.tail.entries.len() as u64 + log.tail.more, "entry");
        format!("only the database is read, which lacks the last {entries} of the log; `quorate inspect` lists them")
    }));
    Ok(ReadKeys { table: read_database(database.path.as_ref(), query)?, warnings })
}

fn verify_digest(path: &Path) -> Result<(), KeysError> {
    let (digest, sha256) = read_digest(&FileSource::open(path)?)?;
    if !matches!(digest, SnapshotDigest::Matches { .. }) {
        return Err(KeysError::Damaged(format_err!("its SHA-256 is not that of its content")));
    }
    let manifest = read_manifest(path).map_err(|error| {
        KeysError::Insufficient(ErrorChain::from(error).context("its manifest cannot be used"))
    })?;
    match manifest.map(|manifest| manifest.content).filter(|saved| saved.sha256 != sha256) {
        Some(saved) => {
            Err(KeysError::Damaged(ErrorChain::msg(describe_other_file(saved.size_bytes, &saved.sha256))))
        }
        None => Ok(()),
    }
}

fn read_database(path: &Path, query: &KeyQuery) -> Result<KeyTable, KeysError> {
    for _ in 0..MAX_ATTEMPTS {
        let source = FileSource::open(path)?;
        let database = Database::open(&source)?;
        let mut table = KeyTable::new(BackendKind::Etcd, query);
        let replayed = replay_database(&database, &mut table);
        if database.is_current() {
            return Ok(replayed.map(|()| table)?);
        }
    }
    Err(KeysError::Insufficient(format_err!("a server keeps changing the database")))
}
