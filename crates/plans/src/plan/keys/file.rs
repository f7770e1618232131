//! The keys of a run, with the values that they get and those that they had. It has the version of its plan.

use super::KEY_FILE;
use crate::backend::key_store::{AclChange, KeyWrite};
use crate::format::keys::{KeyContent, find_parent, is_same_acl};
use crate::format::sha256::HashingWriter;
use crate::spool::{SpoolError, SpooledList};
use crate::{private, trust};
use serde::de::{Error as _, SeqAccess, Visitor};
use serde::ser::{Error as _, SerializeSeq};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::io::{self, BufReader, BufWriter, Write};
use std::path::Path;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyFile {
    /// The position of the cluster when the plan was made.
    pub position: i64,
    /// The password of the identity that a run without a login takes, to create children below a znode with a strict ACL.
    pub password: Option<String>,
    /// The keys, in the order in which they are written.
    pub keys: PlannedKeys,
    /// Znodes that have had more children than the run gives them, each with the number that its next sequential child needs.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counters: BTreeMap<String, i64>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedKey {
    #[serde(with = "crate::format::base64::as_text")]
    pub key: Vec<u8>,
    pub new: KeyContent,
    /// `None` if it is created.
    pub old: Option<ReplacedKey>,
    /// Whether its ACL gives all rights to the run until its children are written.
    pub grants_access: bool,
    /// Whether it goes into the request of the key before it, because a controller that saw only that one would make this one again.
    pub joins_previous: bool,
    /// The references to its owners, which `new` lacks, in the encoding of that object. A later step puts them back.
    #[serde(default, with = "crate::format::base64::as_text", skip_serializing_if = "Vec::is_empty")]
    pub owners: Vec<u8>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReplacedKey {
    /// The position of its last change.
    pub modified: i64,
    pub content: KeyContent,
}

/// A list that is never in memory as a whole. Its items are tuples, because a binary format cannot leave a field out.
#[derive(Debug, Default)]
pub struct PlannedKeys(SpooledList<SpooledKey>);

type SpooledKey = (Vec<u8>, KeyContent, Option<ReplacedKey>, [bool; 2], Vec<u8>);

impl PlannedKeys {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn push(&mut self, planned: PlannedKey) -> Result<(), SpoolError> {
        let PlannedKey { key, new, old, grants_access, joins_previous, owners } = planned;
        self.0.push(&(key, new, old, [grants_access, joins_previous], owners))
    }

    pub fn get(&self, at: usize) -> Result<PlannedKey, SpoolError> {
        let (key, new, old, [grants_access, joins_previous], owners) = self.0.get(at)?;
        Ok(PlannedKey { key, new, old, grants_access, joins_previous, owners })
    }

    pub fn iter(&self) -> impl Iterator<Item = Result<PlannedKey, SpoolError>> {
        (0..self.len()).map(|at| self.get(at))
    }
}

impl Serialize for PlannedKeys {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        let mut list = output.serialize_seq(Some(self.len()))?;
        self.iter().try_for_each(|key| list.serialize_element(&key.map_err(S::Error::custom)?))?;
        list.end()
    }
}

impl<'de> Deserialize<'de> for PlannedKeys {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<PlannedKeys, D::Error> {
        input.deserialize_seq(PlannedKeys::default())
    }
}

impl<'de> Visitor<'de> for PlannedKeys {
    type Value = PlannedKeys;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("a list of keys")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<PlannedKeys, A::Error> {
        while let Some(key) = list.next_element()? {
            self.push(key).map_err(A::Error::custom)?;
        }
        Ok(self)
    }
}

impl PlannedKey {
    pub(crate) fn to_write(&self) -> KeyWrite<'_> {
        let expected = self.old.as_ref().map(|old| old.modified);
        KeyWrite { key: &self.key, expected, content: Some(&self.new), grants_access: self.grants_access }
    }

    pub(super) fn to_undo(&self, written_at: i64) -> KeyWrite<'_> {
        let content = self.old.as_ref().map(|old| &old.content);
        KeyWrite { key: &self.key, expected: Some(written_at), content, grants_access: false }
    }

    /// A new ACL does not change the position of a znode. The run may not have come to its last step.
    pub(super) fn is_as_written(&self, live: &KeyContent) -> bool {
        let granted =
            live.acl.split_at_checked(self.new.acl.len()).filter(|_| self.grants_access).map(|(own, _)| own);
        let has_old_acl = self.old.as_ref().is_some_and(|old| is_same_acl(&old.content.acl, &live.acl));
        live.has_value_of(&self.new)
            && (has_old_acl || is_same_acl(granted.unwrap_or(&live.acl), &self.new.acl))
    }

    /// Whether its write leaves it with another ACL than that of the backup.
    pub fn needs_acl(&self) -> bool {
        self.grants_access
            || self.old.as_ref().is_some_and(|old| !is_same_acl(&old.content.acl, &self.new.acl))
    }

    pub(super) fn to_acl_change(&self, written_at: i64) -> Option<AclChange<'_>> {
        let from = self.old.as_ref().map(|old| &old.content.acl[..]);
        self.needs_acl().then_some(AclChange { key: &self.key, written_at, from, to: &self.new.acl })
    }
}

/// How many of these keys, from the first on, belong together and fit into one request of etcd with default settings.
pub(super) fn count_joined<'k>(keys: impl Iterator<Item = &'k PlannedKey>) -> usize {
    const MAX_KEYS: usize = 128;
    const MAX_BYTES: usize = 1400 << 10;
    let mut bytes = 0;
    let belongs = |(at, key): &(usize, &PlannedKey)| {
        bytes += key.to_write().count_bytes();
        *at == 0 || key.joins_previous && bytes <= MAX_BYTES
    };
    keys.take(MAX_KEYS).enumerate().take_while(belongs).count()
}

/// If it is new and its name ends like that of a sequential znode: its parent, and the number that the next one needs.
pub(super) fn find_counter(key: &PlannedKey) -> Option<(&[u8], i64)> {
    let digits =
        key.key.last_chunk::<10>().filter(|end| key.old.is_none() && end.iter().all(u8::is_ascii_digit))?;
    Some((
        find_parent(&key.key)?,
        1 + digits.iter().fold(0, |number, digit| number * 10 + i64::from(digit - b'0')),
    ))
}

impl KeyFile {
    fn write_to(&self, output: impl Write) -> io::Result<()> {
        let mut output = BufWriter::new(output);
        serde_json::to_writer(&mut output, self)?;
        output.flush()
    }

    pub fn compute_sha256(&self) -> io::Result<String> {
        let mut digest = HashingWriter::new(io::sink());
        self.write_to(&mut digest)?;
        Ok(digest.finish().1)
    }

    /// It is on the disk before a value is replaced.
    pub fn store(&self, run_dir: &Path) -> io::Result<()> {
        private::create_private_dir(run_dir)?;
        let file = private::open_private_log(&run_dir.join(KEY_FILE))?;
        self.write_to(&file)?;
        file.sync_all()?;
        trust::open_directory(run_dir)?.sync_all()
    }

    pub(crate) fn load(run_dir: &Path, sha256: &str) -> io::Result<KeyFile> {
        let open = || trust::open_regular(&run_dir.join(KEY_FILE));
        let mut digest = HashingWriter::new(io::sink());
        io::copy(&mut open()?, &mut digest)?;
        if digest.finish().1 != sha256 {
            return Err(io::Error::other("it has changed since the plan was made"));
        }
        Ok(serde_json::from_reader(BufReader::new(open()?))?)
    }
}
