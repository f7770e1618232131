//! The history of keys in a repository, a data directory and a snapshot.

use super::Scene;
use crate::common::wait;
use crate::versions;
use reqwest::Method;
use serde_json::json;

impl Scene {
    fn list_changes(&self, backup: &str, key: &str) -> String {
        let history =
            self.run(&format!("snapshot get {backup} --key @{key} --history -o json")).exits(0).json();
        let events = history["events"].as_array().expect("events").iter();
        events.filter_map(|event| event["change"].as_str()).collect::<Vec<_>>().join(" ")
    }

    fn data_dir(&self) -> String {
        format!("{}/n1/data", self.cluster.lab["dir"].as_str().expect("a directory"))
    }
}

cases!(the_moment_before_a_shipped_deletion_is_found { etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()) });

fn the_moment_before_a_shipped_deletion_is_found(system: &str, version: &str) {
    let scene = Scene::start(system, version, &[]);
    let client = &scene.client;
    for name in ["app/a", "app/b", "app/retired", "other/x"] {
        client.put(name, "first");
    }
    std::fs::create_dir(scene.cluster.home.path("repository")).expect("a directory");
    let _shipper = scene.spawn("snapshot follow ./repository");
    wait("the first snapshot", || scene.run("snapshot get repository --key @app/a").code == 0);
    client.delete("app/retired");
    scene.save("repository/");
    // A snapshot counts as complete a second after the time in its name.
    let after_save = jiff::Timestamp::now() + jiff::SignedDuration::from_secs(2);
    client.put("app/a", "last");
    client.delete_tree("app");
    client.put("other/x", "last");
    client.delete("other/x");
    client.put("end", "");
    wait("the changes", || scene.run("snapshot get repository --key @end").code == 0);
    assert_eq!(scene.list_changes("repository", "app/a"), "present changed deleted");
    wait("that time", || jiff::Timestamp::now() > after_save);
    let recent = format!("snapshot get repository --key @app/a --before-deletion --from-time {after_save}");
    assert_eq!(scene.run(&recent).exits(0).stdout, "last");
    scene.run("snapshot restore repository --prefix @app/ --yes").exits(4).says(&["--before-deletion"]);
    let restore = "snapshot restore repository --prefix @app/ --key @other/x --before-deletion --yes";
    scene.run(restore).exits(0);
    assert_eq!(client.read_all(&["app/a", "app/b", "app/retired", "other/x"]), "last first - last");
    scene.run(restore).exits(0).prints(&["Nothing to write."]);
    scene
        .run("snapshot restore repository --key @end --before-deletion --yes")
        .exits(4)
        .says(&["no deletion"]);
}

#[test]
fn consul_has_the_moments_of_its_snapshots_and_keeps_flags() {
    let scene = Scene::start("consul", versions::consul(), &[]);
    let client = &scene.client;
    std::fs::create_dir(scene.cluster.home.path("repository")).expect("a directory");
    for value in ["first", "last"] {
        client.on_consul(Method::PUT, &format!("kv/app/a?flags={}", u64::MAX), value);
        client.put("other", value);
        scene.save("repository/");
    }
    client.delete("app/a");
    scene.save("repository/");
    client.delete("other");
    assert_eq!(scene.list_changes("repository", "app/a"), "present changed deleted");
    let restored = scene.run("snapshot restore repository --prefix app/ --key other --before-deletion --yes");
    restored.exits(0).prints(&["after the end of the backup"]);
    assert_eq!(client.read_all(&["app/a", "other"]), "last last");
    assert_eq!(client.on_consul(Method::GET, "kv/app/a", "")[0]["Flags"], u64::MAX);

    client.delete("app/a");
    let listed = scene.run("snapshot get repository --key app/a --before-deletion -o json").exits(0).json();
    let last = listed["moments"][0]["rebuilt"]["base"].as_str().expect("a snapshot");
    std::fs::write(scene.cluster.home.path(last), "damaged").expect("is written");
    let restore = "snapshot restore repository --key app/a --before-deletion --yes";
    scene.run(restore).exits(4).says(&["--allow-inexact"]);
    scene.run(&format!("{restore} --allow-inexact")).exits(0);
    assert_eq!(client.read_all(&["app/a"]), "first");
}

