use super::super::store::testing::{sample_manifest, stored_snapshot};
use super::*;
use crate::facts::BackendKind;
use crate::format::landmarks::testing::ModelStore;
use crate::offline::{ClusterTraits, Lineage, StoredLandmarks};

const ONE: RetentionRule = RetentionRule { keep: Some(1), keep_days: None, periods: [0; 4] };

fn now() -> Timestamp {
    "2026-11-24T12:00:00Z".parse().expect("a time")
}

fn deleted_files(
    kept: Vec<StoredSnapshot>,
    rule: RetentionRule,
    intact: impl Fn(&str) -> bool,
) -> Vec<String> {
    let store = SnapshotStore { kept, ..SnapshotStore::default() };
    let fates = plan_prune(&store, rule, now(), &mut |kept| intact(&kept.file));
    let goes = store.kept.iter().zip(fates).filter(|(_, fate)| matches!(fate, Retention::Delete(_)));
    goes.map(|(kept, _)| kept.file.clone()).collect()
}

#[test]
fn periods_keep_their_last_snapshot_however_many_there_are() {
    let at = |time: &str| {
        with_manifest(
            time,
            SnapshotManifest { taken_at: format!("2026-{time}:00Z"), ..sample_manifest(5, 1) },
        )
    };
    let times = [
        "11-24T11:40",
        "11-24T11:20",
        "11-24T10:59",
        "11-24T09:00",
        "11-22T23:00",
        "11-22T01:00",
        "11-21T08:00",
        "10-31T08:00",
        "10-01T08:00",
        "09-30T08:00",
    ];
    let deleted = |periods| {
        deleted_files(times.map(at).into(), RetentionRule { periods, ..Default::default() }, |_| true)
    };
    let left = |periods| {
        times.into_iter().filter(|time| !deleted(periods).contains(&(*time).to_owned())).collect::<Vec<_>>()
    };
    assert_eq!(left([2, 0, 0, 0]), ["11-24T11:40", "11-24T10:59"]);
    assert_eq!(left([0, 3, 0, 0]), ["11-24T11:40", "11-22T23:00", "11-21T08:00"]);
    assert_eq!(left([0, 0, 3, 0]), ["11-24T11:40", "11-22T23:00", "10-31T08:00"]);
    assert_eq!(left([2, 0, 0, 3]), ["11-24T11:40", "11-24T10:59", "10-31T08:00", "09-30T08:00"]);
}

#[test]
fn a_damaged_snapshot_takes_no_place_in_a_rule() {
    let times = ["24T11", "23T20", "23T12", "23T04", "22T12"];
    let deleted = |rule, damaged: &[&str]| {
        let at = |time: &str| {
            let taken_at = format!("2026-11-{time}:00:00Z");
            with_manifest(time, SnapshotManifest { taken_at, ..sample_manifest(5, 1) })
        };
        deleted_files(times.map(at).into(), rule, |file| !damaged.contains(&file))
    };
    let daily = RetentionRule { periods: [0, 7, 0, 0], ..Default::default() };
    assert_eq!(deleted(daily, &[]), ["23T12", "23T04"]);
    assert_eq!(deleted(daily, &["23T20"]), ["23T04"]);
    assert!(deleted(daily, &["23T20", "23T12"]).is_empty());
    let three = RetentionRule { keep: Some(3), ..ONE };
    assert_eq!(deleted(three, &[]), ["23T04", "22T12"]);
    for damaged in &times[..3] {
        assert_eq!(deleted(three, &[damaged]), ["22T12"], "{damaged}");
    }
}

#[test]
fn the_kept_days_begin_with_a_sound_snapshot() {
    let deleted = |damaged: &str| {
        let at = |day: &str| {
            let (taken_at, history) = (format!("2026-11-{day}T00:00:00Z"), Some("h".to_owned()));
            with_manifest(day, SnapshotManifest { taken_at, history, ..sample_manifest(5, 1) })
        };
        let rule = RetentionRule { keep_days: Some(2), ..Default::default() };
        deleted_files(["24", "20", "19", "18"].map(at).into(), rule, |file| file != damaged)
    };
    assert_eq!(deleted(""), ["19", "18"]);
    assert_eq!(deleted("20"), ["18"]);
}

#[test]
fn only_a_few_of_the_kept_snapshots_are_read() {
    let kept = (0..100).map(|days| stored_snapshot(&days.to_string(), "a", days, now())).collect();
    let store = SnapshotStore { kept, ..SnapshotStore::default() };
    let read = |keep| {
        let mut files = Vec::new();
        plan_prune(&store, RetentionRule { keep: Some(keep), ..ONE }, now(), &mut |kept| {
            files.push(kept.file.clone());
            true
        });
        files
    };
    assert_eq!(read(90), ["0", "1", "2", "3", "4", "89"]);
    assert!(read(100).is_empty());
}

