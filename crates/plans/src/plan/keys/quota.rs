//! A write beyond the quota of etcd raises the alarm NOSPACE, which stops the writes of all clients.

use crate::backend::key_store::KeyWrite;
use crate::error::{ErrorChain, bail, format_err};
use crate::facts::{Facts, Observed, Quota};
use crate::value::format_bytes;

const PAGE_BYTES: u64 = 4096;
/// The revision, the fields beside key and value, and the header of an element.
const ROW_BYTES: u64 = 64;
/// A commit copies the last leaf, which has up to four rows, before the old copy is free.
const COPIED_ROWS: u64 = 6;
/// Clients keep writing: this part of the quota stays free.
const RESERVE_DIVISOR: u64 = 20;

/// etcd fills a page to 90 %, but puts at least two rows into each.
fn estimate_growth(bytes: usize) -> u64 {
    let row = bytes as u64 + ROW_BYTES;
    match PAGE_BYTES * 9 / 10 / row {
        0 | 1 => (2 * row).next_multiple_of(PAGE_BYTES) / 2,
        rows => PAGE_BYTES.div_ceil(rows),
    }
}

/// The room that writes take.
#[derive(Default)]
pub struct QuotaNeed {
    all_rows: u64,
    largest_row: u64,
}

impl QuotaNeed {
    pub fn add(&mut self, write: KeyWrite<'_>) {
        let row = estimate_growth(write.key.len() + write.content.map_or(0, |content| content.value.len()));
        (self.all_rows, self.largest_row) = (self.all_rows + row, self.largest_row.max(row));
    }

    /// The error is a clause. Free pages do not count, because a large value may not fit into them.
    pub fn check(&self, facts: &Facts) -> Result<(), ErrorChain> {
        let growth = self.all_rows + COPIED_ROWS * self.largest_row;
        let Some(etcd) = facts.native.etcd().filter(|_| growth > 0) else { return Ok(()) };
        let mut is_known = false;
        for member in &etcd.members {
            let Some(status) = member.status.known() else { continue };
            let Observed::Known(quota) = member.quota(status) else { continue };
            is_known = true;
            if let Quota::Bytes(quota) = quota
                && status.db_size.saturating_add(growth) > quota - quota / RESERVE_DIVISOR
            {
                bail!(
                    "the keys would fill the quota: they take about {}, the database has {}, and the limit is 95% of {}",
                    format_bytes(growth),
                    format_bytes(status.db_size),
                    format_bytes(quota)
                );
            }
        }
        if is_known {
            Ok(())
        } else {
            Err(format_err!("the keys take about {}, and no member reports its quota", format_bytes(growth)))
        }
    }
}
