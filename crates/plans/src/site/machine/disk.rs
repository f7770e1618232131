//! The data directory of a member that does not serve.

use crate::error::ErrorChain;
use crate::facts::{BackendKind, DiskState, FileFacts, FilesVerdict, Observed};
use crate::host::{Host, HostError, HostSpec};
use crate::offline::{ReadOptions, read_files};
use crate::plan::driver::free_space_near;
use crate::profile::LogFormat;
use crate::service::run_script;
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use std::path::Path;

/// Prints the owner and the path of the first of a server's files that the user `$1` may not write. Consul and ZooKeeper write
/// their identity only once.
const FOREIGN_FILE: &str = r#"
user=$1 && shift && group=$(id -g -- "$user") || exit 1
find -H "$@" -xdev \( -name lost+found -o -name '*.quorate-*' \) -prune -o ! -type l ! -user "$user" ! -perm -002 \
    ! \( -group "$group" -perm -020 \) ! \( \( -name myid -o -name node-id \) -perm -004 \) -printf '%u %p' -quit 2>/dev/null
exit 0
"#;

pub(super) async fn read_disk(
    backend: BackendKind,
    member: &DeclaredMember,
    user: Option<&str>,
    host: &dyn Host,
    deadline: Deadline,
) -> Observed<DiskState> {
    let Some(dir) = &member.data_dir else {
        return Observed::unknown("the config file has no `data_dir` of it");
    };
    let (has_data, free, foreign_file, is_log_dir_alias, is_read_only) = tokio::join!(
        has_data(backend, dir, host, deadline),
        free_space_near(host, dir, deadline),
        find_foreign_file(member, user, host, deadline),
        is_log_dir_alias(backend, member, host, deadline),
        is_read_only(dir, host, deadline),
    );
    Observed::from_result(has_data.map_err(ErrorChain::from).map(|has_data| DiskState {
        has_data,
        free_bytes: free.ok(),
        foreign_file,
        is_damaged: None,
        lists_one_server: false,
        is_log_dir_alias: is_log_dir_alias == Some(true),
        is_read_only: is_read_only == Some(true),
    }))
}

async fn is_read_only(dir: &Path, host: &dyn Host, deadline: Deadline) -> Option<bool> {
    let options =
        run_script(host, r#"findmnt -n -o OPTIONS -T "$1" | tail -n 1"#, &[dir.to_str()?], deadline).await;
    Some(options.ok()?.starts_with(b"ro,"))
}

async fn is_log_dir_alias(
    backend: BackendKind,
    member: &DeclaredMember,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<bool> {
    let logs = member.wal_dir.as_ref().filter(|_| {
        backend.profile().files.log == LogFormat::TransactionLog && member.wal_dir != member.data_dir
    })?;
    let dirs = [member.data_dir.as_ref()?.to_str()?, logs.to_str()?];
    let answer =
        run_script(host, r#"[ ! "$1/version-2" -ef "$2/version-2" ] || echo same"#, &dirs, deadline).await;
    Some(!answer.ok()?.is_empty())
}

/// A directory that was emptied has no data. One that this user may not list is taken to have some.
async fn has_data(
    backend: BackendKind,
    dir: &Path,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<bool, HostError> {
    let data = dir.join(backend.profile().files.data_sign);
    match host.list_dir(&data, deadline).await {
        Ok(names) => Ok(!names.is_empty()),
        Err(HostError::NotFound(_)) => Ok(false),
        Err(_) => Ok(host.stat(&data, deadline).await?.is_some()),
    }
}

async fn find_foreign_file(
    member: &DeclaredMember,
    user: Option<&str>,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<(String, String)> {
    let dirs = member.data_dir.iter().chain(&member.wal_dir).filter_map(|dir| dir.to_str());
    let arguments: Vec<&str> =
        std::iter::once(user?).chain(dirs.filter(|dir| dir.starts_with('/'))).collect();
    arguments.get(1)?;
    let found = run_script(host, FOREIGN_FILE, &arguments, deadline).await.ok()?;
    let found = String::from_utf8_lossy(&found);
    found.split_once(' ').map(|(owner, path)| (path.to_owned(), owner.to_owned()))
}

/// Adds what `inspect` finds, unless the files are on another machine, or take too long to read.
pub async fn inspect_disk(
    disk: &mut DiskState,
    member: &DeclaredMember,
    now: jiff::Timestamp,
    deadline: Deadline,
) {
    let Some(dir) = member.data_dir.clone().filter(|_| member.host == Some(HostSpec::Local)) else { return };
    let log_dir = member.wal_dir.clone();
    let read = move || read_files(&dir, ReadOptions { log_dir: log_dir.as_deref(), now }).ok();
    let Some(Ok(Some(files))) = deadline.run(tokio::task::spawn_blocking(read)).await else { return };
    disk.lists_one_server = matches!(&files, FileFacts::Vault(files) if files.data.as_ref().is_some_and(|data| data.servers.len() == 1));
    disk.is_damaged = match files.verdict() {
        FilesVerdict::Sound => Some(false),
        FilesVerdict::Damaged => Some(true),
        FilesVerdict::Undecided => None,
    };
}
