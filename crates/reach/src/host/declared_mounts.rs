//! Disks that a host declares, and has not mounted. What is written below such a mount point is hidden when the disk is mounted.

use super::mounts::{read_mounts, unescape_octal};
use super::{Host, HostError};
use crate::deadline::Deadline;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

/// Prints the mounts, then the name and the text of each file, all ended by NUL. The units in /usr are left out: a distribution has
/// some there that it never starts.
const READ_TABLES: &str = r#"cat /proc/self/mountinfo || exit; printf '\0'
for file in "$1/fstab" "$1"/systemd/system/*.mount; do
    if [ -f "$file" ]; then printf '%s\0' "$file"; cat "$file" || exit; printf '\0'; fi
done"#;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeclaredMount {
    pub point: PathBuf,
    /// The fstab, or the file of a unit.
    pub file: PathBuf,
}

/// The disk that one of these directories would be on, if that disk were mounted. The directories need not exist.
pub async fn find_unmounted_disk(
    host: &dyn Host,
    dirs: &[PathBuf],
    deadline: Deadline,
) -> Result<Option<DeclaredMount>, HostError> {
    find_by_tables(host, Path::new("/etc"), dirs, deadline).await
}

async fn find_by_tables(
    host: &dyn Host,
    etc: &Path,
    dirs: &[PathBuf],
    deadline: Deadline,
) -> Result<Option<DeclaredMount>, HostError> {
    let argv = ["sh".into(), "-c".into(), READ_TABLES.into(), "sh".into(), etc.into()];
    let tables = host.run_read_only(&argv, deadline).await?.require_success(host, &argv)?.stdout;
    let mut parts = tables.split(|byte| *byte == 0);
    let mounted: Vec<PathBuf> =
        read_mounts(parts.next().unwrap_or_default()).map(|mount| mount.point).collect();
    let mut missing = Vec::new();
    while let (Some(file), Some(text)) = (parts.next(), parts.next()) {
        missing.extend(parse_table(Path::new(OsStr::from_bytes(file)), text));
    }
    // In a chroot, the root is in no line of the mounts.
    missing.retain(|declared| declared.point.parent().is_some() && !mounted.contains(&declared.point));
    if missing.is_empty() {
        return Ok(None);
    }
    // A link to a disk that is not mounted leads nowhere.
    let paths = dirs.iter().chain(missing.iter().map(|declared| &declared.point));
    let argv: Vec<OsString> =
        ["realpath", "-mz", "--"].map(OsString::from).into_iter().chain(paths.map(OsString::from)).collect();
    let resolved = host.run_read_only(&argv, deadline).await?.require_success(host, &argv)?.stdout;
    let mut resolved = resolved.split(|byte| *byte == 0).map(|path| Path::new(OsStr::from_bytes(path)));
    let dirs: Vec<&Path> = resolved.by_ref().take(dirs.len()).collect();
    let would_hide = |point: &Path, dir: &Path| {
        dir.starts_with(point)
            && !mounted.iter().any(|other| other.starts_with(point) && dir.starts_with(other))
    };
    let found =
        missing.into_iter().zip(resolved).find(|(_, point)| dirs.iter().any(|dir| would_hide(point, dir)));
    Ok(found.map(|(declared, _)| declared))
}

fn parse_table(file: &Path, text: &[u8]) -> Vec<DeclaredMount> {
    let is_unit = file.extension().is_some_and(|end| end == "mount");
    let read_point = |line: &[u8]| {
        if is_unit {
            return Some(line.strip_prefix(b"Where")?.trim_ascii().strip_prefix(b"=")?.trim_ascii().to_vec());
        }
        let mut fields = line.split(u8::is_ascii_whitespace).filter(|field| !field.is_empty());
        let (point, options) = (fields.nth(1)?, fields.nth(1).unwrap_or_default());
        let has = |wanted: &[u8]| options.split(|byte| *byte == b',').any(|option| option == wanted);
        let is_mounted_at_boot = !has(b"noauto") || has(b"x-systemd.automount");
        is_mounted_at_boot.then(|| unescape_octal(point))
    };
    let lines =
        text.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).filter(|line| !line.starts_with(b"#"));
    let points = lines.filter_map(read_point).map(|point| PathBuf::from(OsString::from_vec(point)));
    // Swap space has `none` or `swap` there.
    points
        .filter(|point| point.is_absolute())
        .map(|point| DeclaredMount { point, file: file.to_owned() })
        .collect()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;
    use std::time::Duration;

    #[tokio::test]
    async fn a_declared_disk_above_a_directory_must_be_mounted() {
        let dir = tempfile::tempdir().expect("a directory");
        let root = dir.path();
        let find = async |path: &str| {
            let deadline = Deadline::after(Duration::from_secs(60));
            let found =
                find_by_tables(&LocalHost, root, &[root.join(path)], deadline).await.expect("it is read")?;
            Some((found.point, found.file))
        };
        assert_eq!(find("my disk/etcd").await, None, "there is no fstab");
        let (fstab, unit, at) = (root.join("fstab"), root.join("systemd/system/a.mount"), root.display());
        let lines = format!(
            "/dev/a / ext4 defaults\n/dev/b none swap sw\nproc /proc/ proc defaults\n\t#/dev/c {at}/old xfs defaults\n\
             /dev/f {at}/old xfs rw,noauto 0 0\n\
             /dev/d\t {at}/my\\040disk/ xfs nofail 0 2\nproc {at}/alias proc defaults\n"
        );
        std::fs::write(&fstab, lines).expect("written");
        std::fs::create_dir_all(root.join("systemd/system")).expect("made");
        std::fs::write(&unit, format!("[Mount]\nWhat=/dev/e\nWhere = {at}/other\n")).expect("written");
        std::os::unix::fs::symlink("my disk/etcd", root.join("link")).expect("linked");
        std::os::unix::fs::symlink("/proc", root.join("alias")).expect("linked");
        for path in ["my disk", "my disk/etcd/member", "link/member"] {
            assert_eq!(find(path).await, Some((root.join("my disk"), fstab.clone())), "{path}");
        }
        assert_eq!(find("other/zookeeper").await, Some((root.join("other"), unit)));
        for path in ["my disk2/etcd", "old/etcd", "/proc/etcd", "alias/etcd"] {
            assert_eq!(find(path).await, None, "{path}");
        }
    }
}
