//! The harness: quorate in a home of its own, and real clusters made with `quorate lab`, gone when dropped. A server
//! that is not there fails the test, and the message says how to get it.

use crate::needs;
use quorate::host::ProcessStat;
use quorate::transport::Deadline;
use serde_json::Value;

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// Variables of the user that would change what a test sees.
const FOREIGN: &[&str] =
    &["QUORATE_CONFIG", "QUORATE_EVIDENCE", "NO_COLOR", "CLICOLOR_FORCE", "XDG_CONFIG_HOME"];

/// The versions of etcd that are promised.
pub(crate) const VERSIONS: [&str; 4] = ["3.4.23", "3.5.35", "3.6.16", "3.7.3"];

/// How long anything that must come may take, on a slow machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(90);

/// The default of 2 s is too short on a busy machine. A check of a silent member takes all of it.
const CHECK_TIMEOUT: &str = "--timeout=8s";

/// Options of etcdctl for a request that must succeed. Its defaults are 2 s and 5 s.
pub(crate) const PATIENT_ETCDCTL: [&str; 2] = ["--dial-timeout=60s", "--command-timeout=60s"];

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
pub(crate) struct Home {
    dir: TempDir,
    /// Released after the labs are gone.
    ports: Ports,
}

impl Home {
    /// An empty one.
    pub(crate) fn new() -> Home {
        let dir = tempfile::Builder::new().prefix("quorate-it-").tempdir().expect("a temporary directory");
        Home { dir, ports: Ports::take_for_home() }
    }

    /// A path in it.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes a file in it.
    pub(crate) fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).expect("a file in the temporary directory");
        path
    }

    /// quorate, with its state here.
    pub(crate) fn quorate(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
        let theirs = std::env::vars().map(|(name, _)| name);
        for name in theirs.filter(|n| {
            ["ETCDCTL_", "CONSUL_", "VAULT_", "BAO_"].iter().any(|prefix| n.starts_with(prefix))
                || FOREIGN.contains(&n.as_str())
        }) {
            command.env_remove(name);
        }
        command.env("XDG_STATE_HOME", self.path("state")).env("QUORATE_LAB_PORTS", self.ports.range());
        command.current_dir(self.dir.path()).stdin(Stdio::null());
        command
    }

    /// Runs quorate to its end. `check` and `status` get [`CHECK_TIMEOUT`] unless the test gives a limit.
    pub(crate) fn run<A: AsRef<str>>(&self, args: &[A]) -> CommandResult {
        let mut args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
        let has_limit = args.iter().any(|word| word.starts_with("--timeout"));
        if matches!(args[..], ["check" | "status", ..]) && !has_limit {
            args.push(CHECK_TIMEOUT);
        }
        let output = self.quorate().args(&args).output().expect("quorate starts");
        CommandResult::new(args.join(" "), &output)
    }

    /// Whether nothing of any lab is left.
    pub(crate) fn has_no_lab(&self) -> bool {
        !self.path("state/quorate/labs").exists()
    }

    /// A server that exited by itself is often why a test failed, and its log is removed with the lab.
    #[expect(clippy::print_stderr, reason = "shown with the failure of the test")]
    fn print_logs_of_dead_members(&self) -> Option<()> {
        let status = self.quorate().args(["lab", "status", "-o", "json"]).output().ok()?;
        let status: Value = serde_json::from_slice(&status.stdout).ok()?;
        let members = status["labs"].as_array()?.iter().filter_map(|lab| lab["members"].as_array()).flatten();
        for member in members.filter(|member| member["state"] == "dead") {
            let log = std::fs::read(member["log"].as_str()?).ok()?;
            eprintln!(
                "--- {} is dead; from its log:\n{}",
                member["name"],
                log_end(&String::from_utf8_lossy(&log))
            );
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

/// What a run of quorate did.
pub(crate) struct CommandResult {
    what: String,
    /// Exit code; -1 after a signal.
    pub(crate) code: i32,
    /// What it printed.
    pub(crate) stdout: String,
    /// What it told people.
    pub(crate) stderr: String,
}

impl CommandResult {
    /// Of a finished process.
    pub(crate) fn new(what: String, output: &Output) -> CommandResult {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let ran = CommandResult {
            what,
            code: output.status.code().unwrap_or(-1),
            stdout: text(&output.stdout),
            stderr: text(&output.stderr),
        };
        assert!(!ran.stderr.contains("panicked"), "{}", ran.describe());
        ran
    }

    /// Fails unless it ended with this code.
    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> CommandResult {
        assert_eq!(self.code, code, "exit code of {}", self.describe());
        self
    }

    /// Fails unless stderr says all of this.
    #[track_caller]
    pub(crate) fn says(self, words: &[&str]) -> CommandResult {
        for word in words {
            assert!(self.stderr.contains(word), "`{word}` is missing in the messages of {}", self.describe());
        }
        self
    }

    /// Fails unless stdout has all of this.
    #[track_caller]
    pub(crate) fn prints(self, words: &[&str]) -> CommandResult {
        for word in words {
            assert!(self.stdout.contains(word), "`{word}` is missing in the output of {}", self.describe());
        }
        self
    }

    /// The same for a phrase of a paragraph, wherever its lines end.
    #[track_caller]
    pub(crate) fn prints_phrase(self, phrase: &str) -> CommandResult {
        let words = self.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains(phrase), "`{phrase}` is missing in the output of {}", self.describe());
        self
    }

    /// Its output as JSON.
    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        let document = serde_json::from_str(&self.stdout);
        assert!(document.is_ok(), "no JSON from {}", self.describe());
        document.expect("just looked")
    }

    fn describe(&self) -> String {
        format!("`quorate {}`\n--- stdout\n{}--- stderr\n{}", self.what, self.stdout, self.stderr)
    }
}

