//! A helper behind the pipes of a local command, such as `docker start --attach`.

use super::HelperStream;
use crate::dialer::run_shared;
use crate::error::{ErrorChain, format_err};
use crate::host::STDERR_LIMIT;
use async_trait::async_trait;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};

/// How long the message of a command that has ended is read.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(1);

/// Dropping it closes the helper's input, which ends it.
pub struct ChildStream {
    _child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    stderr: ChildStderr,
}

impl ChildStream {
    /// Ctrl-C does not reach it: the current step is finished first.
    pub async fn start(mut command: Command) -> Result<ChildStream, ErrorChain> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);
        let started = run_shared(async move { command.spawn() }).await.and_then(|child| child);
        let mut child = started?;
        match (child.stdin.take(), child.stdout.take(), child.stderr.take()) {
            (Some(stdin), Some(stdout), Some(stderr)) => {
                Ok(ChildStream { _child: child, stdin, stdout, stderr })
            }
            _ => Err(format_err!("its command has no pipes")),
        }
    }

    async fn explain_end(&mut self) -> String {
        let mut message = Vec::new();
        let mut limited = (&mut self.stderr).take(STDERR_LIMIT as u64);
        let _ = tokio::time::timeout(MESSAGE_TIMEOUT, limited.read_to_end(&mut message)).await;
        let message = crate::quote::secrets::hide_secrets(&String::from_utf8_lossy(&message));
        format!("its helper has ended: {}", message.lines().next().unwrap_or("it gave no message"))
    }
}

#[async_trait]
impl HelperStream for ChildStream {
    async fn send(&mut self, bytes: &[u8]) -> Result<(), ErrorChain> {
        match self.stdin.write_all(bytes).await {
            Ok(()) => Ok(()),
            Err(_) => Err(ErrorChain::msg(self.explain_end().await)),
        }
    }

    async fn receive(&mut self) -> Result<Vec<u8>, ErrorChain> {
        let mut bytes = Vec::with_capacity(64 << 10);
        match self.stdout.read_buf(&mut bytes).await {
            Ok(1..) => Ok(bytes),
            Ok(0) | Err(_) => Err(ErrorChain::msg(self.explain_end().await)),
        }
    }
}
