//! The readers and `prune` on a store in memory.

mod lives;
mod prune;
mod store;
mod world;

use super::segment::{SegmentHeader, build_segment, name_segment, parse_segment};
use super::{ClusterFilter, Moment, RebuiltMoment, ShortfallKind, SpanKind, Tolerance};
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::snapshot::RetentionRule;
use jiff::{SignedDuration, Timestamp};
use store::MemoryStore;
use world::ModelCluster;

/// A cluster with 100 keys, whose shipper has saved its first snapshot.
struct Followed {
    store: MemoryStore,
    cluster: ModelCluster,
}

impl Followed {
    fn start() -> Followed {
        let store = MemoryStore::default();
        store.content().now = "2026-03-01T00:00:00Z".parse().expect("a time");
        let mut own = Followed { cluster: ModelCluster::new("prod", BackendKind::Etcd, &store), store };
        own.cluster.write(100);
        own.cluster.start_shipper(true);
        own.save();
        own
    }

    fn history(&self) -> String {
        self.cluster.shippers[0].history.clone()
    }

    fn save(&mut self) -> String {
        self.cluster.save(Some(self.history()))
    }

    /// One revision in each segment. Returns a time between the last two.
    fn write(&mut self, segments: usize) -> Timestamp {
        for _ in 0..segments {
            self.cluster.pass(2);
            self.cluster.write(1);
            self.cluster.ship();
        }
        self.cluster.now() - SignedDuration::from_millis(500)
    }

    fn rebuild(&self, moment: Moment, tolerance: Tolerance) -> Result<RebuiltMoment, Failure> {
        self.cluster.rebuild(&self.cluster.read_snapshots(), moment, tolerance).map(|(_, rebuilt)| rebuilt)
    }

    #[track_caller]
    fn assert_exact(&self, moment: Moment, revision: i64) {
        let rebuilt = self.rebuild(moment, Tolerance::Exact).expect("rebuilt");
        assert_eq!((rebuilt.exact, rebuilt.moment.revision), (true, revision));
    }

    #[track_caller]
    fn assert_refused(&self, moment: Moment, words: &[&str]) {
        let failure = self.rebuild(moment, Tolerance::Exact).expect_err("refused");
        let text = format!(
            "{} {}",
            failure,
            failure.hints.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        );
        assert!(
            failure.kind == FailureKind::Refused && words.iter().all(|word| text.contains(word)),
            "{text}"
        );
    }

    fn list_kinds(&self) -> Vec<SpanKind> {
        let coverage = self.store.open().read_coverage(&self.cluster.read_snapshots(), ClusterFilter::Any);
        coverage.expect("read").spans.iter().map(|span| span.kind).collect()
    }
}

#[test]
fn a_time_is_exact_to_the_millisecond() {
    let mut own = Followed::start();
    own.cluster.pass(2);
    let second = own.cluster.now();
    let at = |millis| second + SignedDuration::from_millis(millis);
    let first = own.cluster.state().position + 1;
    for millis in [100, 600] {
        own.store.content().now = at(millis);
        own.cluster.write(1);
    }
    own.write(2);
    for (millis, revision) in [(99, first - 1), (100, first), (599, first), (600, first + 1)] {
        own.assert_exact(Moment::Time(at(millis)), revision);
    }
}

#[test]
fn a_missing_segment_costs_the_moments_up_to_the_next_snapshot() {
    let mut own = Followed::start();
    let (before, inside) = (own.write(2), own.write(3));
    let lost = name_segment(&own.history(), 3);
    own.store.content().objects.remove(&lost);
    assert_eq!(own.list_kinds(), [SpanKind::Exact, SpanKind::Missing]);
    own.assert_refused(Moment::Newest, &[&lost, "3 changes", "--to-revision 4 ", "--allow-inexact"]);
    assert_eq!(
        own.rebuild(Moment::Newest, Tolerance::Undamaged).expect_err("damaged").kind,
        FailureKind::Failed
    );
    let closest = own.rebuild(Moment::Newest, Tolerance::Readable).expect("rebuilt");
    assert_eq!(
        (closest.shortfall, closest.gap_ms, closest.gap_positions),
        (Some(ShortfallKind::Missing), Some(6000), Some(3))
    );

    own.write(1);
    own.save();
    own.write(2);
    assert_eq!(own.list_kinds(), [SpanKind::Exact, SpanKind::Missing, SpanKind::Exact]);
    own.assert_exact(Moment::Newest, 10);
    own.assert_exact(Moment::Time(before), 3);
    own.assert_refused(
        Moment::Time(inside),
        &["--to-revision 4 ", "the first moment after it: --to-revision 8 "],
    );
}

#[test]
fn a_lost_segment_without_changes_costs_nothing() {
    let mut own = Followed::start();
    own.write(1);
    own.cluster.pass(60);
    own.cluster.ship();
    own.write(1);
    own.store.content().objects.remove(&name_segment(&own.history(), 2));
    assert_eq!(own.list_kinds(), [SpanKind::Exact]);
    own.assert_exact(Moment::Newest, 4);
}

