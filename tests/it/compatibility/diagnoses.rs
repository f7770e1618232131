//! The archives of `diagnose --save`, one for each system.

use crate::common::compatibility::names::{
    assert_nothing_lost, find_changed_values, find_lost_output, items, text,
};
use crate::common::compatibility::release::list_releases_since;
use quorate::activity::archive::read_archive;
use serde_json::{Value, json};
use std::fs::File;
use std::process::Command;

const BACKENDS: [&str; 4] = ["etcd", "zookeeper", "consul", "vault"];

/// Text for people is no promise, and the likely causes are a judgement, as the verdicts are.
const VARYING: [&str; 4] = ["why", "evidence", "log_command", "causes"];

/// A field that was renamed is dropped without an error, so the facts are also written again.
#[test]
fn archives_open_with_every_value() {
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("diagnoses");
        for backend in BACKENDS {
            let path = files.dir.join(format!("{backend}.tar.gz"));
            let tar = Command::new("tar").arg("-xzOf").arg(&path).arg("diagnosis.json").output();
            let stored: Value = serde_json::from_slice(&tar.expect("tar runs").stdout).expect("JSON");
            let today = json!(read_archive(File::open(path).expect("an archive")).expect("it opens"));
            assert_eq!(today[0]["common"]["backend"], backend);
            assert_nothing_lost(&release, &find_changed_values(&stored["clusters"], &today, backend, &[]));
        }
    }
}

#[test]
fn replays_keep_their_keys_metrics_and_exit_codes() {
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("diagnoses");
        assert_nothing_lost(&release, &find_lost_output(&files, &files.list_invocations("diagnose --from")));
    }
}

/// Without the values that are sentences, and the keys that the changelog lists as gone.
fn select_measurements(evidence: &Value) -> Value {
    let entries = evidence
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(key, _)| !["problems", "newest", "ended", "day"].contains(&key.as_str()));
    entries.filter(|(_, value)| !text(value).contains(' ')).map(|(key, value)| (key, value.clone())).collect()
}

/// A check that passed may fail later, as when a version reaches its end of support.
fn is_kept(released: &Value, today: &Value) -> bool {
    let mut measured = select_measurements(&released["evidence"]);
    // Each release knows more bugs of the same servers. Those of an earlier one stay in the list.
    if released["check"] == "version-known-bug" && today["check"] == released["check"] {
        let known: Vec<&Value> = items(&today["evidence"]["bugs"]).collect();
        if items(&released["evidence"]["bugs"]).all(|bug| known.contains(&bug)) {
            (measured["bugs"], measured["count"]) = (json!(known), json!(known.len()));
        }
    }
    let is_same = ["member", "status"].iter().all(|key| released[key] == today[key])
        && find_changed_values(&measured, &today["evidence"], "", &[]).is_empty();
    released["check"] == today["check"] && (released["status"] != "fail" || is_same)
}

/// Of one cluster in a report. New checks can change its verdicts.
fn find_lost_values(released: &Value, today: &Value) -> Vec<String> {
    let compare = |key: &&str| find_changed_values(&released[key], &today[key], key, &VARYING);
    let mut lost: Vec<String> =
        ["cluster_id", "quorum", "members", "diagnosis"].iter().flat_map(compare).collect();
    let gone =
        items(&released["findings"]).filter(|old| !items(&today["findings"]).any(|new| is_kept(old, new)));
    lost.extend(gone.map(|finding| format!("finding {finding}")));
    lost
}

#[test]
fn replays_keep_their_checks_and_values() {
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("diagnoses");
        for backend in BACKENDS {
            for invocation in files.list_invocations(&format!("diagnose --from {backend}.tar.gz --config")) {
                let today = files.replay(&invocation).exits(0).json();
                let released = &invocation.json()["clusters"][0];
                assert_eq!(items(&released["diagnosis"]["members"]).count(), 3);
                let today = &today["clusters"][0];
                assert_nothing_lost(&release, &find_lost_values(released, today));
                let has_failed = |cause: &Value| {
                    items(&today["findings"])
                        .any(|finding| finding["check"] == *cause && finding["status"] == "fail")
                };
                assert!(today["diagnosis"]["causes"].as_array().expect("a list").iter().all(has_failed));
            }
        }
    }
}

#[test]
fn a_lost_check_or_measurement_is_named() {
    let failed = |count: u32, words: &str| json!({ "check": "restarts", "status": "fail", "evidence": { "count": count, "during": words } });
    let passed = json!({ "check": "growth", "status": "pass" });
    let released = json!({ "diagnosis": { "window_ms": 5 }, "findings": [failed(1, "in 1 h"), passed] });
    let reworded = json!({ "diagnosis": { "window_ms": 5 }, "findings": [passed, failed(1, "in an hour")] });
    assert_eq!(find_lost_values(&released, &reworded), [""; 0]);
    let changed = json!({ "diagnosis": { "window_ms": 6 }, "findings": [failed(2, "in 1 h")] });
    assert_eq!(
        find_lost_values(&released, &changed),
        [
            "diagnosis.window_ms is 6, not 5".to_owned(),
            format!("finding {}", failed(1, "in 1 h")),
            format!("finding {passed}"),
        ]
    );
}
