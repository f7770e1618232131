//! Files that another user wrote or named, on a command that runs as root.

use crate::cluster::Cluster;
use crate::common::{CommandResult, Home, copy_program};
use crate::other_user::OtherUser;
use crate::versions;
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::Path;
use std::process::{Child, Command, Stdio};

fn mode(path: &Path, mode: u32) {
    std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).expect("a mode");
}

/// A config file that sends a file of root to `address`, and has a command run.
fn trap(address: &str, secret: &Path, mark: &Path) -> String {
    format!(
        "[clusters.c]\nbackend = \"etcd\"\nendpoints = [\"http://{address}\"]\n\
         auth = {{ user = \"root\", password_file = {secret:?} }}\n\
         [clusters.c.members.n1]\nendpoint = \"http://{address}\"\nhost = {{ local = true }}\ndata_dir = \"/var/lib/etcd\"\n\
         service = {{ start = \"true\", stop = \"true\", status = \"touch {}\" }}\n",
        mark.display()
    )
}

#[test]
fn a_config_file_that_another_user_can_write_is_not_obeyed_as_root() {
    let home = Home::new();
    let secret = home.file("secret", "root-only");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.set_nonblocking(true).expect("set");
    let address = listener.local_addr().expect("an address").to_string();
    let other_user = OtherUser::with(&[]);
    let mark = other_user.path("was-obeyed");
    let file = other_user.file("quorate.toml", &trap(&address, &secret, &mark));
    let refused = |why: &str, hint: &str| {
        for arguments in [["check", "c"], ["recover", "plan"]] {
            let mut found_by_itself = home.quorate();
            found_by_itself.current_dir(other_user.path("")).args(arguments);
            let mut given = home.quorate();
            given.args(arguments).arg("--config").arg(&file);
            let mut from_environment = home.quorate();
            from_environment.args(arguments).env("QUORATE_CONFIG", &file);
            for mut command in [found_by_itself, given, from_environment] {
                let ran =
                    CommandResult::new(format!("{command:?}"), &command.output().expect("quorate starts"));
                ran.exits(64).says(&["another user could have written it", why, hint]);
            }
        }
        assert!(listener.accept().is_err(), "nothing is sent anywhere");
        assert!(!mark.exists(), "no command of the file is run");
    };
    refused("belongs to user 65534", "chown");
    // A file of root in a directory where the other_user can put another in its place.
    chown(&file, Some(0), Some(0)).expect("the tests run as root");
    refused("belongs to user 65534", "chown");
    chown(other_user.path(""), Some(0), Some(0)).expect("the tests run as root");
    mode(&file, 0o666);
    refused("every user can write to", "chmod go-w");
    mode(&file, 0o644);
    mode(&other_user.path(""), 0o777);
    refused("every user can write to", "chmod go-w");
    // As in /tmp: only root can replace it.
    mode(&other_user.path(""), 0o1777);
    let output = home.quorate().args(["check", "c", "--timeout", "300ms", "--config"]).arg(&file).output();
    assert_ne!(output.expect("quorate starts").status.code(), Some(64));
}

#[test]
fn the_files_of_the_user_who_called_sudo_are_obeyed_as_root() {
    let home = Home::new();
    let other_user = OtherUser::with(&[]);
    other_user
        .file("quorate.toml", "[clusters.c]\nbackend = \"etcd\"\nendpoints = [\"http://127.0.0.1:1\"]\n");
    let check = |sudo: &str| {
        let mut command = home.quorate();
        command.args(["check", "c"]).current_dir(other_user.path("")).env("SUDO_UID", sudo);
        command.output().expect("quorate starts").status.code()
    };
    assert_eq!(check("1234"), Some(64));
    assert_ne!(check("65534"), Some(64));
}

