//! What this process waits for at the moment. Another thread reads it, to tell the user why nothing happens.

use crate::deadline::Deadline;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A call that is younger is one of many, and explains no wait.
const SLOW_CALL: Duration = Duration::from_secs(1);

/// The most waits that one line names.
const MAX_NAMED: usize = 3;

static IS_RECORDED: AtomicBool = AtomicBool::new(false);
static NEXT_ID: AtomicU64 = AtomicU64::new(0);
static OPEN: Mutex<BTreeMap<u64, (Subject, Deadline)>> = Mutex::new(BTreeMap::new());

#[derive(Debug, Clone, PartialEq, Eq)]
enum Subject {
    /// A step of a run.
    Step(String),
    /// A request or a command, in the words of the diagnostic log.
    Call(String),
    /// A lower-case phrase that says why quorate cannot go on.
    Reason(String),
}

/// Lasts until it is dropped. Its text is printed: it must contain no secret and no command line of the config file.
#[must_use]
#[derive(Debug)]
pub struct Wait(Option<u64>);

impl Wait {
    pub fn begin(reason: impl Into<String>) -> Wait {
        Wait::open(|| Subject::Reason(reason.into()))
    }

    pub(super) fn begin_call(describe: impl FnOnce() -> String) -> Wait {
        Wait::open(|| Subject::Call(describe()))
    }

    pub(super) fn begin_step(describe: impl FnOnce() -> String) -> Wait {
        Wait::open(|| Subject::Step(describe()))
    }

    pub(super) fn none() -> Wait {
        Wait(None)
    }

    fn open(subject: impl FnOnce() -> Subject) -> Wait {
        Wait(IS_RECORDED.load(Ordering::Relaxed).then(|| {
            let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
            let entry = (subject(), Deadline::after(Duration::ZERO));
            lock_open_waits().insert(id, entry);
            id
        }))
    }

    /// The wait goes on, so it keeps its age.
    pub fn change_reason(&self, reason: impl Into<String>) {
        let Some(id) = self.0 else { return };
        if let Some((subject, _)) = lock_open_waits().get_mut(&id) {
            *subject = Subject::Reason(reason.into());
        }
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        if let Some(id) = self.0 {
            lock_open_waits().remove(&id);
        }
    }
}

fn lock_open_waits() -> MutexGuard<'static, BTreeMap<u64, (Subject, Deadline)>> {
    OPEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Until then, a [`Wait`] does nothing.
pub fn record_waits() {
    IS_RECORDED.store(true, Ordering::Relaxed);
}

/// One line, which is not escaped. `None` if nothing is waited for.
pub fn describe_open_waits() -> Option<String> {
    let measure = |(subject, began): &(Subject, Deadline)| {
        (subject.clone(), Duration::from_secs_f64(began.elapsed_ms() / 1000.0))
    };
    let open: Vec<_> = lock_open_waits().values().map(measure).collect();
    describe_waits(&open)
}

/// `open`: with their ages, the oldest first.
fn describe_waits(open: &[(Subject, Duration)]) -> Option<String> {
    let has_reason = open.iter().any(|(subject, _)| matches!(subject, Subject::Reason(_)));
    let mut named: Vec<&str> = Vec::new();
    let mut longest = Duration::ZERO;
    for (subject, age) in open {
        let text = match subject {
            Subject::Reason(reason) => reason,
            Subject::Step(step) if has_reason || *age >= SLOW_CALL => step,
            Subject::Call(call) if !has_reason && *age >= SLOW_CALL => call,
            Subject::Step(_) | Subject::Call(_) => continue,
        };
        longest = longest.max(*age);
        if !named.contains(&text.as_str()) {
            named.push(text);
        }
    }
    if named.is_empty() {
        return None;
    }
    let more = match named.len().saturating_sub(MAX_NAMED) {
        0 => String::new(),
        count => format!("; and {count} more"),
    };
    named.truncate(MAX_NAMED);
    Some(format!("waiting ({:.0} s): {}{more}", longest.as_secs_f64(), named.join("; ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(text: &str, ms: u64) -> (Subject, Duration) {
        (Subject::Call(text.to_owned()), Duration::from_millis(ms))
    }

    #[test]
    fn slow_calls_are_named_once_each_and_quick_ones_are_not() {
        assert_eq!(describe_waits(&[call("connect a", 20)]), None);
        let open = [call("step 3", 8000), call("connect a", 3000), call("connect a", 2000), call("b", 20)];
        assert_eq!(describe_waits(&open).as_deref(), Some("waiting (8 s): step 3; connect a"));
        let many = ["a", "b", "c", "d", "e"].map(|name| call(name, 4000));
        assert_eq!(describe_waits(&many).as_deref(), Some("waiting (4 s): a; b; c; and 2 more"));
    }

    #[test]
    fn a_reason_replaces_the_calls_that_it_explains_but_not_the_step() {
        let step = (Subject::Step("step 3".to_owned()), Duration::from_secs(8));
        let reason = (Subject::Reason("n2 does not serve yet".to_owned()), Duration::from_secs(5));
        let open = [step, reason, call("connect a", 3000)];
        assert_eq!(describe_waits(&open).as_deref(), Some("waiting (8 s): step 3; n2 does not serve yet"));
    }

    #[test]
    fn a_wait_is_listed_until_it_is_dropped() {
        record_waits();
        let is_listed = |text: &str| {
            lock_open_waits().values().any(|(subject, _)| *subject == Subject::Reason(text.to_owned()))
        };
        let wait = Wait::begin("the first reason");
        wait.change_reason("the second reason");
        assert!(is_listed("the second reason") && !is_listed("the first reason"));
        drop(wait);
        assert!(!is_listed("the second reason"));
    }
}
