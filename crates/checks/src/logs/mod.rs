//! The text logs of servers: their lines, and what happened in a cluster by them. README.md describes the rules.
//!
//! - `line.rs` reads one line, and `digest.rs` a whole log. The events of each system are in its `.toml`.
//! - `history.rs` joins the logs of a cluster into a timeline, and `blame.rs` finds the cause of each election.
//! - `signs.rs`: the lines that explanations use.

mod abridge;
mod blame;
mod clocks;
mod digest;
mod election_caller;
mod elections;
mod events;
mod fields;
mod header;
mod history;
mod identity;
mod line;
mod members;
mod messages;
mod order;
mod outlier;
mod recent;
mod rules;
mod signs;
mod splitter;
mod template;
#[cfg(test)]
mod tests;
mod time;
mod trace;

pub use crate::facts::history::*;
pub use abridge::{abridge_message, abridge_to_row};
pub use digest::{LogDigest, LogReader};
pub use history::build_history;
pub use members::LabelledDigest;
pub use order::reverse_if_newest_first;
pub use recent::{KeptLines, RecentPast, build_recent_history};
pub use splitter::{LineSplitter, ParsedLines};

pub(crate) use abridge::shorten;
pub(crate) use digest::MAX_SOURCES;
pub(crate) use election_caller::ElectionCaller;
pub(crate) use line::{Line, compile};
pub(crate) use rules::is_routine;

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