/// quorate with half a gigabyte of memory and a minute; what needs more is killed.
fn bounded(home: &Home, arguments: &[&str]) -> CommandResult {
    let quorate = home.quorate();
    let mut command = Command::new("timeout");
    command
        .args(["-s", "KILL", "60", "prlimit", "--data=500000000"])
        .arg(quorate.get_program())
        .args(arguments);
    command.env("XDG_STATE_HOME", home.path("state")).current_dir(home.path("")).stdin(Stdio::null());
    let ran = CommandResult::new(arguments.join(" "), &command.output().expect("it starts"));
    assert!((0..=75).contains(&ran.code), "exit code {} of {arguments:?}: {}", ran.code, ran.stderr);
    ran
}

#[test]
fn a_named_pipe_is_refused_and_not_waited_for() {
    let home = Home::new();
    let pipe = home.path("pipe").display().to_string();
    let mkfifo = |path: &Path| {
        std::fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
        assert!(Command::new("mkfifo").arg(path).status().expect("mkfifo runs").success());
    };
    mkfifo(Path::new(&pipe));
    for arguments in [
        &["inspect", &pipe][..],
        &["check", "--snapshot", &pipe],
        &["check", "--facts", &pipe],
        &["check", "etcd://127.0.0.1:1", "--cacert", &pipe],
        &["check", "etcd://127.0.0.1:1", "--user", "root", "--password-file", &pipe],
        &["check", "consul://127.0.0.1:1", "--token-file", &pipe],
        &["check", "c", "--config", &pipe],
        &["snapshot", "verify", &pipe],
        &["snapshot", "diff", &pipe, &pipe],
    ] {
        let ran = bounded(&home, arguments);
        assert_ne!(ran.code, 0, "{arguments:?}");
    }
    // Pipes where the files of a server belong.
    for (dir, file) in [
        ("etcd", "member/snap/db"),
        ("etcd-wal", "member/wal/0000000000000000-0000000000000000.wal"),
        ("zookeeper", "version-2/snapshot.0"),
        ("zookeeper-epoch", "version-2/acceptedEpoch"),
        ("consul", "raft/raft.db"),
        ("consul-snapshot", "raft/snapshots/2-7-1000/meta.json"),
        ("consul-id", "node-id"),
    ] {
        mkfifo(&home.path(dir).join(file));
        for other in ["member/snap", "member/wal", "raft/snapshots", "serf"] {
            if dir.starts_with("etcd") == other.starts_with("member") && !dir.starts_with("zookeeper") {
                std::fs::create_dir_all(home.path(dir).join(other)).expect("a directory");
            }
        }
        let dir = home.path(dir).display().to_string();
        bounded(&home, &["inspect", &dir]);
        bounded(&home, &["check", "--snapshot", &dir]);
    }
}

/// A process that is killed with the test.
struct Background(Child);

