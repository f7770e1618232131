//! A copy of a database as `etcdctl compact --physical` and `etcdctl defrag` leave it. etcd: `mvcc/key_index.go`, `doCompact`.

use super::hash_kv::KeptRows;
use super::raised_revision::encode_main_revision;
use super::revision::{Row, RowChange};
use crate::format::bbolt::{AppendError, Cursor, Database, GrowingDatabase, TreeBuilder, TreeItem};
use crate::format::source::{Damage, Location};
use std::io::Write;

/// The names are in the order of the bucket `meta`.
const COMPACTION_RECORDS: [&[u8]; 2] = [b"finishedCompactRev", b"scheduledCompactRev"];

/// Writes the copy to `output` from its first byte. Returns the meta pages, which belong at its beginning, and its length.
///
/// `revision` must not be above that of the database, or below its last compaction.
pub fn write_compacted_database(
    database: &Database<'_>,
    revision: i64,
    output: impl Write,
) -> Result<(Vec<u8>, u64), AppendError> {
    let kept = KeptRows::find_kept_rows(database, revision, revision)?;
    let mut copy = GrowingDatabase::begin_copy(database, output)?;
    let names = copy.list_buckets();
    if !names.iter().any(|name| name == b"meta") {
        return Err(Damage::new(Location::File, "it has no bucket `meta`").into());
    }
    for name in names {
        let records = Cursor::open_bucket(database, &name)?;
        let records =
            records.ok_or_else(|| Damage::new(Location::File, "a record outside of every bucket"))?;
        let mut bucket = BucketCopy { records, copy: &mut copy, tree: TreeBuilder::default() };
        match name.as_slice() {
            b"key" => bucket.copy_kept_rows(&kept, revision)?,
            b"meta" => bucket.copy_with(&COMPACTION_RECORDS, &encode_main_revision(revision))?,
            _ => bucket.copy_with(&[], &[])?,
        }
        let tree = bucket.tree;
        copy.set_bucket(&name, &tree)?;
    }
    Ok(copy.commit()?)
}

struct BucketCopy<'a, 'd, 's, W> {
    records: Cursor<'d, 's>,
    copy: &'a mut GrowingDatabase<W>,
    tree: TreeBuilder,
}

impl<W: Write> BucketCopy<'_, '_, '_, W> {
    fn copy_kept_rows(&mut self, kept: &KeptRows, revision: i64) -> Result<(), AppendError> {
        let mut ordinal = 0;
        while let Some(item) = self.records.next()? {
            let row = Row::parse(item.key, item.value).map_err(|what| describe_damage(&item, what))?;
            // As since 3.4.34 and 3.5.16: a watch from the revision of the compaction sees its deletions.
            let is_last_deletion =
                row.revision.main == revision && matches!(row.change, RowChange::Delete(_));
            if row.revision.main > revision || is_last_deletion || kept.is_kept(ordinal) {
                self.copy.add_record(&mut self.tree, item.key, item.value)?;
            }
            ordinal += 1;
        }
        Ok(())
    }

    /// Each of `keys`, which ascend, gets `value`.
    fn copy_with(&mut self, keys: &[&[u8]], value: &[u8]) -> Result<(), AppendError> {
        let mut missing = keys.iter().peekable();
        while let Some(item) = self.records.next()? {
            if item.is_bucket {
                return Err(describe_damage(&item, "etcd has no bucket inside another").into());
            }
            while let Some(key) = missing.next_if(|key| **key <= item.key) {
                self.copy.add_record(&mut self.tree, key, value)?;
            }
            if !keys.contains(&item.key) {
                self.copy.add_record(&mut self.tree, item.key, item.value)?;
            }
        }
        Ok(missing.try_for_each(|key| self.copy.add_record(&mut self.tree, key, value))?)
    }
}

fn describe_damage(item: &TreeItem<'_>, what: &str) -> Damage {
    Damage::new(Location::Element { page: item.page, element: item.element }, what)
}

#[cfg(test)]
mod tests {
    use super::super::revision::{KeyValueMessage, encode_revision};
    use super::super::{DatabaseSummary, compute_hash_kv, summarize_database};
    use super::*;
    use crate::format::bbolt::build_database_file;
    use crate::format::source::Source;
    use proptest::prelude::*;
    use prost::Message;

