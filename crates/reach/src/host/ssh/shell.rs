//! A shell on another machine that runs one command after the other. A random mark ends the output of each, so the content of a
//! file cannot pretend to be the end.

use crate::host::{CommandOutput, STDERR_LIMIT};
use crate::trust::random_hex;
use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};

/// More bytes than a mark with its exit code has.
const MARK_ROOM: usize = 64;
/// How long the message of an ssh that has exited is read. A `ProxyCommand` can keep the pipes open.
const OUTPUT_GRACE: Duration = Duration::from_millis(200);

#[derive(Debug)]
pub(super) enum ShellError {
    NotStarted(io::Error),
    /// ssh has ended, with this exit code and message.
    Ended(CommandOutput),
    Sudo(super::SudoRefusal),
}

/// Dropping it kills ssh.
#[derive(Debug)]
pub(super) struct RemoteShell {
    ssh: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    stderr: ChildStderr,
    mark: String,
}

impl RemoteShell {
    /// Returns when the shell has answered.
    pub(super) async fn start(mut command: Command) -> Result<RemoteShell, ShellError> {
        let failed = |what: &str| ShellError::NotStarted(io::Error::other(what));
        let mark = random_hex::<16>().map_err(ShellError::NotStarted)?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut ssh = command.process_group(0).kill_on_drop(true).spawn().map_err(ShellError::NotStarted)?;
        let (Some(stdin), Some(stdout), Some(stderr)) =
            (ssh.stdin.take(), ssh.stdout.take(), ssh.stderr.take())
        else {
            return Err(failed("it has no pipes"));
        };
        let mut shell = RemoteShell { ssh, stdin, stdout, stderr, mark };
        // If ssh has exited already, its output says why.
        let _ = shell.send_line(OsStr::new("true")).await;
        shell.read_output(0).await?;
        Ok(shell)
    }

    pub(super) fn is_open(&mut self) -> bool {
        matches!(self.ssh.try_wait(), Ok(None))
    }

    /// The shell runs nothing of a line that is incomplete.
    pub(super) async fn send_line(&mut self, line: &OsStr) -> io::Result<()> {
        let mark = &self.mark;
        let end = format!(" </dev/null; printf '%s%s\\n' {mark} \"$?\"; printf '%s0\\n' {mark} >&2; }}\n");
        self.stdin.write_all(&[b"{ ", line.as_bytes(), end.as_bytes()].concat()).await
    }

    /// Keeps the first `limit` bytes of the standard output.
    pub(super) async fn read_output(&mut self, limit: usize) -> Result<CommandOutput, ShellError> {
        let mut out = MarkedOutput::new(&self.mark, limit);
        let mut err = MarkedOutput::new(&self.mark, STDERR_LIMIT);
        err.keeps_end = true;
        let ends = {
            let streams = async {
                tokio::join!(out.read_to_mark(&mut self.stdout), err.read_to_mark(&mut self.stderr))
            };
            tokio::pin!(streams);
            tokio::select! {
                biased;
                ends = &mut streams => ends,
                _ = self.ssh.wait() => tokio::time::timeout(OUTPUT_GRACE, streams).await.unwrap_or_default(),
            }
        };
        let output =
            |code| CommandOutput { code, stdout: out.bytes, stderr: err.bytes, truncated: out.truncated };
        match ends {
            (Some(code), Some(_)) => Ok(output(code)),
            _ => {
                let status = self.ssh.wait().await;
                Err(ShellError::Ended(output(status.ok().and_then(|status| status.code()).unwrap_or(255))))
            }
        }
    }
}

/// One stream of one command.
struct MarkedOutput<'a> {
    mark: &'a str,
    limit: usize,
    keeps_end: bool,
    bytes: Vec<u8>,
    truncated: bool,
}

impl<'a> MarkedOutput<'a> {
    fn new(mark: &'a str, limit: usize) -> MarkedOutput<'a> {
        MarkedOutput { mark, limit, keeps_end: false, bytes: Vec::new(), truncated: false }
    }

    /// Returns the number after the mark, or `None` if the stream ends first.
    async fn read_to_mark(&mut self, stream: &mut (impl AsyncRead + Unpin)) -> Option<i32> {
        let mut buffer = vec![0; 64 << 10];
        loop {
            let count = stream.read(&mut buffer).await.ok().filter(|count| *count > 0)?;
            let from = self.bytes.len().saturating_sub(MARK_ROOM);
            self.bytes.extend_from_slice(&buffer[..count]);
            if let Some((at, code)) = self.find_mark(from) {
                self.bytes.truncate(at);
                self.drop_surplus(0);
                return Some(code);
            }
            self.drop_surplus(MARK_ROOM);
        }
    }

    fn find_mark(&self, from: usize) -> Option<(usize, i32)> {
        let at = from + memchr::memmem::find(&self.bytes[from..], self.mark.as_bytes())?;
        let rest = &self.bytes[at + self.mark.len()..];
        let code = std::str::from_utf8(&rest[..memchr::memchr(b'\n', rest)?]).ok()?;
        Some((at, code.parse().ok()?))
    }

    /// The last `room` bytes stay: they can be the beginning of the mark.
    fn drop_surplus(&mut self, room: usize) {
        let surplus = self.bytes.len().saturating_sub(self.limit + room);
        let from = if self.keeps_end { 0 } else { self.limit };
        if surplus > 0 {
            self.truncated = true;
            self.bytes.drain(from..from + surplus);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn run(shell: &mut RemoteShell, line: &str, limit: usize) -> Result<CommandOutput, ShellError> {
        shell.send_line(OsStr::new(line)).await.expect("sent");
        shell.read_output(limit).await
    }

    #[tokio::test]
    async fn commands_of_one_shell_keep_their_output_and_their_codes_apart() {
        let mut shell = RemoteShell::start(Command::new("sh")).await.expect("a shell");
        let first = run(&mut shell, "sh -c 'printf out; printf err >&2; exit 3'", 9).await.expect("runs");
        assert_eq!((first.code, &first.stdout[..], &first.stderr[..]), (3, &b"out"[..], &b"err"[..]));
        let long = run(&mut shell, "head -c 300000 /dev/zero", 70_000).await.expect("runs");
        assert_eq!((long.code, long.stdout.len(), long.truncated), (0, 70_000, true));
        let reader = run(&mut shell, "cat", 9).await.expect("runs");
        assert_eq!((reader.stdout.len(), reader.truncated), (0, false));
        let ended = run(&mut shell, "echo broken >&2; exit 255", 9).await;
        assert!(
            matches!(ended, Err(ShellError::Ended(output)) if output.code == 255 && output.stderr == b"broken\n")
        );
    }
}
