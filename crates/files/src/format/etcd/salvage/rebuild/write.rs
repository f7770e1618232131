//! The rescued store as a new database.

use super::super::pages::BUCKETS;
use super::keys::Change;
use super::rows::RowMerge;
use super::{EtcdSalvage, Evidence};
use crate::format::bbolt::{AppendError, Database, GrowingDatabase, TreeBuilder, build_database_file};
use crate::format::etcd::revision::{KeyValueMessage, Revision, RowChange, encode_revision};
use crate::format::source::Damage;
use prost::Message;
use std::io::Write;

const PAGE_BYTES: usize = 4096;

impl EtcdSalvage<'_> {
    /// Writes to `output` from its first byte. Returns the meta pages, which belong at its beginning, and its length.
    pub fn write_database(&self, output: impl Write) -> Result<(Vec<u8>, u64), AppendError> {
        let empty = build_database_file(PAGE_BYTES, &BUCKETS.map(|name| (name.as_bytes(), &[][..])));
        let mut database = GrowingDatabase::begin_copy(&Database::open(&empty)?, output)?;
        for name in BUCKETS {
            let mut tree = TreeBuilder::default();
            if name == "key" {
                self.list_rows(&mut |key, value| Ok(database.add_record(&mut tree, key, value)?))?;
            }
            for (key, value) in self.outcome.buckets.get(name).into_iter().flatten() {
                database.add_record(&mut tree, key, value)?;
            }
            database.set_bucket(name.as_bytes(), &tree)?;
        }
        Ok(database.commit()?)
    }

    fn list_rows(
        &self,
        each: &mut impl FnMut(&[u8], &[u8]) -> Result<(), AppendError>,
    ) -> Result<(), AppendError> {
        let outcome = &self.outcome;
        let is_erased =
            |key: &[u8], revision: Revision| outcome.erased.get(key).is_some_and(|last| revision <= *last);
        let mut rows = RowMerge::new(&self.evidence.files, &outcome.coverage);
        let mut added = outcome.added.values().filter(|row| !is_erased(&row.key, row.revision)).peekable();
        loop {
            let found = rows.next_until(outcome.revision)?;
            let next = found.as_ref().map(|found| found.row.revision);
            while let Some(change) = added.next_if(|change| next.is_none_or(|next| change.revision <= next)) {
                let (key, value) = encode_row(change, &self.evidence)?;
                each(&key, &value)?;
            }
            let Some(found) = found else { return Ok(()) };
            let revision = found.row.revision;
            let is_left_out = match found.row.change {
                RowChange::Put(put) => is_erased(put.key, revision),
                RowChange::Delete(key) => is_erased(key, revision),
                RowChange::Bump => false,
            };
            let is_believed = found.signs.is_in_tree || revision.main > outcome.floor;
            if is_believed && !is_left_out && !outcome.added.contains_key(&revision) {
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
