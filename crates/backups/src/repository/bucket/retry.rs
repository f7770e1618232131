//! When a request is repeated, and how long an attempt may be silent.

use super::fault::Cause;
use backon::{BackoffBuilder, ExponentialBuilder};
use std::time::Duration;

/// How long a request is retried after its first failure. A download begins to count again after each progress.
pub(super) const RETRY_TIME: Duration = Duration::from_secs(180);

/// How long a request may go without sending or receiving a byte.
pub(super) const STALL_TIME: Duration = Duration::from_secs(20);

/// A shipper goes on at most this long after the end of an outage.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

const PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(LONGEST_PAUSE)
    .without_max_times();

const QUICK_RETRIES: u32 = 3;
const QUICK_TIME: Duration = Duration::from_secs(3);

/// What this process knows of the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Unknown,
    Answering,
    /// A request has used up [`RETRY_TIME`], and none has succeeded since.
    GivenUp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Fail,
    /// After retries for minutes.
    GiveUp,
    /// After this pause, without a notice.
    RetryQuickly(Duration),
    Retry(Duration),
}

/// The failures of one request so far, with the last one.
#[derive(Debug, Clone, Copy)]
pub(super) struct Failures {
    pub(super) count: u32,
    pub(super) since_start: Duration,
    pub(super) since_first: Duration,
}

/// `limit` is for the request with all its attempts.
pub(super) fn decide(
    cause: Cause,
    failures: Failures,
    standing: Standing,
    limit: Option<Duration>,
) -> Decision {
    let pause = PAUSES.build().nth(failures.count.saturating_sub(1) as usize).unwrap_or(LONGEST_PAUSE);
    let is_patient = match cause {
        Cause::Busy => standing != Standing::GivenUp,
        // Before the first answer, the address is more likely wrong than the store away.
        Cause::Unreachable | Cause::Foreign => standing == Standing::Answering,
        _ => return Decision::Fail,
    };
    if is_patient && limit.is_none() {
        return if failures.since_first < RETRY_TIME { Decision::Retry(pause) } else { Decision::GiveUp };
    }
    match failures.count <= QUICK_RETRIES && failures.since_start + pause < limit.unwrap_or(QUICK_TIME) {
        true => Decision::RetryQuickly(pause),
        false => Decision::Fail,
    }
}

/// A store may really need long for a heavy request, or a proxy may buffer a whole part. After each stall, such a request gets
/// twice the time.
pub(super) fn choose_stall_time(usual: Duration, is_heavy: bool, stalls: u32) -> Duration {
    if is_heavy { usual.saturating_mul(1 << stalls.min(5)) } else { usual }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Attempts that each take `each` and fail. Returns their number, the seconds until the end, and the last decision.
    fn fail_always(cause: Cause, each: u64, standing: Standing, limit: Option<u64>) -> (u32, u64, Decision) {
        let (each, limit) = (Duration::from_secs(each), limit.map(Duration::from_secs));
        let mut failures = Failures { count: 1, since_start: each, since_first: Duration::ZERO };
        loop {
            match decide(cause, failures, standing, limit) {
                Decision::Retry(pause) | Decision::RetryQuickly(pause) => {
                    failures.count += 1;
                    failures.since_start += pause + each;
                    failures.since_first += pause + each;
                }
                last => return (failures.count, failures.since_start.as_secs(), last),
            }
        }
    }

    #[test]
    fn a_busy_store_gets_three_minutes() {
        assert_eq!(fail_always(Cause::Busy, 0, Standing::Unknown, None), (42, 181, Decision::GiveUp));
        assert_eq!(fail_always(Cause::Busy, 20, Standing::Answering, None), (10, 221, Decision::GiveUp));
        // The clean-up after that does not wait for three more.
        assert_eq!(fail_always(Cause::Busy, 0, Standing::GivenUp, None), (4, 0, Decision::Fail));
    }

    #[test]
    fn a_store_that_has_never_answered_is_not_waited_for() {
        assert_eq!(fail_always(Cause::Unreachable, 0, Standing::Unknown, None), (4, 0, Decision::Fail));
        assert_eq!(fail_always(Cause::Unreachable, 5, Standing::Unknown, None), (1, 5, Decision::Fail));
        assert_eq!(fail_always(Cause::Unreachable, 0, Standing::Answering, None).1, 181);
    }

    #[test]
    fn a_time_limit_holds_for_all_attempts() {
        assert_eq!(fail_always(Cause::Busy, 0, Standing::Answering, Some(5)), (4, 0, Decision::Fail));
        assert_eq!(fail_always(Cause::Busy, 5, Standing::Answering, Some(5)), (1, 5, Decision::Fail));
    }

    #[test]
    fn a_clear_answer_is_not_asked_for_again() {
        for cause in [Cause::Absent, Cause::Denied, Cause::Archived, Cause::BadKey, Cause::Untrusted] {
            assert_eq!(fail_always(cause, 0, Standing::Answering, None), (1, 0, Decision::Fail));
        }
    }

    #[test]
    fn only_a_heavy_request_gets_more_time_after_a_stall() {
        let seconds = |is_heavy| [0, 1, 2].map(|n| choose_stall_time(STALL_TIME, is_heavy, n).as_secs());
        assert_eq!((seconds(false), seconds(true)), ([20, 20, 20], [20, 40, 80]));
    }
}
