//! Canaries in every place that a secret of quorate's can come from: none appears in output, journals, reports, recorded
//! facts, scripts, arguments or the environment of a program that quorate starts.

use super::oracle::{Ctl, data_dir, files, roles, signal, take_disks};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::fs::File;
use std::path::Path;
use std::process::{Command, Output, Stdio};

/// Part of every secret and of nothing else.
const CANARY: &str = "CANARY";
const PASSWORD: &str = "CANARY-typed-password";

/// Secrets that are exported for other clusters and tools: quorate may use them, its children may not have them.
const EXPORTED: [(&str, &str); 4] = [
    ("ETCDCTL_PASSWORD", "CANARY-etcdctl-password"),
    ("ETCDCTL_USER", "root:CANARY-etcdctl-user"),
    ("CONSUL_HTTP_TOKEN", "CANARY-consul-token"),
    ("CONSUL_HTTP_AUTH", "user:CANARY-consul-auth"),
];

/// quorate under strace, which writes down every program that it or its children start, with arguments and environment.
struct Traced<'a> {
    cluster: &'a Cluster,
    login: [&'a str; 4],
}

impl Traced<'_> {
    #[track_caller]
    fn run(&self, args: &[&str]) -> Output {
        let trace = self.cluster.home.path("trace");
        let quorate = self.cluster.home.quorate();
        let mut command = Command::new("timeout");
        command.args(["--kill-after=5", "300", "strace"]);
        // -D: servers that quorate starts live on, with strace, and only quorate's own end is waited for.
        command
            .args(["-D", "-f", "--seccomp-bpf", "-v", "-qq", "-s", "1000000", "--trace=execve", "-o"])
            .arg(&trace);
        command
            .arg(quorate.get_program())
            .args(args)
            .args(self.login)
            .args(["--config", self.cluster.config()]);
        command
            .env("XDG_STATE_HOME", self.cluster.home.path("state"))
            .envs(EXPORTED)
            .env("QUORATE_LOG", "trace");
        // Files, because strace keeps pipes open.
        let streams = ["stdout", "stderr"].map(|name| self.cluster.home.path(name));
        let [stdout, stderr] = [0, 1].map(|at| File::create(&streams[at]).expect("a file"));
        command.current_dir(self.cluster.home.path("")).stdin(Stdio::null()).stdout(stdout).stderr(stderr);
        let status = command.status().expect("strace is installed");
        let [stdout, stderr] = streams.map(|path| std::fs::read(path).expect("readable"));
        let output = Output { status, stdout, stderr };
        for (stream, bytes) in [("stdout", &output.stdout), ("stderr", &output.stderr)] {
            let text = String::from_utf8_lossy(bytes);
            assert!(!text.contains(CANARY), "{args:?} prints a secret to {stream}: {text}");
        }
        let started = std::fs::read_to_string(&trace).expect("a trace");
        // The first line is quorate itself, with what the user exported.
        let told = started.lines().skip(1).find(|line| line.contains(CANARY));
        assert_eq!(told, None, "{args:?} gives a secret to a program that it starts");
        output
    }
}

/// Text files; databases hold the keys and values of the cluster, which is what they are for.
#[track_caller]
fn has_no_secret(dir: &Path) -> usize {
    let texts =
        files(dir).into_iter().filter_map(|(path, bytes)| Some((path, String::from_utf8(bytes).ok()?)));
    texts
        .inspect(|(path, text)| assert!(!text.contains(CANARY), "{} contains a secret", path.display()))
        .count()
}

#[test]
fn no_secret_leaves_quorate() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let (leader, others) = roles(&cluster);
    let ctl = Ctl::new(&cluster, leader);
    ctl.does(&["put", "key", "CANARY-value"]);
    ctl.does(&["user", "add", &format!("root:{PASSWORD}")]);
    ctl.does(&["user", "grant-role", "root", "root"]);
    ctl.does(&["auth", "enable"]);
    let file = cluster.home.file("secret", PASSWORD).display().to_string();
    let quorate = Traced { cluster: &cluster, login: ["--user", "root", "--password-file", &file] };

    let kept = cluster.home.path("kept");
    std::fs::create_dir(&kept).expect("a directory");
    let kept_file = |name: &str| kept.join(name).display().to_string();
    let formats = ["table", "json", "markdown", "junit", "sarif", "github", "prometheus", "nagios"];
    let reports = formats.map(|format| format!("--report={format}={}", kept_file(format)));
    let facts = format!("--save-facts={}", kept_file("facts.json"));
    let mut check = vec!["check", "--deep", "-v", &facts];
    check.extend(reports.iter().map(String::as_str));
    let ran = quorate.run(&check);
    assert!(ran.status.code().is_some_and(|code| code < 4), "{}", String::from_utf8_lossy(&ran.stderr));
    assert!(has_no_secret(&kept) > formats.len(), "every report and the facts were written");

    signal(&cluster, "-KILL", &[leader, others[1]]);
    take_disks(&cluster, &[leader, others[1]]);
    wait("a plan", || quorate.run(&["recover", "plan"]).status.success());
    for format in ["json", "markdown"] {
        assert!(quorate.run(&["recover", "plan", "-o", format]).status.success());
    }
    quorate.run(&["recover", "run", "--dry-run"]);
    let ran = quorate.run(&["recover", "run", "--yes"]);
    let log = String::from_utf8_lossy(&ran.stderr);
    assert!(ran.status.success(), "{log}");
    for kind in ["request", "command", "wait", "step"] {
        assert!(log.contains(&format!("DEBUG {kind} ")), "no {kind} in {log}");
    }
    assert!(has_no_secret(&cluster.home.path("state/quorate/recover")) > 2, "a plan, a journal and a report");
    let log = data_dir(&cluster, others[0]).join("member/wal").display().to_string();
    let read = cluster.home.run(&["inspect", "--log", &log]);
    assert!(!read.stdout.contains(CANARY) && !read.stderr.contains(CANARY), "a value of a key is printed");
}
