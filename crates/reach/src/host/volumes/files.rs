//! The operations of a host, made of the helper's calls.

use super::VolumeHost;
use super::session::{Call, Reply, Request, Sink, read_number};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::host::local::{check_path, two_path_operation};
use crate::host::{
    CommandOutput, FileContent, FileKind, FileStat, Host, HostError, HostOperation, Owner, Process,
    ProcessId, Signal, mounts, parent_dir,
};
use crate::trust;
use crate::value::format_hex;
use async_trait::async_trait;
use std::ffi::OsString;
use std::fs::File;
use std::io::Read;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

/// More entries than any data directory has.
const MAX_ENTRIES: usize = 100_000;

const WHOLE_FILE: u64 = i64::MAX as u64;

fn to_word(path: &Path) -> &[u8] {
    path.as_os_str().as_bytes()
}

/// Parses a `struct statx`.
fn parse_stat(bytes: &[u8]) -> FileStat {
    let number = |at, width| read_number(bytes, at, width);
    let mode = number(28, 2) as u32;
    FileStat {
        kind: FileKind::from_mode(mode),
        size: number(40, 8),
        mode: mode & 0o7777,
        uid: number(20, 4) as u32,
        gid: number(24, 4) as u32,
        dev: crate::os::join_device(number(136, 4) as u32, number(140, 4) as u32),
        ino: number(32, 8),
        mtime: jiff::Timestamp::new(number(112, 8) as i64, number(120, 4) as i32).unwrap_or_default(),
    }
}

/// Parses `struct linux_dirent64` records. The length of a record is at byte 16, and its name at byte 19.
fn parse_names(mut bytes: &[u8]) -> Vec<OsString> {
    let mut names = Vec::new();
    while let length @ 20.. = read_number(bytes, 16, 2) as usize
        && let Some((entry, rest)) = bytes.split_at_checked(length)
    {
        let name = entry[19..].split(|byte| *byte == 0).next().unwrap_or_default();
        // A name with a slash would lead out of a copy.
        if !matches!(name, b"" | b"." | b"..") && !name.contains(&b'/') {
            names.push(OsString::from_vec(name.to_vec()));
        }
        bytes = rest;
    }
    names.sort();
    names
}

impl VolumeHost {
    async fn call(
        &self,
        call: Call,
        doing: &'static str,
        path: &Path,
        numbers: [u64; 2],
        deadline: Deadline,
    ) -> Result<Reply, HostError> {
        let operation = HostOperation::on_path(&self.container, doing, path);
        check_path(path, &operation)?;
        self.send(&operation, Request { numbers, ..Request::new(call, vec![to_word(path)]) }, deadline).await
    }

    async fn call_with_two(
        &self,
        call: Call,
        doing: &'static str,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = two_path_operation(&self.container, doing, from, to);
        check_path(from, &operation).and(check_path(to, &operation))?;
        self.send(&operation, Request::new(call, vec![to_word(from), to_word(to)]), deadline).await.map(drop)
    }

    async fn sync(&self, path: &Path, deadline: Deadline) -> Result<(), HostError> {
        self.call(Call::Sync, "sync", path, [0; 2], deadline).await.map(drop)
    }

    /// Each directory before what is in it.
    pub(in crate::host) async fn list_tree(
        &self,
        top: &Path,
        deadline: Deadline,
    ) -> Result<Vec<(PathBuf, FileStat)>, HostError> {
        let operation = || HostOperation::on_path(&self.container, "list", top);
        let mut found = Vec::new();
        let mut next = vec![top.to_owned()];
        while let Some(path) = next.pop() {
            let stat = self.stat(&path, deadline).await?.ok_or_else(|| HostError::NotFound(operation()))?;
            if stat.kind == FileKind::Directory {
                next.extend(self.list_dir(&path, deadline).await?.into_iter().map(|name| path.join(name)));
            }
            found.push((path, stat));
            if found.len() + next.len() > MAX_ENTRIES {
                return Err(operation().refused_error(format_args!("it has more than {MAX_ENTRIES} entries")));
            }
        }
        Ok(found)
    }

    pub(in crate::host) async fn delete_tree(
        &self,
        _: &Consent,
        top: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        for (path, stat) in self.list_tree(top, deadline).await?.into_iter().rev() {
            let call = if stat.kind == FileKind::Directory { Call::RemoveDir } else { Call::Unlink };
            self.call(call, "delete", &path, [0; 2], deadline).await?;
        }
        Ok(())
    }

