//! What may stop a run before its next change: another operator has taken it over, or holds the lock.

use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::plan::journal::{JournalLine, JournalRecord};
use async_trait::async_trait;

/// Decides before each change whether the run still belongs to this process.
#[async_trait(?Send)]
pub trait Gate {
    /// `next` is about to be added to the journal.
    async fn admit(
        &self,
        lines: &[JournalLine],
        next: &JournalRecord,
        consent: &Consent,
    ) -> Result<(), GateError>;
}

#[derive(Debug, thiserror::Error)]
pub enum GateError {
    #[error("{0} has taken over this run")]
    TakenOver(String),
    /// Who has the lock, as a phrase.
    #[error("{0} on this cluster")]
    LockHeld(String),
    #[error("this run has lost its lock: {0}")]
    LockLost(#[source] ErrorChain),
    #[error("the lock that keeps other operators out cannot be taken: {0}")]
    NoLock(#[source] ErrorChain),
}