#[test]
fn kept_days_keep_the_snapshot_from_which_their_first_moments_are_rebuilt() {
    let aged = |days| {
        let mut one = stored_snapshot(&format!("{days}"), "a", days, now());
        one.manifest.iter_mut().for_each(|manifest| manifest.history = Some("h".into()));
        one
    };
    let rule = RetentionRule { keep_days: Some(2), ..Default::default() };
    assert_eq!(deleted_files([0, 1, 3, 4].map(aged).into(), rule, |_| true), ["4"]);
}

fn with_manifest(file: &str, manifest: SnapshotManifest) -> StoredSnapshot {
    StoredSnapshot { manifest: Some(manifest), ..stored_snapshot(file, "a", 0, now()) }
}

/// Saves each of (revision, keys) and prunes to one. Returns the revisions that are left, the newest first.
fn left_after_nights(nights: &[(i64, u64)]) -> Vec<String> {
    let mut kept = Vec::new();
    for (revision, keys) in nights {
        kept.insert(0, with_manifest(&revision.to_string(), sample_manifest(*revision, *keys)));
        let deleted = deleted_files(kept.clone(), ONE, |_| true);
        kept.retain(|snapshot| !deleted.contains(&snapshot.file));
    }
    kept.into_iter().map(|snapshot| snapshot.file).collect()
}

fn of_ensemble(file: &str, hosts: &[&str]) -> StoredSnapshot {
    let at = |port: u16| hosts.iter().map(|host| format!("{host}:{port}")).collect();
    let machine = Some("m".to_owned());
    let traits = ClusterTraits { peers: at(2888), endpoints: at(2181), machine, ..ClusterTraits::default() };
    let mut manifest = SnapshotManifest { origin: Some(traits), ..sample_manifest(5, 1) };
    manifest.content.backend = BackendKind::Zookeeper;
    manifest.cluster_id.clear();
    with_manifest(file, manifest)
}

#[test]
fn rules_apply_per_cluster_and_keep_what_either_keeps() {
    let all = || {
        let saved = [("a0", "a", 0), ("a1", "a", 1), ("b3", "b", 3), ("a9", "a", 9), ("b20", "b", 20)];
        saved.map(|(file, cluster, days)| stored_snapshot(file, cluster, days, now())).to_vec()
    };
    let rule = |keep, keep_days| RetentionRule { keep, keep_days, periods: [0; 4] };
    assert_eq!(deleted_files(all(), rule(Some(1), None), |_| true), ["a1", "a9", "b20"]);
    assert_eq!(deleted_files(all(), rule(None, Some(7)), |_| true), ["a9", "b20"]);
    assert_eq!(deleted_files(all(), rule(Some(2), Some(7)), |_| true), ["a9"]);
    assert_eq!(
        deleted_files(all(), rule(None, Some(1)), |_| true),
        ["a9", "b20"],
        "b3 is the newest of its cluster"
    );
}

#[test]
fn nothing_is_deleted_unless_a_newer_one_is_intact() {
    let all = || [0, 1, 2].map(|days| stored_snapshot(&format!("a{days}"), "a", days, now())).to_vec();
    assert!(deleted_files(all(), ONE, |_| false).is_empty());
    assert_eq!(deleted_files(all(), ONE, |name| name != "a0"), ["a2"], "a1 is the newest intact one");
    let mut changed = all();
    changed[2].trouble = Some("other length".into());
    changed[1].manifest = None;
    assert!(
        deleted_files(changed, ONE, |_| true).is_empty(),
        "what is not ours, or not what was saved, stays"
    );
}

#[test]
fn the_last_before_the_revision_went_back_stays_for_ever() {
    let nights = [(20, 20), (31, 30), (1, 0), (2, 1), (40, 30), (90, 80)];
    assert_eq!(left_after_nights(&nights), ["90", "1", "31"]);
}

#[test]
fn the_last_before_keys_were_lost_stays_until_they_are_back() {
    let nights = [(20, 20), (31, 30), (32, 0), (33, 2), (60, 28)];
    assert_eq!(left_after_nights(&nights[..4]), ["33", "31"]);
    assert_eq!(left_after_nights(&nights), ["60"]);
}

#[test]
fn clusters_that_look_the_same_do_not_displace_each_other() {
    assert_eq!(left_after_nights(&[(100, 9), (10, 9), (110, 9)]), ["110", "10", "100"]);
}

#[test]
fn an_ensemble_keeps_its_snapshots_through_changes_of_members() {
    let kept = vec![
        of_ensemble("new", &["c", "d", "e"]),
        of_ensemble("other", &["a", "x", "y"]),
        of_ensemble("middle", &["b", "c", "d"]),
        of_ensemble("old", &["a", "b", "c"]),
    ];
    assert_eq!(deleted_files(kept, ONE, |_| true), ["middle", "old"]);
}

