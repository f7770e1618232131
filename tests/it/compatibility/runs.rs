//! Unfinished runs with each version of the plan, the copies of their journals, and their upkeep locks.

use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, items, text};
use crate::common::compatibility::release::{Release, list_releases_since};
use quorate::backend::upkeep_mark::UpkeepMark;
use quorate::plan::journal::{JOURNAL_FILE, list_lost_members, read_journal, recorded_plan};
use quorate::plan::shared::{Entry, StoredRun};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The first release that has the archive, its name, and the versions of its plans up to release 0.4.0.
const ARCHIVES: [(&str, &str, &[u32]); 14] = [
    ("0.2.0", "recovery-etcd", &[2]),
    ("0.2.0", "recovery-restart", &[3]),
    ("0.2.0", "recovery-packed", &[4]),
    ("0.2.0", "containers", &[5, 6, 7]),
    ("0.3.0", "sudo", &[8]),
    ("0.3.0", "pods", &[9]),
    ("0.3.0", "recovery-keys-etcd", &[10]),
    ("0.3.0", "recovery-keys-zookeeper", &[10]),
    ("0.3.0", "recovery-keys-consul", &[10]),
    ("0.3.0", "recovery-vault", &[11]),
    ("0.4.0", "recovery-rebuilt-consul", &[12]),
    ("0.4.0", "recovery-rebuilt-zookeeper", &[13]),
    ("0.4.0", "recovery-keys-counter", &[14]),
    ("0.4.0", "recovery-lost-member", &[2]),
];

/// A release, and an archive that was not recorded for it. These need hosts of their own.
const NOT_RECORDED: [(&str, &str); 3] = [("0.4.0", "containers"), ("0.4.0", "sudo"), ("0.4.0", "pods")];

/// Up to 0.4.0, a release wrote the lowest version that a plan needs. Later releases write their current one.
fn find_written_version(release: &Release, lowest: u32) -> u32 {
    match release.version.as_str() {
        "0.2.0" | "0.3.0" | "0.4.0" => lowest,
        _ => 15,
    }
}

/// Returns the schema of each run. A journal opens only if its plan has its hash.
fn open_runs(release: &Release, archive: &str) -> Vec<String> {
    let files = release.open_archive(archive);
    let mut schemas = Vec::new();
    for status in files.list_invocations("recover status") {
        let today = files.replay(&status).exits(status.code).json();
        assert_nothing_lost(release, &find_changed_values(&status.json(), &today, archive, &[]));
        let shown = &today["runs"][0];
        assert_eq!(shown["state"], "unfinished");
        let state = status.env.get("XDG_STATE_HOME").map_or("state", |path| &path["{dir}/".len()..]);
        let run = files.dir.join(state).join("quorate/recover").join(text(&shown["run"]));
        let lines = read_journal(&run.join(JOURNAL_FILE)).expect("the journal opens");
        let plan = recorded_plan(&lines).expect("a plan");
        assert_eq!(items(&shown["steps"]).count(), plan.steps.len());
        schemas.push(plan.schema.clone());
    }
    schemas
}

#[test]
fn each_version_opens_has_its_hash_and_shows_its_steps() {
    for (first, archive, versions) in ARCHIVES {
        for release in list_releases_since(first) {
            let is_recorded = !NOT_RECORDED.contains(&(release.version.as_str(), archive));
            assert_eq!(release.has_archive(archive), is_recorded, "{archive} of {}", release.version);
            if is_recorded {
                let name_schema =
                    |version| format!("quorate.plan/v{}", find_written_version(&release, version));
                let schemas: Vec<String> = versions.iter().copied().map(name_schema).collect();
                assert_eq!(open_runs(&release, archive), schemas, "{archive} of {}", release.version);
            }
        }
    }
}

fn list_paths(dir: &Path) -> Vec<PathBuf> {
    std::fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("an entry").path()).collect()
}

fn find_journal_copies(dir: &Path) -> Vec<PathBuf> {
    if dir.extension().is_some_and(|ending| ending == "journal") {
        return vec![dir.to_owned()];
    }
    list_paths(dir).iter().filter(|path| path.is_dir()).flat_map(|path| find_journal_copies(path)).collect()
}

#[test]
fn copies_of_journals_open_with_every_value() {
    let first = ["etcd", "zookeeper", "consul", "vault", "restart", "packed"].map(|name| ("0.3.0", name));
    let later = ["rebuilt-consul", "rebuilt-zookeeper", "lost-member"].map(|name| ("0.4.0", name));
    for (since, name) in first.into_iter().chain(later) {
        for release in list_releases_since(since) {
            let files = release.open_archive(&format!("recovery-{name}"));
            let copies = find_journal_copies(&files.dir.join("lab"));
            assert!(!copies.is_empty(), "recovery-{name} has no copy of its journal");
            for dir in copies {
                let is_entry = |path: &PathBuf| {
                    path.file_stem().is_some_and(|stem| !stem.as_encoded_bytes().starts_with(b"plan-"))
                };
                let last = list_paths(&dir).into_iter().filter(is_entry).max().expect("an entry");
                let entry: Entry = files.read_json(&last);
                let lost = find_changed_values(&files.read_json(&last), &json!(entry), name, &["format"]);
                assert_nothing_lost(&release, &lost);
                let path = dir.join(format!("plan-{}.json", entry.plan));
                let run = StoredRun { entry, unread: Vec::new(), is_marked_over: false };
                assert!(!run.is_over(), "{}", dir.display());
                let plan = run.parse_plan(&std::fs::read(&path).expect("its plan")).expect("the plan opens");
                assert_nothing_lost(
                    &release,
                    &find_changed_values(&files.read_json(&path), &json!(plan), name, &[]),
                );
            }
        }
    }
}

#[test]
fn a_member_that_was_assumed_dead_is_read_from_the_journal() {
    for release in list_releases_since("0.4.0") {
        let files = release.open_archive("recovery-lost-member");
        let run = list_paths(&files.dir.join("state/quorate/recover"));
        let journal = run.iter().map(|dir| dir.join(JOURNAL_FILE)).find(|path| path.exists());
        let lines = read_journal(&journal.expect("a journal")).expect("the journal opens");
        assert_eq!(list_lost_members(&lines), ["n2"]);
    }
}

#[test]
fn upkeep_locks_open_with_every_value() {
    for (first, archive, has_work) in
        [("0.2.0", "recovery-restart", false), ("0.3.0", "recovery-keys-etcd", true)]
    {
        for release in list_releases_since(first) {
            let stored: Value = release.open_archive(archive).read_json("mark.json");
            let mark = UpkeepMark::parse(stored.to_string().as_bytes()).expect("the lock opens");
            assert_eq!(mark.work.is_some(), has_work);
            let today = serde_json::from_slice(&mark.to_bytes()).expect("JSON");
            assert_nothing_lost(&release, &find_changed_values(&stored, &today, "mark.json ", &["format"]));
        }
    }
}
