//! Timed writes to a scratch key, for `probe commit`.

use crate::consent::Consent;
use crate::facts::Trouble;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::time::Duration;

/// How long the key remains if quorate is killed.
pub const SCRATCH_TTL: Duration = Duration::from_secs(60);

#[async_trait(?Send)]
pub trait CommitProbe {
    fn key_prefix(&self) -> &'static str;

    /// What deletes the key when it expires; `None` if it does not.
    fn expires_with(&self) -> Option<&'static str> {
        Some("lease")
    }

    /// Writes to the cluster, through the member at `endpoint`.
    async fn create_scratch_key(
        &self,
        consent: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn ScratchKey>, Trouble>;
}

/// A key that expires [`SCRATCH_TTL`] after the last [`ScratchKey::keep_alive`].
#[async_trait(?Send)]
pub trait ScratchKey {
    fn key(&self) -> &str;

    /// Renews the lease or session if necessary. Called between the timed writes.
    async fn keep_alive(&mut self, deadline: Deadline) -> Result<(), Trouble>;

    /// Returns when a quorum has committed the value. Without an answer, the write may still take effect.
    async fn write(&mut self, value: &[u8], deadline: Deadline) -> Result<(), Trouble>;

    /// Removes the key with its lease or session. The server then refuses a write that is still on its way.
    async fn remove(&mut self, deadline: Deadline) -> Result<(), Trouble>;
}
