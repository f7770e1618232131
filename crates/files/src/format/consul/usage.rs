//! The data of a snapshot by prefix.

use crate::facts::ConsulSnapshot;
use crate::facts::activity::{KeyTotals, KeyUse};
use crate::format::prefixes::PrefixTally;

/// Records outside the key-value store are named by their kind, in parentheses.
pub fn count_by_prefix(snapshot: &ConsulSnapshot) -> KeyUse {
    let mut tally = PrefixTally::default();
    let keys = snapshot.keys.prefixes.iter().map(|(prefix, keys)| (prefix.clone(), keys.count, keys.bytes));
    let others = snapshot.records.iter().filter(|(kind, _)| !matches!(kind.as_str(), "KVS" | "Index"));
    let others =
        others.map(|(kind, records)| (format!("({})", kind.to_lowercase()), records.count, records.bytes));
    for (prefix, count, bytes) in keys.chain(others) {
        tally.add_totals(prefix.as_bytes(), KeyTotals { count, bytes, ..KeyTotals::default() });
    }
    tally.finish()
}
