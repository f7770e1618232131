//! Child processes with limited output. Dropping the future kills the process group.

use super::{CommandOutput, OUTPUT_LIMIT, STDERR_LIMIT};
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::File;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, Command};

/// How long to read output after a command has exited. A process that it started can keep the pipes open forever, as the
/// shared connections of ssh do.
const OUTPUT_GRACE: Duration = Duration::from_millis(200);

#[derive(Debug)]
pub(super) enum ChildInput {
    Nothing,
    Bytes(Vec<u8>),
    File(File),
}

#[derive(Debug)]
pub(super) enum OutputSink {
    /// Keeps only the first bytes, up to this limit.
    Kept(usize),
    File(File),
}

impl OutputSink {
    pub(super) fn choose(into: Option<&File>) -> io::Result<OutputSink> {
        into.map_or(Ok(OutputSink::Kept(OUTPUT_LIMIT)), |file| file.try_clone().map(OutputSink::File))
    }
}

/// Waits until the command exits. Dropping the future kills its process group.
pub(super) async fn run_child(
    mut command: Command,
    input: ChildInput,
    sink: OutputSink,
) -> io::Result<CommandOutput> {
    let (stdin, bytes) = match input {
        ChildInput::Nothing => (Stdio::null(), Vec::new()),
        ChildInput::Bytes(bytes) => (Stdio::piped(), bytes),
        ChildInput::File(file) => (Stdio::from(file), Vec::new()),
    };
    let (stdout, stdout_limit) = match sink {
        OutputSink::Kept(limit) => (Stdio::piped(), limit),
        OutputSink::File(file) => (Stdio::from(file), 0),
    };
    command.stdin(stdin).stdout(stdout).stderr(Stdio::piped()).process_group(0).kill_on_drop(true);
    let mut child = command.spawn()?;
    let mut group = ProcessGroup::of_child(&child);
    let out = BoundedOutput::keep_first(stdout_limit);
    let err = BoundedOutput::keep_last(STDERR_LIMIT);
    let stdin = child.stdin.take();
    let stdout = child.stdout.take();
    let stderr = child.stderr.take();
    let streams = async {
        tokio::join!(write_stdin(stdin, &bytes), out.read_stream(stdout), err.read_stream(stderr));
    };
    tokio::pin!(streams);
    let status = tokio::select! {
        () = &mut streams => child.wait().await?,
        status = child.wait() => {
            let _ = tokio::time::timeout(OUTPUT_GRACE, &mut streams).await;
            status?
        }
    };
    group.0 = None;
    let (stdout, truncated) = out.take();
    Ok(CommandOutput { code: exit_code(status), stdout, stderr: err.take().0, truncated })
}

/// Runs a command on this machine. If it cannot be started, the exit code is as in a shell.
pub(super) async fn run_local(
    command: Command,
    input: ChildInput,
    sink: OutputSink,
) -> io::Result<CommandOutput> {
    let failed = |code, error: io::Error| {
        Ok(CommandOutput {
            code,
            stdout: Vec::new(),
            stderr: error.to_string().into_bytes(),
            truncated: false,
        })
    };
    match run_child(command, input, sink).await {
        Err(error) if error.kind() == io::ErrorKind::NotFound => failed(127, error),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => failed(126, error),
        other => other,
    }
}

/// The exit code as a shell reports it: 128 plus the number of a fatal signal.
fn exit_code(status: ExitStatus) -> i32 {
    status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or_default())
}

/// Kills the child's process group when dropped. Cleared after the child has exited, because its process id can then be
/// reused.
struct ProcessGroup(Option<Pid>);