/// A cluster of real servers in a home of its own.
pub(crate) struct Cluster {
    /// Its home.
    pub(crate) home: Home,
    /// What `lab up -o json` said.
    pub(crate) lab: Value,
}

impl Cluster {
    /// etcd of exactly this version, plain, on loopback.
    pub(crate) fn etcd(version: &str, nodes: usize) -> Cluster {
        Cluster::etcd_with(version, nodes, &[])
    }

    /// The same with more options of `lab up`.
    pub(crate) fn etcd_with(version: &str, nodes: usize, options: &[&str]) -> Cluster {
        Cluster::of("etcd", version, nodes, options)
    }

    /// ZooKeeper of exactly this version, on loopback.
    pub(crate) fn zookeeper(version: &str, nodes: usize, options: &[&str]) -> Cluster {
        Cluster::of("zookeeper", version, nodes, options)
    }

    /// Servers of any system, of exactly this version, with more options of `lab up`.
    pub(crate) fn of(backend: &str, version: &str, nodes: usize, options: &[&str]) -> Cluster {
        if backend == "zookeeper" {
            needs::group(&["zookeeper", "alone"]);
        }
        let home = Home::new();
        let nodes = nodes.to_string();
        let mut args = vec!["lab", "up", backend, "-o", "json", "--version", version, "--nodes", &nodes];
        args.extend(options);
        let up = home.run(&args);
        assert_eq!(up.code, 0, "a server is missing or does not start: {}", up.describe());
        let lab = up.json();
        Cluster { home, lab }
    }

    /// Its config file.
    pub(crate) fn config(&self) -> &str {
        self.lab["config"].as_str().expect("a config path")
    }

    /// What clients connect to, by position.
    pub(crate) fn endpoints(&self) -> Vec<&str> {
        let members = self.lab["members"].as_array().expect("members");
        members.iter().map(|m| m["endpoint"].as_str().expect("an endpoint")).collect()
    }

    /// Its first member as a target of the command line.
    pub(crate) fn target(&self) -> String {
        self.endpoints()[0].replace("http://", "etcd://")
    }

    /// The server program its members run.
    pub(crate) fn program(&self) -> &str {
        self.lab["members"][0]["spec"]["program"].as_str().expect("a program")
    }

    /// A client of our own to the first member, to put things in and to look.
    pub(crate) async fn client(&self) -> etcd_client::Client {
        quorate::transport::tls::install_provider();
        etcd_client::Client::connect([self.endpoints()[0]], None).await.expect("connects")
    }

    /// Runs a command with its config file.
    pub(crate) fn run(&self, args: &[&str]) -> CommandResult {
        let mut all = args.to_vec();
        all.extend(["--config", self.config()]);
        self.home.run(&all)
    }

    /// `check -o json` with more options.
    pub(crate) fn check(&self, options: &[&str]) -> CommandResult {
        let mut args = vec!["check", "-o", "json"];
        args.extend(options);
        self.run(&args)
    }

    /// `lab VERB MEMBER…`.
    #[track_caller]
    pub(crate) fn lab(&self, verb: &str, members: &[&str]) {
        let mut args = vec!["lab", verb];
        args.extend(members);
        self.home.run(&args).exits(0);
    }

    /// Checks until quorum is in this state, for it takes a moment until a cluster has noticed; the last check.
    #[track_caller]
    pub(crate) fn wait_for_quorum_state(&self, state: &str) -> CommandResult {
        let deadline = Deadline::after(PATIENCE);
        loop {
            let asked = Instant::now();
            let ran = self.check(&[]);
            let cluster = ran.json()["clusters"][0].take();
            if cluster["quorum"]["state"] == state {
                return ran;
            }
            let facts = ["quorum", "members", "unreachable"].map(|key| format!("{key}: {}", cluster[key]));
            assert!(!deadline.remaining().is_zero(), "quorum is not {state}:\n{}", facts.join("\n"));
            pause_since(asked);
        }
    }

    /// What clients of this member connect to.
    pub(crate) fn endpoint_of(&self, name: &str) -> String {
        let members = self.lab["members"].as_array().expect("members");
        let member = members.iter().find(|m| m["name"] == name).expect("a member of that name");
        member["endpoint"].as_str().expect("an endpoint").to_owned()
    }

