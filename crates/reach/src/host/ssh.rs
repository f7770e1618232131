//! Another machine, through the system's `ssh` with the user's configuration and agent, but without prompts. The other
//! side needs a POSIX login shell, GNU coreutils, grep and find.
//!
//! Every command is an argument vector, quoted by [`crate::quote::shell_join_quoted`]. Operations are constant scripts
//! ([`script`]) with arguments. `timeout` stops them on the other side when quorate no longer waits.

mod caller;
mod connection;
mod copies;
mod listings;
mod options;
mod reply;
mod script;
mod shell;
mod sudo;
#[cfg(all(test, target_os = "linux"))]
mod tests;
mod transport;
mod tunnel;

pub use caller::note_sudo_caller;
pub use options::SshOptions;
pub use sudo::SudoRefusal;
pub use tunnel::{add_tunnels, open_tunnel};

use super::child::{ChildInput, OutputSink};
use super::local::{TimeLimit, check_path, two_path_operation};
use super::{
    CommandOutput, Consent, FileContent, FileStat, Host, HostError, HostOperation, Owner, Process, ProcessId,
    Signal, parent_dir,
};
use async_trait::async_trait;

use crate::deadline::Deadline;
use crate::trust;
use connection::SharedConnection;
use copies::KeptCopies;
use std::ffi::{OsStr, OsString};
use std::fs::File;

use std::path::{Path, PathBuf};
use transport::RemoteCommand;

/// Maximum output of a script: names in a directory, processes.
const REPLY_LIMIT: usize = 64 << 20;

#[derive(Debug)]
pub struct SshHost {
    destination: String,
    options: SshOptions,
    shared: SharedConnection,
    kept_copies: Option<KeptCopies>,
}

impl SshHost {
    /// `destination`: an alias of the ssh configuration, `user@host`, or `ssh://user@host:port`. Connects to nothing.
    pub fn new(destination: &str, options: SshOptions) -> Result<SshHost, HostError> {
        if destination.is_empty() || destination.starts_with('-') || destination.contains('\0') {
            let operation = HostOperation::new(destination, "reach", "the host");
            return Err(operation.refused_error("not a valid ssh destination"));
        }
        Ok(SshHost {
            destination: destination.to_owned(),
            options,
            shared: SharedConnection::default(),
            kept_copies: None,
        })
    }

    /// This machine, as root through sudo. It needs no SSH login.
    pub fn local_root() -> Result<SshHost, HostError> {
        SshHost::new(
            "this machine",
            SshOptions { share: false, sudo: true, is_local: true, ..SshOptions::default() },
        )
    }

    /// For one look at a cluster, in which several readers ask the same host: a file that has not changed is transferred once,
    /// and a host that does not answer is waited for once.
    #[must_use]
    pub fn for_one_look(self) -> SshHost {
        SshHost { shared: SharedConnection::giving_up(), kept_copies: Some(KeptCopies::default()), ..self }
    }

