use super::super::fall::{describe_fall, has_gone_back};
use super::super::store::testing::sample_manifest;
use super::*;
use crate::format::landmarks::testing::ModelStore;
use crate::offline::OtherMember;
use jiff::Timestamp;

/// An etcd at one address.
#[derive(Clone)]
struct ModelCluster {
    store: ModelStore,
    id: &'static str,
    endpoint: &'static str,
    /// The revision at which its raft log began.
    log_began: u64,
    spare_entries: u64,
}

impl ModelCluster {
    fn filled(prefix: &str, count: usize) -> ModelCluster {
        let store = ModelStore::default().with_keys(prefix, count, "v");
        ModelCluster { store, id: "a", endpoint: "http://n1:2379", log_began: 0, spare_entries: 5 }
    }

    fn with_keys(&self, prefix: &str, count: usize) -> ModelCluster {
        ModelCluster { store: self.store.clone().with_keys(prefix, count, "w"), ..self.clone() }
    }

    fn restore(&self, id: &'static str, bump: u64) -> ModelCluster {
        let mut store = self.store.clone();
        store.position += bump;
        ModelCluster { id, log_began: store.position, store, ..self.clone() }
    }

    fn describe(&self) -> SnapshotManifest {
        let mut manifest = sample_manifest(self.store.position.cast_signed(), 100);
        manifest.content.raft_index = Some(self.store.position - self.log_began + self.spare_entries);
        manifest.content.sha256 = format!("{:?}", self.store.to_landmarks());
        SnapshotManifest { cluster_id: self.id.into(), endpoint: self.endpoint.into(), ..manifest }
    }
}

/// The snapshots of a place, newest first.
#[derive(Default)]
struct ModelPlace(Vec<StoredSnapshot>);

impl ModelPlace {
    fn add(&mut self, manifest: &SnapshotManifest) {
        let stored = StoredSnapshot::new("f", 10, Ok(Some(manifest.clone())), Timestamp::UNIX_EPOCH);
        self.0.insert(0, stored.expect("a snapshot"));
    }

    fn save(&mut self, cluster: &ModelCluster) -> SnapshotManifest {
        let mut manifest = cluster.describe();
        manifest.lineage = Some(choose_lineage(&manifest, &cluster.store.to_landmarks(), &self.0));
        self.add(&manifest);
        manifest
    }

    /// One letter for each lineage.
    fn save_all(clusters: &[&ModelCluster]) -> String {
        let mut place = ModelPlace::default();
        let mut ids = Vec::new();
        let letters = clusters.iter().map(|cluster| {
            let id = place.save(cluster).lineage.expect("a lineage").id;
            if !ids.contains(&id) {
                ids.push(id.clone());
            }
            char::from(b'A' + ids.iter().position(|known| *known == id).expect("listed") as u8)
        });
        letters.collect()
    }
}

#[test]
fn a_lineage_survives_every_kind_of_recovery() {
    for count in [20, 6000] {
        let early = ModelCluster::filled("k", count);
        let late = early.with_keys("late", 10).with_keys("k", 3);
        for (id, bump) in [("b", 1_000_000_000), ("a", 0)] {
            let [from_early, from_late] =
                [&early, &late].map(|past| past.restore(id, bump).with_keys("new", 2));
            assert_eq!(ModelPlace::save_all(&[&early, &late, &from_late]), "AAA", "{count} {id}");
            assert_eq!(ModelPlace::save_all(&[&early, &late, &from_early]), "AAA", "{count} {id}");
            assert_eq!(
                ModelPlace::save_all(&[&late, &from_early]),
                "AA",
                "from a stale member: {count} {id}"
            );
        }
    }
}

#[test]
fn a_wipe_begins_a_lineage_however_far_the_new_cluster_is() {
    for count in [20, 6000] {
        let old = ModelCluster::filled("k", count);
        for new in
            [ModelCluster::filled("k", 0), ModelCluster::filled("k", 5), ModelCluster::filled("n", 2 * count)]
        {
            assert_eq!(
                ModelPlace::save_all(&[&old, &new, &new.with_keys("more", 3 * count)]),
                "ABB",
                "{count}"
            );
        }
    }
}

#[test]
fn the_same_script_does_not_lead_back_to_an_old_lineage_but_a_restore_does() {
    let seeded = ModelCluster::filled("seed", 30);
    let old = seeded.with_keys("old", 50);
    let empty = ModelCluster::filled("", 0);
    assert_eq!(ModelPlace::save_all(&[&seeded, &old, &seeded.with_keys("new", 90)]), "AAB");
    assert_eq!(ModelPlace::save_all(&[&old, &empty, &old.with_keys("new", 5)]), "ABB");
    assert_eq!(ModelPlace::save_all(&[&old, &empty, &old.restore("b", 1_000_000_000)]), "ABA");
    assert_eq!(ModelPlace::save_all(&[&old, &empty, &old.restore("a", 0)]), "ABA");
}

