//! What a run says on stderr while it works: a line for each phase, and on a terminal the current step below them. With `--verbose`,
//! two lines for each step.

use crate::cli::Context;
use crate::cli::heartbeat::yield_to_bar;
use crate::diagnostic;
use crate::plan::executor::StepEvent;
use crate::plan::operator::StepDisplay;
use crate::plan::{Plan, Purpose};
use crate::render::progress::PhaseProgress;
use crate::render::{self, escape};
use crate::transport::Deadline;
use indicatif::{ProgressBar, ProgressState, ProgressStyle};
use std::time::Duration;

const TICK_INTERVAL: Duration = Duration::from_millis(120);

/// A step that is younger needs no explanation.
const QUIET_TIME: Duration = Duration::from_secs(2);

pub(super) fn open_display<'a>(plan: &'a Plan, context: &'a Context) -> Box<dyn StepDisplay + 'a> {
    if context.options.verbose {
        return Box::new(StepLines { plan, context });
    }
    // A key restore has a bar of its own, and the diagnostic log writes past every bar.
    let has_bar = context.stderr_terminal
        && !context.is_dumb_terminal()
        && plan.purpose != Purpose::Keys
        && !diagnostic::is_enabled();
    Box::new(PhaseLines {
        plan,
        context,
        phases: PhaseProgress::new(plan),
        began: Deadline::after(Duration::ZERO),
        bar: has_bar.then(start_bar),
    })
}

struct StepLines<'a> {
    plan: &'a Plan,
    context: &'a Context,
}

impl StepDisplay for StepLines<'_> {
    fn show_event(&mut self, event: &StepEvent) {
        self.context.notify(&render::recover::progress_line(self.plan, event));
    }

    fn finish(&mut self) {}
}

struct PhaseLines<'a> {
    plan: &'a Plan,
    context: &'a Context,
    phases: PhaseProgress,
    began: Deadline,
    bar: Option<ProgressBar>,
}

impl StepDisplay for PhaseLines<'_> {
    fn show_event(&mut self, event: &StepEvent) {
        if let Some((bar, current)) = self.bar.as_ref().zip(self.phases.describe_current(self.plan, event)) {
            bar.reset_elapsed();
            bar.set_message(current);
        }
        for line in self.phases.note_event(self.plan, event, self.began.elapsed_ms()) {
            self.context.notify(&line);
        }
    }

    fn finish(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.finish_and_clear();
        }
        if let Some(line) = self.phases.close_stage() {
            self.context.notify(&line);
        }
    }
}

impl Drop for PhaseLines<'_> {
    fn drop(&mut self) {
        self.bar.iter().for_each(ProgressBar::finish_and_clear);
    }
}

/// The heartbeat is silent beside a bar, so the second line of this one says what the step waits for.
fn start_bar() -> ProgressBar {
    let write_waits = |state: &ProgressState, out: &mut dyn std::fmt::Write| {
        if let Some(line) = diagnostic::describe_open_waits().filter(|_| state.elapsed() >= QUIET_TIME) {
            let _ = write!(out, "  {}", escape(&line));
        }
    };
    let style = ProgressStyle::with_template("{spinner} {wide_msg}\n{waits}");
    let style = style.unwrap_or_else(|_| ProgressStyle::default_spinner()).with_key("waits", write_waits);
    let bar = yield_to_bar(ProgressBar::new_spinner().with_style(style));
    bar.enable_steady_tick(TICK_INTERVAL);
    bar
}
