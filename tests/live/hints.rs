//! Every command that quorate suggests about a real cluster, in whatever state, can be typed as it stands, in another directory.

use crate::cluster::Cluster;
use crate::common::{CommandResult, free_address};
use crate::versions;
use std::collections::BTreeMap;
use std::process::{Command, Stdio};

/// Verbs that change something, or take minutes, unless they are told to do nothing.
const DRY: [&str; 8] = [
    "member add",
    "member remove",
    "member promote",
    "member replace",
    "member lead",
    "recover run",
    "probe commit",
    "probe disk",
];
const NOT_RUN: [&str; 3] = ["lab ", "drill run", "completions"];

/// The commands that a text suggests, in backticks or on a line of their own.
fn suggested_commands(text: &str) -> Vec<String> {
    let quoted = text.split('`').skip(1).step_by(2).map(str::to_owned);
    let lines = text.lines().map(|line| line.trim().trim_start_matches("more: ").to_owned());
    let all = quoted.chain(lines.filter(|line| !line.contains('`')));
    let own = all.filter_map(|command| {
        // What follows is for other programs.
        let own = command.split(" && ").next()?.split(" | ").next()?.split("  #").next()?.trim();
        (own.starts_with("quorate ") && !own.starts_with("quorate --")).then(|| own.to_owned())
    });
    own.collect()
}

/// Whether a word stands for something that only the user knows, such as FILE.
fn has_placeholder(command: &str) -> bool {
    let is_one = |word: &str| word.len() > 2 && word.chars().all(|c| c.is_ascii_uppercase() || c == '_');
    command.contains('…') || command.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').any(is_one)
}

/// Runs a command line as it stands, in another directory.
fn run_line(cluster: &Cluster, line: &str) -> CommandResult {
    let quorate = cluster.home.quorate();
    let program = quorate.get_program().to_str().expect("a path").to_owned();
    let changes = DRY.iter().any(|verb| line.starts_with(&format!("quorate {verb}")));
    let dry = if changes && !line.contains("--dry-run") { " --dry-run" } else { "" };
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("{}{dry}", line.replacen("quorate", &program, 1))]);
    for (name, value) in quorate.get_envs() {
        match value {
            Some(value) => shell.env(name, value),
            None => shell.env_remove(name),
        };
    }
    let elsewhere = cluster.home.path("elsewhere");
    std::fs::create_dir_all(&elsewhere).expect("a directory");
    let output = shell.current_dir(elsewhere).stdin(Stdio::null()).output().expect("a shell");
    CommandResult::new(line.to_owned(), &output)
}

/// Most of them wait for servers that are gone.
fn run_lines(cluster: &Cluster, lines: &[String]) -> Vec<CommandResult> {
    let mut runs = Vec::new();
    for some in lines.chunks(6) {
        std::thread::scope(|scope| {
            let started: Vec<_> =
                some.iter().map(|line| scope.spawn(move || run_line(cluster, line))).collect();
            runs.extend(started.into_iter().map(|run| run.join().expect("it does not panic")));
        });
    }
    runs
}

/// Runs what an operator may type, then what quorate suggests, then what that suggests. Returns how many suggestions were
/// typed, and the faults.
fn follow_hints(cluster: &Cluster, first: Vec<String>) -> (usize, Vec<String>) {
    let mut faults = Vec::new();
    // Each with the command that suggested it.
    let mut typed: BTreeMap<String, String> = BTreeMap::new();
    let mut lines = first;
    while !lines.is_empty() {
        let mut next = Vec::new();
        for (line, ran) in lines.iter().zip(run_lines(cluster, &lines)) {
            let says = ran.stderr.trim();
            if let Some(by) = typed.get(line)
                && ran.code == 64
            {
                faults.push(format!("`{by}` suggests `{line}`: exit 64: {says}"));
            }
            if suggested_commands(says).contains(line) {
                faults.push(format!("`{line}` suggests itself: {says}"));
            }
            if line.starts_with("quorate runbook") || line.starts_with("quorate explain") {
                continue;
            }
            for command in suggested_commands(&format!("{}\n{}", ran.stdout, ran.stderr)) {
                let skipped = NOT_RUN.iter().any(|verb| command.starts_with(&format!("quorate {verb}")));
                if !skipped && !has_placeholder(&command) && !typed.contains_key(&command) {
                    typed.insert(command.clone(), line.clone());
                    next.push(command);
                }
            }
        }
        lines = next;
    }
    (typed.len(), faults)
}

