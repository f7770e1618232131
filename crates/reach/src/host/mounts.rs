//! `/proc/PID/mountinfo`. A rename works only within one mount, and two mounts can have the same device number (bind
//! mounts). The root of a container consists of the layers of its image.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

pub(super) struct Mount {
    id: u64,
    /// The device number, as `MAJOR:MINOR`.
    pub(super) device: Vec<u8>,
    /// The directory of that file system which is mounted.
    pub(super) root: PathBuf,
    pub(super) point: PathBuf,
}

pub(super) fn read_mounts(mountinfo: &[u8]) -> impl Iterator<Item = Mount> {
    mountinfo.split(|byte| *byte == b'\n').filter_map(parse_mount)
}

/// The mount of a path without symbolic links: the deepest mount point above it. Of several on the same mount point, the
/// last one hides the others.
pub(super) fn find_mount_id(mountinfo: &[u8], path: &Path) -> Option<u64> {
    let above = read_mounts(mountinfo).filter(|mount| path.starts_with(&mount.point));
    above.max_by_key(|mount| mount.point.as_os_str().len()).map(|mount| mount.id)
}

/// The read-only layers of an overlay on `/`, the upper one first. Empty if it is another file system.
pub(super) fn find_root_layers(mountinfo: &[u8]) -> Vec<PathBuf> {
    let mut lines = mountinfo.split(|byte| *byte == b'\n');
    let is_root = |line: &&[u8]| parse_mount(line).is_some_and(|mount| mount.point == Path::new("/"));
    let root = lines.rfind(is_root);
    let options = root.and_then(|line| line.rsplit(|byte| *byte == b' ').next()).unwrap_or_default();
    let layers = options.split(|byte| *byte == b',').filter_map(|option| {
        // Since Linux 6.8, each layer can be an option of its own.
        option.strip_prefix(b"lowerdir=").or_else(|| option.strip_prefix(b"lowerdir+="))
    });
    let paths = layers.flat_map(|layers| layers.split(|byte| *byte == b':'));
    let paths = paths.map(|path| PathBuf::from(OsString::from_vec(unescape_octal(path))));
    // A runtime can give paths relative to a directory that is not known here.
    paths.take_while(|path| path.is_absolute()).collect()
}

/// `ID PARENT MAJOR:MINOR ROOT POINT …`
fn parse_mount(line: &[u8]) -> Option<Mount> {
    let mut fields = line.split(|byte| *byte == b' ');
    let id = std::str::from_utf8(fields.next()?).ok()?.parse().ok()?;
    let device = fields.nth(1)?.to_vec();
    let mut path = || Some(PathBuf::from(OsString::from_vec(unescape_octal(fields.next()?))));
    Some(Mount { id, device, root: path()?, point: path()? })
}

/// The kernel writes blank, tab, newline and backslash as three octal digits.
pub(super) fn unescape_octal(field: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(field.len());
    let mut rest = field;
    while let Some((first, after)) = rest.split_first() {
        let escape = after
            .get(..3)
            .filter(|_| *first == b'\\')
            .and_then(|digits| u8::from_str_radix(std::str::from_utf8(digits).ok()?, 8).ok());
        bytes.push(escape.unwrap_or(*first));
        rest = if escape.is_some() { &after[3..] } else { after };
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    const INFO: &[u8] = b"22 1 254:0 / / rw - ext4 /dev/vda rw\n\
        30 22 254:0 /srv/x /var/lib/e\\040tcd rw - ext4 /dev/vda rw\n\
        31 22 0:40 / /var/lib/etc rw - tmpfs tmpfs rw\n\
        33 22 0:41 / /mnt rw - tmpfs tmpfs rw\n\
        34 33 0:42 / /mnt rw - tmpfs tmpfs rw\n";

    #[test]
    fn the_deepest_and_last_mount_point_counts() {
        let id = |path: &str| find_mount_id(INFO, Path::new(path));
        assert_eq!(id("/var/lib/etcd"), Some(22), "not the one whose name only begins alike");
        assert_eq!(id("/var/lib/e tcd/member"), Some(30));
        assert_eq!(id("/var/lib/etc"), Some(31));
        assert_eq!(id("/mnt/a"), Some(34));
        assert_eq!(find_mount_id(b"", Path::new("/")), None);
    }

    #[test]
    fn the_root_of_a_container_has_the_layers_of_its_image() {
        let layers = |options: &str| {
            let line = format!("885 782 0:159 / / rw master:393 - overlay overlay rw,{options}\n");
            find_root_layers(&[INFO, line.as_bytes(), b"886 885 0:1 / /proc rw - proc proc rw\n"].concat())
        };
        let expected = ["/a/2/fs", "/a b/1/fs"].map(PathBuf::from);
        assert_eq!(layers("lowerdir=/a/2/fs:/a\\040b/1/fs,upperdir=/a/3/fs,workdir=/a/3/work"), expected);
        assert_eq!(layers("lowerdir+=/a/2/fs,lowerdir+=/a\\040b/1/fs,upperdir=/a/3/fs"), expected);
        assert!(layers("lowerdir=2/fs:1/fs").is_empty() && find_root_layers(INFO).is_empty());
    }

    #[test]
    fn procfs_core_loses_paths_and_layers() {
        use procfs_core::FromRead;
        use procfs_core::process::{MountInfo, MountInfos};
        let escaped = MountInfos::from_read(INFO).expect("valid");
        assert_eq!(escaped.0[1].mount_point, Path::new("/var/lib/e\\040tcd"));

        let latin1 = b"30 22 0:40 / /caf\xe9 rw - tmpfs tmpfs rw\n";
        assert!(MountInfos::from_read(&latin1[..]).is_err());
        assert_eq!(
            find_mount_id(latin1, Path::new(&OsString::from_vec(b"/caf\xe9/etcd".to_vec()))),
            Some(30)
        );

        let layered = MountInfo::from_line("1 0 0:1 / / rw - overlay overlay lowerdir+=/a,lowerdir+=/b")
            .expect("valid");
        assert_eq!(layered.super_options, [("lowerdir+".to_owned(), Some("/b".to_owned()))].into());
    }
}
