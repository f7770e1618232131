//! The one login of an [`super::SshHost`]. Its shell runs short commands. Other commands share its connection through a socket
//! in a private directory; where that does not work, ssh logs in for each of them.

use super::caller::{SudoCaller, depends_on_user, find_caller};
use super::shell::{RemoteShell, ShellError};
use super::sudo::{self, SudoRefusal};
use crate::deadline::Deadline;
use crate::diagnostic::Wait;
use crate::host::CommandOutput;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tempfile::TempDir;
use tokio::process::Command;
use tokio::sync::Mutex;

/// Maximum path length of a socket, minus the suffix that ssh adds while it creates one.
const SOCKET_PATH_LIMIT: usize = crate::os::SOCKET_PATH_BYTES - 17;

/// For so long, a sudo that has refused is not asked again: it logs each attempt, and may send a mail about it.
const REFUSED_FOR: Duration = Duration::from_secs(5);

/// A login that fails sooner was refused, not waited for: the next one costs little, and may succeed.
const SLOW_FAILURE_MS: f64 = 900.0;

/// Dropping it ends the login and removes the directory.
#[derive(Debug, Default)]
pub(super) struct SharedConnection {
    /// Empty while a command runs: if that is given up, the shell is dropped with its unread output.
    shell: Mutex<Option<RemoteShell>>,
    /// How long the first login took.
    login_time: OnceLock<Duration>,
    /// Set if the host lets ssh log in, but does not run a shell that reads commands.
    has_no_shell: OnceLock<()>,
    refusal: Mutex<Option<(SudoRefusal, Deadline)>>,
    dir: OnceLock<Option<TempDir>>,
    /// Whether a host that has not answered a login is left alone.
    gives_up: bool,
    /// What ssh printed then.
    no_answer: OnceLock<CommandOutput>,
    /// The time after which the first login was ended, if it timed out instead.
    login_timeout: OnceLock<Duration>,
    /// Under sudo: whether the second of the two users is the one who logs in.
    uses_other_user: AtomicBool,
}

/// What is needed to log in.
pub(super) struct Login<'a> {
    pub(super) ssh: &'a (dyn Fn() -> Command + Sync),
    pub(super) destination: &'a str,
    pub(super) sudo: bool,
}

impl SharedConnection {
    pub(super) fn giving_up() -> SharedConnection {
        SharedConnection { gives_up: true, ..SharedConnection::default() }
    }

    pub(super) fn note_timeout(&self, after: Duration) {
        if self.gives_up && self.login_time.get().is_none() {
            self.login_timeout.get_or_init(|| after);
        }
    }

    pub(super) fn find_login_timeout(&self) -> Option<Duration> {
        self.login_timeout.get().copied().filter(|_| self.login_time.get().is_none())
    }

    /// Logs in, unless that has succeeded before. Returns how long it took then.
    pub(super) async fn log_in(&self, login: &Login<'_>) -> Result<Duration, ShellError> {
        if let Some(time) = self.login_time.get() {
            return Ok(*time);
        }
        let mut shell = self.shell.lock().await;
        let began = Deadline::after(Duration::ZERO);
        if self.login_time.get().is_none() {
            *shell = self.open_shell(login).await?;
        }
        Ok(*self.login_time.get_or_init(|| Duration::from_secs_f64(began.elapsed_ms() / 1000.0)))
    }

    /// Runs a line without input. `None` if it was not run: there is no shell, or it is busy for longer than a login takes.
    pub(super) async fn run_line(
        &self,
        login: &Login<'_>,
        line: &OsStr,
        output_limit: usize,
    ) -> Result<Option<CommandOutput>, ShellError> {
        let wait = self.login_time.get().copied().unwrap_or_default();
        let Ok(mut slot) = tokio::time::timeout(wait, self.shell.lock()).await else { return Ok(None) };
        let open = slot.take().and_then(|mut shell| shell.is_open().then_some(shell));
        let shell = match open {
            Some(shell) => Some(shell),
            None => self.open_shell(login).await?,
        };
        let Some(mut shell) = shell else { return Ok(None) };
        if shell.send_line(line).await.is_err() {
            return Ok(None);
        }
        let output = shell.read_output(output_limit).await?;
        *slot = Some(shell);
        Ok(Some(output))
    }