    /// Checks until the cluster is healthy and answers in time: a Java server's first answers are slow. A warning about a
    /// slow read can stay.
    #[track_caller]
    pub(crate) fn wait_until_warm(&self) -> CommandResult {
        let deadline = Deadline::after(PATIENCE * 2);

        loop {
            let asked = Instant::now();
            let ran = self.wait_for_quorum_state("healthy");
            let report = ran.json();
            let findings = report["clusters"][0]["findings"].as_array().expect("findings").clone();
            let slow = |f: &Value| {
                f["status"] != "pass"
                    && f["check"] == "linearizable-read"
                    && (f["severity"] == "critical" || f["status"] == "unknown")
                    || f["status"] == "unknown" && f["severity"] == "critical"
            };
            if !findings.iter().any(slow) || deadline.remaining().is_zero() {
                return ran;
            }
            pause_since(asked);
        }
    }

    /// Names of members with this role.
    pub(crate) fn with_role(&self, role: &str) -> Vec<String> {
        let report = self.wait_for_quorum_state("healthy").json();
        let members = report["clusters"][0]["members"].as_array().expect("members").clone();
        let of_role = members.iter().filter(|m| m["role"] == role);
        of_role.map(|m| m["name"].as_str().expect("a name").to_owned()).collect()
    }
}

/// Copies in another process. If this one wrote the file, a child that another thread forks meanwhile would have it open for
/// writing, and running it would fail with "Text file busy".
pub(crate) fn copy_program(from: impl AsRef<Path>, to: impl AsRef<Path>) {
    let copied = Command::new("install").arg(from.as_ref()).arg(to.as_ref()).status();
    assert!(copied.expect("install runs").success());
}

/// The directory with the programs or jars of a server.
pub(crate) fn server_dir(server: &str, version: &str) -> PathBuf {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/servers");
    let output =
        Command::new(script).args(["--list", &format!("{server}@{version}")]).output().expect("it runs");
    let line = String::from_utf8_lossy(&output.stdout).into_owned();
    let directory = line.split('\t').nth(2).unwrap_or("-").trim();
    assert_ne!(directory, "-", "{server} {version} is missing: scripts/servers --all");
    PathBuf::from(directory)
}

/// A variable of the user who runs the tests.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::vars().find_map(|(found, value)| (found == name).then_some(value))
}

/// A loopback URL whose port was free a moment ago: for servers that no lab starts.
pub(crate) fn url() -> String {
    format!("http://{}", free_address())
}

/// Whether anything of a process is left that holds files or ports.
pub(crate) fn alive(pid: u64) -> bool {
    let stat = std::fs::read(Path::new("/proc").join(pid.to_string()).join("stat"));
    stat.is_ok_and(|stat| !ProcessStat::parse(&stat).expect("a stat line").is_dead())
}

/// Process ids of a lab's members.
pub(crate) fn pids(lab: &Value) -> Vec<u64> {
    lab["members"].as_array().into_iter().flatten().filter_map(|m| m["pid"].as_u64()).collect()
}

/// Asks until it is so.
#[track_caller]
pub(crate) fn wait(what: &str, mut is: impl FnMut() -> bool) {
    let deadline = Deadline::after(PATIENCE);
    loop {
        let asked = Instant::now();
        if is() {
            return;
        }
        assert!(!deadline.remaining().is_zero(), "not in time: {what}");
        pause_since(asked);
    }
}

/// A pause of three times the time that a question took: what is waited for needs the processors too.
pub(crate) fn pause_since(asked: Instant) {
    std::thread::sleep((asked.elapsed() * 3).clamp(Duration::from_millis(20), Duration::from_secs(1)));
}

/// A free loopback address that no other test gets. Its port is below those that the kernel gives out by itself: one of these
/// could be taken before a slow server binds it.
pub(crate) fn free_address() -> std::net::SocketAddr {
    static PORTS: LazyLock<Ports> = LazyLock::new(Ports::take_for_process);
    static NEXT: AtomicU16 = AtomicU16::new(0);
    let mut ports =
        (0..PORTS.count).map(|_| PORTS.first + NEXT.fetch_add(1, Ordering::Relaxed) % PORTS.count);
    let listener = ports.find_map(|port| std::net::TcpListener::bind(("127.0.0.1", port)).ok());
    listener.expect("a free port").local_addr().expect("its address")
}

/// Processes that use all idle time of the processors until dropped.
pub(crate) struct BusyMachine(Vec<Child>);

impl BusyMachine {
    pub(crate) fn new() -> BusyMachine {
        needs::whole_machine();
        let loops = std::iter::repeat_with(|| {
            Command::new("nice").args(["-n19", "sh", "-c", "while :; do :; done"]).spawn().expect("sh runs")
        });
        BusyMachine(loops.take(2 * std::thread::available_parallelism().map_or(2, usize::from)).collect())
    }
}

impl Drop for BusyMachine {
    fn drop(&mut self) {
        for process in &mut self.0 {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

pub(crate) trait Finish {
    fn finish(&mut self) -> CommandResult;
}

impl Finish for Command {
    fn finish(&mut self) -> CommandResult {
        CommandResult::new(format!("{self:?}"), &self.output().expect("it runs"))
    }
}