impl ProcessGroup {
    fn of_child(child: &Child) -> ProcessGroup {
        ProcessGroup(child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw))
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// Errors are ignored: a child may exit without reading its input, and its exit code shows whether it failed.
async fn write_stdin(stdin: Option<tokio::process::ChildStdin>, bytes: &[u8]) {
    if let Some(mut stdin) = stdin {
        let _ = stdin.write_all(bytes).await;
        let _ = stdin.shutdown().await;
    }
}

/// The first or the last bytes of a stream. The stream is always read to its end, so that the writer does not block.
struct BoundedOutput {
    limit: usize,
    last: bool,
    bytes: Mutex<(Vec<u8>, bool)>,
}

impl BoundedOutput {
    fn keep_first(limit: usize) -> BoundedOutput {
        BoundedOutput { limit, last: false, bytes: Mutex::default() }
    }

    fn keep_last(limit: usize) -> BoundedOutput {
        BoundedOutput { limit, last: true, bytes: Mutex::default() }
    }

    async fn read_stream(&self, stream: Option<impl AsyncRead + Unpin>) {
        let Some(mut stream) = stream else { return };
        let mut buffer = vec![0; 64 << 10];
        while let Ok(count @ 1..) = stream.read(&mut buffer).await {
            self.append(&buffer[..count]);
        }
    }

    fn append(&self, new: &[u8]) {
        let mut kept = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        kept.0.extend_from_slice(new);
        let surplus = kept.0.len().saturating_sub(self.limit);
        if surplus > 0 {
            kept.1 = true;
            if self.last {
                kept.0.drain(..surplus);
            } else {
                kept.0.truncate(self.limit);
            }
        }
    }

    fn take(&self) -> (Vec<u8>, bool) {
        std::mem::take(&mut *self.bytes.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sh(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[tokio::test]
    async fn output_is_bounded_at_the_right_end() {
        let script =
            "head -c 3000000 /dev/zero; echo first >&2; head -c 99999 /dev/zero >&2; echo last >&2; exit 3";
        let output = run_child(sh(script), ChildInput::Nothing, OutputSink::Kept(10)).await.expect("runs");
        assert_eq!((output.code, output.stdout.len(), output.truncated), (3, 10, true));
        assert!(output.stderr.ends_with(b"last\n") && output.stderr.len() == STDERR_LIMIT);
    }

    #[tokio::test]
    async fn what_was_left_behind_does_not_hold_us() {
        let run = run_child(
            sh("echo ready; sleep 5 & kill -9 $$"),
            ChildInput::Bytes(vec![0; 1 << 20]),
            OutputSink::Kept(100),
        );
        let output = tokio::time::timeout(Duration::from_secs(3), run).await.expect("in time").expect("runs");
        assert_eq!((output.code, output.stdout.as_slice()), (137, b"ready\n".as_slice()));
    }

    #[tokio::test]
    async fn dropping_kills_the_whole_group() {
        let dir = tempfile::tempdir().expect("a directory");
        let started = dir.path().join("started");
        let script = format!("sleep 1000 & echo $! >'{}' && wait", started.display());
        let grandchild = async {
            loop {
                match std::fs::read_to_string(&started).ok().and_then(|text| text.trim().parse::<u32>().ok())
                {
                    Some(pid) => break pid,
                    None => tokio::time::sleep(Duration::from_millis(5)).await,
                }
            }
        };
        let pid = tokio::select! {
            pid = grandchild => pid,
            output = run_child(sh(&script), ChildInput::Nothing, OutputSink::Kept(1)) => panic!("{output:?}"),
        };
        let is_alive =
            || super::super::local::list_stats().iter().any(|(id, stat)| *id == pid && !stat.is_dead());
        let died = async {
            while is_alive() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), died).await.expect("the grandchild lived on");
    }

    #[tokio::test]
    async fn a_missing_command_ends_as_in_a_shell() {
        let output =
            run_local(Command::new("/nowhere/x"), ChildInput::Nothing, OutputSink::Kept(OUTPUT_LIMIT))
                .await
                .expect("an output");
        assert_eq!(output.code, 127);
        let output =
            run_local(Command::new("/etc/passwd"), ChildInput::Nothing, OutputSink::Kept(OUTPUT_LIMIT))
                .await
                .expect("an output");
        assert_eq!(output.code, 126);
    }
}
