//! Hosts: files and commands on this machine and on others. Three types implement the same operations:
//! [`local::LocalHost`] with system calls, [`ssh::SshHost`] with the system's `ssh`, [`volumes::VolumeHost`] with a helper.
//!
//! **Paths** must be absolute and can contain every byte except NUL. **Deadlines** limit every call. After
//! [`HostError::TimedOut`] a change may or may not have happened: check before you repeat it. **Durability**: a change
//! that returned `Ok` survives a power failure. A change that fails leaves nothing under the final name, unless its method
//! says otherwise. No method deletes anything but an empty directory: only `removal.rs` deletes data.
//!
//! - `ssh/`: `tunnel.rs` is a route through a host, `sudo.rs` becomes root there, and `copies.rs` fetches each file once for a plan.
//! - `volumes/`: the volumes of a pod or a container as a host, through `helper.c`, which `scripts/build-helpers` compiles.
//! - `trusted.rs`: which programs may run. `takeover.rs`: the host checks the consent with each change.

pub mod cgroup;
mod child;
mod coreutils;
pub mod container;
pub mod declared_mounts;
pub mod descendants;
pub mod image;
pub mod launch;

mod error;
pub mod local;
mod locks;
mod mounts;
pub mod path_map;
pub mod process;
mod pool;
pub mod removal;
pub mod ssh;
pub mod trusted;
mod takeover;
pub mod volumes;

pub use crate::procfs::ProcessStat;
pub use error::{HostError, HostOperation, LACKS_ROOT};
pub use pool::{HOST_TIMEOUT, Hosts};
pub use process::{Process, ProcessId, Signal};

use crate::consent::Consent;
use crate::error::ErrorChain;

use crate::deadline::Deadline;
use async_trait::async_trait;
use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};

async fn list_each_dir<H: Host + ?Sized>(
    host: &H,
    paths: &[&Path],
    deadline: Deadline,
) -> Result<Vec<Vec<OsString>>, HostError> {
    let lists: Vec<_> = paths.iter().map(|path| host.list_dir(path, deadline)).collect();
    let to_names = |listed| match listed {
        Err(HostError::NotFound(_)) => Ok(Vec::new()),
        other => other,
    };
    futures_util::future::join_all(lists).await.into_iter().map(to_names).collect()
}

#[async_trait]
pub trait Host: Send + Sync {
    /// The name in errors and reports: `localhost`, or the ssh destination.
    fn name(&self) -> &str;

    /// Whether this process can open its files.
    fn is_local(&self) -> bool {
        false
    }

    /// If it is the volumes of a pod or a container, and no machine.
    fn volumes(&self) -> Option<&volumes::VolumeHost> {
        None
    }

    /// Runs a command without a shell. The caller guarantees that it changes nothing. A command that fails is `Ok` too:
    /// check [`CommandOutput::code`].
    async fn run_read_only(&self, argv: &[OsString], deadline: Deadline) -> Result<CommandOutput, HostError>;

