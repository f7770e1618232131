//! The part of `snapshot diff` that says what a cluster has deleted and changed since a backup.

use crate::cli::{Context, block_on};
use crate::failure::Failure;
use crate::format::keys::{KeyQuery, Selector};
use crate::maintain::keys::{ChangesSince, LiveCluster, compare_backup};
use crate::offline::{OriginMatch, ReadOptions, read_keys};
use crate::render::{Page, escape};
use crate::snapshot::{DifferentKey, KeyDifferenceKind, OpenedBackup, PrefixDifferences};
use crate::value::format_count;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// About 100 MB.
const MAX_KEYS_AT_ONCE: u64 = 300_000;

/// What has become of the keys of the backup. New keys, and keys of leases, sessions and locks, are not counted.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct SinceReport {
    /// Keys that no longer exist.
    deleted: u64,
    /// Keys with another value, flags or ACL.
    changed: u64,
    /// Why there may be more; `null` if all keys were compared.
    pub(super) unknown: Option<String>,
    /// By prefix. `only_in_a` are the deleted keys.
    prefixes: BTreeMap<String, PrefixDifferences>,
    /// Some of these keys.
    examples: Vec<DifferentKey>,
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
        examples: usize,
        context: &Context,
    ) -> Result<SinceReport, Failure> {
        let parts = keys.div_ceil(MAX_KEYS_AT_ONCE).max(1);
        let mut since = ChangesSince { has_same_past, ..ChangesSince::default() };
        let origin = if has_same_past {
            OriginMatch::Same
        } else {
            compare_backup(backup, cluster.facts, &context.host_name())?
        };
        let mut read = (0, 0);
        for part in 0..parts {
            let query = KeyQuery::new(vec![Selector::Share { part, parts }]);
            let saved = read_keys(backup.path(), ReadOptions { log_dir: None, now: context.now() }, &query);
            let saved = saved.map_err(|error| error.into_failure(&backup.name()))?;
            saved
                .warnings
                .iter()
                .filter(|_| part == 0)
                .for_each(|warning| context.notify(&format!("warning: {warning}")));
            read = (saved.table.last.position, read.1 + saved.table.keys.len() as u64);
            if !matches!(origin, OriginMatch::Different(_)) {
                block_on(since.add_table(&saved.table, cluster, examples))??;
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

    pub(super) fn has_changes(&self) -> bool {
        self.deleted + self.changed > 0
    }

    /// A clause; `None` if all keys are known to be as they were.
    pub(super) fn summarize(&self) -> Option<String> {
        match self.has_changes() {
            true => Some(format!(
                "since then {} deleted, {} changed",
                format_count(self.deleted, "key"),
                self.changed
            )),
            false => self.unknown.as_ref().map(|_| "later changes are unknown".to_owned()),
        }
    }

    pub(super) fn write_details(&self, page: &mut Page) {
        self.unknown.iter().for_each(|why| page.field("unknown", why));
        if !self.has_changes() {
            return;
        }
        let rows = self.prefixes.iter().map(|(name, counts)| {
            let name = if name.is_empty() { "(no prefix)".to_owned() } else { escape(name) };
            vec![name, counts.only_in_a.to_string(), counts.changed.to_string()]
        });
        page.table(&["PREFIX", "DELETED", "CHANGED"], &rows.collect::<Vec<_>>(), &["PREFIX"]);
        writeln!(page);
        for DifferentKey { key, side } in &self.examples {
            page.field(if *side == KeyDifferenceKind::Changed { "changed" } else { "deleted" }, key);
        }
        page.paragraph("`snapshot get` shows the old values, and `snapshot restore` writes them back.");
    }
}
