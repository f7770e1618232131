//! Signals to this process, and what they mean for a command under a lock. Each is passed on, unless the command has it already:
//! - A terminal sends Ctrl-C and Ctrl-\ to all processes in its foreground. `kill -INT` of a quorate there cannot be distinguished, and
//!   is not passed on either: send TERM.
//! - systemd stops a service with a signal to all its processes. The guard is one of them, and then does not pass on ours.
//! - `timeout` sends its signal to quorate and to the process group of quorate. Without a terminal the command has a group of its own.
//!   With one, the command gets this signal twice.
//!
//! No command is started after a request to end. A signal that comes while the command is being started is always passed on.
//!
//! TERM or INT again, after the command had time to react, kills the command and all that it started.

use super::deadline::BootTime;
use crate::procfs::find_signal_mask;
use crate::trust;
use rustix::fs::{Mode, OFlags};
use rustix::process::{Signal, getpgrp};
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;
use std::time::Duration;
use tokio::signal::unix::{self, SignalKind};

const FORWARDED: [Signal; 6] =
    [Signal::HUP, Signal::INT, Signal::QUIT, Signal::TERM, Signal::USR1, Signal::USR2];

/// The same signal within this time is the same request.
const REPEAT_TIME: Duration = Duration::from_millis(500);

/// From now on these signals do not end this process. Those that were ignored when it started stay ignored, here and in
/// commands, as `nohup` wants it.
pub struct CaughtSignals {
    caught: Vec<CaughtSignal>,
    end_request: Option<Signal>,
    /// Whether a command had the last end request, and did not die of Ctrl-C.
    is_handled: bool,
}

struct CaughtSignal {
    signal: Signal,
    /// Set by the handler itself. The stream learns of a signal only when the runtime polls for events.
    is_pending: Arc<AtomicBool>,
    wakeups: unix::Signal,
}

impl CaughtSignal {
    fn catch(signal: Signal) -> io::Result<CaughtSignal> {
        let is_pending = Arc::default();
        signal_hook::flag::register(signal.as_raw(), Arc::clone(&is_pending))?;
        Ok(CaughtSignal { signal, is_pending, wakeups: unix::signal(SignalKind::from_raw(signal.as_raw()))? })
    }
}

impl CaughtSignals {
    pub fn catch() -> io::Result<CaughtSignals> {
        let ignored = read_ignored_signals();
        let wanted = FORWARDED.into_iter().filter(|signal| ignored >> (signal.as_raw() - 1) & 1 == 0);
        let caught = wanted.map(CaughtSignal::catch).collect::<io::Result<_>>()?;
        Ok(CaughtSignals { caught, end_request: None, is_handled: false })
    }

    /// The last signal so far that usually ends a process that waits. For times without a command: pending signals are dropped.
    pub fn end_request(&mut self) -> Option<Signal> {
        self.drop_pending();
        self.end_request
    }

    /// For times without a command: USR1 and USR2 are meant for one, and are dropped.
    pub async fn next_end_request(&mut self) -> Signal {
        loop {
            let signal = self.next().await;
            if asks_to_end(signal) {
                return signal;
            }
        }
    }

    /// Signals until now were for this command, also those that are read only after its end.
    pub(super) fn note_command_end(&mut self, exit_code: u8) {
        self.drop_pending();
        self.is_handled = exit_code != signal_exit_code(Signal::INT);
    }

    /// After Ctrl-C, a shell goes on with its loop or script unless its child has died of that signal. Returns without Ctrl-C, and
    /// if the exit code is that of a command that has handled it.
    pub fn die_if_interrupted(mut self, exit_code: u8) {
        // The process also dies of a SIGINT that arrives between now and the exit.
        if self.caught.iter().any(|caught| caught.signal == Signal::INT) {
            let _ =
                signal_hook::flag::register_conditional_default(Signal::INT.as_raw(), Arc::new(true.into()));
        }
        let is_interrupted = self.end_request() == Some(Signal::INT)
            && (!self.is_handled || exit_code == signal_exit_code(Signal::INT));
        if is_interrupted && was_sent_to_group(Signal::INT) {
            let _ = signal_hook::low_level::emulate_default_handler(Signal::INT.as_raw());
        }
    }

