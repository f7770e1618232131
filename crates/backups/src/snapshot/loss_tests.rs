use super::descent::choose_lineage;
use super::loss::{choose_standing, has_forked};
use super::store::StoredSnapshot;
use super::store::testing::sample_manifest;
use crate::format::landmarks::testing::ModelStore;
use crate::offline::{OtherMember, SnapshotManifest};
use crate::value::format_rfc3339;
use jiff::Timestamp;

/// The backups of one address, the newest first. Each is named by its number.
#[derive(Default)]
struct ModelPlace(Vec<StoredSnapshot>, i64);

impl ModelPlace {
    /// Returns the backup that the cluster is behind.
    fn save_as(
        &mut self,
        store: &ModelStore,
        accepts: bool,
        change: fn(&mut SnapshotManifest),
    ) -> Option<String> {
        let mut manifest = sample_manifest(store.position.cast_signed(), 100);
        manifest.file = self.1.to_string();
        manifest.taken_at = format_rfc3339(Timestamp::from_second(self.1).expect("a time"));
        manifest.content.sha256 = manifest.file.clone();
        manifest.content.raft_index = Some(store.position % 1_000_000_000 + 5);
        change(&mut manifest);
        manifest.lineage = Some(choose_lineage(&manifest, &store.to_landmarks(), &self.0));
        manifest.standing = choose_standing(&manifest, &self.0, accepts, None);
        let stored =
            StoredSnapshot::new(&manifest.file, 10, Ok(Some(manifest.clone())), Timestamp::UNIX_EPOCH);
        self.0.insert(0, stored.expect("a snapshot"));
        self.1 += 1;
        manifest.standing?.behind
    }

    fn save(&mut self, store: &ModelStore) -> Option<String> {
        self.save_as(store, false, |_| {})
    }

    fn save_all(stores: &[&ModelStore]) -> Option<String> {
        let mut place = ModelPlace::default();
        stores.iter().map(|store| place.save(store)).collect::<Vec<_>>().pop()?
    }
}

fn fill(prefix: &str, count: usize) -> ModelStore {
    ModelStore::default().with_keys(prefix, count, "v")
}

fn recover(store: &ModelStore) -> ModelStore {
    let mut recovered = store.clone();
    recovered.position += 1_000_000_000;
    recovered
}

#[test]
fn a_loss_lasts_until_it_is_accepted_whichever_backups_are_pruned() {
    let mut place = ModelPlace::default();
    place.save(&fill("old", 50));
    for count in [0, 20, 500] {
        assert_eq!(place.save(&fill("new", count)).as_deref(), Some("0"), "{count}");
    }
    place.0.retain(|kept| ["0", "3"].contains(&kept.file.as_str()));
    assert_eq!(place.save(&fill("new", 500)).as_deref(), Some("0"));
    assert_eq!(place.save_as(&fill("new", 500), true, |_| {}), None);
    assert_eq!(place.save(&fill("new", 501)), None);
    place.0.retain(|kept| kept.file != "5");
    assert_eq!(place.save(&fill("new", 502)), None);
    assert_eq!(place.save(&fill("new", 0)).as_deref(), Some("7"), "another loss");
}

#[test]
fn older_data_is_a_loss_also_when_its_position_has_caught_up() {
    let (early, late) = (fill("k", 20), fill("k", 20).with_keys("k", 10, "w"));
    let overtaken = early.clone().with_keys("other", 30, "v");
    assert_eq!(ModelPlace::save_all(&[&late, &early]).as_deref(), Some("0"));
    assert_eq!(ModelPlace::save_all(&[&late, &early, &overtaken]).as_deref(), Some("0"));
    assert_eq!(ModelPlace::save_all(&[&late, &overtaken]).as_deref(), Some("0"));
}

#[test]
fn a_fork_shows_at_a_higher_position_and_a_recovery_is_none() {
    let (early, late) = (fill("k", 20), fill("k", 20).with_keys("k", 3, "w"));
    for (case, next, expected) in [
        ("a fork", early.clone().with_keys("other", 30, "v"), true),
        ("more writes", late.clone().with_keys("other", 30, "v"), false),
        ("a recovery", recover(&early), false),
    ] {
        let mut place = ModelPlace::default();
        place.save(&late);
        place.save_as(&next, false, |restored| restored.content.raft_index = Some(5));
        let [mut newer, older] = [0, 1].map(|at| place.0[at].manifest.clone().expect("a manifest"));
        // As from a writer that may not read the repository.
        newer.standing = None;
        assert_eq!(has_forked("0", &older, &newer), expected, "{case}");
    }
}

#[test]
fn a_recovery_of_the_lost_data_is_a_repair_and_one_of_other_data_is_not() {
    let (old, wiped) = (fill("old", 50), fill("new", 5));
    let mut place = ModelPlace::default();
    place.save(&old);
    place.save(&wiped);
    let restored: fn(&mut SnapshotManifest) = |manifest| manifest.content.raft_index = Some(5);
    assert_eq!(place.save_as(&recover(&wiped), false, restored).as_deref(), Some("0"));
    assert_eq!(place.save_as(&recover(&recover(&old)), false, restored), None);
}

#[test]
fn deletions_a_rollback_and_a_lagging_member_are_no_loss() {
    let (early, late) = (fill("k", 20), fill("k", 40));
    let mut emptied = late.clone();
    (0..40).for_each(|number| emptied.delete(&format!("k{number}")));
    assert_eq!(ModelPlace::save_all(&[&late, &emptied]), None);
    assert_eq!(ModelPlace::save_all(&[&late, &recover(&early)]), None);
    assert_eq!(ModelPlace::save_all(&[&late, &recover(&early), &late]), None);
    assert_eq!(ModelPlace::save_all(&[&fill("k", 0), &fill("other", 3)]), None);
    let written = recover(&early).with_keys("new", 1, "v");
    assert_eq!(ModelPlace::save_all(&[&late, &written, &late]).as_deref(), Some("1"));
    let lags: [fn(&mut SnapshotManifest); 2] = [
        |manifest| manifest.quorum = "lost".into(),
        |manifest| {
            let leader =
                OtherMember { member: "n2".into(), member_id: "2".into(), raft_applied: 45, revision: 40 };
            manifest.others = vec![leader];
        },
    ];
    for lag in lags {
        let mut place = ModelPlace::default();
        place.save(&late);
        assert_eq!(place.save_as(&early, false, lag), None);
        assert_eq!(place.save(&late), None);
    }
}

#[test]
fn old_servers_that_pass_the_position_of_a_recovered_cluster_are_behind_its_backup() {
    let old: fn(&mut SnapshotManifest) = |manifest| {
        (manifest.content.backend, manifest.content.raft_term) = (crate::facts::BackendKind::Vault, 3);
    };
    let recovered: fn(&mut SnapshotManifest) = |manifest| {
        (manifest.content.backend, manifest.content.raft_term) =
            (crate::facts::BackendKind::Vault, 300_000_000);
    };
    let at = |position| {
        let mut store = fill("k", 20);
        store.position = position;
        store
    };
    let mut place = ModelPlace::default();
    let steps = [
        (100, old, None),
        (110, recovered, None),
        (500, old, Some("1")),
        (600, old, Some("1")),
        (120, recovered, None),
    ];
    for (position, side, behind) in steps {
        assert_eq!(place.save_as(&at(position), false, side).as_deref(), behind, "{position}");
    }
}
