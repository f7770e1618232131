//! What `prune` deletes, and the doubts that stop it.

use super::Followed;
use super::world::ModelCluster;
use crate::facts::BackendKind;
use crate::repository::clusters::select_own_clusters;
use crate::repository::coverage::Coverage;
use crate::repository::history::Window;
use crate::repository::prune::{PrunePlan, find_lost_moment};
use crate::repository::segment::name_segment;
use crate::repository::{ClusterFilter, Moment};
use crate::snapshot::{Retention, RetentionRule, SnapshotStore};
use jiff::SignedDuration;

const ONE: RetentionRule = RetentionRule { keep: Some(1), keep_days: None, periods: [0; 4] };
const HOUR: i64 = 3600;

impl Followed {
    fn plan_for(&self, filter: ClusterFilter<'_>, rule: RetentionRule) -> PrunePlan {
        self.store
            .open()
            .plan_prune(&self.cluster.read_snapshots(), filter, rule, self.cluster.now())
            .expect("proven")
    }

    fn plan(&self, rule: RetentionRule) -> PrunePlan {
        self.plan_for(ClusterFilter::Declared(&self.cluster.origin(), &[]), rule)
    }

    fn find_fate(&self, plan: &PrunePlan, file: &str) -> Option<Retention> {
        let at =
            self.cluster.read_snapshots().kept.iter().position(|kept| kept.file == file).expect("stored");
        plan.snapshots[at].clone()
    }

    /// Another history with two changes, and no snapshot yet.
    fn begin_history(&mut self) -> String {
        self.cluster.shippers.clear();
        self.cluster.start_shipper(false);
        self.write(2);
        self.history()
    }

    fn remove(&self, name: &str) {
        self.store.content().objects.remove(name).expect("stored");
    }

    fn damage_manifest(&self, file: &str) {
        self.store.content().objects.get_mut(&format!("{file}.json")).expect("stored").0 = b"{".to_vec();
    }

    fn add_staging(&self) -> ModelCluster {
        let mut staging = ModelCluster::new("staging", BackendKind::Etcd, &self.store);
        staging.write(100);
        staging.save(None);
        staging
    }
}

fn count_deleted_segments(plan: &PrunePlan, history: &str) -> usize {
    let fates = plan.changes.iter().filter(|fate| fate.name_directory().ends_with(&format!("/{history}/")));
    fates.map(|fate| fate.unused.0).sum()
}

#[test]
fn changes_without_a_snapshot_wait_a_day_for_it() {
    let mut own = Followed::start();
    let history = own.begin_history();
    own.cluster.pass(24 * HOUR - 1);
    assert_eq!(count_deleted_segments(&own.plan(ONE), &history), 0);
    own.cluster.pass(1);
    assert!(count_deleted_segments(&own.plan(ONE), &history) >= 2);
}

#[test]
fn an_unreadable_manifest_keeps_the_changes_of_its_cluster_only() {
    let mut own = Followed::start();
    let history = own.begin_history();
    let (file, without_manifest) = (own.save(), own.cluster.save(None));
    own.damage_manifest(&file);
    own.cluster.pass(25 * HOUR);
    let plan = own.plan(ONE);
    assert_eq!(count_deleted_segments(&plan, &history), 0);
    assert!(matches!(own.find_fate(&plan, &file), Some(Retention::Keep(_))));

    own.remove(&file);
    own.remove(&format!("{file}.json"));
    own.remove(&format!("{without_manifest}.json"));
    let of_staging = own.add_staging().save(None);
    own.damage_manifest(&of_staging);
    let plan = own.plan(ONE);
    assert!(count_deleted_segments(&plan, &history) >= 2);
    assert_eq!(own.find_fate(&plan, &of_staging), None);
}

#[test]
fn the_changes_of_a_lost_snapshot_stay_while_they_have_a_promised_moment() {
    let mut own = Followed::start();
    let history = own.begin_history();
    let file = own.save();
    own.write(2);
    own.remove(&file);
    own.cluster.pass(25 * HOUR);
    let plan = own.plan(ONE);
    assert_eq!((count_deleted_segments(&plan, &history), plan.orphans.len()), (0, 0));
    own.begin_history();
    own.save();
    let plan = own.plan(ONE);
    assert!(count_deleted_segments(&plan, &history) >= 4);
    assert_eq!(plan.orphans, [format!("{file}.json")]);
}

