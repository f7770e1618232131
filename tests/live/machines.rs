//! Machines with a real systemd, each in namespaces of its own. They start from the Debian of this computer, so nothing has
//! to be installed for them.

mod default_settings;
mod rolling_upgrade;
mod start_failures;
mod gate;
mod way_out;
mod next_start;

use crate::common::{CommandResult, wait};
use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

const NAMES: [&str; 3] = ["m1", "m2", "m3"];

struct Machines {
    /// In memory: its file system must be another one than that of the Debian.
    dir: TempDir,
    /// Their names and addresses exist once on a computer.
    _turn: File,
}

impl Machines {
    /// None of them runs yet.
    fn new() -> Machines {
        let turn = File::create("/run/quorate-machines.lock").expect("a file");
        turn.lock().expect("locked");
        let dir = tempfile::Builder::new().prefix("quorate-it-").tempdir_in("/dev/shm").expect("a directory");
        let machines = Machines { dir, _turn: turn };
        let share = machines.path("share");
        fs::create_dir(&share).expect("made");
        crate::common::copy_program(env!("CARGO_BIN_EXE_quorate"), share.join("quorate"));
        machines
    }

    /// Puts the programs or jars of a server where all machines see them.
    fn share_server(&self, version: &str) {
        self.share_server_in(version, "share");
    }

    fn share_server_in(&self, version: &str, place: &str) {
        fs::create_dir_all(self.path(place)).expect("made");
        let server = Command::new(root().join("scripts/servers")).args(["--quiet", version]).output();
        let server = String::from_utf8(server.expect("scripts/servers runs").stdout).expect("text");
        let dir = server.trim().split('\t').nth(2).expect("a directory");
        for file in fs::read_dir(dir).expect("readable").flatten() {
            let name = file.file_name().into_string().expect("UTF-8");
            if name.ends_with(".jar") || name.starts_with("etcd") || name == "consul" {
                fs::copy(file.path(), self.path(place).join(name)).expect("copied");
            }
        }
    }

    /// Starts etcd as an enabled unit on all of them.
    fn start_etcd() -> Machines {
        let machines = Machines::new();
        machines.share_server("etcd@3.6.18");
        NAMES.iter().for_each(|name| machines.install_etcd(name));
        // Each is up when its etcd is, and that needs a quorum.
        let boots = NAMES.map(|name| machines.boot(name));
        boots.into_iter().for_each(|mut boot| assert!(boot.wait().expect("waits").success()));
        machines
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Of the services of this computer none is started.
    fn prepare_units(&self, name: &str) -> PathBuf {
        let units = self.path(name).join("changes/etc/systemd/system");
        fs::create_dir_all(units.join("default.target.wants")).expect("made");
        let target = "[Unit]\nRequires=basic.target\nAfter=basic.target\nAllowIsolate=yes\n";
        fs::write(units.join("default.target"), target).expect("written");
        units
    }

    fn install_etcd(&self, name: &str) {
        let units = self.prepare_units(name);
        let cluster = NAMES.map(|name| format!("{name}=http://{}:2380", address(name))).join(",");
        let (client, peer) =
            (format!("http://{}:2379", address(name)), format!("http://{}:2380", address(name)));
        let unit = format!(
            "[Service]\nType=notify\nRestart=always\nExecStart=/opt/share/etcd --name {name} --data-dir /var/lib/etcd \
             --listen-client-urls {client} --advertise-client-urls {client} --listen-peer-urls {peer} \
             --initial-advertise-peer-urls {peer} --initial-cluster {cluster}\n[Install]\nWantedBy=default.target\n"
        );
        fs::write(units.join("etcd.service"), unit).expect("written");
        symlink("../etcd.service", units.join("default.target.wants/etcd.service")).expect("enabled");
    }

    fn script(&self, words: &[&str]) -> Command {
        let mut command = Command::new(root().join("scripts/machines/machine"));
        command.args(words).env("MACHINES", self.dir.path()).env("BASE", "/").stdin(Stdio::null());
        command
    }

    fn boot(&self, name: &str) -> Child {
        self.script(&["boot", name, &address(name)]).spawn().expect("bash runs")
    }

    fn run(&self, name: &str, command: &str) -> CommandResult {
        let output =
            self.script(&["run", name, "sh", "-c", &format!("PATH=/opt/share:$PATH; {command}")]).output();
        CommandResult::new(command.to_owned(), &output.expect("bash runs"))
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        NAMES.iter().for_each(|name| drop(self.script(&["wipe", name]).status()));
    }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn address(name: &str) -> String {
    format!("10.78.0.2{}", &name[1..])
}

/// Two machines are lost, the third is rebooted, and nothing is known there but what quorate finds.
#[test]
fn a_rebooted_survivor_with_systemd_is_recovered_as_root() {
    crate::needs::root();
    let machines = Machines::start_etcd();
    machines.run("m1", "etcdctl --endpoints=10.78.0.21:2379 put kept 1").exits(0);
    for (verb, name) in [("wipe", "m2"), ("wipe", "m3"), ("cut", "m1")] {
        assert!(machines.script(&[verb, name]).status().expect("bash runs").success());
    }
    let mut boot = machines.boot("m1");
    wait("etcd runs again", || {
        let plan = machines.run("m1", "quorate recover plan");
        assert!(
            !plan.stderr.contains("assume-dead=m1") && !plan.stderr.contains("assume-dead m1"),
            "{}",
            plan.stderr
        );
        // In the first second, systemd does not answer.
        assert!(
            !plan.stderr.contains("no server of etcd") || plan.stderr.contains("systemd did not report"),
            "{}",
            plan.stderr
        );
        machines.run("m1", "pgrep -x etcd").code == 0
    });
    let recovered =
        machines.run("m1", "quorate recover run --yes --assume-dead=m2 --assume-dead=m3").exits(0);
    assert!(recovered.stdout.contains("quorate member add --peer-urls=http://10.78.0.22:2380 m2"));
    let kept = machines.run("m1", "etcdctl --endpoints=10.78.0.21:2379 get kept --print-value-only").exits(0);
    assert_eq!(kept.stdout, "1\n");
    assert_eq!(
        machines.run("m1", "systemctl is-active etcd; systemctl is-enabled etcd").stdout,
        "active\nenabled\n"
    );
    // The unit has told systemd that it is ready.
    machines.run("m1", "systemctl is-system-running --wait | grep -E 'running|degraded'").exits(0);
    boot.wait().expect("waits");
}
