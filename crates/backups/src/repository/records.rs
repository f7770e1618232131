//! Small records about backups in the state directory. Each is a file of its own, so that no writer needs a lock. A record that is
//! lost only costs the work of finding it out again.

use crate::format::sha256::Sha256;
use crate::stored::StoredFormat;
use crate::value::format_hex;
use crate::{private, trust};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

const RECORD_FORMAT: StoredFormat = StoredFormat::with_number("the record of a backup", 1);

/// The most records of one group, such as the backups of one directory. Ten days of hourly backups.
const MOST_RECORDS: usize = 256;

/// This many records take a few megabytes of memory.
const MOST_IN_MEMORY: usize = 4096;

/// What could not be written. The exporter often has no state directory.
static UNWRITTEN: Mutex<BTreeMap<PathBuf, Vec<u8>>> = Mutex::new(BTreeMap::new());

#[derive(Debug, Clone, Default)]
pub(super) struct Records {
    dir: Option<PathBuf>,
}

impl Records {
    pub(super) fn new(state_dir: Option<&Path>) -> Records {
        Records { dir: state_dir.map(|dir| dir.join("verified")) }
    }

    /// Whether a record can outlast this process.
    pub(super) fn is_lasting(&self) -> bool {
        self.dir.is_some()
    }

    /// `None` if it is missing, damaged or newer.
    pub(super) fn load<T: DeserializeOwned>(&self, group: &str, name: &str) -> Option<T> {
        let path = self.name_file(group, name);
        let unwritten = lock_unwritten().get(&path).cloned();
        let bytes = unwritten.or_else(|| self.dir.as_ref().and_then(|_| trust::read_record(&path).ok()))?;
        RECORD_FORMAT.parse(&bytes).ok()
    }

    pub(super) fn save<T: Serialize>(&self, group: &str, name: &str, record: &T) {
        let path = self.name_file(group, name);
        let Ok(bytes) = serde_json::to_vec(&RECORD_FORMAT.add_version(record)) else { return };
        let is_written = self.is_lasting() && replace_file(&path, &bytes).is_ok();
        let mut unwritten = lock_unwritten();
        if is_written {
            unwritten.remove(&path);
            return;
        }
        if unwritten.len() >= MOST_IN_MEMORY {
            unwritten.clear();
        }
        unwritten.insert(path, bytes);
    }

    fn name_file(&self, group: &str, name: &str) -> PathBuf {
        let hash = |text: &str| format_hex(&Sha256::digest(text)[..16]);
        self.dir.clone().unwrap_or_default().join(hash(group)).join(format!("{}.json", hash(name)))
    }
}

fn lock_unwritten() -> MutexGuard<'static, BTreeMap<PathBuf, Vec<u8>>> {
    UNWRITTEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Replaces the file of a record, and removes the oldest records of its group.
fn replace_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let dir = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    private::create_private_dir(dir)?;
    let mut file = tempfile::NamedTempFile::new_in(dir)?;
    file.write_all(bytes)?;
    file.persist(path)?;
    let mut entries: Vec<_> = std::fs::read_dir(dir)?.flatten().collect();
    if entries.len() > MOST_RECORDS {
        entries.sort_by_cached_key(|entry| Reverse(entry.metadata().and_then(|about| about.modified()).ok()));
        // Another process may remove them at the same time.
        entries[MOST_RECORDS..].iter().for_each(|entry| _ = std::fs::remove_file(entry.path()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    type Note = BTreeMap<String, u32>;

    fn write_note(number: u32) -> Note {
        [("number".to_owned(), number)].into()
    }

    #[test]
    fn a_group_keeps_a_limited_number_of_records() {
        let state = tempfile::tempdir().expect("a directory");
        let records = Records::new(Some(state.path()));
        (0..300).for_each(|number| records.save("group", &number.to_string(), &write_note(number)));
        let path = records.name_file("group", "299");
        assert_eq!(std::fs::read_dir(path.parent().expect("a group")).expect("listed").count(), MOST_RECORDS);
        assert_eq!(records.load::<Note>("group", "299").expect("a record")["number"], 299);
        std::fs::write(&path, r#"{"format":2,"number":1}"#).expect("written");
        assert_eq!(records.load::<Note>("group", "299"), None);
    }

    #[test]
    fn a_record_that_cannot_be_written_lasts_as_long_as_the_process() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let records = Records::new(Some(file.path()));
        records.save("group", "name", &write_note(7));
        assert_eq!(records.load::<Note>("group", "name").expect("a record")["number"], 7);
    }
}
