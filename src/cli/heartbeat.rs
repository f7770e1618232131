//! Says on stderr what a command waits for, when it has printed nothing for some seconds. It has a thread of its own,
//! because the main thread may be reading a large file.

use super::Context;
use crate::diagnostic;
use crate::render::escape;
use crate::transport::Deadline;
use indicatif::{ProgressBar, WeakProgressBar};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// No command is to be silent for 5 s, also on a busy machine.
const MAX_SILENCE: Duration = Duration::from_secs(4);

/// Locked while a line is written, so no line comes after a prompt or a bar has begun.
static SCREEN: Mutex<Screen> = Mutex::new(Screen { next_line: None, writers: 0, bars: Vec::new() });

struct Screen {
    /// `None` while no heartbeat runs.
    next_line: Option<Deadline>,
    /// Prompts that wait for their answer, and writes that wait for their reader, such as a pager.
    writers: usize,
    bars: Vec<WeakProgressBar>,
}

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Print,
    Sleep(Duration),
    End,
}

impl Screen {
    fn is_taken(&self) -> bool {
        let mut bars = self.bars.iter().filter_map(WeakProgressBar::upgrade);
        self.writers > 0 || bars.any(|bar| !bar.is_finished())
    }

    fn note_output(&mut self) {
        if let Some(next) = &mut self.next_line {
            *next = Deadline::after(MAX_SILENCE);
        }
    }
}

/// `due_in`: the time until the silence is too long.
fn decide(due_in: Option<Duration>, is_screen_taken: bool) -> Decision {
    match due_in {
        None => Decision::End,
        Some(Duration::ZERO) if is_screen_taken => Decision::Sleep(MAX_SILENCE),
        Some(Duration::ZERO) => Decision::Print,
        Some(time) => Decision::Sleep(time),
    }
}

fn lock_screen() -> MutexGuard<'static, Screen> {
    SCREEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// No line is printed after it is dropped. Its thread is not waited for: that would delay every command.
pub(super) struct Heartbeat(());

impl Heartbeat {
    /// A process that cannot have another thread does its work without these lines.
    pub(super) fn start(context: &Context) -> Option<Heartbeat> {
        diagnostic::record_waits();
        lock_screen().next_line = Some(Deadline::after(MAX_SILENCE));
        let heartbeat = Heartbeat(());
        let context = context.clone();
        let thread = std::thread::Builder::new().name("heartbeat".to_owned());
        thread.spawn(move || print_lines(&context)).ok().map(|_| heartbeat)
    }
}

impl Drop for Heartbeat {
    fn drop(&mut self) {
        lock_screen().next_line = None;
    }
}

fn print_lines(context: &Context) {
    let began = Deadline::after(Duration::ZERO);
    loop {
        let mut screen = lock_screen();
        match decide(screen.next_line.map(|next| next.remaining()), screen.is_taken()) {
            Decision::End => return,
            Decision::Sleep(time) => {
                drop(screen);
                std::thread::sleep(time);
            }
            Decision::Print => {
                let line = diagnostic::describe_open_waits()
                    .unwrap_or_else(|| format!("still working ({:.0} s)", began.elapsed_ms() / 1000.0));
                context.write_message(&escape(&line));
                screen.note_output();
            }
        }
    }
}

/// Keeps the heartbeat silent. Its end counts as output.
#[must_use]
pub(super) struct Writing(());

impl Writing {
    pub(super) fn begin() -> Writing {
        lock_screen().writers += 1;
        Writing(())
    }
}

impl Drop for Writing {
    fn drop(&mut self) {
        let mut screen = lock_screen();
        screen.writers -= 1;
        screen.note_output();
    }
}

/// The heartbeat is silent until the bar is finished or dropped.
pub(super) fn yield_to_bar(bar: ProgressBar) -> ProgressBar {
    let mut screen = lock_screen();
    screen.bars.retain(|earlier| earlier.upgrade().is_some());
    screen.bars.push(bar.downgrade());
    bar
}

/// Takes the bar off the screen while a line is written.
pub(super) fn hide_bar(write: impl FnOnce()) {
    let bar = lock_screen().bars.iter().filter_map(WeakProgressBar::upgrade).find(|bar| !bar.is_finished());
    match bar {
        Some(bar) => bar.suspend(write),
        None => write(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_printed_only_after_a_silence_on_a_free_screen() {
        let second = Duration::from_secs(1);
        assert_eq!(decide(Some(Duration::ZERO), false), Decision::Print);
        assert_eq!(decide(Some(second), false), Decision::Sleep(second));
        assert_eq!(decide(Some(Duration::ZERO), true), Decision::Sleep(MAX_SILENCE));
        assert_eq!(decide(None, false), Decision::End);
    }

    #[test]
    fn services_and_wrappers_have_no_heartbeat() {
        let has_heartbeat = |line: &str| {
            let app = <crate::cli::App as clap::Parser>::try_parse_from(line.split(' ')).expect(line);
            app.command.has_heartbeat(&Context::from_process())
        };
        for words in ["recover plan", "member replace n1", "restart", "defrag", "check", "status"] {
            assert!(has_heartbeat(&format!("quorate {words}")), "{words}");
        }
        for words in ["serve", "status --watch=1s", "lock exec job -- true", "elect run job -- true"] {
            assert!(!has_heartbeat(&format!("quorate {words}")), "{words}");
        }
    }

    #[test]
    fn a_prompt_or_an_unfinished_bar_takes_the_screen() {
        let screen =
            |writers, bar: &ProgressBar| Screen { next_line: None, writers, bars: vec![bar.downgrade()] };
        let bar = ProgressBar::hidden();
        assert!(screen(0, &bar).is_taken());
        bar.finish_and_clear();
        assert!(!screen(0, &bar).is_taken());
        assert!(screen(1, &bar).is_taken());
        let after_drop = screen(0, &ProgressBar::hidden());
        assert!(!after_drop.is_taken());
    }
}
