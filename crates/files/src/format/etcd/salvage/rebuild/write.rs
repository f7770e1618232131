//! The rescued store as a new database.

use super::super::pages::BUCKETS;
use super::super::proof::{Claim, RowVisitor};
use super::keys::Change;
use super::rows::RowMerge;
use super::{Evidence, Outcome};
use crate::format::bbolt::{AppendError, Database, GrowingDatabase, TreeBuilder, build_database_file};
use crate::format::etcd::revision::{KeyValueMessage, Revision, RowChange, encode_revision};
use crate::format::source::Damage;
use prost::Message;
use std::io::Write;

const PAGE_BYTES: usize = 4096;

impl Outcome {
    pub(in super::super) fn write_database(
        &self,
        evidence: &Evidence<'_>,
        output: impl Write,
    ) -> Result<(Vec<u8>, u64), AppendError> {
        let empty = build_database_file(PAGE_BYTES, &BUCKETS.map(|name| (name.as_bytes(), &[][..])));
        let mut database = GrowingDatabase::begin_copy(&Database::open(&empty)?, output)?;
        for name in BUCKETS {
            let mut tree = TreeBuilder::default();
            if name == "key" {
                self.visit_rows(evidence, &mut |key, value| {
                    Ok::<_, AppendError>(database.add_record(&mut tree, key, value)?)
                })?;
            }
            for (key, value) in self.buckets.get(name).into_iter().flatten() {
                database.add_record(&mut tree, key, value)?;
            }
            database.set_bucket(name.as_bytes(), &tree)?;
        }
        Ok(database.commit()?)
    }

    pub(in super::super) fn to_claim<'a>(
        &'a self,
        evidence: &'a Evidence<'_>,
        visit_rows: &'a dyn Fn(&mut RowVisitor<'_>) -> Result<(), Damage>,
    ) -> Claim<'a> {
        Claim {
            revision: self.revision,
            index: self.applied,
            ties: &evidence.anchors,
            buckets: &self.buckets,
            visit_rows,
        }
    }

    /// The rows that are written.
    pub(in super::super) fn show_rows(
        &self,
        evidence: &Evidence<'_>,
        each: &mut RowVisitor<'_>,
    ) -> Result<(), Damage> {
        self.visit_rows(evidence, &mut |key, value| {
            each(key, value);
            Ok(())
        })
    }

    fn visit_rows<E: From<Damage>>(
        &self,
        evidence: &Evidence<'_>,
        each: &mut impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        let is_erased =
            |key: &[u8], revision: Revision| self.erased.get(key).is_some_and(|last| revision <= *last);
        let mut rows = RowMerge::new(&evidence.files, &self.coverage);
        let mut added = self.added.values().filter(|row| !is_erased(&row.key, row.revision)).peekable();
        loop {
            let found = rows.next_until(self.revision)?;
            let next = found.as_ref().map(|found| found.row.revision);
            while let Some(change) = added.next_if(|change| next.is_none_or(|next| change.revision <= next)) {
                let (key, value) = encode_row(change, evidence)?;
                each(&key, &value)?;
            }
            let Some(found) = found else { return Ok(()) };
            let revision = found.row.revision;
            let is_left_out = match found.row.change {
                RowChange::Put(put) => is_erased(put.key, revision),
                RowChange::Delete(key) => is_erased(key, revision),
                RowChange::Bump => false,
            };
            let is_believed = found.signs.is_in_tree || revision.main > self.floor;
            if is_believed && !is_left_out && !self.added.contains_key(&revision) {
                each(found.key, found.value)?;
            }
        }
    }
}

fn encode_row(change: &Change, evidence: &Evidence<'_>) -> Result<(Vec<u8>, Vec<u8>), Damage> {
    let Revision { main, sub } = change.revision;
    let mut row = KeyValueMessage { key: change.key.clone(), ..KeyValueMessage::default() };
    if let Some(stored) = change.stored {
        (row.create_revision, row.mod_revision, row.version) = (stored.created, main, stored.version);
        (row.value, row.lease) = (evidence.read_value(stored.value)?, stored.lease);
    }
    Ok((encode_revision(main, sub, change.stored.is_none()), row.encode_to_vec()))
}
