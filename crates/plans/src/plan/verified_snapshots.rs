//! What makes a file a whole snapshot. Each is read once: what was found is written beside it with what identifies the
//! file, so that neither a later check nor a later process reads it again unless it has changed.

use super::driver::LiveDriver;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::{EtcdDatabase, EtcdFilesKind};
use crate::offline;
use crate::private;
use crate::stored::StoredFormat;
use crate::trust;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// Size limit of a record in bytes: a larger file is something else.
const MAX_RECORD_BYTES: u64 = 64 << 10;

const RECORD_FORMAT: StoredFormat = StoredFormat::with_number("the record of a verification", 1);

/// What a whole snapshot holds, as far as the rest of a recovery is compared with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SnapshotSummary {
    /// SHA-256 of the file, hex.
    pub(super) sha256: String,
    pub(super) revision: i64,
    pub(super) keys: u64,
    pub(super) leases: u64,
    /// CRC-32C over all rows, hex.
    pub(super) rows_hash: String,
}

/// What tells one state of a file from another without reading it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct FileIdentity {
    device: u64,
    inode: u64,
    size: u64,
    /// Nanoseconds since 1970.
    modified: i128,
    /// The time of the last status change, in nanoseconds since 1970. It reveals a change of the content even if `modified` was set back.
    changed: i128,
}

/// The record beside a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct VerificationRecord {
    file: FileIdentity,
    found: SnapshotSummary,
}

/// Snapshots that were read whole, by path.
#[derive(Debug, Default)]
pub(super) struct VerifiedSnapshots(Mutex<BTreeMap<PathBuf, VerificationRecord>>);

impl LiveDriver {
    /// What it holds, when it is whole down to every record; read only if that was not done before.
    pub(super) async fn read_snapshot(&self, path: &Path) -> Result<SnapshotSummary, ErrorChain> {
        if let Some(found) = self.snapshots.find_verified(path).with_context(|| path.display().to_string())? {
            return Ok(found);
        }
        let of = path.to_owned();
        let read = tokio::task::spawn_blocking(move || {
            let before = of.metadata()?;
            Ok::<_, ErrorChain>((FileIdentity::from_metadata(&before), verify_snapshot(&of)?))
        });
        let (file, found) = read.await??;
        self.snapshots.remember(path, VerificationRecord { file, found: found.clone() });
        Ok(found)
    }
}

impl VerifiedSnapshots {
    /// What is known of a file as it is now: from this process, else from the record beside it.
    fn find_verified(&self, path: &Path) -> io::Result<Option<SnapshotSummary>> {
        let now = FileIdentity::from_metadata(&path.metadata()?);
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !known.contains_key(path)
            && let Some(record) = read_record(&record_path(path))
        {
            known.insert(path.to_owned(), record);
        }
        Ok(known.get(path).filter(|record| record.file == now).map(|record| record.found.clone()))
    }

    fn remember(&self, path: &Path, record: VerificationRecord) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned(), record);
    }

    pub(super) fn record_verified(&self, path: &Path, found: SnapshotSummary) -> io::Result<()> {
        let record = VerificationRecord { file: FileIdentity::from_metadata(&path.metadata()?), found };
        private::write_private_file(
            &record_path(path),
            &serde_json::to_vec(&RECORD_FORMAT.add_version(&record))?,
        )?;
        self.remember(path, record);
        Ok(())
    }
}

/// `None` where the record is missing, cut short, newer or another file: then the snapshot is read again.
fn read_record(path: &Path) -> Option<VerificationRecord> {
    let about = path.symlink_metadata().ok()?;
    let fit = about.is_file() && about.len() <= MAX_RECORD_BYTES;
    RECORD_FORMAT.parse(&fit.then(|| trust::read_record(path).ok()).flatten()?).ok()
}

fn record_path(path: &Path) -> PathBuf {
    with_suffix(path, ".verified")
}

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    PathBuf::from(name)
}

impl FileIdentity {
    fn from_metadata(about: &Metadata) -> FileIdentity {
        let nanoseconds = |seconds: i64, rest: i64| i128::from(seconds) * 1_000_000_000 + i128::from(rest);
        FileIdentity {
            device: about.dev(),
            inode: about.ino(),
            size: about.len(),
            modified: nanoseconds(about.mtime(), about.mtime_nsec()),
            changed: nanoseconds(about.ctime(), about.ctime_nsec()),
        }
    }
}

impl SnapshotSummary {
    pub(super) fn from_database(facts: &EtcdDatabase) -> SnapshotSummary {
        SnapshotSummary {
            sha256: facts.sha256.clone().unwrap_or_default(),
            revision: facts.revision,
            keys: facts.keys,
            leases: facts.leases,
            rows_hash: format!("{:08x}", facts.rows_hash),
        }
    }
}

/// Reads it down to every record.
pub(super) fn verify_snapshot(path: &Path) -> Result<SnapshotSummary, ErrorChain> {
    let facts = offline::read_etcd_files(path, None)?;
    if let Some(damage) = facts.damage.first() {
        bail!("it is damaged: {}: {}", damage.place, damage.what);
    }
    if let Some(gap) = facts.gaps.first() {
        bail!("it could not be read: {}: {}", gap.what, gap.why);
    }
    if facts.kind != EtcdFilesKind::Snapshot {
        bail!("it is {}, and no whole snapshot", facts.kind.name_with_article());
    }
    facts
        .database
        .as_ref()
        .map(SnapshotSummary::from_database)
        .ok_or_else(|| format_err!("it has no database"))
}

pub(super) fn check_revision(revision: i64, wanted: u64) -> Result<(), ErrorChain> {
    if revision < i64::try_from(wanted).unwrap_or(i64::MAX) {
        bail!("it is at revision {revision}, before {wanted}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_found_counts_only_for_the_very_file() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("before.db");
        std::fs::write(&path, b"data").expect("written");
        let found =
            SnapshotSummary { sha256: "ab".into(), revision: 7, keys: 1, leases: 0, rows_hash: "c".into() };
        VerifiedSnapshots::default().record_verified(&path, found.clone()).expect("recorded");
        let another_process = || VerifiedSnapshots::default().find_verified(&path).expect("looked at");
        assert_eq!(another_process(), Some(found.clone()));

        let times = std::fs::metadata(&path).and_then(|about| about.modified()).expect("a time");
        std::fs::write(&path, b"date").expect("changed, and as long as before");
        std::fs::File::options()
            .write(true)
            .open(&path)
            .and_then(|file| file.set_modified(times))
            .expect("set");
        assert_eq!(another_process(), None, "a change does not hide behind its old time");

        std::fs::write(record_path(&path), b"{\"file\":").expect("cut short");
        assert_eq!(another_process(), None);
        std::fs::remove_file(record_path(&path)).expect("removed");
        std::os::unix::fs::symlink(&path, record_path(&path)).expect("a link");
        assert!(
            VerifiedSnapshots::default()
                .record_verified(&path, SnapshotSummary { rows_hash: String::new(), ..found.clone() })
                .is_err()
        );
        assert_eq!(std::fs::read(&path).expect("there"), b"date", "no link is followed");
    }
}
