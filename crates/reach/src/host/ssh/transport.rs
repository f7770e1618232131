//! How a command gets to the other side, and how long it may take.

use super::connection::Login;
use super::shell::ShellError;
use super::{SshHost, SudoRefusal, script, sudo};
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::host::child::{self, ChildInput, OutputSink};
use crate::host::local::TimeLimit;
use crate::host::{CommandOutput, HostError, HostOperation};
use crate::quote;
use crate::trust;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use tokio::process::Command;

/// Logins that are added to a deadline: a command may wait for the shell as long as one takes, and then need its own.
const EXTRA_LOGINS: u32 = 3;

/// Bytes of input that go through the shared shell, as text. Some shells read their commands byte by byte.
const INLINE_INPUT_LIMIT: usize = 64 << 10;

/// No prompts, few messages, detection of a dead connection, and none of the user's settings that do more than run a
/// command.
const SSH_SETTINGS: [&str; 10] = [
    "BatchMode=yes",
    "LogLevel=ERROR",
    "ServerAliveInterval=5",
    "ServerAliveCountMax=3",
    "RequestTTY=no",
    "RemoteCommand=none",
    "PermitLocalCommand=no",
    "ClearAllForwardings=yes",
    "ForwardAgent=no",
    "ForwardX11=no",
];

pub(super) struct RemoteCommand<'a> {
    pub(super) words: &'a [&'a OsStr],
    pub(super) input: ChildInput,
    pub(super) sink: OutputSink,
    /// Then it gets its own session: what it starts could write into the output of later commands.
    pub(super) may_start_daemon: bool,
}

/// The line with its input in it. A session of its own would cost a process at both ends, and a login shell. `printf` is built
/// into the shell, so no list of processes shows the input. `None` if the input is too long.
fn inline_input(line: &OsStr, input: &ChildInput) -> Option<OsString> {
    let bytes = match input {
        ChildInput::Nothing => return Some(line.to_owned()),
        ChildInput::Bytes(bytes) if bytes.len() <= INLINE_INPUT_LIMIT => bytes,
        ChildInput::Bytes(_) | ChildInput::File(_) => return None,
    };
    let mut format = String::new();
    for &byte in bytes {
        // A hyphen in the first place would be an option.
        let is_special = b"%\\'".contains(&byte) || byte == b'-' && format.is_empty();
        match byte {
            b' '..=b'~' if !is_special => format.push(char::from(byte)),
            _ => format.push_str(&format!("\\{byte:03o}")),
        }
    }
    // If the command ends without reading, the message of `printf` would come after its reason.
    let mut piped = OsString::from(format!("{{ printf '{format}' 2>/dev/null | "));
    piped.extend([line, OsStr::new("; }")]);
    (format.len() <= INLINE_INPUT_LIMIT).then_some(piped)
}

