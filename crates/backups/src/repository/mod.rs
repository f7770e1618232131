//! Backups that leave the machine: compressed and encrypted snapshots in a bucket or a directory, and the changes between them.
//! The calls block.
//!
//! - `seal.rs` stores a backup, and `fetch.rs` brings back any that a user names. `follow/` ships changes as segments.
//! - `coverage/` is pure, and says which moments can be rebuilt. `moment.rs`, `prune.rs` and `recovery_point.rs` ask it, and
//!   `history.rs` reads what it needs.
//! - `inventory.rs` makes the facts of the checks. `verification.rs` reads a backup for them, and keeps the result in `records.rs`.
//! - `replay.rs` and `rebuild.rs` append the changes to a snapshot. `key_backup.rs`, `key_history.rs` and `key_moments.rs` read
//!   chosen keys.
//! - `bucket/`: S3, Google and Azure. `fault.rs` classifies an error, `retry.rs` decides, `client.rs` repeats, and `settings.rs` finds
//!   the credentials.

mod bucket;
mod clusters;
mod coverage;
mod directory;
mod fetch;
pub mod follow;
mod history;
mod inventory;
mod key_backup;
mod key_count;
mod key_history;
mod key_moments;
mod keys;
mod listing;
mod moment;
mod prune;
mod rebuild;
mod records;
mod recovery_point;
mod replay;
mod seal;
mod segment;
mod set_aside;
mod survey;
#[cfg(test)]
mod tests;
mod uploads;
mod verification;

pub use clusters::ClusterFilter;
pub use coverage::{CoveredSpan, Fall, Moment, ShortfallKind, Span, SpanEnd, SpanKind};
pub use fetch::{BackupRequest, FetchedBackup, needs_fetching, open_backup};
pub use inventory::{BackupInventory, ReadEffort, observe_backups};
pub use key_backup::{BackupKeys, ClusterKeys, DeletionSearch, FoundMoment, KeyBackup};
pub use key_history::{HistoryStart, KeyHistory};
pub use key_moments::SelectedMoment;
pub use keys::{Identities, Recipients};
pub use moment::{NewestMoment, RebuiltMoment, Tolerance};
pub use prune::{ChangesFate, PrunePlan};
pub use seal::{StoreOptions, decrypt_copy, encrypt_copy, write_sealed};
pub use segment::parse_segment;
pub use set_aside::UndoneRecovery;
pub use survey::CoverageReport;
pub use verification::BackupInUse;

use crate::consent::Consent;
use crate::failure::Failure;
use crate::format::sha256::HashingWriter;
use crate::snapshot::Owner;
use crate::target::Target;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Small objects that are read at the same time.
const READS_AT_A_TIME: usize = 8;

/// What a command brings to a repository.
#[derive(Debug, Clone, Default)]
pub struct Access {
    /// The variables of the process: the stores take their keys and endpoints from them.
    pub env: BTreeMap<String, String>,
    /// For the records of uploads that have begun, and of backups that were read.
    pub state_dir: Option<PathBuf>,
    /// The time limit for one request with its few retries. Without it, a request is repeated for minutes.
    pub time_limit: Option<Duration>,
    /// Gets a line while a request is repeated, and warnings about the store.
    pub notify: Notify,
}

/// Where lines for the user go, from any thread. By default they are dropped. Text from servers is raw.
#[derive(Clone)]
pub struct Notify(Arc<dyn Fn(&str) + Send + Sync>);

impl Notify {
    pub fn new(receive: impl Fn(&str) + Send + Sync + 'static) -> Notify {
        Notify(Arc::new(receive))
    }

    fn send(&self, line: &str) {
        (self.0)(line);
    }
}

impl Default for Notify {
    fn default() -> Notify {
        Notify::new(|_| {})
    }
}

