//! Unfinished runs with each version of the plan. `journals.rs` resumes the plain recoveries.

use super::clients::assert_serves;
use super::journals::{open_killed_run, read_run, recover};
use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, items, text};
use crate::common::compatibility::release::{Release, list_releases_since};
use crate::common::{free_address, wait};
use crate::recover::helpers::Running;
use quorate::plan::journal::{JOURNAL_FILE, read_journal, recorded_plan};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

fn list_releases() -> Vec<Release> {
    list_releases_since("0.2.0")
}

/// The hash covers the JSON that today's program makes of the plan.
#[test]
fn each_version_opens_has_its_hash_and_shows_its_steps() {
    for release in list_releases() {
        let mut schemas = BTreeSet::new();
        for archive in ["recovery-etcd", "recovery-restart", "recovery-packed", "containers"] {
            let files = release.open_archive(archive);
            for status in files.list_invocations("recover status") {
                let today = files.replay(&status).exits(status.code).json();
                assert_nothing_lost(&release, &find_changed_values(&status.json(), &today, archive, &[]));
                assert_eq!(today["runs"][0]["state"], "unfinished");
                let state = status.env.get("XDG_STATE_HOME").map_or("state", |path| &path["{dir}/".len()..]);
                let run = files.dir.join(state).join("quorate/recover").join(text(&today["runs"][0]["run"]));
                let lines = read_journal(&run.join(JOURNAL_FILE)).expect("the journal opens");
                let plan = recorded_plan(&lines).expect("a plan");
                assert!(plan.is_intact(), "the plan of {} has another hash", plan.schema);
                schemas.insert(plan.schema.clone());
            }
        }
        assert!((2..=7).all(|version| schemas.contains(&format!("quorate.plan/v{version}"))), "{schemas:?}");
    }
}

fn a_run_is_resumed(name: &str) {
    for release in list_releases() {
        let site = open_killed_run(&release, name);
        recover(&site, "resume").exits(0);
        let run = read_run(&site);
        assert_eq!(run["state"], "finished");
        assert!(items(&run["steps"]).all(|step| step["state"] == "done"), "{run}");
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
