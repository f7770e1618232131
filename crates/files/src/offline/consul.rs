//! Reads Consul's files completely and judges them. Nothing is changed or locked, and no secret is kept.

mod data_dir;
pub(super) mod keys;
pub(super) mod log;
mod peers_file;
mod remains;

pub use log::{PlaybackEnding, find_wal_damage, play_back_log};
pub use peers_file::{read_node_id, read_peers_file, report_missing_data};
pub use remains::{RaftLogFiles, find_sound_snapshot};

use super::recognise::{
    Unrecognised, is_raft_log_store, list_names, refuse_other_products, unexpected_content, unreadable_path,
};
use crate::error::{ErrorChain, format_err};
use crate::facts::{
    ConsulFiles, ConsulFilesKind, ConsulLogStore, ConsulSnapshot, FilesVerdict, StoredDamage,
};
use crate::files::{FileSource, check_read_access};
use crate::format::consul::{
    META_FILE, NotASnapshot, STATE_FILE, SUMS_FILE, SnapshotContents, SnapshotName, WAL_META_FILE,
    is_segment_name, read_archive, read_snapshot_files,
};
use crate::format::source::{Damage, Damages, Location, Source};
use crate::trust;
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::io::{self, Read};
use std::path::Path;

const FOREIGN_GZIP: &str =
    "a gzip file, but not a Consul snapshot (`tar tzf` lists meta.json and state.bin in one)";

/// With the default of tar, zeros follow after the end of the archive, and a server refuses it.
const PACK_COMMAND: &str = "a server restores only an archive: run `tar -b 1 -czf FILE.snap meta.json state.bin SHA256SUMS` in \
                            this directory";

/// Much longer than `meta.json` and `SHA256SUMS` can be.
const MAX_SMALL_FILE_BYTES: u64 = 4 << 20;

/// Reads what lies at `path`. A damaged file is read as far as it goes; the facts say what is wrong with it. `now` is what
/// ages are reckoned from.
///
/// # Errors
/// There are no files of Consul, or one cannot be opened.
pub fn read_consul_files(path: &Path, now: Timestamp) -> Result<ConsulFiles, Unrecognised> {
    let about = path.metadata().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Unrecognised::Absent(path.to_owned()),
        _ => unreadable_path(path, error),
    })?;
    let mut facts = ConsulFiles { path: path.display().to_string(), ..ConsulFiles::default() };
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let mut damages = Damages::default();
    refuse_other_products(path)?;
    if about.is_dir() {
        let names = list_names(path)?;
        if names.iter().any(|name| name == WAL_META_FILE || is_segment_name(name)) {
            log::read_single_log(ConsulLogStore::Wal, &path.join(WAL_META_FILE), &mut facts, &mut damages);
        } else if names.iter().any(|name| name == META_FILE || name == STATE_FILE) {
            facts.kind = ConsulFilesKind::SnapshotDirectory;
            facts.snapshot = Some(read_snapshot_directory(path, now, &mut damages)?);
            if names.iter().any(|name| name == SUMS_FILE) {
                facts.notes.push(PACK_COMMAND.to_owned());
            }
        } else {
            data_dir::read_data_dir(path, &names, now, &mut facts, &mut damages)?;
        }
    } else if name == STATE_FILE && path.with_file_name(META_FILE).exists() {
        facts.kind = ConsulFilesKind::SnapshotDirectory;
        facts.snapshot =
            Some(read_snapshot_directory(path.parent().unwrap_or(Path::new(".")), now, &mut damages)?);
    } else {
        read_file(path, name, now, &mut facts, &mut damages)?;
    }
    facts.verdict = FilesVerdict::new(!damages.is_empty(), !facts.unread.is_empty());
    (facts.more_damages, facts.damages) = summarise_damages(damages);
    Ok(facts)
}

/// Verifies an archive that is received from a server. The error is the reason why it is not whole, as a phrase.
pub fn verify_archive(source: &dyn Source) -> Result<ConsulSnapshot, ErrorChain> {
    let contents = read_archive(source).map_err(|foreign| match foreign {
        NotASnapshot::NoArchive => format_err!("it is not a Consul snapshot"),
        NotASnapshot::Unpackable(damage) => damage.into(),
        NotASnapshot::OtherArchive(first) => format_err!("it is an archive of other files, such as {first}"),
    })?;
    match (contents.damages.first.first(), contents.other_product) {
        (Some(damage), _) => Err(damage.clone().into()),
        (None, Some(product)) => Err(format_err!("it is a snapshot of {product}")),
        (None, None) => Ok(contents.facts),
    }
}

