//! How many keys of a step are done, on stderr: a bar on a terminal, else a line every few seconds.

use crate::cli::Context;
use crate::transport::Deadline;
use indicatif::{ProgressBar, ProgressStyle};
use std::time::Duration;

const LINE_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct KeyProgress {
    bar: Option<ProgressBar>,
    next_line: Option<Deadline>,
}

impl KeyProgress {
    pub(super) fn show(&mut self, done: usize, total: usize, context: &Context) {
        if done == total {
            std::mem::take(self).bar.iter().for_each(ProgressBar::finish_and_clear);
        } else if context.stderr_terminal {
            let bar = self.bar.get_or_insert_with(|| {
                let style = ProgressStyle::with_template("{bar:30} {pos}/{len} keys, {eta} left");
                ProgressBar::new(total as u64)
                    .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
            });
            bar.set_position(done as u64);
        } else if self.next_line.get_or_insert_with(|| Deadline::after(LINE_INTERVAL)).remaining().is_zero() {
            self.next_line = None;
            context.notify(&format!("{done} of {total} keys"));
        }
    }
}