impl std::fmt::Debug for Notify {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Notify")
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StoreErrorKind {
    Absent,
    Exists,
    /// Another attempt ends in the same way.
    Final,
    Denied,
    /// The store has the object, and gives it only after a restore from its archive tier.
    Archived,
    /// It may pass by itself.
    Other,
}

#[derive(Debug)]
struct StoreError {
    kind: StoreErrorKind,
    failure: Failure,
}

impl StoreError {
    /// Whether the other objects of the store can still be read.
    fn is_of_one_object(&self) -> bool {
        matches!(self.kind, StoreErrorKind::Absent | StoreErrorKind::Archived)
    }
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Failure {
        error.failure
    }
}

#[derive(Debug)]
struct ObjectEntry {
    name: String,
    bytes: u64,
    written_at: Option<Timestamp>,
    /// A store gives an object another one whenever its bytes change.
    etag: Option<String>,
}

#[derive(Debug, Default)]
struct ObjectList {
    files: Vec<ObjectEntry>,
    dirs: Vec<String>,
}

/// Writes the content of a new object.
type ObjectWriter<'a> = &'a mut dyn FnMut(&mut dyn Write) -> io::Result<()>;

type FileVisitor<'a> = &'a mut dyn FnMut(ObjectEntry) -> ControlFlow<()>;

/// Names are relative, with `/` between their parts.
trait Objects: Send + Sync {
    /// One level. A subdirectory that does not exist is empty.
    fn list(&self, dir: &str) -> Result<ObjectList, StoreError>;

