//! Generated histories with people: the laptop of a run is lost at some step, a second member dies or freezes, a colleague begins other
//! work, and someone who knows nothing of all this types the first fix of `check`.
#![allow(clippy::print_stdout, reason = "the story of a history that fails")]

use super::*;
use crate::recover::helpers::lose_two;
use crate::recover::oracle::data_dir;
use crate::recover::reseed::LONG_SESSIONS;
use sha2::{Digest, Sha256};
use std::cell::Cell;
use std::process::Command;

/// Fixes that are typed at the end, until the cluster is whole.
const MOST_FIXES: usize = 8;
/// Words of the commands in a fix that change something.
const CHANGES: [&str; 6] =
    ["lab start", "recover resume", "recover rollback", "recover run", "recover plan", "member replace"];

struct People {
    cluster: Cluster,
    clients: Clients,
    laptops: Cell<usize>,
}

impl People {
    /// On a machine that has never seen the cluster.
    fn on_new_laptop(&self, line: &str) -> Command {
        println!("$ {line}");
        let quorate = self.cluster.home.quorate();
        let program = quorate.get_program().display().to_string();
        let mut shell = Command::new("sh");
        shell.args([
            "-c",
            &format!(
                "exec {}",
                line.strip_prefix("quorate ").map_or(line.to_owned(), |rest| format!("{program} {rest}"))
            ),
        ]);
        shell.envs(quorate.get_envs().filter_map(|(name, value)| Some((name, value?))));
        let laptop = self.laptops.replace(self.laptops.get() + 1);
        shell
            .env("XDG_STATE_HOME", self.cluster.home.path(&format!("laptop-{laptop}")))
            .stdin(std::process::Stdio::null());
        shell
    }

    fn with_config(&self, arguments: &str) -> String {
        format!("quorate {arguments} --config {}", self.cluster.config())
    }

    fn run(&self, line: &str) -> CommandResult {
        CommandResult::new(line.to_owned(), &self.on_new_laptop(line).output().expect("a shell"))
    }

    /// A command of quorate that says that it has succeeded must leave a cluster that takes writes.
    fn change(&self, line: &str) {
        let is_own = line.starts_with("quorate ");
        let limit = if line.contains("recover run") { "" } else { " --timeout=30s" };
        let ran = self.run(&if is_own { format!("{line} --yes{limit}") } else { line.to_owned() });
        println!("exit code {}: {}", ran.code, ran.stderr);
        assert!([0, 2, 4, 75].contains(&ran.code), "{line}: {}", ran.stderr);
        if is_own && ran.code == 0 && !line.contains("recover rollback") {
            self.clients.wait_for_writes();
        }
        self.clients.assert_one_cluster(
            self.cluster.lab["backend"].as_str().expect("a system"),
            &self.cluster.endpoints(),
        );
    }

    /// Returns whether the cluster was whole.
    fn type_first_fix(&self) -> bool {
        let report =
            self.run(&self.with_config("check --only quorum -o json --timeout=4s")).json()["clusters"][0]
                .take();
        let findings = report["findings"].as_array().expect("findings").iter();
        let failed: Vec<&Value> = findings.filter(|one| one["status"] == "fail").collect();
        let remedies = failed.iter().filter_map(|finding| finding["remedy"].as_str());
        let mut commands = remedies.flat_map(|remedy| remedy.split('`').skip(1).step_by(2));
        let is_complete = |command: &&str| !command.split(' ').any(|word| ["NAME", "MEMBER"].contains(&word));
        match commands
            .find(|command| CHANGES.iter().any(|words| command.contains(words)) && is_complete(command))
        {
            Some(command) => self.change(&command.replace("recover plan", "recover run")),
            None => println!("no command in {failed:#?}"),
        }
        let is_open = failed.iter().any(|finding| finding["check"] == "unfinished-run");
        report["quorum"]["state"] == "healthy" && report["quorum"]["voters"] == 3 && !is_open
    }
}

fn no_write_is_lost(system: &str, seed: u8) {
    let dice = Sha256::digest([system.as_bytes(), &[seed]].concat()).map(usize::from);
    let cluster = match system {
        "etcd" => Cluster::etcd(versions::etcd(), 3),
        "zookeeper" => Cluster::zookeeper(versions::zookeeper(), 3, &LONG_SESSIONS),
        _ => Cluster::of(system, versions::consul(), 3, &[]),
    };
    cluster.wait_until_warm();
    // What the other members acknowledge, n1 may lack when they are lost.
    let clients = Clients::start(system, &cluster.endpoints()[..if seed % 3 == 2 { 1 } else { 3 }]);
    let work = match seed % 3 {
        0 => "restart",
        1 => {
            cluster.lab("kill", &["n3"]);
            cluster.wait_for_quorum_state("at-risk");
            "member replace n3"
        }
        _ => {
            lose_two(&cluster);
            "recover run"
        }
    };
    let people = People { cluster, clients, laptops: Cell::new(0) };
    let planning =
        if work == "recover run" { "recover plan".to_owned() } else { format!("{work} --dry-run") };
    let plan = people.run(&people.with_config(&format!("{planning} -o json"))).exits(0).json();
    let steps = plan["machine"]["steps"].as_array().or(plan["steps"].as_array()).expect("steps");
    // Another member may lead by now, so a step is known by its number.
    let number = format!("{:02}-", 1 + dice[0] % steps.len());
    kill_when_it_says(
        people.on_new_laptop(&people.with_config(&format!("{work} --yes -v"))),
        &format!("{}{number}", if number == "01-" { "" } else { "\n" }),
    );

    let mut frozen = None;
    for (event, member) in dice[1..4].iter().zip(&dice[4..]) {
        let (at, name) = (member % 3, format!("n{}", 1 + member % 3));
        let is_running = || people.cluster.home.run(&["lab", "status", "--member", &name]).code == 0;
        match event % 5 {
            0 if data_dir(&people.cluster, at).exists() && is_running() => {
                println!("{name} dies");
                people.cluster.lab("kill", &[&name]);
            }
            1 if frozen.is_none() && is_running() => {
                println!("{name} freezes");
                people.cluster.lab("pause", &[&name]);
                frozen = Some(name);
            }
            2 => people.change(&people.with_config(&format!("restart --members={name}"))),
            _ => drop(people.type_first_fix()),
        }
    }
    if let Some(name) = frozen {
        // A run may have ended that process.
        people.cluster.home.run(&["lab", "resume", &name]);
    }
    let is_whole = (0..MOST_FIXES).any(|_| {
        std::thread::sleep(std::time::Duration::from_secs(3));
        people.type_first_fix()
    });
    assert!(is_whole, "the fixes do not lead to a whole cluster");
    people.clients.assert_one_cluster(system, &people.cluster.endpoints());
    people.clients.verify_writes();
}

macro_rules! for_ten_seeds {
    ($system:ident) => {
        fn $system(seed: u8) {
            no_write_is_lost(stringify!($system), seed);
        }

        cases!($system {} matrix { s0(0), s1(1), s2(2), s3(3), s4(4), s5(5), s6(6), s7(7), s8(8), s9(9) });
    };
}

for_ten_seeds!(etcd);
for_ten_seeds!(zookeeper);
for_ten_seeds!(consul);
