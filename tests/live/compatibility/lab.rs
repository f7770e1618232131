//! The lab of a release starts, serves and is removed. Invocations that need a server are replayed on it.

use super::clients::assert_serves;
use super::site::Site;
use crate::cluster::{alive, pids};
use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, find_lost_output};
use crate::common::compatibility::release::list_releases;

#[test]
fn a_stopped_lab_opens_starts_and_is_removed() {
    for release in list_releases() {
        let site = Site::open_lab(&release);
        let status = site.files.run(&["lab", "status", "-o", "json"]).exits(0).json();
        assert_nothing_lost(&release, &find_changed_values(&site.lab, &status["labs"][0], "lab.json ", &[]));
        site.files.run(&["lab", "start", "n1"]).exits(0);
        assert_serves(&site, &site.expected.keys, &[]);
        let status = site.files.run(&["lab", "status", "--member=n1", "-o", "json"]).exits(0).json();
        site.files.run(&["lab", "down"]).exits(0);
        assert!(!alive(pids(&status["labs"][0])[0]) && !site.files.dir.join("lab").exists());
    }
}

/// Among them: the file of `config init`, the variables of the clients, and what `lock exec` gives its command.
#[test]
fn commands_on_a_server_keep_their_keys_variables_and_exit_codes() {
    for release in list_releases() {
        let site = Site::open_lab(&release);
        site.files.run(&["lab", "start", "n1"]).exits(0);
        assert_serves(&site, &site.expected.keys, &[]);
        assert_nothing_lost(&release, &find_lost_output(&site.files, &site.files.list_invocations("")));
    }
}

#[test]
fn variables_of_lab_up_still_have_their_effect() {
    for release in list_releases() {
        let files = release.open_files();
        let mut invocations = files.list_invocations("lab up");
        invocations.retain(|invocation| !invocation.env.is_empty());
        assert!(!invocations.is_empty());
        assert_nothing_lost(&release, &find_lost_output(&files, &invocations));
    }
}
