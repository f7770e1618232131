//! Errors of operations on a host.

use crate::diagnostic::Activity;
use crate::error::ErrorChain;
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Follows the reason why something could not be read over SSH.
pub const LACKS_ROOT: &str = " (the SSH user is not root: add `sudo = true` to `host` in the config file)";

#[derive(Debug, thiserror::Error)]
pub enum HostError {
    #[error("{0}: no such file, directory or process")]
    NotFound(HostOperation),
    #[error("{0}: it already exists")]
    Exists(HostOperation),
    #[error("{}: permission denied{}", .0, if .0.lacks_root { LACKS_ROOT } else { "" })]
    Permission(HostOperation),
    /// The device is full, or the user's quota is used up.
    #[error("{0}: no space left")]
    NoSpace(HostOperation),
    /// The disk or its file system has failed. A change may be visible, and still be lost at a reboot.
    #[error("{0}: input/output error")]
    DiskFailed(HostOperation),
    #[error("{0}: not on the same file system, so it cannot be renamed")]
    CrossDevice(HostOperation),
    /// Any other error.
    #[error("{operation}: {reason}")]
    Refused { operation: HostOperation, reason: String },
    /// ssh could not connect or lost the connection. A change may have happened.
    #[error("{host} cannot be reached: {reason}")]
    Unreachable {
        host: String,
        #[source]
        reason: ErrorChain,
    },
    /// The machine is running, and the command was not started.
    #[error("{}. {}", .0, .0.advise())]
    Sudo(super::ssh::SudoRefusal),
    #[error("{operation}: not finished after {}, but it may still finish", humantime::format_duration(*after))]
    TimedOut { operation: HostOperation, after: Duration },
    /// A command with an exit code other than 0.
    #[error("{argv0} on {host} exited with {code}: {stderr}")]
    Failed {
        host: String,
        argv0: String,
        /// The exit code, as in [`super::CommandOutput::code`].
        code: i32,
        stderr: String,
    },
}

impl HostError {
    /// Whether the disk has refused to store something. The last part of each change is its fsync.
    pub fn is_storage_fault(&self) -> bool {
        matches!(self, HostError::DiskFailed(_) | HostError::NoSpace(_))
    }

    /// Whether the host may be there, and only needs more time. A machine that is off does not accept the connection.
    pub fn is_slow_answer(&self) -> bool {
        match self {
            HostError::TimedOut { .. } => true,
            HostError::Unreachable { reason, .. } => {
                reason.to_string().contains("timed out during banner exchange")
            }
            _ => false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostOperation {
    pub host: String,
    /// The operation, as a verb.
    pub doing: &'static str,
    /// What it acts on, for display only: bytes of a path that are not UTF-8 are lost.
    pub what: String,
    /// Set if it was denied to an SSH user other than root.
    pub(super) lacks_root: bool,
}

impl fmt::Display for HostOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot {} {} on {}", self.doing, self.what, self.host)
    }
}

impl HostOperation {
    pub(super) fn new(host: &str, doing: &'static str, what: impl fmt::Display) -> HostOperation {
        HostOperation { host: host.to_owned(), doing, what: what.to_string(), lacks_root: false }
    }

    pub fn on_path(host: &str, doing: &'static str, path: &Path) -> HostOperation {
        HostOperation::new(host, doing, path.display())
    }

    /// For the diagnostic log. `what` is a path or a program, never an argument.
    pub(super) fn begin(&self) -> Activity {
        Activity::begin(|| format!("command on {}: {} {}", self.host, self.doing, self.what))
    }

    pub fn refused_error(self, reason: impl fmt::Display) -> HostError {
        HostError::Refused { operation: self, reason: reason.to_string() }
    }

    /// Converts the error of a system call.
    pub(super) fn error_from(mut self, trouble: PathError) -> HostError {
        if let Some(path) = trouble.path {
            self.what = format!("{} (at {})", self.what, path.display());
        }
        match trouble.error.kind() {
            ErrorKind::NotFound => HostError::NotFound(self),
            ErrorKind::AlreadyExists => HostError::Exists(self),
            ErrorKind::PermissionDenied => HostError::Permission(self),
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => HostError::NoSpace(self),
            ErrorKind::CrossesDevices => HostError::CrossDevice(self),
            _ if trouble.error.raw_os_error() == Some(rustix::io::Errno::SRCH.raw_os_error()) => {
                HostError::NotFound(self)
            }
            _ if trouble.error.raw_os_error() == Some(rustix::io::Errno::IO.raw_os_error()) => {
                HostError::DiskFailed(self)
            }
            _ => self.refused_error(trouble.error),
        }
    }