/// The number of damages that are not listed, and those that are.
pub(super) fn summarise_damages(damages: Damages) -> (u64, Vec<StoredDamage>) {
    let listed = damages.first.into_iter();
    let listed = listed.map(|damage| StoredDamage { at: damage.at.to_string(), what: damage.what });
    (damages.more, listed.collect())
}

fn read_file(
    path: &Path,
    name: &str,
    now: Timestamp,
    facts: &mut ConsulFiles,
    damages: &mut Damages,
) -> Result<(), Unrecognised> {
    let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
    if is_segment_name(name) {
        let instead = "its directory, because a log is read as a whole";
        return Err(unexpected_content(path, "one segment of a WAL of Consul", Some(instead)));
    }
    if name == WAL_META_FILE || name == "raft.db" || is_raft_log_store(&source) {
        let store = if name == WAL_META_FILE { ConsulLogStore::Wal } else { ConsulLogStore::BoltDb };
        log::read_single_log(store, path, facts, damages);
        return Ok(());
    }
    let snapshot = if name == STATE_FILE {
        facts.kind = ConsulFilesKind::State;
        read_snapshot_files(None, &source, None)
    } else {
        read_archive(&source).map_err(|foreign| match foreign {
            NotASnapshot::NoArchive if source.is_empty() => unexpected_content(path, "an empty file", None),
            NotASnapshot::NoArchive => unexpected_content(path, FOREIGN_GZIP, None),
            NotASnapshot::Unpackable(damage) => {
                let what = format!(
                    "a gzip file that is damaged before the first file in it, so it may be a Consul snapshot; {damage}"
                );
                unexpected_content(path, what, Some("another copy of it"))
            }
            NotASnapshot::OtherArchive(first) => {
                let what = format!("an archive, but not a Consul snapshot: its first file is {first}");
                unexpected_content(path, what, Some("the files in it"))
            }
        })?
    };
    facts.snapshot = Some(describe_snapshot(path, path, snapshot, now, damages)?);
    Ok(())
}

/// A directory with `meta.json` and `state.bin`, as raft keeps them, or as an archive holds them.
fn read_snapshot_directory(
    path: &Path,
    now: Timestamp,
    damages: &mut Damages,
) -> Result<ConsulSnapshot, Unrecognised> {
    let state = path.join(STATE_FILE);
    let (snapshot, missing) =
        read_snapshot_parts(path).map_err(|(file, error)| unreadable_path(&path.join(file), error))?;
    for file in missing {
        damages.push(Damage::new(Location::File, format!("{file} is missing in this directory")));
    }
    describe_snapshot(path, &state, snapshot, now, damages)
}

/// Reads a snapshot's files; also says which of the two that must be there are not. The error names the file.
fn read_snapshot_parts(
    path: &Path,
) -> Result<(SnapshotContents, Vec<&'static str>), (&'static str, io::Error)> {
    let mut missing = Vec::new();
    let about = read_small_file(&path.join(META_FILE)).map_err(|error| (META_FILE, error))?;
    let sums = read_small_file(&path.join(SUMS_FILE)).map_err(|error| (SUMS_FILE, error))?;
    if about.is_none() {
        missing.push(META_FILE);
    }
    let snapshot = match FileSource::open(&path.join(STATE_FILE)) {
        Ok(source) => read_snapshot_files(about.as_deref(), &source, sums),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            missing.push(STATE_FILE);
            SnapshotContents::default()
        }
        Err(error) => return Err((STATE_FILE, error)),
    };
    Ok((snapshot, missing))
}

/// `None` without the file.
fn read_small_file(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let file = match trust::open_regular(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let mut content = Vec::new();
    file.take(MAX_SMALL_FILE_BYTES).read_to_end(&mut content)?;
    Ok(Some(content))
}

/// Adds what is not in the bytes. `file` is the file with the state.
fn describe_snapshot(
    path: &Path,
    file: &Path,
    contents: SnapshotContents,
    now: Timestamp,
    damages: &mut Damages,
) -> Result<ConsulSnapshot, Unrecognised> {
    if let Some(product) = contents.other_product {
        return Err(unexpected_content(path, format!("a snapshot of {product}, not of Consul"), None));
    }
    damages.merge(contents.damages);
    let name = contents.facts.id.as_deref().and_then(SnapshotName::parse);
    let taken_at = name.and_then(|name| Timestamp::from_millisecond(name.millis).ok());
    Ok(ConsulSnapshot {
        file: path.display().to_string(),
        taken_at: taken_at.map(format_rfc3339),
        age_seconds: taken_at.map(|taken_at| now.duration_since(taken_at).as_secs_f64()),
        readers: check_read_access(file).ok(),
        ..contents.facts
    })
}
