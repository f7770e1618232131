//! Reads a backup whole, and remembers the result for as long as the backup and its manifest stay unchanged.

use super::fetch::BackupRequest;
use super::replay::RebuildError;
use super::{Access, ClusterFilter, HashingWriter, Identities, Moment, Repository, Tolerance, is_bucket};
use crate::facts::{FileFacts, FilesVerdict, Reason};
use crate::failure::Failure;
use crate::offline::{ReadOptions, SnapshotManifest, manifest_path};
use crate::snapshot::{
    BackupDamage, BackupSummary, OpenError, OpenedBackup, Reading, find_saved_name, strip_packing_suffixes,
};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

/// Another program may still be writing a file that has changed so recently.
const WRITER_PAUSE: Duration = Duration::from_secs(1);

/// The group of the records of private keys. No place has this name.
const KEYS_GROUP: &str = "";

/// Changes with every write to a backup or to its manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stamp(String);

#[derive(Serialize, Deserialize)]
struct Verification {
    stamp: Stamp,
    reading: Reading,
}

/// The private key of a recipient has decrypted a backup.
#[derive(Serialize, Deserialize)]
struct UsedKey {
    used_at: Timestamp,
}

/// The stamps of the backups in one place. One listing has all those of a bucket.
pub(super) struct Stamps<'r> {
    dir: Option<&'r Path>,
    objects: BTreeMap<String, String>,
}

impl Stamps<'_> {
    /// `None` if the backup is gone.
    pub(super) fn find(&self, name: &str) -> Option<Stamp> {
        let (own, manifest) = match self.dir.map(|dir| dir.join(name)) {
            Some(path) => (stamp_tree(&path).ok()?, stamp_tree(&manifest_path(&find_saved_name(&path))).ok()),
            None => (self.objects.get(name)?.clone(), self.objects.get(&format!("{name}.json")).cloned()),
        };
        Some(Stamp(format!("{own} {}", manifest.unwrap_or_default())))
    }
}

/// No program can set the time of the last change of an inode.
fn stamp_tree(path: &Path) -> io::Result<String> {
    let about = path.symlink_metadata()?;
    let mut stamps =
        vec![format!("{}:{}:{}.{}", about.ino(), about.len(), about.ctime(), about.ctime_nsec())];
    if about.is_dir() {
        for entry in std::fs::read_dir(path)? {
            stamps.push(stamp_tree(&entry?.path())?);
        }
    }
    stamps.sort();
    Ok(stamps.join(","))
}

/// A backup that a command reads in any case. Its stamp is from before that.
pub struct BackupInUse {
    repository: Repository,
    name: String,
    stamp: Stamp,
}

impl BackupInUse {
    /// `path` is a file, a directory or the URL of an object. `None` if nothing can be remembered of it.
    pub fn find(path: &Path, access: &Access) -> Option<BackupInUse> {
        let path = if is_bucket(path) { path.to_owned() } else { path.canonicalize().ok()? };
        // A prefix or a repository can be large, and the key for it may have no rights above it.
        let is_one_backup = match is_bucket(&path) {
            true => path.to_str().is_some_and(|url| strip_packing_suffixes(url) != url),
            false => !path.is_dir() || path.join("version-2").is_dir(),
        };
        if !is_one_backup {
            return None;
        }
        let repository = Repository::open(path.parent()?, access).ok()?;
        let name = path.file_name()?.to_str()?.to_owned();
        let stamp = repository.find_lasting_stamp(&name)?;
        Some(BackupInUse { repository, name, stamp })
    }

    pub fn remember(&self, reading: Reading) {
        self.repository.remember_reading(&self.name, self.stamp.clone(), reading);
    }

    pub fn remember_files(&self, files: &FileFacts) {
        judge_files(files, false).into_iter().for_each(|reading| self.remember(reading));
    }
}

/// Fails if a part of the files could not be read.
fn judge_files(files: &FileFacts, has_manifest: bool) -> Result<Reading, Failure> {
    let sound = || Ok(Reading::Sound(BackupSummary::from_files(files).map(Box::new)));
    match files.verdict() {
        FilesVerdict::Sound => sound(),
        FilesVerdict::Undecided if let FileFacts::Zookeeper(files) = files => {
            // A snapshot without a log restores too.
            match files.start.as_ref().is_some_and(|start| start.risks.is_empty()) {
                true => sound(),
                false => Err(Failure::failed("a server may replay its log wrongly")),
            }
        }
        FilesVerdict::Damaged if has_manifest => Ok(Reading::Damaged(BackupDamage::Changed)),
        FilesVerdict::Damaged => Ok(Reading::Damaged(BackupDamage::Content)),
        FilesVerdict::Undecided => {
            let reasons: Vec<&str> = files.unread_reasons().into_iter().map(Reason::as_str).collect();
            Err(Failure::failed(reasons.join("; ")))
        }
    }
}

