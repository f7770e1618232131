//! The gate of the manual on the recordings of `tests/gate/run.py`: real clusters, seen from a runner that has only the client port.

use crate::common::{CommandResult, Home};
use serde_json::{Map, Value, json};
use std::path::Path;

const GATE: [&str; 4] = ["--only", "serving", "--fail-on", "warning"];
/// The recorded servers get known bugs as they age.
const DATA_GATE: [&str; 6] = ["--only", "data-safety", "--skip", "versions", "--fail-on", "warning"];

/// The facts of a shape, by state.
fn read_recording(shape: &str) -> Map<String, Value> {
    let file = std::fs::File::open(find_dir().join(format!("{shape}.json.gz"))).expect("a recording");
    serde_json::from_reader(std::io::BufReader::new(flate2::read::GzDecoder::new(file))).expect("JSON")
}

fn find_dir() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/gate/recorded")
}

fn run_check(facts: &Value, options: &[&str]) -> CommandResult {
    let (home, file) = (Home::new(), tempfile::NamedTempFile::new().expect("a file"));
    std::fs::write(&file, facts.to_string()).expect("it is written");
    let path = file.path().display().to_string();
    home.run(&[&["check", "--facts", &path], options].concat())
}

/// The exit code, and the report of the cluster.
fn check(facts: &Value, options: &[&str]) -> (i32, Value) {
    let run = run_check(facts, &[&["-o", "json"], options].concat());
    (run.code, run.json()["clusters"][0].take())
}

/// The same facts with a backup of that moment.
fn add_backup(facts: &Value) -> Value {
    let mut facts = facts.clone();
    let newest = json!({ "file": "a", "taken_at": facts[0]["taken_at"], "bytes": 1, "bytes_before": null });
    facts[0]["common"]["backups"] =
        json!({ "known": { "dir": "backups", "snapshots": 1, "newest": newest, "broken": [] } });
    facts
}

fn passes_only_when_healthy(system: &str) {
    let names = find_dir()
        .read_dir()
        .expect("recordings")
        .flatten()
        .map(|entry| entry.file_name().display().to_string());
    let shapes: Vec<String> =
        names.filter(|name| name.starts_with(system)).map(|name| name.replace(".json.gz", "")).collect();
    assert!(shapes.len() >= 5, "{shapes:?}");
    for shape in shapes {
        let states = read_recording(&shape);
        assert!(
            ["healthy", "dead-member", "lost-quorum"].iter().all(|state| states.contains_key(*state)),
            "{shape}"
        );
        for (state, facts) in states {
            let (code, report) = check(&facts, &GATE);
            let expected = match state.as_str() {
                "healthy" => 0..=0,
                // The only address may be gone with it.
                "lost-quorum" => 2..=3,
                _ => 1..=2,
            };
            assert!(expected.contains(&code), "{shape}, {state}: exit code {code}\n{report:#}");
            assert_eq!(report["verdicts"]["serving"] == "ok", state == "healthy", "{shape}, {state}");
            let (code, report) = check(&add_backup(&facts), &DATA_GATE);
            match state.as_str() {
                "healthy" => assert_eq!(code, 0, "{shape}: data-safety\n{report:#}"),
                "lost-quorum" => assert!(code >= 2, "{shape}: data-safety\n{report:#}"),
                _ => {}
            }
        }
    }
}

#[test]
fn etcd_passes_only_when_healthy() {
    passes_only_when_healthy("etcd");
}

#[test]
fn zookeeper_passes_only_when_healthy() {
    passes_only_when_healthy("zookeeper");
}

#[test]
fn consul_passes_only_when_healthy() {
    passes_only_when_healthy("consul");
}

#[test]
fn vault_passes_only_when_healthy() {
    passes_only_when_healthy("vault");
}

