//! The part of `snapshot diff` that says what a cluster has deleted and changed since a backup.

use super::{DiffOptions, DiffVerdict};
use crate::failure::Failure;
use crate::format::keys::{KeyQuery, Selector};
use crate::maintain::keys::{ChangesSince, LiveCluster, compare_backup};
use crate::offline::{OriginMatch, ReadOptions, read_keys};
use crate::snapshot::{DifferentKey, OpenedBackup, PrefixDifferences};
use crate::transport::block_on;
use crate::value::format_count;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// About 100 MB.
const MAX_KEYS_AT_ONCE: u64 = 300_000;

/// What has become of the keys of the backup. New keys, and keys of leases, sessions and locks, are not counted.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct SinceReport {
    /// Keys that no longer exist.
    pub deleted: u64,
    /// Keys with another value, flags or ACL.
    pub changed: u64,
    /// Why there may be more; `null` if all keys were compared.
    pub unknown: Option<String>,
    /// By prefix. `only_in_a` are the deleted keys.
    pub prefixes: BTreeMap<String, PrefixDifferences>,
    /// Some of these keys.
    pub examples: Vec<DifferentKey>,
    /// Of the backup: its last position, and the number of its keys.
    #[serde(skip)]
    pub(super) read: (i64, u64),
}

impl SinceReport {
    /// `keys` is about how many the backup has.
    pub(super) fn compare(
        backup: &OpenedBackup,
        (keys, has_same_past): (u64, bool),
        cluster: &LiveCluster<'_>,
        options: &DiffOptions<'_>,
    ) -> Result<SinceReport, Failure> {
        let parts = keys.div_ceil(MAX_KEYS_AT_ONCE).max(1);
        let mut since = ChangesSince { has_same_past, ..ChangesSince::default() };
        let origin = if has_same_past {
            OriginMatch::Same
        } else {
            compare_backup(backup, cluster.facts, options.host_name)?
        };
        let mut read = (0, 0);
        for part in 0..parts {
            let query = KeyQuery::new(vec![Selector::Share { part, parts }]);
            let saved = read_keys(backup.path(), ReadOptions { log_dir: None, now: options.now }, &query);
            let saved = saved.map_err(|error| error.into_failure(&backup.name()))?;
            saved
                .warnings
                .iter()
                .filter(|_| part == 0)
                .for_each(|warning| (options.notify)(&format!("warning: {warning}")));
            read = (saved.table.last.position, read.1 + saved.table.keys.len() as u64);
            if !matches!(origin, OriginMatch::Different(_)) {
                block_on(since.add_table(&saved.table, cluster, options.examples))??;
            }
        }
        let ChangesSince { keys, hidden, compared, .. } = since;
        let unknown = match origin {
            OriginMatch::Different(why) => Some(format!("the backup is of another cluster: {why}")),
            _ if compared == 0 && !has_same_past => Some("the backup has no keys to compare".to_owned()),
            _ => (hidden > 0).then(|| format!("this login may not read {}", format_count(hidden, "key"))),
        };
        Ok(SinceReport {
            deleted: keys.only_in_a,
            changed: keys.changed,
            unknown,
            prefixes: keys.prefixes,
            examples: keys.examples,
            read,
        })
    }

    pub(super) fn from_failure(failure: Failure) -> SinceReport {
        SinceReport { unknown: Some(failure.message), ..SinceReport::default() }
    }

    pub(super) fn judge(&self) -> DiffVerdict {
        match (self.has_changes(), &self.unknown) {
            (true, _) => DiffVerdict::Different,
            (false, Some(_)) => DiffVerdict::Incomparable,
            (false, None) => DiffVerdict::Equal,
        }
    }

    pub fn has_changes(&self) -> bool {
        self.deleted + self.changed > 0
    }
}
