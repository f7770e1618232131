//! Which snapshot, and which changes after it, come closest to a moment. They never go beyond it.

use super::Repository;
use super::history::{History, SpanEnd, find_complete_time};
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::quote::command_line;
use crate::snapshot::{SnapshotStore, StoredSnapshot};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::btree_map::{BTreeMap, Entry};
use std::ops::RangeInclusive;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Moment {
    #[default]
    Newest,
    Time(Timestamp),
    /// Revision, raft index or zxid.
    Position(i64),
}

/// Whose snapshots count, where several clusters share a repository.
#[derive(Debug, Clone, Copy, Default)]
pub enum ClusterFilter<'a> {
    /// There must be only one.
    #[default]
    Any,
    /// Name or id in the manifests.
    Named(&'a str),
    /// If none is known to be of it, the same as [`ClusterFilter::Any`] among those of its system.
    Of(&'a ClusterOrigin),
}

/// What a rebuild has made.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RebuiltMoment {
    /// The full snapshot from which it began.
    pub base: String,
    /// Number of changes that were added to it.
    pub changes: u64,
    /// Its position, and the time of its last change or of the full snapshot.
    pub moment: SpanEnd,
    /// Revision at which it has the hash that the cluster reported; `null` if there was none to compare with.
    pub hash_revision: Option<i64>,
    /// Why it is earlier than the moment that was asked for; `null` if it is that moment.
    pub earlier_because: Option<String>,
}

pub(super) struct Way<'s> {
    pub(super) file: &'s str,
    pub(super) base: &'s SnapshotManifest,
    pub(super) complete_at: Timestamp,
    /// Numbers of the segments in the history of the base.
    pub(super) run: Option<RangeInclusive<u64>>,
    /// How far it goes.
    pub(super) end: (Timestamp, i64),
}

impl Way<'_> {
    /// Larger is closer to the moment.
    pub(super) fn measure_reach(&self, moment: Moment) -> i128 {
        match moment {
            Moment::Newest => self.end.0.as_nanosecond(),
            Moment::Time(time) => self.end.0.min(time).as_nanosecond(),
            Moment::Position(position) => self.end.1.min(position).into(),
        }
    }
}

fn is_one_cluster(one: &ClusterOrigin, other: &ClusterOrigin) -> bool {
    // A recovery gives etcd another id.
    one.backend == other.backend && (one.compare(other) == OriginMatch::Same || one.shares_endpoint(other))
}

