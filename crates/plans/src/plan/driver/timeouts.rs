//! The limits that the operator can raise, and which of them has ended a step.

use crate::error::ErrorChain;
use crate::host::HOST_TIMEOUT;
use crate::plan::{AnyOperation, EtcdOperation, Resource};
use std::time::Duration;

/// How long hosts and servers are waited for, where it depends on them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timeouts {
    /// A service to stop or to start: more than the 90 s after which systemd kills what does not stop.
    pub service: Duration,
    /// A stream to go on.
    pub idle: Duration,
    /// A machine to log in, and to answer one query.
    pub host: Duration,
    /// Upkeep: a member to catch up, or the servers to accept a change.
    pub ready: Duration,
}

impl Default for Timeouts {
    fn default() -> Timeouts {
        Timeouts {
            service: Duration::from_secs(120),
            idle: Duration::from_secs(30),
            host: HOST_TIMEOUT,
            ready: Duration::from_secs(300),
        }
    }
}

impl Timeouts {
    /// The limit that ends an action, and the option that raises it.
    fn find_limit(&self, action: &AnyOperation) -> Option<(Duration, &'static str)> {
        use AnyOperation as Any;
        match action {
            Any::SaveBackup(_)
            | Any::Etcd(EtcdOperation::SaveSnapshot(_) | EtcdOperation::KeepSnapshot(_)) => {
                Some((self.idle, "--idle"))
            }
            Any::AwaitUnseal(_) | Any::AwaitMember(_) | Any::AwaitContainer(_) | Any::ChangeMembers(_) => {
                Some((self.ready, "--timeout"))
            }
            _ => {
                let mut resources = action.operation().resources().into_iter();
                resources
                    .any(|resource| matches!(resource, Resource::Servers(_)))
                    .then_some((self.service, "--service-timeout"))
            }
        }
    }

    /// Names the option, if the action has failed after its whole time.
    pub(super) fn explain_failure(
        &self,
        action: &AnyOperation,
        why: ErrorChain,
        took: Duration,
    ) -> ErrorChain {
        match self
            .find_limit(action)
            .filter(|(limit, _)| took >= limit.mul_f32(0.9) && why.find_advice().is_none())
        {
            Some((limit, option)) => {
                why.advise(format!("{option} raises the limit of {}", humantime::format_duration(limit)))
            }
            None => why,
        }
    }
}
