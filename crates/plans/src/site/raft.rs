//! What the place of a server has if it uses HashiCorp's Raft library, as Consul and Vault do.

use crate::backend::membership::ListedMembers;
use crate::error::ErrorChain;
use crate::facts::{ConsulLogStore, KeyWrites, Landmarks};
use std::ffi::OsString;

#[derive(Debug, Clone, Default)]
pub struct RaftSite {
    /// Names in its directory `raft`.
    pub files: Vec<OsString>,
    /// The landmarks of the server's state, with the writes in its log. Read only after a loss of the quorum.
    pub landmarks: Option<Result<(Landmarks, KeyWrites), UnusableData>>,
    /// The members in its files. Read only if no server reports them.
    pub stored_members: ListedMembers,
}

impl RaftSite {
    pub(crate) fn has_file(&self, name: &str) -> bool {
        self.files.iter().any(|file| file == name)
    }

    /// The store of its files; `None` without a log.
    pub(crate) fn log_store(&self) -> Option<ConsulLogStore> {
        ConsulLogStore::find_used(|name| self.has_file(name))
    }
}

/// Why the files of a server give no state, as a phrase.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnusableData {
    #[error("{0}")]
    Damaged(#[source] ErrorChain),
    /// The files could not be read, and may be sound.
    #[error("{0}")]
    Unread(#[source] ErrorChain),
}

impl From<ErrorChain> for UnusableData {
    fn from(why: ErrorChain) -> UnusableData {
        UnusableData::Unread(why)
    }
}

impl super::Site {
    pub(crate) fn may_have_log(&self) -> bool {
        self.running.known() == Some(&true) || self.raft.log_store().is_some()
    }
}