impl SshHost {
    pub(super) async fn run_remote(
        &self,
        operation: &HostOperation,
        command: RemoteCommand<'_>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        if command.words.iter().any(|word| word.as_bytes().contains(&0)) {
            return Err(operation.clone().refused_error("an argument contains a NUL byte"));
        }
        let activity = operation.begin();
        let deadline = self.log_in(operation, &command, deadline).await?;
        let limit = TimeLimit::until_deadline(deadline);
        match deadline.run(self.send_command(command, deadline)).await {
            None => Err(limit.timeout_error(operation.clone())),
            Some(Err(error)) => Err(self.describe_shell_error(error)),
            Some(Ok(output)) => self
                .detect_ssh_failure(output)
                .inspect(|output| activity.end(format_args!("exit {}", output.code))),
        }
    }

    /// For a command that the caller talks to. It has a connection of its own.
    pub fn open_command(&self, words: &[&OsStr], deadline: Deadline) -> Command {
        let mut ssh = self.ssh_command(deadline);
        let line = quote::shell_join_quoted(words);
        let line = if self.options.sudo { sudo::wrap_line_unmarked(&line) } else { line };
        ssh.arg("--").arg(&self.destination).arg(line);
        ssh
    }

    /// Returns the deadline of the command.
    async fn log_in(
        &self,
        operation: &HostOperation,
        command: &RemoteCommand<'_>,
        deadline: Deadline,
    ) -> Result<Deadline, HostError> {
        if !self.options.share {
            return Ok(deadline);
        }
        let limit = self.options.host_timeout.map_or(deadline, Deadline::after);
        let timeout = TimeLimit::until_deadline(limit);
        let login = Login {
            ssh: &|| self.ssh_command(limit),
            destination: &self.destination,
            sudo: self.options.sudo,
        };
        let took = limit.run(self.shared.log_in(&login)).await;
        let took = took.ok_or_else(|| timeout.timeout_error(operation.clone()))?;
        let took = took.map_err(|error| self.describe_shell_error(error))?;
        let deadline = match self.options.host_timeout {
            None => return Ok(deadline),
            Some(least) if !command.may_start_daemon && deadline.remaining() < least => {
                Deadline::after(least)
            }
            Some(_) => deadline,
        };
        Ok(deadline.extended_by(took * EXTRA_LOGINS))
    }

    async fn send_command(
        &self,
        command: RemoteCommand<'_>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ShellError> {
        // One second longer than the deadline, so that the timeout is detected here.
        let seconds = (deadline.remaining().as_secs() + 1).to_string();
        let timeout = ["timeout", "-k", "2", &seconds].map(OsStr::new);
        let line = quote::shell_join_quoted(timeout.iter().chain(command.words));
        let mut ssh = self.ssh_command(deadline);
        if self.options.share {
            if let (OutputSink::Kept(limit), false) = (&command.sink, command.may_start_daemon)
                && let Some(line) = inline_input(&line, &command.input)
            {
                let login = Login {
                    ssh: &|| self.ssh_command(deadline),
                    destination: &self.destination,
                    sudo: self.options.sudo,
                };
                if let Some(output) = self.shared.run_line(&login, &line, *limit).await? {
                    return Ok(output);
                }
            }
            ssh.args(self.shared.command_options());
        }
        let line = if self.options.sudo { sudo::wrap_line(&line) } else { line };
        ssh.arg("--").arg(&self.destination).arg(line);
        let mut output =
            child::run_child(ssh, command.input, command.sink).await.map_err(ShellError::NotStarted)?;
        if self.options.sudo && !sudo::take_root_mark(&mut output) && output.code != 255 {
            return Err(ShellError::Sudo(SudoRefusal::new(&self.destination, &output)));
        }
        Ok(output)
    }

    pub(super) fn ssh_command(&self, deadline: Deadline) -> Command {
        if self.options.is_local {
            // Its arguments are those of ssh: `--`, the destination, and the line.
            let mut shell = trust::async_command("/bin/sh");
            shell.args(["-c", r#"eval "$3""#, "sh"]);
            return shell;
        }
        let mut command = trust::ChildRole::Login(None).async_command(&self.options.program);
        if let Some(caller) = self.shared.find_ssh_user() {
            command.uid(caller.uid).gid(caller.gid);
        }
        if let Some(config) = &self.options.config {
            command.arg("-F").arg(config);
        }
        // Half of the time, so that ssh reports why it cannot connect before the deadline.
        let connect = match self.options.host_timeout {
            Some(timeout) => (timeout / 2).as_secs().clamp(1, 86_400),
            None => (deadline.remaining() / 2).as_secs().clamp(1, 10),
        };
        command.arg("-o").arg(format!("ConnectTimeout={connect}"));
        for option in SSH_SETTINGS {
            command.args(["-o", option]);
        }
        command
    }

    /// ssh exits with 255 if ssh itself fails. If the command exits with 255, [`script::RUN`] adds a mark.
    fn detect_ssh_failure(&self, mut output: CommandOutput) -> Result<CommandOutput, HostError> {
        if output.code != 255 {
            return Ok(output);
        }
        if let Some(stderr) = output.stderr.strip_suffix(script::MARK_255) {
            output.stderr = stderr.to_vec();
            return Ok(output);
        }
        Err(self.describe_shell_error(ShellError::Ended(output)))
    }

    fn describe_shell_error(&self, error: ShellError) -> HostError {
        let reason = match error {
            ShellError::Sudo(refusal) => return HostError::Sudo(refusal),
            ShellError::NotStarted(error) => {
                format!("cannot start {}: {error}", self.options.program.display())
            }
            ShellError::Ended(output) => {
                let (code, text) = (output.code, output.messages());
                let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
                if lines.is_empty() {
                    format!(
                        "ssh exited with {code} without a message: the connection broke, or the host stopped answering"
                    )
                } else {
                    lines.join("; ")
                }
            }
        };
        HostError::Unreachable { host: self.destination.clone(), reason: ErrorChain::msg(reason) }
    }
}
