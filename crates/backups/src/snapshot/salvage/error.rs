//! Why no snapshot was salvaged.

use super::super::error::SaveError;
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::format::bbolt::MAX_DATABASE_BYTES;
use crate::format::source::Damage;
use crate::offline::Unrecognised;
use crate::value::format_bytes;
use std::io;
use std::path::{Path, PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum SalvageError {
    #[error("nothing can be rescued: {0}")]
    Nothing(String),
    /// What the files give does not pass as a snapshot.
    #[error("nothing can be rescued, because no server could use what is left: {0}")]
    Unusable(#[source] ErrorChain),
    #[error("no snapshot is sound, and no entry of the log is known to have had a majority")]
    NothingConfirmed,
    #[error("the database of {} has more than {}, which no server writes", .0.display(), format_bytes(MAX_DATABASE_BYTES))]
    TooLarge(PathBuf),
    #[error("{0}")]
    NotOneCluster(String),
    #[error("{} already exists", .0.display())]
    Exists(PathBuf),
    #[error("there is no directory {}", .0.display())]
    NoDirectory(PathBuf),
    #[error("the new file would be inside {}, and nothing may be written there", .0.display())]
    InsideSource(PathBuf),
    #[error("{holder} is using {}", path.display())]
    InUse { path: PathBuf, holder: String },
    #[error("several directories can be joined only for etcd, and without --wal-dir")]
    SeveralSources,
    #[error("--wal-dir works only with files of etcd and ZooKeeper; these are from {}", .0.name())]
    NoLogDir(BackendKind),
    #[error("{} is one file of {}, and a part of it gives no state", .0.display(), .1.name())]
    NeedsDirectory(PathBuf, BackendKind),
    #[error("only a Consul server can apply the entries of the log, and {0}")]
    NoServer(String),
    #[error("cannot read the files: {0}")]
    Read(#[from] Damage),
    #[error(transparent)]
    Unrecognised(#[from] Unrecognised),
    #[error(transparent)]
    Save(SaveError),
}

impl SalvageError {
    pub(super) fn from_unopened(path: &Path, error: io::Error) -> SalvageError {
        SalvageError::Unrecognised(match error.kind() {
            io::ErrorKind::NotFound => Unrecognised::Absent(path.to_owned()),
            _ => Unrecognised::Unreadable { path: path.to_owned(), error },
        })
    }
}

impl From<SalvageError> for Failure {
    fn from(error: SalvageError) -> Failure {
        let message = error.to_string();
        let (kind, hint) = match error {
            SalvageError::Unrecognised(error) => return error.into(),
            // Exit code 2 would say that nothing can be rescued.
            SalvageError::Save(SaveError::NoSpace { .. } | SaveError::File { .. }) => (
                FailureKind::Undecided,
                "nothing was written, and the damaged files are unchanged. Free some space, or give a FILE on another disk",
            ),
            SalvageError::Save(error) => return error.into(),
            SalvageError::NothingConfirmed => (FailureKind::Refused, "run it again without --confirmed-only"),
            SalvageError::TooLarge(_) => {
                (FailureKind::Usage, "if a failed copy has added zeros, shorten a copy of it with `truncate`")
            }
            SalvageError::Nothing(_) | SalvageError::Unusable(_) => (
                FailureKind::Failed,
                "nothing was written. Keep these files, and look for a backup, a snapshot of the disk, or the files of another member. For etcd, give a backup as a further DATA_DIR: the log may go on where it ends",
            ),
            SalvageError::NotOneCluster(_) => (FailureKind::Refused, "salvage each directory by itself"),
            SalvageError::Exists(_) => (FailureKind::Refused, "give a new name as the last argument"),
            SalvageError::NoDirectory(_) => (FailureKind::Usage, "create it first"),
            SalvageError::InsideSource(_) => {
                (FailureKind::Refused, "give a file outside of it, best on another disk")
            }
            SalvageError::InUse { .. } => (
                FailureKind::Refused,
                "stop the server and keep it from starting again, or copy the directory with `cp -a` and give the copy",
            ),
            SalvageError::SeveralSources => {
                (FailureKind::Usage, "salvage each directory by itself, and use the newest result")
            }
            SalvageError::NoLogDir(_) => (FailureKind::Usage, "leave it out"),
            SalvageError::NeedsDirectory(..) => (FailureKind::Usage, "give the data directory of a server"),
            SalvageError::NoServer(_) => (
                FailureKind::Undecided,
                "run it where `consul` of the server's version is on PATH, as root; a copy of the directory will do",
            ),
            SalvageError::Read(_) => {
                (FailureKind::Undecided, "copy the directory with `cp -a` or `ddrescue`, and give the copy")
            }
        };
        Failure::new(kind, message).hint(hint)
    }
}
