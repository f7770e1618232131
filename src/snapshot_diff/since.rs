//! The part of `snapshot diff` that says what a cluster has deleted and changed since a backup.

use super::{DiffOptions, DiffVerdict};
use crate::failure::Failure;
use crate::format::keys::KeyQuery;
use crate::maintain::keys::{ChangesSince, LiveCluster, compare_backup};
use crate::offline::{OriginMatch, ReadOptions, read_keys};
use crate::snapshot::{DifferentKey, OpenedBackup, PrefixDifferences};
use crate::transport::block_on;
use crate::value::format_count;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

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
    pub(super) fn compare(
        backup: &OpenedBackup,
        has_same_past: bool,
        cluster: &LiveCluster<'_>,
        options: &DiffOptions<'_>,
    ) -> Result<SinceReport, Failure> {
        let mut since = ChangesSince { has_same_past, ..ChangesSince::default() };
        let origin = if has_same_past {
            OriginMatch::Same
        } else {
            compare_backup(backup, cluster.facts, options.host_name)?
        };
        let saved =
            read_keys(backup.path(), ReadOptions { log_dir: None, now: options.now }, &KeyQuery::all());
        let saved = saved.map_err(|error| error.into_failure(&backup.name()))?;
        saved.warnings.iter().for_each(|warning| (options.notify)(&format!("warning: {warning}")));
        let read = (saved.table.last.position, saved.table.keys.len() as u64);
        if !matches!(origin, OriginMatch::Different(_)) {
            block_on(since.add_table(&saved.table, cluster, options.examples))??;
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
        SinceReport { unknown: Some(failure.to_string()), ..SinceReport::default() }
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
