//! What to do next, as a value. Pure code knows neither how the user names the cluster nor what else was on the command line. So it
//! says only which step is meant, and one renderer (`cli/suggest.rs`) makes a line of it that can be typed.
//!
//! `Advice::offer("Confirm it: ", Repeat::with("--assume-dead", ["n2"]))` is printed as
//! ``Confirm it: `quorate recover run prod --snapshot f --assume-dead=n2` ``, and that command is in the JSON as well.

use crate::quote::{command_line, shell_join};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

const TICK: char = '`';

/// Sentences, and the steps in them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Advice {
    parts: Vec<Part>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Words(String),
    Step(NextStep),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextStep {
    Quorate(QuorateCommand),
    Repeat(Repeat),
    OnHost(HostCommand),
    /// What a person has to do, as a sentence.
    ByHand(String),
}

/// A command of quorate about the cluster in question, without its TARGET.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuorateCommand {
    /// Such as `recover resume`. It is our own text, and is not quoted.
    verb: String,
    options: Vec<CommandOption>,
    operands: Vec<String>,
}

/// The recovery that was refused, with other options. With `--accept` or `--list-only`, whichever command was refused.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Repeat {
    /// Each replaces the option of its name.
    pub set: Vec<CommandOption>,
    pub unset: Vec<&'static str>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandOption {
    /// With its dashes.
    pub name: &'static str,
    /// None for a switch. Several are joined by commas.
    pub values: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostCommand {
    pub host: String,
    pub as_root: bool,
    /// For a POSIX shell.
    pub line: String,
}

/// One step that quorate suggests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum SuggestedStep {
    /// A command of quorate, on this machine.
    Quorate {
        /// With its target and options, for a POSIX shell. Words in capitals, such as FILE, are to be filled in.
        command: String,
    },
    /// A command on the host of a member.
    Host {
        /// As in the config file.
        host: String,
        /// Whether it needs root, and the login of the config file is another user.
        as_root: bool,
        /// For a POSIX shell.
        command: String,
    },
    /// Something that a person has to do.
    Person {
        /// As sentences.
        text: String,
    },
}

impl Advice {
    /// Words, and the step that they lead to.
    pub fn offer(words: impl Into<String>, step: impl Into<NextStep>) -> Advice {
        Advice::default().say(words).then(step)
    }

    /// Begins with something that a person has to do.
    pub fn by_hand(sentence: impl Into<String>) -> Advice {
        Advice::default().then(NextStep::ByHand(sentence.into()))
    }

    /// Our own text, in which a command of quorate stands between backticks. `fill` puts values into each part afterwards, so
    /// text from a server cannot become a step.
    pub fn from_template(template: &'static str, fill: impl Fn(&str) -> String) -> Advice {
        let (mut advice, mut rest) = (Advice::default(), template);
        let start = format!("{TICK}quorate ");
        while let Some((before, (command, after))) =
            rest.split_once(&start).and_then(|(before, from)| Some((before, from.split_once(TICK)?)))
        {
            let command = QuorateCommand { verb: fill(command), options: Vec::new(), operands: Vec::new() };
            (advice, rest) = (advice.say(fill(before)).then(command), after);
        }
        advice.say(fill(rest))
    }

    #[must_use]
    pub fn say(mut self, words: impl Into<String>) -> Advice {
        self.parts.extend(Some(words.into()).filter(|words| !words.is_empty()).map(Part::Words));
        self
    }

    #[must_use]
    pub fn then(mut self, step: impl Into<NextStep>) -> Advice {
        self.parts.push(Part::Step(step.into()));
        self
    }

    /// Adds further sentences.
    #[must_use]
    pub fn and(self, more: impl Into<Advice>) -> Advice {
        let more = more.into();
        let mut joined = if self.parts.is_empty() || more.parts.is_empty() { self } else { self.say(" ") };
        joined.parts.extend(more.parts);
        joined
    }

    pub fn steps(&self) -> impl Iterator<Item = &NextStep> {
        self.parts.iter().filter_map(|part| match part {
            Part::Step(step) => Some(step),
            Part::Words(_) => None,
        })
    }

    /// The likeliest way to repeat the command: further ones are alternatives to it.
    pub fn find_repeat(&self) -> Option<&Repeat> {
        self.steps().find_map(|step| match step {
            NextStep::Repeat(repeat) => Some(repeat),
            NextStep::Quorate(_) | NextStep::OnHost(_) | NextStep::ByHand(_) => None,
        })
    }

