//! A store in memory, which loses, damages and archives objects on demand, and counts its requests.

use crate::failure::Failure;
use crate::repository::{
    FileVisitor, ObjectEntry, ObjectList, ObjectWriter, Objects, Repository, StoreError, StoreErrorKind,
};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Default)]
pub(super) struct Content {
    pub(super) objects: BTreeMap<String, (Vec<u8>, Timestamp)>,
    pub(super) archived: BTreeSet<String>,
    pub(super) now: Timestamp,
    /// Pages of 1000 names.
    pub(super) listings: usize,
    pub(super) reads: usize,
}

#[derive(Clone, Default)]
pub(super) struct MemoryStore(Arc<Mutex<Content>>);

fn fail(kind: StoreErrorKind, name: &str) -> StoreError {
    StoreError { kind, failure: Failure::failed(format!("{name}: {kind:?}")) }
}

impl MemoryStore {
    pub(super) fn content(&self) -> MutexGuard<'_, Content> {
        self.0.lock().expect("no panic")
    }

    pub(super) fn open(&self) -> Repository {
        Repository {
            place: "memory".into(),
            dir: None,
            objects: Box::new(self.clone()),
            uploads_dir: None,
            records: Default::default(),
        }
    }

    fn list_below(&self, dir: &str, after: &str, most: usize) -> Vec<ObjectEntry> {
        let prefix = if dir.is_empty() { String::new() } else { format!("{dir}/") };
        let mut content = self.content();
        content.listings += 1;
        let later = content.objects.range(format!("{prefix}{after}\0")..).take(most);
        let entries = later.map_while(|(name, (bytes, at))| {
            let name = name.strip_prefix(&prefix)?.to_owned();
            Some(ObjectEntry {
                name,
                bytes: bytes.len() as u64,
                written_at: Some(*at),
                etag: Some(super::world::mix(0, bytes).to_string()),
            })
        });
        entries.collect()
    }
}

impl Objects for MemoryStore {
    fn list(&self, dir: &str) -> Result<ObjectList, StoreError> {
        let mut list = ObjectList::default();
        for entry in self.list_below(dir, "", usize::MAX) {
            match entry.name.split_once('/') {
                Some((dir, _)) if list.dirs.last().is_some_and(|last| last == dir) => {}
                Some((dir, _)) => list.dirs.push(dir.to_owned()),
                None => list.files.push(entry),
            }
        }
        Ok(list)
    }

    fn visit_files(&self, dir: &str, after: &str, visit: FileVisitor<'_>) -> Result<(), StoreError> {
        let mut after = after.to_owned();
        loop {
            let page = self.list_below(dir, &after, 1000);
            let is_last = page.len() < 1000;
            after = page.last().map(|entry| entry.name.clone()).unwrap_or_default();
            if page.into_iter().any(|entry| visit(entry).is_break()) || is_last {
                return Ok(());
            }
        }
    }

    fn fetch(&self, name: &str, limit: Option<u64>, into: &mut dyn Write) -> Result<(), StoreError> {
        let mut content = self.content();
        content.reads += 1;
        let (bytes, _) = content.objects.get(name).ok_or_else(|| fail(StoreErrorKind::Absent, name))?;
        if content.archived.contains(name) {
            return Err(fail(StoreErrorKind::Archived, name));
        }
        let length = bytes.len().min(limit.map_or(usize::MAX, |limit| limit as usize));
        into.write_all(&bytes[..length]).map_err(|_| fail(StoreErrorKind::Other, name))
    }

    fn create(&self, name: &str, write: ObjectWriter<'_>, _: &mut dyn FnMut(&str)) -> Result<(), StoreError> {
        let mut bytes = Vec::new();
        write(&mut bytes).map_err(|_| fail(StoreErrorKind::Other, name))?;
        let mut content = self.content();
        if content.objects.contains_key(name) {
            return Err(fail(StoreErrorKind::Exists, name));
        }
        let now = content.now;
        content.archived.remove(name);
        content.objects.insert(name.to_owned(), (bytes, now));
        Ok(())
    }

    fn abort_upload(&self, _: &str, _: &str) -> Result<(), StoreError> {
        Ok(())
    }

    fn delete(&self, names: &[String]) -> Result<(), StoreError> {
        names.iter().for_each(|name| drop(self.content().objects.remove(name)));
        Ok(())
    }
}
