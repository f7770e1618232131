//! Files of a newer quorate: each is named as that, stays as it is, and blocks only its own cluster.

use crate::cluster::Cluster;
use crate::common::{CommandResult, Home};
use crate::recover::oracle::take_disks;
use crate::versions;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

const NEWER: &str = "written by a newer quorate";

fn write_json(path: &Path, document: &Value) {
    fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
    fs::write(path, format!("{document}\n")).expect("written");
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).expect("readable")).expect("JSON")
}

/// Returns the changed document.
fn set_field(path: &Path, field: &str, value: Value) -> Value {
    let mut document = read_json(path);
    document[field] = value;
    write_json(path, &document);
    document
}

#[track_caller]
fn assert_newer(result: CommandResult, code: i32) -> CommandResult {
    let result = result.exits(code);
    let text = format!("{}{}", result.stdout, result.stderr);
    // Tables wrap their lines.
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    assert!(words.contains(NEWER) && !words.contains("damaged"), "{text}");
    result
}

fn write_journal(home: &Home, run: &str, plan: &Value) -> PathBuf {
    let path = home.path("state/quorate/recover").join(run).join("journal.jsonl");
    let record = json!({ "kind": "plan", "hash": plan["hash"], "plan": plan });
    write_json(
        &path,
        &json!({ "seq": 1, "time": "2030-01-01T00:00:00Z", "prev": "0".repeat(64), "record": record }),
    );
    path
}

/// Has only the fields that every version keeps.
fn newer_plan(run: &str, cluster: &str, cluster_id: &Value) -> Value {
    json!({ "schema": "quorate.plan/v99", "run_id": run, "cluster": cluster, "cluster_id": cluster_id })
}

fn last_run_file(cluster: &Cluster) -> PathBuf {
    cluster.home.path("state/quorate/last-run-etcd-etcd.json")
}

#[test]
fn a_newer_run_blocks_only_its_own_cluster() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    let plan = cluster.run(&["recover", "plan", "-o", "json"]).exits(0).json();

    // Of this cluster: a later version, and version 1 with an unknown operation.
    let mut extended = plan.clone();
    extended["steps"][0]["action"] = json!({ "later-operation": {} });
    for newer in [newer_plan("own", "etcd", &plan["cluster_id"]), extended.clone()] {
        let journal = write_journal(&cluster.home, "own", &newer);
        let before = read_json(&journal);
        for command in ["plan", "run --dry-run", "run --yes", "resume --yes", "rollback --yes --run own"] {
            let args: Vec<&str> = ["recover"].into_iter().chain(command.split(' ')).collect();
            assert_newer(cluster.run(&args), 4).says(&["run own"]);
        }
        assert_newer(cluster.run(&["recover", "status", "etcd"]), 3);
        assert_eq!(read_json(&journal), before);
    }
    for verb in ["resume", "rollback"] {
        assert_newer(cluster.home.run(&["recover", verb, "--yes", &cluster.target()]), 4);
    }
    // Under another name, its id still matches.
    let journal = write_journal(&cluster.home, "own", &newer_plan("own", "renamed", &plan["cluster_id"]));
    assert_newer(cluster.run(&["recover", "run", "--yes"]), 4);
    fs::remove_file(&journal).expect("removed");

    // A marker, as another machine leaves it.
    let data_dir = cluster.lab["members"][0]["data_dir"].as_str().expect("a path");
    let marker = PathBuf::from(format!("{data_dir}.quorate-own.begun"));
    write_json(&marker, &json!({ "format": 2, "run": "own", "cluster_id": plan["cluster_id"] }));
    let refused = assert_newer(cluster.run(&["recover", "run", "--yes"]), 4);
    assert!(!refused.stderr.contains("touch"), "no advice to end it by hand: {}", refused.stderr);

    // Its journal is here, under a name and an id that the cluster no longer has.
    write_json(&marker, &json!({}));
    write_journal(&cluster.home, "own", &newer_plan("own", "renamed", &json!("abc")));
    assert_newer(cluster.run(&["recover", "plan"]), 4).says(&["run own of cluster renamed"]);
    write_json(&marker, &json!({ "format": 2, "run": "own", "cluster_id": plan["cluster_id"] }));

    // Its journal says that it has ended.
    write_journal(&cluster.home, "own", &newer_plan("own", "etcd", &plan["cluster_id"]));
    let ended = fs::read_to_string(&journal).expect("readable") + "{\"record\":{\"kind\":\"rolled-back\"}}\n";
    fs::write(&journal, ended).expect("written");

    set_field(&last_run_file(&cluster), "format", json!(2));
    assert_newer(cluster.run(&["recover", "run", "--yes"]), 4);
    set_field(&last_run_file(&cluster), "format", json!(1));

    // Of another cluster.
    extended["cluster"] = json!("other");
    extended["cluster_id"] = json!("abc");
    let others = [
        write_journal(&cluster.home, "other-1", &newer_plan("other-1", "other", &json!("abc"))),
        write_journal(&cluster.home, "other-2", &extended),
    ];
    let before = others.each_ref().map(|path| read_json(path));
    let status = assert_newer(cluster.run(&["recover", "status", "other"]), 3);
    assert!(status.stdout.contains("later-operation"), "{}", status.stdout);
    let runs = cluster.run(&["recover", "status", "-o", "json"]).exits(0).json();
    assert_eq!([&runs["runs"][0]["state"], &runs["runs"][0]["damage"]], [&json!("newer"), &Value::Null]);
    cluster.run(&["recover", "run", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(others.each_ref().map(|path| read_json(path)), before);
    assert_eq!(read_json(&marker)["format"], 2);
}

#[test]
fn a_snapshot_with_a_newer_manifest_is_kept_and_not_trusted() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    cluster.wait_for_quorum_state("healthy");
    fs::create_dir(cluster.home.path("backups")).expect("a directory");
    for name in ["backups/a.db", "backups/b.db", "backups/c.db"] {
        cluster.run(&["snapshot", "save", "--to", name]).exits(0);
    }
    let manifest = cluster.home.path("backups/a.db.json");
    let newer = set_field(&manifest, "schema", json!("quorate.snapshot/v4"));
    let orphan = cluster.home.path("backups/gone.db.json");
    write_json(&orphan, &newer);

    assert_newer(cluster.home.run(&["snapshot", "verify", "backups/a.db"]), 3);
    assert_newer(cluster.home.run(&["snapshot", "list", "backups", "-o", "json"]), 0);
    assert_newer(cluster.run(&["snapshot", "save", "--to", "backups/a.db", "--rename-existing"]), 4);
    assert_newer(cluster.run(&["recover", "plan", "--snapshot", "backups/a.db"]), 4);
    assert_newer(cluster.home.run(&["snapshot", "prune", "backups", "--keep-last", "1", "--yes"]), 0);
    let is_left = |name: &&str| cluster.home.path("backups").join(name).exists();
    assert!(is_left(&"a.db"));
    assert_eq!(["b.db", "c.db"].into_iter().filter(is_left).count(), 1, "the others are still pruned");
    assert_eq!([read_json(&manifest), read_json(&orphan)], [newer.clone(), newer]);
}

