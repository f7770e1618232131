//! Recoveries that rebuild every server from the disk of n1 (plan versions 12 and 13), and one that lost n2 on its way.

use super::clients::{assert_serves, read_keys};
use super::journals::{assert_finished, forget_runs, open_killed_run, read_run, recover};
use super::site::Site;
use crate::common::compatibility::release::list_releases_since;

fn a_rebuild_is_resumed(backend: &str) {
    for release in list_releases_since("0.4.0") {
        let site = open_killed_run(&release, &format!("rebuilt-{backend}"));
        recover(&site, "resume").exits(0);
        assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &[]);
    }
}

cases!(a_rebuild_is_resumed { consul("consul"), zookeeper("zookeeper") });

/// No option names n2: only the record `assumed-dead` does.
fn resume_without_n2(site: &Site) {
    recover(site, "resume").exits(0);
    assert_eq!(read_run(site)["state"], "finished");
    let status = site.files.run(&["lab", "status", "-o", "json"]).json();
    assert_eq!(status["labs"][0]["members"][1]["state"], "exited");
    for member in [0, 2] {
        let found = read_keys(site, site.endpoints()[member]);
        assert!(site.expected.keys.iter().all(|key| found.get(key) == Some(key)), "{found:?}");
    }
}

#[test]
fn a_member_that_was_assumed_dead_stays_out() {
    for release in list_releases_since("0.4.0") {
        resume_without_n2(&open_killed_run(&release, "lost-member"));
    }
}

#[test]
fn a_member_that_was_assumed_dead_stays_out_after_a_takeover() {
    for release in list_releases_since("0.4.0") {
        let site = open_killed_run(&release, "lost-member");
        forget_runs(&site);
        resume_without_n2(&site);
    }
}
