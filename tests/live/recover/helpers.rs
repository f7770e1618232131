//! What several tests of a recovery set up: another config file, a run in the middle of it.

use super::oracle::{data_dir, files, take_disks};
use crate::cluster::Cluster;
use crate::common::{CommandResult, PATIENCE};
use quorate::transport::Deadline;
use std::io::Write;

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use std::time::Duration;

/// Three members of which two are killed and their disks gone.
pub(crate) fn stuck(version: &str, options: &[&str]) -> Cluster {
    let cluster = Cluster::etcd_with(version, 3, options);
    cluster.wait_for_quorum_state("healthy");
    lose_two(&cluster);
    cluster
}

/// Kills n2 and n3, for good.
pub(crate) fn lose_two(cluster: &Cluster) {
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
}

/// The cluster's config file with other words in it, each of which must be there.
#[track_caller]
pub(crate) fn config_with(cluster: &Cluster, name: &str, edits: &[(&str, &str)]) -> String {
    let mut text = std::fs::read_to_string(cluster.config()).expect("a config file");
    for (from, to) in edits {
        assert!(text.contains(from), "{from} is not in {text}");
        text = text.replace(from, to);
    }
    cluster.home.file(name, &text).display().to_string()
}

/// The same with one command of a member's service replaced; the lab's own is `{}` in it.
#[track_caller]
pub(crate) fn config_with_command(
    cluster: &Cluster,
    name: &str,
    member: &str,
    verb: &str,
    to: &str,
) -> String {
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    cluster.home.file(name, &with_command(&text, member, verb, to)).display().to_string()
}

/// A config file with one command of a member's service replaced; the old one is `{}` in it.
#[track_caller]
pub(crate) fn with_command(text: &str, member: &str, verb: &str, to: &str) -> String {
    let begins = format!("{verb} = \"");
    let mut found = false;
    let lines = text.lines().map(|line| {
        if !line.starts_with("service") || !line.contains(&format!(" {member}\"")) {
            return line.to_owned();
        }
        let at = line.find(&begins).expect("a command") + begins.len();
        let end = at + line[at..].find('"').expect("its end");
        found = true;
        format!("{}{}{}", &line[..at], to.replace("{}", &line[at..end]), &line[end..])
    });
    let text: Vec<String> = lines.collect();
    assert!(found, "{member} has no {verb}");
    text.join("\n") + "\n"
}

/// A run of quorate that was not waited for; killed when dropped.
pub(crate) struct Running {
    process: Child,
    said: PathBuf,
}

impl Running {
    /// Starts `quorate ARGS`.
    pub(crate) fn start(cluster: &Cluster, args: &[&str]) -> Running {
        let mut command = cluster.home.quorate();
        command.args(args);
        Running::of(cluster, command)
    }

    /// Starts it as if it were typed at a terminal.
    pub(crate) fn at_a_terminal(cluster: &Cluster, args: &[&str]) -> Running {
        let quorate = cluster.home.quorate();
        let mut command = Command::new("script");
        let line = format!("{} {}", quorate.get_program().display(), args.join(" "));
        command.args(["-qec", &line, "/dev/null"]).env("XDG_STATE_HOME", cluster.home.path("state"));
        command.stdin(Stdio::piped());
        Running::of(cluster, command)
    }

    /// Starts a command that is ready.
    pub(crate) fn of(cluster: &Cluster, command: Command) -> Running {
        Running::in_home(&cluster.home, command)
    }

    pub(crate) fn in_home(home: &crate::common::Home, mut command: Command) -> Running {
        let said = (0..).map(|n| home.path(&format!("said-{n}"))).find(|path| !path.exists());
        let said = said.expect("a name");
        let file = std::fs::File::create(&said).expect("a file");
        command.stdout(file.try_clone().expect("once more")).stderr(file);
        let process = command.spawn().expect("it starts: `script` is of util-linux");
        Running { process, said }
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process.id()
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.said).expect("readable")).into_owned()
    }

    /// Waits until it has said this.
    #[track_caller]
    pub(crate) fn says(&mut self, words: &str) {
        let deadline = Deadline::after(PATIENCE * 2);
        while !self.text().contains(words) {
            let ended = self.process.try_wait().expect("waits");
            let text = self.text();
            assert!(text.contains(words) || ended.is_none(), "it ended without {words}: {text}");
            assert!(!deadline.remaining().is_zero(), "it does not say {words}: {text}");
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// Types a line.
    pub(crate) fn types(&mut self, line: &str) {
        let input = self.process.stdin.as_mut().expect("a terminal");
        writeln!(input, "{line}").and_then(|()| input.flush()).expect("typed");
    }

    pub(crate) fn signal(&self, signal: &str) {
        let sent = Command::new("kill").args([signal, &self.pid().to_string()]).status();
        assert!(sent.expect("kill runs").success());
    }

    /// Waits for its end; its exit code, and what it said.
    pub(crate) fn ends(mut self) -> (i32, String) {
        let status = self.process.wait().expect("ends");
        (status.code().unwrap_or(-1), self.text())
    }

    pub(crate) fn kill(mut self) {
        self.process.kill().expect("killed");
        self.process.wait().expect("ended");
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Runs quorate with another config file.
pub(crate) fn with(cluster: &Cluster, config: &str, args: &[&str]) -> CommandResult {
    cluster.home.run(&[args, &["--config", config]].concat())
}

/// Every file of members' disks with its bytes, but those of one that runs: it writes into its log.
pub(crate) fn disk(cluster: &Cluster, but: usize) -> Vec<(PathBuf, Vec<u8>)> {
    let others = (0..3).filter(|member| *member != but);
    others.flat_map(|member| files(data_dir(cluster, member).parent().expect("a parent"))).collect()
}

/// The config file without the sections of these members: nothing is known about their hosts.
pub(crate) fn config_without(cluster: &Cluster, names: &[&str]) -> String {
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let is_named = |section: &&str| {
        names.iter().any(|name| {
            section.lines().next().is_some_and(|head| head.ends_with(&format!(".members.{name}]")))
        })
    };
    let kept: Vec<&str> = text.split("\n[").filter(|section| !is_named(section)).collect();
    assert_eq!(kept.len() + names.len(), text.split("\n[").count(), "{text}");
    let path = cluster.home.path("without.toml");
    std::fs::write(&path, kept.join("\n[")).expect("written");
    path.display().to_string()
}
