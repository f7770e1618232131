//! The guard process itself.

use super::messages::{Order, decode_command, parse_time};
use super::process::{KILL_PAUSE, signal_child};
use super::{GuardReport, LAUNCHER};
use crate::host::descendants::{kill_descendants, list_descendants, terminate_descendants};
use crate::lock::clock::{BootTimer, boot_time};
use crate::lock::deadline::{BootTime, StopSchedule, StopStep};
use crate::lock::signals::CaughtSignals;
use crate::os;
use crate::trust;
use rustix::io::Errno;
use rustix::net::{RecvAncillaryBuffer, RecvAncillaryMessage, recvmsg};
use rustix::process::{Pid, Signal, WaitOptions, WaitStatus, wait};
use std::ffi::OsString;
use std::io::{self, IoSliceMut, Read};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::signal::unix::{SignalKind, signal};

/// How long processes that the command left running may take to end by themselves.
const LEFTOVER_PATIENCE: Duration = Duration::from_millis(500);

/// A killed process that is still there after this time waits for a disk or belongs to another user.
const KILL_PATIENCE: Duration = Duration::from_secs(2);

/// A signal to all processes of a service reaches quorate and this process within this time.
const SERVICE_SIGNAL_TIME: Duration = Duration::from_millis(500);

/// `STOP-BY GRACE GROUP BYTES`: two times in nanoseconds, the process group for the command, and its length on the socket.
pub(super) fn run(arguments: &[OsString]) -> u8 {
    let Some((schedule, group, length)) = parse_arguments(arguments) else { return 64 };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let outcome = runtime.and_then(|runtime| runtime.block_on(guard_command(schedule, group, length)));
    if outcome.is_ok() { 0 } else { 125 }
}

fn parse_arguments(arguments: &[OsString]) -> Option<(StopSchedule, i32, usize)> {
    let [stop_by, grace, group, length] = arguments else { return None };
    let schedule = StopSchedule {
        stop_by: parse_time(stop_by.to_str()?)?,
        grace: parse_time(grace.to_str()?)?.since_boot(),
        end_from: None,
        terminated: None,
    };
    Some((schedule, group.to_str()?.parse().ok()?, length.to_str()?.parse().ok()?))
}

async fn guard_command(schedule: StopSchedule, group: i32, length: usize) -> io::Result<()> {
    os::adopt_orphans()?;
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    let stdin = receive_standard_input(&socket)?;
    let mut words = vec![0; length];
    (&socket).read_exact(&mut words)?;
    // Caught before the command starts: what ends other processes must not end this one.
    let mut caught = CaughtSignals::catch()?;
    let mut children = signal(SignalKind::child())?;
    socket.set_nonblocking(true)?;
    let (reader, mut reports) = tokio::net::UnixStream::from_std(socket)?.into_split();
    // The command does not have these: quorate passes them on.
    caught.drop_pending();
    let command = match start_in_time(&schedule, &decode_command(&words), stdin, group) {
        Ok(command) => command,
        Err(report) => return reports.write_all(report.to_line().as_bytes()).await,
    };
    let _ = reports.write_all(GuardReport::Started.to_line().as_bytes()).await;
    let mut guard = Guard::new(command, schedule);
    let mut orders = BufReader::new(reader).lines();
    let timer = BootTimer::new()?;
    let mut is_connected = true;
    while guard.has_processes() {
        let next = guard.take_due_steps();
        if let Some(report) = guard.find_unkillable() {
            let _ = reports.write_all(report.to_line().as_bytes()).await;
        }
        tokio::select! {
            biased;
            signal = caught.next() => guard.received = Some((signal, boot_time())),
            _ = children.recv() => {}
            () = timer.wait_until(next) => {}
            order = orders.next_line(), if is_connected => match order {
                Ok(Some(line)) => guard.follow(Order::parse(&line)),
                // quorate has died: the lock is not renewed any more.
                Ok(None) | Err(_) => {
                    is_connected = false;
                    guard.follow(Some(Order::End));
                }
            }
        }
    }
    drop(caught);
    let report =
        GuardReport::Ended { code: guard.code.unwrap_or(125), by_guard: guard.by_guard, left: guard.left };
    reports.write_all(report.to_line().as_bytes()).await
}

/// Nothing is started when it is time to end it: this process may have waited for the processor.
fn start_in_time(
    schedule: &StopSchedule,
    command: &[OsString],
    stdin: OwnedFd,
    group: i32,
) -> Result<Pid, GuardReport> {
    match schedule.next_step(boot_time()) {
        StopStep::Wait(_) => {
            start_launcher(command, stdin, group).map_err(|error| GuardReport::NotStarted(error.to_string()))
        }
        StopStep::Terminate | StopStep::Kill => Err(GuardReport::TooLate),
    }
}

