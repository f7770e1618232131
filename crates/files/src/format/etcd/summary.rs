//! A whole etcd database in one pass: structure proven, every record decoded, keys counted, the status hash computed.

use super::buckets::SystemRecords;
use super::newest_rows::{Insertion, NewestRows};
use super::revision::{KeyValue, Revision, Row, RowChange};
use crate::format::bbolt::{BucketVisitor, Cursor, Database, TreeItem, WalkReport};
use crate::format::source::{Damage, Damages, Location, printable_key};
use serde::Serialize;
use std::collections::{BTreeMap, HashMap, HashSet};

/// Prefixes counted by name; keys of further ones are counted together under [`OTHER`].
const MAX_PREFIXES: usize = 4096;
/// The name under which they are.
pub const OTHER_PREFIX: &str = "(other)";
/// Leases looked at when keys are compared with them: 8 bytes each.
const MAX_LEASES: usize = 500_000;

/// What a database holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct DatabaseSummary {
    /// The structure and its damage.
    pub structure: WalkReport,
    /// What `etcdutl snapshot status` calls hash: CRC-32C over every bucket's name and records.
    pub status_hash: u32,
    /// Records and bytes (keys and values) of each bucket.
    pub buckets: BTreeMap<String, BucketSize>,
    /// The `key` bucket.
    pub keys: KeySpace,
    pub records: SystemRecords,
    /// Records that do not decode or contradict themselves or each other.
    pub damages: Damages,
    /// The last revision whose row has a page of zeros.
    #[serde(skip)]
    pub zeroed: Option<i64>,
}

/// Records and their bytes, keys and values together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct BucketSize {
    pub records: u64,
    pub bytes: u64,
}

/// The key space over all revisions that are still there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct KeySpace {
    pub live: u64,
    /// Rows, deletions included: a row for each change that compaction left.
    pub revisions: u64,
    pub deletions: u64,
    /// Rows that only raise the revision.
    pub bumps: u64,
    /// CRC-32C over all rows up to the last one that does more than raise the revision. A restored database has the hash
    /// of its snapshot: the tool that restores only adds to the end.
    pub hash: u32,
    pub first: Option<Revision>,
    /// The last row. `snapshot status` prints its main part as the revision.
    pub last: Option<Revision>,
    /// By prefix: what stands up to the second `/` behind a leading one (`/registry/pods/`).
    pub prefixes: BTreeMap<String, PrefixSize>,
    /// Live keys attached to a lease that does not exist.
    pub without_lease: u64,
    /// The first and the last revision of the latest run without a row.
    pub last_gap: Option<(i64, i64)>,
}

/// Keys under a prefix. Bytes are of keys and values, without what etcd and bbolt add.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct PrefixSize {
    pub live: u64,
    /// The size of the live keys.
    pub live_bytes: u64,
    pub revisions: u64,
    /// The size of all revisions.
    pub bytes: u64,
}

impl DatabaseSummary {
    /// The store's current revision as a server computes it at start; 1 for a store that was never written to.
    pub fn current_revision(&self) -> i64 {
        let meta = &self.records.meta;
        let last = self.keys.last.map_or(1, |last| last.main);
        last.max(meta.scheduled_compaction.unwrap_or(0)).max(meta.finished_compaction.unwrap_or(0))
    }

    /// The compaction that was asked for last, as a server says it in HashKV; -1 when there was none.
    pub fn compact_revision(&self) -> i64 {
        let meta = &self.records.meta;
        meta.scheduled_compaction.max(meta.finished_compaction).unwrap_or(-1)
    }

    /// The latest run of revisions above the compaction that has no rows.
    pub fn find_missing_revisions(&self) -> Option<(i64, i64)> {
        let compacted = self.compact_revision();
        self.keys
            .last_gap
            .filter(|(_, last)| *last > compacted)
            .map(|(first, last)| (first.max(compacted + 1), last))
    }

    /// Whether nothing is wrong with the structure or any record.
    pub fn is_sound(&self) -> bool {
        self.structure.damages.is_empty() && self.damages.is_empty()
    }
}