impl Repository {
    pub(super) fn read_stamps(&self) -> Result<Stamps<'_>, Failure> {
        let listed = if self.dir.is_some() { Vec::new() } else { self.objects.list("")?.files };
        let objects = listed.into_iter().map(|file| {
            let second = file.written_at.map_or(0, Timestamp::as_second);
            (file.name, format!("{}:{second}:{}", file.bytes, file.etag.unwrap_or_default()))
        });
        Ok(Stamps { dir: self.dir.as_deref(), objects: objects.collect() })
    }

    /// `None` also without a state directory: a single command gains nothing from a record then.
    pub(super) fn find_lasting_stamp(&self, name: &str) -> Option<Stamp> {
        self.records.is_lasting().then(|| self.read_stamps().ok()?.find(name))?
    }

    /// The directory or prefix of a backup, and its name there. Every spelling of a directory gives the same.
    fn locate_record(&self, name: &str) -> (String, String) {
        let dir = self.dir.as_ref().and_then(|dir| dir.canonicalize().ok());
        let place = dir.map_or_else(|| self.place.clone(), |dir| dir.display().to_string());
        match name.rsplit_once('/') {
            Some((below, name)) => (format!("{place}/{below}"), name.to_owned()),
            None => (place, name.to_owned()),
        }
    }

    pub(super) fn recall_reading(&self, name: &str, stamp: &Stamp) -> Option<Reading> {
        let (group, name) = self.locate_record(name);
        let record: Verification = self.records.load(&group, &name)?;
        (record.stamp == *stamp).then_some(record.reading)
    }

    /// A checksum that matches adds nothing to a summary of the same bytes.
    pub(super) fn remember_reading(&self, name: &str, stamp: Stamp, reading: Reading) {
        let has_summary = || self.recall_reading(name, &stamp).is_some_and(|known| known.summary().is_some());
        if reading == Reading::Sound(None) && has_summary() {
            return;
        }
        let (group, name) = self.locate_record(name);
        self.records.save(&group, &name, &Verification { stamp, reading });
    }

    /// For a snapshot that was verified before it was stored. A writer that may not list its bucket remembers nothing.
    pub fn remember_saved(&self, name: &str, summary: &BackupSummary) {
        if let Some(stamp) = self.find_lasting_stamp(name) {
            self.remember_reading(name, stamp, Reading::Sound(Some(Box::new(summary.clone()))));
        }
    }

    /// Records which keys were used, after `identities` have decrypted a backup for these recipients.
    pub(super) fn remember_used_keys(&self, recipients: &[String], identities: &Identities, now: Timestamp) {
        for recipient in recipients.iter().filter(|recipient| identities.has_key_of(recipient)) {
            self.records.save(KEYS_GROUP, recipient, &UsedKey { used_at: now });
        }
    }

    pub(super) fn was_key_used(&self, recipient: &str) -> bool {
        self.records.load::<UsedKey>(KEYS_GROUP, recipient).is_some()
    }

    /// Fails if the backup could not be read, which says nothing about its bytes.
    pub(super) fn verify_backup(
        &self,
        name: &str,
        manifest: Option<&SnapshotManifest>,
        stamp: Stamp,
        now: Timestamp,
    ) -> Result<Reading, Failure> {
        let reading = self.read_backup(name, manifest, now)?;
        if let Some(path) = self.dir.as_ref().map(|dir| dir.join(name)) {
            let changed_at = path.metadata().map_or(0, |about| about.ctime());
            let is_fresh = now.as_second() - changed_at <= WRITER_PAUSE.as_secs().cast_signed();
            if is_fresh && matches!(reading, Reading::Damaged(_)) {
                std::thread::sleep(WRITER_PAUSE);
            }
            if self.read_stamps()?.find(name).as_ref() != Some(&stamp) {
                return Err(Failure::failed("it is still being written"));
            }
        }
        self.remember_reading(name, stamp, reading.clone());
        Ok(reading)
    }

    fn read_backup(
        &self,
        name: &str,
        manifest: Option<&SnapshotManifest>,
        now: Timestamp,
    ) -> Result<Reading, Failure> {
        if let Some(manifest) = manifest.filter(|manifest| manifest.is_encrypted()) {
            let mut hashed = HashingWriter::new(io::sink());
            self.objects.fetch(name, None, &mut hashed)?;
            let (bytes, sha256) = hashed.finish();
            let is_intact = manifest.describe_file() == (bytes, &sha256);
            return Ok(if is_intact {
                Reading::Sound(None)
            } else {
                Reading::Damaged(BackupDamage::Changed)
            });
        }
        let opened = match &self.dir {
            Some(dir) => match OpenedBackup::open(&dir.join(name)) {
                Err(OpenError::Damaged { .. }) => return Ok(Reading::Damaged(BackupDamage::Packing)),
                opened => opened?,
            },
            None => {
                let request = BackupRequest {
                    access: &Access::default(),
                    identities: &Identities::default(),
                    moment: Moment::Newest,
                    cluster: ClusterFilter::Any,
                    tolerance: Tolerance::default(),
                    now,
                    scratch: None,
                    notify: &|_| {},
                };
                match self.fetch_unchanged(name, manifest, &request).map_err(RebuildError::into_failure)? {
                    Some(opened) => opened,
                    None => return Ok(Reading::Damaged(BackupDamage::Changed)),
                }
            }
        };
        judge_files(&opened.read_files(ReadOptions { log_dir: None, now })?, manifest.is_some())
    }
}
