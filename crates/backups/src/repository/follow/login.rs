//! Credentials that change while a shipper runs. The file and the server get a new password at different times, in either order.

use super::{ASK_TIMEOUT, Complaint, Follower, run_blocking};
use crate::backend::OpenError;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::lock::{LockRequest, open_locks};
use crate::target::Target;
use crate::transport::Deadline;
use std::time::Duration;

/// Between two looks at the files. A change counts at the second look, when its writer has finished.
const FILES_INTERVAL: Duration = Duration::from_secs(2);

/// Between two attempts with a login that is refused. The servers log each.
pub(super) const LOGIN_PAUSE: Duration = Duration::from_secs(5);

impl Follower {
    /// Returns when the files have changed, and the cluster accepts what they have now.
    pub(super) async fn wait_for_new_login(&self, request: &LockRequest) -> Target {
        while !(self.take_changed_credentials)() {
            diagnostic::pause(FILES_INTERVAL).await;
        }
        let mut complaint = Complaint::default();
        loop {
            match self.try_new_login(request).await {
                Ok(target) => return target,
                Err(why) => complaint.raise(self, format!("the changed credentials are not used yet: {why}")),
            }
            diagnostic::pause(LOGIN_PAUSE).await;
        }
    }

    /// Certificates are read for each connection.
    async fn try_new_login(&self, request: &LockRequest) -> Result<Target, ErrorChain> {
        let read_login = self.read_login.clone();
        let auth = run_blocking(move || read_login()).await.flatten()?;
        let target = Target { auth, ..self.target.clone() };
        let locks = match open_locks(&target) {
            // A token exists on the servers before it is in a file.
            Err(OpenError::Unsupported(_)) => return Ok(target),
            opened => opened?,
        };
        let deadline = Deadline::after(target.extend_timeout(ASK_TIMEOUT));
        locks.list_queue(&request.name, deadline).await?;
        Ok(target)
    }
}
