//! Progress of a start on stderr: a bar on a terminal, else a line for each change.

use crate::cli::Context;
use crate::cli::heartbeat::yield_to_bar;
use crate::lab::StartProgress;
use indicatif::{ProgressBar, ProgressStyle};

pub(super) struct ProgressDisplay<'a> {
    context: &'a Context,
    bar: Option<ProgressBar>,
    last: Option<StartProgress>,
}

impl<'a> ProgressDisplay<'a> {
    pub(super) fn new(context: &'a Context) -> ProgressDisplay<'a> {
        ProgressDisplay { context, bar: None, last: None }
    }

    pub(super) fn update(&mut self, step: &StartProgress) {
        if self.last.as_ref() == Some(step) {
            return;
        }
        let ready = step.members - step.waiting_for.len();
        if self.context.stderr_terminal && !self.context.is_dumb_terminal() {
            let bar = self.bar.get_or_insert_with(|| progress_bar(step.members as u64));
            bar.set_position(ready as u64);
            bar.set_message(step.waiting_for.join(" "));
        } else if step.waiting_for.is_empty() {
            self.context.notify(&format!("{ready} of {} members are ready", step.members));
        } else {
            let waiting = step.waiting_for.join(", ");
            self.context
                .notify(&format!("{ready} of {} members are ready; waiting for {waiting}", step.members));
        }
        self.last = Some(step.clone());
    }

    pub(super) fn finish(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.finish_and_clear();
        }
    }
}

fn progress_bar(members: u64) -> ProgressBar {
    // The template is a constant: a wrong one would show in the first run.
    let style = ProgressStyle::with_template("{bar:20} {pos} of {len} members ready  {elapsed}  {msg}");
    yield_to_bar(ProgressBar::new(members)).with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}
