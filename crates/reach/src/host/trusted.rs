//! Protection against processes and programs of other users: which processes are a member's server, and which programs
//! quorate runs. The rules are the same on this machine and over SSH.

use super::{FileKind, FileStat, Host, HostError, Process};
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::quote::shell_join;
use crate::trust::{ForeignWriter, PathEntry, SETTINGS_LIMIT, SystemAccounts, TrustedUsers};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The real path of a program, if only root and quorate's user on that host can change the file and the directories above
/// it. The error says why not, and what to do.
pub async fn resolve_program(
    host: &dyn Host,
    path: &Path,
    deadline: Deadline,
) -> Result<PathBuf, ErrorChain> {
    let (real, writer) = find_foreign_writer(host, path, None, deadline).await?;
    match writer {
        None => Ok(real),
        Some(writer) => Err(format_err!(
            "{} is not run, because another user could have changed it: {writer} on {}; run `{} {}` there, or \
             declare a program that you trust as `program` of the member in the config file",
            real.display(),
            host.name(),
            writer.repair_command(),
            shell_join(&[writer.path().display().to_string()])
        )),
    }
}

/// Whether only root, quorate's user on that host and the user of the server can change a file and the directories above
/// it. The error says why not.
pub async fn check_server_file(
    host: &dyn Host,
    path: &Path,
    server_user: Option<u32>,
    deadline: Deadline,
) -> Result<(), ErrorChain> {
    let (_, writer) = find_foreign_writer(host, path, server_user, deadline).await?;
    writer.map_or(Ok(()), |writer| Err(writer.into()))
}

/// The real path, and who else can change what is there.
async fn find_foreign_writer(
    host: &dyn Host,
    path: &Path,
    also_trusted: Option<u32>,
    deadline: Deadline,
) -> Result<(PathBuf, Option<ForeignWriter>), ErrorChain> {
    let real = host.real_path(path, deadline).await?;
    let users = TrustedUsers::root_and_user(host.user_id(deadline).await?);
    let users = also_trusted.into_iter().fold(users, TrustedUsers::with_user);
    for path in real.ancestors() {
        let found = host.stat(path, deadline).await?;
        let found = found.with_context(|| format!("{} no longer exists", path.display()))?;
        let entry = trust_entry(path, &found);
        if let Some(writer) = users.find_foreign_writer(std::slice::from_ref(&entry)) {
            let alone = users.clone().with_group(found.gid);
            if alone.find_foreign_writer(&[entry]).is_none()
                && has_empty_group(host, path, &found, &users, deadline).await
            {
                continue;
            }
            return Ok((real, Some(writer)));
        }
    }
    Ok((real, None))
}

/// Whether only trusted users are in the group of a file: on Debian, `staff` may write to /usr/local, and has no members.
async fn has_empty_group(
    host: &dyn Host,
    path: &Path,
    found: &FileStat,
    users: &TrustedUsers,
    deadline: Deadline,
) -> bool {
    // The users of macOS are not in /etc/passwd.
    if host.is_local() && !crate::os::IS_LINUX {
        return false;
    }
    // With an access control list, the group's bits are its mask.
    let argv = ["ls", "-ld", "--"].map(OsString::from).into_iter().chain([path.as_os_str().to_owned()]);
    let listed = host.run_read_only(&argv.collect::<Vec<_>>(), deadline).await;
    if !listed.is_ok_and(|listed| listed.code == 0 && listed.stdout.get(10).is_some_and(|mark| *mark != b'+'))
    {
        return false;
    }
    let read = async |path: &str| {
        let bytes = host.read_file(Path::new(path), SETTINGS_LIMIT, deadline).await.unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    };
    let accounts = SystemAccounts::new(read("/etc/passwd").await, read("/etc/group").await);
    accounts.has_only_trusted_members(found.gid, users)
}

fn trust_entry(path: &Path, found: &FileStat) -> PathEntry {
    let uid = found.uid;
    let gid = found.gid;
    let mode = found.mode;
    PathEntry { path: path.to_owned(), uid, gid, mode, is_directory: found.kind == FileKind::Directory }
}

