//! Root through sudo. A sudo that refuses exits with 1, as does a status command that finds its server stopped. So an exit code
//! counts only if the shell behind sudo has reported that it runs as root.

use crate::host::{CommandOutput, STDERR_LIMIT};
use crate::quote::shell_join_quoted;
use std::ffi::{OsStr, OsString};

/// `-n` never prompts. `-k` ignores a cached password, which would expire in the middle of a run.
const ROOT_SHELL: [&str; 8] = ["sudo", "-n", "-k", "-H", "-u", "root", "/bin/sh", "-c"];

const ROOT_MARK: &[u8] = b"quorate: root\n";

/// `id` also fails under the tag NOEXEC. The directory is that of a login as root.
const MARK_AND_RUN: &str = r#"[ "$(id -u)" = 0 ] || exit 1; cd || cd /; echo "quorate: root" >&2; exec "$@""#;

/// The host accepts the login, but sudo has not run the command.
#[derive(Debug, Clone, thiserror::Error)]
#[error("sudo on {host} {}", self.describe())]
pub struct SudoRefusal {
    host: String,
    code: i32,
    message: String,
}

impl SudoRefusal {
    pub fn new(host: &str, output: &CommandOutput) -> SudoRefusal {
        let message = match output.messages().lines().next_back() {
            Some(line) => line.trim_start_matches("sudo: ").to_owned(),
            None => format!("exit code {}", output.code),
        };
        SudoRefusal { host: host.to_owned(), code: output.code, message }
    }

    fn is_missing(&self) -> bool {
        self.code == 127
    }

    fn needs_terminal(&self) -> bool {
        self.message.contains("must have a tty")
    }

    /// sudo also asks for a password before it reports that a command is not allowed.
    fn describe(&self) -> String {
        match () {
            () if self.is_missing() => "is not installed, or not in the PATH".to_owned(),
            () if self.needs_terminal() => "requires a terminal".to_owned(),
            () => format!("does not allow a root shell without a password ({})", self.message),
        }
    }

    /// A sentence without its full stop.
    pub fn advise(&self) -> String {
        let login = self.host.trim_start_matches("ssh://").rsplit_once('@');
        let user = login.map_or("USER", |(user, _)| user);
        match () {
            () if self.is_missing() => "Install sudo on that host".to_owned(),
            () if self.needs_terminal() => {
                format!("Add `Defaults:{user} !requiretty` to sudoers on that host")
            }
            () => format!("Add `{user} ALL=(root) NOPASSWD: ALL` as the last rule of sudoers on that host"),
        }
    }
}

/// `line` is one quoted command. Its output must go through [`take_root_mark`].
pub(super) fn wrap_line(line: &OsStr) -> OsString {
    pass_to_root_shell(MARK_AND_RUN, line)
}

/// Wraps a command whose exit code is not read.
pub(super) fn wrap_line_unmarked(line: &OsStr) -> OsString {
    pass_to_root_shell(r#"exec "$@""#, line)
}

fn pass_to_root_shell(script: &str, line: &OsStr) -> OsString {
    let mut whole = shell_join_quoted(ROOT_SHELL.into_iter().chain([script, "quorate"]));
    whole.push(" ");
    whole.push(line);
    whole
}

/// Whether the command was started. Removes the mark, and the warnings of sudo before it.
pub(super) fn take_root_mark(output: &mut CommandOutput) -> bool {
    let Some(at) = memchr::memmem::find(&output.stderr, ROOT_MARK) else {
        // Only the end of a long message is kept.
        return output.stderr.len() >= STDERR_LIMIT;
    };
    output.stderr.drain(..at + ROOT_MARK.len());
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fail_with(stderr: &str) -> CommandOutput {
        CommandOutput { code: 1, stdout: Vec::new(), stderr: stderr.into(), truncated: false }
    }

    #[test]
    fn a_failure_of_sudo_is_not_a_failure_of_the_command() {
        let mut failed = fail_with("sudo: unable to resolve host m1\nquorate: root\nnot running\n");
        assert!(take_root_mark(&mut failed));
        assert_eq!(failed.stderr, b"not running\n");
        assert!(take_root_mark(&mut fail_with(&"x".repeat(STDERR_LIMIT))));
        assert!(!take_root_mark(&mut fail_with("sudo: a password is required\n")));
        assert!(!take_root_mark(&mut fail_with("")));
    }
}