#[test]
fn a_damaged_snapshot_is_replaced_by_the_one_before_and_its_changes() {
    let mut own = Followed::start();
    own.write(2);
    let file = own.save();
    own.write(2);
    own.store.content().archived.insert(file);
    own.assert_exact(Moment::Newest, 6);
    own.cluster.prune(RetentionRule { keep: Some(1), ..RetentionRule::default() });
    own.assert_exact(Moment::Newest, 6);
}

#[test]
fn changes_that_were_caught_up_have_a_revision_and_no_time() {
    let mut own = Followed::start();
    own.write(2);
    own.cluster.shippers.clear();
    let early = own.write(2);
    own.cluster.save(None);
    let late = own.write(2);
    own.cluster.start_shipper(true);
    let after = own.write(2);
    assert_eq!(own.list_kinds(), [SpanKind::Exact, SpanKind::CaughtUp, SpanKind::Exact]);
    own.assert_refused(Moment::Time(early), &["shipped late", "from 4 to 8"]);
    let closest = own.rebuild(Moment::Time(late), Tolerance::Any).expect("rebuilt");
    assert_eq!((closest.exact, closest.moment.revision), (false, 6), "the plain snapshot is closer");
    own.assert_exact(Moment::Position(5, None), 5);
    own.assert_exact(Moment::Time(after), 9);
}

#[test]
fn a_long_pause_in_format_1_counts_as_caught_up() {
    let mut own = Followed::start();
    own.write(2);
    own.cluster.shippers.clear();
    let inside = own.write(50);
    own.cluster.start_shipper(true);
    own.write(1);
    for (_, (bytes, _)) in own.store.content().objects.iter_mut().filter(|(name, _)| name.contains('/')) {
        let (header, packed) = parse_segment(bytes).expect("a segment");
        *bytes = build_segment(&SegmentHeader { cluster_id: "a".into(), stretch: None, ..header }, packed)
            .expect("built");
    }
    assert_eq!(own.list_kinds(), [SpanKind::Exact, SpanKind::CaughtUp, SpanKind::Exact]);
    own.assert_refused(Moment::Time(inside), &["shipped late"]);
}

#[test]
fn a_moment_after_a_wipe_is_refused_and_a_revision_of_both_lives_needs_a_time() {
    let mut own = Followed::start();
    let before = own.write(5);
    own.cluster.pass(10);
    own.cluster.wipe();
    own.cluster.ship();
    own.cluster.start_shipper(true);
    own.save();
    own.write(4);
    own.assert_refused(Moment::Newest, &["was wiped", "from 100 to 0", "--to-revision 7 --to-time"]);
    own.assert_refused(Moment::Position(4, None), &["twice"]);
    own.assert_exact(Moment::Position(4, Some(before)), 4);
    own.assert_exact(Moment::Position(7, None), 7);
    own.cluster.pass(4 * 86_400);
    own.write(1);
    own.assert_exact(Moment::Newest, 6);
}

#[test]
fn a_revision_that_a_recovery_has_skipped_was_not_had_twice() {
    let mut own = Followed::start();
    own.write(2);
    let go_on = |own: &mut Followed| {
        own.cluster.ship();
        own.cluster.start_shipper(true);
        own.save();
        own.write(20);
    };
    own.cluster.recover(3);
    go_on(&mut own);
    own.cluster.wipe();
    go_on(&mut own);
    let shortfall =
        |revision| own.rebuild(Moment::Position(revision, None), Tolerance::Any).expect("rebuilt").shortfall;
    assert_eq!([3, 15].map(shortfall), [Some(ShortfallKind::Ambiguous), None]);
}

#[test]
fn a_wipe_is_a_loss_however_far_the_new_cluster_is_until_the_data_is_restored() {
    let mut own = Followed::start();
    own.write(2);
    own.cluster.wipe();
    own.cluster.ship();
    own.write(5);
    own.cluster.write(300);
    own.cluster.start_shipper(true);
    own.save();
    own.write(1);
    own.assert_refused(Moment::Newest, &["was wiped", "--to-revision 4 --to-time"]);
    own.cluster.recover(3);
    own.write(1);
    own.cluster.write(300);
    own.cluster.start_shipper(true);
    own.save();
    own.write(1);
    own.assert_exact(Moment::Newest, 1011);
}

#[test]
fn a_rollback_is_no_loss_but_a_return_after_a_write_is() {
    for writes in [0, 1] {
        let mut own = Followed::start();
        let begin_history = |own: &mut Followed| {
            own.cluster.ship();
            own.cluster.pass(10);
            own.cluster.start_shipper(true);
            own.save();
        };
        own.write(5);
        own.cluster.recover(2);
        begin_history(&mut own);
        own.write(writes);
        own.cluster.roll_back(6);
        begin_history(&mut own);
        own.write(2);
        match writes {
            0 => {
                own.assert_exact(Moment::Newest, 10);
                own.assert_exact(Moment::Position(9, None), 9);
            }
            _ => own.assert_refused(Moment::Newest, &["went back", "--to-revision 1008 "]),
        }
    }
}