#[test]
fn what_is_out_of_sight_is_listed_and_decides_only_if_it_is_named() {
    let facts = &read_recording("etcd-tls")["healthy"];
    let (_, report) = check(facts, &GATE);
    let mut findings = report["findings"].as_array().expect("findings").iter();
    let unseen = findings.find(|finding| finding["check"] == "certificate-expiry").expect("a finding");
    assert_eq!((&unseen["status"], &unseen["out_of_sight"]), (&"unknown".into(), &true.into()));
    assert_eq!(check(facts, &["--only", "serving,certificate-expiry"]).0, 3);
}

#[test]
fn no_option_makes_a_verdict_better() {
    for (state, facts) in read_recording("zookeeper-default") {
        let verdicts = |options: &[&str]| check(&facts, options).1["verdicts"].take();
        assert_eq!(verdicts(&[]), verdicts(&["--fail-on", "warning"]), "{state}");
        assert_eq!(verdicts(&["--only", "even-voters"])["serving"] == "ok", state == "healthy", "{state}");
    }
}

#[test]
fn without_a_backup_only_the_gate_on_data_fails() {
    let facts = &read_recording("etcd-tls")["healthy"];
    run_check(facts, &DATA_GATE).exits(3).prints(&["no backup is known", "`snapshots`", "quorate backup"]);
    let (code, report) = check(facts, &["--only", "availability", "--skip", "versions"]);
    assert_eq!((code, &report["verdicts"]["data_safety"]), (0, &"unknown".into()), "{report:#}");
}

#[test]
fn settings_in_variables_do_not_fail_the_gate_of_a_runner() {
    let mut facts = add_backup(&read_recording("etcd-tls")["healthy"]);
    let members = facts[0]["native"]["etcd"]["members"].as_array_mut().expect("members");
    members.iter_mut().for_each(|member| member["vars"]["known"]["cmdline"] = json!(["/usr/bin/etcd"]));
    run_check(&facts, &DATA_GATE).exits(0).prints(&["environment variables"]);
    run_check(&facts, &["--only", "data-safety,unsafe-flags", "--skip", "versions", "--fail-on", "warning"])
        .exits(3);
}

#[test]
fn a_cluster_without_any_answer_fails_each_gate() {
    let mut facts = read_recording("etcd-tls")["lost-quorum"].clone();
    let members = facts[0]["common"]["members"].as_array_mut().expect("members");
    members.iter_mut().for_each(|member| member["reachable"] = false.into());
    for only in ["serving", "data-safety", "hardening", "snapshot-age"] {
        assert!(check(&add_backup(&facts), &["--only", only]).0 >= 2, "{only}");
    }
}

#[test]
fn the_action_is_the_gate_of_the_manual() {
    let action: Value = serde_saphyr::from_str(include_str!("../../action.yml")).expect("YAML");
    assert_eq!(
        [&action["inputs"]["only"]["default"], &action["inputs"]["fail-on"]["default"]],
        [GATE[1], GATE[3]]
    );
}

#[test]
fn merge_does_not_inherit_never() {
    let facts = &read_recording("etcd-tls")["lost-quorum"];
    let home = Home::new();
    home.file("part", &run_check(facts, &["-o", "json", "--fail-on", "never"]).exits(0).stdout);
    home.run(&["merge", "part"]).exits(2);
    home.run(&["merge", "part", "--fail-on", "never"])
        .exits(0)
        .prints(&["\nCRITICAL  ", "(--fail-on never)"]);
}

#[test]
fn a_gate_that_passes_has_no_red_annotation() {
    let facts = &read_recording("etcd-tls")["healthy"];
    let annotations = run_check(facts, &[&GATE[..], &["-o", "github"]].concat()).exits(0).stdout;
    assert!(annotations.contains("certificate-expiry"), "{annotations}");
    assert!(!annotations.contains("::error") && !annotations.contains("::warning"), "{annotations}");
}

#[test]
fn a_warning_does_not_hide_a_lost_quorum_that_was_not_selected() {
    let facts = &read_recording("etcd-tls")["lost-quorum"];
    let table = run_check(facts, &["--only", "version-known-bug"]).exits(2).stdout;
    assert!(table.contains("\nwarning   version-known-bug"), "{table}");
    assert!(table.contains("\nCRITICAL  quorum lost, which fails every gate"), "{table}");
}