/// What an operator may try on a cluster, in any state of it. `options` are needed where it is named by its URL.
fn usual_commands(cluster: &Cluster, system: &str, options: &str) -> Vec<String> {
    let endpoints = cluster.endpoints();
    let bare: Vec<&str> = endpoints.iter().filter_map(|url| url.split("//").nth(1)).collect();
    let scheme = if system == "zookeeper" { "zk" } else { system };
    let tls = if endpoints[0].starts_with("https") { "+https" } else { "" };
    let (config, all, one) = (format!("--config {}", cluster.config()), bare.join(","), bare[0]);
    let peer = free_address();
    let add = if system == "zookeeper" { format!("{peer},{peer}") } else { format!("http://{peer}") };
    let mut lines = Vec::new();
    for target in [config.clone(), format!("{options}{scheme}{tls}://{one}")] {
        // With a config file, the cluster is its only one, and is named where a member follows.
        let named = if target == config { format!("{config} {system}") } else { target.clone() };
        lines.extend([
            format!("quorate check {target}"),
            format!("quorate check {target} -v --deep"),
            format!("quorate check {target} --before-restart n1"),
            format!("quorate check {target} --only upgrade-gate"),
            format!("quorate status {target}"),
            format!("quorate member list {target}"),
            format!("quorate member add {named} n9 --peer-urls {add} --dry-run"),
            format!("quorate member remove {named} n1 --dry-run"),
            format!("quorate member remove {named} n3 --dry-run"),
            format!("quorate member replace {named} n3 --dry-run"),
            format!("quorate member promote {named} n2 --dry-run"),
            format!("quorate member lead {named} n2 --dry-run"),
            format!("quorate member remove {named} nobody --dry-run"),
            format!("quorate snapshot save {target}"),
            format!("quorate probe commit {target} --count 5"),
            format!("quorate recover plan {target}"),
            format!("quorate recover run {target} --dry-run"),
        ]);
    }
    lines.extend([
        format!("quorate check {one}"),
        format!("quorate check {all}"),
        format!("quorate status {one}"),
        format!("quorate member list {one}"),
        format!("quorate check {config} nobody"),
        format!("quorate check {config} --member n1"),
        format!("quorate check {config} --only quorum"),
        format!("quorate check http://{one}"),
        format!("quorate check https://{one}"),
        format!("quorate check --endpoints {one}"),
        format!("quorate check --endpoints http://{one}"),
        format!("quorate check etcd://{one}"),
        format!("quorate check zk://{one}"),
        format!("quorate check consul://{one}"),
        format!("quorate check {scheme}+https://{one}"),
        format!("quorate member remove {config} n1"),
        format!("quorate member remove {config}"),
        format!("quorate check {scheme}://{all}"),
        format!("quorate check {config} --all"),
        format!("quorate recover resume {config}"),
        format!("quorate recover rollback {config}"),
        format!("quorate recover status {config}"),
    ]);
    lines
}

/// Without a quorum, only what brings it back is of use.
fn remedies_are_said_once(cluster: &Cluster) {
    let text = cluster.run(&["check"]).exits(2).stdout;
    let fixes = text.lines().map(str::trim).filter(|line| line.starts_with("fix: "));
    let (starts, others): (Vec<&str>, Vec<&str>) = fixes.partition(|fix| fix.contains(" Start it: `"));
    assert_eq!((starts.len(), others.len()), (2, 1), "one for each stopped member, and the recovery: {text}");
    assert!(!text.contains("see quorum-lost") && text.matches("runbook show").count() == 2, "{text}");
    let complete = cluster.check(&[]).json();
    let findings = complete["clusters"][0]["findings"].as_array().expect("findings").clone();
    let failing = findings.iter().filter(|f| f["status"] == "fail");
    assert!(failing.clone().count() > 3 && failing.clone().all(|f| f["remedy"].is_string()), "{complete:#}");
}

fn type_every_hint(cluster: &Cluster, system: &str, options: &str) {
    let mut faults = Vec::new();
    let mut typed = 0;
    if system == "etcd" {
        // One that never starts.
        let scheme = if cluster.endpoints()[0].starts_with("https") { "https" } else { "http" };
        let peer = format!("{scheme}://{}", free_address());
        cluster.run(&["member", "add", system, "n8", "--peer-urls", &peer, "--yes"]).exits(0);
    }
    for (state, killed) in [("healthy", None), ("at-risk", Some("n3")), ("lost", Some("n2"))] {
        if let Some(member) = killed {
            cluster.lab("kill", &[member]);
        }
        cluster.wait_for_quorum_state(state);
        let (count, found) = follow_hints(cluster, usual_commands(cluster, system, options));
        typed += count;
        faults.extend(found.into_iter().map(|fault| format!("{state}: {fault}")));
    }
    remedies_are_said_once(cluster);
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n\n"));
    assert!(typed > 20, "{typed} commands");
}

/// Options for the certificates of a lab.
fn tls_options(cluster: &Cluster) -> String {
    let dir = std::path::Path::new(cluster.config()).with_file_name("tls");
    let file = |name: &str| dir.join(name).display().to_string();
    format!("--cacert {} --cert {} --key {} ", file("ca.pem"), file("client.pem"), file("client-key.pem"))
}

#[test]
fn every_command_suggested_about_etcd_can_be_typed() {
    type_every_hint(&Cluster::etcd(versions::etcd(), 3), "etcd", "");
}

#[test]
fn every_command_suggested_about_etcd_with_tls_can_be_typed() {
    let cluster = Cluster::etcd_with("3.5.37", 3, &["--tls"]);
    type_every_hint(&cluster, "etcd", &tls_options(&cluster));
}

#[test]
fn every_command_suggested_about_consul_can_be_typed() {
    type_every_hint(&Cluster::of("consul", versions::consul(), 3, &[]), "consul", "");
}

#[test]
fn every_command_suggested_about_zookeeper_can_be_typed() {
    type_every_hint(&Cluster::zookeeper(versions::zookeeper(), 3, &[]), "zookeeper", "");
}
