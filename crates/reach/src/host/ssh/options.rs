//! How ssh is run for a host.

use std::path::PathBuf;
use std::time::Duration;

#[derive(Debug, Clone)]
pub struct SshOptions {
    pub program: PathBuf,
    /// `ssh -F`: a configuration instead of the user's.
    pub config: Option<PathBuf>,
    /// Whether all commands share one connection, which saves a handshake for each. It closes when the host is dropped.
    pub share: bool,
    /// For work that a slow host must not end: a login and each query get at least this time, whatever their deadline is, and
    /// the time that the login took is added to every deadline. It needs `share`.
    pub host_timeout: Option<Duration>,
    /// Whether commands run as root, through sudo.
    pub sudo: bool,
    /// Whether a shell on this machine takes the place of ssh.
    pub is_local: bool,
}

impl Default for SshOptions {
    fn default() -> Self {
        SshOptions {
            program: PathBuf::from("ssh"),
            config: None,
            share: true,
            host_timeout: None,
            sudo: false,
            is_local: false,
        }
    }
}
