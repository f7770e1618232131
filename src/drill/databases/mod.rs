//! Real databases that a drill uses beside its lab. Each has a directory and a socket of its own, and no port. It ends when its value
//! is dropped, and when the process that started it dies.

pub mod postgres;
pub(super) mod redis;

use crate::error::{ErrorChain, bail};
use crate::transport::Deadline;
use crate::trust;
use rustix::process::{Pid, Signal, geteuid, kill_process};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// The user `nobody`: PostgreSQL refuses to run as root.
const NOBODY: u32 = 65534;

const START_TIMEOUT: Duration = Duration::from_secs(60);

/// A server that does not end by itself is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

struct DatabaseServer {
    process: Child,
    log: File,
    /// Removed after the server has ended.
    dir: TempDir,
}

/// A directory that the server owns.
fn create_server_dir() -> io::Result<TempDir> {
    let dir = tempfile::Builder::new().prefix("quorate-drill-").tempdir()?;
    if geteuid().is_root() {
        std::os::unix::fs::chown(dir.path(), Some(NOBODY), Some(NOBODY))?;
    }
    Ok(dir)
}

/// Runs a program of a database without the rights of root. It is asked to end when the thread that started it ends.
fn server_command(program: &Path) -> Command {
    let mut command = trust::command("setpriv");
    command.args(["--pdeathsig", "INT"]);
    if geteuid().is_root() {
        command.args(["--reuid", &NOBODY.to_string(), "--regid", &NOBODY.to_string(), "--clear-groups"]);
    }
    // Ctrl-C is for quorate, which ends the server when it no longer needs it.
    command.arg("--").arg(program).current_dir("/").stdin(Stdio::null()).process_group(0);
    command
}

/// It reports itself that it cannot run another program.
fn explain_missing_setpriv(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot run setpriv of the package util-linux: {error}"))
}

impl DatabaseServer {
    fn start(mut command: Command, dir: TempDir) -> io::Result<DatabaseServer> {
        let log = tempfile::tempfile()?;
        let process = command.stdout(log.try_clone()?).stderr(log.try_clone()?).spawn();
        let process = process.map_err(explain_missing_setpriv)?;
        Ok(DatabaseServer { process, log, dir })
    }

    fn read_log(&self) -> io::Result<Vec<u8>> {
        let size = self.log.metadata()?.len().min(trust::SETTINGS_LIMIT);
        let mut bytes = vec![0; size as usize];
        self.log.read_exact_at(&mut bytes, 0)?;
        Ok(bytes)
    }

    /// Tries to connect until it works, the server has ended, or it takes too long.
    async fn wait_until_ready<T, E: ToString>(
        &mut self,
        connect: impl AsyncFn(&Path) -> Result<T, E>,
    ) -> Result<T, ErrorChain> {
        let deadline = Deadline::after(START_TIMEOUT);
        loop {
            let why = match connect(self.dir.path()).await {
                Ok(connection) => return Ok(connection),
                Err(error) => error.to_string(),
            };
            let has_ended = self.process.try_wait()?.is_some();
            if has_ended || deadline.remaining().is_zero() {
                let log = self.read_log().unwrap_or_default();
                let log = String::from_utf8_lossy(&log);
                let message = log.trim().lines().last().unwrap_or_default();
                bail!("{why}; its last message: {message}");
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

impl Drop for DatabaseServer {
    fn drop(&mut self) {
        if let Ok(None) = self.process.try_wait() {
            let _ = kill_process(Pid::from_child(&self.process), Signal::INT);
        }
        let deadline = Deadline::after(STOP_TIMEOUT);
        while let Ok(None) = self.process.try_wait() {
            if deadline.remaining().is_zero() {
                let _ = self.process.kill();
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

fn is_usable(program: &Path) -> bool {
    program.is_file() && trust::may_run(program)
}

/// Where [`find_on_path`] looks, for messages.
pub(super) const TRUSTED_PATH: &str = "PATH (without programs that other users can change)";

/// The first program of this name on PATH that no other user can change.
pub(crate) fn find_on_path(path: Option<&str>, program: &str) -> Option<PathBuf> {
    let dirs = path.unwrap_or_default().split(':').filter(|dir| !dir.is_empty());
    dirs.map(|dir| PathBuf::from(dir).join(program)).find(|program| is_usable(program))
}
