//! The files about Vault. `stored_files.rs` opens those that the other systems have too.

use crate::common::compatibility::names::{
    assert_nothing_lost, find_changed_values, find_lost_output, items,
};
use crate::common::compatibility::release::list_releases_since;
use quorate::baseline::{format_baseline, parse_baseline};
use serde_json::{Value, json};

#[test]
fn commands_keep_their_keys_evidence_variables_and_exit_codes() {
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("files-vault");
        assert_nothing_lost(&release, &find_lost_output(&files, &files.list_invocations("")));
    }
}

#[test]
fn a_sealed_voter_does_not_serve() {
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("files-vault");
        for (name, state, serving, sealed) in [
            ("healthy", "healthy", 3, &[][..]),
            ("one-sealed", "at-risk", 2, &["n3"]),
            ("lost", "lost", 1, &[]),
        ] {
            let facts = format!("facts/vault-{name}.json");
            assert_eq!(files.read_json::<Value>(&facts)[0]["format"], 2);
            let report =
                files.run(&["check", "--facts", &facts, "--fail-on=never", "-o", "json"]).exits(0).json();
            let cluster = &report["clusters"][0];
            assert_eq!(cluster["quorum"]["state"], state);
            assert_eq!(cluster["quorum"]["serving"], serving, "{name}");
            let failed =
                items(&cluster["findings"]).filter(|one| one["check"] == "seal" && one["status"] == "fail");
            assert_eq!(
                failed.map(|finding| finding["member"].clone()).collect::<Value>(),
                json!(sealed),
                "{name}"
            );
        }
    }
}

#[test]
fn the_baseline_opens_with_every_value() {
    let to_json = |text: &str| json!(toml::from_str::<toml::Table>(text).expect("TOML"));
    for release in list_releases_since("0.3.0") {
        let files = release.open_archive("files-vault");
        let stored = std::fs::read_to_string(files.dir.join("baseline.toml")).expect("a baseline");
        let today = to_json(&format_baseline(&parse_baseline(&stored).expect("it opens")).expect("TOML"));
        assert_eq!((&today["format"], items(&today["members"]).count()), (&json!(2), 3));
        assert_nothing_lost(&release, &find_changed_values(&to_json(&stored), &today, "baseline.toml ", &[]));
    }
}