    /// The files of one directory whose names sort after `after`, in ascending order. It holds only a page of them, and asks for
    /// the next page only if `visit` goes on.
    fn visit_files(&self, dir: &str, after: &str, visit: FileVisitor<'_>) -> Result<(), StoreError>;

    /// Fetches at most `limit` bytes from the beginning of the object.
    fn fetch(&self, name: &str, limit: Option<u64>, into: &mut dyn Write) -> Result<(), StoreError>;

    /// It appears whole or not at all, and replaces nothing. `note_upload` gets the id of an upload in parts. Both
    /// functions are called again if the upload has to begin again.
    fn create(
        &self,
        name: &str,
        write: ObjectWriter<'_>,
        note_upload: &mut dyn FnMut(&str),
    ) -> Result<(), StoreError>;

    fn abort_upload(&self, name: &str, id: &str) -> Result<(), StoreError>;

    /// One that is gone already is no error.
    fn delete(&self, names: &[String]) -> Result<(), StoreError>;

    /// Whether an object could be created now. It adds nothing that a listing of snapshots or changes shows.
    fn try_write(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Whether only one of two writers succeeds that create the same name at the same moment.
    fn excludes_writers(&self) -> Result<bool, StoreError> {
        Ok(true)
    }

    /// Lists and tries to write, without waiting for a store that is away.
    fn try_briefly(&self) -> Result<(), StoreError> {
        self.list("").and_then(|_| self.try_write())
    }
}

/// A bucket with a prefix, or a directory.
pub struct Repository {
    /// As the user gave it, without a slash at the end.
    place: String,
    dir: Option<PathBuf>,
    objects: Box<dyn Objects>,
    uploads_dir: Option<PathBuf>,
    records: records::Records,
}

/// Whether a place that a user gave is in a bucket.
pub fn is_bucket(place: &Path) -> bool {
    place
        .to_str()
        .and_then(|text| text.split_once("://"))
        .is_some_and(|(scheme, _)| bucket::is_scheme(scheme))
}

impl Repository {
    /// Opens the repository without connecting to anything yet.
    pub fn open(place: &Path, access: &Access) -> Result<Repository, Failure> {
        Repository::open_as(place, None, access)
    }

    /// Opens the repository to store backups of `cluster`. What root writes into its `snapshots` goes to the owner of that directory.
    pub fn open_for_backups(place: &Path, cluster: &Target, access: &Access) -> Result<Repository, Failure> {
        Repository::open_as(place, Owner::find_for_backups(place, cluster), access)
    }

    fn open_as(place: &Path, owner: Option<Owner>, access: &Access) -> Result<Repository, Failure> {
        let text = place.display().to_string();
        let name =
            Some(text.trim_end_matches('/')).filter(|name| !name.is_empty()).unwrap_or(&text).to_owned();
        let (objects, dir): (Box<dyn Objects>, _) = match is_bucket(place) {
            true => (Box::new(bucket::Bucket::open(&text, access)?), None),
            false if text.contains("://") && !place.exists() => {
                return Err(Failure::usage(format!("{text} is neither a directory nor a bucket"))
                    .hint("a bucket is s3://BUCKET/PREFIX, gs://… or az://…"));
            }
            false => {
                (Box::new(directory::Directory { path: place.to_owned(), owner }), Some(place.to_owned()))
            }
        };
        let uploads_dir = access.state_dir.as_ref().map(|state| state.join("uploads"));
        let records = records::Records::new(access.state_dir.as_deref());
        Ok(Repository { place: name, dir, objects, uploads_dir, records })
    }

    pub fn place(&self) -> &str {
        &self.place
    }

    /// What a user calls one of its files.
    pub fn name_file(&self, name: &str) -> String {
        format!("{}/{name}", self.place)
    }

    /// Lists and writes for a trial. Fails only for what does not pass by itself, such as a missing bucket, and takes only seconds
    /// if the store is away.
    pub fn check_access(&self) -> Result<(), Failure> {
        match self.objects.try_briefly() {
            Err(error) if error.kind != StoreErrorKind::Other => Err(error.into()),
            _ => Ok(()),
        }
    }

    /// Writes for a trial, with the usual retries.
    pub fn check_writable(&self) -> Result<(), Failure> {
        Ok(self.objects.try_write()?)
    }

    fn read_object(&self, name: &str, limit: u64) -> Result<Vec<u8>, StoreError> {
        let mut bytes = Vec::new();
        self.objects.fetch(name, Some(limit), &mut bytes).map(|()| bytes)
    }

    /// One that has these bytes already is ours: the answer to an earlier attempt was lost.
    fn create_object(&self, name: &str, bytes: &[u8]) -> Result<(), StoreError> {
        match self.objects.create(name, &mut |into| into.write_all(bytes), &mut |_| {}) {
            Err(exists) if exists.kind == StoreErrorKind::Exists => {
                match self.read_object(name, bytes.len() as u64 + 1) {
                    Ok(stored) if stored == bytes => Ok(()),
                    Err(error) if error.kind != StoreErrorKind::Archived => Err(error),
                    _ => Err(exists),
                }
            }
            created => created,
        }
    }

    fn delete_objects(&self, _: &Consent, names: &[String]) -> Result<(), Failure> {
        Ok(self.objects.delete(names)?)
    }
}

/// The results are in the order of the items.
fn map_in_parallel<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    if let [only] = items {
        return vec![work(only)];
    }
    let work = &work;
    std::thread::scope(|threads| {
        let parts = items.chunks(items.len().div_ceil(READS_AT_A_TIME).max(1));
        let running: Vec<_> =
            parts.map(|part| threads.spawn(move || part.iter().map(work).collect::<Vec<R>>())).collect();
        running
            .into_iter()
            .flat_map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    })
}

/// A private directory in `$TMPDIR`.
pub fn create_scratch_dir() -> Result<crate::snapshot::ClearTextDir, Failure> {
    let parent = std::env::temp_dir();
    crate::snapshot::ClearTextDir::create_in(&parent).map_err(|error| {
        Failure::failed(error)
            .context(format!("cannot create a directory in {}", parent.display()))
            .hint(SCRATCH_HINT)
    })
}

pub const SCRATCH_HINT: &str =
    "set TMPDIR to a directory that you can write and that has room for the plain snapshot";
