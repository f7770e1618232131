//! Backups inside gzip, zstd, zip and tar. The readers need paths and offsets, so such a file is unpacked into a private
//! temporary directory, which lives as long as its [`OpenedBackup`].

mod extract;
mod locate;
mod relabel;
pub(super) mod walk;

use super::ClearTextDir;
use crate::facts::{EtcdFiles, FileFacts, ZookeeperCompression};
use crate::failure::{Failure, FailureKind};
use crate::format::signature::{Packing, Signature};
use crate::format::zookeeper::FileName;
use crate::offline::{
    self, ReadOptions, Unrecognised, find_newer_manifest, manifest_path, read_manifest, read_signature,
};
use crate::value::format_bytes;
use crate::{private, trust};
use std::io;
use std::path::{Path, PathBuf};
use walk::{Budget, WalkError, describe_input_error};

/// Any file may unpack to so much: 32 preallocated logs of ZooKeeper, which compress to nearly nothing.
const MIN_LIMIT_BYTES: u64 = 2 << 30;
/// Eight times the largest database that etcd recommends.
const MAX_LIMIT_BYTES: u64 = 64 << 30;
/// Between them, the limit is so many times the length of the file. A fifth of what gzip reaches with zeros.
const MAX_RATIO: u64 = 200;
/// The deepest nesting of archives in archives.
pub(super) const MAX_NESTING: usize = 3;

/// Why a backup is not read.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Unrecognised(#[from] Unrecognised),
    #[error("{path} is damaged, and cannot be unpacked: {why}", path = .path.display())]
    Damaged { path: PathBuf, why: String },
    #[error("{path} is not unpacked: {why}", path = .path.display())]
    Refused { path: PathBuf, why: String },
    #[error("cannot unpack {path} in {dir}: {error}", path = .path.display(), dir = .dir.display())]
    Scratch { path: PathBuf, dir: PathBuf, error: io::Error },
}

impl From<OpenError> for Failure {
    fn from(error: OpenError) -> Self {
        let message = error.to_string();
        match error {
            OpenError::Unrecognised(error) => error.into(),
            OpenError::Damaged { .. } => Failure::failed(message).hint("use another copy of it"),
            OpenError::Refused { .. } => {
                Failure::usage(message).hint("if you trust it, unpack it yourself, and give the backup in it")
            }
            OpenError::Scratch { .. } => Failure::new(FailureKind::Undecided, message).hint(
                "set TMPDIR to a directory that you can write and that has room for the unpacked backup",
            ),
        }
    }
}

/// A path that a user gave as a backup, ready for the readers of `offline`.
#[derive(Debug)]
pub struct OpenedBackup {
    given: PathBuf,
    content: PathBuf,
    unpacked: Option<Unpacked>,
}

#[derive(Debug)]
struct Unpacked {
    /// A note for the user, in whole sentences.
    note: String,
    bytes: u64,
    dirs: Vec<ClearTextDir>,
}

impl OpenedBackup {
    /// Unpacks in `$TMPDIR`. Whatever is not packed stays as it is, also a path that does not exist.
    pub fn open(path: &Path) -> Result<OpenedBackup, OpenError> {
        OpenedBackup::open_in(path, &std::env::temp_dir())
    }