fn start_launcher(command: &[OsString], stdin: OwnedFd, group: i32) -> io::Result<Pid> {
    let mut launcher = trust::ChildRole::UsersProgram.command("/proc/self/exe");
    launcher.arg0(LAUNCHER).arg(std::process::id().to_string()).args(command);
    let child = launcher.stdin(stdin).process_group(group).spawn()?;
    // It is waited for with all others.
    i32::try_from(child.id()).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::Other.into())
}

fn receive_standard_input(socket: &UnixStream) -> io::Result<OwnedFd> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let mut byte = [0];
    recvmsg(socket, &mut [IoSliceMut::new(&mut byte)], &mut ancillary, os::RECEIVE_PRIVATELY)?;
    let mut received = ancillary.drain().filter_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    });
    received.next().ok_or(io::ErrorKind::UnexpectedEof.into())
}

struct Guard {
    command: Pid,
    schedule: StopSchedule,
    /// Once the command has ended.
    code: Option<u8>,
    by_guard: bool,
    left: usize,
    killed: Option<BootTime>,
    /// Whether quorate knows that processes cannot be killed.
    is_told: bool,
    /// The last signal to this process itself.
    received: Option<(Signal, BootTime)>,
}

impl Guard {
    fn new(command: Pid, schedule: StopSchedule) -> Guard {
        Guard {
            command,
            schedule,
            code: None,
            by_guard: false,
            left: 0,
            killed: None,
            is_told: false,
            received: None,
        }
    }

    /// Collects those that have exited. All others are below a child of ours: orphans become our children.
    fn has_processes(&mut self) -> bool {
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == self.command => self.code = Some(exit_code(status)),
                Ok(Some(_)) | Err(Errno::INTR) => {}
                Ok(None) => {
                    self.note_leftovers();
                    return true;
                }
                Err(_) => return false,
            }
        }
    }

    fn note_leftovers(&mut self) {
        if self.code.is_some() && self.schedule.end_from.is_none() {
            self.schedule.end_from = Some(boot_time().after(LEFTOVER_PATIENCE));
        }
    }

    fn follow(&mut self, order: Option<Order>) {
        match order {
            Some(Order::StopBy(time)) => self.schedule.stop_by = time,
            Some(Order::Signal(number)) if self.code.is_none() && !self.has_received(number) => {
                signal_child(self.command, number);
            }
            Some(Order::End) => self.schedule.end_from = Some(boot_time()),
            Some(Order::Kill) => kill_descendants(std::process::id()),
            Some(Order::Signal(_)) | None => {}
        }
    }

    /// Then the command has it too: signals are not sent to the guard alone.
    fn has_received(&self, number: i32) -> bool {
        self.received.is_some_and(|(signal, at)| {
            signal.as_raw() == number && boot_time() < at.after(SERVICE_SIGNAL_TIME)
        })
    }

    /// Returns when to look again.
    fn take_due_steps(&mut self) -> BootTime {
        let now = boot_time();
        let own_id = std::process::id();
        match self.schedule.next_step(now) {
            StopStep::Wait(until) => until,
            StopStep::Terminate => {
                self.schedule.terminated = Some(now);
                match self.code {
                    None => self.by_guard = true,
                    Some(_) => self.left = list_descendants(own_id).len(),
                }
                terminate_descendants(own_id);
                now
            }
            StopStep::Kill => {
                self.killed.get_or_insert(now);
                kill_descendants(own_id);
                now.after(KILL_PAUSE)
            }
        }
    }

    fn find_unkillable(&mut self) -> Option<GuardReport> {
        let since = self.killed.filter(|_| !self.is_told)?;
        if boot_time() < since.after(KILL_PATIENCE) {
            return None;
        }
        self.is_told = true;
        let left = list_descendants(std::process::id());
        let pids: Vec<String> = left.iter().map(|process| process.pid.to_string()).collect();
        Some(GuardReport::Unkillable(pids.join(", ")))
    }
}

/// The exit code as a shell reports it: 128 plus the number of a fatal signal.
fn exit_code(status: WaitStatus) -> u8 {
    let code = status.exit_status().or_else(|| status.terminating_signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(125)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_started_when_it_is_time_to_end_it() {
        let grace = Duration::from_secs(5);
        let stop_by = boot_time().after(grace);
        let schedule = StopSchedule { stop_by, grace, end_from: None, terminated: None };
        let (stdin, _) = io::pipe().expect("a pipe");
        let started = start_in_time(&schedule, &["true".into()], stdin.into(), 0);
        assert_eq!(started, Err(GuardReport::TooLate));
    }
}
