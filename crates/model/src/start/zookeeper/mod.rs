//! Whether a server of ZooKeeper accepts its settings.

pub mod member_lines;
pub mod settings;

use crate::facts::StartRefusal;

/// Content of a file that must contain a number.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum NumberFile {
    #[default]
    Missing,
    Number(i64),
    /// Holds the first line, which is not a number.
    Invalid(String),
}

impl NumberFile {
    /// Reads the first line as Java's `Long.parseLong` does: spaces around the number are not allowed.
    pub fn parse(text: &str) -> NumberFile {
        let line = text.split(['\n', '\r']).next().unwrap_or_default();
        line.parse().map_or_else(|_| NumberFile::Invalid(line.to_owned()), NumberFile::Number)
    }

    pub fn number(&self) -> Option<i64> {
        match self {
            NumberFile::Number(number) => Some(*number),
            NumberFile::Missing | NumberFile::Invalid(_) => None,
        }
    }

    pub fn check(&self, name: &str) -> Option<StartRefusal> {
        match self {
            NumberFile::Missing | NumberFile::Number(_) => None,
            NumberFile::Invalid(line) if line.is_empty() => Some(StartRefusal::new(name, "it is empty")),
            NumberFile::Invalid(line) => Some(StartRefusal::new(name, format!("{line:?} is not a number"))),
        }
    }
}
