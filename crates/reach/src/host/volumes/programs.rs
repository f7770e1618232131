//! Programs of the member's image, run by its helper: one at a time, and without variables.

use super::VolumeHost;
use super::session::{Call, Request};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::host::{CommandOutput, FileKind, Host, HostError, HostOperation, OUTPUT_LIMIT, STDERR_LIMIT};
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// This path must match `helper.c`.
const OUTPUT_FILE: &str = "/proc/self/fd/10";
const ERROR_FILE: &str = "/proc/self/fd/11";

const KILL: u64 = 9;

/// After the `PATH` of the image.
const USUAL_DIRS: &str = "/usr/local/bin:/usr/bin:/bin";

impl VolumeHost {
    pub async fn find_program(&self, name: &str, deadline: Deadline) -> Option<PathBuf> {
        let variables = self.read_file(Path::new("/proc/self/environ"), 1 << 20, deadline).await.ok()?;
        let own = variables.split(|byte| *byte == 0).find_map(|variable| variable.strip_prefix(b"PATH="));
        let lists = own.into_iter().chain([USUAL_DIRS.as_bytes()]);
        let dirs: Vec<&[u8]> = lists.flat_map(|list| list.split(|byte| *byte == b':')).collect();
        for dir in dirs {
            let program = Path::new(OsStr::from_bytes(dir)).join(name);
            if matches!(self.stat(&program, deadline).await, Ok(Some(found)) if found.kind != FileKind::Directory)
            {
                return Some(program);
            }
        }
        None
    }

    /// It ends with the connection. One that was started before is killed.
    pub async fn start_program(
        &self,
        _: &Consent,
        dir: &Path,
        argv: &[OsString],
        deadline: Deadline,
    ) -> Result<(), HostError> {
        self.begin_program(dir, argv, deadline).await
    }

    /// `None` while it runs.
    pub async fn poll_program(&self, deadline: Deadline) -> Result<Option<CommandOutput>, HostError> {
        let operation = HostOperation::new(&self.container, "wait for", "a program");
        let reply = self.send(&operation, Request::new(Call::End, Vec::new()), deadline).await?;
        let Some(status) = reply.value.checked_sub(1) else { return Ok(None) };
        let code = if status & 0x7f == 0 { status >> 8 & 0xff } else { 128 + (status & 0x7f) };
        let mut stdout =
            self.read_range(Path::new(OUTPUT_FILE), 0, OUTPUT_LIMIT as u64 + 1, deadline).await?;
        let truncated = stdout.len() > OUTPUT_LIMIT;
        stdout.truncate(OUTPUT_LIMIT);
        let mut stderr = Vec::new();
        // Its length is not known, and its end counts.
        for piece in 0..64 {
            let more = self.read_range(Path::new(ERROR_FILE), piece << 20, 1 << 20, deadline).await?;
            stderr.extend(&more);
            stderr.drain(..stderr.len().saturating_sub(STDERR_LIMIT));
            if more.len() < 1 << 20 {
                break;
            }
        }
        Ok(Some(CommandOutput { code: code as i32, stdout, stderr, truncated }))
    }

    /// Returns when it has ended.
    pub async fn kill_program(&self, deadline: Deadline) -> Result<(), HostError> {
        let operation = HostOperation::new(&self.container, "end", "a program");
        self.send(&operation, Request::new(Call::End, Vec::new()).with_numbers(KILL, 0), deadline)
            .await
            .map(drop)
    }

    /// A page of that program, with its headers.
    pub async fn fetch_page(&self, port: u16, path: &str, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        let operation = HostOperation::new(&self.container, "read", path);
        let question = format!("GET {path} HTTP/1.0\r\n\r\n");
        let request = Request::new(Call::Ask, vec![question.as_bytes()]).with_numbers(port.into(), 0);
        Ok(self.send(&operation, request, deadline).await?.bytes)
    }

    pub(super) async fn run_program(
        &self,
        argv: &[OsString],
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        let after = deadline.remaining().max(crate::host::HOST_TIMEOUT);
        self.begin_program(Path::new("/"), argv, deadline).await?;
        let deadline = Deadline::after(after);
        while !deadline.remaining().is_zero() {
            diagnostic::pause(deadline.poll_interval(Duration::from_millis(10))).await;
            if let Some(output) = self.poll_program(deadline).await? {
                return Ok(output);
            }
        }
        self.kill_program(deadline).await?;
        Err(HostError::TimedOut { operation: self.name_run(argv), after })
    }

    async fn begin_program(
        &self,
        dir: &Path,
        argv: &[OsString],
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = self.name_run(argv);
        if argv.first().is_none_or(|program| !Path::new(program).is_absolute()) {
            return Err(operation.refused_error("on a volume, a program needs its absolute path"));
        }
        let words = std::iter::once(dir.as_os_str()).chain(argv.iter().map(OsString::as_os_str));
        self.send(&operation, Request::new(Call::Start, words.map(OsStr::as_bytes).collect()), deadline)
            .await
            .map(drop)
    }

    fn name_run(&self, argv: &[OsString]) -> HostOperation {
        HostOperation::new(&self.container, "run", argv.first().cloned().unwrap_or_default().display())
    }
}