#[test]
fn old_manifests_that_do_not_prove_their_cluster_stay() {
    let old = |file, endpoint: &str| {
        let manifest = of_ensemble(file, &[]).manifest.expect("a manifest");
        with_manifest(file, SnapshotManifest { origin: None, endpoint: endpoint.into(), ..manifest })
    };
    let kept = vec![
        of_ensemble("new", &["a", "b", "c"]),
        old("member", "b:2181"),
        old("elsewhere", "x:2181"),
        old("local", "127.0.0.1:2181"),
        old("local-before", "127.0.0.1:2181"),
    ];
    assert_eq!(deleted_files(kept, ONE, |_| true), ["member"]);
}

#[test]
fn the_days_that_are_kept_count_whole() {
    let all = [0, 6, 7, 8].map(|days| stored_snapshot(&format!("{days}"), "a", days, now()));
    let rule = RetentionRule { keep_days: Some(7), ..Default::default() };
    assert_eq!(deleted_files(all.into(), rule, |_| true), ["8"]);
}

#[test]
fn a_rule_of_time_keeps_a_snapshot_without_a_time() {
    let deleted = |rule| {
        let timeless = SnapshotManifest { taken_at: "yesterday".into(), ..sample_manifest(5, 1) };
        let all = vec![stored_snapshot("new", "a", 0, now()), with_manifest("timeless", timeless)];
        deleted_files(all, rule, |_| true)
    };
    assert_eq!(deleted(ONE), ["timeless"]);
    assert!(deleted(RetentionRule { periods: [1, 0, 0, 0], ..ONE }).is_empty());
    assert!(deleted(RetentionRule { keep_days: Some(1), ..ONE }).is_empty());
}

#[test]
fn a_recovered_cluster_replaces_only_the_snapshots_of_its_lineage_and_place() {
    let saved = |cluster_id: &str, lineage: &str, hosts: &[&str]| {
        let origin = of_ensemble("", hosts).manifest.and_then(|manifest| manifest.origin);
        let lineage = Some(Lineage { id: lineage.into(), ..Lineage::default() });
        let manifest =
            SnapshotManifest { cluster_id: cluster_id.into(), origin, lineage, ..sample_manifest(5, 1) };
        with_manifest(cluster_id, manifest)
    };
    let find_fate = |lineage: &str, hosts: &[&str]| {
        let kept = vec![saved("recovered", "one", &["a", "b", "c"]), saved("old", lineage, hosts)];
        plan_prune(&SnapshotStore { kept, ..SnapshotStore::default() }, ONE, now(), &mut |_| true).remove(1)
    };
    let newest = "among the newest 1 of its cluster";
    assert_eq!(find_fate("one", &["a", "b", "c"]), Retention::Delete(format!("not {newest}")));
    assert_eq!(find_fate("one", &["x", "y", "z"]), Retention::Keep(newest.into()), "a clone elsewhere");
    let wiped = find_fate("two", &["a", "b", "c"]);
    assert!(
        matches!(&wiped, Retention::Keep(why) if why.contains("recovered does not replace it")),
        "{wiped:?}"
    );
}

#[test]
fn a_snapshot_of_members_that_differ_replaces_no_sound_one() {
    let deleted = |newest_first: &[(&str, bool)]| {
        let saved = |(place, &(member, diverged)): (usize, &(&str, bool))| {
            let manifest = SnapshotManifest { diverged, member_id: member.into(), ..sample_manifest(5, 1) };
            with_manifest(&place.to_string(), manifest)
        };
        deleted_files(newest_first.iter().enumerate().map(saved).collect(), ONE, |_| true)
    };
    assert_eq!(deleted(&[("a", true), ("a", true), ("b", true), ("a", false), ("a", false)]), ["1", "4"]);
    assert_eq!(deleted(&[("b", false), ("a", true), ("a", false)]), ["1", "2"]);
}

#[test]
fn a_fork_does_not_displace_the_last_snapshot_before_it_although_its_position_is_higher() {
    let early = ModelStore::default().with_keys("k", 20, "v");
    let late = early.clone().with_keys("k", 10, "w");
    let forked = early.clone().with_keys("other", 15, "v");
    // All keys that showed the fork are overwritten or deleted.
    let mut faded = forked.clone().with_keys("k", 20, "x");
    (0..15).for_each(|number| faded.delete(&format!("other{number}")));
    let deleted = |newest_first: &[&ModelStore]| {
        let saved = |store: &&ModelStore| {
            let landmarks = Some(StoredLandmarks::new(&store.to_landmarks()));
            let lineage = Some(Lineage { id: "one".into(), first: false, landmarks });
            let manifest = SnapshotManifest { lineage, ..sample_manifest(store.position.cast_signed(), 20) };
            with_manifest(&store.position.to_string(), manifest)
        };
        deleted_files(newest_first.iter().map(saved).collect(), ONE, |_| true)
    };
    assert_eq!(deleted(&[&forked, &late, &early]), ["20"]);
    assert!(deleted(&[&faded, &forked, &late]).is_empty());
    assert_eq!(deleted(&[&faded, &forked, &early]), ["35", "20"]);
}
