//! One deadline for all calls of a command: each may use the remaining time.

use std::future::Future;
use std::time::{Duration, Instant};

/// The clock cannot hold every duration that a user can write.
const MAX_DURATION: Duration = Duration::from_secs(30 * 365 * 86_400);

#[derive(Debug, Clone, Copy)]
pub struct Deadline {
    started: Instant,
    at: Instant,
}

impl Deadline {
    /// The deadline that is `limit` from now.
    #[expect(clippy::disallowed_methods, reason = "deadlines are where monotonic time enters")]
    pub fn after(limit: Duration) -> Self {
        let started = Instant::now();
        Deadline { started, at: started + limit.min(MAX_DURATION) }
    }

    #[expect(clippy::disallowed_methods, reason = "deadlines are where monotonic time enters")]
    pub fn remaining(&self) -> Duration {
        self.at.saturating_duration_since(Instant::now())
    }

    /// The earlier of this deadline and `limit` from now.
    pub fn limited_to(&self, limit: Duration) -> Deadline {
        let other = Deadline::after(limit);
        Deadline { started: self.started, at: self.at.min(other.at) }
    }

    /// Extends the deadline for work that waits for `extra` time by design.
    pub fn extended_by(&self, extra: Duration) -> Deadline {
        Deadline { started: self.started, at: self.at + extra.min(MAX_DURATION) }
    }

    /// Milliseconds since the start.
    pub fn elapsed_ms(&self) -> f64 {
        self.started.elapsed().as_secs_f64() * 1000.0
    }

    /// The pause before the next question while something is waited for: 4 % of the wait so far, at least `shortest`, at most 1 s.
    pub fn poll_interval(&self, shortest: Duration) -> Duration {
        (self.started.elapsed() / 25).min(Duration::from_secs(1)).max(shortest)
    }

    /// `None` if the deadline passed first.
    pub async fn run<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::time::timeout_at(self.at.into(), work).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_beyond_the_clock_is_no_panic() {
        let deadline = Deadline::after(Duration::MAX);
        assert!(deadline.remaining() > Duration::from_secs(3600));
        assert!(
            deadline.extended_by(Duration::MAX).limited_to(Duration::MAX).remaining()
                > Duration::from_secs(3600)
        );
    }
}
