//! Lists and maps whose items wait in a temporary file, so that memory does not grow with their size. The file has no name: nobody else
//! can open it, and it is gone when the process ends.

use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::marker::PhantomData;
use std::os::unix::fs::FileExt;

/// Up to this size, no file is needed.
const MEMORY_BYTES: usize = 8 << 20;

#[derive(Debug, thiserror::Error)]
pub enum SpoolError {
    #[error("cannot use a temporary file in TMPDIR, which is {}: {}", std::env::temp_dir().display(), .0)]
    File(#[from] io::Error),
    #[error("a temporary file has changed while it was used")]
    Changed,
}

impl From<SpoolError> for crate::failure::Failure {
    fn from(error: SpoolError) -> Self {
        Self::failed(error.to_string())
            .hint("set TMPDIR to a directory that has room for three times the selected keys and values")
    }
}

/// The operations of a plan fail with a sentence.
impl From<SpoolError> for String {
    fn from(error: SpoolError) -> String {
        error.to_string()
    }
}

/// Where an item is. A map has one for each key, so it has no padding.
#[derive(Debug, Clone, Copy)]
#[repr(Rust, packed(4))]
struct Place {
    offset: u64,
    length: u32,
}

#[derive(Debug)]
struct Spool<T> {
    file: Option<File>,
    /// The length of the file. Later items are in `tail`.
    written: u64,
    tail: Vec<u8>,
    item: PhantomData<T>,
}

impl<T> Default for Spool<T> {
    fn default() -> Spool<T> {
        Spool { file: None, written: 0, tail: Vec::new(), item: PhantomData }
    }
}

impl<T: Serialize + DeserializeOwned> Spool<T> {
    fn append(&mut self, item: &T) -> Result<Place, SpoolError> {
        if self.tail.len() >= MEMORY_BYTES {
            let file = match &mut self.file {
                Some(file) => file,
                none => none.insert(tempfile::tempfile()?),
            };
            file.write_all(&self.tail)?;
            self.written += self.tail.len() as u64;
            self.tail.clear();
        }
        let start = self.tail.len();
        self.tail.extend(postcard::to_vec(item).map_err(|_| SpoolError::Changed)?);
        Ok(Place { offset: self.written + start as u64, length: (self.tail.len() - start) as u32 })
    }

    fn read(&self, Place { offset, length }: Place) -> Result<T, SpoolError> {
        let decode = |bytes: &[u8]| postcard::from_bytes(bytes).map_err(|_| SpoolError::Changed);
        match (offset.checked_sub(self.written), &self.file) {
            (None, Some(file)) => {
                let mut bytes = vec![0; length as usize];
                file.read_exact_at(&mut bytes, offset)?;
                decode(&bytes)
            }
            (start, _) => decode(&self.tail[start.unwrap_or_default() as usize..]),
        }
    }
}

#[derive(Debug)]
pub struct SpooledList<T> {
    spool: Spool<T>,
    places: Vec<Place>,
}

impl<T> Default for SpooledList<T> {
    fn default() -> SpooledList<T> {
        SpooledList { spool: Spool::default(), places: Vec::new() }
    }
}

impl<T: Serialize + DeserializeOwned> SpooledList<T> {
    pub fn len(&self) -> usize {
        self.places.len()
    }

    pub fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    pub fn push(&mut self, item: &T) -> Result<(), SpoolError> {
        self.places.push(self.spool.append(item)?);
        Ok(())
    }

    pub fn get(&self, at: usize) -> Result<T, SpoolError> {
        self.spool.read(*self.places.get(at).ok_or(SpoolError::Changed)?)
    }

