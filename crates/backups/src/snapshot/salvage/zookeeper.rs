//! The salvage of ZooKeeper: one sound snapshot and one log, as `snapshot save` writes them.

use super::super::error::file_error;
use super::super::repair_fuzzy::CopiedSnapshot;
use super::super::server_files::{VERSION_DIR, create_directory, create_file, finish_directory};
use super::{Rescued, SalvageError, SalvageRequest};
use crate::facts::ZookeeperCompression;
use crate::files::FileSource;
use crate::format::zookeeper::{FileName, LOG_HEADER, Zxid, build_empty_snapshot, summarize_snapshot};
use crate::interrupt::RemovalOnSignal;
use crate::offline::ClusterTraits;
use crate::offline::zookeeper::{ZookeeperRemains, check_zookeeper_salvage, find_zookeeper_remains};
use crate::trust;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

pub(super) fn salvage(
    request: &SalvageRequest<'_>,
    source: &Path,
    dir: &Path,
) -> Result<Rescued, SalvageError> {
    let rescued = salvage_until(source, request.log_dir, None, dir)?;
    match rescued.verdict.loss.unconfirmed.filter(|_| request.is_confirmed_only) {
        Some(unconfirmed) => salvage_until(source, request.log_dir, Some(Zxid(unconfirmed.after)), dir),
        None => Ok(rescued),
    }
}

fn salvage_until(
    source: &Path,
    log_dir: Option<&Path>,
    confirmed: Option<Zxid>,
    dir: &Path,
) -> Result<Rescued, SalvageError> {
    let why = "no snapshot is sound and has all transactions that came while it was written, and the logs do not begin with the \
               first transaction. If the server has a dataLogDir, name it with --wal-dir";
    let remains = find_zookeeper_remains(source, log_dir, confirmed.unwrap_or(Zxid(u64::MAX)))?
        .ok_or_else(|| SalvageError::Nothing(why.to_owned()))?;
    let made = create_directory(dir)?;
    let _removal = RemovalOnSignal::register(made.path());
    let inside = made.path().join(VERSION_DIR);
    let log = remains.first.map(|first| inside.join(format!("log.{:x}", first.0)));
    if let Some(log) = &log {
        copy_records(&remains, create_file(log)?).map_err(|error| file_error("write to", dir, error))?;
    }
    let name =
        remains.snapshot.as_ref().and_then(|(_, path)| path.file_name()?.to_str()).unwrap_or("snapshot.0");
    let (zxid, compression) = match FileName::parse(name) {
        Some(FileName::Snapshot(zxid, compression)) => (zxid, compression),
        Some(FileName::Log(_)) | None => (Zxid(0), ZookeeperCompression::Plain),
    };
    let path = inside.join(name.trim_end_matches(".tmp"));
    let mut copy = create_file(&path)?;
    let copied = match &remains.snapshot {
        Some((_, from)) => {
            trust::open_regular(from).and_then(|mut from| io::copy(&mut from, &mut copy)).map(drop)
        }
        None => copy.write_all(&build_empty_snapshot()),
    };
    let copied =
        copied.and_then(|()| FileSource::open(&path)).map_err(|error| file_error("write to", dir, error))?;
    let note = match &remains.snapshot {
        Some(_) => format!("It is made of {name} and the transactions after it."),
        None => "No snapshot was sound. The logs have every transaction from the first one.".to_owned(),
    };
    let summary = summarize_snapshot(&copied, compression);
    CopiedSnapshot { path, zxid, compression, summary }.repair(log.as_slice())?;
    let verdict = check_zookeeper_salvage(
        source,
        log_dir,
        remains.snapshot.as_ref(),
        log.as_deref(),
        confirmed.unwrap_or_default(),
    )?;
    Ok(Rescued {
        snapshot: finish_directory(made)?,
        verdict,
        notes: vec![note],
        cluster_id: String::new(),
        origin: ClusterTraits::default(),
    })
}

fn copy_records(remains: &ZookeeperRemains, mut log: impl Write) -> io::Result<()> {
    log.write_all(&LOG_HEADER)?;
    for (path, bytes) in &remains.records {
        let mut from = trust::open_regular(path)?;
        from.seek(SeekFrom::Start(bytes.start))?;
        io::copy(&mut from.take(bytes.end - bytes.start), &mut log)?;
    }
    Ok(())
}
