//! After an outage, a recovery may have set the indexes back. It raises the epoch with its first write; clients let it go first.

use super::{ConsulLocks, LockError, LockService};
use crate::backend::consul::ServerConnection;
use crate::transport::Deadline;
use std::time::Duration;

/// While a survivor keeps running, a recovery can raise the epoch only when there is a leader.
pub(super) const RECOVERY_PAUSE: Duration = Duration::from_secs(2);

impl ConsulLocks {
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
