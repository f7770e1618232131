//! Ctrl-C at a terminal ends a shell script that runs quorate, at whatever moment it comes.

use super::{lock_exec, read_lines};
use crate::cluster::{Cluster, alive};
use crate::common::wait;
use crate::versions;
use rustix::process::{Pid, Signal, kill_process};
use std::fs::File;
use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// Writes the process ids of the command, its guard and quorate.
const WRITE_PIDS: &str = "echo $$ $PPID $(ps -o ppid= -p $PPID) > pids";

/// bash at a terminal: it runs quorate, and then records the exit code.
struct Script<'a> {
    cluster: &'a Cluster,
    terminal: Child,
    command: u64,
    guard: u64,
    quorate: u64,
}

impl Script<'_> {
    /// Returns when `job` has run [`WRITE_PIDS`].
    fn start<'a>(cluster: &'a Cluster, arguments: &str, job: &str) -> Script<'a> {
        let home = &cluster.home;
        let quorate = format!("{} {arguments} --config {}", env!("CARGO_BIN_EXE_quorate"), cluster.config());
        home.file("job.sh", job);
        home.file("script.sh", &format!("{quorate} -- sh job.sh\necho $? > code\n"));
        for name in ["pids", "code"] {
            home.file(name, "");
        }
        let mut terminal = Command::new("script");
        // Below a shell with job control, as if it were typed. Without one, the kernel continues a paused quorate.
        terminal.args(["-qec", "exec env --default-signal=INT bash -mc 'bash script.sh; :'", "/dev/null"]);
        terminal.current_dir(home.path("")).stdin(Stdio::piped());
        terminal.stdout(File::create(home.path("screen")).expect("a file"));
        let terminal = terminal.spawn().expect("script, of util-linux, runs");
        let mut pids = Vec::new();
        wait("the command runs", || {
            pids = read_lines(&home.path("pids")).concat().split(' ').flat_map(str::parse).collect();
            pids.len() == 3
        });
        Script { cluster, terminal, command: pids[0], guard: pids[1], quorate: pids[2] }
    }

    fn screen(&self) -> String {
        read_lines(&self.cluster.home.path("screen")).join("\n")
    }

    /// The terminal sends the signal before it shows `^C`.
    fn press_ctrl_c(&mut self) {
        self.terminal.stdin.as_mut().expect("piped").write_all(b"\x03").expect("typed");
        wait("the terminal shows it", || self.screen().contains("^C"));
    }

    /// quorate learns of the signal and of the end of the command at once, as on a busy machine.
    fn press_ctrl_c_while_quorate_is_paused(&mut self) {
        signal(self.quorate, Signal::STOP);
        self.press_ctrl_c();
        wait("the command has ended", || !alive(self.command) && !alive(self.guard));
        signal(self.quorate, Signal::CONT);
    }

    /// The exit code of quorate if the script went on after it.
    fn wait_for_end(&mut self) -> Option<String> {
        wait("the script ends", || self.terminal.try_wait().expect("a child").is_some());
        read_lines(&self.cluster.home.path("code")).pop()
    }

    #[track_caller]
    fn assert_interrupted(mut self) {
        assert_eq!(self.wait_for_end(), None, "the script went on: {}", self.screen());
    }
}

impl Drop for Script<'_> {
    fn drop(&mut self) {
        let _ = self.terminal.kill();
        let _ = self.terminal.wait();
    }
}

fn signal(pid: u64, signal: Signal) {
    kill_process(Pid::from_raw(pid as i32).expect("a process id"), signal).expect("signalled");
}

fn is_sleeping(pid: u64) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| stat.contains(") S "))
}

#[test]
fn ctrl_c_ends_the_command_and_the_script() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let job = format!("{WRITE_PIDS}; exec sleep 1000");
    for arguments in ["lock exec job", "elect run job"] {
        for press in [Script::press_ctrl_c, Script::press_ctrl_c_while_quorate_is_paused] {
            let mut script = Script::start(&cluster, &format!("{arguments} --ttl 5m"), &job);
            press(&mut script);
            script.assert_interrupted();
            let next = lock_exec(&cluster, &["--max-wait", "0", "job"], &["true"]).output().expect("it runs");
            assert!(next.status.success(), "the lock was given back");
        }
    }
    // The lock cannot be given back.
    let mut script = Script::start(&cluster, "lock exec job --ttl 5m", &job);
    cluster.lab("kill", &["n1"]);
    script.press_ctrl_c();
    script.assert_interrupted();
}

#[test]
fn a_command_that_handles_ctrl_c_decides_the_exit_code() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let job = format!("trap 'exit 7' INT; {WRITE_PIDS}; while :; do sleep 0.05; done");
    for press in [Script::press_ctrl_c, Script::press_ctrl_c_while_quorate_is_paused] {
        let mut script = Script::start(&cluster, "lock exec job --ttl 5m", &job);
        press(&mut script);
        assert_eq!(script.wait_for_end().as_deref(), Some("7"), "{}", script.screen());
    }
}

#[test]
fn ctrl_c_while_the_lock_is_given_back_ends_the_script() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let job = format!("{WRITE_PIDS}; until [ -e done ]; do sleep 0.05; done");
    let mut script = Script::start(&cluster, "lock exec job --ttl 5m", &job);
    cluster.lab("pause", &["n1"]);
    cluster.home.file("done", "");
    wait("quorate waits for the cluster", || !alive(script.guard) && is_sleeping(script.quorate));
    script.press_ctrl_c();
    cluster.lab("resume", &["n1"]);
    script.assert_interrupted();
}

#[test]
fn no_command_is_started_after_ctrl_c() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let job = format!("[ -e pressed ] && touch late; [ -s pids ] || {WRITE_PIDS}");
    let mut script = Script::start(&cluster, "elect run job --every 2s --ttl 5m", &job);
    // The second run is due, and quorate waits for the cluster to record it. Other moments must have the same result.
    std::thread::sleep(Duration::from_millis(500));
    cluster.lab("pause", &["n1"]);
    std::thread::sleep(Duration::from_secs(2));
    script.press_ctrl_c();
    cluster.home.file("pressed", "");
    cluster.lab("resume", &["n1"]);
    script.assert_interrupted();
    assert!(!cluster.home.path("late").exists());
}