    pub fn open_in(path: &Path, scratch: &Path) -> Result<OpenedBackup, OpenError> {
        let as_given = OpenedBackup { given: path.to_owned(), content: path.to_owned(), unpacked: None };
        if !is_packed(path) {
            return Ok(as_given);
        }
        let length = path.metadata().map_or(0, |about| about.len());
        // A database with many free pages compresses further.
        let saved = read_manifest(path).ok().flatten().map_or(0, |manifest| manifest.content.size_bytes);
        let limit = length
            .saturating_mul(MAX_RATIO)
            .max(saved.saturating_mul(2))
            .clamp(MIN_LIMIT_BYTES, MAX_LIMIT_BYTES);
        let unpacked = unpack_backup(path, scratch, limit);
        // Its reader reports that as damage.
        if matches!(unpacked, Err(UnpackError::NoBackup(_))) && is_named_by_zookeeper(path) {
            return Ok(as_given);
        }
        unpacked.map_err(|error| {
            let path = path.to_owned();
            match error {
                UnpackError::NoBackup(what) => Unrecognised::Other { path, what, instead: None }.into(),
                UnpackError::Walk(WalkError::Input(error)) if error.raw_os_error().is_some() => {
                    Unrecognised::Unreadable { path, error }.into()
                }
                UnpackError::Walk(WalkError::Input(error)) => {
                    OpenError::Damaged { path, why: describe_input_error(&error) }
                }
                UnpackError::Walk(WalkError::Output(error)) => {
                    OpenError::Scratch { path, dir: scratch.to_owned(), error }
                }
                UnpackError::Walk(WalkError::Refused(why)) => OpenError::Refused { path, why },
                UnpackError::Walk(WalkError::TooLarge | WalkError::Stopped) => {
                    let why = format!(
                        "its content is larger than {}, the limit for a file of {}",
                        format_bytes(limit),
                        format_bytes(length)
                    );
                    OpenError::Refused { path, why }
                }
            }
        })
    }

    /// Keeps `dir` alive with a backup that was brought into it. `given` is what the user calls the backup.
    pub fn keep_with(mut self, dir: ClearTextDir, given: &str) -> OpenedBackup {
        let unpacked =
            self.unpacked.get_or_insert(Unpacked { note: String::new(), bytes: 0, dirs: Vec::new() });
        unpacked.dirs.push(dir);
        self.rename(given)
    }

    /// Its files outlive this process, until abandoned files are removed where it was opened.
    pub fn leave_files(self) {
        self.unpacked.into_iter().flat_map(|unpacked| unpacked.dirs).for_each(ClearTextDir::leave);
    }

    /// Sentences that say where it is from.
    pub fn note(&self) -> &str {
        self.unpacked.as_ref().map_or("", |unpacked| &unpacked.note)
    }

    pub fn rename(self, given: &str) -> OpenedBackup {
        OpenedBackup { given: given.into(), ..self }
    }

    /// What the user calls it.
    pub fn name(&self) -> String {
        self.given.display().to_string()
    }

    /// Sentences that say where it is from.
    pub(crate) fn with_note(mut self, note: String) -> OpenedBackup {
        self.unpacked.iter_mut().for_each(|unpacked| unpacked.note.clone_from(&note));
        self
    }

    /// Where the backup is while this lives. Its manifest is beside it.
    pub fn path(&self) -> &Path {
        &self.content
    }

    /// `None` if it was not packed.
    pub fn unpacked_bytes(&self) -> Option<u64> {
        self.unpacked.as_ref().map(|unpacked| unpacked.bytes)
    }

    /// The facts have the paths of the unpacked files: see [`OpenedBackup::relabel`].
    pub fn read_files(&self, options: ReadOptions<'_>) -> Result<FileFacts, OpenError> {
        offline::read_files(&self.content, options).map_err(|error| self.relabel_error(error))
    }

    /// Reads files of etcd, and relabels them.
    pub fn read_as_etcd(&self) -> Result<EtcdFiles, OpenError> {
        let mut files =
            offline::read_etcd_files(&self.content, None).map_err(|error| self.relabel_error(error))?;
        self.relabel_etcd(&mut files);
        Ok(files)
    }

    /// Makes the files durable, for a caller that keeps them.
    pub fn sync_files(&self) -> io::Result<()> {
        sync_tree(&self.content)
    }

    fn relabel_error(&self, mut error: Unrecognised) -> OpenError {
        let (Unrecognised::Absent(path)
        | Unrecognised::Unreadable { path, .. }
        | Unrecognised::Other { path, .. }) = &mut error;
        if self.unpacked.is_some() {
            *path = self.relabel_text(&path.to_string_lossy()).into();
        }
        error.into()
    }
}

pub(super) fn is_packed(path: &Path) -> bool {
    matches!(read_signature(path), Ok(Signature::Packed(_)))
}

/// `snapshot.db.gz` is nearly always of etcd, though `db` is a zxid too.
fn is_named_by_zookeeper(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name != "snapshot.db.gz"
        && matches!(FileName::parse(name), Some(FileName::Snapshot(_, ZookeeperCompression::Gz)))
}

