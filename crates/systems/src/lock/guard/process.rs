//! The guard as quorate sees it.

use super::messages::{Order, encode_command};
use super::{GUARD, GuardReport};
use crate::diagnostic;
use crate::host::ProcessId;
use crate::host::descendants::{kill_descendants_except, list_descendants, list_descendants_except};
use crate::lock::deadline::BootTime;
use crate::lock::signals::has_terminal;
use crate::os;
use crate::trust;
use rustix::io::Errno;
use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
use rustix::process::{Signal, WaitOptions, getpgrp, kill_process, wait};
use std::ffi::OsString;
use std::io::{self, IoSlice, Write};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Child;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// Pause before processes that were killed are looked at again.
pub(super) const KILL_PAUSE: Duration = Duration::from_millis(20);

/// Instead of the number of a process group: a new one.
const OWN_GROUP: i32 = 0;

/// What to run under a lock.
#[derive(Debug)]
pub struct GuardedCommand<'a> {
    /// The program and its arguments.
    pub argv: &'a [OsString],
    pub variables: &'a [(&'static str, String)],
    /// Between TERM and KILL.
    pub grace: Duration,
}

pub struct GuardProcess {
    child: Child,
    /// Children from before: a shell that replaces itself by quorate leaves us its background jobs.
    inherited: Vec<ProcessId>,
    reports: Lines<BufReader<OwnedReadHalf>>,
    orders: OwnedWriteHalf,
}

impl GuardProcess {
    /// The guard has a process group of its own: what is sent to ours does not reach it. The command is in our group if there is a
    /// terminal, so that it can use it.
    pub fn start(command: &GuardedCommand<'_>, stop_by: BootTime) -> io::Result<GuardProcess> {
        let inherited = if has_children() { list_descendants(std::process::id()) } else { Vec::new() };
        // If the guard dies, what the command has started becomes ours.
        os::adopt_orphans()?;
        let (ours, theirs) = UnixStream::pair()?;
        let group = if has_terminal() { getpgrp().as_raw_nonzero().get() } else { OWN_GROUP };
        // With the command in its arguments, `pkill -f COMMAND` would end the guard too.
        let words = encode_command(command.argv);
        let numbers = [
            stop_by.since_boot().as_nanos().to_string(),
            command.grace.as_nanos().to_string(),
            group.to_string(),
            words.len().to_string(),
        ];
        let child = trust::ChildRole::UsersProgram
            .command("/proc/self/exe")
            .arg0(GUARD)
            .args(numbers)
            .envs(command.variables.iter().map(|(name, value)| (name, value)))
            .stdin(OwnedFd::from(theirs))
            .process_group(0)
            .spawn()?;
        send_standard_input(&ours)?;
        (&ours).write_all(&words)?;
        ours.set_nonblocking(true)?;
        let (reader, orders) = tokio::net::UnixStream::from_std(ours)?.into_split();
        Ok(GuardProcess { child, inherited, reports: BufReader::new(reader).lines(), orders })
    }

    /// `None` if the guard has died.
    pub async fn next_report(&mut self) -> Option<GuardReport> {
        GuardReport::parse(&self.reports.next_line().await.ok()??)
    }

    /// The guard may have ended just now.
    async fn send(&mut self, order: Order) {
        let _ = self.orders.write_all(order.to_line().as_bytes()).await;
    }

    pub async fn extend(&mut self, stop_by: BootTime) {
        self.send(Order::StopBy(stop_by)).await;
    }

    pub async fn forward_signal(&mut self, signal: Signal) {
        self.send(Order::Signal(signal.as_raw())).await;
    }

    pub async fn end_command(&mut self) {
        self.send(Order::End).await;
    }

    pub async fn kill_command(&mut self) {
        self.send(Order::Kill).await;
    }

    /// For a guard that does not do its work. The kernel then kills the command.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
    }

    /// Kills what a dead guard has left, and waits until all of it is gone.
    pub async fn kill_remains(mut self) {
        self.kill();
        let own_id = std::process::id();
        while has_children() && !list_descendants_except(own_id, &self.inherited).is_empty() {
            kill_descendants_except(own_id, &self.inherited);
            diagnostic::pause(KILL_PAUSE).await;
        }
    }
}

/// Collects those that have exited.
fn has_children() -> bool {
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) | Err(Errno::INTR) => {}
            Ok(None) => return true,
            Err(_) => return false,
        }
    }
}

/// The guard's own standard input is the socket.
fn send_standard_input(socket: &UnixStream) -> io::Result<()> {
    let stdin = io::stdin();
    let descriptors = [stdin.as_fd()];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    ancillary.push(SendAncillaryMessage::ScmRights(&descriptors));
    sendmsg(socket, &[IoSlice::new(b"\n")], &mut ancillary, SendFlags::empty())?;
    Ok(())
}

/// Sends a signal to a child that was not waited for yet.
pub(super) fn signal_child(pid: rustix::process::Pid, number: i32) {
    if let Some(signal) = Signal::from_named_raw(number) {
        let _ = kill_process(pid, signal);
    }
}
