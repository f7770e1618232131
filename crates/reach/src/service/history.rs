//! What a service tells of the past runs of its server, and where their log is.

use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::facts::ServiceRuns;
use crate::host::Host;
use crate::quote::command_line;
use std::path::{Path, PathBuf};

/// Bytes of the end of a log that are read. A start has a few dozen lines.
pub(super) const TAIL_BYTES: &str = "524288";

#[derive(Debug, Default)]
pub struct ServiceHistory {
    pub runs: ServiceRuns,
    /// The error says why one was not read.
    pub logs: Vec<Result<LogTail, ErrorChain>>,
}

/// The end of a log. It is not trusted, and may have secrets.
#[derive(Debug)]
pub struct LogTail {
    /// What a person types to see it.
    pub command: String,
    pub text: Vec<u8>,
    pub source: LogSource,
}

/// Where the whole of a log is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogSource {
    /// A log file, with its rotated files beside it.
    File(PathBuf),
    /// All files in it are parts of the log.
    Directory(PathBuf),
    /// The journal of this unit.
    Journal(String),
    /// The engine that runs the container has the log.
    Container,
    /// Kubernetes has the log. Its port-forwards connect from the loopback of the pod.
    Pod,
}

/// The server's user can put a link in the place of its log.
const TAIL_OF_FILE: &str = r#"
if [ -L "$1" ] || [ ! -f "$1" ]; then echo "$1 is not a regular file" >&2; exit 1; fi
exec tail -c "$2" -- "$1"
"#;

pub async fn read_log_file(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<LogTail, ErrorChain> {
    let path = path.display().to_string();
    let text = run_script(host, TAIL_OF_FILE, &[&path, TAIL_BYTES], deadline).await?;
    Ok(LogTail { command: command_line("tail -n 50", &[&path]), text, source: LogSource::File(path.into()) })
}

/// The output of a script that changes nothing. The error is its message.
pub async fn run_script(
    host: &dyn Host,
    script: &str,
    arguments: &[&str],
    deadline: Deadline,
) -> Result<Vec<u8>, ErrorChain> {
    let argv = super::to_argv(&[&["sh", "-c", script, "sh"], arguments].concat());
    let output = host.run_read_only(&argv, deadline).await?;
    match output.code {
        0 => Ok(output.stdout),
        _ => Err(ErrorChain::msg(output.messages())),
    }
}
