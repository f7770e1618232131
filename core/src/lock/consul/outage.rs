//! After an outage, a recovery may have set the indexes back. It raises the epoch before the election if it knows that locks are
//! used. Otherwise it does so with its first write, and clients let that go first.

use super::{ConsulLocks, LockError, LockService};
use crate::backend::LOCKS_USED_KEY;
use crate::backend::consul::ServerConnection;
use crate::transport::Deadline;
use std::time::Duration;

/// While a survivor keeps running, a recovery can raise the epoch only when there is a leader.
pub(super) const RECOVERY_PAUSE: Duration = Duration::from_secs(2);

impl ConsulLocks {
    /// A token may lack the right for it. The lock works all the same: a recovery then sees that sessions were used.
    pub(super) async fn mark_locks_used(&self, deadline: Deadline) {
        if matches!(self.read_key(LOCKS_USED_KEY, deadline).await, Ok(None)) {
            let _ = self.put(&format!("kv/{LOCKS_USED_KEY}"), b"", deadline).await;
        }
    }

    /// Consul holds other requests until it has a leader, and their answers do not show that.
    pub(super) async fn wait_out_outage(&self, deadline: Deadline) -> Result<(), LockError> {
        let find_leader = async |at: usize, deadline| {
            let server = ServerConnection::open(&self.consul, &self.endpoints[at])?;
            Ok(server.api().get_json::<String>("status/leader", deadline).await?)
        };
        let had_outage = self.had_outage.replace(true);
        if self.failover.run(deadline, find_leader).await?.is_empty() || had_outage {
            self.read_epoch(deadline).await?;
            tokio::time::sleep(RECOVERY_PAUSE).await;
        }
        self.had_outage.set(false);
        Ok(())
    }
}