    /// A login that hangs is dropped at its time limit, so the connection does not see its result.
    async fn run_unless_given_up(
        &self,
        operation: &HostOperation,
        command: RemoteCommand<'_>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        if let Some(after) = self.shared.find_login_timeout() {
            return Err(HostError::TimedOut { operation: operation.clone(), after });
        }
        let result = self.run_remote(operation, command, deadline).await;
        if let Err(HostError::TimedOut { after, .. }) = &result {
            self.shared.note_timeout(*after);
        }
        result
    }

    fn guard(&self, consent: &Consent, script: &str) -> String {
        super::takeover::guard_script(consent, &self.destination, script)
    }

    /// Runs a script and returns its output.
    async fn run_script(
        &self,
        operation: &HostOperation,
        script: &str,
        arguments: &[&OsStr],
        input: ChildInput,
        deadline: Deadline,
    ) -> Result<Vec<u8>, HostError> {
        self.run_script_into(operation, script, arguments, input, OutputSink::Kept(REPLY_LIMIT), deadline)
            .await
            .map(|output| output.stdout)
    }

    async fn run_script_into(
        &self,
        operation: &HostOperation,
        script: &str,
        arguments: &[&OsStr],
        input: ChildInput,
        sink: OutputSink,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        let exported = format!("export LC_ALL=C\n{script}");
        let shell = ["sh", "-c", &exported, "quorate"].map(OsStr::new);
        let words: Vec<&OsStr> = shell.iter().chain(arguments).copied().collect();
        let command = RemoteCommand { words: &words, input, sink, may_start_daemon: false };
        let output = self.run_unless_given_up(operation, command, deadline).await?;
        match output.code {
            0 if output.truncated => Err(operation.clone().refused_error("the output is too long")),
            0 => Ok(output),
            124 => Err(TimeLimit::until_deadline(deadline).timeout_error(operation.clone())),
            // `timeout` or `sh` is missing.
            126 | 127 => Err(operation.clone().refused_error(output.messages())),
            _ => match operation.clone().error_from_stderr(&output.stderr) {
                HostError::Permission(denied) if script != script::USER => {
                    let lacks_root = self.user_id(deadline).await.is_ok_and(|user| user != 0);
                    Err(HostError::Permission(HostOperation { lacks_root, ..denied }))
                }
                error => Err(error),
            },
        }
    }

    async fn query_user(&self, script: &str, deadline: Deadline) -> Result<u32, HostError> {
        let operation = HostOperation::new(&self.destination, "ask for", "the user");
        let printed = self.run_script(&operation, script, &[], ChildInput::Nothing, deadline).await?;
        let uid = std::str::from_utf8(&printed).ok().and_then(|text| text.trim().parse().ok());
        uid.ok_or_else(|| unexpected_reply(operation))
    }

    /// Runs a script whose first argument is a path.
    async fn run_on_path(
        &self,
        doing: &'static str,
        path: &Path,
        script: &str,
        more: &[&OsStr],
        deadline: Deadline,
    ) -> Result<(HostOperation, Vec<u8>), HostError> {
        let operation = HostOperation::on_path(&self.destination, doing, path);
        check_path(path, &operation)?;
        let arguments: Vec<&OsStr> = [path.as_os_str()].into_iter().chain(more.iter().copied()).collect();
        let printed = self.run_script(&operation, script, &arguments, ChildInput::Nothing, deadline).await?;
        Ok((operation, printed))
    }

    /// Runs a script on a path and parses its output.
    async fn query_path<T: Send>(
        &self,
        doing: &'static str,
        path: &Path,
        script: &'static str,
        deadline: Deadline,
        parse: fn(&[u8]) -> Option<T>,
    ) -> Result<T, HostError> {
        let (operation, printed) = self.run_on_path(doing, path, script, &[], deadline).await?;
        parse(&printed).ok_or_else(|| unexpected_reply(operation))
    }

    async fn run_command(
        &self,
        argv: &[OsString],
        input: ChildInput,
        into: Option<&File>,
        consent: Option<&Consent>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        let name = argv.first().map(|word| word.display().to_string()).unwrap_or_default();
        let operation = HostOperation::new(&self.destination, "run", name);
        if argv.is_empty() {
            return Err(operation.refused_error("the command is empty"));
        }
        let script =
            consent.map_or_else(|| script::RUN.to_owned(), |consent| self.guard(consent, script::RUN));
        let shell = ["sh", "-c", &script, "quorate"].map(OsStr::new);
        let words: Vec<&OsStr> = shell.into_iter().chain(argv.iter().map(OsString::as_os_str)).collect();
        let sink = OutputSink::choose(into).map_err(|error| operation.clone().error_from(error.into()))?;
        let command = RemoteCommand { words: &words, input, sink, may_start_daemon: consent.is_some() };
        self.run_unless_given_up(&operation, command, deadline).await
    }

    async fn compare_filesystems(&self, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError> {
        let operation = two_path_operation(&self.destination, "compare", a, b);
        let a = check_path(a, &operation)?;
        let b = check_path(b, &operation)?;
        let arguments = [a.as_os_str(), b.as_os_str()];
        let printed = self
            .run_script(&operation, script::SAME_FILESYSTEM, &arguments, ChildInput::Nothing, deadline)
            .await?;
        reply::parse_same_filesystem(&printed).ok_or_else(|| unexpected_reply(operation))
    }
}

