//! How a command fails: a kind (which is the exit code), what happened, why, and what to type next.

use crate::advice::Advice;
use crate::hazard::HazardRecord;
use std::{fmt, io};

/// Decides the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    Failed,
    /// Not enough could be seen to decide.
    Undecided,
    /// A safety guard said no.
    Refused,
    /// Wrong arguments or configuration.
    Usage,
    /// Interrupted or incomplete, and can be resumed.
    Resumable,
    /// The reader of stdout went away, which is no failure. A broken pipe to a server or a command is one.
    BrokenPipe,
}

impl FailureKind {
    /// The exit code of the contract.
    pub fn exit_code(self) -> u8 {
        match self {
            FailureKind::Failed => 2,
            FailureKind::Undecided => 3,
            FailureKind::Refused => 4,
            FailureKind::Usage => 64,
            FailureKind::Resumable => 75,
            FailureKind::BrokenPipe => 0,
        }
    }
}

/// A failed command.
#[derive(Debug)]
pub struct Failure {
    pub kind: FailureKind,
    /// What happened and why, lower-case, one line.
    pub message: String,
    /// What to do or type next, one sentence each.
    pub hints: Vec<String>,
    /// The values from which some of the hints were made. The command line completes those hints.
    pub advice: Vec<Advice>,
    /// The hazards for which the command is refused.
    pub hazards: Vec<HazardRecord>,
}

impl Failure {
    pub fn new(kind: FailureKind, message: impl fmt::Display) -> Self {
        Failure {
            kind,
            message: message.to_string(),
            hints: Vec::new(),
            advice: Vec::new(),
            hazards: Vec::new(),
        }
    }

    /// Wrong arguments or configuration.
    pub fn usage(message: impl fmt::Display) -> Self {
        Failure::new(FailureKind::Usage, message)
    }

    /// The operation failed.
    pub fn failed(message: impl fmt::Display) -> Self {
        Failure::new(FailureKind::Failed, message)
    }

    /// A guard said no.
    pub fn refused(message: impl fmt::Display) -> Self {
        Failure::new(FailureKind::Refused, message)
    }

    /// Adds what to do next.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// The same with typed steps.
    #[must_use]
    pub fn advise(mut self, advice: impl Into<Advice>) -> Self {
        let advice = advice.into();
        self.hints.push(advice.to_string());
        self.advice.push(advice);
        self
    }

    /// Each hint as a value.
    pub fn list_advice(&self) -> impl Iterator<Item = Advice> {
        self.hints.iter().map(|hint| {
            let typed = self.advice.iter().find(|advice| advice.to_string() == *hint);
            typed.cloned().unwrap_or_else(|| hint.clone().into())
        })
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Failure::failed(error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broken_pipe_to_anything_but_stdout_is_a_failure() {
        assert_eq!(Failure::from(io::Error::from(io::ErrorKind::BrokenPipe)).kind.exit_code(), 2);
    }
}
