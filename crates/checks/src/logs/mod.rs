//! The text logs of servers.

mod line;
mod redact;

pub(crate) use line::{Line, compile};
pub(crate) use redact::{REDACTED, redact};

/// A catalogue or a pattern is invalid. Then no log is read, and the rest of a check goes on.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[error("the rules for logs in this build of quorate are invalid: {0}")]
pub struct BuiltInError(pub(crate) String);

impl From<regex::Error> for BuiltInError {
    fn from(error: regex::Error) -> BuiltInError {
        BuiltInError(error.to_string())
    }
}

impl From<&BuiltInError> for BuiltInError {
    fn from(error: &BuiltInError) -> BuiltInError {
        error.clone()
    }
}
