//! The rows of a database as changes of chosen keys.

use super::{KeyValue, Revision, Row, RowChange};
use crate::format::bbolt::{Cursor, Database};
use crate::format::keys::{KeyContent, KeyState, KeyTable, Lifetime, Stamp};
use crate::format::source::{Damage, Location};

impl KeyValue<'_> {
    pub fn to_state(&self) -> KeyState {
        let lifetime = if self.lease == 0 { Lifetime::Persistent } else { Lifetime::Lease(self.lease) };
        let content = KeyContent { value: self.value.to_vec(), lifetime, ..KeyContent::default() };
        KeyState {
            version: Some(self.version),
            ..KeyState::new(content, self.create_revision, self.mod_revision)
        }
    }
}

pub fn replay_database(database: &Database<'_>, table: &mut KeyTable) -> Result<(), Damage> {
    table.begin_at(read_compaction(database)?);
    let missing = || Damage::new(Location::File, "it has no bucket of keys");
    let mut cursor = Cursor::open_bucket(database, b"key")?.ok_or_else(missing)?;
    while let Some(item) = cursor.next()? {
        let row = Row::parse(item.key, item.value)
            .map_err(|why| Damage::new(Location::File, format!("a row cannot be read: {why}")))?;
        if table.has_failed() || !table.advance(Stamp { position: row.revision.main, ..Stamp::default() }) {
            break;
        }
        match row.change {
            RowChange::Put(kv) if table.wants(kv.key) => table.put(kv.key, kv.to_state()),
            RowChange::Delete(key) => table.delete(key),
            RowChange::Put(_) | RowChange::Bump => {}
        }
    }
    Ok(())
}

/// The revision of an empty cluster, if there was no compaction.
fn read_compaction(database: &Database<'_>) -> Result<i64, Damage> {
    let mut compacted = 1;
    let Some(mut cursor) = Cursor::open_bucket(database, b"meta")? else { return Ok(compacted) };
    while let Some(item) = cursor.next()? {
        if matches!(item.key, b"scheduledCompactRev" | b"finishedCompactRev") {
            let unreadable = || Damage::new(Location::File, "its last compaction cannot be read");
            compacted = compacted.max(Revision::parse(item.value).ok_or_else(unreadable)?.main);
        }
    }
    Ok(compacted)
}