    pub fn iter(&self) -> impl Iterator<Item = Result<T, SpoolError>> {
        self.places.iter().map(|place| self.spool.read(*place))
    }
}

/// A map whose keys stay in memory, in order. The file is rewritten when most of it is replaced or removed items.
#[derive(Debug)]
pub struct SpooledMap<T> {
    spool: Spool<T>,
    places: BTreeMap<Box<[u8]>, Place>,
    /// The size of the items that are replaced or removed.
    dead_bytes: u64,
}

impl<T> Default for SpooledMap<T> {
    fn default() -> SpooledMap<T> {
        SpooledMap { spool: Spool::default(), places: BTreeMap::new(), dead_bytes: 0 }
    }
}

impl<T: Serialize + DeserializeOwned> SpooledMap<T> {
    pub fn len(&self) -> usize {
        self.places.len()
    }

    pub fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    pub fn contains_key(&self, key: &[u8]) -> bool {
        self.places.contains_key(key)
    }

    pub fn insert(&mut self, key: impl Into<Box<[u8]>>, item: &T) -> Result<(), SpoolError> {
        let live_bytes = self.spool.written + self.spool.tail.len() as u64 - self.dead_bytes;
        if self.dead_bytes > live_bytes.max(MEMORY_BYTES as u64 / 2) {
            self.rewrite()?;
        }
        let old = self.places.insert(key.into(), self.spool.append(item)?);
        self.dead_bytes += old.map_or(0, |old| u64::from(old.length));
        Ok(())
    }

    pub fn remove(&mut self, key: &[u8]) {
        self.dead_bytes += self.places.remove(key).map_or(0, |old| u64::from(old.length));
    }

    /// After an error, the map is of no use.
    fn rewrite(&mut self) -> Result<(), SpoolError> {
        let old = std::mem::take(&mut self.spool);
        self.dead_bytes = 0;
        for place in self.places.values_mut() {
            *place = self.spool.append(&old.read(*place)?)?;
        }
        Ok(())
    }

    pub fn get(&self, key: &[u8]) -> Result<Option<T>, SpoolError> {
        self.places.get(key).map(|place| self.spool.read(*place)).transpose()
    }

    pub fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.places.keys().map(|key| &**key)
    }

    pub fn iter(&self) -> impl Iterator<Item = Result<(&[u8], T), SpoolError>> {
        self.places.iter().map(|(key, place)| Ok((&**key, self.spool.read(*place)?)))
    }

    /// It gives the memory of each key back as it goes.
    pub fn into_items(self) -> impl Iterator<Item = Result<(Box<[u8]>, T), SpoolError>> {
        self.places.into_iter().map(move |(key, place)| Ok((key, self.spool.read(place)?)))
    }

    /// The items of `later` replace those with the same keys.
    pub fn merge(&mut self, later: SpooledMap<T>) -> Result<(), SpoolError> {
        if self.is_empty() {
            *self = later;
            return Ok(());
        }
        later.into_items().try_for_each(|item| item.and_then(|(key, item)| self.insert(key, &item)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_history_of_few_keys_needs_no_file() {
        let make = |number: u8| number.to_string().repeat(200_000);
        let mut map = SpooledMap::default();
        (0..100).for_each(|number| map.insert([number % 2], &make(number)).expect("room"));
        assert!(map.spool.file.is_none());
        assert!([0, 1].map(|key| map.get(&[key]).expect("read")) == [98, 99].map(|last| Some(make(last))));
    }

    #[test]
    fn items_come_back_from_the_file_and_from_memory() {
        let make = |number: u8| char::from(b'a' + number).to_string().repeat(1 << 20);
        let mut map = SpooledMap::default();
        (0..20).rev().for_each(|number| map.insert([number], &make(number)).expect("room"));
        map.insert([19], &"short".to_owned()).expect("room");
        map.remove(&[0]);
        assert!(map.spool.written > 0 && map.spool.tail.len() <= MEMORY_BYTES + (1 << 21));
        let items: Vec<String> = map.into_items().map(|item| item.expect("read").1).collect();
        assert!(items == (1..19).map(make).chain(["short".to_owned()]).collect::<Vec<_>>());
    }
}