impl Repository {
    fn choose_snapshots<'s>(
        &self,
        store: &'s SnapshotStore,
        filter: ClusterFilter<'_>,
    ) -> Result<Vec<(&'s str, &'s SnapshotManifest)>, Failure> {
        let usable = |kept: &'s StoredSnapshot| {
            Some((kept.file.as_str(), kept.manifest.as_ref().filter(|_| kept.trouble.is_none())?))
        };
        let mut all: Vec<_> = store.kept.iter().filter_map(usable).collect();
        let is_of = |cluster: &ClusterOrigin, manifest| {
            is_one_cluster(&ClusterOrigin::from_manifest(manifest), cluster)
        };
        match filter {
            ClusterFilter::Named(name) => {
                all.retain(|(_, manifest)| manifest.cluster == name || manifest.cluster_id == name)
            }
            ClusterFilter::Of(cluster) if all.iter().any(|(_, manifest)| is_of(cluster, manifest)) => {
                all.retain(|(_, manifest)| is_of(cluster, manifest))
            }
            ClusterFilter::Of(cluster) => {
                all.retain(|(_, manifest)| manifest.content.backend == cluster.backend)
            }
            ClusterFilter::Any => {}
        }
        let list = format!("`{}` shows what it has", command_line("quorate snapshot list", &[&self.place]));
        let Some(newest) = all.first().map(|(_, manifest)| ClusterOrigin::from_manifest(manifest)) else {
            let whose = if matches!(filter, ClusterFilter::Any) { "" } else { " of that cluster" };
            return Err(Failure::failed(format!(
                "{} has no snapshot{whose} that quorate has saved",
                self.place
            ))
            .hint(list));
        };
        let mut known = vec![newest];
        for (_, manifest) in all.iter().filter(|_| !matches!(filter, ClusterFilter::Named(_))) {
            let origin = ClusterOrigin::from_manifest(manifest);
            if !known.iter().any(|one| is_one_cluster(one, &origin)) {
                let message = format!(
                    "{} has snapshots of several clusters: {}, and {}",
                    self.place,
                    known[0].describe(),
                    origin.describe()
                );
                return Err(Failure::usage(message)
                    .hint("choose one: `quorate snapshot rebuild --cluster NAME`")
                    .hint(list));
            }
            known.extend((!known.contains(&origin)).then_some(origin));
        }
        Ok(all)
    }

    /// The newest moment of a cluster, from what is not encrypted. `None` if there is no snapshot of it.
    pub fn find_newest_moment(
        &self,
        cluster: &ClusterOrigin,
        now: Timestamp,
    ) -> Result<Option<SpanEnd>, Failure> {
        let store = self.read_snapshots(now)?;
        let mut usable =
            store.kept.iter().filter(|kept| kept.trouble.is_none()).filter_map(|kept| kept.manifest.as_ref());
        if !usable.any(|manifest| is_one_cluster(&ClusterOrigin::from_manifest(manifest), cluster)) {
            return Ok(None);
        }
        let ways = self.find_ways(&store, ClusterFilter::Of(cluster), Moment::Newest)?;
        Ok(ways.first().map(|way| SpanEnd::new(cluster.backend, way.end.0, way.end.1)))
    }

    /// Those that come closest, the one with the newest snapshot first: another one helps if that is damaged.
    pub(super) fn find_ways<'s>(
        &self,
        store: &'s SnapshotStore,
        filter: ClusterFilter<'_>,
        moment: Moment,
    ) -> Result<Vec<Way<'s>>, Failure> {
        /// Of one history. An older snapshot never reaches further than a newer one.
        const MOST_BASES: usize = 3;
        let all = self.choose_snapshots(store, filter)?;
        let mut histories: BTreeMap<&str, (History<'_>, usize)> = BTreeMap::new();
        let mut ways = Vec::new();
        for &(file, base) in &all {
            let Some(complete_at) = find_complete_time(base) else { continue };
            let is_before = match moment {
                Moment::Newest => true,
                Moment::Time(time) => complete_at <= time,
                Moment::Position(position) => base.content.revision <= position,
            };
            let mut way =
                Way { file, base, complete_at, run: None, end: (complete_at, base.content.revision) };
            if let Some(name) = base.history.as_deref().filter(|_| is_before) {
                let (history, count) = match histories.entry(name) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => new.insert((self.open_history(name)?, 0)),
                };
                *count += 1;
                if *count > MOST_BASES {
                    continue;
                }
                way.run = history.find_run(base.content.revision)?;
                if let Some(end) = way.run.as_ref().map(|run| history.read_header(*run.end())).transpose()? {
                    way.end = (end.until.max(complete_at), end.last);
                }
            }
            ways.extend(is_before.then_some(way));
        }
        ways.sort_by_key(|way| Reverse(way.measure_reach(moment)));
        let Some(best) = ways.first().map(|way| (way.measure_reach(moment), way.base.history.clone())) else {
            let first = all
                .last()
                .map(|(_, base)| format!("{}, at {}", base.taken_at, base.content.position()))
                .unwrap_or_default();
            return Err(Failure::failed(format!(
                "that moment is before the oldest snapshot in {}, which is of {first}",
                self.place
            )));
        };
        // A cluster that went back has had the same revision twice.
        ways.retain(|way| way.measure_reach(moment) == best.0 && way.base.history == best.1);
        Ok(ways)
    }
}