    /// Adds the options that another obstacle asks for, so that the repeated command passes that one too.
    pub fn add_to_repeats(&mut self, other: &Repeat) {
        for part in &mut self.parts {
            if let Part::Step(NextStep::Repeat(repeat)) = part {
                repeat.merge(other);
            }
        }
    }

    /// The text, and its steps. Advice without a step is itself something for a person to do.
    pub fn render(
        &self,
        complete: impl Fn(&QuorateCommand) -> String,
        repeat: impl Fn(&Repeat) -> String,
    ) -> (String, Vec<SuggestedStep>) {
        let (mut text, mut steps) = (String::new(), Vec::new());
        for part in &self.parts {
            let step = match part {
                Part::Words(words) => {
                    text.push_str(words);
                    continue;
                }
                Part::Step(NextStep::Quorate(own)) => SuggestedStep::Quorate { command: complete(own) },
                Part::Step(NextStep::Repeat(own)) => SuggestedStep::Quorate { command: repeat(own) },
                Part::Step(NextStep::OnHost(HostCommand { host, as_root, line })) => {
                    SuggestedStep::Host { host: host.clone(), as_root: *as_root, command: line.clone() }
                }
                Part::Step(NextStep::ByHand(text)) => SuggestedStep::Person { text: text.clone() },
            };
            text.push_str(&step.to_string());
            steps.push(step);
        }
        if steps.is_empty() && !text.is_empty() {
            steps.push(SuggestedStep::Person { text: text.clone() });
        }
        (text, steps)
    }
}

impl From<&'static str> for Advice {
    fn from(template: &'static str) -> Advice {
        Advice::from_template(template, str::to_owned)
    }
}

/// It may contain text from a server, and is not searched for commands.
impl From<String> for Advice {
    fn from(words: String) -> Advice {
        Advice::default().say(words)
    }
}

/// Without a target, and without the options that the user has given.
impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(QuorateCommand::to_line, |repeat| repeat.to_command().to_line()).0)
    }
}

impl fmt::Display for SuggestedStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SuggestedStep::Quorate { command } => write!(f, "`{command}`"),
            SuggestedStep::Host { host, as_root: false, command } => write!(f, "`{command}` on {host}"),
            SuggestedStep::Host { host, as_root: true, command } => {
                write!(f, "`{command}` on {host} as root")
            }
            SuggestedStep::Person { text } => f.write_str(text),
        }
    }
}

impl QuorateCommand {
    pub fn new(verb: &'static str) -> QuorateCommand {
        QuorateCommand { verb: verb.to_owned(), options: Vec::new(), operands: Vec::new() }
    }

    /// `resume`, `rollback` or `abandon`, for one run.
    pub fn on_run(verb: &'static str, run: &str) -> QuorateCommand {
        QuorateCommand { verb: format!("recover {verb}"), ..QuorateCommand::new("") }.with("--run", [run])
    }

    #[must_use]
    pub fn with(mut self, name: &'static str, values: impl IntoIterator<Item: Into<String>>) -> Self {
        self.options.push(CommandOption::new(name, values));
        self
    }

    #[must_use]
    pub fn operand(mut self, operand: impl Into<String>) -> Self {
        self.operands.push(operand.into());
        self
    }

    pub fn verb(&self) -> &str {
        &self.verb
    }

    pub fn operands(&self) -> &[String] {
        &self.operands
    }

    pub fn options(&self) -> &[CommandOption] {
        &self.options
    }

    pub fn to_line(&self) -> String {
        let options: String =
            self.options.iter().map(|one| format!(" {}", shell_join(&[one.to_word()]))).collect();
        let operands: Vec<&str> = self.operands.iter().map(String::as_str).collect();
        command_line(&format!("quorate {}{options}", self.verb), &operands)
    }
}

impl Repeat {
    pub fn with(name: &'static str, values: impl IntoIterator<Item: Into<String>>) -> Repeat {
        Repeat::default().and(name, values)
    }

    pub fn with_switch(name: &'static str) -> Repeat {
        Repeat::default().and_switch(name)
    }

    pub fn without(name: &'static str) -> Repeat {
        Repeat::default().and_without(name)
    }