fn unexpected_reply(operation: HostOperation) -> HostError {
    operation.refused_error("unexpected output: the host needs GNU coreutils, grep and find")
}

fn format_octal(mode: u32) -> String {
    format!("{mode:04o}")
}

#[async_trait]
impl Host for SshHost {
    fn name(&self) -> &str {
        &self.destination
    }

    async fn run_read_only(&self, argv: &[OsString], deadline: Deadline) -> Result<CommandOutput, HostError> {
        self.run_command(argv, ChildInput::Nothing, None, None, deadline).await
    }

    async fn run_into(
        &self,
        argv: &[OsString],
        into: &File,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        self.run_command(argv, ChildInput::Nothing, Some(into), None, deadline).await
    }

    async fn run(
        &self,
        consent: &Consent,
        argv: &[OsString],
        stdin: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        let input = stdin.map_or(ChildInput::Nothing, |bytes| ChildInput::Bytes(bytes.to_vec()));
        self.run_command(argv, input, None, Some(consent), deadline).await
    }

    async fn stat(&self, path: &Path, deadline: Deadline) -> Result<Option<FileStat>, HostError> {
        self.query_path("access", path, script::STAT, deadline, reply::parse_stat).await
    }

    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError> {
        self.query_path("list", path, script::LIST, deadline, |printed| Some(reply::parse_names(printed)))
            .await
    }

    async fn list_dirs(&self, paths: &[&Path], deadline: Deadline) -> Result<Vec<Vec<OsString>>, HostError> {
        self.list_together(paths, deadline).await
    }

