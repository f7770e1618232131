//! This machine, with system calls. File operations run on their own threads, so that a disk that hangs cannot delay a
//! deadline. Such a thread checks the deadline between pieces of work.

mod digest;
mod files;
mod proc;
mod tree;

pub use files::has_mount_between;
pub(super) use proc::send_signal;
pub use proc::{list_stats, read_process};

use super::child::{self, ChildInput};
use super::error::PathError;
use super::takeover::check_here;
use super::{
    CommandOutput, Consent, FileContent, FileStat, Host, HostError, HostOperation, Owner, Process, ProcessId,
    Signal,
};
use crate::deadline::Deadline;
use crate::trust::ChildRole;
use async_trait::async_trait;
use std::ffi::OsString;
use std::fmt::Display;
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const NAME: &str = "localhost";

#[derive(Debug, Clone, Copy, Default)]
pub struct LocalHost;

#[async_trait]
impl Host for LocalHost {
    fn is_local(&self) -> bool {
        true
    }

    fn name(&self) -> &str {
        NAME
    }

    async fn run_read_only(&self, argv: &[OsString], deadline: Deadline) -> Result<CommandOutput, HostError> {
        run_command(ChildRole::Tool, argv, ChildInput::Nothing, None, deadline).await
    }

    async fn run_into(
        &self,
        argv: &[OsString],
        into: &File,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        run_command(ChildRole::Tool, argv, ChildInput::Nothing, Some(into), deadline).await
    }

    async fn run(
        &self,
        consent: &Consent,
        argv: &[OsString],
        stdin: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        let input = stdin.map_or(ChildInput::Nothing, |bytes| ChildInput::Bytes(bytes.to_vec()));
        check_here(consent, NAME)?;
        run_command(ChildRole::Tool, argv, input, None, deadline).await
    }

    async fn stat(&self, path: &Path, deadline: Deadline) -> Result<Option<FileStat>, HostError> {
        on_path("access", path, deadline, |path| files::read_stat(&path)).await
    }

    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError> {
        on_path("list", path, deadline, |path| files::list_dir(&path)).await
    }

    async fn real_path(&self, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError> {
        on_path("resolve", path, deadline, |path| Ok(path.canonicalize()?)).await
    }

    async fn read_file(&self, path: &Path, limit: u64, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        on_path("read", path, deadline, move |path| files::read_file(&path, limit)).await
    }

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError> {
        let into = into.try_clone();
        on_path("read", path, deadline, move |path| {
            tree::copy_data(&files::open_regular(&path)?, &into?, deadline)
        })
        .await
    }

    async fn free_space(&self, path: &Path, deadline: Deadline) -> Result<u64, HostError> {
        on_path("measure the space at", path, deadline, |path| files::free_space(&path)).await
    }

    async fn sha256(&self, path: &Path, deadline: Deadline) -> Result<String, HostError> {
        on_path("hash", path, deadline, move |path| digest::hash_file(&path, deadline)).await
    }

    async fn same_filesystem(&self, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError> {
        on_two_paths("compare", a, b, deadline, |a, b| files::same_filesystem(&a, &b)).await
    }

    async fn is_locked(&self, path: &Path, deadline: Deadline) -> Result<bool, HostError> {
        on_path("see locks on", path, deadline, |path| files::is_locked(&path)).await
    }

    async fn lock_holders(&self, path: &Path, deadline: Deadline) -> Result<Vec<u32>, HostError> {
        on_path("see locks on", path, deadline, |path| files::lock_holders(&path)).await
    }

    async fn user_id(&self, _: Deadline) -> Result<u32, HostError> {
        std::future::ready(Ok(rustix::process::geteuid().as_raw())).await
    }

    async fn list_processes(&self, prefixes: &[&str], deadline: Deadline) -> Result<Vec<Process>, HostError> {
        let prefixes: Vec<String> = prefixes.iter().map(|prefix| (*prefix).to_owned()).collect();
        let work = move || proc::list_processes(&prefixes.iter().map(String::as_str).collect::<Vec<_>>());
        run_blocking(HostOperation::new(NAME, "list", "processes"), deadline, work).await
    }

    async fn write_new_file(
        &self,
        consent: &Consent,
        path: &Path,
        content: FileContent<'_>,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        let content = match content {
            FileContent::Bytes(bytes) => files::NewFileContent::Bytes(bytes.to_vec()),
            FileContent::File(file) => files::NewFileContent::File(file.to_owned()),
        };
        on_path("write", path, deadline, move |path| files::write_new_file(&path, content, mode, deadline))
            .await
    }

    async fn rename(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        on_two_paths("rename", from, to, deadline, |from, to| files::rename(&from, &to)).await
    }

    async fn copy_tree(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        on_two_paths("copy", from, to, deadline, move |from, to| tree::copy_tree(&from, &to, deadline)).await
    }

    async fn make_dir(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        on_path("make the directory", path, deadline, move |path| files::make_dir(&path, mode)).await
    }

    async fn remove_empty_dir(&self, _: &Consent, path: &Path, deadline: Deadline) -> Result<(), HostError> {
        on_path("remove the directory", path, deadline, |path| files::remove_empty_dir(&path)).await
    }

    async fn chown_tree(
        &self,
        consent: &Consent,
        path: &Path,
        owner: Owner,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        on_path("change the owner of", path, deadline, move |path| tree::chown_tree(&path, owner, deadline))
            .await
    }

    async fn chmod(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        on_path("change the mode of", path, deadline, move |path| files::chmod(&path, mode)).await
    }

    async fn send_signal(
        &self,
        consent: &Consent,
        process: ProcessId,
        signal: Signal,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        check_here(consent, NAME)?;
        let operation = HostOperation::new(NAME, "signal", format_args!("process {}", process.pid));
        run_blocking(operation, deadline, move || proc::send_signal(process, signal)).await
    }
}

/// Runs docker or podman. Its standard output goes `into` the file, if there is one.
pub async fn run_engine(
    argv: &[OsString],
    into: Option<&File>,
    deadline: Deadline,
) -> Result<CommandOutput, HostError> {
    run_command(ChildRole::ContainerEngine, argv, ChildInput::Nothing, into, deadline).await
}

async fn run_command(
    role: ChildRole,
    argv: &[OsString],
    input: ChildInput,
    into: Option<&File>,
    deadline: Deadline,
) -> Result<CommandOutput, HostError> {
    let (program, arguments) = argv
        .split_first()
        .ok_or_else(|| HostOperation::new(NAME, "run", "a command").refused_error("it is empty"))?;
    let operation = HostOperation::new(NAME, "run", program.display());
    if argv.iter().any(|word| word.as_bytes().contains(&0)) {
        return Err(operation.refused_error("an argument contains a NUL byte"));
    }
    let mut command = role.async_command(program);
    command.args(arguments);
    let limit = TimeLimit::until_deadline(deadline);
    let sink = child::OutputSink::choose(into).map_err(|error| operation.clone().error_from(error.into()))?;
    let activity = operation.begin();
    match deadline.run(child::run_local(command, input, sink)).await {
        None => Err(limit.timeout_error(operation)),
        Some(output) => output
            .inspect(|output| activity.end(format_args!("exit {}", output.code)))
            .map_err(|error| operation.error_from(error.into())),
    }
}

async fn on_path<T: Send + 'static>(
    doing: &'static str,
    path: &Path,
    deadline: Deadline,
    work: impl FnOnce(PathBuf) -> Result<T, PathError> + Send + 'static,
) -> Result<T, HostError> {
    let operation = HostOperation::on_path(NAME, doing, path);
    let owned = check_path(path, &operation)?;
    run_blocking(operation, deadline, move || work(owned)).await
}