    /// Like `run_read_only`, but writes the output, of any length, into an empty file on this machine.
    async fn run_into(
        &self,
        argv: &[OsString],
        into: &File,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError>;

    /// Runs a command that can change something. At the deadline, its process group is killed.
    async fn run(
        &self,
        consent: &Consent,
        argv: &[OsString],
        stdin: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError>;

    /// Does not follow a symbolic link. `None` means that nothing exists at the path, not that it could not be read.
    async fn stat(&self, path: &Path, deadline: Deadline) -> Result<Option<FileStat>, HostError>;

    /// Names in a directory, sorted by bytes, without `.` and `..`.
    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError>;

    /// Like `list_dir`, for each of these directories. A directory that does not exist has no names.
    async fn list_dirs(&self, paths: &[&Path], deadline: Deadline) -> Result<Vec<Vec<OsString>>, HostError> {
        list_each_dir(self, paths, deadline).await
    }

    /// The path without symbolic links; it must exist.
    async fn real_path(&self, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError>;

    /// Reads a regular file of at most `limit` bytes. Links are followed.
    async fn read_file(&self, path: &Path, limit: u64, deadline: Deadline) -> Result<Vec<u8>, HostError>;

    /// The first bytes of a file, and at most [`OUTPUT_LIMIT`]. Links are followed.
    async fn read_head(&self, path: &Path, length: u64, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        let argv = ["head".into(), "-c".into(), length.to_string().into(), path.into()];
        Ok(self.run_read_only(&argv, deadline).await?.require_success(self, &argv)?.stdout)
    }

    /// At most `length` bytes of a file, and at most [`OUTPUT_LIMIT`]. On a machine, no link is followed.
    async fn read_range(
        &self,
        path: &Path,
        offset: u64,
        length: u64,
        deadline: Deadline,
    ) -> Result<Vec<u8>, HostError> {
        let argv = coreutils::read_range(path, offset, length);
        Ok(self.run_read_only(&argv, deadline).await?.require_success(self, &argv)?.stdout)
    }

    /// Overwrites a part of a file, and syncs it. No link is followed, and no file is created.
    async fn write_range(
        &self,
        consent: &Consent,
        path: &Path,
        offset: u64,
        bytes: &[u8],
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let argv = coreutils::write_range(path, offset);
        self.run(consent, &argv, Some(bytes), deadline).await?.require_success(self, &argv).map(drop)
    }

    /// Gives files a second name in `dir`. Directories are created again there, with such names in them.
    async fn link_trees(
        &self,
        consent: &Consent,
        paths: &[PathBuf],
        dir: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        // A server without autopurge has more files than a command line takes.
        for paths in paths.chunks(200) {
            let argv = coreutils::link_trees(paths, dir);
            self.run(consent, &argv, None, deadline).await?.require_success(self, &argv)?;
        }
        Ok(())
    }

    /// Copies a regular file of any size into an empty file on this machine. Links are followed. Nothing is synced, and the
    /// copy can be incomplete if the connection breaks: compare sizes and hashes.
    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError>;

    /// Bytes that this user can still write to the file system of an existing path.
    async fn free_space(&self, path: &Path, deadline: Deadline) -> Result<u64, HostError>;

    /// SHA-256 of a regular file (links are followed), as 64 lower-case hex digits.
    async fn sha256(&self, path: &Path, deadline: Deadline) -> Result<String, HostError>;

    /// Whether `a` and `b`, which must exist, are on one device and one mount, as a rename between them needs.
    async fn same_filesystem(&self, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError>;

    /// Whether a process holds an exclusive lock on the file: flock(2), as bbolt uses it, or a record lock (POSIX, open
    /// file description), as etcd's log uses it. `/proc/locks` does not show processes outside this PID namespace.
    /// Therefore a local host also tries a shared flock(2) for a moment.
    async fn is_locked(&self, path: &Path, deadline: Deadline) -> Result<bool, HostError>;

    /// Processes that hold an exclusive lock on the file, by `/proc/locks`.
    async fn lock_holders(&self, path: &Path, deadline: Deadline) -> Result<Vec<u32>, HostError>;

    /// The user who runs operations and commands.
    async fn user_id(&self, deadline: Deadline) -> Result<u32, HostError>;

    /// The user who logs in, if commands run through sudo.
    async fn sudo_user_id(&self, _: Deadline) -> Result<Option<u32>, HostError> {
        Ok(None)
    }

    /// All processes except kernel threads and zombies, with the environment variables whose names begin with one of
    /// `prefixes`. A process that exits in the meantime is omitted.
    async fn list_processes(&self, prefixes: &[&str], deadline: Deadline) -> Result<Vec<Process>, HostError>;

    /// Creates a file atomically: writes and syncs it under a temporary name, renames it to its name, which must be free,
    /// and syncs the directory. The umask does not change `mode`.
    async fn write_new_file(
        &self,
        consent: &Consent,
        path: &Path,
        content: FileContent<'_>,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Renames without replacing anything: [`HostError::Exists`] if `to` exists, [`HostError::CrossDevice`] if the file
    /// would have to be copied. Both parent directories are synced.
    async fn rename(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Copies a file or a directory to a free name, with owner, mode, times, holes and extended attributes. Links in it are
    /// copied as links. Fails if `from` is a link, or if there is anything other than files, directories and links. All is
    /// synced. A copy that fails leaves an incomplete tree at `to`: copy to a temporary name, then rename.
    async fn copy_tree(
        &self,
        consent: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Creates one directory and syncs its parent, which must exist.
    async fn make_dir(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Removes an empty directory and syncs its parent; fails if something is in it.
    async fn remove_empty_dir(
        &self,
        consent: &Consent,
        path: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Changes the owner of a file, or of a directory and everything in it. Links are not followed. The file system is
    /// synced.
    async fn chown_tree(
        &self,
        consent: &Consent,
        path: &Path,
        owner: Owner,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Changes and syncs the mode of a file or directory. Fails for a link.
    async fn chmod(
        &self,
        consent: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError>;

    /// Sends a signal to exactly this process. [`HostError::NotFound`] if it has exited or is a zombie.
    async fn send_signal(
        &self,
        consent: &Consent,
        process: ProcessId,
        signal: Signal,
        deadline: Deadline,
    ) -> Result<(), HostError>;
}

/// How a machine is reached.
#[derive(
    Debug, Clone, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum HostSpec {
    /// This machine.
    Local,
    /// Through the system's ssh.
    Ssh(String),
    /// Through the system's ssh, and then as root through sudo. The commands of its steps need root.
    SshSudo(String),
    /// The volumes of this pod or container.
    Container(String),
}

impl HostSpec {
    pub fn over_ssh(destination: String, sudo: bool) -> HostSpec {
        if sudo { HostSpec::SshSudo(destination) } else { HostSpec::Ssh(destination) }
    }

    pub fn ssh_destination(&self) -> Option<&str> {
        match self {
            HostSpec::Ssh(destination) | HostSpec::SshSudo(destination) => Some(destination),
            HostSpec::Local | HostSpec::Container(_) => None,
        }
    }

    pub fn uses_sudo(&self) -> bool {
        matches!(self, HostSpec::SshSudo(_))
    }

    /// What the steps of a plan call it.
    pub fn name(&self) -> String {
        match self {
            HostSpec::Local => "localhost".to_owned(),
            HostSpec::Ssh(name) | HostSpec::SshSudo(name) | HostSpec::Container(name) => name.clone(),
        }
    }
}

/// Opening a host does not connect to it.
pub fn open_host(declared: &HostSpec) -> Result<Box<dyn Host>, HostError> {
    Ok(match declared {
        HostSpec::Local => Box::new(local::LocalHost),
        HostSpec::Ssh(destination) | HostSpec::SshSudo(destination) => {
            let options = ssh::SshOptions { sudo: declared.uses_sudo(), ..ssh::SshOptions::default() };
            Box::new(ssh::SshHost::new(destination, options)?)
        }
        HostSpec::Container(name) => return Err(refuse_without_platform(name)),
    })
}

fn refuse_without_platform(container: &str) -> HostError {
    let reason = "name the cluster by its StatefulSet or its containers".to_owned();
    HostError::Unreachable { host: container.to_owned(), reason: ErrorChain::msg(reason) }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandOutput {
    /// Exit code as in a shell: 128 + n after signal n, 127 if the command does not exist, 126 if it cannot be executed.
    pub code: i32,
    /// The first [`OUTPUT_LIMIT`] bytes of its standard output.
    pub stdout: Vec<u8>,
    /// The last [`STDERR_LIMIT`] bytes of its standard error.
    pub stderr: Vec<u8>,
    /// Whether `stdout` is incomplete.
    pub truncated: bool,
}

pub const OUTPUT_LIMIT: usize = 1 << 20;

pub const STDERR_LIMIT: usize = 16 << 10;

impl CommandOutput {
    /// The command's standard error without secrets, so that it may be quoted.
    pub fn messages(&self) -> String {
        crate::quote::secrets::hide_secrets(String::from_utf8_lossy(&self.stderr).trim())
    }

    /// [`HostError::Failed`] if the exit code is not 0.
    pub fn require_success(
        self,
        host: &(impl Host + ?Sized),
        argv: &[OsString],
    ) -> Result<CommandOutput, HostError> {
        if self.code == 0 {
            return Ok(self);
        }
        Err(HostError::Failed {
            host: host.name().to_owned(),
            argv0: argv.first().map(|word| word.to_string_lossy().into_owned()).unwrap_or_default(),
            code: self.code,
            stderr: self.messages(),
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileStat {
    pub kind: FileKind,
    /// Size in bytes.
    pub size: u64,
    /// Permission bits with setuid, setgid and sticky.
    pub mode: u32,
    pub uid: u32,
    pub gid: u32,
    /// `dev` and `ino` identify the file.
    pub dev: u64,
    pub ino: u64,
    pub mtime: jiff::Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileKind {
    File,
    Directory,
    Link,
    /// A socket, a pipe or a device.
    Other,
}

impl FileKind {
    /// Reads the type bits of `st_mode`.
    fn from_mode(raw: u32) -> FileKind {
        match raw & 0o170_000 {
            0o100_000 => FileKind::File,
            0o040_000 => FileKind::Directory,
            0o120_000 => FileKind::Link,
            _ => FileKind::Other,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub enum FileContent<'a> {
    Bytes(&'a [u8]),
    /// The content of a file on this machine, of any size.
    File(&'a Path),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner {
    pub uid: u32,
    pub gid: u32,
}

fn parent_dir(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// Directories that do not exist are compared by name.
pub async fn is_same_dir(host: &dyn Host, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError> {
    let real = |path: PathBuf| async move {
        match host.real_path(&path, deadline).await {
            Ok(real) => Ok(Some(real)),
            Err(HostError::NotFound(_)) => Ok(None),
            Err(error) => Err(error),
        }
    };
    Ok(match tokio::try_join!(real(a.to_owned()), real(b.to_owned()))? {
        (None, None) => a.components().eq(b.components()),
        (a, b) => a == b,
    })
}
