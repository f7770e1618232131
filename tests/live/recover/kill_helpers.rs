//! Recoveries that are killed at their system calls, by strace, again and again until one comes to its end.

use crate::cluster::Cluster;
use crate::common::variable;
use serde_json::Value;
use std::io::Write;
use std::process::{Command, ExitStatus};

/// A stuck cluster and the config file with which it is recovered.
pub(super) struct KilledRuns {
    pub(super) cluster: Cluster,
    pub(super) config: String,
}

impl KilledRuns {
    /// `recover VERB`, killed at its `nth` call of a kind.
    pub(super) fn recover(&self, verb: &str, kill: Option<(&str, usize)>) -> (ExitStatus, String) {
        match kill {
            Some((call, nth)) => self.trace_recovery(
                verb,
                &[&format!("--trace={call}"), &format!("--inject={call}:signal=KILL:when={nth}")],
            ),
            None => self.trace_recovery(verb, &["--trace=none"]),
        }
    }

    /// `recover VERB` with these options of strace.
    pub(super) fn trace_recovery(&self, verb: &str, options: &[&str]) -> (ExitStatus, String) {
        let quorate = self.cluster.home.quorate();
        let mut command = Command::new("strace");
        // Not what quorate starts: only itself.
        command.args(["-f", "-qq", "--seccomp-bpf", "-b", "execve", "-o", "/dev/null"]);
        command.args(options);
        // cargo's, which would have the loader look in a hundred places
        command.env_remove("LD_LIBRARY_PATH").env("XDG_STATE_HOME", self.cluster.home.path("state"));
        command.arg(quorate.get_program()).arg("recover").args(verb.split(' ')).args([
            "--yes",
            "--config",
            &self.config,
        ]);
        let ended = command.output().expect("strace is there");
        (ended.status, String::from_utf8_lossy(&ended.stderr).into_owned())
    }

    /// The journal's records.
    pub(super) fn journal(&self) -> Vec<Value> {
        let runs = self.cluster.home.path("state/quorate/recover");
        let runs = std::fs::read_dir(runs).into_iter().flatten().flatten();
        let texts = runs.filter_map(|run| std::fs::read_to_string(run.path().join("journal.jsonl")).ok());
        let texts: Vec<String> = texts.filter(|text| text.contains('\n')).collect();
        assert!(texts.len() < 2, "there is one run at most");
        let lines = texts.iter().flat_map(|text| text.split_inclusive('\n'));
        let whole = lines.filter(|line| line.ends_with('\n'));
        whole.map(|line| serde_json::from_str::<Value>(line).expect("a record")["record"].clone()).collect()
    }

    pub(super) fn has(&self, kind: &str) -> bool {
        self.journal().iter().any(|record| record["kind"] == kind)
    }

    /// Whether the step with this slug was begun.
    pub(super) fn begun(&self, slug: &str) -> bool {
        self.journal().iter().any(|record| {
            record["kind"] == "started" && record["step"].as_str().is_some_and(|step| step.ends_with(slug))
        })
    }

    fn progress(&self) -> usize {
        self.journal().iter().filter(|record| record["kind"] == "done" || record["kind"] == "undone").count()
    }

    /// Kills one process after another until one comes to its end, but not more than `limit`; how many were killed.
    pub(super) fn chain(&self, verb: &str, call: &str, which: Which, limit: usize) -> usize {
        let (mut nth, mut done, mut kills) = (which.first, self.progress(), 0);
        while kills < limit {
            let now = if verb == "run" && !self.journal().is_empty() { "resume" } else { verb };
            let (status, said) = self.recover(now, Some((call, nth)));
            if status.code() == Some(0) || self.has("finished") || self.has("rolled-back") {
                return kills;
            }
            assert!(status.code().is_none(), "{now} with {call} {nth} ends with {status}: {said}");
            kills += 1;
            let progress = self.progress();
            nth = if progress > done { which.first } else { nth + which.step };
            done = progress;
            assert!(nth < 2000, "{call} never comes to its end: {said}");
        }
        kills
    }
}

/// Which calls of a kind.
#[derive(Clone, Copy)]
pub(super) struct Which {
    pub(super) first: usize,
    pub(super) step: usize,
}

impl Which {
    /// All of them, or every `step`-th.
    pub(super) fn of(step: usize) -> Which {
        if is_all() {
            return Which { first: 1, step: 1 };
        }
        let seed = variable("QUORATE_SWEEP_SEED").and_then(|seed| seed.parse().ok()).unwrap_or(0);
        tell(&format!("QUORATE_SWEEP_SEED={seed}"));
        Which { first: 1 + seed % step, step }
    }
}

pub(super) fn tell(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

pub(super) fn is_all() -> bool {
    variable("QUORATE_SWEEP").is_some_and(|all| all == "all")
}
