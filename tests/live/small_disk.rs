//! A file system in memory that a test can fill.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Each tmpfs counts its inodes from 1, and on a tmpfs quorate finds locks by the inode alone (`host/locks.rs`). The locks of
/// other tests must not look like locks on this disk.
fn skip_inodes(disk: &Path) {
    let slot = crate::common::variable("NEXTEST_TEST_GLOBAL_SLOT").and_then(|slot| slot.parse().ok());
    for _ in 0..20_000 + slot.unwrap_or(0) * 1000 {
        tempfile::tempfile_in(disk).expect("an inode");
    }
}

/// Unmounted when dropped.
pub(crate) struct SmallDisk {
    pub(crate) path: PathBuf,
}

impl SmallDisk {
    pub(crate) fn mount(path: &Path, size: &str) -> SmallDisk {
        crate::needs::root();
        std::fs::create_dir_all(path).expect("a directory");
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", &format!("size={size}"), "tmpfs"]).arg(path);
        assert!(mount.status().expect("mount runs").success(), "cannot mount {}", path.display());
        skip_inodes(path);
        SmallDisk { path: path.to_owned() }
    }

    /// Leaves no byte free.
    pub(crate) fn fill(&self) {
        let mut options = std::fs::File::options();
        let file = options.create(true).append(true).open(self.path.join("filler"));
        let mut file = file.expect("a file");
        let piece = vec![1; 64 << 10];
        while file.write_all(&piece).is_ok() {}
        while file.write_all(&[1]).is_ok() {}
    }

    pub(crate) fn make_room(&self) {
        std::fs::remove_file(self.path.join("filler")).expect("there");
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.path).output();
    }
}
