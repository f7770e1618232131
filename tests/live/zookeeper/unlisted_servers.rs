//! Servers that answer and are in no common member list, and servers whose list does not show which of them answered. `check`,
//! `status` and `member list` show the same, and the advice is typed on the same servers.

use super::{failing, quorum, rewrite, says, word};
use crate::cluster::Cluster;
use crate::common::{Home, wait};
use crate::versions;
use serde_json::Value;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

const NO_PAGE: &str = "--server-arg=admin.enableServer=false";
const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];

/// The addresses alone, without the config file of the lab.
struct WithoutConfig<'a> {
    cluster: &'a Cluster,
    home: Home,
}

impl WithoutConfig<'_> {
    fn new(cluster: &Cluster) -> WithoutConfig<'_> {
        WithoutConfig { cluster, home: Home::new() }
    }

    fn run(&self, command: &[&str], options: &[&str]) -> crate::common::CommandResult {
        let target = self.cluster.endpoints().join(",");
        self.home.run(&[command, &[&target], options].concat())
    }

    /// Role and name of each row, which all three commands must have in common as soon as nothing changes between them.
    fn rows(&self) -> Vec<(String, String)> {
        let text = |value: &Value| value.as_str().unwrap_or("-").to_owned();
        let rows = |members: &Value, quorum: &Value| {
            let members = members.as_array().expect("members").iter();
            let mut rows: Vec<_> = members.map(|m| (text(&m["role"]), text(&m["name"]))).collect();
            rows.sort();
            (rows, text(&quorum["state"]))
        };
        let mut shown = Vec::new();
        wait("check, status and member list agree", || {
            let [check, status, list] = [&["check"][..], &["status"], &["member", "list"]]
                .map(|command| self.run(command, &["-o", "json"]).json());
            let checked = rows(&check["clusters"][0]["members"], quorum(&check));
            let agree = checked == rows(&status["clusters"][0]["members"], quorum(&status))
                && checked == rows(&list["members"], &list["quorum"]);
            shown = checked.0;
            agree
        });
        shown
    }

    fn roles(&self) -> Vec<String> {
        self.rows().into_iter().map(|(role, _)| role).collect()
    }
}

fn authority(endpoint: &str) -> &str {
    endpoint.rsplit('/').next().expect("an authority")
}

/// Types lines into ZooKeeper's shell.
fn type_lines(cluster: &Cluster, member: &str, lines: &str) -> String {
    let arguments = cluster.lab["members"][0]["spec"]["arguments"].as_array().expect("arguments").clone();
    let jars = arguments.iter().filter_map(Value::as_str).find(|argument| argument.ends_with("/*"));
    let mut shell = Command::new("java")
        .args(["-cp", jars.expect("jars"), "org.apache.zookeeper.ZooKeeperMain", "-server"])
        .arg(authority(&cluster.endpoint_of(member)))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("java runs");
    shell.stdin.take().expect("a pipe").write_all(lines.as_bytes()).expect("typed");
    let output = shell.wait_with_output().expect("ends");
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// The `server.N` lines that the lab has written.
fn server_lines(cluster: &Cluster) -> Vec<String> {
    let text = std::fs::read_to_string(Path::new(cluster.config()).with_file_name("n1").join("zoo.cfg"));
    let text = text.expect("a zoo.cfg");
    text.lines().filter(|line| line.starts_with("server.")).map(str::to_owned).collect()
}

/// Replaces the lines of a stopped server.
fn set_lines(cluster: &Cluster, member: &str, lines: &[String]) {
    rewrite(cluster, member, |line| match line {
        line if line.starts_with("server.") => None,
        line if line.starts_with("tickTime=") => Some(format!("{line}\n{}", lines.join("\n"))),
        line => Some(line.to_owned()),
    });
}

fn serves(cluster: &Cluster, member: &str) -> bool {
    let endpoint = cluster.endpoint_of(member);
    std::net::TcpStream::connect(authority(&endpoint)).is_ok() && word(&endpoint, "srvr").contains("Mode: ")
}

#[test]
fn standalone_servers_are_no_healthy_ensemble_and_none_is_emptied() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[NO_PAGE]);
    cluster.lab("kill", &MEMBERS);
    for member in MEMBERS {
        let port = cluster.endpoint_of(member).rsplit(':').next().expect("a port").to_owned();
        set_lines(&cluster, member, &[format!("clientPort={port}"), "clientPortAddress=127.0.0.1".into()]);
        // One after the other: the ids of their sessions differ only by the time of the start.
        cluster.lab("start", &[member]);
    }
    wait("each serves", || MEMBERS.iter().all(|member| serves(&cluster, member)));
    let asker = WithoutConfig::new(&cluster);
    assert_eq!(asker.roles(), ["unlisted"; 3]);
    let status = asker.run(&["status"], &[]).exits(3);
    assert!(status.stdout.contains("QUORUM UNKNOWN"), "{}", status.stdout);
    let report = asker.run(&["check"], &["-o", "json"]).exits(2).json();
    let critical = failing(&report, "critical");
    assert!(critical.contains(&"standalone-server".to_owned()), "{report:#}");
    assert!(critical.contains(&"split-brain".to_owned()), "{report:#}");
    let findings = report["clusters"][0]["findings"].as_array().expect("findings");
    let alone = findings.iter().find(|f| f["check"] == "standalone-server").expect("a finding");
    let remedy = alone["remedy"].as_str().expect("a remedy");
    assert!(remedy.contains("start no server with an empty one"), "{remedy}");
    for endpoint in cluster.endpoints() {
        asker.run(&["check"], &["--before-restart", authority(endpoint)]).exits(4);
    }
}