    /// The user that ssh runs as, if that is not the user of this process.
    pub(super) fn find_ssh_user(&self) -> Option<SudoCaller> {
        find_caller().filter(|caller| caller.is_first != self.uses_other_user.load(Ordering::Relaxed))
    }

    /// If both users fail, the error is that of the first.
    async fn open_shell(&self, login: &Login<'_>) -> Result<Option<RemoteShell>, ShellError> {
        let is_refused = |opened: &Result<_, ShellError>| matches!(opened, Err(ShellError::Ended(output)) if depends_on_user(&output.stderr));
        let first = self.try_shell(login).await;
        if !is_refused(&first) {
            return first;
        }
        self.uses_other_user.fetch_not(Ordering::Relaxed);
        let second = self.try_shell(login).await;
        if !is_refused(&second) {
            return second;
        }
        self.uses_other_user.fetch_not(Ordering::Relaxed);
        first
    }

    async fn try_shell(&self, login: &Login<'_>) -> Result<Option<RemoteShell>, ShellError> {
        if self.has_no_shell.get().is_some() {
            return Ok(None);
        }
        if let Some(output) = self.no_answer.get() {
            return Err(ShellError::Ended(output.clone()));
        }
        let mut last_refusal = self.refusal.lock().await;
        if let Some((refusal, _)) = last_refusal.as_ref().filter(|(_, until)| !until.remaining().is_zero()) {
            return Err(ShellError::Sudo(refusal.clone()));
        }
        let mut command = (login.ssh)();
        if let Some(socket) = self.find_socket() {
            // A killed ssh leaves its socket, and the next one would not replace it.
            let _ = std::fs::remove_file(&socket);
            if let Some((dir, caller)) = socket.parent().zip(self.find_ssh_user()) {
                std::os::unix::fs::lchown(dir, Some(caller.uid), None).map_err(ShellError::NotStarted)?;
            }
            command.args(["-o", "ControlMaster=yes", "-o", "ControlPersist=no", "-o"]);
            command.arg(control_path_option(socket));
        }
        // It ends when quorate does, also if quorate is killed: the shell then reads the end of the pipe.
        let shell = if login.sudo { sudo::wrap_line(OsStr::new("sh")) } else { "sh".into() };
        command.arg("--").arg(login.destination).arg(shell);
        let _wait = Wait::begin(format!("{} has not answered the SSH login", login.destination));
        let began = Deadline::after(Duration::ZERO);
        match RemoteShell::start(command).await {
            Err(ShellError::Ended(mut output)) if output.code != 255 => {
                if login.sudo && !sudo::take_root_mark(&mut output) {
                    let refusal = SudoRefusal::new(login.destination, &output);
                    *last_refusal = Some((refusal.clone(), Deadline::after(REFUSED_FOR)));
                    return Err(ShellError::Sudo(refusal));
                }
                let _ = self.has_no_shell.set(());
                Ok(None)
            }
            Err(ShellError::Ended(output))
                if self.gives_up
                    && began.elapsed_ms() >= SLOW_FAILURE_MS
                    && !depends_on_user(&output.stderr) =>
            {
                Err(ShellError::Ended(self.no_answer.get_or_init(|| output).clone()))
            }
            started => started.map(Some),
        }
    }

    /// Options for a command that uses the connection.
    pub(super) fn command_options(&self) -> Vec<OsString> {
        match self.find_socket() {
            Some(socket) => {
                vec!["-o".into(), "ControlMaster=no".into(), "-o".into(), control_path_option(socket)]
            }
            None => Vec::new(),
        }
    }

    fn find_socket(&self) -> Option<PathBuf> {
        let dir = self.dir.get_or_init(|| tempfile::Builder::new().prefix("quorate-").tempdir().ok());
        let socket = dir.as_ref()?.path().join("s");
        (socket.as_os_str().len() <= SOCKET_PATH_LIMIT).then_some(socket)
    }
}

fn control_path_option(socket: PathBuf) -> OsString {
    let mut option = OsString::from("ControlPath=");
    option.push(socket);
    option
}
