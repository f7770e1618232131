//! Deleting a file or a directory with all that is in it, and what has to be known before. No link is followed.

use super::local::check_path;
use super::{Host, HostError, HostOperation, mounts, parent_dir};
use crate::consent::Consent;
use crate::deadline::Deadline;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Size limit of the table of mounts in bytes. A node of Kubernetes has thousands of mounts.
const MOUNTS_LIMIT: u64 = 16 << 20;

/// The open files and working directories of all processes that have `$1` in their path. `find` fails for each process that ends
/// meanwhile.
const OPEN_FILES: &str = r#"
find /proc/[0-9]*/fd /proc/[0-9]*/cwd -maxdepth 1 -type l -printf '%l\0' 2>/dev/null | grep -zF -e "$1"
exit 0
"#;

/// Why a tree must not be deleted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TreeUse {
    #[error("{} is a mount point", .0.display())]
    MountPoint(PathBuf),
    #[error("it is mounted at {}", .0.display())]
    MountedAt(PathBuf),
    #[error("a server has locked {}", .0.display())]
    Locked(PathBuf),
    #[error("a process has {} open", .0.display())]
    Open(PathBuf),
}

/// About how many bytes it takes. Files that have a second name elsewhere count too.
pub async fn measure_tree(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<u64, HostError> {
    if let Some(volumes) = host.volumes() {
        let entries = volumes.list_tree(path, deadline).await?;
        return Ok(entries.iter().fold(0, |sum, (_, stat)| stat.size.saturating_add(sum)));
    }
    let operation = HostOperation::on_path(host.name(), "measure", path);
    let argv = ["du".into(), "-skx".into(), check_path(path, &operation)?.into()];
    let printed = host.run_read_only(&argv, deadline).await?.require_success(host, &argv)?.stdout;
    let kib =
        String::from_utf8_lossy(&printed).split_whitespace().next().and_then(|kib| kib.parse::<u64>().ok());
    kib.map(|kib| kib.saturating_mul(1024)).ok_or_else(|| operation.refused_error("du has printed no size"))
}

/// The path with the links above it resolved, as the kernel reports it.
pub async fn resolve_parent(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError> {
    Ok(host.real_path(parent_dir(path), deadline).await?.join(path.file_name().unwrap_or_default()))
}

pub async fn find_tree_use(
    host: &dyn Host,
    path: &Path,
    deadline: Deadline,
) -> Result<Option<TreeUse>, HostError> {
    let path = resolve_parent(host, path, deadline).await?;
    if crate::os::IS_LINUX || !host.is_local() {
        let table = host.read_file(Path::new("/proc/self/mountinfo"), MOUNTS_LIMIT, deadline).await?;
        if let Some(mount) = find_mount(&table, &path) {
            return Ok(Some(mount));
        }
    }
    for file in list_lockable_files(host, &path, deadline).await? {
        if host.is_locked(&file, deadline).await? {
            return Ok(Some(TreeUse::Locked(file)));
        }
    }
    // A helper sees no process of its member.
    if host.volumes().is_some() {
        return Ok(None);
    }
    // ZooKeeper locks nothing.
    let argv = ["sh".into(), "-c".into(), OPEN_FILES.into(), "sh".into(), path.clone().into()];
    let open = list_printed_paths(host, &argv, deadline).await?;
    Ok(open.into_iter().find(|file| file.starts_with(&path)).map(TreeUse::Open))
}

/// Stays on the file system of the path. After an error, a part of the tree is left. Nothing is synced.
pub async fn delete_tree(
    host: &dyn Host,
    consent: &Consent,
    path: &Path,
    deadline: Deadline,
) -> Result<(), HostError> {
    if let Some(volumes) = host.volumes() {
        return volumes.delete_tree(consent, path, deadline).await;
    }
    let path = check_path(path, &HostOperation::on_path(host.name(), "delete", path))?;
    let argv = ["find".into(), path.into(), "-xdev".into(), "-depth".into(), "-delete".into()];
    host.run(consent, &argv, None, deadline).await?.require_success(host, &argv).map(drop)
}

fn find_mount(table: &[u8], path: &Path) -> Option<TreeUse> {
    let mounts: Vec<_> = mounts::read_mounts(table).collect();
    if let Some(mount) = mounts.iter().find(|mount| mount.point.starts_with(path)) {
        return Some(TreeUse::MountPoint(mount.point.clone()));
    }
    let above = mounts.iter().filter(|mount| path.starts_with(&mount.point));
    let own = above.max_by_key(|mount| mount.point.as_os_str().len())?;
    let in_file_system = own.root.join(path.strip_prefix(&own.point).ok()?);
    let bound =
        mounts.iter().find(|mount| mount.device == own.device && mount.root.starts_with(&in_file_system));
    bound.map(|mount| TreeUse::MountedAt(mount.point.clone()))
}

/// The databases of etcd, Consul and Vault, and the log of etcd.
async fn list_lockable_files(
    host: &dyn Host,
    top: &Path,
    deadline: Deadline,
) -> Result<Vec<PathBuf>, HostError> {
    if let Some(volumes) = host.volumes() {
        let is_lockable = |path: &Path| {
            path.ends_with("db") || path.extension().is_some_and(|end| end == "db" || end == "wal")
        };
        let entries = volumes.list_tree(top, deadline).await?.into_iter();
        let files = entries.filter(|(path, stat)| stat.kind == super::FileKind::File && is_lockable(path));
        return Ok(files.map(|(path, _)| path).collect());
    }
    let tests =
        "-xdev -type f ( -name db -o -name *.db -o -name *.wal ) -print0".split(' ').map(OsString::from);
    let argv: Vec<OsString> = ["find".into(), top.into()].into_iter().chain(tests).collect();
    list_printed_paths(host, &argv, deadline).await
}

async fn list_printed_paths(
    host: &dyn Host,
    argv: &[OsString],
    deadline: Deadline,
) -> Result<Vec<PathBuf>, HostError> {
    let output = host.run_read_only(argv, deadline).await?.require_success(host, argv)?;
    if output.truncated {
        return Err(HostOperation::new(host.name(), "list", "files").refused_error("there are too many"));
    }
    let paths = output.stdout.split(|byte| *byte == 0).filter(|path| !path.is_empty());
    Ok(paths.map(|path| OsStr::from_bytes(path).into()).collect())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::consent::ConsentRequest;
    use crate::host::local::LocalHost;
    use std::fs::{self, File};
    use std::time::Duration;

    /// The tests of each kind of host run this check.
    pub(in crate::host) async fn check_deletion(host: &dyn Host) {
        let dir = tempfile::tempdir().expect("a directory");
        let dir = dir.path().canonicalize().expect("its path");
        let consent =
            Consent::obtain(ConsentRequest { what: "", word: "", yes: true }, |_| Ok(None)).expect("given");
        let deadline = Deadline::after(Duration::from_secs(60));
        let [old, live] = ["old [a]*", "live"].map(|name| dir.join(name));
        fs::create_dir_all(old.join("snap")).and(fs::create_dir(&live)).expect("made");
        fs::write(old.join("snap/db"), [7; 100_000])
            .and(fs::write(live.join("db"), "live"))
            .expect("written");
        std::os::unix::fs::symlink(&live, old.join("link")).expect("linked");

        let bytes = measure_tree(host, &old, deadline).await.expect("measured");
        assert!((100_000..200_000).contains(&bytes), "{bytes}");
        let [old_db, live_db] =
            [old.join("snap/db"), live.join("db")].map(|db| File::open(db).expect("a file"));
        live_db.lock().expect("locked");
        old_db.lock().expect("locked");
        let found = find_tree_use(host, &old, deadline).await.expect("seen");
        assert_eq!(found, Some(TreeUse::Locked(old.join("snap/db"))));

        delete_tree(host, &consent, &old, deadline).await.expect("deleted");
        assert!(!old.exists());
        assert_eq!(fs::read_to_string(live.join("db")).expect("it is left"), "live");
        delete_tree(host, &consent, &live.join("db"), deadline).await.expect("deleted");
        assert_eq!(fs::read_dir(&live).expect("it is left").count(), 0);
    }

    #[tokio::test]
    async fn a_tree_is_deleted_without_what_its_links_name() {
        check_deletion(&LocalHost).await;
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_open_file_without_a_lock_counts_only_for_its_own_tree() {
        let dir = tempfile::tempdir().expect("a directory");
        let dir = dir.path().canonicalize().expect("its path");
        let [old, longer] = ["old", "old.before"].map(|name| dir.join(name));
        fs::create_dir(&old).and(fs::create_dir(&longer)).expect("made");
        let _log = File::create(longer.join("log.1")).expect("made");
        let deadline = Deadline::after(Duration::from_secs(60));
        assert_eq!(find_tree_use(&LocalHost, &old, deadline).await.expect("seen"), None);
        let found = find_tree_use(&LocalHost, &longer, deadline).await.expect("seen");
        assert_eq!(found, Some(TreeUse::Open(longer.join("log.1"))));
    }

    #[test]
    fn a_mount_in_the_tree_or_of_the_tree_is_found() {
        let table = b"22 1 254:0 / / rw - ext4 /dev/vda rw\n\
            30 22 254:1 /etcd /srv rw - ext4 /dev/vdb rw\n\
            31 30 0:40 / /srv/a/wal rw - tmpfs tmpfs rw\n\
            32 22 254:1 /etcd/b/member /mnt rw - ext4 /dev/vdb rw\n\
            33 22 254:2 /etcd/c /opt rw - ext4 /dev/vdc rw\n";
        let find = |path: &str| find_mount(table, Path::new(path));
        assert_eq!(find("/srv/a"), Some(TreeUse::MountPoint("/srv/a/wal".into())));
        assert_eq!(find("/srv/a/wal"), Some(TreeUse::MountPoint("/srv/a/wal".into())));
        assert_eq!(find("/srv/b"), Some(TreeUse::MountedAt("/mnt".into())));
        assert_eq!((find("/srv/c"), find("/srv/a/wal/log")), (None, None));
    }
}