/// The super user `super:geheim`.
const SUPER_USER: &str =
    "--server-arg=-Dzookeeper.DigestAuthenticationProvider.superDigest=super:4CwTK01Cpcq3wARRnmeuNO3K/U8=";

#[test]
fn followers_in_no_list_are_shown_and_added() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[NO_PAGE, SUPER_USER]);
    cluster.lab("kill", &MEMBERS);
    let lines = server_lines(&cluster);
    let reconfigurable = ["standaloneEnabled=false".to_owned(), "reconfigEnabled=true".to_owned()];
    for (known, member) in (1..).zip(MEMBERS) {
        set_lines(&cluster, member, &[&lines[..known], &reconfigurable].concat());
        cluster.lab("start", &[member]);
        wait("it serves", || serves(&cluster, member));
    }
    let asker = WithoutConfig::new(&cluster);
    assert_eq!(asker.roles(), ["leader", "unlisted", "unlisted"]);
    let report = asker.run(&["check"], &["-o", "json"]).json();
    assert_eq!(quorum(&report)["state"], "at-risk", "{report:#}");
    let drift = says(&report, "membership-drift");
    assert!(drift.matches("follows server.1, but is not in the member list").count() == 2, "{drift}");
    // It would exit: "My id 2 not in the peer list".
    let second = cluster.endpoint_of("n2");
    asker.run(&["check"], &["--before-restart", authority(&second)]).exits(4);

    for line in &lines[1..] {
        let typed = format!("addauth digest super:geheim\nreconfig -add {line}\n");
        let said = type_lines(&cluster, "n1", &typed);
        assert!(said.contains("Committed new configuration"), "{said}");
    }
    wait("all three have a vote", || asker.roles() == ["follower", "follower", "leader"]);
    let report = asker.run(&["check"], &["-o", "json"]).json();
    assert_eq!((&quorum(&report)["state"], &quorum(&report)["voters"]), (&"healthy".into(), &3.into()));
}

/// `reconfig` is off, as by default: then a server whose list is longer than the leader's waits. Two of them without data must
/// not elect each other.
#[test]
fn static_lists_are_corrected_and_the_only_copy_of_the_data_survives() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[NO_PAGE]);
    cluster.lab("kill", &MEMBERS);
    let lines = server_lines(&cluster);
    let alone = [lines[0].clone(), "standaloneEnabled=false".into()];
    set_lines(&cluster, "n1", &alone);
    set_lines(&cluster, "n2", &lines[..2]);
    // Also of the first: a leader reports the member list of its data.
    for member in MEMBERS {
        let data = Path::new(cluster.config()).with_file_name(member).join("data/version-2");
        std::fs::remove_dir_all(data).expect("emptied");
    }
    cluster.lab("start", &["n1"]);
    wait("the first serves", || serves(&cluster, "n1"));
    let said = type_lines(&cluster, "n1", "create /kept 1\n");
    assert!(said.contains("Created /kept"), "{said}");
    cluster.lab("start", &["n2", "n3"]);
    let asker = WithoutConfig::new(&cluster);
    wait("the others wait", || asker.roles() == ["leader", "unlisted", "unlisted"]);
    let report = asker.run(&["check"], &["-o", "json"]).json();
    assert_eq!(quorum(&report)["state"], "at-risk", "{report:#}");
    let findings = report["clusters"][0]["findings"].as_array().expect("findings");
    let drift: Vec<&Value> = findings.iter().filter(|f| f["check"] == "membership-drift").collect();
    let is_warned = |f: &&&Value| f["remedy"].as_str().is_some_and(|text| text.contains("must start first"));
    assert_eq!(drift.iter().filter(is_warned).count(), 2, "{drift:#?}");

    // Step 6 of the runbook.
    cluster.lab("kill", &["n2", "n3"]);
    cluster.lab("kill", &["n1"]);
    for member in MEMBERS {
        set_lines(&cluster, member, &lines);
    }
    cluster.lab("start", &["n1"]);
    cluster.lab("start", &["n2"]);
    wait("both serve", || serves(&cluster, "n1") && serves(&cluster, "n2"));
    cluster.lab("start", &["n3"]);
    wait("the third serves", || serves(&cluster, "n3"));
    let said = type_lines(&cluster, "n3", "ls /\n");
    assert!(said.contains("kept"), "{said}");
    assert_eq!(asker.roles(), ["follower", "follower", "leader"]);
}