/// Reads the whole database once (and the `key` bucket again for every further part of very many keys), and shows every
/// row of the `key` bucket to `row` in the order of revisions.
pub fn summarize_database(database: &Database<'_>, row: &mut dyn FnMut(&Row<'_>)) -> DatabaseSummary {
    let mut surveyor = Summarizer::new(database, row);
    surveyor.read_leases(database);
    let structure = database.walk_buckets(&mut surveyor);
    surveyor.into_summary(database, structure)
}

/// What is remembered of the newest row of a key.
#[derive(Debug, Clone, Copy, Default)]
struct KeyState {
    bytes: u32,
    prefix: u16,
    live: bool,
    without_lease: bool,
}

struct Summarizer<'r> {
    survey: DatabaseSummary,
    bucket: BucketSize,
    bucket_name: String,
    /// CRC-32C over the bucket's records so far.
    bucket_hash: u32,
    newest: NewestRows<KeyState>,
    prefixes: PrefixTable,
    leases: Option<HashSet<i64>>,
    row: &'r mut dyn FnMut(&Row<'_>),
}

impl<'r> Summarizer<'r> {
    fn new(database: &Database<'_>, row: &'r mut dyn FnMut(&Row<'_>)) -> Summarizer<'r> {
        Summarizer {
            survey: DatabaseSummary::default(),
            bucket: BucketSize::default(),
            bucket_name: String::new(),
            bucket_hash: 0,
            newest: NewestRows::for_file(database.used_bytes()),
            prefixes: PrefixTable::default(),
            leases: None,
            row,
        }
    }

    /// `lease` comes after `key`: its ids are read before the walk.
    fn read_leases(&mut self, database: &Database<'_>) {
        let Ok(Some(mut cursor)) = Cursor::open_bucket(database, b"lease") else { return };
        let mut ids = HashSet::new();
        while let Ok(Some(item)) = cursor.next() {
            if let Ok(id) = item.key.try_into() {
                ids.insert(i64::from_be_bytes(id));
            }
            if ids.len() > MAX_LEASES {
                return;
            }
        }
        self.leases = Some(ids);
    }

    fn close_bucket(&mut self) {
        let name = std::mem::take(&mut self.bucket_name);
        let amount = std::mem::take(&mut self.bucket);
        let before = self.survey.status_hash;
        let hash = std::mem::take(&mut self.bucket_hash);
        // the hash of all is put together from those of the buckets: each byte is hashed once
        let bytes = usize::try_from(amount.bytes).unwrap_or(usize::MAX);
        self.survey.status_hash = crc32c::crc32c_combine(before, hash, bytes);
        if !name.is_empty() {
            self.survey.buckets.insert(name, amount);
        }
    }

    fn add_row(&mut self, item: &TreeItem<'_>) {
        let row = match Row::parse(item.key, item.value) {
            Ok(row) => row,
            Err(what) => return self.report_damage("key", &format_revision(item.key), what),
        };
        // Half a page, because the row begins anywhere on its own.
        if item.value.as_chunks::<2048>().0.contains(&[0; 2048]) {
            self.survey.zeroed = Some(row.revision.main);
        }
        let keys = &mut self.survey.keys;
        keys.revisions += 1;
        // The first write has revision 2, and a restore that raises the revisions leaves a gap before its row.
        let expected = keys.last.map_or(2, |last| last.main.saturating_add(1));
        if row.revision.main > expected && !matches!(row.change, RowChange::Bump) {
            keys.last_gap = Some((expected, row.revision.main - 1));
        }
        keys.first.get_or_insert(row.revision);
        keys.last = Some(row.revision);
        if !matches!(row.change, RowChange::Bump) {
            keys.hash = self.bucket_hash;
        }
        match row.change {
            RowChange::Put(kv) => {
                let prefix = self.prefixes.prefix_number(kv.key);
                let amount = self.prefixes.size_mut(prefix);
                amount.revisions += 1;
                amount.bytes += (kv.key.len() + kv.value.len()) as u64;
                self.track_put(&kv, prefix);
            }
            RowChange::Delete(key) => {
                keys.deletions += 1;
                let prefix = self.prefixes.prefix_number(key);
                let amount = self.prefixes.size_mut(prefix);
                amount.revisions += 1;
                amount.bytes += key.len() as u64;
                self.track_key(key, KeyState { prefix, ..KeyState::default() });
            }
            RowChange::Bump => keys.bumps += 1,
        }
        (self.row)(&row);
    }

    /// Counts a row of a later pass: only what the first pass could not hold.
    fn recount_row(&mut self, row: &Row<'_>) {
        match row.change {
            RowChange::Put(kv) => {
                let prefix = self.prefixes.prefix_number(kv.key);
                self.track_put(&kv, prefix);
            }
            RowChange::Delete(key) => {
                let prefix = self.prefixes.prefix_number(key);
                self.track_key(key, KeyState { prefix, ..KeyState::default() });
            }
            RowChange::Bump => {}
        }
    }

    fn track_put(&mut self, kv: &KeyValue<'_>, prefix: u16) {
        let without_lease =
            kv.lease != 0 && self.leases.as_ref().is_some_and(|leases| !leases.contains(&kv.lease));
        let bytes = u32::try_from(kv.key.len() + kv.value.len()).unwrap_or(u32::MAX);
        self.track_key(kv.key, KeyState { bytes, prefix, live: true, without_lease });
    }

    fn track_key(&mut self, key: &[u8], held: KeyState) {
        let prefixes = &mut self.prefixes;
        let without_lease = &mut self.survey.keys.without_lease;
        let put = self.newest.insert(key, held, &mut |old| prefixes.count_key(old, false, without_lease));
        if let Insertion::Replaced(old) = put {
            prefixes.count_key(old, false, without_lease);
        }
        if !matches!(put, Insertion::Elsewhere) {
            prefixes.count_key(held, true, without_lease);
        }
    }

    fn report_damage(&mut self, bucket: &str, key: &str, what: impl Into<String>) {
        let place = Location::Record { bucket: bucket.to_owned(), key: key.to_owned() };
        self.survey.damages.push(Damage::new(place, what));
    }

    fn into_summary(mut self, database: &Database<'_>, structure: WalkReport) -> DatabaseSummary {
        self.close_bucket();
        self.survey.structure = structure;
        while self.newest.next_pass() {
            let Ok(Some(mut cursor)) = Cursor::open_bucket(database, b"key") else { break };
            loop {
                match cursor.next() {
                    Ok(Some(item)) => {
                        if let Ok(row) = Row::parse(item.key, item.value) {
                            self.recount_row(&row);
                        }
                    }
                    Ok(None) => break,
                    // told by the walk already; the cursor goes on behind it
                    Err(_) => {}
                }
            }
        }
        let keys = &mut self.survey.keys;
        keys.live = self.prefixes.amounts.iter().map(|amount| amount.live).sum();
        keys.prefixes = self.prefixes.sizes_by_name();
        let meta = &self.survey.records.meta;
        if meta.finished_compaction > meta.scheduled_compaction {
            self.report_damage(
                "meta",
                "finishedCompactRev",
                "a compaction finished that was never scheduled",
            );
        }
        // Other damage explains it.
        if let Some((first, last)) = self.survey.find_missing_revisions().filter(|_| self.survey.is_sound())
            && !self.survey.structure.has_surgery
        {
            let what = "no compaction has removed these revisions, and they have no rows: a lost write has left an older page";
            self.report_damage("key", &format!("{first} to {last}"), what);
        }
        self.survey
    }
}

impl BucketVisitor for Summarizer<'_> {
    fn visit_bucket(&mut self, path: &[Vec<u8>]) {
        self.close_bucket();
        let name = path.last().map(Vec::as_slice).unwrap_or_default();
        self.survey.status_hash = crc32c::crc32c_append(self.survey.status_hash, name);
        self.bucket_name = path.iter().map(|part| printable_key(part)).collect::<Vec<_>>().join("/");
        if let [outer, inner] = path {
            let what = "it is a bucket, and etcd nests none: a lost write has left an older list of buckets";
            self.report_damage(&printable_key(outer), &printable_key(inner), what);
        }
    }

    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        let hash = crc32c::crc32c_append(self.bucket_hash, item.key);
        self.bucket_hash = crc32c::crc32c_append(hash, item.value);
        self.bucket.records += 1;
        self.bucket.bytes += (item.key.len() + item.value.len()) as u64;
        let [bucket] = path else { return };
        if bucket == b"key" {
            return self.add_row(item);
        }
        if let Err(what) = self.survey.records.add_record(bucket, item.key, item.value) {
            self.report_damage(&printable_key(bucket), &printable_key(item.key), what.to_string());
        }
    }
}