for_each_system!(a_data_directory_has_the_deleted_value);

fn a_data_directory_has_the_deleted_value(system: &str, version: &str) {
    let scene = Scene::start(system, version, &[]);
    scene.client.put("app/a", "first");
    scene.client.put("app/a", "last");
    scene.client.delete("app/a");
    scene.client.put("end", "");
    let data = scene.data_dir();
    wait("the files have all writes", || scene.run(&format!("snapshot get {data} --key @end")).code == 0);
    scene.cluster.lab("kill", &["n1"]);
    assert_eq!(scene.list_changes(&data, "app/a"), "created changed deleted");
    scene.run(&format!("snapshot get {data} --key @app/a")).exits(1);
    assert_eq!(
        scene.run(&format!("snapshot get {data} --key @app/a --before-deletion")).exits(0).stdout,
        "last"
    );
    scene
        .run(&format!("snapshot get {data} --key @app/a --to-revision 0x900000000"))
        .exits(2)
        .says(&["only the moments"]);
    scene.run(&format!("snapshot restore {data} --key @end --yes")).exits(4).says(&["quorum"]);
}

#[test]
fn the_conditions_in_a_log_of_consul_are_decided_as_the_server_did() {
    let scene = Scene::start("consul", versions::consul(), &[]);
    let (client, mut random) = (&scene.client, fastrand::Rng::with_seed(1));
    let mut indexes = vec![0];
    for round in 0..300 {
        let count = random.usize(1..4);
        let make = |_| {
            let verb = [
                "set",
                "set",
                "cas",
                "cas",
                "delete",
                "delete-cas",
                "check-index",
                "check-not-exists",
                "get",
                "delete-tree",
            ][random.usize(..10)];
            let key = format!("k/{}/{}", round / 10, random.u8(..3));
            let (value, index) = (
                ["YQ==", "Yg=="][random.usize(..2)],
                indexes[random.usize(indexes.len().saturating_sub(2)..indexes.len())],
            );
            json!({ "KV": { "Verb": verb, "Key": key, "Value": value, "Index": if random.u8(..4) == 0 { 0 } else { index } } })
        };
        let answer = client.on_consul(
            Method::PUT,
            "txn",
            &json!((0..count).map(make).collect::<Vec<_>>()).to_string(),
        );
        indexes.extend(answer["Results"][0]["KV"]["ModifyIndex"].as_u64());
        // The server writes a snapshot to its own disk too.
        if round == 55 {
            scene.save("backup");
        }
    }
    client.put("k/large", vec![b'x'; 512 << 10]);
    let session = client.on_consul(Method::PUT, "session/create", "{}");
    let guarded = json!([{ "KV": { "Verb": "lock", "Key": "lock", "Session": session["ID"] } }, { "KV": { "Verb": "set", "Key": "guarded" } }]);
    client.on_consul(Method::PUT, "txn", &guarded.to_string());
    let live = client.on_consul(Method::GET, "kv/k/?recurse", "");
    scene.cluster.lab("kill", &["n1"]);
    let read = scene.run(&format!("snapshot get {} --prefix k/ -o json", scene.data_dir())).exits(0).json();
    let list = |keys: &serde_json::Value, fields: [&str; 4]| -> Vec<_> {
        keys.as_array().expect("keys").iter().map(|key| fields.map(|field| key[field].clone())).collect()
    };
    let live = list(&live, ["Key", "Value", "CreateIndex", "ModifyIndex"]);
    assert!(
        live.len() > 20
            && live == list(&read["keys"], ["key", "value_base64", "create_revision", "mod_revision"])
    );
    scene
        .run(&format!("snapshot get {} --key guarded", scene.data_dir()))
        .exits(2)
        .says(&["conditional write"]);
    scene.run(&format!("snapshot get {} --key lock", scene.data_dir())).exits(2).says(&["the lock lock"]);
}
