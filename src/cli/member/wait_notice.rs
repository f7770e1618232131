//! Progress lines of a change that waits.

use crate::cli::Context;
use crate::render::escape;
use crate::transport::Deadline;
use std::time::Duration;

/// Minimum interval between progress lines with the same reason.
const REMINDER_INTERVAL: Duration = Duration::from_secs(5);

/// Tells people why nothing happens: at once when the reason changes, else now and then.
#[derive(Default)]
pub(super) struct WaitNotice {
    last: Option<(String, Deadline)>,
}

impl WaitNotice {
    pub(super) fn show_reason(&mut self, why: &str, progress: Option<String>, context: &Context) {
        if self.last.as_ref().is_some_and(|(last, until)| last == why && !until.remaining().is_zero()) {
            return;
        }
        let progress = progress.map_or_else(String::new, |progress| format!("; {progress}"));
        context.notify(&format!("waiting: {}", escape(&format!("{why}{progress}"))));
        self.last = Some((why.to_owned(), Deadline::after(REMINDER_INTERVAL)));
    }
}
