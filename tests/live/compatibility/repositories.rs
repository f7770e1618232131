//! The repositories of a release give back each moment, can be pruned, and are continued by today's shipper. Each archive has one
//! history twice: in `plain`, and in `encrypted`.

use super::site::Site;
use crate::common::compatibility::names::{assert_nothing_lost, find_changed_values, items, text};
use crate::common::compatibility::release::{Release, Unpacked, list_releases_since};
use crate::common::{pause_since, wait};
use crate::keys::{BackupLoader, Entry, Keys, Writer, describe_difference};
use crate::recover::helpers::Running;
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

const PLACES: [&str; 2] = ["plain", "encrypted"];

/// As scripts/recording/writers.py grants them.
const RECORDED_TTL_S: i64 = 86_400;

/// What the cluster had acknowledged. No write is within 2 s of its time.
#[derive(Deserialize)]
struct Moment {
    time: String,
    /// Consul reports none.
    revision: Option<i64>,
    /// No shipper was running at that time.
    is_caught_up: bool,
    keys: BTreeMap<String, String>,
    owners: BTreeMap<String, i64>,
}

impl Moment {
    fn to_keys(&self) -> Keys {
        let owner = |name| self.owners.get(name).copied().unwrap_or_default();
        let entries = self
            .keys
            .iter()
            .map(|(name, value)| (name.clone(), Entry { value: value.clone(), owner: owner(name) }));
        entries.collect()
    }
}

struct Repositories<'a> {
    files: &'a Unpacked,
    backend: &'a str,
    moments: Vec<Moment>,
    loader: BackupLoader,
}

impl<'a> Repositories<'a> {
    fn new(files: &'a Unpacked, backend: &'a str) -> Repositories<'a> {
        let expected: Value = files.read_json("expected.json");
        let loader = BackupLoader::new(backend, text(&expected["version"]));
        Repositories { files, backend, moments: files.read_json("moments.json"), loader }
    }

    fn last_keys(&self) -> Keys {
        self.moments.last().expect("a moment").to_keys()
    }

    /// Returns `rebuilt` of the report.
    #[track_caller]
    fn assert_rebuilds(&mut self, place: &str, moment: &[&str], wanted: &Keys) -> Value {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("rebuilt");
        let path = file.display().to_string();
        let args = ["snapshot", "rebuild", place, &path, "--identity=key.txt", "-o", "json"];
        let rebuilt = self.files.run(&[args.as_slice(), moment].concat()).exits(0).json()["rebuilt"].take();
        let content = self.loader.load(&file);
        assert!(
            content.keys == *wanted,
            "{place} {moment:?}: {}",
            describe_difference(&content.keys, wanted)
        );
        assert!(
            content.ttls.values().all(|ttl| *ttl == RECORDED_TTL_S),
            "{place} {moment:?}: {:?}",
            content.ttls
        );
        // Consul has only full snapshots, and nothing shows that its data stayed the same after one.
        assert!(
            self.backend == "consul" || rebuilt["earlier_because"].is_null(),
            "{place} {moment:?}: {rebuilt:#}"
        );
        rebuilt
    }

    fn assert_rebuilds_each_moment(&mut self, place: &str) {
        let mut asked = Vec::new();
        for moment in &self.moments {
            // etcd's changes have the time at which they reached the shipper.
            if !(moment.is_caught_up && self.backend == "etcd") {
                asked.push((format!("--to-time={}", moment.time), moment.to_keys()));
            }
            asked.extend(
                moment.revision.map(|revision| (format!("--to-revision={revision}"), moment.to_keys())),
            );
        }
        for (option, keys) in asked {
            self.assert_rebuilds(place, &[&option], &keys);
        }
    }
}

fn list_names(dir: &Path) -> BTreeSet<String> {
    let entries = std::fs::read_dir(dir).into_iter().flatten();
    entries.map(|entry| entry.expect("an entry").file_name().display().to_string()).collect()
}

fn list_releases() -> Vec<Release> {
    list_releases_since("0.2.0")
}

fn each_moment_is_rebuilt_and_the_last_one_also_after_pruning(backend: &str) {
    for release in list_releases() {
        let files = release.open_archive(&format!("repository-{backend}"));
        let mut repositories = Repositories::new(&files, backend);
        let last_keys = repositories.last_keys();
        for place in PLACES {
            repositories.assert_rebuilds_each_moment(place);
            files.run(&["snapshot", "prune", place, "--keep-last=1", "--yes"]).exits(0);
            let left = files.run(&["snapshot", "list", place, "-o", "json"]).exits(0).json();
            assert_eq!(items(&left["snapshots"]).count(), 1, "{left:#}");
            repositories.assert_rebuilds(place, &[], &last_keys);
        }
    }
}

cases!(each_moment_is_rebuilt_and_the_last_one_also_after_pruning {
    etcd("etcd"),
    zookeeper("zookeeper"),
    consul("consul"),
});

