//! The rules of Kubernetes, on objects in JSON. `scripts/test-kubernetes namespace` has the real controllers.

use super::Scene;
use crate::common::wait;
use crate::versions;
use serde_json::{Value, json};

fn start_with_shop(objects: &[(String, Value)]) -> Scene {
    let scene = Scene::start("etcd", versions::etcd(), &[]);
    for (path, metadata) in [("namespaces/shop".to_owned(), json!({ "uid": "shop" }))].iter().chain(objects) {
        scene.client.put(format!("/registry/{path}"), json!({ "metadata": metadata }).to_string());
    }
    scene
}

fn list_secrets(names: &[&str]) -> Vec<(String, Value)> {
    names.iter().map(|name| (format!("secrets/shop/{name}"), json!({ "uid": name }))).collect()
}

#[test]
fn claims_arrive_one_by_one_before_their_owner_and_get_it_later() {
    let claim = |number| json!({ "uid": format!("c{number}"), "ownerReferences": [{ "uid": "db" }] });
    let claims =
        (0..130).map(|number| (format!("persistentvolumeclaims/shop/data-db-{number}"), claim(number)));
    let scene = start_with_shop(
        &claims.chain([("statefulsets/shop/db".into(), json!({ "uid": "db" }))]).collect::<Vec<_>>(),
    );
    scene.save("backup");
    scene.client.delete_tree("/registry");
    scene.run("snapshot restore backup --kubernetes-namespace shop --yes").exits(0);
    scene.save("after");
    let read = |options: &str| {
        scene.run(&format!("snapshot get after {options} -o json")).exits(0).json()["keys"].take()
    };
    let owner =
        read("--key /registry/statefulsets/shop/db")[0]["create_revision"].as_i64().expect("a revision");
    let count_owners =
        |key: &Value| key["value"].as_str().expect("a value").matches(r#"{"uid":"db"}"#).count();
    let [first, last] =
        [format!("--to-revision {owner} --prefix /registry/p"), "--prefix /registry/p".into()]
            .map(|options| read(&options));
    for (claims, owners) in [(first, 0), (last, 1)] {
        let claims = claims.as_array().expect("keys");
        let revisions: std::collections::BTreeSet<_> =
            claims.iter().map(|key| key["mod_revision"].as_i64()).collect();
        assert_eq!(revisions.len(), 130);
        assert!(claims.iter().all(|key| count_owners(key) == owners), "{claims:?}");
    }
}

#[test]
fn an_object_that_is_deleted_again_is_named() {
    let scene = start_with_shop(&list_secrets(&["stays", "goes"]));
    scene.save("backup");
    scene.client.delete_tree("/registry");
    let mut command = scene.command("snapshot restore backup --kubernetes-namespace shop --yes -o json");
    let restore = std::thread::spawn(move || command.output().expect("quorate starts"));
    wait("it is restored", || scene.client.get("/registry/secrets/shop/goes").is_some());
    scene.client.delete("/registry/secrets/shop/goes");
    let restored = crate::common::CommandResult::new("restore".into(), &restore.join().expect("it ends"));
    let report = restored.exits(2).says(&["deleted 1 key (/registry/secrets/shop/goes) again"]).json();
    let results: Vec<&Value> =
        report["keys"].as_array().expect("keys").iter().map(|key| &key["result"]).collect();
    assert_eq!(results, ["written", "deleted-again", "written"]);
}

#[test]
fn the_objects_of_an_uninstalled_release_come_back() {
    let scene = start_with_shop(&list_secrets(&["retired", "one", "two"]));
    scene.client.delete("/registry/secrets/shop/retired");
    (0..20).for_each(|number| scene.client.put("elsewhere", number.to_string()));
    for name in ["one", "two"] {
        scene.client.delete(format!("/registry/secrets/shop/{name}"));
    }
    scene.save("backup");
    let restored =
        scene.run("snapshot restore backup --kubernetes-namespace shop --before-deletion --yes").exits(0);
    assert!(restored.stdout.contains("secrets/retired"), "{}", restored.stdout);
    let is_back = ["retired", "one", "two"]
        .map(|name| scene.client.get(format!("/registry/secrets/shop/{name}")).is_some());
    assert_eq!(is_back, [false, true, true]);
}

#[test]
fn shared_objects_and_versions_that_no_object_has_are_hazards() {
    let owned = |uid: &str, other: &str| json!({ "uid": uid, "ownerReferences": [{ "uid": "db" }, { "uid": other }] });
    let mut objects = list_secrets(&["db", "web", "remade"]);
    objects.push(("configmaps/shop/shared".into(), owned("shared", "web")));
    objects.push(("configmaps/shop/half".into(), owned("half", "remade")));
    let scene = start_with_shop(&objects);
    let claim = |version: &str| json!({ "apiVersion": format!("resource.k8s.io/{version}") }).to_string();
    scene.client.put("/registry/resourceclaims/shop/gpu", claim("v1beta1"));
    scene.save("backup");
    scene.client.delete_tree("/registry");
    scene.client.put("/registry/secrets/shop/remade", json!({ "metadata": { "uid": "new" } }).to_string());
    scene.client.put("/registry/resourceclaims/a/gpu", claim("v1"));
    let restore =
        |more: &str| scene.run(&format!("snapshot restore backup --kubernetes-namespace shop --yes{more}"));
    restore("").exits(4).says(&["may delete shared as soon", "resourceclaims in resource.k8s.io/v1beta1"]);
    scene.client.put("/registry/resourceclaims/z/gpu", claim("v1beta1"));
    assert!(!restore("").exits(4).stderr.contains("v1beta1"));
    restore(" --accept=unchecked-objects").exits(0);
    scene.save("after");
    let half = scene.run("snapshot get after --key /registry/configmaps/shop/half -o json").exits(0).json();
    let value: Value =
        serde_json::from_str(half["keys"][0]["value"].as_str().expect("a value")).expect("JSON");
    assert_eq!(value["metadata"]["ownerReferences"], json!([{ "uid": "db" }]));
}