enum UnpackError {
    Walk(WalkError),
    /// What the file is instead, as a noun with its article.
    NoBackup(String),
}

impl From<WalkError> for UnpackError {
    fn from(error: WalkError) -> UnpackError {
        UnpackError::Walk(error)
    }
}

fn unpack_backup(given: &Path, scratch: &Path, limit: u64) -> Result<OpenedBackup, UnpackError> {
    let dir = ClearTextDir::create_in(scratch).map_err(WalkError::Output)?;
    let budget = Budget::new(limit);
    let mut content = given.to_owned();
    let mut layers: Vec<Packing> = Vec::new();
    let mut notes = Vec::new();
    for level in 0..=MAX_NESTING {
        let Ok(outer @ Signature::Packed(_)) = read_signature(&content) else { break };
        if level == MAX_NESTING {
            return Err(WalkError::Refused(format!("it is packed more than {MAX_NESTING} times")).into());
        }
        let root = dir.path().join(format!("backup-{level}"));
        let extracted = match extract::extract_file(&content, &root, &budget) {
            Err(WalkError::Stopped) => {
                return Err(UnpackError::NoBackup(format!("{outer} without a backup in it")));
            }
            extracted => extracted?,
        };
        let located = locate::locate_backup(&root, &extracted)?.ok_or_else(|| {
            let mut signatures = extracted.files.iter().filter_map(|file| read_signature(file).ok());
            if let Some(other) = signatures.find(|signature| signature.is_other_product()) {
                return UnpackError::NoBackup(format!("an archive with {other}"));
            }
            let names = locate::list_names(&root, extracted.files.iter().chain(&extracted.skipped));
            let has = if names.is_empty() { "no files" } else { &names };
            UnpackError::NoBackup(format!("an archive without a backup in it; it has {has}"))
        })?;
        copy_manifest(&content, &located.path).map_err(WalkError::Output)?;
        layers.extend(extracted.layers);
        notes.extend(located.notes);
        content = located.path;
    }
    let layers: Vec<&str> = layers.into_iter().map(Packing::name).collect();
    notes.insert(0, format!("Unpacked from {}.", layers.join(" and ")));
    let unpacked = Unpacked { note: notes.join(" "), bytes: limit - budget.left(), dirs: vec![dir] };
    Ok(OpenedBackup { given: given.to_owned(), content, unpacked: Some(unpacked) })
}

/// The manifest in an archive wins over the one beside it.
fn copy_manifest(packed: &Path, content: &Path) -> io::Result<()> {
    let saved = find_saved_name(packed);
    let to = manifest_path(content);
    if to.exists() || !has_manifest(&saved) {
        return Ok(());
    }
    private::write_private_file(&to, &trust::read_limited(&manifest_path(&saved), trust::SETTINGS_LIMIT)?)
}

fn has_manifest(snapshot: &Path) -> bool {
    matches!(read_manifest(snapshot), Ok(Some(_))) || find_newer_manifest(snapshot).is_some()
}

/// The path whose manifest describes a backup: `a.db` for `a.db.gz`, if only its manifest is left. While `a.db` exists, it
/// may be a later snapshot under the same name.
pub fn find_saved_name(path: &Path) -> PathBuf {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let unpacked = path.with_file_name(strip_packing_suffixes(name));
    let is_replaced =
        !name.is_empty() && !has_manifest(path) && !unpacked.exists() && has_manifest(&unpacked);
    if is_replaced { unpacked } else { path.to_owned() }
}

/// The name that a file had before it was packed. Only for names: content decides what is unpacked.
pub(crate) fn strip_packing_suffixes(mut name: &str) -> &str {
    const SUFFIXES: [&str; 8] = [".age", ".gz", ".zst", ".zstd", ".zip", ".tar", ".tgz", ".tzst"];
    while let Some(rest) = SUFFIXES.iter().find_map(|suffix| name.strip_suffix(suffix)) {
        name = rest;
    }
    name
}

fn sync_tree(path: &Path) -> io::Result<()> {
    if !path.is_dir() {
        return trust::open_regular(path)?.sync_all();
    }
    std::fs::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    trust::open_directory(path)?.sync_all()
}

#[cfg(test)]
mod tests;
