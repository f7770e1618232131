//! Waiting for a condition, on a machine that may be busy.

use quorate::transport::Deadline;
use std::time::{Duration, Instant};

/// How long anything that must come may take, on a slow machine.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// Asks until it is so.
#[track_caller]
pub fn wait(what: &str, mut is: impl FnMut() -> bool) {
    let deadline = Deadline::after(PATIENCE);
    loop {
        let asked = Instant::now();
        if is() {
            return;
        }
        assert!(!deadline.remaining().is_zero(), "not in time: {what}");
        pause_since(asked);
    }
}

/// A pause of three times the time that a question took: what is waited for needs the processors too.
pub fn pause_since(asked: Instant) {
    std::thread::sleep((asked.elapsed() * 3).clamp(Duration::from_millis(20), Duration::from_secs(1)));
}