    /// `how` copies a file, or links it.
    async fn repeat_tree(
        &self,
        how: Call,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let is_root = self.user_id(deadline).await? == 0;
        let mut dirs = vec![parent_dir(to).to_owned()];
        for (path, stat) in self.list_tree(from, deadline).await? {
            let new: PathBuf = to.iter().chain(path.strip_prefix(from).unwrap_or(Path::new(""))).collect();
            match stat.kind {
                FileKind::File => self.call_with_two(how, "copy", &path, &new, deadline).await?,
                FileKind::Directory => {
                    self.call(Call::MakeDir, "make the directory", &new, [stat.mode.into(), 0], deadline)
                        .await?;
                    dirs.push(new.clone());
                }
                FileKind::Link | FileKind::Other => {
                    let operation = HostOperation::on_path(&self.container, "copy", &path);
                    return Err(operation.refused_error("it is neither a file nor a directory"));
                }
            }
            if is_root {
                let owner = [stat.uid.into(), stat.gid.into()];
                self.call(Call::ChangeOwner, "change the owner of", &new, owner, deadline).await?;
            }
        }
        for dir in dirs {
            self.sync(&dir, deadline).await?;
        }
        Ok(())
    }

    fn refuse<T>(&self, doing: &'static str, what: &str) -> Result<T, HostError> {
        Err(HostOperation::new(&self.container, doing, what).refused_error("only its volumes are reached"))
    }
}

#[async_trait]
impl Host for VolumeHost {
    fn name(&self) -> &str {
        &self.container
    }

    fn volumes(&self) -> Option<&VolumeHost> {
        Some(self)
    }

    async fn run_read_only(&self, argv: &[OsString], deadline: Deadline) -> Result<CommandOutput, HostError> {
        self.run_program(argv, deadline).await
    }

    async fn run_into(&self, _: &[OsString], _: &File, _: Deadline) -> Result<CommandOutput, HostError> {
        self.refuse("save", "the output of a program")
    }

