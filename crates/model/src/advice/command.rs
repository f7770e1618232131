//! A command of quorate in advice, as a list of arguments. It is quoted only when it is shown.

use super::CommandOption;
use crate::quote::shell_join;
use std::fmt;

/// Usually about the cluster in question, and without its TARGET: the command line adds that.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QuorateCommand {
    /// The verbs, and what follows them in a template.
    words: Vec<String>,
    options: Vec<CommandOption>,
    /// How to connect to a cluster that the config file does not have.
    connection: Vec<String>,
    operands: Vec<String>,
}

impl QuorateCommand {
    /// `words` are split at spaces, as in `member promote --wait`.
    pub fn new(words: &'static str) -> QuorateCommand {
        QuorateCommand::from_arguments(words.split(' ').map(str::to_owned).collect())
    }

    pub fn from_arguments(words: Vec<String>) -> QuorateCommand {
        QuorateCommand { words, ..QuorateCommand::default() }
    }

    /// `resume`, `rollback` or `abandon`, for one run.
    pub fn on_run(verb: &'static str, run: &str) -> QuorateCommand {
        let mut command = QuorateCommand::new(verb).with("--run", [run]);
        command.words.insert(0, "recover".to_owned());
        command
    }

    #[must_use]
    pub fn with(self, name: &'static str, values: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_options(&[CommandOption::new(name, values)])
    }

    pub(super) fn with_options(mut self, options: &[CommandOption]) -> Self {
        self.options.extend_from_slice(options);
        self
    }

    #[must_use]
    pub fn operand(mut self, operand: impl Into<String>) -> Self {
        self.operands.push(operand.into());
        self
    }

    /// Puts the TARGET before the other operands.
    #[must_use]
    pub fn on_cluster(mut self, connection: Vec<String>, target: Option<String>) -> Self {
        self.connection = connection;
        self.operands.splice(..0, target);
        self
    }

    pub fn words(&self) -> &[String] {
        &self.words
    }

    pub fn operands(&self) -> &[String] {
        &self.operands
    }

    pub fn options(&self) -> &[CommandOption] {
        &self.options
    }

    pub fn has_option(&self, name: &str) -> bool {
        let arguments = self.to_arguments();
        arguments.iter().take_while(|word| *word != "--").any(|word| word.split('=').next() == Some(name))
    }

    /// Without the name of the program. `--` keeps an operand that begins with a dash from being an option.
    pub fn to_arguments(&self) -> Vec<String> {
        let mut arguments = self.words.clone();
        arguments.extend(self.options.iter().map(CommandOption::to_word));
        arguments.extend_from_slice(&self.connection);
        if self.operands.iter().any(|operand| operand.starts_with('-')) {
            arguments.push("--".to_owned());
        }
        arguments.extend_from_slice(&self.operands);
        arguments
    }

    pub(super) fn replace_path(&mut self, read: &str, shown: &str) {
        let values = self.options.iter_mut().flat_map(|option| &mut option.values);
        for word in self.words.iter_mut().chain(values).chain(&mut self.operands) {
            *word = word.replace(read, shown);
        }
    }
}

impl From<&'static str> for QuorateCommand {
    fn from(words: &'static str) -> QuorateCommand {
        QuorateCommand::new(words)
    }
}

/// Formats the command for a POSIX shell.
impl fmt::Display for QuorateCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "quorate {}", shell_join(&self.to_arguments()))
    }
}
