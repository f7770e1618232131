//! Progress of a stream on stderr: a bar on a terminal, else a line every few seconds.

use crate::cli::Context;
use crate::cli::heartbeat::yield_to_bar;
use crate::render::escape;
use crate::snapshot::save::{SaveEvent, SaveWatcher};
use crate::transport::Deadline;
use crate::value::format_bytes;
use indicatif::{ProgressBar, ProgressStyle};
use std::cell::RefCell;
use std::time::Duration;

/// Between two lines: before the heartbeat, which says less.
const LINE_INTERVAL: Duration = Duration::from_secs(3);

/// Shows the saving of snapshots on stderr.
pub(super) struct SaveDisplay<'w> {
    context: &'w Context,
    /// The progress of the latest stream.
    progress: RefCell<Option<Progress<'w>>>,
    has_lines: bool,
}

impl<'w> SaveDisplay<'w> {
    pub(super) fn new(context: &'w Context) -> SaveDisplay<'w> {
        SaveDisplay { context, progress: RefCell::default(), has_lines: true }
    }

    /// Turns off the lines, so that only the progress of a long stream is shown.
    pub(super) fn without_lines(self) -> SaveDisplay<'w> {
        SaveDisplay { has_lines: false, ..self }
    }
}

impl SaveWatcher for SaveDisplay<'_> {
    fn now(&self) -> jiff::Timestamp {
        self.context.now()
    }

    fn show(&self, event: SaveEvent<'_>) {
        let context = self.context;
        let mut progress = self.progress.borrow_mut();
        match event {
            SaveEvent::Began { .. } if !self.has_lines => *progress = Some(Progress::new(context)),
            SaveEvent::Skipped { .. } | SaveEvent::Verified { .. } | SaveEvent::Fell(_)
                if !self.has_lines => {}
            SaveEvent::Skipped { why, next } => context.notify(&escape(&format!("{why}; trying {next}"))),
            SaveEvent::Began { member, announced_bytes } => {
                *progress = Some(Progress::new(context));
                if !context.stderr_terminal {
                    let size = announced_bytes
                        .map_or_else(String::new, |bytes| format!(", {}", format_bytes(bytes)));
                    let (label, role) = (&member.label, member.role.name());
                    context.notify(&escape(&format!(
                        "saving from {label} ({role}) at {}{size}",
                        member.endpoint
                    )));
                }
            }
            SaveEvent::Received { bytes, of } => {
                progress.iter_mut().for_each(|shown| shown.update(bytes, of))
            }
            SaveEvent::Ended => progress.iter().for_each(Progress::finish),
            SaveEvent::Verified { bytes } => {
                if let Some(shown) = progress.as_ref().filter(|_| !context.stderr_terminal) {
                    context.notify(&format!(
                        "saved and verified {}, {}",
                        format_bytes(bytes),
                        shown.format_rate(bytes)
                    ));
                }
            }
            SaveEvent::Behind(file) => {
                context.notify(&escape(&format!("warning: the cluster lacks data of its backup {file}")));
                context.notify("hint: restore that backup; if the loss was intended, add --accept-data-loss");
            }
            SaveEvent::Fell(fall) => {
                context.notify(&escape(&format!("warning: the cluster may have lost data: {fall}")));
                context.advise(
                    &"hint: keep the earlier snapshot;`quorate runbook show take-snapshots` says what todo"
                        .into(),
                );
            }
        }
    }
}

struct Progress<'w> {
    context: &'w Context,
    bar: Option<ProgressBar>,
    began: Deadline,
    next_line: Deadline,
}

impl<'w> Progress<'w> {
    fn new(context: &'w Context) -> Progress<'w> {
        let bar = context.stderr_terminal.then(|| {
            let bar = yield_to_bar(ProgressBar::new(0));
            let template = "{bar:30} {bytes}/{total_bytes}, {bytes_per_sec}, {eta} left {msg}";
            match ProgressStyle::with_template(template) {
                Ok(style) => bar.with_style(style),
                Err(_) => bar,
            }
        });
        Progress {
            context,
            bar,
            began: Deadline::after(Duration::ZERO),
            next_line: Deadline::after(LINE_INTERVAL),
        }
    }

    /// Shows the number of received bytes, out of a total if it is known.
    fn update(&mut self, bytes: u64, of: Option<u64>) {
        if let Some(bar) = &self.bar {
            bar.set_length(of.unwrap_or(bytes).max(bytes));
            bar.set_position(bytes);
        } else if self.next_line.remaining().is_zero() {
            self.next_line = Deadline::after(LINE_INTERVAL);
            let of = of.map_or_else(String::new, |of| format!(" of {}", format_bytes(of)));
            self.context.notify(&format!("{}{of}, {}", format_bytes(bytes), self.format_rate(bytes)));
        }
    }

    /// Bytes a second since it began.
    fn format_rate(&self, bytes: u64) -> String {
        let seconds = (self.began.elapsed_ms() / 1000.0).max(0.001);
        format!("{}/s", format_bytes((bytes as f64 / seconds) as u64))
    }

    /// Takes the bar away.
    fn finish(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
