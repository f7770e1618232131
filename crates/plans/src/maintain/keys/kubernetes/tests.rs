//! The objects are JSON here. `scripts/test-kubernetes namespace` has those of a real control plane.

use super::*;
use crate::backend::key_store::LiveKey;
use crate::format::keys::{KeyContent, KeyState, decode_text};
use serde_json::json;

fn to_state(object: &Value) -> KeyState {
    let value = object.as_str().map_or_else(|| object.to_string(), str::to_owned).into_bytes();
    KeyState::new(KeyContent { value, ..KeyContent::default() }, 1, 1)
}

/// Builds a missing object whose UID is its name.
fn missing(path: &str, owner: Option<&str>, mut object: Value) -> ChosenKey {
    if object.is_object() {
        let owners: Vec<Value> =
            owner.iter().map(|name| json!({ "kind": "Owner", "name": name, "uid": name })).collect();
        object["metadata"] = json!({ "uid": path.rsplit('/').next(), "ownerReferences": owners });
    }
    let key = format!("/registry/{path}").into_bytes();
    ChosenKey {
        key,
        action: KeyAction::Create,
        reason: None,
        saved: to_state(&object),
        live: LiveKey::Absent,
    }
}

fn existing(path: &str, metadata: Value) -> ChosenKey {
    ChosenKey {
        action: KeyAction::Exists,
        live: LiveKey::Present(to_state(&json!({ "metadata": metadata }))),
        ..missing(path, None, json!({}))
    }
}

/// The names of the objects in order, each with its action unless it is created; or the refusal.
fn decide(mut keys: Vec<ChosenKey>, found: &Surroundings) -> String {
    keys.push(missing("namespaces/shop", None, json!({})));
    keys.sort_by(|one, other| one.key.cmp(&other.key));
    keys.dedup_by(|one, other| one.key == other.key);
    let options = KeyOptions { overwrite: false, rate: 0, may_be_foreign: false, skipped: Vec::new() };
    let hazards = match apply_rules(&mut keys, found, &options) {
        Ok(consequences) => consequences.hazards,
        Err(refusal) => return refusal.to_string(),
    };
    if let Some(hazard) =
        hazards.into_iter().find(|one| one.name() == crate::hazard::HazardName::UnreadableSecrets)
    {
        return hazard.record.evidence;
    }
    let describe = |chosen: &ChosenKey| {
        let name = decode_text(chosen.key.rsplit(|byte| *byte == b'/').next().unwrap_or_default());
        if chosen.is_written() { name } else { format!("{name}:{:?}", chosen.action) }
    };
    keys.iter().map(describe).collect::<Vec<_>>().join(" ")
}

#[test]
fn dependents_come_first_and_orphans_stay_out() {
    let keys = vec![
        missing("configmaps/shop/owned", Some("set"), json!({})),
        missing("configmaps/shop/free", None, json!({})),
        missing("replicasets/shop/set", Some("web"), json!({})),
        missing("deployments/shop/web", None, json!({})),
        missing("pods/shop/replica", Some("set"), json!({})),
        missing("pods/shop/bare", None, json!({})),
        missing("serviceaccounts/shop/default", None, json!({})),
        existing("statefulsets/shop/db", json!({ "uid": "another" })),
        missing("controllerrevisions/shop/old", Some("db"), json!({})),
    ];
    assert_eq!(
        decide(keys, &Surroundings::default()),
        "shop default owned free replica:LeftOut old:Lost set web bare:Lost db:Exists"
    );
}