#[test]
fn a_rollback_keeps_the_lineage_and_is_no_fall_unless_clients_have_written() {
    let early = ModelCluster::filled("k", 20);
    let mut late = early.with_keys("late", 10).with_keys("k", 3);
    late.store.delete("k7");
    let recovered = early.restore("b", 1_000_000_000).with_keys("quorate/recover/", 1);
    assert_eq!(ModelPlace::save_all(&[&ModelCluster::filled("", 0), &recovered, &late]), "AAA");
    for (given_up, is_fall) in [(&recovered, false), (&recovered.with_keys("new", 1), true)] {
        let mut place = ModelPlace::default();
        let [_, given_up, back] = [&late, given_up, &late].map(|cluster| place.save(cluster));
        assert_eq!(
            (describe_fall(&given_up, &back).is_some(), has_gone_back(&given_up, &back)),
            (is_fall, is_fall)
        );
    }
}

#[test]
fn the_raft_log_shows_a_wipe_that_the_names_hide() {
    let old = ModelCluster { spare_entries: 40, ..ModelCluster::filled("k", 200) };
    assert_eq!(ModelPlace::save_all(&[&old, &ModelCluster::filled("k", 300)]), "AB");
}

#[test]
fn a_copy_at_another_address_has_a_lineage_of_its_own() {
    let prod = ModelCluster::filled("k", 20);
    let staging = ModelCluster { endpoint: "http://staging:2379", ..prod.restore("b", 0) };
    assert_eq!(ModelPlace::save_all(&[&prod, &staging, &prod, &staging]), "ABAB");
}

#[test]
fn keys_that_all_change_are_no_wipe() {
    let old = ModelCluster::filled("k", 20);
    let mut new = old.with_keys("new", 20);
    (0..20).for_each(|number| new.store.delete(&format!("k{number}")));
    assert_eq!(ModelPlace::save_all(&[&old, &new]), "AA");
}

#[test]
fn a_member_that_lags_has_the_same_lineage() {
    let behind = ModelCluster::filled("k", 20);
    let mut place = ModelPlace::default();
    let first = place.save(&behind.with_keys("k", 5).with_keys("late", 5));
    let other = OtherMember { member: "n2".into(), member_id: "2".into(), raft_applied: 35, revision: 30 };
    let manifest = SnapshotManifest { others: vec![other], ..behind.describe() };
    let lineage = choose_lineage(&manifest, &behind.store.to_landmarks(), &place.0);
    assert_eq!(Some(lineage.id), first.lineage.map(|lineage| lineage.id));
}

#[test]
fn a_change_of_lineage_is_a_fall_and_an_old_manifest_is_not() {
    let cluster = ModelCluster::filled("k", 20);
    let mut place = ModelPlace::default();
    let of_release = cluster.describe();
    place.add(&of_release);
    let continued = place.save(&cluster.with_keys("late", 1));
    assert_eq!(describe_fall(&of_release, &continued), None);
    let wiped = place.save(&ModelCluster::filled("new", 50));
    assert!(has_gone_back(&continued, &wiped));
    assert!(describe_fall(&continued, &wiped).is_some_and(|fall| fall.contains("unrelated")));
}

#[test]
fn the_landmarks_decide_for_a_writer_that_cannot_read() {
    let save_blind = |cluster: &ModelCluster| ModelPlace::default().save(cluster);
    let cluster = ModelCluster::filled("k", 300);
    let first = save_blind(&cluster);
    assert_eq!(
        first.lineage.as_ref().map(|own| &own.id),
        save_blind(&cluster.with_keys("a", 9)).lineage.as_ref().map(|own| &own.id)
    );
    assert!(!has_other_lineage(&first, &save_blind(&cluster.restore("b", 1_000_000_000))));
    assert!(has_other_lineage(&first, &save_blind(&ModelCluster::filled("new", 400))));
}

#[test]
fn a_rebuilt_moment_keeps_the_position_of_its_landmarks() {
    let base = ModelCluster::filled("k", 20);
    let mut rebuilt = ModelPlace::default().save(&base);
    let moment = base.with_keys("late", 60);
    rebuilt.content.revision = moment.describe().content.revision;
    let mut place = ModelPlace::default();
    place.add(&rebuilt);
    assert!(!has_other_lineage(&rebuilt, &place.save(&moment.with_keys("more", 1))));
}
