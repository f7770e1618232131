//! What a drill says while it runs, on stderr: a spinner with the last line on a terminal, all lines elsewhere.

use crate::cli::Context;
use crate::cli::heartbeat::yield_to_bar;
use crate::drill::ProgressMessage;
use crate::drill::timeline::DrillClock;
use crate::render;
use indicatif::{ProgressBar, ProgressStyle};
use std::time::Duration;

pub(super) struct ProgressDisplay<'w> {
    context: &'w Context,
    clock: DrillClock,
    bar: Option<ProgressBar>,
}

impl<'w> ProgressDisplay<'w> {
    pub(super) fn new(context: &'w Context) -> ProgressDisplay<'w> {
        let bar = (context.stderr_terminal && !context.is_dumb_terminal()).then(|| {
            let bar = yield_to_bar(ProgressBar::new_spinner());
            bar.enable_steady_tick(Duration::from_millis(120));
            match ProgressStyle::with_template("{spinner} {elapsed}  {wide_msg}") {
                Ok(style) => bar.with_style(style),
                Err(_) => bar,
            }
        });
        ProgressDisplay { context, clock: DrillClock::start(), bar }
    }

    pub(super) fn show_event(&self, message: &ProgressMessage<'_>) {
        let line = match message {
            ProgressMessage::Line(line) => render::escape(line),
            ProgressMessage::Step(plan, event) => {
                format!("recovery {}", render::recover::progress_line(plan, event))
            }
        };
        let stamped = format!("{:>6.1} s  {line}", self.clock.elapsed_ms() as f64 / 1000.0);
        match (&self.bar, message) {
            (Some(bar), ProgressMessage::Line(_)) => {
                bar.println(stamped);
                bar.set_message(line);
            }
            // Only the current step is shown; the report has all of them.
            (Some(bar), ProgressMessage::Step(..)) => bar.set_message(line),
            (None, _) => self.context.notify(&stamped),
        }
    }

    pub(super) fn finish(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