/// Amounts by prefix, each with a small number.
struct PrefixTable {
    numbers: HashMap<Vec<u8>, u16>,
    amounts: Vec<PrefixSize>,
    /// Rows of one prefix often follow one another.
    latest: (Vec<u8>, u16),
}

impl Default for PrefixTable {
    fn default() -> PrefixTable {
        PrefixTable { numbers: HashMap::new(), amounts: vec![PrefixSize::default()], latest: (Vec::new(), 0) }
    }
}

impl PrefixTable {
    fn prefix_number(&mut self, key: &[u8]) -> u16 {
        let prefix = key_prefix(key);
        if self.latest.1 != 0 && self.latest.0 == prefix {
            return self.latest.1;
        }
        let number = match self.numbers.get(prefix) {
            Some(number) => *number,
            None if self.amounts.len() > MAX_PREFIXES => return 0,
            None => {
                let number = self.amounts.len() as u16;
                self.amounts.push(PrefixSize::default());
                self.numbers.insert(prefix.to_vec(), number);
                number
            }
        };
        self.latest = (prefix.to_vec(), number);
        number
    }

    fn size_mut(&mut self, number: u16) -> &mut PrefixSize {
        let at = usize::from(number).min(self.amounts.len() - 1);
        &mut self.amounts[at]
    }

