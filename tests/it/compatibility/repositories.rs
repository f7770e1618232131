//! The repositories of a release. `tests/live/compatibility/repositories.rs` loads what they give back into servers.

use crate::common::compatibility::names::{
    assert_nothing_lost, find_changed_values, find_lost_output, items,
};
use crate::common::compatibility::release::list_releases_since;
use serde_json::Value;

#[test]
fn snapshots_are_listed_and_commands_keep_their_keys() {
    for release in list_releases_since("0.2.0") {
        for backend in ["etcd", "zookeeper", "consul"] {
            let files = release.open_archive(&format!("repository-{backend}"));
            for invocation in files.list_invocations("snapshot list") {
                let (released, today) = (invocation.json(), files.replay(&invocation).exits(0).json());
                let changed = find_changed_values(
                    &released["snapshots"],
                    &today["snapshots"],
                    backend,
                    &["age_seconds"],
                );
                assert_nothing_lost(&release, &changed);
                let find_end = |listing: &Value| {
                    items(&listing["spans"]).last().map(|span| span["to"]["revision"].clone())
                };
                assert_eq!(find_end(&today), find_end(&released), "{today:#}");
            }
            for invocation in files.list_invocations("snapshot") {
                assert_nothing_lost(&release, &find_lost_output(&files, &[invocation]));
                let _ = std::fs::remove_dir_all(files.dir.join("new"));
                ["new", "new.json"].iter().for_each(|name| drop(std::fs::remove_file(files.dir.join(name))));
            }
        }
    }
}