/// Under the host name of the recording: an address on loopback names the same cluster only on the same machine.
fn start_shipper(site: &Site, place: &str) -> Running {
    let mut command = Command::new("unshare");
    command.args(["--uts", "sh", "-c", r#"hostname localhost && exec "$@""#, "sh", "bin/quorate"]);
    command.args(["snapshot", "follow", "--config=lab/quorate.toml", "--to", place]);
    command.args((place == "encrypted").then_some("--encrypt-to=recipient.txt"));
    command.current_dir(&site.files.dir).env("XDG_STATE_HOME", site.files.dir.join("state"));
    command.stdin(Stdio::null());
    Running::in_home(&site.files.home, command)
}

fn is_shipped(site: &Site, place: &str, position: i64) -> bool {
    let listing = site.files.run(&["snapshot", "list", place, "-o", "json"]).exits(0).json();
    items(&listing["spans"]).any(|span| span["to"]["revision"].as_i64() >= Some(position))
}

/// Today's snapshots are removed, so that the moment needs the changes of both programs.
fn a_shipper_continues_the_history_as_root(backend: &str) {
    crate::needs::root();
    for release in list_releases() {
        let site = Site::open_repositories(&release, backend);
        let recorded = PLACES.map(|place| list_names(&site.files.dir.join(place)));
        site.files.run(&["lab", "start", "n1", "--wait"]).exits(0);
        let mut writer = Writer::connect(site.endpoints()[0]);
        let mut repositories = Repositories::new(&site.files, backend);
        let mut keys = repositories.last_keys();
        let mut shippers = PLACES.map(|place| start_shipper(&site, place));
        shippers.iter_mut().for_each(|shipper| shipper.says("shipping the changes"));
        let entry = Entry { value: "today".to_owned(), owner: 0 };
        let position = writer.put("continued", &entry);
        keys.insert("continued".to_owned(), entry.clone());
        let written = Instant::now();
        while written.elapsed().as_secs() < 2 {
            pause_since(written);
        }
        let later = writer.put("later", &entry);
        wait("the changes are shipped", || PLACES.iter().all(|place| is_shipped(&site, place, later)));
        for shipper in shippers {
            shipper.signal("-TERM");
            let (code, log) = shipper.ends();
            assert_eq!(code, 0, "{log}");
        }
        for (place, recorded) in PLACES.into_iter().zip(recorded) {
            let dir = site.files.dir.join(place);
            assert_eq!(list_names(&dir.join("quorate-changes")).len(), 1, "the histories of {place}");
            repositories.assert_rebuilds_each_moment(place);
            for name in list_names(&dir).difference(&recorded).filter(|name| dir.join(name).is_file()) {
                std::fs::remove_file(dir.join(name)).expect("removed");
            }
            let rebuilt = repositories.assert_rebuilds(place, &[&format!("--to-revision={position}")], &keys);
            assert!(rebuilt["changes"].as_u64() > Some(10), "{rebuilt:#}");
        }
    }
}

cases!(a_shipper_continues_the_history_as_root { etcd("etcd"), zookeeper("zookeeper") });

#[test]
fn a_shipper_of_consul_adds_to_the_snapshots_as_root() {
    crate::needs::root();
    for release in list_releases() {
        let site = Site::open_repositories(&release, "consul");
        site.files.run(&["lab", "start", "n1", "--wait"]).exits(0);
        let mut consul = Command::new(site.server_dir().join("consul"));
        consul.env_clear().env("CONSUL_HTTP_ADDR", site.endpoints()[0]).args([
            "kv",
            "put",
            "w/continued",
            "today",
        ]);
        wait("a write", || consul.output().expect("consul runs").status.success());
        let mut repositories = Repositories::new(&site.files, "consul");
        let mut keys = repositories.last_keys();
        keys.insert("continued".to_owned(), Entry { value: "today".to_owned(), owner: 0 });
        for place in PLACES {
            start_shipper(&site, place).says("saved ");
            repositories.assert_rebuilds(place, &[], &keys);
            repositories.assert_rebuilds_each_moment(place);
        }
    }
}

/// One is of this cluster. The other is of a cluster with certificates, and differs as it did for the release.
fn baselines_are_compared_as_before(backend: &str) {
    for release in list_releases() {
        let site = Site::open_repositories(&release, backend);
        site.files.run(&["lab", "start", "n1", "--wait"]).exits(0);
        let invocations = site.files.list_invocations("baseline diff");
        wait("the cluster matches its baseline", || site.files.replay(&invocations[0]).code == 0);
        for invocation in invocations {
            let today = site.files.replay(&invocation).exits(invocation.code).json();
            assert_nothing_lost(
                &release,
                &find_changed_values(&invocation.json(), &today, "baseline diff ", &[]),
            );
        }
    }
}

cases!(baselines_are_compared_as_before { etcd("etcd") } matrix { zookeeper("zookeeper"), consul("consul") });
