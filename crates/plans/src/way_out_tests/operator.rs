//! How the operator reads the fixes of `check`, and the advice of a command that fails.

use crate::advice::{ACCEPT, ASSUME_DEAD, Advice, CommandOption, NextStep, Repeat};
use crate::facts::Facts;
use crate::hazard::HazardName;
use crate::plan::ways_on::RunMode;
use quorate_checks::checks::{RunAdvice, Selection, evaluate_checks};
use quorate_checks::finding::{Finding, Status, fill_template};
use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;

/// Where the operator keeps a backup.
pub(super) const BACKUP: &str = "/backups/last";

#[derive(Debug, Clone, Default)]
pub(super) struct Options {
    pub(super) dead: Vec<String>,
    pub(super) snapshot: Option<PathBuf>,
    pub(super) others: BTreeSet<String>,
}

/// What the operator can do about a piece of advice.
#[derive(Debug, Clone)]
pub(super) enum Command {
    Recover(Options),
    /// `recover resume` or `recover rollback`, with the members of `--assume-dead`.
    GoOn {
        way: RunMode,
        run: Option<String>,
        dead: Vec<String>,
    },
    Restart(String),
    Replace(String),
    Promote(String),
    /// Restarts the service on the host of a member.
    RestartService(String),
    ReleaseService(String),
    CorrectSettings(String),
}

#[derive(Debug, Clone)]
pub(super) struct Fix {
    pub(super) member: Option<String>,
    pub(super) text: String,
}

impl Options {
    pub(super) fn has(&self, name: &str) -> bool {
        self.others.contains(name)
    }

    pub(super) fn list_accepted(&self) -> Vec<HazardName> {
        let is_given = |name: &HazardName| {
            self.has(&format!("{ACCEPT}={name}")) || name.own_option().is_some_and(|option| self.has(option))
        };
        HazardName::ALL.iter().copied().filter(is_given).collect()
    }

    pub(super) fn repeat(mut self, repeat: &Repeat) -> Options {
        for name in &repeat.unset {
            self.snapshot.take_if(|_| *name == "--snapshot");
            self.others.remove(*name);
        }
        self.with(&repeat.set)
    }

    fn with(mut self, options: &[CommandOption]) -> Options {
        for option in options {
            match option.name {
                ASSUME_DEAD => self.dead.clone_from(&option.values),
                "--snapshot" if option.values == ["FILE"] => self.snapshot = Some(BACKUP.into()),
                "--snapshot" => self.snapshot = Some(option.values.concat().into()),
                ACCEPT => self.others.extend(option.values.iter().map(|name| format!("{ACCEPT}={name}"))),
                name => drop(self.others.insert(name.to_owned())),
            }
        }
        self
    }
}

impl fmt::Display for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dead = (!self.dead.is_empty()).then(|| format!("{ASSUME_DEAD}={}", self.dead.join(",")));
        let snapshot = self.snapshot.as_ref().map(|path| format!("--snapshot={}", path.display()));
        let words =
            ["recover run".to_owned()].into_iter().chain(dead).chain(snapshot).chain(self.others.clone());
        f.write_str(&words.collect::<Vec<_>>().join(" "))
    }
}

/// The fixes, in the order of the report.
pub(super) fn check(facts: &Facts) -> Vec<Fix> {
    let selection = Selection { only: vec!["quorum".into()], skip: Vec::new() };
    let runs = RunAdvice::new(&facts.common, false);
    let read = |finding: Finding| {
        let cause =
            finding.evidence.iter().find(|(name, _)| *name == "cause").map(|(_, cause)| cause.to_text());
        let text = match finding.status {
            Status::Fail => match runs.find_replacement(finding.check.slug, cause.as_deref()) {
                Some(advice) => advice.to_string(),
                None => fill_template(finding.remedy?.text, &finding.evidence),
            },
            Status::Unknown if finding.summary.contains('`') => finding.summary,
            Status::Unknown | Status::Pass | Status::Waived => return None,
        };
        Some(Fix { member: finding.member, text })
    };
    evaluate_checks(facts, &Default::default(), &[], &selection).into_iter().filter_map(read).collect()
}

impl Fix {
    /// The commands are between backticks in the text.
    pub(super) fn list_commands(&self) -> Vec<Command> {
        if let Some(member) = self.member.as_ref().filter(|_| self.text.starts_with("Do not start it yet.")) {
            return vec![Command::CorrectSettings(member.clone())];
        }
        let lines = self.text.split('`').skip(1).step_by(2);
        lines.filter_map(|line| read_line(line, self.member.as_deref())).collect()
    }
}

/// `last`: the options of the recovery that has failed.
pub(super) fn read_advice(advice: &Advice, last: &Options) -> Vec<Command> {
    let read = |step: &NextStep| match step {
        NextStep::Quorate(command) if command.words() == ["recover", "run"] => {
            Some(Command::Recover(Options::default().with(command.options())))
        }
        NextStep::Quorate(command) => read_line(&command.to_string(), None),
        NextStep::Repeat(repeat) => Some(Command::Recover(last.clone().repeat(repeat))),
        NextStep::OnHost(host) => read_line(&host.line, None),
        NextStep::ByHand(_) => None,
    };
    advice.steps().filter_map(read).collect()
}

/// `about`: the member of the finding.
fn read_line(line: &str, about: Option<&str>) -> Option<Command> {
    let words: Vec<&str> = line.split(' ').collect();
    let named = || line.rsplit([' ', '=']).next().filter(|word| word.starts_with('n')).map(str::to_owned);
    let find_value =
        |option: &str| words.iter().find_map(|word| word.strip_prefix(option)?.strip_prefix('='));
    let go_on = |way| {
        let dead = find_value(ASSUME_DEAD).into_iter().flat_map(|names| names.split(',')).map(str::to_owned);
        Command::GoOn { way, run: find_value("--run").map(str::to_owned), dead: dead.collect() }
    };
    Some(match words[..] {
        ["quorate", "recover", "run"] => Command::Recover(Options::default()),
        ["quorate", "recover", "run", "--snapshot", "FILE"] => {
            Command::Recover(Options { snapshot: Some(BACKUP.into()), ..Options::default() })
        }
        ["quorate", "recover", "resume", ..] => go_on(RunMode::Resume),
        ["quorate", "recover", "rollback", ..] => go_on(RunMode::Rollback),
        ["quorate", "restart", _, ..] => Command::Restart(named()?),
        ["quorate", "member", "replace" | "add", ..] => Command::Replace(named()?),
        ["quorate", "member", "promote", ..] => Command::Promote(about?.to_owned()),
        ["quorate", "runbook", "show", "unfinished-run"] => Command::ReleaseService(about?.to_owned()),
        ["systemctl", "restart", _] => Command::RestartService(named()?),
        _ => return None,
    })
}
