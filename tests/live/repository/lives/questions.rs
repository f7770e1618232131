//! Asks the program under test for moments, and holds its answers against the oracle and the promises.

use super::life::{Life, Mark, Promise};
use super::oracle::Question;
use crate::common::CommandResult;
use crate::keys::{BackupContent, Writer};
use serde_json::Value;

pub(super) enum Answer {
    /// With `rebuilt` of the report.
    Exact(Value),
    Inexact(Value),
    /// With the message.
    Refused(String),
}

impl Life {
    /// The content is there if the exit code is 0.
    pub(super) fn rebuild(
        &mut self,
        cluster: &str,
        options: &[String],
    ) -> (CommandResult, Option<BackupContent>) {
        let dir = tempfile::tempdir_in(self.cluster.home.path("")).expect("a directory");
        let file = dir.path().join("rebuilt");
        let path = file.display().to_string();
        let mut args = vec!["snapshot", "rebuild", cluster, &path, "-o", "json"];
        args.extend(options.iter().map(String::as_str));
        let ran = self.run(&args);
        let content = (ran.code == 0).then(|| self.loader.load(&file));
        (ran, content)
    }

    fn list_options(&self, question: Question, promise: Option<&Promise>) -> Vec<String> {
        let by_revision = |state: usize| format!("--to-revision={}", self.oracle.states[state].position);
        let mut options = match question {
            Question::Newest { .. } => Vec::new(),
            Question::Time(time, _) => vec![format!("--to-time={time}")],
            Question::Revision(state) => vec![by_revision(state)],
            Question::TimeAndRevision(time, state) => vec![format!("--to-time={time}"), by_revision(state)],
        };
        options.push(format!("--identity={}", promise.map_or("all-keys", |promise| &promise.identity)));
        options
    }

    /// With a promise, only an exact answer is right.
    fn ask(&mut self, question: Question, promise: Option<&Promise>) -> Answer {
        let options = self.list_options(question, promise);
        let (ran, content) = self.rebuild("prod", &options);
        let mut faults = Vec::new();
        let answer = match content {
            None => {
                faults.extend((ran.code != 2).then(|| format!("the exit code is {}", ran.code)));
                self.answers[2] += 1;
                Answer::Refused(ran.stderr.clone())
            }
            Some(content) => {
                let rebuilt = ran.json()["rebuilt"].take();
                let is_exact = rebuilt["earlier_because"].is_null();
                faults.extend(self.oracle.judge(question, is_exact, &content).err());
                faults.extend(find_contradiction(&rebuilt, &ran.stderr, &content));
                faults.extend(promise.and_then(|promise| find_changed_lease(promise, &content)));
                self.answers[usize::from(!is_exact)] += 1;
                if is_exact { Answer::Exact(rebuilt) } else { Answer::Inexact(rebuilt) }
            }
        };
        if promise.is_some() && !matches!(answer, Answer::Exact(_)) {
            faults.push("it was promised, and is not exact".to_owned());
        }
        let asked = format!("rebuild {}", options.join(" "));
        let outcome = match &answer {
            Answer::Exact(rebuilt) => {
                format!("exact at {} from {}", rebuilt["moment"]["revision"], rebuilt["base"])
            }
            Answer::Inexact(rebuilt) => {
                format!("inexact at {} from {}", rebuilt["moment"]["revision"], rebuilt["base"])
            }
            Answer::Refused(_) => "refused".to_owned(),
        };
        self.note(format!("{asked}: {outcome} {:?}", ran.stderr));
        faults.into_iter().for_each(|fault| self.add_fault(format!("{asked}: {fault}")));
        answer
    }

    pub(super) fn ask_time(&mut self, mark: usize) -> Answer {
        let Mark { time, state, promise, .. } = self.marks[mark].clone();
        self.ask(Question::Time(time, state), promise.as_ref())
    }

    /// Of one of the changes before the mark.
    fn ask_revision(&mut self, mark: usize) {
        let Mark { time, first_state, state: last_state, promise } = self.marks[mark].clone();
        let promise = promise.filter(|promise| promise.has_revisions);
        let state = first_state + self.random.draw(last_state + 1 - first_state);
        if !self.oracle.may_be_ambiguous(state) {
            self.ask(Question::Revision(state), promise.as_ref());
            return;
        }
        let position = self.oracle.states[state].position;
        let promises_it = |other: &&Mark| {
            let [first, last] =
                [other.first_state, other.state].map(|state| self.oracle.states[state].position);
            other.promise.as_ref().is_some_and(|promise| promise.has_revisions)
                && (first..=last).contains(&position)
        };
        let is_promised_twice = self.marks.iter().filter(promises_it).count() > 1;
        match self.ask(Question::Revision(state), None) {
            Answer::Exact(_) if is_promised_twice => {
                self.add_fault(format!("revision {position} is called exact, but two lineages have it"));
            }
            Answer::Exact(_) => {}
            Answer::Inexact(_) | Answer::Refused(_) => {
                self.ask(Question::TimeAndRevision(time, last_state), promise.as_ref());
            }
        }
    }

    /// While a shipper runs undisturbed, it has the promise of the last mark.
    pub(super) fn ask_newest(&mut self) -> Answer {
        let promise = self.marks.iter().rev().find_map(|mark| mark.promise.clone()).filter(|_| self.is_calm);
        let promise = promise.map(|promise| Promise { leases: self.leases.clone(), ..promise });
        self.ask(Question::Newest { at_least: self.shipped_state }, promise.as_ref())
    }

    pub(super) fn ask_some(&mut self) {
        self.ask_newest();
        self.ask_time(self.marks.len() - 1);
        let mark = self.random.draw(self.marks.len());
        self.ask_revision(mark);
    }

    pub(super) fn ask_all(&mut self) {
        self.ask_newest();
        self.stop_shippers("-TERM");
        for mark in 0..self.marks.len() {
            self.ask_time(mark);
            if self.random.toss() {
                self.ask_revision(mark);
            }
        }
    }
}

/// Between the report, the warnings and the file. 0.2.0 has no key `exact`.
fn find_contradiction(rebuilt: &Value, stderr: &str, content: &BackupContent) -> Option<String> {
    let is_exact = rebuilt["earlier_because"].is_null();
    if rebuilt.get("exact").is_some_and(|exact| *exact != is_exact) {
        return Some(format!("`exact` and `earlier_because` disagree: {rebuilt}"));
    }
    if !is_exact && !stderr.contains("warning:") {
        return Some("it is inexact without a warning".to_owned());
    }
    // A ZooKeeper server reports a new epoch before that has a transaction.
    let reported = rebuilt["moment"]["revision"].as_i64().expect("a revision");
    let is_epoch_start = reported % (1 << 32) == 0 && content.position < reported;
    (reported != content.position && !is_epoch_start)
        .then(|| format!("it is reported at {reported}, and a server loads it at {}", content.position))
}

fn find_changed_lease(promise: &Promise, content: &BackupContent) -> Option<String> {
    let mut known = content.ttls.iter().filter(|(lease, _)| promise.leases.contains(lease));
    let (lease, ttl) = known.find(|(_, ttl)| **ttl != Writer::LEASE_TTL_S)?;
    Some(format!("the lease {lease:x} has a TTL of {ttl} s, not {} s", Writer::LEASE_TTL_S))
}
