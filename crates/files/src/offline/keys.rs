//! What the readers of chosen keys have in common. A value is never given from files that are damaged.

use super::Unrecognised;
use crate::error::ErrorChain;
use crate::failure::Failure;
use crate::format::keys::{KeyQuery, KeyTable};
use crate::format::source::Damage;
use crate::spool::SpoolError;
use std::io;

pub struct ReadKeys {
    pub table: KeyTable,
    /// What the keys may lack, each as a clause.
    pub warnings: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    #[error(transparent)]
    Unrecognised(#[from] Unrecognised),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("it is damaged: {0}")]
    Damaged(#[source] ErrorChain),
    /// The files are sound, but do not show the keys. A clause.
    #[error("{0}")]
    Insufficient(#[source] ErrorChain),
    #[error("{0}")]
    Unsupported(&'static str),
    #[error("it has only the moments from {first} to {last}")]
    NoSuchMoment { first: String, last: String },
    #[error(transparent)]
    Spool(#[from] SpoolError),
}

impl From<Damage> for KeysError {
    fn from(damage: Damage) -> KeysError {
        KeysError::Damaged(damage.into())
    }
}

impl KeysError {
    /// `name` is what the user calls the backup.
    pub fn into_failure(self, name: &str) -> Failure {
        let message = format!("cannot read the keys of {name}: {self}");
        match self {
            KeysError::Unrecognised(error) => error.into(),
            KeysError::Io(_) | KeysError::NoSuchMoment { .. } => Failure::failed(message),
            KeysError::Unsupported(_) => Failure::refused(message),
            KeysError::Damaged(_) => Failure::failed(message).hint("use another backup"),
            KeysError::Insufficient(_) => {
                Failure::failed(message).hint("use a snapshot from `quorate snapshot save`")
            }
            KeysError::Spool(error) => Failure::from(error).with_error(message),
        }
    }
}

impl ReadKeys {
    pub(super) fn finish(mut self, query: &KeyQuery) -> Result<ReadKeys, KeysError> {
        let table = &mut self.table;
        let (first, last) = (table.first.position, table.last.position);
        table.finish()?;
        if query.until.is_some_and(|until| !(first..=last).contains(&until)) {
            let last =
                if last < first { "its end".to_owned() } else { super::format_position(table.backend, last) };
            return Err(KeysError::NoSuchMoment {
                first: super::format_position(table.backend, first),
                last,
            });
        }
        table.finish_first_state();
        table.finish()?;
        Ok(self)
    }
}

/// Both read the whole backup, so they run side by side.
pub(super) fn verify_beside<V: Send, R>(
    verify: impl FnOnce() -> V + Send,
    read: impl FnOnce() -> R,
) -> io::Result<(V, R)> {
    std::thread::scope(|scope| {
        let verified = scope.spawn(verify);
        let read = read();
        Ok((verified.join().map_err(|_| io::Error::other("the verification ended early"))?, read))
    })
}
