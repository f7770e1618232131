//! What `etcdutl snapshot restore --bump-revision --mark-compacted` does, for versions whose tool cannot.

use super::Revision;
use crate::format::bbolt::{Cursor, Database, EditedDatabase};
use crate::format::source::Damage;

/// Adds an empty row, `bump` revisions after the last one. Older revisions count as compacted. Their rows stay until the next
/// compaction: the old tool would begin a scheduled one, and its result could not be compared with the snapshot.
pub fn raise_revision<'s>(database: &Database<'s>, bump: u64) -> Result<EditedDatabase<'s>, Damage> {
    let last = match Cursor::open_bucket(database, b"key")? {
        Some(mut rows) => rows.seek_last()?.and_then(|row| Revision::parse(row.key.get(..17)?)),
        None => None,
    };
    let revision = last.unwrap_or_default().main.saturating_add_unsigned(bump);
    let mut edited = EditedDatabase::new(database);
    edited.put_record(b"key", &encode_main_revision(revision), b"")?;
    for name in ["scheduledCompactRev", "finishedCompactRev"] {
        edited.put_record(b"meta", name.as_bytes(), &encode_main_revision(revision - 1))?;
    }
    Ok(edited)
}

pub(super) fn encode_main_revision(main: i64) -> Vec<u8> {
    [&main.to_be_bytes()[..], b"_", &[0; 8]].concat()
}
