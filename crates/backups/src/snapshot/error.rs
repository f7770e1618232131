//! The errors that keep a snapshot from being saved.

use crate::error::ErrorChain;
use crate::facts::{FileDamage, Trouble};
use crate::failure::{Failure, FailureKind};
use crate::host::HostError;
use crate::stored::NewerFormat;
use std::io;
use std::path::{Path, PathBuf};

/// The reason why no snapshot was saved.
#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    #[error("{0}")]
    Trouble(Trouble),
    #[error("the stream ended after {got} bytes where {announced} were announced")]
    Cut {
        got: u64,
        /// Bytes that the member said it would send, digest included.
        announced: u64,
    },
    /// The stream did not end where it should.
    #[error("the stream went on after the {announced} bytes that were announced")]
    TooLong {
        /// Bytes that the member said it would send, digest included.
        announced: u64,
    },
    /// The stream is so slow that it might never end.
    #[error("only {got} bytes came in {seconds} s")]
    TooSlow {
        got: u64,
        /// How long the bytes were waited for.
        seconds: u64,
    },
    /// What came is not what the member sent.
    #[error("{0}")]
    Digest(&'static str),
    /// What the member sent is damaged: its database is.
    #[error("the member's database is damaged: {place}: {what}", place = .0.place, what = .0.what)]
    Damaged(FileDamage),
    /// The server sent only a part of the snapshot, with a status that says success.
    #[error("the received snapshot is incomplete: {0}")]
    Incomplete(#[source] ErrorChain),
    /// An error on the member's machine.
    #[error(transparent)]
    Host(HostError),
    /// The output is there already.
    #[error("{} already exists", .0.display())]
    Exists(PathBuf),
    /// The manifest at this path would be replaced.
    #[error("{}: {}", .0.display(), .1)]
    NewerManifest(PathBuf, NewerFormat),
    /// The output is a link.
    #[error("{} is a symbolic link", .0.display())]
    Link(PathBuf),
    /// The output is neither a file nor a directory.
    #[error("{} is neither a file nor a directory", .0.display())]
    Strange(PathBuf),
    /// The disk is full, or too small.
    #[error("no space left in {}: the snapshot needs {needed} bytes", dir.display())]
    NoSpace {
        dir: PathBuf,
        /// The bytes that the snapshot needs, as far as is known.
        needed: u64,
    },
    /// A call on a file failed.
    #[error("cannot {what} {}: {error}", path.display())]
    File {
        /// What was tried: a verb.
        what: &'static str,
        path: PathBuf,
        error: io::Error,
    },
}

impl From<SaveError> for Failure {
    fn from(error: SaveError) -> Self {
        let failure = Failure::failed(error.to_string());
        match error {
            SaveError::Exists(_) | SaveError::NewerManifest(..) => {
                Failure { kind: FailureKind::Refused, ..failure }.hint("give another name")
            }
            SaveError::Link(_) => Failure { kind: FailureKind::Refused, ..failure }
                .hint("give the path that the link points to"),
            SaveError::Strange(_) => Failure { kind: FailureKind::Usage, ..failure },
            SaveError::NoSpace { .. } => failure.hint("free some space, or save to a directory on another disk"),
            SaveError::Cut { .. }
            | SaveError::Digest(_)
            | SaveError::Incomplete(_)
            | SaveError::TooLong { .. }
            | SaveError::TooSlow { .. } => failure.hint("nothing was saved; try again"),
            SaveError::Damaged(_) => failure
                .hint("nothing was saved; check the disk of this member, and save from another one: `quorate snapshot save --member MEMBER`")
                .hint("to keep what it has as evidence, stop it and copy DATA-DIR/member"),
            SaveError::Trouble(_) | SaveError::Host(_) | SaveError::File { .. } => failure,
        }
    }
}

pub(super) fn file_error(what: &'static str, path: &Path, error: io::Error) -> SaveError {
    SaveError::File { what, path: path.to_owned(), error }
}
