//! A salvaged snapshot with a loss, beside an older backup of the same cluster.

use crate::common::compatibility::names::{
    assert_nothing_lost, find_changed_values, find_lost_output, items,
};
use crate::common::compatibility::release::{Release, Unpacked, list_releases_since};
use quorate::offline::read_manifest;
use serde_json::{Value, json};

const SNAPSHOT: &str = "backups/rescued.db";

fn open_salvages() -> impl Iterator<Item = (Release, Unpacked)> {
    list_releases_since("0.4.0").into_iter().map(|release| {
        let files = release.open_archive("salvage");
        (release, files)
    })
}

#[test]
fn its_manifest_opens_with_every_value() {
    for (release, files) in open_salvages() {
        let stored: Value = files.read_json(format!("{SNAPSHOT}.json"));
        assert_ne!(items(&stored["salvaged"]["loss"]).count(), 0);
        let today = json!(read_manifest(&files.dir.join(SNAPSHOT)).expect("it opens"));
        assert_nothing_lost(&release, &find_changed_values(&stored, &today, "manifest ", &[]));
        for command in ["snapshot list", "snapshot verify"] {
            let invocation = files.list_invocations(command).remove(0);
            let today = files.replay(&invocation).exits(invocation.code).json();
            let varying = ["age_seconds", "duration_ms"];
            assert_nothing_lost(
                &release,
                &find_changed_values(&invocation.json(), &today, command, &varying),
            );
        }
    }
}

/// quorate does not read the file of the loss again, but scripts do.
#[test]
fn the_same_damage_gives_the_same_statement_of_loss() {
    for (release, files) in open_salvages() {
        assert_nothing_lost(&release, &find_lost_output(&files, &files.list_invocations("snapshot salvage")));
        let stored: Value = files.read_json(format!("{SNAPSHOT}.loss.json"));
        let today: Value = files.read_json("new.db.loss.json");
        assert!(stored["loss"].is_object());
        assert_nothing_lost(&release, &find_changed_values(&stored["loss"], &today["loss"], "loss", &[]));
    }
}

#[test]
fn it_is_not_pruned_and_does_not_displace_the_backup() {
    for (_, files) in open_salvages() {
        let count_files = || std::fs::read_dir(files.dir.join("backups")).expect("a directory").count();
        assert_eq!(count_files(), 5);
        files.run(&["snapshot", "prune", "./backups", "--keep-last=1", "--yes"]).exits(0);
        assert_eq!(count_files(), 5);
    }
}