    /// Adds or takes away a live key.
    fn count_key(&mut self, held: KeyState, add: bool, without_lease: &mut u64) {
        if !held.live {
            return;
        }
        let amount = self.size_mut(held.prefix);
        let live = amount.live;
        let bytes = u64::from(held.bytes);
        if add {
            amount.live = live + 1;
            amount.live_bytes += bytes;
            *without_lease += u64::from(held.without_lease);
        } else {
            amount.live = live.saturating_sub(1);
            amount.live_bytes = amount.live_bytes.saturating_sub(bytes);
            *without_lease = without_lease.saturating_sub(u64::from(held.without_lease));
        }
    }

    fn sizes_by_name(&self) -> BTreeMap<String, PrefixSize> {
        let mut named: BTreeMap<String, PrefixSize> = BTreeMap::new();
        for (name, number) in &self.numbers {
            let amount = self.amounts.get(usize::from(*number)).copied().unwrap_or_default();
            add_size(named.entry(printable_key(name)).or_default(), amount);
        }
        if self.amounts[0] != PrefixSize::default() {
            add_size(named.entry(OTHER_PREFIX.to_owned()).or_default(), self.amounts[0]);
        }
        named
    }
}

fn add_size(into: &mut PrefixSize, amount: PrefixSize) {
    into.live += amount.live;
    into.live_bytes += amount.live_bytes;
    into.revisions += amount.revisions;
    into.bytes += amount.bytes;
}

/// What stands up to the second `/` behind a leading one; up to the first when there is no second; nothing without any.
pub fn key_prefix(key: &[u8]) -> &[u8] {
    let slashes =
        key.iter().take(256).enumerate().skip(1).filter(|(_, byte)| **byte == b'/').map(|(at, _)| at);
    let end = slashes.take(2).last().map_or(usize::from(key.first() == Some(&b'/')), |at| at + 1);
    &key[..end]
}

/// A row's key as `main/sub` or as hex when it is none.
fn format_revision(key: &[u8]) -> String {
    match key.get(..17).and_then(Revision::parse) {
        Some(revision) => format!("{}/{}", revision.main, revision.sub),
        None => printable_key(key),
    }
}

#[cfg(test)]
mod tests {
    use super::super::revision::{KeyValueMessage, encode_revision};
    use super::*;
    use crate::format::bbolt::fixtures;
    use prost::Message;