async fn on_two_paths<T: Send + 'static>(
    doing: &'static str,
    one: &Path,
    other: &Path,
    deadline: Deadline,
    work: impl FnOnce(PathBuf, PathBuf) -> Result<T, PathError> + Send + 'static,
) -> Result<T, HostError> {
    let operation = two_path_operation(NAME, doing, one, other);
    let one = check_path(one, &operation)?;
    let other = check_path(other, &operation)?;
    run_blocking(operation, deadline, move || work(one, other)).await
}

pub(super) fn two_path_operation(host: &str, doing: &'static str, one: &Path, other: &Path) -> HostOperation {
    let joined: &dyn Display = &format_args!("{} and {}", one.display(), other.display());
    let to: &dyn Display = &format_args!("{} to {}", one.display(), other.display());
    HostOperation::new(host, doing, if doing == "compare" { joined } else { to })
}

pub(super) fn check_path(path: &Path, operation: &HostOperation) -> Result<PathBuf, HostError> {
    match path {
        path if !path.is_absolute() => Err(operation.clone().refused_error("the path is not absolute")),
        path if path.as_os_str().as_bytes().contains(&0) => {
            Err(operation.clone().refused_error("the path contains a NUL byte"))
        }
        path => Ok(path.to_owned()),
    }
}

async fn run_blocking<T: Send + 'static>(
    operation: HostOperation,
    deadline: Deadline,
    work: impl FnOnce() -> Result<T, PathError> + Send + 'static,
) -> Result<T, HostError> {
    let limit = TimeLimit::until_deadline(deadline);
    match deadline.run(tokio::task::spawn_blocking(work)).await {
        None => Err(limit.timeout_error(operation)),
        Some(Err(join)) => Err(operation.refused_error(join)),
        Some(Ok(Err(trouble))) if trouble.is_timed_out() => Err(limit.timeout_error(operation)),
        Some(Ok(result)) => result.map_err(|trouble| operation.error_from(trouble)),
    }
}

/// The time that a call had.
pub(super) struct TimeLimit(Duration);

impl TimeLimit {
    pub(super) fn until_deadline(deadline: Deadline) -> TimeLimit {
        // Rounded up: some of the time has passed since the deadline was set.
        let ms = u64::try_from(deadline.remaining().as_millis()).unwrap_or(u64::MAX);
        let step = if ms > 1000 { 500 } else { 10 };
        TimeLimit(Duration::from_millis(ms.div_ceil(step).saturating_mul(step)))
    }

    pub(super) fn timeout_error(&self, operation: HostOperation) -> HostError {
        HostError::TimedOut { operation, after: self.0 }
    }
}
