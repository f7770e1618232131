//! Reads as much of the histories of a cluster as a question needs, and makes its [`Coverage`].

use super::Repository;
use super::clusters::{ClusterFilter, parse_time_in_name, select_clusters};
use super::coverage::{Base, ClusterBackups, Coverage, CoveredSpan, Fall, Moment, Span};
use super::history::{History, Window};
use crate::failure::Failure;
use crate::snapshot::SnapshotStore;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Two shippers may have written side by side, and the history before a wipe shows how far the cluster had got.
const HISTORIES_FOR_A_MOMENT: usize = 3;

/// Each takes a listing, and a shipper that cannot save a snapshot leaves one at each start.
const HISTORIES_WITHOUT_BASE: usize = 10;

/// What `snapshot list` shows of all clusters that were asked for.
#[derive(Debug, Default)]
pub struct CoverageReport {
    /// The snapshots of those clusters.
    pub files: BTreeSet<String>,
    /// Each list has the oldest first.
    pub exact: Vec<Span>,
    pub spans: Vec<CoveredSpan>,
    pub falls: Vec<Fall>,
    /// The holes, and the snapshots that are missing or damaged, each as a clause.
    pub defects: Vec<String>,
}

/// The window of each history, by the name of the history.
pub(super) type Windows = BTreeMap<String, Window>;

/// From the last usable snapshot before the moment, in each of the histories that may have the moment.
pub(super) fn choose_windows(backups: &ClusterBackups<'_>, moment: Moment) -> Windows {
    let without_changes = Coverage::new(backups.clone(), Vec::new());
    let timelines = match moment {
        Moment::Position(..) => without_changes.number_timelines(),
        Moment::Newest | Moment::Time(_) => vec![0; backups.bases.len()],
    };
    let mut windows = Windows::new();
    let mut counts: BTreeMap<usize, usize> = BTreeMap::new();
    let mut has_usable = BTreeSet::new();
    for (base, timeline) in
        backups.bases.iter().zip(timelines).rev().filter(|(base, _)| base.is_before(moment))
    {
        let Some(name) = base.history().filter(|name| !has_usable.contains(name)) else { continue };
        let count = counts.entry(timeline).or_default();
        *count += usize::from(!windows.contains_key(name));
        if *count <= HISTORIES_FOR_A_MOMENT {
            windows.insert(name.to_owned(), Window::Between(base.position(), moment));
            has_usable.extend(base.is_usable().then_some(name));
        }
    }
    windows
}

/// The histories of this cluster that no snapshot names, the oldest first.
pub(super) fn list_unnamed_histories<'h>(
    store: &SnapshotStore,
    backups: &ClusterBackups<'_>,
    histories: &'h [String],
) -> Vec<(Timestamp, &'h str)> {
    let manifests = store.kept.iter().filter_map(|kept| kept.manifest.as_ref());
    let named: BTreeSet<&str> = manifests.filter_map(|manifest| manifest.history.as_deref()).collect();
    let unnamed = histories.iter().filter(|name| !named.contains(name.as_str()));
    let mut own: Vec<_> =
        unnamed.filter_map(|name| Some((parse_time_in_name(name, backups.name)?, name.as_str()))).collect();
    own.sort_unstable();
    own
}

impl Repository {
    pub(super) fn open_histories(&self, windows: &Windows) -> Result<Vec<History<'_>>, Failure> {
        windows.iter().map(|(name, window)| self.open_history(name, *window)).collect()
    }

    /// The histories whose snapshot is not saved yet, or is gone. The one that began last need not be the one that goes furthest.
    pub(super) fn list_histories_without_base(
        &self,
        store: &SnapshotStore,
        backups: &ClusterBackups<'_>,
    ) -> Result<Vec<String>, Failure> {
        let histories = self.list_histories()?;
        let newest = list_unnamed_histories(store, backups, &histories).into_iter().rev();
        Ok(newest.take(HISTORIES_WITHOUT_BASE).map(|(_, name)| name.to_owned()).collect())
    }

    /// For a `store` that may have only the recent manifests: the snapshot of an older history may be among the others.
    pub(super) fn list_new_histories_without_base(
        &self,
        store: &SnapshotStore,
        backups: &ClusterBackups<'_>,
    ) -> Result<Vec<String>, Failure> {
        let named = backups.bases.iter().filter_map(Base::history);
        let newest = named.filter_map(|name| parse_time_in_name(name, backups.name)).max();
        let mut histories = self.list_histories_without_base(store, backups)?;
        histories.retain(|name| parse_time_in_name(name, backups.name) >= newest);
        Ok(histories)
    }

    /// Reading the coverage lists every segment.
    pub fn read_coverage(
        &self,
        store: &SnapshotStore,
        filter: ClusterFilter<'_>,
    ) -> Result<CoverageReport, Failure> {
        let mut report = CoverageReport::default();
        for backups in select_clusters(store, filter) {
            let named = backups.bases.iter().filter_map(Base::history).map(str::to_owned);
            let names = named.chain(self.list_histories_without_base(store, &backups)?);
            let histories = self.open_histories(&names.map(|name| (name, Window::Whole)).collect())?;
            report.files.extend(backups.bases.iter().map(|base| base.file.to_owned()));
            let coverage =
                Coverage::new(backups, histories.into_iter().map(|history| history.index).collect());
            let spans = coverage.list_spans();
            report.exact.extend(coverage.list_exact_spans(&spans));
            report.spans.extend(spans);
            report.defects.extend(coverage.list_defects().iter().map(CoveredSpan::describe_hole));
            report.falls.extend(coverage.list_falls());
        }
        report.exact.sort_by_key(|span| span.from.time);
        report.spans.sort_by_key(|span| span.from.time);
        report.falls.sort_by_key(|fall| fall.after.time);
        Ok(report)
    }
}
