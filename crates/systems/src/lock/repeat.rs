//! Repeats requests that the cluster could not serve just now. Each request of a lock can be sent twice: it reads, or it is
//! conditional, or it creates a session that expires unused.

use super::LockError;
use crate::diagnostic;
use crate::facts::Trouble;
use crate::transport::Deadline;
use std::time::Duration;

pub(crate) const REPEAT_PAUSE: Duration = Duration::from_millis(250);

/// A request to a frozen leader never ends, and must leave time for one to the next leader.
pub(super) const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);

/// `pause_after` returns `None` for a trouble that another attempt does not cure.
pub(crate) async fn repeat<T>(
    deadline: Deadline,
    pause_after: impl Fn(&Trouble) -> Option<Duration>,
    attempt: impl AsyncFn() -> Result<T, LockError>,
) -> Result<T, LockError> {
    let mut earlier: Option<Trouble> = None;
    loop {
        let outcome = attempt().await;
        let Err(LockError::Trouble(trouble)) = outcome else { return outcome };
        if deadline.remaining().is_zero() {
            // The deadline has cut this attempt short, which hides the cause.
            return Err(earlier.unwrap_or(trouble).into());
        }
        match pause_after(&trouble) {
            Some(pause) if pause < deadline.remaining() => diagnostic::pause(pause).await,
            _ => return Err(trouble.into()),
        }
        earlier = Some(trouble);
    }
}

/// Outlasts an election: also repeats a request that found no server, or got no answer.
pub(crate) async fn repeat_until_answered<T>(
    deadline: Deadline,
    attempt: impl AsyncFn(Deadline) -> Result<T, LockError>,
) -> Result<T, LockError> {
    let pause_after =
        |trouble: &Trouble| LockError::from(trouble.clone()).is_temporary().then_some(REPEAT_PAUSE);
    repeat(deadline, pause_after, async || attempt(deadline.limited_to(ATTEMPT_TIMEOUT)).await).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::TroubleKind;
    use std::cell::Cell;

    #[tokio::test]
    async fn an_outage_is_waited_out_and_a_refusal_is_not() {
        let deadline = Deadline::after(Duration::from_secs(90));
        for (kind, expected) in [(TroubleKind::ConnectionRefused, 2), (TroubleKind::PermissionDenied, 1)] {
            let attempts = Cell::new(0);
            let attempt = async |_: Deadline| match attempts.replace(attempts.get() + 1) {
                0 => Err(LockError::from(Trouble::new(kind, "no"))),
                _ => Ok(()),
            };
            let outcome = repeat_until_answered(deadline, attempt).await;
            assert_eq!((attempts.get(), outcome.is_ok()), (expected, expected == 2));
        }
    }
}