#[test]
fn a_deletion_of_most_keys_is_found_in_the_changes() {
    let mut own = Followed::start();
    own.write(3);
    own.cluster.write(-90);
    own.write(2);
    own.assert_refused(Moment::Newest, &["fell from 103 to 15", "--to-revision 5 "]);
    own.assert_exact(Moment::Position(5, None), 5);
}

#[test]
fn prune_keeps_the_snapshot_of_a_running_shipper() {
    let mut own = Followed::start();
    for _ in 0..2 {
        own.write(2);
        own.cluster.save(None);
    }
    let time = own.write(2);
    own.cluster.prune(RetentionRule { keep: Some(2), ..RetentionRule::default() });
    own.write(2);
    own.assert_exact(Moment::Time(time), 7);
    own.assert_exact(Moment::Newest, 10);
}

#[test]
fn pruned_changes_are_no_hole() {
    let mut own = Followed::start();
    for _ in 0..3 {
        own.write(1000);
        own.cluster.pass(1800);
        own.save();
    }
    own.write(2);
    own.cluster.prune(RetentionRule { keep: Some(1), keep_days: None, periods: [9, 0, 0, 0] });
    assert!(own.store.content().objects.len() < 15);
    assert_eq!(own.list_kinds(), [SpanKind::Exact]);
}

#[test]
fn the_newest_moment_of_a_long_history_takes_few_requests() {
    let mut own = Followed::start();
    for _ in 0..20_000 {
        own.cluster.pass(60);
        own.cluster.ship();
    }
    own.write(1);
    own.save();
    own.write(3);
    let listings = own.store.content().listings;
    let reads = own.store.content().reads;
    own.assert_exact(Moment::Newest, 6);
    let content = own.store.content();
    assert!(
        content.listings - listings <= 5 && content.reads - reads <= 40,
        "{} reads",
        content.reads - reads
    );
}

#[test]
fn a_shipper_that_ends_while_it_catches_up_is_not_taken_for_current() {
    let mut own = Followed::start();
    own.write(2);
    let away_since = own.cluster.now();
    own.cluster.shippers.clear();
    own.write(300);
    own.cluster.start_shipper(true);
    own.store.content().objects.remove(&name_segment(&own.history(), 4));
    let (store, origin) = (own.cluster.read_snapshots(), own.cluster.origin());
    let point = own.store.open().read_recovery_point(&store, &origin, Some(900), own.cluster.now());
    let point = point.expect("read").expect("a snapshot");
    assert_eq!((point.time, point.count_seconds_behind()), (away_since, 600));
}

#[test]
fn a_snapshot_from_a_clock_that_was_ahead_is_not_the_newest() {
    let mut own = Followed::start();
    own.cluster.pass(7200);
    own.cluster.save(None);
    own.cluster.pass(-7200);
    own.write(3);
    own.assert_exact(Moment::Newest, 5);
}

#[test]
fn keys_that_came_and_went_between_two_snapshots_are_a_loss_that_prune_respects() {
    let mut own = Followed::start();
    own.cluster.write(900);
    own.write(1);
    own.cluster.write(-900);
    for _ in 0..3 {
        own.write(2);
        own.save();
    }
    own.write(1);
    own.cluster.prune(RetentionRule { keep: Some(1), ..RetentionRule::default() });
    own.assert_refused(Moment::Newest, &["fell from 1001 to 108", "--to-revision 4 "]);
    own.assert_exact(Moment::Position(4, None), 4);
    assert_eq!(own.list_kinds(), [SpanKind::Exact, SpanKind::NotShipped, SpanKind::Exact]);
}

#[test]
fn prune_keeps_the_changes_from_before_a_wipe_that_the_manifests_do_not_show() {
    let mut own = Followed::start();
    own.cluster.has_lineage = false;
    let before = own.write(5);
    own.cluster.pass(10);
    own.cluster.wipe();
    own.cluster.write(100);
    own.cluster.ship();
    own.cluster.start_shipper(true);
    own.save();
    own.cluster.prune(RetentionRule { keep: Some(1), ..RetentionRule::default() });
    own.assert_exact(Moment::Time(before), 6);
}

#[test]
fn prune_leaves_what_a_missing_snapshot_would_give_back() {
    let mut own = Followed::start();
    let file = own.cluster.read_snapshots().kept.remove(0).file;
    let early = own.write(3);
    own.write(1);
    own.save();
    let moved = own.store.content().objects.remove(&file).expect("saved");
    own.cluster.prune(RetentionRule { keep_days: Some(2), ..RetentionRule::default() });
    own.store.content().objects.insert(file, moved);
    own.assert_exact(Moment::Time(early), 4);
}