#[test]
fn newer_records_of_checks_and_jobs_are_not_replaced() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    cluster.wait_for_quorum_state("healthy");
    let newer = set_field(&last_run_file(&cluster), "format", json!(2));
    cluster.check(&[]).says(&["warning", NEWER]);
    assert_eq!(read_json(&last_run_file(&cluster)), newer);
    let facts = cluster.home.path("facts.json");
    write_json(&facts, &json!([{ "format": 4 }]));
    cluster.check(&["--save-facts", "facts.json"]).exits(64).says(&["the facts file was written by a newer"]);
    assert_eq!(read_json(&facts), json!([{ "format": 4 }]));

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let record = r#"{"format":2}"#;
    runtime
        .block_on(async { cluster.client().await.put("quorate.lock/last/job", record, None).await })
        .expect("put");
    let elect = |name: &str, options: &[&str]| {
        cluster.home.run(
            &[&["elect", "run", "--config", cluster.config(), name], options, &["--", "touch", name]]
                .concat(),
        )
    };
    assert_newer(elect("job", &[]), 125);
    assert_newer(elect("job", &["--every", "1h"]), 125);
    assert_newer(cluster.run(&["elect", "show", "job"]), 4);
    assert!(!cluster.home.path("job").exists(), "the job did not run");
    elect("other", &[]).exits(0);
    cluster.run(&["elect", "show", "other"]).exits(0);
}

#[test]
fn newer_labs_do_not_break_the_other_labs() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let home = &cluster.home;
    let labs = home.path("state/quorate/labs");
    // In each lab, another one of its three files is newer.
    let names = ["a-entry", "a-marker", "a-state"];
    for name in names {
        let dir = labs.join(name);
        let version = |of: &str| if name == of { 2 } else { 1 };
        let entry = |of: &str| json!({ "format": version(of), "name": name, "dir": dir, "made_dir": true });
        write_json(&labs.join(format!("{name}.json")), &entry("a-entry"));
        write_json(&dir.join(".quorate-lab"), &entry("a-marker"));
        if name == "a-state" {
            write_json(&dir.join("lab.json"), &json!({ "schema": "quorate.lab/v2" }));
        }
        assert_newer(home.run(&["lab", "status", name]), 4);
        assert_newer(home.run(&["lab", "kill", name, "n1"]), 4);
        assert_newer(home.run(&["lab", "down", name]), 4);
    }
    let status = assert_newer(home.run(&["lab", "status", "-o", "json"]), 0).json();
    assert_eq!(status["labs"][0]["name"], "etcd");
    assert_eq!(status["newer"].as_array().map(Vec::len), Some(3));
    assert_newer(home.run(&["lab", "down", "--all"]), 4);
    assert!(!labs.join("etcd").exists());
    for name in names {
        assert!(labs.join(format!("{name}.json")).exists() && labs.join(name).join(".quorate-lab").exists());
    }
}

#[test]
fn a_newer_config_or_facts_file_is_named_as_that() {
    let home = Home::new();
    home.file("one.toml", "format = 1\n");
    home.run(&["config", "show", "--config", "one.toml"]).exits(0);
    home.file("two.toml", "later = true\nformat = 999\n");
    assert_newer(home.run(&["config", "show", "--config", "two.toml"]), 64);

    let mut facts = read_json(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/facts/lost.json"));
    facts[0].as_object_mut().expect("an object").remove("format");
    write_json(&home.path("one.json"), &facts);
    home.run(&["check", "--facts", "one.json"]).exits(2);
    write_json(&home.path("two.json"), &json!([{ "format": 4, "common": "another shape" }]));
    assert_newer(home.run(&["check", "--facts", "two.json"]), 64);
}
