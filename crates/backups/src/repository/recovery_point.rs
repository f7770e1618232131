//! How far the backups of a cluster go, and what is wrong with the recent ones: the facts of the check `recovery-point`.

use super::Repository;
use super::clusters::find_own_backups;
use super::coverage::{Coverage, DataState, Moment, count_positions};
use super::history::Window;
use super::survey::choose_windows;
use crate::facts::RecoveryPoint;
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::snapshot::SnapshotStore;
use jiff::{SignedDuration, Timestamp};

/// At least so far back, a check looks for holes. An hour of a busy cluster takes two listings.
const LOOK_BACK: SignedDuration = SignedDuration::from_hours(1);

/// A shipper may need so long for its first snapshot of a database of some gigabytes.
const FIRST_SNAPSHOT_TIME: SignedDuration = SignedDuration::from_mins(5);

const MOST_HOLES: usize = 3;

impl Repository {
    /// `None` without a snapshot of the cluster. `position` is that of the cluster, from before the repository was read.
    pub(super) fn read_recovery_point(
        &self,
        store: &SnapshotStore,
        cluster: &ClusterOrigin,
        position: Option<i64>,
        now: Timestamp,
    ) -> Result<Option<RecoveryPoint>, Failure> {
        let Some(backups) = find_own_backups(store, cluster) else { return Ok(None) };
        let mut windows = choose_windows(&backups, Moment::Newest);
        let mut searched_from = now;
        for base in backups.bases.iter().rev().filter(|base| base.is_usable()) {
            let Some(name) = base.history() else { continue };
            windows.insert(name.to_owned(), Window::Between(base.position(), Moment::Newest));
            searched_from = base.complete_at;
            if now.duration_since(base.complete_at) >= LOOK_BACK {
                break;
            }
        }
        let without_base = self.list_new_histories_without_base(store, &backups)?;
        windows.extend(without_base.into_iter().map(|name| (name, Window::END)));
        let histories = self.open_histories(&windows)?;
        let coverage = Coverage::new(backups, histories.into_iter().map(|history| history.index).collect());
        let way = coverage
            .choose_way(Moment::Newest)
            .ok_or_else(|| self.explain_no_way(&coverage, Moment::Newest))?;
        let base = &coverage.bases()[way.base];
        let mut holes = coverage.list_holes();
        holes.retain(|hole| now.duration_since(hole.from.time) > FIRST_SNAPSHOT_TIME || !hole.lacks_base);
        let unusable =
            coverage.find_shortfall(&way, Moment::Newest).filter(|_| coverage.list_holes().is_empty());
        let mut holes: Vec<String> = holes.iter().rev().map(|hole| hole.describe_hole()).collect();
        holes.extend(unusable.map(|shortfall| shortfall.why));
        // An earlier snapshot and more changes stand in for such a one, until they are pruned.
        for defect in coverage.list_unusable_snapshots().filter(|span| span.to.time >= searched_from) {
            let what = defect.describe_objects();
            if !holes.iter().any(|hole| hole.contains(&what)) {
                holes.push(what);
            }
        }
        let is_same_cluster = cluster.id.as_ref().is_none_or(|id| *id == base.manifest.cluster_id);
        let chains = coverage.histories.iter().flat_map(|(_, chains)| chains);
        let counted = coverage.find_chain(base).and_then(|(_, chain)| Some(chain.fall.clone()?.0));
        let state = DataState { point: way.reach, ..coverage.describe_base(way.base) };
        Ok(Some(RecoveryPoint {
            observed_at: now,
            time: way.earliest,
            position: way.reach.position,
            changes_behind: position
                .filter(|_| is_same_cluster)
                .and_then(|position| count_positions(cluster.backend, way.reach.position, position)),
            shipped_until: chains
                .map(|chain| chain.end.time)
                .max()
                .or(base.history().map(|_| base.complete_at)),
            holes: holes.into_iter().take(MOST_HOLES).collect(),
            searched_from: searched_from.min(way.earliest),
            fall: counted.or_else(|| coverage.find_fall(way.base, &state).map(|fall| fall.what)),
            recipients: base.manifest.stored.iter().flat_map(|stored| stored.recipients.clone()).collect(),
        }))
    }
}
