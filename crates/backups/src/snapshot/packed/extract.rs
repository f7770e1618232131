//! Writes the entries of a packed file into a private directory. Only files and directories are made, so no link leads out.

use super::strip_packing_suffixes;
use super::walk::{Budget, Entry, EntryKind, Walk, WalkError};
use crate::format::signature::{Packing, Signature};
use crate::private::create_private_dir;
use crate::snapshot::stream::check_free_space;
use crate::trust;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// A chunk of this size fits the processor's cache.
const CHUNK_BYTES: usize = 128 << 10;
static ZEROS: [u8; CHUNK_BYTES] = [0; CHUNK_BYTES];
/// Free space is looked at each time so much was written.
const SPACE_CHECK_BYTES: u64 = 16 << 20;
/// Stays free: a server may have its data on this file system.
const RESERVED_BYTES: u64 = 128 << 20;

#[derive(Debug, Default)]
pub(super) struct Extracted {
    /// The layers of packing, outermost first.
    pub(super) layers: Vec<Packing>,
    /// Absolute paths.
    pub(super) files: Vec<PathBuf>,
    /// Links and devices, which are not made: the paths that they would have.
    pub(super) skipped: Vec<PathBuf>,
    /// Whether the file is a compressed stream, which has no names.
    pub(super) is_stream: bool,
}

/// `dir` must not exist.
pub(super) fn extract_file(packed: &Path, dir: &Path, budget: &Budget) -> Result<Extracted, WalkError> {
    let file = trust::open_regular(packed).map_err(WalkError::Input)?;
    let packed_at = file.metadata().and_then(|about| about.modified()).map_err(WalkError::Input)?;
    create_private_dir(dir).map_err(WalkError::Output)?;
    let mut extracted = Extracted::default();
    let mut writer = SparseWriter { dir, unchecked_bytes: 0, chunk: vec![0; CHUNK_BYTES] };
    let mut walk = Walk::new(budget);
    walk.visit_file(file, &mut |entry: Entry<'_>| {
        check_entry(&entry, budget)?;
        extracted.is_stream = entry.path.is_none();
        let below = entry.path.unwrap_or_else(|| name_stream(packed));
        let path = dir.join(&below);
        let failed = |error| convert_create_error(error, &below);
        match entry.kind {
            EntryKind::Special => extracted.skipped.push(path),
            EntryKind::Directory => create_private_dir(&path).map_err(failed)?,
            EntryKind::File => {
                let file = create_file(&path).map_err(failed)?;
                writer.write_file(entry.content, &file)?;
                let stated =
                    entry.modified.and_then(|at| SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(at)));
                file.set_modified(stated.unwrap_or(packed_at)).map_err(WalkError::Output)?;
                extracted.files.push(path);
            }
        }
        Ok(())
    })?;
    Ok(Extracted { layers: walk.layers, ..extracted })
}

/// Refuses what shows before the content is unpacked.
fn check_entry(entry: &Entry<'_>, budget: &Budget) -> Result<(), WalkError> {
    if entry.size.is_some_and(|size| size > budget.left().saturating_add(Signature::HEAD_BYTES as u64)) {
        return Err(WalkError::TooLarge);
    }
    match (&entry.path, entry.signature) {
        (None, Signature::Empty | Signature::Unknown | Signature::Encrypted | Signature::Unsupported(_)) => {
            Err(WalkError::Stopped)
        }
        _ => Ok(()),
    }
}

fn name_stream(packed: &Path) -> PathBuf {
    let name = packed.file_name().unwrap_or_default().to_string_lossy();
    match strip_packing_suffixes(&name) {
        "" | "." | ".." => "backup".into(),
        name => name.into(),
    }
}

fn create_file(path: &Path) -> io::Result<File> {
    create_private_dir(path.parent().unwrap_or(path))?;
    File::options().write(true).create_new(true).mode(0o600).open(path)
}

fn convert_create_error(error: io::Error, below: &Path) -> WalkError {
    match error.kind() {
        io::ErrorKind::AlreadyExists | io::ErrorKind::NotADirectory | io::ErrorKind::IsADirectory => {
            WalkError::Refused(format!("its entry {} has the place of an earlier one", below.display()))
        }
        _ => WalkError::Output(error),
    }
}

/// Leaves holes for zeros: most of a log file is preallocated.
struct SparseWriter<'a> {
    dir: &'a Path,
    unchecked_bytes: u64,
    chunk: Vec<u8>,
}

impl SparseWriter<'_> {
    fn write_file(&mut self, content: &mut dyn Read, file: &File) -> Result<(), WalkError> {
        let mut length = 0;
        loop {
            let read = self.fill_chunk(content).map_err(WalkError::Input)?;
            if read == 0 {
                return file.set_len(length).map_err(WalkError::Output);
            }
            if self.chunk[..read] != ZEROS[..read] {
                self.reserve_space(read as u64)?;
                file.write_all_at(&self.chunk[..read], length).map_err(WalkError::Output)?;
            }
            length += read as u64;
        }
    }

    fn fill_chunk(&mut self, content: &mut dyn Read) -> io::Result<usize> {
        let mut filled = 0;
        while filled < CHUNK_BYTES {
            match content.read(&mut self.chunk[filled..])? {
                0 => break,
                read => filled += read,
            }
        }
        Ok(filled)
    }

    fn reserve_space(&mut self, bytes: u64) -> Result<(), WalkError> {
        self.unchecked_bytes += bytes;
        if self.unchecked_bytes < SPACE_CHECK_BYTES {
            return Ok(());
        }
        self.unchecked_bytes = 0;
        check_free_space(self.dir, RESERVED_BYTES)
            .map_err(|_| WalkError::Output(io::ErrorKind::StorageFull.into()))
    }
}
