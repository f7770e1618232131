//! One endpoint after the other until one answers.

use super::LockError;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use std::cell::Cell;
use tokio::sync::Notify;

/// Begins with the endpoint that answered last.
#[derive(Debug)]
pub(crate) struct Failover {
    count: usize,
    current: Cell<usize>,
    moved: Notify,
}

impl Failover {
    pub(crate) fn new(count: usize) -> Failover {
        Failover { count, current: Cell::new(0), moved: Notify::new() }
    }

    /// Ends a watch when a request has given up the current endpoint. A frozen or partitioned server keeps a watch open, and
    /// reports nothing.
    pub(crate) async fn until_moved<T>(
        &self,
        watch: impl Future<Output = Result<T, LockError>>,
    ) -> Result<T, LockError> {
        tokio::select! {
            biased;
            outcome = watch => outcome,
            () = self.moved.notified() => Err(Trouble::new(TroubleKind::NoAnswer, "the server of a watch does not answer").into()),
        }
    }

    /// `attempt` receives the position of an endpoint and its share of the time. What it asks for may happen twice.
    pub(crate) async fn run<T>(
        &self,
        deadline: Deadline,
        attempt: impl AsyncFn(usize, Deadline) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let mut left = self.count;
        let mut reason: Option<Trouble> = None;
        loop {
            let at = self.current.get();
            let share = deadline.remaining() / u32::try_from(left).unwrap_or(1).max(1);
            let outcome = attempt(at, deadline.limited_to(share)).await;
            left = left.saturating_sub(1);
            let Err(LockError::Trouble(trouble)) = outcome else { return outcome };
            if matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied) {
                return Err(trouble.into());
            }
            // Another request may have moved on already.
            if self.current.get() == at {
                self.current.set((at + 1) % self.count.max(1));
                self.moved.notify_waiters();
            }
            // A server that answers knows more than one that is down.
            let reported = match reason.take() {
                Some(earlier) if trouble.kind.proves_down() => earlier,
                _ => trouble,
            };
            if left == 0 || deadline.remaining().is_zero() {
                return Err(reported.into());
            }
            reason = Some(reported);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;
    use std::time::Duration;

    #[tokio::test]
    async fn a_dead_endpoint_is_left_and_a_refusal_is_final() {
        let failover = Failover::new(3);
        let asked = RefCell::new(Vec::new());
        let ask = async |at: usize, _: Deadline| {
            asked.borrow_mut().push(at);
            match at {
                0 => Err(Trouble::new(TroubleKind::ConnectionRefused, "down").into()),
                1 => Ok(at),
                _ => Err(Trouble::new(TroubleKind::PermissionDenied, "no").into()),
            }
        };
        let deadline = Deadline::after(Duration::from_secs(5));
        assert_eq!(failover.run(deadline, ask).await, Ok(1));
        assert_eq!(failover.run(deadline, ask).await, Ok(1));
        failover.current.set(2);
        assert!(failover.run(deadline, ask).await.is_err());
        assert_eq!(*asked.borrow(), [0, 1, 1, 2]);
    }

    #[tokio::test]
    async fn a_watch_ends_when_a_request_leaves_its_endpoint() {
        let failover = Failover::new(2);
        let deadline = Deadline::after(Duration::from_secs(30));
        let watch = deadline.run(failover.until_moved(std::future::pending::<Result<(), LockError>>()));
        let ask = async |at: usize, _: Deadline| -> Result<(), LockError> {
            if at == 0 { Err(Trouble::new(TroubleKind::NoAnswer, "frozen").into()) } else { Ok(()) }
        };
        let (watched, asked) = tokio::join!(biased; watch, failover.run(deadline, ask));
        assert!(asked.is_ok() && watched.is_some_and(|ended| ended.is_err()));
    }

    #[tokio::test]
    async fn the_reason_is_that_of_a_server_that_answers() {
        let ask = async |at: usize, _: Deadline| -> Result<(), LockError> {
            let kind = if at == 1 { TroubleKind::ServerError } else { TroubleKind::ConnectionRefused };
            Err(Trouble::new(kind, "no leader").into())
        };
        let failed = Failover::new(3).run(Deadline::after(Duration::from_secs(5)), ask).await;
        assert_eq!(failed, Err(Trouble::new(TroubleKind::ServerError, "no leader").into()));
    }
}
