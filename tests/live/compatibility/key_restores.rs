//! A release was killed in a key restore, after it had replaced one key and created some of the others.

use super::clients::{assert_serves, create_sequential_child, put_etcd_key, read_keys};
use super::journals::{assert_finished, forget_runs, open_killed_run, read_run, recover};
use super::site::Site;
use crate::common::compatibility::names::text;
use crate::common::compatibility::release::{Release, list_releases_since};
use crate::common::pause_since;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Instant;

/// Of the keys of the backup.
fn read_restored_keys(site: &Site) -> BTreeMap<String, String> {
    let mut found = read_keys(site, site.endpoints()[0]);
    found.retain(|key, _| site.expected.keys.contains(key));
    found
}

fn open_killed_restore(release: &Release, backend: &str) -> Site {
    let site = open_killed_run(release, &format!("keys-{backend}"));
    let found = read_restored_keys(&site);
    assert!((2..site.expected.keys.len()).contains(&found.len()), "it is not half done: {found:?}");
    site
}

fn is_resumed_and_then_taken_back(backend: &str) {
    for release in list_releases_since("0.3.0") {
        let site = open_killed_restore(&release, backend);
        recover(&site, "resume").exits(0);
        let run = assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &[]);
        let id = text(&run["run"]);
        site.files.run(&["recover", "rollback", "--run", id, "--yes", "--config=lab/quorate.toml"]).exits(0);
        assert_eq!(read_restored_keys(&site), site.expected.replaced);
    }
}

cases!(is_resumed_and_then_taken_back { etcd("etcd") } matrix { zookeeper("zookeeper"), consul("consul") });

fn is_rolled_back(backend: &str) {
    for release in list_releases_since("0.3.0") {
        let site = open_killed_restore(&release, backend);
        recover(&site, "rollback").exits(0);
        assert_eq!(read_run(&site)["state"], "rolled back");
        assert_eq!(read_restored_keys(&site), site.expected.replaced);
    }
}

cases!(is_rolled_back { etcd("etcd") } matrix { zookeeper("zookeeper"), consul("consul") });

/// Plan version 14. In the backup, `/w` has had 40 children, and has none.
#[test]
fn a_resumed_restore_raises_the_counter_of_a_znode() {
    for release in list_releases_since("0.4.0") {
        let site = open_killed_restore(&release, "counter");
        recover(&site, "resume").exits(0);
        assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &[]);
        let number = create_sequential_child(site.endpoints()[0], "/w");
        assert!(number >= 40, "{number} is given out again");
    }
}

/// The lock has version 2. It is renewed as its holder would do.
#[test]
fn its_upkeep_lock_keeps_another_operator_out() {
    for release in list_releases_since("0.3.0") {
        let site = open_killed_restore(&release, "etcd");
        forget_runs(&site);
        let before = read_restored_keys(&site);
        let mut mark: Value = site.files.read_json("mark.json");
        let mut renew = || {
            mark["written_at"] = jiff::Timestamp::now().to_string().into();
            put_etcd_key(site.endpoints()[0], "quorate.upkeep", &mark.to_string());
        };
        renew();
        let restore =
            ["snapshot", "restore", "backup", "etcd", "--prefix=key", "--yes", "--config=lab/quorate.toml"];
        let refused = std::thread::scope(|scope| {
            let other = scope.spawn(|| site.files.run(&restore));
            while !other.is_finished() {
                let renewed = Instant::now();
                renew();
                pause_since(renewed);
            }
            other.join().expect("it has run")
        });
        refused.exits(4).says(&[text(&mark["holder"]["operator"]), text(&mark["work"]), text(&mark["run"])]);
        assert_eq!(read_restored_keys(&site), before);
    }
}