/// The data directory of a server, and the files that it locks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerData {
    pub dir: PathBuf,
    /// At least one of these databases exists. bbolt locks each with flock(2).
    pub databases: Vec<PathBuf>,
}

impl ServerData {
    pub fn for_etcd(dir: &Path) -> ServerData {
        ServerData { dir: dir.to_owned(), databases: vec![dir.join("member/snap/db")] }
    }

    /// Covers both of Consul's log stores.
    pub fn for_consul(dir: &Path) -> ServerData {
        let databases = ["raft/raft.db", "raft/wal/wal-meta.db"].map(|file| dir.join(file));
        ServerData { dir: dir.to_owned(), databases: databases.into() }
    }
}

/// Processes that look like a member's server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ServerProcesses {
    /// They run as root or as the owner of the data, and hold the lock of the database.
    pub proven: Vec<Process>,
    /// They run as such a user, but without the lock: a server that is starting or stopping. Its arguments and environment
    /// are not trusted.
    pub unlocked: Vec<Process>,
    /// Why a process of another user may still be the server.
    pub doubtful: Option<String>,
}

impl ServerProcesses {
    /// The processes that certainly belong to the member.
    pub fn running(&self) -> impl Iterator<Item = &Process> {
        self.proven.iter().chain(&self.unlocked)
    }
}

/// Finds the server of this data among processes that look like it. A process of another user that does not hold the lock
/// is ignored, because any user can start one.
pub async fn identify_server_processes(
    host: &dyn Host,
    candidates: Vec<Process>,
    data: &ServerData,
    deadline: Deadline,
) -> Result<ServerProcesses, HostError> {
    let mut found = ServerProcesses::default();
    if candidates.is_empty() {
        return Ok(found);
    }
    let owners = DataOwners::read_owners(host, data, deadline).await?;
    let mut holders = Vec::new();
    for database in &data.databases {
        holders.extend(ignore_missing(host.lock_holders(database, deadline).await)?.unwrap_or_default());
    }
    for process in candidates {
        let pid = process.id.pid;
        let uid = process.uid;
        let holds = holders.contains(&pid);
        let dir = data.dir.display();
        match (owners.contains(uid), holds) {
            (true, true) => found.proven.push(process),
            (true, false) => found.unlocked.push(process),
            (false, true) => {
                found.doubtful = Some(format!(
                    "process {pid} of user {uid} holds the lock of the database in {dir}, which does not belong to that user"
                ));
            }
            (false, false) if owners.0.is_empty() => {
                found.doubtful = Some(format!(
                    "process {pid} of user {uid} looks like its server, but {dir} cannot be read, so its owner is unknown"
                ));
            }
            (false, false) => {}
        }
    }
    Ok(found)
}

/// Owners of the directory and of the databases. They differ if the server can write to the directory through its group.
struct DataOwners(Vec<u32>);

impl DataOwners {
    async fn read_owners(
        host: &dyn Host,
        data: &ServerData,
        deadline: Deadline,
    ) -> Result<DataOwners, HostError> {
        let mut owners = Vec::new();
        for path in std::iter::once(&data.dir).chain(&data.databases) {
            let Some(real) = ignore_missing(host.real_path(path, deadline).await)? else { continue };
            owners.extend(ignore_missing(host.stat(&real, deadline).await)?.flatten().map(|found| found.uid));
        }
        Ok(DataOwners(owners))
    }

    fn contains(&self, uid: u32) -> bool {
        uid == 0 || self.0.contains(&uid)
    }
}

/// `None` if the path does not exist or cannot be read.
fn ignore_missing<T>(found: Result<T, HostError>) -> Result<Option<T>, HostError> {
    match found {
        Ok(found) => Ok(Some(found)),
        Err(HostError::NotFound(_) | HostError::Permission(_)) => Ok(None),
        Err(error) => Err(error),
    }
}