#[test]
fn the_history_of_a_workload_follows_it_and_keeps_its_owner() {
    let set = |name: &str, owner: &str, revision: &str| {
        let (owners, notes) = (
            json!([{ "kind": "Deployment", "uid": owner }]),
            json!({ "deployment.kubernetes.io/revision": revision }),
        );
        let saved = to_state(
            &json!({ "metadata": { "uid": name, "ownerReferences": owners, "annotations": notes } }),
        );
        ChosenKey { saved, ..missing(&format!("replicasets/shop/{name}"), None, json!({})) }
    };
    let deployment = |name: &str| missing(&format!("deployments/shop/{name}"), None, json!({}));
    let keys = vec![
        set("a", "api", "9"),
        set("b", "api", "10"),
        set("c", "worker", "1"),
        deployment("api"),
        deployment("worker"),
    ];
    assert_eq!(decide(keys, &Surroundings::default()), "shop api b a worker c");

    let plan = |chosen: ChosenKey| PlannedKey {
        key: chosen.key,
        new: chosen.saved.content,
        old: None,
        grants_access: false,
        joins_previous: false,
        owners: Vec::new(),
    };
    let mut planned = [deployment("api"), set("b", "api", "10"), set("a", "api", "9")].map(plan);
    let mut order = WriteOrder::default();
    planned.iter_mut().for_each(|key| order.prepare_write(key));
    assert_eq!(
        planned.map(|key| (key.joins_previous, key.owners.is_empty())),
        [(false, true), (true, true), (false, true)]
    );
}

#[test]
fn only_the_slices_of_kubernetes_are_made_again() {
    let mut managed = missing("endpointslices/shop/managed", None, json!({}));
    let labels = json!({ "endpointslice.kubernetes.io/managed-by": SLICE_CONTROLLERS[0] });
    managed.saved = to_state(&json!({ "metadata": { "labels": labels } }));
    let keys = vec![
        managed,
        missing("endpointslices/shop/own", Some("web"), json!({})),
        missing("services/specs/shop/web", None, json!({})),
    ];
    assert_eq!(decide(keys, &Surroundings::default()), "shop web own managed:LeftOut");
}

#[test]
fn a_claim_needs_its_retained_volume() {
    for (spec, expected) in [
        (json!({ "persistentVolumeReclaimPolicy": "Retain", "claimRef": { "uid": "data" } }), "shop data"),
        (json!({ "persistentVolumeReclaimPolicy": "Retain" }), "shop data"),
        (
            json!({ "persistentVolumeReclaimPolicy": "Retain", "claimRef": { "uid": "another" } }),
            "shop data:Lost",
        ),
        (
            json!({ "persistentVolumeReclaimPolicy": "Delete", "claimRef": { "uid": "data" } }),
            "shop data:Lost",
        ),
        (
            json!({ "persistentVolumeReclaimPolicy": "Retain", "claimRef": { "name": "another" } }),
            "shop data:Lost",
        ),
        (Value::Null, "shop data:Lost"),
    ] {
        let volume = spec.is_object().then(|| {
            (build_object_key("persistentvolumes", "v1"), json!({ "spec": spec }).to_string().into_bytes())
        });
        let claim =
            missing("persistentvolumeclaims/shop/data", None, json!({ "spec": { "volumeName": "v1" } }));
        assert_eq!(
            decide(
                vec![claim],
                &Surroundings { objects: volume.into_iter().collect(), ..Surroundings::default() }
            ),
            expected,
            "{spec}"
        );
    }
}

#[test]
fn addresses_and_definitions_must_be_there() {
    let definition = json!({ "spec": { "versions": [{ "name": "v2" }] } }).to_string().into_bytes();
    let found = Surroundings {
        objects: [(find_definition_key("example.test/carts").expect("a custom resource"), definition)].into(),
        addresses: [("node port 30080".to_owned(), "other/web".to_owned())].into(),
        ..Surroundings::default()
    };
    let keys = vec![
        missing("services/specs/shop/free", None, json!({ "spec": { "clusterIP": "10.96.0.7" } })),
        missing("services/specs/shop/taken", None, json!({ "spec": { "ports": [{ "nodePort": 30080 }] } })),
        missing("example.test/carts/shop/new", None, json!({ "apiVersion": "example.test/v2" })),
        missing("example.test/carts/shop/old", None, json!({ "apiVersion": "example.test/v1" })),
        missing("example.test/tills/shop/undefined", None, json!({ "apiVersion": "example.test/v2" })),
    ];
    assert_eq!(decide(keys, &found), "shop free taken:Lost new old:Lost undefined:Lost");
}

