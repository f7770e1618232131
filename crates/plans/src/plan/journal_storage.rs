//! Where the lines of a journal are kept.

use super::journal::{JOURNAL_FILE, JournalError, JournalStorage};
use crate::{private, trust};
use std::cell::RefCell;
use std::fs::{File, TryLockError};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// A file, locked until this is dropped.
#[derive(Debug)]
pub struct JournalFile {
    pub(super) path: PathBuf,
    file: File,
}

impl JournalFile {
    /// Opens or makes the journal of a run, for its owner only, and locks it.
    pub fn lock(dir: &Path) -> Result<JournalFile, JournalError> {
        let path = dir.join(JOURNAL_FILE);
        let io = |error| JournalError::Io { path: path.clone(), error };
        private::create_private_dir(dir).map_err(io)?;
        let file = private::open_private_log(&path).map_err(io)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(JournalError::Busy),
            Err(TryLockError::Error(error)) => return Err(io(error)),
        }
        for above in [Some(dir), dir.parent()].into_iter().flatten() {
            trust::open_directory(above).and_then(|dir| dir.sync_all()).map_err(io)?;
        }
        Ok(JournalFile { path, file })
    }

    fn io_error(&self, error: io::Error) -> JournalError {
        JournalError::Io { path: self.path.clone(), error }
    }
}

impl JournalStorage for JournalFile {
    fn read(&mut self) -> Result<Vec<u8>, JournalError> {
        let mut bytes = Vec::new();
        let read = self.file.rewind().and_then(|()| self.file.read_to_end(&mut bytes));
        read.map(|_| bytes).map_err(|error| self.io_error(error))
    }

    fn append(&mut self, bytes: &[u8]) -> Result<(), JournalError> {
        let written = self.file.write_all(bytes).and_then(|()| self.file.sync_all());
        written.map_err(|error| self.io_error(error))
    }

    fn truncate(&mut self, length: u64) -> Result<(), JournalError> {
        let cut = self.file.set_len(length).and_then(|()| self.file.sync_all());
        cut.map_err(|error| self.io_error(error))
    }
}

/// For a clean-up, and for a change of the member list by a user without a state directory. Clones share their bytes.
#[derive(Debug, Clone, Default)]
pub struct MemoryStorage(Rc<RefCell<Vec<u8>>>);

#[cfg(test)]
impl MemoryStorage {
    pub(crate) fn with_bytes(bytes: &[u8]) -> MemoryStorage {
        MemoryStorage(Rc::new(RefCell::new(bytes.to_vec())))
    }

    pub(crate) fn bytes(&self) -> Vec<u8> {
        self.0.borrow().clone()
    }
}

impl JournalStorage for MemoryStorage {
    fn read(&mut self) -> Result<Vec<u8>, JournalError> {
        Ok(self.0.borrow().clone())
    }

    fn append(&mut self, bytes: &[u8]) -> Result<(), JournalError> {
        self.0.borrow_mut().extend_from_slice(bytes);
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> Result<(), JournalError> {
        self.0.borrow_mut().truncate(length as usize);
        Ok(())
    }
}
