//! Sends a request to a member that answers, with a login that is valid.

use super::{EtcdLocks, LockError};
use crate::etcd::client::is_login_expired;
use crate::facts::{Trouble, TroubleKind};
use crate::lock::repeat::{REPEAT_PAUSE, repeat};
use crate::transport::Deadline;
use etcd_client::Client;

/// Phrases in the errors that etcd returns during an election, and under load.
const PASSING_ERRORS: [&str; 3] = ["leader", "timed out", "too many requests"];

impl EtcdLocks {
    pub(super) async fn request<T>(
        &self,
        deadline: Deadline,
        call: impl AsyncFn(Client, Deadline) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let pause_after = |trouble: &Trouble| may_pass(trouble).then_some(REPEAT_PAUSE);
        repeat(deadline, pause_after, async || self.request_once(deadline, &call).await).await
    }

    /// Tries each endpoint once.
    pub(super) async fn request_once<T>(
        &self,
        deadline: Deadline,
        call: impl AsyncFn(Client, Deadline) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let attempt = async |at: usize, deadline: Deadline| {
            let client = self.client_at(at, deadline).await?;
            let answer = call(client, deadline).await;
            if let Err(error) = &answer {
                // The next request connects again.
                self.clients.lock().await.remove(&at);
                if matches!(error, LockError::Trouble(trouble) if is_login_expired(trouble)) {
                    return call(self.client_at(at, deadline).await?, deadline).await;
                }
            }
            answer
        };
        self.failover.run(deadline, attempt).await
    }

    async fn client_at(&self, at: usize, deadline: Deadline) -> Result<Client, LockError> {
        let mut clients = self.clients.lock().await;
        if let Some(client) = clients.get(&at) {
            return Ok(client.clone());
        }
        let client = self.etcd.client_for(&self.endpoints[at], deadline).await;
        let client = client.map_err(|trouble| match trouble.kind {
            // A login without an answer says nothing about the user: another endpoint may answer.
            TroubleKind::Unauthenticated if deadline.remaining().is_zero() => {
                Trouble::new(TroubleKind::NoAnswer, trouble.detail)
            }
            _ => trouble,
        })?;
        clients.insert(at, client.clone());
        Ok(client)
    }
}

fn may_pass(trouble: &Trouble) -> bool {
    trouble.kind == TroubleKind::ServerError
        && PASSING_ERRORS.iter().any(|words| trouble.detail.as_str().contains(words))
}