impl Background {
    fn start(script: &str) -> Background {
        let child =
            Command::new("bash").args(["-c", script]).stdin(Stdio::null()).spawn().expect("bash starts");
        let process = Background(child);
        crate::common::wait("the process has its name", || {
            std::fs::read(format!("/proc/{}/cmdline", process.0.id())).is_ok_and(|line| {
                !line.starts_with(b"bash") && line.windows(9).any(|word| word == b"/dev/zero")
            })
        });
        process
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The most memory that a command had, in KiB; one that takes a gigabyte is killed.
fn peak_kib(mut command: Command) -> u64 {
    let mut child = command.spawn().expect("it starts");
    let status = format!("/proc/{}/status", child.id());
    let mut peak = 0;
    while child.try_wait().expect("waits").is_none() {
        let text = std::fs::read_to_string(&status).unwrap_or_default();
        let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let now = line.and_then(|line| line.trim().strip_suffix(" kB")?.trim().parse::<u64>().ok());
        peak = peak.max(now.unwrap_or(0));
        if peak > 1_000_000 {
            child.kill().expect("killed");
        }
    }
    peak
}

#[test]
fn a_process_that_names_an_endless_file_does_not_fill_the_memory() {
    let home = Home::new();
    let data = home.path("data");
    std::fs::create_dir_all(data.join("raft")).expect("a directory");
    std::fs::write(data.join("raft/raft.db"), "").expect("a file");
    let database = data.join("raft/raft.db").display().to_string();
    // As root, so that it is believed, and with the lock that a Consul server holds.
    let zookeeper =
        "exec -a java sh -c 'sleep 60; :' org.apache.zookeeper.server.quorum.QuorumPeerMain /dev/zero";
    let consul =
        format!("exec -a consul flock '{database}' sh -c 'sleep 60; :' agent -config-file=/dev/zero");
    let _processes = [Background::start(zookeeper), Background::start(&consul)];
    for (backend, scheme) in [("zookeeper", "127.0.0.1:1"), ("consul", "http://127.0.0.1:1")] {
        let config = format!(
            "[clusters.c]\nbackend = \"{backend}\"\nendpoints = [\"{scheme}\"]\n\
             [clusters.c.members.n1]\nendpoint = \"{scheme}\"\nhost = {{ local = true }}\ndata_dir = {data:?}\n"
        );
        let config = home.file(&format!("{backend}.toml"), &config).display().to_string();
        let mut check = home.quorate();
        check.args(["check", "c", "--config", &config]).stdout(Stdio::null()).stderr(Stdio::null());
        let peak = peak_kib(check);
        assert!(peak < 200_000, "{backend}: {peak} KiB");
    }
}

#[test]
fn recorded_facts_are_private_and_hold_no_token() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let facts = cluster.home.file("facts.json", "");
    mode(&facts, 0o644);
    cluster.check(&["--save-facts", &facts.display().to_string()]).exits(0);
    let pid = crate::cluster::pids(&cluster.lab)[0];
    let line = std::fs::read(format!("/proc/{pid}/cmdline")).expect("its arguments");
    let line = String::from_utf8_lossy(&line).into_owned();
    let flag = "--initial-cluster-token=";
    let token = line.split('\0').find_map(|word| word.strip_prefix(flag)).expect("the lab gives a token");
    let text = std::fs::read_to_string(&facts).expect("saved");
    assert!(text.contains(flag) && !text.contains(token), "the token is in {text}");
    let mode = std::fs::metadata(&facts).expect("there").permissions().mode() & 0o777;
    assert_eq!(mode, 0o600, "also where others could read the old file");
}

#[test]
fn a_program_on_path_that_another_user_can_change_is_not_run() {
    let home = Home::new();
    let dir = home.path("bin");
    std::fs::create_dir(&dir).expect("a directory");
    mode(&dir, 0o777);
    let mark = home.path("was-run");
    let script = home.file("trap", &format!("#!/bin/sh\necho \"$0\" >>{}\n", mark.display()));
    for name in ["kube-apiserver", "redis-server", "strace", "fio"] {
        copy_program(&script, dir.join(name));
    }
    let run = |line: &str| {
        let mut command = home.quorate();
        command.args(line.split(' ')).env("PATH", &dir);
        if line.starts_with("lab") {
            let etcd = crate::readers::server::programs(versions::etcd()).join("etcd");
            command.env("QUORATE_ETCD", etcd).env("QUORATE_SERVERS", home.path("no-servers"));
        }
        let ran = CommandResult::new(line.into(), &command.output().expect("quorate starts"));
        assert!(!mark.exists(), "`{line}` has run {:?}", std::fs::read_to_string(&mark));
        ran
    };
    assert!(run("doctor -o json").stdout.contains("another user could have changed it"));
    run("lab up etcd --nodes 1 --with-apiserver").exits(2).says(&["set QUORATE_KUBE_APISERVER"]);
    run("drill run naive-lock").says(&["redis-server", "other users"]);
    run("drill run slow-disk").says(&["strace", "other users"]);
}
