//! Files of the local system as sources for the readers in `format`: read at offsets, never locked, never changed.

use crate::facts::{ConsulLogStore, FileReaders};
use crate::format::bbolt::Database;
use crate::format::consul::{LogStore, SegmentFiles, Wal};
use crate::format::source::{Damage, Source};
use crate::os;
use crate::trust;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const MAX_FOLIO_BYTES: u64 = 2 << 20;

/// A file opened for reading only. Its length is that of the moment it was opened.
#[derive(Debug)]
pub struct FileSource {
    file: File,
    length: u64,
}

impl FileSource {
    /// Opens a regular file for reading. No lock is taken, so a server that has it open is not disturbed.
    pub fn open(path: &Path) -> io::Result<FileSource> {
        FileSource::from_open_file(trust::open_regular(path)?)
    }

    /// Uses an open file, so that a file that replaces it is not read.
    pub fn from_open_file(file: File) -> io::Result<FileSource> {
        let about = file.metadata()?;
        if !about.is_file() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "not a regular file"));
        }
        Ok(FileSource { file, length: about.len() })
    }
}

impl Source for FileSource {
    fn len(&self) -> u64 {
        self.length
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        self.file.read_at(into, offset)
    }

    fn skip_hole(&self, offset: u64) -> u64 {
        // Preallocated space counts as data while it is in the page cache, and reading ahead keeps putting it there. The
        // kernel drops only whole folios.
        let folio_start = offset - offset % MAX_FOLIO_BYTES;
        let _ = os::drop_cached(&self.file, folio_start);
        match rustix::fs::seek(&self.file, rustix::fs::SeekFrom::Data(offset)) {
            Err(rustix::io::Errno::NXIO) => self.length.max(offset),
            found => found.unwrap_or(offset),
        }
    }
}

/// The files of a log store of Consul.
pub struct ConsulLogFiles {
    store: ConsulLogStore,
    /// `raft.db` or `wal-meta.db`.
    pub database: FileSource,
    segment_dir: PathBuf,
    /// Keeps the segments of a copy.
    _temporary: Option<TempDir>,
}

impl ConsulLogFiles {
    /// Segments are beside the database.
    pub fn open(store: ConsulLogStore, database: &Path) -> io::Result<ConsulLogFiles> {
        let segment_dir = database.with_file_name("");
        Ok(ConsulLogFiles { store, database: FileSource::open(database)?, segment_dir, _temporary: None })
    }

    /// The caller adds the segments, in a directory that only this user can open.
    pub fn from_copy(store: ConsulLogStore, database: FileSource) -> io::Result<ConsulLogFiles> {
        let dir = tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o700)).tempdir()?;
        Ok(ConsulLogFiles { store, database, segment_dir: dir.path().to_owned(), _temporary: Some(dir) })
    }

    pub fn segment_path(&self, name: &str) -> PathBuf {
        self.segment_dir.join(name)
    }

    pub fn open_store(&self) -> Result<LogStore<'_>, Damage> {
        match self.store {
            ConsulLogStore::BoltDb => Database::open(&self.database).map(LogStore::BoltDb),
            ConsulLogStore::Wal => self.open_wal().map(LogStore::Wal),
        }
    }

    pub fn open_wal(&self) -> Result<Wal<'_>, Damage> {
        Wal::open(&self.database, self)
    }
}

impl SegmentFiles for ConsulLogFiles {
    fn open_segment(&self, name: &str) -> io::Result<Box<dyn Source + '_>> {
        Ok(Box::new(FileSource::open(&self.segment_path(name))?))
    }
}

/// Finds out who can read a file, from its mode and the modes of all directories above it.
pub fn check_read_access(path: &Path) -> io::Result<FileReaders> {
    let mode = |path: &Path| path.metadata().map(|about| about.permissions().mode() & 0o7777);
    let path = path.canonicalize()?;
    let own = mode(&path)?;
    let above = path.ancestors().skip(1).map(mode).collect::<io::Result<Vec<u32>>>()?;
    Ok(FileReaders {
        mode: format!("{own:04o}"),
        group: own & 0o040 != 0 && above.iter().all(|mode| mode & 0o011 != 0),
        others: own & 0o004 != 0 && above.iter().all(|mode| mode & 0o001 != 0),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_a_file_and_refuses_a_folder() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("f");
        std::fs::write(&path, b"hello").expect("written");
        let source = FileSource::open(&path).expect("a file");
        let mut buffer = [0; 3];
        assert_eq!((source.len(), source.read_at(1, &mut buffer).expect("read")), (5, 3));
        assert_eq!(&buffer, b"ell");
        assert!(FileSource::open(folder.path()).is_err());
    }

    /// Before and after the write reaches the disk.
    #[test]
    fn data_in_preallocated_space_is_not_skipped() {
        const WRITTEN_AT: u64 = 9 << 20;
        let file = tempfile::tempfile().expect("a file");
        rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, 16 << 20).expect("allocated");
        file.write_all_at(b"x", WRITTEN_AT).expect("written");
        let source = FileSource::from_open_file(file).expect("a file");
        for _ in 0..2 {
            assert!((4096..=WRITTEN_AT).contains(&source.skip_hole(4096)));
            source.file.sync_all().expect("synced");
        }
    }

    #[test]
    fn directories_above_limit_who_can_read_a_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("f");
        std::fs::write(&path, b"hello").expect("written");
        let access = |folder_mode, mode| {
            let set = |path: &Path, mode| {
                std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).expect("a mode");
            };
            set(folder.path(), folder_mode);
            set(&path, mode);
            check_read_access(&path).expect("a file")
        };
        let readers = |mode: &str, group, others| FileReaders { mode: mode.to_owned(), group, others };
        assert_eq!(access(0o755, 0o644), readers("0644", true, true));
        assert_eq!(access(0o755, 0o640), readers("0640", true, false));
        assert_eq!(access(0o700, 0o644), readers("0644", false, false));
        assert_eq!(access(0o755, 0o600), readers("0600", false, false));
    }
}
