//! Paths of a server that has a file system of its own, such as one in a container, as its host has them.

use super::Host;
use super::mounts::{Mount, read_mounts};
use crate::deadline::Deadline;
use std::path::{Path, PathBuf};

/// Bytes of a table of mounts: it has some hundred lines.
const MOUNTS_LIMIT: u64 = 1 << 20;

/// Pairs of a mount point that the server sees and the same directory on the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathMap(Vec<(PathBuf, PathBuf)>);

impl Default for PathMap {
    /// The map for a server that sees the files of its host.
    fn default() -> PathMap {
        PathMap(vec![("/".into(), "/".into())])
    }
}

impl PathMap {
    pub fn new(pairs: Vec<(PathBuf, PathBuf)>) -> PathMap {
        PathMap(pairs)
    }

    /// A process may have mounts of its own, in a container or through its unit.
    pub async fn of_process(host: &dyn Host, pid: u32, deadline: Deadline) -> PathMap {
        let read = async |of: &str| {
            host.read_file(Path::new(&format!("/proc/{of}/mountinfo")), MOUNTS_LIMIT, deadline)
                .await
                .unwrap_or_default()
        };
        let its = read(&pid.to_string()).await;
        let own = read("self").await;
        // If the mounts of the process may not be read, its files are out of reach too.
        if its == own || its.is_empty() { PathMap::default() } else { PathMap::from_mounts(&its, &own) }
    }

    /// Compares `/proc/PID/mountinfo` of the server with that of the host: the same directory of the same file system is
    /// the same, wherever it is mounted.
    pub fn from_mounts(server: &[u8], host: &[u8]) -> PathMap {
        let host: Vec<Mount> = read_mounts(host).collect();
        let find = |mount: &Mount| {
            let holders = host
                .iter()
                .filter(|on_host| on_host.device == mount.device && mount.root.starts_with(&on_host.root));
            let holder = holders.max_by_key(|on_host| on_host.root.components().count())?;
            let below = mount.root.strip_prefix(&holder.root).ok()?;
            Some((mount.point.clone(), join(&holder.point, below)))
        };
        PathMap(read_mounts(server).filter_map(|mount| find(&mount)).collect())
    }

    /// Directories and files of the host that the server sees at its mount points.
    pub fn host_paths(&self) -> impl Iterator<Item = &Path> {
        self.0.iter().map(|(_, outside)| outside.as_path())
    }

    /// `None` if the host cannot see it.
    pub fn to_host(&self, path: &Path) -> Option<PathBuf> {
        let above = self.0.iter().filter(|(inside, _)| path.starts_with(inside));
        // If several mounts have the same mount point, the last one hides the others.
        let (inside, outside) = above.max_by_key(|(inside, _)| inside.components().count())?;
        Some(join(outside, path.strip_prefix(inside).ok()?))
    }
}

/// Joins the paths without the trailing slash that an empty path would add.
fn join(dir: &Path, below: &Path) -> PathBuf {
    if below.as_os_str().is_empty() { dir.to_owned() } else { dir.join(below) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_deepest_mount_decides() {
        let map = PathMap::new(vec![
            ("/".into(), "/run/rootfs".into()),
            ("/var/lib/etcd".into(), "/srv/etcd".into()),
        ]);
        assert_eq!(map.to_host(Path::new("/var/lib/etcd")), Some("/srv/etcd".into()));
        assert_eq!(map.to_host(Path::new("/var/lib/etcd/member")), Some("/srv/etcd/member".into()));
        assert_eq!(map.to_host(Path::new("/etc/x")), Some("/run/rootfs/etc/x".into()));
        assert_eq!(PathMap::new(vec![("/data".into(), "/srv".into())]).to_host(Path::new("/etc")), None);
        assert_eq!(PathMap::default().to_host(Path::new("/etc")), Some("/etc".into()));
    }

    #[test]
    fn a_directory_is_the_same_wherever_it_is_mounted() {
        let host = b"22 1 254:0 / / rw - ext4 /dev/vda rw\n\
            30 22 254:16 / /srv/fast rw - ext4 /dev/vdb rw\n\
            40 22 0:55 / /run/containerd/x/rootfs rw - overlay overlay rw\n";
        let server = b"90 80 0:55 / / rw - overlay overlay rw\n\
            91 90 254:0 /var/lib/etcd /data rw - ext4 /dev/vda rw\n\
            92 90 254:16 /wal /wal rw - ext4 /dev/vdb rw\n\
            93 90 0:99 / /secret rw - tmpfs tmpfs rw\n";
        let map = PathMap::from_mounts(server, host);
        let on_host = |path: &str| map.to_host(Path::new(path)).map(|path| path.display().to_string());
        assert_eq!(on_host("/data/member").as_deref(), Some("/var/lib/etcd/member"));
        assert_eq!(on_host("/wal").as_deref(), Some("/srv/fast/wal"));
        assert_eq!(on_host("/usr/bin/etcd").as_deref(), Some("/run/containerd/x/rootfs/usr/bin/etcd"));
        assert_eq!(
            PathMap::from_mounts(host, host).to_host(Path::new("/srv/fast/a")),
            Some("/srv/fast/a".into())
        );
    }
}