/// As the official container image writes its lines, and as its published ports look from outside.
#[test]
fn members_are_told_apart_where_their_names_cannot_be_resolved() {
    let names = Home::new();
    let hosts = names.file("hosts", "127.0.0.1 localhost zoo1 zoo2 zoo3\n");
    let resolver = format!("--server-arg=-Djdk.net.hosts.file={}", hosts.display());
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[NO_PAGE, &resolver]);
    cluster.lab("kill", &MEMBERS);
    for member in MEMBERS {
        rewrite(&cluster, member, |line| {
            let Some(id) = line.strip_prefix("server.").and_then(|rest| rest.split('=').next()) else {
                return Some(line.to_owned());
            };
            Some(line.replace("=127.0.0.1:", &format!("=zoo{id}:")).replace(";127.0.0.1:", ";"))
        });
    }
    cluster.lab("start", &MEMBERS);
    let asker = WithoutConfig::new(&cluster);
    let mut rows = Vec::new();
    wait("all serve", || {
        rows = asker.rows();
        rows.iter().filter(|(role, _)| role == "follower").count() == 2
    });
    // The names of the peer ports cannot be resolved either, which decides only for a check that is named.
    asker.run(&["check"], &["--only", "certificate-expiry"]).exits(3);
    let report = asker.run(&["check"], &["-o", "json"]).exits(0).json();
    assert_eq!(quorum(&report)["state"], "healthy", "{report:#}");
    assert_eq!(failing(&report, "critical"), [""; 0]);
    let members = report["clusters"][0]["members"].as_array().expect("members").clone();
    for (position, endpoint) in cluster.endpoints().into_iter().enumerate() {
        let member = members.iter().find(|m| m["endpoint"] == authority(endpoint)).expect("a row");
        assert_eq!(member["name"], format!("server.{}", position + 1), "{members:#?}");
    }

    // One is gone, and the others are needed, by whatever name.
    cluster.lab("kill", &["n1"]);
    wait("the others serve", || serves(&cluster, "n2") && serves(&cluster, "n3"));
    let report = asker.run(&["check"], &["-o", "json"]).json();
    assert_eq!(quorum(&report)["state"], "at-risk", "{report:#}");
    assert!(says(&report, "quorum-margin").contains("Missing: server.1"), "{report:#}");
    for needed in ["server.2", "server.3", authority(&cluster.endpoint_of("n3"))] {
        asker.run(&["check"], &["--before-restart", needed]).exits(4);
    }
    asker.run(&["check"], &["--before-restart", "server.1"]).exits(0);
}

#[test]
fn a_wildcard_in_the_own_line_of_each_server_is_normal() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[NO_PAGE]);
    cluster.lab("kill", &MEMBERS);
    let lines = server_lines(&cluster);
    for (at, wildcard) in ["=0.0.0.0:", "=[::]:", "=0.0.0.0:"].into_iter().enumerate() {
        let mut own = lines.clone();
        own[at] = own[at].replacen("=127.0.0.1:", wildcard, 1);
        assert_ne!(own, lines);
        set_lines(&cluster, MEMBERS[at], &own);
    }
    cluster.lab("start", &MEMBERS);
    cluster.wait_for_quorum_state("healthy");
    let report = cluster.check(&["--only", "peer-urls,membership-drift,split-brain", "--fail-on", "warning"]);
    assert_eq!(report.code, 0, "{}", report.stdout);
    cluster.check(&["--before-restart", "n2"]).exits(0);
}