    #[must_use]
    pub fn and(mut self, name: &'static str, values: impl IntoIterator<Item: Into<String>>) -> Repeat {
        self.set.push(CommandOption::new(name, values));
        self
    }

    #[must_use]
    pub fn and_switch(self, name: &'static str) -> Repeat {
        self.and(name, [""; 0])
    }

    #[must_use]
    pub fn and_without(mut self, name: &'static str) -> Repeat {
        self.unset.push(name);
        self
    }

    pub fn accepts_hazards(&self) -> bool {
        self.set.iter().any(|option| option.name == ACCEPT)
    }

    pub fn changes_list_only(&self) -> bool {
        self.set.iter().any(|option| option.name == LIST_ONLY)
    }

    /// For a command that is no recovery itself, such as a drill.
    pub fn to_command(&self) -> QuorateCommand {
        QuorateCommand { options: self.set.clone(), ..QuorateCommand::new("recover run") }
    }

    fn merge(&mut self, other: &Repeat) {
        for option in other.set.iter().filter(|option| !self.unset.contains(&option.name)) {
            // `--replace` is given once for each member.
            let is_same = |own: &&mut CommandOption| {
                own.name == option.name && (own.name != "--replace" || *own == option)
            };
            match self.set.iter_mut().find(is_same) {
                Some(own) if [ASSUME_DEAD, ACCEPT].contains(&own.name) => {
                    let more: Vec<String> =
                        option.values.iter().filter(|value| !own.values.contains(value)).cloned().collect();
                    own.values.extend(more);
                }
                Some(_) => {}
                None => self.set.push(option.clone()),
            }
        }
    }
}

/// The values of these two options are lists.
pub const ASSUME_DEAD: &str = "--assume-dead";
pub const ACCEPT: &str = "--accept";

pub const LIST_ONLY: &str = "--list-only";

impl CommandOption {
    fn new(name: &'static str, values: impl IntoIterator<Item: Into<String>>) -> CommandOption {
        CommandOption { name, values: values.into_iter().map(Into::into).collect() }
    }

    /// One argument, so that a value that begins with a dash is no option.
    pub fn to_word(&self) -> String {
        match self.values.as_slice() {
            [] => self.name.to_owned(),
            values => format!("{}={}", self.name, values.join(",")),
        }
    }
}

impl From<QuorateCommand> for NextStep {
    fn from(command: QuorateCommand) -> NextStep {
        NextStep::Quorate(command)
    }
}

impl From<Repeat> for NextStep {
    fn from(repeat: Repeat) -> NextStep {
        NextStep::Repeat(repeat)
    }
}

impl From<HostCommand> for NextStep {
    fn from(command: HostCommand) -> NextStep {
        NextStep::OnHost(command)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_gives_its_commands_as_steps_and_keeps_its_text() {
        let template = "Set `host`. Then run `quorate member replace`, or `quorate check --deep`.";
        let advice = Advice::from(template);
        assert_eq!(advice.to_string(), template);
        assert_eq!(advice.steps().count(), 2);
    }

    #[test]
    fn text_from_a_server_becomes_no_step() {
        let name = "x `quorate recover run --yes` y";
        let filled = Advice::from_template("Start `{}`.", |text| text.replace("{}", name));
        assert_eq!(filled.steps().count(), 0);
        assert_eq!(Advice::from(format!("Start `{name}`.")).steps().count(), 0);
        let command = QuorateCommand::new("member replace").with("--name", ["a b"]).operand("-x");
        assert_eq!(command.to_line(), "quorate member replace '--name=a b' -- -x");
    }

    #[test]
    fn a_repeated_command_gets_the_options_of_other_obstacles() {
        let mut advice = Advice::default().then(Repeat::with(ASSUME_DEAD, ["n2"]).and_without("--alone"));
        advice.add_to_repeats(
            &Repeat::with(ASSUME_DEAD, ["n3", "n2"]).and_switch("--alone").and_switch("--assume-no-jobs"),
        );
        assert_eq!(advice.to_string(), "`quorate recover run --assume-dead=n2,n3 --assume-no-jobs`");
    }

    #[test]
    fn advice_without_a_command_is_for_a_person() {
        let (text, steps) = Advice::from("Free disk space.").render(|_| String::new(), |_| String::new());
        assert_eq!(steps, [SuggestedStep::Person { text }]);
    }
}
