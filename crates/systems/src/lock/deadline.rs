//! Until when a command may run under a lock. It must be gone before a server can give the lock to another client.

use crate::error::{ErrorChain, format_err};
use std::time::Duration;

/// Clocks of two machines may run at rates that differ by one in a hundred.
const DRIFT_PARTS: u32 = 100;

/// Time for killing a process tree, and for the guard to be scheduled on a busy machine.
const RESERVE: Duration = Duration::from_millis(500);

/// A lock is renewed this many times within its TTL.
const RENEWALS_PER_TTL: u32 = 3;

/// A renewal without an answer is given up after this part of the TTL, and tried again.
const ATTEMPT_PARTS: u32 = 6;

/// Time since the start of this machine, the same in all its processes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct BootTime(Duration);

impl BootTime {
    pub fn new(since_boot: Duration) -> BootTime {
        BootTime(since_boot)
    }

    pub fn since_boot(self) -> Duration {
        self.0
    }

    #[must_use]
    pub fn after(self, delay: Duration) -> BootTime {
        BootTime(self.0.saturating_add(delay))
    }

    #[must_use]
    pub fn before(self, lead: Duration) -> BootTime {
        BootTime(self.0.saturating_sub(lead))
    }
}

/// The cluster keeps the lock at least for `ttl` from `sent` on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Renewal {
    /// When the request was sent: the server received it later.
    pub sent: BootTime,
    /// What the server granted.
    pub ttl: Duration,
}

impl Renewal {
    /// When the last process must be gone.
    pub fn stop_by(self) -> BootTime {
        self.sent.after(usable_time(self.ttl))
    }

    /// When the next renewal is due. One that takes long begins earlier.
    pub fn renew_at(self) -> BootTime {
        self.sent.after(self.ttl / RENEWALS_PER_TTL)
    }

    pub fn attempt_time(self) -> Duration {
        self.ttl / ATTEMPT_PARTS
    }
}

fn usable_time(ttl: Duration) -> Duration {
    (ttl - ttl / DRIFT_PARTS).saturating_sub(RESERVE)
}

/// The longest grace that [`check_timing`] accepts.
pub(super) fn find_longest_grace(ttl: Duration, shortest_renewal: Duration) -> Duration {
    let first_answer = (ttl / RENEWALS_PER_TTL).max(shortest_renewal);
    usable_time(ttl).saturating_sub(first_answer + ttl / ATTEMPT_PARTS + shortest_renewal)
}

/// Whether one renewal can fail and be repeated before the command is asked to end. No renewal is faster than `shortest_renewal`.
/// The error says what to choose instead.
pub fn check_timing(ttl: Duration, shortest_renewal: Duration, grace: Duration) -> Result<(), ErrorChain> {
    let longest = find_longest_grace(ttl, shortest_renewal);
    if grace <= longest && !longest.is_zero() {
        return Ok(());
    }
    // Half of the TTL and one in a hundred are for renewals and clocks.
    let shortest = (grace + RESERVE + shortest_renewal).as_secs_f64() / 0.49;
    let ttl = ttl.as_secs_f64();
    Err(format_err!(
        "a lock that expires after {ttl} s leaves no {} s to end the command: the TTL must be at least {} s, or the grace \
         at most {:.1} s",
        grace.as_secs_f64(),
        shortest.ceil(),
        (longest.as_secs_f64() * 10.0).floor() / 10.0
    ))
}

/// When the guard ends the command.
#[derive(Debug, Clone, Copy)]
pub struct StopSchedule {
    pub stop_by: BootTime,
    /// Between TERM and KILL.
    pub grace: Duration,
    /// From this time on, the command must end, whatever happens to the lock.
    pub end_from: Option<BootTime>,
    /// When TERM was sent.
    pub terminated: Option<BootTime>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopStep {
    Wait(BootTime),
    Terminate,
    Kill,
}

impl StopSchedule {
    pub fn next_step(&self, now: BootTime) -> StopStep {
        let Some(terminated) = self.terminated else {
            let latest = self.stop_by.before(self.grace);
            let at = self.end_from.map_or(latest, |from| from.min(latest));
            return if now < at { StopStep::Wait(at) } else { StopStep::Terminate };
        };
        let at = terminated.after(self.grace).min(self.stop_by);
        if now < at { StopStep::Wait(at) } else { StopStep::Kill }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    fn at(seconds: f64) -> BootTime {
        BootTime::new(Duration::from_secs_f64(seconds))
    }

    #[test]
    fn everything_is_gone_before_the_server_can_count_to_the_ttl() {
        let renewal = Renewal { sent: at(100.0), ttl: seconds(15) };
        assert_eq!(renewal.stop_by(), at(114.35));
        assert_eq!(renewal.renew_at(), at(105.0));
    }

    #[test]
    fn a_ttl_without_time_for_the_grace_is_refused_with_one_that_works() {
        let check = |ttl, grace| check_timing(ttl, Duration::ZERO, grace);
        assert_eq!(check(seconds(15), seconds(5)), Ok(()));
        let why = check(seconds(10), seconds(5)).expect_err("too short");
        assert!(
            why.to_string().contains("at least 12 s") && why.to_string().contains("at most 4.4 s"),
            "{why}"
        );
        assert_eq!(check(seconds(12), seconds(5)), Ok(()));
        assert_eq!(check(seconds(10), Duration::from_millis(4400)), Ok(()));
        assert!(check(Duration::from_millis(100), Duration::ZERO).is_err());
    }

    #[test]
    fn a_slow_renewal_can_be_repeated_before_the_command_is_asked_to_end() {
        let slow = Duration::from_millis(1500);
        let why = check_timing(seconds(6), slow, seconds(2)).expect_err("too short");
        assert!(
            why.to_string().contains("at least 9 s") && why.to_string().contains("at most 0.9 s"),
            "{why}"
        );
        assert_eq!(check_timing(seconds(15), slow, seconds(5)), Ok(()), "the defaults");
        for (ttl, grace) in (1..60).flat_map(|ttl| (0..ttl).map(move |grace| (seconds(ttl), seconds(grace))))
        {
            let renewal = Renewal { sent: at(100.0), ttl };
            let answered = renewal.renew_at().before(slow).max(renewal.sent).after(slow);
            let repeated = answered.after(renewal.attempt_time()).after(slow);
            if check_timing(ttl, slow, grace).is_ok() {
                assert!(repeated <= renewal.stop_by().before(grace), "{ttl:?} {grace:?}");
            }
        }
    }

    #[test]
    fn term_comes_a_grace_before_kill_and_kill_never_after_the_deadline() {
        let running = StopSchedule { stop_by: at(20.0), grace: seconds(5), end_from: None, terminated: None };
        assert_eq!(running.next_step(at(10.0)), StopStep::Wait(at(15.0)));
        assert_eq!(running.next_step(at(15.0)), StopStep::Terminate);
        assert_eq!(running.next_step(at(99.0)), StopStep::Terminate, "after a suspend");
        let asked = StopSchedule { end_from: Some(at(10.0)), ..running };
        assert_eq!(asked.next_step(at(10.0)), StopStep::Terminate);
        let early = StopSchedule { terminated: Some(at(10.0)), ..running };
        assert_eq!(early.next_step(at(14.0)), StopStep::Wait(at(15.0)));
        assert_eq!(early.next_step(at(15.0)), StopStep::Kill);
        let late = StopSchedule { terminated: Some(at(18.0)), ..running };
        assert_eq!(late.next_step(at(19.0)), StopStep::Wait(at(20.0)));
        assert_eq!(late.next_step(at(20.0)), StopStep::Kill);
    }
}
