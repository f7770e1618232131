//! What root saves into `snapshots` of a cluster belongs to the owner of that directory. Snapshots are private files, so the user of
//! the timers could otherwise neither check nor prune them.

use crate::target::Target;
use rustix::fs::{Dir, FileType, Mode, OFlags, fstat, openat};
use std::fs::Metadata;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Owner {
    uid: u32,
    gid: u32,
}

impl Owner {
    /// `None` for any other directory than `snapshots`: its owner is not trusted with the secrets of the cluster. The owner of
    /// `snapshots` is, because that user can replace the backups from which the cluster is restored.
    pub(crate) fn find_for_backups(dir: &Path, target: &Target) -> Option<Owner> {
        let declared = target.snapshots.as_ref()?.metadata().ok()?;
        let written = dir.metadata().ok()?;
        let is_declared = (declared.dev(), declared.ino()) == (written.dev(), written.ino());
        Owner::from_metadata(&written).filter(|_| is_declared)
    }

    /// `None` unless this process is root, and the file belongs to another user.
    pub(super) fn from_metadata(about: &Metadata) -> Option<Owner> {
        let is_root = rustix::process::geteuid().is_root();
        (is_root && about.uid() != 0).then(|| Owner { uid: about.uid(), gid: about.gid() })
    }

    /// Gives the owner an open file, or an open directory with its content. An error does not cost the backup: NFS with
    /// `root_squash` refuses, and so does a container without CAP_CHOWN.
    pub(crate) fn take_over(self, item: impl AsFd) {
        let _ = self.change_tree(item.as_fd());
    }

    /// Uses descriptors only, because the owner can put links into the directory. A directory changes after its content.
    fn change_tree(self, item: BorrowedFd<'_>) -> io::Result<()> {
        let about = fstat(item)?;
        if about.st_uid != 0 {
            return Ok(());
        }
        if FileType::from_raw_mode(about.st_mode) == FileType::Directory {
            let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
            for entry in Dir::read_from(item)? {
                let entry = entry?;
                if ![c".", c".."].contains(&entry.file_name()) {
                    self.change_tree(openat(item, entry.file_name(), flags, Mode::empty())?.as_fd())?;
                }
            }
        }
        fchown(item, Some(self.uid), Some(self.gid))
    }

    /// Creates the missing directories of `below` in `dir`, mode 0700, for the owner.
    pub(crate) fn create_directories(self, dir: &Path, below: &Path) -> io::Result<()> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let mut parent = crate::trust::open_directory(dir)?;
        for name in below {
            let is_new = match rustix::fs::mkdirat(&parent, name, Mode::RWXU) {
                Err(rustix::io::Errno::EXIST) => false,
                made => made.map(|()| true)?,
            };
            parent = openat(&parent, name, flags, Mode::empty())?.into();
            if is_new {
                let _ = fchown(&parent, Some(self.uid), Some(self.gid));
            }
        }
        Ok(())
    }
}
