//! What a plan of upkeep needs from above: the judgement of the checks, and a person to tell why it waits.

use super::driver::{LiveDriver, POLL_INTERVAL};
use super::executor::CheckResult;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::facts::Facts;
use crate::membership::MembershipChange;
use crate::transport::Deadline;
use jiff::Timestamp;
use std::time::Duration;

/// How long something unexpected may last before the run stops: an election is over by then.
const SURPRISE_LIMIT: Duration = Duration::from_secs(15);

/// A wait that is shorter than this is not reported.
const QUIET_TIME: Duration = Duration::from_secs(2);

const REMINDER_INTERVAL: Duration = Duration::from_secs(10);

pub trait Supervisor {
    fn now(&self) -> Timestamp;

    fn is_interrupted(&self) -> bool;

    /// A line of progress. Text from servers in it is not escaped.
    fn notify(&self, line: &str);

    /// Shows the progress through the keys of a step. The display ends when all are done.
    fn show_progress(&self, _done: usize, _total: usize) {}

    /// Judges as `check --before-restart` does. Findings of the checks in `skipped` do not forbid the restart.
    fn judge_restart(&self, facts: Facts, member: &str, skipped: &[String]) -> CheckResult;

    /// Why a finding forbids one of these changes, which are made one after the other.
    fn find_forbidding_finding(&self, facts: &Facts, changes: &[MembershipChange]) -> Option<String>;
}

/// Why a step cannot go on yet, as a lower-case phrase.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Delay {
    /// It passes by itself, but can take as long as the database is large.
    Expected(ErrorChain),
    Surprise(ErrorChain),
}

impl Delay {
    pub(crate) fn into_reason(self) -> ErrorChain {
        match self {
            Delay::Expected(why) | Delay::Surprise(why) => why,
        }
    }
}

/// Says now and then why nothing happens.
pub(super) struct Reminder<'a> {
    supervisor: &'a dyn Supervisor,
    next: Deadline,
}

impl<'a> Reminder<'a> {
    pub(super) fn new(supervisor: &'a dyn Supervisor) -> Reminder<'a> {
        Reminder { supervisor, next: Deadline::after(QUIET_TIME) }
    }

    pub(super) fn remind(&mut self, why: &str) {
        if self.next.remaining().is_zero() {
            self.supervisor.notify(&format!("waiting: {why}"));
            self.next = Deadline::after(REMINDER_INTERVAL);
        }
    }
}

impl LiveDriver {
    /// Looks until there is no delay. The error is the last one.
    pub(super) async fn wait_until<T>(
        &self,
        mut look: impl AsyncFnMut() -> Result<T, Delay>,
    ) -> Result<T, ErrorChain> {
        let supervisor = self.supervisor()?;
        let limit = Deadline::after(self.limits.ready);
        let mut surprised: Option<Deadline> = None;
        let mut reminder = Reminder::new(supervisor);
        let mut wait = None;
        loop {
            let (why, until) = match look().await {
                Ok(found) => return Ok(found),
                Err(Delay::Expected(why)) => {
                    let words = why.to_string();
                    wait.get_or_insert_with(|| diagnostic::Wait::begin(&words)).change_reason(&words);
                    (why, limit)
                }
                // It is not reset: a server that crashes again and again runs in between.
                Err(Delay::Surprise(why)) => {
                    // Its text can quote a command line of the config file.
                    wait = None;
                    (why, *surprised.get_or_insert(limit.limited_to(SURPRISE_LIMIT)))
                }
            };
            if supervisor.is_interrupted() {
                return Err(why.context("interrupted while waiting"));
            }
            if until.remaining().is_zero() || self.needs_member_back.get() {
                return Err(why);
            }
            reminder.remind(&why.split_advice().0);
            diagnostic::pause(limit.poll_interval(POLL_INTERVAL)).await;
        }
    }
}

/// The result of a wait as that of a condition.
pub(super) fn met_unless(waited: Result<(), ErrorChain>) -> Result<CheckResult, ErrorChain> {
    Ok(waited.map_or_else(|why| CheckResult::No(why.to_string()), |()| CheckResult::Yes))
}
