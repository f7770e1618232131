//! Check names, JSON keys, metrics and exit codes.

use crate::common::compatibility::names::{Names, add_evidence, add_report_evidence};
use crate::common::compatibility::names::{assert_nothing_lost, find_lost_names, find_lost_output};
use crate::common::compatibility::release::{Invocation, Unpacked, list_releases};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// Variables have a test of their own.
fn replay_invocations(is_wanted: impl Fn(&Invocation) -> bool) {
    for release in list_releases() {
        let files = release.open_files();
        let mut invocations = files.list_invocations("");
        invocations.retain(|invocation| invocation.env.is_empty() && is_wanted(invocation));
        assert!(!invocations.is_empty());
        assert_nothing_lost(&release, &find_lost_output(&files, &invocations));
    }
}

#[test]
fn schemas_keep_their_keys_types_and_values() {
    replay_invocations(|invocation| invocation.starts_with("schema"));
}

#[test]
fn reports_keep_their_keys_evidence_metrics_and_exit_codes() {
    replay_invocations(|invocation| invocation.starts_with("check"));
}

#[test]
fn other_commands_keep_their_keys_names_and_exit_codes() {
    replay_invocations(|invocation| !invocation.starts_with("schema") && !invocation.starts_with("check"));
}

/// Recorded facts with some other values, and what the release found in them.
#[derive(Deserialize)]
struct Variant {
    facts: String,
    /// By JSON pointer.
    edits: BTreeMap<String, Value>,
    backend: String,
    findings: Value,
}

fn apply_edits(files: &Unpacked, variant: &Variant) -> Value {
    let [mut facts]: [Value; 1] = files.read_json(&variant.facts);
    for (pointer, value) in &variant.edits {
        *facts.pointer_mut(pointer).expect("a recorded value") = value.clone();
    }
    facts
}

#[test]
fn rare_findings_keep_their_evidence() {
    for release in list_releases() {
        let files = release.open_files();
        let variants: Vec<Variant> = files.read_json("variants.json");
        let mut released = Names::new();
        for variant in &variants {
            add_evidence(&variant.backend, &variant.findings, &mut released);
        }
        let clusters: Value = variants.iter().map(|variant| apply_edits(&files, variant)).collect();
        std::fs::write(files.dir.join("changed.json"), clusters.to_string()).expect("written");
        let ran = files.run(&["check", "--facts=changed.json", "--fail-on=never", "-o", "json"]).exits(0);
        let mut today = Names::new();
        add_report_evidence(&ran.json(), &mut today);
        assert_nothing_lost(&release, &find_lost_names(&released, &today));
    }
}

/// What is reported if the release had printed `made_up` in the place of `real`.
#[track_caller]
fn find_lost_after_renaming(files: &Unpacked, command: &str, real: &str, made_up: &str) -> Vec<String> {
    let mut recorded = files.list_invocations(command).into_iter();
    let mut invocation = recorded.find(|invocation| invocation.stdout.contains(real)).expect("it is printed");
    invocation.stdout = invocation.stdout.replace(real, made_up);
    find_lost_output(files, &[invocation])
}

#[test]
fn a_lost_key_check_metric_or_exit_code_is_named() {
    let files = list_releases()[0].open_files();
    let report = "check --facts facts/consul-lost.json";
    for (command, real, made_up, named) in [
        ("schema check", "\"needed\"", "\"made_up\"", "schema check .clusters[].quorum.made_up"),
        ("schema check", "\"at-risk\"", "\"made-up\"", "schema check .clusters[].quorum.state = \"made-up\""),
        (report, "\"needed\"", "\"made_up\"", "quorate.check/v1 .clusters[].quorum.made_up"),
        (report, "\"needed\"", "\"made_up\"", "check quorum-lost of consul fails with evidence.made_up"),
        (report, "quorate_quorum_needed", "made_up", "metric made_up gauge"),
        (report, "member=\"", "made_up=\"", "metric quorate_member_reachable with label made_up"),
        ("explain", "\"wal-fsync\"", "\"made-up\"", "check made-up of etcd"),
        ("explain", "\"fsync_p99_warn\"", "\"made_up\"", "policy.made_up in ms"),
        ("runbook", "\"fencing\"", "\"made-up\"", "runbook made-up"),
    ] {
        let lost = find_lost_after_renaming(&files, command, real, made_up);
        assert!(lost.iter().any(|name| name == named), "`{named}` is not in {lost:#?}");
        assert!(lost.iter().all(|name| name.contains("made")), "{lost:#?}");
    }
    let mut invocation = files.list_invocations("size").remove(0);
    invocation.code = 9;
    assert_eq!(find_lost_output(&files, &[invocation]), ["`quorate size 5 -o json` exits with 0, not 9: "]);
}
