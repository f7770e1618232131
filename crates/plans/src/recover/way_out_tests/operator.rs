//! An operator who types only what quorate prints, and states only what is true.

use super::commands::Quorate;
use super::world::{BACKUP, World};
use crate::advice::{ASSUME_DEAD, Advice, CommandOption, NextStep, QuorateCommand, Repeat};
use crate::plan::ways_on::RunMode;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

/// With `check`.
const MOST_COMMANDS: usize = 4;
/// The operator goes on after the limit, so that a long way can be told from none.
const PATIENCE: usize = 8;

#[derive(Debug, Clone, Default)]
pub(super) struct Options {
    pub(super) dead: Vec<String>,
    pub(super) snapshot: Option<PathBuf>,
    pub(super) others: BTreeSet<String>,
}

enum Command {
    Run(Options),
    GoOn(RunMode, Vec<String>),
}

impl Options {
    pub(super) fn has(&self, name: &str) -> bool {
        self.others.contains(name)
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
                name => drop(self.others.insert(name.to_owned())),
            }
        }
        self
    }

    fn is_true(&self, world: &World) -> bool {
        let is_true = |name: &String| match name.as_str() {
            "--assume-no-jobs" => true,
            "--allow-foreign-snapshot" => !world.original.is_empty(),
            _ => false,
        };
        self.dead.iter().all(|name| world.is_dead(name))
            && self.snapshot.as_ref().is_none_or(|path| world.state.replicas.contains_key(path))
            && self.others.iter().all(is_true)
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

/// A fix of `check` is a text, with its commands between backticks.
fn read_fix(fix: &str) -> Advice {
    fix.split('`').fold(Advice::default(), |advice, part| match part {
        "quorate recover run" => advice.then(Repeat::default()),
        "quorate recover run --snapshot FILE" => advice.then(Repeat::with("--snapshot", ["FILE"])),
        words => advice.say(words.to_owned()),
    })
}

fn read_command(command: &QuorateCommand) -> Option<Command> {
    let options = Options::default().with(command.options());
    match command.verb() {
        "recover run" => Some(Command::Run(options)),
        "recover resume" => Some(Command::GoOn(RunMode::Resume, options.dead)),
        "recover rollback" => Some(Command::GoOn(RunMode::Rollback, options.dead)),
        _ => None,
    }
}

/// The first command that is true. One that names a lost host goes before one that waits for its repair.
fn choose_command(advice: &[Advice], last: &Options, world: &World) -> Option<Command> {
    let commands = advice.iter().flat_map(Advice::steps).filter_map(|step| match step {
        NextStep::Quorate(command) => read_command(command),
        NextStep::Repeat(repeat) => Some(Command::Run(last.clone().repeat(repeat))),
        NextStep::OnHost(_) | NextStep::ByHand(_) => None,
    });
    let true_ones = commands.filter(|command| match command {
        Command::Run(options) => options.is_true(world),
        Command::GoOn(_, dead) => dead.iter().all(|name| !world.is_up(name)),
    });
    true_ones.min_by_key(|command| matches!(command, Command::GoOn(_, dead) if dead.is_empty()))
}

/// Ends when a command succeeds. The error says how quorate has failed its operator.
pub(super) fn follow_advice(quorate: &mut Quorate) -> Result<usize, &'static str> {
    let mut advice: Vec<Advice> = quorate.check().iter().map(|fix| read_fix(fix)).collect();
    quorate.world.story.push("$ check".to_owned());
    // No finding can know of a backup, and this operator knows that nothing else is left.
    let has_backup = quorate.world.state.replicas.contains_key(Path::new(BACKUP));
    if has_backup {
        advice = vec![Advice::offer("", Repeat::with("--snapshot", ["FILE"]))];
    }
    let (mut last, mut refusals) = (Options::default(), BTreeSet::new());
    for count in 2..=PATIENCE {
        quorate.world.story.extend(advice.iter().map(|one| format!("  > {one}")));
        let ended = match choose_command(&advice, &last, &quorate.world) {
            None if count == 2 => return Err("check advises no recovery"),
            None => return Err("no advice can be followed"),
            Some(Command::Run(options)) => {
                quorate.world.story.push(format!("$ {options}"));
                last = options;
                quorate.run(&last)
            }
            Some(Command::GoOn(way, dead)) => {
                quorate.world.story.push(format!("$ recover {} {dead:?}", way.name()));
                last = Options::default();
                quorate.go_on(way, &dead)
            }
        };
        let Err(failure) = ended else {
            return if count > MOST_COMMANDS { Err("it takes more than four commands") } else { Ok(count) };
        };
        quorate.world.story.push(format!("  error: {}", failure.message));
        if !refusals.insert(failure.message) {
            return Err("a refusal is repeated");
        }
        advice = failure.advice;
    }
    Err("it does not end")
}
