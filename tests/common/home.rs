//! quorate in a home of its own, with ports that no other test has.

use super::output::CommandResult;
use serde_json::Value;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU16, Ordering};
use tempfile::TempDir;

/// The user `nobody`.
pub const OTHER_USER: u32 = 65534;

/// Variables of the user that would change what a test sees.
const FOREIGN: &[&str] =
    &["QUORATE_CONFIG", "QUORATE_EVIDENCE", "NO_COLOR", "CLICOLOR_FORCE", "XDG_CONFIG_HOME"];

/// The default of 2 s is too short on a busy machine. A check of a silent member takes all of it.
const CHECK_TIMEOUT: &str = "--timeout=8s";

/// Ports that no other home or process uses: the port of a killed member must stay free until it starts
/// again.
struct Ports {
    first: u16,
    count: u16,
    /// Its name is taken for all processes of tests.
    _claim: UnixListener,
}

impl Ports {
    fn take_for_home() -> Ports {
        Ports::take(20_000, 80, 100)
    }

    fn take_for_process() -> Ports {
        Ports::take(28_000, 32, 125)
    }

    /// One of `blocks` blocks of `count` ports, from port `base` on.
    fn take(base: u16, blocks: u16, count: u16) -> Ports {
        let claim = |block| {
            let first = base + block * count;
            let name = SocketAddr::from_abstract_name(format!("quorate-it-ports-{first}")).ok()?;
            Some(Ports { first, count, _claim: UnixListener::bind_addr(&name).ok()? })
        };
        // Servers of a process of tests that was killed may still run.
        let start = std::process::id() as u16 % blocks;
        (start..blocks).chain(0..start).find_map(claim).expect("fewer tests run at a time")
    }

    fn range(&self) -> String {
        format!("{}-{}", self.first, self.first + self.count - 1)
    }
}

/// A directory for state and files of one test. Labs in it are taken down with it, also after a panic.
pub struct Home {
    dir: TempDir,
    /// Released after the labs are gone.
    ports: Ports,
}

impl Home {
    /// An empty one.
    pub fn new() -> Home {
        let dir = tempfile::Builder::new().prefix("quorate-it-").tempdir().expect("a temporary directory");
        Home { dir, ports: Ports::take_for_home() }
    }

    /// A path in it.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes a file in it.
    pub fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).expect("a file in the temporary directory");
        path
    }

    /// quorate, with its state here.
    pub fn quorate(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
        let theirs = std::env::vars().map(|(name, _)| name);
        for name in theirs.filter(|n| {
            ["ETCDCTL_", "CONSUL_", "VAULT_", "BAO_"].iter().any(|prefix| n.starts_with(prefix))
                || FOREIGN.contains(&n.as_str())
        }) {
            command.env_remove(name);
        }
        command.env("XDG_STATE_HOME", self.path("state")).env("QUORATE_LAB_PORTS", self.ports.range());
        command.env("QUORATE_SYSTEM_CONFIG", self.path("system.toml"));
        command.current_dir(self.dir.path()).stdin(Stdio::null());
        command
    }

    /// Runs quorate to its end. `check` and `status` get [`CHECK_TIMEOUT`] unless the test gives a limit.
    pub fn run<A: AsRef<str>>(&self, args: &[A]) -> CommandResult {
        let mut args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
        let has_limit = args.iter().any(|word| word.starts_with("--timeout"));
        if matches!(args[..], ["check" | "status", ..]) && !has_limit {
            args.push(CHECK_TIMEOUT);
        }
        let output = self.quorate().args(&args).output().expect("quorate starts");
        CommandResult::new(args.join(" "), &output)
    }

    /// Whether nothing of any lab is left.
    pub fn has_no_lab(&self) -> bool {
        !self.path("state/quorate/labs").exists()
    }

    /// A server that exited by itself is often why a test failed, and its log is removed with the lab.
    fn print_logs_of_dead_members(&self) -> Option<()> {
        let status = self.quorate().args(["lab", "status", "-o", "json"]).output().ok()?;
        let status: Value = serde_json::from_slice(&status.stdout).ok()?;
        let members = status["labs"].as_array()?.iter().filter_map(|lab| lab["members"].as_array()).flatten();
        for member in members.filter(|member| member["state"] == "dead") {
            let log = std::fs::read(member["log"].as_str()?).ok()?;
            let end = log_end(&String::from_utf8_lossy(&log));
            eprintln!("--- {} is dead; from its log:\n{end}", member["name"]);
            if end.contains("ddress already in use") {
                let (first, count) = (self.ports.first, self.ports.count);
                let filter = format!("sport >= :{first} and sport < :{}", first + count);
                let sockets = Command::new("ss").args(["-tanp", &filter]).output().ok()?;
                eprintln!("--- on the ports of this test:\n{}", String::from_utf8_lossy(&sockets.stdout));
            }
        }
        Some(())
    }
}

/// The last lines, or those around a panic of Go: its stack traces can have thousands of lines.
fn log_end(log: &str) -> String {
    const LINES: usize = 25;
    let lines: Vec<&str> = log.lines().collect();
    let crash =
        lines.iter().rposition(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "));
    let first = crash.map_or(lines.len().saturating_sub(LINES), |crash| crash.saturating_sub(5));
    lines[first..lines.len().min(first + LINES)].join("\n")
}

impl Default for Home {
    fn default() -> Home {
        Home::new()
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        if self.has_no_lab() {
            return;
        }
        if std::thread::panicking() {
            self.print_logs_of_dead_members();
        }
        let _ = self.quorate().args(["lab", "down", "--all"]).output();
    }
}

/// Copies in another process. If this one wrote the file, a child that another thread forks meanwhile would have it open for
/// writing, and running it would fail with "Text file busy".
pub fn copy_program(from: impl AsRef<Path>, to: impl AsRef<Path>) {
    let copied = Command::new("install").arg(from.as_ref()).arg(to.as_ref()).status();
    assert!(copied.expect("install runs").success());
}

/// A variable of the user who runs the tests.
pub fn variable(name: &str) -> Option<String> {
    std::env::vars().find_map(|(found, value)| (found == name).then_some(value))
}

/// A loopback URL whose port was free a moment ago: for servers that no lab starts.
pub fn url() -> String {
    format!("http://{}", free_address())
}

/// A free loopback address that no other test gets. Its port is below those that the kernel gives out by itself: one of these
/// could be taken before a slow server binds it.
pub fn free_address() -> std::net::SocketAddr {
    static PORTS: LazyLock<Ports> = LazyLock::new(Ports::take_for_process);
    static NEXT: AtomicU16 = AtomicU16::new(0);
    let mut ports =
        (0..PORTS.count).map(|_| PORTS.first + NEXT.fetch_add(1, Ordering::Relaxed) % PORTS.count);
    let listener = ports.find_map(|port| std::net::TcpListener::bind(("127.0.0.1", port)).ok());
    listener.expect("a free port").local_addr().expect("its address")
}

/// A command of a user who is not root: the other user if the tests run as root, else their own.
pub fn as_plain_user(program: &Path) -> Command {
    let mut command = Command::new(program);
    if rustix::process::geteuid().is_root() {
        command.uid(OTHER_USER).gid(OTHER_USER);
    }
    command
}
