//! How the keys of two snapshots differ. Keys are compared by fingerprint, in 16 bytes each, and only what differs is looked at again
//! to count it by prefix.

use crate::format::bbolt::{Cursor, Database};
use crate::format::consul::read_archive_keys;
use crate::format::etcd::{Row, RowChange, key_prefix};
use crate::format::source::{Damage, Source, printable_key};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};
use std::hash::{DefaultHasher, Hasher};

/// Prefixes counted by name; keys of further ones are counted together.
const MAX_PREFIXES: usize = 1024;
/// The name under which the other prefixes are grouped.
const OTHER_PREFIXES: &str = "(other)";

/// On which side a key is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyDifferenceKind {
    /// Only in the first file.
    OnlyInA,
    /// Only in the second file.
    OnlyInB,
    /// In both, with another value, lease or history.
    Changed,
}

/// How two files differ in the keys that exist now.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct KeyDifferences {
    /// Keys that exist only in the first.
    pub only_in_a: u64,
    /// Keys that exist only in the second.
    pub only_in_b: u64,
    /// Keys that differ.
    pub changed: u64,
    /// The same by prefix.
    pub prefixes: BTreeMap<String, PrefixDifferences>,
    #[serde(skip)]
    pub equal: u64,
    /// Some of these keys. Never a value.
    pub examples: Vec<DifferentKey>,
}

/// Counts of one prefix.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PrefixDifferences {
    /// Keys that exist only in the first.
    pub only_in_a: u64,
    /// Keys that exist only in the second.
    pub only_in_b: u64,
    /// Keys that differ.
    pub changed: u64,
}

/// A key that differs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DifferentKey {
    /// The key: text, or hex when it is none; shortened.
    pub key: String,
    /// How.
    pub side: KeyDifferenceKind,
}

/// The keys of a snapshot.
pub trait KeySource {
    /// Calls `take` with each key and a hash of all that is stored of it. A key may come several times: the last state counts, and
    /// `None` means that it is deleted.
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage>;
}

/// The keys of an etcd database.
pub struct EtcdKeys<S>(pub S);

impl<S: Source> KeySource for EtcdKeys<S> {
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage> {
        let database = Database::open(&self.0)?;
        let Some(mut cursor) = Cursor::open_bucket(&database, b"key")? else { return Ok(()) };
        while let Some(item) = cursor.next()? {
            match Row::parse(item.key, item.value).map(|row| row.change) {
                Ok(RowChange::Put(kv)) => {
                    let numbers =
                        [kv.create_revision, kv.mod_revision, kv.version, kv.lease].map(i64::to_le_bytes);
                    take(kv.key, Some(hash_parts(&[numbers.as_flattened(), kv.value])));
                }
                Ok(RowChange::Delete(key)) => take(key, None),
                Ok(RowChange::Bump) | Err(_) => {}
            }
        }
        Ok(())
    }
}

/// The keys of a Consul archive.
pub struct ConsulKeys<S>(pub S);

impl<S: Source> KeySource for ConsulKeys<S> {
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage> {
        read_archive_keys(&self.0, &mut |key, state| take(key, Some(state)))
    }
}

/// Compares the keys that exist in both.
///
/// # Errors
/// Damage met on the way: a comparison of less than everything would be worth nothing.
pub fn compare_keys(a: &dyn KeySource, b: &dyn KeySource, examples: usize) -> Result<KeyDifferences, Damage> {
    let (of_a, of_b) = (hash_current_keys(a)?, hash_current_keys(b)?);
    let mut difference = KeyDifferences::default();
    let mut sides: HashMap<u64, KeyDifferenceKind> = HashMap::new();
    let mut of_b = of_b.into_iter().peekable();
    for (key, state) in of_a {
        while let Some((only, _)) = of_b.next_if(|(other, _)| *other < key) {
            sides.insert(only, KeyDifferenceKind::OnlyInB);
        }
        match of_b.next_if(|(other, _)| *other == key) {
            Some((_, other)) if other == state => difference.equal += 1,
            Some(_) => drop(sides.insert(key, KeyDifferenceKind::Changed)),
            None => drop(sides.insert(key, KeyDifferenceKind::OnlyInA)),
        }
    }
    sides.extend(of_b.map(|(key, _)| (key, KeyDifferenceKind::OnlyInB)));
    // each once, in the file where it exists
    count_different_keys(a, &mut sides, KeyDifferenceKind::OnlyInB, examples, &mut difference)?;
    count_different_keys(b, &mut sides, KeyDifferenceKind::OnlyInA, examples, &mut difference)?;
    Ok(difference)
}

pub fn count_keys(source: &dyn KeySource) -> Result<u64, Damage> {
    Ok(hash_current_keys(source)?.len() as u64)
}

/// Ascending: the fingerprint of each key that exists, with its state.
fn hash_current_keys(source: &dyn KeySource) -> Result<Vec<(u64, u64)>, Damage> {
    const DELETED: u64 = 0;
    let mut states = Vec::new();
    source.for_each_key(&mut |key, state| {
        states.push((hash_parts(&[key]), state.map_or(DELETED, |state| state.max(1))))
    })?;
    // The order of the writes to one key stays, and the last one counts.
    states.sort_by_key(|(key, _)| *key);
    states.dedup_by(|later, earlier| {
        later.0 == earlier.0 && {
            *earlier = *later;
            true
        }
    });
    states.retain(|(_, state)| *state != DELETED);
    states.shrink_to_fit();
    Ok(states)
}

/// Counts the keys of `sides` that are met in a file, all but those that exist only in the other.
fn count_different_keys(
    source: &dyn KeySource,
    sides: &mut HashMap<u64, KeyDifferenceKind>,
    but: KeyDifferenceKind,
    examples: usize,
    difference: &mut KeyDifferences,
) -> Result<(), Damage> {
    if sides.values().all(|side| *side == but) {
        return Ok(());
    }
    source.for_each_key(&mut |key, state| {
        if state.is_none() {
            return;
        }
        let fingerprint = hash_parts(&[key]);
        let Some(side) = sides.get(&fingerprint).copied().filter(|side| *side != but) else { return };
        sides.remove(&fingerprint);
        difference.add_key(key, side, examples);
    })
}

impl KeyDifferences {
    /// Whether both have the same keys with the same values and history.
    pub fn is_empty(&self) -> bool {
        self.only_in_a + self.only_in_b + self.changed == 0
    }

    pub fn add_key(&mut self, key: &[u8], side: KeyDifferenceKind, examples: usize) {
        let prefix = printable_key(key_prefix(key));
        let full = self.prefixes.len() >= MAX_PREFIXES && !self.prefixes.contains_key(&prefix);
        let counted = self.prefixes.entry(if full { OTHER_PREFIXES.to_owned() } else { prefix }).or_default();
        let (all, one) = match side {
            KeyDifferenceKind::OnlyInA => (&mut self.only_in_a, &mut counted.only_in_a),
            KeyDifferenceKind::OnlyInB => (&mut self.only_in_b, &mut counted.only_in_b),
            KeyDifferenceKind::Changed => (&mut self.changed, &mut counted.changed),
        };
        *all += 1;
        *one += 1;
        if self.examples.len() < examples {
            self.examples.push(DifferentKey { key: printable_key(key), side });
        }
    }
}

pub(super) fn hash_parts(parts: &[&[u8]]) -> u64 {
    let mut hasher = DefaultHasher::new();
    parts.iter().for_each(|part| hasher.write(part));
    hasher.finish()
}