    async fn run(
        &self,
        _: &Consent,
        argv: &[OsString],
        stdin: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<CommandOutput, HostError> {
        match stdin {
            Some(_) => self.refuse("give", "input to a program"),
            None => self.run_program(argv, deadline).await,
        }
    }

    async fn stat(&self, path: &Path, deadline: Deadline) -> Result<Option<FileStat>, HostError> {
        match self.call(Call::Stat, "access", path, [0; 2], deadline).await {
            Ok(reply) => Ok(Some(parse_stat(&reply.bytes))),
            Err(HostError::NotFound(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError> {
        Ok(parse_names(&self.call(Call::List, "list", path, [0; 2], deadline).await?.bytes))
    }

    async fn real_path(&self, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError> {
        Ok(OsString::from_vec(self.call(Call::Resolve, "resolve", path, [0; 2], deadline).await?.bytes)
            .into())
    }

    async fn read_file(&self, path: &Path, limit: u64, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        let bytes = self.read_range(path, 0, limit.saturating_add(1), deadline).await?;
        if bytes.len() as u64 > limit {
            let operation = HostOperation::on_path(&self.container, "read", path);
            return Err(operation.refused_error(format_args!("larger than {limit} bytes")));
        }
        Ok(bytes)
    }

    async fn read_head(&self, path: &Path, length: u64, deadline: Deadline) -> Result<Vec<u8>, HostError> {
        self.read_range(path, 0, length, deadline).await
    }

    async fn read_range(
        &self,
        path: &Path,
        offset: u64,
        length: u64,
        deadline: Deadline,
    ) -> Result<Vec<u8>, HostError> {
        let operation = HostOperation::on_path(&self.container, "read", path);
        let request =
            Request::new(Call::Read, vec![to_word(path)]).with_numbers(offset, length.min(WHOLE_FILE));
        Ok(self.send(&operation, Request { sink: Sink::Memory(length), ..request }, deadline).await?.bytes)
    }

    async fn write_range(
        &self,
        _: &Consent,
        path: &Path,
        offset: u64,
        mut bytes: &[u8],
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = HostOperation::on_path(&self.container, "write", path);
        let request = Request::new(Call::Patch, vec![to_word(path)]).with_numbers(offset, bytes.len() as u64);
        self.send(&operation, Request { input: Some(&mut bytes), ..request }, deadline).await.map(drop)
    }

    async fn link_trees(
        &self,
        _: &Consent,
        paths: &[PathBuf],
        dir: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        for path in paths {
            self.repeat_tree(Call::Link, path, &dir.join(path.file_name().unwrap_or_default()), deadline)
                .await?;
        }
        Ok(())
    }

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError> {
        let operation = HostOperation::on_path(&self.container, "fetch", path);
        let request = Request::new(Call::Read, vec![to_word(path)]).with_numbers(0, WHOLE_FILE);
        self.send(&operation, Request { sink: Sink::File(into), ..request }, deadline).await.map(drop)
    }

    async fn free_space(&self, path: &Path, deadline: Deadline) -> Result<u64, HostError> {
        Ok(self.call(Call::Space, "measure the space at", path, [0; 2], deadline).await?.value)
    }

    async fn sha256(&self, path: &Path, deadline: Deadline) -> Result<String, HostError> {
        Ok(format_hex(&self.call(Call::Hash, "hash", path, [0; 2], deadline).await?.bytes))
    }

    async fn same_filesystem(&self, a: &Path, b: &Path, deadline: Deadline) -> Result<bool, HostError> {
        let table = self.read_file(Path::new("/proc/self/mountinfo"), 1 << 20, deadline).await?;
        let (a, b) = (self.real_path(a, deadline).await?, self.real_path(b, deadline).await?);
        Ok(mounts::find_mount_id(&table, &a) == mounts::find_mount_id(&table, &b))
    }

    async fn is_locked(&self, path: &Path, deadline: Deadline) -> Result<bool, HostError> {
        Ok(self.call(Call::Locked, "see locks on", path, [0; 2], deadline).await?.value != 0)
    }

    async fn lock_holders(&self, _: &Path, _: Deadline) -> Result<Vec<u32>, HostError> {
        self.refuse("list", "processes")
    }

    async fn user_id(&self, deadline: Deadline) -> Result<u32, HostError> {
        let operation = HostOperation::new(&self.container, "ask for", "the user");
        Ok(self.send(&operation, Request::new(Call::User, Vec::new()), deadline).await?.value as u32)
    }

    async fn list_processes(&self, _: &[&str], _: Deadline) -> Result<Vec<Process>, HostError> {
        self.refuse("list", "processes")
    }

    async fn write_new_file(
        &self,
        consent: &Consent,
        path: &Path,
        content: FileContent<'_>,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let operation = HostOperation::on_path(&self.container, "write", path);
        if self.stat(path, deadline).await?.is_some() {
            return Err(HostError::Exists(operation));
        }
        let (length, mut input): (u64, Box<dyn Read + Send>) = match content {
            FileContent::Bytes(bytes) => (bytes.len() as u64, Box::new(bytes)),
            FileContent::File(from) => {
                let opened = trust::open_regular(from).and_then(|file| Ok((file.metadata()?.len(), file)));
                let reading = HostOperation::on_path("localhost", "read", from);
                let (length, file) = opened.map_err(|error| reading.error_from(error.into()))?;
                (length, Box::new(file))
            }
        };
        let suffix = super::make_random_name().map_err(|why| operation.clone().refused_error(why))?;
        let temporary = parent_dir(path).join(format!(".{suffix}"));
        let request = Request::new(Call::Create, vec![to_word(&temporary)]).with_numbers(mode.into(), length);
        self.send(&operation, Request { input: Some(&mut input), ..request }, deadline).await?;
        self.rename(consent, &temporary, path, deadline).await
    }

    async fn rename(&self, _: &Consent, from: &Path, to: &Path, deadline: Deadline) -> Result<(), HostError> {
        self.call_with_two(Call::Rename, "rename", from, to, deadline).await?;
        if parent_dir(from) != parent_dir(to) {
            self.sync(parent_dir(from), deadline).await?;
        }
        self.sync(parent_dir(to), deadline).await
    }

    /// Links, and extended attributes, are not copied: no server makes them.
    async fn copy_tree(
        &self,
        _: &Consent,
        from: &Path,
        to: &Path,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        self.repeat_tree(Call::Copy, from, to, deadline).await
    }

    async fn make_dir(
        &self,
        _: &Consent,
        path: &Path,
        mode: u32,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        self.call(Call::MakeDir, "make the directory", path, [mode.into(), 0], deadline).await?;
        self.sync(parent_dir(path), deadline).await
    }

    async fn remove_empty_dir(&self, _: &Consent, path: &Path, deadline: Deadline) -> Result<(), HostError> {
        self.call(Call::RemoveDir, "remove the directory", path, [0; 2], deadline).await?;
        self.sync(parent_dir(path), deadline).await
    }

    /// A helper that is not root has the user of the member, who owns what it has made.
    async fn chown_tree(
        &self,
        _: &Consent,
        path: &Path,
        owner: Owner,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        if self.user_id(deadline).await? != 0 {
            return Ok(());
        }
        for (path, stat) in self.list_tree(path, deadline).await? {
            let numbers = [owner.uid.into(), owner.gid.into()];
            self.call(Call::ChangeOwner, "change the owner of", &path, numbers, deadline).await?;
            if matches!(stat.kind, FileKind::File | FileKind::Directory) {
                self.sync(&path, deadline).await?;
            }
        }
        Ok(())
    }

    async fn chmod(&self, _: &Consent, path: &Path, mode: u32, deadline: Deadline) -> Result<(), HostError> {
        self.call(Call::ChangeMode, "change the mode of", path, [mode.into(), 0], deadline).await?;
        self.sync(path, deadline).await
    }

    async fn send_signal(&self, _: &Consent, _: ProcessId, _: Signal, _: Deadline) -> Result<(), HostError> {
        self.refuse("signal", "a process")
    }
}
