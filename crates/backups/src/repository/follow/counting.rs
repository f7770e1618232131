//! Keeps the number of keys and the last write of a client in the headers of a history. The number is known from the first full
//! snapshot on.

use super::collect::Batch;
use crate::format::changes::{ChangeKind, ChangeReader};
use crate::offline::SnapshotManifest;
use crate::repository::coverage::{Point, count_keys};
use crate::repository::key_count::KeyCount;
use jiff::Timestamp;

/// Without a snapshot for so many positions, counting waits for a later one.
const MOST_WAITING: usize = 1 << 20;

pub(super) struct KeyCounter {
    /// `waiting` has every position after this one.
    after: i64,
    /// Each position, with the number of keys that it adds.
    waiting: Vec<(Point, i64)>,
}

impl KeyCounter {
    pub(super) fn new(after: i64) -> KeyCounter {
        KeyCounter { after, waiting: Vec::new() }
    }

    /// `base` is the last snapshot of this history.
    pub(super) fn count(&mut self, batch: &mut Batch, base: Option<&SnapshotManifest>) {
        let mut changes = ChangeReader::new(&batch.records[..]);
        while let Ok(Some(change)) = changes.next_change() {
            if batch.header.last_write != Some(change.position) && change.may_write_key() {
                batch.header.last_write = Some(change.position);
            }
            match self.waiting.last_mut() {
                _ if change.kind == ChangeKind::Lease => {}
                Some((point, keys)) if point.position == change.position => *keys += change.count_new_keys(),
                _ => {
                    let time = Timestamp::from_millisecond(change.time_ms).unwrap_or(batch.header.until);
                    self.waiting.push((Point { time, position: change.position }, change.count_new_keys()));
                }
            }
        }
        let header = &mut batch.header;
        let base = base.filter(|base| (self.after..=header.last).contains(&base.content.revision));
        if let (None, Some(base)) = (header.keys, base) {
            let position = base.content.revision;
            header.keys =
                count_keys(base).map(|keys| KeyCount::new(keys, Point { time: header.until, position }));
            self.waiting.retain(|(point, _)| point.position > position);
        }
        if let Some(keys) = &mut header.keys {
            for (point, added) in self.waiting.drain(..) {
                keys.add(added);
                keys.note_moment(point);
            }
            keys.note_moment(Point { time: header.until, position: header.last });
        } else if self.waiting.len() > MOST_WAITING {
            *self = KeyCounter::new(header.last);
        }
    }
}