    /// One revision for each step, from 2 on: a key, and the length of its value or `None` for a deletion.
    fn build_file(steps: &[(u8, Option<usize>)]) -> Vec<u8> {
        let encode = |(main, (key, length)): (i64, &(u8, Option<usize>))| {
            let mut row = KeyValueMessage { key: vec![b'k', *key], ..KeyValueMessage::default() };
            if let Some(length) = length {
                (row.create_revision, row.mod_revision, row.version) = (main, main, 1);
                row.value = vec![7; *length];
            }
            (encode_revision(main, 0, length.is_none()), row.encode_to_vec())
        };
        let rows: Vec<_> = (2..).zip(steps).map(encode).collect();
        let rows: Vec<_> = rows.iter().map(|(key, value)| (&key[..], &value[..])).collect();
        let first = encode_main_revision(1);
        let meta: [(&[u8], &[u8]); 3] =
            [(b"consistent_index", &[1; 8]), (b"scheduledCompactRev", &first), (b"term", &[2; 8])];
        let auth: [(&[u8], &[u8]); 1] = [(b"authEnabled", &[1])];
        build_database_file(4096, &[(b"alarm", &[]), (b"auth", &auth), (b"key", &rows), (b"meta", &meta)])
    }

    fn compact(file: &dyn Source, revision: i64) -> Vec<u8> {
        let mut copy = Vec::new();
        let database = Database::open(file).expect("a database");
        let (metas, length) = write_compacted_database(&database, revision, &mut copy).expect("compacted");
        copy[..metas.len()].copy_from_slice(&metas);
        assert_eq!(copy.len() as u64, length);
        copy
    }

    fn read_rows(file: &dyn Source) -> (Vec<i64>, DatabaseSummary) {
        let mut revisions = Vec::new();
        let database = Database::open(file).expect("a database");
        let summary = summarize_database(&database, &mut |row| revisions.push(row.revision.main));
        assert!(summary.is_sound(), "{summary:?}");
        (revisions, summary)
    }

    #[test]
    fn only_a_deletion_at_the_revision_of_the_compaction_stays() {
        let file = build_file(&[(1, Some(1)), (2, Some(1)), (1, None), (2, Some(1)), (2, None)]);
        let rows = |revision| read_rows(&compact(&file, revision)).0;
        assert_eq!(
            [rows(3), rows(4), rows(5), rows(6)],
            [&[2, 3, 4, 5, 6][..], &[3, 4, 5, 6], &[5, 6], &[6]]
        );
    }

    #[test]
    fn records_larger_than_a_page_fill_their_pages() {
        let steps: Vec<_> = (0..200).map(|key| (key, Some(4200))).collect();
        assert!(compact(&build_file(&steps), 2).len() < 200 * 4200 * 7 / 5);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn keys_and_other_records_stay(
            steps in proptest::collection::vec((0u8..8, proptest::option::weighted(0.8, 0usize..6000)), 1..80),
            share in 0.0..=1.0f64,
        ) {
            let revision = 2 + ((steps.len() - 1) as f64 * share) as i64;
            let file = build_file(&steps);
            let copy = compact(&file, revision);
            let ((_, mut before), (rows, after)) = (read_rows(&file), read_rows(&copy));
            let stays = |(main, (key, length)): &(i64, &(u8, Option<usize>))| {
                let is_replaced = (2..=revision).zip(&steps).any(|(later, step)| later > *main && step.0 == *key);
                *main >= revision || length.is_some() && !is_replaced
            };
            prop_assert_eq!(rows, (2..).zip(&steps).filter(stays).map(|(main, _)| main).collect::<Vec<_>>());
            before.records.meta.scheduled_compaction = Some(revision);
            before.records.meta.finished_compaction = Some(revision);
            prop_assert_eq!((&after.records, after.keys.live), (&before.records, before.keys.live));
            prop_assert!(after.buckets.keys().eq(before.buckets.keys()));
            let hash = |file: &dyn Source| compute_hash_kv(&Database::open(file).expect("a database"), 0, revision);
            // Without a live key, a server hashes whatever rows it has.
            if before.keys.live > 0 {
                prop_assert_eq!(hash(&copy), hash(&file));
            }
        }
    }
}
