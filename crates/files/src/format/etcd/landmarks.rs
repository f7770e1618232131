//! Landmarks and old revisions among the rows of a database.

use super::revision::{KeyValue, Row, RowChange};
use crate::facts::{KeyWrites, Landmarks};
use crate::format::applications::{ValueShape, note_key};
use crate::format::bbolt::{Cursor, Database};
use crate::format::landmarks::{KeyHash, LandmarkSampler};
use crate::format::source::{Damage, Source};
use std::collections::BTreeSet;

/// Rows come in the order of their revisions.
pub fn sample_row(sampler: &mut LandmarkSampler, row: &Row<'_>) {
    match row.change {
        RowChange::Put(kv) => {
            note_key(&mut sampler.applications, kv.key, Some(ValueShape::classify(kv.value)));
            let Some(key) = KeyHash::new(kv.key) else { return };
            let mut mark =
                key.to_landmark(kv.create_revision.cast_unsigned(), kv.mod_revision.cast_unsigned());
            sampler.note_write(mark.modified);
            mark.is_leased = kv.lease != 0;
            sampler.note_newest(key, kv.key, mark);
            if sampler.covers(&mark) {
                mark.value = checksum_row(&kv);
                sampler.put_named(key, kv.key, mark);
            }
        }
        RowChange::Delete(key) => {
            note_key(&mut sampler.applications, key, None);
            if let Some(key) = KeyHash::new(key) {
                sampler.delete(key);
            }
        }
        RowChange::Bump => {}
    }
}

fn checksum_row(kv: &KeyValue<'_>) -> Option<u32> {
    Some(crc32c::crc32c(kv.value))
}

/// What a database has at the revisions that wrote the `wanted` landmarks. It has every revision after `compacted`.
pub fn read_old_revisions(
    source: &dyn Source,
    compacted: u64,
    wanted: &[&Landmarks],
) -> Result<KeyWrites, Damage> {
    let positions = wanted.iter().flat_map(|sample| &sample.marks).map(|mark| mark.modified);
    let positions: BTreeSet<u64> = positions.filter(|position| *position > compacted).collect();
    let Some(&until) = positions.last() else { return Ok(KeyWrites::default()) };
    let database = Database::open(source)?;
    let Some(mut cursor) = Cursor::open_bucket(&database, b"key")? else { return Ok(KeyWrites::default()) };
    let mut found = KeyWrites { after: compacted, until, ..KeyWrites::default() };
    while let Some(item) = cursor.next()? {
        let Ok(Row { revision, change: RowChange::Put(kv) }) = Row::parse(item.key, item.value) else {
            continue;
        };
        let position = revision.main.cast_unsigned();
        if position > until {
            break;
        }
        if positions.contains(&position) {
            found.writes.extend(KeyHash::new(kv.key).map(|key| (position, key.to_tag(), checksum_row(&kv))));
        }
    }
    Ok(found)
}
