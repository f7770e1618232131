//! After an outage, a recovery may have set the indexes back. It raises the epoch before the election if the survivor has one and
//! can restart. If the survivor has none, the first client creates one. Otherwise the recovery raises it with its first write, and
//! clients let that go first.

use super::{ConsulLocks, LockError, LockService};
use crate::backend::LOCK_EPOCH_KEY;
use crate::diagnostic;
use crate::facts::TroubleKind;
use crate::transport::Deadline;
use std::time::Duration;

/// While a survivor keeps running, a recovery can raise the epoch only when there is a leader.
pub(super) const RECOVERY_PAUSE: Duration = Duration::from_secs(2);

/// A recovery takes the Unix time as the epoch. The first epoch is 31 years less, so that a wrong clock does not put it above that.
const FIRST_EPOCH_OFFSET_S: i64 = 1_000_000_000;

impl ConsulLocks {
    /// The epoch for a token that was just acquired. A cluster without one may have lost its first locks in a recovery, so the
    /// first epoch comes from the clock. It stays 0 if the ACL token may not create the key: a recovery allows for such tokens.
    #[expect(clippy::disallowed_methods, reason = "a client may have waited for days since its start")]
    pub(super) async fn read_or_create_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        let found = self.read_epoch(deadline).await?;
        if found > 0 {
            return Ok(found);
        }
        let first = (jiff::Timestamp::now().as_second() - FIRST_EPOCH_OFFSET_S).max(1);
        match self
            .put::<bool>(&format!("kv/{LOCK_EPOCH_KEY}?cas=0"), first.to_string().as_bytes(), deadline)
            .await
        {
            Ok(_) => self.read_epoch(deadline).await,
            Err(LockError::Trouble(trouble)) if trouble.kind == TroubleKind::PermissionDenied => Ok(0),
            Err(error) => Err(error),
        }
    }

    /// Consul holds other requests until it has a leader, and their answers do not show that.
    pub(super) async fn wait_out_outage(&self, deadline: Deadline) -> Result<(), LockError> {
        if !self.has_leader(deadline).await? || self.had_outage.get() {
            self.had_outage.set(true);
            self.read_epoch(deadline).await?;
            diagnostic::pause(RECOVERY_PAUSE).await;
        }
        self.had_outage.set(false);
        Ok(())
    }
}
