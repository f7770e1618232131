//! How a command fails: a kind (which is the exit code), what happened, why, and what to type next.

use crate::advice::Advice;
use crate::error::ErrorChain;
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
    /// What happened and why. It is shown in lower case, on one line.
    pub error: ErrorChain,
    /// What to do or type next, one sentence each.
    pub hints: Vec<Advice>,
    /// The hazards for which the command is refused.
    pub hazards: Vec<HazardRecord>,
}

/// What a failure is made from: an error, or the words for a fault that has no source.
///
/// `Kind` only keeps the implementation for all errors apart from the others. The compiler infers it.
pub trait FailureCause<Kind> {
    fn into_error(self) -> ErrorChain;
}

pub enum AnError {}
pub enum Words {}

impl<E: Into<ErrorChain>> FailureCause<AnError> for E {
    fn into_error(self) -> ErrorChain {
        self.into()
    }
}

impl<T: AsRef<str>> FailureCause<Words> for T {
    fn into_error(self) -> ErrorChain {
        ErrorChain::msg(self.as_ref())
    }
}

impl Failure {
    pub fn new<K>(kind: FailureKind, cause: impl FailureCause<K>) -> Self {
        Failure { kind, error: cause.into_error(), hints: Vec::new(), hazards: Vec::new() }
    }

    pub fn usage<K>(cause: impl FailureCause<K>) -> Self {
        Failure::new(FailureKind::Usage, cause)
    }

    pub fn failed<K>(cause: impl FailureCause<K>) -> Self {
        Failure::new(FailureKind::Failed, cause)
    }

    pub fn refused<K>(cause: impl FailureCause<K>) -> Self {
        Failure::new(FailureKind::Refused, cause)
    }

    /// Puts what was being done before the error.
    #[must_use]
    pub fn context(self, context: impl Into<String>) -> Self {
        Failure { error: self.error.context(context), ..self }
    }

    /// Other words for the same failure, whose kind and hints stay.
    #[must_use]
    pub fn with_error<K>(self, cause: impl FailureCause<K>) -> Self {
        Failure { error: cause.into_error(), ..self }
    }

    #[must_use]
    pub fn hint(mut self, hint: impl Into<Advice>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// What happened, and all advice: first that which came with the error, then the hints.
    pub fn split_advice(&self) -> (String, Vec<Advice>) {
        let (message, advice) = self.error.split_advice();
        (message, advice.into_iter().chain(self.hints.iter().cloned()).collect())
    }
}

/// Shows the failure without its hints.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error.fmt(f)
    }
}

impl std::error::Error for Failure {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&*self.error)
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Failure::failed(error)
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