#[test]
fn what_is_not_safe_is_refused() {
    let encrypted =
        |path: &str, key: &str| missing(path, None, format!("k8s:enc:aescbc:v1:{key}:data").into());
    let encodings =
        [("secrets", "the key aescbc:v1:new", 0), ("configmaps", PLAIN_TEXT, 0), ("roles", PLAIN_TEXT, 2)];
    let encodings = encodings
        .map(|(resource, name, written)| (resource.to_owned(), [(name.to_owned(), written)].into()))
        .into();
    let found = Surroundings { encodings, ..Surroundings::default() };
    for (object, expected) in [
        (encrypted("secrets/shop/login", "new"), "shop login"),
        (encrypted("secrets/shop/login", "old"), "the backup has secrets with the key aescbc:v1:old"),
        (missing("secrets/shop/login", None, json!({})), "the backup has secrets with no encryption"),
        (
            encrypted("configmaps/shop/first", "new"),
            "the backup has configmaps with the key aescbc:v1:new, which no object",
        ),
        (encrypted("roles/shop/last", "new"), "the backup has roles with the key"),
        (encrypted("pods/shop/web", "new"), "quorate cannot read pods"),
        (
            existing("namespaces/shop", json!({ "deletionTimestamp": "2026-01-01T00:00:00Z" })),
            "the namespace shop is still terminating",
        ),
    ] {
        let decided = decide(vec![object], &found);
        assert!(decided.starts_with(expected), "{decided}");
    }
}

/// The keys in the order of their writes, and the evidence of the hazards `unchecked-objects`.
fn list_doubts(mut keys: Vec<ChosenKey>, found: &Surroundings) -> (Vec<ChosenKey>, String) {
    keys.push(missing("namespaces/shop", None, json!({})));
    keys.sort_by(|one, other| one.key.cmp(&other.key));
    let options = KeyOptions { overwrite: false, rate: 0, may_be_foreign: false, skipped: Vec::new() };
    let mut hazards = apply_rules(&mut keys, found, &options).expect("no refusal").hazards;
    hazards.retain(|hazard| hazard.name() == crate::hazard::HazardName::UncheckedObjects);
    (keys, hazards.iter().map(|hazard| hazard.record.to_string()).collect())
}

#[test]
fn an_object_keeps_only_its_living_owners_and_several_are_a_hazard() {
    for (owners, kept, is_hazard) in [
        (["web", "remade"], &["web"][..], false),
        (["web", "api"], &["web", "api"], true),
        (["web", "stays"], &["web", "stays"], true),
        (["stays", "unseen"], &["stays", "unseen"], false),
    ] {
        let references = owners.map(|uid| json!({ "uid": uid }));
        let saved = to_state(&json!({ "metadata": { "uid": "shared", "ownerReferences": references } }));
        let keys = vec![
            ChosenKey { saved, ..missing("configmaps/shop/shared", None, json!({})) },
            missing("deployments/shop/web", None, json!({})),
            missing("deployments/shop/api", None, json!({})),
            existing("deployments/shop/remade", json!({ "uid": "another" })),
            existing("deployments/shop/stays", json!({ "uid": "stays" })),
        ];
        let (keys, doubts) = list_doubts(keys, &Surroundings::default());
        let (_, value) =
            list_created(&keys).find(|(object, _)| object.name == "shared").expect("it is written");
        let left = read_metadata(value).expect("an object").owner_references;
        assert_eq!(Vec::from_iter(left.iter().map(|owner| owner.uid.as_str())), kept);
        assert_eq!(doubts.contains("may delete shared"), is_hazard, "{owners:?}: {doubts}");
    }
}

#[test]
fn a_version_that_the_api_servers_may_not_know_is_a_hazard() {
    for (saved, live, is_hazard) in [
        ("v1alpha2", &[][..], true),
        ("v1alpha2", &["v1"], true),
        ("v1", &["v1beta1"], true),
        ("v1beta1", &["v1", "v1beta1"], false),
        ("v1", &["v2"], false),
        ("v1", &[], false),
    ] {
        let name = |version: &&str| format!("resource.k8s.io/{version}");
        let versions = [("resourceclaims".to_owned(), live.iter().map(name).collect())].into();
        let claim = missing("resourceclaims/shop/gpu", None, json!({ "apiVersion": name(&saved) }));
        let (_, doubts) = list_doubts(vec![claim], &Surroundings { versions, ..Surroundings::default() });
        assert_eq!(doubts.contains("resourceclaims in resource.k8s.io/"), is_hazard, "{saved} {live:?}");
    }
}