#[test]
fn only_a_prune_of_all_clusters_touches_another() {
    let own = Followed::start();
    let mut staging = own.add_staging();
    let (old, lost) = (staging.save(None), staging.save(None));
    own.remove(&lost);
    staging.pass(1);
    staging.save(None);
    staging.start_shipper(false);
    staging.write(1);
    staging.ship();
    staging.pass(25 * HOUR);
    let list_deleted = |plan: PrunePlan| {
        let is_deleted = matches!(own.find_fate(&plan, &old), Some(Retention::Delete(_)));
        (is_deleted, count_deleted_segments(&plan, &staging.shippers[0].history) > 0, plan.orphans.len())
    };
    assert_eq!(list_deleted(own.plan(ONE)), (false, false, 0));
    let all = own.plan_for(ClusterFilter::Any, ONE);
    assert_eq!(count_deleted_segments(&all, &own.history()), 0);
    assert_eq!(list_deleted(all), (true, true, 1));
}

#[test]
fn the_promise_begins_at_the_earlier_of_both_rules() {
    let mut own = Followed::start();
    own.cluster.pass(100 * HOUR);
    own.write(1);
    own.save();
    let find_age = |rule| own.cluster.now().duration_since(own.plan(rule).promises[0].1);
    assert_eq!(find_age(RetentionRule { keep_days: Some(2), ..ONE }), SignedDuration::from_hours(48));
    assert!(
        find_age(RetentionRule { keep: Some(2), keep_days: Some(2), ..ONE })
            > SignedDuration::from_hours(100)
    );
}

#[test]
fn the_snapshot_of_a_silent_shipper_stays_for_a_day() {
    let mut own = Followed::start();
    own.cluster.pass(48 * HOUR);
    own.begin_history();
    let file = own.save();
    own.cluster.pass(HOUR);
    own.cluster.write(1);
    own.cluster.save(None);
    let fate = own.find_fate(&own.plan(ONE), &file);
    assert!(matches!(&fate, Some(Retention::Keep(why)) if why.contains("snapshot follow")), "{fate:?}");
    own.cluster.pass(24 * HOUR);
    let fate = own.find_fate(&own.plan(ONE), &file);
    assert!(matches!(fate, Some(Retention::Delete(_))), "{fate:?}");
}

#[test]
fn a_snapshot_that_has_changed_replaces_no_older_one() {
    let mut own = Followed::start();
    let first = own.cluster.read_snapshots().kept.remove(0).file;
    own.write(3);
    let second = own.save();
    own.write(3);
    assert!(matches!(own.find_fate(&own.plan(ONE), &first), Some(Retention::Delete(_))));
    assert!(count_deleted_segments(&own.plan(ONE), &own.history()) > 0);
    own.store.content().objects.get_mut(&second).expect("stored").0[0] ^= 1;
    own.cluster.prune(ONE);
    own.assert_exact(Moment::Newest, 8);
}

#[test]
fn the_changes_of_a_cut_snapshot_stay_until_another_covers_the_promise() {
    let mut own = Followed::start();
    let first = own.cluster.read_snapshots().kept.remove(0).file;
    own.write(5);
    own.save();
    own.store.content().objects.get_mut(&first).expect("stored").0.pop();
    let count = |rule| count_deleted_segments(&own.plan(rule), &own.history());
    assert_eq!(count(RetentionRule { keep_days: Some(2), ..ONE }), 0);
    assert!(count(ONE) > 0);
}

/// The plans above never fail this proof, so it gets repositories that have lost something.
#[test]
fn the_proof_finds_a_promised_moment_that_is_lost() {
    fn cover<'s>(own: &Followed, store: &'s SnapshotStore) -> Coverage<'s> {
        let repository = own.store.open();
        let histories = repository.open_histories(&[(own.history(), Window::Whole)].into()).expect("read");
        let backups = select_own_clusters(store, ClusterFilter::Any).remove(0);
        Coverage::new(backups, histories.iter().map(|history| history.index.clone()).collect())
    }
    let find_lost = |remove: fn(&Followed), promised_s: i64| {
        let mut own = Followed::start();
        own.write(5);
        own.save();
        own.write(5);
        let since = own.cluster.now() - SignedDuration::from_secs(promised_s);
        let whole = own.cluster.read_snapshots();
        let before = cover(&own, &whole);
        remove(&own);
        let lost = find_lost_moment(&before, &cover(&own, &own.cluster.read_snapshots()), since);
        lost.map(|point| own.cluster.now().duration_since(point.time).as_secs())
    };
    let first_snapshot = |own: &Followed| own.remove(&own.cluster.read_snapshots().kept[1].file);
    assert_eq!((find_lost(first_snapshot, 15), find_lost(first_snapshot, 5)), (Some(15), None));
    let early_segment = |own: &Followed| own.remove(&name_segment(&own.history(), 4));
    assert_eq!((find_lost(early_segment, 15), find_lost(early_segment, 5)), (Some(15), None));
    assert!(find_lost(|own| own.remove(&name_segment(&own.history(), 8)), 5).is_some());
}