    async fn real_path(&self, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError> {
        self.query_path("resolve", path, script::REAL_PATH, deadline, |printed| {
            reply::parse_names(printed).pop().map(PathBuf::from)
        })
        .await
    }

    async fn read_file(&self, path: &Path, limit: u64, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        let count = limit.saturating_add(1).to_string();
        let more = [OsStr::new(&count)];
        let (operation, printed) = self.run_on_path("read", path, script::READ, &more, deadline).await?;
        if printed.len() as u64 > limit {
            return Err(operation.refused_error(format_args!("larger than {limit} bytes")));
        }
        Ok(printed)
    }

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError> {
        let operation = HostOperation::on_path(&self.destination, "fetch", path);
        check_path(path, &operation)?;
        self.copy_file(&operation, path, into, deadline).await
    }

    async fn free_space(&self, path: &Path, deadline: Deadline) -> Result<u64, HostError> {
        self.query_path("measure the space at", path, script::FREE_SPACE, deadline, reply::parse_free_space)
            .await
    }

    async fn sha256(&self, path: &Path, deadline: Deadline) -> Result<String, HostError> {
        self.query_path("hash", path, script::SHA256, deadline, reply::parse_sha256).await
    }

    async fn same_filesystem(&self, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError> {
        self.compare_filesystems(a, b, deadline).await
    }

    async fn is_locked(&self, path: &Path, deadline: Deadline) -> Result<bool, HostError> {
        self.query_path("see locks on", path, script::LOCKS, deadline, reply::parse_locked).await
    }

    async fn lock_holders(&self, path: &Path, deadline: Deadline) -> Result<Vec<u32>, HostError> {
        self.query_path("see locks on", path, script::LOCKS, deadline, reply::parse_lock_holders).await
    }

    async fn user_id(&self, deadline: Deadline) -> Result<u32, HostError> {
        self.query_user(script::USER, deadline).await
    }

    async fn sudo_user_id(&self, deadline: Deadline) -> Result<Option<u32>, HostError> {
        if !self.options.sudo {
            return Ok(None);
        }
        self.query_user(script::SUDO_USER, deadline).await.map(Some)
    }

    async fn list_processes(&self, prefixes: &[&str], deadline: Deadline) -> Result<Vec<Process>, HostError> {
        let operation = HostOperation::new(&self.destination, "list", "processes");
        let patterns: Vec<String> =
            prefixes.iter().flat_map(|prefix| script::grep_prefix_pattern(prefix)).collect();
        let patterns: Vec<&OsStr> = patterns.iter().map(OsStr::new).collect();
        let printed =
            self.run_script(&operation, script::PROCESSES, &patterns, ChildInput::Nothing, deadline).await?;
        Ok(reply::parse_processes(&printed, prefixes))
    }

    async fn write_new_file(
        &self,
        consent: &Consent,
        path: &Path,
        content: FileContent<'_>,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = HostOperation::on_path(&self.destination, "write", path);
        check_path(path, &operation)?;
        let (input, length) = match content {
            FileContent::Bytes(bytes) => (ChildInput::Bytes(bytes.to_vec()), bytes.len() as u64),
            FileContent::File(from) => {
                let opened = trust::open_regular(from).and_then(|file| Ok((file.metadata()?.len(), file)));
                let reading = HostOperation::on_path("localhost", "read", from);
                let (length, file) = opened.map_err(|error| reading.error_from(error.into()))?;
                (ChildInput::File(file), length)
            }
        };
        // A broken connection looks like the end of the input, so the script compares the length.
        let mode = format_octal(mode);
        let length = length.to_string();
        let arguments =
            [path.as_os_str(), parent_dir(path).as_os_str(), OsStr::new(&mode), OsStr::new(&length)];
        self.run_script(&operation, &self.guard(consent, script::WRITE), &arguments, input, deadline)
            .await
            .map(drop)
    }

    async fn rename(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = two_path_operation(&self.destination, "rename", from, to);
        let from = check_path(from, &operation)?;
        let to = check_path(to, &operation)?;
        // `mv` would copy between file systems.
        if !self.compare_filesystems(parent_dir(&from), parent_dir(&to), deadline).await? {
            return Err(HostError::CrossDevice(operation));
        }
        let arguments = [&*from, &*to, parent_dir(&from), parent_dir(&to)].map(Path::as_os_str);
        self.run_script(
            &operation,
            &self.guard(consent, script::RENAME),
            &arguments,
            ChildInput::Nothing,
            deadline,
        )
        .await
        .map(drop)
    }

    async fn copy_tree(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = two_path_operation(&self.destination, "copy", from, to);
        let from = check_path(from, &operation)?;
        let to = check_path(to, &operation)?;
        let arguments = [&*from, &*to, parent_dir(&to)].map(Path::as_os_str);
        self.run_script(
            &operation,
            &self.guard(consent, script::COPY),
            &arguments,
            ChildInput::Nothing,
            deadline,
        )
        .await
        .map(drop)
    }

    async fn make_dir(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let mode = format_octal(mode);
        let more = [OsStr::new(&mode), parent_dir(path).as_os_str()];
        self.run_on_path("make the directory", path, &self.guard(consent, script::MAKE_DIR), &more, deadline)
            .await
            .map(drop)
    }

    async fn remove_empty_dir(&self, _: &Consent, path: &Path, deadline: Deadline) -> Result<(), HostError> {
        self.query_path("remove the directory", path, script::REMOVE_EMPTY_DIR, deadline, |_| Some(())).await
    }

    async fn chown_tree(
        &self,
        consent: &Consent,
        path: &Path,
        owner: Owner,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let owner = format!("{}:{}", owner.uid, owner.gid);
        let more = [OsStr::new(&owner), parent_dir(path).as_os_str()];
        self.run_on_path("change the owner of", path, &self.guard(consent, script::CHOWN), &more, deadline)
            .await
            .map(drop)
    }

    async fn chmod(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let mode = format_octal(mode);
        self.run_on_path(
            "change the mode of",
            path,
            &self.guard(consent, script::CHMOD),
            &[OsStr::new(&mode)],
            deadline,
        )
        .await
        .map(drop)
    }

    async fn send_signal(
        &self,
        consent: &Consent,
        process: ProcessId,
        signal: Signal,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation =
            HostOperation::new(&self.destination, "signal", format_args!("process {}", process.pid));
        let pid = process.pid.to_string();
        let ticks = process.start_ticks.to_string();
        let arguments = [&pid, &ticks, signal.name()].map(OsStr::new);
        self.run_script(
            &operation,
            &self.guard(consent, script::SIGNAL),
            &arguments,
            ChildInput::Nothing,
            deadline,
        )
        .await
        .map(drop)
    }
}
