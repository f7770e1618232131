//! What to do next, as a value. Pure code knows neither how the user names the cluster nor what else was on the command line. So it
//! says only which step is meant, and one renderer (`cli/suggest.rs`) makes a line of it that can be typed.
//!
//! `Advice::offer("Confirm it: ", Repeat::with("--assume-dead", ["n2"]))` is printed as
//! ``Confirm it: `quorate recover run prod --snapshot f --assume-dead=n2` ``, and that command is in the JSON as well.

mod command;
mod template;

pub use crate::advice_from_template as advice;
pub use command::QuorateCommand;
pub use template::{TemplateValue, fill_values};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Sentences, and the steps in them. JSON has only its text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Advice {
    parts: Vec<Part>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Words(String),
    Step(NextStep),
    /// The name of Vault's client at the start of a command. That of OpenBao takes the same arguments.
    VaultClient(&'static str),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextStep {
    Quorate(QuorateCommand),
    Repeat(Repeat),
    OnHost(HostCommand),
    /// What a person has to do, as a sentence.
    ByHand(String),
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
    /// The name includes its dashes.
    pub name: &'static str,
    /// None for a switch. Several are joined by commas.
    pub values: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostCommand {
    pub host: String,
    pub as_root: bool,
    /// A command line for a POSIX shell.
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

    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Continues without a space.
    #[must_use]
    fn append(mut self, more: Advice) -> Advice {
        self.parts.extend(more.parts);
        self
    }

    /// A hint, which is a lower-case phrase, as a sentence among others.
    #[must_use]
    pub fn into_sentence(mut self) -> Advice {
        if let Some(Part::Words(words)) = self.parts.first_mut()
            && let Some(first) = words.get_mut(..1)
        {
            first.make_ascii_uppercase();
        }
        if self.to_string().ends_with('.') { self } else { self.say(".") }
    }

    /// Replaces each command of quorate by the one that the user has to type.
    pub fn complete_commands(&mut self, complete: impl Fn(&NextStep) -> Option<QuorateCommand>) {
        for part in &mut self.parts {
            if let Part::Step(step) = part
                && let Some(command) = complete(step)
            {
                *step = command.into();
            }
        }
    }

    /// `choose` is called only if the advice has a command of that client.
    pub fn name_vault_client(&mut self, choose: impl Fn() -> &'static str) {
        for part in &mut self.parts {
            if let Part::VaultClient(name) = part {
                *name = choose();
            }
        }
    }

    /// Adapts the advice to files that were read under another path.
    pub fn replace_path(&mut self, read: &str, shown: &str) {
        for part in &mut self.parts {
            match part {
                Part::Words(text) | Part::Step(NextStep::ByHand(text)) => *text = text.replace(read, shown),
                Part::Step(NextStep::Quorate(command)) => command.replace_path(read, shown),
                Part::Step(NextStep::Repeat(_) | NextStep::OnHost(_)) | Part::VaultClient(_) => {}
            }
        }
    }

    /// Whether one of its commands gives this option, or leaves it out.
    pub fn concerns_option(&self, name: &str) -> bool {
        self.steps().any(|step| match step {
            NextStep::Quorate(command) => command.has_option(name),
            NextStep::Repeat(repeat) => repeat.unset.contains(&name) || repeat.to_command().has_option(name),
            NextStep::OnHost(_) | NextStep::ByHand(_) => false,
        })
    }

    /// Adds further sentences.
    #[must_use]
    pub fn and(self, more: impl Into<Advice>) -> Advice {
        let more = more.into();
        if self.is_empty() || more.is_empty() { self.append(more) } else { self.say(" ").append(more) }
    }

    pub fn steps(&self) -> impl Iterator<Item = &NextStep> {
        self.parts.iter().filter_map(|part| match part {
            Part::Step(step) => Some(step),
            Part::Words(_) | Part::VaultClient(_) => None,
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
    pub fn render(&self) -> (String, Vec<SuggestedStep>) {
        let (mut text, mut steps) = (String::new(), Vec::new());
        for part in &self.parts {
            let step = match part {
                Part::Words(words) => {
                    text.push_str(words);
                    continue;
                }
                Part::VaultClient(name) => {
                    text.push_str(name);
                    continue;
                }
                Part::Step(NextStep::Quorate(own)) => SuggestedStep::Quorate { command: own.to_string() },
                Part::Step(NextStep::Repeat(own)) => {
                    SuggestedStep::Quorate { command: own.to_command().to_string() }
                }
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

/// Only our own text lives as long as the program, so it is a template.
impl From<&'static str> for Advice {
    fn from(template: &'static str) -> Advice {
        Advice::from_template(template, |text| text.to_owned().into())
    }
}

/// It may contain text from a server, and is not searched for commands.
impl From<String> for Advice {
    fn from(words: String) -> Advice {
        Advice::default().say(words)
    }
}

impl From<Advice> for String {
    fn from(advice: Advice) -> String {
        advice.to_string()
    }
}

impl JsonSchema for Advice {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        String::schema_name()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        String::json_schema(generator)
    }
}

/// Shows the advice without a target, and without the options that the user has given.
impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render().0)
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

    /// The recovery command to suggest from a command that is not a recovery itself, such as a drill.
    pub fn to_command(&self) -> QuorateCommand {
        QuorateCommand::new("recover run").with_options(&self.set)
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
    fn a_repeated_command_gets_the_options_of_other_obstacles() {
        let mut advice = Advice::default().then(Repeat::with(ASSUME_DEAD, ["n2"]).and_without("--alone"));
        advice.add_to_repeats(
            &Repeat::with(ASSUME_DEAD, ["n3", "n2"]).and_switch("--alone").and_switch("--assume-no-jobs"),
        );
        assert_eq!(advice.to_string(), "`quorate recover run --assume-dead=n2,n3 --assume-no-jobs`");
    }

    #[test]
    fn advice_without_a_command_is_for_a_person() {
        let (text, steps) = Advice::from("Free disk space.").render();
        assert_eq!(steps, [SuggestedStep::Person { text }]);
    }
}