    pub async fn next(&mut self) -> Signal {
        let next = std::future::poll_fn(|context| {
            for caught in &mut self.caught {
                while let Poll::Ready(Some(())) = caught.wakeups.poll_recv(context) {}
            }
            self.take_pending().map_or(Poll::Pending, Poll::Ready)
        });
        next.await
    }

    pub(super) fn take_pending(&mut self) -> Option<Signal> {
        let signal =
            self.caught.iter().find(|caught| caught.is_pending.swap(false, Ordering::SeqCst))?.signal;
        if asks_to_end(signal) {
            (self.end_request, self.is_handled) = (Some(signal), false);
        }
        Some(signal)
    }

    pub(super) fn drop_pending(&mut self) {
        while self.take_pending().is_some() {}
    }
}

fn asks_to_end(signal: Signal) -> bool {
    !matches!(signal, Signal::USR1 | Signal::USR2)
}

/// The exit code that a shell reports for a command that died of this signal.
pub fn signal_exit_code(signal: Signal) -> u8 {
    128 + signal.as_raw() as u8
}

/// Signal n is bit n-1.
fn read_ignored_signals() -> u64 {
    let status = trust::read_record(Path::new("/proc/self/status")).unwrap_or_default();
    find_signal_mask(&status, "SigIgn:").unwrap_or_default()
}

/// Whether a command in our process group has the signal already: a terminal sends Ctrl-C and Ctrl-\ to the whole group in its
/// foreground.
pub fn was_sent_to_group(signal: Signal) -> bool {
    if !matches!(signal, Signal::INT | Signal::QUIT) {
        return false;
    }
    open_terminal().and_then(rustix::termios::tcgetpgrp).is_ok_and(|group| group == getpgrp())
}

pub(super) fn has_terminal() -> bool {
    open_terminal().is_ok()
}

fn open_terminal() -> rustix::io::Result<OwnedFd> {
    let flags = OFlags::RDONLY | OFlags::NOCTTY | OFlags::CLOEXEC;
    rustix::fs::open("/dev/tty", flags, Mode::empty())
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SignalStep {
    Ignore,
    Forward,
    Kill,
}

/// When the command was first asked to end, by each signal.
#[derive(Default)]
pub(super) struct EndRequests(Vec<(Signal, BootTime)>);

impl EndRequests {
    /// Decides what to do about a signal that the command has not received yet.
    pub(super) fn next_step(&mut self, signal: Signal, now: BootTime) -> SignalStep {
        if !matches!(signal, Signal::INT | Signal::TERM) {
            return SignalStep::Forward;
        }
        let first = self.0.iter().find(|(earlier, _)| *earlier == signal).map(|(_, at)| *at);
        match first {
            None => {
                self.0.push((signal, now));
                SignalStep::Forward
            }
            Some(at) if now < at.after(REPEAT_TIME) => SignalStep::Ignore,
            Some(_) => SignalStep::Kill,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_request_to_end_kills() {
        let at = |ms| BootTime::new(Duration::from_millis(ms));
        let mut requests = EndRequests::default();
        let signals = [
            (Signal::HUP, 0, SignalStep::Forward),
            (Signal::TERM, 0, SignalStep::Forward),
            (Signal::TERM, 1, SignalStep::Ignore),
            (Signal::INT, 600, SignalStep::Forward),
            (Signal::TERM, 600, SignalStep::Kill),
            (Signal::INT, 1100, SignalStep::Kill),
            (Signal::HUP, 5000, SignalStep::Forward),
        ];
        for (signal, ms, expected) in signals {
            assert_eq!(requests.next_step(signal, at(ms)), expected, "{signal:?} after {ms} ms");
        }
    }
}
