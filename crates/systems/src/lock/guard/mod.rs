//! A process between quorate and a command that needs a lock. It ends the command and all that the command started when the lock is
//! about to expire, also when quorate itself was killed or stopped.
//!
//! quorate starts the guard, the guard starts a launcher, and the launcher becomes the command. All three are this program under another
//! name, so that `pkill -f quorate` does not end the guard too. Orphans of the command become children of the guard, so none is overlooked.

mod launcher;
mod messages;
mod process;
mod watcher;

pub use process::{GuardProcess, GuardedCommand};

use std::ffi::OsString;

/// Names of the two other processes.
const GUARD: &str = "lock-guard";
const LAUNCHER: &str = "lock-launcher";

/// What the guard tells quorate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GuardReport {
    /// From now on the command gets the signals of its process group.
    Started,
    /// The command and all that it started have ended.
    Ended {
        /// The exit code, as a shell reports it.
        code: u8,
        /// Whether the guard ended it.
        by_guard: bool,
        /// Processes that the command left running.
        left: usize,
    },
    /// Processes that run on although they were killed.
    Unkillable(String),
    NotStarted(String),
    /// The command was not started, because it was already time to end it.
    TooLate,
}

/// Runs as one of the two other processes if this one has its name, and returns the exit code.
pub fn run_guard_process(arguments: &[OsString]) -> Option<u8> {
    let (name, rest) = arguments.split_first()?;
    if name == GUARD {
        Some(watcher::run(rest))
    } else if name == LAUNCHER {
        Some(launcher::run(rest))
    } else {
        None
    }
}