    /// Classifies the standard error of a remote command that ran in the C locale.
    pub(super) fn error_from_stderr(self, stderr: &[u8]) -> HostError {
        let text = String::from_utf8_lossy(stderr);
        let last = text.trim_end().lines().next_back().unwrap_or("it failed without a message");
        // Only the end of the line: a path in it can contain any of these phrases.
        let ends = |phrases: &[&str]| phrases.iter().any(|phrase| last.ends_with(phrase));
        match () {
            () if ends(&["No such file or directory", "No such process"]) => HostError::NotFound(self),
            () if ends(&["File exists"]) => HostError::Exists(self),
            () if ends(&["Permission denied", "Operation not permitted"]) => HostError::Permission(self),
            () if ends(&["No space left on device", "Disk quota exceeded"]) => HostError::NoSpace(self),
            () if ends(&["Input/output error"]) => HostError::DiskFailed(self),
            () if ends(&["Invalid cross-device link"]) => HostError::CrossDevice(self),
            () => {
                let hidden = crate::quote::secrets::hide_secrets(text.trim_end());
                self.refused_error(hidden.lines().next_back().unwrap_or(last))
            }
        }
    }
}

/// The error of a system call, with the path in a tree where it occurred.
#[derive(Debug)]
pub(super) struct PathError {
    path: Option<PathBuf>,
    error: io::Error,
}

impl PathError {
    pub(super) fn at_path(path: &Path, error: impl Into<io::Error>) -> PathError {
        PathError { path: Some(path.to_owned()), error: error.into() }
    }

    pub(super) fn timed_out() -> PathError {
        PathError::from(io::Error::from(ErrorKind::TimedOut))
    }

    pub(super) fn is_timed_out(&self) -> bool {
        // A timeout of a network file system has an error number.
        self.error.kind() == ErrorKind::TimedOut && self.error.raw_os_error().is_none()
    }

    pub(super) fn or_at_path(self, path: &Path) -> PathError {
        PathError { path: self.path.or_else(|| Some(path.to_owned())), error: self.error }
    }
}

impl From<io::Error> for PathError {
    fn from(error: io::Error) -> PathError {
        PathError { path: None, error }
    }
}

impl From<rustix::io::Errno> for PathError {
    fn from(error: rustix::io::Errno) -> PathError {
        PathError { path: None, error: error.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_operation() -> HostOperation {
        HostOperation::on_path("n1", "rename", Path::new("/a"))
    }

    #[test]
    fn the_reason_is_at_the_end_of_the_last_line_whatever_a_path_holds() {
        let parsed = |text: &str| sample_operation().error_from_stderr(text.as_bytes());
        assert!(matches!(
            parsed("mv: cannot stat '/a': No such file or directory\n"),
            HostError::NotFound(_)
        ));
        assert!(matches!(parsed("head: '/File exists': Permission denied\n"), HostError::Permission(_)));
        assert!(matches!(parsed("x\ncat: write error: No space left on device"), HostError::NoSpace(_)));
        assert!(parsed("sync: error syncing '/data': Input/output error").is_storage_fault());
        assert!(matches!(parsed("cp: '/No such file or directory' is odd"), HostError::Refused { .. }));
        assert!(parsed("").to_string().ends_with("without a message"));
    }

    #[test]
    fn an_error_names_host_operation_and_path() {
        let error =
            sample_operation().error_from(PathError::at_path(Path::new("/a/b"), io::ErrorKind::StorageFull));
        assert_eq!(error.to_string(), "cannot rename /a (at /a/b) on n1: no space left");
        let late = HostError::TimedOut { operation: sample_operation(), after: Duration::from_millis(1500) };
        assert_eq!(
            late.to_string(),
            "cannot rename /a on n1: not finished after 1s 500ms, but it may still finish"
        );
    }
}
