//! The drills of locks, on real servers and databases.

use crate::common::{CommandResult, Home, wait};
use serde_json::Value;
use std::fs::{File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// A home in which the databases of a drill have their files: what is left there was forgotten.
struct Place {
    home: Home,
    temporary: PathBuf,
}

impl Place {
    fn new() -> Place {
        let home = Home::new();
        let temporary = home.path("tmp");
        std::fs::create_dir(&temporary).expect("a directory");
        // The databases do not run as root.
        for dir in [home.path(""), temporary.clone()] {
            std::fs::set_permissions(dir, Permissions::from_mode(0o755)).expect("ours");
        }
        Place { home, temporary }
    }

    fn drill(&self, scenario: &str, options: &[&str]) -> Command {
        let mut quorate = self.home.quorate();
        quorate.env("TMPDIR", &self.temporary).args(["drill", "run", scenario]).args(options);
        quorate
    }

    /// Each expectation of the drill, with what was found.
    fn run(&self, scenario: &str, backend: &str) -> Vec<String> {
        let output =
            self.drill(scenario, &["--backend", backend, "-o", "json"]).output().expect("quorate starts");
        let record = CommandResult::new(scenario.into(), &output).exits(0).json();
        assert_eq!((&record["verdict"], &record["backend"]), (&"pass".into(), &backend.into()), "{record:#}");
        self.is_clean();
        let expectations = record["expectations"].as_array().expect("a list").iter();
        let text = |value: &Value| value.as_str().expect("text").to_owned();
        expectations.map(|one| format!("{}: {}", text(&one["what"]), text(&one["found"]))).collect()
    }

    /// Nothing of the drill runs on, and its files are removed.
    fn is_clean(&self) {
        assert!(self.home.has_no_lab());
        let left: Vec<_> = std::fs::read_dir(&self.temporary).expect("readable").collect();
        assert!(left.is_empty(), "{left:?}");
        let own = self.home.path("").display().to_string();
        let processes = std::fs::read_dir("/proc").expect("readable").flatten();
        let arguments =
            processes.map(|entry| std::fs::read(entry.path().join("cmdline")).unwrap_or_default());
        let mut arguments = arguments.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        assert_eq!(arguments.find(|arguments| arguments.contains(&own)), None);
    }
}

#[track_caller]
fn shows(found: &[String], words: &str) {
    assert!(found.iter().any(|line| line.contains(words)), "`{words}` is missing: {found:#?}");
}

fn loses_updates_without_tokens(backend: &str) {
    let found = Place::new().run("naive-lock", backend);
    shows(&found, "Redis: the acknowledged payment of B is lost: balance 120 instead of 130");
    shows(&found, "C takes it while B works");
    shows(&found, &format!("lock of {backend} without a token: the acknowledged payment of B is lost"));
    shows(&found, "PostgreSQL refuses the late write of A: SQLSTATE FE001");
    shows(&found, "no payment is lost: balance 130");
}

cases!(loses_updates_without_tokens { etcd("etcd"), consul("consul"), zookeeper("zookeeper") });

#[test]
fn a_missing_database_is_named() {
    let place = Place::new();
    let without = place.drill("naive-lock", &[]).env("PATH", place.home.path("empty")).output();
    let ran = CommandResult::new("naive-lock".into(), &without.expect("quorate starts"));
    ran.exits(4).says(&["redis-server", "install the package"]);
}

#[test]
fn writes_of_two_leaders_never_overlap() {
    let found = Place::new().run("singleton-job", "etcd");
    shows(&found, "the database refuses the late write of replica");
    shows(&found, "accepted writes of two leaders never overlap");
    assert_eq!(found.iter().filter(|line| line.contains("takes over from")).count(), 3, "{found:#?}");
}

#[test]
fn an_interrupted_drill_leaves_no_replica() {
    let place = Place::new();
    let messages = place.home.path("messages");
    let mut drill = place.drill("singleton-job", &[]);
    let drill = drill.stdout(Stdio::null()).stderr(File::create(&messages).expect("a file")).spawn();
    let mut drill = drill.expect("quorate starts");
    // The hardest time: the leader and its job are stopped, another replica works.
    wait("a leader is paused", || {
        std::fs::read_to_string(&messages).expect("readable").contains("is paused")
    });
    let pid = rustix::process::Pid::from_child(&drill);
    rustix::process::kill_process(pid, rustix::process::Signal::INT).expect("signalled");
    assert_eq!(drill.wait().expect("it ends").code(), Some(2));
    place.is_clean();
}
