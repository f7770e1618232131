//! Config files, facts, manifests and drill evidence of a release open with all their values.

use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, items, text};
use crate::common::compatibility::release::{Release, Unpacked, list_releases, list_releases_since};
use quorate::facts::Facts;
use serde_json::{Value, json};

const BACKENDS: [&str; 3] = ["etcd", "zookeeper", "consul"];

/// The files of each release, with the systems that they are about.
fn open_all_files() -> impl Iterator<Item = (Release, Unpacked, &'static [&'static str])> {
    let open = |releases: Vec<Release>, archive: &'static str, backends: &'static [&'static str]| {
        releases.into_iter().map(move |release| {
            let files = release.open_archive(archive);
            (release, files, backends)
        })
    };
    open(list_releases(), "files", &BACKENDS).chain(open(
        list_releases_since("0.3.0"),
        "files-vault",
        &["vault"],
    ))
}

/// Where today's JSON of these invocations differs from that of the release.
fn find_changed_output(files: &Unpacked, command: &str, varying: &[&str]) -> Vec<String> {
    let invocations = files.list_invocations(command);
    let changed = invocations.iter().flat_map(|invocation| {
        let today = files.replay(invocation).exits(invocation.code).json();
        find_changed_values(&invocation.json(), &today, &format!("`{}` ", invocation.args.join(" ")), varying)
    });
    changed.collect()
}

#[test]
fn config_files_open_with_every_setting() {
    for (release, files, _) in open_all_files() {
        let mut lost = Vec::new();
        for invocation in files.list_invocations("config show --config config/") {
            let today = files.replay(&invocation).exits(0).json();
            let is_kept = |setting: &Value| {
                items(&today["settings"]).any(|now| find_changed_values(setting, now, "", &[]).is_empty())
            };
            let released = invocation.json();
            let written = items(&released["settings"]).filter(|setting| setting["source"] != "default");
            lost.extend(written.filter(|setting| !is_kept(setting)).map(Value::to_string));
        }
        assert_nothing_lost(&release, &lost);
    }
}

#[test]
fn thresholds_and_waivers_of_a_config_file_have_their_effect() {
    for release in list_releases() {
        let files = release.open_files();
        let explained = files.run(&["explain", "wal-fsync", "--config=config/full.toml", "-o", "json"]);
        let explained = explained.exits(0).json();
        let limit =
            items(&explained["checks"][0]["thresholds"]).find(|limit| limit["key"] == "fsync_p99_warn");
        assert_eq!(limit.expect("the threshold")["value"], 15.0);
        let check =
            "check --facts=facts/etcd-degraded.json --config=config/full.toml --only=quorum-margin -o json";
        let report = files.run(&check.split(' ').collect::<Vec<_>>()).json();
        assert_eq!(report["clusters"][0]["findings"][0]["waiver"]["reason"], "CHG-2");
    }
}

/// A field that was renamed is dropped without an error, so the facts are also written again.
#[test]
fn facts_open_with_every_value() {
    for (release, files, backends) in open_all_files() {
        let mut lost = Vec::new();
        for entry in std::fs::read_dir(files.dir.join("facts")).expect("a directory") {
            let path = entry.expect("an entry").path();
            let today = json!(files.read_json::<Vec<Facts>>(&path));
            let name = path.file_name().expect("a name").display().to_string();
            lost.extend(find_changed_values(&files.read_json(&path), &today, &name, &[]));
        }
        assert_nothing_lost(&release, &lost);
        for &backend in backends {
            let degraded = if backend == "vault" { "one-sealed" } else { "degraded" };
            for (state, serving) in [("healthy", 3), (degraded, 2)] {
                let facts = format!("--facts=facts/{backend}-{state}.json");
                let report =
                    files.run(&["check", &facts, "--only=quorum-lost", "-o", "json"]).exits(0).json();
                let cluster = &report["clusters"][0];
                assert_eq!(cluster["backend"], backend);
                assert_eq!(cluster["quorum"]["voters"], 3, "{facts}");
                assert_eq!(cluster["quorum"]["serving"], serving, "{facts}");
            }
        }
    }
}

#[test]
fn backups_are_listed_and_match_their_manifests() {
    for (release, files, backends) in open_all_files() {
        assert_nothing_lost(
            &release,
            &find_changed_output(&files, "snapshot list backups", &["age_seconds"]),
        );
        assert_nothing_lost(
            &release,
            &find_changed_output(&files, "snapshot verify", &["age_seconds", "duration_ms"]),
        );
        let verified = files.list_invocations("snapshot verify");
        assert_eq!(verified.len(), backends.len());
        for invocation in verified {
            let name = format!("{}.json", invocation.args[2]);
            let manifest: Value = files.read_json(&name);
            let today = json!(files.read_json::<quorate::offline::SnapshotManifest>(&name));
            assert_nothing_lost(&release, &find_changed_values(&manifest, &today, &name, &[]));
            let again = quorate::offline::SnapshotManifest::parse(manifest.to_string().as_bytes());
            let written = again.and_then(|manifest| manifest.to_bytes()).expect("it opens");
            let written: Value = serde_json::from_slice(&written).expect("JSON");
            assert_eq!(
                (text(&written["schema"]), &written["salvaged"]),
                ("quorate.snapshot/v3", &Value::Null)
            );
            let mut wrong = manifest;
            wrong["sha256"] = "0".repeat(64).into();
            std::fs::write(files.dir.join(&name), wrong.to_string()).expect("written");
            files.replay(&invocation).exits(2);
        }
    }
}

#[test]
fn drill_evidence_is_intact_and_counts() {
    for (release, files, backends) in open_all_files() {
        assert_nothing_lost(&release, &find_changed_output(&files, "drill show drill-", &[]));
        assert_nothing_lost(&release, &find_changed_output(&files, "drill list --evidence", &["scenarios"]));
        let verify = ["drill", "show", "--verify", "--evidence=drills"];
        files.run(&verify).exits(0);
        for backend in backends {
            files
                .run(&["drill", "due", "--evidence=drills", "--max-age=1000y", "--backend", backend])
                .exits(0);
        }
        let record = files.list_invocations("drill show drill-")[0].json();
        let sealed =
            files.dir.join("drills").join(text(&record["id"])).join(text(&record["files"][0]["path"]));
        std::fs::write(sealed, "changed").expect("written");
        files.run(&verify).exits(2);
    }
}

#[test]
fn a_changed_or_lost_value_is_named() {
    let released = json!({ "members": [{ "name": "n1", "term": 2, "age": 1 }] });
    let today = json!({ "members": [{ "name": "n2", "age": 5, "added": true }] });
    assert_eq!(
        find_changed_values(&released, &today, "", &["age"]),
        [r#".members[0].name is "n2", not "n1""#, ".members[0].term is null, not 2"]
    );
}