    fn put_row(key: &str, create: i64, main: i64, version: i64, lease: i64) -> (Vec<u8>, Vec<u8>) {
        let (key, value) = (key.as_bytes().to_vec(), b"value".to_vec());
        let kv = KeyValueMessage { key, create_revision: create, mod_revision: main, version, value, lease };
        (encode_revision(main, 0, false), kv.encode_to_vec())
    }

    fn delete_row(key: &str, main: i64) -> (Vec<u8>, Vec<u8>) {
        let kv = KeyValueMessage { key: key.as_bytes().to_vec(), ..KeyValueMessage::default() };
        (encode_revision(main, 0, true), kv.encode_to_vec())
    }

    fn summarize_rows(rows: &[(Vec<u8>, Vec<u8>)]) -> DatabaseSummary {
        let rows: Vec<fixtures::Pair<'_>> = rows.iter().map(|(k, v)| (k.as_slice(), v.as_slice())).collect();
        let file = fixtures::build_inline_file(&[(b"key", &rows), (b"lease", &[])]);
        summarize_database(&Database::open(&file).expect("valid"), &mut |_| {})
    }

    #[test]
    fn counts_keys_rows_and_prefixes() {
        let rows = [
            put_row("/a/b/c", 2, 2, 1, 0),
            put_row("/a/b/d", 3, 3, 1, 0),
            put_row("/a/b/c", 2, 4, 2, 0),
            delete_row("/a/b/d", 5),
        ];
        let survey = summarize_rows(&rows);
        assert!(survey.is_sound(), "{survey:?}");
        assert_eq!((survey.keys.live, survey.keys.revisions, survey.keys.deletions), (1, 4, 1));
        assert_eq!(survey.current_revision(), 5);
        let amount = survey.keys.prefixes["/a/b/"];
        assert_eq!((amount.live, amount.live_bytes, amount.revisions, amount.bytes), (1, 11, 4, 39));
    }

    #[test]
    fn more_keys_than_fit_in_the_table_are_counted_in_more_passes() {
        let key = |n: i64| format!("/many/{}/{n}", n % 3);
        let puts = (0..3000).map(|n| put_row(&key(n), n + 2, n + 2, 1, 0));
        let deletions = (0..1000).map(|n| delete_row(&key(n), 3002 + n));
        let again = (1000..1500).map(|n| put_row(&key(n), n + 2, 3002 + n, 2, 0));
        let rows: Vec<_> = puts.chain(deletions).chain(again).collect();
        let survey = summarize_rows(&rows);
        assert!(survey.is_sound(), "{:?}", survey.damages);
        assert_eq!((survey.keys.live, survey.keys.revisions), (2000, 4500));
        assert_eq!(survey.keys.prefixes["/many/1/"].live, (1000..3000).filter(|n| n % 3 == 1).count() as u64);
        let bytes: usize = (1000..3000).map(|n| key(n).len() + 5).sum();
        assert_eq!(survey.keys.prefixes.values().map(|prefix| prefix.live_bytes).sum::<u64>(), bytes as u64);
    }

    #[test]
    fn a_key_of_a_missing_lease_is_counted_while_it_exists() {
        assert_eq!(summarize_rows(&[put_row("k", 2, 2, 1, 77)]).keys.without_lease, 1);
        assert_eq!(summarize_rows(&[put_row("k", 2, 2, 1, 77), delete_row("k", 3)]).keys.without_lease, 0);
    }

    #[test]
    fn a_row_that_does_not_decode_is_reported_with_its_revision() {
        let mut broken = put_row("k", 2, 3, 2, 0);
        broken.1[1] = 200;
        let survey = summarize_rows(&[broken]);
        let place = Location::Record { bucket: "key".to_owned(), key: "3/0".to_owned() };
        assert_eq!(survey.damages.first[0].at, place);
    }

    #[test]
    fn prefixes_end_at_the_second_slash() {
        let cases =
            [("/registry/pods/ns/p", "/registry/pods/"), ("/registry/health", "/registry/"), ("a/b", "a/")];
        let rest = [("plain", ""), ("/x", "/"), ("", ""), ("a/b/c", "a/b/")];
        for (key, prefix) in cases.into_iter().chain(rest) {
            assert_eq!(key_prefix(key.as_bytes()), prefix.as_bytes(), "{key}");
        }
    }
}
