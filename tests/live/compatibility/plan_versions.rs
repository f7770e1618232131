//! Unfinished runs with the plan versions 3 and 4. `journals.rs` resumes the plain recoveries.

use super::clients::assert_serves;
use super::journals::{assert_finished, open_killed_run, read_run, recover};
use crate::common::compatibility::release::{Release, list_releases_since};
use crate::common::{free_address, wait};
use crate::recover::helpers::Running;
use serde_json::Value;
use std::process::Command;

fn list_releases() -> Vec<Release> {
    list_releases_since("0.2.0")
}

fn a_run_is_resumed(name: &str) {
    for release in list_releases() {
        let site = open_killed_run(&release, name);
        recover(&site, "resume").exits(0);
        assert_finished(&site);
        assert_serves(&site, &site.expected.keys, &[]);
    }
}

cases!(a_run_is_resumed { restart("restart"), packed_backup("packed") });

/// A mark counts for two minutes, so it gets today's time.
#[test]
fn the_mark_of_a_restart_holds_back_alerts_and_a_rollback_starts_the_member() {
    for release in list_releases() {
        let site = open_killed_run(&release, "restart");
        let address = free_address();
        let mut serve = site.files.home.quorate();
        serve
            .arg("serve")
            .arg(format!("--listen={address}"))
            .arg("--config")
            .arg(site.files.dir.join("lab/quorate.toml"));
        let _exporter = Running::in_home(&site.files.home, serve);
        let mut probe = Command::new("curl");
        probe.args(["-s", "--noproxy", "*", "-m", "60", &format!("http://{address}/probe?target=etcd")]);
        let mut mark: Value = site.files.read_json("mark.json");
        wait("the exporter reports the restart", || {
            mark["written_at"] = jiff::Timestamp::now().to_string().into();
            let mut put = Command::new(
                site.server_dir().join("etcd").canonicalize().expect("a link").with_file_name("etcdctl"),
            );
            put.args(["--endpoints", site.endpoints()[0], "put", "quorate.upkeep", &mark.to_string()]);
            put.output().expect("etcdctl runs");
            let metrics = String::from_utf8(probe.output().expect("curl runs").stdout).expect("text");
            metrics.lines().any(|line| {
                line.starts_with("quorate_upkeep_running")
                    && line.contains(r#"kind="restart""#)
                    && line.ends_with(" 1")
            })
        });
        recover(&site, "rollback").exits(0);
        assert_eq!(read_run(&site)["state"], "rolled back");
        assert_serves(&site, &site.expected.keys, &[]);
    }
}
